package io.moorage.it.s3;

import static io.moorage.it.s3.S3Clients.error;
import static io.moorage.testkit.TestFiles.content;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.volume.VolumeStore;
import io.moorage.it.S3Fixture;
import java.io.ByteArrayOutputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ObjectAttributes;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.ServerSideEncryption;

/** Server-side encryption: with keys of customers (SSE-C) and of the cluster (SSE-S3). */
@ExtendWith(S3Fixture.class)
class S3EncryptionTest {
    private static final String BUCKET = "encryption-test";
    private static final int PART = 5 << 20;
    private static final Key KEY = new Key(1);
    private static final Key OTHER = new Key(2);
    private static S3Client s3;

    /** A customer's key, encoded as SDKs expect it. */
    private record Key(String base64, String md5) {
        Key(long seed) {
            this(octets(seed));
        }

        private Key(byte[] octets) {
            this(Base64.getEncoder().encodeToString(octets), md5(octets));
        }

        private static byte[] octets(long seed) {
            byte[] octets = new byte[32];
            new Random(seed).nextBytes(octets);
            return octets;
        }

        private static String md5(byte[] octets) {
            try {
                return Base64.getEncoder()
                        .encodeToString(MessageDigest.getInstance("MD5").digest(octets));
            } catch (java.security.NoSuchAlgorithmException e) {
                throw new IllegalStateException(e);
            }
        }

        void put(PutObjectRequest.Builder b) {
            b.sseCustomerAlgorithm("AES256").sseCustomerKey(base64).sseCustomerKeyMD5(md5);
        }

        void get(GetObjectRequest.Builder b) {
            b.sseCustomerAlgorithm("AES256").sseCustomerKey(base64).sseCustomerKeyMD5(md5);
        }
    }

    @BeforeAll
    static void start() {
        s3 = S3Clients.alice();
        s3.createBucket(b -> b.bucket(BUCKET));
    }

    @AfterAll
    static void stop() {
        s3.close();
    }

    @Test
    void objectWithACustomerKeyIsReadableOnlyWithThatKey() throws Exception {
        byte[] data = content(300_001);
        PutObjectResponse put = put("c/x", data, KEY);
        assertThat(put.sseCustomerKeyMD5()).isEqualTo(KEY.md5());
        assertThat(put.eTag())
                .doesNotContain(HexFormat.of()
                        .formatHex(MessageDigest.getInstance("MD5").digest(data)));
        assertThat(get("c/x", KEY, null)).isEqualTo(data);
        assertThat(get("c/x", KEY, "bytes=65530-200000")).isEqualTo(Arrays.copyOfRange(data, 65_530, 200_001));
        assertThat(get("c/x", KEY, "bytes=-5")).isEqualTo(Arrays.copyOfRange(data, 299_996, 300_001));
        assertThatThrownBy(() -> s3.getObjectAsBytes(b -> b.bucket(BUCKET).key("c/x")))
                .matches(error("InvalidRequest", 400));
        assertThatThrownBy(() -> get("c/x", OTHER, null)).matches(error("AccessDenied", 403));
        assertThatThrownBy(() -> s3.headObject(b -> b.bucket(BUCKET).key("c/x")))
                .satisfies(e -> assertThat(((S3Exception) e).statusCode()).isEqualTo(400));
        HeadObjectResponse head = s3.headObject(b -> b.bucket(BUCKET)
                .key("c/x")
                .sseCustomerAlgorithm("AES256")
                .sseCustomerKey(KEY.base64())
                .sseCustomerKeyMD5(KEY.md5()));
        assertThat(head.contentLength()).isEqualTo(data.length);
        assertThat(head.eTag()).isEqualTo(put.eTag());
        assertThatThrownBy(() -> s3.getObjectAttributes(
                        b -> b.bucket(BUCKET).key("c/x").objectAttributes(ObjectAttributes.OBJECT_SIZE)))
                .matches(error("InvalidRequest", 400));
        assertThat(s3.listObjectsV2(b -> b.bucket(BUCKET).prefix("c/x")).contents())
                .singleElement()
                .satisfies(object -> assertThat(object.size()).isEqualTo(data.length));
        s3.putObject(b -> b.bucket(BUCKET).key("plain"), RequestBody.fromString("x"));
        assertThatThrownBy(() -> get("plain", KEY, null)).matches(error("InvalidRequest", 400));
        // REST and KV cannot decrypt the object, so they refuse it instead of returning encrypted bytes.
        assertThat(status("GET", "/storage/volumes/" + BUCKET + "/files/c/x")).isEqualTo(409);
        assertThat(status("GET", "/kv/" + BUCKET + "/c/x")).isEqualTo(409);
        // An append would add plain bytes.
        assertThat(status("POST", "/storage/volumes/" + BUCKET + "/files/c/x?op=append"))
                .isEqualTo(409);
        assertThat(get("c/x", KEY, null)).isEqualTo(data);
    }

