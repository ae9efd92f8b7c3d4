package io.moorage.backup.repository;

import com.google.common.base.Throwables;
import com.google.common.collect.Lists;
import io.moorage.protocol.DaemonThreads;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;

/** Reads many small files of a repository, several at a time, because round trips limit the rate. */
@NullMarked
final class ParallelReads {
    /** Also the number of files in memory. An index file takes a few MiB. */
    private static final int THREADS = 8;

    interface Reader<T> {
        Optional<T> read(String name) throws IOException;
    }

    private ParallelReads() {}

    /** Reads the named files, eight at a time. Calls the consumer with the name and the content of each file, in the order of the names and on the caller's thread. */
    static <T> void forEach(List<String> names, Reader<T> reader, BiConsumer<String, Optional<T>> consumer)
            throws IOException {
        ExecutorService threads = Executors.newFixedThreadPool(THREADS, DaemonThreads.named("repository-read"));
        try {
            for (List<String> batch : Lists.partition(names, THREADS)) {
                List<Future<Optional<T>>> reads = new ArrayList<>();
                for (String name : batch) {
                    reads.add(threads.submit(() -> reader.read(name)));
                }
                for (int i = 0; i < batch.size(); i++) {
                    consumer.accept(batch.get(i), reads.get(i).get());
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("reading the repository was interrupted");
        } catch (ExecutionException e) {
            if (e.getCause() instanceof IOException failure) {
                throw failure;
            }
            Throwables.throwIfUnchecked(Objects.requireNonNullElse(e.getCause(), e));
            throw new IOException(e);
        } finally {
            threads.shutdownNow();
        }
    }
}
