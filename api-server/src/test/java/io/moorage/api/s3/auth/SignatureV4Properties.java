package io.moorage.api.s3.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.protocol.PercentCoding;
import java.time.Instant;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.NotBlank;
import net.jqwik.api.constraints.NotEmpty;
import net.jqwik.api.constraints.StringLength;

/** Any signature yields a caller or an S3 error, and only the signed request is accepted. */
class SignatureV4Properties {
    private static final Instant TIME = Instant.parse("2013-05-24T00:00:00Z");
    private static final SignatureV4.Scope SCOPE = new SignatureV4.Scope("20130524", "us-east-1", "s3");

    private final SignatureV4Verifier verifier = TestKeys.verifier(TestKeys.withSecret("secret"));

    @Property(seed = "1")
    void anyAuthorizationIsParsedOrRefused(@ForAll @NotBlank @StringLength(max = 200) String authorization) {
        for (String prefix :
                new String[] {"", "AWS4-HMAC-SHA256 ", "AWS4-HMAC-SHA256 Credential=a/20130524/r/s3/aws4_request,"}) {
            RequestHead head = RequestHead.of(
                    "GET",
                    "/",
                    null,
                    Headers.of(
                            "Host", "h",
                            "x-amz-date", "20130524T000000Z",
                            "x-amz-content-sha256", "UNSIGNED-PAYLOAD",
                            "Authorization", prefix + authorization),
                    TIME);
            assertThat(catchThrowable(() -> verifier.verify(head, TestKeys.newClient())))
                    .isInstanceOf(S3Exception.class);
        }
    }

    @Property(seed = "1")
    void anyQueryIsParsedOrRefused(@ForAll @StringLength(max = 100) String value, @ForAll("parameter") String name) {
        String query = "X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=a%2F20130524%2Fr%2Fs3%2Faws4_request"
                + "&X-Amz-Date=20130524T000000Z&X-Amz-Expires=60&X-Amz-SignedHeaders=host&X-Amz-Signature=00";
        RequestHead head = RequestHead.of(
                "GET",
                "/",
                query.replaceAll(name + "=[^&]*", name + "=" + PercentCoding.encode(value)),
                Headers.of("Host", "h"),
                TIME);
        assertThat(catchThrowable(() -> verifier.verify(head, TestKeys.newClient())))
                .isInstanceOf(S3Exception.class);
    }

    @net.jqwik.api.Provide
    net.jqwik.api.Arbitrary<String> parameter() {
        return net.jqwik.api.Arbitraries.of(
                "X-Amz-Algorithm",
                "X-Amz-Credential",
                "X-Amz-Date",
                "X-Amz-Expires",
                "X-Amz-SignedHeaders",
                "X-Amz-Signature");
    }

    @Property(seed = "1")
    void onlyTheSignedRequestIsAccepted(
            @ForAll @NotEmpty @StringLength(max = 40) String key, @ForAll @StringLength(max = 20) String value) {
        String path = "/bucket/" + PercentCoding.encodePath(wellFormed(key));
        String query = "prefix=" + PercentCoding.encode(wellFormed(value));
        RequestHead signed = sign(path, query);

        assertThat(verifier.verify(signed, TestKeys.newClient()).principal().name())
                .isEqualTo("ann");
        for (RequestHead changed : List.of(
                new RequestHead("PUT", signed.rawPath(), signed.query(), signed.headers(), TIME),
                RequestHead.of("GET", path + "a", query, signed.headers(), TIME),
                RequestHead.of("GET", path, query + "a", signed.headers(), TIME))) {
            assertThat(catchThrowable(() -> verifier.verify(changed, TestKeys.newClient())))
                    .isInstanceOfSatisfying(
                            S3Exception.class,
                            e -> assertThat(e.code()).isEqualTo(S3ErrorCode.SIGNATURE_DOES_NOT_MATCH));
        }
    }

    private static RequestHead sign(String path, String query) {
        List<String> names = List.of("host", "x-amz-content-sha256", "x-amz-date");
        Headers headers =
                Headers.of("Host", "h", "x-amz-content-sha256", "UNSIGNED-PAYLOAD", "x-amz-date", "20130524T000000Z");
        String canonical = SignatureV4.canonicalRequest(
                "GET",
                path,
                RequestHead.of("GET", path, query, headers, TIME).query().canonical(""),
                headers,
                names,
                "UNSIGNED-PAYLOAD");
        String signature = SignatureV4.sign(
                SignatureV4.signingKey("secret", SCOPE),
                SignatureV4.stringToSign("20130524T000000Z", SCOPE, canonical));
        return RequestHead.of(
                "GET",
                path,
                query,
                Headers.of(
                        "Host", "h",
                        "x-amz-content-sha256", "UNSIGNED-PAYLOAD",
                        "x-amz-date", "20130524T000000Z",
                        "Authorization",
                                "AWS4-HMAC-SHA256 Credential=AK/" + SCOPE + ", SignedHeaders=" + String.join(";", names)
                                        + ", Signature=" + signature),
                TIME);
    }

    /** Replaces surrogates, which UTF-8 cannot encode. */
    private static String wellFormed(String text) {
        return text.replaceAll("[\\uD800-\\uDFFF]", "x");
    }
}
