package io.moorage.protocol;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A bounded pool that has only as many threads as its tasks need at once. The JDK's pools with a queue start a thread for each task until
 * they are full, and then wake their threads in turn, so that a few tasks a second keep all of them alive.
 *
 * <p>Here a task goes to the thread that became idle last, or else to a new thread, or else to the queue. If that is full, the task is
 * rejected.
 */
@NullMarked
public final class OnDemandPool extends ThreadPoolExecutor {
    private static final Duration IDLE_TIME = Duration.ofSeconds(10);

    /** Makes a pool of daemon threads with this name. */
    public OnDemandPool(String name, int threads, int queuedTasks) {
        this(name, threads, new Tasks(queuedTasks), IDLE_TIME);
    }

    OnDemandPool(String name, int threads, int queuedTasks, Duration idleTime) {
        this(name, threads, new Tasks(queuedTasks), idleTime);
    }

    private OnDemandPool(String name, int threads, Tasks tasks, Duration idleTime) {
        super(1, threads, idleTime.toNanos(), TimeUnit.NANOSECONDS, tasks, DaemonThreads.named(name));
        allowCoreThreadTimeOut(true);
        // The superclass calls this handler if no thread is idle, and it cannot start another.
        setRejectedExecutionHandler((task, pool) -> {
            if (isShutdown() || !tasks.place(task, true) || (isShutdown() && remove(task))) {
                throw new RejectedExecutionException("the pool " + name + (isShutdown() ? " has stopped" : " is full"));
            }
            // The last thread may have ended meanwhile.
            prestartCoreThread();
        });
    }

    private static final class Tasks extends LinkedBlockingQueue<Runnable> {
        private static final long serialVersionUID = 1;

        /** Each idle thread waits for one of these. The monitor guards it, and every addition to the queue. */
        private final transient Deque<CompletableFuture<@Nullable Runnable>> idle = new ArrayDeque<>();

        Tasks(int capacity) {
            super(capacity);
        }

        @Override
        public boolean offer(Runnable task) {
            return place(task, false);
        }

        boolean place(Runnable task, boolean mayQueue) {
            while (true) {
                CompletableFuture<@Nullable Runnable> thread;
                synchronized (idle) {
                    thread = idle.poll();
                    if (thread == null) {
                        return mayQueue && super.offer(task);
                    }
                }
                if (thread.complete(task)) {
                    return true;
                }
            }
        }

        @Override
        public @Nullable Runnable poll(long timeout, TimeUnit unit) throws InterruptedException {
            CompletableFuture<@Nullable Runnable> next = new CompletableFuture<>();
            synchronized (idle) {
                Runnable queued = poll();
                if (queued != null) {
                    return queued;
                }
                idle.push(next);
            }
            try {
                return next.get(timeout, unit);
            } catch (TimeoutException | ExecutionException e) {
                return stopWaiting(next);
            } catch (InterruptedException e) {
                Runnable task = stopWaiting(next);
                if (task == null) {
                    throw e;
                }
                return task;
            }
        }

        /** Returns the task that has arrived at the last moment, if any. */
        private @Nullable Runnable stopWaiting(CompletableFuture<@Nullable Runnable> next) {
            synchronized (idle) {
                idle.removeLastOccurrence(next);
            }
            next.complete(null);
            return next.join();
        }
    }
}
