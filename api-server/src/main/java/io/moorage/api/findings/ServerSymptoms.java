package io.moorage.api.findings;

import com.google.common.base.Enums;
import io.moorage.admin.findings.FindingKind;
import io.moorage.admin.findings.Symptom;
import io.moorage.api.volumes.SystemRecords;
import io.moorage.api.volumes.VolumeAccess;
import io.moorage.client.MoorageException;
import io.moorage.protocol.Reasons;
import io.moorage.protocol.TimeScale;
import io.moorage.protocol.Timers;
import io.moorage.protocol.v1.Consistency;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shares the symptoms that only one API server can see, so that all servers show the same findings. A server that has some keeps a record
 * of them in the volume {@code system}, which expires unless it is renewed. A healthy server writes nothing. Thread-safe.
 */
@NullMarked
public final class ServerSymptoms implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ServerSymptoms.class);
    private static final Duration HEALTHY_PAUSE = TimeScale.pause(Duration.ofMinutes(1));
    private static final Duration TROUBLED_PAUSE = TimeScale.pause(Duration.ofSeconds(10));
    private static final Duration VALIDITY = Duration.ofSeconds(45);
    private static final Duration DEADLINE = Duration.ofSeconds(2);

    /** The kind is text, because a later release may have more. */
    private record Shared(String kind, String reason, String resource, String message) {}

    private record Report(long timeMs, List<Shared> symptoms) {}

    private final String id = UUID.randomUUID().toString();
    private final SystemRecords<Report> reports;
    private final Supplier<List<Symptom>> own;
    private final InstantSource clock;
    private final ScheduledExecutorService timer = Timers.named("server-symptoms");

    /** Whether this server may have a record. Only {@link #share} uses it. */
    private boolean hasRecord;

    public ServerSymptoms(VolumeAccess volumes, Supplier<List<Symptom>> own, InstantSource clock) {
        this.reports = new SystemRecords<>(volumes, "symptoms/", Report.class)
                .readingWith(Consistency.CONSISTENCY_EVENTUAL, DEADLINE);
        this.own = own;
        this.clock = clock;
    }

    /** Shares this server's symptoms from time to time, until this object is closed. */
    @SuppressWarnings("FutureReturnValueIgnored") // The task handles its failures.
    public void start() {
        timer.schedule(
                () -> {
                    try {
                        share();
                    } finally {
                        start();
                    }
                },
                (hasRecord ? TROUBLED_PAUSE : HEALTHY_PAUSE).toMillis(),
                TimeUnit.MILLISECONDS);
    }

    /** Renews or deletes the record of this server. Only one thread may call it. */
    public void share() {
        try {
            List<Shared> symptoms = own.get().stream()
                    .map(each -> new Shared(each.kind().name(), each.reason(), each.resource(), each.message()))
                    .toList();
            if (!symptoms.isEmpty()) {
                hasRecord = true;
                reports.overwrite(id, new Report(clock.millis(), symptoms), DEADLINE);
            } else if (hasRecord) {
                reports.delete(id, DEADLINE);
                hasRecord = false;
            }
            if (hasRecord) {
                reports.all("").forEach((server, report) -> {
                    if (!isValid(report)) {
                        reports.delete(server, DEADLINE);
                    }
                });
            }
        } catch (RuntimeException e) {
            LOG.debug("cannot share the symptoms of this server; retrying: {}", Reasons.of(e));
        }
    }

    private boolean isValid(Report report) {
        return clock.millis() - report.timeMs() < VALIDITY.toMillis();
    }

    /** Returns the symptoms of the other servers; none while their volume does not answer, which is a finding of its own. */
    public List<Symptom> ofOthers() {
        try {
            return reports.all("").entrySet().stream()
                    .filter(each -> !each.getKey().equals(id) && isValid(each.getValue()))
                    .flatMap(each -> each.getValue().symptoms().stream())
                    .map(each -> new Symptom(
                            Enums.getIfPresent(FindingKind.class, each.kind()).or(FindingKind.CLUSTER_DEGRADED),
                            each.reason(),
                            each.resource(),
                            each.message()))
                    .toList();
        } catch (MoorageException e) {
            return List.of();
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
