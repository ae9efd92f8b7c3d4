package io.moorage.backup;

import com.google.common.base.Throwables;
import com.google.common.collect.Iterables;
import com.google.common.util.concurrent.Uninterruptibles;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.memory.ProcessSize;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.ToLongFunction;

/**
 * Threads that copy contents while the caller goes through the keys. Small files are copied in batches. Short files are limited by round
 * trips, so several are copied at once. Only two long ones are, because each needs up to 32 MiB. After one task has failed, the
 * remaining ones fail without running.
 */
final class Workers implements AutoCloseable {
    private static final int MAX_AHEAD = 1000;
    private static final int LONG_BYTES = 256 << 10;
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

    private static final int MIN_SHORT_THREADS = 2;
    private static final int SHORT_THREADS = 16;
    private static final int BATCH_THREADS = 3;
    private static final int MAX_BATCH_FILES = 250;
    private static final int MAX_BATCH_BYTES = 1 << 20;

    private final ExecutorService batchCopies =
            Executors.newFixedThreadPool(BATCH_THREADS, DaemonThreads.named("backup-batch"));
    private final ExecutorService shortCopies;
    private final ExecutorService longCopies = Executors.newFixedThreadPool(2, DaemonThreads.named("backup-long"));
    private final Semaphore ahead = new Semaphore(MAX_AHEAD);
    private final AtomicReference<Exception> failure = new AtomicReference<>();

    private Workers(int shortThreads) {
        shortCopies = Executors.newFixedThreadPool(shortThreads, DaemonThreads.named("backup-short"));
    }

    /** Reads mostly need the CPU. More than one for each core gain little, and delay the requests that the same machine serves. */
    static Workers forReading() {
        return new Workers(Math.clamp(ProcessSize.current().cores(), MIN_SHORT_THREADS, SHORT_THREADS));
    }

    /** Writes mostly wait for their commits. */
    static Workers forWriting() {
        return new Workers(SHORT_THREADS);
    }

    /** Whether a file belongs in a batch, because its content is usually stored inline. */
    static boolean isSmall(long bytes) {
        return bytes <= StoreLimits.MAX_INLINE_BYTES;
    }

    /** Cuts small files into batches of at most 250 files and 1 MiB. */
    static <T> List<List<T>> batches(List<T> files, ToLongFunction<T> size) {
        List<List<T>> batches = new ArrayList<>();
        long bytes = 0;
        for (T file : files) {
            bytes += size.applyAsLong(file);
            if (batches.isEmpty()
                    || bytes > MAX_BATCH_BYTES
                    || Iterables.getLast(batches).size() == MAX_BATCH_FILES) {
                batches.add(new ArrayList<>());
                bytes = size.applyAsLong(file);
            }
            Iterables.getLast(batches).add(file);
        }
        return batches;
    }

    /** Queues a task that copies one of {@link #batches}. Blocks while 1000 tasks are unfinished. */
    <T> CompletableFuture<T> submitBatch(Callable<T> task) throws InterruptedException {
        return submit(batchCopies, task);
    }

    /** Queues a task for a file that its batch could not copy. Never blocks, so that a worker may call it. */
    <T> CompletableFuture<T> submitRest(Callable<T> task) {
        return CompletableFuture.supplyAsync(() -> run(task), shortCopies);
    }

    /** Queues a task that copies so many bytes. Blocks while 1000 tasks are unfinished. */
    <T> CompletableFuture<T> submit(long bytes, Callable<T> task) throws InterruptedException {
        return submit(bytes < LONG_BYTES ? shortCopies : longCopies, task);
    }

    private <T> CompletableFuture<T> submit(Executor threads, Callable<T> task) throws InterruptedException {
        ahead.acquire();
        return CompletableFuture.supplyAsync(() -> run(task), threads).whenComplete((value, thrown) -> ahead.release());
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

    static void awaitAll(Collection<? extends CompletableFuture<?>> tasks) throws IOException {
        for (CompletableFuture<?> task : tasks) {
            await(task);
        }
    }

    /** Interrupts all tasks, and waits a few seconds for them, so that they do not write during the next attempt. */
    @Override
    public void close() {
        List<ExecutorService> pools = List.of(batchCopies, shortCopies, longCopies);
        pools.forEach(ExecutorService::shutdownNow);
        pools.forEach(pool -> Uninterruptibles.awaitTerminationUninterruptibly(pool, STOP_TIMEOUT));
    }
}
