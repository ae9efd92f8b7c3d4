package io.moorage.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.protocol.config.UserText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterConfigTest {
    @TempDir
    Path directory;

    private ClusterConfig read(String text) throws IOException {
        return ClusterConfig.read(Files.writeString(directory.resolve("cluster.yaml"), text));
    }

    @Test
    void templateHasTheDefaults() throws Exception {
        Path data = directory.resolve("it's here");
        ClusterConfig config = read(ClusterConfig.template(data));
        assertThat(config)
                .isEqualTo(new ClusterConfig(
                        ClusterConfig.DEFAULT_NODES,
                        "127.0.0.1",
                        false,
                        ClusterConfig.DEFAULT_HEAP_MIB,
                        new ClusterConfig.Ports(8000, 0),
                        new ClusterConfig.Directories(data, Path.of("run"))));
        // The same as for a cluster that is created without a file.
        ClusterFile file = ClusterFile.create("", 3, 8000, 0, 512);
        assertThat(config.host()).isEqualTo(file.host());
        assertThat(config.tls()).isEqualTo(file.tls());
    }

    @Test
    void missingSettingsAreTakenFromTheOtherSource() throws Exception {
        ClusterConfig file = read("nodes: 5\nports: {api: 9999}\ndirectories: {data: d}\n");
        assertThat(file.directories().data()).isEqualTo(directory.resolve("d"));
        ClusterConfig options = new ClusterConfig(1, null, true, null, new ClusterConfig.Ports(null, 21_000), null);
        ClusterConfig both = options.or(file);
        assertThat(both.nodes()).isEqualTo(1);
        assertThat(both.tls()).isTrue();
        assertThat(both.ports()).isEqualTo(new ClusterConfig.Ports(9999, 21_000));
        assertThat(both.directories()).isEqualTo(file.directories());
        assertThat(read("# nothing\n").nodes()).isNull();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "nods: 3             | field 'nods' is not known; known ones are directories, heapMiB, host, nodes, ports, tls",
                "ports: {s3: 1}      | field 'ports.s3' is not known; known ones are api, base",
                "nodes: many         | field 'nodes'",
                "nodes: 21           | nodes in ",
                "ports: {api: 70000} | ports.api in ",
                "heapMiB: 1          | heapMiB in ",
                "host: example.org   | it must be 127.0.0.1 (this machine only) or 0.0.0.0",
                "{nodes: 1, nodes: 2}| has the key 'nodes' twice",
                "nodes: 3.7          | field 'nodes': '3.7' is not a whole number",
                "heapMiB: 1GB        | not a whole number of MiB",
                "directories: {x: 1} | field 'directories.x' is not known",
                "- nodes             | must have lines such as nodes: 3",
                "nodes: @            | is not YAML"
            })
    void errorsNameTheField(String text, String message) {
        assertThatThrownBy(() -> read(text))
                .hasMessageContaining(message)
                .hasMessageContaining(directory.resolve("cluster.yaml").toString());
    }

    @Test
    void readsWhatPeopleWrite() throws Exception {
        ClusterConfig config = read(
                "\uFEFFhost: localhost\r\nheapMiB: 1.5Gi\r\ntls: yes\r\ndirectories: {data: ~/x, logs: ~/logs}\r\n---\r\n");
        assertThat(config.host()).isEqualTo("127.0.0.1");
        assertThat(config.heapMiB()).isEqualTo(1536);
        assertThat(config.tls()).isTrue();
        Path home = UserText.path("~");
        assertThat(home).isAbsolute();
        assertThat(config.directories())
                .isEqualTo(new ClusterConfig.Directories(home.resolve("x"), home.resolve("logs")));
        assertThat(read("---\n---\ndirectories: {data: 007}\n").directories().data())
                .hasFileName("007");
        assertThatThrownBy(() -> read("nodes: 1\n---\nnodes: 5\n"))
                .hasMessageContaining("second YAML document in line 3");
    }

    @Test
    void missingFileIsExplained() {
        assertThatThrownBy(() -> ClusterConfig.read(directory.resolve("none")))
                .hasMessageContaining("there is no file")
                .hasMessageContaining("moorage config");
    }
}
