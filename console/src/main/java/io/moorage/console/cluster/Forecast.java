package io.moorage.console.cluster;

import io.moorage.api.findings.HealthSurvey;
import io.moorage.console.web.Words;
import io.moorage.sdk.model.ClusterState;
import io.moorage.sdk.model.TrafficReport.Growth;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * How long the free space lasts at the present growth. The overview shows it in a tile.
 *
 * @param growth null while it is being measured
 * @param isFull whether a node refuses new data already
 */
@NullMarked
public record Forecast(ClusterState cluster, @Nullable Growth growth, boolean isFull) {

    /** Beyond this, the forecast says no more than "a long time". */
    private static final Duration HORIZON = Duration.ofDays(365);

    private Optional<Duration> timeLeft() {
        return isFull || growth == null ? Optional.empty() : HealthSurvey.untilFull(cluster, growth);
    }

    public String untilFull() {
        if (isFull) {
            return "Full";
        }
        if (growth == null || cluster.capacityBytes() == 0) {
            return "Measuring";
        }
        return timeLeft()
                .map(left -> left.compareTo(HORIZON) > 0 ? "Over a year" : Words.span(left.toSeconds()))
                .orElse("Not growing");
    }

    /** Says what {@link #untilFull} rests on. */
    public String basis() {
        if (isFull) {
            return "A node refuses new data";
        }
        if (growth == null) {
            return "A forecast needs an hour";
        }
        return "Data grew by " + Words.bytes(Math.max(0, growth.bytesPerDay())) + " a day in the last "
                + Words.span(Duration.between(Instant.parse(growth.since()), Instant.now())
                        .abs()
                        .toSeconds());
    }
}
