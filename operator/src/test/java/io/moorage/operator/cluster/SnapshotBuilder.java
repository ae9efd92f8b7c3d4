package io.moorage.operator.cluster;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpec;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Builds a {@link ClusterSnapshot} for tests, and StorageClusters to go with it. Nodes are named by their ordinal,
 * groups by a number; the first member of a group is its leader.
 */
public final class SnapshotBuilder {
    private final int count;
    private final Map<Integer, List<Integer>> groups = new TreeMap<>();
    private final Map<Integer, GroupId> names = new TreeMap<>();
    private final Map<Integer, List<Integer>> leftover = new TreeMap<>();
    private final List<Integer> silent = new ArrayList<>();
    private final List<Integer> withoutReplicas = new ArrayList<>();
    private long free = 1L << 40;
    private long stored;
    private long volumes;
    private boolean closed;
    private long extentOwners;
    private boolean leaderless;
    private long applied = 10;

    private SnapshotBuilder(int count) {
        this.count = count;
    }

    public static SnapshotBuilder nodes(int count) {
        return new SnapshotBuilder(count);
    }

    public SnapshotBuilder group(int number, Integer... members) {
        groups.put(number, List.of(members));
        return this;
    }

    /** Replaces the id of a group, for example by that of a {@code GroupPlan}. */
    public SnapshotBuilder withId(int number, GroupId id) {
        names.put(number, id);
        return this;
    }

    /** The node answers but has no replica of any group. */
    public SnapshotBuilder withoutReplicas(int ordinal) {
        withoutReplicas.add(ordinal);
        return this;
    }

    public SnapshotBuilder silent(int ordinal) {
        silent.add(ordinal);
        return this;
    }

    public SnapshotBuilder bytes(long freeOnEach, long storedByEach) {
        free = freeOnEach;
        stored = storedByEach;
        return this;
    }

    public SnapshotBuilder volumes(long inEach) {
        volumes = inEach;
        return this;
    }

    /** The groups take nothing new. */
    public SnapshotBuilder closed() {
        closed = true;
        return this;
    }

    /** Volumes of other groups for which each group stores extents. */
    public SnapshotBuilder extentOwners(long inEach) {
        extentOwners = inEach;
        return this;
    }

    /** The node has a leftover replica: it is no member of the group any more. */
    public SnapshotBuilder leftover(int number, int ordinal) {
        leftover.computeIfAbsent(ordinal, key -> new ArrayList<>()).add(number);
        return this;
    }

    public SnapshotBuilder leaderless() {
        leaderless = true;
        return this;
    }

    /** The replicas have their logs, but empty states and no leader. */
    public SnapshotBuilder afterPowerCut() {
        applied = 0;
        return leaderless();
    }

    public static GroupId group(int number) {
        return new GroupId(new UUID(0, number));
    }

    public static String id(int ordinal) {
        return "main-node-" + ordinal + ".x" + ordinal;
    }

    public static StorageCluster cluster(StorageClusterSpec spec) {
        StorageCluster cluster = new StorageCluster();
        cluster.setMetadata(new ObjectMetaBuilder()
                .withName("main")
                .withNamespace("ns")
                .withUid("uid")
                .withGeneration(1L)
                .build());
        cluster.setSpec(spec);
        return cluster;
    }

    public static StorageCluster cluster(int nodes) {
        return cluster(StorageClusterSpecBuilder.builder().nodes(nodes).build());
    }

    public ClusterSnapshot build() {
        List<NodeReport> views = new ArrayList<>();
        for (int ordinal = 0; ordinal < count; ordinal++) {
            views.add(view(ordinal));
        }
        return new ClusterSnapshot(views);
    }

    private NodeReport view(int ordinal) {
        String address = "main-node-" + ordinal + ":9200";
        if (silent.contains(ordinal)) {
            return new NodeReport(address, Optional.empty(), List.of(), "connection refused");
        }
        List<ReplicaInfo> replicas = new ArrayList<>();
        groups.forEach((number, members) -> {
            if (members.contains(ordinal) && !withoutReplicas.contains(ordinal)) {
                boolean leads = members.get(0) == ordinal && !leaderless;
                ReplicaInfo.Builder replica = ReplicaInfo.newBuilder()
                        .setGroupId(names.getOrDefault(number, group(number)).toBytes())
                        .setRole(leads ? Role.ROLE_LEADER : Role.ROLE_FOLLOWER)
                        .setState(ReplicaState.REPLICA_STATE_READY)
                        .setLastLogTerm(1)
                        .setLastLogIndex(10)
                        .setCommitIndex(applied)
                        .setAppliedIndex(applied)
                        .setStoredBytes(stored)
                        .setVolumes(volumes)
                        .setClosed(closed)
                        .setExtentOwners(extentOwners)
                        .setLeaderNodeId(leaderless ? "" : id(members.get(0)));
                members.forEach(member -> replica.addMembers(
                        Member.newBuilder().setNodeId(id(member)).build()));
                replicas.add(replica.build());
            }
        });
        leftover.getOrDefault(ordinal, List.of())
                .forEach(number -> replicas.add(ReplicaInfo.newBuilder()
                        .setGroupId(names.getOrDefault(number, group(number)).toBytes())
                        .setState(ReplicaState.REPLICA_STATE_READY)
                        .addMembers(Member.newBuilder().setNodeId(id(ordinal)))
                        .build()));
        NodeInfo info = NodeInfo.newBuilder()
                .setId(id(ordinal))
                .setName("main-node-" + ordinal)
                .setServiceAddress(address)
                .setRaftAddress("main-node-" + ordinal + ":9300")
                .setFreeBytes(free)
                .setCapacityBytes(free + stored)
                .build();
        return new NodeReport(address, Optional.of(info), replicas, "");
    }
}
