package io.moorage.console.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.admin.control.ManagedVolume.EncryptionState;
import io.moorage.api.cluster.ResourceAccess.ClusterCondition;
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
                0,
                null,
                encryption,
                null,
                new ListedVolume.Usage(0, 0, 0, 0, 0),
                new ListedVolume.State(phase, "why", List.of()));
    }

    private static ListedNode node(String name, String state) {
        return new ListedNode(name, state, "none", "", "1", 100, 1);
    }

    @Test
    void aSilentNodeIsOneFindingHoweverManyVolumesItDegrades() {
        Health health = new Health(
                "Degraded",
                "",
                "",
                List.of(volume("a", "Degraded", null), volume("b", "Degraded", null)),
                List.of(node("n0", "Unreachable")));
        assertThat(Finding.of(
                        health, List.of(new ClusterCondition("Degraded", "True", "NodesSilent", "n0")), List.of()))
                .extracting(Finding::what)
                .containsExactly("storage node n0 does not answer");
    }

    @Test
    void outagesComeFirstAndEveryRunbookExists() throws IOException {
        Health health = new Health(
                "Degraded",
                "Kubernetes is away",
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
