package io.moorage.node.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.node.raft.ratis.SpareHold.Progress;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SpareHoldTest {
    private static final long MS = 1_000_000;

    private final SpareHold hold = new SpareHold(0);

    @Test
    void theFollowersThatAreNotSpareMakeAMajorityWithTheLeader() {
        Random random = new Random(1);
        for (int round = 0; round < 2000; round++) {
            int voters = 2 + random.nextInt(6);
            List<Progress> followers = Stream.generate(() -> new Progress(random.nextInt(3), random.nextInt(3)))
                    .limit(voters - 1)
                    .toList();
            int needed = 1;
            for (int i = 0; i < followers.size(); i++) {
                List<Progress> others = new ArrayList<>(followers);
                needed += SpareHold.isSpare(others.remove(i), others, voters) ? 0 : 1;
            }
            assertThat(needed).as("%s", followers).isGreaterThan(voters / 2);
        }
        assertThat(SpareHold.isSpare(new Progress(5, 2), List.of(new Progress(5, 1)), 3))
                .isTrue();
    }

    @Test
    void aHoldBeginsOnlyAfterTheWholeLogWasSentAndEndsByItself() {
        assertThat(hold.isOpen(0)).isFalse();
        hold.sentAll(0, 7);
        for (long ms = 10; ms < SpareHold.HOLD_MS; ms += 10) {
            hold.check(ms * MS, 7 + ms, 6 + ms);
            assertThat(hold.isOpen(ms * MS)).isTrue();
            assertThat(hold.maxSleepMs(ms * MS)).isEqualTo(SpareHold.CHECK_MS);
        }
        assertThat(hold.isOpen(SpareHold.HOLD_MS * MS)).isFalse();
        assertThat(hold.maxSleepMs(SpareHold.HOLD_MS * MS)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void anEntryThatTheOthersDoNotCommitEndsTheHold() {
        hold.sentAll(0, 7);
        hold.check(10 * MS, 8, 7);
        assertThat(hold.isOpen(10 * MS)).isTrue();
        hold.check(20 * MS, 8, 7);
        assertThat(hold.isOpen(20 * MS)).isFalse();
    }
}
