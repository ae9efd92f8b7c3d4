package io.moorage.node.replica;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.moorage.node.extent.ExtentKey;
import io.moorage.node.store.extents.HeldExtents.ExtentCopy;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.protocol.tasks.ExponentialBackoff;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Queue of extents to download: the state refers to them, and this replica has no good copy. Failed downloads are retried with a
 * back-off of 1 s, doubling to 1 min. The queue is bounded; the next audit finds what did not fit. Thread-safe.
 *
 * <p>A data group logs extents while they are uploaded or moved, and that may fail. So an extent that cannot be downloaded is either lost
 * or was never used, and only its home group knows which. It counts as missing unless the home group has lately said that it is unused.
 */
final class MissingExtents {
    private static final int MAX_EXTENTS = 100_000;
    private static final ExponentialBackoff BACK_OFF = ExponentialBackoff.ofSeconds(1, 60);
    /** After an overload the back-off stays at this step, which is 4 s. */
    private static final int OVERLOAD_STEP = 2;

    /** An extent that its writer has not delivered this long after it was expected counts as missing. */
    private static final long LATE_NANOS = 2_000_000_000L;

    /** An upload may be committed at any time, so the answer "unused" is asked for again after this time. */
    private static final long ASK_AGAIN_NANOS = TimeUnit.SECONDS.toNanos(20);

    /** Without a new answer, an unused extent counts as missing again after this time. */
    private static final long UNUSED_NANOS = TimeUnit.MINUTES.toNanos(2);

    /**
     * Why a replica has no good copy of an extent.
     *
     * <pre>
     *   EXPECTED ──▶ QUEUED ─┬─▶ DOUBTFUL ──▶ UNUSED ──▶ UNAVAILABLE     DOUBTFUL may also skip UNUSED
     *               MOVING ──┴─▶ UNAVAILABLE
     * </pre>
     *
     * A download that meets an overload leads from DOUBTFUL back to QUEUED. It does not withdraw a known loss.
     */
    private enum State {
        /** Its writer may still deliver it. */
        EXPECTED,
        /** It moves here from another group, and no entry relies on this copy yet. */
        MOVING,
        /** No download has failed yet, or the last one has met an overload. */
        QUEUED,
        /** A download has failed, and the home group has not said whether the extent is in use. */
        DOUBTFUL,
        /** A download has failed, and the home group did not refer to the extent when it was asked. */
        UNUSED,
        /** A download has failed, and the extent is in use. */
        UNAVAILABLE
    }

    /** @param source where another group has the extent; null: only members of this group may have it */
    record Download(ExtentRef extent, ExtentCopy source) {}

    private static final class Item {
        final Download download;
        State state;
        long dueNanos;
        int attempts;

        /** When the home group last said that the extent is unused. */
        long answeredNanos;

        Item(Download download, State state, long dueNanos) {
            this.download = download;
            this.state = state;
            this.dueNanos = dueNanos;
        }

        boolean isMissing(long now) {
            return switch (state) {
                case EXPECTED -> now - dueNanos > LATE_NANOS;
                case MOVING -> false;
                case UNUSED -> now - answeredNanos > UNUSED_NANOS;
                case QUEUED, DOUBTFUL, UNAVAILABLE -> true;
            };
        }

        boolean needsAnswer(long now) {
            return state == State.DOUBTFUL || state == State.UNUSED && now - answeredNanos > ASK_AGAIN_NANOS;
        }
    }

    private final LongSupplier nanoTime;
    private final Map<ExtentKey, Item> downloads = new LinkedHashMap<>();

    /** The items that are neither QUEUED nor UNAVAILABLE. Reports read only these and the sums of the others, which are most after a lost disk. */
    private final Set<Item> undecided = new LinkedHashSet<>();

    private final Multiset<Long> decidedOwners = HashMultiset.create();
    private long decidedBytes;
    private long unavailable;

    /** Extents that are being downloaded. */
    private final Set<ExtentKey> running = new HashSet<>();

    /** The QUEUED items whose last download has met an overload. */
    private final Set<Item> postponed = new HashSet<>();

    private String lastOverload = "";

    private boolean overflown;

    /** Length of the extents that did not fit since the last audit began. */
    private long overflownBytes;

