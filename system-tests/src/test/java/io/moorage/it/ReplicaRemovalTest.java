package io.moorage.it;

import static io.moorage.testkit.TestFiles.content;
import static io.moorage.testkit.TestFiles.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.rpc.ClusterAdmin;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CreateVolume;
import io.moorage.protocol.v1.DeleteVolume;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.VolumeSpec;
import io.moorage.testkit.InProcessCluster;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Removal of replicas: a node deletes one only if its group is proven to continue without it. */
class ReplicaRemovalTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    private InProcessCluster cluster;
    private ClusterAdmin admin;

    @BeforeEach
    void start() throws Exception {
        cluster = new InProcessCluster(directory, 3, Map.of());
        admin = cluster.client().admin();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void damagedReplicaIsRemovedOnlyAfterItLeftItsGroup() throws Exception {
        VolumeStore volume = cluster.volume("v");
        GroupId group = volume.volume().group();
        cluster.awaitReady("v");
        cluster.stop(2);
        damageLog(2, group);
        cluster.start(2);
        assertRemovedOnlyAsNonMember(2, group, ReplicaState.REPLICA_STATE_DAMAGED);
        put(volume, "k", content(1000), CallOptions.DEFAULT);
    }

    @Test
    void replicaOfAFullNodeIsRemovedOnlyAfterItLeftItsGroup() throws Exception {
        VolumeStore volume = cluster.volume("v");
        GroupId group = volume.volume().group();
        cluster.awaitReady("v");
        cluster.stop(1);
        // The reserve is larger than any disk: the node counts as full and takes no part in its groups.
        cluster.configure(1, "MOORAGE_STORAGE_RESERVE_BYTES", "4000000TiB");
        cluster.start(1);
        await().atMost(LIMIT)
                .until(() -> cluster.replica(1, group).orElseThrow().getState() == ReplicaState.REPLICA_STATE_FAILED
                        && cluster.replica(1, group).orElseThrow().getMembersCount() == 0);
        assertRemovedOnlyAsNonMember(1, group, ReplicaState.REPLICA_STATE_FAILED);
        put(volume, "k", content(1000), CallOptions.DEFAULT);
    }

    @Test
    void replicaThatHasMissedItsRemovalIsRemoved() throws Exception {
        GroupId group = cluster.volume("v").volume().group();
        cluster.awaitReady("v");
        List<Member> members = cluster.replica(0, group).orElseThrow().getMembersList();
        List<Member> others = members.subList(0, 2);
        String address = admin.addresses().get(2);
        assertUnsafe(address, group, others, "look again");
        cluster.stop(2);
        await().atMost(LIMIT)
                .ignoreException(MoorageException.class)
                .untilAsserted(() -> admin.reconfigure(group, Members.ids(members), others));
        // It would learn of its removal in an election.
        cluster.configure(2, "MOORAGE_RAFT_ELECTION_TIMEOUT", "60s");
        cluster.start(2);

        await().atMost(LIMIT)
                .ignoreException(MoorageException.class)
                .untilAsserted(() -> admin.removeGroup(address, group, others, false));
        assertThat(files(2, group)).isEmpty();
    }

    @Test
    void leaderTransfersLeadershipBeforeItIsRemovedUnderLoad() throws Exception {
        VolumeStore volume = cluster.volume("v");
        GroupId group = volume.volume().group();
        cluster.awaitReady("v");
        int leader = cluster.leader(group);
        List<Member> members = cluster.replica(leader, group).orElseThrow().getMembersList();
        List<Member> others = members.stream()
                .filter(member -> !Members.nameOf(member.getNodeId()).equals("node-" + leader))
                .toList();
        AtomicBoolean done = new AtomicBoolean();
        ExecutorService executor = Executors.newSingleThreadExecutor();
        try {
            Future<Integer> writer = executor.submit(() -> {
                int written = 0;
                for (; !done.get(); written++) {
                    put(volume, "k" + written, content(100), CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(30)));
                }
                return written;
            });
            List<String> ids = members.stream().map(Member::getNodeId).toList();
            assertThatThrownBy(() -> admin.reconfigure(group, ids, others))
                    .isInstanceOfSatisfying(
                            MoorageException.class,
                            e -> assertThat(e.code()).isEqualTo(ErrorCode.ERROR_CODE_NOT_LEADER));
            await().atMost(LIMIT)
                    .ignoreException(MoorageException.class)
                    .untilAsserted(() -> admin.reconfigure(group, ids, others));
            assertThat(cluster.leader(group)).isNotEqualTo(leader);
            String address = admin.addresses().get(leader);
            await().atMost(LIMIT)
                    .ignoreException(MoorageException.class)
                    .untilAsserted(() -> admin.removeGroup(address, group, others, false));
            assertThat(files(leader, group)).isEmpty();
            done.set(true);
            assertThat(writer.get()).isPositive();
        } finally {
            done.set(true);
            executor.shutdownNow();
        }
    }

    private void assertRemovedOnlyAsNonMember(int node, GroupId group, ReplicaState state) throws Exception {
        assertThat(cluster.replica(node, group).orElseThrow().getState()).isEqualTo(state);
        String address = admin.addresses().get(node);
        int leader = cluster.leader(group);
        List<Member> members = cluster.replica(leader, group).orElseThrow().getMembersList();
        List<Member> others = members.stream()
                .filter(member -> !Members.nameOf(member.getNodeId()).equals("node-" + node))
                .toList();
        assertUnsafe(address, group, List.of(), "does not name");
        assertUnsafe(address, group, members, "is one of its members");
        assertUnsafe(address, group, others, "look again");
        assertThat(files(node, group)).isNotEmpty();

        await().atMost(LIMIT).ignoreException(MoorageException.class).untilAsserted(() -> {
            admin.reconfigure(group, members.stream().map(Member::getNodeId).toList(), others);
        });
        admin.removeGroup(address, group, others, false);
        assertThat(cluster.replica(node, group)).isEmpty();
        assertThat(files(node, group)).isEmpty();
        cluster.stop(node);
        cluster.start(node);
        assertThat(cluster.replica(node, group)).isEmpty();
    }

    private void assertUnsafe(String address, GroupId group, List<Member> reported, String why) {
        assertThatThrownBy(() -> admin.removeGroup(address, group, reported, false))
                .isInstanceOfSatisfying(
                        MoorageException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ERROR_CODE_UNSAFE))
                .hasMessageContaining(why);
    }

    @Test
    void lastReplicaOfAGroupIsRemovedOnlyWithoutVolumes() throws Exception {
        GroupId group = GroupId.random();
        NodeReport node = admin.describe(Duration.ofSeconds(2)).get(0);
        List<Member> only = List.of(Members.on(node.info().orElseThrow(), 1));
        admin.createGroup(node.address(), group, only);
        cluster.leader(group);
        long volume = cluster.client()
                .submit(
                        group,
                        Command.newBuilder()
                                .setCreateVolume(CreateVolume.newBuilder()
                                        .setSpec(VolumeSpec.newBuilder().setName("late")))
                                .build(),
                        CallOptions.DEFAULT)
                .getVolume()
                .getId();
        assertThatThrownBy(() -> admin.removeGroup(node.address(), group, only, true))
                .isInstanceOf(MoorageException.class)
                .hasMessageContaining("holds volumes");
        cluster.client()
                .submit(
                        group,
                        Command.newBuilder()
                                .setVolumeId(volume)
                                .setDeleteVolume(DeleteVolume.getDefaultInstance())
                                .build(),
                        CallOptions.DEFAULT);
        admin.removeGroup(node.address(), group, only, true);
        assertThat(cluster.replica(0, group)).isEmpty();
        assertThat(files(0, group)).isEmpty();
    }

    /** Returns everything on a node's disk that is named after the group. */
    private List<Path> files(int node, GroupId group) throws IOException {
        try (var all = Files.walk(cluster.directory(node))) {
            return all.filter(path -> path.getFileName().toString().startsWith(group.toString()))
                    .toList();
        }
    }

    private void damageLog(int node, GroupId group) throws IOException {
        Path log = cluster.directory(node)
                .resolve("raft")
                .resolve(group.toString())
                .resolve("current");
        try (var files = Files.list(log)) {
            for (Path file : files.filter(each -> each.getFileName().toString().startsWith("log_"))
                    .toList()) {
                byte[] noise = new byte[64];
                new Random(7).nextBytes(noise);
                try (RandomAccessFile raw = new RandomAccessFile(file.toFile(), "rw")) {
                    raw.seek(raw.length() / 2);
                    raw.write(noise);
                }
            }
        }
    }
}
