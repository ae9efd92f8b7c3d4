package io.moorage.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.client.cluster.NodeReport;
import io.moorage.crds.NodeStatusBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpec.SelfHealing;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.crds.StorageClusterStatus.NodeStatus;
import io.moorage.crds.StorageClusterStatus.ScrubStatus;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ScrubInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ScrubScheduleTest {
    private static final Instant SUNDAY = Instant.parse("2026-03-01T03:00:00Z");

    @Test
    void scrubIsDueForSixHours() {
        StorageCluster cluster = cluster("0 3 * * sun");
        assertThat(ScrubSchedule.due(cluster, SUNDAY.minusSeconds(1))).isEmpty();
        assertThat(ScrubSchedule.due(cluster, SUNDAY)).contains(SUNDAY);
        assertThat(ScrubSchedule.due(cluster, SUNDAY.plus(Duration.ofHours(5)))).contains(SUNDAY);
        assertThat(ScrubSchedule.due(cluster, SUNDAY.plus(Duration.ofHours(7)))).isEmpty();
        cluster.getMetadata().setCreationTimestamp(SUNDAY.plusSeconds(60).toString());
        assertThat(ScrubSchedule.due(cluster, SUNDAY.plusSeconds(120)))
                .as("of a cluster that was created later")
                .isEmpty();
        assertThat(ScrubSchedule.due(cluster(null), SUNDAY)).isEmpty();
    }

    @Test
    void theVerifiedTimeIsThatOfTheOldestNodeAndNeedsAllOfThem() {
        List<NodeReport> nodes = new ArrayList<>();
        for (Instant verified : List.of(SUNDAY.plusSeconds(5), SUNDAY)) {
            nodes.add(new NodeReport(
                    "a:1",
                    Optional.of(NodeInfo.newBuilder()
                            .setVerifiedMs(verified.toEpochMilli())
                            .build()),
                    List.of(),
                    ""));
        }
        assertThat(ScrubSchedule.verified(cluster(null), nodes)).contains(SUNDAY.toString());
        nodes.add(new NodeReport("b:1", Optional.empty(), List.of(), "down"));
        assertThat(ScrubSchedule.verified(cluster(null), nodes)).isEmpty();
    }

    @Test
    void findsScheduleThatIsNeverDue() {
        assertThat(ScrubSchedule.findMistake(cluster("0 3 31 2 *"), SUNDAY))
                .hasValueSatisfying(why -> assertThat(why).contains("spec.selfHealing.scrubSchedule", "0 3 31 2 *"));
        assertThat(ScrubSchedule.due(cluster("0 3 31 2 *"), SUNDAY)).isEmpty();
        assertThat(ScrubSchedule.findMistake(cluster("0 3 * * sun"), SUNDAY)).isEmpty();
    }

    @Test
    void startsOnlyOnReachableNodesThatWereNotAsked() {
        NodeReport fresh = node("a", 0);
        NodeReport before = node("b", SUNDAY.minus(Duration.ofDays(7)).toEpochMilli());
        NodeReport asked = node("c", SUNDAY.toEpochMilli());
        NodeReport silent = new NodeReport("d:1", Optional.empty(), List.of(), "silent");
        assertThat(ScrubSchedule.notStarted(List.of(fresh, before, asked, silent), SUNDAY))
                .containsExactly(fresh, before);
    }

    @Test
    void clusterIsScrubbedWhenLastNodeHasFinished() {
        NodeStatus done = status("2026-03-01T05:00:00Z");
        NodeStatus later = status("2026-03-01T06:00:00Z");
        assertThat(ScrubSchedule.lastFinished(List.of(done, later))).contains("2026-03-01T06:00:00Z");
        assertThat(ScrubSchedule.lastFinished(List.of(done, status(null)))).isEmpty();
        assertThat(ScrubSchedule.lastFinished(
                        List.of(done, NodeStatusBuilder.builder().name("never").build())))
                .isEmpty();
        assertThat(ScrubSchedule.lastFinished(List.of())).isEmpty();
    }

    private static NodeStatus status(String finished) {
        return NodeStatusBuilder.builder()
                .name("n")
                .scrub(new ScrubStatus(SUNDAY.toString(), finished, null, 0L))
                .build();
    }

    private static NodeReport node(String name, long due) {
        NodeInfo.Builder info = NodeInfo.newBuilder().setName(name);
        if (due > 0) {
            info.setScrub(ScrubInfo.newBuilder().setDueMs(due));
        }
        return new NodeReport(name + ":1", Optional.of(info.build()), List.of(), "");
    }

    private static StorageCluster cluster(String schedule) {
        return SnapshotBuilder.cluster(StorageClusterSpecBuilder.builder()
                .selfHealing(new SelfHealing("10m", null, schedule))
                .build());
    }
}
