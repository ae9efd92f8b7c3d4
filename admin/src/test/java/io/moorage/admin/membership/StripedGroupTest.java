package io.moorage.admin.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.admin.membership.MembershipStep.Blocked;
import io.moorage.admin.membership.MembershipStep.MoveLeader;
import io.moorage.admin.membership.MembershipStep.Prepare;
import io.moorage.admin.membership.MembershipStep.Reconfigure;
import io.moorage.admin.membership.MembershipStep.Remove;
import io.moorage.admin.membership.MembershipStep.StoreRedundancy;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.NodeReport;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.StoreFormat;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.Redundancy;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Role;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The planners against a model of a striped group whose nodes fail, lose disks and are drained. */
class StripedGroupTest {
    @ParameterizedTest
    @CsvSource({"4+2, 6", "4+2, 7", "4+2, 9", "3+2, 6", "2+2, 5", "2+1, 4"})
    void noStepTakesAShardAwayAndTheGroupHeals(String code, int nodes) {
        for (int seed = 0; seed < 60; seed++) {
            Model model = new Model(ErasureCode.parse(code).orElseThrow(), nodes, seed);
            for (int step = 0; step < 150; step++) {
                model.disturb();
                model.step();
            }
            model.nodes.forEach(node -> node.isUp = true);
            model.draining.clear();
            model.settle();
            assertThat(model.group().problem(model.code.width()))
                    .as("seed %d", seed)
                    .isEmpty();
            assertThat(model.members).as("seed %d", seed).hasSize(model.code.width());
        }
    }

    @Test
    void aDrainedNodeLeavesOnlyAfterItsSuccessorHasItsShards() {
        Model model = new Model(new ErasureCode(4, 2), 7, 1);
        model.draining.add("n0");
        for (int step = 0; step < 60; step++) {
            model.step();
            assertThat(model.readableSlots()).isEqualTo(6);
        }
        assertThat(model.members).doesNotContain("n0.0").contains("n6.0");
        assertThat(model.nodes.get(0).hasReplica).isFalse();
    }

    @Test
    void nothingVoluntaryHappensWhileAShardIsAway() {
        Model model = new Model(new ErasureCode(4, 2), 7, 1);
        assertThat(model.group().canLoseMember()).isTrue();
        assertThatThrownBy(() -> new ManualChanges(model.snapshot(), model.id).remove("n2"))
                .hasMessageContaining("drain the node instead");
        model.nodes.get(3).isUp = false;
        model.draining.add("n1");
        assertThat(model.group().canLoseMember()).isFalse();
        assertThat(model.plan()).singleElement().isInstanceOf(Blocked.class);
    }

    @ParameterizedTest
    @CsvSource({"4+2, 7", "4+2, 9", "4+1, 6", "5+2, 8"})
    void anOwnerThatWasReplacedBringsItsShardsBackWhenTooManyAreLost(String code, int nodes) {
        Model model = new Model(ErasureCode.parse(code).orElseThrow(), nodes, 1);
        Node away = model.nodes.get(1);
        away.isUp = false;
        away.isSilent = true;
        while (model.redundancy.getSlots(1).getSuccessor().isEmpty()) {
            model.execute(model.plan().get(0));
        }
        for (Node wiped : model.nodes.subList(2, 2 + model.code.parity())) {
            wiped.incarnation++;
            model.delete(wiped);
        }
        IntStream.range(0, 50).forEach(step -> model.step());

        assertThat(model.plan())
                .singleElement()
                .satisfies(step -> assertThat(step.reason()).contains("too few to decode"));
        assertThat(model.group().hasHealthyMajority()).isFalse();

        away.isUp = true;
        model.settle();

        assertThat(model.group().problem(model.code.width())).isEmpty();
        assertThat(model.members).hasSize(model.code.width());
    }

    @Test
    void aMemberWhoseReplicaHasFailedCanBeDrained() {
        Model model = new Model(new ErasureCode(4, 2), 7, 1);
        model.nodes.get(1).hasFailed = true;
        model.draining.add("n1");

        model.settle();

        assertThat(model.members).doesNotContain("n1.0");
        assertThat(model.readableSlots()).isEqualTo(6);
    }

