package io.moorage.cli.files;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import io.moorage.cli.ExitCode;
import io.moorage.cli.files.ItemComparison.Lack;
import io.moorage.cli.files.SyncPlan.Kind;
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
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs sync and the recursive put, get, cp and rm: makes a {@link SyncPlan}, passes it to the {@link PlanCheck}, copies, replaces the
 * clashes, and deletes the rest. A sync deletes nothing after a failed listing or transfer. Each write is atomic, so a run can end anywhere.
 */
@NullMarked
public final class TreeSync {
    /** The options --delete, --allow-empty-source and --max-delete. */
    public record Deletion(boolean isWanted, boolean allowsEmptySource, long max) {
        static final Deletion NONE = new Deletion(false, false, Long.MAX_VALUE);
    }

    private final TransferRun run;
    private final Transfers transfers;
    private final Kind kind;
    private final SyncSide source;
    private final SyncSide target;
    private final EqualPairs pairs;
    private final SyncPlan planned;
    private boolean replaces = true;
    private @Nullable FileUpload uploadOfPut;

    private TreeSync(
            TransferRun run,
            Kind kind,
            SyncSide source,
            SyncSide target,
            Excludes excludes,
            Predicate<String> isExcluded,
            Deletion deletion,
            Optional<Path> cache) {
        this.run = run;
        this.transfers = run.transfers();
        this.kind = kind;
        this.source = source;
        this.target = target;
        this.pairs = new EqualPairs(
                cache, String.join("\n", run.api().http().url(), source.show(""), target.show("")), Instant.now());
        this.planned = new SyncPlan(
                run, kind, new ItemComparison(source, target, run.choices(), pairs), excludes, isExcluded, deletion);
    }

    /** Returns a sync. The cache is the directory for {@link EqualPairs}. */
    public static TreeSync ofSync(
            TransferRun run, SyncSide source, SyncSide target, Deletion deletion, Optional<Path> cache) {
        return new TreeSync(
                run,
                Kind.SYNC,
                source,
                target,
                run.choices().excludes(),
                run.choices().excludes()::covers,
                deletion,
                cache);
    }

    /** Returns the sync of {@code cp -r}. Unless it {@code replaces}, a file fails if its target exists by the time of the write. */
    public static TreeSync ofCopy(TransferRun run, RemotePath source, RemotePath target, boolean replaces) {
        Excludes excludes = run.choices().excludes().within(source);
        TreeSync copy = new TreeSync(
                run,
                Kind.SYNC,
                new VolumeSide(run, source),
                new VolumeSide(run, target),
                excludes,
                excludes::covers,
                Deletion.NONE,
                Optional.empty());
        copy.replaces = replaces;
        return copy;
    }

    public static TreeSync ofPut(TransferRun run, FileUpload upload, UploadSources.Placed placed, boolean followsLinks)
            throws IOException {
        TreeSync put = new TreeSync(
                run,
                Kind.PUT,
                new LocalSide(run, placed.source(), followsLinks, placed.excludes(), true),
                VolumeSide.ofPut(run, placed.target(), upload.owners()),
                placed.excludes(),
                placed.excludes()::covers,
                Deletion.NONE,
                Optional.empty());
        put.uploadOfPut = upload;
        return put;
    }

    public static TreeSync ofGet(TransferRun run, RemotePath source, Path target, boolean skipsExisting)
            throws IOException {
        Excludes excludes = run.choices().excludes().within(source);
        return new TreeSync(
                run,
                skipsExisting ? Kind.RESUMED_GET : Kind.GET,
                VolumeSide.ofGet(run, source),
                new LocalSide(run, target, false),
                excludes,
                excludes::covers,
                Deletion.NONE,
                Optional.empty());
    }

    public static TreeSync ofRemoval(TransferRun run, RemotePath directory, Predicate<String> isKept) {
        VolumeSide side = new VolumeSide(run, directory);
        return new TreeSync(
                run,
                Kind.REMOVE,
                side,
                side,
                run.choices().excludes().within(directory),
                isKept,
                new Deletion(true, true, Long.MAX_VALUE),
                Optional.empty());
    }

