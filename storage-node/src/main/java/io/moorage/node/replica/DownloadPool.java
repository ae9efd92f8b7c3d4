package io.moorage.node.replica;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Runs the downloads of extents for all replicas of a node, which take turns. Four run at a time, and one under a heavy load.
 * That leaves room for the requests of clients, and healing still advances under any load. Thread-safe.
 */
@NullMarked
public final class DownloadPool {
    public static final int MAX_DOWNLOADS = 4;

    private static final long PERIOD_NANOS = 1_000_000_000;

    /** One request of a client may count several times: as a command, as a read, and for each extent. */
    private static final int HEAVY_REQUESTS_PER_SECOND = 1000;

    /** The downloads of one replica. */
    interface Queue {
        /** Removes a download that is due. It must not throw. */
        Optional<Runnable> takeDue();
    }

    private final Executor threads;
    private final BooleanSupplier hasRoom;
    private final LongSupplier nanoTime;
    private final LongAdder requests = new LongAdder();

    @GuardedBy("this")
    private final Set<Queue> waiting = new LinkedHashSet<>();

    @GuardedBy("this")
    private int workers;

    @GuardedBy("this")
    private long periodStartNanos;

    @GuardedBy("this")
    private int maxWorkers = MAX_DOWNLOADS;

    /** Starts a download only while {@code hasRoom} says that the disk has room for another extent. */
    public DownloadPool(Executor threads, BooleanSupplier hasRoom, LongSupplier nanoTime) {
        this.threads = threads;
        this.hasRoom = hasRoom;
        this.nanoTime = nanoTime;
        this.periodStartNanos = nanoTime.getAsLong();
    }

    /** Counts requests of clients. */
    public void noteRequests(int count) {
        requests.add(count);
    }

    /** Works on a queue until it has nothing that is due. Does not block. */
    void wake(Queue queue) {
        synchronized (this) {
            waiting.add(queue);
        }
        addWorker();
    }

    private void addWorker() {
        synchronized (this) {
            if (workers >= limit()) {
                return;
            }
            workers++;
        }
        try {
            threads.execute(this::work);
        } catch (RejectedExecutionException | OutOfMemoryError e) {
            // The node is stopping, or no thread can start now. The next wake tries again.
            leave();
        }
    }

    private void work() {
        try {
            while (hasRoom.getAsBoolean() && !Thread.currentThread().isInterrupted()) {
                Optional<Runnable> download = next();
                if (download.isEmpty()) {
                    return;
                }
                addWorker();
                download.get().run();
            }
        } catch (RuntimeException | OutOfMemoryError e) {
            leave();
            throw e;
        }
        leave();
    }

    private synchronized void leave() {
        workers--;
    }

    /** A worker that gets nothing has left, in the same step, so that no {@link #wake} relies on it. */
    private synchronized Optional<Runnable> next() {
        while (workers <= limit() && !waiting.isEmpty()) {
            Queue first = waiting.iterator().next();
            waiting.remove(first);
            Optional<Runnable> download = first.takeDue();
            if (download.isPresent()) {
                waiting.add(first);
                return download;
            }
        }
        workers--;
        return Optional.empty();
    }

    @GuardedBy("this")
    private int limit() {
        long elapsedNanos = nanoTime.getAsLong() - periodStartNanos;
        if (elapsedNanos >= PERIOD_NANOS) {
            double perSecond = requests.sumThenReset() * 1e9 / elapsedNanos;
            maxWorkers = perSecond >= HEAVY_REQUESTS_PER_SECOND ? 1 : MAX_DOWNLOADS;
            periodStartNanos += elapsedNanos;
        }
        return maxWorkers;
    }
}
