package io.moorage.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.crds.CommonTypes.DeletionPolicy;
import io.moorage.crds.GroupMemberBuilder;
import io.moorage.crds.GroupStatusBuilder;
import io.moorage.crds.NodeStatusBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.crds.StorageSpecBuilder;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodeCountTest {
    @Test
    void addsNodesAtOnce() {
        NodeCount count =
                decide(SnapshotBuilder.cluster(5), 3, SnapshotBuilder.nodes(3).build());
        assertThat(count.replicas()).isEqualTo(5);
        assertThat(count.leaving()).isEmpty();
        assertThat(count.refused()).isEmpty();
    }

    @Test
    void drainsNodesBeforeRemoval() {
        NodeCount count = decide(
                SnapshotBuilder.cluster(3),
                5,
                SnapshotBuilder.nodes(5).group(1, 0, 1, 3).build());
        // Node 4 is empty and removed. Node 3 has to be drained first. Neither gets new replicas.
        assertThat(count.replicas()).isEqualTo(4);
        assertThat(count.leaving()).containsExactlyInAnyOrder("main-node-3", "main-node-4");
    }

    @Test
    void removesEmptyNodes() {
        NodeCount count = decide(
                SnapshotBuilder.cluster(3),
                5,
                SnapshotBuilder.nodes(5).group(1, 0, 1, 2).build());
        assertThat(count.replicas()).isEqualTo(3);
        assertThat(count.leaving()).containsExactlyInAnyOrder("main-node-3", "main-node-4");
    }

    @Test
    void keepsUnreachableNodeWithoutAStatus() {
        NodeCount count = decide(
                SnapshotBuilder.cluster(3),
                4,
                SnapshotBuilder.nodes(4).group(1, 0, 1, 2).silent(3).build());
        assertThat(count.replicas()).isEqualTo(4);
        assertThat(count.leaving()).containsExactly("main-node-3");
    }

    @Test
    void keepsNodeWhileGroupHasNoLeader() {
        NodeCount count = decide(
                SnapshotBuilder.cluster(3),
                4,
                SnapshotBuilder.nodes(4).group(1, 0, 1, 2).leaderless().build());
        assertThat(count.replicas()).isEqualTo(4);
    }

    @Test
    void refusesFewerNodesThanReplicas() {
        NodeCount count = decide(
                SnapshotBuilder.cluster(2),
                3,
                SnapshotBuilder.nodes(3).group(1, 0, 1, 2).build());
        assertThat(count.replicas()).isEqualTo(3);
        assertThat(count.leaving()).isEmpty();
        assertThat(count.refused()).hasValueSatisfying(why -> assertThat(why).contains("at least 3"));
    }

    @Test
    void refusesRemovalWithoutFreeSpace() {
        NodeCount count = decide(
                SnapshotBuilder.cluster(3),
                4,
                SnapshotBuilder.nodes(4).group(1, 0, 1, 3).bytes(100, 1000).build());
        assertThat(count.replicas()).isEqualTo(4);
        assertThat(count.leaving()).isEmpty();
        assertThat(count.refused()).hasValueSatisfying(why -> assertThat(why).contains("too little"));
    }

    @Test
    void removesDeadNodeOnceAllGroupsHaveHealed() {
        StorageCluster cluster = withStatus(DeletionPolicy.DELETE, SnapshotBuilder.id(3), 1);
        assertThat(decide(cluster, 4, withDeadNode().build()).replicas()).isEqualTo(3);
        for (SnapshotBuilder unhealed : List.of(
                withDeadNode().group(2, 0, 1, 3),
                withDeadNode().silent(2),
                withDeadNode().leaderless())) {
            assertThat(decide(cluster, 4, unhealed.build()).replicas()).isEqualTo(4);
        }
    }

    @Test
    void keepsDeadNodeWithTheOnlyReplicaOfAGroup() {
        NodeCount count = decide(
                withStatus(DeletionPolicy.RETAIN, SnapshotBuilder.id(3), 2),
                4,
                withDeadNode().build());
        assertThat(count.replicas()).isEqualTo(4);
        assertThat(count.refused().orElseThrow()).contains("only replica of group " + SnapshotBuilder.group(2));
    }

    @ParameterizedTest
    @CsvSource({"DELETE, disk, 1, 4", "DELETE, , 1, 3", "RETAIN, disk, 1, 3", "RETAIN, disk, -1, 4", "RETAIN, , -1, 3"})
    void removesNodeThatNeverAnsweredUnlessItsDiskMayMatter(
            DeletionPolicy whenScaled, String disk, int secondsAfterCluster, int remaining) {
        PersistentVolumeClaim claim = new PersistentVolumeClaimBuilder()
                .withNewMetadata()
                .withName("data-main-node-3")
                .withCreationTimestamp(
                        Instant.ofEpochSecond(secondsAfterCluster).toString())
                .endMetadata()
                .withNewSpec()
                .withVolumeName(disk)
                .endSpec()
                .build();
        NodeCount count = NodeCount.decide(
                withStatus(whenScaled, null, 1), 4, withDeadNode().build(), List.of(claim));
        assertThat(count.replicas()).isEqualTo(remaining);
        assertThat(count.refused().isPresent()).isEqualTo(remaining == 4);
        assertThat(NodeCount.withoutStatefulSet(SnapshotBuilder.cluster(3), List.of(), List.of(claim)))
                .isEqualTo(disk == null ? 0 : 4);
        PersistentVolumeClaim restored = claim.edit()
                .editSpec()
                .withNewDataSource("", "VolumeSnapshot", "s")
                .endSpec()
                .build();
        assertThat(NodeCount.withoutStatefulSet(SnapshotBuilder.cluster(3), List.of(), List.of(restored)))
                .isEqualTo(4);
    }

    @Test
    void countsNodesOfTheStatusWhileTheStatefulSetAndItsPodsAreMissing() {
        assertThat(NodeCount.withoutStatefulSet(withStatus(DeletionPolicy.DELETE, null, 1), List.of(), List.of()))
                .isEqualTo(4);
    }

    @Test
    void newClusterGivesUpANodeThatNeverStarted() {
        StorageCluster cluster = SnapshotBuilder.cluster(3);
        cluster.setStatus(StorageClusterStatusBuilder.builder().build());
        assertThat(decide(cluster, 4, SnapshotBuilder.nodes(4).silent(3).build())
                        .replicas())
                .isEqualTo(3);
        assertThat(decide(
                                cluster,
                                4,
                                SnapshotBuilder.nodes(4).silent(2).silent(3).build())
                        .replicas())
                .isEqualTo(4);
    }

    @ParameterizedTest
    @CsvSource({"3, 1, true", "3, -1, false", "4, 1, false"})
    void abandonsOnlyOverduePodsOfRemovedNodes(int present, int overdueSeconds, boolean isAbandoned) {
        Pod pod = new PodBuilder()
                .withNewMetadata()
                .withName("main-node-3")
                .withDeletionTimestamp(Instant.EPOCH.toString())
                .endMetadata()
                .build();
        assertThat(NodeCount.isAbandoned(
                        pod, SnapshotBuilder.cluster(3), present, Instant.ofEpochSecond(overdueSeconds)))
                .isEqualTo(isAbandoned);
    }

    private static SnapshotBuilder withDeadNode() {
        return SnapshotBuilder.nodes(4).group(1, 0, 1, 2).silent(3);
    }

    /** A cluster whose last status has the fourth node with this id, and as a member of this group. */
    private static StorageCluster withStatus(DeletionPolicy whenScaled, String id, int group) {
        StorageCluster cluster = SnapshotBuilder.cluster(StorageClusterSpecBuilder.builder()
                .storage(StorageSpecBuilder.builder().whenScaled(whenScaled).build())
                .build());
        cluster.getMetadata().setCreationTimestamp(Instant.EPOCH.toString());
        cluster.setStatus(StorageClusterStatusBuilder.builder()
                .nodes(List.of(
                        NodeStatusBuilder.builder().name("main-node-3").id(id).build()))
                .groups(List.of(GroupStatusBuilder.builder()
                        .id(SnapshotBuilder.group(group).toString())
                        .replicas(3)
                        .members(List.of(
                                GroupMemberBuilder.builder().node("main-node-3").build()))
                        .build()))
                .build());
        return cluster;
    }

    private static NodeCount decide(StorageCluster cluster, int present, ClusterSnapshot snapshot) {
        return NodeCount.decide(cluster, present, snapshot, List.of());
    }
}
