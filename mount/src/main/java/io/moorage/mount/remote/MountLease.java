package io.moorage.mount.remote;

import io.moorage.mount.linux.Errno;
import io.moorage.mount.remote.ChangeIds.ChangeId;
import io.moorage.mount.state.MountCounters;
import io.moorage.mount.state.MountCounters.Value;
import io.moorage.protocol.errors.Overload;
import io.moorage.protocol.v1.CloseSessionCall;
import io.moorage.protocol.v1.DescribeCall;
import io.moorage.protocol.v1.LogProgress;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.RenewSessionCall;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The session of a mount, and the changes that are sent under it. Thread-safe.
 *
 * <p>The first change opens it. It runs out 90 s after its last renewal. The next renewal revives it, unless another writer has used the
 * directory or a lock meanwhile. Then it is lost with its locks and its unlinked files: changes under it fail with EIO, and later ones open a
 * new session. A mount that excludes others has one session for its whole life.
 */
@NullMarked
public final class MountLease {
    private static final int TTL_MS = 90_000;
    private static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(10);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(3);

    /** If the time of day gains this much on the monotonic clock between two ticks, the machine has slept. */
    private static final Duration MIN_SLEEP = Duration.ofSeconds(2);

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
    private volatile boolean keepsToFirstSession;
    private boolean opening;
    private boolean renewing;
    private long renewedAt;
    /** When the last call that the cluster has counted as a renewal was sent. A new daemon assumes that of its start. */
    private volatile long confirmedAt;

    private long losses;
    private volatile @Nullable Errno refusal;

    private final AtomicLong sleptNanos = new AtomicLong();

    /** The time of day less the monotonic clock, at the last tick. */
    private Duration clockOffset;

    public MountLease(
            MountClient client, MountClock clock, ChangeIds ids, MountCounters counters, Consumer<String> warnings) {
        this.client = client;
        this.clock = clock;
        this.confirmedAt = clock.nanos();
        this.renewedAt = confirmedAt - RENEWAL_INTERVAL.toNanos();
        this.clockOffset = clockOffset(clock);
        this.ids = ids;
        this.counters = counters;
        this.warnings = warnings;
    }

    private static Duration clockOffset(MountClock clock) {
        return Duration.between(Instant.EPOCH, clock.now()).minusNanos(clock.nanos());
    }

    /** Returns a monotonic time that, like the lease, also passes while the machine sleeps. */
    private long nanos() {
        return clock.nanos() + sleptNanos.get();
    }

    /** Sets what runs when a session is lost, before any thread can see its successor. It must not block. */
    public synchronized void onLoss(Runnable fence) {
        onLoss = fence;
    }

    /** Lets reads end a lost session too, so that no program reads on under a lock until the next renewal. */
    public void watchReads() {
        client.onLostSession(this::lose);
    }

    /** Returns the session; 0 if there is none. */
    public long current() {
        return counters.get(Value.SESSION);
    }

    /** Returns how long the session lasts without another renewal; NaN if there is none. */
    public double remainingSeconds() {
        long leftMs = TTL_MS - TimeUnit.NANOSECONDS.toMillis(nanos() - confirmedAt);
        return current() == 0 ? Double.NaN : Math.max(0, leftMs) / 1000.0;
    }

    /** Returns why the cluster has refused the last renewal, as for a lost grant or a deleted volume; null if it has not. */
    public @Nullable Errno refusal() {
        return refusal;
    }

    /** Asks for the state of a session, which needs only the right to read. */
    public static MountResponse describe(MountClient client, Waiter waiter, long session) {
        return client.call(
                waiter, MountRequest.newBuilder().setSession(session).setDescribe(DescribeCall.getDefaultInstance()));
    }

    /** Returns the progress of an exclusive session without changing anything; empty if the session has ended. */
    public Optional<LogProgress> askForProgress(Waiter waiter) {
        long session = current();
        MountResponse response = describe(client, waiter, session);
        if (response.getInfo().getHasLostSession()) {
            lose(session);
        }
        return response.hasProgress() ? Optional.of(response.getProgress()) : Optional.empty();
    }

    /** Returns how many sessions this daemon has lost. */
    public synchronized long losses() {
        return losses;
    }

    /** Sets what gets the progress that the cluster reports when an exclusive session is renewed. */
    public void onProgress(Consumer<LogProgress> listener) {
        onProgress = listener;
    }

    /** Makes {@link #open(Waiter)} fail with EIO instead of opening a session. */
    public void keepToFirstSession() {
        keepsToFirstSession = true;
    }

    /** Returns the session, after opening one if there is none. */
    public long open(Waiter waiter) {
        if (!keepsToFirstSession) {
            return openFirst(waiter);
        }
        long session = current();
        if (session == 0) {
            throw new Errno(Errno.EIO, "the mount has lost its lease");
        }
        return session;
    }

    /** As {@link #open(Waiter)}, but also after {@link #keepToFirstSession}. */
    public long openFirst(Waiter waiter) {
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
            long askedAt = nanos();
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
        long now = nanos();
        Long since = introducedAt.get(id.lane());
        if (since == null || now - since > LANE_MEMORY.toNanos()) {
            try {
                send(waiter, session, renewal().setRequest(ids.toIntroduction(id)), null);
            } catch (RuntimeException | OutOfMemoryError e) {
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
            refusal = null;
            counters.set(Value.SESSION, 0);
        }
    }

    /** Stops using the session, which then expires. */
    public void abandon() {
        lose(current());
    }

    /** Starts a renewal if one is due. */
    public synchronized void tick(Executor threads, Waiter background) {
        Duration offset = clockOffset(clock);
        if (offset.minus(clockOffset).compareTo(MIN_SLEEP) > 0) {
            sleptNanos.addAndGet(offset.minus(clockOffset).toNanos());
        }
        clockOffset = offset;
        long session = current();
        Duration interval = refusal == null ? RENEWAL_INTERVAL : RETRY_INTERVAL;
        if (session == 0 || renewing || nanos() - renewedAt < interval.toNanos()) {
            return;
        }
        // A new attempt gets a new connection, perhaps to another server.
        Waiter attempt = background.atMost(RENEWAL_INTERVAL);
        if (Overload.tryStart(threads, () -> renew(attempt, session))) {
            renewing = true;
            renewedAt = nanos();
        }
    }

    private void renew(Waiter waiter, long session) {
        try {
            long askedAt = nanos();
            MountResponse response = send(waiter, session, renewal(), null);
            confirmedAt = askedAt;
            refusal = null;
            if (response.hasProgress()) {
                onProgress.accept(response.getProgress());
            }
        } catch (Errno e) {
            // The client has reported the reason, and a later tick tries again.
            boolean isRefused = e.number() != Errno.EINTR && e.number() != Errno.EIO;
            if (isRefused) {
                checkForLoss(waiter);
            }
            refusal = isRefused ? e : null;
        } finally {
            synchronized (this) {
                renewing = false;
            }
        }
    }

    private void checkForLoss(Waiter waiter) {
        try {
            var _ = askForProgress(waiter);
        } catch (Errno e) {
            // The mount may not even read.
        }
    }

    /** Ends the session, if there is one. */
    public void close(Waiter waiter) {
        if (current() != 0) {
            change(waiter, current(), MountRequest.newBuilder().setCloseSession(CloseSessionCall.getDefaultInstance()));
        }
    }
}
