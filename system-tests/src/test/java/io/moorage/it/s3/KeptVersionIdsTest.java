package io.moorage.it.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.PutOptions;
import io.moorage.client.volume.FileBatches;
import io.moorage.client.volume.VolumeStore;
import io.moorage.it.S3Fixture;
import io.moorage.protocol.v1.Original;
import io.moorage.protocol.v1.Precondition;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.DeletedObject;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsResponse;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.ObjectVersion;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.Tag;

/** Writes versions with the ids of other stores through the client library, and uses them over S3. */
@NullMarked
@ExtendWith(S3Fixture.class)
class KeptVersionIdsTest {
    private static final String MINIO = "3f0c7b1e-9a54-4c0f-8a55-0d1f6f3b2a01";
    private static final String AMAZON = "3/L4kqtJlcpXroDTDmJ+rmSpXd3dIbrHY+MTRCxf3vjVBH40Nr8X8gdRQBpUMLUo";
    private static final String MARKER = "3f0c7b1e-9a54-4c0f-8a55-0d1f6f3b2a02";

    /** Oldest first. */
    private static final List<String> IDS = List.of("7", MINIO, "null", AMAZON, "900000000000");

    private static final Instant WRITTEN = Instant.parse("2020-02-03T04:05:06Z");
    private static final AtomicInteger NAMES = new AtomicInteger();

    private final S3Client s3 = S3Clients.alice();
    private final String bucket = "kept-ids-" + NAMES.incrementAndGet();
    private final VolumeStore volume = S3Fixture.volume(bucket);

    @BeforeEach
    void fill() throws IOException {
        s3.putBucketVersioning(
                request -> request.bucket(bucket).versioningConfiguration(versioning -> versioning.status("Enabled")));
        for (String id : IDS) {
            PutOptions options = new PutOptions("k", "", List.of(), original(id), List::of);
            volume.batches()
                    .put(
                            List.of(new FileBatches.SmallFile(options, ByteString.copyFrom(id, UTF_8))),
                            CallOptions.DEFAULT,
                            (file, failure) -> {
                                throw failure;
                            });
        }
    }

    @AfterEach
    void close() {
        s3.close();
    }

    @Test
    void callsTakeAndShowTheIds() {
        for (String id : IDS) {
            var object = s3.getObjectAsBytes(
                    request -> request.bucket(bucket).key("k").versionId(id));
            assertThat(object.asUtf8String()).isEqualTo(id);
            assertThat(object.response().versionId()).isEqualTo(id);
            assertThat(object.response().lastModified()).isEqualTo(WRITTEN);

            assertThat(s3.putObjectTagging(request -> request.bucket(bucket)
                                    .key("k")
                                    .versionId(id)
                                    .tagging(tags -> tags.tagSet(
                                            Tag.builder().key("a").value("b").build())))
                            .versionId())
                    .isEqualTo(id);

            var copy = s3.copyObject(request -> request.sourceBucket(bucket)
                    .sourceKey("k")
                    .sourceVersionId(id)
                    .destinationBucket(bucket)
                    .destinationKey("copy"));
            assertThat(copy.copySourceVersionId()).isEqualTo(id);
            assertThat(copy.versionId()).isNotIn(IDS);
        }
        String next = s3.putObject(request -> request.bucket(bucket).key("k"), RequestBody.empty())
                .versionId();
        assertThat(s3.listObjectVersions(request -> request.bucket(bucket).prefix("k"))
                        .versions())
                .extracting(ObjectVersion::versionId)
                .containsExactly(next, "900000000000", AMAZON, "null", MINIO, "7");
    }

    @Test
    void neitherPositionsNorUnknownIdsSelectAVersion() {
        long position = volume.stat("k", CallOptions.DEFAULT).orElseThrow().getVersion();
        for (String id : List.of(Long.toString(position), "07", MARKER)) {
            assertFails(
                    () -> s3.getObjectAsBytes(
                            request -> request.bucket(bucket).key("k").versionId(id)),
                    "NoSuchVersion");
            s3.deleteObject(request -> request.bucket(bucket).key("k").versionId(id));
        }
        assertFails(
                () -> s3.getObjectAsBytes(
                        request -> request.bucket(bucket).key("k").versionId("nonsense")),
                "InvalidArgument");
        assertThat(s3.listObjectVersions(request -> request.bucket(bucket)).versions())
                .hasSameSizeAs(IDS);
    }

    @Test
    void aDeleteMarkerKeepsItsId() {
        volume.delete("k", original(MARKER), CallOptions.DEFAULT);

        var marker = s3.listObjectVersions(request -> request.bucket(bucket))
                .deleteMarkers()
                .getFirst();
        assertThat(marker.versionId()).isEqualTo(MARKER);
        assertThat(marker.lastModified()).isEqualTo(WRITTEN);
        assertThat(s3.deleteObjects(request -> request.bucket(bucket)
                                .delete(delete -> delete.objects(ObjectIdentifier.builder()
                                        .key("k")
                                        .versionId(MARKER)
                                        .build())))
                        .deleted())
                .extracting(DeletedObject::deleteMarkerVersionId)
                .containsExactly(MARKER);
        assertThat(s3.headObject(request -> request.bucket(bucket).key("k")).versionId())
                .isEqualTo(IDS.getLast());
    }

    @Test
    void aClientThatDeletesAllButTheNewestVersionSeesEachOnce() {
        List<String> seen = new ArrayList<>();
        for (ListObjectVersionsResponse page :
                s3.listObjectVersionsPaginator(request -> request.bucket(bucket).maxKeys(1))) {
            for (ObjectVersion version : page.versions()) {
                seen.add(version.versionId());
                if (seen.size() > 1) {
                    s3.deleteObject(request -> request.bucket(bucket).key("k").versionId(version.versionId()));
                }
            }
        }
        assertThat(seen).isEqualTo(IDS.reversed());
    }

    private static Precondition original(String id) {
        return Precondition.newBuilder()
                .setOriginal(Original.newBuilder().setVersionId(id).setModifiedAtMs(WRITTEN.toEpochMilli()))
                .build();
    }

    private static void assertFails(ThrowingCallable call, String code) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        S3Exception.class,
                        e -> assertThat(e.awsErrorDetails().errorCode()).isEqualTo(code));
    }
}
