package io.moorage.cli.files;

import io.moorage.cli.files.Excludes.IdlePattern;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Refuses a command whose plans suggest a mistake in its arguments, before anything is changed. */
@NullMarked
public final class PlanCheck {
    private final long maxDeletions;
    private final List<UploadSources.Placed> storedFiles = new ArrayList<>();
    private final List<RemotePath> removedFiles = new ArrayList<>();

    /** The argument is the option --max-delete, or null if it is not given. */
    public PlanCheck(@Nullable Long maxDelete) {
        if (maxDelete != null && maxDelete < 0) {
            throw Failure.usage("--max-delete is " + maxDelete + "; it must be 0 or more");
        }
        this.maxDeletions = maxDelete == null ? Long.MAX_VALUE : maxDelete;
    }

    /** Adds a file that a put names, and that therefore is in no plan. */
    public void addStored(UploadSources.Placed file) {
        storedFiles.add(file);
    }

    /** Adds a file that rm names. */
    public void addRemoved(RemotePath file) {
        removedFiles.add(file);
    }

    void check(TransferRun run, List<SyncPlan> plans) throws IOException {
        Excludes excludes = run.choices().excludes();
        boolean isOnlyArgument = plans.size() + storedFiles.size() + removedFiles.size() == 1;
        for (SyncPlan plan : plans) {
            for (IdlePattern pattern : plan.excludes.idlePatterns()) {
                checkPattern(pattern, plan.source(), isOnlyArgument);
                checkPattern(pattern, plan.target(), isOnlyArgument);
            }
        }
        for (UploadSources.Placed file : storedFiles) {
            checkFile(file.excludes(), file.source(), isOnlyArgument);
        }
        checkCount(plans);
        for (SyncPlan plan : plans) {
            checkSourceHasFiles(run, plan);
        }
        if (plans.stream().anyMatch(plan -> plan.surplus.size() > 0)) {
            excludes.idleGlobs()
                    .forEach(glob -> run.warn(
                            "--exclude '" + glob + "' matches nothing, so it keeps nothing from being deleted"));
        }
    }

    /** Refuses a pattern that is the full name of a file argument. */
    private static void checkFile(Excludes excludes, Path file, boolean isOnlyArgument) throws IOException {
        for (IdlePattern pattern : excludes.idlePatterns()) {
            if (FullNames.isLocal(pattern, file, Path.of(""), isOnlyArgument)) {
                throw Failure.usage("--exclude is '" + pattern.text()
                        + "', which matches nothing, so nothing was changed; to leave out " + file
                        + ", write only its name, " + file.getFileName());
            }
        }
    }

    private static void checkPattern(IdlePattern idle, SyncSide side, boolean isOnlyArgument) throws IOException {
        String pattern = idle.text();
        if (pattern.startsWith("~/")
                || pattern.matches("(?s)(.*/)?\\.\\.(/.*)?|.*(//|/\\./).*")
                || side.isFullName(idle, isOnlyArgument)) {
            throw Failure.usage("--exclude is '" + pattern
                    + "', which matches nothing, so nothing was changed; write the path below "
                    + side.show("") + ", such as /cache/ for " + side.show("cache/")
                    + (idle.topName().isEmpty() ? "" : ", or /" + idle.topName() + " for the whole directory"));
        }
    }

    private void checkCount(List<SyncPlan> plans) {
        long deletions = removedFiles.size()
                + plans.stream().mapToLong(plan -> plan.surplus.size()).sum();
        if (deletions > maxDeletions) {
            String places = Stream.concat(
                            plans.stream()
                                    .filter(plan -> plan.surplus.size() > 0)
                                    .map(plan -> plan.target().show("")),
                            removedFiles.stream().map(RemotePath::toString))
                    .collect(Collectors.joining(", "));
            throw Failure.usage("--max-delete is " + maxDeletions + ", but " + deletions
                    + " of the files and directories in " + places
                    + " would be deleted. Nothing was changed; list them with --dry-run and without --max-delete");
        }
    }

    /** Such a source has nothing new to copy either. */
    private static void checkSourceHasFiles(TransferRun run, SyncPlan plan) {
        // An unreadable directory looks empty too, but its failure prevents all deletions.
        if (!plan.deletion.isWanted()
                || !plan.missingDisks.isSourceEmpty()
                || run.transfers().hasFailed()) {
            return;
        }
        String target = plan.target().show("");
        boolean isVolume = plan.target().isWholeVolume();
        throw Failure.usage(plan.source().show("") + " has no files to copy, so --delete would empty "
                + (isVolume ? "the whole volume" : target)
                + ". Nothing was changed; check that the source is mounted. To empty "
                + (isVolume
                        ? "the volume, "
                                + (run.choices().excludes().isEmpty() ? "run `" : "add your --exclude options to `")
                                + run.moorage() + " rm -rf " + target + "`, or"
                        : "it,")
                + " add --allow-empty-source");
    }

    /** Fails a sync for each directory whose copy it has spared. Call it last, because a failure prevents all deletions. */
    static void reportMissingDisks(TransferRun run, SyncPlan plan) {
        for (String directory : plan.deletion.isWanted() ? plan.missingDisks.directories() : List.<String>of()) {
            run.transfers()
                    .addFailure(
                            plan.source().show(directory),
                            Failure.of(
                                    ExitCode.CONFLICT,
                                    "looks like a disk that is not mounted, so nothing was "
                                            + (plan.missingDisks.isStray(directory) ? "changed" : "deleted or replaced")
                                            + " in "
                                            + plan.target().show(directory)
                                            + "; mount the disk, or exclude the directory. If its files are meant to be gone,"
                                            + " run the command once with --allow-empty-source"));
        }
    }
}
