package io.moorage.cli.files;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.files.ItemComparison.Lack;
import io.moorage.cli.files.SyncSide.ItemType;
import io.moorage.cli.files.SyncSide.TreeItem;
import io.moorage.protocol.StoreLimits;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The differences between two trees, found by one pass over both listings. Making a plan changes nothing. Not thread-safe.
 *
 * <p>A <i>clash</i> is a name that is a file on one side and a directory on the other. In the order of keys, "a.txt" lies between "a" and
 * "a/", so a file stays on a stack for as long as paths begin with its name.
 */
@NullMarked
final class SyncPlan implements Closeable {
    private static final int MAX_CLASHES = 100_000;

    /** An item of the source, and what the target lacks of it. */
    record SyncStep(TreeItem item, Lack lack) {}

    private enum Found {
        IN_SOURCE,
        IN_TARGET,
        LEFT_OUT
    }

    private record LoneFile(String path, Found found) {}

    /** In the order of keys. A local target also gets the equal items, because {@link LocalTree} must know all names. */
    final Spool<SyncStep> steps = new Spool<>(SyncStep.class);
    /** Directories of the source whose copies get another time when the plan is carried out. */
    final Spool<TreeItem> touched = new Spool<>(TreeItem.class);

    final TreeRemoval surplus;
    final Set<String> clashes = new LinkedHashSet<>();

    private final TransferRun run;
    private final ItemComparison comparison;
    private final Excludes excludes;
    private final boolean deletes;
    private final Deque<LoneFile> loneFiles = new ArrayDeque<>();
    /** The directories above the present path that are not in {@link #touched}, the deepest first. */
    private final Deque<TreeItem> untouched = new ArrayDeque<>();

    private boolean sourceHasFiles;
    private long paths;
    private long changes;

    SyncPlan(TransferRun run, ItemComparison comparison, Excludes excludes, boolean deletes) {
        this.excludes = excludes;
        this.run = run;
        this.comparison = comparison;
        this.deletes = deletes;
        this.surplus = new TreeRemoval(run, comparison.target());
    }

    void make() throws IOException {
        PeekingIterator<TreeItem> sources =
                Iterators.peekingIterator(comparison.source().list());
        PeekingIterator<TreeItem> targets =
                Iterators.peekingIterator(comparison.target().list());
        if (!sources.hasNext() && !isWholeVolume(comparison.source())) {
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
        if (!sourceHasFiles
                && surplus.hasFiles()
                && isWholeVolume(comparison.target())
                && run.transfers().exitCode() == ExitCode.DONE) {
            throw Failure.usage(comparison.source().show("")
                    + " has no files to copy, so --delete would empty the whole volume. Nothing was changed; check that the source is mounted. To empty the volume, "
                    + (excludes.isEmpty() ? "run `" : "add your --exclude options to `") + run.moorage() + " rm -rf "
                    + comparison.target().show("") + "`");
        }
    }

    private static String nextPath(PeekingIterator<TreeItem> items) {
        return Objects.requireNonNull(items.peek()).path();
    }

    private static boolean isWholeVolume(SyncSide side) {
        return side instanceof VolumeSide volume && volume.resolve("").isVolume();
    }

    private void visit(String path, @Nullable TreeItem from, @Nullable TreeItem to) throws IOException {
        paths++;
        loneFiles.removeIf(file -> !path.startsWith(file.path));
        untouched.removeIf(directory -> !path.startsWith(directory.path()));
        if (path.isEmpty() && (from == null || isWholeVolume(comparison.target()))) {
            return;
        }
        if (excludes.covers(path) || fileAbove(path, Found.LEFT_OUT).isPresent()) {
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
                touchDirectories();
            }
        }
    }

    private void visitSource(TreeItem from, @Nullable TreeItem to) throws IOException {
        boolean isLink = from.type() == ItemType.LINK;
        if (from.type() == ItemType.OTHER || (isLink && !comparison.target().isFileSystem())) {
            run.transfers()
                    .addLeftOut(
                            comparison.source().show(from.path()),
                            isLink
                                    ? "is a symbolic link, which only a mountable volume stores,"
                                    : "is neither a file nor a directory");
            loneFiles.push(new LoneFile(from.path(), Found.LEFT_OUT));
            return;
        }
        sourceHasFiles |= from.hasContent();
        if (to == null) {
            addLone(from, Found.IN_SOURCE, Found.IN_TARGET);
        }
        if (!from.hasContent()) {
            untouched.push(from);
        }
        Lack lack = to == null ? Lack.ALL : comparison.compare(from, to);
        if (lack != Lack.NOTHING) {
            changes++;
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

    /** Whether a listing with all small contents costs less than one request for each changed file. */
    boolean changesMuch() {
        return changes > paths / 8;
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

    @Override
    public void close() throws IOException {
        try (steps;
                touched) {
            surplus.close();
        }
    }
}
