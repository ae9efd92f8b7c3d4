package io.moorage.api.findings;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.MultiGauge.Row;
import io.micrometer.core.instrument.Tags;
import io.moorage.admin.control.ControlPlane;
import io.moorage.admin.findings.FindingKind;
import io.moorage.admin.findings.Symptom;
import io.moorage.admin.findings.VolumeLimits;
import io.moorage.protocol.v1.Volume;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Exports the findings, and the use and quotas of volumes. A value that is not known has no series. Thread-safe. */
@NullMarked
public final class FindingMetrics {
    /** The fullest volumes have series, and then the largest. */
    private static final int MAX_VOLUMES = 500;

    /** Prometheus gives up a scrape after 10 s, and an outage must not cost the metrics that report it. */
    private static final Duration WAIT = Duration.ofSeconds(3);

    private record Sample(List<Symptom> symptoms, List<Volume> volumes) {}

    private final HealthSurvey survey;
    private final BoundedQuery<Sample> samples;
    private final MultiGauge finding;
    private final MultiGauge count;
    private final Map<MultiGauge, ToLongFunction<Volume>> usages;
    private final Map<MultiGauge, ToLongFunction<Volume>> quotas;

    public FindingMetrics(ControlPlane plane, HealthSurvey survey, MeterRegistry registry) {
        this.survey = survey;
        samples = new BoundedQuery<>(() -> sample(plane, survey), WAIT, System::nanoTime);
        finding = gauge(
                registry,
                "moorage.finding",
                "1 for each finding, with its reason, severity, resource and the heading of its runbook");
        count = gauge(registry, "moorage.findings", "Number of findings; 0 if all is well");
        usages = Map.of(
                gauge(
                        registry,
                        "moorage.volume.used.bytes",
                        "Bytes that count for the quota; for the 500 fullest or largest volumes"),
                FindingMetrics::usedBytes,
                gauge(registry, "moorage.volume.used.entries", "Entries and kept versions, which count for the quota"),
                volume -> new VolumeLimits(volume).usedEntries());
        quotas = Map.of(
                gauge(
                        registry,
                        "moorage.volume.quota.bytes",
                        "Quota of bytes that is in effect; absent if there is none"),
                volume -> volume.getSpec().getQuotaBytes(),
                gauge(
                        registry,
                        "moorage.volume.quota.entries",
                        "Quota of entries that is in effect; absent if there is none"),
                volume -> volume.getSpec().getQuotaEntries());
    }

    private static MultiGauge gauge(MeterRegistry registry, String name, String description) {
        return MultiGauge.builder(name).description(description).register(registry);
    }

    private static Sample sample(ControlPlane plane, HealthSurvey survey) {
        Availability seen = Availability.of(plane);
        List<Volume> volumes = seen.volumes().stream()
                .flatMap(volume -> plane.stored(volume).stream())
                .sorted(Comparator.comparingDouble(FindingMetrics::fullness)
                        .thenComparingLong(FindingMetrics::usedBytes)
                        .reversed())
                .limit(MAX_VOLUMES)
                .toList();
        return new Sample(survey.symptoms(seen), volumes);
    }

    private static long usedBytes(Volume volume) {
        return new VolumeLimits(volume).usedBytes();
    }

    private static double fullness(Volume volume) {
        return Math.max(
                share(usedBytes(volume), volume.getSpec().getQuotaBytes()),
                share(new VolumeLimits(volume).usedEntries(), volume.getSpec().getQuotaEntries()));
    }

    private static double share(long used, long quota) {
        return quota == 0 ? 0 : (double) used / quota;
    }

    /** Renews the series before a scrape. Blocks for up to 3 s. */
    public synchronized void update() {
        Sample sample = samples.get()
                .orElseGet(
                        () -> new Sample(List.of(FindingKind.STATE_UNKNOWN.of("the survey has not ended")), List.of()));
        finding.register(
                sample.symptoms().stream()
                        .<Row<?>>map(each -> Row.of(
                                Tags.of(
                                        "reason",
                                        each.reason(),
                                        "severity",
                                        each.kind().severity(),
                                        "resource",
                                        survey.resource(each),
                                        "runbook",
                                        each.kind().topic()),
                                1))
                        .toList(),
                true);
        count.register(List.of(Row.of(Tags.empty(), sample.symptoms().size())), true);
        usages.forEach((gauge, value) -> gauge.register(rows(sample.volumes().stream(), value), true));
        quotas.forEach((gauge, value) -> gauge.register(
                rows(sample.volumes().stream().filter(volume -> value.applyAsLong(volume) > 0), value), true));
    }

    private static List<Row<?>> rows(Stream<Volume> volumes, ToLongFunction<Volume> value) {
        return volumes.<Row<?>>map(
                        volume -> Row.of(Tags.of("volume", volume.getSpec().getName()), value.applyAsLong(volume)))
                .toList();
    }
}
