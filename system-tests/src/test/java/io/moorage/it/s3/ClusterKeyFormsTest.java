package io.moorage.it.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.moorage.admin.audit.VolumeCheck;
import io.moorage.backup.VolumeBackup;
import io.moorage.backup.VolumeRestore;
import io.moorage.backup.replication.ReplicationSender;
import io.moorage.backup.replication.ReplicationSender.SendPolicy;
import io.moorage.backup.replication.StandbyConnection;
import io.moorage.backup.replication.StandbyTarget;
import io.moorage.backup.repository.Repository;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.PutOptions;
import io.moorage.client.form.ClusterKeys;
import io.moorage.client.replication.RoleChanges;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.it.S3Fixture;
import io.moorage.mover.relocation.FormRewrite;
import io.moorage.objectstore.TargetLocation;
import io.moorage.objectstore.TargetLocation.Credential;
import io.moorage.protocol.AesGcm;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.ExtentForms;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Codec;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.Volume;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestFiles;
import io.moorage.testkit.TestTree;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;

/** Objects with SSE-S3 and SSE-KMS are ordinary entries for all APIs, and their extents stay encrypted whatever happens to them. */
@ExtendWith(S3Fixture.class)
class ClusterKeyFormsTest {
    private static final CallOptions CALL = CallOptions.DEFAULT;
    private static final Precondition ALWAYS = Precondition.getDefaultInstance();
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final AtomicInteger NAMES = new AtomicInteger();
    private static final String MARK = "Tq7#vZ2!kW9$";

    private final S3Client s3 = S3Clients.alice();
    private final String name = "cluster-key-" + NAMES.incrementAndGet();
    private final VolumeStore volume = S3Fixture.volume(name);

    @AfterEach
    void close() {
        s3.close();
    }

    @Test
    void allApisReadAndAppendAndNoDiskHasBytesOrKeys() throws Exception {
        setForm(Codec.CODEC_LZ4);
        String small = text(1);
        String large = text(30_000);
        put("empty", "");
        put("small", small);
        put("large", large);
        assertThat(state().getUsage().getStoredBytes()).as("compressed").isLessThan(large.length() * 2 / 3);

        String id = s3.createMultipartUpload(b -> b.bucket(name).key("parts").serverSideEncryption("aws:kms"))
                .uploadId();
        String etag = s3.uploadPartCopy(b -> b.sourceBucket(name)
                        .sourceKey("large")
                        .destinationBucket(name)
                        .destinationKey("parts")
                        .uploadId(id)
                        .partNumber(1))
                .copyPartResult()
                .eTag();
        s3.completeMultipartUpload(b -> b.bucket(name)
                .key("parts")
                .uploadId(id)
                .multipartUpload(m ->
                        m.parts(CompletedPart.builder().partNumber(1).eTag(etag).build())));
        assertThat(files("POST", "small?op=copy&to=copy", "").statusCode()).isEqualTo(200);
        for (String key : List.of("empty", "copy", "parts")) {
            assertThat(files("POST", key + "?op=append", small).statusCode()).isEqualTo(200);
        }
        s3.putObject(
                b -> b.bucket(name).key("large").serverSideEncryption("AES256").writeOffsetBytes((long) large.length()),
                RequestBody.fromString(small));

        Map<String, String> expected = Map.of(
                "empty", small, "small", small, "copy", small + small, "large", large + small, "parts", large + small);
        setForm(Codec.CODEC_ZSTD);
        for (String key : expected.keySet()) {
            assertThat(files("GET", key, "").body()).isEqualTo(expected.get(key));
            assertThat(send("GET", "/kv/" + name + "/" + key, "").body()).isEqualTo(expected.get(key));
            var object = s3.getObjectAsBytes(b -> b.bucket(name).key(key));
            assertThat(object.asUtf8String()).isEqualTo(expected.get(key));
            assertThat(object.response().serverSideEncryption()).isNotNull();
            assertProtected(volume, key);
        }
        assertThat(extents(volume, "large").get(0).getForm().getCodec()).isEqualTo(Codec.CODEC_ZSTD);
        assertThat(s3.listObjectsV2(b -> b.bucket(name).prefix("copy"))
                        .contents()
                        .get(0)
                        .size())
                .isEqualTo(2L * small.length());

        Extent unwrapped =
                S3Fixture.clusterKeys().unwrap(extents(volume, "small").get(0));
        assertThat(isOnADisk(MARK)).isFalse();
        assertThat(isOnADisk(unwrapped.getForm().getKey().toString(ISO_8859_1))).isFalse();
        byte[] noise = AesGcm.randomBytes(100_000);
        TestFiles.put(volume, "plain", noise, CALL);
        assertThat(isOnADisk(new String(noise, 0, 32, ISO_8859_1)))
                .as("without encryption")
                .isTrue();
    }

