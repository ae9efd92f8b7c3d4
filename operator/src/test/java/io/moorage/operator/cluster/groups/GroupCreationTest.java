package io.moorage.operator.cluster.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.moorage.admin.membership.MembershipPolicy;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.NodeReport;
import io.moorage.crds.GroupStatusBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus.GroupMember;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpec.Isolation;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.operator.cluster.SnapshotBuilder;
import io.moorage.operator.cluster.groups.GroupPlan.DesiredGroup;
import io.moorage.operator.common.ReplicaLimit;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.ReplicaInfo;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class GroupCreationTest {
    @Test
    void threeNodesGetThreeGroupsWithDifferentLeaders() {
        GroupCreation.CreationPlan result =
                decide(SnapshotBuilder.cluster(3), SnapshotBuilder.nodes(3).build(), Set.of());
        assertThat(result.waiting()).isEmpty();
        assertThat(result.groups()).hasSize(3).allSatisfy(group -> {
            assertThat(group.members()).hasSize(3);
            assertThat(group.addresses()).doesNotHaveDuplicates();
        });
        Map<String, Long> preferred = result.groups().stream()
                .flatMap(group -> group.members().stream())
                .filter(member -> member.getPriority() > 0)
                .collect(Collectors.groupingBy(member -> member.getNodeId(), Collectors.counting()));
        assertThat(preferred).hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(ints = {13, 36, 37, 100})
    void everyNodeGetsThreeReplicasByDefault(int nodes) {
        Map<String, Long> replicas =
                decide(
                                SnapshotBuilder.cluster(nodes),
                                SnapshotBuilder.nodes(nodes).build(),
                                Set.of())
                        .groups()
                        .stream()
                        .flatMap(group -> group.addresses().stream())
                        .collect(Collectors.groupingBy(address -> address, Collectors.counting()));

        assertThat(replicas.values()).hasSize(nodes).containsOnly(3L);
    }

    @Test
    void groupsBeginOnDifferentNodesAndEndOnTheirPreferredLeaders() {
        List<GroupCreation.NewGroup> groups = decide(
                        SnapshotBuilder.cluster(3), SnapshotBuilder.nodes(3).build(), Set.of())
                .groups();
        assertThat(groups)
                .extracting(group -> group.addresses().get(0))
                .hasSize(3)
                .doesNotHaveDuplicates();
        assertThat(groups)
                .allSatisfy(group -> assertThat(group.members())
                        .filteredOn(member -> member.getPriority() > 0)
                        .singleElement()
                        .satisfies(leader -> assertThat(group.addresses().get(2))
                                .startsWith(Members.nameOf(leader.getNodeId()) + ":")));
    }

    @Test
    void oneNodeGetsGroupOfOne() {
        GroupCreation.CreationPlan result =
                decide(SnapshotBuilder.cluster(1), SnapshotBuilder.nodes(1).build(), Set.of());
        assertThat(result.groups())
                .singleElement()
                .satisfies(group -> assertThat(group.members()).hasSize(1));
    }

    @Test
    void waitsForAllNodes() {
        GroupCreation.CreationPlan silent = decide(
                SnapshotBuilder.cluster(3), SnapshotBuilder.nodes(3).silent(1).build(), Set.of());
        assertThat(silent.groups()).isEmpty();
        assertThat(silent.waiting()).hasValueSatisfying(why -> assertThat(why).contains("main-node-1"));
        GroupCreation.CreationPlan few =
                decide(SnapshotBuilder.cluster(5), SnapshotBuilder.nodes(3).build(), Set.of());
        assertThat(few.groups()).isEmpty();
    }

    @Test
    void doesNotRecreateGroupThatHeldData() {
        StorageCluster cluster = SnapshotBuilder.cluster(3);
        String lost = GroupPlan.of(cluster, List.of()).desired().get(0).id().toString();
        cluster.setStatus(StorageClusterStatusBuilder.builder()
                .groups(List.of(GroupStatusBuilder.builder()
                        .id(lost)
                        .replicas(3)
                        .members(List.of(new GroupMember("main-node-0", SnapshotBuilder.id(0), null, null, null, null)))
                        .build()))
                .build());
        GroupCreation.CreationPlan result =
                decide(cluster, SnapshotBuilder.nodes(3).build(), Set.of());
        assertThat(result.groups())
                .hasSize(2)
                .noneMatch(group -> group.id().toString().equals(lost));
        assertThat(result.waiting()).hasValueSatisfying(why -> assertThat(why).contains(lost));
    }

    @Test
    void completesInterruptedCreation() {
        StorageCluster cluster = SnapshotBuilder.cluster(3);
        SnapshotBuilder nodes = SnapshotBuilder.nodes(3)
                .group(1, 0, 1, 2)
                .group(2, 1, 2, 0)
                .group(3, 2, 0, 1)
                .withoutReplicas(2);
        List<DesiredGroup> desired = GroupPlan.of(cluster, List.of()).desired();
        for (int i = 0; i < 3; i++) {
            nodes.withId(i + 1, desired.get(i).id());
        }
        GroupCreation.CreationPlan result = decide(cluster, nodes.build(), Set.of());
        // The third group has no replica on its leader: its state is unclear, so that it is not completed.
        assertThat(result.groups())
                .hasSize(2)
                .allSatisfy(group -> assertThat(group.addresses()).containsExactly("main-node-2:9200"))
                .allSatisfy(group -> assertThat(group.members()).hasSize(3));
    }

    @Test
    void addsNoEmptyVoterToAGroupWhoseStatesAreEmptyAfterAPowerCut() {
        StorageCluster cluster = SnapshotBuilder.cluster(3);
        GroupId id = GroupPlan.of(cluster, List.of()).desired().get(0).id();
        SnapshotBuilder nodes = SnapshotBuilder.nodes(3)
                .group(1, 0, 1, 2)
                .withId(1, id)
                .withoutReplicas(2)
                .silent(1)
                .afterPowerCut();
        assertThat(decide(cluster, nodes.build(), Set.of()).groups()).isEmpty();
    }

    @Test
    void skipsCordonedNodes() {
        GroupCreation.CreationPlan result =
                decide(SnapshotBuilder.cluster(4), SnapshotBuilder.nodes(4).build(), Set.of("main-node-3"));
        assertThat(result.groups())
                .hasSize(4)
                .allSatisfy(group -> assertThat(group.addresses()).doesNotContain("main-node-3:9200"));
    }

    @ParameterizedTest
    @CsvSource({"3, 25, 100, 22", "3, 125, 100, 100", "3, 0, 100, 100", "3, 1, 100, 0", "100, 50, 1000, 1000"})
    void volumesGetTheirOwnGroupsWhileNodesHaveMemory(int nodes, int maxReplicas, int volumes, int expected) {
        StorageCluster cluster = SnapshotBuilder.cluster(nodes);
        GroupPlan plan = GroupPlan.of(
                cluster,
                IntStream.range(0, volumes)
                        .mapToObj(GroupCreationTest::dedicated)
                        .toList());
        MembershipPolicy policy = new MembershipPolicy(group -> 3, Duration.ofMinutes(10), Set.of(), Set.of());
        GroupCreation.CreationPlan result =
                new GroupCreation(cluster, plan, limited(SnapshotBuilder.nodes(nodes), maxReplicas), policy).plan();
        assertThat(result.groups()).hasSize(nodes + expected);
        assertThat(result.waiting()).as("the cluster is not blocked").isEmpty();
    }

    @Test
    void refusalNamesTheRemedy() {
        SnapshotBuilder nodes = SnapshotBuilder.nodes(4).group(1, 0, 1, 2).group(2, 0, 1, 3);
        assertThat(ReplicaLimit.refusal(limited(nodes, 3), 3)).isEmpty();
        assertThat(ReplicaLimit.refusal(limited(nodes, 2), 3))
                .hasValueSatisfying(why -> assertThat(why.message()).contains("2 of 4", "spec.resources"));
    }

    private static ClusterSnapshot limited(SnapshotBuilder nodes, int maxReplicas) {
        return new ClusterSnapshot(nodes.build().nodes().stream()
                .map(node -> new NodeReport(
                        node.address(),
                        node.info()
                                .map(info -> info.toBuilder()
                                        .setMaxReplicas(maxReplicas)
                                        .build()),
                        node.replicas(),
                        ""))
                .toList());
    }

    private static Volume dedicated(int number) {
        Volume volume = new Volume();
        volume.setMetadata(new ObjectMetaBuilder()
                .withName("v" + number)
                .withUid(new UUID(1, number).toString())
                .build());
        volume.setSpec(VolumeSpecBuilder.builder()
                .isolation(Isolation.DEDICATED)
                .replicas(3)
                .build());
        return volume;
    }

    private static GroupCreation.CreationPlan decide(
            StorageCluster cluster, ClusterSnapshot snapshot, Set<String> cordoned) {
        GroupPlan plan = GroupPlan.of(cluster, List.of());
        MembershipPolicy policy = new MembershipPolicy(
                group -> plan.replicas(group, ReplicaInfo.getDefaultInstance()),
                Duration.ofMinutes(10),
                cordoned,
                Set.of());
        return new GroupCreation(cluster, plan, snapshot, policy).plan();
    }
}
