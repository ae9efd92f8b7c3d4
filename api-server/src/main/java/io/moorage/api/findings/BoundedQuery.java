package io.moorage.api.findings;

import com.google.common.util.concurrent.Uninterruptibles;
import io.moorage.protocol.DaemonThreads;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks a source that may hang, with one query at a time. A caller waits only briefly, and then gets the former answer. Thread-safe. */
@NullMarked
final class BoundedQuery<T> {
    private static final Logger LOG = LoggerFactory.getLogger(BoundedQuery.class);

    /** Longer than the usual intervals between scrapes. */
    private static final Duration MAX_AGE = Duration.ofMinutes(2);

    /** Each instance occupies at most one thread. Idle threads end after a minute. */
    private static final Executor THREADS = Executors.newCachedThreadPool(DaemonThreads.named("findings"));

    private record Answer<T>(T value, long nanos) {}

    private final Supplier<T> source;
    private final Duration wait;
    private final LongSupplier nanoClock;
    private Future<?> running = CompletableFuture.completedFuture(null);
    private long startedNanos;
    private volatile @Nullable Answer<T> last;

    BoundedQuery(Supplier<T> source, Duration wait, LongSupplier nanoClock) {
        this.source = source;
        this.wait = wait;
        this.nanoClock = nanoClock;
    }

    /** Asks the source. Returns empty if it has failed, or has not answered in the last two minutes. */
    Optional<T> get() {
        renew(Duration.ZERO);
        return await(wait);
    }

    /** Starts a query, unless one runs or the last answer is younger than an age. Does not block. */
    synchronized void renew(Duration maxAge) {
        if (running.isDone() && answer(maxAge).isEmpty()) {
            startedNanos = System.nanoTime();
            running = CompletableFuture.runAsync(this::ask, THREADS);
        }
    }

    private void ask() {
        try {
            last = new Answer<>(source.get(), nanoClock.getAsLong());
        } catch (RuntimeException | OutOfMemoryError e) {
            LOG.warn("cannot determine the findings", e);
            last = null;
        }
    }

    /** Like {@link #get}, without a new query. The patience counts from the start of the running one, so waits for several do not add up. */
    Optional<T> await(Duration patience) {
        Future<?> query;
        Duration left;
        synchronized (this) {
            query = running;
            left = patience.minusNanos(System.nanoTime() - startedNanos);
        }
        try {
            Uninterruptibles.getUninterruptibly(query, left);
        } catch (ExecutionException | TimeoutException e) {
            LOG.debug("a source of findings has not answered, so its former answer is shown", e);
        }
        return answer(MAX_AGE);
    }

    private Optional<T> answer(Duration maxAge) {
        return Optional.ofNullable(last)
                .filter(answer -> nanoClock.getAsLong() - answer.nanos() < maxAge.toNanos())
                .map(Answer::value);
    }
}
