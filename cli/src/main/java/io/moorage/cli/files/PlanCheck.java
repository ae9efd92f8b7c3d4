package io.moorage.cli.files;

import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.files.Excludes.IdlePattern;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Refuses a command whose plans suggest a mistake in its arguments, before anything is changed. */
@NullMarked
public final class PlanCheck {
    private PlanCheck() {}

    static void check(TransferRun run, List<SyncPlan> plans) throws IOException {
        Excludes excludes = run.choices().excludes();
        for (SyncPlan plan : plans) {
            for (IdlePattern pattern : plan.excludes.idlePatterns()) {
                checkPattern(pattern, plan.source());
                checkPattern(pattern, plan.target());
            }
            checkDeletions(run, plan);
        }
        if (plans.stream().anyMatch(plan -> plan.surplus.size() > 0)) {
            excludes.idleGlobs()
                    .forEach(glob -> run.warn(
                            "--exclude '" + glob + "' matches nothing, so it keeps nothing from being deleted"));
        }
    }

    /** Refuses a pattern that is the full name of a file argument. Call it after all plans are made, and before any write. */
    public static void checkFile(Excludes excludes, Path file) throws IOException {
        for (IdlePattern pattern : excludes.idlePatterns()) {
            if (FullNames.isLocal(pattern, file, Path.of(""))) {
                throw Failure.usage("--exclude is '" + pattern.text()
                        + "', which matches nothing, so nothing was changed; to leave out " + file
                        + ", write only its name, " + file.getFileName());
            }
        }
    }

    private static void checkPattern(IdlePattern idle, SyncSide side) throws IOException {
        String pattern = idle.text();
        if (pattern.startsWith("~/")
                || pattern.matches("(?s)(.*/)?\\.\\.(/.*)?|.*(//|/\\./).*")
                || side.isFullName(idle)) {
            throw Failure.usage("--exclude is '" + pattern
                    + "', which matches nothing, so nothing was changed; write the path below "
                    + side.show("") + ", such as /cache/ for " + side.show("cache/")
                    + (idle.topName().isEmpty() ? "" : ", or /" + idle.topName() + " for the whole directory"));
        }
    }

    /** Returns the limit that the option --max-delete sets, which is null if it is not given. */
    public static long maxDeletions(@Nullable Long option) {
        if (option != null && option < 0) {
            throw Failure.usage("--max-delete is " + option + "; it must be 0 or more");
        }
        return option == null ? Long.MAX_VALUE : option;
    }

    /** Refuses more deletions than --max-delete allows. */
    public static void checkCount(long deletions, long max, String place) {
        if (deletions > max) {
            throw Failure.usage("--max-delete is " + max + ", but " + deletions
                    + " of the files and directories in " + place
                    + " would be deleted. Nothing was changed; list them with --dry-run and without --max-delete");
        }
    }

    private static void checkDeletions(TransferRun run, SyncPlan plan) {
        TreeSync.Deletion deletion = plan.deletion;
        checkCount(plan.surplus.size(), deletion.max(), plan.target().show(""));
        Optional<String> empty = plan.emptySources.finish();
        // An unreadable directory looks empty too, but its failure prevents all deletions.
        if (empty.isEmpty() || deletion.allowsEmptySource() || run.transfers().exitCode() != ExitCode.DONE) {
            return;
        }
        String target = plan.target().show(empty.get());
        boolean isVolume = empty.get().isEmpty() && SyncPlan.isWholeVolume(plan.target());
        throw Failure.usage(plan.source().show(empty.get()) + " has no files to copy, so --delete would empty "
                + (isVolume ? "the whole volume" : target)
                + ". Nothing was changed; check that the source is mounted. To empty "
                + (isVolume
                        ? "the volume, "
                                + (run.choices().excludes().isEmpty() ? "run `" : "add your --exclude options to `")
                                + run.moorage() + " rm -rf " + target + "`, or"
                        : "it,")
                + " add --allow-empty-source");
    }
}
