package io.moorage.console.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.admin.control.ManagedVolume.EncryptionState;
import io.moorage.api.cluster.ResourceAccess.ClusterCondition;
import io.moorage.api.cluster.ResourceAccess.ClusterState;
import io.moorage.api.cluster.TrafficHistory.Growth;
import io.moorage.api.cluster.TrafficHistory.Overview;
import io.moorage.client.cluster.LossTolerance;
import io.moorage.console.cluster.OverviewPage.Health;
import io.moorage.console.cluster.OverviewPage.JobRow;
import io.moorage.console.volumes.ListedVolume;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class FindingTest {
    private static ListedVolume volume(String name, String phase, EncryptionState encryption) {
        return new ListedVolume(
                name,
                3,
                "quorum",
                "disabled",
                new ListedVolume.Quota(0, 0),
                "lz4",
                false,
                new ListedVolume.Coding(null, 0, 0, new LossTolerance(2, 0), new LossTolerance(1, 0)),
                0,
                null,
                encryption,
                null,
                new ListedVolume.Usage(0, 0, 0, 0, 0),
                new ListedVolume.State(phase, "why", List.of()),
                "");
    }

    private static ListedNode node(String name, String state) {
        return new ListedNode(name, state, "none", "", "1", 100, 1, "disk");
    }

    @Test
    void aSilentNodeIsOneFindingHoweverManyVolumesItDegrades() {
        Health health = new Health(
                "Degraded",
                "",
                "",
                "",
                List.of(volume("a", "Degraded", null), volume("b", "Degraded", null)),
                List.of(node("n0", "Unreachable")));
        assertThat(Finding.of(
                        health, List.of(new ClusterCondition("Degraded", "True", "NodesSilent", "n0")), List.of()))
                .extracting(Finding::what)
                .containsExactly("storage node n0 does not answer");
    }

    private static OverviewPage overview(String nodeState, long freeBytes, long bytesPerDay) {
        return new OverviewPage(
                new Health("Ready", "", "", "", List.of(), List.of(node("n0", nodeState), node("n1", "Ready"))),
                new ClusterState("main", "storage", List.of(), 2 * freeBytes, freeBytes, true, false),
                new Overview(List.of(), List.of(), List.of(), new Growth(bytesPerDay, "2026-01-01T00:00:00Z"), ""),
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
        Health health = new Health(
                "Degraded",
                "Kubernetes is away",
                "",
                "",
                List.of(
                        volume("a", "Degraded", null),
                        volume("b", "Unavailable", null),
                        volume("c", "Unavailable", new EncryptionState("k", 1, false, "KeyUnavailable", ""))),
                List.of(node("n0", "Full")));
        List<ClusterCondition> conditions = List.of(
                new ClusterCondition("Ready", "False", "ApiNotReady", "m"),
                new ClusterCondition("SpaceLow", "True", "DisksFilling", "m"),
                new ClusterCondition("Progressing", "False", "UpdateStuck", "m"),
                new ClusterCondition("Degraded", "True", "MoverNotRunning", "m"));
        List<Finding> findings = Finding.of(
                health, conditions, List.of(new JobRow("j", "retrying", "", null, 0, null, 0, null, "no route", 3)));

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
