package io.moorage.sdk;

import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.LeaseInfo;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * A lease that is renewed three times in its time to live. The server starts that time after a request was sent, so counting from the
 * sending never overrates it. A failed renewal is retried until the cluster says that the lease is gone. Thread-safe.
 */
@NullMarked
public final class RenewedLease implements AutoCloseable {
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);
    private static final Duration MIN_STEP = Duration.ofSeconds(1);
    private static final Duration MAX_STEP = Duration.ofSeconds(5);
    private static final Duration MAX_SILENCE = Duration.ofSeconds(10);
    private static final Duration MAX_REVOCATION = Duration.ofMinutes(1);
    private static final Duration INTERRUPTED_REVOCATION = Duration.ofSeconds(1);

    /** A lease leaves RENEWED once, for good. */
    private enum State {
        RENEWED,
        /** The cluster may still have it, but nothing renews it. */
        GIVEN_UP,
        /** The cluster has said that the lease or its purpose is gone, so there is nothing to revoke. */
        GONE,
        CLOSED
    }

    private final LeaseInfo granted;
    private final Duration ttl;
    private final Runnable renewal;
    private final Runnable revocation;
    private final LongSupplier nanoTime;
    private final AtomicReference<State> state = new AtomicReference<>(State.RENEWED);
    private final CountDownLatch ended = new CountDownLatch(1);
    private final AtomicBoolean isClosed = new AtomicBoolean();
    private volatile BooleanSupplier isWanted = () -> true;
    private volatile long confirmedNanos;

    RenewedLease(LeaseInfo granted, long requestedNanos, Runnable renewal, Runnable revocation, LongSupplier nanoTime) {
        this.granted = granted;
        this.ttl = Duration.ofMillis(granted.ttlMs());
        this.confirmedNanos = requestedNanos;
        this.renewal = renewal;
        this.revocation = revocation;
        this.nanoTime = nanoTime;
    }

    /** @param granting the same keys, with the time limit of the grant */
    static RenewedLease start(KeysClient keys, KeysClient granting, Duration ttl) {
        long requestedNanos = System.nanoTime();
        LeaseInfo granted = granting.grant(ttl);
        long id = granted.lease();
        KeysClient once = attempting(keys, ttl);
        RenewedLease lease = new RenewedLease(
                granted,
                requestedNanos,
                () -> once.renew(id),
                () -> keys.cleanUpLease(
                        id, Durations.min(ttl, keys.isClosed() ? INTERRUPTED_REVOCATION : MAX_REVOCATION)),
                System::nanoTime);
        // A slow grant has used up the time, and is renewed at once.
        lease.step();
        lease.startThread("renewal", () -> lease.keepRenewing(keys));
        return lease;
    }

    /** Returns a client whose calls leave time for another attempt before a lease runs out. */
    static KeysClient attempting(KeysClient keys, Duration ttl) {
        return keys.retryingFor(Duration.ZERO).within(Durations.min(ttl.dividedBy(3), MAX_SILENCE));
    }

    private Thread startThread(String purpose, Runnable work) {
        Thread thread = new Thread(work, "moorage-lease-" + id() + "-" + purpose);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    private void keepRenewing(KeysClient keys) {
        try {
            while (!keys.isClosed() && !hasEnded() && !awaitEnd(step().toNanos())) {
                // Each step renews if that is due.
            }
        } finally {
            end(State.GIVEN_UP);
        }
    }

    /** Only for the threads of this lease, which an interrupt ends. */
    private boolean awaitEnd(long nanos) {
        try {
            return ended.await(nanos, TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return true;
        }
    }

    private void end(State how) {
        state.compareAndSet(State.RENEWED, how);
        ended.countDown();
    }

    /** Ends the lease when a condition is false. It is asked before each renewal, and every 1 to 5 s. If it throws, the renewal has failed. */
    void renewWhile(BooleanSupplier condition) {
        isWanted = condition;
    }

    /** Renews the lease if that is due. Returns the time until the next step. */
    Duration step() {
        try {
            if (!isWanted.getAsBoolean()) {
                end(State.GONE);
                return Duration.ZERO;
            }
            long now = nanoTime.getAsLong();
            if (now - confirmedNanos >= ttl.toNanos() / 3) {
                renewal.run();
                confirmedNanos = now;
            }
            Duration untilDue = ttl.dividedBy(3).minusNanos(nanoTime.getAsLong() - confirmedNanos);
            return Durations.min(
                    Durations.clamp(ttl.dividedBy(10), MIN_STEP, MAX_STEP),
                    Durations.clamp(untilDue, Duration.ZERO, ttl));
        } catch (ApiException.NotFound e) {
            // One request may have reached another cluster. While the volume is missing, nobody else can take a lock in
            // it.
            if (e.code().equals("not-found") || !isValid()) {
                end(State.GONE);
            }
            return RETRY_INTERVAL;
        } catch (RuntimeException e) {
            return RETRY_INTERVAL;
        }
    }

    public long id() {
        return granted.lease();
    }

    OptionalLong epoch() {
        Long epoch = granted.epoch();
        return epoch == null ? OptionalLong.empty() : OptionalLong.of(epoch);
    }

    /**
     * Whether the lease has certainly not run out, by this machine's clock. Without {@link #onLoss} it may become true again when the
     * cluster answers.
     */
    public boolean isValid() {
        return !hasEnded() && nanoTime.getAsLong() - confirmedNanos < ttl.toNanos();
    }

    /** Whether the lease is closed or lost for good. */
    public boolean hasEnded() {
        return state.get() != State.RENEWED;
    }

    /**
     * Runs an action once, on a thread of its own, if the lease is lost before it is closed. That is when the cluster says that it is gone,
     * when the client is closed, or when nine tenths of its time have passed without a renewal. The lease has ended then, and is not
     * renewed again.
     */
    public void onLoss(Runnable action) {
        startThread("loss", () -> {
            long leftNanos;
            do {
                leftNanos = ttl.toNanos() / 10 * 9 - (nanoTime.getAsLong() - confirmedNanos);
            } while (leftNanos > 0 && !awaitEnd(leftNanos));
            end(State.GIVEN_UP);
            if (state.get() != State.CLOSED) {
                action.run();
            }
        });
    }

    /** Revokes the lease. It waits for that up to the time to live, at most 1 min, and 1 s if interrupted or if the client is closed. If it fails, the lease runs out. */
    @Override
    public void close() {
        close(MAX_REVOCATION);
    }

    /** The revocation continues after the wait. */
    void close(Duration wait) {
        end(State.CLOSED);
        if (!isClosed.compareAndSet(false, true) || state.get() == State.GONE) {
            return;
        }
        Thread revoking = startThread("revocation", this::revoke);
        boolean wasInterrupted = Thread.interrupted();
        try {
            revoking.join((wasInterrupted ? INTERRUPTED_REVOCATION : Durations.min(ttl, wait)).toMillis());
        } catch (InterruptedException e) {
            wasInterrupted = true;
        }
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void revoke() {
        try {
            revocation.run();
        } catch (ApiException e) {
            // Nothing renews it any more.
        }
    }
}
