package io.moorage.sdk;

import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.internal.RetryingClient;
import io.moorage.sdk.model.CheckReport;
import io.moorage.sdk.model.CheckReport.Contents;
import io.moorage.sdk.model.CheckReport.Progress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Asks for the parts of one check of a volume, and adds them up. A part that fails is repeated, so the check outlasts broken connections
 * and restarts of servers. Not thread-safe; runs once.
 */
@NullMarked
final class CheckParts {
    /** The server is silent until it has checked the whole part. */
    private static final Duration MAX_SILENCE = Duration.ofMinutes(30);

    /** A part is retried for as long as the check has run, up to this time, if that is longer than the client's own retry time. */
    private static final Duration MAX_RETRY_TIME = Duration.ofMinutes(10);

    private static final int MAX_FAULTS = 1000;

    private final RetryingClient http;
    private final String volume;
    private final Consumer<Progress> listener;
    private final LongSupplier nanoTime;
    private final long startNanos;
    private String stage = "";
    private long stageStartNanos;

    CheckParts(RetryingClient http, String volume, Consumer<Progress> listener, LongSupplier nanoTime) {
        this.http = http;
        this.volume = volume;
        this.listener = listener;
        this.nanoTime = nanoTime;
        this.startNanos = nanoTime.getAsLong();
        this.stageStartNanos = startNanos;
    }

    static ApiRequest request(String volume, String route, String startAfter) {
        return VolumeView.of(volume)
                .request("POST", route)
                .query("startAfter", startAfter)
                .maxSilence(MAX_SILENCE);
    }

    CheckReport check(boolean repairs) {
        CheckReport all = new CheckReport(0, 0, 0, 0, 0, 0, 0, 0, List.of(), 0, List.of(), List.of());
        String after = "";
        do {
            CheckReport part = send(request(volume, "/check", after).query("repair", repairs), CheckReport.class);
            after = Objects.requireNonNullElse(part.next(), "");
            all = plus(all, part);
            report(part.progress());
        } while (!after.isEmpty());
        return all;
    }

    /** Each replica counts the same records, so those counts are not added. */
    private static CheckReport plus(CheckReport all, CheckReport part) {
        return new CheckReport(
                Math.max(all.entries(), part.entries()),
                Math.max(all.noncurrentVersions(), part.noncurrentVersions()),
                Math.max(all.snapshotRecords(), part.snapshotRecords()),
                Math.max(all.extents(), part.extents()),
                all.extentsInOtherGroups() + part.extentsInOtherGroups(),
                all.lostExtents() + part.lostExtents(),
                all.leftOverExtents() + part.leftOverExtents(),
                all.coldExtents() + part.coldExtents(),
                union(all.unreadableKeys(), part.unreadableKeys()),
                Math.max(all.misfits(), part.misfits()),
                all.misfitKeys().isEmpty() ? part.misfitKeys() : all.misfitKeys(),
                union(all.faults(), part.faults()));
    }

    Contents checkContents() {
        Contents all = new Contents(0, 0, 0, List.of(), true, "");
        while (all.truncated()) {
            Contents part = send(request(volume, "/check-contents", all.next()), Contents.class);
            all = new Contents(
                    all.bytes() + part.bytes(),
                    all.badCopies() + part.badCopies(),
                    all.unverifiedExtents() + part.unverifiedExtents(),
                    union(all.skipped(), part.skipped()),
                    part.truncated(),
                    part.next());
            if (part.truncated()) {
                report(Objects.requireNonNullElse(part.progress(), new Progress("reading the contents", null, null)));
            }
        }
        return all;
    }

    private static List<String> union(List<String> one, List<String> other) {
        return Stream.concat(one.stream(), other.stream())
                .distinct()
                .limit(MAX_FAULTS)
                .toList();
    }

    private <T> T send(ApiRequest request, Class<T> type) {
        long now = nanoTime.getAsLong();
        Duration patience = Duration.ofNanos(Math.min(now - startNanos, MAX_RETRY_TIME.toNanos()));
        boolean waitsLonger = !http.retryTime().isZero() && patience.compareTo(http.retryTime()) > 0;
        return (waitsLonger ? http.retryingFor(patience) : http)
                .send(
                        request.query(
                                "elapsedMs",
                                Duration.ofNanos(now - stageStartNanos).toMillis()),
                        type);
    }

    private void report(@Nullable Progress progress) {
        if (progress != null) {
            if (!stage.isEmpty() && !stage.equals(progress.stage())) {
                stageStartNanos = nanoTime.getAsLong();
            }
            stage = progress.stage();
            listener.accept(progress);
        }
    }
}
