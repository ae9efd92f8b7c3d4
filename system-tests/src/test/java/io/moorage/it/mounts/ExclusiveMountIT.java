package io.moorage.it.mounts;

import static io.moorage.it.RestClient.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.it.ProcessCluster;
import io.moorage.it.RestClient;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** The promises of an exclusive mount, through the kernel and on a cluster of processes. Each test holds a directory of its own. */
@NullMarked
@EnabledIf("io.moorage.it.mounts.MountProcess#isPossible")
@Timeout(value = 10, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ExclusiveMountIT {
    private static final String VOLUME = "held";
    private static final String URL = "/storage/volumes/" + VOLUME;
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int MIB = 1 << 20;

    /** Raise it to search for longer. */
    private static final int ROUNDS = Integer.getInteger("mount.rounds", 1);

    @TempDir
    static Path directory;

    private static ProcessCluster cluster;
    private static RestClient rest;

    private final List<MountProcess> mounts = new ArrayList<>();
    /** The first of two steps may have begun before a kill. */
    private final RepeatingWorkers workers = new RepeatingWorkers(2);

    @BeforeAll
    static void start() throws Exception {
        cluster = new ProcessCluster(directory, VOLUME);
        rest = cluster.rest();
        cluster.run("volume", "set", VOLUME, "--mountable").succeeded();
        setQuota(8 * MIB);
    }

    @AfterAll
    static void stop() throws Exception {
        try (ProcessCluster started = cluster) {
            started.run("fsck", VOLUME).succeeded();
        }
    }

    @AfterEach
    void unmount() throws Exception {
        workers.close();
        for (MountProcess mount : mounts) {
            mount.close();
        }
        deleteFiller();
    }

    @Test
    void othersSeePrefixesAndAnFsyncOutlastsEveryProcess() throws Exception {
        MountProcess mount = hold("killed");
        PrefixWorkload workload = new PrefixWorkload(mount.path());
        workers.repeat(number -> {
            for (int step = 0; step < 100; step++) {
                workload.step();
            }
            workload.sync();
        });
        AtomicInteger read = new AtomicInteger();
        workers.repeat(number -> {
            for (String name : PrefixWorkload.NAMES) {
                int from = Math.max(read.get(), workload.synced());
                List<Integer> pages = pagesAt("killed/" + name);
                read.set(workload.find(from, name + "=" + pages, state -> Objects.equals(state.get(name), pages)));
            }
        });
        AtomicInteger snapshots = new AtomicInteger();
        workers.repeat(number -> {
            int from = Math.max(read.get(), workload.synced());
            Map<String, List<Integer>> seen = stateOfSnapshot("s" + snapshots.incrementAndGet());
            workload.find(from, seen, seen::equals);
        });
        for (int round = 0; round < ROUNDS; round++) {
            killEachKindOfProcess(mount);
        }
        workers.finish();

        for (int step = 0; step < 20; step++) {
            workload.step();
        }
        MoreFiles.deleteRecursively(mount.stateOfMount(), RecursiveDeleteOption.ALLOW_INSECURE);
        mount.endDaemon(true);
        assertAllCallsFail(mount);
        assertThat(mount.stop()).as(mount.messages()).isEqualTo(ExitCode.FAILED.number());
        endLease("killed");
        Map<String, List<Integer>> left = stateOfSnapshot("left");
        workload.find(workload.synced(), left, left::equals);
    }

    private void killEachKindOfProcess(MountProcess mount) throws Exception {
        for (boolean kills : List.of(true, false)) {
            workers.awaitProgress();
            mount.endDaemon(kills);
        }
        workers.awaitProgress();
        cluster.process("local-api-0").destroyForcibly();
        mount.endDaemon(true);
        workers.awaitProgress();
        cluster.process(cluster.leaderOf(VOLUME)).destroyForcibly();
        workers.awaitProgress();
        cluster.run("status", "--wait", "120s").succeeded();
    }

    @Test
    void otherWritersAreRefusedUntilTheMountHasEnded() throws Exception {
        MountProcess shared = start("shared", VOLUME);
        MountProcess mount = hold("alone");
        String holder = mount.path().toString();
        Files.writeString(Files.createDirectory(mount.resolve("inner")).resolve("file"), "mine");
        // Without an fsync.
        await().atMost(PATIENCE).until(() -> get("alone/inner/file") != null);

        List<MountProcess> rivals =
                List.of(start("above", VOLUME, "--exclusive"), start("below", VOLUME + ":alone/inner", "--exclusive"));
        HttpResponse<byte[]> put = rest.put(URL + "/files/alone/inner/file", new byte[1]);
        assertThat(put.statusCode()).isEqualTo(409);
        assertThat(RestClient.text(put)).contains(holder);
        Path theirs = shared.awaitMounted().resolve("alone/inner/file");
        assertThatExceptionOfType(AccessDeniedException.class).isThrownBy(() -> Files.delete(theirs));
        assertThatExceptionOfType(AccessDeniedException.class).isThrownBy(() -> Files.writeString(theirs, "theirs"));
        assertThatExceptionOfType(AccessDeniedException.class)
                .isThrownBy(() -> Files.createLink(shared.resolve("outside"), theirs));
        assertThatExceptionOfType(AccessDeniedException.class)
                .isThrownBy(() -> Files.move(shared.resolve("alone"), shared.resolve("moved")));
        await().atMost(PATIENCE).until(() -> shared.messages().contains(holder));
        for (MountProcess rival : rivals) {
            assertThat(rival.awaitExit()).as(rival.messages()).isEqualTo(ExitCode.CONFLICT.number());
            assertThat(rival.messages()).contains("exclusive", "end-mount").doesNotContain("lost");
            assertThat(rival.path()).isEmptyDirectory();
        }
        assertThat(theirs).hasContent("mine");

        Files.writeString(mount.resolve("last"), "unsynced");
        assertThat(mount.stop()).as(mount.messages()).isZero();
        assertThat(shared.resolve("alone/last")).hasContent("unsynced");
        assertThat(Files.writeString(theirs, "theirs")).hasContent("theirs");
    }

    @Test
    void aFullQuotaIsNeverSilentAndLosesNothingUntilTheUnmount() throws Exception {
        MountProcess mount = hold("full");
        byte[] bytes = refuseLate(mount, "kept");
        assertThatIOException()
                .isThrownBy(() -> Files.createFile(mount.resolve("new")))
                .withMessageContaining("quota");
        assertThat(mount.resolve("kept")).hasBinaryContent(bytes);
        await().atMost(PATIENCE).until(() -> mount.messages().contains("the cluster refuses a change"));
        mount.endDaemon(true);
        assertThatIOException().isThrownBy(() -> sync(mount)).withMessageContaining("quota");

        setQuota(9 * MIB);
        await().atMost(PATIENCE).until(() -> mount.messages().contains("none was lost"));
        assertThat(get("full/kept")).isEqualTo(bytes);

        byte[] lost = refuseLate(mount, "lost");
        Path refused = refusedLogOf(mount);
        assertThat(mount.stop()).as(mount.messages()).isEqualTo(ExitCode.FAILED.number());
        assertThat(mount.messages()).contains("are kept in " + refused);
        assertThat(bytesIn(refused)).isEqualTo(lost);
        assertThat(get("full/lost")).isEmpty();
    }

    @Test
    void aLostLeaseIsNeverSilentAndNoBatchFollowsIt() throws Exception {
        MountProcess mount = hold("ended");
        Path refused = refusedLogOf(mount);
        // The quota holds the change back until the lease has ended.
        byte[] lost = refuseLate(mount, "late");
        endLease("ended");
        deleteFiller();

        assertAllCallsFail(mount);
        await().atMost(PATIENCE).until(() -> mount.messages().contains("are kept in " + refused));
        mount.endDaemon(true);
        assertAllCallsFail(mount);
        assertThat(mount.stop()).as(mount.messages()).isEqualTo(ExitCode.FAILED.number());
        assertThat(bytesIn(refused)).isEqualTo(lost);
        assertThat(get("ended/late")).isEmpty();
        assertThat(rest.files(VOLUME).put("ended/late", new byte[1])).isEqualTo(200);
    }

    @Test
    void theSameCommandContinuesWithTheChangesOfAKilledMountOrSaysThatTheyAreLost() throws Exception {
        MountProcess mount = hold("again");
        byte[] bytes = refuseLate(mount, "kept");
        mount.kill();

        assertThat(mount.restart().resolve("kept")).hasBinaryContent(bytes);
        assertThat(mount.messages()).contains("unsent changes; this one sends them");
        var refused = cluster.run("unmount", mount.path().toString(), "--state-directory=" + mount.state());
        assertThat(refused.exitCode()).isEqualTo(ExitCode.FAILED.number());
        assertThat(refused.err()).contains("stays mounted", "quota");
        deleteFiller();
        cluster.run("unmount", mount.path().toString(), "--state-directory=" + mount.state())
                .succeeded();
        assertThat(get("again/kept")).isEqualTo(bytes);
        assertThat(mount.awaitExit()).as(mount.messages()).isZero();

        byte[] lost = refuseLate(mount.restart(), "lost");
        Path log = refusedLogOf(mount);
        mount.kill();
        endLease("again");

        assertThat(mount.restart().messages()).contains("are kept in " + log);
        assertThat(bytesIn(log)).isEqualTo(lost);
        assertThat(mount.stop()).isEqualTo(ExitCode.FAILED.number());
    }

    @Test
    void aMountThatOnlyLooksLeavesTheChangesOfAKilledOne() throws Exception {
        MountProcess mount = hold("looked");
        byte[] bytes = refuseLate(mount, "kept");
        mount.kill();

        assertThat(mount.restartWithout("--exclusive").messages()).contains("They wait for 7 days");
        assertThat(mount.stop()).isEqualTo(ExitCode.FAILED.number());
        deleteFiller();
        sync(mount.restart());
        assertThat(get("looked/kept")).isEqualTo(bytes);
    }

    /** Makes a write that succeeds, and that the cluster refuses because a file outside has filled the quota. Returns its bytes. */
    private static byte[] refuseLate(MountProcess mount, String name) throws Exception {
        byte[] bytes = new byte[256 * 1024];
        new Random(name.hashCode()).nextBytes(bytes);
        // If a renewal tells the mount of the filler first, the write itself fails.
        await().atMost(PATIENCE).ignoreException(IOException.class).until(() -> {
            deleteFiller();
            Files.write(mount.resolve(name), new byte[0]);
            sync(mount);
            long free = await().atMost(PATIENCE).until(mount.path().toFile()::getUsableSpace, room -> room < 9 * MIB);
            assertStatus(rest.put(URL + "/files/filler", new byte[(int) free - 4096]), 201);
            Files.write(mount.resolve(name), bytes);
            return true;
        });
        assertThatIOException().isThrownBy(() -> sync(mount)).withMessageContaining("quota");
        return bytes;
    }

    private static void setQuota(long bytes) throws Exception {
        assertStatus(send("PATCH", URL, "{\"quota\":{\"bytes\":" + bytes + "}}"), 200);
    }

    private static void deleteFiller() {
        assertThat(send("DELETE", URL + "/files/filler", null).statusCode()).isIn(204, 404);
    }

    private static Path refusedLogOf(MountProcess mount) throws IOException {
        return mount.state().resolve("refused").resolve(mount.stateOfMount().getFileName());
    }

    /** Follows the instructions of changes.txt, and returns the bytes of all writes. */
    private static byte[] bytesIn(Path refused) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (String line : Files.readAllLines(refused.resolve("changes.txt"))) {
            String[] columns = line.split("\t", -1);
            if (columns.length == 6) {
                all.write(
                        Files.readAllBytes(refused.resolve(columns[3])),
                        Integer.parseInt(columns[4]),
                        Integer.parseInt(columns[5]));
            }
        }
        return all.toByteArray();
    }

    private static void assertAllCallsFail(MountProcess mount) {
        assertThatIOException().isThrownBy(() -> sync(mount)).withMessageContaining("Input/output error");
        assertThatIOException()
                .isThrownBy(() -> Files.createFile(mount.resolve("new")))
                .withMessageContaining("Input/output error");
        await().atMost(PATIENCE).until(() -> mount.messages().contains("has lost its lease or its state directory"));
    }

    private static void sync(MountProcess mount) throws IOException {
        try (FileChannel root = FileChannel.open(mount.path())) {
            root.force(true);
        }
    }

    private static void endLease(String held) throws Exception {
        for (var mount :
                cluster.run("volume", "mounts", VOLUME, "--json").succeeded().json()) {
            if (mount.path("directory").asText().equals(held + "/")) {
                cluster.run("volume", "end-mount", VOLUME, mount.path("lease").asText())
                        .succeeded();
                return;
            }
        }
        throw new AssertionError("no mount holds " + held);
    }

    private MountProcess hold(String name) throws Exception {
        assertThat(rest.files(VOLUME).put(name + "/first", new byte[0])).isEqualTo(201);
        return start(name, VOLUME + ":" + name, "--exclusive").awaitMounted();
    }

    private MountProcess start(String name, String... arguments) throws IOException {
        MountProcess mount = new MountProcess(
                directory.resolve(name), Map.of("MOORAGE_DATA", cluster.data().toString()), arguments);
        mounts.add(mount);
        return mount;
    }

    private static Map<String, List<Integer>> stateOfSnapshot(String name) {
        // A repeated request finds the snapshot of its first attempt.
        assertThat(send("POST", URL + "/snapshots", "{\"name\":\"" + name + "\"}")
                        .statusCode())
                .isIn(201, 409);
        Map<String, List<Integer>> state = new HashMap<>();
        for (String file : PrefixWorkload.NAMES) {
            state.compute(file, (key, none) -> pagesAt("killed/" + file + "?snapshot=" + name));
        }
        assertThat(send("DELETE", URL + "/snapshots/" + name, null).statusCode())
                .isIn(204, 404);
        return state;
    }

    private static @Nullable List<Integer> pagesAt(String path) {
        byte[] bytes = get(path);
        return bytes == null ? null : PrefixWorkload.pagesOf(bytes);
    }

    private static byte @Nullable [] get(String path) {
        HttpResponse<byte[]> response = send("GET", URL + "/files/" + path, null);
        assertThat(response.statusCode()).as(path).isIn(200, 404);
        return response.statusCode() == 200 ? response.body() : null;
    }

    /** Repeats a request while the cluster is away. */
    private static HttpResponse<byte[]> send(String method, String path, @Nullable String body) {
        return await().atMost(PATIENCE)
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(
                        () -> rest.send(
                                method, path, body, "Content-Type", "application/json", "X-Consistency", "strong"),
                        response -> response.statusCode() != 503);
    }
}
