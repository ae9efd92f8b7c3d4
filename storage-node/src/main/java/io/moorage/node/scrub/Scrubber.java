package io.moorage.node.scrub;

import com.google.common.collect.Comparators;
import com.google.common.collect.Sets;
import io.moorage.node.raft.RaftHost;
import io.moorage.node.rpc.CallException;
import io.moorage.node.scrub.ScrubProgress.Cursor;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.TimeScale;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ScrubInfo;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Scrubs this node when the operator asks for it, or its {@link ScrubInterval} has passed. A scrub reads
 * all of its replicas, one after another in the order of their group ids, on one thread of low priority and at a bounded rate. Corrupt
 * extents are repaired from other members, and a replica with a corrupt state is rebuilt. One scrub runs at a time, and continues after a
 * restart. Thread-safe: the monitor of this object guards {@link #progress}.
 */
public final class Scrubber implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);
    private static final long SAVE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);
    /** A scheduled or recorded time that is further ahead of this node's clock comes from a wrong clock. */
    static final Duration MAX_TIME_AHEAD = Duration.ofHours(1);

    /** A starting node has other work, and its replicas may still wait for their keys. */
    private static final Duration START_DELAY = TimeScale.pause(Duration.ofMinutes(1));

    private final RaftHost raft;
    private final Path file;
    private final double nanosPerByte;
    private final InstantSource clock;
    private final ScrubInterval interval;
    private final long settledNanos;
    private final Thread thread;
    private final AtomicLong totalBytes = new AtomicLong();
    private final AtomicLong totalBad = new AtomicLong();
    /** Null before the first scrub. */
    private ScrubProgress progress;
    /** Ends the thread. An interrupt would close files that other threads read. */
    private final CountDownLatch stopped = new CountDownLatch(1);

    /** @param file keeps the progress; it need not exist */
    public Scrubber(RaftHost raft, Path file, long bytesPerSecond, ScrubInterval interval, InstantSource clock) {
        this.interval = interval;
        this.settledNanos = System.nanoTime()
                + Comparators.min(START_DELAY, interval.length()).toNanos();
        this.raft = raft;
        this.file = file;
        this.nanosPerByte = 1e9 / bytesPerSecond;
        this.clock = clock;
        this.progress = ScrubProgress.load(file).orElse(null);
        this.thread = DaemonThreads.named("scrub").newThread(this::work);
        thread.setPriority(Thread.MIN_PRIORITY);
    }

    /** Starts the thread, which continues an interrupted scrub first. */
    public void begin() {
        thread.start();
    }

    /**
     * Requests a scrub. A running one counts for it.
     *
     * @param dueMs when the scrub is due, by the wall clock; the request is ignored if it is not later than the previous one's
     * @throws CallException INVALID_ARGUMENT if it is more than an hour in the future
     */
    public synchronized ScrubInfo start(long dueMs) throws IOException {
        long now = clock.millis();
        if (dueMs <= 0 || dueMs > now + MAX_TIME_AHEAD.toMillis()) {
            throw CallException.refused(
                    ErrorCode.ERROR_CODE_INVALID_ARGUMENT,
                    "due_ms is " + Instant.ofEpochMilli(dueMs)
                            + ", which is not a time up to now; the clock of this node is at "
                            + Instant.ofEpochMilli(now) + ": synchronize the clocks");
        }
        if (progress == null || dueMs > progress.dueMs()) {
            progress = progress != null && progress.isRunning()
                    ? progress.withDue(dueMs)
                    : ScrubProgress.begin(dueMs, now, progress);
            save();
            notifyAll();
        }
        return progress.toProto();
    }

    /** The running scrub, or the last one. */
    public synchronized Optional<ScrubInfo> info() {
        return Optional.ofNullable(progress).map(ScrubProgress::toProto);
    }

    /** Returns the time since which everything on this node has been written or verified. */
    public synchronized long verifiedMs() {
        return interval.verifiedMs(progress);
    }

    /** See {@link ScrubInterval#isOverdue}. Returns false until a starting node has had the time to begin a scrub. */
    public synchronized boolean isOverdue() {
        boolean isOverdue = System.nanoTime() - settledNanos > START_DELAY.toNanos()
                && interval.isOverdue(progress, clock.millis());
        if (isOverdue) {
            // After the machine has slept, the thread would notice that up to an hour later.
            notifyAll();
        }
        return isOverdue;
    }

    public Duration interval() {
        return interval.length();
    }

    /** Bytes read since the node started. */
    public long bytes() {
        return totalBytes.get();
    }

    /** Corrupt copies found since the node started. */
    public long bad() {
        return totalBad.get();
    }

    private void work() {
        boolean failed = false;
        while (true) {
            try {
                pause(failed ? TimeUnit.MINUTES.toNanos(1) : 0);
                failed = false;
                Optional<Cursor> at = awaitWork();
                if (at.isEmpty()) {
                    finish();
                } else {
                    scrub(at.get());
                }
            } catch (InterruptedException e) {
                return;
            } catch (IOException | RuntimeException | OutOfMemoryError e) {
                LOG.warn("scrub failed, and continues in a minute: {}", e.toString());
                failed = true;
            }
        }
    }

    /** @throws InterruptedException when the scrubber is closed */
    private void pause(long nanos) throws InterruptedException {
        if (stopped.await(nanos, TimeUnit.NANOSECONDS)) {
            throw new InterruptedException("stopped");
        }
    }

    /** Blocks until a scrub is running. Returns where it continues; empty if it has read everything. */
    private Optional<Cursor> awaitWork() throws InterruptedException {
        Cursor cursor;
        synchronized (this) {
            while (progress == null || !progress.isRunning()) {
                long now = clock.millis();
                if (progress != null && progress.latestMs() > now + MAX_TIME_AHEAD.toMillis()) {
                    // The clock was ahead, and these times would put off all scrubs.
                    progress = null;
                }
                long waitMs = Math.max(
                        interval.waitMs(progress, now),
                        TimeUnit.NANOSECONDS.toMillis(settledNanos - System.nanoTime()));
                if (waitMs > 0) {
                    // The machine may sleep, or its clock may be set.
                    wait(Math.min(waitMs, MAX_TIME_AHEAD.toMillis()));
                    pause(0);
                } else {
                    progress = ScrubProgress.begin(progress == null ? 0 : progress.dueMs(), now, progress);
                }
            }
            cursor = progress.cursor();
        }
        return cursor != null && replicas().contains(cursor.group())
                ? Optional.of(cursor)
                : firstAfter(cursor == null ? "" : cursor.group().toString());
    }

    /** Includes the replicas that are stopped. */
    private Set<UUID> replicas() {
        return Sets.union(Set.copyOf(raft.groups()), raft.stopped().status().keySet());
    }

    private Optional<Cursor> firstAfter(String group) {
        return replicas().stream()
                .filter(each -> each.toString().compareTo(group) > 0)
                .min(Comparator.comparing(UUID::toString))
                .map(Cursor::start);
    }

    /** Reads a group from a position to its end, and moves on to the next group. */
    private void scrub(Cursor from) throws InterruptedException, IOException {
        long savedNanos = System.nanoTime();
        long notBeforeNanos = savedNanos;
        Cursor at = from;
        while (at != null) {
            ReplicaScrub.Piece piece;
            try {
                piece = new ReplicaScrub(raft.replica(at.group())).read(at);
            } catch (CallException e) {
                // The replica is stopped, or is being opened or closed.
                if (System.nanoTime() - settledNanos < 0) {
                    pause(TimeUnit.SECONDS.toNanos(1));
                    continue;
                }
                leaveOut(at.group());
                break;
            }
            if (piece.badState() != null) {
                LOG.error("group {}: the scrub cannot read the state: {}", at.group(), piece.badState());
                raft.membership().stopDamaged(at.group(), piece.badState());
            }
            int bad = piece.badExtents() + (piece.badState() == null ? 0 : 1);
            totalBytes.addAndGet(piece.bytes());
            totalBad.addAndGet(bad);
            at = piece.next();
            advance(at == null ? from : at, piece.bytes(), bad);
            long now = System.nanoTime();
            if (now - savedNanos > SAVE_INTERVAL_NANOS) {
                savedNanos = now;
                save();
            }
            // Limits the rate. A slow read does not allow a faster one later.
            notBeforeNanos = (now - notBeforeNanos > 0 ? now : notBeforeNanos) + (long) (piece.bytes() * nanosPerByte);
            pause(notBeforeNanos - now);
        }
        Optional<Cursor> next = firstAfter(from.group().toString());
        if (next.isEmpty()) {
            finish();
        } else {
            advance(next.get(), 0, 0);
            save();
        }
    }

    private void leaveOut(UUID group) {
        if (replicas().contains(group)) {
            LOG.warn("the scrub leaves out group {}, whose replica is not running", group);
            synchronized (this) {
                progress = progress.partial();
            }
        }
    }

    private synchronized void advance(Cursor next, long bytes, long bad) {
        progress = progress.advance(next, bytes, bad);
    }

    private synchronized void save() throws IOException {
        if (progress != null) {
            Cursor at = progress.cursor();
            // The key of a record may contain a name. After a restart, the family is read from its beginning.
            boolean isSecret =
                    at != null && at.family() != null && raft.encrypted().keys().contains(at.group());
            (isSecret ? progress.advance(new Cursor(at.group(), at.family(), new byte[0]), 0, 0) : progress).save(file);
        }
    }

    private synchronized void finish() throws IOException {
        progress = progress.finish(clock.millis());
        LOG.info("scrub finished: read {} bytes, found {} corrupt copies", progress.bytes(), progress.bad());
        save();
    }

    /** Stops the thread and saves the progress. */
    @Override
    public void close() {
        stopped.countDown();
        synchronized (this) {
            notifyAll();
        }
        try {
            thread.join(Duration.ofSeconds(5).toMillis());
            save();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            LOG.warn("the progress of the scrub was not saved: {}", e.toString());
        }
    }
}
