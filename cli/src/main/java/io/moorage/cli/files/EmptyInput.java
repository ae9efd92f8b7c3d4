package io.moorage.cli.files;

import io.moorage.cli.terminal.Failure;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.model.FileInfo;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Option;

/**
 * Keeps an empty standard input from replacing content, and has the option that allows it. A pipe is empty if its writer fails at once, as
 * {@code pg_dump} does while its database is down, and the reader cannot see that failure.
 */
@NullMarked
public final class EmptyInput {
    private static final String OPTION = "--allow-empty-source";

    @Option(names = OPTION, description = "let an empty standard input replace what is stored")
    private boolean isAllowed;

    /** Refuses the option in a command that does not read standard input. */
    public void checkUnused() {
        if (isAllowed) {
            throw Failure.usage(OPTION + " is for standard input, which is written as -; omit it");
        }
    }

    boolean isAllowed() {
        return isAllowed;
    }

    /**
     * Checks that an empty input may be stored under a name.
     *
     * @throws Failure if the name has content, or the user may not find that out
     */
    public void checkReplaces(MoorageApi api, RemotePath target) {
        if (!isAllowed && !TargetChecks.holds(() -> isEmptyOrMissing(api, target))) {
            throw Failure.usage("standard input is empty, so " + target
                    + " stays as it is; check the program that writes the input, or add " + OPTION);
        }
    }

    private static boolean isEmptyOrMissing(MoorageApi api, RemotePath target) {
        Optional<FileInfo> present = target.files(api).withConsistency("strong").find(target.key());
        return present.isEmpty() || present.get().size() == 0;
    }
}
