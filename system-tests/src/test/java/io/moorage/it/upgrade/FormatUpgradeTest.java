package io.moorage.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.moorage.admin.placement.RelocationRules;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.volume.MoorageClient;
import io.moorage.node.config.NodeConfig;
import io.moorage.node.kv.RocksKeyValueStore;
import io.moorage.node.kv.RocksResources;
import io.moorage.node.store.GroupStore;
import io.moorage.node.store.command.Versions;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.Volume;
import io.moorage.testkit.TestControlPlane;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Opens the storage directories of the former store format with this build ({@link FormerRelease}). */
class FormatUpgradeTest {
    private static final String MAX_FORMAT = "MOORAGE_STORAGE_MAX_FORMAT";
    private static final int FORMER = StoreFormat.LAST_RELEASED;

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    @Test
    void groupOfOneNodeIsRaisedAtItsStart() throws Exception {
        FormerRelease.unpack("1-nodes.zip", directory);
        try (FormerRelease cluster = new FormerRelease(directory, 1, Map.of())) {
            awaitNewestFormat(cluster, 1);
            cluster.check();
            cluster.restart(0, Map.of());
            cluster.check();
            assertThat(formats(cluster)).containsExactly(StoreFormat.NEWEST);
            cluster.restoreSnapshot();
        }
    }

    @Test
    void groupIsRaisedWhenTheLastMemberSupportsTheNewFormat() throws Exception {
        FormerRelease.unpack("3-nodes.zip", directory);
        try (FormerRelease cluster = new FormerRelease(directory, 3, Map.of(MAX_FORMAT, "" + FORMER))) {
            cluster.check();
            Map<String, String> upgraded = Map.of(MAX_FORMAT, "" + StoreFormat.NEWEST);
            cluster.restart(0, upgraded);
            cluster.restart(1, upgraded);
            cluster.check();
            assertThat(formats(cluster)).containsExactly(FORMER, FORMER, FORMER);

            cluster.restart(2, upgraded);
            awaitNewestFormat(cluster, 3);
            enableVersioning(cluster);
            cluster.check();
            cluster.moveDirectory();
        }
    }

    /** Node 0 imitates a build of format 14, which neither its leader nor a client may use. */
    @Test
    void groupServesOnlyWhenNoMemberThatAnswersIsOlderThanTheLastRelease() throws Exception {
        FormerRelease.unpack("3-nodes.zip", directory);
        try (FormerRelease cluster = new FormerRelease(directory, 3, Map.of(), FormerRelease.FIRST_PORT, 0, 1, 2)) {
            NodeConfig present = cluster.config(0);
            cluster.start(0, withMaxFormat(present, 14));
            cluster.start(1, cluster.config(1));
            MoorageClient client = cluster.client();
            GroupId group = await().atMost(PATIENCE)
                    .until(
                            () -> new ClusterSnapshot(client.admin().describe(PATIENCE)).ledGroups(),
                            led -> !led.isEmpty())
                    .getFirst()
                    .id();
            for (NodeReport leader : client.admin().describe(PATIENCE).subList(0, 2)) {
                await().atMost(PATIENCE).ignoreExceptions().untilAsserted(() -> {
                    client.admin().transferLeadership(group, leader.info().map(NodeInfo::getId), PATIENCE);
                    assertThatThrownBy(() ->
                                    client.volumes(group, CallOptions.DEFAULT.withDeadline(Duration.ofMillis(500))))
                            .isInstanceOfSatisfying(MoorageException.class, e -> {
                                assertThat(e.code()).isEqualTo(ErrorCode.ERROR_CODE_UNAVAILABLE);
                                assertThat(e.getMessage().contains("the group is being upgraded"))
                                        .as("the leader refuses, unless it is the older node")
                                        .isEqualTo(!leader.isBeforeLastRelease());
                            })
                            .hasMessageContainingAll("node-0", "runs an older version; finish the upgrade");
                });
            }
            assertThat(formats(cluster)).hasSize(2).allMatch(format -> format < StoreFormat.LAST_RELEASED);

            cluster.stop(0);
            cluster.start(2, cluster.config(2));
            cluster.check();
            assertThat(formats(cluster)).as("the way back stays open").doesNotContain(StoreFormat.NEWEST);

            cluster.start(0, present);
            awaitNewestFormat(cluster, 3);
            cluster.check();
        }
    }

