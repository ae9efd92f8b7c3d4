package io.moorage.admin.control;

import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Rates that each API server allows a user or a volume. 0 stands for no limit. */
@NullMarked
public record RateLimits(long requestsPerSecond, long bytesPerSecond) {
    public static final RateLimits NONE = new RateLimits(0, 0);

    /** Returns the lower one of each rate. */
    public RateLimits strictest(RateLimits other) {
        return new RateLimits(
                lower(requestsPerSecond, other.requestsPerSecond), lower(bytesPerSecond, other.bytesPerSecond));
    }

    private static long lower(long one, long other) {
        return one == 0 || other == 0 ? Math.max(one, other) : Math.min(one, other);
    }

    /** A change of the limits; empty fields stay as they are. */
    public record Update(Optional<Long> requestsPerSecond, Optional<Long> bytesPerSecond) {
        public static final Update NOTHING = new Update(Optional.empty(), Optional.empty());

        public RateLimits applyTo(RateLimits present) {
            return new RateLimits(
                    requestsPerSecond.orElse(present.requestsPerSecond()),
                    bytesPerSecond.orElse(present.bytesPerSecond()));
        }
    }
}
