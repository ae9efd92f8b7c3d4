package io.moorage.sdk.model;

import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Asks for a volume. The settings are those of {@link VolumeChanges}.
 *
 * @param replicas odd; null for that of the cluster's groups, or of the cloned volume
 */
@NullMarked
public record NewVolume(
        @Omitted @Nullable String name,
        @Omitted @Nullable Integer replicas,
        @Omitted @Nullable Origin cloneFrom,
        @Omitted VolumeChanges.@Nullable NewQuota quota,
        @Omitted @Nullable String consistency,
        @Omitted @Nullable Map<String, String> labels,
        @Omitted VolumeChanges.@Nullable NewRetention changes,
        @Omitted @Nullable Long historyWindowSeconds,
        @Omitted @Nullable String compression,
        @Omitted @Nullable Boolean deduplication,
        @Omitted @Nullable String erasureCoding,
        @Omitted VolumeChanges.@Nullable KeyChoice encryption,
        @Omitted RequestRates.@Nullable Changes rateLimits,
        @Omitted @Nullable Boolean mountable) {
    /** The state with which a clone begins: a snapshot, a moment of the history window, or without both the present. */
    public record Origin(
            @Omitted @Nullable String volume,
            @Omitted @Nullable String snapshot,
            @Omitted @Nullable String at) {}

    public static NewVolume named(String name) {
        return of(name, null, null, VolumeChanges.NONE);
    }

    public NewVolume withSettings(VolumeChanges settings) {
        return of(name, replicas, cloneFrom, settings);
    }

    public NewVolume withReplicas(@Nullable Integer count) {
        return of(name, count, cloneFrom, settings());
    }

    public NewVolume clonedFrom(Origin origin) {
        return of(name, replicas, origin, settings());
    }

    private static NewVolume of(
            @Nullable String name, @Nullable Integer replicas, @Nullable Origin origin, VolumeChanges with) {
        return new NewVolume(
                name,
                replicas,
                origin,
                with.quota(),
                with.consistency(),
                with.labels(),
                with.changes(),
                with.historyWindowSeconds(),
                with.compression(),
                with.deduplication(),
                with.erasureCoding(),
                with.encryption(),
                with.rateLimits(),
                with.mountable());
    }

    public VolumeChanges settings() {
        return new VolumeChanges(
                quota,
                consistency,
                labels,
                changes,
                historyWindowSeconds,
                compression,
                deduplication,
                erasureCoding,
                encryption,
                rateLimits,
                mountable);
    }
}
