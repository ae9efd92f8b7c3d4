package io.moorage.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.crds.GroupStatusBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus.GroupStatus;
import io.moorage.crds.StorageClusterStatus.NodeStatus;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeStatusBuilder;
import io.moorage.operator.cluster.groups.GroupPlan;
import io.moorage.operator.common.GroupIds;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ClusterStatusAssemblerTest {
    private static final Instant NOW = Instant.parse("2026-03-01T00:00:00Z");

    @Test
    void listsMemberWithoutPodAndMeasuresItsSilence() {
        StorageCluster cluster = SnapshotBuilder.cluster(2);
        ClusterSnapshot snapshot = SnapshotBuilder.nodes(2).group(1, 0, 1, 4).build();
        List<NodeStatus> first = new ClusterStatusAssembler(cluster, snapshot, List.of(), NOW).nodes(Set.of());
        assertThat(first).extracting(NodeStatus::name).containsExactly("main-node-0", "main-node-1", "main-node-4");
        assertThat(first.get(2).state()).isEqualTo("Unreachable");
        assertThat(first.get(2).silentSince()).isEqualTo(NOW.toString());

        cluster.setStatus(StorageClusterStatusBuilder.builder().nodes(first).build());
        Instant later = NOW.plus(Duration.ofMinutes(11));
        assertThat(ClusterObserver.silentFor(cluster, snapshot, later))
                .containsEntry(SnapshotBuilder.id(4), Duration.ofMinutes(11))
                .hasSize(1);
        assertThat(new ClusterStatusAssembler(cluster, snapshot, List.of(), later)
                        .nodes(Set.of())
                        .get(2)
                        .silentSince())
                .isEqualTo(NOW.toString());
        assertThat(new ClusterStatusAssembler(
                                cluster, SnapshotBuilder.nodes(2).group(1, 0, 1).build(), List.of(), later)
                        .nodes(Set.of()))
                .as("when it is no member any more")
                .hasSize(2);
    }

    @Test
    void keepsWhatAGroupHeldWhileItHasNoLeader() {
        StorageCluster cluster = SnapshotBuilder.cluster(3);
        GroupStatus known = GroupStatusBuilder.builder(
                        group(cluster, SnapshotBuilder.nodes(3).volumes(2).bytes(1L << 40, 1L << 30)))
                .system(true)
                .build();
        cluster.setStatus(
                StorageClusterStatusBuilder.builder().groups(List.of(known)).build());

        assertThat(group(cluster, SnapshotBuilder.nodes(3).afterPowerCut()))
                .extracting(GroupStatus::system, GroupStatus::volumes, GroupStatus::storedBytes)
                .containsExactly(true, 2, 1L << 30);
        assertThat(group(cluster, SnapshotBuilder.nodes(3)).volumes()).isZero();
    }

    private static GroupStatus group(StorageCluster cluster, SnapshotBuilder nodes) {
        return new ClusterStatusAssembler(cluster, nodes.group(1, 0, 1, 2).build(), List.of(), NOW)
                .groups(GroupPlan.of(cluster, List.of(), GroupIds.recovered(cluster)), id -> Optional.empty())
                .get(0);
    }

    @Test
    void logicalBytesAreThoseOfAllVolumesThatReportSome() {
        assertThat(ClusterStatusAssembler.logicalBytes(List.of())).isZero();
        assertThat(ClusterStatusAssembler.logicalBytes(
                        List.of(volume(5L << 30), volume(null), new Volume(), volume(7L))))
                .isEqualTo((5L << 30) + 7);
    }

    private static Volume volume(Long logicalBytes) {
        Volume volume = new Volume();
        volume.setStatus(
                VolumeStatusBuilder.builder().logicalBytes(logicalBytes).build());
        return volume;
    }

    @Test
    void nodeWithoutCertificateIsNotSilent() {
        StorageCluster cluster = SnapshotBuilder.cluster(1);
        ClusterSnapshot snapshot =
                SnapshotBuilder.nodes(1).group(1, 0).silent(0).build();
        Pod pod = new PodBuilder()
                .withNewMetadata()
                .withName("main-node-0")
                .endMetadata()
                .withNewSpec()
                .endSpec()
                .build();
        assertThat(new ClusterStatusAssembler(cluster, snapshot, List.of(pod), NOW).nodes(Set.of()))
                .singleElement()
                .satisfies(node -> assertThat(node.silentSince()).isNull());
        // If its machine is lost, the pod never ends.
        pod.getMetadata().setDeletionTimestamp(NOW.toString());
        assertThat(new ClusterStatusAssembler(cluster, snapshot, List.of(pod), NOW).nodes(Set.of()))
                .singleElement()
                .satisfies(node -> assertThat(node.silentSince()).isEqualTo(NOW.toString()));
    }
}
