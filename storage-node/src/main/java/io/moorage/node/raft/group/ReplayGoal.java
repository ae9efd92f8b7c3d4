package io.moorage.node.raft.group;

import java.util.function.Supplier;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether a state has applied the log with which its replica opened. Ratis opens the log after the state machine, so the goal is the
 * end of the log at the first question, which includes those entries. Thread-safe.
 */
@NullMarked
final class ReplayGoal {
    private @Nullable TermIndex goal;

    /**
     * An entry of a later term also reaches the goal, because a new leader may have cut off the end of the log.
     *
     * @param logEnd returns null if the log has no entries
     */
    synchronized boolean isReached(TermIndex applied, Supplier<@Nullable TermIndex> logEnd) {
        if (goal == null) {
            TermIndex end = logEnd.get();
            goal = end == null ? applied : end;
        }
        return applied.compareTo(goal) >= 0;
    }
}
