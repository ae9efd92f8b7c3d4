package io.moorage.it;

import static io.moorage.testkit.TestFiles.content;
import static io.moorage.testkit.TestFiles.get;
import static io.moorage.testkit.TestFiles.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.volume.VolumeStore;
import io.moorage.it.mounts.MountCalls;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.NodeState;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.testkit.Healer;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.TestMounts;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Full disks. Every node gets a tmpfs of 256 MiB of its own, so this test runs only as root on Linux. */
class FullDiskTest {
    private static final int MIB = 1 << 20;
    private static final int WRITES_WHILE_FULL = 100;
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final CallOptions PATIENT = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(30));
    private static final CallOptions ANY = PATIENT.withConsistency(Consistency.CONSISTENCY_EVENTUAL);

    @TempDir
    Path directory;

    private InProcessCluster cluster;
    private VolumeStore volume;
    private int leader;

    private void start(String reserve) throws Exception {
        start(reserve, 3);
    }

    private void start(String reserve, int nodes) throws Exception {
        for (int node = 0; node < nodes; node++) {
            Path disk = Files.createDirectories(directory.resolve("node-" + node));
            boolean mounted = run("mount", "-t", "tmpfs", "-o", "size=256m", "moorage-test", disk.toString());
            assumeThat(mounted)
                    .as("a file system can be mounted (on Linux, as root)")
                    .isTrue();
        }
        cluster = new InProcessCluster(
                directory,
                nodes,
                Map.of(
                        "MOORAGE_STORAGE_RESERVE_BYTES",
                        reserve,
                        "MOORAGE_EXTENTS_READER_GRACE",
                        "1s",
                        "MOORAGE_EXTENTS_ORPHAN_GRACE",
                        "1s"));
        volume = cluster.volume("v");
        put(volume, "small", content(1000), CallOptions.DEFAULT);
        put(volume, "large", content(5_000_000), CallOptions.DEFAULT);
        cluster.awaitReady("v");
        leader = cluster.leader(volume.volume().group());
    }

    /**
     * A thread of Ratis ends with an exception when its log is closed after a failed write; Awaitility would report it.
     */
    @BeforeAll
    static void ignoreExceptionsOfOtherThreads() {
        Awaitility.doNotCatchUncaughtExceptionsByDefault();
    }

    @AfterAll
    static void reportExceptionsOfOtherThreads() {
        Awaitility.catchUncaughtExceptionsByDefault();
    }

    @AfterEach
    void stop() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
        for (int node = 0; node < 3; node++) {
            // Ratis may still have a log file open whose last write failed.
            run("umount", "--lazy", directory.resolve("node-" + node).toString());
        }
    }

    @Test
    void slowUploadsDoNotFillADiskByTheLengthsThatTheyAnnounce() throws Exception {
        start("32MiB", 1);
        ExecutorService clients = Executors.newCachedThreadPool();
        try {
            for (int i = 0; i < 8; i++) {
                PausingBody body = new PausingBody(content(MIB), Map.of(1, 200, 200_000, PausingBody.UNTIL_RESUMED));
                PutOptions options = PutOptions.of("film-" + i);
                Future<?> unused = clients.submit(() -> volume.put(options, body, 1L << 30, PATIENT));
                await().atMost(LIMIT).until(body::isWaiting);
            }
            put(volume, "photo", content(5_000_000), PATIENT);
            assertThat(volume.stat("photo", PATIENT)).isPresent();
        } finally {
            clients.shutdownNow();
        }
    }

    @Test
    void fullFollowerDelaysNoWriteAndCatchesUpOnceThereIsSpace() throws Exception {
        start("32MiB");
        int follower = (leader + 1) % 3;
        fill(follower, 20 * MIB);
        awaitFull(follower);
        put(volume, "large-2", content(5_000_001), CallOptions.DEFAULT);
        put(volume, "small-2", content(1002), CallOptions.DEFAULT);
        assertThat(replica(follower).getState()).isNotEqualTo(ReplicaState.REPLICA_STATE_FAILED);

        // The reserve is used up as well: the node must leave its groups before a write to a Raft log fails.
        fill(follower, 0);
        await().atMost(LIMIT).until(() -> replica(follower).getState() == ReplicaState.REPLICA_STATE_FAILED);
        assertThat(new ClusterSnapshot(cluster.client().admin().describe(LIMIT))
                        .group(volume.volume().group())
                        .flatMap(GroupSnapshot::fullDisk))
                .hasValueSatisfying(why -> assertThat(why).contains("the disk of node node-" + follower + " is full"));
        await().atMost(LIMIT).until(() -> replica(follower).getLastLogIndex() > 0);
        for (int i = 0; i < 200; i++) {
            put(volume, "while-full-" + i, content(60_000 + i), CallOptions.DEFAULT);
        }
        put(volume, "large-3", content(5_000_003), CallOptions.DEFAULT);

        // A replica that reopens must also cope with a damaged term file.
        Files.write(termFile(follower), new byte[0]);
        empty(follower);
        assertCompleteWithoutPeers(follower, 200);
    }

    @Test
    void replicaWithoutSpaceDoesNotOpenWhileItsFilesAreAway() throws Exception {
        start("32MiB");
        int follower = (leader + 1) % 3;
        fill(follower, 0);
        await().atMost(LIMIT).until(() -> replica(follower).getState() == ReplicaState.REPLICA_STATE_FAILED);
        Path files = cluster.directory(follower, volume.volume().group());
        await().atMost(LIMIT).ignoreException(IOException.class).until(() -> !hasOpenFileIn(files));
        Path original = Files.move(files, cluster.directory(follower).resolve("original"));

        empty(follower);
        await().atMost(LIMIT).until(() -> replica(follower).getReason().contains("move them back"));
        assertThat(files).doesNotExist();

        Files.move(original, files);
        await().atMost(LIMIT).until(() -> replica(follower).getState() == ReplicaState.REPLICA_STATE_READY);
    }

    private static boolean hasOpenFileIn(Path directory) throws IOException {
        Path real = directory.toRealPath();
        for (File descriptor : new File("/proc/self/fd").listFiles()) {
            if (descriptor.getCanonicalFile().toPath().startsWith(real)) {
                return true;
            }
        }
        return false;
    }

    private Path termFile(int node) {
        return cluster.directory(node).resolve("raft/" + volume.volume().group() + "/current/raft-meta");
    }

    @Test
    void followerWhoseRaftLogHitsTheFullDiskCatchesUpOnceThereIsSpace() throws Exception {
        // Free space stays above the tiny reserve but below what a log needs, so the node does not leave its groups in
        // time.
        start("1MiB");
        int follower = (leader + 1) % 3;
        fill(follower, MIB / 4);
        int i = 0;
        for (; i < 400 && replica(follower).getState() != ReplicaState.REPLICA_STATE_FAILED; i++) {
            for (int j = 0; j < 20; j++) {
                String key = "while-full-" + (20 * i + j);
                put(volume, key, content(60_000 + 20 * i + j), CallOptions.DEFAULT);
            }
        }
        assertThat(replica(follower).getReason()).contains("No space left");
        put(volume, "large-2", content(5_000_001), CallOptions.DEFAULT);
        put(volume, "small-2", content(1002), CallOptions.DEFAULT);
        put(volume, "large-3", content(5_000_003), CallOptions.DEFAULT);
        empty(follower);
        assertCompleteWithoutPeers(follower, 20 * i);
    }

    @Test
    void writesGoOnUntilMostDisksAreFullAndDeletesAlways() throws Exception {
        start("32MiB");
        put(volume, "held/old", content(1), CallOptions.DEFAULT);
        MountResponse mount = TestMounts.hold(cluster.client(), volume, "held/");
        fill(leader, 20 * MIB);
        awaitFull(leader);
        assertBatchIsStored(mount);
        put(volume, "small-2", content(1002), CallOptions.DEFAULT);
        put(volume, "large-2", content(5_000_002), CallOptions.DEFAULT);
        assertThat(get(volume, "small-2", PATIENT)).isEqualTo(content(1002));
        assertThat(get(volume, "large-2", PATIENT)).isEqualTo(content(5_000_002));
        assertThat(get(volume, "small", PATIENT)).isEqualTo(content(1000));
        assertThat(get(volume, "large", PATIENT)).isEqualTo(content(5_000_000));
        volume.delete("small", Precondition.getDefaultInstance(), PATIENT);
        assertThat(volume.stat("small", PATIENT)).isEmpty();

        // The control plane moves the leadership to a node with space.
        try (Healer healer = new Healer(cluster.client())) {
            await().atMost(LIMIT).until(() -> cluster.leader(volume.volume().group()) != leader);
            put(volume, "elsewhere", content(3_000_000), PATIENT);
        }

        // Now all disks are full.
        for (int node = 0; node < 3; node++) {
            fill(node, 20 * MIB);
            awaitFull(node);
        }
        assertRefused(1000);
        assertRefused(5_000_000);
        // The upload opens new streams during the pause, and must still not wait for its deadline.
        PausingBody pausing = new PausingBody(content(5_000_000), Map.of(MIB / 2 + 1, 2500));
        assertThatThrownBy(() -> volume.put(
                        PutOptions.of("refused"), pausing, 5_000_000, PATIENT.withDeadline(Duration.ofHours(1))))
                .isInstanceOfSatisfying(
                        MoorageException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ERROR_CODE_DISK_FULL));
        assertThat(get(volume, "elsewhere", PATIENT)).isEqualTo(content(3_000_000));
        volume.delete("elsewhere", Precondition.getDefaultInstance(), PATIENT);
        for (int node = 0; node < 3; node++) {
            empty(node);
        }
        await().atMost(LIMIT)
                .ignoreException(MoorageException.class)
                .untilAsserted(() -> put(volume, "again", content(5_000_000), PATIENT));
        assertThat(get(volume, "again", PATIENT)).isEqualTo(content(5_000_000));
        assertThat(get(volume, "large", PATIENT)).isEqualTo(content(5_000_000));
    }

    @Test
    void leaderWithoutSpaceForItsRaftLogIsReplaced() throws Exception {
        start("1MiB");
        long term = replica(leader).getTerm();
        fill(leader, 0);
        // Writes are refused until the others have elected a new leader.
        for (int i = 0; i < WRITES_WHILE_FULL; i++) {
            String key = "while-full-" + i;
            byte[] content = content(60_000 + i);
            await().pollDelay(Duration.ZERO).atMost(LIMIT).until(() -> isStored(key, content));
        }
        // The preallocated part of the log may have sufficed for all of these writes; then the leader leaves a moment
        // later.
        // That frees the preallocated space, so it may rejoin before the vote and win it: only a newer term is certain.
        await().atMost(LIMIT)
                .ignoreException(NoSuchElementException.class)
                .until(() -> replica(cluster.leader(volume.volume().group())).getTerm() > term);
        // It may lead once more for a moment after each of these writes.
        Map<String, Integer> sizes = Map.of("large-2", 5_000_001, "small-2", 1002, "large-3", 5_000_003);
        sizes.forEach((key, size) ->
                await().pollDelay(Duration.ZERO).atMost(LIMIT).until(() -> isStored(key, content(size))));
        empty(leader);
        assertCompleteWithoutPeers(leader, WRITES_WHILE_FULL);
    }

    @Test
    void onlyCopyServesReadsAndDeletesWithoutAnyFreeSpace() throws Exception {
        start("32MiB", 1);
        fill(0, 0);
        awaitFull(0);
        assertRefused(1000);
        assertThat(get(volume, "large", PATIENT)).isEqualTo(content(5_000_000));
        volume.delete("small", Precondition.getDefaultInstance(), PATIENT);
        assertThat(volume.stat("small", PATIENT)).isEmpty();
    }

    private void assertBatchIsStored(MountResponse mount) throws IOException {
        long held = volume.stat("held/", PATIENT).orElseThrow().getPosix().getFileId();
        long file = mount.getProgress().getFileIds(0).getFirst();
        MountRequest.Builder create = MountCalls.creating(held, "f", FileModes.REGULAR);
        create.getCreateBuilder().setFileId(file);
        int number = 0;
        for (MountRequest.Builder step : List.of(create, MountCalls.writing(file, 0, 1003))) {
            MountRequest.Builder call = MountRequest.newBuilder()
                    .setRoot("held/")
                    .setSession(mount.getInfo().getSession());
            number++;
            call.getBatchBuilder()
                    .addChangesBuilder()
                    .setFirst(number)
                    .setLast(number)
                    .addSteps(step.setTimeMs(1));
            byte[] body = step.hasWrite() ? content(1003) : new byte[0];
            volume.mounts()
                    .exclusive()
                    .apply(call.build(), TestMounts.HOLDER, new ByteArrayInputStream(body), change -> true);
        }
        assertThat(get(volume, "held/f", PATIENT)).isEqualTo(content(1003));
    }

    private boolean isStored(String key, byte[] content) throws Exception {
        try {
            put(volume, key, content, PATIENT);
            return true;
        } catch (MoorageException e) {
            // UNAVAILABLE: other disks have room, and the next leader may be on one of them.
            assertThat(e.code())
                    .as(e.getMessage())
                    .isIn(ErrorCode.ERROR_CODE_DISK_FULL, ErrorCode.ERROR_CODE_UNAVAILABLE);
            return false;
        }
    }

    private void assertRefused(int size) {
        assertThatThrownBy(() -> put(volume, "refused", content(size), CallOptions.DEFAULT))
                .isInstanceOfSatisfying(
                        MoorageException.class,
                        e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(ErrorCode.ERROR_CODE_DISK_FULL));
        assertThat(volume.stat("refused", PATIENT)).isEmpty();
    }

    private void assertCompleteWithoutPeers(int node, int written) throws IOException {
        cluster.awaitReady("v");
        cluster.awaitApplied(volume.volume().group(), node);
        await().atMost(LIMIT).until(() -> replica(node).getState() == ReplicaState.REPLICA_STATE_READY);
        for (int other = 0; other < 3; other++) {
            if (other != node) {
                cluster.stop(other);
            }
        }
        assertThat(get(volume, "small", ANY)).isEqualTo(content(1000));
        assertThat(get(volume, "large", ANY)).isEqualTo(content(5_000_000));
        assertThat(get(volume, "small-2", ANY)).isEqualTo(content(1002));
        assertThat(get(volume, "large-2", ANY)).isEqualTo(content(5_000_001));
        assertThat(get(volume, "large-3", ANY)).isEqualTo(content(5_000_003));
        for (int i = 0; i < written; i++) {
            assertThat(get(volume, "while-full-" + i, ANY)).isEqualTo(content(60_000 + i));
        }
    }

    private ReplicaInfo replica(int node) {
        return cluster.replica(node, volume.volume().group()).orElseThrow();
    }

    private void awaitFull(int node) {
        await().atMost(LIMIT)
                .until(() -> cluster.client().admin().describe(Duration.ofSeconds(2)).stream()
                        .flatMap(view -> view.info().stream())
                        .anyMatch(info ->
                                info.getName().equals("node-" + node) && info.getState() == NodeState.NODE_STATE_FULL));
    }

    /** Fills a node's disk up to this many free bytes. */
    private void fill(int node, long freeBytes) throws IOException {
        Path ballast = cluster.directory(node).resolve("ballast");
        byte[] zeros = new byte[MIB / 4];
        try (OutputStream out = Files.newOutputStream(ballast, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            while (true) {
                long excess = Files.getFileStore(ballast).getUsableSpace() - freeBytes;
                if (excess <= 0) {
                    return;
                }
                out.write(zeros, 0, (int) Math.min(zeros.length, excess));
            }
        } catch (IOException e) {
            assertThat(e).hasMessageContaining("No space left");
        }
    }

    private void empty(int node) throws IOException {
        Files.delete(cluster.directory(node).resolve("ballast"));
    }

    private static boolean run(String... command) throws IOException, InterruptedException {
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            process.getInputStream().transferTo(OutputStream.nullOutputStream());
            return process.waitFor(30, TimeUnit.SECONDS) && process.exitValue() == 0;
        } catch (IOException e) {
            assertThat(Arrays.asList("mount", "umount")).contains(command[0]);
            return false;
        }
    }
}
