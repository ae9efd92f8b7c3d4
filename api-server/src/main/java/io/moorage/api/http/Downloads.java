package io.moorage.api.http;

import io.moorage.client.NamedLimit;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.ExtentForms;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.memory.MemoryLimit;
import io.moorage.protocol.memory.ProcessSize;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Extent;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/** Limits the memory of the {@link EntryDownload}s that are reading, and counts the downloads that wait for their clients. Thread-safe. */
@NullMarked
final class Downloads {
    /** From so many waiting downloads on, new ones are expected to be slow too. */
    private static final int CROWD = 32;

    /** Cold data has a limit of its own, so that a store that hangs delays no other download. */
    private final NamedLimit ofColdData;

    private final NamedLimit ofOtherData;
    private final AtomicInteger waitingForClients = new AtomicInteger();

    /** The limit from which a download of one entry takes a permit for each read. The amount is the heap that its decoders take. */
    record Places(NamedLimit limit, long amount) {
        NamedLimit.Held take(String user, Duration wait) {
            return limit.take(user, amount, wait);
        }

        /** Whether other downloads wait for a permit. */
        boolean areWanted() {
            return limit.waiting() > 0;
        }
    }

    Downloads(ProcessSize size) {
        int quarter = size.sharedBytes(MemoryLimit.DOWNLOADS) / 4;
        String refusal = NamedLimit.refusal(MemoryLimit.DOWNLOADS, "downloads");
        ofColdData = new NamedLimit(quarter, refusal);
        ofOtherData = new NamedLimit(3 * quarter, refusal);
    }

    Places placesFor(Entry entry) {
        boolean isStored = false;
        boolean isEncoded = false;
        boolean isCold = false;
        for (Extent extent : entry.getExtentsList()) {
            isStored |= !extent.getInline();
            isEncoded |= ExtentForms.isEncoded(extent);
            isCold |= ColdPlaces.isCold(extent);
        }
        boolean isEncrypted = EntryEncryption.find(entry.getAttributesList()).isPresent();
        // Inline bytes have come with the entry, and need not wait behind reads of storage nodes.
        long blocks = (isStored ? 1L : 0L) + (isEncoded ? 2 : 0) + (isEncrypted ? 2 : 0);
        return new Places(isCold ? ofColdData : ofOtherData, blocks * StoreLimits.BLOCK_BYTES);
    }

    /** Waits until a client has taken the last write, and returns the nanoseconds that this took. */
    long awaitClient(ResponseWriter writer) throws IOException {
        long beganNanos = System.nanoTime();
        waitingForClients.incrementAndGet();
        try {
            writer.await();
        } finally {
            waitingForClients.decrementAndGet();
        }
        return System.nanoTime() - beganNanos;
    }

    boolean isCrowded() {
        return waitingForClients.get() + waitingForPlaces() >= CROWD;
    }

    int waitingForPlaces() {
        return ofColdData.waiting() + ofOtherData.waiting();
    }
}
