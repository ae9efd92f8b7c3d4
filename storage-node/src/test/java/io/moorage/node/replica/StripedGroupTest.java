package io.moorage.node.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.admin.membership.GroupRecovery;
import io.moorage.admin.membership.ManualChanges;
import io.moorage.admin.membership.MembershipStep;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.protocol.stripe.ErasureCode;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Chosen faults of one striped group in a {@link ModelCluster}. {@link HealingSimulationTest} tries random ones. */
@NullMarked
class StripedGroupTest {
    private final ModelCluster cluster = new ModelCluster(1);
    private final List<ModelNode> nodes = cluster.nodes;

    StripedGroupTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    /** Codes three files on the first nodes. The other nodes are added last, so that no replica has moved to them. */
    private ModelGroup stripe(String text, int count) {
        ErasureCode code = ErasureCode.parse(text).orElseThrow();
        addNodes(code.width());
        ModelGroup copies = cluster.addGroup(Optional.empty(), nodes.subList(0, 3));
        IntStream.range(0, 3).forEach(file -> cluster.volume.upload(copies, false));
        ModelGroup group = cluster.addGroup(Optional.of(code), nodes);
        cluster.moveTarget = Optional.of(group);
        cluster.settle();
        assertThat(cluster.volume.usedIn(group)).hasSize(3);
        addNodes(count);
        return group;
    }

    private void addNodes(int count) {
        for (int i = nodes.size(); i < count; i++) {
            cluster.addNode("z", "m" + i, new ModelNode.Disk("d" + i, 1 << 30));
        }
    }

    private GroupSnapshot claims(ModelGroup group) {
        return cluster.snapshot().group(group.id).orElseThrow();
    }

    private List<MembershipStep> plan(ModelGroup group) {
        return cluster.plan(cluster.snapshot()).stream()
                .filter(step -> step.group().equals(group.id))
                .toList();
    }

    @Test
    void aDrainedNodeLeavesOnlyAfterItsSuccessorHasItsShards() {
        ModelGroup group = stripe("4+2", 7);
        cluster.draining.add("n0");
        for (int round = 0; round < 30; round++) {
            cluster.round(1);
            assertThat(cluster.oracle.fewestShares(group)).isEqualTo(6);
        }
        assertThat(Members.ids(group.members())).doesNotContain("n0.0").contains("n6.0");
        assertThat(nodes.get(0).replicas).isEmpty();
    }

    @Test
    void nothingVoluntaryHappensWhileAShardIsAway() {
        ModelGroup group = stripe("4+2", 7);
        assertThat(claims(group).canLoseMember()).isTrue();
        assertThatThrownBy(() -> new ManualChanges(cluster.snapshot(), group.id).remove("n2"))
                .hasMessageContaining("drain the node instead");
        nodes.get(3).kill();
        cluster.draining.add("n1");
        assertThat(claims(group).canLoseMember()).isFalse();
        assertThat(plan(group)).singleElement().isInstanceOf(MembershipStep.Blocked.class);
    }

    @ParameterizedTest
    @CsvSource({"4+2, 7", "4+2, 9", "4+1, 6", "5+2, 8"})
    void anOwnerThatWasReplacedBringsItsShardsBackWhenTooManyAreLost(String code, int count) {
        ModelGroup group = stripe(code, count);
        ModelNode away = nodes.get(1);
        away.kill();
        cluster.nowMs += ModelCluster.REPLACE_AFTER.toMillis();
        while (group.redundancy().getSlots(1).getSuccessor().isEmpty()) {
            cluster.round(1);
        }
        nodes.subList(group.needed(), group.width).forEach(ModelNode::wipe);
        cluster.settle();
        assertThat(plan(group))
                .singleElement()
                .satisfies(step -> assertThat(step.reason()).contains("too few to decode"));
        assertThat(claims(group).hasHealthyMajority()).isFalse();

        away.start();
        cluster.settle();
        assertThat(claims(group).problem(group.width)).isEmpty();
        assertThat(cluster.oracle.fewestShares(group)).isEqualTo(group.width);
        assertThat(group.members()).hasSize(group.width);
    }

    @Test
    void aMemberWhoseReplicaHasFailedCanBeDrained() {
        ModelGroup group = stripe("4+2", 7);
        nodes.get(1).replicas.get(group).state = ModelReplica.State.FAILED;
        cluster.draining.add("n1");
        cluster.settle();
        assertThat(Members.ids(group.members())).doesNotContain("n1.0");
        assertThat(cluster.oracle.fewestShares(group)).isEqualTo(6);
    }

    @Test
    void recoveryDoesNotCountMembersThatAreStillRebuilding() {
        ModelGroup group = stripe("2+2", 4);
        nodes.subList(2, 4).forEach(ModelNode::kill);
        assertThat(GroupRecovery.plan(cluster.snapshot(), group.id, Set.of("n2", "n3"))
                        .losses())
                .noneMatch(loss -> loss.contains("survive"));
        ModelReplica replica = nodes.get(1).replicas.get(group);
        replica.shares.keys().forEach(replica.shares::damage);
        replica.scrub();
        assertThat(GroupRecovery.plan(cluster.snapshot(), group.id, Set.of("n2", "n3"))
                        .losses())
                .anyMatch(loss ->
                        loss.contains("reads need 2 shards and 1 survive") && loss.contains("still rebuilding"));
    }
}
