package io.moorage.client.cluster;

import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Volume;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Tells the losses of one volume from those of the other volumes in its groups. Nodes report a loss for the volume that stores the extent,
 * so a clone counts as hit if a volume is from which it borrows.
 */
@NullMarked
record VolumeLosses(GroupId home, Volume volume) {
    /** Explains in a clause why files of the volume may be unreadable. */
    Optional<String> explain(ClusterSnapshot cluster) {
        ClusterSnapshot own = cluster.forVolume(home, volume);
        return Stream.concat(Stream.of(home), own.dataGroups(volume))
                .flatMap(id -> own
                        .group(id)
                        .map(GroupSnapshot::possibleLoss)
                        .orElse(Optional.of("no storage node that answers has group " + id))
                        .stream())
                .findFirst()
                .or(() -> own.group(home)
                        .filter(this::hasColdLoss)
                        .map(group -> "objects in a cold store are missing or damaged"));
    }

    private boolean hasColdLoss(GroupSnapshot group) {
        return group.memberIds().stream()
                .flatMap(id -> group.replica(id).stream())
                .flatMap(replica -> replica.getColdLossVolumesList().stream())
                .anyMatch(id -> mayUse(home, id));
    }

    NodeReport withoutOthers(NodeReport node) {
        return new NodeReport(
                node.address(),
                node.info(),
                node.replicas().stream().map(this::withoutOthers).toList(),
                node.error());
    }

    /** Whether a replica is incomplete only because it has lost files of other volumes. */
    boolean lacksOnlyOthers(ReplicaInfo replica) {
        return replica.getState() == ReplicaState.REPLICA_STATE_CATCHING_UP
                && replica.getUnavailableOwnersCount() > 0
                && replica.getUnavailableOwnersList().stream()
                        .noneMatch(id -> mayUse(GroupId.of(replica.getGroupId()), id));
    }

    private ReplicaInfo withoutOthers(ReplicaInfo replica) {
        return lacksOnlyOthers(replica)
                ? replica.toBuilder()
                        .setState(ReplicaState.REPLICA_STATE_READY)
                        .clearReason()
                        .clearMissingExtents()
                        .clearMissingBytes()
                        .clearUnavailableExtents()
                        .clearUnavailableOwners()
                        .build()
                : replica;
    }

    /** Whether the volume may use what a group stores under an id. Owner ids are negative; other ids hold only in their own group. */
    private boolean mayUse(GroupId group, long id) {
        boolean borrows = volume.getBorrowedExtents() > 0 || volume.hasCopying();
        if (id < 0) {
            // The record of a clone does not have the owner ids of its lenders.
            return id == volume.getOwnerId() || volume.getOwnerId() == 0 || borrows;
        }
        boolean hasUnknownLenders = volume.hasCopying() || (borrows && volume.getLoansCount() == 0);
        return group.equals(home)
                && (id == volume.getId()
                        || hasUnknownLenders
                        || volume.getLoansList().stream().anyMatch(loan -> loan.getLenderId() == id));
    }
}
