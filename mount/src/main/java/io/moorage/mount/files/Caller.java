package io.moorage.mount.files;

import io.moorage.mount.remote.ChangeIds.ChangeId;
import io.moorage.mount.remote.Waiter;
import org.jspecify.annotations.NullMarked;

/** A system call on the mount. It stays the same call if the kernel sends it again to the next daemon. */
@NullMarked
public interface Caller extends Waiter {
    /** Unique within the mount. */
    long id();

    /** Whether an earlier daemon may have begun the call. */
    boolean isResent();

    /** Whether the calling process has got a signal. Only the wait for a lock ends at once for that. */
    boolean isSignalled();

    /** The idempotency key of the call's only change. */
    ChangeId changeId();

    /** Notes durably that the bytes of a write are in the spool. */
    void markSpooled();

    /** Stops counting the thread as a worker, because it waits for a lock that another call must release. */
    void leaveWorkers();
}
