package io.moorage.client.replication;

import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.SiteCheckpoint;
import io.moorage.protocol.v1.WriteLease;
import java.time.Instant;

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

    /** Lets a primary write without a lease. This breaks the invariant until the next commit, so only an administrator may ask for it. */
    public static ReplicationState abandon(ReplicationState own) {
        ReplicationState.Builder next = own.toBuilder().clearLease();
        if (own.hasPending()) {
            next.getPendingBuilder().clearLease();
        }
        return next.build();
    }

    /** Returns the end of a lease by the primary's clock. */
    public static Instant end(WriteLease lease) {
        return Instant.ofEpochMilli(lease.getStartTimeMs() + lease.getDurationMs());
    }
}
