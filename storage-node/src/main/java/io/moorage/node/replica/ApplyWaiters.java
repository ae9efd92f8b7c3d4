package io.moorage.node.replica;

import io.moorage.node.rpc.CallException;
import io.moorage.protocol.v1.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Callers that wait until a replica has applied a version, or has changed a volume. {@link #await} blocks; {@link #version} and
 * {@link #change} return futures, of which there are at most {@value #MAX_WAITERS}.
 *
 * <p>Because it knows whether anybody waits, this class also delays the apply thread of a follower ({@link #pause}): entries that
 * are applied one after the other cost less than entries that each wake the thread, whose data has left the processor's caches.
 *
 * <p>Thread-safe. The three monitors are never nested. Futures complete on the apply thread, so dependent work belongs on
 * another one.
 */
public final class ApplyWaiters {
    private static final int MAX_WAITERS = 20_000;

    /** Notified when a log entry is applied, and on close. */
    private final Object progress = new Object();
    /** Guards {@link #present}; notified when a waiter arrives. */
    private final Object arrivals = new Object();

    private int present;
    private final long maxPauseNanos;

    private final TreeMap<Long, Set<CompletableFuture<Void>>> byVersion = new TreeMap<>();
    private final Map<Long, Set<CompletableFuture<Void>>> byVolume = new HashMap<>();
    private volatile int size;
    private volatile boolean closed;

    /** @param maxPause of the apply thread of a follower */
    ApplyWaiters(Duration maxPause) {
        this.maxPauseNanos = maxPause.toNanos();
    }

    /**
     * Blocks until a position is applied.
     *
     * @param position a version or a log index
     * @param applied the applied one
     * @param deadlineNanos by System.nanoTime()
     * @throws CallException UNAVAILABLE if it is not applied by then, or the replica closes
     */
    void await(long position, LongSupplier applied, long deadlineNanos) {
        if (applied.getAsLong() >= position) {
            return;
        }
        enter();
        try {
            synchronized (progress) {
                while (applied.getAsLong() < position) {
                    long left = deadlineNanos - System.nanoTime();
                    if (left <= 0 || closed) {
                        throw notApplied(position, applied.getAsLong());
                    }
                    TimeUnit.NANOSECONDS.timedWait(progress, Math.max(left, 1_000_000));
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw CallException.refused(ErrorCode.ERROR_CODE_UNAVAILABLE, "interrupted");
        } finally {
            leave();
        }
    }

    /** The error for a caller whose version or log index was not applied in time. */
    public static CallException notApplied(long position, long applied) {
        return CallException.refused(
                ErrorCode.ERROR_CODE_UNAVAILABLE,
                "this replica has applied the log up to " + applied + ", and the request needs " + position);
    }

    /**
     * Returns a future that completes when a version is applied, or immediately if it already is.
     *
     * @param applied the applied version; read after the waiter is registered, so that none is missed
     */
    public CompletableFuture<Void> version(long version, LongSupplier applied) {
        CompletableFuture<Void> waiter = new CompletableFuture<>();
        add(byVersion, version, waiter);
        if (applied.getAsLong() >= version) {
            waiter.complete(null);
        }
        return waiter;
    }

    /**
     * Returns a future that completes at the next change of a volume. Read the volume's changes after this call, not before: a
     * change in between would be missed.
     */
    public CompletableFuture<Void> change(long volume) {
        CompletableFuture<Void> waiter = new CompletableFuture<>();
        add(byVolume, volume, waiter);
        return waiter;
    }

    private void add(Map<Long, Set<CompletableFuture<Void>>> waiters, long key, CompletableFuture<Void> waiter) {
        synchronized (this) {
            if (closed) {
                waiter.complete(null);
                return;
            }
            if (size >= MAX_WAITERS) {
                throw CallException.slowDown(size + " calls already wait for changes on this replica", 1000);
            }
            waiters.computeIfAbsent(key, k -> new LinkedHashSet<>()).add(waiter);
            size++;
        }
        enter();
        // Also if the caller times out, and completes the future itself.
        waiter.whenComplete((done, failure) -> remove(waiters, key, waiter));
    }

    private void remove(Map<Long, Set<CompletableFuture<Void>>> waiters, long key, CompletableFuture<Void> waiter) {
        leave();
        synchronized (this) {
            Set<CompletableFuture<Void>> sameKey = waiters.get(key);
            if (sameKey != null && sameKey.remove(waiter)) {
                size--;
                if (sameKey.isEmpty()) {
                    waiters.remove(key);
                }
            }
        }
    }

    /** Wakes the waiters of the versions up to one that was just applied, and of the volumes that changed. */
    void applied(long version, Collection<Long> changedVolumes) {
        wakeBlocked();
        if (size == 0) {
            return;
        }
        List<CompletableFuture<Void>> due = new ArrayList<>();
        synchronized (this) {
            byVersion.headMap(version, true).values().forEach(due::addAll);
            for (long volume : changedVolumes) {
                due.addAll(byVolume.getOrDefault(volume, Set.of()));
            }
        }
        due.forEach(waiter -> waiter.complete(null));
    }

    /** Wakes all waiters, so that they look at a state that was replaced. */
    void wakeAll() {
        wakeBlocked();
        List<CompletableFuture<Void>> due = new ArrayList<>();
        synchronized (this) {
            byVersion.values().forEach(due::addAll);
            byVolume.values().forEach(due::addAll);
        }
        due.forEach(waiter -> waiter.complete(null));
    }

    /** Wakes all waiters; later ones do not wait. */
    void close() {
        synchronized (this) {
            closed = true;
        }
        wakeAll();
    }

    private void wakeBlocked() {
        synchronized (progress) {
            progress.notifyAll();
        }
    }

    void enter() {
        synchronized (arrivals) {
            present++;
            arrivals.notifyAll();
        }
    }

    private void leave() {
        synchronized (arrivals) {
            present--;
        }
    }

    /** Pauses a follower's apply thread, for {@code maxPause} at most; returns early if a caller waits. */
    public void pause() {
        long end = System.nanoTime() + maxPauseNanos;
        synchronized (arrivals) {
            try {
                for (long left = maxPauseNanos; present == 0 && left > 0; left = end - System.nanoTime()) {
                    TimeUnit.NANOSECONDS.timedWait(arrivals, left);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
