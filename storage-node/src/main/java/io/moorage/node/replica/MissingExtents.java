package io.moorage.node.replica;

import io.moorage.node.extent.ExtentKey;
import io.moorage.node.store.GroupStore.ExtentCopy;
import io.moorage.node.store.GroupStore.ExtentRef;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Queue of extents to download: the state refers to them, and this replica has no good copy. Failed downloads are retried with a
 * back-off of 1 s, doubling to 1 min. The queue is bounded; the next audit finds what did not fit. Thread-safe.
 */
final class MissingExtents {
    private static final int MAX_EXTENTS = 100_000;
    /** An extent that its writer has not delivered this long after it was expected counts as missing. */
    private static final long LATE_NANOS = 2_000_000_000L;

    /**
     * @param source where another group has the extent; null: only members of this group may have it
     * @param expected whether the writer may still deliver it
     * @param abandoned whether its writer has probably given up, so that it is not missing
     */
    record Download(
            ExtentRef extent, ExtentCopy source, boolean expected, boolean abandoned, long dueNanos, int attempts) {}

    private final Map<ExtentKey, Download> downloads = new LinkedHashMap<>();

    /** Extents that are being downloaded. */
    private final Set<ExtentKey> running = new HashSet<>();

    private boolean overflown;

    /** Length of the extents that did not fit since the last audit began. */
    private long overflownBytes;

    /** @param delayNanos time that the writer still has to deliver the extent */
    synchronized void add(ExtentRef extent, long delayNanos) {
        if (hasRoom(extent)) {
            downloads.putIfAbsent(
                    key(extent), new Download(extent, null, delayNanos > 0, false, System.nanoTime() + delayNanos, 0));
        }
    }

    /** Adds an extent that moves here from another group. No entry relies on this copy yet. */
    synchronized void add(ExtentCopy copy) {
        if (hasRoom(copy.extent())) {
            downloads.put(key(copy.extent()), new Download(copy.extent(), copy, true, false, System.nanoTime(), 0));
        }
    }

    /** Notes that no member has an extent, and that no entry need refer to it. It is still looked for. */
    synchronized void abandoned(ExtentRef extent) {
        downloads.computeIfPresent(
                key(extent),
                (key, old) -> new Download(old.extent, old.source, false, true, old.dueNanos, old.attempts));
    }

    private boolean hasRoom(ExtentRef extent) {
        if (downloads.size() < MAX_EXTENTS || downloads.containsKey(key(extent))) {
            return true;
        }
        overflown = true;
        overflownBytes += extent.storedLength();
        return false;
    }

    synchronized void remove(ExtentRef extent) {
        downloads.remove(key(extent));
    }

    synchronized void removeVolume(long volume) {
        downloads.keySet().removeIf(key -> key.volume() == volume);
    }

    synchronized boolean contains(ExtentKey key) {
        return downloads.containsKey(key);
    }

    /** Returns the extents of a volume. */
    synchronized List<ExtentRef> of(long volume) {
        return downloads.values().stream()
                .map(Download::extent)
                .filter(extent -> extent.volumeId() == volume)
                .toList();
    }

    synchronized int size() {
        return downloads.size();
    }

    /**
     * Number of extents without those that their writers are still delivering or have abandoned, or that move here. At least 1 while some
     * did not fit.
     */
    synchronized int overdue() {
        return Math.max(overflown ? 1 : 0, (int) overdueDownloads().count());
    }

    /** Length of the {@link #overdue} extents. */
    synchronized long overdueBytes() {
        return overflownBytes
                + overdueDownloads()
                        .mapToLong(download -> download.extent.storedLength())
                        .sum();
    }

    private Stream<Download> overdueDownloads() {
        long now = System.nanoTime();
        return downloads.values().stream()
                .filter(download -> download.source == null
                        && !download.abandoned
                        && (!download.expected || now - download.dueNanos > LATE_NANOS));
    }

    synchronized boolean hasOverflown() {
        return overflown;
    }

    /** Whether an audit should look for extents that did not fit, because half of the room is free again. */
    synchronized boolean needsAudit() {
        return overflown && downloads.size() <= MAX_EXTENTS / 2;
    }

    /** Forgets that extents did not fit, before an audit adds all again. */
    synchronized void clearOverflow() {
        overflown = false;
        overflownBytes = 0;
    }

    /** Forgets all extents, because the replica needs other shards now. */
    synchronized void clear() {
        downloads.clear();
    }

    /** Ends the attempt that {@link #next} has begun. */
    synchronized void attempted(ExtentRef extent) {
        running.remove(key(extent));
    }

    /** Returns an extent that is due and not being downloaded, and schedules its next attempt. */
    synchronized Optional<Download> next() {
        long now = System.nanoTime();
        for (Map.Entry<ExtentKey, Download> entry : downloads.entrySet()) {
            Download download = entry.getValue();
            if (download.dueNanos - now <= 0 && running.add(entry.getKey())) {
                long backoffNanos = Math.min(60_000_000_000L, 1_000_000_000L << Math.min(download.attempts, 6));
                downloads.remove(entry.getKey());
                downloads.put(
                        entry.getKey(),
                        new Download(
                                download.extent,
                                download.source,
                                false,
                                download.abandoned,
                                now + backoffNanos,
                                download.attempts + 1));
                return Optional.of(download);
            }
        }
        return Optional.empty();
    }

    static ExtentKey key(ExtentRef extent) {
        return new ExtentKey(extent.volumeId(), extent.idHigh(), extent.idLow());
    }
}
