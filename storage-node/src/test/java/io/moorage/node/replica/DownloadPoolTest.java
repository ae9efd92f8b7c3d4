package io.moorage.node.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DownloadPoolTest {
    private final Deque<Runnable> threads = new ArrayDeque<>();
    private final List<String> done = new ArrayList<>();
    private long nowNanos;
    private boolean hasRoom = true;
    private int running;
    private int mostRunning;
    private final DownloadPool pool = new DownloadPool(threads::add, () -> hasRoom, () -> nowNanos);

    /** Simulates concurrent downloads: each one runs the queued worker threads before it returns. */
    private DownloadPool.Queue queue(String name, int count) {
        int[] left = {count};
        return () -> left[0]-- <= 0
                ? Optional.empty()
                : Optional.of(() -> {
                    done.add(name);
                    mostRunning = Math.max(mostRunning, ++running);
                    runThreads();
                    running--;
                });
    }

    private void runThreads() {
        while (!threads.isEmpty()) {
            threads.remove().run();
        }
    }

    @Test
    void replicasTakeTurnsWithFourDownloadsAtOnce() {
        pool.wake(queue("a", 6));
        pool.wake(queue("b", 2));
        runThreads();
        assertThat(String.join("", done)).isEqualTo("ababaaaa");
        assertThat(mostRunning).isEqualTo(4);
    }

    @ParameterizedTest
    @CsvSource({"50, 4", "999, 4", "1000, 1"})
    void oneDownloadRunsUnderAHeavyLoad(int requests, int downloads) {
        pool.noteRequests(requests);
        nowNanos += 1_000_000_000;
        pool.wake(queue("a", 6));
        runThreads();
        assertThat(done).hasSize(6);
        assertThat(mostRunning).isEqualTo(downloads);

        nowNanos += 1_000_000_000;
        pool.wake(queue("b", 6));
        runThreads();
        assertThat(mostRunning).isEqualTo(4);
    }

    @Test
    void aFullDiskPausesDownloads() {
        DownloadPool.Queue queue = queue("a", 2);
        hasRoom = false;
        for (int i = 0; i < 10; i++) {
            pool.wake(queue);
            runThreads();
        }
        assertThat(done).isEmpty();
        hasRoom = true;
        pool.wake(queue);
        runThreads();
        assertThat(done).hasSize(2);
    }

    @Test
    void aThreadThatCannotStartTakesNoPlace() {
        AtomicInteger failures = new AtomicInteger(DownloadPool.MAX_DOWNLOADS);
        DownloadPool starved = new DownloadPool(
                task -> {
                    if (failures.getAndDecrement() > 0) {
                        throw new OutOfMemoryError("injected");
                    }
                    threads.add(task);
                },
                () -> true,
                () -> nowNanos);
        DownloadPool.Queue queue = queue("a", 2);
        for (int i = 0; i <= DownloadPool.MAX_DOWNLOADS; i++) {
            assertThatCode(() -> starved.wake(queue)).doesNotThrowAnyException();
        }
        runThreads();
        assertThat(done).hasSize(2);
    }
}
