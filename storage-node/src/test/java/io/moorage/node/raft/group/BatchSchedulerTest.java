package io.moorage.node.raft.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class BatchSchedulerTest {
    private static final long MS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final int FEW = BatchScheduler.MIN_SIBLINGS - 1;

    private final BatchScheduler scheduler = new BatchScheduler(3);
    private long now = Long.MAX_VALUE - MS; // System.nanoTime() may overflow

    @Test
    void emptyBatchIsNeverDue() {
        assertThat(maySend(0)).isFalse();
    }

    @Test
    void singleClientNeverWaits() {
        for (int i = 0; i < 3; i++) {
            assertThat(maySend(1)).isTrue();
            scheduler.sent();
            assertThat(scheduler.answered(1, 0, false, MS, now)).isZero();
        }
    }

    @Test
    void commandsThatArriveDuringABatchShareTheNextOne() {
        scheduler.sent();
        assertThat(maySend(BatchScheduler.LARGE_COMMANDS - 1)).isFalse();
        assertThat(scheduler.answered(FEW, 5, false, MS, now)).isZero();
        assertThat(maySend(5)).isTrue();
    }

    @Test
    void largeBatchesAreSentConcurrentlyUpToTheLimit() {
        for (int i = 0; i < 3; i++) {
            assertThat(maySend(BatchScheduler.LARGE_COMMANDS)).isTrue();
            assertThat(scheduler.maySend(1, BatchScheduler.LARGE_BYTES, now)).isTrue();
            scheduler.sent();
        }
        assertThat(maySend(BatchScheduler.LARGE_COMMANDS)).isFalse();
    }

    @Test
    void nextBatchWaitsForTheClientsThatWereJustAnswered() {
        scheduler.sent();
        assertThat(scheduler.answered(30, 20, false, MS, now)).isEqualTo(MS);
        assertThat(maySend(49)).isFalse();
        assertThat(maySend(50)).isTrue();
    }

    @Test
    void delayEndsAfterTheDurationOfTheLastBatch() {
        scheduler.sent();
        long delay = scheduler.answered(30, 20, false, MS, now);
        now += delay - 1;
        assertThat(maySend(20)).isFalse();
        now++;
        assertThat(maySend(20)).isTrue();
        assertThat(maySend(0)).isFalse();
    }

    @Test
    void delayIsTwoMillisecondsAtMost() {
        scheduler.sent();
        assertThat(scheduler.answered(30, 20, false, 1000 * MS, now)).isEqualTo(2 * MS);
    }

    @Test
    void largeBatchIsNotDelayed() {
        scheduler.sent();
        scheduler.answered(500, 20, false, MS, now);
        assertThat(maySend(BatchScheduler.LARGE_COMMANDS)).isTrue();
        scheduler.sent();
        assertThat(scheduler.answered(500, BatchScheduler.LARGE_COMMANDS, false, MS, now))
                .isZero();
    }

    @Test
    void smallBatchIsNotFollowedByADelay() {
        scheduler.sent();
        scheduler.answered(30, 20, false, MS, now);
        scheduler.sent();
        assertThat(scheduler.answered(FEW, 1, false, MS, now)).isZero();
        assertThat(maySend(1)).isTrue();
    }

    @Test
    void uploadsThatHaveMetWaitForMoreUntilAnotherCommandArrives() {
        scheduler.sent();
        assertThat(scheduler.answered(1, 0, true, 10 * MS, now)).isZero();
        scheduler.sent();
        assertThat(scheduler.answered(1, 1, true, 10 * MS, now)).isEqualTo(10 * MS);
        assertThat(maySend(5)).isFalse();
        scheduler.otherCommandWaits();
        assertThat(maySend(6)).isTrue();
        scheduler.sent();
        assertThat(scheduler.answered(6, 0, true, 1000 * MS, now)).isEqualTo(30 * MS);
    }

    private boolean maySend(int waiting) {
        return scheduler.maySend(waiting, waiting, now);
    }
}
