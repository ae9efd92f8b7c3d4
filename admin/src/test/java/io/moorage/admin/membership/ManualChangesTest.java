package io.moorage.admin.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.client.MoorageException;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.DamagedReplicas;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.ClosedLog;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.NodeState;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;

/** Plans of manual changes and of recoveries. Node a is the leader, if there is one. */
class ManualChangesTest {
    private static final GroupId GROUP = GroupId.parse("00000000-0000-0000-0000-000000000001");
    private static final List<String> THREE = List.of("a.1", "b.1", "c.1");

    @Test
    void newMemberGetsAnEmptyReplicaFirst() {
        List<MembershipStep> steps = changes(leader(THREE), node("b", ready(THREE)), node("c", ready(THREE)), node("d"))
                .add("d", false);
        assertThat(steps).hasSize(2);
        assertThat(steps.get(0)).isInstanceOf(MembershipStep.Prepare.class);
        assertThat(((MembershipStep.Reconfigure) steps.get(1)).members())
                .extracting(Member::getNodeId)
                .containsExactly("a.1", "b.1", "c.1", "d.1");
        assertThat(steps.get(1).what()).isEqualTo("d.1 joins its members");
    }

    @Test
    void addingIsRefusedWhileAMemberIsDownUnlessForcedAndAlwaysWithoutAMajority() {
        ManualChanges oneDown = changes(leader(THREE), node("b", ready(THREE)), node("d"));
        assertUnsafe(() -> oneDown.add("d", false), "[c.1] are down");
        assertThat(oneDown.add("d", true)).hasSize(2);
        ManualChanges twoDown = changes(leader(THREE), node("d"));
        assertUnsafe(() -> twoDown.add("d", true), "that is no majority");
    }

    @Test
    void nodeThatLostItsDiskIsAddedOnlyAfterItsFormerIdIsRemoved() {
        NodeReport again = new NodeReport("c:1", Optional.of(info("c", "2")), List.of(), "");
        assertUnsafe(
                () -> changes(leader(THREE), node("b", ready(THREE)), again).add("c", true), "remove that one first");
    }

    @Test
    void leaderTransfersLeadershipBeforeItLeaves() {
        List<MembershipStep> steps = changes(leader(THREE), node("b", ready(THREE)), node("c", ready(THREE)))
                .remove("a");
        assertThat(steps.get(0)).isInstanceOf(MembershipStep.MoveLeader.class);
        assertThat(((MembershipStep.Reconfigure) steps.get(1)).members())
                .extracting(Member::getNodeId)
                .containsExactly("b.1", "c.1");
        assertThat(steps.get(1).what()).isEqualTo("a.1 leaves its members");
    }

    @Test
    void deadMemberIsRemovedButNotOneThatTheMajorityNeeds() {
        assertThat(changes(leader(THREE), node("b", ready(THREE))).remove("c.1"))
                .hasSize(1);
        assertUnsafe(() -> changes(leader(THREE), node("b", ready(THREE))).remove("b"), "[c.1] are down");
        List<String> alone = List.of("a.1");
        assertUnsafe(() -> changes(leader(alone)).remove("a"), "only copy");
        List<String> two = List.of("a.1", "b.1");
        assertThat(changes(leader(two), node("b", ready(two))).remove("b")).hasSize(1);
        assertUnsafe(
                () -> changes(leader(two), node("b", ready(two).setMissingExtents(1)))
                        .remove("a"),
                "would have all data");
    }

    @Test
    void leadershipIsTransferredOnlyToMembersThatKeepUp() {
        ManualChanges changes =
                changes(leader(THREE), node("b", ready(THREE).setAppliedIndex(0)), node("c", ready(THREE)));
        assertThat(changes.transfer("c")).singleElement().isInstanceOf(MembershipStep.MoveLeader.class);
        assertThat(changes.transfer("a")).isEmpty();
        assertUnsafe(() -> changes.transfer("b"), "too far behind");
        assertThatThrownBy(() -> changes.transfer("x")).hasMessageContaining("its members are a.1, b.1, c.1");
    }

