package io.moorage.client.placement;

import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageClient;
import io.moorage.client.cold.ColdObjects;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.PendingRelease;
import io.moorage.protocol.v1.ReleaseExtents;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;

/**
 * Deletes the objects that one home group has released in one cold store, after a grace for readers. The outbox has no times, so the grace
 * begins when this class sees a version of the group, and anew after a restart. Not thread-safe.
 */
public final class ColdReleases {
    /** As long as storage nodes keep released extents. */
    public static final Duration GRACE = Duration.ofMinutes(10);

    /** A deleted volume's objects are listed in 16 to the power of this many shards. */
    private static final int DEPTH = 2;

    private final MoorageClient client;
    private final GroupId home;
    private final ByteString store;

    /** Releases up to this version are older than {@link #seenAt}. */
    private long seenVersion;

    private Instant seenAt = Instant.EPOCH;

    public ColdReleases(MoorageClient client, GroupId home, ByteString store) {
        this.client = client;
        this.home = home;
        this.store = store;
    }

    /** Deletes what is due. @throws IOException if the cold store fails; the next call continues */
    public void deliver(InstantSource clock) throws IOException {
        if (clock.instant().isBefore(seenAt.plus(GRACE))) {
            return;
        }
        for (List<PendingRelease> due = due(); !due.isEmpty(); due = due()) {
            for (PendingRelease release : due) {
                delete(release.getRelease());
            }
            new ExtentReleases(client.extents(), client.calls()).confirm(home, due.get(due.size() - 1));
        }
        seenVersion = client.calls()
                .listVolumes(
                        home,
                        ListVolumesRequest.newBuilder(),
                        CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_QUORUM))
                .getAppliedVersion();
        seenAt = clock.instant();
    }

    private List<PendingRelease> due() {
        return client.extents().releases(home).stream()
                .filter(release -> release.getGroupId().equals(store) && release.getPosition() <= seenVersion)
                .toList();
    }

    private void delete(ReleaseExtents release) throws IOException {
        ColdObjects objects = client.coldTier().objects(store);
        Extent owner = Extent.newBuilder()
                .setGroupId(store)
                .setOwnerId(release.getOwnerId())
                .build();
        for (Extent id : release.getExtentsList()) {
            objects.delete(owner.toBuilder().mergeFrom(id).build());
        }
        for (int shard = 0; release.getAll() && shard < 1 << (4 * DEPTH); shard++) {
            for (Extent place : objects.list(owner, DEPTH, shard).keySet()) {
                objects.delete(place);
            }
        }
    }
}
