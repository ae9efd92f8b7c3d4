package io.moorage.operator.backup;

import com.google.common.util.concurrent.Futures;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.Reasons;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Copies volumes to and from repositories in the background, two at a time; others wait. A backup or restore resumes when the operator
 * restarts: it skips the data that is already copied. The maintenance of repositories has two threads of its own, because
 * it would extend object locks too late behind copies that take a day each. Thread-safe.
 */
public final class CopyTasks implements AutoCloseable {
    private static final int THREADS = 2;
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);
    /** Most incremental copies end within seconds, and the command line waits for them. */
    private static final Duration QUICK_POLL_INTERVAL = Duration.ofMillis(250);

    private static final Duration QUICK_POLL_PERIOD = Duration.ofSeconds(10);

    private final ExecutorService executor = Executors.newFixedThreadPool(THREADS, DaemonThreads.named("copies"));
    private final ExecutorService maintenance =
            Executors.newFixedThreadPool(THREADS, DaemonThreads.named("repositories"));
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("copy-pins"));
    /** By the UID of the resource that asks for it. */
    private final Map<String, CopyTask> tasks = new ConcurrentHashMap<>();

    /** The work of one copy. */
    interface Copy {
        /** @param onProgress takes a clause that says how far the copy is */
        void run(Consumer<String> onProgress) throws Exception;
    }

    /** A copy that runs, waits or has ended. */
    static final class CopyTask {
        private volatile String progress = "is queued; " + THREADS + " copies run at a time";
        private volatile Future<?> future;
        private final long createdNanos = System.nanoTime();

        boolean isDone() {
            return future.isDone();
        }

        /** Returns why a copy that is done has failed; empty only if it ran to its end. */
        Optional<Throwable> failure() {
            try {
                Futures.getDone(future);
                return Optional.empty();
            } catch (ExecutionException e) {
                return Optional.of(e.getCause());
            }
        }

        Duration age() {
            return Duration.ofNanos(System.nanoTime() - createdNanos);
        }

        /** Returns when to look at this copy again. */
        Duration pollInterval() {
            return age().compareTo(QUICK_POLL_PERIOD) < 0 ? QUICK_POLL_INTERVAL : POLL_INTERVAL;
        }

        String progress() {
            return progress;
        }
    }

    static String explain(Throwable failure) {
        return Reasons.of(failure);
    }

    Optional<CopyTask> find(String uid) {
        return Optional.ofNullable(tasks.get(uid));
    }

    CopyTask start(String uid, Copy copy) {
        return start(executor, uid, copy);
    }

    /** Starts work on a repository that does not wait for copies. */
    void startMaintenance(String uid, Copy work) {
        start(maintenance, uid, work);
    }

    private CopyTask start(ExecutorService threads, String uid, Copy copy) {
        CopyTask task = new CopyTask();
        task.future = threads.submit(() -> {
            task.progress = "has begun";
            copy.run(progress -> task.progress = progress);
            return null;
        });
        tasks.put(uid, task);
        return task;
    }

    /** Forgets a copy, and interrupts it if it runs. */
    void end(String uid) {
        CopyTask task = tasks.remove(uid);
        if (task != null) {
            task.future.cancel(true);
        }
    }

    /** Repeats an action until the result is closed. */
    AutoCloseable repeat(Duration interval, Runnable action) {
        Future<?> repeated =
                timer.scheduleWithFixedDelay(action, interval.toMillis(), interval.toMillis(), TimeUnit.MILLISECONDS);
        return () -> repeated.cancel(false);
    }

    @Override
    public void close() {
        executor.shutdownNow();
        maintenance.shutdownNow();
        timer.shutdownNow();
    }
}
