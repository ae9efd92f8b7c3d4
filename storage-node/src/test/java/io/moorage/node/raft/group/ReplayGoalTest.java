package io.moorage.node.raft.group;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class ReplayGoalTest {
    private final ReplayGoal goal = new ReplayGoal();

    @Test
    void stateOfTheSameTermMustReachTheFirstEndOfTheLog() {
        assertThat(goal.isReached(at(3, 10), () -> at(3, 90))).isFalse();
        assertThat(goal.isReached(at(3, 89), () -> at(3, 95))).isFalse();
        assertThat(goal.isReached(at(3, 90), () -> at(3, 99))).isTrue();
    }

    @Test
    void laterTermReachesAnEndThatWasCutOff() {
        assertThat(goal.isReached(at(3, 10), () -> at(3, 90))).isFalse();
        assertThat(goal.isReached(at(4, 80), () -> at(4, 80))).isTrue();
    }

    @Test
    void emptyLogNeedsNoReplay() {
        assertThat(goal.isReached(at(3, 10), () -> null)).isTrue();
    }

    private static TermIndex at(long term, long index) {
        return TermIndex.valueOf(term, index);
    }
}
