package io.moorage.console.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.sdk.internal.wire.Wire;
import io.moorage.sdk.model.ClusterState;
import io.moorage.sdk.model.HealthReport;
import io.moorage.sdk.model.NodeStatus;
import io.moorage.sdk.model.TrafficReport;
import io.moorage.sdk.model.TrafficReport.Growth;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ForecastTest {
    private static NodeStatus node(String name, String state) {
        return Wire.JSON.convertValue(Map.of("name", name, "state", state, "diskId", "disk"), NodeStatus.class);
    }

    private static OverviewPage overview(String nodeState, long freeBytes, long bytesPerDay) {
        return new OverviewPage(
                new HealthReport(
                        "Ready",
                        "",
                        "",
                        "",
                        "",
                        Map.of(),
                        List.of(),
                        List.of(),
                        List.of(node("n0", nodeState), node("n1", "Ready"))),
                new ClusterState("main", "storage", List.of(), 2 * freeBytes, freeBytes, true, false),
                new TrafficReport(List.of(), List.of(), List.of(), new Growth(bytesPerDay, "2026-01-01T00:00:00Z"), ""),
                List.of(),
                "");
    }

    @Test
    void theTileSaysHowLongTheSpaceLasts() {
        OverviewPage filling = overview("Ready", 1000, 6000);
        assertThat(filling.forecast().untilFull()).isEqualTo("4 h");

        assertThat(filling.hasSharedDisk()).isTrue();

        OverviewPage quiet = overview("Ready", 1L << 40, 71 << 10);
        assertThat(quiet.forecast().untilFull()).isEqualTo("Over a year");

        OverviewPage full = overview("Full", 1000, 0);
        assertThat(full.forecast().untilFull()).isEqualTo("Full");
    }
}