    /** Returns how many entries the plan deletes, once {@link #runAll} has made it. */
    public long plannedDeletions() {
        return planned.surplus.size();
    }

    /** Failures of single files are recorded in the {@link Transfers}. */
    public void run() throws IOException {
        runAll(run, List.of(this), () -> {});
    }

    /** Plans and checks all trees of a command before anything is changed. Then handles the single files, and then the trees. */
    public static void runAll(TransferRun run, List<TreeSync> trees, Transfers.Task singleFiles) throws IOException {
        try (Spool.Storage spools = run.spools()) {
            for (TreeSync tree : trees) {
                tree.planned.make(trees.size() > 1);
            }
            // A full temporary directory must stop the command before its first change.
            spools.flush();
            PlanCheck.check(run, trees.stream().map(tree -> tree.planned).toList());
            singleFiles.run();
            for (TreeSync tree : trees) {
                tree.follow(tree.planned);
            }
        }
    }

    private void follow(SyncPlan plan) throws IOException {
        if (kind == Kind.REMOVE) {
            plan.surplus.deleteIf(path -> true);
        } else if (kind == Kind.PUT) {
            put(plan, (VolumeSide) target);
        } else if (!run.choices().isDryRun()) {
            carryOut(plan);
            save(pairs);
        } else {
            plan.steps.forEach(kind == Kind.SYNC ? this::print : this::printFetch);
            if (mayDelete(plan)) {
                plan.surplus.deleteIf(path -> true);
            }
        }
    }

    private void put(SyncPlan plan, VolumeSide volume) throws IOException {
        TargetChecks checks = new TargetChecks(run.api(), run::warn);
        boolean mayMakeNamesakes = !volume.isFileSystem() && checks.isInUse(volume.resolve(""));
        if (volume.isFileSystem()) {
            // Each new name changes the time of its directory, so the directories that have contents are stored last.
            copy(false, writer -> feedParentsOrRest(plan, false, writer));
            copy(false, writer -> feedParentsOrRest(plan, true, writer));
        } else {
            copy(false, plan.steps::forEach);
        }
        if (mayMakeNamesakes) {
            // A few files must not cost the listing of a huge target.
            checks.warnOfNamesakes(volume.resolve(""), 2 * plan.steps.size() + 5000);
        }
    }

    /** Passes the writer either the directories that have contents, or all other steps. */
    private static void feedParentsOrRest(SyncPlan plan, boolean wantsParents, Consumer<SyncStep> writer)
            throws IOException {
        Deque<SyncStep> previous = new ArrayDeque<>();
        plan.steps.forEach(next -> {
            SyncStep step = previous.poll();
            if (step != null
                    && wantsParents
                            == (!step.item().hasContent()
                                    && next.item().path().startsWith(step.item().path()))) {
                writer.accept(step);
            }
            previous.add(next);
        });
        if (!wantsParents) {
            previous.forEach(writer);
        }
    }

    private void printFetch(SyncStep step) {
        TreeItem item = step.item();
        if (!item.path().isEmpty()) {
            Download download =
                    new Download(run.api(), run.progress(), run.choices().verifies());
            transfers.run(
                    item.info().key(),
                    () -> download.print(
                            item.entry(), item.path(), ((LocalSide) target).argument(), run, kind == Kind.RESUMED_GET));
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
        FileUpload upload = uploadOfPut != null ? uploadOfPut : new FileUpload(run, null, to.owners());
        TreeUpload tree = new TreeUpload(run, upload, from, to.resolve(""));
        pass.feed(step -> {
            TreeItem item = step.item();
            if (step.lack() != Lack.NOTHING) {
                tree.add(item);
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
                if (kind != Kind.SYNC) {
                    owners.checkListed(step.item().info(), path.toString());
                }
                tree.place(entry).ifPresent(file -> {
                    if (step.lack() == Lack.ALL) {
                        download.submit(
                                path,
                                withContent(step.item(), contents),
                                file,
                                transfers,
                                owners,
                                kind == Kind.RESUMED_GET);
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
