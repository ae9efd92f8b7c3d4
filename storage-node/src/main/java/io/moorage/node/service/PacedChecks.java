package io.moorage.node.service;

import com.google.common.base.Throwables;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.moorage.node.rpc.CallException;
import io.moorage.protocol.v1.CheckProgress;
import io.moorage.protocol.v1.CheckReferencesRequest;
import io.moorage.protocol.v1.CheckReferencesResponse;
import io.moorage.protocol.v1.ErrorCode;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Runs the reference checks of this node in the background. A check reads one consistent view of a volume, which can take hours, so it
 * outlives the calls that poll it: any API server can continue what another has begun.
 *
 * <p>Each check sleeps at least as long as it has worked, and all together use less than one core. A check pauses when its client stops
 * polling. It is then dropped after ten minutes, or as soon as another check needs its turn. Thread-safe.
 */
@NullMarked
final class PacedChecks {
    static final int MAX_RUNNING = 4;
    static final Duration PAUSE_AFTER = Duration.ofSeconds(15);
    static final Duration DROP_AFTER = Duration.ofMinutes(10);

    /** Results stay after they were sent, because the answer may get lost. */
    private static final int MAX_RESULTS = 64;

    private static final int RECORDS_PER_CLOCK_READ = 16;
    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long MAX_SLEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    interface Sleeper {
        void sleep(long nanos) throws InterruptedException;
    }

    private final Executor executor;
    private final LongSupplier nanoTime;
    private final Sleeper sleeper;
    private final AtomicInteger working = new AtomicInteger();

    /** Oldest first. */
    @GuardedBy("this")
    private final Map<CheckReferencesRequest, Check> checks = new LinkedHashMap<>();

    PacedChecks(Executor executor, LongSupplier nanoTime, Sleeper sleeper) {
        this.executor = executor;
        this.nanoTime = nanoTime;
        this.sleeper = sleeper;
    }

    /** Starts a check unless it is known, and waits for its result. Returns its progress if it has not ended in that time. */
    CheckReferencesResponse poll(
            CheckReferencesRequest key, Duration wait, Function<Check, CheckReferencesResponse> work) {
        Check check = findOrStart(key, work);
        try {
            return check.result.get(wait.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            return CheckReferencesResponse.newBuilder()
                    .setUnfinished(
                            CheckProgress.newBuilder().setDone(check.reported).setTotal(check.total))
                    .build();
        } catch (ExecutionException e) {
            forget(key, check);
            Throwables.throwIfInstanceOf(e.getCause() == null ? e : e.getCause(), RuntimeException.class);
            throw new IllegalStateException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ended("the node is stopping");
        }
    }

    private synchronized void forget(CheckReferencesRequest key, Check check) {
        checks.remove(key, check);
    }

    /** Without a free turn, it returns a check that never starts, and the next poll tries again. */
    private synchronized Check findOrStart(CheckReferencesRequest key, Function<Check, CheckReferencesResponse> work) {
        checks.values().removeIf(check -> check.isUnpolledFor(DROP_AFTER) && check.result.isDone());
        Check known = checks.get(key);
        if (known != null) {
            known.polledNanos = nanoTime.getAsLong();
            return known;
        }
        Check check = new Check();
        if (makeRoom()) {
            executor.execute(() -> check.run(work));
            checks.put(key, check);
        }
        return check;
    }

    @GuardedBy("this")
    private boolean makeRoom() {
        if (checks.size() >= MAX_RESULTS + MAX_RUNNING) {
            checks.values().stream()
                    .filter(check -> check.result.isDone())
                    .findFirst()
                    .ifPresent(checks.values()::remove);
        }
        List<Check> running =
                checks.values().stream().filter(check -> !check.result.isDone()).toList();
        if (running.size() < MAX_RUNNING) {
            return true;
        }
        for (Check check : running) {
            if (check.isUnpolledFor(PAUSE_AFTER)) {
                check.isDropped = true;
                checks.values().remove(check);
                return true;
            }
        }
        return false;
    }

    private static CallException ended(String why) {
        return CallException.refused(ErrorCode.ERROR_CODE_UNAVAILABLE, "the check has ended early, because " + why);
    }

    /** One check. Its methods are for the thread that does the work. */
    final class Check {
        private final CompletableFuture<CheckReferencesResponse> result = new CompletableFuture<>();
        private volatile long polledNanos = nanoTime.getAsLong();
        private volatile boolean isDropped;
        private volatile long reported;
        private volatile long total;
        private long done;
        private long awakeNanos;

        private void run(Function<Check, CheckReferencesResponse> work) {
            awakeNanos = nanoTime.getAsLong();
            working.incrementAndGet();
            try {
                result.complete(work.apply(this));
            } catch (RuntimeException | Error e) {
                result.completeExceptionally(e);
            } finally {
                working.decrementAndGet();
            }
        }

        private boolean isUnpolledFor(Duration time) {
            return nanoTime.getAsLong() - polledNanos > time.toNanos();
        }

        void expect(long records) {
            total = records;
        }

        /**
         * Counts a record, and sleeps if that is due.
         *
         * @param isInTheWay whether the replica waits for the end of the check
         * @throws CallException UNAVAILABLE if the check must end
         */
        void advance(BooleanSupplier isInTheWay) {
            if (++done % RECORDS_PER_CLOCK_READ != 0) {
                return;
            }
            reported = done;
            long workedNanos = nanoTime.getAsLong() - awakeNanos;
            if (workedNanos < SLICE_NANOS) {
                return;
            }
            try {
                for (long left = workedNanos * working.get();
                        left > 0 || isUnpolledFor(PAUSE_AFTER);
                        left -= MAX_SLEEP_NANOS) {
                    if (isInTheWay.getAsBoolean()) {
                        throw ended("the replica is being closed, or its state replaced");
                    }
                    if (isDropped || isUnpolledFor(DROP_AFTER)) {
                        throw ended("its client has stopped polling");
                    }
                    sleeper.sleep(left > 0 ? Math.min(left, MAX_SLEEP_NANOS) : MAX_SLEEP_NANOS);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw ended("the node is stopping");
            }
            awakeNanos = nanoTime.getAsLong();
        }
    }
}
