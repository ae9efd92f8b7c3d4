package io.moorage.it;

import static io.moorage.testkit.TestFiles.content;
import static io.moorage.testkit.TestFiles.get;
import static io.moorage.testkit.TestFiles.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.moorage.client.CallOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.Healer;
import io.moorage.testkit.InProcessCluster;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Extent files and Raft logs whose end is missing, torn or corrupt, as a crash or a bad disk leaves them. */
class TornWriteTest {
    private static final CallOptions PATIENT = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(30));
    private static final int SMALL = 20;

    @TempDir
    Path directory;

    private InProcessCluster cluster;
    private VolumeStore volume;

    @BeforeEach
    void start() throws Exception {
        cluster = new InProcessCluster(directory, 3, Map.of());
        volume = cluster.volume("v");
        for (int i = 0; i < SMALL; i++) {
            put(volume, "small-" + i, content(1000 + i), CallOptions.DEFAULT);
        }
        for (int i = 0; i < 3; i++) {
            put(volume, "large-" + i, content(600_000 + i), CallOptions.DEFAULT);
        }
        cluster.awaitReady("v");
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void replicaThatLostTheSyncedEndOfItsFilesIsRebuilt() throws Exception {
        await().atMost(Duration.ofSeconds(30))
                .until(() -> DiskDamage.find(cluster.directory(1), "log-floor"::equals)
                                .size()
                        == 3);
        cluster.stop(1);
        List<Path> logs = files(1, DiskDamage.OPEN_LOGS);
        for (Path log : logs) {
            cutOff(log, 7);
        }
        // One other group loses its whole log, and the record of its end.
        Path lost = logs.stream()
                .map(log -> log.getParent().getParent())
                .filter(log -> !log.endsWith(volume.volume().group().toString()))
                .findFirst()
                .orElseThrow();
        DiskDamage.deleteTree(lost);
        Files.delete(Path.of(lost + ".end"));
        for (Path file : files(1, DiskDamage.EXTENTS)) {
            cutOff(file, 30);
        }
        cluster.start(1);
        // The lost entries had been acknowledged, so these replicas must not vote again.
        assertThat(cluster.replica(1, GroupId.parse(lost.getFileName().toString())))
                .map(ReplicaInfo::getState)
                .contains(ReplicaState.REPLICA_STATE_DAMAGED);
        awaitRebuilt(1);
        assertComplete(1);
    }

    @Test
    void unacknowledgedTornWritesOnAllNodesAreDropped() throws Exception {
        for (int node = 0; node < 3; node++) {
            cluster.stop(node);
        }
        Random random = new Random(1);
        for (int node = 0; node < 3; node++) {
            for (Path log : files(node, DiskDamage.OPEN_LOGS)) {
                // A record of 9000 bytes of which only some sectors were written.
                byte[] torn = new byte[9000];
                random.nextBytes(torn);
                torn[0] = (byte) 0xa8;
                torn[1] = 0x46;
                Arrays.fill(torn, 1000 + node * 1500, 2200 + node * 1500, (byte) 0);
                append(log, Arrays.copyOf(torn, 4000 + node * 1000), 1 << 20);
            }
            for (Path file : files(node, DiskDamage.EXTENTS)) {
                append(file, new byte[] {0x4d, 0x45, 0x58}, 100 * node);
            }
        }
        for (int node = 0; node < 3; node++) {
            cluster.start(node);
        }
        put(volume, "after", content(700_000), PATIENT);
        assertThat(get(volume, "after", PATIENT)).isEqualTo(content(700_000));
        for (int node = 0; node < 3; node++) {
            cluster.awaitReady("v");
            assertContent(PATIENT);
        }
    }

    @Test
    void replicaWithACorruptLogIsRebuiltWhileTheClusterWorks() throws Exception {
        cluster.stop(2);
        for (Path log : files(2, DiskDamage.OPEN_LOGS)) {
            DiskDamage.flipBit(log, Files.size(log) - 10);
        }
        for (Path file : files(2, DiskDamage.EXTENTS)) {
            DiskDamage.flipBit(file, Files.size(file) - 3);
        }
        cluster.start(2);
        assertContent(PATIENT);
        awaitRebuilt(2);
        assertComplete(2);
    }

    private void awaitRebuilt(int node) {
        assertThat(cluster.replica(node, volume.volume().group()))
                .map(ReplicaInfo::getState)
                .contains(ReplicaState.REPLICA_STATE_DAMAGED);
        try (Healer healer = new Healer(cluster.client())) {
            await().atMost(Duration.ofSeconds(90))
                    .until(() -> cluster.client().admin().describe(Duration.ofSeconds(2)).stream()
                                    .flatMap(report -> report.replicas().stream())
                                    .filter(replica -> replica.getState() == ReplicaState.REPLICA_STATE_READY)
                                    .filter(replica -> replica.getMembersCount() == 3)
                                    .count()
                            == 3 * 3);
        }
    }

    /** Checks that a node has everything, by stopping the others. */
    private void assertComplete(int node) throws IOException {
        cluster.awaitReady("v");
        await().atMost(Duration.ofSeconds(30))
                .until(() -> cluster.replica(node, volume.volume().group())
                                .orElseThrow()
                                .getAppliedIndex()
                        == cluster.replica(
                                        cluster.leader(volume.volume().group()),
                                        volume.volume().group())
                                .orElseThrow()
                                .getAppliedIndex());
        for (int other = 0; other < 3; other++) {
            if (other != node) {
                cluster.stop(other);
            }
        }
        assertContent(PATIENT.withConsistency(Consistency.CONSISTENCY_EVENTUAL));
    }

    private void assertContent(CallOptions call) throws IOException {
        for (int i = 0; i < SMALL; i++) {
            assertThat(get(volume, "small-" + i, call)).isEqualTo(content(1000 + i));
        }
        for (int i = 0; i < 3; i++) {
            assertThat(get(volume, "large-" + i, call)).isEqualTo(content(600_000 + i));
        }
    }

    private List<Path> files(int node, Predicate<String> name) throws IOException {
        List<Path> found = DiskDamage.find(cluster.directory(node), name);
        assertThat(found).isNotEmpty();
        return found;
    }

    private static void cutOff(Path file, int bytes) throws IOException {
        try (RandomAccessFile raw = new RandomAccessFile(file.toFile(), "rw")) {
            raw.setLength(raw.length() - bytes);
        }
    }

    private static void append(Path file, byte[] bytes, int zeros) throws IOException {
        try (RandomAccessFile raw = new RandomAccessFile(file.toFile(), "rw")) {
            raw.seek(raw.length());
            raw.write(bytes);
            raw.setLength(raw.length() + zeros);
        }
    }
}
