package io.moorage.node.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The pause of a follower's apply thread, and what ends it. */
class ApplyWaitersTest {
    private final ApplyWaiters waiters = new ApplyWaiters(Duration.ofHours(1));

    @Test
    void pauseEndsAfterItsMaximum() {
        long began = System.nanoTime();
        new ApplyWaiters(Duration.ofMillis(20)).pause();
        assertThat(System.nanoTime() - began)
                .isGreaterThanOrEqualTo(Duration.ofMillis(20).toNanos());
    }

    @Test
    void thereIsNoPauseWhileACallerWaits() {
        waiters.enter();
        waiters.pause();
        waiters.pause();
    }

    @Test
    void arrivingCallerEndsThePause() throws InterruptedException {
        assertThatPauseEndsWith(waiters::enter);
    }

    @Test
    void waiterForAnIndexEndsThePause() throws InterruptedException {
        assertThatPauseEndsWith(() -> waiters.version(5, () -> 3));
    }

    @Test
    void waiterForAChangeEndsThePause() throws InterruptedException {
        assertThatPauseEndsWith(() -> waiters.change(1));
    }

    @Test
    void cancelledWaiterDoesNotPreventAPause() throws InterruptedException {
        CompletableFuture<Void> index = waiters.version(5, () -> 3);
        waiters.pause();
        index.cancel(false);
        assertThatPauseEndsWith(() -> waiters.change(1));
    }

    private void assertThatPauseEndsWith(Runnable waiter) throws InterruptedException {
        Thread applying = new Thread(waiters::pause, "applying");
        applying.start();
        await().until(() -> applying.getState() == Thread.State.TIMED_WAITING);
        waiter.run();
        applying.join(Duration.ofSeconds(30).toMillis());
        assertThat(applying.isAlive()).isFalse();
    }
}
