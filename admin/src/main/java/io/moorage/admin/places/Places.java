package io.moorage.admin.places;

import com.google.protobuf.ByteString;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.StoredExtent;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** Finds places by their ids. Thread-safe. */
@NullMarked
public final class Places {
    /** As long as storage nodes keep released extents. */
    public static final Duration COLD_GRACE = Duration.ofMinutes(10);

    private final MoorageClient client;
    private final ClusterSnapshot cluster;

    public Places(MoorageClient client, ClusterSnapshot cluster) {
        this.client = client;
        this.cluster = cluster;
    }

    /** Returns a place. For a group that was recovered, that is its successor. */
    public Place of(ByteString id) {
        return ColdPlaces.isCold(id)
                ? new ColdPlace(client, id)
                : new GroupPlace(client, cluster, cluster.current(GroupId.of(id)));
    }

    /** Returns where an extent is that its home group has listed. */
    public Place of(GroupId home, StoredExtent extent) {
        return of(extent.hasPlace() ? extent.getPlace().getGroupId() : home.toBytes());
    }

    /** Describes all stored bytes of a listed extent, with its id in its place. */
    public static Extent located(StoredExtent extent) {
        return extent.getExtent().toBuilder()
                .setLength(extent.getExtent().getStoredLength())
                .mergeFrom(extent.getPlace())
                .build();
    }
}
