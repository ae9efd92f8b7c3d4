package io.moorage.sdk.model;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A storage node.
 *
 * @param state Ready, Full, Stopping, Unknown or Unreachable
 * @param maintenance none, cordoned, draining or drained
 * @param error why the node does not answer
 * @param verifiedAt all data of the node has been written or verified since then; null if the node does not say
 * @param clockAheadMs how far its clock is ahead of the API server's, or behind it; 0 unless that is more than a minute
 * @param reclaimableBytes of deleted and moved data that the node is about to free; not included in {@code freeBytes}
 */
@NullMarked
public record NodeStatus(
        String name,
        String id,
        String incarnation,
        String address,
        String raftAddress,
        String version,
        String state,
        boolean cordoned,
        String maintenance,
        String zone,
        long capacityBytes,
        long freeBytes,
        String diskId,
        @Nullable Instant startedAt,
        String error,
        List<Replica> replicas,
        @Nullable Instant verifiedAt,
        long clockAheadMs,
        long reclaimableBytes) {
    /** For a node that has nothing to free. */
    public NodeStatus(
            String name,
            String id,
            String incarnation,
            String address,
            String raftAddress,
            String version,
            String state,
            boolean cordoned,
            String maintenance,
            String zone,
            long capacityBytes,
            long freeBytes,
            String diskId,
            @Nullable Instant startedAt,
            String error,
            List<Replica> replicas,
            @Nullable Instant verifiedAt,
            long clockAheadMs) {
        this(
                name,
                id,
                incarnation,
                address,
                raftAddress,
                version,
                state,
                cordoned,
                maintenance,
                zone,
                capacityBytes,
                freeBytes,
                diskId,
                startedAt,
                error,
                replicas,
                verifiedAt,
                clockAheadMs,
                0);
    }

    /** For a node that says nothing about scrubs and its clock. */
    public NodeStatus(
            String name,
            String id,
            String incarnation,
            String address,
            String raftAddress,
            String version,
            String state,
            boolean cordoned,
            String maintenance,
            String zone,
            long capacityBytes,
            long freeBytes,
            String diskId,
            @Nullable Instant startedAt,
            String error,
            List<Replica> replicas) {
        this(
                name,
                id,
                incarnation,
                address,
                raftAddress,
                version,
                state,
                cordoned,
                maintenance,
                zone,
                capacityBytes,
                freeBytes,
                diskId,
                startedAt,
                error,
                replicas,
                null,
                0);
    }

    /** The node's replica of one group. */
    public record Replica(
            String group,
            String role,
            long term,
            String leader,
            String state,
            String reason,
            List<String> members,
            long commitIndex,
            long appliedIndex,
            long snapshotIndex,
            long lastLogIndex,
            long lag,
            long missingExtents,
            long volumes,
            long entries,
            long storedBytes,
            boolean system) {}

    /** Sets the number of nodes; without a count, adds one. */
    public record Scaling(@Omitted @Nullable Integer count) {}

    /** Sets the maintenance to none, cordoned or drained. */
    public record Changes(@Omitted @Nullable String maintenance) {}

    public boolean answers() {
        return !state.equals("Unreachable");
    }

    public long usedBytes() {
        return capacityBytes - freeBytes;
    }
}
