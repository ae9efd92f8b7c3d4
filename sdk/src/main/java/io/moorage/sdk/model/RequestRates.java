package io.moorage.sdk.model;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The rates that each API server allows a user or a volume. 0 means no limit. */
@NullMarked
public record RequestRates(long requestsPerSecond, long bytesPerSecond) {
    /** Changes limits. 0 removes a limit, and null leaves it as it is. */
    public record Changes(
            @Omitted @Nullable Long requestsPerSecond,
            @Omitted @Nullable Long bytesPerSecond) {}
}
