package io.moorage.cli.commands;

import com.google.common.base.Strings;
import io.moorage.cli.files.RemoteFiles;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.Table;
import io.moorage.cli.terminal.Units;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.PointInTime;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.model.SnapshotInfo;
import io.moorage.sdk.model.StateRestore;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "snapshot",
        description = {
            "Creates, lists, shows, restores and deletes snapshots.",
            "",
            "Read a snapshot with ls, get, cat, cp and diff, as VOLUME@NAME:PATH."
        },
        subcommands = {
            SnapshotCommands.Create.class,
            SnapshotCommands.Ls.class,
            SnapshotCommands.Show.class,
            SnapshotCommands.Restore.class,
            SnapshotCommands.Rm.class
        })
public final class SnapshotCommands extends CliCommand.Group {

    /** Parses VOLUME@STATE[:PATH]. */
    static RemotePath parseEarlier(String text, Session session) {
        RemotePath path = RemotePath.parseVolumeOrPath(text, session);
        if (path.state().isEmpty()) {
            throw Failure.usage("'" + text
                    + "' does not name an earlier state; write VOLUME@SNAPSHOT or VOLUME@TIME, as in photos@-15m");
        }
        return path;
    }

    /** Parses VOLUME[@NAME]. */
    private static RemotePath parseSnapshot(String text, boolean needsName) {
        RemotePath path = RemotePath.parseVolumeOrPath(text);
        if (!path.isVolume()
                || PointInTime.isTime(path.state())
                || needsName && path.state().isEmpty()) {
            throw Failure.usage("'" + text + "' does not name a snapshot; write VOLUME@NAME, as in photos@monday");
        }
        return path;
    }

    private static String fullName(SnapshotInfo snapshot) {
        return snapshot.volume() + "@" + snapshot.name();
    }

    @Command(name = "create", description = "Creates a snapshot. It takes no space until the volume changes.")
    static final class Create extends CliCommand {
        @Parameters(
                paramLabel = "VOLUME[@NAME]",
                description = "volume, and name of the snapshot (default: the time); with --all, only the name")
        private String place;

        @Option(names = "--all", description = "create a snapshot of this name in every volume, one after the other")
        private boolean all;

        @Override
        protected ExitCode run() throws IOException {
            if (all) {
                return createOfAll();
            }
            RemotePath path = parseSnapshot(place, false);
            SnapshotInfo snapshot = session.client().snapshots(path.volume()).create(Strings.emptyToNull(path.state()));
            session.printAnswer(snapshot, "created snapshot " + fullName(snapshot));
            return ExitCode.DONE;
        }

        private ExitCode createOfAll() throws IOException {
            SnapshotInfo.OfAll answer = session.client().volumes().snapshotAll(place);
            for (SnapshotInfo.Refusal failed : answer.failed()) {
                session.warn("no snapshot of " + failed.volume() + ": " + failed.detail());
            }
            session.printAnswer(
                    answer,
                    "created snapshot " + place + " of "
                            + Units.count(answer.items().size(), "volume", "volumes"));
            return answer.failed().isEmpty() ? ExitCode.DONE : ExitCode.FAILED;
        }
    }

    @Command(name = "ls", aliases = "list", description = "Lists the snapshots of a volume, oldest first.")
    static final class Ls extends CliCommand {
        @Parameters(paramLabel = "VOLUME", converter = VolumeName.class, description = "name of the volume")
        private String volume;

        @Override
        protected ExitCode run() throws IOException {
            List<SnapshotInfo> snapshots = session.client()
                    .snapshots(RemotePath.parseVolumeOrPath(volume).volume())
                    .list();
            Table table = new Table().row("NAME", "CREATED", "ENTRIES", "SIZE", "RESOURCE");
            snapshots.forEach(each -> table.row(
                    each.name(),
                    each.createdAt(),
                    each.entries(),
                    ByteSize.format(each.bytes()),
                    each.hasResource() ? "yes" : "no"));
            if (session.json()) {
                session.printJson(snapshots);
            } else {
                session.print(table);
            }
            return ExitCode.DONE;
        }
    }

    @Command(name = "show", description = "Shows a snapshot, and the space that deleting it would free.")
    static final class Show extends CliCommand {
        @Parameters(paramLabel = "VOLUME@NAME", description = "the snapshot")
        private String place;

        @Override
        protected ExitCode run() throws IOException {
            RemotePath path = parseSnapshot(place, true);
            SnapshotInfo snapshot = session.client().snapshots(path.volume()).get(path.state());
            if (session.json()) {
                session.printJson(snapshot);
                return ExitCode.DONE;
            }
            String bound = snapshot.exclusiveBytesComplete() ? "" : "at least ";
            session.print(new Table()
                    .row("name", fullName(snapshot))
                    .row("created", snapshot.createdAt())
                    .row("version", snapshot.version())
                    .row("entries", snapshot.entries())
                    .row("size", ByteSize.format(snapshot.bytes()))
                    .row("exclusive", bound + ByteSize.format(snapshot.exclusiveBytes()) + " on each replica"));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "restore",
            description = {
                "Makes a volume, directory or file what it was in a snapshot or at a time, in one atomic step.",
                "",
                "Files that were added since are deleted. The state before the restore becomes a snapshot."
            })
    static final class Restore extends CliCommand {
        @Parameters(
                paramLabel = "VOLUME@STATE[:PATH]",
                description = "what to restore, such as photos@monday or photos@-15m:2026/")
        private String place;

        @Option(
                names = "--undo-snapshot",
                paramLabel = "NAME",
                description = "name for the snapshot of the present state (default: before-restore-TIME)")
        private String undoSnapshot;

        @Override
        protected ExitCode run() throws IOException {
            RemotePath path = parseEarlier(place, session);
            MoorageApi api = session.client();
            if (new RemoteFiles(api).requireDirectoryOrFile(path)) {
                path = path.directory();
            }
            StateRestore.Result result = api.snapshots(path.volume())
                    .restore(new StateRestore(path.state(), path.key(), undoSnapshot, null));
            session.printAnswer(
                    result,
                    result.undoSnapshot() != null
                            ? "restored " + path + " (" + result.added() + " added, " + result.changed()
                                    + " changed, " + result.removed() + " removed); the former state is snapshot "
                                    + path.volume() + "@"
                                    + result.undoSnapshot()
                            : "nothing to restore from " + path);
            return ExitCode.DONE;
        }
    }

    @Command(name = "rm", aliases = "delete", description = "Deletes a snapshot permanently.")
    static final class Rm extends CliCommand {
        @Parameters(paramLabel = "VOLUME@NAME", description = "the snapshot")
        private String place;

        @Override
        protected ExitCode run() throws IOException {
            RemotePath path = parseSnapshot(place, true);
            session.client().snapshots(path.volume()).delete(path.state());
            session.printAnswer(Map.of("removed", place), "deleted snapshot " + place);
            return ExitCode.DONE;
        }
    }
}
