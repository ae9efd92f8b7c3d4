package io.moorage.cli.files;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.files.ItemComparison.Lack;
import io.moorage.cli.files.SyncSide.ItemType;
import io.moorage.cli.files.SyncSide.TreeItem;
import io.moorage.protocol.StoreLimits;
import java.io.File;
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

    /** An item of the source, and what the target lacks of it. */
    record SyncStep(TreeItem item, Lack lack) {}

    /** Only SYNC and REMOVE list the target. RESUMED_GET skips equal files during the transfer. REMOVE has no source. */
    enum Kind {
        SYNC,
        PUT,
        GET,
        RESUMED_GET,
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
    final EmptySources emptySources = new EmptySources();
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

    /** The last directory that was found to be outside all data directories. */
    private String checkedDirectory = "";

    private @Nullable String dataDirectory;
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
        if (target() instanceof LocalSide local) {
            local.checkOutsideDataDirectories();
        }
        if (source() instanceof LocalSide local && local.isDataDirectory("")) {
            if (hasOthers) {
                run.transfers().addLeftOut(local.show(""), "is Moorage's own directory");
                return;
            }
            throw Failure.usage(local.show("") + " is Moorage's own directory; "
                    + (kind == Kind.PUT ? "exclude it, or " : "") + "choose another source");
        }
        if (source() instanceof LocalSide local) {
            local.dataDirectoryAbove()
                    .ifPresent(data -> run.warn(local.show("") + " is in Moorage's own directory " + data
                            + ", so its copy may hold keys, and is no usable backup"));
        }
        if (kind == Kind.SYNC && target() instanceof VolumeSide volume) {
            volume.prefetchLost();
        }
        PeekingIterator<TreeItem> sources = Iterators.peekingIterator(
                kind == Kind.REMOVE ? Collections.<TreeItem>emptyIterator() : source().list());
        PeekingIterator<TreeItem> targets = Iterators.peekingIterator(
                kind == Kind.SYNC || kind == Kind.REMOVE ? target().list() : Collections.<TreeItem>emptyIterator());
        if (kind != Kind.REMOVE && !sources.hasNext() && !isWholeVolume(comparison.source())) {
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
    }

    /** Whether a path is a data directory on the local side, or lies in one. Reports each such directory once. */
    private boolean isInDataDirectory(String path) {
        if (dataDirectory != null && path.startsWith(dataDirectory)) {
            return true;
        }
        if (!((source() instanceof LocalSide ? source() : target()) instanceof LocalSide local)) {
            return false;
        }
        for (int slash = path.indexOf('/'); slash >= 0; slash = path.indexOf('/', slash + 1)) {
            if (checkedDirectory.regionMatches(0, path, 0, slash + 1)) {
                continue;
            }
            String directory = path.substring(0, slash + 1);
            if (!LocalTree.isFileName(path.substring(path.lastIndexOf('/', slash - 1) + 1, slash), local.resolve(""))) {
                // The download refuses this name.
                return false;
            }
            if (local.isDataDirectory(directory)) {
                if (deletes && target() instanceof LocalSide) {
                    throw Failure.usage(local.show("") + " contains Moorage's own directory " + local.show(directory)
                            + "; exclude it, or choose another target");
                }
                run.transfers()
                        .addLeftOut(
                                local.show(directory),
                                target() instanceof LocalSide
                                        ? "is Moorage's own directory (if it is an unfinished copy, remove it and run the command again)"
                                        : "is Moorage's own directory");
                dataDirectory = directory;
                return true;
            }
            checkedDirectory = directory;
        }
        return false;
    }

    private static String nextPath(PeekingIterator<TreeItem> items) {
        return Objects.requireNonNull(items.peek()).path();
    }

    static boolean isWholeVolume(SyncSide side) {
        return side instanceof VolumeSide volume && volume.resolve("").isVolume();
    }

    private void visit(String path, @Nullable TreeItem from, @Nullable TreeItem to) throws IOException {
        paths++;
        smallBytes += from != null && isSmallFile(from) ? from.size() : 0;
        loneFiles.removeIf(file -> !path.startsWith(file.path));
        untouched.removeIf(directory -> !path.startsWith(directory.path()));
        if (kind != Kind.REMOVE && path.isEmpty() && (from == null || isWholeVolume(comparison.target()))) {
            return;
        }
        if (!excludes.isEmpty() && (from != null ? source() : target()) instanceof VolumeSide volume) {
            excludes.noteKey(volume.resolve("").key(), path);
        }
        if (isExcluded.test(path) || fileAbove(path, Found.LEFT_OUT).isPresent() || isInDataDirectory(path)) {
            if (to != null) {
                fileAbove(path, Found.IN_SOURCE)
                        .ifPresent(file -> refuseClash(file, "rename it, or exclude it as a whole"));
                surplus.keep(path);
            }
            return;
        }
        if (deletes && to != null && !to.hasContent() && comparison.target() instanceof LocalSide local) {
            local.checkNotMounted(path);
        }
        if (from != null) {
            surplus.keep(path);
            visitSource(from, to);
        } else if (to != null) {
            addLone(to, Found.IN_TARGET, Found.IN_SOURCE);
            if (deletes) {
                surplus.add(to);
                if (to.hasContent()) {
                    emptySources.addDeletedFile(path);
                }
                touchDirectories();
            }
        }
    }

    private void visitSource(TreeItem from, @Nullable TreeItem to) throws IOException {
        boolean isLink = from.type() == ItemType.LINK;
        if (from.type() == ItemType.OTHER || (isLink && !comparison.target().isFileSystem())) {
            run.transfers().addLeftOut(comparison.source().show(from.path()), whyLeftOut(isLink));
            loneFiles.push(new LoneFile(from.path(), Found.LEFT_OUT));
            return;
        }
        emptySources.addSource(from);
        if (to == null) {
            addLone(from, Found.IN_SOURCE, Found.IN_TARGET);
        }
        if (!from.hasContent()) {
            untouched.push(from);
        }
        Lack lack = to == null ? Lack.ALL : comparison.compare(from, to);
        if (source() instanceof VolumeSide volume && target() instanceof VolumeSide other) {
            if (to != null && lack == Lack.NOTHING) {
                RemoteCopy.reportMissingFields(run, volume.resolve(from.path()), from.info(), to.info());
            } else if (volume.wouldShareLostBytes(from, other, to != null)) {
                run.transfers()
                        .addFailure(
                                volume.show(from.path()),
                                Failure.of(ExitCode.FAILED, SharedBytes.REFUSAL + ", or exclude it"));
                return;
            }
        }
        if (lack != Lack.NOTHING) {
            if (!isProbablyFetched(from)) {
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
        if (lack != Lack.NOTHING || comparison.target() instanceof LocalSide) {
            steps.add(new SyncStep(from, lack));
        }
    }

    private String whyLeftOut(boolean isLink) {
        if (isLink) {
            return kind == Kind.PUT
                    ? "is a symbolic link (--follow-links)"
                    : "is a symbolic link, which only a mountable volume stores,";
        }
        return kind == Kind.GET || kind == Kind.RESUMED_GET
                ? "is neither a file, a directory nor a symbolic link"
                : "is neither a file nor a directory";
    }

    private static boolean isSmallFile(TreeItem item) {
        return item.hasContent() && item.size() <= StoreLimits.MAX_INLINE_BYTES;
    }

    private boolean isProbablyFetched(TreeItem item) {
        return kind == Kind.RESUMED_GET && new File(target().show(item.path())).exists();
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
        return changes > 0 || kind == Kind.GET || kind == Kind.RESUMED_GET;
    }

    /** Whether a listing with all small contents costs less than one request for each changed file. */
    boolean changesMuch() {
        // A get counts requests. A sync runs often, so it also avoids receiving the contents of many unchanged files.
        return kind == Kind.SYNC
                ? changes > paths / 8
                : smallChanges > 1 + Math.max(paths / RemoteFiles.PAGE_WITH_CONTENTS, smallBytes / PAGE_BYTES);
    }

    /** Whether a path is a clash, or lies below one. */
    boolean isBlocked(String path) {
        for (int end = path.length(); end > 0 && !clashes.isEmpty(); end = path.lastIndexOf('/', end - 1)) {
            if (clashes.contains(path.substring(0, end))) {
                return true;
            }
        }
        return false;
    }
}
