package io.moorage.api.limits;

import io.github.bucket4j.Bucket;
import io.github.bucket4j.TimeMeter;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** The token bucket of one limit. It holds the tokens of one second. It can be overdrawn: transfers then wait, and requests are refused. Thread-safe. */
@NullMarked
final class RateBucket {
    /** Bucket4j refills at most one token per nanosecond. */
    private static final long MAX_TOKENS_PER_SECOND = 1_000_000_000;

    /** Who has the limit. */
    enum Owner {
        USER,
        VOLUME
    }

    /** What is limited. */
    enum Unit {
        REQUESTS,
        BYTES
    }

    /** Identifies a bucket. It includes the rate, so a changed limit gets a new bucket. */
    record Limit(Owner owner, String name, Unit unit, long perSecond) {}

    private final Limit limit;
    private final long unitsPerToken;
    private final long tokensPerSecond;
    private final Bucket bucket;

    RateBucket(Limit limit, TimeMeter clock) {
        this.limit = limit;
        this.unitsPerToken = (limit.perSecond() - 1) / MAX_TOKENS_PER_SECOND + 1;
        this.tokensPerSecond = limit.perSecond() / unitsPerToken;
        this.bucket = Bucket.builder()
                .withCustomTimePrecision(clock)
                .addLimit(each -> each.capacity(tokensPerSecond).refillGreedy(tokensPerSecond, Duration.ofSeconds(1)))
                .build();
    }

    Limit limit() {
        return limit;
    }

    boolean tryTakeOne() {
        return bucket.tryConsume(1);
    }

    /** Takes a positive amount, on credit if necessary. @return nanoseconds until the debt is paid */
    long take(long amount) {
        return bucket.consumeIgnoringRateLimits((amount - 1) / unitsPerToken + 1);
    }

    /** Like {@link #take}, but takes nothing and returns -1 if the debt is more than one second's worth already. */
    synchronized long takeUnlessBacklogged(long amount) {
        return debtSeconds() > 1 ? -1 : take(amount);
    }

    void giveBack(long amount) {
        if (amount >= unitsPerToken) {
            bucket.addTokens(amount / unitsPerToken);
        }
    }

    /** How long it takes to pay the debt; negative if tokens are left. */
    double debtSeconds() {
        return -bucket.getAvailableTokens() / (double) tokensPerSecond;
    }
}
