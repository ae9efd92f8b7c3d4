package io.moorage.sdk.model;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A lease. When it ends, the keys that were put with it are deleted.
 *
 * @param keys only when one lease is shown
 * @param epoch when the volume was created, in ms since 1970; only when a lease is granted
 */
@NullMarked
public record LeaseInfo(
        @AsText long lease,
        long ttlMs,
        long remainingMs,
        long keyCount,
        @Omitted @Nullable List<String> keys,
        @Omitted @AsText @Nullable Long epoch) {
    public LeaseInfo(long lease, long ttlMs, long remainingMs, long keyCount, @Nullable List<String> keys) {
        this(lease, ttlMs, remainingMs, keyCount, keys, null);
    }

    public LeaseInfo inEpoch(long value) {
        return new LeaseInfo(lease, ttlMs, remainingMs, keyCount, keys, value);
    }

    /** Asks for a lease of 1,000 to 86,400,000 ms. */
    public record Request(@Omitted @Nullable Long ttlMs) {}

    /** Whether a revoked lease still existed, and how many keys were deleted with it. */
    public record Revoked(boolean existed, long deleted) {}
}