    /** Whichever members are healthy, a removal leaves a healthy majority of the others. */
    @Property(tries = 2000, seed = "1")
    void removalNeverLeavesLessThanAHealthyMajority(
            @ForAll @Size(min = 1, max = 6) List<@IntRange(min = 0, max = 2) Integer> others,
            @ForAll @IntRange(min = 0, max = 6) int removed) {
        List<String> ids = new ArrayList<>(List.of("a.1"));
        for (int i = 0; i < others.size(); i++) {
            ids.add((char) ('b' + i) + ".1");
        }
        Set<String> whole = new TreeSet<>(Set.of("a.1"));
        List<NodeReport> nodes = new ArrayList<>(List.of(node("a", leader(ids))));
        for (int i = 0; i < others.size(); i++) {
            String name = String.valueOf((char) ('b' + i));
            if (others.get(i) == 0) {
                whole.add(name + ".1");
                nodes.add(node(name, ready(ids)));
            } else if (others.get(i) == 1) {
                nodes.add(node(name, ready(ids).setMissingExtents(1)));
            }
        }
        String id = ids.get(removed % ids.size());
        try {
            new ManualChanges(new ClusterSnapshot(nodes), GROUP).remove(id);
        } catch (MoorageException e) {
            return;
        }
        whole.remove(id);
        assertThat(whole.size()).isGreaterThan((ids.size() - 1) / 2);
    }

    @Test
    void recoveryContinuesWithTheLongestLogAndExcludesAllOthers() {
        List<String> five = List.of("a.1", "b.1", "c.1", "d.1", "e.1");
        ReplicaInfo.Builder newer = ready(five).setLastLogTerm(4).setLastLogIndex(90);
        List<NodeReport> nodes = List.of(
                node("a", ready(five).setLastLogTerm(3).setLastLogIndex(100)), node("b", newer.setCommitIndex(80)));
        assertThat(new ClusterSnapshot(nodes).group(GROUP).orElseThrow().hasLostMajority())
                .isTrue();
        GroupRecovery plan = GroupRecovery.plan(new ClusterSnapshot(nodes), GROUP, Set.of("c", "d.1", "e"));
        assertThat(plan.survivor()).isEqualTo("b.1");
        assertThat(plan.lost()).containsExactly("c.1", "d.1", "e.1");
        assertThat(plan.behind()).containsExactly("a.1");
        assertThat(plan.excluded()).containsExactly("c.1", "d.1", "e.1", "a.1");
        assertThat(plan.losses()).anyMatch(loss -> loss.startsWith("up to 10 log entries behind index 80"));
        assertUnsafe(
                () -> GroupRecovery.plan(new ClusterSnapshot(nodes), GROUP, Set.of("c", "d")), "[e.1] do not answer");
    }

    @Test
    void recoveryJudgesAReplicaByItsLog() {
        ReplicaInfo.Builder empty = ready(THREE).setCommitIndex(0).setAppliedIndex(0);
        assertUnsafe(
                () -> GroupRecovery.plan(new ClusterSnapshot(List.of(node("a", empty))), GROUP, Set.of("b", "c")),
                "never received a log entry");

        ReplicaInfo.Builder killed = empty.setLastLogTerm(3).setLastLogIndex(90);
        assertThat(GroupRecovery.plan(new ClusterSnapshot(List.of(node("a", killed))), GROUP, Set.of("b", "c"))
                        .losses())
                .anyMatch(loss -> loss.startsWith("a.1 applies the rest of its log"));
    }

    @Test
    void recoveryProposesAStoppedReplicaThatKeepsMore() {
        ClusterSnapshot cluster = withLaggingMember(damaged(90, 90), damaged(90, 70));
        assertThat(advice(cluster).orElseThrow()).contains("--lost b`");
        GroupRecovery plan = GroupRecovery.plan(cluster, GROUP, Set.of());
        assertThat(plan.survivor()).isEqualTo("a.1");
        assertThat(plan.losses())
                .contains(
                        "continuing on b.1 may lose the writes after index 70 of term 3",
                        "continuing on c.1 would lose the writes after index 50 of term 3, up to index 90 of term 3");
        assertUnsafe(() -> GroupRecovery.plan(cluster, GROUP, Set.of("a", "b")), "leave a out of --lost");
    }

