package io.moorage.sdk;

import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** Arithmetic of time limits. It never converts a caller's duration to a number, which would overflow for "for ever". */
@NullMarked
final class Durations {
    /** How long a call may take beyond the wait that its caller has allowed: a wait of zero still needs answers. */
    static final Duration GRACE = Duration.ofSeconds(5);

    static final Duration UNLIMITED = Duration.ofDays(36_500);

    private Durations() {}

    static Duration min(Duration one, Duration other) {
        return one.compareTo(other) <= 0 ? one : other;
    }

    static Duration clamp(Duration time, Duration least, Duration most) {
        return time.compareTo(least) < 0 ? least : min(time, most);
    }

    /** Returns what is left of a wait; zero if that is less than 1 ms. */
    static Duration left(Duration wait, long elapsedNanos) {
        Duration left = clamp(wait, Duration.ZERO, UNLIMITED).minusNanos(elapsedNanos);
        return left.toMillis() <= 0 ? Duration.ZERO : left;
    }
}
