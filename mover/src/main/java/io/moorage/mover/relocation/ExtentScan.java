package io.moorage.mover.relocation;

import io.moorage.client.volume.MoorageClient;
import io.moorage.mover.relocation.Relocation.Batch;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ListExtentsResponse;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.Volume;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Selects batches for a {@link Relocation} from one pass over the extents of a volume, page by page. Not thread-safe. */
@NullMarked
final class ExtentScan {
    static final long MAX_BATCH_BYTES = 64L << 20;

    private static final int MAX_BATCH_EXTENTS = 64;
    private static final int MAX_PAGE = 1000;

    /** Lists extents in the order of their ids. */
    interface Pages {
        /** Returns those after an extent; the first ones for null. */
        ListExtentsResponse after(@Nullable Extent last, int limit);
    }

    private final Pages pages;

    /** Where a pass that began in the middle ends, after it has wrapped around; null if it began with the first extent. */
    private final @Nullable Extent start;

    private @Nullable Extent last;
    private boolean hasWrapped;
    private boolean isDone;

    /** Grows while pages have nothing to select. */
    private int pageSize = MAX_BATCH_EXTENTS;

    private ExtentScan(Pages pages, @Nullable Extent start) {
        this.pages = pages;
        this.start = start;
        this.last = start;
    }

    static ExtentScan fromFirst(Pages pages) {
        return new ExtentScan(pages, null);
    }

    /** Begins at a random extent, so that passes that end early do not all search the same ones. */
    static ExtentScan fromRandom(Pages pages) {
        return new ExtentScan(
                pages,
                Extent.newBuilder()
                        .setIdHigh(ThreadLocalRandom.current().nextLong())
                        .build());
    }

    /** Returns the pages of the extents that a volume owns. */
    static Pages owned(MoorageClient client, GroupId home, Volume volume) {
        return (last, limit) -> client.extents().list(home, volume.getId(), last, limit, 0);
    }

    boolean isDone() {
        return isDone;
    }

    /** Lists one page, and returns its wanted extents until they have about so many stored bytes. There may be none. */
    Batch next(Predicate<StoredExtent> isWanted, long maxBytes) {
        ListExtentsResponse page = pages.after(last, pageSize);
        List<StoredExtent> batch = new ArrayList<>();
        long bytes = 0;
        Iterator<StoredExtent> listed = page.getExtentsList().iterator();
        while (listed.hasNext() && batch.size() < MAX_BATCH_EXTENTS && bytes < Math.min(maxBytes, MAX_BATCH_BYTES)) {
            StoredExtent extent = listed.next();
            last = extent.getExtent();
            if (hasWrapped && start != null && Long.compareUnsigned(last.getIdHigh(), start.getIdHigh()) >= 0) {
                isDone = true;
                return new Batch(batch, page.getNowMs());
            }
            if (isWanted.test(extent)) {
                batch.add(extent);
                bytes += last.getStoredLength();
            }
        }
        pageSize = batch.isEmpty() ? Math.min(MAX_PAGE, 2 * pageSize) : MAX_BATCH_EXTENTS;
        if (!listed.hasNext() && !page.getMore()) {
            isDone = start == null || hasWrapped;
            hasWrapped = true;
            last = null;
        }
        return new Batch(batch, page.getNowMs());
    }

    /** Like {@link #next}, and lists further pages while there is no wanted extent. */
    Batch nextNonEmpty(Predicate<StoredExtent> isWanted, long maxBytes) {
        Batch batch = new Batch(List.of(), 0);
        while (batch.extents().isEmpty() && !isDone) {
            batch = next(isWanted, maxBytes);
        }
        return batch;
    }
}