    @Test
    void shortAppendsAreJoinedIntoAnEncryptedExtent() throws Exception {
        put("log", "");
        Callable<Object> append =
                () -> volume.append("log", "", ALWAYS, new ByteArrayInputStream(new byte[] {'x'}), 1, CALL);
        StringBuilder expected = new StringBuilder("x".repeat(120));
        ExecutorService writers = Executors.newFixedThreadPool(8);
        try {
            for (Future<Object> appended : writers.invokeAll(Collections.nCopies(expected.length(), append))) {
                appended.get();
            }
        } finally {
            writers.shutdown();
        }
        await().atMost(PATIENCE.multipliedBy(3))
                .pollInterval(Duration.ofMillis(1))
                .pollInSameThread()
                .until(() -> {
                    expected.append('x');
                    append.call();
                    return extents(volume, "log").size() < expected.length();
                });
        assertProtected(volume, "log");
        assertThat(files("GET", "log", "").body()).isEqualTo(expected.toString());
    }

    @Test
    void aFileWhoseKeyIsMissingReplacesNoGoodOne() throws Exception {
        put("lost", "x");
        TestFiles.put(volume, "good", new byte[] {1}, CALL);
        try (MoorageClient server = new MoorageClient(S3Fixture.client().admin().addresses(), 1)) {
            server.setClusterKeys(() -> ClusterKeys.NONE);
            VolumeStore store = server.store(volume.volume());
            assertThatThrownBy(() -> store.copy("lost", "good", ALWAYS, ALWAYS, "", null, CALL))
                    .hasMessageContainingAll("'good' was not replaced", "SSE-S3");
            assertThatThrownBy(() -> store.rename("lost", "good", ALWAYS, ALWAYS, CALL))
                    .hasMessageContainingAll("'good' was not replaced", "SSE-S3");
            store.rename("lost", "aside", ALWAYS, ALWAYS, CALL);
        }
        assertThat(TestFiles.get(volume, "good", CALL)).containsExactly(1);
        volume.rename("aside", "good", ALWAYS, ALWAYS, CALL);
        assertThat(files("GET", "good", "").body()).isEqualTo("x");
    }

    @Test
    void anExclusiveMountLearnsThatTheKeyOfAFileIsMissing() throws Exception {
        put("lost", "x");
        TestFiles.put(volume, "good", new byte[] {1}, CALL);
        TestTree tree = new TestTree(S3Fixture.client(), volume);
        BiConsumer<VolumeStore, String> check = (store, key) -> {
            MountRequest.Builder request = MountRequest.newBuilder();
            request.getStatBuilder().setChecksBytes(true).getFileBuilder().setId(tree.idOf(key));
            assertThat(store.mounts()
                            .query(request.build(), ByteString.copyFromUtf8("test"))
                            .hasFile())
                    .isTrue();
        };
        check.accept(volume, "lost");
        try (MoorageClient server = new MoorageClient(S3Fixture.client().admin().addresses(), 1)) {
            server.setClusterKeys(() -> ClusterKeys.NONE);
            VolumeStore store = server.store(volume.volume());
            check.accept(store, "good");
            assertThatThrownBy(() -> check.accept(store, "lost"))
                    .hasMessageContainingAll("replaces no other file", "SSE-S3");
        }
    }

