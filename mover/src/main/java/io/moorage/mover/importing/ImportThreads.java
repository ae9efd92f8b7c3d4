package io.moorage.mover.importing;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import io.moorage.protocol.DaemonThreads;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The threads that handle the keys of one page. They mostly wait for the source and for commits. Thread-safe. */
@NullMarked
final class ImportThreads implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ImportThreads.class);
    private static final int THREADS = 32;
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

    interface ImportTask {
        void run() throws IOException;
    }

    private final ExecutorService pool = Executors.newFixedThreadPool(THREADS, DaemonThreads.named("import"));

    <T> Future<T> submit(Callable<T> task) {
        return pool.submit(task);
    }

    Future<?> run(ImportTask task) {
        return pool.submit(() -> {
            task.run();
            return true;
        });
    }

    /** Blocks until a task has ended, and throws its exception. */
    static <T> T await(Future<T> task) throws IOException, InterruptedException {
        try {
            return task.get();
        } catch (ExecutionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            Throwables.throwIfUnchecked(cause);
            throw cause instanceof IOException io ? io : new IOException(cause);
        }
    }

    static void awaitAll(List<Future<?>> tasks) throws IOException, InterruptedException {
        for (Future<?> task : tasks) {
            await(task);
        }
    }

    /** Interrupts all tasks. */
    void interrupt() {
        pool.shutdownNow();
    }

    @Override
    public void close() {
        interrupt();
        if (!Uninterruptibles.awaitTerminationUninterruptibly(pool, STOP_TIMEOUT)) {
            LOG.debug(
                    "Some writes of an import are still under way; their preconditions keep them from overtaking later ones");
        }
    }
}
