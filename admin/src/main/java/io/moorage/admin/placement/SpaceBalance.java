package io.moorage.admin.placement;

import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.NodeInfo;
import java.util.Collection;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;

/**
 * Plans moves of extents from groups on full disks to groups on empty ones, such as those of new storage nodes. Two groups may share
 * nodes, whose disks a move neither fills nor empties: only the others are compared. Pure.
 *
 * <p>A disk keeps the space of extents that were moved away for some minutes. It counts as free already, or too much would be moved.
 */
public final class SpaceBalance {
    /** Smallest difference of average free space, in percent of the disks, that is worth moving data for. */
    private static final int MIN_DIFFERENCE = 3;

    /** A disk with less free space, in percent, takes no data from others: it would soon be full itself. */
    public static final int MIN_FREE = 10;

    /** So that the next move is planned with new numbers. */
    static final long MAX_BYTES = 1L << 30;

    /** Move about so many bytes from one group to another. */
    public record Move(GroupId from, GroupId to, long bytes, String reason) {}

    private record Disks(GroupSnapshot group, IntSummaryStatistics freePercent) {}

    private SpaceBalance() {}

    /**
     * Returns the move that evens out the disks most; empty if they are about equally full.
     *
     * @param exhausted groups that have no extents to give away
     */
    public static Optional<Move> plan(ClusterSnapshot cluster, Set<GroupId> exhausted) {
        Move best = null;
        double bestDifference = MIN_DIFFERENCE;
        List<Disks> groups = cluster.ledGroups().stream()
                .filter(group -> group.code().isPresent() || group.isSharedDataGroup())
                .map(group -> new Disks(
                        group,
                        group.memberIds().stream()
                                .flatMap(id -> cluster.node(id).stream())
                                .mapToInt(NodeReport::expectedFreePercent)
                                .summaryStatistics()))
                .toList();
        for (Disks source : groups) {
            for (Disks target : groups) {
                // No difference of averages exceeds that of the extremes.
                if ((long) target.freePercent.getMax() - source.freePercent.getMin() <= bestDifference) {
                    continue;
                }
                GroupSnapshot from = source.group;
                GroupSnapshot to = target.group;
                double difference = difference(cluster, from, to);
                if (difference > bestDifference && !exhausted.contains(from.id()) && isPossible(from, to)) {
                    bestDifference = difference;
                    best = move(cluster, from, to, difference);
                }
            }
        }
        return Optional.ofNullable(best);
    }

    /** How much more free space, in percent, the disks have that only the target group uses; NaN if those of one group do not answer. */
    private static double difference(ClusterSnapshot cluster, GroupSnapshot from, GroupSnapshot to) {
        return averageFreePercent(cluster, to, from) - averageFreePercent(cluster, from, to);
    }

    private static double averageFreePercent(ClusterSnapshot cluster, GroupSnapshot group, GroupSnapshot other) {
        return group.memberIds().stream()
                .filter(id -> !other.memberIds().contains(id))
                .flatMap(id -> cluster.node(id).stream())
                .mapToInt(NodeReport::expectedFreePercent)
                .average()
                .orElse(Double.NaN);
    }

    /** Replicas of the source may lack extents, because their disks are full. */
    private static boolean isPossible(GroupSnapshot from, GroupSnapshot to) {
        return from.code().map(to::canStoreShards).orElseGet(() -> from.isSharedDataGroup() && to.isSharedDataGroup())
                && from.leader().orElseThrow().getStoredBytes() > 0
                && from.replicationFactor() == to.replicationFactor()
                && to.freePercent() >= MIN_FREE
                && to.areAll(ReplicaHealth.COMPLETE);
    }

    /** Estimates how many bytes have to move until all disks are equally full, without replication. */
    public static long remainingBytes(ClusterSnapshot cluster) {
        Collection<NodeReport> nodes = cluster.answering().values();
        double capacity = nodes.stream().mapToDouble(SpaceBalance::capacity).sum();
        double free = nodes.stream().mapToDouble(NodeReport::expectedFreeBytes).sum();
        double excess = nodes.stream()
                .mapToDouble(node -> capacity(node) * free / capacity - node.expectedFreeBytes())
                .filter(bytes -> bytes > 0)
                .sum();
        int replicas = cluster.ledGroups().stream()
                .filter(group -> group.code().isEmpty())
                .mapToInt(group -> group.members().size())
                .max()
                .orElse(1);
        return (long) (excess / replicas);
    }

    private static long capacity(NodeReport node) {
        return node.info().map(NodeInfo::getCapacityBytes).orElse(0L);
    }

    private static Move move(ClusterSnapshot cluster, GroupSnapshot from, GroupSnapshot to, double difference) {
        List<NodeInfo> nodes = to.memberIds().stream()
                .flatMap(id -> cluster.node(id).stream())
                .flatMap(node -> node.info().stream())
                .toList();
        long capacity =
                nodes.stream().mapToLong(NodeInfo::getCapacityBytes).min().orElse(0);
        long free = nodes.stream().mapToLong(NodeInfo::getFreeBytes).min().orElse(0);
        // Half the difference would make them equal; a quarter cannot overshoot while other data is written. At most a
        // quarter of the free space, because a node of both groups stores the data twice until the former copy is
        // freed.
        long bytes = LongStream.of(MAX_BYTES, from.leader().orElseThrow().getStoredBytes(), free / 4, (long)
                        (capacity / 400 * difference))
                .min()
                .orElseThrow();
        return new Move(
                from.id(),
                to.id(),
                bytes,
                String.format(Locale.ROOT, "its disks have %.0f percentage points less free space", difference));
    }
}
