package io.moorage.it.mounts;

import static io.moorage.it.RestClient.assertProblem;
import static io.moorage.it.RestClient.assertStatus;
import static io.moorage.it.mounts.MountCalls.creating;
import static io.moorage.it.mounts.MountCalls.writing;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.it.RestClient;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.it.s3.S3Clients;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.Codec;
import io.moorage.protocol.v1.DeferredChange;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.LogProgress;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.testkit.TestControlPlane;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.BucketVersioningStatus;
import software.amazon.awssdk.services.s3.model.CompleteMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.ServerSideEncryption;

/** Exclusive mounts on real groups, and what other clients see of them. {@code ExclusiveSessionsProperties} checks their logs. */
@NullMarked
@ExtendWith(S3Fixture.class)
class ExclusiveMountsTest {

    private static final int FILE = FileModes.REGULAR | 0640;
    private static final int MIB = 1 << 20;
    private static final String HOLDER = "pod shop/db-0 (user 'alice')";
    private static final byte[] NONE = {};

    private final RestClient rest = new RestClient(S3Fixture.api().toString());
    private final Random random = new Random(1);
    private String volume = "";
    private long directory;
    private long firstId;

    private static MountRequest.Builder opening(String holder) {
        MountRequest.Builder call = MountRequest.newBuilder();
        call.getOpenExclusiveBuilder().setTtlMs(600_000).setHolderName(holder);
        return call;
    }

    /** Creates a volume with the file d/old. */
    private void create(String name) throws Exception {
        volume = name;
        assertStatus(json("POST", "/storage/volumes", "{'name':'" + name + "','mountable':true}"), 201);
        assertStatus(rest.put(path("/files/d/old"), new byte[] {1}), 201);
    }

    private MountCalls hold(String root) throws Exception {
        MountCalls mount = new MountCalls(S3Fixture.api(), S3Fixture.alice(), volume, root);
        MountResponse opened = mount.ok(opening("pod shop/db-0"));
        mount.session = opened.getInfo().getSession();
        directory = opened.getInfo().getRoot().getPosix().getFileId();
        firstId = opened.getProgress().getFileIds(0).getFirst();
        return mount;
    }

    private HttpResponse<byte[]> json(String method, String path, String body) throws Exception {
        return rest.send(method, path, body.replace('\'', '"'), "Content-Type", "application/json");
    }

    private String path(String below) {
        return "/storage/volumes/" + volume + below;
    }

    private byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private MountRequest.Builder newFile(int number) {
        MountRequest.Builder call = creating(directory, "f" + number, FILE);
        call.getCreateBuilder().setFileId(firstId + number);
        return call;
    }

    private static DeferredChange change(long number, MountRequest.Builder... steps) {
        DeferredChange.Builder change =
                DeferredChange.newBuilder().setFirst(number).setLast(number);
        for (MountRequest.Builder step : steps) {
            change.addSteps(step.setTimeMs(1_000_000));
        }
        return change.build();
    }

    private static MountRequest.Builder batch(List<DeferredChange> changes) {
        MountRequest.Builder call = MountRequest.newBuilder();
        call.getBatchBuilder().addAllChanges(changes);
        return call;
    }

    /** Sends changes that are numbered from 1, and then what is left of them, as a daemon does. */
    private static MountResponse drain(MountCalls mount, List<DeferredChange> changes, List<byte[]> bodies)
            throws Exception {
        for (int applied = 0; ; ) {
            MountResponse response = mount.call(
                            batch(changes.subList(applied, changes.size())),
                            Bytes.concat(bodies.subList(applied, changes.size()).toArray(byte[][]::new)))
                    .response();
            if (!response.hasProgress() || response.getProgress().getApplied() == changes.size()) {
                return response;
            }
            assertThat(response.getProgress().getApplied()).isGreaterThan(applied);
            applied = (int) response.getProgress().getApplied();
        }
    }

