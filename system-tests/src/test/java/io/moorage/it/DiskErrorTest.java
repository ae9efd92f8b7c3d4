package io.moorage.it;

import static io.moorage.testkit.TestFiles.content;
import static io.moorage.testkit.TestFiles.get;
import static io.moorage.testkit.TestFiles.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.moorage.client.CallOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.node.extent.Disk;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.InProcessCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Disks that fail to sync, and directories that disappear. */
class DiskErrorTest {
    private static final CallOptions QUORUM = CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_QUORUM);
    private static final CallOptions STRONG =
            CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_STRONG).withDeadline(Duration.ofSeconds(5));

    @TempDir
    Path directory;

    private InProcessCluster cluster;
    private VolumeStore volume;

    @BeforeEach
    void start() throws Exception {
        cluster = new InProcessCluster(directory, 3, Map.of());
        volume = cluster.volume("v");
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void replicaWithAFailedSyncAcknowledgesNothingUntilItsRestart() throws Exception {
        byte[] data = content(5_000_000);
        put(volume, "before", data, STRONG);
        AtomicInteger syncs = new AtomicInteger();
        cluster.setDisk(1, (file, channel) -> {
            // Linux reports a failed write-back once ("fsyncgate"): later syncs succeed although the data is lost.
            if (syncs.incrementAndGet() == 1) {
                throw new IOException("injected input/output error");
            }
            Disk.SYSTEM.sync(file, channel);
        });
        // Two of three replicas are enough for a write.
        put(volume, "quorum", data, QUORUM);
        assertThat(cluster.replica(1, volume.volume().group()))
                .map(ReplicaInfo::getReason)
                .hasValueSatisfying(reason -> assertThat(reason).contains("injected"));
        put(volume, "strong", data, STRONG);
        assertThat(syncs).hasValue(1);

        // The replica still serves what it synced before. Other extents are read from its peers, and copied after the
        // restart.
        for (int i = 0; i < 6; i++) {
            assertThat(get(volume, "before", QUORUM)).isEqualTo(data);
            assertThat(get(volume, "quorum", QUORUM)).isEqualTo(data);
        }
        cluster.setDisk(1, Disk.SYSTEM);
        cluster.stop(1);
        cluster.start(1);
        cluster.awaitReady("v");
        cluster.stop(0);
        put(volume, "after", data, QUORUM.withDeadline(Duration.ofSeconds(30)));
        cluster.stop(2);
        CallOptions eventual = CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_EVENTUAL);
        assertThat(get(volume, "quorum", eventual)).isEqualTo(data);
        assertThat(get(volume, "before", eventual)).isEqualTo(data);
    }

    @Test
    void leaderThatCannotWriteExtentsHandsOver() throws Exception {
        GroupId group = volume.volume().group();
        int leader = cluster.leader(group);
        cluster.setDisk(leader, (file, channel) -> {
            throw new IOException("injected input/output error");
        });
        put(volume, "file", content(1_000_000), QUORUM.withDeadline(Duration.ofSeconds(60)));

        await().atMost(Duration.ofSeconds(90)).ignoreExceptions().until(() -> cluster.leader(group) != leader);
    }

    /** When a replica closes, Ratis retries its last snapshot without end, and the node must not wait for it. */
    @Test
    void nodeStopsWithin30SecondsWhenTheStateOfAReplicaWasDeleted() throws Exception {
        put(volume, "small", content(1000), CallOptions.DEFAULT);
        cluster.awaitReady("v");
        GroupId group = volume.volume().group();
        int leader = cluster.leader(group);
        for (int node : List.of((leader + 1) % 3, leader)) {
            Path state = cluster.directory(node, group).resolve("state");
            assertThat(state).isDirectory();
            DiskDamage.deleteTree(state);
            assertTimeoutPreemptively(Duration.ofSeconds(30), () -> cluster.stop(node));
        }
    }
}
