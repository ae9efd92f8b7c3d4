package io.moorage.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.moorage.cli.process.ManagedProcess;
import io.moorage.cli.rest.AccessKey;
import io.moorage.testkit.FreePorts;
import java.io.Closeable;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class LocalClusterTest {
    @TempDir
    Path directory;

    @Test
    void portsInUseAreNamedBeforeAnythingIsCreated() throws Exception {
        try (ServerSocket taken = new ServerSocket(0)) {
            Path cluster = directory.resolve("c");
            assertThatThrownBy(() -> LocalCluster.create(cluster, 1, taken.getLocalPort(), 0, 128))
                    .hasMessageContaining(taken.getLocalPort() + " for the API server")
                    .hasMessageContaining("--port-base");
            assertThat(cluster).doesNotExist();
        }
    }

    @Test
    void directoryWithOtherFilesIsRefused() throws Exception {
        Files.writeString(directory.resolve("thesis.txt"), "x");
        assertThatThrownBy(() -> LocalCluster.create(directory, 3, 0, 21_000, 128))
                .hasMessageContaining("is not a cluster's directory, and is not empty (it contains thesis.txt)")
                .hasMessageContaining("--data");
        assertThat(directory.resolve(ClusterFile.NAME)).doesNotExist();
    }

    @Test
    void directoryWithFilesOfTheSystemCountsAsEmpty() throws Exception {
        Files.createFile(directory.resolve(".DS_Store"));
        Files.createDirectory(directory.resolve("lost+found"));
        Files.createDirectory(directory.resolve(".zfs"));
        LocalCluster.create(directory, 1, 0, FreePorts.cluster(), 128);
        assertThat(directory.resolve(ClusterFile.NAME)).exists();
    }

    @Test
    void lockAllowsOneCommandAtATime() throws Exception {
        try (Closeable held = ClusterDirectory.lock(directory)) {
            assertThatThrownBy(() -> ClusterDirectory.lock(directory)).hasMessageContaining("another command");
        }
        ClusterDirectory.lock(directory).close();
    }

    @Test
    void clusterOfFormatOneIsRefusedAndKept() throws Exception {
        String former = "{\"formatVersion\":1,\"program\":\"moorage\",\"madeBy\":\"0.0.9\",\"nodes\":3}";
        Files.writeString(directory.resolve(ClusterFile.NAME), former);
        assertThatThrownBy(() -> LocalCluster.find(directory))
                .hasMessageContaining("has format 1 (made by version 0.0.9)")
                .hasMessageContaining("--data");
        assertThat(directory.resolve(ClusterFile.NAME)).hasContent(former);
    }

    @Test
    void clusterOfAnOlderVersionIsClosedToOtherUsersAndServesHttp() throws Exception {
        String former = """
                {"formatVersion":2,"program":"moorage","madeBy":"0.1.0","nodes":3,"apiPort":8000,"portBase":0,"heapMiB":512}
                """;
        Files.writeString(directory.resolve(ClusterFile.NAME), former);
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        ClusterDirectory.lock(directory).close();
        assertThat(Files.getPosixFilePermissions(directory)).isEqualTo(PosixFilePermissions.fromString("rwx------"));
        LocalCluster cluster = LocalCluster.find(directory).orElseThrow();
        assertThat(cluster.apiUrl()).isEqualTo("http://127.0.0.1:8000");

        cluster.configure(512, true, false, cluster.logs());
        assertThat(LocalCluster.find(directory).orElseThrow().apiUrl()).isEqualTo("https://127.0.0.1:8000");
        cluster.configure(512, false, false, cluster.logs());
        assertThat(directory.resolve(ClusterFile.NAME))
                .as("the older version can read it")
                .content()
                .doesNotContain("tls");
    }

    @Test
    void credentialsAreForTheOwnerOnly() throws Exception {
        LocalCluster cluster = LocalCluster.create(directory, 1, 0, FreePorts.cluster(), 128);
        assertThat(cluster.api().authorization()).isEmpty();
        cluster.writeCredentials(new AccessKey("KEY", "SECRET"), "ca");
        assertThat(cluster.api().authorization()).startsWith("Basic ");
        assertThat(cluster.curlConfig()).hasContent("user = \"KEY:SECRET\"");
        for (Path file : List.of(cluster.curlConfig(), ClusterDirectory.credentials(directory))) {
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                    .isEqualTo("rw-------");
        }
        cluster.configure(128, true, false, cluster.logs());
        cluster.writeCredentials(new AccessKey("KEY", "SECRET"), "ca");
        assertThat(cluster.curlConfig()).content().contains("cacert = \"" + directory.resolve("ca.crt") + "\"");

        ClusterDirectory.delete(cluster.directory());
        assertThat(directory).doesNotExist();
    }

    /** The signal decides whether a process can still do anything. */
    @Test
    @EnabledOnOs({OS.LINUX, OS.MAC})
    void processesAreStoppedByTheGivenSignal(@TempDir Path logs) throws Exception {
        LocalCluster cluster = LocalCluster.create(directory, 1, 0, FreePorts.cluster(), 128);
        cluster.configure(128, false, false, logs);
        for (String signal : List.of("TERM", "KILL")) {
            ManagedProcess node = cluster.nodes().get(0);
            node.start(
                    List.of("sh", "-c", "trap 'echo finished; exit' TERM; echo started; while :; do sleep 0.1; done"));
            assertThat(node.outputFile()).isEqualTo(logs.resolve("local-node-0.out"));
            await().until(() -> Files.readString(node.outputFile()).contains("started"));
            List<String> warnings = new ArrayList<>();
            cluster.stop(signal, warnings::add);
            assertThat(warnings).isEmpty();
            assertThat(cluster.isAnythingRunning()).isFalse();
            assertThat(Files.readString(node.outputFile()).contains("finished")).isEqualTo(signal.equals("TERM"));
        }
    }

    @Test
    void shortNamesMeanPodsOfTheStorageCluster() throws Exception {
        LocalCluster cluster = LocalCluster.create(directory, 2, 0, FreePorts.cluster(), 128);
        assertThat(cluster.process("node-1").name()).isEqualTo("local-node-1");
        assertThat(cluster.process("api").name()).isEqualTo("local-api-0");
        assertThat(cluster.process("local-node-0").name()).isEqualTo("local-node-0");
        assertThatThrownBy(() -> cluster.process("node-2"))
                .hasMessageContaining("there is no node 'node-2'")
                .hasMessageContaining("supervisor, local-node-0, local-node-1, local-api-0");
    }
}
