package io.moorage.it.nodes;

import static io.moorage.testkit.TestFiles.content;
import static io.moorage.testkit.TestFiles.get;
import static io.moorage.testkit.TestFiles.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Append;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Role;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.InProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.function.Predicate;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Slowness stops no replica, and a stopped one continues without a restart of its node when the cause has gone. */
@NullMarked
class StoppedReplicaTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final CallOptions PATIENT = CallOptions.DEFAULT.withDeadline(LIMIT);
    private static final String LOG_WORKER = "SegmentedRaftLogWorker.runWorker";

    private final Path directory;

    StoppedReplicaTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @Test
    void aLeaderWhoseLogIsSlowRunsWhileOneWhoseSegmentWasDeletedStops() throws Exception {
        CountDownLatch isFast = new CountDownLatch(1);
        try (InProcessCluster cluster = new InProcessCluster(directory, 1, Map.of())) {
            GroupId deleted = cluster.volume("v").volume().group();
            Path segment =
                    DiskDamage.find(cluster.directory(0), DiskDamage.OPEN_LOGS).get(0);
            List<Member> members = cluster.replica(0, deleted).orElseThrow().getMembersList();
            GroupId slow = GroupId.random();
            CodeInjectionForTesting.put(LOG_WORKER, (local, remote, arguments) -> {
                if (isOf(slow, Thread.currentThread())) {
                    Uninterruptibles.awaitUninterruptibly(isFast);
                }
                return true;
            });
            try {
                cluster.client().admin().createGroup(cluster.serviceAddresses().get(0), slow, members);
                awaitReplica(cluster, 0, slow, replica -> replica.getRole() == Role.ROLE_LEADER);
                assertThat(DiskDamage.find(cluster.directory(0), DiskDamage.OPEN_LOGS))
                        .containsExactly(segment);

                Files.delete(segment);
                awaitStop(cluster, 0, deleted, "were deleted");

                assertThat(cluster.replica(0, slow).orElseThrow().getRole()).isEqualTo(Role.ROLE_LEADER);
            } finally {
                isFast.countDown();
                CodeInjectionForTesting.remove(LOG_WORKER);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"groups/%s", "groups/%s/state", "groups/%s/extents", "raft/%s"})
    void aReplicaOpensAgainWhenItsFilesAreBack(String part, @TempDir Path away) throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(directory, 1, Map.of())) {
            VolumeStore volume = cluster.volume("v");
            GroupId group = volume.volume().group();
            put(volume, "before", content(100_000), PATIENT);
            Path files = cluster.directory(0).resolve(part.replace("%s", group.toString()));

            Files.move(files, away.resolve("files"));
            if (files.endsWith("extents")) {
                awaitReplica(cluster, 0, group, replica -> replica.getReason().contains("were deleted"));
            } else {
                awaitStop(cluster, 0, group, "opens again by itself");
            }
            Files.move(away.resolve("files"), files);

            awaitReplica(cluster, 0, group, replica -> replica.getState() == ReplicaState.REPLICA_STATE_READY);
            put(volume, "after", content(100_000), PATIENT);
            assertThat(get(volume, "before", PATIENT)).isEqualTo(content(100_000));
        }
    }

    @Test
    void aReplicaWhoseGroupWasRecoveredMeanwhileIsSetAsideWithoutOpening(@TempDir Path away) throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(directory, 3, Map.of())) {
            GroupId group = cluster.volume("v").volume().group();
            cluster.awaitApplied(group, 0, 1, 2);
            List<Member> members = cluster.replica(0, group).orElseThrow().getMembersList();
            List<String> addresses = cluster.serviceAddresses();
            // Its replica keeps running, and is set aside as soon as node 1 reaches node 0.
            GroupId witness = GroupId.random();
            addresses.forEach(address -> cluster.client().admin().createGroup(address, witness, members));
            cluster.awaitApplied(witness, 0, 1, 2);
            cluster.stop(1);
            cluster.stop(2);
            List<String> lost = members.stream()
                    .map(Member::getNodeId)
                    .filter(id -> !id.startsWith("node-0."))
                    .toList();
            for (GroupId each : List.of(group, witness)) {
                await().atMost(LIMIT)
                        .ignoreException(MoorageException.class)
                        .untilAsserted(() -> cluster.client().admin().recoverGroup(addresses.get(0), each, lost));
            }
            // Node 1 does not learn of the recovery before its replica stops.
            cluster.stop(0);
            cluster.start(1);
            awaitReplica(cluster, 1, group, replica -> replica.getMembersCount() > 0);
            Files.move(cluster.directory(1, group), away.resolve("files"));
            awaitStop(cluster, 1, group, "opens again by itself");
            cluster.start(0);
            await().atMost(LIMIT).until(() -> cluster.replica(1, witness).isEmpty());
            List<Path> manifests = manifests(away.resolve("files"));

            Files.move(away.resolve("files"), cluster.directory(1, group));

            await().atMost(LIMIT).until(() -> cluster.replica(1, group).isEmpty());
            assertThat(manifests(cluster.directory(1).resolve("superseded").resolve(group.toString())))
                    .as("each opening of the state begins a new manifest")
                    .isNotEmpty()
                    .isEqualTo(manifests);
        }
    }

    private static List<Path> manifests(Path replica) throws IOException {
        return DiskDamage.find(replica, name -> name.contains("MANIFEST-")).stream()
                .map(Path::getFileName)
                .sorted()
                .toList();
    }

    @Test
    void aMemberThatMissedItsRemovalStaysStopped() throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(directory, 3, Map.of())) {
            GroupId group = cluster.volume("v").volume().group();
            cluster.awaitApplied(group, 0, 1, 2);
            int removed = (cluster.leader(group) + 1) % 3;
            List<Member> members = cluster.replica(removed, group).orElseThrow().getMembersList();
            cluster.stop(removed);
            cluster.client()
                    .admin()
                    .reconfigure(
                            group,
                            members.stream().map(Member::getNodeId).toList(),
                            members.stream()
                                    .filter(member -> !member.getNodeId().startsWith("node-" + removed + "."))
                                    .toList());

            cluster.start(removed);

            awaitStop(cluster, removed, group, "no longer a member");
        }
    }

    @Test
    void aReplicaThatRatisHasClosedOpensAgain() throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(directory, 1, Map.of())) {
            VolumeStore volume = cluster.volume("v");
            GroupId group = volume.volume().group();
            put(volume, "before", content(10), PATIENT);
            long term = cluster.replica(0, group).orElseThrow().getTerm();

            Thread.getAllStackTraces().keySet().stream()
                    .filter(thread -> isOf(group, thread) && thread.getName().contains("StateMachineUpdater"))
                    .forEach(Thread::interrupt);

            awaitReplica(cluster, 0, group, replica -> replica.getTerm() > term);
            put(volume, "after", content(10), PATIENT);
            assertThat(get(volume, "before", PATIENT)).isEqualTo(content(10));
        }
    }

    @Test
    void aDamagedReplicaIsGivenUpOnlyWhenTheOthersAnswerAgain() throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(directory, 3, Map.of())) {
            VolumeStore volume = cluster.volume("v");
            GroupId group = volume.volume().group();
            put(volume, "hit", content(30_000), PATIENT);
            cluster.awaitApplied(group, 0, 1, 2);
            cluster.stop(1);
            DiskDamage.flipBit(
                    DiskDamage.find(cluster.directory(1, group), name -> name.endsWith(".blob"))
                            .get(0),
                    15_000);
            Command append = Command.newBuilder()
                    .setVolumeId(volume.volume().id())
                    .setAppend(Append.newBuilder()
                            .setKey("hit")
                            .setContent(Content.newBuilder().setInline(ByteString.copyFromUtf8("x"))))
                    .build();
            cluster.client().submit(group, append, PATIENT);
            cluster.awaitApplied(group, 0, 2);
            cluster.stop(2);

            cluster.start(1);
            awaitStop(cluster, 1, group, "restart the node");
            cluster.start(2);

            awaitReplica(cluster, 1, group, replica -> replica.getState() == ReplicaState.REPLICA_STATE_DAMAGED);
        }
    }

    private static boolean isOf(GroupId group, Thread thread) {
        return thread.getName().contains(RaftGroupId.valueOf(group.uuid()).toString());
    }

    private static void awaitStop(InProcessCluster cluster, int node, GroupId group, String reason) {
        awaitReplica(
                cluster,
                node,
                group,
                replica -> replica.getState() == ReplicaState.REPLICA_STATE_FAILED
                        && replica.getMembersCount() == 0
                        && replica.getReason().contains(reason));
    }

    private static void awaitReplica(
            InProcessCluster cluster, int node, GroupId group, Predicate<ReplicaInfo> condition) {
        await().atMost(LIMIT)
                .until(
                        () -> cluster.replica(node, group),
                        replica -> replica.filter(condition).isPresent());
    }
}