    @Test
    void recoveryDoesNotCountMembersThatAreStillRebuilding() {
        Model model = new Model(new ErasureCode(2, 2), 4, 1);
        model.isLeaderless = true;
        model.nodes.get(2).isUp = false;
        model.nodes.get(3).isUp = false;
        assertThat(GroupRecovery.plan(model.snapshot(), model.id, Set.of("n2", "n3"))
                        .losses())
                .noneMatch(loss -> loss.contains("survive"));

        model.nodes.get(1).shards = -1;
        assertThat(GroupRecovery.plan(model.snapshot(), model.id, Set.of("n2", "n3"))
                        .losses())
                .anyMatch(loss ->
                        loss.contains("reads need 2 shards and 1 survive") && loss.contains("still rebuilding"));
    }

    private static final class Node {
        final String name;
        int incarnation;
        boolean isUp = true;
        boolean isSilent;
        boolean hasReplica;
        boolean wasMember;
        boolean isDamaged;
        boolean hasFailed;

        /** The slot whose shards it has; -1 for none. */
        int shards = -1;

        Node(String name) {
            this.name = name;
        }

        String id() {
            return name + "." + incarnation;
        }
    }

    private static final class Model {
        final ErasureCode code;
        final GroupId id;
        final Random random;
        final List<Node> nodes;
        final List<String> members = new ArrayList<>();
        final Set<String> draining = new HashSet<>();
        Redundancy redundancy = Redundancy.getDefaultInstance();
        String leader = "n0.0";
        boolean isLeaderless;

        Model(ErasureCode code, int count, int seed) {
            this.code = code;
            this.id = code.groupId(new UUID(1, 1));
            this.random = new Random(seed);
            this.nodes =
                    IntStream.range(0, count).mapToObj(i -> new Node("n" + i)).toList();
            for (Node node : nodes.subList(0, code.width())) {
                node.hasReplica = true;
                node.wasMember = true;
                members.add(node.id());
            }
            execute(plan().get(0));
            nodes.forEach(node -> node.shards = slotOf(node));
        }

        int slotOf(Node node) {
            return IntStream.range(0, redundancy.getSlotsCount())
                    .filter(i -> List.of(
                                    redundancy.getSlots(i).getOwner(),
                                    redundancy.getSlots(i).getSuccessor())
                            .contains(node.id()))
                    .findFirst()
                    .orElse(-1);
        }

        boolean votes(Node node) {
            return node.isUp && !node.isDamaged && !node.hasFailed && members.contains(node.id());
        }

        long readableSlots() {
            return nodes.stream()
                    .filter(node -> votes(node) && node.shards >= 0 && node.shards == slotOf(node))
                    .map(node -> node.shards)
                    .distinct()
                    .count();
        }

        /** Faults leave k shards and a majority, which is all that a group promises to survive. */
        void disturb() {
            Node node = nodes.get(random.nextInt(nodes.size()));
            boolean canFail = readableSlots() > code.data()
                    && nodes.stream().filter(this::votes).count() - 1 > members.size() / 2;
            switch (random.nextInt(30)) {
                case 0 -> node.isUp &= !canFail;
                case 1, 2, 3 -> node.isUp = true;
                case 4, 5, 6 -> node.isSilent = true;
                case 7 -> {
                    if (canFail) {
                        node.incarnation++;
                        node.isUp = true;
                        delete(node);
                    }
                }
                case 8 -> node.isDamaged |= canFail && votes(node);
                case 9 -> draining.add(node.name);
                case 10 -> draining.clear();
                default -> {}
            }
            node.isSilent &= !node.isUp;
        }

        void delete(Node node) {
            node.hasReplica = false;
            node.wasMember = false;
            node.isDamaged = false;
            node.shards = -1;
        }

        void step() {
            for (Node node : nodes) {
                if (votes(node) && slotOf(node) >= 0 && readableSlots() >= code.data() && random.nextInt(4) == 0) {
                    node.shards = slotOf(node);
                }
            }
            List<MembershipStep> steps = plan();
            boolean isSettled = readableSlots() == code.width()
                    && members.size() == code.width()
                    && members.stream().map(Members::nameOf).noneMatch(draining::contains);
            if (steps.isEmpty() && !isSettled) {
                assertThat(waitReason()).isPresent();
            }
            steps.forEach(step -> {
                long before = readableSlots();
                execute(step);
                assertThat(readableSlots()).as("%s", step).isGreaterThanOrEqualTo(before);
            });
        }

        void settle() {
            for (int step = 0; step < 200; step++) {
                step();
            }
            assertThat(plan()).isEmpty();
            assertThat(waitReason()).isEmpty();
        }

        MembershipPolicy policy() {
            return new MembershipPolicy(group -> code.width(), Duration.ofMinutes(10), Set.of(), draining);
        }

