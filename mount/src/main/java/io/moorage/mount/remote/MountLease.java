package io.moorage.mount.remote;

import io.moorage.mount.linux.Errno;
import io.moorage.mount.remote.ChangeIds.ChangeId;
import io.moorage.mount.state.MountCounters;
import io.moorage.mount.state.MountCounters.Value;
import io.moorage.protocol.v1.CloseSessionCall;
import io.moorage.protocol.v1.LogProgress;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.RenewSessionCall;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The session of a mount, and the changes that are sent under it. Thread-safe.
 *
 * <p>The first change opens it. It ends in the cluster 90 s after its last renewal, which frees its locks and its unlinked files. Changes
 * under it then fail with EIO, and later ones open a new session. An exclusive mount has one session for its whole life.
 */
@NullMarked
public final class MountLease {
    private static final int TTL_MS = 90_000;
    private static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(10);

    /** A group forgets its least recent clients. It is taken to remember a lane for this long after its introduction. */
    private static final Duration LANE_MEMORY = Duration.ofMinutes(1);

    private final Map<Integer, Long> introducedAt = new ConcurrentHashMap<>();
    private final MountClient client;
    private final MountClock clock;
    private final ChangeIds ids;
    private final MountCounters counters;
    private final Consumer<String> warnings;
    private Runnable onLoss = () -> {};
    private volatile Consumer<LogProgress> onProgress = progress -> {};
    private boolean opening;
    private boolean renewing;
    private long renewedAt;
    /** When the last call that the cluster has counted as a renewal was sent. A new daemon assumes that of its start. */
    private volatile long confirmedAt;

    private long losses;

    public MountLease(
            MountClient client, MountClock clock, ChangeIds ids, MountCounters counters, Consumer<String> warnings) {
        this.client = client;
        this.clock = clock;
        this.confirmedAt = clock.nanos();
        this.renewedAt = confirmedAt - RENEWAL_INTERVAL.toNanos();
        this.ids = ids;
        this.counters = counters;
        this.warnings = warnings;
    }

    /** Sets what runs when a session is lost, before any thread can see its successor. It must not block. */
    public synchronized void onLoss(Runnable fence) {
        onLoss = fence;
    }

    /** Returns the session; 0 if there is none. */
    public long current() {
        return counters.get(Value.SESSION);
    }

    /** Returns how long the session lasts without another renewal; NaN if there is none. */
    public double remainingSeconds() {
        long leftMs = TTL_MS - TimeUnit.NANOSECONDS.toMillis(clock.nanos() - confirmedAt);
        return current() == 0 ? Double.NaN : Math.max(0, leftMs) / 1000.0;
    }

    /** Returns how many sessions this daemon has lost. */
    public synchronized long losses() {
        return losses;
    }

    /** Sets what gets the progress that the cluster reports when an exclusive session is renewed. */
    public void onProgress(Consumer<LogProgress> listener) {
        onProgress = listener;
    }

    /** Returns the session, after opening one if there is none. */
    public long open(Waiter waiter) {
        return open(waiter, request -> request.getOpenSessionBuilder().setTtlMs(TTL_MS));
    }

    /** As {@link #open(Waiter)}, for an exclusive mount. Fails with EBUSY. */
    public long openExclusive(Waiter waiter, String holderName) {
        return open(
                waiter,
                request -> request.getOpenExclusiveBuilder().setTtlMs(TTL_MS).setHolderName(holderName));
    }

    private long open(Waiter waiter, Consumer<MountRequest.Builder> call) {
        synchronized (this) {
            waiter.waitsFor("the mount's lease");
            waiter.await(this, () -> !opening);
            if (current() != 0) {
                return current();
            }
            opening = true;
        }
        ChangeId id = ids.take();
        try {
            MountRequest.Builder request = MountRequest.newBuilder().setRequest(ids.toIntroduction(id));
            call.accept(request);
            long askedAt = clock.nanos();
            long session = client.call(waiter, request).getInfo().getSession();
            confirmedAt = askedAt;
            introducedAt.put(id.lane(), askedAt);
            counters.set(Value.SESSION, session);
            return session;
        } finally {
            ids.release(id);
            synchronized (this) {
                opening = false;
                notifyAll();
            }
        }
    }

    /** Returns a new idempotency key whose lane the group knows, so that this daemon or the next may repeat a change under it. */
    public ChangeId takeId(Waiter waiter, long session) {
        ChangeId id = ids.take();
        long now = clock.nanos();
        Long since = introducedAt.get(id.lane());
        if (since == null || now - since > LANE_MEMORY.toNanos()) {
            try {
                send(waiter, session, renewal().setRequest(ids.toIntroduction(id)), null);
            } catch (RuntimeException e) {
                ids.release(id);
                throw e;
            }
            introducedAt.put(id.lane(), now);
        }
        return id;
    }

    /** Sends a change under a session and an idempotency key. */
    public MountResponse change(
            Waiter waiter,
            long session,
            ChangeId id,
            MountRequest.Builder request,
            MountClient.@Nullable Payload payload) {
        return send(waiter, session, request.setRequest(ids.toRequestId(id)), payload);
    }

    private static MountRequest.Builder renewal() {
        return MountRequest.newBuilder().setRenewSession(RenewSessionCall.getDefaultInstance());
    }

    /** Sends a change that a later daemon may repeat without harm. */
    public MountResponse change(Waiter waiter, long session, MountRequest.Builder request) {
        ChangeId id = takeId(waiter, session);
        try {
            return change(waiter, session, id, request, null);
        } finally {
            ids.release(id);
        }
    }

    /** Sends a call that needs no idempotency key. */
    public MountResponse send(
            Waiter waiter, long session, MountRequest.Builder request, MountClient.@Nullable Payload payload) {
        MountResponse response = client.exchange(waiter, request.setSession(session), payload, (answer, body) -> {});
        if (response.getError() == MountError.MOUNT_ERROR_SESSION_LOST) {
            lose(session);
        }
        return RemoteErrors.check(response, warnings);
    }

    private synchronized void lose(long session) {
        if (current() == session) {
            onLoss.run();
            losses++;
            counters.set(Value.SESSION, 0);
        }
    }

    /** Stops using the session, which then expires. */
    public void abandon() {
        lose(current());
    }

    /** Starts a renewal if one is due. */
    public synchronized void tick(Executor threads, Waiter background) {
        long session = current();
        if (session == 0 || renewing || clock.nanos() - renewedAt < RENEWAL_INTERVAL.toNanos()) {
            return;
        }
        renewing = true;
        renewedAt = clock.nanos();
        // A new attempt gets a new connection, perhaps to another server.
        Waiter attempt = background.atMost(RENEWAL_INTERVAL);
        threads.execute(() -> renew(attempt, session));
    }

    private void renew(Waiter waiter, long session) {
        try {
            long askedAt = clock.nanos();
            MountResponse response = send(waiter, session, renewal(), null);
            confirmedAt = askedAt;
            if (response.hasProgress()) {
                onProgress.accept(response.getProgress());
            }
        } catch (Errno e) {
            // The client has reported the reason, and the next tick tries again.
        } finally {
            synchronized (this) {
                renewing = false;
            }
        }
    }

    /** Ends the session, if there is one. */
    public void close(Waiter waiter) {
        if (current() != 0) {
            change(waiter, current(), MountRequest.newBuilder().setCloseSession(CloseSessionCall.getDefaultInstance()));
        }
    }
}
