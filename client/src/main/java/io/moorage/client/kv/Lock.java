package io.moorage.client.kv;

import com.google.protobuf.ByteString;
import io.moorage.protocol.v1.Compare;
import java.time.Duration;
import java.util.Optional;

/**
 * A distributed lock. Waiting processes get it in the order in which they came. If the holder dies, the lock is
 * released when its lease expires; time in which the group had no leader does not count.
 *
 * <p>A holder that was paused, for example by its garbage collector, may act after it lost the lock. Whatever it acts
 * on must therefore compare the {@link Held#token fencing token} and refuse older ones. For transactions in the same
 * volume, {@link Held#condition} does that.
 */
public final class Lock {
    private final LockQueue queue;
    private final Duration ttl;

    Lock(Kv kv, LeaseRenewer leases, String name, Duration ttl) {
        this.queue = new LockQueue(kv, leases, name);
        this.ttl = ttl;
    }

    /** A lock that this process holds; close it to release the lock. Thread-safe. */
    public static final class Held implements AutoCloseable {
        private final String key;
        private final LeaseRenewer.RenewedLease lease;
        private final long token;

        Held(String key, LeaseRenewer.RenewedLease lease, long token) {
            this.key = key;
            this.lease = lease;
            this.token = token;
        }

        /** The fencing token; increases with each holder. */
        public long token() {
            return token;
        }

        /** A condition for transactions in the same volume that is true only while the lock is held. */
        public Compare condition() {
            return KvOperations.ifVersion(key, token);
        }

        /** Whether the lease has certainly not run out, and the key was there at its last renewal. */
        public boolean isHeld() {
            return lease.isLive();
        }

        @Override
        public void close() {
            lease.close();
        }
    }

    /**
     * Acquires the lock.
     *
     * @param wait how long to wait for other holders; zero = only if the lock is free
     * @return empty if the lock was not free within the wait
     */
    public Optional<Held> tryLock(Duration wait) {
        return queue.enter(ttl, ByteString.EMPTY, wait);
    }
}
