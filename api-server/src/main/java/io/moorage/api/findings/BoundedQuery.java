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
    private volatile @Nullable Answer<T> last;

    BoundedQuery(Supplier<T> source, Duration wait, LongSupplier nanoClock) {
        this.source = source;
        this.wait = wait;
        this.nanoClock = nanoClock;
    }

    /** Returns empty if the source has failed, or has not answered in the last two minutes. */
    Optional<T> get() {
        try {
            Uninterruptibles.getUninterruptibly(start(), wait);
        } catch (ExecutionException e) {
            LOG.warn("cannot determine the findings", e.getCause());
            last = null;
        } catch (TimeoutException e) {
            LOG.debug("a source of findings is slow, so its former answer is shown");
        }
        return Optional.ofNullable(last)
                .filter(answer -> nanoClock.getAsLong() - answer.nanos() < MAX_AGE.toNanos())
                .map(Answer::value);
    }

    private synchronized Future<?> start() {
        if (running.isDone()) {
            running =
                    CompletableFuture.runAsync(() -> last = new Answer<>(source.get(), nanoClock.getAsLong()), THREADS);
        }
        return running;
    }
}
