package io.moorage.api.s3.object;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.admin.control.ControlPlane;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.TestBuckets;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.volumes.VolumeAccess;
import io.moorage.client.MoorageException;
import io.moorage.client.VersionedStore;
import io.moorage.client.VolumeRef;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import java.lang.reflect.Proxy;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Which error a client gets if another write comes between the comparison of an ETag and the put. */
class WriteConditionsTest {
    private static final MoorageException REFUSED =
            new MoorageException(ErrorCode.ERROR_CODE_PRECONDITION_FAILED, "the version is another one");

    @Test
    void anotherEtagIsAFailedPrecondition() {
        assertThat(error("\"old\"", Optional.of(entry(8)))).isEqualTo(S3ErrorCode.PRECONDITION_FAILED);
    }

    @Test
    void aDeletedObjectIsMissing() {
        assertThat(error("\"old\"", Optional.empty())).isEqualTo(S3ErrorCode.NO_SUCH_KEY);
        assertThat(error("*", Optional.empty())).isEqualTo(S3ErrorCode.NO_SUCH_KEY);
    }

    @Test
    void aConditionThatHoldsAgainIsAConflict() {
        Entry same = entry(8);
        String etag = new StoredObject(same).quotedEtag();
        assertThat(error(etag, Optional.of(same))).isEqualTo(S3ErrorCode.CONDITIONAL_REQUEST_CONFLICT);
        assertThat(error("*", Optional.of(same))).isEqualTo(S3ErrorCode.CONDITIONAL_REQUEST_CONFLICT);
    }

    @Test
    void otherFailuresStayAsTheyAre() {
        Bucket bucket = bucket(Optional.empty());
        assertThat(WriteConditions.of(Headers.of("If-None-Match", "*")).translate(REFUSED, bucket, "k"))
                .isSameAs(REFUSED);
        MoorageException full = new MoorageException(ErrorCode.ERROR_CODE_DISK_FULL, "full");
        assertThat(WriteConditions.of(Headers.of("If-Match", "*")).translate(full, bucket, "k"))
                .isSameAs(full);
    }

    private static S3ErrorCode error(String ifMatch, Optional<Entry> current) {
        RuntimeException translated =
                WriteConditions.of(Headers.of("If-Match", ifMatch)).translate(REFUSED, bucket(current), "k");
        return ((S3Exception) translated).code();
    }

    private static Entry entry(long version) {
        return Entry.newBuilder().setKey("b/k").setVersion(version).build();
    }

    /** A bucket in which every key has this entry. */
    private static Bucket bucket(Optional<Entry> current) {
        VersionedStore versions =
                answering(VersionedStore.class, "find", new VersionedStore.Found(current, Optional.empty()));
        VolumeStore store = answering(VolumeStore.class, "versions", versions);
        VolumeRef volume = new VolumeRef("vol", null, 1, Consistency.CONSISTENCY_QUORUM);
        ControlPlane plane = answering(ControlPlane.class, "resolve", Optional.of(volume));
        return TestBuckets.bucket("b", new VolumeAccess(plane, ref -> store, ref -> null));
    }

    private static <T> T answering(Class<T> type, String method, Object answer) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (self, called, args) -> {
            assertThat(called.getName()).isEqualTo(method);
            return answer;
        }));
    }
}