    private static int status(String method, String path) throws Exception {
        return HttpClient.newHttpClient()
                .send(
                        S3Fixture.apiRequest(path)
                                .method(method, HttpRequest.BodyPublishers.ofString(method.equals("GET") ? "" : "more"))
                                .build(),
                        HttpResponse.BodyHandlers.discarding())
                .statusCode();
    }

    @Test
    void storedBytesAreEncrypted() throws Exception {
        // One object inside a log entry and one in an extent.
        for (int size : List.of(1_000, 200_000)) {
            byte[] data = new byte[size];
            Arrays.fill(data, (byte) 'm');
            put("stored-" + size, data, KEY);
            try (EntryReader reader = S3Fixture.volume(BUCKET)
                    .open("stored-" + size, CallOptions.DEFAULT)
                    .orElseThrow()) {
                ByteArrayOutputStream stored = new ByteArrayOutputStream();
                reader.transferTo(0, reader.entry().getSize(), stored);
                assertThat(stored.size()).isGreaterThan(size);
                assertThat(stored.toString(StandardCharsets.ISO_8859_1)).doesNotContain("mmmmm");
                assertThat(reader.entry().toString()).doesNotContain(KEY.base64(), KEY.md5());
            }
        }
    }

    @Test
    void copyMayHaveAnotherEncryption() {
        byte[] data = content(100_000);
        put("copy/from", data, KEY);
        assertThatThrownBy(() -> s3.copyObject(b -> b.sourceBucket(BUCKET)
                        .sourceKey("copy/from")
                        .destinationBucket(BUCKET)
                        .destinationKey("copy/refused")))
                .matches(error("InvalidRequest", 400));
        s3.copyObject(b -> b.sourceBucket(BUCKET)
                .sourceKey("copy/from")
                .destinationBucket(BUCKET)
                .destinationKey("copy/keyless")
                .copySourceSSECustomerAlgorithm("AES256")
                .copySourceSSECustomerKey(KEY.base64())
                .copySourceSSECustomerKeyMD5(KEY.md5()));
        assertThat(s3.getObjectAsBytes(b -> b.bucket(BUCKET).key("copy/keyless"))
                        .asByteArray())
                .isEqualTo(data);
        assertThat(s3.headObject(b -> b.bucket(BUCKET).key("copy/keyless")).serverSideEncryption())
                .isEqualTo(ServerSideEncryption.AES256);
        for (Key to : List.of(KEY, OTHER)) {
            s3.copyObject(b -> b.sourceBucket(BUCKET)
                    .sourceKey("copy/from")
                    .destinationBucket(BUCKET)
                    .destinationKey("copy/to")
                    .copySourceSSECustomerAlgorithm("AES256")
                    .copySourceSSECustomerKey(KEY.base64())
                    .copySourceSSECustomerKeyMD5(KEY.md5())
                    .sseCustomerAlgorithm("AES256")
                    .sseCustomerKey(to.base64())
                    .sseCustomerKeyMD5(to.md5()));
            assertThat(get("copy/to", to, null)).isEqualTo(data);
        }
        // A copy onto itself changes the encryption.
        s3.putObject(b -> b.bucket(BUCKET).key("copy/plain"), RequestBody.fromBytes(data));
        s3.copyObject(b -> b.sourceBucket(BUCKET)
                .sourceKey("copy/plain")
                .destinationBucket(BUCKET)
                .destinationKey("copy/plain")
                .serverSideEncryption(ServerSideEncryption.AES256));
        assertThat(s3.getObjectAsBytes(b -> b.bucket(BUCKET).key("copy/plain")).response())
                .satisfies(got -> assertThat(got.serverSideEncryption()).isEqualTo(ServerSideEncryption.AES256));
    }

