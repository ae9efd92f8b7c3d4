package io.moorage.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.javaoperatorsdk.operator.Operator;
import io.moorage.admin.control.ControlPlane.VolumeRequest;
import io.moorage.api.ApiServer;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.crds.BucketTypes.Versioning;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageUser;
import io.moorage.crds.StorageUser.Access;
import io.moorage.crds.StorageUser.Grant;
import io.moorage.crds.StorageUserSpecBuilder;
import io.moorage.crds.Volume;
import io.moorage.it.s3.S3Clients;
import io.moorage.it.upgrade.FormerRelease;
import io.moorage.operator.backup.VolumeRestores;
import io.moorage.operator.common.ClusterMemories;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.mover.Movers;
import io.moorage.operator.replication.VolumeSites;
import io.moorage.operator.volume.GrpcVolumeOperations;
import io.moorage.operator.volume.VolumeCatalogs;
import io.moorage.operator.volume.VolumeOperations;
import io.moorage.operator.volume.VolumeReconciler;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.DeleteVolume;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.MoveTree;
import io.moorage.protocol.v1.Precondition;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestFiles;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.BucketVersioningStatus;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.ObjectVersion;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.Tag;

/**
 * Upgrades a stored directory whose buckets are top-level directories. A real storage node, API servers and the operator's volume reconciler
 * run in this JVM.
 */
class BucketUpgradeTest {
    private static final String LARGE = "0123456789".repeat(20_000);

    /** The port and the group of the stored directory. */
    private static final int FIRST_PORT = 32_720;

    private static final GroupId GROUP = GroupId.parse("6275636b-6574-4000-8000-000000000001");

    @TempDir
    Path directory;

    private final AtomicInteger moves = new AtomicInteger();

    @Test
    void formerBucketsBecomeVolumes() throws Exception {
        FormerRelease.unpack("format-2-buckets.zip", directory);
        try (FormerRelease nodes = new FormerRelease(directory, 1, Map.of(), FIRST_PORT);
                ApiServerFixture cluster = withoutBuckets(nodes.client())) {
            cluster.plane.createVolume(
                    new VolumeRequest("objects", 0, 0, 0, Consistency.CONSISTENCY_UNSPECIFIED, Map.of(), ""));
            VolumeRef objects = cluster.plane.resolve("objects").orElseThrow();
            VolumeStore files = cluster.client.store(objects);
            String upload = Files.readString(directory.resolve("upload-id.txt"));
            cluster.admin.resource(user()).create();

            cluster.operator.close();
            renameInSystemVolume(nodes.client(), "hidden/", "s3/buckets/");
            VolumeOperations unreliable = interrupted(new GrpcVolumeOperations(cluster.client), files);
            VolumeCatalogs catalogs =
                    new VolumeCatalogs(new ClusterMemories(), ignored -> unreliable, InstantSource.system());
            Operator operator = operator(cluster, catalogs);
            try (ApiServer server = ApiServerFixture.server(
                            cluster.plane, cluster.client, cluster.users, ApiServerFixture.LIMITS);
                    S3Client s3 = s3(server)) {
                await().atMost(Duration.ofSeconds(30))
                        .untilAsserted(() -> assertThatThrownBy(() -> s3.listObjectsV2(b -> b.bucket("docs")))
                                .matches(e -> ((S3Exception) e).statusCode() == 503));
                operator.start();
                VolumeStore system = cluster.client.store(
                        cluster.plane.resolve(VolumeRef.SYSTEM).orElseThrow());
                await().atMost(Duration.ofSeconds(60))
                        .untilAsserted(() -> assertThat(system.list("s3/buckets/", "", "", 10, CallOptions.DEFAULT)
                                        .getEntriesList())
                                .as(() -> "" + cluster.plane.volumes())
                                .isEmpty());
                checkObjects(s3, upload);
                checkSettings(cluster, s3);
                checkOldVolume(cluster, objects, files, s3);
            } finally {
                operator.stop();
                catalogs.close();
            }
        }
    }

    /** Hides the records of the buckets from the fixture, whose fake operator would give them empty volumes. */
    private static ApiServerFixture withoutBuckets(MoorageClient nodes) throws Exception {
        renameInSystemVolume(nodes, "s3/buckets/", "hidden/");
        return new ApiServerFixture(nodes, GROUP);
    }

    private static void renameInSystemVolume(MoorageClient nodes, String from, String to) {
        VolumeRef system = TestControlPlane.reference(await().atMost(Duration.ofSeconds(30))
                .until(() -> TestControlPlane.findVolume(nodes, VolumeRef.SYSTEM), Optional::isPresent)
                .orElseThrow());
        Precondition none = Precondition.getDefaultInstance();
        nodes.store(system).rename(from, to, none, none, CallOptions.DEFAULT);
    }

    private static StorageUser user() {
        StorageUser user = new StorageUser();
        user.setMetadata(new ObjectMetaBuilder()
                .withName("carol")
                .withNamespace(ApiServerFixture.NAMESPACE)
                .build());
        user.setSpec(StorageUserSpecBuilder.builder()
                .clusterRef(new Reference("local"))
                .grants(List.of(new Grant("objects", "docs/reports", Access.READ_ONLY)))
                .build());
        return user;
    }

