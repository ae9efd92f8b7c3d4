package io.moorage.admin.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.NodeReport;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Role;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

class RebalancePlannerTest {
    /** A cluster that carries out every step at once. */
    private static final class Model {
        final Map<String, String> zones = new TreeMap<>();
        final Map<String, String> machines = new HashMap<>();
        /** Members of each group; the first one is preferred, and leads unless another one does. */
        final Map<GroupId, List<String>> groups = new HashMap<>();

        final Map<GroupId, String> otherLeaders = new HashMap<>();
        final Map<String, Long> behind = new HashMap<>();

        final Map<GroupId, String> joining = new HashMap<>();

        /** New members that lack extents. They have them when no step is left. */
        final Map<GroupId, String> copying = new HashMap<>();

        ClusterSnapshot cluster() {
            return new ClusterSnapshot(reports());
        }

        List<NodeReport> reports() {
            return zones.keySet().stream().map(this::report).toList();
        }

        private NodeReport report(String id) {
            List<ReplicaInfo> replicas = new ArrayList<>();
            groups.forEach((group, members) -> {
                String leader = otherLeaders.getOrDefault(group, members.get(0));
                if (members.contains(id)) {
                    ReplicaInfo.Builder replica = ReplicaInfo.newBuilder()
                            .setGroupId(group.toBytes())
                            .setState(ReplicaState.REPLICA_STATE_READY)
                            .setLeaderNodeId(leader)
                            .setMissingExtents(id.equals(copying.get(group)) ? 1 : 0)
                            .setAppliedIndex(1_000_000 - behind.getOrDefault(id, 0L))
                            .setRole(leader.equals(id) ? Role.ROLE_LEADER : Role.ROLE_FOLLOWER);
                    members.forEach(member -> replica.addMembers(Member.newBuilder()
                            .setNodeId(member)
                            .setPriority(members.get(0).equals(member) ? 1 : 0)));
                    replicas.add(replica.build());
                } else if (id.equals(joining.get(group))) {
                    replicas.add(ReplicaInfo.newBuilder()
                            .setGroupId(group.toBytes())
                            .setState(ReplicaState.REPLICA_STATE_JOINING)
                            .build());
                }
            });
            NodeInfo info = NodeInfo.newBuilder()
                    .setId(id)
                    .setName(Members.nameOf(id))
                    .setZone(zones.get(id))
                    .setMachine(machines.getOrDefault(id, ""))
                    .setFreeBytes(1L << 40)
                    .build();
            return new NodeReport(id, Optional.of(info), replicas, "");
        }

        void execute(MembershipStep step) {
            if (step instanceof MembershipStep.Prepare prepare) {
                assertThat(joining).doesNotContainKey(prepare.group());
                joining.put(prepare.group(), prepare.nodeAddress());
            } else if (step instanceof MembershipStep.Reconfigure change) {
                List<String> before = groups.get(change.group());
                assertThat(change.expected()).containsExactlyInAnyOrderElementsOf(before);
                List<String> after = new ArrayList<>();
                change.members().stream()
                        .sorted((a, b) -> b.getPriority() - a.getPriority())
                        .forEach(member -> after.add(member.getNodeId()));
                assertThat(after).doesNotHaveDuplicates();
                after.stream().filter(id -> !before.contains(id)).forEach(id -> copying.put(change.group(), id));
                assertThat(after.stream().filter(id -> !id.equals(copying.get(change.group()))))
                        .as("members that have all extents")
                        .hasSize(3);
                assertThat(after)
                        .as("a leader transfers leadership before it leaves")
                        .contains(before.get(0));
                assertThat(after.stream().filter(id -> !before.contains(id)).count())
                        .isLessThanOrEqualTo(1);
                groups.put(change.group(), after);
                joining.remove(change.group());
            } else if (step instanceof MembershipStep.Remove remove) {
                assertThat(joining).containsEntry(remove.group(), remove.nodeAddress());
                joining.remove(remove.group());
            } else if (step instanceof MembershipStep.MoveLeader move) {
                List<String> members = new ArrayList<>(groups.get(move.group()));
                assertThat(members.get(0)).isNotEqualTo(move.toNodeId());
                assertThat(members.remove(move.toNodeId())).isTrue();
                members.add(0, move.toNodeId());
                groups.put(move.group(), members);
            } else {
                throw new AssertionError("not for rebalancing: " + step);
            }
        }

        int settle(MembershipPolicy policy, int maxMoves) {
            for (int round = 0; round < 500; round++) {
                List<MembershipStep> steps = new MembershipPlanner(policy, cluster()).plan();
                if (steps.isEmpty()) {
                    steps = new RebalancePlanner(policy, cluster()).moveReplicas(maxMoves);
                }
                if (steps.isEmpty()) {
                    steps = new RebalancePlanner(policy, cluster()).moveLeaders();
                }
                if (steps.isEmpty() && copying.isEmpty()) {
                    return round;
                } else if (steps.isEmpty()) {
                    copying.clear();
                }
                steps.forEach(this::execute);
                assertThat(joining.size() + copying.size()).isLessThanOrEqualTo(maxMoves);
            }
            throw new AssertionError("steps after 500 rounds");
        }

        Map<String, Integer> held() {
            Map<String, Integer> held = new TreeMap<>();
            zones.keySet().forEach(id -> held.put(id, 0));
            groups.values().forEach(members -> members.forEach(member -> held.merge(member, 1, Integer::sum)));
            return held;
        }

