package io.moorage.api.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.github.bucket4j.TimeMeter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.moorage.admin.control.RateLimits;
import io.moorage.api.limits.RequestAllowance.Outcome;
import io.moorage.api.security.Principal;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.User;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Rate limits on a clock that advances only when a transfer sleeps, or a test says so. */
class RequestAllowanceTest implements TimeMeter {
    private static final int MIB = 1 << 20;

    private final Map<String, RateLimits> limits = new HashMap<>();
    private final SimpleMeterRegistry metrics = new SimpleMeterRegistry();
    private long nanos;
    private long longestSleepNanos;
    /** If false, requests are as if they all slept at the same time. */
    private boolean sleepTakesTime = true;

    private final RateLimiter limiter = new RateLimiter(this::limitsOf, this::limitsOf, metrics, this, sleep -> {
        longestSleepNanos = Math.max(longestSleepNanos, sleep);
        nanos += sleepTakesTime ? sleep : 0;
    });

    @Override
    public long currentTimeNanos() {
        return nanos;
    }

    @Override
    public boolean isWallClockBased() {
        return false;
    }

    private RateLimits limitsOf(String name) {
        return limits.getOrDefault(name, RateLimits.NONE);
    }

    /** @param users separated by commas */
    private RequestAllowance begin(String users, String volume, long bodyLength) {
        RequestAllowance allowance = new RequestAllowance(limiter);
        try {
            allowance.chargeSender(new Principal(
                    users,
                    "",
                    Stream.of(users.split(","))
                            .map(name -> new User(
                                    name,
                                    "",
                                    false,
                                    ClusterRole.NONE,
                                    List.of(),
                                    List.of(),
                                    Instant.EPOCH,
                                    limitsOf(name),
                                    name,
                                    Instant.EPOCH))
                            .toList()));
            allowance.chargeVolume(volume, "key", bodyLength);
            return allowance;
        } catch (LimitExceededException e) {
            allowance.finish(Outcome.LIMITED);
            throw e;
        }
    }

    /** Returns how many of 100 simultaneous requests are admitted. */
    private int admitted(String user, String volume, long bodyLength) {
        int count = 0;
        for (int i = 0; i < 100; i++) {
            try {
                begin(user, volume, bodyLength);
                count++;
            } catch (LimitExceededException e) {
                assertThat(e.retryAfterSeconds()).isEqualTo(1);
            }
        }
        return count;
    }

    private static void download(RequestAllowance allowance, int bytes) throws IOException {
        ByteArrayOutputStream received = new ByteArrayOutputStream();
        allowance.beginResponse(bytes, true);
        allowance.pace(received).write(new byte[bytes]);
        allowance.finish(Outcome.ANSWERED);
        assertThat(received.size()).isEqualTo(bytes);
    }

    private double seconds() {
        return nanos / 1e9;
    }

    @Test
    void requestsRefillAndFollowAChangedLimit() {
        limits.put("ann", new RateLimits(10, 0));
        assertThat(admitted("ann", "v", 0)).isEqualTo(10);
        assertThat(admitted("ann,bob", "v", 0)).isZero();
        assertThat(admitted("bob", "v", 0)).isEqualTo(100);
        nanos += 500_000_000;
        assertThat(admitted("ann", "w", 0)).isEqualTo(5);
        assertThatThrownBy(() -> begin("ann", "v", 0))
                .hasMessageStartingWith("user 'ann' is above its rateLimits.requestsPerSecond of 10;");
        limits.put("ann", new RateLimits(20, 0));
        assertThat(admitted("ann", "v", 0)).isEqualTo(20);
        limits.remove("ann");
        assertThat(admitted("ann", "v", 0)).isEqualTo(100);
    }

    @Test
    void refusedRequestsCostOtherLimitsNothing() {
        limits.put("ann", new RateLimits(10, 0));
        limits.put("v", new RateLimits(3, 0));
        for (int i = 0; i < 5; i++) {
            begin("bob", "v", 0).finish(Outcome.FORBIDDEN);
        }
        assertThat(limiter.busiest().keys(Busiest.Measure.REQUESTS)).isEmpty();
        assertThat(admitted("ann", "v", 0)).isEqualTo(3);
        assertThat(admitted("ann", "w", 0)).isEqualTo(7);
        assertThat(metrics.get("moorage.rate.limit.refusals")
                        .tags("of", "volume", "limit", "requests")
                        .counter()
                        .count())
                .isEqualTo(97);
    }