    @Test
    void copyThatNamesNoEncryptionKeepsThatOfItsSource() {
        byte[] data = content(100_000);
        s3.createBucket(b -> b.bucket("encryption-copies"));
        for (String algorithm : Arrays.asList(null, "AES256", "aws:kms")) {
            String keyId = s3.putObject(
                            b -> b.bucket(BUCKET).key("kept/from").serverSideEncryption(algorithm),
                            RequestBody.fromBytes(data))
                    .ssekmsKeyId();
            for (String bucket : List.of(BUCKET, "encryption-copies")) {
                s3.copyObject(b -> b.sourceBucket(BUCKET)
                        .sourceKey("kept/from")
                        .destinationBucket(bucket)
                        .destinationKey("kept/whole"));
                String id = s3.createMultipartUpload(b -> b.bucket(bucket).key("kept/parts"))
                        .uploadId();
                String etag = s3.uploadPartCopy(b -> b.sourceBucket(BUCKET)
                                .sourceKey("kept/from")
                                .destinationBucket(bucket)
                                .destinationKey("kept/parts")
                                .uploadId(id)
                                .partNumber(1))
                        .copyPartResult()
                        .eTag();
                s3.completeMultipartUpload(b -> b.bucket(bucket)
                        .key("kept/parts")
                        .uploadId(id)
                        .multipartUpload(m -> m.parts(part -> part.partNumber(1).eTag(etag))));
                for (String key : List.of("kept/whole", "kept/parts")) {
                    var copy = s3.getObjectAsBytes(b -> b.bucket(bucket).key(key));
                    assertThat(copy.asByteArray()).isEqualTo(data);
                    assertThat(copy.response().serverSideEncryptionAsString())
                            .as(key)
                            .isEqualTo(algorithm);
                    assertThat(copy.response().ssekmsKeyId()).isEqualTo(keyId);
                }
            }
        }
    }

    /** A part is copied from an object with that encryption, or is new. s3fs appends with the first pair. */
    @ParameterizedTest
    @CsvSource({"AES256,new,AES256", "new,aws:kms,aws:kms", "AES256,aws:kms,aws:kms", "AES256,,AES256", ",new,"})
    void objectWithAPartOfAnEncryptedSourceIsEncrypted(String first, String second, String expected) throws Exception {
        String key = "mixed/" + first + "-" + second;
        byte[] data = content(PART + 1000);
        String id = s3.createMultipartUpload(b -> b.bucket(BUCKET).key(key).checksumAlgorithm("CRC32"))
                .uploadId();
        List<CompletedPart> parts = List.of(
                addPart(key, id, 1, first, Arrays.copyOf(data, PART)),
                addPart(key, id, 2, second, Arrays.copyOfRange(data, PART, data.length)));
        s3.completeMultipartUpload(b -> b.bucket(BUCKET).key(key).uploadId(id).multipartUpload(m -> m.parts(parts)));
        var object = s3.getObjectAsBytes(b -> b.bucket(BUCKET).key(key));
        assertThat(object.asByteArray()).isEqualTo(data);
        assertThat(object.response().serverSideEncryptionAsString()).isEqualTo(expected);
        VolumeStore store =
                S3Fixture.client().store(S3Fixture.plane().resolve(BUCKET).orElseThrow());
        try (EntryReader reader = store.open(key, CallOptions.DEFAULT).orElseThrow()) {
            assertThat(reader.entry().getExtentsList())
                    .allMatch(extent -> extent.getForm().getKeyName().equals(expected == null ? "" : "first"));
        }
    }

    private static CompletedPart addPart(String key, String id, int number, String source, byte[] bytes) {
        CompletedPart.Builder part = CompletedPart.builder().partNumber(number);
        if ("new".equals(source)) {
            var sent = s3.uploadPart(
                    b -> b.bucket(BUCKET)
                            .key(key)
                            .uploadId(id)
                            .partNumber(number)
                            .checksumAlgorithm("CRC32"),
                    RequestBody.fromBytes(bytes));
            return part.eTag(sent.eTag()).checksumCRC32(sent.checksumCRC32()).build();
        }
        s3.putObject(b -> b.bucket(BUCKET).key(key).serverSideEncryption(source), RequestBody.fromBytes(bytes));
        var copied = s3.uploadPartCopy(b -> b.sourceBucket(BUCKET)
                        .sourceKey(key)
                        .destinationBucket(BUCKET)
                        .destinationKey(key)
                        .uploadId(id)
                        .partNumber(number))
                .copyPartResult();
        return part.eTag(copied.eTag()).checksumCRC32(copied.checksumCRC32()).build();
    }

