package io.moorage.cli.files;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import io.moorage.cli.files.ItemComparison.Lack;
import io.moorage.cli.files.SyncSide.ItemType;
import io.moorage.cli.files.SyncSide.TreeItem;
import io.moorage.cli.files.SyncSide.Use;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.protocol.StoreLimits;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The differences between two trees, found by one pass over both listings. Making a plan changes nothing. Not thread-safe.
 *
 * <p>A <i>clash</i> is a name that is a file on one side and a directory on the other. In the order of keys, "a.txt" lies between "a" and
 * "a/", so a file stays on a stack for as long as paths begin with its name.
 */
@NullMarked
final class SyncPlan {
    private static final int MAX_CLASHES = 100_000;

    /** The bytes of small files that fill a page of a listing with contents. */
    private static final int PAGE_BYTES = RemoteFiles.PAGE_WITH_CONTENTS * 4096;

    /** An item of the source, and what the target lacks of it. A step replaces if the listing of the target has its path. */
    record SyncStep(TreeItem item, Lack lack, boolean replaces) {}

    /** COPY is a put or a get, and does not list the target. REMOVE has no source. */
    enum Kind {
        SYNC,
        COPY,
        REMOVE
    }

    private enum Found {
        IN_SOURCE,
        IN_TARGET,
        LEFT_OUT
    }

    private record LoneFile(String path, Found found) {}

    /** In the order of keys. A local target also gets the equal items, because {@link LocalTree} must know all names. */
    final Spool<SyncStep> steps;
    /** Directories of the source whose copies get another time when the plan is carried out. */
    final Spool<TreeItem> touched;

    final Excludes excludes;
    final TreeSync.Deletion deletion;
    final MissingDisks missingDisks = new MissingDisks();
    final TreeRemoval surplus;
    final Set<String> clashes = new LinkedHashSet<>();

    private final TransferRun run;
    private final ItemComparison comparison;
    private final Predicate<String> isExcluded;
    private final Kind kind;
    private final boolean deletes;
    private final Deque<LoneFile> loneFiles = new ArrayDeque<>();
    /** The directories above the present path that are not in {@link #touched}, the deepest first. */
    private final Deque<TreeItem> untouched = new ArrayDeque<>();

    private long paths;
    private long changes;
    private long smallChanges;
    private long smallBytes;

    SyncPlan(
            TransferRun run,
            Kind kind,
            ItemComparison comparison,
            Excludes excludes,
            Predicate<String> isExcluded,
            TreeSync.Deletion deletion) {
        this.steps = new Spool<>(run.spools(), SyncStep.class);
        this.touched = new Spool<>(run.spools(), TreeItem.class);
        this.excludes = excludes;
        this.isExcluded = isExcluded;
        this.run = run;
        this.kind = kind;
        this.comparison = comparison;
        this.deletion = deletion;
        this.deletes = deletion.isWanted();
        this.surplus = new TreeRemoval(run, comparison.target());
    }

    SyncSide source() {
        return comparison.source();
    }

    SyncSide target() {
        return comparison.target();
    }

    /** Makes the plan. A source that is a data directory is left out if the command has other directories, and refused otherwise. */
    void make(boolean hasOthers) throws IOException {
        target().admitAsTarget(kind == Kind.SYNC);
        if (!source().admitAsSource(hasOthers)) {
            return;
        }
        PeekingIterator<TreeItem> sources = Iterators.peekingIterator(
                kind == Kind.REMOVE ? Collections.<TreeItem>emptyIterator() : source().list());
        PeekingIterator<TreeItem> targets =
                Iterators.peekingIterator(kind != Kind.COPY ? target().list() : Collections.<TreeItem>emptyIterator());
        boolean hasSources = sources.hasNext();
        if (kind != Kind.REMOVE && !hasSources && !source().isWholeVolume()) {
            throw Failure.of(
                    ExitCode.NOT_FOUND, "there is no " + comparison.source().show(""));
        }
        while (sources.hasNext() || targets.hasNext()) {
            int order = !targets.hasNext()
                    ? -1
                    : !sources.hasNext() ? 1 : StoreLimits.KEY_ORDER.compare(nextPath(sources), nextPath(targets));
            String path = nextPath(order <= 0 ? sources : targets);
            visit(path, order <= 0 ? sources.next() : null, order >= 0 ? targets.next() : null);
        }
        // A source that vanishes between two pages of its listing seems to end there.
        if (hasSources && surplus.size() > 0) {
            source().checkStillExists();
        }
        missingDisks.finish();
        if (!missingDisks.directories().isEmpty()) {
            surplus.spare(missingDisks::touches);
        }
    }

