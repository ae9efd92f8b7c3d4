package io.moorage.operator.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Quantity;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.volume.VolumeHistory.NamedSnapshot;
import io.moorage.client.volume.VolumeStore;
import io.moorage.crds.AddedDenials;
import io.moorage.crds.BucketAccessTypes.BucketAcls;
import io.moorage.crds.CommonTypes.DeletionPolicy;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.FormerUsers;
import io.moorage.crds.Moorage;
import io.moorage.crds.S3SettingsBuilder;
import io.moorage.crds.Snapshot;
import io.moorage.crds.Snapshot.SnapshotSpec;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.crds.StorageClusterStatus.GroupStatus;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.crds.VolumeSpec.CloneSource;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.operator.common.ClusterClients;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.testing.TestKubernetes;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Consistency;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.TestControlPlane;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the volume and snapshot reconcilers against real storage nodes. */
class VolumesOnStorageNodesTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    /** Enough to see that volumes share their queries. To measure the time, set -Dmoorage.many.volumes=500. */
    private static final int MANY = Integer.getInteger("moorage.many.volumes", 100);

    @TempDir
    Path directory;

    private final TestKubernetes kubernetes = new TestKubernetes();
    private final ClusterClients clusters = new ClusterClients(kubernetes.memories(), cluster -> null);
    private InProcessCluster nodes;
    private VolumeCatalogs catalogs;
    private volatile Duration ahead = Duration.ZERO;

    @BeforeEach
    void start() throws Exception {
        nodes = InProcessCluster.withoutGroups(directory, "c-node-", 3);
        TestControlPlane.createGroups(nodes.client());
        catalogs = new VolumeCatalogs(
                kubernetes.memories(),
                cluster -> new GrpcVolumeOperations(clusters.get(cluster, kubernetes.client())),
                InstantSource.system());
        GroupStatus[] groups = nodes.client().admin().describe(Duration.ofSeconds(2)).stream()
                .map(NodeReport::replicas)
                .flatMap(List::stream)
                .map(replica -> GroupId.of(replica.getGroupId()))
                .distinct()
                .map(id -> TestKubernetes.group(id, 3))
                .toArray(GroupStatus[]::new);
        clusters.get(kubernetes.cluster("c", 3, groups), nodes.serviceAddresses());
        EventRecorder events = new EventRecorder(kubernetes.client(), InstantSource.system());
        kubernetes.run(
                new VolumeReconciler(
                        catalogs, kubernetes.noRestores(), kubernetes.noSites(), events, InstantSource.system()),
                new SnapshotReconciler(catalogs, events, () -> Instant.now().plus(ahead)));
    }

    @AfterEach
    void stop() {
        kubernetes.close();
        catalogs.close();
        nodes.close();
    }

    @Test
    void createsResizesSnapshotsAndDeletesVolume() throws Exception {
        create("v", spec -> spec.size(new Quantity("1Mi")));
        awaitReady("v");
        long id = get("v").getStatus().volumeId();
        put("v", "a", 700_000);
        assertThatThrownBy(() -> put("v", "b", 700_000)).isInstanceOf(MoorageException.class);

        edit("v", spec -> spec.size(new Quantity("2Mi")));
        await().atMost(PATIENCE).until(() -> kubernetes.events("v").contains("Updated"));
        put("v", "b", 700_000);

        Snapshot snapshot = new Snapshot();
        snapshot.setMetadata(new ObjectMetaBuilder().withName("s").build());
        snapshot.setSpec(new SnapshotSpec(new Reference("v"), null, null));
        kubernetes.create(snapshot);
        await().atMost(PATIENCE).until(() -> {
            Snapshot made = kubernetes.get(Snapshot.class, "s");
            return made.getStatus() != null
                    && Boolean.TRUE.equals(made.getStatus().readyToUse());
        });
        var kept = kubernetes.get(Snapshot.class, "s").getStatus();
        assertThat(kept.entries()).isEqualTo(2);
        assertThat(kept.restoreSize().toString()).isEqualTo("1400000");

        // A volume with data is retained, and a new Volume adopts it.
        delete("v");
        create("v", spec -> spec.size(new Quantity("2Mi")).deletionPolicy(DeletionPolicy.DELETE));
        awaitReady("v");
        assertThat(get("v").getStatus().volumeId()).isEqualTo(id);
        assertThat(get("v").getStatus().entries()).isEqualTo(2);
        assertThat(get("v").getStatus().logicalBytes()).isEqualTo(1_400_000);

        // Deleting the resources never waits; the data is deleted when a majority is back.
        VolumeRef ref = ref("v");
        nodes.stop(0);
        nodes.stop(1);
        delete("v");
        kubernetes.delete(Snapshot.class, "s");
        nodes.start(0);
        await().atMost(Duration.ofSeconds(60)).ignoreExceptions().until(() -> {
            deleteData();
            return nodes.client().volumes(ref.group(), CallOptions.DEFAULT).stream()
                    .noneMatch(volume -> volume.getSpec().getName().equals("v"));
        });
        nodes.start(1);
    }

    @Test
    void snapshotOfTheClusterPinsEachVolumeOnceAndExpires() throws Exception {
        for (String name : List.of("a", "b")) {
            create(name, spec -> {});
            awaitReady(name);
            put(name, "before", 100);
        }
        create("elsewhere", spec -> spec.clusterRef(new Reference("other")));
        create("without-group", spec -> spec.replicas(5));
        Snapshot snapshot = new Snapshot();
        snapshot.setMetadata(new ObjectMetaBuilder().withName("all").build());
        snapshot.setSpec(new SnapshotSpec(null, new Reference("c"), "1h"));
        kubernetes.create(snapshot);
        await().atMost(PATIENCE).until(() -> kubernetes.events("all").contains("WaitingForVolumes"));

        put("a", "after", 1);
        delete("without-group");
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(() -> kubernetes.get(Snapshot.class, "all").getStatus().readyToUse());
        assertThat(kubernetes.get(Snapshot.class, "all").getStatus().restoreSize())
                .hasToString("200");
        deleteData();
        assertThat(snapshotNames("a", "b")).containsExactly("all", "all");

        ahead = Duration.ofMinutes(2);
        kubernetes
                .client()
                .resource(kubernetes.get(Snapshot.class, "all"))
                .unlock()
                .edit(present -> {
                    present.setSpec(new SnapshotSpec(null, new Reference("c"), "1m"));
                    return present;
                });
        await().atMost(PATIENCE).until(() -> kubernetes.get(Snapshot.class, "all") == null);
        // The operator deletes the resource first, and then releases its states.
        await().atMost(PATIENCE).until(() -> snapshotNames("a", "b").isEmpty());
    }

    private List<String> snapshotNames(String... volumes) {
        return Stream.of(volumes)
                .flatMap(name -> nodes.client().store(ref(name)).history().snapshots(CallOptions.DEFAULT).stream())
                .map(NamedSnapshot::name)
                .toList();
    }

    @Test
    void cloneBeginsWhenItFitsAndIsCompletedByItsGroup() throws Exception {
        create("v", spec -> {});
        awaitReady("v");
        put("v", "a", 100_000);
        put("v", "b", 100);
        create("copy", spec -> spec.cloneFrom(new CloneSource("v", null, null)).maxEntries(1L));
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(String.valueOf(get("copy").getStatus()))
                        .contains("CloneBlocked", "raise quota.entries", "volumeId=null"));
        delete("copy");
        create("copy", spec -> spec.cloneFrom(new CloneSource("v", null, null)).maxEntries(2L));
        awaitReady("copy");
        assertThat(get("copy").getStatus().logicalBytes()).isEqualTo(100_100);
        await().atMost(PATIENCE)
                .until(() -> nodes.client().volumes(ref("copy").group(), CallOptions.DEFAULT).stream()
                        .anyMatch(volume -> !volume.hasCopying() && volume.getBorrowedExtents() == 1));
    }

    @Test
    void addedDenyOutlastsEachManifestAndEndsWithItsAnnotation() throws Exception {
        String own = "{\"Statement\":{\"Effect\":\"Allow\"}}";
        create("v", spec -> spec.policy("{\"Statement\":{\"Effect\":\"Deny\"}}"));
        awaitReady("v");
        put("v", "a", 100);
        create("copy", spec -> spec.cloneFrom(new CloneSource("v", null, null)).policy(own));
        awaitReady("copy");
        delete("v");
        catalogs.invalidate(kubernetes.get(StorageCluster.class, "c"));
        create("v", spec -> spec.policy(own));
        awaitReady("v");
        for (String name : List.of("copy", "v")) {
            edit(name, spec -> spec.policy(own));
            assertThat(FormerUsers.spec(get(name)).policy()).as(name).contains("Allow", "Deny");
            edit(name, spec -> spec.policy(own.replace("}}", ",\"Sid\":\"edited\"}}")));
            assertThat(FormerUsers.spec(get(name)).policy()).as(name).contains("edited", "Deny");
            Volume ended = get(name);
            ended.getMetadata().getAnnotations().remove(AddedDenials.ANNOTATION);
            assertThat(FormerUsers.spec(ended).policy()).as(name).doesNotContain("Deny");
        }
    }

    @Test
    void bucketThatIsRestoredWithKubernetesKeepsTheAclsOfItsObjects() throws Exception {
        Volume bucket = new Volume();
        bucket.setMetadata(new ObjectMetaBuilder()
                .withName("v")
                .addToAnnotations(VolumeMarks.INHERIT_SETTINGS, VolumeMarks.STORAGE_ONLY)
                .build());
        bucket.setSpec(VolumeSpecBuilder.builder()
                .clusterRef(new Reference("c"))
                .s3(S3SettingsBuilder.builder()
                        .acls(new BucketAcls(null, null, true))
                        .build())
                .build());
        kubernetes.create(bucket);
        awaitReady("v");
        put("v", "a", 100);
        Volume saved = kubernetes.backUpAndDelete(Volume.class, "v");
        catalogs.invalidate(kubernetes.get(StorageCluster.class, "c"));
        kubernetes.create(saved);
        awaitReady("v");
        assertThat(get("v").getMetadata().getAnnotations())
                .doesNotContainKeys(VolumeMarks.ACLS_SINCE, VolumeMarks.LEFT_OUT_SETTINGS)
                .containsKey("moorage.io/data-since");
    }

    @Test
    void deletedSnapshotsAreReleasedAfterAWhile() throws Exception {
        create("v", spec -> {});
        awaitReady("v");
        put("v", "a", 100);
        VolumeRef ref = ref("v");
        VolumeOperations operations = catalogs.operations(kubernetes.get(StorageCluster.class, "c"));
        operations.pin(ref.group(), ref.id(), "snapshot/s/1");
        operations.pin(ref.group(), ref.id(), "other");
        DeletedVolumes deleted = keepDeletedFor("1h");
        deleted.compare(kubernetes.get(StorageCluster.class, "c"), snapshot(), volumes(), List.of());
        assertThat(operations.volumesWithSnapshots(ref.group()).getSnapshotsList())
                .allSatisfy(pin -> assertThat(pin.getExpiresAtMs() != 0)
                        .isEqualTo(pin.getName().equals("snapshot/s/1")))
                .hasSize(2);
        // A group measures the time itself.
        operations.releaseAfter(ref.group(), ref.id(), "snapshot/s/1", Duration.ofMillis(1));
        await().atMost(PATIENCE)
                .until(() -> operations.volumesWithSnapshots(ref.group()).getSnapshotsCount() == 1);
    }

    /** Deletes what no Volume or Snapshot needs, as the StorageCluster's reconciler does. */
    private void deleteData() {
        keepDeletedFor("0s").compare(kubernetes.get(StorageCluster.class, "c"), snapshot(), volumes(), List.of());
    }

    private DeletedVolumes keepDeletedFor(String duration) {
        kubernetes.client().resource(kubernetes.get(StorageCluster.class, "c")).edit(cluster -> {
            cluster.setSpec(StorageClusterSpecBuilder.builder(cluster.getSpec())
                    .keepDeletedFor(duration)
                    .build());
            return cluster;
        });
        return new DeletedVolumes(
                kubernetes.memories(),
                catalogs,
                kubernetes.client(),
                new EventRecorder(kubernetes.client(), InstantSource.system()),
                InstantSource.system());
    }

    private ClusterSnapshot snapshot() {
        return new ClusterSnapshot(nodes.client().admin().describe(Duration.ofSeconds(2)));
    }

    private List<Volume> volumes() {
        return kubernetes
                .client()
                .resources(Volume.class)
                .inNamespace(kubernetes.namespace())
                .list()
                .getItems();
    }

    @Test
    void manyVolumesBecomeReadyQuickly() {
        long began = System.nanoTime();
        for (int i = 0; i < MANY; i++) {
            create("v" + i, spec -> {});
        }
        await().atMost(Duration.ofSeconds(90))
                .pollInterval(Duration.ofMillis(500))
                .until(() ->
                        kubernetes
                                        .client()
                                        .resources(Volume.class)
                                        .inNamespace(kubernetes.namespace())
                                        .list()
                                        .getItems()
                                        .stream()
                                        .filter(volume -> volume.getStatus() != null
                                                && TestKubernetes.show(
                                                                volume.getStatus()
                                                                        .conditions(),
                                                                Moorage.READY)
                                                        .startsWith("True"))
                                        .count()
                                == MANY);
        Duration took = Duration.ofNanos(System.nanoTime() - began);
        System.out.println(MANY + " volumes were Ready after " + took.toMillis() + " ms");
    }

    private void create(String name, Consumer<VolumeSpecBuilder> settings) {
        Volume volume = new Volume();
        volume.setMetadata(new ObjectMetaBuilder().withName(name).build());
        VolumeSpecBuilder spec = VolumeSpecBuilder.builder().clusterRef(new Reference("c"));
        settings.accept(spec);
        volume.setSpec(spec.build());
        kubernetes.create(volume);
    }

    private void edit(String name, Consumer<VolumeSpecBuilder> settings) {
        kubernetes
                .client()
                .resources(Volume.class)
                .inNamespace(kubernetes.namespace())
                .withName(name)
                .unlock()
                .edit(volume -> {
                    VolumeSpecBuilder spec = VolumeSpecBuilder.builder(volume.getSpec());
                    settings.accept(spec);
                    volume.setSpec(spec.build());
                    return volume;
                });
    }

    private Volume get(String name) {
        return kubernetes.get(Volume.class, name);
    }

    private VolumeRef ref(String name) {
        var status = get(name).getStatus();
        return new VolumeRef(name, GroupId.parse(status.group()), status.volumeId(), Consistency.CONSISTENCY_QUORUM);
    }

    private void put(String name, String key, int size) throws Exception {
        VolumeStore store = nodes.client().store(ref(name));
        store.put(PutOptions.of(key), new ByteArrayInputStream(new byte[size]), size, CallOptions.DEFAULT);
    }

    private void delete(String name) {
        kubernetes.delete(Volume.class, name);
        await().atMost(PATIENCE).until(() -> get(name) == null);
    }

    private void awaitReady(String name) {
        await().atMost(PATIENCE).untilAsserted(() -> {
            assertThat(get(name).getStatus()).isNotNull();
            assertThat(TestKubernetes.show(get(name).getStatus().conditions(), Moorage.READY))
                    .isEqualTo("True Available");
        });
    }
}
