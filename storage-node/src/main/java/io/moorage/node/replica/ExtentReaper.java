package io.moorage.node.replica;

import com.google.common.math.LongMath;
import com.google.common.primitives.Bytes;
import com.google.common.primitives.Longs;
import io.moorage.node.extent.ExtentKey;
import io.moorage.node.extent.ExtentLocation;
import io.moorage.node.extent.ExtentStore;
import io.moorage.node.extent.IndexNotes;
import io.moorage.node.extent.IndexNotes.Note;
import io.moorage.node.oldfiles.OldNodeFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when extents without a reference may be freed. There are two kinds:
 *
 * <ul>
 *   <li><b>released</b> extents were referenced once. They stay for {@code extents.reader-grace} (10 min), as readers may still use
 *       them; for one minute if space is scarce. A long read that has no pin renews that grace
 *   <li><b>unreferenced</b> extents may belong to an upload that is not committed yet. They stay for {@code extents.orphan-grace}
 *       (24 h) from their creation
 * </ul>
 *
 * Both wait in the notes of the extent index, so their number has no bound, and a restart does not begin their grace anew. A mark is only
 * a proposal: the caller checks the state before it frees an extent. Each mark has the version of the state that caused it, so a replay of
 * the log changes no later mark, and an older state frees nothing because of one.
 *
 * <p>The notes are: 'M', extent → kind, time, version, bytes; the queue of each kind, with kind, time, extent → number of earlier releases;
 * and 'T' → released bytes, time of the last change, number of releases. Time begins at the wall clock, and then follows a monotonic clock. Thread-safe.
 */
final class ExtentReaper {
    private static final Logger LOG = LoggerFactory.getLogger(ExtentReaper.class);
    private static final int KEY_BYTES = 3 * Long.BYTES;
    private static final int QUEUE_START_BYTES = 1 + Long.BYTES;
    private static final int PAGE = 1000;
    private static final byte MARK = 'M';
    private static final byte[] TOTALS = {'T'};

    /** The time of such a mark is that of the release. */
    private static final byte RELEASED = 'R';

    /** The time of such a mark is when the extent may be freed. */
    private static final byte UNREFERENCED = 'O';

    /** This ends no read, because long reads pin their version or renew the grace. */
    private static final Duration SCARCE_GRACE = Duration.ofMinutes(1);

    /** A released extent should be freed so long after its grace. That leaves two of ten minutes for the last round and its holes. */
    private static final Duration DEADLINE = Duration.ofMinutes(8);

    /** The needed rate is computed for deadlines that are so far apart, and up to {@link #FORESIGHT} away. */
    private static final Duration FORESIGHT_STEP = Duration.ofSeconds(30);

    private static final Duration FORESIGHT = Duration.ofMinutes(20);

    /** The time for extents that are late by more than such a step, as after a restart. */
    private static final Duration CATCHING_UP = Duration.ofSeconds(10);

    /** @param bytes of a released extent; 0 for others */
    private record Mark(byte kind, long timeMs, long version, long bytes) {}

    /** Looks up how long an extent is. */
    interface Lengths {
        long of(ExtentKey key) throws IOException;
    }

    /** Frees an extent unless it has a reference. */
    interface Freeing {
        void freeIfUnreferenced(ExtentKey key) throws IOException;
    }

    private final IndexNotes notes;
    private final ExtentStore.Options options;
    private final InstantSource clock;
    private final LongSupplier nanoTime;
    private final long startNanos;
    private final long startMs;

    /** By kind: no mark has an earlier time. A search that began before it would step over all deleted marks. */
    private final Map<Byte, Long> earliestMs = new HashMap<>(Map.of(RELEASED, 0L, UNREFERENCED, 0L));

    private volatile long releasedBytes;

    /** Numbers the releases, so that two look-ups tell how many lie between two times. */
    private long releases;

    /** @param nanoTime a monotonic clock */
    ExtentReaper(IndexNotes notes, ExtentStore.Options options, InstantSource clock, LongSupplier nanoTime) {
        this.notes = notes;
        this.options = options;
        this.clock = clock;
        this.nanoTime = nanoTime;
        ByteBuffer totals = readTotals(notes);
        this.releasedBytes = totals.getLong();
        this.startNanos = nanoTime.getAsLong();
        // A clock that was set back must not prolong the grace.
        this.startMs = Math.max(clock.millis(), totals.getLong());
        this.releases = totals.hasRemaining() ? totals.getLong() : 0;
    }

    private static ByteBuffer readTotals(IndexNotes notes) {
        try {
            byte[] totals = notes.get(TOTALS);
            if (totals != null) {
                return ByteBuffer.wrap(totals);
            }
        } catch (IOException e) {
            LOG.warn("cannot read how many bytes are released: {}", e.toString());
        }
        return ByteBuffer.allocate(2 * Long.BYTES);
    }