    @ParameterizedTest
    @ValueSource(longs = {1024, 1025, 100_000})
    void largeDownloadIsPacedInShortSteps(long rate) throws IOException {
        limits.put("v", new RateLimits(0, rate));
        download(begin("ann", "v", 0), MIB);
        assertThat(seconds()).isCloseTo(MIB / (double) rate - 1, within(0.01));
        assertThat(longestSleepNanos).isLessThan(100_000_000);
    }

    @ParameterizedTest
    @ValueSource(longs = {MIB, RequestAllowance.UNKNOWN_LENGTH})
    void uploadHasThePaceOfTheLowerLimit(long length) throws IOException {
        limits.put("ann", new RateLimits(0, MIB / 8));
        limits.put("v", new RateLimits(0, MIB / 2));
        RequestAllowance upload = begin("ann", "v", length);
        assertThat(upload.pace(new ByteArrayInputStream(new byte[MIB])).readAllBytes())
                .hasSize(MIB);
        assertThat(seconds()).isCloseTo(7, within(0.1));
        assertThat(upload.waitedNanos()).isEqualTo(nanos);
    }

    @Test
    void bodyThatWasReadBeforeTheRightsWereKnownIsPaidAfterwards() throws IOException {
        limits.put("v", new RateLimits(0, MIB / 4));
        RequestAllowance upload = new RequestAllowance(limiter);
        upload.pace(new ByteArrayInputStream(new byte[MIB])).readAllBytes();
        assertThat(nanos).isZero();
        upload.chargeVolume("v", null, MIB);
        assertThat(seconds()).isCloseTo(3, within(0.01));
    }

    @Test
    void newTransfersAreRefusedWhileManyWait() {
        limits.put("v", new RateLimits(0, MIB));
        sleepTakesTime = false;
        assertThat(admitted("ann", "v", 100L * MIB)).isEqualTo(33);
        assertThat(longestSleepNanos).isLessThan(1_100_000_000);
        assertThat(admitted("ann", "v", 0)).as("requests without a body").isEqualTo(100);
        assertThatThrownBy(() -> download(begin("ann", "v", 0), 1)).hasMessageContaining("bytesPerSecond of 1.0 MiB");
        nanos += 1_000_000_000;
        assertThat(admitted("ann", "v", 100L * MIB)).isEqualTo(16);
    }

    @Test
    void uploadThatEndsEarlyReturnsItsBytes() {
        limits.put("v", new RateLimits(0, MIB));
        for (int i = 0; i < 100; i++) {
            begin("ann", "v", 100L * MIB).finish(Outcome.FORBIDDEN);
        }
        assertThat(nanos).isZero();
    }

    @Test
    void runningTransferFollowsAChangedLimit() throws IOException {
        limits.put("ann", new RateLimits(0, 1024));
        RequestAllowance running = begin("ann", "v", 0);
        limits.remove("ann");
        download(running, MIB);
        assertThat(seconds()).isCloseTo(1, within(0.1));
    }

    @ParameterizedTest
    @ValueSource(longs = {1_000_000_000, 1_000_000_001, 3L << 30, Long.MAX_VALUE})
    void hugeLimitsDelayNothing(long rate) throws IOException {
        limits.put("v", new RateLimits(1_000_000_000, rate));
        download(begin("ann", "v", 0), MIB);
        nanos += TimeUnit.DAYS.toNanos(400);
        download(begin("ann", "v", 0), MIB);
        assertThat(longestSleepNanos).isZero();
    }

    @Test
    void rateAboveAGigabyteIsKept() {
        limits.put("v", new RateLimits(0, 4L << 30));
        RateBucket bucket = limiter.bucket(RateBucket.Owner.VOLUME, "v", RateBucket.Unit.BYTES, limitsOf("v"));
        assertThat(bucket.take(12L << 30) / 1e9).isCloseTo(2, within(0.001));
    }

    @Test
    void metricsNameTheTenBusiestOnly() throws IOException {
        for (int i = 1; i <= 30; i++) {
            download(begin("ann", "v" + i, 0), i);
        }
        limiter.busiest().updateMetrics();
        String name = "moorage.busiest.volume.bytes.per.second";
        assertThat(metrics.find(name).gauges()).hasSize(10);
        assertThat(metrics.get(name).tag("volume", "v21").gauge().value()).isEqualTo(21);
        nanos += TimeUnit.MINUTES.toNanos(1);
        limiter.busiest().updateMetrics();
        assertThat(metrics.find(name).gauges()).isEmpty();
    }
}
