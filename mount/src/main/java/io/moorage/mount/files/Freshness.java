package io.moorage.mount.files;

import io.moorage.mount.remote.MountClock;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.NullMarked;

/**
 * Decides whether the cached attributes of a file may be used instead of asking. Times are of {@link MountClock#nanos}. Thread-safe.
 *
 * <p>An answer is fresh if nothing is known to have changed since it was asked for. That counts for 30 s while the change feed is
 * followed, and else for 0.25 s. Changes are noted by hash, in a table of fixed size: a collision costs a call, and a change that
 * overtakes an answer is not missed.
 */
@NullMarked
final class Freshness {
    private static final int STRIPES = 8192;
    private static final long WITHOUT_FEED_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long WITH_FEED_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final AtomicLongArray changedAt = new AtomicLongArray(STRIPES);
    private final MountClock clock;
    private final boolean immutable;
    private final long startedAt;
    private volatile long feedSince = Long.MAX_VALUE;
    private volatile long feedUntil;

    Freshness(MountClock clock, boolean immutable) {
        this.clock = clock;
        this.startedAt = clock.nanos();
        this.immutable = immutable;
    }

    static int ofFile(long id) {
        return (int) ((id * 0x9E3779B97F4A7C15L) >>> 32) & (STRIPES - 1);
    }

    boolean isFresh(long fileId, long askedAt, boolean isInFeed) {
        long now = clock.nanos();
        if (askedAt <= changedAt.get(ofFile(fileId)) || askedAt <= startedAt || askedAt > now) {
            return false;
        }
        boolean followed = isInFeed && askedAt > feedSince && now < feedUntil;
        return immutable || now - askedAt < (followed ? WITH_FEED_NANOS : WITHOUT_FEED_NANOS);
    }

    void changed(long fileId) {
        changedAt.accumulateAndGet(ofFile(fileId), clock.nanos(), Math::max);
    }

    /** Notes a change by this mount. Returns the time at which its answer counts as asked: after it, unless another change came between. */
    long changedHere(long fileId, long askedAt) {
        long now = clock.nanos();
        return changedAt.getAndAccumulate(ofFile(fileId), now, Math::max) < askedAt ? now + 1 : askedAt;
    }

    /** The feed will report all changes from now on. */
    void feedStarts() {
        feedSince = clock.nanos();
    }

    /** The feed is expected to report within a time. */
    void feedLives(Duration time) {
        feedUntil = clock.nanos() + time.toNanos();
    }
}
