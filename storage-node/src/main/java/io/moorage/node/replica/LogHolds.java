package io.moorage.node.replica;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import org.jspecify.annotations.NullMarked;

/**
 * The log that a replica keeps for members that copy its state. Without the entries since its checkpoint, a copy would be outdated when
 * it ends, and would begin again.
 *
 * <p>A member needs them beyond the end of its copy, until it has caught up. So a hold outlasts the last read by four times the duration
 * of the copy, which suffices for a member that applies the log a quarter faster than it grows. The hold of an abandoned copy ends in the
 * same way. Times are those of {@link System#nanoTime}. Thread-safe.
 */
@NullMarked
public final class LogHolds {
    /** Bounds the log that a hold keeps: to 4 GiB with the default of raft.snapshot-log-bytes. */
    static final int MAX_SNAPSHOTS = 64;

    private static final int CATCH_UP_FACTOR = 4;
    private static final int MAX_HOLDS = 8;

    private final Deque<Hold> holds = new ArrayDeque<>();

    /** The hold of one copy. */
    static final class Hold {
        private final long index;
        private final long beganNanos;
        private volatile long lastReadNanos;
        private int snapshots;

        private Hold(long index, long nowNanos) {
            this.index = index;
            this.beganNanos = nowNanos;
            this.lastReadNanos = nowNanos;
        }

        void noteRead(long nowNanos) {
            lastReadNanos = nowNanos;
        }

        long idleNanos(long nowNanos) {
            return nowNanos - lastReadNanos;
        }

        private boolean isActive(long nowNanos) {
            return idleNanos(nowNanos) <= CATCH_UP_FACTOR * (lastReadNanos - beganNanos);
        }
    }

    /** Begins to keep the log from the index of a checkpoint on. */
    synchronized Hold begin(long index, long nowNanos) {
        if (holds.size() == MAX_HOLDS) {
            holds.remove(Collections.max(holds, Comparator.comparingLong(hold -> hold.idleNanos(nowNanos))));
        }
        Hold hold = new Hold(index, nowNanos);
        holds.add(hold);
        return hold;
    }

    /** Counts a Raft snapshot, and returns the first log index that it should keep; {@link Long#MAX_VALUE} if no copy needs any. */
    public synchronized long countSnapshot(long nowNanos) {
        holds.forEach(hold -> hold.snapshots++);
        holds.removeIf(hold -> hold.snapshots > MAX_SNAPSHOTS);
        return holds.stream()
                .filter(hold -> hold.isActive(nowNanos))
                .mapToLong(hold -> hold.index)
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
