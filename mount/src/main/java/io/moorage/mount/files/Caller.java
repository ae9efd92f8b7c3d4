package io.moorage.mount.files;

import io.moorage.mount.remote.ChangeIds.ChangeId;
import io.moorage.mount.remote.Waiter;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** A system call on the mount. It stays the same call if the kernel sends it again to the next daemon. */
@NullMarked
public interface Caller extends Waiter {
    /** Unique within the mount. */
    long id();

    /** The id of the calling thread; 0 if it is not in the namespace of the process that has mounted. */
    int pid();

    /** Whether an earlier daemon may have begun the call. */
    boolean isResent();

    /** Whether the calling process has got a signal. Only the wait for a lock ends at once for that. */
    boolean isSignalled();

    /** Returns the idempotency key of the call's only change. Unless an earlier daemon has stored one, it takes and stores a new one. */
    ChangeId changeId(Supplier<ChangeId> newId);

    /** Notes for the next daemon that a step cannot be repeated: a write is in the spool, or a truncation has taken a failed write. */
    void mark();

    boolean isMarked();

    /** Stops counting the thread as a worker, because it waits for a lock that another call must release. */
    void leaveWorkers();
}
