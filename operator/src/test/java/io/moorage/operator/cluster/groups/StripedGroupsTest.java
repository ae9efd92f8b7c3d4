package io.moorage.operator.cluster.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.GroupStatusBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.crds.VolumeStatus.ErasureCodingStatus;
import io.moorage.crds.VolumeStatusBuilder;
import io.moorage.operator.cluster.SnapshotBuilder;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which striped groups a cluster gets, and when they go. */
class StripedGroupsTest {
    private static final ErasureCode CODE = new ErasureCode(4, 2);
    private static final GroupId EXISTING = CODE.groupId(new UUID(1, 1));

    private static Volume volume(String code, long generation) {
        Volume volume = new Volume();
        volume.setMetadata(new ObjectMetaBuilder()
                .withName("photos")
                .withUid("v")
                .withGeneration(generation)
                .build());
        volume.setSpec(
                VolumeSpecBuilder.builder().clusterRef(new Reference("main")).build());
        volume.setStatus(VolumeStatusBuilder.builder()
                .erasureCoding(new ErasureCodingStatus(code, 0L, 0L, null, null))
                .build());
        return volume;
    }

    private static StorageCluster withExistingGroup(int nodes) {
        return withGroup(nodes, EXISTING, 6);
    }

    private static StorageCluster withGroup(int nodes, GroupId id, int replicas) {
        StorageCluster cluster = SnapshotBuilder.cluster(nodes);
        cluster.setStatus(StorageClusterStatusBuilder.builder()
                .groups(List.of(GroupStatusBuilder.builder()
                        .id(id.toString())
                        .replicas(replicas)
                        .volumes(0)
                        .erasureCode("4+2")
                        .build()))
                .build());
        return cluster;
    }

    private static List<GroupId> striped(StorageCluster cluster, Volume volume) {
        return GroupPlan.of(cluster, List.of(volume)).desired().stream()
                .map(GroupPlan.DesiredGroup::id)
                .filter(id -> ErasureCode.of(id).isPresent())
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"5, 0", "6, 1", "7, 7", "8, 4", "9, 3", "12, 2", "25, 12", "97, 33", "100, 34"})
    void aCodeGetsSoManyGroupsThatAllNodesHaveEquallyManyShards(int nodes, int groups) {
        assertThat(striped(SnapshotBuilder.cluster(nodes), volume("4+2", 1))).hasSize(groups);
    }

    @Test
    void existingGroupsCountAndNoIdIsUsedAgain() {
        assertThat(striped(withExistingGroup(6), volume("4+2", 1))).containsExactly(EXISTING);
        assertThat(striped(withExistingGroup(9), volume("4+2", 1))).hasSize(3).contains(EXISTING);
        assertThat(striped(withExistingGroup(5), volume("4+2", 1))).containsExactly(EXISTING);
        assertThat(striped(SnapshotBuilder.cluster(6), volume("4+2", 1)))
                .doesNotContainAnyElementsOf(striped(SnapshotBuilder.cluster(6), volume("4+2", 3)));
    }

    @Test
    void aGroupWhoseRemovalHasBegunIsReplacedWhenItsCodeIsWantedAgain() {
        Volume volume = volume("4+2", 1);
        GroupId first = striped(SnapshotBuilder.cluster(6), volume).get(0);
        StorageCluster removing = withGroup(6, first, 1);

        assertThat(striped(removing, volume)).hasSize(1).doesNotContain(first);
        assertThat(GroupPlan.of(removing, List.of(volume))
                        .isRemoved(first, SnapshotBuilder.nodes(6).build()))
                .isTrue();
    }

    @Test
    void aGroupIsClosedOnlyWhenNoVolumeHasItsCodeAndItIsEmpty() {
        GroupPlan wanted = GroupPlan.of(withExistingGroup(6), List.of(volume("4+2", 1)));
        GroupPlan unwanted = GroupPlan.of(withExistingGroup(6), List.of(volume(null, 2)));
        SnapshotBuilder nodes =
                SnapshotBuilder.nodes(6).group(7, 0, 1, 2, 3, 4, 5).withId(7, EXISTING);
        assertThat(GroupRemoval.toCloseOrOpen(wanted, nodes.build())).isEmpty();
        assertThat(GroupRemoval.toCloseOrOpen(unwanted, nodes.build())).hasSize(1);

        ClusterSnapshot withData = nodes.extentOwners(1).build();
        assertThat(GroupRemoval.toCloseOrOpen(unwanted, withData)).isEmpty();
        assertThat(unwanted.replicas(
                        EXISTING, withData.group(EXISTING).orElseThrow().description()))
                .isEqualTo(6);
    }
}