    @Test
    void theUserChoosesIfNoReplicaIsKnownToHaveAllWrites() {
        ClusterSnapshot cluster = withLaggingMember(damaged(90, 0), damaged(40, 40));
        assertThat(advice(cluster).orElseThrow())
                .contains(
                        "no replica is known to have all writes",
                        "--lost b,c` keeps the later writes of a",
                        "--lost a,b`");
        assertUnsafe(() -> GroupRecovery.plan(cluster, GROUP, Set.of()), "To give up its writes, add a to --lost");
        GroupRecovery plan = GroupRecovery.plan(cluster, GROUP, Set.of("a", "b"));
        assertThat(plan.survivor()).isEqualTo("c.1");
        assertThat(plan.losses()).anyMatch(loss -> loss.endsWith("of any age; to choose it, pass --lost b,c"));
        assertThat(GroupRecovery.plan(cluster, GROUP, Set.of("b", "c")).survivor())
                .isEqualTo("a.1");
    }

    @Test
    void recoveryWaitsForReplicasThatCanOpenAgain() {
        ReplicaInfo.Builder full = damaged(0, 0)
                .clearClosedLog()
                .setState(ReplicaState.REPLICA_STATE_FAILED)
                .setLastLogTerm(3)
                .setLastLogIndex(90);
        assertUnsafe(
                () -> GroupRecovery.plan(withLaggingMember(full, damaged(40, 40)), GROUP, Set.of("a", "b")),
                "make that replica work first");

        ReplicaInfo.Builder unread =
                ready(List.of()).setState(ReplicaState.REPLICA_STATE_FAILED).setReason("only 0 bytes are free");
        assertUnsafe(
                () -> GroupRecovery.plan(withLaggingMember(unread, damaged(40, 40)), GROUP, Set.of("b")),
                "a.1 has stopped: only 0 bytes are free; make that replica work first");

        ReplicaInfo.Builder termless = damaged(90, 90);
        termless.getClosedLogBuilder().setAwaitsTerms(true).addAllAwaited(List.of("a.1", "b.1", "c.1"));
        ClusterSnapshot cluster = withLaggingMember(termless, damaged(40, 40));
        assertThat(advice(cluster)).isEmpty();
        assertUnsafe(() -> GroupRecovery.plan(cluster, GROUP, Set.of()), "are opening again");

        // It would wait forever for a dead node that was being replaced.
        termless.getClosedLogBuilder().addAwaited("d.1");
        assertThat(GroupRecovery.plan(withLaggingMember(termless, damaged(40, 40)), GROUP, Set.of())
                        .survivor())
                .isEqualTo("a.1");

        for (ReplicaInfo.Builder stopped :
                List.of(full, full.clone().clearLastLogTerm().clearLastLogIndex())) {
            ClusterSnapshot withDamaged = new ClusterSnapshot(
                    List.of(node("a", stopped), node("b", damaged(91, 0)), node("c", damaged(40, 0))));
            assertUnsafe(() -> GroupRecovery.plan(withDamaged, GROUP, Set.of("a", "c")), "a.1 is not damaged");
        }
    }

    @Test
    void nodesWithEmptyDisksCountAsLostAndSilentOnesDoNot() {
        NodeReport survivor = node("c", ready(THREE).setLastLogTerm(3).setLastLogIndex(50));
        ClusterSnapshot emptied = new ClusterSnapshot(List.of(withNewDisk("a"), withNewDisk("b"), survivor));
        assertThat(advice(emptied).orElseThrow()).contains("empty disks (a,b)", "`moorage recover --lost a,b`");
        assertThat(GroupRecovery.plan(emptied, GROUP, Set.of("a", "b")).survivor())
                .isEqualTo("c.1");

        ClusterSnapshot mixed = new ClusterSnapshot(List.of(withNewDisk("a"), node("b", damaged(90, 90)), survivor));
        assertThat(advice(mixed).orElseThrow()).contains("empty disks (a)", "are damaged", GROUP + " --lost a`");
        assertThat(GroupRecovery.plan(mixed, GROUP, Set.of("a")).survivor()).isEqualTo("b.1");

        assertThat(advice(new ClusterSnapshot(List.of(withNewDisk("a"), survivor))))
                .isEmpty();
        assertThat(advice(new ClusterSnapshot(List.of(withNewDisk("a"), node("b", ready(THREE)), survivor))))
                .isEmpty();
    }

