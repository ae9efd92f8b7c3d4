package io.moorage.it.s3;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.volume.VolumeStore;
import io.moorage.it.S3Fixture;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.ExtentForm;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.Precondition;
import io.moorage.testkit.TestControlPlane;
import java.io.ByteArrayInputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;

/** Every combination of compression, encryption of extents and deduplication, through S3, REST and the KV API. */
@ExtendWith(S3Fixture.class)
class FormsOverAllApisTest {
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final int PART = 5 << 20;

    static IntStream combinations() {
        return IntStream.range(1, 12);
    }

    private static byte[] text(int length) {
        StringBuilder text = new StringBuilder();
        while (text.length() < length) {
            text.append("GET /index.html HTTP/1.1 200 request ")
                    .append(text.length())
                    .append('\n');
        }
        return text.substring(0, length).getBytes(StandardCharsets.US_ASCII);
    }

    private static byte[] send(HttpRequest.Builder request) throws Exception {
        HttpResponse<byte[]> response = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
        assertThat(response.statusCode()).isBetween(200, 206);
        return response.body();
    }

    @ParameterizedTest
    @MethodSource("combinations")
    void allApisSeeThePlainBytes(int combination) throws Exception {
        String name = "forms-" + combination;
        try (S3Client s3 = S3Clients.alice()) {
            s3.createBucket(b -> b.bucket(name));
        }
        VolumeStore store = S3Fixture.volume(name);
        FormPolicy.Builder form = FormPolicy.newBuilder()
                .setCodecValue(combination / 4)
                .setLevel(1)
                .setKeyGeneration(combination % 2)
                .setDeduplicate((combination & 2) != 0)
                .setChunkKey(ByteString.copyFromUtf8(name));
        byte[] part = text(PART);
        byte[] small = text(300_000);
        String files = "/storage/volumes/" + name + "/files/";
        try (S3Client s3 = S3Clients.alice()) {
            s3.putBucketVersioning(b -> b.bucket(name).versioningConfiguration(c -> c.status("Enabled")));
            TestControlPlane.changeSettings(S3Fixture.client(), name, spec -> spec.setForm(form));
            send(S3Fixture.apiRequest(files + "a").PUT(HttpRequest.BodyPublishers.ofByteArray(small)));
            String first = s3.headObject(b -> b.bucket(name).key("a")).versionId();
            S3Fixture.client()
                    .calls()
                    .submit(
                            store.volume(),
                            Command.newBuilder()
                                    .setCreatePin(
                                            CreatePin.newBuilder().setName("s").setKind(PinKind.PIN_KIND_SNAPSHOT)),
                            CallOptions.DEFAULT);

            String id = s3.createMultipartUpload(b -> b.bucket(name).key("b")).uploadId();
            String one = s3.uploadPart(
                            b -> b.bucket(name).key("b").uploadId(id).partNumber(1), RequestBody.fromBytes(part))
                    .eTag();
            String two = s3.uploadPartCopy(b -> b.sourceBucket(name)
                            .sourceKey("a")
                            .copySourceRange("bytes=70000-209999")
                            .destinationBucket(name)
                            .destinationKey("b")
                            .uploadId(id)
                            .partNumber(2))
                    .copyPartResult()
                    .eTag();
            s3.completeMultipartUpload(b -> b.bucket(name)
                    .key("b")
                    .uploadId(id)
                    .multipartUpload(m -> m.parts(
                            CompletedPart.builder().partNumber(1).eTag(one).build(),
                            CompletedPart.builder().partNumber(2).eTag(two).build())));
            s3.copyObject(b ->
                    b.sourceBucket(name).sourceKey("b").destinationBucket(name).destinationKey("a"));
            for (byte[] more : List.of(text(10), small)) {
                store.append(
                        "a",
                        "",
                        Precondition.getDefaultInstance(),
                        new ByteArrayInputStream(more),
                        more.length,
                        CallOptions.DEFAULT);
            }

            byte[] whole = Bytes.concat(part, Arrays.copyOfRange(small, 70_000, 210_000), text(10), small);
            String range = "bytes=" + (PART - 100_000) + "-" + (PART + 249_999);
            assertThat(send(S3Fixture.apiRequest(files + "a"))).isEqualTo(whole);
            assertThat(s3.getObjectAsBytes(b -> b.bucket(name).key("a").range(range))
                            .asByteArray())
                    .isEqualTo(send(S3Fixture.apiRequest(files + "a").header("Range", range)))
                    .isEqualTo(Arrays.copyOfRange(whole, PART - 100_000, PART + 250_000));
            assertThat(s3.getObjectAsBytes(b -> b.bucket(name).key("a").versionId(first))
                            .asByteArray())
                    .isEqualTo(small);
            assertThat(send(S3Fixture.apiRequest(files + "a?snapshot=s"))).isEqualTo(small);
            s3.putObject(b -> b.bucket(name).key("c"), RequestBody.fromBytes(small));
            assertThat(send(S3Fixture.apiRequest("/kv/" + name + "/c"))).isEqualTo(small);
        }
        try (EntryReader reader = store.open("b", CallOptions.DEFAULT).orElseThrow()) {
            ExtentForm stored = reader.entry().getExtents(0).getForm();
            assertThat(stored.getCodec()).isEqualTo(form.getCodec());
            assertThat(stored.getKey().size()).isEqualTo(32 * form.getKeyGeneration());
            assertThat(!stored.getChunkHash().isEmpty()).isEqualTo(form.getDeduplicate());
        }
    }
}