        List<MembershipStep> plan() {
            return new MembershipPlanner(policy(), snapshot()).plan();
        }

        Optional<String> waitReason() {
            ClusterSnapshot cluster = snapshot();
            return new MembershipWaits(policy(), cluster)
                    .reason(cluster.group(id).orElseThrow());
        }

        void execute(MembershipStep step) {
            if (step instanceof Prepare prepare) {
                Node node = at(prepare.nodeAddress());
                node.hasReplica = true;
                node.wasMember = false;
                node.isDamaged = false;
            } else if (step instanceof Remove remove) {
                assertThat(readableSlots()).isEqualTo(code.width());
                delete(at(remove.nodeAddress()));
            } else if (step instanceof MembershipStep.DropLog drop) {
                assertThat(members).doesNotContain(at(drop.nodeAddress()).id());
                at(drop.nodeAddress()).isDamaged = true;
            } else if (step instanceof Reconfigure change) {
                assertThat(change.expected()).containsExactlyInAnyOrderElementsOf(members);
                members.clear();
                members.addAll(Members.ids(change.members()));
                nodes.forEach(node -> node.wasMember |= members.contains(node.id()));
            } else if (step instanceof MoveLeader move) {
                leader = move.toNodeId();
            } else if (step instanceof StoreRedundancy store) {
                assertThat(store.expected()).isEqualTo(redundancy);
                redundancy = store.next();
                assertThat(redundancy.getSlotsList().stream()
                                .flatMap(slot -> Stream.of(slot.getOwner(), slot.getSuccessor()))
                                .filter(each -> !each.isEmpty()))
                        .doesNotHaveDuplicates();
            }
        }

        Node at(String address) {
            return nodes.stream()
                    .filter(node -> node.name.equals(address))
                    .findFirst()
                    .orElseThrow();
        }

        GroupSnapshot group() {
            return snapshot().group(id).orElseThrow();
        }

        ClusterSnapshot snapshot() {
            List<String> voters =
                    nodes.stream().filter(this::votes).map(Node::id).toList();
            leader = voters.contains(leader) ? leader : voters.get(0);
            assertThat(voters.size() > members.size() / 2).isEqualTo(!isLeaderless);
            Map<String, Duration> silent = new HashMap<>();
            nodes.stream()
                    .filter(node -> !node.isUp && node.isSilent)
                    .forEach(node -> silent.put(node.id(), Duration.ofHours(1)));
            return new ClusterSnapshot(nodes.stream().map(this::report).toList(), silent);
        }

        NodeReport report(Node node) {
            if (!node.isUp) {
                return new NodeReport(node.name, Optional.empty(), List.of(), "down");
            }
            NodeInfo info = NodeInfo.newBuilder()
                    .setId(node.id())
                    .setName(node.name)
                    .setFreeBytes(1 << 30)
                    .build();
            return new NodeReport(
                    node.name, Optional.of(info), node.hasReplica ? List.of(replica(node)) : List.of(), "");
        }

        ReplicaInfo replica(Node node) {
            ReplicaInfo.Builder replica = ReplicaInfo.newBuilder().setGroupId(id.toBytes());
            if (!votes(node)) {
                return replica.setState(
                                node.isDamaged
                                        ? ReplicaState.REPLICA_STATE_DAMAGED
                                        : node.wasMember
                                                ? ReplicaState.REPLICA_STATE_FAILED
                                                : ReplicaState.REPLICA_STATE_JOINING)
                        .build();
            }
            members.forEach(member -> replica.addMembersBuilder().setNodeId(member));
            boolean lacks = slotOf(node) >= 0 && node.shards != slotOf(node);
            if (slotOf(node) >= 0) {
                replica.setSlot(slotOf(node));
            }
            return replica.setRole(node.id().equals(leader) && !isLeaderless ? Role.ROLE_LEADER : Role.ROLE_FOLLOWER)
                    .setLeaderNodeId(leader)
                    .setState(lacks ? ReplicaState.REPLICA_STATE_CATCHING_UP : ReplicaState.REPLICA_STATE_READY)
                    .setMissingExtents(lacks ? 1 : 0)
                    .setExtentOwners(1)
                    // Four fifths of a disk.
                    .setStoredBytes((4L << 30) / 5)
                    .setStoreFormat(StoreFormat.REDUNDANCY)
                    .setRedundancy(redundancy)
                    .build();
        }
    }
}
