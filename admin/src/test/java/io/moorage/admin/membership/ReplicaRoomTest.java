package io.moorage.admin.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.admin.membership.MembershipStep.Blocked;
import io.moorage.admin.membership.MembershipStep.MoveLeader;
import io.moorage.admin.membership.MembershipStep.Prepare;
import io.moorage.admin.membership.MembershipStep.Reconfigure;
import io.moorage.admin.membership.MembershipStep.Remove;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.NodeState;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Role;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The planners on disks of 1000 bytes with a reserve of 100. The first member of a group leads it. */
class ReplicaRoomTest {
    private static final MembershipPolicy POLICY =
            new MembershipPolicy(group -> 3, Duration.ofMinutes(10), Set.of(), Set.of());

    private final Map<String, NodeInfo.Builder> nodes = new TreeMap<>();
    private final Map<String, List<ReplicaInfo.Builder>> replicas = new TreeMap<>();

    @ParameterizedTest
    @CsvSource({"0, true", "550, true", "900, true", "901, false"})
    void anEmptyDiskGetsItsReplicaIfThatFitsBesideTheReserve(long bytes, boolean fits) {
        group(1, bytes, "a", "b");
        node("c");

        assertThat(plan()).singleElement().isInstanceOf(fits ? Prepare.class : Blocked.class);
    }

    @Test
    void aNodeThatDoesNotReportItsReserveHasTheDefault() {
        group(1, 876, "a", "b");
        node("c").clearReserveBytes();

        assertThat(plan())
                .singleElement()
                .isInstanceOfSatisfying(
                        Blocked.class, step -> assertThat(step.reason()).contains("876", "does not fit on c"));
    }

    @Test
    void groupsDoNotCountOnTheSameSpace() {
        group(1, 400, "a", "b");
        group(2, 400, "a", "b");
        group(3, 400, "a", "b");
        node("c");
        assertThat(plan()).hasExactlyElementsOfTypes(Prepare.class, Prepare.class, Blocked.class);

        for (int group = 1; group <= 3; group++) {
            replica(group, "c").setState(ReplicaState.REPLICA_STATE_JOINING);
        }
        assertThat(plan()).hasExactlyElementsOfTypes(Reconfigure.class, Reconfigure.class, Blocked.class);
    }

    @ParameterizedTest
    @CsvSource({"400, true", "401, false"})
    void bytesThatAMemberHasYetToFetchAreTaken(long missingBytes, boolean fits) {
        group(1, 500, "a", "b");
        group(2, 500, "a", "b", "c");
        replicas.get("c").get(0).setMissingExtents(1).setMissingBytes(missingBytes);

        assertThat(plan()).singleElement().isInstanceOf(fits ? Prepare.class : Blocked.class);
    }

    @Test
    void nodesThatShareADiskShareItsRoom() {
        group(1, 500, "a", "b");
        group(2, 500, "a", "b");
        node("c").setDiskId("disk");
        node("d").setDiskId("disk");

        assertThat(plan()).hasExactlyElementsOfTypes(Prepare.class, Blocked.class);
    }

    @Test
    void aDamagedReplicaMakesRoomForItsSuccessorOnlyWhileAMemberHasAllData() {
        group(1, 800, "a", "b");
        node("c").setFreeBytes(200);
        replica(1, "c").setState(ReplicaState.REPLICA_STATE_DAMAGED);
        assertThat(plan()).singleElement().isInstanceOf(Remove.class);

        List.of("a", "b").forEach(name -> replicas.get(name).get(0).setMissingExtents(1));
        assertThat(plan()).singleElement().isInstanceOf(Blocked.class);
        node("c").setFreeBytes(1000);
        assertThat(plan()).singleElement().isInstanceOf(Blocked.class);
    }

    @Test
    void theReplicaOfAFormerMemberStaysWhileAllMembersLackExtents() {
        group(1, 10, "a", "b", "c");
        replicas.values().forEach(own -> own.get(0).setMissingExtents(1));
        replica(1, "d").setState(ReplicaState.REPLICA_STATE_FAILED);

        assertThat(plan()).isEmpty();
        assertThat(waitOfFirstGroup()).contains("former member is kept");
    }

    @Test
    void aFullLeaderIsMovedAlthoughNoNodeHasRoomForTheMissingMember() {
        group(1, 950, "a", "b");
        node("a").setState(NodeState.NODE_STATE_FULL);
        node("c");

        assertThat(plan()).singleElement().isInstanceOf(MoveLeader.class);
    }

    @Test
    void aGroupThatHasNoNodeForItsThirdMemberSaysSo() {
        group(1, 10, "a", "b");

        assertThat(plan()).isEmpty();
        assertThat(waitOfFirstGroup()).contains("2 of 3 members", "add a node");
    }

