package io.moorage.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class TaskHealthTest {
    private Duration now = Duration.ZERO;
    private final TaskHealth health = new TaskHealth("sweeping", () -> now.toNanos());

    @Test
    void failuresCountByTheirTimeAndNotByTheirNumber() {
        now = now.plusDays(9);
        for (int i = 0; i < 1000; i++) {
            health.fail("no room");
        }
        assertThat(health.problem()).isEmpty();
        now = now.plusMinutes(6);
        health.fail("no disk");
        assertThat(health.problem()).contains("sweeping has failed for 6 min: no disk");
        health.succeed();
        health.fail("no room");
        assertThat(health.problem()).isEmpty();
    }

    @Test
    void aRunThatDoesNotEndHasStopped() {
        health.begin();
        now = now.plusMinutes(59);
        assertThat(health.problem()).isEmpty();
        now = now.plusMinutes(2);
        assertThat(health.problem()).contains("sweeping has not ended for 61 min");
        health.succeed();
        assertThat(health.problem()).isEmpty();
    }
}
