package io.moorage.sdk;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.ChangeEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class WatchAndLeaseProperties {
    private long nowNanos;

    private static ChangeEvent change(int number) {
        return new ChangeEvent(
                Integer.toString(number),
                number,
                "put",
                "k",
                null,
                "file",
                0,
                null,
                null,
                null,
                Instant.EPOCH,
                null,
                null);
    }

    @Property(seed = "1", tries = 200)
    void watchThatFailsAndIsReplacedReturnsEachChangeOnce(@ForAll long seed) {
        Random random = new Random(seed);
        ChangeWatch.Feed feed = (position, wait) -> {
            if (random.nextInt(4) == 0) {
                throw ApiException.unavailable("away", null);
            }
            int from = Integer.parseInt(position);
            int to = from + random.nextInt(4);
            nowNanos += to == from ? wait.toNanos() : 0;
            return new ChangeEvent.Page(
                    IntStream.rangeClosed(from + 1, to)
                            .mapToObj(WatchAndLeaseProperties::change)
                            .toList(),
                    Integer.toString(to),
                    random.nextBoolean(),
                    0);
        };
        List<Long> seen = new ArrayList<>();
        ChangeWatch watch = null;
        while (seen.size() < 50) {
            try {
                if (watch == null || random.nextInt(5) == 0) {
                    watch = new ChangeWatch(feed, watch == null ? "0" : watch.position(), () -> nowNanos);
                }
                watch.poll(Duration.ofSeconds(random.nextInt(50))).ifPresent(change -> seen.add(change.version()));
            } catch (ApiException.Unavailable e) {
                // The next round continues.
            }
        }
        assertThat(seen).isEqualTo(LongStream.rangeClosed(1, 50).boxed().toList());
    }

    @Property(seed = "1", tries = 200)
    void leaseIsNeverValidAfterItHasRunOutAtTheServer(@ForAll long seed) {
        Random random = new Random(seed);
        long ttlNanos = 3_000_000_000L;
        long[] endNanos = {nowNanos + ttlNanos};
        Runnable renewal = () -> {
            nowNanos += random.nextLong(ttlNanos / 3);
            if (nowNanos >= endNanos[0]) {
                throw ApiException.of(404, new byte[0], "");
            }
            endNanos[0] = random.nextInt(4) == 0 ? endNanos[0] : nowNanos + ttlNanos;
            boolean isRenewed = endNanos[0] == nowNanos + ttlNanos;
            nowNanos += random.nextLong(ttlNanos / 3);
            if (!isRenewed || random.nextInt(4) == 0) {
                throw ApiException.unavailable("away", null);
            }
        };
        RenewedLease lease =
                new RenewedLease(1, Duration.ofNanos(ttlNanos), nowNanos, renewal, () -> {}, () -> nowNanos);
        assertThat(lease.isValid()).isTrue();
        for (int step = 0; step < 100 && !lease.hasEnded(); step++) {
            long waitNanos = lease.step().toNanos();
            nowNanos += waitNanos + (random.nextInt(20) == 0 ? random.nextLong(ttlNanos) : 0);
            assertThat(!lease.isValid() || nowNanos < endNanos[0]).isTrue();
        }
    }
}