    @Test
    void partsNeedTheKeyOfTheirUpload() {
        byte[] first = content(PART + 1);
        byte[] last = content(70_000);
        put("part-source", last, OTHER);
        String id = s3.createMultipartUpload(b -> b.bucket(BUCKET)
                        .key("parts")
                        .sseCustomerAlgorithm("AES256")
                        .sseCustomerKey(KEY.base64())
                        .sseCustomerKeyMD5(KEY.md5()))
                .uploadId();
        assertThatThrownBy(() -> s3.uploadPart(
                        b -> b.bucket(BUCKET).key("parts").uploadId(id).partNumber(1), RequestBody.fromString("x")))
                .matches(error("InvalidRequest", 400));
        assertThatThrownBy(() -> part("parts", id, 1, new byte[1], OTHER)).matches(error("InvalidRequest", 400));
        CompletedPart one = part("parts", id, 1, first, KEY);
        CompletedPart two = CompletedPart.builder()
                .partNumber(2)
                .eTag(s3.uploadPartCopy(b -> b.sourceBucket(BUCKET)
                                .sourceKey("part-source")
                                .destinationBucket(BUCKET)
                                .destinationKey("parts")
                                .uploadId(id)
                                .partNumber(2)
                                .copySourceSSECustomerAlgorithm("AES256")
                                .copySourceSSECustomerKey(OTHER.base64())
                                .copySourceSSECustomerKeyMD5(OTHER.md5())
                                .sseCustomerAlgorithm("AES256")
                                .sseCustomerKey(KEY.base64())
                                .sseCustomerKeyMD5(KEY.md5()))
                        .copyPartResult()
                        .eTag())
                .build();
        assertThat(s3.listParts(b -> b.bucket(BUCKET).key("parts").uploadId(id)).parts())
                .extracting(part -> part.size())
                .containsExactly((long) first.length, (long) last.length);
        s3.completeMultipartUpload(
                b -> b.bucket(BUCKET).key("parts").uploadId(id).multipartUpload(m -> m.parts(one, two)));
        byte[] whole = Arrays.copyOf(first, first.length + last.length);
        System.arraycopy(last, 0, whole, first.length, last.length);
        assertThat(get("parts", KEY, null)).isEqualTo(whole);
        assertThat(get("parts", KEY, "bytes=" + (PART - 100) + "-" + (PART + 50_000)))
                .isEqualTo(Arrays.copyOfRange(whole, PART - 100, PART + 50_001));
        assertThat(s3.getObjectAsBytes(b -> {
                            b.bucket(BUCKET).key("parts").partNumber(2);
                            KEY.get(b);
                        })
                        .asByteArray())
                .isEqualTo(last);
    }

