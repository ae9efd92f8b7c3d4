package io.moorage.node.store.leases;

import io.moorage.node.store.state.CommandContext;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.v1.Lease;
import org.jspecify.annotations.NullMarked;

/** What leases need of the log entry that is being applied. */
@NullMarked
public interface LeaseContext extends CommandContext {
    Leases leases();

    Locks locks();

    Exclusions exclusions();

    DormantSessions dormant();

    /** Releases the locks of a session that ends. */
    interface Locks {
        void releaseAll(VolumeState volume, Lease session);
    }
}
