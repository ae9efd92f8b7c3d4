package io.moorage.backup;

import com.google.common.base.Throwables;
import io.moorage.protocol.DaemonThreads;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Threads that copy contents while the caller goes through the keys. Short files are limited by round trips, so several are copied at
 * once. Only two long ones are, because each needs up to 32 MiB. After one task has failed, the remaining ones fail without running.
 */
final class Workers implements AutoCloseable {
    private static final int MAX_AHEAD = 1000;
    private static final int LONG_BYTES = 256 << 10;

    private final ExecutorService shortCopies;
    private final ExecutorService longCopies = Executors.newFixedThreadPool(2, DaemonThreads.named("backup-long"));
    private final Semaphore ahead = new Semaphore(MAX_AHEAD);
    private final AtomicReference<Exception> failure = new AtomicReference<>();

    /** @param threads for short files */
    Workers(int threads) {
        shortCopies = Executors.newFixedThreadPool(threads, DaemonThreads.named("backup-short"));
    }

    /** Queues a task that copies so many bytes. Blocks while 1000 tasks are unfinished. */
    <T> CompletableFuture<T> submit(long bytes, Callable<T> task) throws InterruptedException {
        ahead.acquire();
        return CompletableFuture.supplyAsync(() -> run(task), bytes < LONG_BYTES ? shortCopies : longCopies)
                .whenComplete((value, thrown) -> ahead.release());
    }

    private <T> T run(Callable<T> task) {
        if (failure.get() == null) {
            try {
                return task.call();
            } catch (Exception e) {
                failure.compareAndSet(null, e);
            }
        }
        throw new CompletionException(failure.get());
    }

    /** Blocks until a task has ended, and throws its exception. Can be interrupted, so that a deadline ends a backup. */
    static <T> T await(CompletableFuture<T> result) throws IOException {
        try {
            return result.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the copy was interrupted");
        } catch (ExecutionException e) {
            Throwables.throwIfUnchecked(e.getCause());
            throw e.getCause() instanceof IOException io ? io : new IOException(e.getCause());
        }
    }

    /** Interrupts all tasks. */
    @Override
    public void close() {
        shortCopies.shutdownNow();
        longCopies.shutdownNow();
    }
}
