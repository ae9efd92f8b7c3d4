package io.moorage.it;

import static io.moorage.testkit.TestFiles.get;
import static io.moorage.testkit.TestFiles.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.reflect.Reflection;
import io.moorage.admin.control.ControlPlane;
import io.moorage.admin.control.GroupControl;
import io.moorage.admin.membership.GroupRecovery;
import io.moorage.api.cluster.SuspensionRecords;
import io.moorage.api.volumes.VolumeAccess;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.tasks.TaskRunner;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.Healer;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.TestFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Groups that lose their majority permanently: the surviving replica continues under a new group id, and lost nodes
 * that return must not bring the old group back.
 */
class GroupRecoveryTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final Set<String> LOST = Set.of("node-1", "node-2");
    private static final int FILES = 20;

    @TempDir
    Path directory;

    private InProcessCluster cluster;
    private VolumeStore volume;
    private GroupId group;

    @BeforeEach
    void start() throws Exception {
        cluster = new InProcessCluster(directory, 3, Map.of("MOORAGE_RAFT_ELECTION_TIMEOUT", "700ms"));
        volume = cluster.volume("v");
        group = volume.volume().group();
        for (int i = 0; i < FILES; i++) {
            put(volume, "f" + i, content(i), strong());
        }
        cluster.awaitReady("v");
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void survivorContinuesUnderANewGroupIdAndReturningReplicasAreSetAside() throws Exception {
        assertRefused("leads it");
        long origin = originOfSignIns(volume);
        for (int node : List.of(1, 2)) {
            cluster.stop(node);
            Files.move(cluster.directory(node), backup(node));
        }
        await().atMost(LIMIT).until(() -> !snapshot().hasLeader(group));
        assertThat(groupsWithoutMajority()).contains(group);
        assertThatThrownBy(() -> GroupRecovery.plan(snapshot(), group, Set.of("node-1")))
                .hasMessageContaining("node-2")
                .hasMessageContaining("name them as well");
        // Node 1 returns with an empty disk before the recovery.
        cluster.start(1);

        GroupId recoveredId = recover();
        VolumeStore recovered = cluster.client().store(withGroup(recoveredId));
        assertThat(cluster.replica(0, group)).isEmpty();
        assertAllFilesAreThere(recovered);
        long laterOrigin = originOfSignIns(recovered);
        assertThat(laterOrigin).as("the survivor may lack suspensions").isGreaterThan(origin);
        put(recovered, "new", content(100_000), CallOptions.DEFAULT);

        // Node 2 returns with its old data after the recovery.
        Files.move(backup(2), cluster.directory(2));
        cluster.start(2);
        assertThat(cluster.replica(2, group)).isEmpty();
        assertThat(cluster.directory(2).resolve("superseded").resolve(group.toString()))
                .isDirectoryContaining(path -> path.endsWith("log"))
                .isDirectoryContaining(path -> path.endsWith("state"));
        assertRefused("was recovered already");
        recoverOthers();
        try (Healer healer = new Healer(cluster.client())) {
            await().atMost(LIMIT).until(() -> isHealthy(recoveredId));
        }
        assertAllFilesAreThere(recovered);
        // Every replica knows the old id by now, so the loss of any node cannot revive the old group.
        for (int node = 0; node < 3; node++) {
            int one = node;
            await().atMost(LIMIT)
                    .until(() -> cluster.replica(one, recoveredId)
                            .orElseThrow()
                            .getPredecessorsList()
                            .contains(group.toBytes()));
        }
        cluster.stop(0);
        await().atMost(LIMIT)
                .ignoreException(MoorageException.class)
                .untilAsserted(() -> assertAllFilesAreThere(recovered));
        assertThat(originOfSignIns(recovered)).isEqualTo(laterOrigin);
        cluster.start(0);
        assertAllFilesAreThere(recovered);
    }

    /** Returns the origin that a new API server finds if a volume is its volume system. A greater one ends earlier sign-ins. */
    private long originOfSignIns(VolumeStore system) {
        try (TaskRunner tasks = new TaskRunner();
                GroupControl groups = new GroupControl(cluster.client().admin(), Optional::empty)) {
            ControlPlane plane = Reflection.newProxy(
                    ControlPlane.class,
                    (proxy, method, arguments) ->
                            method.getName().equals("groups") ? groups : Optional.of(system.volume()));
            SuspensionRecords records = new SuspensionRecords(
                    new VolumeAccess(plane, cluster.client()::store, cluster.client()::kv), tasks);
            return await().atMost(LIMIT).until(records::origin, origin -> origin > 0);
        }
    }

    @Test
    void oldMajorityThatReturnsWhileTheSurvivorIsDownEndsOnceTheSurvivorIsBack() throws Exception {
        cluster.stop(1);
        cluster.stop(2);
        await().atMost(LIMIT).until(() -> !snapshot().hasLeader(group));
        GroupId recoveredId = recover();
        cluster.stop(0);
        cluster.start(1);
        cluster.start(2);
        // Nobody tells them that the group was recovered, so they elect a leader.
        await().atMost(LIMIT).until(() -> snapshot().hasLeader(group));
        cluster.start(0);
        await().atMost(LIMIT)
                .until(() -> cluster.replica(1, group).isEmpty()
                        && cluster.replica(2, group).isEmpty());
        assertAllFilesAreThere(cluster.client().store(withGroup(recoveredId)));
        assertThatThrownBy(() -> cluster.client().admin().createGroup(address(1), group, List.of()))
                .hasMessageContaining("was replaced");
        cluster.stop(1);
        cluster.start(1);
        assertThat(cluster.replica(1, group)).isEmpty();
    }

    @Test
    void survivorOfAPowerCutKeepsItsExtentsAndContinuesFromItsLog() throws Exception {
        cluster.awaitApplied(group, 0);
        List.of(0, 1, 2).forEach(cluster::stop);
        // A kill before the first snapshot leaves an empty state, and all writes in the log.
        DiskDamage.deleteTree(cluster.directory(0, group).resolve("state"));
        // The power returns when the extents are old enough to be freed.
        cluster.setClock(0, Duration.ofDays(2));
        cluster.configure(0, "MOORAGE_EXTENTS_READER_GRACE", "1s");
        cluster.start(0);
        await().during(Duration.ofSeconds(8))
                .atMost(LIMIT)
                .until(() -> cluster.replica(0, group).orElseThrow().getAppliedIndex() == 0);

        assertThat(GroupRecovery.plan(snapshot(), group, LOST).losses())
                .anyMatch(loss -> loss.contains("applies the rest of its log"));
        assertAllFilesAreThere(cluster.client().store(withGroup(recover())));
    }

    @Test
    void recoveryEndsAlthoughItsStepsFailAtFirst() throws Exception {
        cluster.awaitApplied(group, 0);
        cluster.stop(1);
        cluster.stop(2);
        await().atMost(LIMIT).until(() -> !snapshot().hasLeader(group));

        Path obstacle = obstruct("successions/" + group);
        assertThatThrownBy(this::recover).isInstanceOf(MoorageException.class);
        Files.delete(obstacle);

        obstacle = obstruct("raft/" + group + "/current/raft-meta.conf");
        assertThatThrownBy(this::recover).hasMessageContaining("does not run yet");
        assertRefused("was recovered already");
        Files.delete(obstacle);

        assertAllFilesAreThere(awaitSuccessor());
    }

    @Test
    void runningSurvivorContinuesWithoutAnExtentFileThatHasVanished() throws Exception {
        cluster.awaitApplied(group, 0);
        cluster.stop(1);
        cluster.stop(2);
        await().atMost(LIMIT).until(() -> !snapshot().hasLeader(group));
        Files.delete(
                DiskDamage.find(cluster.directory(0, group), DiskDamage.EXTENTS).get(0));

        GroupId successor = recover();
        assertThat(get(cluster.client().store(withGroup(successor)), "f1", CallOptions.DEFAULT))
                .isEqualTo(content(1));
        assertThat(cluster.directory(0).resolve("raft/" + successor)).isDirectoryNotContaining("glob:**/accept-*");
    }

    @Test
    void acceptedLossOutlastsARestartAndCoversNoLaterDamage() throws Exception {
        put(volume, "damaged", content(1), strong());
        put(volume, "last", content(1), strong());
        cluster.awaitApplied(group, 0);
        List.of(0, 1, 2).forEach(cluster::stop);
        DiskDamage.deleteTree(cluster.directory(0, group).resolve("state"));
        Path segment = DiskDamage.filesWith(cluster.directory(0).resolve("raft/" + group), "damaged")
                .get(0);
        DiskDamage.flipBit(
                segment, Files.readString(segment, StandardCharsets.ISO_8859_1).indexOf("damaged"));
        cluster.start(0);

        Path obstacle = obstruct("raft/" + group + ".damaged/current/raft-meta.conf");
        assertThatThrownBy(this::recover).hasMessageContaining("does not run yet");
        cluster.stop(0);
        Files.delete(obstacle);
        cluster.start(0);
        VolumeStore recovered = awaitSuccessor();
        assertAllFilesAreThere(recovered);

        GroupId successor = recovered.volume().group();
        cluster.stop(0);
        DiskDamage.deleteTree(cluster.directory(0, successor).resolve("state"));
        cluster.start(0);
        assertThat(cluster.replica(0, successor).orElseThrow().getReason()).contains("accept-loss");
        assertThatThrownBy(() -> cluster.client().admin().recoverGroup(address(0), group, List.of()))
                .hasMessageContaining("accept-loss");
    }

    /** Makes the writes of a file of node 0 fail, until the returned directory is deleted. */
    private Path obstruct(String file) throws IOException {
        return Files.createDirectory(cluster.directory(0).resolve(file + ".new"));
    }

    private VolumeStore awaitSuccessor() {
        ClusterSnapshot led = await().atMost(LIMIT)
                .until(this::snapshot, now -> now.successors().containsKey(group) && now.hasLeader(now.current(group)));
        return cluster.client().store(withGroup(led.current(group)));
    }

    private ClusterSnapshot snapshot() {
        return new ClusterSnapshot(nodes());
    }

    private List<GroupId> groupsWithoutMajority() {
        return snapshot().groups().stream()
                .filter(GroupSnapshot::hasLostMajority)
                .map(GroupSnapshot::id)
                .toList();
    }

    private GroupId recover() {
        GroupRecovery plan = GroupRecovery.plan(snapshot(), group, LOST);
        assertThat(plan.survivor()).startsWith("node-0.");
        assertThat(plan.lost()).hasSize(2).allMatch(id -> id.startsWith("node-1.") || id.startsWith("node-2."));
        assertThat(plan.losses()).anyMatch(loss -> loss.contains("is lost"));
        GroupId recoveredId = cluster.client().admin().recoverGroup(plan.survivorAddress(), group, plan.excluded());
        assertThat(cluster.client().admin().recoverGroup(plan.survivorAddress(), group, plan.excluded()))
                .isEqualTo(recoveredId)
                .isNotEqualTo(group);
        await().atMost(LIMIT).until(() -> snapshot().hasLeader(recoveredId));
        return recoveredId;
    }

    private void recoverOthers() {
        for (GroupId other : groupsWithoutMajority()) {
            GroupRecovery plan = GroupRecovery.plan(snapshot(), other, Set.of("node-1", "node-2"));
            cluster.client().admin().recoverGroup(plan.survivorAddress(), other, plan.excluded());
        }
    }

    private void assertRefused(String why) {
        assertThatThrownBy(() -> GroupRecovery.plan(snapshot(), group, LOST))
                .isInstanceOfSatisfying(
                        MoorageException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ERROR_CODE_UNSAFE))
                .hasMessageContaining(why);
    }

    private boolean isHealthy(GroupId id) {
        List<ReplicaState> states = nodes().stream()
                .flatMap(node -> node.replicas().stream())
                .filter(replica -> replica.getGroupId().equals(id.toBytes()))
                .map(replica -> replica.getState())
                .toList();
        Set<String> members = cluster.replica(0, id).orElseThrow().getMembersList().stream()
                .map(Member::getNodeId)
                .collect(Collectors.toSet());
        return members.size() == 3
                && states.size() == 3
                && states.stream().allMatch(ReplicaState.REPLICA_STATE_READY::equals);
    }

    private void assertAllFilesAreThere(VolumeStore store) throws Exception {
        for (int i = 0; i < FILES; i++) {
            assertThat(get(store, "f" + i, CallOptions.DEFAULT)).as("f%d", i).isEqualTo(content(i));
        }
    }

    private static byte[] content(int i) {
        return TestFiles.content(i % 4 == 0 ? 300_000 + i : 1000 + i);
    }

    private static CallOptions strong() {
        return CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_STRONG);
    }

    private VolumeRef withGroup(GroupId id) {
        VolumeRef ref = volume.volume();
        return new VolumeRef(ref.name(), id, ref.id(), ref.consistency());
    }

    private List<NodeReport> nodes() {
        return cluster.client().admin().describe(Duration.ofSeconds(2));
    }

    private String address(int node) {
        return cluster.serviceAddresses().get(node);
    }

    private Path backup(int node) {
        return directory.resolve("backup-" + node);
    }
}