    private void check() throws Exception {
        JsonNode result = RestClient.json(json("POST", path("/check"), ""));
        assertThat(result.get("faults")).isEmpty();
        assertThat(result.get("lostExtents").asLong()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void batchesStoreBytesOfAllSizesOnce(boolean isEncrypted) throws Exception {
        create("held-bytes-" + isEncrypted);
        if (isEncrypted) {
            FormPolicy.Builder form = FormPolicy.newBuilder()
                    .setCodec(Codec.CODEC_LZ4)
                    .setKeyGeneration(1)
                    .setDeduplicate(true)
                    .setChunkKey(ByteString.copyFrom(bytes(32)));
            TestControlPlane.changeSettings(S3Fixture.client(), volume, spec -> spec.setForm(form));
        }
        MountCalls mount = hold("d/");
        int inline = StoreLimits.MAX_INLINE_BYTES;
        // More inline bytes, or more uploads, than one call takes.
        int more = isEncrypted ? 52 : 70;
        List<Integer> sizes = new ArrayList<>(List.of(1, inline, inline + 1, 2 * MIB));
        random.ints(more, 0, 1000).forEach(extra -> sizes.add(inline + (isEncrypted ? 1 + extra : -extra)));
        List<DeferredChange> changes = new ArrayList<>();
        List<byte[]> bodies = new ArrayList<>();
        for (int i = 0; i < sizes.size(); i++) {
            MountRequest.Builder append = writing(firstId + i, 0, sizes.get(i));
            append.getWriteBuilder().setAppend(true);
            changes.addAll(List.of(change(2L * i + 1, newFile(i)), change(2L * i + 2, append)));
            bodies.addAll(List.of(NONE, bytes(sizes.get(i))));
        }
        byte[] last = bytes(MIB + 1);
        changes.add(change(changes.size() + 1, writing(firstId, 1, 1), writing(firstId + 1, inline, MIB)));
        bodies.add(last);
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThat(drain(mount, changes, bodies).getProgress().getApplied()).isEqualTo(changes.size());
        }
        bodies.set(1, Bytes.concat(bodies.get(1), new byte[] {last[0]}));
        bodies.set(
                3, Bytes.concat(bodies.get(3), ByteString.copyFrom(last, 1, MIB).toByteArray()));
        for (int i = 0; i < sizes.size(); i++) {
            assertThat(mount.read(firstId + i, 0, 4 * MIB)).isEqualTo(bodies.get(2 * i + 1));
        }
        check();
    }

    @Test
    void aFullQuotaStopsTheLogAndMalformedBatchesChangeNothing() throws Exception {
        create("held-quota");
        assertStatus(json("PATCH", path(""), "{'quota':{'bytes':1048576}}"), 200);
        MountCalls mount = hold("d/");
        List<DeferredChange> changes =
                List.of(change(1, newFile(0)), change(2, writing(firstId, 0, MIB)), change(3, newFile(1)));
        List<byte[]> bodies = List.of(NONE, bytes(MIB), NONE);
        assertThat(drain(mount, changes, bodies).getError()).isEqualTo(MountError.MOUNT_ERROR_QUOTA);
        assertThat(mount.ok(batch(List.of())).getProgress())
                .returns(1L, LogProgress::getApplied)
                .returns(MIB - 1L, LogProgress::getFreeBytes);
        assertStatus(json("PATCH", path(""), "{'quota':{'bytes':2097152}}"), 200);
        assertThat(drain(mount, changes, bodies).getProgress().getApplied()).isEqualTo(3);
        assertThat(rest.files(volume).get("d/f0")).isEqualTo(bodies.get(1));

        DeferredChange next = change(4, newFile(2));
        List<DeferredChange> longest = new ArrayList<>();
        for (int i = 0; i <= StoreLimits.MAX_BATCH_CHANGES; i++) {
            MountRequest.Builder file = newFile(i + 2);
            file.getCreateBuilder().setName("n".repeat(252) + i);
            longest.add(change(4 + i, file));
        }
        for (List<DeferredChange> malformed : List.of(
                longest,
                List.of(change(4)),
                List.of(change(0, newFile(2))),
                List.of(next.toBuilder().setLast(3).build()),
                List.of(next.toBuilder().setSteps(0, newFile(2)).build()),
                List.of(change(4, newFile(2), newFile(3))),
                List.of(change(4, writing(firstId, 0, 0), writing(firstId, 0, 0))),
                List.of(change(4, batch(List.of(next)))),
                List.of(change(4, opening("another"))),
                List.of(change(4, writing(firstId, 0, -1))),
                List.of(change(4, writing(firstId, 0, 17 * MIB), writing(firstId + 1, 0, 17 * MIB))))) {
            assertThat(mount.error(batch(malformed))).isEqualTo(MountError.MOUNT_ERROR_INVALID);
        }
        for (int length : new int[] {10, 100_000}) {
            for (int wrong : new int[] {length - 1, length + 1}) {
                MountRequest.Builder call = batch(List.of(next, change(5, writing(firstId, 0, length))));
                assertProblem(mount.send(call, bytes(wrong)), 400, "length-mismatch");
            }
        }
        assertThat(mount.ok(batch(List.of(change(5, newFile(2))))).getProgress().getApplied())
                .isEqualTo(3);
        assertThat(mount.ok(batch(longest.subList(0, StoreLimits.MAX_BATCH_CHANGES)))
                        .getProgress()
                        .getApplied())
                .isGreaterThan(3);
        for (String holder : List.of("", "x".repeat(513), "two\nlines")) {
            assertThat(mount.error(opening(holder))).isEqualTo(MountError.MOUNT_ERROR_INVALID);
        }
        check();
    }

    @Test
    void aBatchWritesAFileThatHasAKeyOfTheCluster() throws Exception {
        create("held-sse");
        try (S3Client s3 = s3()) {
            s3.putObject(
                    put -> put.bucket(volume).key("d/sse").serverSideEncryption(ServerSideEncryption.AES256),
                    RequestBody.fromBytes(new byte[] {1, 2}));
        }
        MountCalls mount = hold("d/");
        assertThat(mount.lookup(directory, "sse").getHasKey()).isTrue();
        long file = mount.lookup(directory, "sse").getPosix().getFileId();
        MountRequest.Builder call =
                batch(List.of(change(1, newFile(0)), change(2, writing(file, 1, 2), writing(firstId, 0, 1))));
        call.getBatchBuilder().setHasKeys(true);
        mount.ok(call, new byte[] {7, 8, 9});
        assertThat(mount.read(file, 0, 9)).containsExactly(1, 7, 8);
        assertThat(mount.read(firstId, 0, 9)).containsExactly(9);
    }

    private static S3Client s3() {
        return S3Clients.of(S3Fixture.alice(), S3Fixture.endpoint()).build();
    }

    private static void assertHeld(HttpResponse<byte[]> response) throws Exception {
        assertProblem(response, 409, "mounted-exclusively");
        assertThat(RestClient.text(response)).contains(HOLDER, "end-mount");
    }

    private static void assertHeld(ThrowingCallable s3Call) {
        assertThatThrownBy(s3Call).isInstanceOfSatisfying(S3Exception.class, e -> {
            assertThat(e.awsErrorDetails().errorCode()).isEqualTo("InvalidBucketState");
            assertThat(e.awsErrorDetails().errorMessage()).contains(HOLDER);
        });
    }

    @Test
    void s3RefusesWritersByTheHoldersNameAndServesReaders() throws Exception {
        create("held-s3");
        MountCalls mount = hold("d/");
        try (S3Client s3 = s3()) {
            RequestBody body = RequestBody.fromBytes(bytes(100_000));
            assertHeld(() -> s3.putObject(put -> put.bucket(volume).key("d/new"), body));
            assertHeld(() -> s3.putObject(put -> put.bucket(volume).key("d/new/"), RequestBody.empty()));
            assertHeld(() -> s3.deleteObject(delete -> delete.bucket(volume).key("d/old")));
            s3.copyObject(copy -> copy.sourceBucket(volume)
                    .sourceKey("d/old")
                    .destinationBucket(volume)
                    .destinationKey("copy"));
            assertHeld(() -> s3.copyObject(copy -> copy.sourceBucket(volume)
                    .sourceKey("copy")
                    .destinationBucket(volume)
                    .destinationKey("d/new")));
            List<ObjectIdentifier> keys = List.of(
                    ObjectIdentifier.builder().key("copy").build(),
                    ObjectIdentifier.builder().key("d/old").build());
            assertThat(s3.deleteObjects(all -> all.bucket(volume).delete(delete -> delete.objects(keys)))
                            .errors())
                    .singleElement()
                    .satisfies(
                            error -> assertThat(error.key() + error.message()).contains("d/old", HOLDER));
            assertHeld(() -> s3.putBucketVersioning(put -> put.bucket(volume)
                    .versioningConfiguration(versioning -> versioning.status(BucketVersioningStatus.ENABLED))));
            assertThat(s3.getBucketVersioning(get -> get.bucket(volume)).status())
                    .isNull();
            assertThat(s3.getObjectAsBytes(get -> get.bucket(volume).key("d/old"))
                            .asByteArray())
                    .containsExactly(1);

            String upload = s3.createMultipartUpload(
                            create -> create.bucket(volume).key("d/parts"))
                    .uploadId();
            String tag = s3.uploadPart(
                            part -> part.bucket(volume)
                                    .key("d/parts")
                                    .uploadId(upload)
                                    .partNumber(1),
                            body)
                    .eTag();
            CompleteMultipartUploadRequest completion = CompleteMultipartUploadRequest.builder()
                    .bucket(volume)
                    .key("d/parts")
                    .uploadId(upload)
                    .multipartUpload(parts -> parts.parts(
                            CompletedPart.builder().partNumber(1).eTag(tag).build()))
                    .build();
            assertHeld(() -> s3.completeMultipartUpload(completion));
            assertStatus(json("DELETE", path("/mounts/" + mount.session), ""), 204);
            s3.completeMultipartUpload(completion);

            assertStatus(json("DELETE", path("/files/d/?recursive=true"), ""), 200);
            hold("");
            assertHeld(() -> s3.deleteBucket(delete -> delete.bucket(volume)));
            assertHeld(json("DELETE", path(""), ""));
            assertStatus(json("DELETE", path("?force=true"), ""), 204);
        }
    }

    @Test
    void restAndOtherMountsAreRefusedUntilAnAdministratorEndsTheLease(@TempDir Path home) throws Exception {
        create("held-rest");
        MountCalls mount = hold("d/");
        assertStatus(json("POST", path("/snapshots"), "{'name':'s'}"), 201);
        assertHeld(rest.put(path("/files/d/new"), bytes(MIB)));
        assertHeld(json("POST", path("/files/d/old?op=append"), "x"));
        assertHeld(json("POST", path("/files/d/?op=move&to=e/"), ""));
        assertHeld(json("DELETE", path("/files/d/?recursive=true"), ""));
        assertHeld(json("POST", path("/restore"), "{'from':'s'}"));
        assertHeld(json("PUT", "/kv/" + volume + "/d/key", "x"));
        MountCalls other = new MountCalls(S3Fixture.api(), S3Fixture.alice(), volume, "");
        other.open();
        Map<MountError, MountRequest.Builder> refused = Map.of(
                MountError.MOUNT_ERROR_DENIED, creating(directory, "x", FILE),
                MountError.MOUNT_ERROR_BUSY, opening("another"));
        for (MountError error : refused.keySet()) {
            assertThat(other.call(refused.get(error), NONE).response())
                    .returns(error, MountResponse::getError)
                    .satisfies(response -> assertThat(response.getMessage()).contains(HOLDER));
        }

        String lease = Long.toString(mount.session);
        RestClient operator = user("held-operator", ClusterRole.OPERATOR, AccessGrant.Access.READ_WRITE);
        RestClient writer = user("held-writer", ClusterRole.NONE, AccessGrant.Access.READ_WRITE);
        assertProblem(writer.send("GET", path("/mounts"), (String) null), 403, "forbidden");
        assertThat(RestClient.text(operator.send("GET", path("/mounts"), (String) null)))
                .contains(lease, HOLDER);
        assertProblem(operator.send("DELETE", path("/mounts/" + lease), (String) null), 403, "forbidden");
        assertProblem(json("DELETE", path("/mounts/" + other.session), ""), 404, "not-found");
        assertProblem(json("DELETE", path("/mounts/x"), ""), 400, "invalid-argument");

        assertThat(S3Fixture.moorage(home, 0, "volume", "mounts", volume))
                .containsPattern(lease + " +held-rest:d/ +20\\S+Z +pod shop/db-0");
        assertThat(S3Fixture.moorage(home, 4, "rm", volume + ":d/old")).contains(HOLDER);
        assertThat(S3Fixture.moorage(home, 2, "volume", "end-mount", volume, "d/"))
                .contains("volume mounts held-rest");
        assertThat(S3Fixture.moorage(home, 0, "volume", "end-mount", volume, lease))
                .contains("had not sent");
        assertThat(S3Fixture.moorage(home, 3, "volume", "end-mount", volume, lease))
                .contains("has no exclusive mount");
        assertThat(S3Fixture.moorage(home, 0, "volume", "mounts", volume, "--json"))
                .isEqualToIgnoringWhitespace("[]");
        assertThat(mount.error(batch(List.of(change(1, newFile(0)), change(2, newFile(1))))))
                .isEqualTo(MountError.MOUNT_ERROR_SESSION_LOST);
        other.create(directory, "x", FILE);
        check();
    }

    private RestClient user(String name, ClusterRole role, AccessGrant.Access access) {
        AccessKey key = S3Fixture.users().add(name, role, List.of(new AccessGrant(volume, "", access)), List.of());
        return new RestClient(S3Fixture.api().toString(), TestUsers.basic(key));
    }
}
