package io.moorage.client.replication;

import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.SiteCheckpoint;
import io.moorage.protocol.v1.WriteLease;
import java.time.Instant;
import java.util.Optional;

/**
 * The rules of the write lease, by which a primary fences itself when it cannot reach its standby (Gray and Cheriton, "Leases", 1989).
 *
 * <p>A checkpoint asks for a lease that begins when the checkpoint is pinned. The standby grants it by committing the checkpoint.
 * The primary's store refuses writes after its end, and the standby is not promoted by force until the duration has passed since the
 * commit. Each site measures only durations, so the clocks of the two need not agree.
 *
 * <p>Invariant: while the standby has a lease, the primary has one that ends no later. The answer to a commit can be lost. So the primary
 * takes on a first or shorter lease before it sends the checkpoint, and a later end only after the commit.
 */
public final class WriteLeases {
    private WriteLeases() {}

    /** Returns a new checkpoint. @param durationMs of the lease that it asks for; 0: none */
    public static SiteCheckpoint newCheckpoint(long durationMs) {
        SiteCheckpoint.Builder checkpoint = SiteCheckpoint.newBuilder().setId(RoleChanges.newId());
        if (durationMs > 0) {
            checkpoint.getLeaseBuilder().setDurationMs(durationMs);
        }
        return checkpoint.build();
    }

    /** Returns the state that a primary must have stored before it sends its pending checkpoint. */
    public static ReplicationState beforeSending(ReplicationState own) {
        if (!own.getPending().hasLease()) {
            return own;
        }
        WriteLease asked = own.getPending().getLease();
        if (asked.getStartTimeMs() == 0) {
            // The store is not upgraded yet, and would not enforce the lease.
            return clear(own.toBuilder()).build();
        }
        WriteLease held = own.hasLease() ? own.getLease() : asked;
        return own.toBuilder()
                .setLease(held.toBuilder().setDurationMs(Math.min(held.getDurationMs(), asked.getDurationMs())))
                .build();
    }

    /** Makes a committed checkpoint the base, and its lease that of the site. Both sites do this. */
    public static ReplicationState.Builder commit(ReplicationState.Builder own, SiteCheckpoint checkpoint) {
        own.setBase(checkpoint.toBuilder().clearLease());
        return checkpoint.hasLease() ? own.setLease(checkpoint.getLease()) : own.clearLease();
    }

    /** Lets a primary write after the end of its lease, or takes that back. Only an administrator may ask for it. */
    public static ReplicationState setWaived(ReplicationState own, boolean isWaived) {
        return own.hasLease()
                ? own.toBuilder()
                        .setLease(own.getLease().toBuilder().setWaived(isWaived))
                        .build()
                : own;
    }

    /** Drops the lease, and the one of the pending checkpoint, which a late answer to its commit would bring back. */
    static ReplicationState.Builder clear(ReplicationState.Builder own) {
        if (own.hasPending()) {
            own.getPendingBuilder().clearLease();
        }
        return own.clearLease();
    }

    /** Returns the end of the lease by the primary's clock; empty if none is in force. */
    public static Optional<Instant> end(ReplicationState own) {
        WriteLease lease = own.getLease();
        return own.hasLease() && !lease.getWaived()
                ? Optional.of(Instant.ofEpochMilli(lease.getStartTimeMs() + lease.getDurationMs()))
                : Optional.empty();
    }
}
