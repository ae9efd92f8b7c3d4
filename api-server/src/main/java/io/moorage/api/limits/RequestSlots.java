package io.moorage.api.limits;

import io.moorage.protocol.SharedLimit;
import org.jspecify.annotations.NullMarked;

/**
 * Bounds the requests that run at once by a {@link SharedLimit}, so that no client can lock out the others.
 *
 * <p>The client is known only after authentication, which needs a slot too. Hence a request first {@link #enter}s, and then
 * {@link #claim}s its slot for a client. Thread-safe.
 */
@NullMarked
public final class RequestSlots {
    private final int limit;
    private final SharedLimit claimed;
    private int entered;

    public RequestSlots(int limit) {
        this.limit = limit;
        this.claimed = new SharedLimit(limit);
    }

    /** Admits a request of an unknown client. If it returns true, the caller must {@link #leave}. */
    public synchronized boolean enter() {
        if (entered == SharedLimit.withReserve(limit)) {
            return false;
        }
        entered++;
        return true;
    }

    public synchronized void leave() {
        entered--;
    }

    /** Decides whether a request that has entered may stay. If it returns true, the caller must {@link #release} the slot. */
    public boolean claim(String client) {
        return claimed.tryAcquire(client, 1);
    }

    public void release(String client) {
        claimed.release(client, 1);
    }

    /** Ordinary slots that are free. */
    public synchronized int free() {
        return Math.max(0, limit - entered);
    }
}
