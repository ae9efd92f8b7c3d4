package io.moorage.it.nodes;

import static io.moorage.testkit.TestFiles.content;
import static io.moorage.testkit.TestFiles.get;
import static io.moorage.testkit.TestFiles.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.moorage.admin.audit.VolumeCheck;
import io.moorage.client.CallOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.volume.VolumeStore;
import io.moorage.it.CheckVerdict;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.TestControlPlane;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a node does at its start about extent files that are gone. */
@NullMarked
class LostExtentFilesTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    @Test
    void onlyCopyStaysClosedUntilItIsWholeOrTheLossIsAccepted(@TempDir Path directory) throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(directory, 1, Map.of())) {
            VolumeStore volume = cluster.volume("v");
            GroupId group = volume.volume().group();
            put(volume, "large", content(100_000), CallOptions.DEFAULT);
            cluster.stop(0);
            Path file = DiskDamage.find(cluster.directory(0, group), DiskDamage.EXTENTS)
                    .get(0);
            Path aside = Files.move(file, directory.resolve("aside"));

            for (int start = 0; start < 2; start++) {
                assertRefused(cluster, group, file.getFileName().toString());
            }
            Files.move(aside, file);
            Files.copy(file, file.resolveSibling("0000000001 (copy).ext"));
            cluster.start(0);
            assertThat(get(volume, "large", CallOptions.DEFAULT)).isEqualTo(content(100_000));

            cluster.stop(0);
            DiskDamage.deleteTree(cluster.directory(0, group).resolve("extents"));
            assertRefused(cluster, group, "index was lost too");
            Files.createFile(cluster.directory(0).resolve("accept-loss"));
            for (int start = 0; start < 2; start++) {
                cluster.start(0);
                await().atMost(LIMIT)
                        .untilAsserted(() -> assertThat(cluster.replica(0, group))
                                .map(ReplicaInfo::getMissingExtents)
                                .contains(1L));
                assertThat(cluster.replica(0, group))
                        .map(ReplicaInfo::getState)
                        .contains(ReplicaState.REPLICA_STATE_CATCHING_UP);
                cluster.stop(0);
            }
        }
    }

    @Test
    void onlyCopyWithAShortenedFileServesTheRestAndTakesTheWholeFileBack(@TempDir Path directory) throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(directory, 1, Map.of())) {
            VolumeStore volume = cluster.volume("v");
            put(volume, "large", content(100_000), CallOptions.DEFAULT);
            put(volume, "small", content(10), CallOptions.DEFAULT);
            cluster.stop(0);
            Path file = DiskDamage.find(cluster.directory(0, volume.volume().group()), DiskDamage.EXTENTS)
                    .get(0);
            byte[] whole = Files.readAllBytes(file);
            Files.write(file, Arrays.copyOf(whole, 8192));

            cluster.start(0);
            assertThat(get(volume, "small", CallOptions.DEFAULT)).isEqualTo(content(10));
            await().atMost(LIMIT)
                    .untilAsserted(
                            () -> assertThat(cluster.replica(0, volume.volume().group()))
                                    .map(ReplicaInfo::getMissingExtents)
                                    .contains(1L));
            cluster.stop(0);
            Files.write(file, whole);

            cluster.start(0);
            assertThat(get(volume, "large", CallOptions.DEFAULT)).isEqualTo(content(100_000));
        }
    }

    @Test
    void onlyCopyWithADamagedSmallFileIsNotReadyUntilThatIsDeleted(@TempDir Path directory) throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(directory, 1, Map.of())) {
            VolumeStore volume = cluster.volume("v");
            put(volume, "small", content(30_000), CallOptions.DEFAULT);
            cluster.stop(0);
            DiskDamage.flipBit(
                    DiskDamage.find(cluster.directory(0, volume.volume().group()), name -> name.endsWith(".blob"))
                            .get(0),
                    15_000);
            cluster.start(0);
            cluster.awaitReady("v");

            assertThat(VolumeCheck.run(cluster.client(), volume.volume(), false).faults())
                    .containsExactly("small, or an earlier version of it, cannot be read from node node-0");
            cluster.stop(0);
            cluster.start(0);
            await().atMost(LIMIT)
                    .ignoreExceptions()
                    .until(() -> cluster.replica(0, volume.volume().group())
                            .orElseThrow()
                            .getReason()
                            .contains("its state is damaged"));

            volume.delete("small", Precondition.getDefaultInstance(), CallOptions.DEFAULT);
            assertThat(CheckVerdict.isClean(VolumeCheck.run(cluster.client(), volume.volume(), false)))
                    .isTrue();
            cluster.awaitReady("v");
        }
    }

    @Test
    void replicaHealsWithoutBeingRead(@TempDir Path directory) throws Exception {
        try (InProcessCluster cluster = InProcessCluster.withoutGroups(directory, "node-", 3)) {
            GroupId group = TestControlPlane.createGroup(cluster.client(), GroupId.random());
            Consistency strong = Consistency.CONSISTENCY_STRONG;
            long id = TestControlPlane.createVolume(cluster.client(), group, "v", strong)
                    .getId();
            put(
                    cluster.client().store(new VolumeRef("v", group, id, strong)),
                    "large",
                    content(100_000),
                    CallOptions.DEFAULT);
            Path extents = cluster.directory(1, group).resolve("extents");
            cluster.awaitReady("v");
            cluster.stop(1);
            Files.delete(DiskDamage.find(extents, DiskDamage.EXTENTS).get(0));
            DiskDamage.flipBit(
                    DiskDamage.find(extents, name -> name.endsWith(".sst")).get(0), 10);

            cluster.start(1);

            await().atMost(LIMIT)
                    .untilAsserted(() -> assertThat(cluster.replica(1, group))
                            .map(ReplicaInfo::getState)
                            .contains(ReplicaState.REPLICA_STATE_READY));
            assertThat(DiskDamage.find(extents, DiskDamage.EXTENTS)).hasSize(1);
        }
    }

    private static void assertRefused(InProcessCluster cluster, GroupId group, String named) throws Exception {
        cluster.start(0);
        ReplicaInfo replica = await().atMost(LIMIT)
                .until(() -> cluster.replica(0, group), Optional::isPresent)
                .orElseThrow();
        assertThat(replica.getState()).isEqualTo(ReplicaState.REPLICA_STATE_FAILED);
        assertThat(replica.getReason()).contains("1 extents", named, "accept-loss");
        cluster.stop(0);
    }
}
