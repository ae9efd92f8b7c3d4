package io.moorage.cli.files;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import io.moorage.cli.ExitCode;
import io.moorage.cli.files.ItemComparison.Lack;
import io.moorage.cli.files.SyncPlan.SyncStep;
import io.moorage.cli.files.SyncSide.TreeItem;
import io.moorage.protocol.Reasons;
import io.moorage.protocol.StoreLimits;
import io.moorage.sdk.model.FileInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/**
 * Makes a tree equal to another one. At least one of them is in a volume. The phases are: make a {@link SyncPlan}, copy, replace the
 * clashes, and delete the rest. No phase deletes after a failure. Each write is atomic, so a sync can end anywhere.
 */
@NullMarked
public final class TreeSync {
    private final TransferRun run;
    private final Transfers transfers;
    private final SyncSide source;
    private final SyncSide target;
    private final Excludes excludes;
    private final boolean replaces;

    public TreeSync(TransferRun run, SyncSide source, SyncSide target) {
        this(run, source, target, run.choices().excludes(), true);
    }

    /** Returns the sync of {@code cp -r}. Unless it {@code replaces}, a file fails if its target exists by the time of the write. */
    public static TreeSync ofCopy(TransferRun run, RemotePath source, RemotePath target, boolean replaces) {
        return new TreeSync(
                run,
                new VolumeSide(run, source),
                new VolumeSide(run, target),
                run.choices().excludes().within(source),
                replaces);
    }

    private TreeSync(TransferRun run, SyncSide source, SyncSide target, Excludes excludes, boolean replaces) {
        this.excludes = excludes;
        this.replaces = replaces;
        this.run = run;
        this.transfers = run.transfers();
        this.source = source;
        this.target = target;
    }

    /** Failures of single files are recorded in the {@link Transfers}. The cache is the directory for {@link EqualPairs}. */
    public void run(boolean deletes, Optional<Path> cache) throws IOException {
        EqualPairs pairs = new EqualPairs(
                cache, String.join("\n", run.api().http().url(), source.show(""), target.show("")), Instant.now());
        try (SyncPlan plan =
                new SyncPlan(run, new ItemComparison(source, target, run.choices(), pairs), excludes, deletes)) {
            plan.make();
            if (run.choices().isDryRun()) {
                plan.steps.forEach(this::print);
                if (mayDelete(plan)) {
                    plan.surplus.deleteIf(path -> true);
                }
            } else {
                carryOut(plan);
                save(pairs);
            }
        }
    }

    private void print(SyncStep step) {
        if (step.lack() != Lack.NOTHING) {
            String path = step.item().path();
            transfers.run(source.show(path), () -> {
                checkName(step.item());
                run.addPlanned(step.lack() == Lack.ALL ? "write" : "update", target.show(path));
            });
        }
    }

    private void checkName(TreeItem item) {
        if (target instanceof VolumeSide volume) {
            TargetChecks.checkName(volume.resolve(item.path()));
        }
    }

    private void save(EqualPairs pairs) {
        try {
            pairs.save();
        } catch (IOException e) {
            run.warn("the next sync will read all files again: " + Reasons.of(e)
                    + "; set XDG_CACHE_HOME to a directory that you can write");
        }
    }

    private void carryOut(SyncPlan plan) throws IOException {
        if (plan.hasChanges()) {
            copy(
                    plan.changesMuch(),
                    writer -> plan.steps.forEach(step -> {
                        if (!plan.isBlocked(step.item().path())) {
                            writer.accept(step);
                        }
                    }));
        } else if (target instanceof LocalSide local) {
            Files.createDirectories(local.resolve(""));
        }
        if (!plan.clashes.isEmpty() && !hasFailed()) {
            checkBlocked(plan);
        }
        if (mayDelete(plan)) {
            replaceClashesAndDelete(plan);
        }
        if (plan.touched.size() > 0 && !hasFailed() && target instanceof VolumeSide && target.isFileSystem()) {
            copy(false, writer -> plan.touched.forEach(directory -> writer.accept(new SyncStep(directory, Lack.ALL))));
        }
    }

    private boolean hasFailed() {
        return transfers.exitCode() != ExitCode.DONE;
    }

    /** Reads the sources that wait for a name, so that nothing is deleted for a file that cannot follow. */
    private void checkBlocked(SyncPlan plan) throws IOException {
        plan.steps.forEach(step -> {
            TreeItem item = step.item();
            if (item.hasContent() && plan.isBlocked(item.path())) {
                transfers.submit(source.show(item.path()), () -> {
                    checkName(item);
                    source.checkReadable(item);
                });
            }
        });
        transfers.awaitAll();
    }

