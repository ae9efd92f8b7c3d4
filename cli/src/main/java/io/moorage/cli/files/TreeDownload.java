package io.moorage.cli.files;

import io.moorage.cli.files.ItemComparison.Lack;
import io.moorage.cli.files.SyncPlan.SyncStep;
import io.moorage.cli.files.SyncSide.TreeItem;
import io.moorage.sdk.model.FileInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/** Fetches the items of a plan into a local directory. Not thread-safe. */
@NullMarked
final class TreeDownload {
    private final TransferRun run;
    private final Transfers transfers;
    private final VolumeSide from;
    private final LocalSide to;
    private final boolean skipsExisting;
    private final Download download;

    TreeDownload(TransferRun run, VolumeSide from, LocalSide to, boolean skipsExisting) {
        this.run = run;
        this.transfers = run.transfers();
        this.from = from;
        this.to = to;
        this.skipsExisting = skipsExisting;
        this.download = new Download(run.api(), run.progress(), run.choices().verifies());
    }

    /** Reports what a get would write for a step. */
    void print(SyncStep step) {
        TreeItem item = step.item();
        if (!item.path().isEmpty()) {
            transfers.run(
                    item.info().key(),
                    () -> download.print(item.entry(), item.path(), to.argument(), run, skipsExisting));
        }
    }

    void write(boolean listsContents, SyncSide.Pass pass) throws IOException {
        Function<TreeItem, FileInfo> newest = from.describer(listsContents);
        LocalOwners owners = to.owners();
        try (LocalTree tree =
                new LocalTree(from.resolve(""), to.resolve(""), transfers, owners, UnaryOperator.identity())) {
            pass.feed(step -> {
                TreeItem item = step.item();
                RemoteFiles.Entry entry = item.entry();
                RemotePath path = from.resolve(item.path());
                tree.place(entry).ifPresent(file -> {
                    if (step.lack() == Lack.ALL) {
                        FileInfo listed = newest.apply(item);
                        transfers.submit(
                                path.toString(),
                                from.unlessVanished(
                                        item,
                                        () -> download.fetch(path, listed, file, transfers, owners, skipsExisting)));
                    } else if (step.lack() == Lack.ATTRIBUTES) {
                        transfers.run(path.toString(), () -> restoreAttributes(file, entry, owners));
                    }
                });
            });
            tree.finish();
        }
        transfers.awaitAll();
    }

    private static void restoreAttributes(Path file, RemoteFiles.Entry entry, LocalOwners owners) throws IOException {
        // Setting a mode follows links.
        if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
            throw new IOException(file + " was replaced meanwhile; run the command again");
        }
        owners.restore(file, entry.ownership(), file, () -> LocalFile.restore(file, entry.metadata(), false));
    }
}
