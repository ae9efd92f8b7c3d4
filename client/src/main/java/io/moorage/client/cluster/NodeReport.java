package io.moorage.client.cluster;

import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.NodeState;
import io.moorage.protocol.v1.ReplicaInfo;
import java.util.List;
import java.util.Optional;

/**
 * What one storage node reported about itself, or why it did not answer.
 *
 * @param address host:port of the node's gRPC services, as configured
 * @param info empty if the node did not answer
 * @param replicas the node's replicas, one for each group; empty if the node did not answer
 * @param error why the node did not answer, or ""
 */
public record NodeReport(String address, Optional<NodeInfo> info, List<ReplicaInfo> replicas, String error) {
    /** Whether the node answered. */
    public boolean reachable() {
        return info.isPresent();
    }

    /** Whether the node answered that its build is older than the last release. */
    public boolean isBeforeLastRelease() {
        return info.isPresent() && info.get().getSupportedFormat() < StoreFormat.LAST_RELEASED;
    }

    /** Whether the node answered that its disk is full: it refuses new data. */
    public boolean isFull() {
        return info.isPresent() && info.get().getState() == NodeState.NODE_STATE_FULL;
    }

    /** Free space of the node's disk in percent; 100 if unknown. */
    public int freePercent() {
        return percentOfDisk(info.map(NodeInfo::getFreeBytes).orElse(0L));
    }

    /** Like {@link #freePercent}, once the space of deleted and moved extents is given back. */
    public int expectedFreePercent() {
        return percentOfDisk(expectedFreeBytes());
    }

    /** Free bytes of the disk once the space of deleted and moved extents is given back; 0 if unknown. */
    public long expectedFreeBytes() {
        return info.map(node -> Math.min(node.getCapacityBytes(), node.getFreeBytes() + reclaimableBytes()))
                .orElse(0L);
    }

    /** Bytes of deleted and moved extents that are still on the disk. */
    public long reclaimableBytes() {
        return replicas.stream().mapToLong(ReplicaInfo::getReclaimableBytes).sum();
    }

    private int percentOfDisk(long bytes) {
        return info.filter(node -> node.getCapacityBytes() > 0)
                .map(node -> (int) Math.min(100, 100.0 * bytes / node.getCapacityBytes()))
                .orElse(100);
    }
}
