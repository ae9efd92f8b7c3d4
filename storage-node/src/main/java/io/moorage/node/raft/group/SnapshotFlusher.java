package io.moorage.node.raft.group;

import io.moorage.node.config.NodeConfig;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Flushes a replica's state off the apply thread once enough of the log was applied, then requests a Raft snapshot, which has nothing
 * left to flush. On the apply thread the flush would stop all members at once, because they apply the same entries at about the same
 * time ({@code docs/development/design/raft.md}). One flush runs at a time; if Ratis refuses a snapshot, the next one makes up for it.
 *
 * <p>For the apply thread, except {@link #flushed}, which is thread-safe.
 */
final class SnapshotFlusher {
    /**
     * Entries after which the state is flushed even if no snapshot is due. A JVM that has just started replays them in about 1 s.
     * Snapshots are rarer, because they delete the log that an absent member needs.
     */
    static final int MAX_REPLAY_ENTRIES = 2_000;

    /** How much longer the log may grow while snapshots are deferred. */
    private static final int DEFERRAL_FACTOR = 16;

    private final Flush flush;
    private final Consumer<Exception> onFailure;
    private final NodeConfig.Raft limits;
    private final Executor executor;
    private final Runnable requestSnapshot;
    private final AtomicBoolean running = new AtomicBoolean();
    private volatile TermIndex flushed = TermIndex.INITIAL_VALUE;
    /** Counts replacements of the state: a flush that began before one says nothing about the new state. */
    private volatile long epoch;

    private BooleanSupplier isDeferred = () -> false;
    private long lastFlushIndex;
    private long lastSnapshotIndex;
    private long bytesSinceSnapshot;

    /** Makes everything applied so far durable. */
    interface Flush {
        /** Returns false if nothing was flushed, because the replica is closing or its state is being replaced. */
        boolean run() throws IOException;
    }

    /**
     * @param limits after how many bytes or entries of the log to flush
     * @param executor may reject tasks; the next entry then tries again
     * @param requestSnapshot must not block
     */
    SnapshotFlusher(
            Flush flush,
            Consumer<Exception> onFailure,
            NodeConfig.Raft limits,
            Executor executor,
            Runnable requestSnapshot) {
        this.flush = flush;
        this.onFailure = onFailure;
        this.limits = limits;
        this.executor = executor;
        this.requestSnapshot = requestSnapshot;
    }

    /** Starts anew at the position of a state that was just opened. */
    void reset(TermIndex position) {
        synchronized (this) {
            epoch++;
            flushed = position;
        }
        lastFlushIndex = position.getIndex();
        lastSnapshotIndex = position.getIndex();
        bytesSinceSnapshot = 0;
    }

    /** To be called after each applied entry. @param entryBytes its size in the log */
    void applied(TermIndex position, int entryBytes) {
        bytesSinceSnapshot += entryBytes;
        boolean isSnapshotDue =
                exceedsLimits(position, 1) && (exceedsLimits(position, DEFERRAL_FACTOR) || !isDeferred.getAsBoolean());
        boolean isDue = isSnapshotDue || position.getIndex() - lastFlushIndex >= MAX_REPLAY_ENTRIES;
        if (!isDue || !running.compareAndSet(false, true)) {
            return;
        }
        try {
            long startEpoch = epoch;
            executor.execute(() -> run(position, startEpoch, isSnapshotDue));
            lastFlushIndex = position.getIndex();
            if (isSnapshotDue) {
                lastSnapshotIndex = position.getIndex();
                bytesSinceSnapshot = 0;
            }
        } catch (RejectedExecutionException | OutOfMemoryError e) {
            running.set(false);
        }
    }

    private boolean exceedsLimits(TermIndex position, int times) {
        return bytesSinceSnapshot / times > limits.snapshotLogBytes()
                || (position.getIndex() - lastSnapshotIndex) / times >= limits.snapshotLogEntries();
    }

    /** Keeps more of the log while a condition holds. */
    void deferWhile(BooleanSupplier condition) {
        isDeferred = condition;
    }

    private void run(TermIndex position, long startEpoch, boolean isSnapshotDue) {
        try {
            if (flush.run() && isSnapshotDue && finish(position, startEpoch)) {
                requestSnapshot.run();
            }
        } catch (IOException | RuntimeException e) {
            onFailure.accept(e);
        } finally {
            running.set(false);
        }
    }

    private synchronized boolean finish(TermIndex position, long startEpoch) {
        if (startEpoch != epoch) {
            return false;
        }
        flushed = position;
        return true;
    }

    /** Everything up to this position is durable. */
    TermIndex flushed() {
        return flushed;
    }
}