    @Test
    void formerDisksAreAdvisedOnlyIfTheyMakeAMajority() {
        NodeReport survivor = node("c", ready(THREE).setLastLogTerm(3).setLastLogIndex(50));
        ClusterSnapshot emptied = new ClusterSnapshot(List.of(withNewDisk("a"), withNewDisk("b"), survivor));
        assertThat(needsFormerDisks(emptied)).isTrue();
        assertThat(advice(emptied).orElseThrow()).contains("one node at a time", "keep the new disks");

        ClusterSnapshot tooFew =
                new ClusterSnapshot(List.of(withNewDisk("a"), node("b", damaged(90, 90)), node("c", damaged(90, 90))));
        assertThat(needsFormerDisks(tooFew)).isFalse();
        assertThat(advice(tooFew).orElseThrow()).contains("empty disks (a)").doesNotContain("nothing is lost");

        for (ReplicaState state : List.of(ReplicaState.REPLICA_STATE_READY, ReplicaState.REPLICA_STATE_LOCKED)) {
            NodeReport other = node("b", ready(THREE).setState(state));
            assertThat(needsFormerDisks(new ClusterSnapshot(List.of(withNewDisk("a"), other, survivor))))
                    .isFalse();
        }
    }

    private static boolean needsFormerDisks(ClusterSnapshot cluster) {
        return new DamagedReplicas(cluster.group(GROUP).orElseThrow()).needsFormerDisks();
    }

    @Test
    void memberThatMissesExtentsIsNoShardWhileTheStateIsBehind() {
        GroupId striped = new ErasureCode(2, 2).groupId(GROUP.uuid());
        for (int missing : List.of(0, 1)) {
            ReplicaInfo.Builder behind = ready(List.of("a.1", "b.1", "c.1", "d.1"))
                    .setGroupId(striped.toBytes())
                    .setLastLogTerm(3)
                    .setLastLogIndex(50_001);
            ClusterSnapshot cluster = new ClusterSnapshot(
                    List.of(node("a", behind), node("b", behind.clone().setMissingExtents(missing))));
            assertThat(GroupRecovery.plan(cluster, striped, Set.of("c", "d")).losses())
                    .filteredOn(loss -> loss.contains("reads need 2 shards and 1 survive"))
                    .hasSize(missing);
        }
    }

    @Test
    void adviceOnAFullDiskSaysWhenARestartIsNeeded() {
        assertThat(adviceOnFullDisk("no space")).contains("continues by itself", "a restart if a salvage has failed");
    }

    private static String adviceOnFullDisk(String reason) {
        ReplicaInfo stopped = ready(List.of())
                .setState(ReplicaState.REPLICA_STATE_FAILED)
                .setReason(reason)
                .build();
        NodeInfo full =
                info("a", "1").toBuilder().setState(NodeState.NODE_STATE_FULL).build();
        return new ClusterSnapshot(List.of(new NodeReport("a:1", Optional.of(full), List.of(stopped), "")))
                .group(GROUP)
                .flatMap(GroupSnapshot::fullDisk)
                .orElseThrow();
    }

    private static NodeReport withNewDisk(String name) {
        return new NodeReport(name + ":1", Optional.of(info(name, "2")), List.of(), "");
    }

    private static Optional<String> advice(ClusterSnapshot cluster) {
        return new DamagedReplicas(cluster.group(GROUP).orElseThrow()).advice();
    }

    private static ClusterSnapshot withLaggingMember(ReplicaInfo.Builder a, ReplicaInfo.Builder b) {
        return new ClusterSnapshot(List.of(
                node("a", a),
                node("b", b),
                node("c", ready(THREE).setLastLogTerm(3).setLastLogIndex(50))));
    }

