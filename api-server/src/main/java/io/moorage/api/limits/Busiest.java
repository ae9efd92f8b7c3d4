package io.moorage.api.limits;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.moorage.api.security.Principal;
import io.moorage.api.users.Users;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The volumes, users and keys with the most traffic on this API server in the last 30 to 60 s. Thread-safe. */
@NullMarked
public final class Busiest {
    /** Stands for all senders without credentials. No user can have this name. */
    private static final String ANONYMOUS = "(anonymous)";

    private static final int SERIES_PER_METRIC = 10;

    /** A key of a volume. */
    public record VolumeKey(String volume, String key) {}

    /** Average traffic of a volume, a user or a key. Requests that a rate limit refused count too. */
    public record Rate<K>(K name, double requestsPerSecond, double bytesPerSecond) {}

    /** What makes a name busy. */
    public enum Measure {
        REQUESTS,
        BYTES;

        double of(Rate<?> rate) {
            return this == REQUESTS ? rate.requestsPerSecond() : rate.bytesPerSecond();
        }
    }

    private record Metric(MultiGauge gauge, String label, HeavyHitters<String> source, Measure measure) {}

    private final HeavyHitters<String> volumes;
    private final HeavyHitters<String> users;
    private final HeavyHitters<VolumeKey> keys;
    private final List<Metric> metrics = new ArrayList<>();

    Busiest(LongSupplier nanoTime, MeterRegistry registry) {
        volumes = new HeavyHitters<>(nanoTime);
        users = new HeavyHitters<>(nanoTime);
        keys = new HeavyHitters<>(nanoTime);
        // Keys have no metrics: they are user data, which the readers of metrics may not see.
        metrics.add(new Metric(
                MultiGauge.builder("moorage.busiest.volume.requests.per.second")
                        .description("Requests of the ten volumes with the most, averaged over the last 30 to 60 s")
                        .register(registry),
                "volume",
                volumes,
                Measure.REQUESTS));
        metrics.add(new Metric(
                MultiGauge.builder("moorage.busiest.volume.bytes.per.second")
                        .description("Bytes of the ten volumes with the most, averaged over the last 30 to 60 s")
                        .register(registry),
                "volume",
                volumes,
                Measure.BYTES));
        metrics.add(new Metric(
                MultiGauge.builder("moorage.busiest.user.requests.per.second")
                        .description("Requests of the ten users with the most, averaged over the last 30 to 60 s;"
                                + " (anonymous) stands for requests without credentials")
                        .register(registry),
                "user",
                users,
                Measure.REQUESTS));
        metrics.add(new Metric(
                MultiGauge.builder("moorage.busiest.user.bytes.per.second")
                        .description("Bytes of the ten users with the most, averaged over the last 30 to 60 s")
                        .register(registry),
                "user",
                users,
                Measure.BYTES));
    }

    void countUser(Principal sender, long requests, long bytes) {
        if (sender.isAnonymous()) {
            users.count(ANONYMOUS, requests, bytes);
        }
        for (Users.User user : sender.users()) {
            users.count(user.name(), requests, bytes);
        }
    }

    void countVolume(String volume, @Nullable String key, long requests, long bytes) {
        volumes.count(volume, requests, bytes);
        if (key != null) {
            keys.count(new VolumeKey(volume, key), requests, bytes);
        }
    }

    /** Returns the volumes, the busiest first. */
    public Stream<Rate<String>> volumes(Measure measure) {
        return sorted(volumes, measure);
    }

    /** Returns the users, the busiest first. */
    public Stream<Rate<String>> users(Measure measure) {
        return sorted(users, measure);
    }

    /** Returns the keys, the busiest first. */
    public Stream<Rate<VolumeKey>> keys(Measure measure) {
        return sorted(keys, measure);
    }

    private static <K> Stream<Rate<K>> sorted(HeavyHitters<K> source, Measure measure) {
        return source.rates().stream()
                .filter(rate -> measure.of(rate) > 0)
                .sorted(Comparator.<Rate<K>>comparingDouble(measure::of).reversed());
    }

    /** Replaces the series of the metrics by those of the busiest names. To be called before each scrape. */
    public void updateMetrics() {
        for (Metric metric : metrics) {
            List<MultiGauge.Row<?>> rows = new ArrayList<>();
            sorted(metric.source(), metric.measure())
                    .limit(SERIES_PER_METRIC)
                    .forEach(rate -> rows.add(MultiGauge.Row.of(
                            Tags.of(metric.label(), rate.name()),
                            metric.measure().of(rate))));
            metric.gauge().register(rows, true);
        }
    }
}