    @Test
    void writersWithoutTheKeyCannotStorePlainBytes() throws Exception {
        put("a", "x");
        List<MetadataItem> attributes = volume.stat("a", CALL).orElseThrow().getAttributesList();
        PutOptions copied =
                new PutOptions("b", "", List.of(), ALWAYS, List::of, () -> attributes, ObjectLock.getDefaultInstance());
        try (MoorageClient keyless =
                new MoorageClient(S3Fixture.client().admin().addresses(), 1)) {
            VolumeStore store = keyless.store(volume.volume());
            for (int size : new int[] {1, 100_000}) {
                assertThatThrownBy(() -> store.put(copied, new ByteArrayInputStream(new byte[size]), size, CALL))
                        .hasMessageContaining("is not encrypted with it");
            }
            assertThatThrownBy(() ->
                            store.put(copied.withKeyName("first"), new ByteArrayInputStream(new byte[1]), 1, CALL))
                    .hasMessageContaining("key 'first' for SSE-S3, which is missing");
            assertThatThrownBy(() -> store.append("a", "", ALWAYS, new ByteArrayInputStream(new byte[1]), 1, CALL))
                    .hasMessageContaining("has the attribute s3.encryption");
            assertThatThrownBy(() -> TestFiles.get(store, "a", CALL)).hasMessageContaining("which is missing");
            keyless.setClusterKeys(() -> ClusterKeys.parse(List.of("first " + "B".repeat(42) + "A="), "file"));
            assertThat(VolumeCheck.run(keyless, volume.volume(), false).unreadableKeys())
                    .isNotEmpty()
                    .isEqualTo(keyless.store(volume.volume()).unreadable("").entries().stream()
                            .map(lost -> lost.getKey())
                            .toList());
            assertThat(volume.unreadable("").entries()).isEmpty();
            assertThatThrownBy(() -> TestFiles.get(store, "a", CALL))
                    .hasMessageContaining("is not the one that encrypted");
        }
        // The entry is replaced between the append's look at it and its commit.
        InputStream replacing = new ByteArrayInputStream(new byte[1]) {
            @Override
            public synchronized int read(byte[] bytes, int offset, int length) {
                s3.putObject(b -> b.bucket(name).key("a"), RequestBody.fromString("plain"));
                return super.read(bytes, offset, length);
            }
        };
        assertThatThrownBy(() -> volume.append("a", "", ALWAYS, replacing, 1, CALL))
                .hasMessageContaining("was replaced");
    }

    @Test
    void restoredAndReplicatedObjectsAreEncryptedAgain(@TempDir Path directory) throws Exception {
        VolumeStore restored = S3Fixture.volume(name + "-restored");
        VolumeStore standby = S3Fixture.volume(name + "-standby");
        volume.replication().update(own -> RoleChanges.declarePrimary(own, "", 0));
        standby.replication().update(RoleChanges::declareStandby);
        // The second one is replicated in parts.
        Map<String, String> objects = Map.of("small", text(1), "large", text(9 << 16));
        objects.forEach(this::put);

        TargetLocation location =
                new TargetLocation(directory.toUri().toString(), Optional.empty(), Optional.empty(), Map.of());
        try (Repository repository = Repository.open(location, "password", Repository.Access.APPEND)) {
            long version = volume.history().createSnapshot("s", CALL).pin().getVersion();
            new VolumeBackup(volume, repository, version, 1e9).run(Instant.now(), "main", "kind: Volume\n", List.of());
            new VolumeRestore(repository, repository.backups().get(0)).run(restored, "");
        }
        StandbyConnection site = new StandbyConnection(
                S3Fixture.api().toString(),
                standby.volume().name(),
                Map.of(
                        Credential.ACCESS_KEY_ID,
                        S3Fixture.alice().id(),
                        Credential.SECRET_ACCESS_KEY,
                        S3Fixture.alice().secret()));
        StandbyTarget earlierRelease = new StandbyTarget((request, body) ->
                site.call(request, body).toBuilder().clearKnowsUnsent().build());
        assertThatThrownBy(() -> new ReplicationSender(S3Fixture.client(), volume.volume())
                        .send(earlierRelease, new SendPolicy(false, 0)))
                .hasMessageContaining("upgrade that site");
        new ReplicationSender(S3Fixture.client(), volume.volume())
                .send(new StandbyTarget(site), new SendPolicy(false, 0));

        for (VolumeStore copy : List.of(restored, standby)) {
            for (String key : objects.keySet()) {
                assertProtected(copy, key);
                assertThat(s3.getObjectAsBytes(
                                        b -> b.bucket(copy.volume().name()).key(key))
                                .asUtf8String())
                        .isEqualTo(objects.get(key));
            }
        }
    }

