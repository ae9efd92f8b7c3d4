package io.moorage.console.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.sdk.model.ClusterState;
import io.moorage.sdk.model.ClusterState.ClusterCondition;
import io.moorage.sdk.model.HealthReport;
import io.moorage.sdk.model.JobInfo;
import io.moorage.sdk.model.NodeStatus;
import io.moorage.sdk.model.TrafficReport;
import io.moorage.sdk.model.TrafficReport.Growth;
import io.moorage.sdk.model.VolumeInfo;
import io.moorage.sdk.model.Wire;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FindingTest {
    private static VolumeInfo volume(String name, String phase, VolumeInfo.Encryption encryption) {
        Map<String, Object> fields =
                new HashMap<>(Map.of("name", name, "status", Map.of("phase", phase, "reason", "why")));
        fields.put("encryption", encryption);
        return Wire.JSON.convertValue(fields, VolumeInfo.class);
    }

    private static NodeStatus node(String name, String state) {
        return Wire.JSON.convertValue(Map.of("name", name, "state", state, "diskId", "disk"), NodeStatus.class);
    }

    @Test
    void aSilentNodeIsOneFindingHoweverManyVolumesItDegrades() {
        HealthReport health = new HealthReport(
                "Degraded",
                "",
                "",
                "",
                "",
                Map.of(),
                List.of(),
                List.of(volume("a", "Degraded", null), volume("b", "Degraded", null)),
                List.of(node("n0", "Unreachable")));
        assertThat(Finding.of(
                        health, List.of(new ClusterCondition("Degraded", "True", "NodesSilent", "n0")), List.of()))
                .extracting(Finding::what)
                .containsExactly("storage node n0 does not answer");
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
    void theHeadlineAgreesWithTheTiles() {
        OverviewPage filling = overview("Ready", 1000, 6000);
        assertThat(filling.forecast().untilFull()).isEqualTo("4 h");
        assertThat(filling.findings())
                .extracting(Finding::what)
                .containsExactly("at the present growth, the disks are full in 4 h");
        assertThat(filling.hasSharedDisk()).isTrue();

        OverviewPage quiet = overview("Ready", 1L << 40, 71 << 10);
        assertThat(quiet.forecast().untilFull()).isEqualTo("Over a year");
        assertThat(quiet.findings()).isEmpty();

        OverviewPage full = overview("Full", 1000, 0);
        assertThat(full.forecast().untilFull()).isEqualTo("Full");
        assertThat(full.findings()).extracting(Finding::alert).containsExactly("MoorageDiskFull");
        assertThat(overview("Stopping", 1000, 0).findings()).hasSize(1);
    }

    @Test
    void outagesComeFirstAndEveryRunbookExists() throws IOException {
        HealthReport health = new HealthReport(
                "Degraded",
                "Kubernetes is away",
                "",
                "",
                "",
                Map.of(),
                List.of(),
                List.of(
                        volume("a", "Degraded", null),
                        volume("b", "Unavailable", null),
                        volume("c", "Unavailable", new VolumeInfo.Encryption("k", 1, false, "KeyUnavailable", ""))),
                List.of(node("n0", "Full")));
        List<ClusterCondition> conditions = List.of(
                new ClusterCondition("Ready", "False", "ApiNotReady", "m"),
                new ClusterCondition("SpaceLow", "True", "DisksFilling", "m"),
                new ClusterCondition("Progressing", "False", "UpdateStuck", "m"),
                new ClusterCondition("Degraded", "True", "MoverNotRunning", "m"));
        List<Finding> findings = Finding.of(
                health,
                conditions,
                List.of(new JobInfo(
                        "j",
                        "backup",
                        null,
                        null,
                        "retrying",
                        "",
                        "",
                        null,
                        0,
                        null,
                        0,
                        null,
                        null,
                        "no route",
                        3,
                        null)));

        assertThat(findings)
                .hasSize(10)
                .filteredOn(Finding::isOutage)
                .hasSize(3)
                .isEqualTo(findings.subList(0, 3));
        assertThat(Files.readAllLines(Path.of("../docs/how-to/answer-alerts.md")))
                .containsAll(findings.stream()
                        .map(finding -> "## " + finding.alert())
                        .toList());
    }
}