    private long nowMs() {
        return startMs + TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - startNanos);
    }

    /** @param version of the state that has released the extent */
    synchronized void released(ExtentKey key, long bytes, long version) throws IOException {
        Mark former = markOf(key);
        if (former == null || former.kind() != RELEASED || former.version() < version) {
            replace(key, former, new Mark(RELEASED, nowMs(), version, bytes));
            notes.flushSoon();
        }
    }

    /** Begins the reader grace of an extent anew, if it has no reference. */
    synchronized void renewGrace(ExtentKey key) throws IOException {
        Mark former = markOf(key);
        if (former == null) {
            return;
        }
        long timeMs = former.kind() == RELEASED
                ? nowMs()
                : LongMath.saturatedAdd(nowMs(), options.readerGrace().toMillis());
        if (timeMs > former.timeMs()) {
            replace(key, former, new Mark(former.kind(), timeMs, former.version(), former.bytes()));
            notes.flushSoon();
        }
    }

    /** The reader grace while space is scarce. */
    long shortGraceMs() {
        return Math.min(options.readerGrace().toMillis(), SCARCE_GRACE.toMillis());
    }

    /** Bytes of the released extents that are not freed yet. */
    long releasedBytes() {
        return releasedBytes;
    }

    /**
     * Returns the lowest even rate, in extents a second, that frees each released extent by its deadline; 0 while none is due. Extents that
     * have left the middle of the queue still count, which errs on the quick side.
     */
    double neededRate() throws IOException {
        long dueMs = nowMs() - options.readerGrace().toMillis();
        List<byte[]> oldest = firstDue(RELEASED, dueMs, 1);
        if (oldest.isEmpty()) {
            return 0;
        }
        long oldestMs = ByteBuffer.wrap(oldest.get(0)).getLong(1);
        long gone = releasesBefore(oldestMs);
        double rate = 0;
        long stepMs = FORESIGHT_STEP.toMillis();
        for (long aheadMs = -stepMs; aheadMs <= FORESIGHT.toMillis(); aheadMs += stepMs) {
            long untilMs = dueMs - DEADLINE.toMillis() + aheadMs;
            if (untilMs > oldestMs) {
                // Extents near their deadline get the time of a round, so that the last ones cause no burst.
                long timeMs = aheadMs < 0 ? CATCHING_UP.toMillis() : Math.max(aheadMs, FreeingPace.ROUND.toMillis());
                rate = Math.max(rate, 1000.0 * (releasesBefore(untilMs) - gone) / timeMs);
            }
        }
        return rate;
    }

    private synchronized long releasesBefore(long timeMs) throws IOException {
        List<byte[]> next = notes.keys(queueStart(RELEASED, timeMs), queueStart(RELEASED, Long.MAX_VALUE), 1);
        if (next.isEmpty()) {
            return releases;
        }
        byte[] number = notes.get(next.get(0));
        // An index from before the numbering has empty values.
        return number == null || number.length == 0 ? 0 : Longs.fromByteArray(number);
    }

    /** An audit found no reference in the state of this version. */
    synchronized void unreferenced(ExtentKey key, ExtentLocation location, long version) throws IOException {
        if (markOf(key) == null) {
            // The age is by the wall clock, which may be wrong: it may shorten the grace, but not prolong it.
            Duration left = options.orphanGrace().minusMillis(Math.max(0, clock.millis() - location.createdMs()));
            long waitMs = Math.max(left.toMillis(), options.readerGrace().toMillis());
            replace(key, null, new Mark(UNREFERENCED, LongMath.saturatedAdd(nowMs(), waitMs), version, 0));
        }
    }

    /** Keeps an extent without a reference for this long, whatever its age. */
    synchronized void spare(ExtentKey key, Duration grace) throws IOException {
        replace(key, markOf(key), new Mark(UNREFERENCED, nowMs() + grace.toMillis(), 0, 0));
    }

    /** The state of this version has added a reference, perhaps again. */
    synchronized void referenced(ExtentKey key, long version) throws IOException {
        Mark former = markOf(key);
        if (former != null && former.version() <= version) {
            replace(key, former, null);
        }
    }

    /**
     * Offers the extents that are due, and forgets them. After a start, the state first gets a grace to catch up. For one thread at a time.
     *
     * @param isStateCurrent if not, unreferenced extents stay: log entries that the state lacks may refer to them
     * @param endStep called after each extent; it may pause
     * @param version of the present state
     * @param limit most extents of each kind
     * @return whether it has met that limit
     */
    boolean reap(
            boolean isStateCurrent,
            boolean spaceIsScarce,
            Runnable endStep,
            LongSupplier version,
            int limit,
            Freeing freeing)
            throws IOException {
        long nowMs = nowMs();
        long graceMs = options.readerGrace().toMillis();
        long shortGraceMs = shortGraceMs();
        boolean hasMore = false;
        if (nowMs - startMs >= shortGraceMs) {
            hasMore =
                    reap(RELEASED, nowMs - (spaceIsScarce ? shortGraceMs : graceMs), endStep, version, limit, freeing);
        }
        if (isStateCurrent && nowMs - startMs >= graceMs) {
            hasMore |= reap(UNREFERENCED, nowMs, endStep, version, limit, freeing);
        }
        return hasMore;
    }

    private boolean reap(byte kind, long untilMs, Runnable endStep, LongSupplier version, int limit, Freeing freeing)
            throws IOException {
        List<byte[]> due = due(kind, untilMs, limit);
        if (due.isEmpty()) {
            return false;
        }
        long lastMs = ByteBuffer.wrap(due.get(due.size() - 1)).getLong(1);
        // In a large index, look-ups in the order of the extents share its blocks. In that of their times, each reads
        // its own.
        due.sort((a, b) -> Arrays.compareUnsigned(a, QUEUE_START_BYTES, a.length, b, QUEUE_START_BYTES, b.length));
        for (byte[] queued : due) {
            ByteBuffer buffer = ByteBuffer.wrap(queued, 1, Long.BYTES + KEY_BYTES);
            long timeMs = buffer.getLong();
            ExtentKey key = new ExtentKey(buffer.getLong(), buffer.getLong(), buffer.getLong());
            Mark mark = markOf(key);
            if (mark != null && mark.kind() == kind && mark.timeMs() == timeMs) {
                if (mark.version() <= version.getAsLong()) {
                    freeing.freeIfUnreferenced(key);
                }
                forget(key, mark);
            }
            endStep.run();
        }
        synchronized (this) {
            // Marks that were made meanwhile have later times.
            earliestMs.put(kind, lastMs);
        }
        return due.size() == limit;
    }

    /** Lists only the first page under the lock, for which the apply thread would wait. */
    private List<byte[]> due(byte kind, long untilMs, int limit) throws IOException {
        List<byte[]> page = firstDue(kind, untilMs, Math.min(limit, PAGE));
        List<byte[]> due = new ArrayList<>(page);
        while (page.size() == PAGE && due.size() < limit) {
            byte[] next = Bytes.concat(page.get(PAGE - 1), new byte[1]);
            page = notes.keys(next, queueStart(kind, untilMs + 1), Math.min(limit - due.size(), PAGE));
            due.addAll(page);
        }
        return due;
    }

    private synchronized List<byte[]> firstDue(byte kind, long untilMs, int limit) throws IOException {
        long fromMs = earliestMs.get(kind);
        if (fromMs > untilMs) {
            return List.of();
        }
        List<byte[]> due = notes.keys(queueStart(kind, fromMs), queueStart(kind, untilMs + 1), limit);
        earliestMs.put(
                kind, due.isEmpty() ? untilMs : ByteBuffer.wrap(due.get(0)).getLong(1));
        return due;
    }

    private synchronized void forget(ExtentKey key, Mark mark) throws IOException {
        if (mark.equals(markOf(key))) {
            replace(key, mark, null);
        }
    }

    private Mark markOf(ExtentKey key) throws IOException {
        byte[] value = notes.get(keyAfter(new byte[] {MARK}, key));
        if (value == null) {
            return null;
        }
        ByteBuffer buffer = ByteBuffer.wrap(value);
        return new Mark(buffer.get(), buffer.getLong(), buffer.getLong(), buffer.getLong());
    }

    /** Either mark may be null. */
    private void replace(ExtentKey key, Mark former, Mark next) throws IOException {
        List<Note> changes = new ArrayList<>();
        long bytes = releasedBytes;
        byte[] value = null;
        if (former != null) {
            changes.add(new Note(keyAfter(queueStart(former.kind(), former.timeMs()), key), null));
            bytes -= former.bytes();
        }
        if (next != null) {
            changes.add(new Note(keyAfter(queueStart(next.kind(), next.timeMs()), key), Longs.toByteArray(releases)));
            releases += next.kind() == RELEASED ? 1 : 0;
            bytes += next.bytes();
            earliestMs.merge(next.kind(), next.timeMs(), Math::min);
            value = Bytes.concat(
                    queueStart(next.kind(), next.timeMs()),
                    Longs.toByteArray(next.version()),
                    Longs.toByteArray(next.bytes()));
        }
        changes.add(new Note(keyAfter(new byte[] {MARK}, key), value));
        changes.add(new Note(
                TOTALS,
                Bytes.concat(Longs.toByteArray(bytes), Longs.toByteArray(nowMs()), Longs.toByteArray(releases))));
        notes.write(changes);
        releasedBytes = bytes;
    }

    private static byte[] queueStart(byte kind, long timeMs) {
        return ByteBuffer.allocate(QUEUE_START_BYTES).put(kind).putLong(timeMs).array();
    }

    private static byte[] keyAfter(byte[] prefix, ExtentKey key) {
        return ByteBuffer.allocate(prefix.length + KEY_BYTES)
                .put(prefix)
                .putLong(key.volume())
                .putLong(key.high())
                .putLong(key.low())
                .array();
    }

    /** Takes over the released extents that an earlier release has saved in a file, and deletes it. Their grace begins anew. */
    void load(Path file, Lengths lengths, long version) {
        try {
            if (Files.exists(file)) {
                for (ExtentKey key : OldNodeFiles.releasedExtents(file, ExtentKey::new)) {
                    released(key, lengths.of(key), version);
                }
                notes.flush();
                Files.delete(file);
            }
        } catch (IOException e) {
            LOG.warn("cannot read {}: the extents in it are freed after extents.orphan-grace", file, e);
        }
    }
}
