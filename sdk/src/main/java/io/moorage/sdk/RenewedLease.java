package io.moorage.sdk;

import io.moorage.sdk.http.ApiException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * A lease that is renewed three times in its time to live. The server starts that time after a request was sent, so counting from the
 * sending never overrates it. Thread-safe.
 */
@NullMarked
public final class RenewedLease implements AutoCloseable {
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

    private final long id;
    private final Duration ttl;
    private final Runnable renewal;
    private final Runnable revocation;
    private final LongSupplier nanoTime;
    private final CountDownLatch ended = new CountDownLatch(1);
    private final AtomicBoolean isClosed = new AtomicBoolean();
    private volatile long confirmedNanos;

    RenewedLease(
            long id, Duration ttl, long requestedNanos, Runnable renewal, Runnable revocation, LongSupplier nanoTime) {
        this.id = id;
        this.ttl = ttl;
        this.confirmedNanos = requestedNanos;
        this.renewal = renewal;
        this.revocation = revocation;
        this.nanoTime = nanoTime;
    }

    static RenewedLease start(KeysClient keys, Duration ttl) {
        long requestedNanos = System.nanoTime();
        long id = keys.grant(ttl).lease();
        KeysClient once = keys.retryingFor(Duration.ZERO);
        RenewedLease lease = new RenewedLease(
                id,
                ttl,
                requestedNanos,
                () -> once.renew(id, ttl.dividedBy(3)),
                () -> keys.retryingFor(ttl.compareTo(Duration.ofMinutes(1)) < 0 ? ttl : Duration.ofMinutes(1))
                        .revoke(id),
                System::nanoTime);
        Thread thread = new Thread(lease::keepRenewing, "moorage-lease-" + id);
        thread.setDaemon(true);
        thread.start();
        return lease;
    }

    private void keepRenewing() {
        try {
            while (!ended.await(step().toNanos(), TimeUnit.NANOSECONDS)) {
                // Each step renews if that is due.
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Renews the lease if that is due. Returns the time until the next step. */
    Duration step() {
        long now = nanoTime.getAsLong();
        Duration untilDue = ttl.dividedBy(3).minusNanos(now - confirmedNanos);
        if (untilDue.toNanos() > 0) {
            return untilDue;
        }
        try {
            renewal.run();
            confirmedNanos = now;
            return Duration.ZERO;
        } catch (ApiException.Unavailable | ApiException.Denied e) {
            return RETRY_INTERVAL;
        } catch (ApiException e) {
            // The lease is gone, or the client is closed.
            ended.countDown();
            return Duration.ZERO;
        }
    }

    public long id() {
        return id;
    }

    /** Whether the lease has certainly not run out, by this machine's clock. It may become true again when the cluster answers. */
    public boolean isValid() {
        return !hasEnded() && nanoTime.getAsLong() - confirmedNanos < ttl.toNanos();
    }

    /** Whether the lease is closed, or the cluster has said that it is gone. */
    public boolean hasEnded() {
        return ended.getCount() == 0;
    }

    /** Revokes the lease. If that fails, it runs out by itself. */
    @Override
    public void close() {
        ended.countDown();
        if (isClosed.compareAndSet(false, true)) {
            boolean wasInterrupted = Thread.interrupted();
            try {
                revocation.run();
            } catch (ApiException e) {
                // Nothing renews it any more.
            } finally {
                if (wasInterrupted) {
                    Thread.currentThread().interrupt();
                }
            }
        }
    }
}
