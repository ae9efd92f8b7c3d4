package io.moorage.client.cluster;

import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;

/**
 * How good a replica must be for a decision. Lag is the number of committed log entries that a replica has not applied
 * yet.
 *
 * <pre>
 *   level       state                 missing extents  lag              decides whether
 *   VOTING      READY or CATCHING_UP  any              any              the group has a majority
 *   FOLLOWING   READY or CATCHING_UP  any              at most 10,000   a member may lead, by manual changes
 *   COMPLETE    READY                 none             any              replicas are rebalanced
 *   HEALTHY     READY                 none             at most 10,000   another member may be replaced
 *   UP_TO_DATE  READY                 none             at most 1000     the cluster is reported as degraded
 * </pre>
 *
 * <p>A replica whose node does not answer reaches no level. One that is cut off from its leader has unlimited lag.
 */
public enum ReplicaHealth {
    VOTING(false, Long.MAX_VALUE),
    FOLLOWING(false, 10_000),
    COMPLETE(true, Long.MAX_VALUE),
    HEALTHY(true, 10_000),
    UP_TO_DATE(true, 1000);

    private final boolean hasAllExtents;
    private final long maxLag;

    ReplicaHealth(boolean hasAllExtents, long maxLag) {
        this.hasAllExtents = hasAllExtents;
        this.maxLag = maxLag;
    }

    /** The most committed log entries that a replica of this level may have to apply yet. */
    public long maxLag() {
        return maxLag;
    }

    boolean isReachedBy(ReplicaInfo replica, long lag) {
        boolean ready = replica.getState() == ReplicaState.REPLICA_STATE_READY;
        boolean complete = ready && replica.getMissingExtents() == 0;
        boolean votes = ready || replica.getState() == ReplicaState.REPLICA_STATE_CATCHING_UP;
        return (hasAllExtents ? complete : votes) && lag <= maxLag;
    }
}
