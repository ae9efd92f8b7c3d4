package io.moorage.operator.cluster.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.moorage.admin.membership.MembershipStep;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.crds.GroupStatusBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpec.GroupPool;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.crds.StorageClusterStatus.GroupStatus;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpec.Isolation;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.crds.VolumeStatusBuilder;
import io.moorage.operator.cluster.SnapshotBuilder;
import io.moorage.operator.cluster.groups.GroupPlan.DesiredGroup;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReplicaInfo;
import java.util.List;
import org.junit.jupiter.api.Test;

class GroupRemovalTest {
    private static final GroupId GROUP = SnapshotBuilder.group(7);

    @Test
    void removesMembersOneByOneAndLastOnlyIfEmpty() {
        assertThat(steps(plan(0), SnapshotBuilder.nodes(3).group(7, 1, 0, 2).closed()))
                .singleElement()
                .isInstanceOfSatisfying(
                        MembershipStep.Reconfigure.class,
                        step -> assertThat(step.members())
                                .extracting(Member::getNodeId)
                                .containsExactly(SnapshotBuilder.id(1), SnapshotBuilder.id(0)));
        assertThat(steps(plan(0), SnapshotBuilder.nodes(3).group(7, 1).closed().leftover(7, 0)))
                .as("leftover replicas are dropped first")
                .isEmpty();
        assertThat(steps(plan(0), SnapshotBuilder.nodes(3).group(7, 1).closed()))
                .singleElement()
                .isInstanceOfSatisfying(MembershipStep.Remove.class, step -> {
                    assertThat(step.ifEmpty()).isTrue();
                    assertThat(step.nodeAddress()).isEqualTo("main-node-1:9200");
                });
    }

    @Test
    void keepsGroupWithVolumeOrWhileNodeIsSilent() {
        assertThat(steps(
                        plan(0),
                        SnapshotBuilder.nodes(4).group(7, 1, 0, 2).closed().silent(3)))
                .isEmpty();
        assertThat(steps(
                        plan(0),
                        SnapshotBuilder.nodes(3).group(7, 1, 0, 2).closed().volumes(1)))
                .isEmpty();
        assertThat(steps(plan(1), SnapshotBuilder.nodes(3).group(7, 1, 0, 2).closed()))
                .isEmpty();
    }

    @Test
    void closesGroupBeforeItIsRemovedAndOpensItIfItIsNeeded() {
        SnapshotBuilder open = SnapshotBuilder.nodes(3).group(7, 1, 0, 2);
        assertThat(steps(plan(0), open)).isEmpty();
        assertThat(toCloseOrOpen(plan(0), open)).containsExactly(GROUP);
        assertThat(toCloseOrOpen(plan(1), open)).isEmpty();
        SnapshotBuilder closed = SnapshotBuilder.nodes(3).group(7, 1, 0, 2).closed();
        assertThat(toCloseOrOpen(plan(0), closed)).isEmpty();
        assertThat(toCloseOrOpen(plan(1), closed)).containsExactly(GROUP);
        assertThat(toCloseOrOpen(
                        plan(0), SnapshotBuilder.nodes(3).group(7, 1, 0, 2).volumes(1)))
                .isEmpty();
    }

    @Test
    void closedGroupIsHealedAndStaysUntilItsExtentsHaveMoved() {
        SnapshotBuilder storing =
                SnapshotBuilder.nodes(3).group(7, 1, 0).closed().extentOwners(1);
        assertThat(steps(plan(0), storing)).isEmpty();
        assertThat(GroupRemoval.obstacle(
                        plan(0), storing.build(), storing.build().group(GROUP).orElseThrow()))
                .hasValueSatisfying(why -> assertThat(why).contains("when its data has moved"));
        assertThat(plan(0).replicas(
                                GROUP,
                                storing.build().group(GROUP).orElseThrow().description()))
                .isEqualTo(3);
    }

    @Test
    void keepsGroupThatVolumeNames() {
        assertThat(plan(0, volume(Isolation.SHARED, null)).isObsolete(GROUP)).isTrue();
        assertThat(plan(0, volume(Isolation.DEDICATED, GROUP)).isObsolete(GROUP))
                .isFalse();
        assertThat(plan(0, volume(Isolation.SHARED, GROUP)).isObsolete(GROUP)).isFalse();
        Volume deleted = volume(Isolation.DEDICATED, GROUP);
        deleted.getMetadata().setDeletionTimestamp("2026-01-01T00:00:00Z");
        assertThat(plan(0, deleted).isObsolete(GROUP))
                .as("its data is being deleted")
                .isFalse();
    }