    private boolean isInDataDirectory(String path) {
        return source().isInDataDirectory(path, Use.READ)
                || target().isInDataDirectory(path, deletes ? Use.WRITE_AND_DELETE : Use.WRITE);
    }

    private static String nextPath(PeekingIterator<TreeItem> items) {
        return Objects.requireNonNull(items.peek()).path();
    }

    private void visit(String path, @Nullable TreeItem from, @Nullable TreeItem to) throws IOException {
        paths++;
        smallBytes += from != null && isSmallFile(from) ? from.size() : 0;
        loneFiles.removeIf(file -> !path.startsWith(file.path));
        untouched.removeIf(directory -> !path.startsWith(directory.path()));
        if (kind != Kind.REMOVE && path.isEmpty() && (from == null || target().isWholeVolume())) {
            if (from != null) {
                watchDisks(path, from, to);
            }
            return;
        }
        if (!excludes.isEmpty()) {
            source().noteFullName(excludes, path, from != null);
            target().noteFullName(excludes, path, from == null);
        }
        if (isExcluded.test(path) || fileAbove(path, Found.LEFT_OUT).isPresent() || isInDataDirectory(path)) {
            if (to != null) {
                fileAbove(path, Found.IN_SOURCE)
                        .ifPresent(file -> refuseClash(file, "rename it, or exclude it as a whole"));
                surplus.keep(path);
            }
            return;
        }
        if (deletes && to != null && !to.hasContent()) {
            target().checkDeletableIn(path);
        }
        if (from != null) {
            surplus.keep(path);
            visitSource(from, to);
        } else if (to != null) {
            watchDisks(path, null, to);
            if (source().wasMissed(path)) {
                surplus.keep(path);
                return;
            }
            addLone(to, Found.IN_TARGET, Found.IN_SOURCE);
            if (deletes) {
                surplus.add(to);
                touchDirectories();
            }
        }
    }

    private void visitSource(TreeItem from, @Nullable TreeItem to) throws IOException {
        boolean isLink = from.type() == ItemType.LINK;
        if (from.type() == ItemType.OTHER || (isLink && !comparison.target().isFileSystem())) {
            run.transfers().addLeftOut(comparison.source().show(from.path()), source().whyLeftOut(isLink));
            loneFiles.push(new LoneFile(from.path(), Found.LEFT_OUT));
            return;
        }
        watchDisks(from.path(), from, to);
        if (to == null) {
            addLone(from, Found.IN_SOURCE, Found.IN_TARGET);
        }
        if (!from.hasContent()) {
            untouched.push(from);
        }
        Lack lack = to == null ? Lack.ALL : comparison.compare(from, to);
        if (to != null && lack == Lack.NOTHING && from.remote() != null && to.remote() != null) {
            RemoteCopy.reportMissingFields(run, source().show(from.path()), from.info(), to.info());
        }
        if (lack != Lack.NOTHING) {
            if (!target().probablyHas(from)) {
                changes++;
                smallChanges += isSmallFile(from) ? 1 : 0;
            }
            touchDirectories();
        }
        if (lack == Lack.ALL) {
            run.progress().expect(from.size());
        } else if (from.hasContent()) {
            run.transfers().addSkipped();
        }
        if (lack != Lack.NOTHING || target().isUpdatedInPlace()) {
            steps.add(new SyncStep(from, lack, to != null));
        }
    }