    @Test
    void objectThatAnEarlierBuildSealedIsReadAndConvertedByACopy() throws Exception {
        byte[] sealed =
                Base64.getDecoder().decode("1q+M1cQkMjAJQZkPM2hiwf+JHRLcwYdPeXJdwuedCdl4l050TUpPZ4ptd7WdMqv8lVRTcX5u");
        MetadataItem attribute = MetadataItem.newBuilder()
                .setName(EntryEncryption.ATTRIBUTE)
                .setValue(
                        "CLUSTER;first;Iyt5NqTj+p9PCZQpiXpehszAn0t8mFgBIYKmN3mXkrLcoA1PAoFevEBtGOhohcBMDhk2UM8/bxS3MtXOG/vMndJ149yZj5/wYBG7/kd5ZkY=;6")
                .build();
        volume.put(
                new PutOptions(
                        "a",
                        "",
                        List.of(),
                        ALWAYS,
                        List::of,
                        () -> List.of(attribute),
                        ObjectLock.getDefaultInstance()),
                new ByteArrayInputStream(sealed),
                sealed.length,
                CALL);
        assertThat(s3.getObjectAsBytes(b -> b.bucket(name).key("a")).asUtf8String())
                .isEqualTo("former");
        assertThat(files("GET", "a", "").statusCode()).isEqualTo(409);
        assertThat(files("POST", "a?op=append", "more").statusCode()).isEqualTo(409);

        s3.copyObject(b -> b.sourceBucket(name)
                .sourceKey("a")
                .destinationBucket(name)
                .destinationKey("a")
                .serverSideEncryption("AES256"));
        assertThat(files("GET", "a", "").body()).isEqualTo("former");
        assertProtected(volume, "a");
    }

    private static String text(int lines) {
        return IntStream.range(0, lines).mapToObj(line -> MARK + line + "\n").collect(Collectors.joining());
    }

    private void put(String key, String text) {
        s3.putObject(b -> b.bucket(name).key(key).serverSideEncryption("AES256"), RequestBody.fromString(text));
    }

    /** Sets a codec and deduplication, and rewrites the volume's data. */
    private void setForm(Codec codec) throws Exception {
        TestControlPlane.changeSettings(
                S3Fixture.client(),
                name,
                spec -> spec.setForm(FormPolicy.newBuilder()
                        .setCodec(codec)
                        .setLevel(1)
                        .setDeduplicate(true)
                        .setChunkKey(ByteString.copyFromUtf8(name))));
        FormRewrite rewrite =
                new FormRewrite(S3Fixture.client(), volume.volume().group(), state());
        rewrite.run(Pace.UNLIMITED);
        assertThat(state().getOutdatedExtents()).isZero();
    }

    private Volume state() {
        return volume.replication().read();
    }

    private static List<Extent> extents(VolumeStore store, String key) {
        try (EntryReader reader = store.open(key, CALL).orElseThrow()) {
            return reader.entry().getExtentsList();
        }
    }

    private static void assertProtected(VolumeStore store, String key) {
        assertThat(extents(store, key))
                .isNotEmpty()
                .allMatch(extent -> ExtentForms.hasWrappedKey(extent)
                        && ExtentForms.isEncoded(extent)
                        && !ExtentForms.isChunk(extent));
    }

    /** Searches the Raft logs of all nodes, and the volume's extent files. */
    private boolean isOnADisk(String bytes) throws IOException {
        Volume state = state();
        Set<Long> owners = Set.of(state.getId(), state.getOwnerId());
        for (Path file :
                DiskDamage.find(S3Fixture.directory(), DiskDamage.EXTENTS.or(each -> each.startsWith("log_")))) {
            if (DiskDamage.EXTENTS.test(file.toString())
                    && !owners.contains(Long.parseUnsignedLong(
                            file.getParent().getFileName().toString(), 16))) {
                continue;
            }
            try (InputStream in = Files.newInputStream(file)) {
                if (new String(in.readNBytes(16 << 20), ISO_8859_1).contains(bytes)) {
                    return true;
                }
            } catch (NoSuchFileException e) {
                // A node has deleted it meanwhile.
            }
        }
        return false;
    }

    private HttpResponse<String> files(String method, String path, String body) throws Exception {
        return send(method, "/storage/volumes/" + name + "/files/" + path, body);
    }

    private static HttpResponse<String> send(String method, String path, String body) throws Exception {
        return HTTP.send(
                S3Fixture.apiRequest(path)
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }
}
