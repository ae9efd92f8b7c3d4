package io.moorage.api.limits;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Counts the requests for entries that this API server has answered since its start. Thread-safe, without locks. */
@NullMarked
public final class TrafficMeter {
    /** Latencies are counted in buckets whose bounds grow by a factor of 2^(1/4), from 0.1 ms to 100 s. */
    private static final int BUCKETS_PER_DOUBLING = 4;

    private static final int BUCKETS = 80;
    private static final double FIRST_BOUND_MS = 0.1;

    /**
     * Traffic in a span of time.
     *
     * @param errors requests that failed with a status from 500 on
     * @param latencies numbers of requests by bucket; empty buckets are absent
     */
    public record Counts(long requests, long errors, long readBytes, long writtenBytes, Map<Integer, Long> latencies) {
        public static final Counts ZERO = new Counts(0, 0, 0, 0, Map.of());

        public Counts plus(Counts other) {
            return add(other, 1);
        }

        public Counts minus(Counts other) {
            return add(other, -1);
        }

        private Counts add(Counts other, int sign) {
            Map<Integer, Long> sum = new TreeMap<>(latencies);
            other.latencies.forEach((bucket, count) -> sum.merge(bucket, sign * count, Long::sum));
            sum.values().removeIf(count -> count == 0);
            return new Counts(
                    requests + sign * other.requests,
                    errors + sign * other.errors,
                    readBytes + sign * other.readBytes,
                    writtenBytes + sign * other.writtenBytes,
                    sum);
        }

        /** Returns the latency below which a share (0 to 1) of the requests stayed, to within 10%; null without requests. */
        public @Nullable Double latencyMs(double share) {
            double rank = share
                    * latencies.values().stream().mapToLong(Long::longValue).sum();
            long seen = 0;
            for (Map.Entry<Integer, Long> bucket : new TreeMap<>(latencies).entrySet()) {
                seen += bucket.getValue();
                if (seen >= rank) {
                    return FIRST_BOUND_MS * Math.pow(2, (bucket.getKey() + 0.5) / BUCKETS_PER_DOUBLING);
                }
            }
            return null;
        }
    }

    private final LongAdder requests = new LongAdder();
    private final LongAdder errors = new LongAdder();
    private final LongAdder readBytes = new LongAdder();
    private final LongAdder writtenBytes = new LongAdder();
    private final AtomicLongArray latencies = new AtomicLongArray(BUCKETS);

    public void countRequest(boolean hasFailed) {
        requests.increment();
        if (hasFailed) {
            errors.increment();
        }
    }

    public void countBytes(boolean areWritten, long bytes) {
        (areWritten ? writtenBytes : readBytes).add(bytes);
    }

    public void countLatency(long nanos) {
        double doublings = Math.log(nanos / 1e6 / FIRST_BOUND_MS) / Math.log(2);
        latencies.incrementAndGet(Math.max(0, Math.min(BUCKETS - 1, (int) (doublings * BUCKETS_PER_DOUBLING))));
    }

    public Counts total() {
        Map<Integer, Long> buckets = new TreeMap<>();
        for (int i = 0; i < BUCKETS; i++) {
            if (latencies.get(i) > 0) {
                buckets.put(i, latencies.get(i));
            }
        }
        return new Counts(requests.sum(), errors.sum(), readBytes.sum(), writtenBytes.sum(), buckets);
    }

    /** Returns how many requests for entries have ended since the start. */
    public long requestCount() {
        return requests.sum();
    }
}
