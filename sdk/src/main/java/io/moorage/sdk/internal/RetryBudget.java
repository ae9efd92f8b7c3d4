package io.moorage.sdk.internal;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Decides when to retry a request, and when to give up: exponential back-off with jitter, 200 ms to 5 s, within a total
 * time.
 *
 * <p>An attempt costs the budget its longest silence. While bytes move it costs at most 10 s, so that a large upload that fails at its
 * end is retried too. Not thread-safe.
 */
@NullMarked
final class RetryBudget {
    private static final long FIRST_BACKOFF_MS = 200;
    private static final long MAX_BACKOFF_MS = 5_000;
    private static final long MAX_ATTEMPT_COST_MS = 10_000;
    private static final long MAX_RETRY_AFTER_SECONDS = 60;

    private final long budgetMs;
    private long spentMs;
    private int failures;

    RetryBudget(Duration budget, Duration spent) {
        this.budgetMs = TimeUnit.MILLISECONDS.convert(budget);
        this.spentMs = spent.toMillis();
    }

    long leftMs() {
        return budgetMs - spentMs;
    }

    void refill() {
        spentMs = 0;
        failures = 0;
    }

    /**
     * Records a failed attempt.
     *
     * @param retryAfterSeconds from the server's Retry-After header; 0 if it sent none
     * @return milliseconds to wait before the next attempt; empty to give up
     */
    OptionalLong recordFailure(Duration attempt, long silentMs, long retryAfterSeconds) {
        long backoff = Math.min(MAX_BACKOFF_MS, FIRST_BACKOFF_MS << Math.min(failures, 10));
        long wait = ThreadLocalRandom.current().nextLong(backoff / 2, backoff + 1);
        wait = Math.max(wait, Math.min(retryAfterSeconds, MAX_RETRY_AFTER_SECONDS) * 1000 + wait / 4);
        failures++;
        spentMs += Math.max(silentMs, Math.min(attempt.toMillis(), MAX_ATTEMPT_COST_MS)) + wait;
        return spentMs > budgetMs ? OptionalLong.empty() : OptionalLong.of(wait);
    }
}
