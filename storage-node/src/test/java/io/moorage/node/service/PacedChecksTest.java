package io.moorage.node.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.protocol.v1.CheckReferencesRequest;
import io.moorage.protocol.v1.CheckReferencesResponse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** Runs checks on the test's thread, with a clock that only work and sleep advance. */
@NullMarked
class PacedChecksTest {
    private static final long RECORD_NANOS = 10_000_000;

    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private long nanos;
    private long read;
    private Runnable whileAsleep = () -> {};
    private BooleanSupplier isInTheWay = () -> false;
    private final PacedChecks checks = new PacedChecks(tasks::add, () -> nanos, time -> {
        nanos += time;
        whileAsleep.run();
    });

    private CheckReferencesResponse poll(long id, long records) {
        return checks.poll(CheckReferencesRequest.newBuilder().setCheckId(id).build(), Duration.ZERO, check -> {
            check.expect(records);
            for (long i = 0; i < records; i++) {
                nanos += RECORD_NANOS;
                read++;
                check.advance(isInTheWay);
            }
            return CheckReferencesResponse.newBuilder().setEntries(records).build();
        });
    }

    @Test
    void polledCheckRunsForHoursAtHalfSpeedAndKeepsItsResult() {
        long records = 400_000;
        long[] shown = {0};
        whileAsleep = () -> shown[0] = poll(1, records).getUnfinished().getDone();
        assertThat(poll(1, records).hasUnfinished()).isTrue();
        tasks.remove().run();
        assertThat(nanos)
                .isEqualTo(2 * records * RECORD_NANOS)
                .isGreaterThan(Duration.ofHours(2).toNanos());
        assertThat(shown[0]).isEqualTo(records);
        assertThat(poll(1, records).getEntries()).isEqualTo(records);
        assertThat(poll(1, records).getEntries()).isEqualTo(records);
        assertThat(tasks).isEmpty();
    }

    @Test
    void checkPausesWithoutPollsAndContinuesWhereItStopped() {
        long[] readInPause = {0};
        whileAsleep = () -> {
            if (nanos > Duration.ofMinutes(5).toNanos()) {
                poll(1, 5000);
            } else {
                readInPause[0] = read;
            }
        };
        poll(1, 5000);
        tasks.remove().run();
        assertThat(readInPause[0]).isLessThan(PacedChecks.PAUSE_AFTER.toNanos() / RECORD_NANOS);
        assertThat(poll(1, 5000).getEntries()).isEqualTo(5000);
        assertThat(read).isEqualTo(5000);
    }

    @Test
    void abandonedCheckIsDroppedAndCanStartAgain() {
        poll(1, 1_000_000);
        tasks.remove().run();
        assertThat(Duration.ofNanos(nanos)).isBetween(PacedChecks.DROP_AFTER, PacedChecks.DROP_AFTER.plusSeconds(1));
        assertThat(poll(1, 1).hasUnfinished()).isTrue();
        assertThat(tasks).hasSize(1);
    }

    @Test
    void checkEndsWhenTheReplicaWaitsForIt() {
        isInTheWay = () -> read > 100;
        poll(1, 1000);
        tasks.remove().run();
        assertThat(read).isLessThan(120);
        assertThatThrownBy(() -> poll(1, 1000)).hasMessageContaining("the replica is being closed");
    }

    @Test
    void furtherChecksWaitUntilOneIsAbandoned() {
        for (int id = 0; id <= PacedChecks.MAX_RUNNING; id++) {
            assertThat(poll(id, 100).hasUnfinished()).isTrue();
        }
        assertThat(tasks).hasSize(PacedChecks.MAX_RUNNING);
        nanos += PacedChecks.PAUSE_AFTER.toNanos() + 1;
        poll(PacedChecks.MAX_RUNNING, 100);
        assertThat(tasks).hasSize(PacedChecks.MAX_RUNNING + 1);
        tasks.remove().run();
        assertThat(read).isLessThan(100);
    }
}
