package io.moorage.api.s3.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.S3Target;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Signatures of other implementations: the published test suite of AWS, and botocore's signer for S3. */
class SignatureV4VectorsTest {
    private static final Instant BOTOCORE_TIME = Instant.parse("2024-02-29T23:59:01Z");

    static List<SignedRequests> awsTestSuite() {
        return SignedRequests.read("aws-test-suite.txt");
    }

    static List<SignedRequests> botocore() {
        return SignedRequests.read("botocore.txt");
    }

    @Test
    void allVectorsAreRead() {
        assertThat(awsTestSuite()).hasSize(59);
        assertThat(botocore()).hasSize(58);
    }

    @ParameterizedTest
    @MethodSource("awsTestSuite")
    void agreesWithTheSuiteOfAws(SignedRequests request) {
        SignatureV4.Scope scope = new SignatureV4.Scope("20150830", "us-east-1", "service");
        byte[] key = SignatureV4.signingKey("wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY", scope);
        List<String> signedHeaders = List.of(request.notes().get("signed").split(";"));

        assertThat(SignedPaths.spellings(request.path()))
                .map(path -> SignatureV4.canonicalRequest(
                        request.method(),
                        path,
                        request.parsedQuery().canonical("X-Amz-Signature"),
                        request.headers(),
                        signedHeaders,
                        request.notes().get("payload")))
                .map(canonical -> SignatureV4.sign(key, SignatureV4.stringToSign("20150830T123600Z", scope, canonical)))
                .contains(request.notes().get("signature"));
    }

    @ParameterizedTest
    @MethodSource("botocore")
    void acceptsWhatBotocoreSignsAndNothingElse(SignedRequests request) {
        SignatureV4Verifier verifier =
                TestKeys.verifier(TestKeys.withSecret("wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"));
        RequestHead head = RequestHead.of(
                request.method(), request.path(), request.query(), request.headers(), BOTOCORE_TIME.plusSeconds(60));

        assertThat(verifier.verify(head, TestKeys.newClient()).principal().name())
                .isEqualTo("ann");
        String key = URLDecoder.decode(request.name().split(" ")[0], StandardCharsets.UTF_8);
        assertThat(S3Target.parse(request.path(), "", head.host(), List.of())).isEqualTo(new S3Target("bucket", key));

        RequestHead other = RequestHead.of(
                request.method(), request.path() + "x", request.query(), request.headers(), BOTOCORE_TIME);
        assertThatThrownBy(() -> verifier.verify(other, TestKeys.newClient()))
                .extracting(e -> ((S3Exception) e).code())
                .isEqualTo(S3ErrorCode.SIGNATURE_DOES_NOT_MATCH);
    }
}
