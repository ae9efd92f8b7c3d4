package io.moorage.it;

import static io.moorage.testkit.TestFiles.content;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.cli.cluster.LocalCluster;
import io.moorage.cli.cluster.LocalClusterClient;
import io.moorage.it.ProcessCluster.Result;
import io.moorage.it.ProcessCluster.Running;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kills processes of a cluster with SIGKILL while clients write, and looks for every acknowledged byte. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class CrashIT {
    private static final int WRITERS = 6;
    private static final int CLI_FILES = 600;
    private static final int NEW_SIZE = 48 << 20;
    private static final int OLD_SIZE = 1 << 20;

    @TempDir
    static Path directory;

    /** Each test leaves the cluster whole for the next one. */
    private static ProcessCluster cluster;

    private static RestClient.Files files;
    private final ExecutorService executor = Executors.newCachedThreadPool();

    @BeforeAll
    static void start() throws Exception {
        cluster = new ProcessCluster(directory, ProcessCluster.QUICK_COMPILER, "--volume", "kept");
        files = cluster.rest().files("kept");
    }

    @AfterEach
    void stopWriters() {
        executor.shutdownNow();
    }

    @AfterAll
    static void stop() throws Exception {
        cluster.close();
    }

    @Test
    void acknowledgedWritesSurviveTheKillOfAllProcessesAtOnce() throws Exception {
        Path source = createTree();
        List<String> killAll = commandToKillAll();
        List<Writer> writers = new ArrayList<>();
        List<Future<?>> writing = new ArrayList<>();
        for (int i = 0; i < WRITERS; i++) {
            Writer writer = new Writer(files, "writer-" + i);
            writers.add(writer);
            writing.add(executor.submit(writer));
        }
        await().atMost(Duration.ofMinutes(2))
                .until(() -> writers.stream().allMatch(writer -> writer.acknowledged() >= 25));
        Running upload = cluster.start("put", "-r", source + "/.", "kept:cli/", "--timeout", "150s", "--json");
        await().atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(20))
                .until(() -> files.count("cli/") >= 50);

        assertThat(new ProcessBuilder(killAll).inheritIO().start().waitFor()).isZero();
        assertThat(upload.process().isAlive())
                .as("the upload ended before the kill: it needs more files")
                .isTrue();
        cluster.run("up").succeeded();

        for (Future<?> writer : writing) {
            writer.get();
        }
        for (Writer writer : writers) {
            assertThat(writer.unacknowledged())
                    .as("the kill interrupted no write")
                    .isPositive();
            writer.verify();
        }
        Result stored = upload.await().succeeded();
        assertThat(stored.json().path("files").asInt()).isEqualTo(CLI_FILES);
        cluster.run("get", "-r", "kept:cli/", directory.resolve("back").toString())
                .succeeded();
        for (int i = 0; i < CLI_FILES; i++) {
            String name = name(i);
            assertThat(Files.mismatch(
                            source.resolve(name), directory.resolve("back").resolve(name)))
                    .as(name)
                    .isEqualTo(-1);
        }
        cluster.run("status", "--wait", "90s").succeeded();
    }

    @Test
    void readersSeeTheOldOrTheNewFileWhenTheLeaderIsKilledDuringItsUpload() throws Exception {
        byte[] oldContent = content("old", OLD_SIZE);
        assertThat(files.put("big", oldContent)).isEqualTo(201);
        byte[] newContent = content("big", NEW_SIZE);
        AtomicBoolean over = new AtomicBoolean();
        Future<?> reader = executor.submit(() -> checkSizeUntil(over));

        Running put = cluster.start("put", "-", "kept:big", "--json");
        try (OutputStream input = put.process().getOutputStream()) {
            input.write(newContent, 0, NEW_SIZE / 2);
            input.flush();
            cluster.run("node", "stop", cluster.leaderOf("kept"), "--signal", "KILL")
                    .succeeded();
            input.write(newContent, NEW_SIZE / 2, NEW_SIZE - NEW_SIZE / 2);
        } catch (IOException e) {
            // The command has failed already; its exit code is checked below.
        }
        Result result = put.await();
        over.set(true);
        reader.get();
        if (result.exitCode() == 0) {
            assertThat(files.get("big")).isEqualTo(newContent);
        } else {
            assertThat(result.exitCode()).as(result.err()).isEqualTo(5);
            assertThat(files.get("big")).isIn(oldContent, newContent);
        }

        // The upload of a file is retried until it succeeds, also with one node down.
        Path file = Files.write(directory.resolve("big"), newContent);
        cluster.run("put", file.toString(), "kept:big").succeeded();
        cluster.run("get", "kept:big", directory.resolve("big-back").toString()).succeeded();
        assertThat(Files.mismatch(file, directory.resolve("big-back"))).isEqualTo(-1);

        cluster.run("up").succeeded();
        cluster.run("status", "--wait", "90s").succeeded();
    }

    /** Runs last, because its second server stops only after the test. */
    @Test
    @Order(Integer.MAX_VALUE)
    void statusWaitsForAllApiServers() throws Exception {
        scaleApiServers(2);
        try {
            assertThat(cluster.run("status", "--wait", "90s", "--json")
                            .succeeded()
                            .json()
                            .path("apiServers")
                            .findValuesAsText("state"))
                    .containsExactly("running", "running");
        } finally {
            scaleApiServers(1);
        }
    }

    private void scaleApiServers(int replicas) throws IOException {
        new LocalClusterClient(LocalCluster.find(cluster.data()).orElseThrow())
                .apply(
                        "/apis/moorage.io/v1beta1/namespaces/default/storageclusters/local",
                        Map.of("spec", Map.of("api", Map.of("replicas", replicas))));
    }

    private Void checkSizeUntil(AtomicBoolean over) throws Exception {
        while (!over.get()) {
            // -1: unavailable between two leaders.
            assertThat(files.size("big")).isIn(-1L, (long) OLD_SIZE, (long) NEW_SIZE);
        }
        return null;
    }

    /** Returns one command for all processes, so that none of them notices the death of another. */
    private List<String> commandToKillAll() throws Exception {
        JsonNode status = cluster.run("status", "--json").json();
        List<String> command = new ArrayList<>(List.of("kill", "-9"));
        status.path("nodes").forEach(node -> command.add(node.path("pid").asText()));
        command.add(status.path("apiServer").path("pid").asText());
        command.add(status.path("supervisor").path("pid").asText());
        assertThat(command).hasSize(7).allMatch(argument -> argument.matches("kill|-9|\\d+"));
        return command;
    }

    private Path createTree() throws IOException {
        Path source = directory.resolve("source");
        for (int i = 0; i < CLI_FILES; i++) {
            Path file = source.resolve(name(i));
            Files.createDirectories(file.getParent());
            // Every second file is too large for a batch, so that the upload lasts until the kill.
            int size = (i % 2 == 0 ? 70_000 : 1000) + 100 * i;
            Files.write(file, content(name(i), i % 50 == 0 ? 3 << 20 : size));
        }
        return source;
    }

    private static String name(int i) {
        return "dir-" + i % 7 + "/file-" + i;
    }

    /**
     * Writes new files, and every fourth time the same file again, until the API server is gone. Remembers which writes
     * were acknowledged and which have an unknown outcome.
     */
    private static final class Writer implements Runnable {
        private static final int SMALL = 20_000;
        private static final int LARGE = 1_500_000;

        private enum Outcome {
            ACKNOWLEDGED,
            REFUSED,
            UNKNOWN
        }

        private final RestClient.Files files;
        private final String name;
        private final Map<String, Integer> acknowledgedSizes = new LinkedHashMap<>();
        private final Map<String, Integer> unacknowledgedSizes = new LinkedHashMap<>();
        /** Of the file that is overwritten. */
        private int lastAcknowledgedTurn = -1;

        private final List<Integer> unacknowledgedTurns = new ArrayList<>();

        Writer(RestClient.Files files, String name) {
            this.files = files;
            this.name = name;
        }

        @Override
        public void run() {
            Outcome outcome = Outcome.ACKNOWLEDGED;
            for (int i = 0;
                    outcome != Outcome.UNKNOWN && !Thread.currentThread().isInterrupted();
                    i++) {
                outcome = i % 4 == 3
                        ? overwrite(i)
                        : create(name + "/" + i, i % 6 == 0 ? LARGE + i : SMALL * (i % 5) + i);
            }
        }

        private Outcome create(String key, int size) {
            Outcome outcome = put(key, content(key, size));
            synchronized (this) {
                (outcome == Outcome.ACKNOWLEDGED ? acknowledgedSizes : unacknowledgedSizes).put(key, size);
            }
            return outcome;
        }

        private Outcome overwrite(int turn) {
            Outcome outcome = put(name + "/same", turnContent(turn));
            synchronized (this) {
                if (outcome == Outcome.ACKNOWLEDGED) {
                    lastAcknowledgedTurn = turn;
                    unacknowledgedTurns.clear();
                } else {
                    unacknowledgedTurns.add(turn);
                }
            }
            return outcome;
        }

        private byte[] turnContent(int turn) {
            return content(name + " turn " + turn, turn % 8 == 3 ? SMALL : LARGE);
        }

        private Outcome put(String key, byte[] content) {
            try {
                int status = files.put(key, content);
                assertThat(status).as(key).isIn(200, 201, 503);
                return status == 503 ? Outcome.REFUSED : Outcome.ACKNOWLEDGED;
            } catch (IOException e) {
                return Outcome.UNKNOWN;
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return Outcome.UNKNOWN;
            }
        }

        synchronized int acknowledged() {
            return acknowledgedSizes.size();
        }

        synchronized int unacknowledged() {
            return unacknowledgedSizes.size() + unacknowledgedTurns.size();
        }

        /** Checks that every acknowledged file is complete, and every other one complete or absent. */
        synchronized void verify() {
            acknowledgedSizes.forEach(
                    (key, size) -> assertThat(files.get(key)).as(key).isEqualTo(content(key, size)));
            unacknowledgedSizes.forEach(
                    (key, size) -> assertThat(files.get(key)).as(key).isIn(null, content(key, size)));
            List<byte[]> possible = new ArrayList<>();
            unacknowledgedTurns.forEach(turn -> possible.add(turnContent(turn)));
            possible.add(lastAcknowledgedTurn < 0 ? null : turnContent(lastAcknowledgedTurn));
            assertThat(files.get(name + "/same")).as(name + "/same").isIn(possible);
        }
    }
}
