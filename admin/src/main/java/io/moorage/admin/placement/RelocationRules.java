package io.moorage.admin.placement;

import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Emigrant;
import io.moorage.protocol.v1.ExtentPlacement;
import io.moorage.protocol.v1.Volume;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** When the extents of a volume may be relocated, and what is left to do. The mover acts on it, and the operator reports it. Pure. */
@NullMarked
public final class RelocationRules {
    private RelocationRules() {}

    /**
     * Says why a volume must not be rewritten now. Only its home group knows the new forms, so a recovery from a replica that lags would lose
     * the extents. And new extents fall back to the home group if no other takes them.
     */
    public static Optional<String> obstacle(ClusterSnapshot cluster, GroupId home, Volume volume) {
        GroupSnapshot group = cluster.group(home).orElse(null);
        if (group == null
                || !group.areAll(ReplicaHealth.FOLLOWING)
                || group.members().size() < group.replicasOf(volume)) {
            return Optional.of("its group lacks a replica");
        }
        boolean hasRoom = cluster.ledGroups().stream()
                .anyMatch(each -> (each == group || each.canStoreFor(group, group.replicasOf(volume)))
                        && each.freePercent() >= SpaceBalance.MIN_FREE);
        return hasRoom
                ? Optional.empty()
                : Optional.of("less than " + SpaceBalance.MIN_FREE + "% of the disks are free");
    }

    /** Whether a volume lends or borrows extents, or is about to. A migration ends that before the hand-over. */
    public static boolean sharesData(Volume volume) {
        return volume.getLentExtents() > 0
                || volume.getBorrowedExtents() > 0
                || volume.hasCloning()
                || volume.hasCopying();
    }

    /** Returns the number of extents that are stored under the volume's id in its home group. */
    public static long extentsAtHome(Volume volume) {
        return volume.getUsage().getExtents()
                - volume.getPlacementsList().stream()
                        .mapToLong(ExtentPlacement::getExtents)
                        .sum();
    }

    /** Returns the last volume that has left a group and still has traces in its files. Purging it purges the earlier ones. */
    public static Optional<Emigrant> unpurged(GroupSnapshot group) {
        return group.description().getEmigrantsList().stream()
                .filter(emigrant -> !emigrant.getPurged())
                .max(Comparator.comparingLong(Emigrant::getLogIndex));
    }

    public static boolean isUnfinishedClone(Volume volume) {
        return volume.hasCloning() || volume.hasCopying();
    }

    /**
     * Returns the volume if it is an unfinished clone, or else an unfinished clone of it. Such a clone still takes out new loans.
     *
     * @param volumes all of the group
     */
    public static Optional<Volume> unfinishedClone(Volume volume, List<Volume> volumes) {
        if (isUnfinishedClone(volume)) {
            return Optional.of(volume);
        }
        return volumes.stream()
                .filter(each -> isUnfinishedClone(each) && !each.hasTombstone())
                .filter(clone ->
                        (clone.hasCopying() ? clone.getCopying() : clone.getCloning()).getSourceId() == volume.getId())
                .findFirst();
    }

    /** Whether a volume is leaving a group or arriving in it, or has left traces in its files. */
    public static boolean takesPartInMigration(GroupSnapshot group) {
        return group.description().getLeavingCount() > 0
                || group.description().getImporting()
                || unpurged(group).isPresent();
    }
}
