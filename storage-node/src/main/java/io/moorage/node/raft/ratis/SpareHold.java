package io.moorage.node.raft.ratis;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Decides when a leader holds entries back from a follower that the majority can spare, so that it gets them in batches
 * ({@code docs/development/design/raft.md}). Only the time of sending changes: Raft allows any delay of a message.
 *
 * <p>A hold can begin only when the follower was sent the whole log, and ends {@value #HOLD_MS} ms later. It ends early if an entry stays
 * uncommitted from one {@link #check} to the next, because then the other followers are slow or gone. Times are those of
 * {@link System#nanoTime}. One thread may call {@link #sentAll} and {@link #check}; any may call the rest.
 */
@NullMarked
final class SpareHold {
    static final long HOLD_MS = 50;
    static final long CHECK_MS = 10;

    /**
     * What the leader knows of a follower.
     *
     * @param answeredNanos time of its last reply
     */
    record Progress(long matchIndex, long answeredNanos) {
        /** Of two followers with the same entries, the one that answered first is likely to be the quicker one. */
        boolean isAheadOf(Progress other) {
            return matchIndex != other.matchIndex
                    ? matchIndex > other.matchIndex
                    : answeredNanos - other.answeredNanos < 0;
        }
    }

    private volatile long endNanos;
    private long checkedNanos;
    private long lastIndexAtCheck;

    SpareHold(long now) {
        endNanos = now;
    }

    /** Whether the leader and the followers that are ahead of this one are a majority of the voters. */
    static boolean isSpare(Progress follower, List<Progress> otherFollowers, int voters) {
        int ahead = 0;
        for (Progress other : otherFollowers) {
            ahead += other.isAheadOf(follower) ? 1 : 0;
        }
        return ahead + 1 > voters / 2;
    }

    /** Records that the follower was sent the log up to its last index. */
    void sentAll(long now, long lastIndex) {
        endNanos = now + TimeUnit.MILLISECONDS.toNanos(HOLD_MS);
        checkedNanos = now;
        lastIndexAtCheck = lastIndex;
    }

    /** Ends the hold if the commit index has not reached what was the end of the log {@value #CHECK_MS} ms ago or more. */
    void check(long now, long lastIndex, long commitIndex) {
        if (isOpen(now) && now - checkedNanos >= TimeUnit.MILLISECONDS.toNanos(CHECK_MS)) {
            if (commitIndex < lastIndexAtCheck) {
                endNanos = now;
            }
            checkedNanos = now;
            lastIndexAtCheck = lastIndex;
        }
    }

    /** Whether a spare follower's entries would be held now. */
    boolean isOpen(long now) {
        return endNanos - now > 0;
    }

    /** Returns how long the sender may sleep without being told of new entries; Long.MAX_VALUE if it will be told. */
    long maxSleepMs(long now) {
        long leftNanos = endNanos - now;
        return leftNanos > 0 ? Math.min(CHECK_MS, TimeUnit.NANOSECONDS.toMillis(leftNanos) + 1) : Long.MAX_VALUE;
    }
}
