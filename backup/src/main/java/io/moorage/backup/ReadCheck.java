package io.moorage.backup;

import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.KeyPrefixes;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Extent;
import java.io.IOException;
import java.io.OutputStream;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * Tells a restore in place which files of its volume cannot be read.
 *
 * <p>The cluster lists the files whose damage a read, a scrub or {@code fsck} has found. Only reading finds other damage, but restoring a few
 * files must not read terabytes. So a restore reads the first GiB of the files that seem unchanged, and relies on the list for the others.
 */
@NullMarked
final class ReadCheck {
    static final long BUDGET_BYTES = 1 << 30;

    /** Opening a file costs about as much as reading this. */
    private static final long OPEN_BYTES = 64 << 10;

    enum Finding {
        READABLE,
        UNREADABLE,
        /** The file is longer than the rest of the budget. */
        NOT_READ
    }

    private final VolumeStore store;
    private final AtomicLong budgetBytes;
    private final NavigableSet<String> listed = new TreeSet<>(StoreLimits.KEY_ORDER);
    private String listedUpTo;
    private boolean hasMorePages = true;

    ReadCheck(VolumeStore store, String prefix, long budgetBytes) {
        this.store = store;
        this.budgetBytes = new AtomicLong(budgetBytes);
        // The prefix may be a key itself, so the list begins before it.
        String first = KeyPrefixes.exactKey(prefix).orElse(KeyPrefixes.beginning(prefix));
        this.listedUpTo = first.isEmpty() ? "" : first.substring(0, first.offsetByCodePoints(first.length(), -1));
    }

    /** Whether the cluster lists a file as unreadable. For one thread, which asks in the order of the keys. */
    boolean isListed(String key) {
        while (hasMorePages && StoreLimits.KEY_ORDER.compare(listedUpTo, key) < 0) {
            VolumeStore.UnreadableEntries page = store.unreadable(listedUpTo);
            listed.clear();
            page.entries().forEach(entry -> listed.add(entry.getKey()));
            // The positions of snapshots and versions, which follow the current files, begin with U+0001.
            hasMorePages = !page.next().isEmpty() && !page.next().startsWith("\u0001");
            listedUpTo = page.next();
        }
        return listed.contains(key);
    }

    /** Reads a file if the budget allows it. For any thread. */
    Finding check(Entry file, CallOptions state, Pace pace) throws IOException {
        if (file.getSize() == 0) {
            return Finding.READABLE;
        }
        long cost = Math.max(OPEN_BYTES, file.getSize());
        if (budgetBytes.getAndUpdate(left -> left < cost ? left : left - cost) < cost) {
            return Finding.NOT_READ;
        }
        return isReadable(file.getKey(), state, pace) ? Finding.READABLE : Finding.UNREADABLE;
    }

    /** Reads a whole file, also beyond a damaged extent: no write is deduplicated against one that the cluster knows of. For any thread. */
    boolean isReadable(String key, CallOptions state, Pace pace) throws IOException {
        try (EntryReader reader = store.open(key, state).orElse(null)) {
            if (reader == null) {
                return true;
            }
            boolean isWhole = true;
            long offset = 0;
            for (Extent extent : reader.entry().getExtentsList()) {
                if (!extent.getHole()) {
                    pace.take(extent.getLength());
                    isWhole &= readsRange(reader, offset, extent.getLength(), state);
                }
                offset += extent.getLength();
            }
            return isWhole;
        } catch (MoorageException e) {
            FileAttempts.checkIsAboutFile(e, store, key, state);
            return false;
        }
    }

    private boolean readsRange(EntryReader reader, long offset, long length, CallOptions state) throws IOException {
        try {
            reader.transferTo(offset, length, OutputStream.nullOutputStream());
            return true;
        } catch (MoorageException e) {
            FileAttempts.checkIsAboutFile(e, store, reader.entry().getKey(), state);
            return false;
        }
    }
}