    @Test
    void removesSharedGroupOnlyIfTheSpecAsksForFewer() {
        StorageCluster cluster = cluster(0, null);
        GroupPlan plan = GroupPlan.of(cluster, List.of());
        assertThat(plan.isObsolete(GROUP)).isFalse();
        cluster.setSpec(StorageClusterSpecBuilder.builder(cluster.getSpec())
                .groups(List.of(new GroupPool(3, 1)))
                .build());
        assertThat(GroupPlan.of(cluster, List.of()).isObsolete(GROUP)).isTrue();
        GroupStatus status = cluster.getStatus().groups().get(0);
        cluster.setStatus(StorageClusterStatusBuilder.builder()
                .groups(List.of(GroupStatusBuilder.builder(status).system(true).build()))
                .build());
        assertThat(GroupPlan.of(cluster, List.of()).isObsolete(GROUP))
                .as("it holds the system volume")
                .isFalse();
        ReplicaInfo two = ReplicaInfo.newBuilder()
                .addMembers(Member.newBuilder())
                .addMembers(Member.newBuilder())
                .build();
        assertThat(plan.replicas(GROUP, two)).isEqualTo(3);
        assertThat(plan(0).replicas(GROUP, two)).as("of an obsolete group").isEqualTo(2);
    }

    @Test
    void groupHasAsManyMembersAsItsVolumesWant() {
        StorageCluster cluster = SnapshotBuilder.cluster(6);
        List<DesiredGroup> pool = GroupPlan.of(cluster, List.of()).desired();
        GroupId first = pool.get(0).id();
        GroupPlan plan = GroupPlan.of(cluster, List.of());
        assertThat(plan.replicas(first, wanted(5))).isEqualTo(5);
        assertThat(plan.replicas(first, wanted(1))).as("not less than its pool").isEqualTo(3);
        assertThat(plan(1).replicas(GROUP, wanted(5))).as("not in the spec").isEqualTo(5);
        assertThat(plan(1).replicas(GROUP, wanted(1))).as("not in the spec").isEqualTo(1);
    }

    @Test
    void poolKeepsAGroupForNewVolumes() {
        StorageCluster cluster = SnapshotBuilder.cluster(5);
        List<DesiredGroup> pool = GroupPlan.of(cluster, List.of()).desired();
        assertThat(pool).hasSize(5);
        cluster.setStatus(raised(pool.subList(0, 4)));
        assertThat(GroupPlan.of(cluster, List.of()).desired()).isEqualTo(pool);
        cluster.setStatus(raised(pool));
        assertThat(GroupPlan.of(cluster, List.of()).desired()).hasSize(6).containsAll(pool);
    }

    private static StorageClusterStatus raised(List<DesiredGroup> groups) {
        return StorageClusterStatusBuilder.builder()
                .groups(groups.stream()
                        .map(group -> GroupStatusBuilder.builder()
                                .id(group.id().toString())
                                .replicas(5)
                                .members(List.of())
                                .build())
                        .toList())
                .build();
    }

    private static ReplicaInfo wanted(int replicas) {
        return ReplicaInfo.newBuilder().setWantedReplicas(replicas).build();
    }

    @Test
    void groupIsRemovedWhenNoNodeHasReplica() {
        GroupPlan plan = plan(0);
        assertThat(plan.isRemoved(GROUP, SnapshotBuilder.nodes(3).build())).isTrue();
        assertThat(plan.isRemoved(GROUP, SnapshotBuilder.nodes(3).silent(0).build()))
                .isFalse();
        assertThat(plan.isRemoved(GROUP, SnapshotBuilder.nodes(3).group(7, 0).build()))
                .isFalse();
        assertThat(plan.isRemoved(GROUP, SnapshotBuilder.nodes(3).leftover(7, 2).build()))
                .isFalse();
        assertThat(plan(3).isRemoved(GROUP, SnapshotBuilder.nodes(3).build()))
                .as("it held volumes: it is lost, not removed")
                .isFalse();
    }

    private static List<MembershipStep> steps(GroupPlan plan, SnapshotBuilder nodes) {
        return GroupRemoval.plan(plan, nodes.build());
    }

    private static List<GroupId> toCloseOrOpen(GroupPlan plan, SnapshotBuilder nodes) {
        return GroupRemoval.toCloseOrOpen(plan, nodes.build()).stream()
                .map(GroupSnapshot::id)
                .toList();
    }

    private static GroupPlan plan(int volumesInIt, Volume... volumes) {
        return GroupPlan.of(cluster(volumesInIt, true), List.of(volumes));
    }

    private static StorageCluster cluster(int volumesInIt, Boolean dedicated) {
        StorageCluster cluster = SnapshotBuilder.cluster(3);
        cluster.setStatus(StorageClusterStatusBuilder.builder()
                .groups(List.of(GroupStatusBuilder.builder()
                        .id(GROUP.toString())
                        .replicas(3)
                        .dedicated(dedicated)
                        .volumes(volumesInIt)
                        .members(List.of())
                        .build()))
                .build());
        return cluster;
    }

    private static Volume volume(Isolation isolation, GroupId group) {
        Volume volume = new Volume();
        volume.setMetadata(new ObjectMetaBuilder().withName("v").withUid("u").build());
        volume.setSpec(VolumeSpecBuilder.builder().isolation(isolation).build());
        if (group != null) {
            volume.setStatus(
                    VolumeStatusBuilder.builder().group(group.toString()).build());
        }
        return volume;
    }
}