    private static Operator operator(ApiServerFixture cluster, VolumeCatalogs catalogs) {
        Operator operator = new Operator(overrider -> overrider
                .withKubernetesClient(cluster.admin)
                .withCloseClientOnStop(false)
                .checkingCRDAndValidateLocalModel(false));
        operator.register(
                new VolumeReconciler(
                        catalogs,
                        new VolumeRestores(new Movers(new ClusterMemories(), null, null, null)),
                        new VolumeSites(null, new Movers(new ClusterMemories(), null, null, null), null, null),
                        new EventRecorder(cluster.admin, InstantSource.system()),
                        InstantSource.system()),
                config -> config.settingNamespace(ApiServerFixture.NAMESPACE));
        return operator;
    }

    /**
     * Moves one entry at a time, and loses every fourth answer, as if the operator had been killed. Meanwhile a client replaces an
     * object that has moved, under its former name.
     */
    private VolumeOperations interrupted(VolumeOperations operations, VolumeStore files) {
        return (VolumeOperations) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {VolumeOperations.class}, (proxy, method, arguments) -> {
                    try {
                        if (!method.getName().equals("moveTree")) {
                            return method.invoke(operations, arguments);
                        }
                        MoveTree move = (MoveTree) arguments[2];
                        arguments[2] = move.toBuilder().setLimit(1).build();
                        boolean hadA = files.stat("docs/a", CallOptions.DEFAULT).isPresent();
                        Object more = method.invoke(operations, arguments);
                        if (hadA && files.stat("docs/a", CallOptions.DEFAULT).isEmpty() && moves.get() < 100) {
                            moves.addAndGet(100);
                            TestFiles.put(
                                    files, "docs/a", "third".getBytes(StandardCharsets.UTF_8), CallOptions.DEFAULT);
                        }
                        if (moves.incrementAndGet() % 4 == 0) {
                            throw new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, "the answer was lost");
                        }
                        return more;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    private void checkObjects(S3Client s3, String upload) {
        assertThat(moves.get()).isGreaterThan(100);
        assertThat(s3.listObjectsV2(b -> b.bucket("docs")).contents())
                .extracting(object -> object.key())
                .containsExactly("a", "reports/b", "z");
        var versions = s3.listObjectVersions(b -> b.bucket("docs"));
        assertThat(versions.deleteMarkers()).extracting(marker -> marker.key()).containsExactly("deleted");
        List<String> ofA = versions.versions().stream()
                .filter(version -> version.key().equals("a"))
                .map(ObjectVersion::versionId)
                .toList();
        assertThat(ofA)
                .extracting(version -> s3.getObjectAsBytes(
                                b -> b.bucket("docs").key("a").versionId(version))
                        .asUtf8String())
                .containsExactly("third", LARGE, "first");
        assertThat(s3.headObject(b -> b.bucket("docs").key("z")).metadata()).containsEntry("color", "blue");

        var part = s3.listParts(b -> b.bucket("docs").key("upload").uploadId(upload))
                .parts()
                .get(0);
        s3.completeMultipartUpload(b -> b.bucket("docs")
                .key("upload")
                .uploadId(upload)
                .multipartUpload(m -> m.parts(
                        CompletedPart.builder().partNumber(1).eTag(part.eTag()).build())));
        assertThat(s3.getObjectAsBytes(b -> b.bucket("docs").key("upload")).asUtf8String())
                .isEqualTo(LARGE);
        assertThat(s3.getObjectAsBytes(b -> b.bucket("objects-bucket").key("same-name"))
                        .asUtf8String())
                .isEqualTo("s");
    }

    private static void checkSettings(ApiServerFixture cluster, S3Client s3) {
        assertThat(s3.getBucketVersioning(b -> b.bucket("docs")).status()).isEqualTo(BucketVersioningStatus.ENABLED);
        assertThat(s3.getBucketTagging(b -> b.bucket("docs")).tagSet())
                .containsExactly(Tag.builder().key("team").value("a").build());
        Volume volume = cluster.admin
                .resources(Volume.class)
                .inNamespace(ApiServerFixture.NAMESPACE)
                .withName("docs")
                .get();
        assertThat(volume.getSpec().versioning()).isEqualTo(Versioning.ENABLED);
        assertThat(volume.getMetadata().getAnnotations()).containsEntry(Moorage.CARRIED_OVER_FROM, "objects/docs");
        assertThat(cluster.admin
                        .resources(StorageUser.class)
                        .inNamespace(ApiServerFixture.NAMESPACE)
                        .withName("carol")
                        .get()
                        .getSpec()
                        .grants())
                .containsExactly(
                        new Grant("objects", "docs/reports", Access.READ_ONLY),
                        new Grant("docs", "reports", Access.READ_ONLY));
    }

    private static void checkOldVolume(ApiServerFixture cluster, VolumeRef objects, VolumeStore files, S3Client s3) {
        assertThat(files.list("", "", "", 10, CallOptions.DEFAULT).getEntriesList())
                .extracting(entry -> entry.getKey())
                .containsExactly("other");
        cluster.client.submit(
                objects.group(),
                Command.newBuilder()
                        .setVolumeId(objects.id())
                        .setDeleteVolume(DeleteVolume.newBuilder().setForce(true))
                        .build(),
                CallOptions.DEFAULT);
        assertThat(s3.getObjectAsBytes(b -> b.bucket("docs").key("upload")).asUtf8String())
                .as("the moved objects outlive the volume that stored their bytes")
                .isEqualTo(LARGE);
    }

    private static S3Client s3(ApiServer server) {
        return S3Clients.of(TestUsers.ADMIN, URI.create("http://127.0.0.1:" + server.port() + "/s3"))
                .build();
    }
}
