package io.moorage.cli.commands;

import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.mount.exclusive.RefusedLogs;
import io.moorage.mount.state.KeyFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "decrypt-changes",
        description = {
            "Decrypts the changes that an exclusive mount of an encrypted volume could not send.",
            "Needs the access key that the mount had last, even if that key has been revoked since."
        })
@NullMarked
public final class DecryptChangesCommand extends CliCommand {
    @Parameters(index = "0", paramLabel = "DIR", description = "a directory in refused/ of the mount's state directory")
    private Path kept = Path.of("");

    @Parameters(index = "1", paramLabel = "TARGET", description = "a new directory, which gets the plain text")
    private Path target = Path.of("");

    @Override
    protected ExitCode run() throws IOException {
        if (!RefusedLogs.isEncrypted(kept)) {
            throw Failure.usage(
                    kept
                            + " has no encrypted changes; name the directory from the mount's warning, and read its changes.txt");
        }
        if (Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
            throw Failure.of(ExitCode.CONFLICT, target + " exists; name a new directory");
        }
        if (!RefusedLogs.decrypt(kept, session.endpoint().authorization(), target)) {
            throw Failure.of(
                    ExitCode.FAILED,
                    "your access key does not open " + kept + "; name a file with " + KeyFile.describeOpener(kept)
                            + " in MOORAGE_CREDENTIALS");
        }
        Path list = target.resolve("changes.txt");
        session.printAnswer(Map.of("list", list.toString()), list + " lists the changes");
        return ExitCode.DONE;
    }
}