    /** A sync without --delete watches too, so that it does not remove the marks of mount points. */
    private void watchDisks(String path, @Nullable TreeItem from, @Nullable TreeItem to) {
        if (kind == Kind.SYNC && !deletion.allowsEmptySource()) {
            missingDisks.add(path, from, to, source().mountAt(path, to));
        }
    }

    private static boolean isSmallFile(TreeItem item) {
        return item.hasContent() && item.size() <= StoreLimits.MAX_INLINE_BYTES;
    }

    private void addLone(TreeItem item, Found side, Found otherSide) {
        fileAbove(item.path(), otherSide).ifPresent(clashes::add);
        if (!deletes && !clashes.isEmpty()) {
            refuseClash(clashes.iterator().next(), "rename or exclude it, or use `sync --delete`");
        }
        if (clashes.size() > MAX_CLASHES) {
            throw Failure.of(
                    ExitCode.CONFLICT,
                    "over " + MAX_CLASHES
                            + " names are files on one side and directories on the other; choose an empty target");
        }
        if (item.hasContent()) {
            loneFiles.push(new LoneFile(item.path(), side));
        }
    }

    private void refuseClash(String path, String remedy) {
        throw Failure.of(
                ExitCode.CONFLICT,
                "one of " + comparison.source().show(path) + " and "
                        + comparison.target().show(path)
                        + " is a directory and the other is not, so nothing was changed; " + remedy);
    }

    private Optional<String> fileAbove(String path, Found found) {
        for (LoneFile file : loneFiles) {
            if (file.found == found && path.startsWith("/", file.path.length())) {
                return Optional.of(file.path);
            }
        }
        return Optional.empty();
    }

    private void touchDirectories() throws IOException {
        while (!untouched.isEmpty()) {
            touched.add(untouched.pop());
        }
    }

    boolean hasChanges() {
        return changes > 0;
    }

    /** Returns the steps that are not withheld, of which only the selected ones write anything. */
    SyncSide.Pass only(Predicate<String> isSelected) {
        return writer -> steps.forEach(step -> {
            String path = step.item().path();
            if (!isWithheld(path)) {
                boolean writes = isSelected.test(path) && !isSpared(step);
                writer.accept(writes ? step : new SyncStep(step.item(), Lack.NOTHING, step.replaces()));
            }
        });
    }

    /**
     * Whether a step would replace a part of the copy of a missing disk, or add a stray file to it. A directory may have the mark of another disk. Files are spared
     * only with --delete, because only then does the command report the disk.
     */
    private boolean isSpared(SyncStep step) {
        if (deletes && missingDisks.isStray(step.item().path())) {
            return true;
        }
        return step.replaces()
                && (deletes || (!step.item().hasContent() && missingDisks.hasMarks()))
                && missingDisks.contains(step.item().path());
    }

    /** Whether a listing with all small contents costs less than one request for each changed file. */
    boolean changesMuch() {
        // A get counts requests. A sync runs often, so it also avoids receiving the contents of many unchanged files.
        return kind == Kind.SYNC
                ? changes > paths / 8
                : smallChanges > 1 + Math.max(paths / RemoteFiles.PAGE_WITH_CONTENTS, smallBytes / PAGE_BYTES);
    }

    /** Whether a path is the top of a missing disk, or belongs to a clash that would delete a part of its copy. */
    boolean isWithheld(String path) {
        return missingDisks.isOne(path)
                || clashAt(path)
                        .filter(clash -> missingDisks.touches(clash + "/"))
                        .isPresent();
    }

    /** Whether a path is a clash, or lies below one. */
    boolean isBlocked(String path) {
        return clashAt(path).isPresent();
    }

    private Optional<String> clashAt(String path) {
        for (int end = path.length(); end > 0 && !clashes.isEmpty(); end = path.lastIndexOf('/', end - 1)) {
            if (clashes.contains(path.substring(0, end))) {
                return Optional.of(path.substring(0, end));
            }
        }
        return Optional.empty();
    }
}
