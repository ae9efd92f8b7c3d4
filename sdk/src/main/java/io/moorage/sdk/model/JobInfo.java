package io.moorage.sdk.model;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A background job of the mover.
 *
 * @param state queued, running, waiting, idle, retrying, done or failed
 * @param leftBytes may be an estimate
 * @param failures failed steps since the job last advanced
 */
@NullMarked
public record JobInfo(
        String id,
        String kind,
        @Nullable String volume,
        @Nullable Owner owner,
        String state,
        String what,
        String why,
        @Nullable String waitsFor,
        long doneBytes,
        @Nullable Long leftBytes,
        long bytesPerSecond,
        @Nullable Long secondsLeft,
        @Nullable Instant startedAt,
        @Nullable String lastError,
        long failures,
        @Nullable Instant failingSince) {
    /** The resource that asks for a job. */
    public record Owner(String kind, String name) {}

    /**
     * Up to 1000 jobs, failing ones first.
     *
     * @param budgetBytesPerSecond for all jobs together
     * @param total also counts the jobs beyond the limit
     */
    public record Listing(long budgetBytesPerSecond, int total, List<JobInfo> items) {}
}