    @Test
    void maxFormatBelowTheLastReleaseIsRefused() {
        assertThatThrownBy(() -> new FormerRelease(directory, 1, Map.of(MAX_FORMAT, "18")))
                .hasMessageContainingAll("storage.max-format", "18", "remove the setting", MAX_FORMAT + "=19");
    }

    @Test
    void coldStoreOfFormat17IsFoundUnderAnotherUrlAndGetsItsIdentity() throws Exception {
        FormerRelease.unpack(FormerColdStore.RESOURCE, directory);
        try (FormerRelease cluster = new FormerRelease(directory, 1, Map.of())) {
            FormerColdStore.check(cluster.client(), directory);
        }
    }

    @Test
    void volumesThatShareDataSinceFormat9MigrateWithTheirOwnCopy() throws Exception {
        FormerRelease.unpack(FormerClones.RESOURCE, directory);
        try (FormerRelease cluster = new FormerRelease(directory, 1, Map.of())) {
            FormerClones clones = new FormerClones(cluster);
            clones.check();
            awaitNewestFormat(cluster, 1);
            clones.offloadSome();

            clones.migrate("orphan");
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(clones.volumes()).noneMatch(Volume::hasTombstone));
            clones.check();

            clones.migrate("source");
            assertThat(clones.volume("clone").getUsage().getExtents()).isEqualTo(3);
            assertThat(clones.volume("grandchild").getUsage().getExtents())
                    .as("it borrows the copies of the clone")
                    .isZero();
            clones.check();

            clones.migrate("grandchild");
            assertThat(clones.volumes()).noneMatch(RelocationRules::sharesData);
            clones.check();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {11, 15, 17, 18, 19})
    void treeIsRaisedAndRestored(int format) throws Exception {
        FormerRelease.unpack(FormerTree.resource(format), directory);
        try (FormerRelease cluster = new FormerRelease(directory, 1, Map.of())) {
            awaitNewestFormat(cluster, 1);
            new FormerTree(cluster).checkAndRestore();
        }
    }

    @Test
    void treeOfFormat12GetsHardLinksWhenItIsRaised() throws Exception {
        FormerRelease.unpack(FormerTree.resource(12), directory);
        try (FormerRelease cluster = new FormerRelease(directory, 1, Map.of())) {
            FormerTree tree = new FormerTree(cluster);
            tree.checkAndRestore();
            tree.linkRestoreAndClone();
        }
    }

    @Test
    void treeOfFormat14GetsItsRulesWhenItIsRaised() throws Exception {
        FormerRelease.unpack(FormerTree.resource(14), directory);
        try (FormerRelease cluster = new FormerRelease(directory, 1, Map.of())) {
            FormerTree tree = new FormerTree(cluster);
            tree.checkAndRestore();
            tree.linkRestoreAndClone();
            tree.retainByDefault();
            assertThat(tree.locksNewVersions()).isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 14, 19})
    void killedNodesReplayTheirLogs(int format) throws Exception {
        FormerRelease.unpack("format-" + format + "-killed.zip", directory);
        try (FormerRelease cluster = new FormerRelease(directory, 3, Map.of())) {
            checkKilled(cluster, 3);
        }
        checkEqualStates(0, 1, 2);
    }

