package io.moorage.it;

import static io.moorage.testkit.TestFiles.content;
import static io.moorage.testkit.TestFiles.get;
import static io.moorage.testkit.TestFiles.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.kv.Kv;
import io.moorage.client.kv.Kv.KvPutOptions;
import io.moorage.client.kv.KvOperations;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.ReleasePin;
import io.moorage.protocol.v1.Transact;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.Healer;
import io.moorage.testkit.InProcessCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Disk space of replaced files, and of the Raft log. */
class SpaceReclamationTest {
    private static final int BYTES = 20_000_000;
    private static final int ENTRIES = 20_000;

    @TempDir
    Path directory;

    /**
     * Extents that no entry ever referenced stay for a day, in case their upload is still to be committed. These must
     * not.
     */
    @Test
    void extentsReplacedBeforeARestartAreFreedAfterIt() throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(directory, 1, Map.of())) {
            VolumeStore volume = cluster.volume("v");
            put(volume, "f", content(BYTES), CallOptions.DEFAULT);
            put(volume, "f", content(1), CallOptions.DEFAULT);
            assertThat(extentBytes()).isGreaterThanOrEqualTo(BYTES);
            cluster.stop(0);
            cluster.configure(0, "MOORAGE_EXTENTS_READER_GRACE", "1s");
            cluster.start(0);
            await().atMost(Duration.ofSeconds(60)).until(() -> extentBytes() == 0);
            cluster.awaitReady("v");
            assertThat(get(volume, "f", CallOptions.DEFAULT)).isEqualTo(content(1));
        }
    }

    /** Writes fewer entries than raft.preserve-log-entries; a segment holds about 140. */
    @Test
    void logIsDeletedUnlessAMemberNeedsIt() throws Exception {
        Map<String, String> settings =
                Map.of("MOORAGE_RAFT_LOG_SEGMENT_BYTES", "8MiB", "MOORAGE_RAFT_SNAPSHOT_LOG_BYTES", "2MiB");
        try (InProcessCluster cluster = new InProcessCluster(directory, 3, settings)) {
            VolumeStore volume = cluster.volume("v");
            GroupId group = volume.volume().group();
            int leader = cluster.leader(group);
            Path node = cluster.directory(leader);
            CallOptions patient = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(60));
            byte[] bytes = content(60_000);
            for (int i = 0; firstLogIndex(node, group) == 0; i++) {
                assertThat(i).as("puts before the first segment is deleted").isLessThan(2000);
                put(volume, "f", bytes, patient);
            }
            cluster.stop((leader + 1) % 3);
            long lastIndex = await().atMost(Duration.ofSeconds(60))
                    .until(() -> cluster.replica(leader, group), Optional::isPresent)
                    .orElseThrow()
                    .getLastLogIndex();
            for (int i = 0; i < 300; i++) {
                put(volume, "f", bytes, patient);
            }
            assertThat(firstLogIndex(node, group)).isLessThanOrEqualTo(lastIndex);
        }
    }

    /** The log is too short for a snapshot, so only the stop can delete its first segment. */
    @ParameterizedTest(name = "a member is behind: {0}")
    @ValueSource(booleans = {false, true})
    void stopDeletesTheLogThatAllMembersHave(boolean isMemberBehind) throws Exception {
        try (InProcessCluster cluster =
                new InProcessCluster(directory, 3, Map.of("MOORAGE_RAFT_LOG_SEGMENT_BYTES", "8MiB"))) {
            VolumeStore volume = cluster.volume("v");
            GroupId group = volume.volume().group();
            CallOptions patient = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(60));
            int other = (cluster.leader(group) + 1) % 3;
            int stopped = (other + 1) % 3;
            if (isMemberBehind) {
                cluster.stop(other);
            }
            for (int i = 0; i < 200; i++) {
                put(volume, "f" + i, content(60_000), patient);
            }
            if (isMemberBehind) {
                cluster.stop(stopped);
                assertThat(firstLogIndex(cluster.directory(stopped), group)).isZero();
                cluster.start(other);
                cluster.start(stopped);
            } else {
                restartUntilLogIsShort(cluster, volume, stopped, patient);
            }
            cluster.awaitReady("v");
            assertThat(get(volume, "f0", patient)).isEqualTo(content(60_000));
        }
    }

    @Test
    void lostDiskHealsAfterAllMembersHaveDeletedTheirLogs() throws Exception {
        try (InProcessCluster cluster =
                new InProcessCluster(directory, 3, Map.of("MOORAGE_RAFT_LOG_SEGMENT_BYTES", "8MiB"))) {
            VolumeStore volume = cluster.volume("v");
            GroupId group = volume.volume().group();
            CallOptions patient = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(60));
            for (int i = 0; i < 200; i++) {
                put(volume, "f" + i, content(60_000), patient);
            }
            for (int node = 0; node < 3; node++) {
                restartUntilLogIsShort(cluster, volume, node, patient);
            }
            cluster.stop(0);
            DiskDamage.deleteTree(cluster.directory(0));
            cluster.start(0);
            String newId = cluster.node(0).identity().id();
            try (Healer healer = new Healer(cluster.client())) {
                await().atMost(Duration.ofMinutes(2))
                        .until(() -> cluster.replica(0, group).stream()
                                .flatMap(replica -> replica.getMembersList().stream())
                                .anyMatch(member -> member.getNodeId().equals(newId)));
                cluster.awaitReady("v");
            }
            cluster.stop(1);
            put(volume, "with-the-new-member", content(1), patient);
            cluster.stop(2);
            assertThat(get(volume, "f0", patient.withConsistency(Consistency.CONSISTENCY_EVENTUAL)))
                    .isEqualTo(content(60_000));
        }
    }

    /** A follower learns from its leader, a little later, how far the other follower is. */
    private static void restartUntilLogIsShort(
            InProcessCluster cluster, VolumeStore volume, int node, CallOptions call) {
        GroupId group = volume.volume().group();
        await().atMost(Duration.ofMinutes(2)).until(() -> {
            put(volume, "g", content(1), call);
            // A member that has applied nothing since its start takes no snapshot when it stops.
            cluster.awaitApplied(group, 0, 1, 2);
            cluster.stop(node);
            long first = firstLogIndex(cluster.directory(node), group);
            cluster.start(node);
            return first > 0;
        });
    }

    /** Segments are named log_FIRST-LAST and log_inprogress_FIRST. Returns 0 if the only one is being renamed. */
    private static long firstLogIndex(Path node, GroupId group) throws IOException {
        return DiskDamage.find(node, name -> name.startsWith("log_")).stream()
                .filter(file -> file.toString().contains(group.toString()))
                .mapToLong(file -> Long.parseLong(file.getFileName().toString().split("\\D+")[1]))
                .min()
                .orElse(0);
    }

    /** The history of a snapshot has as many records as entries were replaced, and a sweep looks at a thousand. */
    @Test
    void historyOfAReleasedSnapshotIsRemovedAtOnce() throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(directory, 1, Map.of())) {
            VolumeRef volume = cluster.volume("v").volume();
            Kv keys = cluster.client().kv(volume);
            putAll(keys, "before");
            submit(
                    cluster,
                    volume,
                    Command.newBuilder()
                            .setCreatePin(CreatePin.newBuilder().setName("s").setKind(PinKind.PIN_KIND_SNAPSHOT)));
            putAll(keys, "after");
            assertThat(history(cluster)).isEqualTo(ENTRIES);
            submit(
                    cluster,
                    volume,
                    Command.newBuilder().setReleasePin(ReleasePin.newBuilder().setName("s")));
            await().atMost(Duration.ofSeconds(30)).until(() -> history(cluster) == 0);
        }
    }

    private static void putAll(Kv keys, String value) {
        for (int first = 0; first < ENTRIES; first += 100) {
            Transact.Builder puts = Transact.newBuilder();
            for (int key = first; key < first + 100; key++) {
                puts.addSuccess(KvOperations.put("k" + key, ByteString.copyFromUtf8(value), KvPutOptions.DEFAULT));
            }
            keys.transact(puts.build(), CallOptions.DEFAULT);
        }
    }

    private static void submit(InProcessCluster cluster, VolumeRef volume, Command.Builder command) {
        cluster.client().submit(volume.group(), command.setVolumeId(volume.id()).build(), CallOptions.DEFAULT);
    }

    private static long history(InProcessCluster cluster) {
        return cluster.status("v").volume().getUsage().getHistoryEntries();
    }

    private long extentBytes() throws IOException {
        long bytes = 0;
        for (Path file : DiskDamage.find(directory, DiskDamage.EXTENTS)) {
            // 0 if the node deleted the file just now.
            bytes += file.toFile().length();
        }
        return bytes;
    }
}
