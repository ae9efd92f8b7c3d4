package io.moorage.api.s3.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.moorage.protocol.PercentCoding;
import java.util.List;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.StringLength;

class S3TargetTest {
    private static final List<String> DOMAINS = List.of("s3.example.org", "localhost");

    private static S3Target parse(String path) {
        return S3Target.parse(path, "", "10.0.0.1:9000", DOMAINS);
    }

    private static S3ErrorCode refused(String path) {
        return catchThrowableOfType(S3Exception.class, () -> parse(path)).code();
    }

    @Example
    void pathStyle() {
        assertThat(parse("/").level()).isEqualTo(S3Target.Level.SERVICE);
        assertThat(parse("/bucket").level()).isEqualTo(S3Target.Level.BUCKET);
        assertThat(parse("/bucket/").level()).isEqualTo(S3Target.Level.BUCKET);
        assertThat(parse("/bucket/a/b")).isEqualTo(new S3Target("bucket", "a/b"));
        assertThat(parse("/bucket//a")).isEqualTo(new S3Target("bucket", "/a"));
        assertThat(parse("/bucket/a//b/")).isEqualTo(new S3Target("bucket", "a//b/"));
        assertThat(parse("/bucket/a+b%20c%2Bd%2Fe%25")).isEqualTo(new S3Target("bucket", "a+b c+d/e%"));
        assertThat(parse("/bucket/%F0%9F%98%80").key()).isEqualTo("😀");
        assertThat(parse("/bucket/..").key()).isEqualTo("..");
    }

    @Example
    void mounted() {
        assertThat(S3Target.parse("/s3", "/s3", "h", DOMAINS).level()).isEqualTo(S3Target.Level.SERVICE);
        assertThat(S3Target.parse("/s3/", "/s3", "h", DOMAINS).level()).isEqualTo(S3Target.Level.SERVICE);
        assertThat(S3Target.parse("/s3/b/k", "/s3", "h", DOMAINS)).isEqualTo(new S3Target("b", "k"));
        assertThat(S3Target.parse("/s3/s3/s3", "/s3", "h", DOMAINS)).isEqualTo(new S3Target("s3", "s3"));
    }

    @Example
    void virtualHostStyle() {
        for (String host :
                List.of("my.bucket.s3.example.org", "MY.bucket.S3.example.org:9000", "my.bucket.localhost:1")) {
            assertThat(S3Target.parse("/b/k", "", host, DOMAINS)).isEqualTo(new S3Target("my.bucket", "b/k"));
            assertThat(S3Target.parse("/", "", host, DOMAINS)).isEqualTo(new S3Target("my.bucket", ""));
            assertThat(S3Target.parse("//k", "", host, DOMAINS)).isEqualTo(new S3Target("my.bucket", "/k"));
        }
        for (String host : List.of("s3.example.org", "localhost:9000", "evils3.example.org", "[::1]:9000", "")) {
            assertThat(S3Target.parse("/b/k", "", host, DOMAINS)).isEqualTo(new S3Target("b", "k"));
        }
    }

    @Example
    void malformedPaths() {
        assertThat(refused("/bucket/%")).isEqualTo(S3ErrorCode.INVALID_URI);
        assertThat(refused("/bucket/%4")).isEqualTo(S3ErrorCode.INVALID_URI);
        assertThat(refused("/bucket/%zz")).isEqualTo(S3ErrorCode.INVALID_URI);
        assertThat(refused("/bucket/%ff")).isEqualTo(S3ErrorCode.INVALID_URI);
        assertThat(refused("/bucket/%c0%af")).isEqualTo(S3ErrorCode.INVALID_URI);
        assertThat(refused("//key")).isEqualTo(S3ErrorCode.INVALID_URI);
        assertThat(parse("/bucket/" + "k".repeat(1280)).key()).hasSize(1280);
        assertThat(parse("/bucket/.snapshot/s/" + "k".repeat(1280)).key()).hasSize(1292);
        assertThat(refused("/bucket/" + "k".repeat(1281))).isEqualTo(S3ErrorCode.KEY_TOO_LONG);
        assertThat(parse("/bucket/" + "%C3%A9".repeat(512)).key()).hasSize(512);
        assertThat(refused("/bucket/" + "%C3%A9".repeat(640) + "k")).isEqualTo(S3ErrorCode.KEY_TOO_LONG);
    }

    @Property(seed = "1")
    void everyKeySurvivesItsEncoding(@ForAll @StringLength(min = 1, max = 100) String text) {
        String key = text.replaceAll("[\\uD800-\\uDFFF]", "x");
        assertThat(parse("/bucket/" + PercentCoding.encodePath(key)).key()).isEqualTo(key);
        assertThat(parse("/bucket/" + PercentCoding.encode(key)).key()).isEqualTo(key);
        assertThat(Query.parse("a=" + PercentCoding.encode(key)).first("a")).contains(key);
    }

    @Property(seed = "1")
    void anyPathAndQueryIsParsedOrRefused(@ForAll @StringLength(max = 60) String text) {
        for (Runnable parsing : List.<Runnable>of(
                () -> S3Target.parse("/" + text, "/s3", text, DOMAINS),
                () -> Query.parse(text).canonical(""),
                () -> ReadConditions.of(Headers.of("If-Match", text, "If-Modified-Since", text), ""))) {
            Throwable thrown = catchThrowable(parsing::run);
            assertThat(thrown == null || thrown instanceof S3Exception)
                    .as("%s", thrown)
                    .isTrue();
        }
    }

    @Example
    void theLongestDomainCountsAndIsNoBucket() {
        List<String> nested = List.of("localhost", "s3.localhost");
        assertThat(S3Target.bucketInHost("photos.s3.localhost:9000", nested)).isEqualTo("photos");
        assertThat(S3Target.bucketInHost("Photos.localhost.", nested)).isEqualTo("photos");
        assertThat(S3Target.bucketInHost("s3.localhost:9000", nested)).isEmpty();
        assertThat(S3Target.bucketInHost("notlocalhost", nested)).isEmpty();
    }
}
