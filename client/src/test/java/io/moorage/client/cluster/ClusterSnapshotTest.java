package io.moorage.client.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.FollowerProgress;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.NodeState;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Role;
import io.moorage.protocol.v1.Volume;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ClusterSnapshotTest {
    private static final GroupId GROUP = GroupId.parse("00000000-0000-0000-0000-000000000001");
    private static final long COMMIT_INDEX = 50_000;

    @Test
    void levelsOfHealthDependOnStateExtentsAndLag() {
        assertThat(levels(replica())).containsExactly(ReplicaHealth.values());
        assertThat(levels(behind(1001)))
                .doesNotContain(ReplicaHealth.UP_TO_DATE)
                .hasSize(4);
        assertThat(levels(behind(10_001))).containsExactly(ReplicaHealth.VOTING, ReplicaHealth.COMPLETE);
        assertThat(levels(replica().setMissingExtents(1)))
                .containsExactly(ReplicaHealth.VOTING, ReplicaHealth.FOLLOWING);
        assertThat(levels(replica().setState(ReplicaState.REPLICA_STATE_CATCHING_UP)))
                .containsExactly(ReplicaHealth.VOTING, ReplicaHealth.FOLLOWING);
        assertThat(levels(replica().setState(ReplicaState.REPLICA_STATE_FAILED)))
                .isEmpty();
    }

    @Test
    void aSharedDiskCountsOnceAndAnUnknownOneForEachNode() {
        List<NodeReport> nodes = new ArrayList<>();
        for (String disk : List.of("a", "a", "b", "", "")) {
            String name = "n" + nodes.size();
            nodes.add(new NodeReport(
                    name,
                    Optional.of(
                            NodeInfo.newBuilder().setId(name).setDiskId(disk).build()),
                    List.of(),
                    ""));
        }
        assertThat(new ClusterSnapshot(nodes).onePerDisk())
                .extracting(NodeReport::address)
                .containsExactly("n0", "n2", "n3", "n4");
    }

    @Test
    void problemOfAGroupNamesTheFirstReplicaThatIsNotUpToDate() {
        assertThat(group(leader(), replica()).problem(2)).isEmpty();
        assertThat(group(leader(), replica()).problem(3)).contains("it has 2 of 3 replicas");
        assertThat(group(replica(), replica()).problem(2)).contains("it has no leader");
        assertThat(group(leader()).problem(2)).contains("its replica on n1.x does not answer");
        assertThat(group(leader(), behind(5000)).problem(2)).contains("its replica on n1.x is 5000 log entries behind");
        assertThat(group(leader(), replica().setMissingExtents(1).setReason("2 extents to fetch"))
                        .problem(2))
                .contains("its replica on n1.x is not complete yet: 2 extents to fetch");
    }

    @Test
    void groupOfHealthyMembersMayStillLackOne() {
        ReplicaInfo.Builder joining = replica().clearMembers().setState(ReplicaState.REPLICA_STATE_JOINING);
        ClusterSnapshot cluster = new ClusterSnapshot(nodes(leader(), replica(), joining));
        assertThat(cluster.missingMembers(GROUP, 3)).contains("it has 2 of 3 replicas");
        assertThat(cluster.missingMembers(GROUP, 1)).isEmpty();
        assertThat(new ClusterSnapshot(nodes(leader(), replica())).missingMembers(GROUP, 3))
                .as("no node could take the third replica")
                .isEmpty();

        Volume.Builder volume = Volume.newBuilder().addLenderGroups(GROUP.toBytes());
        volume.getSpecBuilder().setReplicas(3);
        assertThat(cluster.problemOfData(volume.build())).get().asString().endsWith("it has 2 of 3 replicas");
    }

    @Test
    void groupCanLoseAMemberWhileAMajorityOfHealthyOnesRemains() {
        assertThat(groupOf(3, replica(), behind(5000)).canLoseMember()).isTrue();
        assertThat(groupOf(3, replica(), behind(50_000)).canLoseMember()).isFalse();
        assertThat(groupOf(3, replica()).canLoseMember()).isFalse();
        assertThat(groupOf(2, replica()).canLoseMember()).isFalse();
        assertThat(groupOf(5, replica(), replica(), replica()).canLoseMember()).isTrue();
        assertThat(groupOf(5, replica(), replica()).canLoseMember()).isFalse();
        assertThat(groupOf(1).canLoseMember()).isTrue();
        assertThat(group(replica(), replica()).canLoseMember()).isFalse();
    }

    @Test
    void followerThatIsCutOffFromItsLeaderIsNotHealthyAlthoughItHasNoLag() {
        GroupSnapshot group = group(
                leader().addFollowers(
                                FollowerProgress.newBuilder().setNodeId("n1.x").setSilent(true)),
                replica());
        assertThat(group.is(ReplicaHealth.HEALTHY, "n1.x")).isFalse();
        assertThat(group.problem(2)).contains("its replica on n1.x is not reachable for the leader");
    }

    /** A leader and some followers of a group with so many members. The others do not answer. */
    private static GroupSnapshot groupOf(int members, ReplicaInfo.Builder... followers) {
        ReplicaInfo.Builder[] replicas = Stream.concat(Stream.of(leader()), Stream.of(followers))
                .map(replica -> {
                    replica.clearMembers();
                    for (int i = 0; i < members; i++) {
                        replica.addMembers(Member.newBuilder().setNodeId("n" + i + ".x"));
                    }
                    return replica;
                })
                .toArray(ReplicaInfo.Builder[]::new);
        return group(replicas);
    }

    @Test
    void leaderOfTheLatestTermDescribesTheGroup() {
        GroupSnapshot group = group(leader().setTerm(3), leader().setTerm(4).setLeaderNodeId("n1.x"));
        assertThat(group.leaderId()).contains("n1.x");
        assertThat(group.description().getTerm()).isEqualTo(4);
    }

    @Test
    void replicaWithoutMembersDoesNotDescribeTheGroup() {
        ReplicaInfo.Builder waiting = replica()
                .clearMembers()
                .setState(ReplicaState.REPLICA_STATE_JOINING)
                .setTerm(4)
                .setLastLogTerm(4);
        GroupSnapshot group = group(replica(), replica(), waiting);
        assertThat(group.memberIds()).containsExactly("n0.x", "n1.x");
        assertThat(group.hasLostMajority()).isFalse();
    }

    @Test
    void spaceOfAGroupIsThatOfItsFullestDisk() {
        GroupSnapshot group = group(leader(), replica());
        assertThat(group.freePercent()).isEqualTo(50);
        assertThat(group.hasFullMember()).isTrue();
    }

    @Test
    void nodesThatDoNotAnswerMakeASnapshotIncomplete() {
        List<NodeReport> nodes = new ArrayList<>(nodes(replica(), replica()));
        assertThat(new ClusterSnapshot(nodes).isComplete()).isTrue();
        assertThat(new ClusterSnapshot(nodes).nodesWithoutLeader()).containsExactlyInAnyOrder("n0", "n1");
        nodes.add(new NodeReport("n2:1", Optional.empty(), List.of(), "connection refused"));
        ClusterSnapshot cluster = new ClusterSnapshot(nodes);
        assertThat(cluster.isComplete()).isFalse();
        assertThat(cluster.describeUnreachable()).isEqualTo("n2:1 (connection refused)");
        assertThat(cluster.fullNodes()).containsExactly("n1");
        assertThat(new ClusterSnapshot(List.of()).isComplete()).isFalse();
    }

    private static List<ReplicaHealth> levels(ReplicaInfo.Builder replica) {
        GroupSnapshot group = group(leader(), replica);
        return Arrays.stream(ReplicaHealth.values())
                .filter(level -> group.is(level, "n1.x"))
                .toList();
    }

    private static GroupSnapshot group(ReplicaInfo.Builder... replicas) {
        return new ClusterSnapshot(nodes(replicas)).group(GROUP).orElseThrow();
    }

    /** Nodes n0 with half of its disk free, n1 with a full disk but much free space, and so on. */
    private static List<NodeReport> nodes(ReplicaInfo.Builder... replicas) {
        List<NodeReport> nodes = new ArrayList<>();
        for (int i = 0; i < replicas.length; i++) {
            NodeInfo info = NodeInfo.newBuilder()
                    .setId("n" + i + ".x")
                    .setName("n" + i)
                    .setCapacityBytes(100)
                    .setFreeBytes(50 + 10 * i)
                    .setState(i == 1 ? NodeState.NODE_STATE_FULL : NodeState.NODE_STATE_READY)
                    .build();
            nodes.add(new NodeReport("n" + i + ":1", Optional.of(info), List.of(replicas[i].build()), ""));
        }
        return nodes;
    }

    private static ReplicaInfo.Builder leader() {
        return replica().setRole(Role.ROLE_LEADER).setLeaderNodeId("n0.x");
    }

    private static ReplicaInfo.Builder behind(long entries) {
        return replica().setAppliedIndex(COMMIT_INDEX - entries);
    }

    private static ReplicaInfo.Builder replica() {
        return ReplicaInfo.newBuilder()
                .setGroupId(GROUP.toBytes())
                .setRole(Role.ROLE_FOLLOWER)
                .setTerm(3)
                .setCommitIndex(COMMIT_INDEX)
                .setAppliedIndex(COMMIT_INDEX)
                .setState(ReplicaState.REPLICA_STATE_READY)
                .addMembers(Member.newBuilder().setNodeId("n0.x"))
                .addMembers(Member.newBuilder().setNodeId("n1.x"));
    }
}
