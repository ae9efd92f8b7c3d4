package io.moorage.mount.csi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.ConditionBuilder;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.moorage.crds.CommonTypes.DeletionPolicy;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.NodeStatusBuilder;
import io.moorage.crds.Snapshot;
import io.moorage.crds.SnapshotStatusBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.crds.StorageSpecBuilder;
import io.moorage.crds.StorageUser;
import io.moorage.crds.StorageUserStatusBuilder;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpec;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.crds.VolumeStatusBuilder;
import io.moorage.mount.csi.v1.CapacityRange;
import io.moorage.mount.csi.v1.ControllerExpandVolumeRequest;
import io.moorage.mount.csi.v1.ControllerGrpc;
import io.moorage.mount.csi.v1.CreateSnapshotRequest;
import io.moorage.mount.csi.v1.CreateSnapshotResponse;
import io.moorage.mount.csi.v1.CreateVolumeRequest;
import io.moorage.mount.csi.v1.DeleteSnapshotRequest;
import io.moorage.mount.csi.v1.DeleteVolumeRequest;
import io.moorage.mount.csi.v1.VolumeCapability;
import io.moorage.mount.csi.v1.VolumeCapability.AccessMode;
import io.moorage.testkit.MockKubernetes;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Calls the controller over its socket. The test plays the operator, so a call fails until the test has written a status. */
class ControllerServiceTest {
    static final VolumeCapability READ_WRITE_MANY = VolumeCapability.newBuilder()
            .setMount(VolumeCapability.MountVolume.getDefaultInstance())
            .setAccessMode(AccessMode.newBuilder().setMode(AccessMode.Mode.MULTI_NODE_MULTI_WRITER))
            .build();

    private static final long GIB = 1L << 30;
    private static final List<Condition> READY = ready("True", "Serving");

