package io.moorage.operator.volume;

import static io.moorage.operator.testing.TestKubernetes.group;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Quantity;
import io.moorage.crds.BucketTypes.DefaultEncryption;
import io.moorage.crds.BucketTypes.DefaultRetention;
import io.moorage.crds.BucketTypes.EncryptionAlgorithm;
import io.moorage.crds.BucketTypes.LockMode;
import io.moorage.crds.BucketTypes.ObjectLocking;
import io.moorage.crds.BucketTypes.Versioning;
import io.moorage.crds.CommonTypes.DeletionPolicy;
import io.moorage.crds.CommonTypes.RateLimitSpec;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.Moorage;
import io.moorage.crds.NodeStatusBuilder;
import io.moorage.crds.PolicyText;
import io.moorage.crds.RetentionBuilder;
import io.moorage.crds.S3SettingsBuilder;
import io.moorage.crds.Snapshot;
import io.moorage.crds.SnapshotScheduleBuilder;
import io.moorage.crds.SnapshotStatusBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.crds.StorageClusterStatus.GroupMember;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.crds.StorageSpecBuilder;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpec.Compression;
import io.moorage.crds.VolumeSpec.CompressionOptions;
import io.moorage.crds.VolumeSpec.Consistency;
import io.moorage.crds.VolumeSpec.Isolation;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.GroupIds;
import io.moorage.operator.common.StatusConditions;
import io.moorage.operator.testing.FakeVolumeOperations;
import io.moorage.operator.testing.TestKubernetes;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Codec;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.RetentionMode;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.VolumeSpec;
import io.moorage.testkit.LoggedDeletions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class VolumeReconcilerTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @RegisterExtension
    final LoggedDeletions deletions = new LoggedDeletions();

    private final TestKubernetes kubernetes = new TestKubernetes();
    private final FakeVolumeOperations nodes = new FakeVolumeOperations();
    private volatile Duration ahead = Duration.ZERO;
    private final InstantSource clock = () -> Instant.now().plus(ahead);
    private VolumeCatalogs catalogs;
    private GroupId group;

    @BeforeEach
    void start() {
        group = nodes.group("c-node-0", "c-node-1", "c-node-2");
        catalogs = new VolumeCatalogs(kubernetes.memories(), cluster -> nodes, clock);
        runOperator();
    }

    private void runOperator() {
        kubernetes.run(new VolumeReconciler(
                catalogs,
                kubernetes.noRestores(),
                kubernetes.noSites(),
                new EventRecorder(kubernetes.client(), clock),
                clock));
    }

    @AfterEach
    void stop() {
        kubernetes.close();
        catalogs.close();
    }

    @Test
    void waitsForClusterThenCreatesVolumeInMatchingGroup() {
        GroupId single = nodes.group("c-node-0");
        create("v", spec -> spec.size(new Quantity("1Gi")));
        awaitCondition("v", Moorage.READY, "False ClusterNotFound");
        await().atMost(PATIENCE).until(() -> kubernetes.events("v").contains("ClusterNotFound"));
        kubernetes.cluster("c", 3, group(single, 1), group(group, 3));
        awaitCondition("v", Moorage.READY, "True Available");
        var status = get("v").getStatus();
        assertThat(status.group()).isEqualTo(group.toString());
        assertThat(status.volumeId())
                .isEqualTo(nodes.named(group, "v").orElseThrow().getId());
        assertThat(status.leader()).isEqualTo("c-node-0");
        assertThat(status.readyReplicas()).isEqualTo(3);
        assertThat(status.replicas()).extracting(GroupMember::role).containsExactly("Leader", "Follower", "Follower");
        assertThat(status.endpoints().rest())
                .isEqualTo("https://c-api." + kubernetes.namespace() + ".svc:8000/storage/volumes/v/files/");
        assertThat(status.endpoints().s3()).isEqualTo("https://c-api." + kubernetes.namespace() + ".svc:9000");
        assertThat(TestKubernetes.show(status.conditions(), Moorage.DEGRADED)).isEqualTo("False AsAsked");
        assertThat(nodes.named(group, "v").orElseThrow().getSpec().getQuotaBytes())
                .isEqualTo(1L << 30);
        await().atMost(PATIENCE).until(() -> kubernetes.events("v").contains("Created"));
    }

    @Test
    void cloneShowsItsUseOnlyWhenItHasItsRecords() {
        nodes.create(
                group,
                io.moorage.protocol.v1.VolumeSpec.newBuilder().setName("v").build());
        nodes.copying(group, "v", true);
        ready("v", spec -> {});
        assertThat(get("v").getStatus().used()).isNull();
        nodes.fill(group, "v", 1, 1024);
        nodes.copying(group, "v", false);
        await().atMost(Duration.ofSeconds(15))
                .until(() -> "2Ki".equals(get("v").getStatus().used()));
        assertThat(get("v").getStatus().sharedBytes()).isEqualTo(1024);
    }

    @Test
    void makesAVolumeMountable() {
        ready("v", spec -> {});
        assertThat(nodes.named(group, "v").orElseThrow().getSpec().getMountable())
                .isFalse();
        edit("v", spec -> spec.mountable(true));
        await().atMost(PATIENCE)
                .until(() -> nodes.named(group, "v").orElseThrow().getSpec().getMountable());
    }

    @Test
    void reportsMissingReplicationFactorAndRecovers() {
        kubernetes.cluster("c", 3, group(group, 3));
        create("v", spec -> spec.replicas(5));
        awaitCondition("v", Moorage.READY, "False NoSuchGroup");
        assertThat(message("v", Moorage.READY)).contains("spec.replicas is 5", "3 nodes");
        GroupId five = nodes.group("c-node-0", "c-node-1", "c-node-2", "c-node-3", "c-node-4");
        kubernetes.groups("c", group(group, 3), group(five, 5));
        awaitCondition("v", Moorage.READY, "True Available");
        assertThat(get("v").getStatus().group()).isEqualTo(five.toString());
    }

    @Test
    void reportsFullDisksAndRecovers() {
        nodes.full("c-node-1");
        kubernetes.cluster("c", 3, group(group, 3));
        create("v", spec -> {});
        awaitCondition("v", Moorage.READY, "False NoSpace");
        nodes.free("c-node-1");
        awaitCondition("v", Moorage.READY, "True Available");
    }

    @Test
    void reportsFullDisksThatPreventElectionsAndRecovers() {
        nodes.brimful("c-node-0", "c-node-1");
        kubernetes.cluster("c", 3, group(group, 3));
        create("v", spec -> {});
        awaitCondition("v", Moorage.READY, "False NoSpace");
        assertThat(message("v", Moorage.READY)).contains("c-node-0", "c-node-1", "spec.storage.size");
        nodes.free("c-node-0", "c-node-1");
        awaitCondition("v", Moorage.READY, "True Available");
    }

    @Test
    void grantsSizesOnlyWithinTheOvercommitLimit() {
        kubernetes.cluster("c", 3, group(group, 3));
        overcommitDisksOf1Gi(200);
        List<String> names = List.of("a", "b", "c", "d");
        kubernetes.stopOperator();
        names.forEach(name -> create(name, spec -> spec.size(new Quantity("1Gi"))));
        runOperator();
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(names)
                        .map(name -> TestKubernetes.show(get(name).getStatus().conditions(), Moorage.READY))
                        .containsExactlyInAnyOrder(
                                "True Available", "True Available", "False Overcommitted", "False Overcommitted"));

        String grown = names.stream()
                .filter(name -> nodes.named(group, name).isPresent())
                .findFirst()
                .orElseThrow();
        edit(grown, spec -> spec.size(new Quantity("2Gi")).maxEntries(7L));
        awaitCondition(grown, Moorage.DEGRADED, "True Overcommitted");
        awaitCondition(grown, Moorage.READY, "True Available");
        assertThat(nodes.named(group, grown).orElseThrow().getSpec())
                .returns(1L << 30, VolumeSpec::getQuotaBytes)
                .returns(7L, VolumeSpec::getQuotaEntries);

        overcommitDisksOf1Gi(500);
        names.forEach(name -> awaitCondition(name, Moorage.DEGRADED, "False AsAsked"));
        await().atMost(PATIENCE).until(() -> get(grown).getStatus().sizeBytes() == 2L << 30);
    }

    private void overcommitDisksOf1Gi(int percent) {
        var resource = kubernetes
                .client()
                .resources(StorageCluster.class)
                .inNamespace(kubernetes.namespace())
                .withName("c");
        resource.editStatus(cluster -> {
            cluster.setStatus(StorageClusterStatusBuilder.builder(cluster.getStatus())
                    .nodes(List.of(NodeStatusBuilder.builder()
                            .name("c-node-0")
                            .capacityBytes(1L << 30)
                            .build()))
                    .build());
            return cluster;
        });
        resource.edit(cluster -> {
            cluster.setSpec(StorageClusterSpecBuilder.builder(cluster.getSpec())
                    .storage(StorageSpecBuilder.builder()
                            .overcommitPercent(percent)
                            .build())
                    .build());
            return cluster;
        });
    }

    @Test
    void spreadsVolumesOverGroups() {
        GroupId other = nodes.group("c-node-1", "c-node-2", "c-node-0");
        kubernetes.cluster("c", 3, group(group, 3), group(other, 3));
        for (int i = 0; i < 10; i++) {
            create("v" + i, spec -> {});
        }
        for (int i = 0; i < 10; i++) {
            awaitCondition("v" + i, Moorage.READY, "True Available");
        }
        long here = 0;
        for (int i = 0; i < 10; i++) {
            here += nodes.named(group, "v" + i).isPresent() ? 1 : 0;
        }
        assertThat(here).isBetween(3L, 7L);
    }

    @Test
    void settingsChangeInPlace() {
        ready("v", spec -> spec.size(new Quantity("1Gi")));
        edit(
                "v",
                spec -> spec.size(new Quantity("2Gi"))
                        .maxEntries(7L)
                        .consistency(Consistency.STRONG)
                        .versioning(Versioning.ENABLED));
        await().atMost(PATIENCE).untilAsserted(() -> {
            VolumeSpec spec = nodes.named(group, "v").orElseThrow().getSpec();
            assertThat(spec.getQuotaBytes()).isEqualTo(2L << 30);
            assertThat(spec.getQuotaEntries()).isEqualTo(7);
            assertThat(spec.getConsistency()).isEqualTo(io.moorage.protocol.v1.Consistency.CONSISTENCY_STRONG);
            assertThat(spec.getVersioning()).isEqualTo(VersioningState.VERSIONING_STATE_ENABLED);
        });
        await().atMost(PATIENCE).until(() -> kubernetes.events("v").contains("Updated"));
        assertThat(get("v").getStatus().volumeId())
                .isEqualTo(nodes.named(group, "v").orElseThrow().getId());
    }

    @Test
    void tellsStorageNodesTheFormAndKeepsTheKeyOfChunks() {
        ready(
                "v",
                spec -> spec.compression(Compression.ZSTD)
                        .compressionOptions(new CompressionOptions(7, new Quantity("1Mi"), List.of("Video/*")))
                        .deduplication(true));
        FormPolicy form = nodes.named(group, "v").orElseThrow().getSpec().getForm();
        FormPolicy.Builder expected = FormPolicy.newBuilder()
                .setMinBytes(1 << 20)
                .addExcludedMediaTypes("video/*")
                .setChunkKey(form.getChunkKey());
        assertThat(form.getChunkKey()).hasSize(32);
        assertThat(form)
                .isEqualTo(expected.clone()
                        .setCodec(Codec.CODEC_ZSTD)
                        .setLevel(7)
                        .setDeduplicate(true)
                        .build());
        edit("v", spec -> spec.compression(Compression.NONE).deduplication(false));
        await().atMost(PATIENCE)
                .until(() -> nodes.named(group, "v")
                        .orElseThrow()
                        .getSpec()
                        .getForm()
                        .equals(expected.build()));
    }

    @Test
    void tellsStorageNodesTheDefaults() {
        ready(
                "v",
                spec -> spec.versioning(Versioning.ENABLED)
                        .objectLock(new ObjectLocking(true, new DefaultRetention(LockMode.COMPLIANCE, null, 2)))
                        .s3(S3SettingsBuilder.builder()
                                .encryption(new DefaultEncryption(EncryptionAlgorithm.AES256, null, null))
                                .build()));
        VolumeSpec stored = nodes.named(group, "v").orElseThrow().getSpec();
        assertThat(stored.getDefaultRetention().getDays()).isEqualTo(730);
        assertThat(stored.getDefaultRetention().getMode()).isEqualTo(RetentionMode.RETENTION_MODE_COMPLIANCE);
        assertThat(stored.hasDefaultEncryption()).isTrue();

        edit("v", spec -> spec.objectLock(new ObjectLocking(true, null)).s3(null));
        await().atMost(PATIENCE)
                .until(() -> !nodes.named(group, "v").orElseThrow().getSpec().hasDefaultRetention());
        assertThat(nodes.named(group, "v").orElseThrow().getSpec().hasDefaultEncryption())
                .isFalse();
    }

    @Test
    void tellsStorageNodesTheHistoryWindow() {
        ready("v", spec -> spec.historyWindow("1h30m"));
        assertThat(nodes.named(group, "v").orElseThrow().getSpec().getHistoryWindowMs())
                .isEqualTo(5_400_000);
        edit("v", spec -> spec.historyWindow(null).maxEntries(7L));
        await().atMost(PATIENCE)
                .until(() -> nodes.named(group, "v").orElseThrow().getSpec().getQuotaEntries() == 7);
        assertThat(nodes.named(group, "v").orElseThrow().getSpec().getHistoryWindowMs())
                .isEqualTo(5_400_000);
        edit("v", spec -> spec.historyWindow("0s"));
        await().atMost(PATIENCE)
                .until(() -> nodes.named(group, "v").orElseThrow().getSpec().getHistoryWindowMs() == 0);
    }

    @Test
    void tellsStorageNodesHowManyReplicasTheVolumeWants() {
        ready("v", spec -> {});
        edit("v", spec -> spec.replicas(1));
        await().atMost(PATIENCE)
                .until(() -> nodes.named(group, "v").orElseThrow().getSpec().getReplicas() == 1);
        edit("v", spec -> spec.replicas(5));
        awaitCondition("v", Moorage.DEGRADED, "True TooFewNodes");
        assertThat(message("v", Moorage.DEGRADED)).contains("has 3 nodes");
        assertThat(nodes.named(group, "v").orElseThrow().getSpec().getReplicas())
                .as("more than the cluster can have")
                .isEqualTo(1);
        assertThat(TestKubernetes.show(get("v").getStatus().conditions(), Moorage.READY))
                .isEqualTo("True Available");
        edit("v", spec -> spec.replicas(3));
        awaitCondition("v", Moorage.DEGRADED, "False AsAsked");
    }

    @Test
    void countsReadyReplicasAgainstThoseThatTheGroupShouldHave() {
        ready("v", spec -> {});
        kubernetes.groups("c", group(group, 5));
        awaitCondition("v", Moorage.DEGRADED, "True ReplicasNotReady");
        assertThat(message("v", Moorage.DEGRADED)).contains("3 of 5 replicas are ready");
    }

    @Test
    void reportsUnreachableNodes() {
        ready("v", spec -> {});
        nodes.down("c-node-2");
        kubernetes.groups("c", group(group, 3), group(GroupId.random(), 3));
        awaitCondition("v", Moorage.DEGRADED, "True ReplicasNotReady");
        assertThat(message("v", Moorage.DEGRADED)).contains("2 of 3", "c-node-2 is Unreachable");
        nodes.down("c-node-0");
        kubernetes.groups("c", group(group, 3));
        awaitCondition("v", Moorage.READY, "False NoLeader");
        assertThat(get("v").getStatus().volumeId()).isNotNull();
        nodes.up("c-node-0", "c-node-2");
        awaitCondition("v", Moorage.READY, "True Available");
    }

    @Test
    void createsNothingWhileSilentGroupMayHoldVolume() {
        GroupId silent = nodes.group("c-node-3");
        nodes.create(silent, VolumeSpec.newBuilder().setName("v").build());
        nodes.down("c-node-3");
        kubernetes.cluster("c", 4, group(group, 3), group(silent, 1));
        create("v", spec -> {});
        awaitCondition("v", Moorage.READY, "False GroupUnavailable");
        assertThat(nodes.named(group, "v")).isEmpty();
        nodes.up("c-node-3");
        awaitCondition("v", Moorage.READY, "True Available");
        assertThat(get("v").getStatus().group()).isEqualTo(silent.toString());
    }

    @Test
    void doesNotRecreateLostVolume() {
        ready("v", spec -> {});
        long id = get("v").getStatus().volumeId();
        nodes.delete(group, id, true);
        catalogs.invalidate(kubernetes.get(StorageCluster.class, "c"));
        edit("v", spec -> spec.maxEntries(1L));
        awaitCondition("v", Moorage.READY, "False DataLost");
        assertThat(nodes.named(group, "v")).isEmpty();
        assertThat(get("v").getStatus().volumeId()).isEqualTo(id);
    }

    @Test
    void volumeWhoseReplicasHaveAllStoppedIsNotLost() {
        ready("v", spec -> {});
        nodes.brimful("c-node-0", "c-node-1", "c-node-2");
        catalogs.invalidate(kubernetes.get(StorageCluster.class, "c"));
        edit("v", spec -> spec.maxEntries(1L));
        awaitCondition("v", Moorage.READY, "False GroupUnavailable");
        nodes.free("c-node-0", "c-node-1", "c-node-2");
        awaitCondition("v", Moorage.READY, "True Available");
    }

    @Test
    void newVolumeAdoptsDataOfDeletedOne() {
        ready("v", spec -> {});
        long id = get("v").getStatus().volumeId();
        nodes.fill(group, "v", 3, 300);
        delete("v");
        assertThat(nodes.named(group, "v")).isPresent();
        create("v", spec -> {});
        awaitCondition("v", Moorage.READY, "True Available");
        assertThat(get("v").getStatus().volumeId()).isEqualTo(id);
        assertThat(get("v").getStatus().entries()).isEqualTo(3);
        assertThat(kubernetes.events("v")).contains("TakenUp");
    }

    @Test
    void volumeComesBackWithItsSettings() {
        ready(
                "v",
                spec -> spec.versioning(Versioning.ENABLED)
                        .objectLock(new ObjectLocking(true, new DefaultRetention(LockMode.COMPLIANCE, 3, null)))
                        .size(new Quantity("1Gi"))
                        .historyWindow("1h")
                        .consistency(Consistency.STRONG)
                        .policy(PolicyText.denyingAll("v")));
        var settings = get("v").getSpec();
        nodes.fill(group, "v", 3, 300);
        nodes.keepVersions(group, "v", 2);
        delete("v");
        create("v", spec -> {});
        awaitCondition("v", Moorage.READY, "True Available");
        assertThat(get("v").getSpec()).isEqualTo(settings);
        assertThat(TestKubernetes.show(get("v").getStatus().conditions(), Moorage.PROGRESSING))
                .startsWith("False");
        assertThat(kubernetes.events("v")).contains("SettingsInherited");
    }

    @Test
    void keptVersionsBlockNoOtherSetting() {
        ready("v", spec -> spec.versioning(Versioning.ENABLED));
        nodes.keepVersions(group, "v", 2);
        catalogs.invalidate(kubernetes.get(StorageCluster.class, "c"));
        edit("v", spec -> spec.versioning(Versioning.DISABLED).historyWindow("1h"));
        awaitCondition("v", Moorage.DEGRADED, "True VersionsKept");
        assertThat(message("v", Moorage.DEGRADED)).contains("keeps 2 versions", "Suspended");
        assertThat(nodes.named(group, "v").orElseThrow().getSpec())
                .returns(3_600_000L, VolumeSpec::getHistoryWindowMs)
                .returns(VersioningState.VERSIONING_STATE_ENABLED, VolumeSpec::getVersioning);
        edit("v", spec -> spec.versioning(Versioning.SUSPENDED));
        awaitCondition("v", Moorage.DEGRADED, "False AsAsked");
    }

    @Test
    void onlyVersioningWaitsForAnExclusiveMount() {
        ready("v", spec -> spec.mountable(true));
        nodes.setMountedExclusively("v", true);
        edit("v", spec -> spec.versioning(Versioning.ENABLED).historyWindow("1h"));
        awaitCondition("v", Moorage.PROGRESSING, "True Updating");
        assertThat(message("v", Moorage.PROGRESSING)).contains("spec.versioning waits", "pod db-0");
        assertThat(nodes.named(group, "v").orElseThrow().getSpec())
                .returns(3_600_000L, VolumeSpec::getHistoryWindowMs)
                .returns(VersioningState.VERSIONING_STATE_UNVERSIONED, VolumeSpec::getVersioning);
        nodes.setMountedExclusively("v", false);
        await().until(() -> nodes.named(group, "v").orElseThrow().getSpec().getVersioning()
                == VersioningState.VERSIONING_STATE_ENABLED);
    }

    @Test
    void deletionNeverWaits() {
        ready("v", spec -> spec.deletionPolicy(DeletionPolicy.DELETE));
        nodes.fill(group, "v", 3, 300);
        nodes.down("c-node-0", "c-node-1", "c-node-2");
        kubernetes.delete(Volume.class, "v");
        assertThat(get("v")).isNull();
    }

    @Test
    void removesFinalizersOfEarlierVersions() {
        kubernetes.stopOperator();
        kubernetes.cluster("c", 3, group(group, 3));
        for (String name : new String[] {"deleted", "present", "paused"}) {
            create(name, spec -> {});
            change(name, volume -> {
                volume.addFinalizer("moorage.io/volume");
                volume.addFinalizer("example.org/other");
                volume.getMetadata()
                        .setAnnotations(name.equals("paused") ? Map.of(Moorage.PAUSE_ANNOTATION, "true") : null);
                return volume;
            });
        }
        kubernetes.delete(Volume.class, "deleted");
        assertThat(get("deleted").isMarkedForDeletion()).isTrue();
        runOperator();
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(new String[] {"deleted", "present", "paused"})
                        .allSatisfy(
                                name -> assertThat(get(name).getFinalizers()).containsExactly("example.org/other")));
        awaitCondition("present", Moorage.READY, "True Available");
        assertThat(nodes.named(group, "deleted")).isEmpty();
    }

    @Test
    void dedicatedVolumeWaitsForItsGroup() {
        kubernetes.cluster("c", 3, group(group, 3));
        create("v", spec -> spec.isolation(Isolation.DEDICATED));
        awaitCondition("v", Moorage.READY, "False GroupNotReady");
        GroupId own = GroupIds.ofDedicated(get("v"));
        nodes.group(own, "c-node-0", "c-node-1", "c-node-2");
        awaitCondition("v", Moorage.READY, "True Available");
        assertThat(get("v").getStatus().group()).isEqualTo(own.toString());
        assertThat(GroupIds.ofDedicated(get("v"))).isEqualTo(own);
    }

    @Test
    void doesNotChangePausedVolume() {
        ready("v", spec -> {});
        annotate("v", Moorage.PAUSE_ANNOTATION, "true");
        edit("v", spec -> spec.maxEntries(7L));
        create("other", spec -> {});
        awaitCondition("other", Moorage.READY, "True Available");
        assertThat(nodes.named(group, "v").orElseThrow().getSpec().getQuotaEntries())
                .isZero();
        annotate("v", Moorage.PAUSE_ANNOTATION, "false");
        await().atMost(PATIENCE)
                .until(() -> nodes.named(group, "v").orElseThrow().getSpec().getQuotaEntries() == 7);
    }

    @Test
    void unchangedVolumesCauseNoWritesAndShareQueries() {
        assumeFalse(TestKubernetes.isReal(), "only the mock server counts writes");
        kubernetes.cluster("c", 3, group(group, 3));
        for (int i = 0; i < 20; i++) {
            create("v" + i, spec -> {});
        }
        for (int i = 0; i < 20; i++) {
            awaitCondition("v" + i, Moorage.READY, "True Available");
        }
        int writes = kubernetes.writes();
        int asked = nodes.described();
        // Reconciles all volumes without changing any. Editing the status is one write.
        kubernetes.groups("c", group(group, 3), group(GroupId.random(), 1));
        create("last", spec -> spec.clusterRef(new Reference("absent")));
        awaitCondition("last", Moorage.READY, "False ClusterNotFound");
        await().atMost(PATIENCE).until(() -> kubernetes.events("last").contains("ClusterNotFound"));
        // The cluster's status; then the last volume, its status and event.
        assertThat(kubernetes.writes() - writes).isLessThanOrEqualTo(4);
        assertThat(nodes.described() - asked).isLessThan(5);
    }

    @Test
    void createsScheduledSnapshotsThatOutliveVolume() {
        Instant now = Instant.now();
        ahead = Duration.between(now, now.truncatedTo(ChronoUnit.MINUTES).plusSeconds(57));
        ready(
                "v",
                spec -> spec.snapshots(SnapshotScheduleBuilder.builder()
                        .schedule("* * * * *")
                        .keep(RetentionBuilder.builder().last(1).build())
                        .build()));
        assertThat(get("v").getStatus().nextSnapshotTime()).isNotNull();
        // On a slow machine the first minute has passed before the volume is ready.
        await().atMost(Duration.ofSeconds(90)).until(() -> !snapshots().isEmpty());
        Snapshot made = snapshots().get(0);
        assertThat(made.getSpec().volumeRef().name()).isEqualTo("v");
        await().atMost(PATIENCE).until(() -> get("v").getStatus().lastSnapshotTime() != null);
        // As earlier versions created it.
        kubernetes.client().resource(made).unlock().edit(one -> {
            one.addOwnerReference(get("v"));
            return one;
        });
        edit("v", spec -> spec.maxEntries(7L));
        await().atMost(PATIENCE)
                .until(() -> snapshots().stream()
                        .allMatch(one -> one.getMetadata().getOwnerReferences().isEmpty()));
    }

    @Test
    void scheduleOfTheClusterAppliesUnlessTheVolumeHasItsOwn() {
        SnapshotScheduleBuilder daily = SnapshotScheduleBuilder.builder()
                .schedule("@daily")
                .keep(RetentionBuilder.builder().last(1).build());
        ready("v", spec -> {});
        for (int i = 0; i < 2; i++) {
            Snapshot former = new Snapshot();
            former.setMetadata(new ObjectMetaBuilder()
                    .withName("former-" + i)
                    .addToLabels(SnapshotPlan.SCHEDULE_LABEL, "v")
                    .addToAnnotations(
                            SnapshotPlan.DUE_ANNOTATION,
                            Instant.ofEpochSecond(i).toString())
                    .build());
            former.setSpec(new Snapshot.SnapshotSpec(new Reference("v"), null, null));
            kubernetes.create(former);
            kubernetes
                    .client()
                    .resource(kubernetes.get(Snapshot.class, "former-" + i))
                    .unlock()
                    .editStatus(present -> {
                        present.setStatus(SnapshotStatusBuilder.builder()
                                .readyToUse(true)
                                .version(1L)
                                .build());
                        return present;
                    });
        }
        kubernetes.client().resource(kubernetes.get(StorageCluster.class, "c")).edit(cluster -> {
            cluster.setSpec(StorageClusterSpecBuilder.builder(cluster.getSpec())
                    .snapshots(daily.build())
                    .build());
            return cluster;
        });
        await().atMost(PATIENCE).until(() -> get("v").getStatus().nextSnapshotTime() != null);
        ahead = Duration.ofDays(1);
        edit("v", spec -> spec.maxEntries(7L));
        await().atMost(PATIENCE).until(() -> get("v").getStatus().lastSnapshotTime() != null);
        assertThat(snapshots()).as("those of the former schedule stay").hasSize(3);
        edit("v", spec -> spec.snapshots(daily.suspend(true).build()));
        await().atMost(PATIENCE).until(() -> get("v").getStatus().nextSnapshotTime() == null);
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(deletions.lines())
                        .anyMatch(line -> line.endsWith("/former-0 of Volume v; rule: spec.snapshots.keep")));
    }

    @Test
    void reportsInvalidScheduleAndRecovers() {
        SnapshotScheduleBuilder schedule = SnapshotScheduleBuilder.builder()
                .keep(RetentionBuilder.builder().last(1).build());
        ready(
                "v",
                spec -> spec.snapshots(
                        schedule.schedule("0 0 31 2 *").timeZone("Etc/UTC").build()));
        awaitCondition("v", Moorage.DEGRADED, "True InvalidSchedule");
        assertThat(message("v", Moorage.DEGRADED)).contains("spec.snapshots", "31 2");
        edit(
                "v",
                spec -> spec.snapshots(
                        schedule.schedule("@daily").timeZone("Mars/Olympus").build()));
        await().atMost(PATIENCE).until(() -> message("v", Moorage.DEGRADED).contains("Mars/Olympus"));
        edit(
                "v",
                spec -> spec.snapshots(
                        schedule.schedule("@daily").timeZone("Europe/Berlin").build()));
        awaitCondition("v", Moorage.DEGRADED, "False AsAsked");
        assertThat(get("v").getStatus().nextSnapshotTime()).isNotNull();
    }

    private java.util.List<Snapshot> snapshots() {
        return kubernetes
                .client()
                .resources(Snapshot.class)
                .inNamespace(kubernetes.namespace())
                .list()
                .getItems();
    }

    private void ready(String name, Consumer<VolumeSpecBuilder> settings) {
        kubernetes.cluster("c", 3, group(group, 3));
        create(name, settings);
        awaitCondition(name, Moorage.READY, "True Available");
    }

    private Volume create(String name, Consumer<VolumeSpecBuilder> settings) {
        Volume volume = new Volume();
        volume.setMetadata(new ObjectMetaBuilder().withName(name).build());
        VolumeSpecBuilder spec = VolumeSpecBuilder.builder().clusterRef(new Reference("c"));
        settings.accept(spec);
        volume.setSpec(spec.build());
        return kubernetes.create(volume);
    }

    private void edit(String name, Consumer<VolumeSpecBuilder> settings) {
        change(name, volume -> {
            VolumeSpecBuilder spec = VolumeSpecBuilder.builder(volume.getSpec());
            settings.accept(spec);
            volume.setSpec(spec.build());
            return volume;
        });
    }

    private void annotate(String name, String key, String value) {
        change(name, volume -> {
            volume.getMetadata().setAnnotations(Map.of(key, value));
            return volume;
        });
    }

    private void change(String name, UnaryOperator<Volume> change) {
        kubernetes
                .client()
                .resources(Volume.class)
                .inNamespace(kubernetes.namespace())
                .withName(name)
                .unlock()
                .edit(change);
    }

    private Volume get(String name) {
        return kubernetes.get(Volume.class, name);
    }

    private void delete(String name) {
        kubernetes.delete(Volume.class, name);
        awaitGone(name);
    }

    private void awaitGone(String name) {
        await().atMost(PATIENCE).until(() -> get(name) == null);
    }

    private String message(String name, String type) {
        return TestKubernetes.condition(get(name).getStatus().conditions(), type)
                .orElseThrow()
                .getMessage();
    }

    private void awaitCondition(String name, String type, String expected) {
        await().atMost(PATIENCE).untilAsserted(() -> {
            Volume volume = get(name);
            assertThat(volume.getStatus()).isNotNull();
            assertThat(TestKubernetes.show(volume.getStatus().conditions(), type))
                    .isEqualTo(expected);
        });
    }

    /** A query that overlaps an update leaves the catalog with the settings from before it. */
    @Test
    void reportsANewSpecAsAppliedOnlyIfTheGroupHasIt() {
        kubernetes.cluster("c", 3, group(group, 3));
        create("v", spec -> spec.versioning(Versioning.ENABLED));
        awaitCondition("v", Moorage.READY, "True Available");
        var stored = nodes.named(group, "v").orElseThrow();
        nodes.update(
                group,
                stored.getId(),
                stored.getSpec().toBuilder()
                        .setVersioning(VersioningState.VERSIONING_STATE_SUSPENDED)
                        .build(),
                stored.getVersion());

        edit("v", spec -> spec.rateLimits(new RateLimitSpec(100L, null)));
        await().atMost(PATIENCE)
                .until(
                        () -> get("v"),
                        volume -> volume.getMetadata()
                                        .getGeneration()
                                        .equals(volume.getStatus().observedGeneration())
                                && !StatusConditions.isTrue(volume.getStatus().conditions(), Moorage.PROGRESSING));

        assertThat(nodes.named(group, "v").orElseThrow().getSpec().getVersioning())
                .isEqualTo(VersioningState.VERSIONING_STATE_ENABLED);
    }
}
