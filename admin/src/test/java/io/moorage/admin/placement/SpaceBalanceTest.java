package io.moorage.admin.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.admin.placement.SpaceBalance.Move;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Role;
import io.moorage.protocol.v1.Tombstone;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Carries out planned moves on a model until none is left. */
class SpaceBalanceTest {
    private static final long CAPACITY = 2L << 30;

    private final Map<GroupId, List<Integer>> members = new HashMap<>();
    private final Map<GroupId, Long> stored = new HashMap<>();
    /** By node: bytes that were moved away and are still on the disk. */
    private final Map<Integer, Long> reclaimable = new HashMap<>();

    @Test
    void disksOfNewNodesFillUntilAllAreEvenlyFull() {
        // The groups of a cluster that grew from six nodes to eight.
        group(CAPACITY * 6 / 10, 0, 1, 2);
        group(CAPACITY * 2 / 10, 0, 1, 6);
        group(CAPACITY * 2 / 10, 3, 4, 5);
        group(CAPACITY * 3 / 10, 3, 4, 5);
        group(CAPACITY * 4 / 10, 3, 4, 5);
        group(0, 0, 2, 7);
        group(0, 1, 6, 7);
        group(0, 2, 6, 7);
        int moves = 0;
        for (Optional<Move> move = plan(); move.isPresent(); move = plan()) {
            stored.merge(move.get().from(), -move.get().bytes(), Long::sum);
            stored.merge(move.get().to(), move.get().bytes(), Long::sum);
            assertThat(stored.get(move.get().from())).isNotNegative();
            assertThat(++moves).isLessThan(100);
        }
        List<Long> percent = IntStream.range(0, 8)
                .mapToObj(node -> 100 * used(node) / CAPACITY)
                .toList();
        assertThat(Collections.max(percent) - Collections.min(percent))
                .as("%s", percent)
                .isLessThanOrEqualTo(5);
    }

    @Test
    void nothingMovesBetweenGroupsOnTheSameNodes() {
        group(CAPACITY / 2, 0, 1, 2);
        group(0, 0, 1, 2);
        assertThat(plan()).isEmpty();
    }

    @Test
    void aNodeThatDoesNotAnswerIsNotTakenForAFullDisk() {
        group(CAPACITY / 10, 0, 1, 2);
        group(0, 0, 1, 3);
        ClusterSnapshot without =
                new ClusterSnapshot(IntStream.of(0, 1, 3).mapToObj(this::report).toList());
        assertThat(SpaceBalance.plan(without, Set.of())).isEmpty();
    }

    @Test
    void spaceThatMovedExtentsStillTakeCountsAsFree() {
        group(CAPACITY * 6 / 10, 0, 1, 2);
        group(CAPACITY * 6 / 10, 3, 4, 5);
        List.of(0, 1, 2).forEach(node -> reclaimable.put(node, CAPACITY * 3 / 10));
        assertThat(plan()).isEmpty();
        reclaimable.clear();
        group(CAPACITY * 3 / 10, 0, 1, 2);
        assertThat(plan()).isPresent();
    }

    @Test
    void lentExtentsHaveAsManyReplicasAsTheBorrowersWant() {
        group(0, 0, 1, 2);
        GroupSnapshot home = new ClusterSnapshot(List.of(report(0))).ledGroups().get(0);
        Volume.Builder lender =
                Volume.newBuilder().setSpec(VolumeSpec.newBuilder().setReplicas(1));
        assertThat(home.replicasOf(lender.setBorrowerReplicas(5).build())).isEqualTo(5);
        assertThat(home.replicasOf(lender.clearSpec().setBorrowerReplicas(1).build()))
                .isEqualTo(3);
        assertThat(home.replicasOf(
                        lender.setTombstone(Tombstone.getDefaultInstance()).build()))
                .isEqualTo(1);
    }

    private void group(long bytes, Integer... nodes) {
        GroupId id = GroupId.random();
        members.put(id, List.of(nodes));
        stored.put(id, bytes);
    }

    private long used(int node) {
        return stored.entrySet().stream()
                .filter(group -> members.get(group.getKey()).contains(node))
                .mapToLong(Map.Entry::getValue)
                .sum();
    }

    private Optional<Move> plan() {
        return SpaceBalance.plan(
                new ClusterSnapshot(IntStream.range(0, 8).mapToObj(this::report).toList()), Set.of());
    }

    private NodeReport report(int node) {
        List<ReplicaInfo> replicas = new ArrayList<>();
        members.forEach((group, nodes) -> {
            if (nodes.contains(node)) {
                replicas.add(ReplicaInfo.newBuilder()
                        .setGroupId(group.toBytes())
                        .setState(ReplicaState.REPLICA_STATE_READY)
                        .setRole(nodes.get(0) == node ? Role.ROLE_LEADER : Role.ROLE_FOLLOWER)
                        .setLeaderNodeId("node-" + nodes.get(0))
                        .setStoreFormat(StoreFormat.NEWEST)
                        .setStoredBytes(stored.get(group))
                        .setReclaimableBytes(reclaimable.getOrDefault(node, 0L))
                        .addAllMembers(nodes.stream()
                                .map(each -> Member.newBuilder()
                                        .setNodeId("node-" + each)
                                        .build())
                                .toList())
                        .build());
            }
        });
        NodeInfo info = NodeInfo.newBuilder()
                .setId("node-" + node)
                .setName("node-" + node)
                .setCapacityBytes(CAPACITY)
                .setFreeBytes(CAPACITY - used(node) - reclaimable.getOrDefault(node, 0L))
                .build();
        return new NodeReport("127.0.0.1:" + node, Optional.of(info), replicas, "");
    }
}
