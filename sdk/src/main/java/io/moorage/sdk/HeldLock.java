package io.moorage.sdk;

import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.KeyComparison;
import io.moorage.sdk.model.KeyEntry;
import io.moorage.sdk.model.WithValue;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * A lock, or the lead in an election. Each contender writes the key NAME/LEASE with its lease, and the oldest such key holds the lock.
 * Thread-safe.
 *
 * <p>A holder that is paused for longer than its lease does not notice that it has lost the lock. One whose key is deleted notices it
 * only at its next look, every 1 to 5 s. So a write that the lock protects must carry the {@link #token}, or the {@link #condition} if it
 * goes to the same volume.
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
        Supplier<Duration> left = () -> Durations.left(wait, System.nanoTime() - startedNanos);
        Supplier<KeysClient> inTime =
                () -> keys.withConsistency("strong").within(left.get().plus(Durations.GRACE));
        do {
            RenewedLease lease = RenewedLease.start(keys, inTime.get(), ttl);
            boolean isHeld = false;
            try {
                String key = name + "/" + Long.toHexString(lease.id());
                Long token =
                        inTime.get().put(key, WithValue.utf8(value), lease.id()).version();
                HeldLock lock = new HeldLock(lease, key, Objects.requireNonNull(token));
                isHeld = lock.awaitTurn(inTime, name, left);
                if (isHeld) {
                    KeysClient once = RenewedLease.attempting(keys.withConsistency("strong"), ttl);
                    lease.renewWhile(() -> once.list(key, true, 1).limit(1).anyMatch(lock::isOwn));
                    return Optional.of(lock);
                }
            } catch (ApiException.NotFound e) {
                if (!e.code().equals("not-found")) {
                    throw e;
                }
            } finally {
                if (!isHeld) {
                    lease.close(Durations.GRACE);
                }
            }
        } while (!left.get().isZero());
        return Optional.empty();
    }

    /** Lists the queue. Other keys below the name, such as those of the lock NAME/42, are not in it. */
    static Stream<KeyEntry> contenders(KeysClient keys, String name, boolean keysOnly) {
        String prefix = name + "/";
        return keys.list(prefix, keysOnly, 1000).filter(entry -> {
            Long lease = entry.lease();
            // Clients of the REST API may write the id as the API does, in decimal.
            return lease != null
                    && (entry.key().equals(prefix + Long.toHexString(lease))
                            || entry.key().equals(prefix + lease));
        });
    }

    private boolean isOwn(KeyEntry entry) {
        return entry.key().equals(key) && entry.version() == token;
    }

    private boolean awaitTurn(Supplier<KeysClient> keys, String name, Supplier<Duration> left) {
        String position = Long.toString(token);
        while (true) {
            List<KeyEntry> queue = contenders(keys.get(), name, true).toList();
            if (queue.stream().noneMatch(this::isOwn) || lease.hasEnded()) {
                return false;
            }
            if (queue.stream().allMatch(entry -> entry.version() >= token) && lease.isValid()) {
                return true;
            }
            Duration time = Durations.min(left.get(), MAX_WAIT);
            if (time.isZero()) {
                return false;
            }
            try {
                position = keys.get().changes(name + "/", position, time).next();
            } catch (ApiException.Compacted e) {
                LockSupport.parkNanos(time.toNanos());
            }
        }
    }

    /** Returns the fencing token, which grows from holder to holder within an {@link #epoch}. */
    public long token() {
        return token;
    }

    /**
     * Returns when the volume was created, in ms since 1970. A new volume of the same name
     * may start with lower tokens, so a resource that outlives the volume compares epochs first.
     */
    public OptionalLong epoch() {
        return lease.epoch();
    }

    /** Returns a comparison that holds only while this lock is held. */
    public KeyComparison condition() {
        return KeyComparison.hasVersion(key, token);
    }

    /** Whether the lease has certainly not run out, and the key was there at the last look. Stop the protected work when this becomes false. */
    public boolean isHeld() {
        return lease.isValid();
    }

    /** Runs an action once if the lock is lost before it is closed: if its key is deleted, or as {@link RenewedLease#onLoss} says. */
    public void onLoss(Runnable action) {
        lease.onLoss(action);
    }

    /** Releases the lock, as {@link RenewedLease#close} does. */
    @Override
    public void close() {
        lease.close();
    }
}
