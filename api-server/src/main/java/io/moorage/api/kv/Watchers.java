package io.moorage.api.kv;

import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.client.kv.Kv;
import io.moorage.client.kv.Kv.ChangeQuery;
import io.moorage.client.kv.Kv.ChangeSet;
import io.moorage.protocol.memory.SharedLimit;
import java.time.Duration;

/** Limits how many requests wait for changes at once, and lets them end early when the server stops. Thread-safe. */
public final class Watchers {
    /** Longest single call to the cluster. A stopping server waits no longer than this for a watcher. */
    static final Duration STEP = Duration.ofSeconds(2);

    private final SharedLimit permits;
    private volatile boolean stopping;

    /** @param max each watcher occupies one request, and one thread if the JDK's virtual threads are not usable */
    public Watchers(int max) {
        permits = new SharedLimit(max);
    }

    /** Held while a request waits. */
    interface Permit extends AutoCloseable {
        @Override
        void close();
    }

    /** @throws Problem 503 if the maximum is reached */
    Permit acquire(HttpExchange exchange) {
        String user = exchange.share();
        if (!permits.tryAcquire(user, 1)) {
            throw new Problem(503, "slow-down", "too many clients are waiting for changes on this server; retry")
                    .header("Retry-After", "5");
        }
        return () -> permits.release(user, 1);
    }

    /**
     * Returns the next changes, or none when the wait is over.
     *
     * @throws Problem 503 if the maximum of waiting requests is reached
     */
    public ChangeSet await(HttpExchange exchange, Kv kv, ChangeQuery query, Duration wait) {
        if (wait.isZero()) {
            return kv.changes(query, wait);
        }
        try (Permit permit = acquire(exchange)) {
            long end = System.nanoTime() + wait.toNanos();
            ChangeQuery next = query;
            while (true) {
                Duration left = Duration.ofNanos(Math.max(0, end - System.nanoTime()));
                ChangeSet set = kv.changes(next, left.compareTo(STEP) < 0 ? left : STEP);
                if (!set.changes().isEmpty() || left.compareTo(STEP) <= 0 || stopping) {
                    return set;
                }
                next = next.from(set.next());
            }
        }
    }

    boolean isStopping() {
        return stopping;
    }

    /** Ends the requests that wait, within {@link #STEP}. */
    public void stop() {
        stopping = true;
    }
}
