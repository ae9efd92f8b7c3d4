package io.moorage.admin.membership;

import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ReplicaInfo;
import java.util.HashMap;
import java.util.Map;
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
