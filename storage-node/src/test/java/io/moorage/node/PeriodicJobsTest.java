package io.moorage.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Random;
import org.junit.jupiter.api.Test;

class PeriodicJobsTest {
    private record Due(long time, Runnable task) {}

    private final PriorityQueue<Due> timer = new PriorityQueue<>(Comparator.comparingLong(Due::time));
    private final List<Long> runs = new ArrayList<>();
    private long now;
    private final PeriodicJobs jobs =
            new PeriodicJobs((task, delay) -> timer.add(new Due(now + delay, task)), () -> now);

    private void advance(long millis) {
        long end = now + millis;
        while (timer.element().time() <= end) {
            Due due = timer.remove();
            now = due.time();
            due.task().run();
        }
        now = end;
    }

    @Test
    void aJobRunsSoonAfterActivityAndNeverFasterThanItsActivePause() {
        jobs.add(100, 10_000, () -> runs.add(now));
        Random random = new Random(1);
        for (int i = 0; i < 500; i++) {
            advance(random.nextInt(20_000));
            int before = runs.size();
            jobs.wake();
            advance(100);
            assertThat(runs).hasSize(before + 1);
        }
        for (int i = 1; i < runs.size(); i++) {
            assertThat(runs.get(i) - runs.get(i - 1)).isBetween(100L, 10_100L);
        }
    }

    @Test
    void anIdleNodeUsesTheIdlePause() {
        jobs.add(100, 10_000, () -> runs.add(now));
        advance(PeriodicJobs.IDLE_AFTER_MS + 100);
        runs.clear();
        advance(60_000);
        assertThat(runs).hasSize(6);
    }

    @Test
    void aJobRunsAgainAfterAnError() {
        jobs.add(100, 100, () -> {
            throw new OutOfMemoryError("injected");
        });

        assertThatThrownBy(() -> advance(100)).isInstanceOf(OutOfMemoryError.class);

        assertThat(timer).extracting(Due::time).containsExactly(200L);
    }
}
