package io.moorage.sdk.model;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A lease. When it ends, the keys that were put with it are deleted.
 *
 * @param keys only when one lease is shown
 */
@NullMarked
public record LeaseInfo(
        @AsText long lease,
        long ttlMs,
        long remainingMs,
        long keyCount,
        @Omitted @Nullable List<String> keys) {
    /** Asks for a lease of 1,000 to 86,400,000 ms. */
    public record Request(@Omitted @Nullable Long ttlMs) {}

    /** Whether a revoked lease still existed, and how many keys were deleted with it. */
    public record Revoked(boolean existed, long deleted) {}
}
