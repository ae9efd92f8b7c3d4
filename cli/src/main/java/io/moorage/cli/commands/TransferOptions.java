package io.moorage.cli.commands;

import io.moorage.cli.files.TransferRun;
import io.moorage.cli.terminal.Failure;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that put, get and sync share. */
@NullMarked
class TransferOptions {
    private static final int MAX_JOBS = 64;

    /** The options of put and get. */
    static final class OfPutAndGet extends TransferOptions {
        @Option(
                names = {"-r", "--recursive"},
                description = "transfer directories with everything in them")
        boolean recursive;

        @Option(
                names = "--skip-existing",
                description =
                        "skip files that the target has with the same size, time and SHA-256; resumes an interrupted transfer")
        boolean skipExisting;

        void checkForStream(String name) {
            if (skipExisting) {
                throw Failure.usage("--skip-existing cannot compare " + name + " with a file; omit it");
            }
        }
    }

    @Option(
            names = "--jobs",
            paramLabel = "N",
            defaultValue = "4",
            description = "number of files, or batches of small ones, to transfer at a time: 1 to 64, of which"
                    + " at most 8 are batches (default: ${DEFAULT-VALUE})")
    private int jobs;

    @Option(
            names = "--verify",
            negatable = true,
            defaultValue = "true",
            fallbackValue = "true",
            description = "compare the SHA-256 of each file, or do not (default: compare)")
    private boolean verify = true;

    @Option(
            names = "--no-owners",
            description =
                    "transfer directories without the owners and extended attributes, which mountable volumes store")
    private boolean noOwners;

    @Mixin
    private SelectionOptions selection = new SelectionOptions();

    final TransferRun.Choices choices(boolean isRecursive) {
        if (jobs < 1 || jobs > MAX_JOBS) {
            throw Failure.usage("--jobs is " + jobs + "; it must be 1 to " + MAX_JOBS);
        }
        return selection.choices(isRecursive, jobs, verify, isRecursive && !noOwners);
    }
}
