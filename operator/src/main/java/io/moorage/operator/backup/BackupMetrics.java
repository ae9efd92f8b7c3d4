package io.moorage.operator.backup;

import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.MultiGauge.Row;
import io.micrometer.core.instrument.Tags;
import io.moorage.crds.Moorage;
import io.moorage.crds.ScheduledBackup;
import io.moorage.crds.ScheduledBackup.ScheduledBackupStatus;
import io.moorage.operator.common.StatusConditions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToDoubleFunction;

/** The statuses of all ScheduledBackups as metrics, for alerts. Thread-safe. */
final class BackupMetrics {
    private final Map<ResourceID, ScheduleState> schedules = new HashMap<>();
    private final InstantSource clock;
    private final MultiGauge lastSuccess;
    private final MultiGauge overdue;
    private final MultiGauge degraded;

    /** @param overdueSince due time of the oldest incomplete run; empty if all runs are complete */
    private record ScheduleState(ScheduledBackupStatus status, Optional<Instant> overdueSince) {}

    BackupMetrics(MeterRegistry registry, InstantSource clock) {
        this.clock = clock;
        lastSuccess = MultiGauge.builder("moorage.backup.last.success.seconds")
                .description("Unix time at which the latest backups of a ScheduledBackup were due of which all"
                        + " are complete")
                .register(registry);
        overdue = MultiGauge.builder("moorage.backup.overdue.seconds")
                .description("For how long backups have been due that are not complete; 0 if there are none")
                .register(registry);
        degraded = MultiGauge.builder("moorage.backup.degraded")
                .description("1 if a backup was given up or lacks files, or the repository has damaged data, 0 if not")
                .register(registry);
    }

    /** @param overdueSince due time of the oldest incomplete run; empty if all runs are complete */
    synchronized void update(ScheduledBackup schedule, ScheduledBackupStatus status, Optional<Instant> overdueSince) {
        ScheduleState state = new ScheduleState(status, overdueSince);
        if (!state.equals(schedules.put(ResourceID.fromResource(schedule), state))) {
            register();
        }
    }

    synchronized void forget(ScheduledBackup schedule) {
        schedules.remove(ResourceID.fromResource(schedule));
        register();
    }

    private void register() {
        lastSuccess.register(
                rows(state -> state.status().lastSuccessfulTime() == null
                        ? Double.NaN
                        : Instant.parse(state.status().lastSuccessfulTime()).getEpochSecond()),
                true);
        overdue.register(
                rows(state -> state.overdueSince()
                        .map(since -> Duration.between(since, clock.instant()).toSeconds())
                        .orElse(0L)),
                true);
        degraded.register(
                rows(state -> StatusConditions.isTrue(state.status().conditions(), Moorage.DEGRADED) ? 1 : 0), true);
    }

    private List<Row<?>> rows(ToDoubleFunction<ScheduleState> value) {
        return schedules.entrySet().stream()
                .<Row<?>>map(each -> Row.of(
                        Tags.of(
                                "namespace",
                                each.getKey().getNamespace().orElse(""),
                                "schedule",
                                each.getKey().getName()),
                        each.getValue(),
                        value))
                .toList();
    }
}
