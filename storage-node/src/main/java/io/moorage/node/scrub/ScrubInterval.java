package io.moorage.node.scrub;

import com.google.common.primitives.Longs;
import io.moorage.protocol.Hashes;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * When a node starts a scrub by itself. Times are by the wall clock, so that restarts do not postpone it.
 *
 * @param length zero: never
 * @param nodeId spreads the scrubs of a cluster's nodes over the last quarter of the interval
 * @param createdMs when the node's directory was created
 */
@NullMarked
public record ScrubInterval(Duration length, String nodeId, long createdMs) {
    /** Returns the time since which everything on the node has been written or verified. */
    long verifiedMs(@Nullable ScrubProgress last) {
        return last == null || last.verifiedMs() == 0 ? createdMs : last.verifiedMs();
    }

    /**
     * Returns whether data has gone unverified for one and a half intervals. A running scrub gets half an interval, because a node that
     * was stopped, or ran a release without intervals, could not begin sooner.
     */
    boolean isOverdue(@Nullable ScrubProgress last, long nowMs) {
        long halfMs = length.toMillis() / 2;
        boolean isCatchingUp = last != null && last.isRunning() && nowMs - last.startedMs() < halfMs;
        return !length.isZero() && nowMs - verifiedMs(last) > 3 * halfMs && !isCatchingUp;
    }

    /** Returns how long the next scrub can wait; zero or less if it is due. */
    long waitMs(@Nullable ScrubProgress last, long nowMs) {
        if (length.isZero()) {
            return Long.MAX_VALUE;
        }
        long quarterMs = Math.max(1, length.toMillis() / 4);
        long spreadMs = Math.floorMod(Longs.fromByteArray(Hashes.sha256(nodeId)), quarterMs);
        // A time in the future is from a clock that was wrong.
        long dueMs = verifiedMs(last) > nowMs + Scrubber.MAX_TIME_AHEAD.toMillis()
                ? nowMs
                : verifiedMs(last) + length.toMillis() - spreadMs;
        // A scrub that had to leave out a replica is repeated, but not at once.
        return Math.max(dueMs, last == null ? 0 : last.finishedMs() + quarterMs) - nowMs;
    }
}
