package io.moorage.mount.budget;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.NullMarked;

/**
 * A mount's share of the daemon's threads, for one kind of work. It always has one thread, so that a volume which is unavailable cannot
 * stop the others. It borrows more up to its limit, and queues the remaining tasks. Thread-safe.
 */
@NullMarked
public final class WorkerShare implements Executor {
    private final Executor threads;
    private final Semaphore shared;
    private final int limit;
    private final Deque<Runnable> queue = new ArrayDeque<>();
    private int running;

    WorkerShare(Executor threads, Semaphore shared, int limit) {
        this.threads = threads;
        this.shared = shared;
        this.limit = limit;
    }

    /** Counts the calling thread as a worker, if there is room. It must then call {@link #leave}. */
    public synchronized boolean tryEnter() {
        if (running > 0 && (running >= limit || !shared.tryAcquire())) {
            return false;
        }
        running++;
        return true;
    }

    /** Passes a worker's place on to the next queued task, or frees it. */
    public synchronized void leave() {
        Runnable next = queue.poll();
        if (next != null) {
            threads.execute(next);
        } else if (--running > 0) {
            shared.release();
        }
    }

    /** Runs a task that calls {@link #leave} itself. */
    public synchronized void enterAndRun(Runnable task) {
        if (tryEnter()) {
            threads.execute(task);
        } else {
            queue.add(task);
        }
    }

    /** Takes back a task of {@link #enterAndRun}. Returns false if it has started. */
    public synchronized boolean withdraw(Runnable task) {
        return queue.remove(task);
    }

    @Override
    public void execute(Runnable task) {
        enterAndRun(() -> {
            try {
                task.run();
            } finally {
                leave();
            }
        });
    }
}