    /** The absent node was the leader. In formats 14 and 19, only one of the other two has the last writes. */
    @ParameterizedTest
    @ValueSource(ints = {2, 14, 19})
    void killedNodesReplayTheirLogsWithoutTheThird(int format) throws Exception {
        FormerRelease.unpack("format-" + format + "-killed.zip", directory);
        long acknowledged = Long.parseLong(Files.readString(directory.resolve(KilledNodes.LAST_VERSION)));
        assertThat(Stream.of(0, 1, 2).map(node -> flushed(node).version()))
                .as("the flushed states lack acknowledged writes, and end at different indexes")
                .allMatch(version -> version < acknowledged)
                .doesNotHaveDuplicates();
        try (FormerRelease cluster = new FormerRelease(directory, 3, Map.of(), FormerRelease.FIRST_PORT, 0)) {
            checkKilled(cluster, 2);
        }
        checkEqualStates(1, 2);
    }

    /** Checks every acknowledged file, makes a new write, and waits until all replicas have it and all extents. */
    private void checkKilled(FormerRelease cluster, int running) throws IOException {
        MoorageClient client = cluster.client();
        assertThat(KilledNodes.describe(client)).isEqualTo(Files.readAllLines(directory.resolve(KilledNodes.CONTENTS)));
        int format = running == 3 ? StoreFormat.NEWEST : StoreFormat.LAST_RELEASED;
        TestControlPlane.createVolume(client, KilledNodes.GROUP, "new", Consistency.CONSISTENCY_STRONG);
        await().atMost(PATIENCE).untilAsserted(() -> {
            List<ReplicaInfo> replicas = replicas(cluster);
            assertThat(replicas).hasSize(running).allSatisfy(replica -> {
                assertThat(replica.getState()).as(replica.getReason()).isEqualTo(ReplicaState.REPLICA_STATE_READY);
                assertThat(replica.getMissingExtents()).isZero();
                assertThat(replica.getStoreFormat()).isEqualTo(format);
                assertThat(replica.getAppliedIndex())
                        .isEqualTo(replicas.getFirst().getAppliedIndex());
            });
        });
    }

    private void checkEqualStates(int... nodes) {
        assertThat(IntStream.of(nodes).mapToLong(node -> flushed(node).hash()).distinct())
                .hasSize(1);
    }

    /** Returns the position of the state on the disk of a node that does not run. */
    private Versions.Position flushed(int node) {
        Path state = directory.resolve("node-" + node + "/groups/" + KilledNodes.GROUP + "/state");
        try (RocksResources memory = new RocksResources(4 << 20, 4 << 20);
                GroupStore store = new GroupStore(RocksKeyValueStore.open(state, memory))) {
            return store.position();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns a configuration that no setting permits. */
    private static NodeConfig withMaxFormat(NodeConfig config, int format) {
        NodeConfig.Storage storage = config.storage();
        return new NodeConfig(
                config.node(),
                new NodeConfig.Storage(storage.directory(), storage.reserveBytes(), format, false),
                config.network(),
                config.tls(),
                config.raft(),
                config.memory(),
                config.extents(),
                config.scrub());
    }

    private static void enableVersioning(FormerRelease cluster) {
        VolumeRef volume = TestControlPlane.reference(
                TestControlPlane.findVolume(cluster.client(), "v").orElseThrow());
        TestControlPlane.setVersioning(cluster.client(), volume, VersioningState.VERSIONING_STATE_ENABLED);
    }

    private static void awaitNewestFormat(FormerRelease cluster, int nodes) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(formats(cluster)).hasSize(nodes).containsOnly(StoreFormat.NEWEST));
    }

    private static List<Integer> formats(FormerRelease cluster) {
        return replicas(cluster).stream().map(ReplicaInfo::getStoreFormat).toList();
    }

    private static List<ReplicaInfo> replicas(FormerRelease cluster) {
        return cluster.client().admin().describe(Duration.ofSeconds(10)).stream()
                .flatMap(node -> node.replicas().stream())
                .toList();
    }
}
