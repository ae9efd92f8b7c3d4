package io.moorage.api.s3.object;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.moorage.api.http.ByteRange;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.ReadConditions.EntityTags;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.StringLength;

class RequestHeadersTest {
    @Example
    void copySources() {
        assertThat(CopySource.Address.parse("/b/a%20b+c%2Bd?versionId=7"))
                .isEqualTo(new CopySource.Address("b", "a b c+d", Optional.of("7")));
        assertThat(CopySource.Address.parse("b%2Fk%3FversionId=1").key()).isEqualTo("k?versionId=1");
        for (String bad : new String[] {"", "b", "/b", "b/", "/", "arn:aws:s3:::a/b", "b/k?versionId="}) {
            assertThat(catchThrowableOfType(S3Exception.class, () -> CopySource.Address.parse(bad))
                            .code())
                    .as(bad)
                    .isEqualTo(S3ErrorCode.INVALID_ARGUMENT);
        }
    }

    @Example
    void writeConditions() {
        assertThat(WriteConditions.of(Headers.of()).isEmpty()).isTrue();
        assertThat(WriteConditions.of(Headers.of("If-None-Match", "*")).ifNoneMatch())
                .contains(new EntityTags(true, List.of()));
        assertThat(WriteConditions.of(Headers.of("If-Match", "\"abc\", d", "If-None-Match", "e")))
                .isEqualTo(new WriteConditions(
                        Optional.of(new EntityTags(false, List.of("abc", "d"))),
                        Optional.of(new EntityTags(false, List.of("e"))),
                        Optional.empty()));
    }

    @Example
    void ranges() {
        Map.of(
                        "bytes=0-0", new ByteRange(0, 1),
                        "bytes=0-", new ByteRange(0, 100),
                        "bytes=99-", new ByteRange(99, 1),
                        "bytes=10-1000", new ByteRange(10, 90),
                        "bytes=-1", new ByteRange(99, 1),
                        "bytes=-1000", new ByteRange(0, 100),
                        "bytes=5-9999999999999999999", new ByteRange(5, 95))
                .forEach((header, range) ->
                        assertThat(ObjectReads.range(header, 100)).as(header).contains(range));
        assertThat(new ByteRange(5, 3).contentRange(10)).isEqualTo("bytes 5-7/10");
    }

    @Example
    void ignoredAndUnsatisfiableRanges() {
        for (String ignored :
                new String[] {null, "", "items=0-1", "bytes=0-1,5-6", "bytes=5-1", "bytes=-", "bytes=a-b"}) {
            assertThat(ObjectReads.range(ignored, 100)).as(ignored).isEmpty();
        }
        for (String[] range :
                new String[][] {{"bytes=100-", "100"}, {"bytes=-0", "100"}, {"bytes=0-", "0"}, {"bytes=-5", "0"}}) {
            S3Exception thrown = catchThrowableOfType(
                    S3Exception.class, () -> ObjectReads.range(range[0], Long.parseLong(range[1])));
            assertThat(thrown.code()).isEqualTo(S3ErrorCode.INVALID_RANGE);
            assertThat(thrown.headers()).containsEntry("Content-Range", "bytes */" + range[1]);
        }
    }

    @Property(seed = "1")
    void anyHeaderIsParsedOrRefused(@ForAll @StringLength(max = 60) String text) {
        for (Runnable parsing : List.<Runnable>of(
                () -> CopySource.Address.parse(text),
                () -> ObjectReads.range("bytes=" + text, 100),
                () -> WriteConditions.of(Headers.of("If-Match", text)))) {
            Throwable thrown = catchThrowable(parsing::run);
            assertThat(thrown == null || thrown instanceof S3Exception)
                    .as("%s", thrown)
                    .isTrue();
        }
    }
}
