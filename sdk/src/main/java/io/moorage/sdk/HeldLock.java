package io.moorage.sdk;

import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.KeyComparison;
import io.moorage.sdk.model.KeyEntry;
import io.moorage.sdk.model.WithValue;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * A lock, or the lead in an election. Each contender writes the key NAME/LEASE, and the oldest key holds the lock. Thread-safe.
 *
 * <p>A holder that is paused for longer than its lease does not notice that it has lost the lock. So a write that the lock protects must
 * carry the {@link #token}, or the {@link #condition} if it goes to the same volume.
 */
@NullMarked
public final class HeldLock implements AutoCloseable {
    /** A contender looks at the queue at least this often, also if the volume retains no changes. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(1);

    private final RenewedLease lease;
    private final String key;
    private final long token;

    private HeldLock(RenewedLease lease, String key, long token) {
        this.lease = lease;
        this.key = key;
        this.token = token;
    }

    /** A contender whose lease runs out while it waits joins the queue again. */
    static Optional<HeldLock> acquire(KeysClient keys, String name, String value, Duration ttl, Duration wait) {
        long startedNanos = System.nanoTime();
        Supplier<Duration> left = () -> wait.minusNanos(System.nanoTime() - startedNanos);
        do {
            RenewedLease lease = keys.lease(ttl);
            boolean isHeld = false;
            try {
                String key = name + "/" + Long.toHexString(lease.id());
                Long token = keys.put(key, WithValue.utf8(value), lease.id()).version();
                HeldLock lock = new HeldLock(lease, key, Objects.requireNonNull(token));
                isHeld = lock.awaitTurn(keys, name + "/", left);
                if (isHeld) {
                    return Optional.of(lock);
                }
            } catch (ApiException.NotFound e) {
                if (!e.code().equals("not-found")) {
                    throw e;
                }
            } finally {
                if (!isHeld) {
                    lease.close();
                }
            }
        } while (left.get().toMillis() > 0);
        return Optional.empty();
    }

    private boolean awaitTurn(KeysClient keys, String prefix, Supplier<Duration> left) {
        ChangeWatch watch = null;
        while (true) {
            List<Long> queue = keys.withConsistency("strong")
                    .list(prefix, true, 1000)
                    .map(KeyEntry::version)
                    .toList();
            if (!queue.contains(token) || lease.hasEnded()) {
                return false;
            }
            if (Collections.min(queue) == token && lease.isValid()) {
                return true;
            }
            Duration time = left.get();
            if (time.toMillis() <= 0) {
                return false;
            }
            time = time.compareTo(MAX_WAIT) < 0 ? time : MAX_WAIT;
            try {
                watch = watch == null ? keys.watch(prefix, Long.toString(token)) : watch;
                watch.poll(time);
            } catch (ApiException.Compacted e) {
                watch = null;
                LockSupport.parkNanos(time.toNanos());
            }
        }
    }

    /** Returns the fencing token, which grows from holder to holder. */
    public long token() {
        return token;
    }

    /** Returns a comparison that holds only while this lock is held. */
    public KeyComparison condition() {
        return KeyComparison.hasVersion(key, token);
    }

    /** Whether the lease has certainly not run out. Stop the protected work when this becomes false. */
    public boolean isHeld() {
        return lease.isValid();
    }

    /** Releases the lock. */
    @Override
    public void close() {
        lease.close();
    }
}
