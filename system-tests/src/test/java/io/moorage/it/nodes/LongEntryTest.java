package io.moorage.it.nodes;

import static io.moorage.testkit.TestFiles.content;
import static io.moorage.testkit.TestFiles.get;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.kv.Kv.KvPutOptions;
import io.moorage.client.kv.KvOperations;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Transact;
import io.moorage.testkit.InProcessCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node with a small heap has log files that are shorter than the longest entry. */
@NullMarked
class LongEntryTest {
    private static final CallOptions CALL = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(60));
    private static final int VALUE_BYTES = StoreLimits.MAX_VALUE_BYTES;
    private static final int VALUES_PER_ENTRY = StoreLimits.MAX_TRANSACT_BYTES / VALUE_BYTES;

    @Test
    void entriesLongerThanALogFileReachAnAbsentMemberAndOutliveARestart(@TempDir Path directory) throws Exception {
        try (InProcessCluster cluster =
                new InProcessCluster(directory, 3, Map.of("MOORAGE_RAFT_LOG_SEGMENT_BYTES", "1MiB"))) {
            VolumeStore volume = cluster.volume("long");
            writeEntry(cluster, volume, 0);
            cluster.stop(2);
            writeEntry(cluster, volume, 1);
            writeEntry(cluster, volume, 2);
            cluster.stop(1);
            cluster.stop(0);
            for (int node = 0; node < 3; node++) {
                cluster.start(node);
            }

            cluster.awaitReady("long");
            cluster.awaitApplied(volume.volume().group(), 0, 1, 2);
            for (int number = 0; number < 3 * VALUES_PER_ENTRY; number++) {
                assertThat(get(volume, "key-" + number, CALL)).isEqualTo(content("key-" + number, VALUE_BYTES));
            }
        }
    }

    private static void writeEntry(InProcessCluster cluster, VolumeStore volume, int entry) {
        Transact.Builder transaction = Transact.newBuilder();
        for (int i = 0; i < VALUES_PER_ENTRY; i++) {
            String key = "key-" + (entry * VALUES_PER_ENTRY + i);
            transaction.addSuccess(KvOperations.put(
                    key, ByteString.copyFrom(content(key, VALUE_BYTES)), new KvPutOptions("", 0, true)));
        }
        assertThat(cluster.client()
                        .kv(volume.volume())
                        .transact(transaction.build(), CALL)
                        .getSucceeded())
                .isTrue();
    }
}
