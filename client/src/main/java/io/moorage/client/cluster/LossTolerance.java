package io.moorage.client.cluster;

import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.Volume;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * How many further disks, machines or zones may be lost at once in the worst case. Only healthy members count. A node whose machine or zone
 * is not known is taken to be in the one with the most members.
 */
@NullMarked
public record LossTolerance(int disks, int machines, int zones) {
    private static final LossTolerance NONE = new LossTolerance(0, 0, 0);

    /** Returns what a volume's home group may lose and still serve names, small files and keys. That needs a majority. */
    public static LossTolerance ofNames(ClusterSnapshot cluster, GroupId home) {
        return cluster.group(home)
                .map(group -> of(cluster, healthy(group), group.members().size() / 2 + 1))
                .orElse(NONE);
    }

    /** Returns what the groups with a volume's data may lose without losing a byte. Data in cold stores does not count. */
    public static LossTolerance ofBytes(ClusterSnapshot cluster, GroupId home, Volume volume) {
        return Stream.concat(Stream.of(cluster.current(home)), cluster.dataGroups(volume))
                .map(id ->
                        cluster.group(id).map(group -> ofBytes(cluster, group)).orElse(NONE))
                .reduce((one, other) -> new LossTolerance(
                        Math.min(one.disks, other.disks),
                        Math.min(one.machines, other.machines),
                        Math.min(one.zones, other.zones)))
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
        List<NodeInfo> nodes = nodeIds.stream()
                .flatMap(id -> cluster.node(id).flatMap(NodeReport::info).stream())
                .toList();
        return new LossTolerance(
                tolerated(FailureDomain.DISK, nodes, spare),
                tolerated(FailureDomain.MACHINE, nodes, spare),
                tolerated(FailureDomain.ZONE, nodes, spare));
    }

    private static int tolerated(FailureDomain domain, List<NodeInfo> nodes, int spare) {
        Map<String, Long> sizes = new HashMap<>();
        nodes.forEach(node -> sizes.merge(domain.of(node), 1L, Long::sum));
        Long unknown = sizes.remove("");
        if (unknown != null) {
            String largest = sizes.keySet().stream()
                    .max(Comparator.comparingLong(name -> sizes.getOrDefault(name, 0L)))
                    .orElse("");
            sizes.merge(largest, unknown, Long::sum);
        }
        return FailureDomain.tolerated(sizes.values(), spare);
    }
}
