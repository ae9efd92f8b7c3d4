package io.moorage.node.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.node.config.NodeConfig;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RatisSettingsTest {
    @ParameterizedTest
    @CsvSource({"8, 1", "102, 8", "153, 12", "204, 17", "409, 50"})
    void replicasLeaveDirectMemoryToTransfers(long directMiB, int replicas) {
        assertThat(RatisSettings.maxReplicas(directMiB << 20)).isEqualTo(replicas);
    }

    @Test
    void cachedLogOfAReplicaIsASmallPartOfTheHeap() throws Exception {
        RaftProperties properties = RatisSettings.of(
                NodeConfig.load(
                        null, Map.of("NODE_ID", "n", "STORAGE_ROOT", "/data", "MOORAGE_NETWORK_BIND", "127.0.0.1")),
                Path.of("raft"),
                Path.of("removed"));

        long segmentBytes = RaftServerConfigKeys.Log.segmentSizeMax(properties).getSize();
        assertThat(segmentBytes).isLessThan(Runtime.getRuntime().maxMemory() / 48);
        assertThat(RaftServerConfigKeys.Log.segmentCacheSizeMax(properties).getSize())
                .isLessThan(2 * segmentBytes);
    }

    /** By default Ratis closes its server after the process was paused for a minute, and nothing would start it again. */
    @Test
    void serverSurvivesAWeekendOfSleep() throws Exception {
        RaftProperties properties = RatisSettings.of(
                NodeConfig.load(
                        null,
                        Map.of(
                                "MOORAGE_NODE_NAME",
                                "node-0",
                                "MOORAGE_STORAGE_DIRECTORY",
                                "/data/moorage",
                                "MOORAGE_NETWORK_BIND",
                                "127.0.0.1")),
                Path.of("raft"),
                Path.of("removed"));

        assertThat(RaftServerConfigKeys.closeThreshold(properties).toLong(TimeUnit.DAYS))
                .isGreaterThan(1000);
    }
}
