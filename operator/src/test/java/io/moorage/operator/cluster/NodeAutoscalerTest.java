package io.moorage.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.crds.DesiredNodes;
import io.moorage.crds.NodeStatusBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpec.NodeAutoscaling;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.crds.StorageSpecBuilder;
import io.moorage.testkit.MockKubernetes;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class NodeAutoscalerTest {
    private static final Instant NOW = Instant.parse("2026-01-01T12:00:00Z");

    @Test
    void keepsNodesThatPromisesNeed() {
        StorageCluster cluster = SnapshotBuilder.cluster(StorageClusterSpecBuilder.builder()
                .nodes(5)
                .autoscaling(new NodeAutoscaling(3, 6, 70, "30m"))
                .storage(StorageSpecBuilder.builder().overcommitPercent(200).build())
                .build());
        StorageClusterStatusBuilder status = StorageClusterStatusBuilder.builder()
                .capacityBytes(500L)
                .usedBytes(1L)
                .nodes(List.of(NodeStatusBuilder.builder().capacityBytes(100L).build()));
        assertThat(NodeAutoscaler.decide(cluster, status.promisedBytes(800L).build(), true, NOW))
                .isPresent();
        assertThat(NodeAutoscaler.decide(cluster, status.promisedBytes(801L).build(), true, NOW))
                .isEmpty();
    }

    @Test
    void addsNodeAboveTarget() {
        assertThat(decide(3, 71, null, true)).isEqualTo(4);
        assertThat(decide(3, 70, null, true)).isEqualTo(3);
        assertThat(decide(6, 95, null, true)).isEqualTo(6);
    }

    @Test
    void removesNodeIfOthersStayBelowTarget() {
        assertThat(decide(5, 39, null, true)).isEqualTo(4);
        assertThat(decide(5, 41, null, true)).isEqualTo(5);
        assertThat(decide(3, 1, null, true)).isEqualTo(3);
    }

    @Test
    void waitsForCoolDownAndOtherChanges() {
        assertThat(decide(3, 90, "2026-01-01T11:31:00Z", true)).isEqualTo(3);
        assertThat(decide(3, 90, "2026-01-01T11:29:00Z", true)).isEqualTo(4);
        assertThat(decide(3, 90, null, false)).isEqualTo(3);
    }

    @Test
    void appliesBoundsAtOnce() {
        assertThat(decide(1, 10, "2026-01-01T11:59:00Z", false)).isEqualTo(3);
        assertThat(decide(9, 10, "2026-01-01T11:59:00Z", false)).isEqualTo(6);
    }

    @Test
    void leavesTheSpecAloneAndYieldsToItsChanges() {
        StorageClusterSpecBuilder manifest =
                StorageClusterSpecBuilder.builder().nodes(3).autoscaling(new NodeAutoscaling(3, 6, 70, "30m"));
        try (MockKubernetes kubernetes = new MockKubernetes();
                KubernetesClient client = kubernetes.client()) {
            StorageCluster cluster =
                    client.resource(SnapshotBuilder.cluster(manifest.build())).create();
            NodeAutoscaler.record(cluster, Optional.of(new NodeAutoscaler(4, "full")), NOW.toString(), client);
            cluster = client.resource(cluster).get();
            assertThat(cluster.getSpec()).isEqualTo(manifest.build());
            assertThat(DesiredNodes.of(cluster)).isEqualTo(4);

            int writes = kubernetes.writes();
            NodeAutoscaler.record(cluster, Optional.empty(), NOW.toString(), client);
            assertThat(kubernetes.writes()).isEqualTo(writes);

            cluster.setSpec(StorageClusterSpecBuilder.builder().nodes(3).build());
            assertThat(DesiredNodes.of(cluster)).as("without autoscaling").isEqualTo(4);
            assertThat(NodeAutoscaler.describeChoice(cluster).orElseThrow())
                    .contains("4 storage nodes", DesiredNodes.ANNOTATION);
            assertThat(NodeAutoscaler.describeOverride(cluster)).isEmpty();
            cluster.setSpec(manifest.nodes(5).build());
            assertThat(DesiredNodes.of(cluster)).as("scaled by hand").isEqualTo(5);
            assertThat(NodeAutoscaler.describeOverride(cluster).orElseThrow())
                    .contains("5 storage nodes", "nodes=4,spec.nodes=3");
            NodeAutoscaler.record(cluster, Optional.empty(), NOW.toString(), client);
            assertThat(DesiredNodes.of(client.resource(cluster).get()))
                    .as("scaled back by hand")
                    .isEqualTo(3);
        }
    }

    private static int decide(int nodes, long used, String last, boolean settled) {
        StorageCluster cluster = SnapshotBuilder.cluster(StorageClusterSpecBuilder.builder()
                .nodes(nodes)
                .autoscaling(new NodeAutoscaling(3, 6, 70, "30m"))
                .build());
        StorageClusterStatus status = StorageClusterStatusBuilder.builder()
                .capacityBytes(100L)
                .usedBytes(used)
                .lastScaleTime(last)
                .build();
        Optional<NodeAutoscaler> decision = NodeAutoscaler.decide(cluster, status, settled, NOW);
        return decision.map(NodeAutoscaler::nodes).orElse(nodes);
    }
}