    private static ReplicaInfo.Builder damaged(long last, long intact) {
        return ReplicaInfo.newBuilder()
                .setGroupId(GROUP.toBytes())
                .setState(ReplicaState.REPLICA_STATE_DAMAGED)
                .setClosedLog(ClosedLog.newBuilder()
                        .addAllMembers(ready(THREE).getMembersList())
                        .setLastTerm(3)
                        .setLastIndex(last)
                        .setIntactTerm(intact == 0 ? 0 : 3)
                        .setIntactIndex(intact));
    }

    @Test
    void groupWithAMajorityIsNotRecovered() {
        List<NodeReport> nodes = List.of(node("a", ready(THREE)), node("b", ready(THREE)));
        assertThat(new ClusterSnapshot(nodes).group(GROUP).orElseThrow().hasLostMajority())
                .isFalse();
        assertUnsafe(
                () -> GroupRecovery.plan(new ClusterSnapshot(nodes), GROUP, Set.of("c")),
                "a majority of its members answers");
        assertUnsafe(
                () -> GroupRecovery.plan(
                        new ClusterSnapshot(List.of(node("a", leader(THREE)))), GROUP, Set.of("b", "c")),
                "still leads it");
        ReplicaInfo.Builder stopped = ready(THREE).setState(ReplicaState.REPLICA_STATE_FAILED);
        assertUnsafe(
                () -> GroupRecovery.plan(new ClusterSnapshot(List.of(node("a", stopped))), GROUP, Set.of("b", "c")),
                "have stopped");
    }

    @Test
    void replicasOfARecoveredGroupAreIgnored() {
        GroupId next = GroupId.parse("00000000-0000-0000-0000-000000000002");
        ReplicaInfo successor = leader(List.of("a.1"))
                .setGroupId(next.toBytes())
                .addPredecessors(GROUP.toBytes())
                .build();
        List<NodeReport> nodes = List.of(
                new NodeReport("a:1", Optional.of(info("a", "1")), List.of(successor), ""),
                node("b", leader(THREE).setTerm(99)),
                node("c", ready(THREE)));
        ClusterSnapshot cluster = new ClusterSnapshot(nodes);
        assertThat(cluster.groups()).extracting(GroupSnapshot::id).containsExactly(next);
        assertThat(cluster.hasLeader(next)).isTrue();
        assertUnsafe(
                () -> GroupRecovery.plan(new ClusterSnapshot(nodes), GROUP, Set.of("a")),
                "was recovered already, as group " + next);
    }

    private static void assertUnsafe(Supplier<?> change, String why) {
        assertThatThrownBy(change::get)
                .isInstanceOfSatisfying(
                        MoorageException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ERROR_CODE_UNSAFE))
                .hasMessageContaining(why);
    }

    private static ManualChanges changes(ReplicaInfo.Builder leader, NodeReport... others) {
        List<NodeReport> nodes = new ArrayList<>(List.of(node("a", leader)));
        nodes.addAll(List.of(others));
        return new ManualChanges(new ClusterSnapshot(nodes), GROUP);
    }

    private static ReplicaInfo.Builder leader(List<String> members) {
        return ready(members).setRole(Role.ROLE_LEADER).setLeaderNodeId("a.1");
    }

    private static ReplicaInfo.Builder ready(List<String> members) {
        ReplicaInfo.Builder replica = ReplicaInfo.newBuilder()
                .setGroupId(GROUP.toBytes())
                .setRole(Role.ROLE_FOLLOWER)
                .setTerm(3)
                .setCommitIndex(50_000)
                .setAppliedIndex(50_000)
                .setState(ReplicaState.REPLICA_STATE_READY);
        members.forEach(id -> replica.addMembers(Member.newBuilder().setNodeId(id)));
        return replica;
    }

    private static NodeReport node(String name, ReplicaInfo.Builder... replicas) {
        return new NodeReport(
                name + ":1",
                Optional.of(info(name, "1")),
                java.util.Arrays.stream(replicas)
                        .map(ReplicaInfo.Builder::build)
                        .toList(),
                "");
    }

    private static NodeInfo info(String name, String incarnation) {
        return NodeInfo.newBuilder()
                .setId(name + "." + incarnation)
                .setName(name)
                .setFreeBytes(1L << 40)
                .build();
    }
}
