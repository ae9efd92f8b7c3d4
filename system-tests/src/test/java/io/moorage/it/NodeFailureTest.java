package io.moorage.it;

import static io.moorage.testkit.TestFiles.content;
import static io.moorage.testkit.TestFiles.get;
import static io.moorage.testkit.TestFiles.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.moorage.admin.control.ManagedVolume;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.Healer;
import io.moorage.testkit.InProcessCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes that stop, restart, fall behind, or lose their disk, and extents with flipped bits. */
class NodeFailureTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private InProcessCluster cluster;
    private VolumeStore volume;

    @BeforeEach
    void start() throws Exception {
        // Keep little of the Raft log, so that a replica that was away needs a state transfer.
        cluster = new InProcessCluster(
                directory,
                3,
                Map.of("MOORAGE_RAFT_SNAPSHOT_LOG_ENTRIES", "100", "MOORAGE_RAFT_PRESERVE_LOG_ENTRIES", "0"));
        volume = cluster.volume("v");
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void clusterWorksWithOneNodeDownAndRefusesWritesWithTwo() throws Exception {
        byte[] data = content(3_000_000);
        put(volume, "before", data, CallOptions.DEFAULT);
        cluster.stop(0);
        put(volume, "one-down", data, CallOptions.DEFAULT);
        assertThat(get(volume, "one-down", CallOptions.DEFAULT)).isEqualTo(data);

        awaitCaughtUp();
        cluster.stop(1);
        long start = System.nanoTime();
        assertThatThrownBy(() ->
                        put(volume, "two-down", content(10), CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(5))))
                .isInstanceOfSatisfying(
                        MoorageException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ERROR_CODE_UNAVAILABLE));
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(15));
        assertThat(get(volume, "before", CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_EVENTUAL)))
                .isEqualTo(data);

        cluster.start(0);
        cluster.start(1);
        assertThat(get(volume, "one-down", CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(30))))
                .isEqualTo(data);
    }

    @Test
    void acknowledgedFilesSurviveTheRestartOfAllNodes() throws Exception {
        byte[] small = content(1000);
        byte[] large = content(9_000_000);
        VolumeStore encrypted = cluster.encryptedVolume("encrypted");
        put(encrypted, "large", large, CallOptions.DEFAULT);
        put(volume, "small", small, CallOptions.DEFAULT);
        put(volume, "large", large, CallOptions.DEFAULT);
        for (int i = 0; i < 3; i++) {
            cluster.stop(i);
        }
        for (int i = 0; i < 3; i++) {
            cluster.start(i);
        }
        CallOptions patient = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(30));
        assertThat(get(encrypted, "large", patient)).isEqualTo(large);
        assertThat(get(volume, "small", patient)).isEqualTo(small);
        assertThat(get(volume, "large", patient)).isEqualTo(large);
    }

    @Test
    void nodeThatFellFarBehindCatchesUpByStateTransferAndCopiesItsExtents() throws Exception {
        cluster.stop(2);
        byte[] large = content(6_000_000);
        put(volume, "large", large, CallOptions.DEFAULT);
        // More than one log segment: Ratis purges whole segments only.
        for (int i = 0; i < 700; i++) {
            put(volume, "small-" + i, content(60_000), CallOptions.DEFAULT);
        }
        cluster.start(2);
        awaitReady();
        // Only node 2 stays: it must have every byte.
        awaitCaughtUp();
        cluster.stop(0);
        cluster.stop(1);
        CallOptions eventual = CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_EVENTUAL);
        assertThat(get(volume, "large", eventual)).isEqualTo(large);
        assertThat(get(volume, "small-699", eventual)).isEqualTo(content(60_000));
    }

    @Test
    void nodeThatLostItsDiskReturnsAsANewMember() throws Exception {
        byte[] large = content(6_000_000);
        put(volume, "large", large, CallOptions.DEFAULT);
        String before = cluster.node(1).identity().id();
        cluster.stop(1);
        DiskDamage.deleteTree(cluster.directory(1));
        cluster.start(1);
        String after = cluster.node(1).identity().id();
        assertThat(after).isNotEqualTo(before);
        try (Healer healer = new Healer(cluster.client())) {
            await().atMost(LIMIT)
                    .untilAsserted(() -> assertThat(members())
                            .allSatisfy(ids -> assertThat(ids)
                                    .contains(after)
                                    .doesNotContain(before)
                                    .hasSize(3)));
            awaitReady();
        }
        cluster.stop(0);
        assertThat(get(volume, "large", CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(30))))
                .isEqualTo(large);
    }

    @Test
    void corruptExtentIsNeverServedAndIsRepaired() throws Exception {
        byte[] data = content(500_000);
        put(volume, "f", data, CallOptions.DEFAULT);
        awaitReady();
        for (int node = 0; node < 2; node++) {
            for (Path file : DiskDamage.find(cluster.directory(node), DiskDamage.EXTENTS)) {
                DiskDamage.flipBit(file, 200_000);
            }
        }
        for (int i = 0; i < 10; i++) {
            assertThat(get(volume, "f", CallOptions.DEFAULT)).isEqualTo(data);
        }
        awaitReady();
        // Node 2 had the only good copy. The reads below succeed without it only if the others were repaired.
        await().atMost(LIMIT).untilAsserted(() -> {
            for (int i = 0; i < 6; i++) {
                assertThat(get(volume, "f", CallOptions.DEFAULT)).isEqualTo(data);
            }
            assertThat(missingExtents()).isZero();
        });
        cluster.stop(2);
        assertThat(get(volume, "f", CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(30))))
                .isEqualTo(data);
    }

    private void awaitReady() {
        await().atMost(LIMIT)
                .until(() -> cluster.status("v").phase() == ManagedVolume.Phase.READY && missingExtents() == 0);
    }

    /**
     * Waits until all replicas have applied the same entries: this client refuses to read an older state than it has
     * seen.
     */
    private void awaitCaughtUp() {
        await().atMost(LIMIT)
                .until(() -> nodes().stream()
                                .flatMap(node -> node.replicas().stream())
                                .filter(replica -> replica.getGroupId()
                                        .equals(volume.volume().group().toBytes()))
                                .map(ReplicaInfo::getAppliedIndex)
                                .distinct()
                                .count()
                        == 1);
    }

    private long missingExtents() {
        return nodes().stream()
                .flatMap(node -> node.replicas().stream())
                .mapToLong(ReplicaInfo::getMissingExtents)
                .sum();
    }

    private List<List<String>> members() {
        return nodes().stream()
                .flatMap(node -> node.replicas().stream())
                .map(replica -> replica.getMembersList().stream()
                        .map(member -> member.getNodeId())
                        .toList())
                .toList();
    }

    private List<NodeReport> nodes() {
        return cluster.client().admin().describe(Duration.ofSeconds(2));
    }
}
