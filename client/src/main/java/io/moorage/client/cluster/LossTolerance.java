package io.moorage.client.cluster;

import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.ExtentPlacement;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.Volume;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * How many further disks, and how many whole zones, may be lost at once in the worst case. Only healthy members count, and nodes without a
 * zone count as one zone.
 */
@NullMarked
public record LossTolerance(int disks, int zones) {
    private static final LossTolerance NONE = new LossTolerance(0, 0);

    /** Returns what a volume's home group may lose and still serve names, small files and keys. That needs a majority. */
    public static LossTolerance ofNames(ClusterSnapshot cluster, GroupId home) {
        return cluster.group(home)
                .map(group -> of(cluster, healthy(group), group.members().size() / 2 + 1))
                .orElse(NONE);
    }

    /** Returns what the groups with a volume's data may lose without losing a byte. Data in cold stores does not count. */
    public static LossTolerance ofBytes(ClusterSnapshot cluster, GroupId home, Volume volume) {
        return Stream.of(
                        Stream.of(home.toBytes()),
                        ColdPlaces.inGroups(volume).stream().map(ExtentPlacement::getGroupId),
                        volume.getLenderGroupsList().stream())
                .flatMap(ids -> ids)
                .map(id -> cluster.group(cluster.current(GroupId.of(id)))
                        .map(group -> ofBytes(cluster, group))
                        .orElse(NONE))
                .reduce((one, other) ->
                        new LossTolerance(Math.min(one.disks, other.disks), Math.min(one.zones, other.zones)))
                .orElse(NONE);
    }

    private static LossTolerance ofBytes(ClusterSnapshot cluster, GroupSnapshot group) {
        return group.shards()
                .map(shards -> of(cluster, completeOwners(shards), shards.code().data()))
                .orElseGet(() -> of(cluster, healthy(group), 1));
    }

    private static List<String> healthy(GroupSnapshot group) {
        return group.memberIds().stream()
                .filter(id -> group.is(ReplicaHealth.HEALTHY, id))
                .toList();
    }

    private static List<String> completeOwners(GroupShards shards) {
        return IntStream.range(0, shards.slots().size())
                .filter(slot -> shards.has(shards.slots().get(slot).getOwner(), slot))
                .mapToObj(slot -> shards.slots().get(slot).getOwner())
                .toList();
    }

    private static LossTolerance of(ClusterSnapshot cluster, List<String> nodeIds, int needed) {
        int spare = Math.max(0, nodeIds.size() - needed);
        List<Long> largestFirst = nodeIds.stream()
                .flatMap(id -> cluster.node(id).flatMap(NodeReport::info).stream())
                .collect(Collectors.groupingBy(NodeInfo::getZone, Collectors.counting()))
                .values()
                .stream()
                .sorted(Comparator.reverseOrder())
                .toList();
        int zones = 0;
        long lost = 0;
        for (long members : largestFirst) {
            lost += members;
            zones += lost <= spare ? 1 : 0;
        }
        return new LossTolerance(spare, zones);
    }
}
