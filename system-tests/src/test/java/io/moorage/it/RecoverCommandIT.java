package io.moorage.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.cli.cluster.LocalCluster;
import io.moorage.cli.cluster.LocalClusterClient;
import io.moorage.crds.Backup;
import io.moorage.it.ProcessCluster.Result;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.TestFiles;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code moorage recover} after two of three storage nodes lost their disks, and before that {@code moorage up} after the supervisor died. */
class RecoverCommandIT {
    private static final int FILES = 12;
    private static final int LARGE = 5 << 20;

    @TempDir
    Path directory;

    private ProcessCluster cluster;

    @Test
    @Timeout(300)
    void clusterContinuesFromTheLastDiskAndGrowsToThreeReplicasAgain() throws Exception {
        try (ProcessCluster started =
                new ProcessCluster(directory, ProcessCluster.QUICK_COMPILER, "--volume", "kept")) {
            cluster = started;
            RestClient.Files files = cluster.rest().files("kept");
            for (int i = 0; i < FILES; i++) {
                assertThat(files.put("file-" + i, content(i))).isEqualTo(201);
            }
            replaceKilledSupervisor();
            cluster.run("status", "--wait", "60s").succeeded();
            JsonNode before = members();
            assertThat(cluster.run("members", "kept", "remove", "node-2").err()).contains("pause it first");
            cluster.run("members", "kept", "transfer", "node-2").succeeded();
            await().atMost(Duration.ofSeconds(10))
                    .until(() -> members().path("leader").asText(), name -> name.endsWith("node-2"));

            assertThat(cluster.run("recover", "--lost", "node-1,node-2")
                            .succeeded()
                            .err())
                    .contains("nothing to recover");
            loseDisks("node-1", "node-2");
            // Each leader without peers steps down within seconds. Until then, the command refuses its group.
            Result asked = await().atMost(Duration.ofSeconds(30))
                    .until(
                            () -> cluster.run("recover", "--lost", "node-1,node-2"),
                            result -> !result.out().isEmpty() && !result.err().contains("still leads it"));
            assertThat(asked.exitCode()).as(asked.err()).isEqualTo(4);
            assertThat(asked.out()).contains("would continue on local-node-0").contains("is lost");
            assertThat(cluster.run("recover", "--lost", "node-1", "--accept-data-loss")
                            .err())
                    .contains("name them as well");

            assertThat(cluster.run("recover", "--lost", "node-1,node-2", "--accept-data-loss")
                            .succeeded()
                            .out())
                    .contains("continues as");
            cluster.run("node", "start", "node-1").succeeded();
            cluster.run("node", "start", "node-2").succeeded();
            cluster.run("status", "--wait", "120s").succeeded();
            JsonNode after = members();
            assertThat(after.path("members")).hasSize(3);
            for (int i = 0; i < FILES; i++) {
                assertThat(files.get("file-" + i)).as("file-%d", i).isEqualTo(content(i));
            }
            assertThat(files.put("new", content(1))).isEqualTo(201);
            assertThat(after.path("group").asText())
                    .isNotEqualTo(before.path("group").asText());
        }
    }

    private void replaceKilledSupervisor() throws Exception {
        JsonNode before = cluster.run("status", "--json").succeeded().json();
        ProcessHandle.of(before.at("/supervisor/pid").asLong()).orElseThrow().destroyForcibly();
        String dead = "the supervisor is not running";
        Result refused = cluster.run("volume", "create", "later");
        assertThat(refused.exitCode()).isEqualTo(5);
        assertThat(refused.err()).contains(dead, " up`");
        Result listed = cluster.run("ls", "kept:").succeeded();
        assertThat(listed.out()).contains("file-0");
        assertThat(listed.err()).contains(dead);
        assertThat(cluster.run("status").out()).contains("Degraded (" + dead);

        cluster.run("up").succeeded();
        assertThat(new LocalClusterClient(LocalCluster.find(cluster.data()).orElseThrow())
                        .clusterAnnotation(Backup.COPIED_PASSWORDS))
                .as("without it, API servers report no password that lacks a copy")
                .isPresent();
        cluster.run("volume", "create", "later").succeeded();
        JsonNode after = cluster.run("status", "--json").succeeded().json();
        assertThat(after.path("nodes").findValues("pid"))
                .as("the new supervisor adopts the storage nodes")
                .isEqualTo(before.path("nodes").findValues("pid"));
    }

    private void loseDisks(String... nodes) throws Exception {
        for (String node : nodes) {
            cluster.run("node", "stop", node, "--signal", "KILL").succeeded();
            DiskDamage.deleteTree(
                    cluster.data().resolve("data").resolve("default").resolve("data-local-" + node));
        }
    }

    private JsonNode members() throws Exception {
        return cluster.run("members", "kept", "--json").succeeded().json();
    }

    private static byte[] content(int i) {
        return TestFiles.content("file-" + i, i % 4 == 0 ? LARGE : 1000 + i);
    }
}
