package io.moorage.api.http;

import io.moorage.protocol.ProcessSize;
import io.moorage.protocol.SharedLimit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What one request has taken from a limit of memory that all requests share. For one thread. */
@NullMarked
final class HeldMemory {
    private final SharedLimit sharedKib;
    private @Nullable String owner;
    private int kib;

    HeldMemory(SharedLimit sharedKib) {
        this.sharedKib = sharedKib;
    }

    /** Returns a limit of about a sixth of the heap. */
    static SharedLimit newLimit() {
        return new SharedLimit(ProcessSize.heldBytes(Runtime.getRuntime().maxMemory()) / 1024);
    }

    /** Returns false if too much is in use. All of it counts for the client of the first call. */
    boolean growTo(long bytes, String client) {
        int more = (int) ((bytes + 1023) / 1024) - kib;
        if (more > 0) {
            owner = owner == null ? client : owner;
            if (!sharedKib.tryAcquire(owner, more)) {
                return false;
            }
            kib += more;
        }
        return true;
    }

    void release() {
        if (owner != null) {
            sharedKib.release(owner, kib);
        }
    }
}