        Map<String, Integer> led() {
            Map<String, Integer> led = new TreeMap<>();
            zones.keySet().forEach(id -> led.put(id, 0));
            groups.values().forEach(members -> led.merge(members.get(0), 1, Integer::sum));
            return led;
        }
    }

    private static final MembershipPolicy POLICY =
            new MembershipPolicy(group -> 3, Duration.ofMinutes(10), Set.of(), Set.of());

    @Property(tries = 200, seed = "1")
    void newNodesGetTheirShareOfReplicasAndLeaders(
            @ForAll @IntRange(min = 3, max = 6) int before,
            @ForAll @IntRange(max = 4) int added,
            @ForAll @IntRange(min = 1, max = 12) int groups,
            @ForAll @IntRange(min = 1, max = 3) int maxMoves) {
        Model model = model(before, groups);
        IntStream.range(before, before + added).forEach(i -> model.zones.put("n" + i + ".x", ""));
        model.settle(POLICY, maxMoves);
        assertThat(spread(model.held())).isLessThanOrEqualTo(1);
        assertThat(spread(model.led())).isLessThanOrEqualTo(2);
        assertThat(model.joining).isEmpty();
    }

    @Test
    void nodeThatTakesNoReplicasGetsNoneAndNoLeadership() {
        Model model = model(3, 6);
        model.zones.put("n3.x", "");
        model.settle(new MembershipPolicy(group -> 3, Duration.ofMinutes(10), Set.of("n3", "n0"), Set.of()), 2);
        assertThat(model.held()).containsEntry("n3.x", 0);
        assertThat(model.led()).containsEntry("n0.x", 0);
    }

    @Test
    void zonesAreNotCrowdedForTheSakeOfEvenNumbers() {
        Model model = model(3, 6);
        model.zones.replaceAll((id, zone) -> "zone-" + id);
        model.zones.put("n3.x", "zone-n0.x");
        model.settle(POLICY, 2);
        model.groups
                .values()
                .forEach(members ->
                        assertThat(members.stream().map(model.zones::get)).doesNotHaveDuplicates());
        assertThat(model.held().get("n3.x")).isEqualTo(3);
    }

    @Property(tries = 100, seed = "1")
    void everyGroupEndsOnAsManyMachinesAndZonesAsThereAre(@ForAll long seed) {
        Random random = new Random(seed);
        Model model = model(4 + random.nextInt(5), 1 + random.nextInt(6));
        int zones = 1 + random.nextInt(3);
        for (String id : List.copyOf(model.zones.keySet())) {
            int machine = random.nextInt(5);
            model.machines.put(id, "machine-" + machine);
            model.zones.put(id, "zone-" + machine % zones);
        }
        model.settle(POLICY, 2);
        for (Map<String, String> domains : List.of(model.zones, model.machines)) {
            int wanted = Math.min(3, Set.copyOf(domains.values()).size());
            model.groups
                    .values()
                    .forEach(members -> assertThat(
                                    members.stream().map(domains::get).distinct())
                            .hasSize(wanted));
        }
    }

    @Test
    void noReplicaMovesToANodeOnlyBecauseItsMachineIsNotKnown() {
        Model model = model(3, 1);
        model.zones.keySet().forEach(id -> model.machines.put(id, "one"));
        model.zones.put("n3.x", "");
        assertThat(new RebalancePlanner(POLICY, model.cluster()).moveReplicas(1))
                .isEmpty();
        model.machines.put("n3.x", "two");
        assertThat(new RebalancePlanner(POLICY, model.cluster()).moveReplicas(1))
                .singleElement()
                .satisfies(step -> assertThat(step.reason()).contains("shares a zone, machine or disk"));
    }

    @Test
    void preferredLeaderGetsLeadershipOnceItHasAlmostTheWholeLog() {
        Model model = model(3, 3);
        GroupId group = new GroupId(new UUID(0, 0));
        model.otherLeaders.put(group, "n1.x");
        model.behind.put("n0.x", 1001L);
        assertThat(new RebalancePlanner(POLICY, model.cluster()).moveLeaders()).isEmpty();
        model.behind.put("n0.x", 1000L);
        assertThat(new RebalancePlanner(POLICY, model.cluster()).moveLeaders())
                .containsExactly(new MembershipStep.MoveLeader(
                        group, "n0.x", "n0.x is its preferred leader and up to date, and n1.x leads it"));
        assertThat(new RebalancePlanner(POLICY, model.cluster()).relieveBusiestLeader())
                .as("before it settled")
                .isEmpty();
    }

    @Test
    void nothingMovesWhileAGroupIsIncomplete() {
        Model model = model(3, 1);
        model.zones.put("n3.x", "");
        List<NodeReport> reports = new ArrayList<>(model.reports());
        reports.remove(2);
        assertThat(new RebalancePlanner(POLICY, new ClusterSnapshot(reports)).moveReplicas(1))
                .isEmpty();
    }

    private static Model model(int nodes, int groups) {
        Model model = new Model();
        IntStream.range(0, nodes).forEach(i -> model.zones.put("n" + i + ".x", ""));
        for (int g = 0; g < groups; g++) {
            int first = g;
            model.groups.put(
                    new GroupId(new UUID(0, g)),
                    IntStream.range(0, 3)
                            .mapToObj(i -> "n" + (first + i) % nodes + ".x")
                            .toList());
        }
        return model;
    }

    private static int spread(Map<String, Integer> counts) {
        return counts.values().stream().max(Integer::compare).orElse(0)
                - counts.values().stream().min(Integer::compare).orElse(0);
    }
}
