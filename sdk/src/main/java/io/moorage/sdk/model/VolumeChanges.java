package io.moorage.sdk.model;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Settings of a volume. A null leaves a setting as it is. {@code VolumeChangesBuilder} builds one.
 *
 * @param consistency strong, quorum or eventual
 * @param compression none, lz4 or zstd
 * @param erasureCoding auto, off, or k+m such as 4+2
 * @param mountable cannot be turned off
 */
@RecordBuilder
@NullMarked
public record VolumeChanges(
        @Omitted @Nullable NewQuota quota,
        @Omitted @Nullable String consistency,
        @Omitted @Nullable Map<String, String> labels,
        @Omitted @Nullable NewRetention changes,
        @Omitted @Nullable Long historyWindowSeconds,
        @Omitted @Nullable String compression,
        @Omitted @Nullable Boolean deduplication,
        @Omitted @Nullable String erasureCoding,
        @Omitted @Nullable KeyChoice encryption,
        @Omitted RequestRates.@Nullable Changes rateLimits,
        @Omitted @Nullable Boolean mountable) {
    public static final VolumeChanges NONE =
            new VolumeChanges(null, null, null, null, null, null, null, null, null, null, null);

    /** Limits of size. 0 means no limit. */
    public record NewQuota(
            @Omitted @Nullable Long bytes,
            @Omitted @Nullable Long entries) {}

    /** How much of the change feed is retained: by default 100,000 changes, and 64 MiB of values that were overwritten since. */
    public record NewRetention(
            @Omitted @Nullable Long maxCount,
            @Omitted @Nullable Long maxValueBytes) {}

    /** The Secret whose entry masterKey wraps the volume's keys. A higher generation replaces the data key. */
    public record KeyChoice(
            @Omitted @Nullable String keySecret,
            @Omitted @Nullable Integer keyGeneration) {}
}
