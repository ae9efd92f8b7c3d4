package io.moorage.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.moorage.client.volume.MoorageClient;
import io.moorage.crds.Moorage;
import io.moorage.operator.testing.SimulatedNodes;
import io.moorage.operator.testing.SimulatedOperator;
import io.moorage.operator.testing.SimulatedOperator.Cost;
import io.moorage.operator.testing.TestKubernetes;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** Counts what the reconcilers of a cluster and of its volumes do, with 10 and with 100 nodes. Each node has ten volumes. */
@NullMarked
class HundredNodesTest {
    private static final int VOLUMES_PER_NODE = 10;
    private static final Duration ROUND = Duration.ofSeconds(31);

    private record Costs(Cost idle, Cost death, Cost withDeadNode, Cost healing, Cost withLostFiles) {}

    @Test
    void costsGrowWithNodesPlusVolumesAndNotWithTheirProduct() throws Exception {
        assumeFalse(TestKubernetes.isReal(), "it would create pods there");
        Costs small = live(10);
        Costs large = live(100);
        // The allocated memory stands for the work of the processor, which calls do not show.
        assertThat(large.idle.bytesPerVolume()).isLessThan(2 * small.idle.bytesPerVolume());
        assertThat(large.withDeadNode.bytesPerVolume()).isLessThan(2 * small.withDeadNode.bytesPerVolume());
        assertThat(large.withLostFiles.bytesPerVolume()).isLessThan(2 * small.withLostFiles.bytesPerVolume());
        assertThat(large.idle.bytesOfCluster()).isLessThan(15 * small.idle.bytesOfCluster());
        assertThat(large.idle.volumeStatusBytes()).isLessThan(small.idle.volumeStatusBytes() + 100);
        assertThat(large.withDeadNode.clusterStatusBytes()).isLessThan(11 * small.withDeadNode.clusterStatusBytes());
        assertThat(large.withDeadNode.clusterStatusBytes()).isLessThan(150_000);
        // A node has three replicas in a cluster of any size, so its death concerns the same number of volumes.
        assertThat(large.death.nodeCalls().size()).isLessThan(8 * 100);
        assertThat(large.death.statusWrites()).isLessThan(2 * small.death.statusWrites());
        assertThat(large.healing.statusWrites()).isLessThan(2 * small.healing.statusWrites());
    }

    @Test
    void onlyTheFirstQueryOfAnOperatorIsRepeated() throws Exception {
        try (SimulatedNodes nodes = new SimulatedNodes("main-node-", 1);
                MoorageClient client = new MoorageClient(List.of(nodes.address(0)), 1, null)) {
            for (boolean isFirst : List.of(true, false)) {
                nodes.missNextQuery();
                assertThat(client.admin()
                                .describeAfterWarmUp(Duration.ofSeconds(1))
                                .get(0)
                                .reachable())
                        .isEqualTo(isFirst);
            }
        }
    }

    private static Costs live(int nodes) throws Exception {
        Random random = new Random(69);
        try (SimulatedOperator cluster = new SimulatedOperator(nodes, nodes * VOLUMES_PER_NODE, random)) {
            Cost idle = steadyRound(cluster, nodes);
            assertThat(cluster.condition(Moorage.DEGRADED)).isEqualTo("False Whole");
            assertThat(cluster.volumesWith(Moorage.DEGRADED)).isZero();

            cluster.nodes().kill(random.nextInt(nodes));
            Cost death = cluster.round(ROUND);
            Cost withDeadNode = steadyRound(cluster, nodes);
            assertThat(cluster.volumesWith(Moorage.READY)).isEqualTo(nodes * VOLUMES_PER_NODE);
            assertThat(cluster.volumesWith(Moorage.DEGRADED)).isPositive();

            Cost healing = cluster.heal();
            assertThat(cluster.nodes().areGroupsWhole()).isTrue();
            assertThat(cluster.volumesWith(Moorage.DEGRADED)).isZero();

            cluster.loseFilesOfOneVolume();
            Cost withLostFiles = steadyRound(cluster, nodes);
            assertThat(cluster.volumesWith(Moorage.READY)).isEqualTo(nodes * VOLUMES_PER_NODE - 1);

            Costs costs = new Costs(idle, death, withDeadNode, healing, withLostFiles);
            System.out.println(nodes + " nodes: " + costs);
            return costs;
        }
    }

    /** Returns the cost of a round in which nothing has changed. */
    private static Cost steadyRound(SimulatedOperator cluster, int nodes) throws Exception {
        cluster.round(ROUND);
        Cost cost = cluster.round(ROUND);
        assertThat(cost.statusWrites()).isZero();
        assertThat(cost.kubernetesRequests()).isLessThan(10);
        assertThat(cost.nodeCalls().size()).as("%s", cost.nodeCalls()).isLessThan(6 * nodes);
        return cost;
    }
}
