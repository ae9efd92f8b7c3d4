package io.moorage.cli.commands;

import io.moorage.cli.files.Excludes;
import io.moorage.cli.files.TransferRun;
import io.moorage.cli.terminal.Failure;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Option;

/** The options of all commands that work on directory trees. */
@NullMarked
final class SelectionOptions {
    private static final int JOBS = 8;

    @Option(
            names = "--exclude",
            paramLabel = "GLOB",
            description =
                    "leave the files and directories alone that match, such as '*.tmp' at any depth or /cache/ at the top; can be repeated")
    private List<String> excludes = List.of();

    @Option(names = "--dry-run", description = "only print what would change")
    private boolean dryRun;

    /** Returns the choices of a command without {@link TransferOptions}. */
    TransferRun.Choices choices(boolean isRecursive) {
        return choices(isRecursive, JOBS, true, true);
    }

    TransferRun.Choices choices(boolean isRecursive, int jobs, boolean verifies, boolean carriesOwners) {
        Excludes parsed = new Excludes(excludes);
        if (!isRecursive && !parsed.isEmpty()) {
            throw Failure.usage("--exclude selects files in directories; add -r, or omit it");
        }
        return new TransferRun.Choices(jobs, verifies, carriesOwners, parsed, dryRun);
    }
}
