package io.moorage.sdk;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.internal.ApiErrors;
import io.moorage.sdk.model.ChangeEvent;
import io.moorage.sdk.model.LeaseInfo;
import io.moorage.sdk.model.WithValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import net.jqwik.api.Example;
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
        ChangeWatch.Feed feed = (position, wait, slack) -> {
            assertThat(wait).as("well within a gateway's timeout of 15 s").isLessThanOrEqualTo(Duration.ofSeconds(10));
            if (random.nextInt(4) == 0) {
                throw ApiErrors.unavailable("away", null);
            }
            int from = Integer.parseInt(position.replace("@7", ""));
            int to = from + random.nextInt(4);
            nowNanos += to == from ? wait.toNanos() : 0;
            return new ChangeEvent.Page(
                    IntStream.rangeClosed(from + 1, to)
                            .mapToObj(WatchAndLeaseProperties::change)
                            .toList(),
                    Integer.toString(to),
                    random.nextBoolean(),
                    0,
                    7L);
        };
        List<Long> seen = new ArrayList<>();
        ChangeWatch watch = null;
        while (seen.size() < 50) {
            try {
                if (watch == null || random.nextInt(5) == 0) {
                    watch = new ChangeWatch(feed, () -> {}, watch == null ? "0" : watch.position(), () -> nowNanos);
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
                throw refusal(404, "not-found");
            }
            endNanos[0] = random.nextInt(4) == 0 ? endNanos[0] : nowNanos + ttlNanos;
            boolean isRenewed = endNanos[0] == nowNanos + ttlNanos;
            nowNanos += random.nextLong(ttlNanos / 3);
            if (!isRenewed || random.nextInt(4) == 0) {
                throw ApiErrors.unavailable("away", null);
            }
        };
        RenewedLease lease = new RenewedLease(lease(3000), nowNanos, renewal, () -> {}, () -> nowNanos);
        assertThat(lease.isValid()).isTrue();
        for (int step = 0; step < 100 && !lease.hasEnded(); step++) {
            long waitNanos = lease.step().toNanos();
            nowNanos += waitNanos + (random.nextInt(20) == 0 ? random.nextLong(ttlNanos) : 0);
            assertThat(!lease.isValid() || nowNanos < endNanos[0]).isTrue();
        }
    }

    private static LeaseInfo lease(long ttlMs) {
        return new LeaseInfo(1, ttlMs, ttlMs, 0, null);
    }

    private static ApiException refusal(int status, String code) {
        return ApiException.of(status, WithValue.utf8("{\"type\":\"https://moorage.io/problems/" + code + "\"}"), "");
    }

    @Example
    void onlyTheWordThatItIsGoneEndsALease() {
        Deque<RuntimeException> errors = new ArrayDeque<>(List.of(
                ApiException.of(404, WithValue.utf8("<html>"), ""),
                refusal(500, "internal"),
                refusal(404, "volume-not-found"),
                refusal(403, "forbidden"),
                new UncheckedIOException(new IOException("the credentials are being replaced")),
                refusal(404, "not-found")));
        Runnable renewal = () -> {
            throw errors.remove();
        };
        RenewedLease lease = new RenewedLease(lease(6000), nowNanos, renewal, () -> {}, () -> nowNanos);
        while (!errors.isEmpty()) {
            assertThat(lease.isValid()).isTrue();
            long waitNanos = lease.step().toNanos();
            nowNanos += waitNanos;
        }
        assertThat(lease.hasEnded()).isTrue();
    }

    @Example
    void lossIsReportedBeforeTheLeaseRunsOutAndIsFinal() throws Exception {
        RenewedLease lease = new RenewedLease(lease(10_000), 0, () -> {}, () -> {}, () -> 9_000_000_000L);
        assertThat(lease.isValid()).isTrue();
        CompletableFuture<Boolean> wasValid = new CompletableFuture<>();
        lease.onLoss(() -> wasValid.complete(lease.isValid()));
        assertThat(wasValid.get(30, TimeUnit.SECONDS)).isFalse();
        lease.step();
        assertThat(lease.isValid()).isFalse();
    }

    @Example
    void positionOfAWatchFromNowLiesBeforeItsFirstChange() {
        ChangeWatch.Feed feed = (position, wait, slack) -> new ChangeEvent.Page(List.of(change(5)), "5", false, 0, 7L);
        assertThat(new ChangeWatch(feed, () -> {}, "now", () -> nowNanos).position())
                .isEqualTo("4@7");
    }
}