    @Test
    void aMemberWhoseDiskIsFullIsNamed() {
        group(1, 10, "a", "b", "c");
        node("c").setState(NodeState.NODE_STATE_FULL);
        replicas.get("c").get(0).setMissingExtents(1);

        assertThat(waitOfFirstGroup()).contains("node c fetches nothing while its disk is full");
    }

    @Test
    void aNewNodeGetsAReplicaOfMoreThanHalfItsDiskIfItStaysEmptierThanTheGiver() {
        group(1, 600, "a", "b", "c");
        group(2, 600, "a", "b", "c");
        nodes.values().forEach(node -> node.setCapacityBytes(1500).setFreeBytes(300));
        node("d");
        assertThat(new RebalancePlanner(POLICY, cluster()).moveReplicas(1))
                .singleElement()
                .isInstanceOf(Prepare.class);
        assertThat(new RebalancePlanner(POLICY, cluster()).moveWithoutRoom()).isEmpty();

        node("d").setFreeBytes(800);
        assertThat(new RebalancePlanner(POLICY, cluster()).moveReplicas(1)).isEmpty();
        assertThat(new RebalancePlanner(POLICY, cluster()).moveWithoutRoom())
                .hasValueSatisfying(move -> assertThat(move.reason()).contains("d.1", "too little room"));
    }

    /** Twelve nodes with three replicas each. The planner must agree with the warning once the node is really lost. */
    @ParameterizedTest
    @CsvSource({"225, true", "226, false"})
    void lackOfRoomForTheReplicasOfALostNodeIsKnownBeforehand(long bytes, boolean fits) {
        for (int i = 0; i < 12; i++) {
            group(i, bytes, "n" + (i + 1) % 12, "n" + (i + 2) % 12, "n" + i);
        }
        nodes.values().forEach(node -> node.setFreeBytes(1000 - 3 * bytes));
        assertThat(NodeLoss.lackOfRoom(POLICY, cluster()).isEmpty()).isEqualTo(fits);

        nodes.remove("n0");
        ClusterSnapshot after = new ClusterSnapshot(cluster().nodes(), Map.of("n0.1", Duration.ofHours(1)));
        assertThat(new MembershipPlanner(POLICY, after).plan())
                .isNotEmpty()
                .hasOnlyElementsOfType(fits ? Prepare.class : Blocked.class);
    }

    @Test
    void replicasOfALostNodeDoNotCountOnTheSameSpace() {
        group(1, 400, "a", "b", "c");
        group(2, 400, "a", "b", "c");
        node("d").setFreeBytes(899);
        assertThat(NodeLoss.lackOfRoom(POLICY, cluster()))
                .hasValueSatisfying(why -> assertThat(why).contains("node a", "spec.storage.size"));
        node("d").setFreeBytes(900);
        assertThat(NodeLoss.lackOfRoom(POLICY, cluster())).isEmpty();
    }

    @Test
    void groupsThatNoRoomWouldHealGetNoWarning() {
        group(1, 800, "a", "b", "c");
        group(2, 100, "a");
        nodes.values().forEach(node -> node.setFreeBytes(101));
        assertThat(NodeLoss.lackOfRoom(POLICY, cluster())).isEmpty();
    }

    private NodeInfo.Builder node(String name) {
        return nodes.computeIfAbsent(
                name,
                key -> NodeInfo.newBuilder()
                        .setId(name + ".1")
                        .setName(name)
                        .setCapacityBytes(1000)
                        .setFreeBytes(1000)
                        .setReserveBytes(100));
    }

    private ReplicaInfo.Builder replica(int group, String name) {
        node(name);
        ReplicaInfo.Builder replica = ReplicaInfo.newBuilder().setGroupId(new GroupId(new UUID(0, group)).toBytes());
        replicas.computeIfAbsent(name, key -> new ArrayList<>()).add(replica);
        return replica;
    }

    private void group(int group, long bytes, String... members) {
        for (String name : members) {
            ReplicaInfo.Builder replica = replica(group, name)
                    .setState(ReplicaState.REPLICA_STATE_READY)
                    .setRole(name.equals(members[0]) ? Role.ROLE_LEADER : Role.ROLE_FOLLOWER)
                    .setLeaderNodeId(members[0] + ".1")
                    .setStoredBytes(bytes);
            List.of(members).forEach(member -> replica.addMembersBuilder().setNodeId(member + ".1"));
        }
    }

    private ClusterSnapshot cluster() {
        return new ClusterSnapshot(nodes.values().stream()
                .map(node -> new NodeReport(
                        node.getName(),
                        Optional.of(node.build()),
                        replicas.getOrDefault(node.getName(), List.of()).stream()
                                .map(ReplicaInfo.Builder::build)
                                .toList(),
                        ""))
                .toList());
    }

    private List<MembershipStep> plan() {
        return new MembershipPlanner(POLICY, cluster()).plan();
    }

    private String waitOfFirstGroup() {
        return new MembershipWaits(POLICY, cluster())
                .reason(cluster().ledGroups().get(0))
                .orElseThrow();
    }
}
