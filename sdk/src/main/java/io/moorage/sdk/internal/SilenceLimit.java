package io.moorage.sdk.internal;

import io.moorage.sdk.http.ApiRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides how long one attempt may be silent: for the rest of the retry time, at least 2 s, plus the time for which the request asks the
 * server to wait. The request's own {@code maxSilence} holds as well, and alone if there are no retries.
 *
 * <p>Two kinds of requests are rightly silent for longer: an upload that a rate limit slows down, and an operation that answers only at
 * its end, such as a restore. Shortly before their time is over, another thread asks whether the server is alive and has such a reason.
 * After the constructor, only the thread of the pool changes this object.
 */
@NullMarked
final class SilenceLimit {
    private static final long MIN_MS = 2000;
    private static final long MAX_INQUIRY_MS = 10_000;

    /** How long a server retries by default. */
    private static final long SERVER_DEADLINE_MS = 15_000;

    private static final Pattern WAIT = Pattern.compile("[?&]wait=(\\d{1,9})(ms|s|m)(?:&|$)");

    private final RetryingClient client;
    private final ApiRequest request;
    private final long maxMs;
    private final long waitMs;
    private final long headMs;
    private final long bodyMs;
    private long grantedMs;
    private CompletableFuture<Long> inquiry = CompletableFuture.completedFuture(0L);
    private long inquiredForMs = -1;
    private volatile long longestMs;
    private volatile boolean isExceeded;

    SilenceLimit(RetryingClient client, ApiRequest request, long leftMs) {
        this.client = client;
        this.request = request;
        this.maxMs = TimeUnit.MILLISECONDS.convert(request.maxSilence());
        this.waitMs = waitMsOf(request);
        long retryMs = TimeUnit.MILLISECONDS.convert(client.retryTime());
        this.headMs = retryMs <= 0 ? maxMs : Math.min(maxMs - waitMs, Math.max(MIN_MS, leftMs)) + waitMs;
        this.bodyMs = retryMs <= 0 ? maxMs : Math.min(maxMs, Math.max(MIN_MS, retryMs));
    }

    private static long waitMsOf(ApiRequest request) {
        Matcher wait = WAIT.matcher(request.path());
        if (!wait.find()) {
            return 0;
        }
        return Long.parseLong(wait.group(1))
                * switch (wait.group(2)) {
                    case "m" -> 60_000;
                    case "s" -> 1000;
                    default -> 1;
                };
    }

    private boolean answersAtItsEnd() {
        return maxMs - waitMs > ApiRequest.DEFAULT_MAX_SILENCE.toMillis();
    }

    /** Returns a deadline by which the server tells why it cannot serve the request, before this client stops waiting; else null. */
    @Nullable
    String serverDeadlineMs() {
        boolean isShort = headMs < maxMs && headMs <= SERVER_DEADLINE_MS && waitMs == 0 && !answersAtItsEnd();
        return isShort ? Long.toString(headMs - MIN_MS / 4) : null;
    }

    boolean isOver(long silentMs, boolean hasHead) {
        longestMs = Math.max(longestMs, silentMs);
        long usualMs = hasHead ? bodyMs : headMs;
        long limitMs = Math.max(usualMs, grantedMs);
        boolean isInquiryDue = silentMs > limitMs - Math.min(usualMs / 2, MAX_INQUIRY_MS);
        if (isInquiryDue && !hasHead && (answersAtItsEnd() || request.body().size() != 0)) {
            if (inquiredForMs != limitMs) {
                inquiredForMs = limitMs;
                inquiry = CompletableFuture.supplyAsync(
                                () -> inquire(silentMs),
                                task -> WatchedPool.daemon("moorage-limits", task)
                                        .start())
                        .exceptionally(failure -> 0L);
            }
            grantedMs = Math.max(grantedMs, inquiry.getNow(0L));
        }
        isExceeded = silentMs > Math.max(usualMs, grantedMs);
        return isExceeded;
    }

    /** Returns the silence that is allowed in all. */
    private long inquire(long silentMs) {
        Duration time = Duration.ofMillis(Math.min(headMs / 2, MAX_INQUIRY_MS));
        if (!answersAtItsEnd()) {
            RetryingClient once = client.retryingFor(Duration.ZERO);
            return headMs
                    + PacedUploads.extraSilence(
                                    request,
                                    path -> once.send(
                                            ApiRequest.of("GET", path).maxSilence(time), PacedUploads.Limited.class))
                            .toMillis();
        }
        if (silentMs >= maxMs) {
            return 0;
        }
        long startedNanos = System.nanoTime();
        client.retryingFor(time).run(ApiRequest.of("GET", "/storage/health/live"));
        return Math.min(maxMs, silentMs + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startedNanos) + headMs);
    }

    boolean isExceeded() {
        return isExceeded;
    }

    /** Returns the silence that counts against the retry time. */
    long chargedMs() {
        return isExceeded || !answersAtItsEnd() ? longestMs : 0;
    }
}
