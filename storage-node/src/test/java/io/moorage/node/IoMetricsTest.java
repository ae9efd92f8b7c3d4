package io.moorage.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.ref.Reference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class IoMetricsTest {
    @Test
    void readsTheCountersOfTheKernel(@TempDir Path root) throws IOException {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        IoMetrics metrics = new IoMetrics(root, root);
        metrics.bindTo(registry);
        assertThat(registry.get("moorage.disk.reads").functionCounter().count()).isNaN();

        String device = IoMetrics.deviceName((Long) Files.getAttribute(root, "unix:dev"));
        Files.writeString(
                Files.createDirectories(root.resolve("sys/dev/block/" + device)).resolve("stat"),
                "   1  2  3 4 5 6 7 8\n");
        Files.writeString(Files.createDirectories(root.resolve("proc/net")).resolve("dev"), """
                Inter-|   Receive |  Transmit
                    lo: 900 0 0 0 0 0 0 0 900 0
                  eth0: 10 1 0 0 0 0 0 0 20 1
                  eth1:100 1 0 0 0 0 0 0 200 1
                """);
        try {
            assertThat(Stream.of(
                                    "disk.reads",
                                    "disk.read.bytes",
                                    "disk.writes",
                                    "disk.written.bytes",
                                    "network.received.bytes",
                                    "network.sent.bytes")
                            .map(name -> registry.get("moorage." + name)
                                    .functionCounter()
                                    .count()))
                    .containsExactly(1.0, 3.0 * 512, 5.0, 7.0 * 512, 110.0, 220.0);
        } finally {
            Reference.reachabilityFence(metrics);
        }
    }

    @Test
    void splitsDeviceNumbers() {
        assertThat(IoMetrics.deviceName(65_024)).isEqualTo("254:0");
        assertThat(IoMetrics.deviceName(0x11_032c)).isEqualTo("259:300");
    }
}
