package io.moorage.operator.replication;

import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.moorage.crds.SiteTypes.ReplicationStatus;
import io.moorage.crds.VolumeStatus;
import io.moorage.crds.VolumeStatusBuilder;
import io.moorage.operator.common.StatusConditions;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/** The replication status of one Volume as gauges. A value that the status lacks is NaN. Thread-safe. */
final class ReplicationMetrics implements AutoCloseable {
    private final MeterRegistry registry;
    private final Tags tags;
    private final List<Gauge> gauges;
    private volatile VolumeStatus status = VolumeStatusBuilder.builder().build();

    ReplicationMetrics(MeterRegistry registry, ResourceID volume) {
        this.registry = registry;
        this.tags = Tags.of("namespace", volume.getNamespace().orElse(""), "volume", volume.getName());
        this.gauges = List.of(
                gauge(
                        "moorage.replication.lag.seconds",
                        "Upper bound for the age of the oldest write that the other site lacks; NaN on a standby",
                        () -> field(ReplicationStatus::lagSeconds)),
                gauge(
                        "moorage.replication.lag.bytes",
                        "Size of the entries that the other site lacks; NaN on a standby",
                        () -> field(ReplicationStatus::lagBytes)),
                gauge(
                        "moorage.replication.checkpoint.seconds",
                        "Unix time of the latest state that both sites have",
                        () -> field(ReplicationStatus::checkpointTime)
                                .map(time -> Instant.parse(time).getEpochSecond())),
                gauge(
                        "moorage.replication.writable.until.seconds",
                        "Unix time from which the primary refuses writes, unless a later checkpoint arrives;"
                                + " NaN unless replicateTo.maxLag is in force",
                        () -> field(ReplicationStatus::writableUntil)
                                .map(time -> Instant.parse(time).getEpochSecond())),
                gauge(
                        "moorage.replication.healthy",
                        "1 if the condition Replicating is True, 0 if not",
                        () -> Optional.of(
                                StatusConditions.isTrue(status.conditions(), ReplicationReport.CONDITION) ? 1L : 0L)));
    }

    void update(VolumeStatus present) {
        status = present;
    }

    private <T> Optional<T> field(Function<ReplicationStatus, T> field) {
        return Optional.ofNullable(status.replication()).map(field);
    }

    private Gauge gauge(String name, String description, Supplier<Optional<Long>> value) {
        return Gauge.builder(name, () -> value.get().map(Long::doubleValue).orElse(Double.NaN))
                .description(description)
                .tags(tags)
                .register(registry);
    }

    @Override
    public void close() {
        gauges.forEach(registry::remove);
    }
}
