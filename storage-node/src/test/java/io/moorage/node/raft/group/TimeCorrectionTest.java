package io.moorage.node.raft.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.protocol.v1.Barrier;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class TimeCorrectionTest {
    private static final long NOW = Instant.parse("2027-01-01T00:00:00Z").toEpochMilli();
    private static final long HOUR = 3_600_000;

    private final List<Barrier> proposed = new ArrayList<>();
    private long clockMs = NOW;
    private long nanos;
    private final TimeCorrection correction = new TimeCorrection(() -> Instant.ofEpochMilli(clockMs), () -> nanos);

    private record Led(long timeMs, boolean hasPeakTime, List<Long> others, List<Barrier> proposed)
            implements TimeCorrection.Group {
        @Override
        public UUID id() {
            return new UUID(0, 1);
        }

        @Override
        public CompletableFuture<List<Long>> otherClocksMs() {
            return CompletableFuture.completedFuture(others);
        }

        @Override
        public void propose(Barrier barrier) {
            proposed.add(barrier);
        }
    }

    @Test
    void timeGoesBackOnlyToAClockThatAMajorityHas() {
        correction.run(new Led(NOW + HOUR, false, List.of(NOW + HOUR, 0L), proposed));
        correction.run(new Led(NOW + HOUR, false, List.of(NOW + HOUR), proposed));
        correction.run(new Led(NOW + 60_000, false, List.of(NOW, NOW), proposed));
        assertThat(proposed).isEmpty();
        correction.run(new Led(NOW + HOUR, false, List.of(NOW + HOUR, NOW + 5000), proposed));
        correction.run(new Led(NOW + HOUR, false, List.of(), proposed));
        assertThat(proposed).extracting(Barrier::getCorrectedTimeMs).containsExactly(NOW, NOW);
    }

    @Test
    void aClockWithoutItsBatteryIsNotBelieved() {
        clockMs = HOUR;
        correction.run(new Led(NOW, false, List.of(), proposed));
        assertThat(proposed).isEmpty();
    }

    @Test
    void aCorrectionBecomesFinalAfterItsProbation() {
        Led corrected = new Led(NOW, true, List.of(), proposed);
        correction.run(corrected);
        nanos += TimeCorrection.PROBATION.toNanos() - 1;
        correction.run(corrected);
        assertThat(proposed).isEmpty();
        nanos++;
        correction.run(corrected);
        assertThat(proposed).extracting(Barrier::getForgetPeakTime).containsExactly(true);
    }
}
