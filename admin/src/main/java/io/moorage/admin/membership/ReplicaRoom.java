package io.moorage.admin.membership;

import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ReplicaInfo;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The space that disks have for new replicas: their free space without the reserve, without the bytes that their members still have to
 * fetch, and without the replicas that the present plan has put there. Nodes that share a disk share its room. For one plan; not thread-safe.
 */
@NullMarked
final class ReplicaRoom {
    /** Bytes that will be written, by disk. */
    private final Map<String, Long> promisedBytes = new HashMap<>();

    ReplicaRoom(ClusterSnapshot cluster) {
        for (GroupSnapshot group : cluster.groups()) {
            for (String id : group.memberIds()) {
                if (group.is(ReplicaHealth.VOTING, id)) {
                    NodeInfo node = cluster.node(id).flatMap(NodeReport::info).orElseThrow();
                    promise(node, bytesToFetch(group, group.replica(id).orElseThrow()));
                }
            }
        }
    }

    private ReplicaRoom(Map<String, Long> promisedBytes) {
        this.promisedBytes.putAll(promisedBytes);
    }

    /** Returns the same room for another plan. */
    ReplicaRoom copy() {
        return new ReplicaRoom(promisedBytes);
    }

    /** A member reports missing bytes only for the state that it has applied, and in a striped group only once it has a slot. */
    private static long bytesToFetch(GroupSnapshot group, ReplicaInfo member) {
        long all = group.description().getStoredBytes();
        return group.code().isPresent() && !member.hasSlot()
                ? all
                : Math.max(0, all - member.getStoredBytes()) + member.getMissingBytes();
    }

    /** Whether a new replica of the group fits on a node that answers. */
    boolean fits(GroupSnapshot group, NodeReport node) {
        return bytesOn(node) >= group.description().getStoredBytes();
    }

    /** Returns the room on a node that answers; negative if its disk is full, or will be. */
    long bytesOn(NodeReport node) {
        NodeInfo info = node.info().orElseThrow();
        long reserveBytes = info.getReserveBytes() > 0
                ? info.getReserveBytes()
                : StoreLimits.defaultReserveBytes(info.getCapacityBytes());
        return info.getFreeBytes() - reserveBytes - promisedBytes.getOrDefault(diskOf(info), 0L);
    }

    /** Whether these nodes together have room for so many replicas of a size. Reads only as many nodes as it needs. */
    boolean takesAtLeast(int replicas, long bytes, Stream<NodeReport> nodes) {
        Set<String> disks = new HashSet<>();
        long left = replicas;
        for (Iterator<NodeReport> each = nodes.iterator(); left > 0 && each.hasNext(); ) {
            NodeReport node = each.next();
            if (disks.add(diskOf(node.info().orElseThrow()))) {
                left -= Math.max(0, bytesOn(node)) / Math.max(1, bytes);
            }
        }
        return left <= 0;
    }

    /** Takes the room for a new replica of the group. */
    void take(GroupSnapshot group, NodeReport node) {
        promise(node.info().orElseThrow(), group.description().getStoredBytes());
    }

    private void promise(NodeInfo node, long bytes) {
        promisedBytes.merge(diskOf(node), bytes, Long::sum);
    }

    private static String diskOf(NodeInfo node) {
        return node.getDiskId().isEmpty() ? node.getId() : node.getDiskId();
    }
}
