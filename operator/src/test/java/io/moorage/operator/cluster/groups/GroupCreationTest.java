package io.moorage.operator.cluster.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.admin.membership.MembershipPolicy;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.crds.GroupStatusBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus.GroupMember;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.operator.cluster.SnapshotBuilder;
import io.moorage.operator.cluster.groups.GroupPlan.DesiredGroup;
import io.moorage.protocol.v1.ReplicaInfo;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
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
    void skipsCordonedNodes() {
        GroupCreation.CreationPlan result =
                decide(SnapshotBuilder.cluster(4), SnapshotBuilder.nodes(4).build(), Set.of("main-node-3"));
        assertThat(result.groups())
                .hasSize(4)
                .allSatisfy(group -> assertThat(group.addresses()).doesNotContain("main-node-3:9200"));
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