    MissingExtents(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** @param delayNanos time that the writer still has to deliver the extent */
    synchronized void add(ExtentRef extent, long delayNanos) {
        if (hasRoom(extent) && !contains(key(extent))) {
            State state = delayNanos > 0 ? State.EXPECTED : State.QUEUED;
            put(new Item(new Download(extent, null), state, nanoTime.getAsLong() + delayNanos));
        }
    }

    /** Adds an extent that moves here from another group. @param isUnderWay whether no entry can rely on this copy yet */
    synchronized void add(ExtentCopy copy, boolean isUnderWay) {
        if (hasRoom(copy.extent())) {
            State state = isUnderWay ? State.MOVING : State.QUEUED;
            put(new Item(new Download(copy.extent(), copy), state, nanoTime.getAsLong()));
        }
    }

    private void put(Item item) {
        Item former = downloads.put(key(item.download.extent()), item);
        if (former != null) {
            count(former, -1);
        }
        count(item, 1);
    }

    private void setState(Item item, State state) {
        count(item, -1);
        item.state = state;
        count(item, 1);
    }

    /** @param sign 1 adds the item to the sums, and -1 takes it out */
    private void count(Item item, int sign) {
        postponed.remove(item);
        ExtentRef extent = item.download.extent();
        if (item.state == State.QUEUED || item.state == State.UNAVAILABLE) {
            decidedOwners.setCount(extent.volumeId(), decidedOwners.count(extent.volumeId()) + sign);
            decidedBytes += (long) sign * extent.storedLength();
            unavailable += item.state == State.UNAVAILABLE ? sign : 0;
        } else if (sign > 0) {
            undecided.add(item);
        } else {
            undecided.remove(item);
        }
    }

    /** Notes that a download has failed. @param mayBeUnused whether only the home group knows if the extent is in use */
    synchronized void failed(ExtentRef extent, boolean mayBeUnused) {
        Item item = downloads.get(key(extent));
        if (item != null && (item.state == State.QUEUED || item.state == State.MOVING)) {
            setState(item, mayBeUnused ? State.DOUBTFUL : State.UNAVAILABLE);
        }
    }

    /**
     * Notes that a download has met an overload, which says nothing about the other copies.
     *
     * @param cause a clause that says which node is overloaded
     * @return whether this is the first extent that waits for that reason
     */
    synchronized boolean postpone(ExtentRef extent, String cause) {
        Item item = downloads.get(key(extent));
        if (item == null) {
            return false;
        }
        item.attempts = Math.min(item.attempts, OVERLOAD_STEP);
        item.dueNanos = nanoTime.getAsLong() + BACK_OFF.delay(item.attempts).toNanos();
        if (item.state == State.DOUBTFUL) {
            setState(item, State.QUEUED);
        }
        lastOverload = cause;
        return item.state == State.QUEUED && postponed.add(item) && postponed.size() == 1;
    }

    /** Returns the extents about which their home groups have to be asked. */
    synchronized List<ExtentKey> doubtful() {
        long now = nanoTime.getAsLong();
        return undecided.stream()
                .filter(item -> item.needsAnswer(now))
                .map(item -> key(item.download.extent()))
                .toList();
    }

    /** Notes the home group's answer. An unused extent is still looked for. */
    synchronized void resolve(ExtentKey key, boolean isUsed) {
        Item item = downloads.get(key);
        if (item != null && (item.state == State.DOUBTFUL || item.state == State.UNUSED)) {
            setState(item, isUsed ? State.UNAVAILABLE : State.UNUSED);
            item.answeredNanos = nanoTime.getAsLong();
        }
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
        Item item = downloads.remove(key(extent));
        if (item != null) {
            count(item, -1);
        }
    }

    synchronized void removeVolume(long volume) {
        of(volume).forEach(this::remove);
    }

    synchronized boolean contains(ExtentKey key) {
        return downloads.containsKey(key);
    }

    /** Returns the extents of a volume. */
    synchronized List<ExtentRef> of(long volume) {
        return downloads.values().stream()
                .map(item -> item.download.extent())
                .filter(extent -> extent.volumeId() == volume)
                .toList();
    }

    synchronized int size() {
        return downloads.size();
    }

    /**
     * Number of extents without those that their writers are still delivering, that move here, or that are known to be unused. At least 1
     * while some did not fit.
     */
    synchronized int overdue() {
        return Math.max(
                overflown ? 1 : 0,
                decidedOwners.size() + (int) overdueUndecided().count());
    }

    /** Length of the {@link #overdue} extents. */
    synchronized long overdueBytes() {
        return overflownBytes
                + decidedBytes
                + overdueUndecided()
                        .mapToLong(item -> item.download.extent().storedLength())
                        .sum();
    }

    private Stream<Item> overdueUndecided() {
        long now = nanoTime.getAsLong();
        return undecided.stream().filter(item -> item.isMissing(now));
    }

    /** Number of extents that are in use, and whose download has failed. */
    synchronized long unavailable() {
        return unavailable;
    }

    /** Returns the volumes of the {@link #overdue} extents, except those that did not fit. */
    synchronized Set<Long> overdueOwners() {
        return Stream.concat(
                        decidedOwners.elementSet().stream(),
                        overdueUndecided().map(item -> item.download.extent().volumeId()))
                .collect(Collectors.toSet());
    }

    /** Explains the {@link #overdue} extents in a clause. */
    synchronized String describe() {
        long unknown = overdueUndecided()
                .filter(item -> item.state == State.DOUBTFUL || item.state == State.UNUSED)
                .count();
        String text = overdue() + " extents are missing or damaged";
        if (!postponed.isEmpty()) {
            text += "; the download of " + postponed.size() + " is being retried, because " + lastOverload;
        }
        if (unavailable > 0) {
            text += "; " + unavailable
                    + " are in use, and no other copy of them can be read now; `moorage fsck` names the files that cannot be read";
        }
        if (unknown > 0) {
            text += "; " + unknown
                    + " cannot be fetched now, and count as missing until the operator learns from their home group"
                    + " whether they are in use";
        }
        return text;
    }

    synchronized boolean hasOverflown() {
        return overflown;
    }

    /** Whether an audit should look for extents that did not fit, because half of the room is free again. */
    synchronized boolean needsAudit() {
        return overflown && downloads.size() <= MAX_EXTENTS / 2;
    }

    /** Whether so many more extents fit. */
    synchronized boolean hasRoomFor(int extents) {
        return downloads.size() + extents <= MAX_EXTENTS;
    }

    /** Adds an extent that did not fit before, unless it is queued. */
    synchronized void addOverflown(ExtentRef extent) {
        if (!contains(key(extent))) {
            overflownBytes = Math.max(0, overflownBytes - extent.storedLength());
            add(extent, 0);
        }
    }

    /** Returns all extents; empty if there are more than the limit, or some did not fit. */
    synchronized Optional<List<ExtentRef>> all(int limit) {
        return overflown || downloads.size() > limit
                ? Optional.empty()
                : Optional.of(downloads.values().stream()
                        .map(item -> item.download.extent())
                        .toList());
    }

    /** Forgets that extents did not fit, before an audit adds all again. */
    synchronized void clearOverflow() {
        overflown = false;
        overflownBytes = 0;
    }

    /** Forgets all extents, because the replica needs other shards now. */
    synchronized void clear() {
        downloads.clear();
        undecided.clear();
        postponed.clear();
        decidedOwners.clear();
        decidedBytes = 0;
        unavailable = 0;
    }

    /** Ends the attempt that {@link #next} has begun. */
    synchronized void attempted(ExtentRef extent) {
        running.remove(key(extent));
    }

    /** Returns an extent that is due and not being downloaded, and schedules its next attempt. */
    synchronized Optional<Download> next() {
        long now = nanoTime.getAsLong();
        for (Map.Entry<ExtentKey, Item> entry : downloads.entrySet()) {
            ExtentKey key = entry.getKey();
            Item item = entry.getValue();
            if (item.dueNanos - now <= 0 && running.add(key)) {
                item.dueNanos = now + BACK_OFF.delay(item.attempts++).toNanos();
                if (item.state == State.EXPECTED) {
                    setState(item, State.QUEUED);
                }
                // To the end of the queue.
                downloads.remove(key);
                downloads.put(key, item);
                return Optional.of(item.download);
            }
        }
        return Optional.empty();
    }

    static ExtentKey key(ExtentRef extent) {
        return new ExtentKey(extent.volumeId(), extent.idHigh(), extent.idLow());
    }
}
