package io.moorage.cli.commands;

import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.Table;
import io.moorage.sdk.model.ExclusiveMountInfo;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code volume} for the leases of exclusive mounts. */
@NullMarked
final class MountLeaseCommands {

    private MountLeaseCommands() {}

    @Command(name = "mounts", description = "Lists the exclusive mounts of a volume, oldest first.")
    static final class Ls extends CliCommand {
        @Parameters(paramLabel = "VOLUME", converter = VolumeName.class, description = "name of the volume")
        private String volume = "";

        @Override
        protected ExitCode run() throws IOException {
            List<ExclusiveMountInfo> mounts = session.client().volumes().exclusiveMounts(volume);
            if (session.json()) {
                session.printJson(mounts);
            } else if (mounts.isEmpty()) {
                session.info("volume " + volume + " has no exclusive mounts");
            } else {
                Table table = new Table().row("LEASE", "DIRECTORY", "SINCE", "HOLDER");
                mounts.forEach(mount ->
                        table.row(mount.lease(), volume + ":" + mount.directory(), mount.since(), mount.holder()));
                session.print(table);
            }
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "end-mount",
            description = {
                "Ends the lease of an exclusive mount, so that others can write to its directory.",
                "",
                "The volume never gets the changes that the mount has not sent. It keeps everything up to the last"
                        + " successful fsync. Programs that use the mount get I/O errors. Unmount it instead if its"
                        + " machine still runs."
            })
    static final class End extends CliCommand {
        @Parameters(
                index = "0",
                paramLabel = "VOLUME",
                converter = VolumeName.class,
                description = "name of the volume")
        private String volume = "";

        @Parameters(index = "1", paramLabel = "LEASE", description = "id of the lease, from `volume mounts`")
        private String lease = "";

        @Override
        protected ExitCode run() throws IOException {
            if (!lease.matches("[0-9]+")) {
                throw Failure.usage("LEASE is '" + lease + "'; give a number that `" + session.moorage()
                        + " volume mounts " + volume + "` lists");
            }
            session.client().volumes().endMount(volume, lease);
            session.printAnswer(
                    Map.of("ended", lease),
                    "ended lease " + lease + " of volume " + volume
                            + "; changes that its mount had not sent are not in the volume");
            return ExitCode.DONE;
        }
    }
}
