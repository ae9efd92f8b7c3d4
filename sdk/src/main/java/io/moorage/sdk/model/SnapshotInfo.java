package io.moorage.sdk.model;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a volume.
 *
 * @param hasResource whether it belongs to a Snapshot resource
 * @param exclusiveBytes the space on each replica that deleting it would free; only when one snapshot is shown
 * @param exclusiveBytesComplete false if {@code exclusiveBytes} is only a lower bound
 */
@NullMarked
public record SnapshotInfo(
        String name,
        String volume,
        @AsText long version,
        Instant createdAt,
        long entries,
        long bytes,
        boolean hasResource,
        @Omitted @Nullable Long exclusiveBytes,
        @Omitted @Nullable Boolean exclusiveBytesComplete) {
    /** Asks for a snapshot. Without a name, it is named by the time in UTC. */
    public record Request(@Omitted @Nullable String name) {}

    /** The snapshots of one name in all volumes. */
    public record OfAll(String name, List<SnapshotInfo> items, List<Refusal> failed) {}

    /** Why a volume got no snapshot. */
    public record Refusal(String volume, String detail) {}
}
