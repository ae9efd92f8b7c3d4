package io.moorage.api.files;

import io.moorage.admin.audit.ContentCheck;
import io.moorage.admin.audit.VolumeCheck;
import io.moorage.admin.jobs.TimeLeft;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.volumes.AuthorizedVolumes;
import io.moorage.api.volumes.RunningChecks;
import io.moorage.protocol.v1.CheckReferencesResponse;
import io.moorage.sdk.model.CheckReport;
import io.moorage.sdk.model.CheckReport.Progress;
import java.io.IOException;
import java.time.Duration;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/** The routes of {@code moorage fsck}. A large volume is checked in parts, each of which ends long before a proxy gives up. */
@NullMarked
public final class ChecksApi {
    private static final Duration PART_TIME = Duration.ofSeconds(2);

    private final AuthorizedVolumes volumes;
    private final RunningChecks running;

    public ChecksApi(AuthorizedVolumes volumes, RunningChecks running) {
        this.volumes = volumes;
        this.running = running;
    }

    /**
     * Checks the volume's entries, reference counts and extents against each other; repairs differences with ?repair=true. With
     * ?startAfter, it makes only the next part.
     */
    public void check(HttpExchange exchange) throws IOException {
        long startNanos = System.nanoTime();
        Duration before = elapsed(exchange);
        String volume = exchange.pathParam("volume");
        String after = exchange.queryOrNull("startAfter");
        boolean repair = exchange.flag("repair");
        VolumeCheck.Part part = volumes.check(
                exchange,
                volume,
                after == null
                        ? VolumeCheck.Request.whole(repair)
                        : new VolumeCheck.Request(repair, after, PART_TIME, true));
        Progress progress = null;
        if (part.next().isEmpty()) {
            running.end(volume);
        } else {
            Duration inStage = part.isNewStage() || before.isZero()
                    ? Duration.ZERO
                    : before.plusNanos(System.nanoTime() - startNanos);
            progress = progress(part.stage(), part.done(), inStage);
            running.note(volume, progress);
        }
        VolumeCheck check = part.found();
        CheckReferencesResponse references = check.references();
        exchange.json(
                200,
                new CheckReport(
                        references.getEntries(),
                        references.getVersions(),
                        references.getHistory(),
                        references.getExtents(),
                        check.extents().extents(),
                        check.extents().lost(),
                        check.extents().leftOver(),
                        check.coldExtents(),
                        check.unreadableKeys(),
                        references.getMisfits(),
                        references.getMisfitKeysList(),
                        check.faults(),
                        after == null ? null : part.next(),
                        progress));
    }

    /** Makes the storage nodes read the next part of the volume's contents. */
    public void checkContents(HttpExchange exchange) throws IOException {
        long startNanos = System.nanoTime();
        Duration before = elapsed(exchange);
        String volume = exchange.pathParam("volume");
        ContentCheck step = volumes.checkContents(exchange, volume, exchange.query("startAfter"));
        Progress progress = null;
        if (!step.next().isEmpty()) {
            Duration inStage = before.isZero() ? before : before.plusNanos(System.nanoTime() - startNanos);
            progress = progress("reading the contents", OptionalDouble.of(step.done()), inStage);
            if (inStage.compareTo(PART_TIME) >= 0) {
                running.note(volume, progress);
            }
        }
        exchange.json(
                200,
                new CheckReport.Contents(
                        step.bytes(),
                        step.badCopies(),
                        step.unverified(),
                        step.skipped(),
                        !step.next().isEmpty(),
                        step.next(),
                        progress));
    }

    /** The time that the client has spent in the present stage before this request. */
    private static Duration elapsed(HttpExchange exchange) {
        String value = exchange.queryOrNull("elapsedMs");
        long maxMs = Duration.ofDays(3650).toMillis();
        return Duration.ofMillis(value == null ? 0 : HttpExchange.number("elapsedMs", value, 0, maxMs));
    }

    /** @param inStage zero if it is not known */
    static Progress progress(String stage, OptionalDouble done, Duration inStage) {
        if (done.isEmpty()) {
            return new Progress(stage, null, null);
        }
        OptionalLong left = TimeLeft.seconds(done.getAsDouble(), inStage, 1 - done.getAsDouble());
        return new Progress(
                stage, (int) (100 * done.getAsDouble()), left.isPresent() ? Long.valueOf(left.getAsLong()) : null);
    }
}