    private static MockKubernetes server;
    private static KubernetesClient kubernetes;
    private static CsiServer csi;
    private static EventLoopGroup loop;
    private static ManagedChannel channel;
    private static ControllerGrpc.ControllerBlockingStub controller;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        server = new MockKubernetes();
        kubernetes = server.client();
        for (String name : List.of("main", "other")) {
            StorageCluster cluster = named(new StorageCluster(), name);
            cluster.setSpec(StorageClusterSpecBuilder.builder().nodes(3).build());
            kubernetes.resource(cluster).create();
        }
        Path socket = directory.resolve("s");
        csi = new CsiServer(
                socket,
                new ControllerService(new DriverResources(kubernetes, "csi.moorage.io", Duration.ofMillis(30))));
        loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        channel = NettyChannelBuilder.forAddress(
                        UnixDomainSocketAddress.of(socket), InsecureChannelCredentials.create())
                .channelType(NioDomainSocketChannel.class, UnixDomainSocketAddress.class)
                .withOption(ChannelOption.SO_KEEPALIVE, null)
                .eventLoopGroup(loop)
                .overrideAuthority("localhost")
                .build();
        controller = ControllerGrpc.newBlockingStub(channel);
    }

    @AfterAll
    static void stop() throws IOException {
        channel.shutdownNow();
        csi.close();
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        kubernetes.close();
        server.close();
    }

    @Test
    void claimBecomesMountableVolumeWithUserOfItsOwn() {
        var request = request("pvc-new")
                .putParameters("volumeSpec", "compression: Zstd")
                .putParameters("csi.storage.k8s.io/pvc/name", "uploads")
                .putParameters("csi.storage.k8s.io/pvc/namespace", "shop")
                .build();
        assertFails(() -> controller.createVolume(request), "UNAVAILABLE", "check that the operator runs");
        setStatus("pvc-new", status -> status.conditions(ready("False", "WaitingForGroup")));
        assertFails(
                () -> controller.createVolume(request),
                "UNAVAILABLE",
                "Volume storage/pvc-new is not ready yet: WaitingForGroup");
        setStatus("pvc-new", status -> {});
        assertFails(
                () -> controller.createVolume(request), "UNAVAILABLE", "StorageUser storage/pvc-new is not ready yet");
        makeUserReady("pvc-new");

        var created = controller.createVolume(request).getVolume();

        assertThat(created.getVolumeId()).isEqualTo("storage/pvc-new");
        assertThat(created.getCapacityBytes()).isEqualTo(GIB);
        Volume volume = at(Volume.class, "pvc-new").get();
        assertThat(volume.getSpec())
                .isEqualTo(VolumeSpecBuilder.builder()
                        .clusterRef(new Reference("main"))
                        .size(new Quantity("1Gi"))
                        .mountable(true)
                        .compression(VolumeSpec.Compression.ZSTD)
                        .deletionPolicy(DeletionPolicy.DELETE)
                        .build());
        assertThat(volume.getMetadata().getAnnotations()).containsEntry("moorage.io/claim", "shop/uploads");
        StorageUser user = at(StorageUser.class, "pvc-new").get();
        assertThat(user.getSpec().grants())
                .containsExactly(new StorageUser.Grant("pvc-new", null, StorageUser.Access.READ_WRITE));
        assertThat(user.getSpec().clusterRole()).isNull();
        assertThat(user.hasOwnerReferenceFor(volume)).isTrue();
        assertFails(
                () -> controller.createVolume(
                        request("pvc-new").setCapacityRange(bytes(2 * GIB)).build()),
                "ALREADY_EXISTS",
                "size");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "replicas         | 3                    | unknown parameter 'replicas'; the known ones are cluster,",
                "cluster          | ''                   | cluster of the StorageClass is missing",
                "clusterNamespace | a/b                  | clusterNamespace of the StorageClass is 'a/b'",
                "cluster          | gone                 | StorageCluster storage/gone does not exist",
                "exclusive        | True                 | exclusive of the StorageClass is 'True'; write",
                "exclusive        | ''                   | exclusive of the StorageClass is ''",
                "exclusive        | true                 | accessModes has ReadWriteMany",
                "erasureCoding    | 4+3                  | erasureCoding of the StorageClass is '4+3'; it must be auto",
                "erasureCoding    | 8 + 2                | 8+2 needs 10 storage nodes",
                "volumeSpec       | erasureCoding: 8+2   | 8+2 needs 10 storage nodes",
                "volumeSpec       | replica: 3           | field 'replica' is not known",
                "volumeSpec       | replicas: 2.5        | replicas",
                "volumeSpec       | compression: zip     | compression",
                "volumeSpec       | {                    | is not YAML",
                "volumeSpec       | [1]                  | volumeSpec",
                "volumeSpec       | versioning: Enabled  | field versioning, which a class cannot set",
                "volumeSpec       | cloneFrom: {volume: photos} | field cloneFrom, which a class cannot set"
            })
    void refusesBadParameterAndCreatesNothing(String key, String value, String message) {
        assertFails(
                () -> controller.createVolume(
                        request("pvc-bad").putParameters(key, value).build()),
                "INVALID_ARGUMENT",
                message);
        assertThat(at(Volume.class, "pvc-bad").get()).isNull();
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void onlyAnExclusiveClassPassesItsParameterToTheMachines(boolean isExclusive) {
        var request = request("pvc-exclusive-" + isExclusive).putParameters("exclusive", "" + isExclusive);
        request.getVolumeCapabilitiesBuilder(0).getAccessModeBuilder().setMode(AccessMode.Mode.SINGLE_NODE_WRITER);
        provision(request);
        assertThat(controller.createVolume(request.build()).getVolume().getVolumeContextMap())
                .isEqualTo(isExclusive ? Map.of("exclusive", "true") : Map.of());
    }

    @Test
    void leavesOtherVolumesAlone() {
        Volume photos = named(new Volume(), "photos");
        photos.setSpec(
                VolumeSpecBuilder.builder().clusterRef(new Reference("main")).build());
        kubernetes.resource(photos).create();
        int writes = server.writes();

        assertFails(() -> controller.createVolume(request("photos").build()), "ALREADY_EXISTS", "has not created it");
        for (String id : List.of("storage/photos", "photos", "photos:2026")) {
            delete(id);
            assertFails(() -> expand(id, 2 * GIB), "NOT_FOUND", id);
            assertFails(() -> snapshot("snapshot-photos", id), "NOT_FOUND", id);
            assertFails(() -> controller.createVolume(cloneOf(id, "pvc-copy").build()), "NOT_FOUND", id);
        }

        assertThat(server.writes()).isEqualTo(writes);
        assertThat(at(Volume.class, "photos").get()).isNotNull();
    }

    @Test
    void expansionEndsWhenClusterGrantsTheSizeAndNeverShrinks() {
        String id = provision(request("pvc-grows"));
        assertFails(() -> expand(id, 2 * GIB + 1), "UNAVAILABLE", "not ready yet");
        setStatus("pvc-grows", status -> status.sizeBytes(GIB));
        assertFails(() -> expand(id, 2 * GIB + 1), "UNAVAILABLE", "grants only 1Gi");
        setStatus("pvc-grows", status -> status.sizeBytes(2 * GIB + 1));
        assertThat(expand(id, 2 * GIB + 1)).isEqualTo(2 * GIB + 1);
        assertThat(expand(id, GIB)).isEqualTo(2 * GIB + 1);
    }

    @Test
    void sizeThatTheClusterRefusesIsFinalAndLeavesNothingBehind() {
        StorageCluster small = named(new StorageCluster(), "small");
        small.setSpec(StorageClusterSpecBuilder.builder()
                .nodes(3)
                .storage(StorageSpecBuilder.builder().overcommitPercent(100).build())
                .build());
        kubernetes.resource(small).create();
        at(StorageCluster.class, "small").editStatus(cluster -> {
            cluster.setStatus(StorageClusterStatusBuilder.builder()
                    .nodes(List.of(NodeStatusBuilder.builder()
                            .name("n")
                            .state("Ready")
                            .capacityBytes(10 * GIB)
                            .build()))
                    .build());
            return cluster;
        });
        var typo = request("pvc-typo").putParameters("cluster", "small");
        int writes = server.writes();
        assertFails(
                () -> controller.createVolume(
                        typo.clone().setCapacityRange(bytes(11 * GIB)).build()),
                "OUT_OF_RANGE",
                "more than the 10Gi");
        assertThat(server.writes()).isEqualTo(writes);

        // The resizer repeats a size until an error is final. Only then does it take the claim's lowered request.
        String id = provision(typo);
        assertFails(() -> expand(id, 1024 * GIB), "OUT_OF_RANGE", "overcommitPercent");
        assertThat(at(Volume.class, "pvc-typo").get().getSpec().size()).isEqualTo(new Quantity("1Gi"));
        assertFails(() -> expand(id, 8 * GIB), "UNAVAILABLE", "not ready yet");
        var second = request("pvc-second").putParameters("cluster", "small");
        assertFails(
                () -> controller.createVolume(
                        second.clone().setCapacityRange(bytes(3 * GIB)).build()),
                "OUT_OF_RANGE",
                "more than the 2Gi");
        setStatus("pvc-typo", status -> status.sizeBytes(8 * GIB));
        assertThat(expand(id, 8 * GIB)).isEqualTo(8 * GIB);

        // Another volume takes the space before the operator sees this one.
        assertFails(() -> controller.createVolume(second.build()), "UNAVAILABLE", "not ready yet");
        setStatus("pvc-second", status -> status.conditions(ready("False", "Overcommitted")));
        assertFails(() -> controller.createVolume(second.build()), "OUT_OF_RANGE", "");
        assertThat(at(Volume.class, "pvc-second").get()).isNull();
    }

    @Test
    void volumeWhoseUserCannotBeCreatedIsNotLeftBehind() {
        kubernetes.resource(named(new StorageUser(), "pvc-taken")).create();
        assertFails(() -> controller.createVolume(request("pvc-taken").build()), "ALREADY_EXISTS", "StorageUser");
        assertThat(at(Volume.class, "pvc-taken").get()).isNull();
    }

    @Test
    void snapshotBecomesClaimAndKeepsItsVolume() {
        String id = provision(request("pvc-source"));
        assertFails(() -> snapshot("snapshot-1", id), "UNAVAILABLE", "Snapshot storage/snapshot-1 is not ready yet");
        at(Snapshot.class, "snapshot-1").editStatus(snapshot -> {
            snapshot.setStatus(SnapshotStatusBuilder.builder()
                    .conditions(READY)
                    .restoreSize(new Quantity("42"))
                    .creationTime("1970-01-01T00:01:00.500Z")
                    .build());
            return snapshot;
        });
        var taken = snapshot("snapshot-1", id).getSnapshot();
        assertThat(List.of(taken.getSizeBytes(), taken.getCreationTime().getSeconds()))
                .containsExactly(42L, 60L);

        var restored = request("pvc-restored");
        restored.getVolumeContentSourceBuilder().getSnapshotBuilder().setSnapshotId(taken.getSnapshotId());
        String restoredId = provision(restored);
        assertThat(at(Volume.class, "pvc-restored").get().getSpec().cloneFrom())
                .isEqualTo(new VolumeSpec.CloneSource("pvc-source", "snapshot-1", null));
        assertFails(() -> snapshot("snapshot-1", restoredId), "ALREADY_EXISTS", "another volume");

        assertFails(() -> delete(id), "FAILED_PRECONDITION", "snapshot-1");
        controller.deleteSnapshot(DeleteSnapshotRequest.newBuilder()
                .setSnapshotId(taken.getSnapshotId())
                .build());
        delete(id);
        delete(id);
        assertThat(at(Volume.class, "pvc-source").get()).isNull();
    }

    @Test
    void cloneStaysInClusterAndGroupOfItsSourceAndHasItsKey() {
        String settings = "{isolation: Dedicated, encryption: {keySecretRef: {name: key}}}";
        String id = provision(request("pvc-secret").putParameters("volumeSpec", settings));
        setStatus("pvc-secret", status -> status.keyGeneration(1));
        assertFails(
                () -> controller.createVolume(cloneOf(id, "pvc-clone")
                        .putParameters("cluster", "other")
                        .build()),
                "INVALID_ARGUMENT",
                "the source is in StorageCluster storage/main");
        assertFails(
                () -> controller.createVolume(cloneOf(id, "pvc-clone")
                        .putParameters("volumeSpec", "replicas: 5")
                        .build()),
                "INVALID_ARGUMENT",
                "the source has 3");

        provision(cloneOf(id, "pvc-clone").putParameters("volumeSpec", settings));

        VolumeSpec clone = at(Volume.class, "pvc-clone").get().getSpec();
        assertThat(clone.cloneFrom()).isEqualTo(new VolumeSpec.CloneSource("pvc-secret", null, null));
        assertThat(clone.isolation()).isEqualTo(VolumeSpec.Isolation.SHARED);
        assertThat(clone.encryption()).isNull();
        assertFails(() -> controller.createVolume(request("pvc-clone").build()), "ALREADY_EXISTS", "source");
    }

    private static CreateVolumeRequest.Builder request(String name) {
        return CreateVolumeRequest.newBuilder()
                .setName(name)
                .setCapacityRange(bytes(GIB))
                .addVolumeCapabilities(READ_WRITE_MANY)
                .putAllParameters(Map.of("cluster", "main", "clusterNamespace", "storage"));
    }

    private static CreateVolumeRequest.Builder cloneOf(String id, String name) {
        var request = request(name);
        request.getVolumeContentSourceBuilder().getVolumeBuilder().setVolumeId(id);
        return request;
    }

    private static CapacityRange bytes(long required) {
        return CapacityRange.newBuilder().setRequiredBytes(required).build();
    }

    private static String provision(CreateVolumeRequest.Builder request) {
        assertFails(() -> controller.createVolume(request.build()), "UNAVAILABLE", "not ready yet");
        setStatus(request.getName(), status -> {});
        makeUserReady(request.getName());
        return controller.createVolume(request.build()).getVolume().getVolumeId();
    }

    private static long expand(String id, long size) {
        return controller
                .controllerExpandVolume(ControllerExpandVolumeRequest.newBuilder()
                        .setVolumeId(id)
                        .setCapacityRange(bytes(size))
                        .build())
                .getCapacityBytes();
    }

    private static CreateSnapshotResponse snapshot(String name, String id) {
        return controller.createSnapshot(CreateSnapshotRequest.newBuilder()
                .setName(name)
                .setSourceVolumeId(id)
                .build());
    }

    private static void delete(String id) {
        controller.deleteVolume(DeleteVolumeRequest.newBuilder().setVolumeId(id).build());
    }

    private static void setStatus(String name, Consumer<VolumeStatusBuilder> change) {
        at(Volume.class, name).editStatus(volume -> {
            VolumeStatusBuilder status = VolumeStatusBuilder.builder()
                    .observedGeneration(volume.getMetadata().getGeneration())
                    .conditions(READY);
            change.accept(status);
            volume.setStatus(status.build());
            return volume;
        });
    }

    private static void makeUserReady(String name) {
        at(StorageUser.class, name).editStatus(user -> {
            user.setStatus(StorageUserStatusBuilder.builder().conditions(READY).build());
            return user;
        });
    }

    private static List<Condition> ready(String status, String reason) {
        return List.of(new ConditionBuilder()
                .withType("Ready")
                .withStatus(status)
                .withReason(reason)
                .withMessage("")
                .build());
    }

    private static <R extends HasMetadata> R named(R resource, String name) {
        resource.setMetadata(
                new ObjectMetaBuilder().withNamespace("storage").withName(name).build());
        return resource;
    }

    private static <R extends HasMetadata> Resource<R> at(Class<R> type, String name) {
        return kubernetes.resources(type).inNamespace("storage").withName(name);
    }

    private static void assertFails(ThrowingCallable call, String code, String message) {
        assertThatThrownBy(call).hasMessageStartingWith(code + ":").hasMessageContaining(message);
    }
}