    @Test
    void bucketMayEncryptByDefault() {
        s3.createBucket(b -> b.bucket("encrypted"));
        assertThatThrownBy(() -> s3.getBucketEncryption(b -> b.bucket("encrypted")))
                .matches(error("ServerSideEncryptionConfigurationNotFoundError", 404));
        s3.putBucketEncryption(b -> b.bucket("encrypted")
                .serverSideEncryptionConfiguration(c -> c.rules(
                        r -> r.applyServerSideEncryptionByDefault(d -> d.sseAlgorithm(ServerSideEncryption.AES256)))));
        assertThat(s3.getBucketEncryption(b -> b.bucket("encrypted"))
                        .serverSideEncryptionConfiguration()
                        .rules())
                .singleElement()
                .satisfies(rule -> assertThat(
                                rule.applyServerSideEncryptionByDefault().sseAlgorithm())
                        .isEqualTo(ServerSideEncryption.AES256));
        byte[] data = content(10_000);
        PutObjectResponse put = s3.putObject(b -> b.bucket("encrypted").key("x"), RequestBody.fromBytes(data));
        assertThat(put.serverSideEncryption()).isEqualTo(ServerSideEncryption.AES256);
        assertThat(s3.getObjectAsBytes(b -> b.bucket("encrypted").key("x"))).satisfies(got -> {
            assertThat(got.asByteArray()).isEqualTo(data);
            assertThat(got.response().serverSideEncryption()).isEqualTo(ServerSideEncryption.AES256);
            assertThat(got.response().eTag()).isEqualTo(put.eTag());
        });
        s3.copyObject(b -> b.sourceBucket("encrypted")
                .sourceKey("x")
                .destinationBucket("encrypted")
                .destinationKey("y"));
        assertThat(s3.getObjectAsBytes(b -> b.bucket("encrypted").key("y")).asByteArray())
                .isEqualTo(data);
        put("with-key", data, KEY);
        s3.putObject(b -> b.bucket("encrypted").key("new").writeOffsetBytes(0L), RequestBody.fromString("more"));
        assertThat(s3.headObject(b -> b.bucket("encrypted").key("new")).serverSideEncryption())
                .isEqualTo(ServerSideEncryption.AES256);
        assertThatThrownBy(() -> s3.putBucketEncryption(b -> b.bucket("encrypted")
                        .serverSideEncryptionConfiguration(c -> c.rules(r -> r.applyServerSideEncryptionByDefault(
                                d -> d.sseAlgorithm(ServerSideEncryption.AWS_KMS_DSSE))))))
                .matches(error("NotImplemented", 501));
        s3.deleteBucketEncryption(b -> b.bucket("encrypted"));
        s3.putObject(b -> b.bucket("encrypted").key("plain"), RequestBody.fromString("p"));
        assertThat(s3.headObject(b -> b.bucket("encrypted").key("plain")).serverSideEncryption())
                .isNull();
        assertThat(s3.getObjectAsBytes(b -> b.bucket("encrypted").key("x")).asByteArray())
                .isEqualTo(data);
    }

    @Test
    void keyIdsNameKeysOfTheCluster() {
        s3.createBucket(b -> b.bucket("kms"));
        String arn = "arn:aws:kms:us-east-1:111122223333:key/first";
        s3.putBucketEncryption(b -> b.bucket("kms")
                .serverSideEncryptionConfiguration(c -> c.rules(r -> r.bucketKeyEnabled(true)
                        .applyServerSideEncryptionByDefault(d ->
                                d.sseAlgorithm(ServerSideEncryption.AWS_KMS).kmsMasterKeyID(arn)))));
        assertThat(s3.getBucketEncryption(b -> b.bucket("kms"))
                        .serverSideEncryptionConfiguration()
                        .rules()
                        .get(0)
                        .applyServerSideEncryptionByDefault()
                        .kmsMasterKeyID())
                .isEqualTo(arn);
        byte[] data = content(100_000);
        s3.putObject(b -> b.bucket("kms").key("x").bucketKeyEnabled(true), RequestBody.fromBytes(data));
        assertThat(s3.getObjectAsBytes(b -> b.bucket("kms").key("x"))).satisfies(got -> {
            assertThat(got.asByteArray()).isEqualTo(data);
            assertThat(got.response().serverSideEncryption()).isEqualTo(ServerSideEncryption.AWS_KMS);
            assertThat(got.response().ssekmsKeyId()).isEqualTo("first");
        });
        assertThatThrownBy(() -> s3.putObject(
                        b -> b.bucket("kms")
                                .key("y")
                                .serverSideEncryption(ServerSideEncryption.AWS_KMS)
                                .ssekmsKeyId("other"),
                        RequestBody.fromString("y")))
                .matches(error("KMS.NotFoundException", 400));
    }

    private static PutObjectResponse put(String key, byte[] data, Key with) {
        return s3.putObject(
                b -> {
                    b.bucket(BUCKET).key(key);
                    with.put(b);
                },
                RequestBody.fromBytes(data));
    }

    private static byte[] get(String key, Key with, String range) {
        return s3.getObjectAsBytes(b -> {
                    b.bucket(BUCKET).key(key).range(range);
                    with.get(b);
                })
                .asByteArray();
    }

    private static CompletedPart part(String key, String id, int number, byte[] data, Key with) {
        return CompletedPart.builder()
                .partNumber(number)
                .eTag(s3.uploadPart(
                                b -> b.bucket(BUCKET)
                                        .key(key)
                                        .uploadId(id)
                                        .partNumber(number)
                                        .sseCustomerAlgorithm("AES256")
                                        .sseCustomerKey(with.base64())
                                        .sseCustomerKeyMD5(with.md5()),
                                RequestBody.fromBytes(data))
                        .eTag())
                .build();
    }
}
