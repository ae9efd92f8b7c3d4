package io.moorage.cli.files;

import io.moorage.cli.files.SyncSide.TreeItem;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Collects items of a listing, and deletes them later. A directory stays if anything in it stays. Not thread-safe. */
@NullMarked
final class TreeRemoval {
    private final TransferRun run;
    private final SyncSide side;
    private final Spool<TreeItem> files;
    /** Each comes after its subdirectories. */
    private final Spool<TreeItem> directories;
    /** The directories to delete that the listing has not left yet, the deepest first. */
    private final Deque<TreeItem> open = new ArrayDeque<>();

    private Predicate<String> isSpared = path -> false;
    private long spared;

    /** Each deleted path is printed. A deletion that fails is reported, and the others continue. */
    TreeRemoval(TransferRun run, SyncSide side) {
        this.run = run;
        this.side = side;
        this.files = new Spool<>(run.spools(), TreeItem.class);
        this.directories = new Spool<>(run.spools(), TreeItem.class);
    }

    /** Calls of this method and {@link #keep} must come in the order of the listing. */
    void add(TreeItem item) throws IOException {
        advanceTo(item.path());
        if (item.hasContent()) {
            files.add(item);
        } else {
            open.push(item);
        }
    }

    void keep(String path) throws IOException {
        advanceTo(path);
        open.clear();
    }

    private void advanceTo(String path) throws IOException {
        while (!open.isEmpty() && !path.startsWith(open.getFirst().path())) {
            directories.add(open.pop());
        }
    }

    /** Takes items back. Call it once, after the listing has ended. */
    void spare(Predicate<String> isSelected) throws IOException {
        closeDirectories();
        isSpared = isSelected;
        Consumer<TreeItem> count = item -> spared += isSelected.test(item.path()) ? 1 : 0;
        files.forEach(count);
        directories.forEach(count);
    }

    private void closeDirectories() throws IOException {
        while (!open.isEmpty()) {
            directories.add(open.pop());
        }
    }

    long size() {
        return files.size() + directories.size() + open.size() - spared;
    }

    /** Deletes the items whose paths are selected. */
    void deleteIf(Predicate<String> isSelected) throws IOException {
        closeDirectories();
        Transfers transfers = run.transfers();
        files.forEach(item -> delete(item, isSelected, transfers::submit));
        transfers.awaitAll();
        directories.forEach(item -> delete(item, isSelected, transfers::run));
        transfers.checkNotEnded();
    }

    private void delete(TreeItem item, Predicate<String> isSelected, BiConsumer<String, Transfers.Task> executor) {
        if (!isSelected.test(item.path()) || isSpared.test(item.path())) {
            return;
        }
        run.transfers().checkNotEnded();
        String shown = side.show(item.path());
        if (run.choices().isDryRun()) {
            run.addPlanned("delete", shown);
            return;
        }
        executor.accept(shown, () -> {
            if (!side.delete(item)) {
                throw Failure.of(
                        ExitCode.CONFLICT,
                        "not deleted, because it has changed meanwhile or is not empty; run the command again");
            }
            run.transfers().addDeleted();
            run.reportDeleted(shown);
        });
    }
}