    private void replaceClashesAndDelete(SyncPlan plan) throws IOException {
        if (!plan.clashes.isEmpty()) {
            plan.surplus.deleteIf(plan::isBlocked);
            copyOnly(plan, plan::isBlocked);
        }
        if (mayDelete(plan)) {
            plan.surplus.deleteIf(path -> !plan.isBlocked(path));
            if (target instanceof LocalSide) {
                // This pass gives the directories their times back.
                copyOnly(plan, path -> false);
            }
        }
    }

    private void copyOnly(SyncPlan plan, Predicate<String> isSelected) throws IOException {
        copy(
                false,
                writer -> plan.steps.forEach(step -> writer.accept(
                        isSelected.test(step.item().path()) ? step : new SyncStep(step.item(), Lack.NOTHING))));
    }

    /** Whether there is something to delete, and nothing has failed. Warns if a failure prevents the deletion. */
    private boolean mayDelete(SyncPlan plan) {
        if (plan.surplus.size() == 0 && plan.clashes.isEmpty()) {
            return false;
        }
        if (hasFailed()) {
            run.warn(
                    (transfers.deleted() == 0 ? "nothing" : "nothing more")
                            + " was deleted, because some files have failed; correct or exclude them, and run the command again");
            return false;
        }
        return true;
    }

    @FunctionalInterface
    private interface Pass {
        void feed(Consumer<SyncStep> writer) throws IOException;
    }

    private void copy(boolean listsContents, Pass pass) throws IOException {
        if (source instanceof VolumeSide volume) {
            PeekingIterator<FileInfo> contents = Iterators.peekingIterator(
                    listsContents ? volume.entries(true) : Collections.<FileInfo>emptyIterator());
            if (target instanceof LocalSide local) {
                download(volume, local, contents, pass);
            } else {
                copyBetween(volume, (VolumeSide) target, contents, pass);
            }
        } else {
            upload((LocalSide) source, (VolumeSide) target, pass);
        }
        transfers.awaitAll();
    }

    /** Advances a listing with contents to an item, and returns the newest description of the item. */
    private static FileInfo withContent(TreeItem item, PeekingIterator<FileInfo> contents) {
        String key = item.info().key();
        while (contents.hasNext()) {
            FileInfo listed = Objects.requireNonNull(contents.peek());
            int order = StoreLimits.KEY_ORDER.compare(listed.key(), key);
            if (order >= 0) {
                return order == 0 ? listed : item.info();
            }
            contents.next();
        }
        return item.info();
    }

    private void upload(LocalSide from, VolumeSide to, Pass pass) throws IOException {
        FileUpload upload =
                new FileUpload(run.api(), run.progress(), run.choices().verifies(), false, to.owners());
        TreeUpload tree = new TreeUpload(run, upload, from.resolve(""), to.resolve(""), excludes);
        pass.feed(step -> {
            TreeItem item = step.item();
            if (step.lack() != Lack.NOTHING) {
                tree.add(item.type(), from.resolve(item.path()), item.size());
            }
        });
        tree.flush();
    }

    private void copyBetween(VolumeSide from, VolumeSide to, PeekingIterator<FileInfo> contents, Pass pass)
            throws IOException {
        RemoteCopy copy = new RemoteCopy(run, to);
        pass.feed(step -> {
            String path = step.item().path();
            if (step.lack() != Lack.NOTHING) {
                FileInfo file = withContent(step.item(), contents);
                transfers.submit(
                        from.show(path),
                        () -> copy.copy(from.resolve(path), file, to.resolve(path), replaces || file.isDirectory()));
            }
        });
    }

    private void download(VolumeSide from, LocalSide to, PeekingIterator<FileInfo> contents, Pass pass)
            throws IOException {
        Download download =
                new Download(run.api(), run.progress(), run.choices().verifies());
        LocalOwners owners = to.owners();
        try (LocalTree tree =
                new LocalTree(from.resolve(""), to.resolve(""), transfers, owners, UnaryOperator.identity())) {
            pass.feed(step -> {
                RemoteFiles.Entry entry = step.item().entry();
                RemotePath path = from.resolve(step.item().path());
                tree.place(entry).ifPresent(file -> {
                    if (step.lack() == Lack.ALL) {
                        download.submit(path, withContent(step.item(), contents), file, transfers, owners, false);
                    } else if (step.lack() == Lack.ATTRIBUTES) {
                        transfers.run(path.toString(), () -> restoreAttributes(file, entry, owners));
                    }
                });
            });
            tree.finish();
        }
    }

    private static void restoreAttributes(Path file, RemoteFiles.Entry entry, LocalOwners owners) throws IOException {
        // Setting a mode follows links.
        if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
            throw new IOException(file + " was replaced meanwhile; run the command again");
        }
        owners.restore(file, entry.ownership(), file, () -> LocalFile.restore(file, entry.metadata(), false));
    }
}
