package io.moorage.mover.relocation;

import io.moorage.admin.placement.MisplacedExtents;
import io.moorage.admin.placement.SpaceBalance;
import io.moorage.admin.places.Places;
import io.moorage.client.CallOptions;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.volume.MoorageClient;
import io.moorage.mover.relocation.Relocation.Batch;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Moves about the planned number of bytes from one group to another, batch by batch. It takes only extents of volumes that want the
 * target's redundancy. Not thread-safe.
 */
@NullMarked
public final class GroupMove {
    private record Source(GroupId home, Volume volume, ExtentScan scan) {}

    private final MoorageClient client;
    private final ClusterSnapshot cluster;
    private final SpaceBalance.Move plan;
    private final Deque<Source> sources = new ArrayDeque<>();
    private long movedBytes;

    /** Lists the volumes that have extents to move. */
    public GroupMove(MoorageClient client, ClusterSnapshot cluster, SpaceBalance.Move plan) {
        this.client = client;
        this.cluster = cluster;
        this.plan = plan;
        GroupSnapshot from = cluster.group(plan.from()).orElseThrow();
        GroupSnapshot to = cluster.group(plan.to()).orElseThrow();
        CallOptions quorum = CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_QUORUM);
        for (GroupSnapshot home : to.isChangingMembers() ? List.<GroupSnapshot>of() : cluster.ledGroups()) {
            for (Volume volume : client.calls()
                    .listVolumes(home.id(), ListVolumesRequest.newBuilder(), quorum)
                    .getVolumesList()) {
                if (MisplacedExtents.suits(from, to, home, volume)
                        && volume.getOwnerId() != 0
                        && MisplacedExtents.bytesByGroup(cluster, home.id(), volume)
                                .containsKey(plan.from())) {
                    sources.add(new Source(
                            home.id(), volume, ExtentScan.fromRandom(ExtentScan.owned(client, home.id(), volume))));
                }
            }
        }
    }

    public SpaceBalance.Move plan() {
        return plan;
    }

    public boolean isDone() {
        return sources.isEmpty() || movedBytes >= plan.bytes();
    }

    public long movedBytes() {
        return movedBytes;
    }

    /** Lists a page, and moves a batch of about so many bytes if it has one. Returns the bytes that were moved. */
    public long step(Pace pace, long maxBytes) throws IOException, InterruptedException {
        Source source = sources.element();
        Places places = new Places(client, cluster);
        // Within one group, only extents that are stored under the volume's id move: to its owner id.
        Batch batch = source.scan.next(
                extent -> places.of(source.home, extent).id().equals(plan.from().toBytes())
                        && !(extent.hasPlace() && plan.from().equals(plan.to())),
                Math.min(maxBytes, plan.bytes() - movedBytes));
        if (source.scan.isDone()) {
            sources.remove();
        }
        new Relocation(client, cluster, source.home, source.volume, pace)
                .moveTo(plan.to().toBytes(), batch);
        movedBytes += batch.storedBytes();
        return batch.storedBytes();
    }

    /** Makes all steps, and returns the bytes that were moved. */
    public long run(Pace pace) throws IOException, InterruptedException {
        while (!isDone()) {
            step(pace, ExtentScan.MAX_BATCH_BYTES);
        }
        return movedBytes;
    }
}
