package io.moorage.cli.commands;

import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.mount.Unmounting;
import io.moorage.mount.control.MountException;
import io.moorage.mount.linux.KernelMounts;
import io.moorage.protocol.errors.Reasons;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "unmount",
        aliases = "umount",
        description = {
            "Unmounts a volume, and waits until the cluster has all its changes.",
            "With the status 0, the machine may be switched off. If the cluster does not take the changes, the volume stays mounted."
        })
@NullMarked
public final class UnmountCommand extends CliCommand {
    @Parameters(paramLabel = "PATH", description = "where the volume is mounted")
    private Path path = Path.of("");

    @Option(names = "--force", description = "unmount also if the cluster does not take the changes, and give them up")
    private boolean force;

    @Option(names = "--state-directory", paramLabel = "DIR", description = "as given to `mount`")
    private @Nullable Path stateDirectory;

    @Override
    protected ExitCode run() throws IOException {
        Optional<String> obstacle = KernelMounts.obstacle();
        if (obstacle.isPresent()) {
            throw Failure.of(ExitCode.FAILED, obstacle.get());
        }
        try {
            Path target = KernelMounts.canonical(path);
            Unmounting.requireMount(target);
            Unmounting.unmount(target, MountCommand.stateDirectoryOf(session, stateDirectory, target), force);
            session.printAnswer(
                    Map.of("unmounted", target.toString()),
                    target + " is unmounted, and the cluster has all its changes");
            return ExitCode.DONE;
        } catch (NoSuchFileException e) {
            throw Failure.usage(path + " does not exist; name the directory where the volume is mounted");
        } catch (MountException e) {
            throw Failure.of(MountCommand.exitCodeOf(e), Reasons.of(e), e);
        }
    }
}
