package io.moorage.api.limits;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.github.bucket4j.BlockingStrategy;
import io.github.bucket4j.TimeMeter;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.moorage.admin.control.RateLimits;
import io.moorage.api.limits.RateBucket.Limit;
import io.moorage.api.limits.RateBucket.Owner;
import io.moorage.api.limits.RateBucket.Unit;
import io.moorage.protocol.ByteSize;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The token buckets of all users and volumes that have limits. All front ends of an API server share one instance; other API servers
 * know nothing of it. Shared buckets would add a Raft write to requests, and a divided rate would give a client with one connection a
 * fraction of its limit.
 *
 * <p>Requests above the limit are refused, and bytes are paced in quanta of 1/16 s. New transfers are refused while the queue is over a
 * second long, because a longer queue would run into clients' timeouts. Thread-safe.
 */
@NullMarked
public final class RateLimiter {
    private final Function<String, RateLimits> ofUser;
    private final Function<String, RateLimits> ofVolume;
    private final TimeMeter clock;
    private final BlockingStrategy sleeper;
    private final Busiest busiest;
    private final TrafficMeter traffic = new TrafficMeter();
    /** A bucket that was unused for minutes is full, like a new one. */
    private final Cache<Limit, RateBucket> buckets = Caffeine.newBuilder()
            .expireAfterAccess(Duration.ofMinutes(5))
            .maximumSize(100_000)
            .build();

    private final Map<Owner, Map<Unit, Counter>> refusals = new EnumMap<>(Owner.class);
    private final Counter pacedSeconds;
    private final AtomicInteger waiting = new AtomicInteger();

    /**
     * @param ofUser present limits of a user; called once a second for each running transfer
     * @param ofVolume present limits of a volume; called for every request
     */
    public RateLimiter(
            Function<String, RateLimits> ofUser, Function<String, RateLimits> ofVolume, MeterRegistry metrics) {
        this(ofUser, ofVolume, metrics, TimeMeter.SYSTEM_NANOTIME, BlockingStrategy.PARKING);
    }

    RateLimiter(
            Function<String, RateLimits> ofUser,
            Function<String, RateLimits> ofVolume,
            MeterRegistry metrics,
            TimeMeter clock,
            BlockingStrategy sleeper) {
        this.ofUser = ofUser;
        this.ofVolume = ofVolume;
        this.clock = clock;
        this.sleeper = sleeper;
        this.busiest = new Busiest(clock::currentTimeNanos, metrics);
        this.pacedSeconds = Counter.builder("moorage.rate.limit.wait.seconds")
                .description("Time for which transfers waited for a byte limit")
                .register(metrics);
        for (Owner owner : Owner.values()) {
            Map<Unit, Counter> byUnit = new EnumMap<>(Unit.class);
            for (Unit unit : Unit.values()) {
                byUnit.put(
                        unit,
                        Counter.builder("moorage.rate.limit.refusals")
                                .description(
                                        "Requests that a rate limit refused, by the labels of (user, volume) and limit"
                                                + " (requests, bytes)")
                                .tags("of", word(owner), "limit", word(unit))
                                .register(metrics));
            }
            refusals.put(owner, byUnit);
        }
    }

    public Busiest busiest() {
        return busiest;
    }

    public TrafficMeter traffic() {
        return traffic;
    }

    RateLimits limits(Owner owner, String name) {
        return (owner == Owner.USER ? ofUser : ofVolume).apply(name);
    }

    /** Returns null if there is no limit. */
    @Nullable
    RateBucket bucket(Owner owner, String name, Unit unit, RateLimits limits) {
        long perSecond = unit == Unit.REQUESTS ? limits.requestsPerSecond() : limits.bytesPerSecond();
        return perSecond <= 0
                ? null
                : buckets.get(new Limit(owner, name, unit, perSecond), limit -> new RateBucket(limit, clock));
    }

    /** Counts a refusal, and returns the exception for it. */
    LimitExceededException refusal(RateBucket bucket) {
        Limit limit = bucket.limit();
        Objects.requireNonNull(
                        Objects.requireNonNull(refusals.get(limit.owner())).get(limit.unit()))
                .increment();
        String excess = limit.unit() == Unit.REQUESTS
                ? "is above its rateLimits.requestsPerSecond of " + limit.perSecond()
                : "has too many transfers that wait for its rateLimits.bytesPerSecond of "
                        + ByteSize.format(limit.perSecond());
        return new LimitExceededException(
                word(limit.owner()) + " '" + limit.name() + "' " + excess + "; retry later, or raise the limit",
                Math.max(1, (long) bucket.debtSeconds()));
    }

    long nanoTime() {
        return clock.currentTimeNanos();
    }

    void sleep(long nanos) throws InterruptedException {
        waiting.incrementAndGet();
        try {
            sleeper.park(nanos);
        } finally {
            waiting.decrementAndGet();
        }
        pacedSeconds.increment(nanos / 1e9);
    }

    /** Returns how many transfers wait for a byte limit now. */
    public int waitingTransfers() {
        return waiting.get();
    }

    private static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
