package io.moorage.api.s3.auth;

import static io.moorage.it.fuzz.FuzzedRequest.CLIENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3Address;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.security.FailedLogins;
import io.moorage.api.security.Principal;
import io.moorage.api.security.token.SessionTokens;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.it.fuzz.FuzzTarget;
import io.moorage.it.fuzz.FuzzedRequest;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Signatures of Versions 4 and 2: in headers, in links, in forms, and for STS. Only an S3Exception refuses one, and no request is valid
 * for two secrets. The query of a POST to /form stands for the fields of a form.
 */
@NullMarked
public final class SignaturesTarget implements FuzzTarget {

    private static final String SECRET = "secret";
    private static final String TIME = "20130524T000000Z";
    private static final String DATE = "Fri, 24 May 2013 00:00:00 GMT";
    private static final String CREDENTIAL = "AK/20130524/us-east-1/%s/aws4_request";
    private static final List<String> MOUNTS = List.of("/s3");
    private static final String SIGNATURE = "{signature}";

    private final SessionTokens sessions = new SessionTokens(null, null);

    @Override
    public List<byte[]> seeds() {
        String s3 = CREDENTIAL.formatted("s3");
        String empty = SignatureV4.SHA256_OF_EMPTY_BODY;
        String headers = "\nhost:h\nx-amz-content-sha256:" + empty + "\nx-amz-date:" + TIME;
        String authorization =
                "\nAuthorization:AWS4-HMAC-SHA256 Credential=%s, SignedHeaders=host;x-amz-content-sha256;x-amz-date, Signature="
                        + SIGNATURE;
        String link = "X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=" + s3 + "&X-Amz-Date=" + TIME
                + "&X-Amz-Expires=60&X-Amz-SignedHeaders=host&X-Amz-Signature=";
        String token = Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString("{\"alg\":\"dir\",\"enc\":\"A256GCM\",\"kid\":\"1\"}".getBytes(StandardCharsets.UTF_8));
        return FuzzTarget.utf8(
                signed("PUT /b/a%20b?partNumber=1&uploadId=x%2F" + headers + authorization.formatted(s3), "s3", empty),
                signed("POST /sts" + headers + authorization.formatted(CREDENTIAL.formatted("sts")), "sts", empty),
                signed("GET /s3/b/k?" + link + SIGNATURE + "\nhost:h", "s3", "UNSIGNED-PAYLOAD"),
                "GET /b/k?acl\nDate:" + DATE + "\nx-amz-meta-a:b\nAuthorization:AWS AK:"
                        + SignatureV2.sign(SECRET, "GET\n\n\n" + DATE + "\nx-amz-meta-a:b\n/b/k?acl"),
                "GET /b/k?AWSAccessKeyId=AK&Expires=1400000000&Signature="
                        + SignatureV2.sign(SECRET, "GET\n\n\n1400000000\n/b/k"),
                "POST /form?policy=e30&x-amz-algorithm=AWS4-HMAC-SHA256&x-amz-credential=" + s3 + "&x-amz-date=" + TIME
                        + "&x-amz-signature=" + SignatureV4.sign(key("s3"), "e30"),
                "POST /form?policy=e30&awsaccesskeyid=AK&signature="
                        + SignatureV2.sign(SECRET, "e30").replace("+", "%2B") + "\nx-amz-security-token:" + token
                        + "..AAAAAAAAAAAAAAAA.AAAA.AAAAAAAAAAAAAAAAAAAAAA");
    }

    private static SignatureV4.Scope scope(String service) {
        return new SignatureV4.Scope("20130524", "us-east-1", service);
    }

    private static byte[] key(String service) {
        return SignatureV4.signingKey(SECRET, scope(service));
    }

    private static String signed(String request, String service, String payload) {
        RequestHead head = new FuzzedRequest(request.getBytes(StandardCharsets.UTF_8)).head();
        List<String> names = head.headers().names().stream()
                .filter(name -> !name.equalsIgnoreCase("Authorization"))
                .toList();
        String canonical = SignatureV4.canonicalRequest(
                head.method(),
                head.rawPath(),
                head.query().canonical(SignatureClaim.SIGNATURE_PARAMETER),
                head.headers(),
                names,
                payload);
        return request.replace(
                SIGNATURE, SignatureV4.sign(key(service), SignatureV4.stringToSign(TIME, scope(service), canonical)));
    }

    @Override
    public boolean check(byte[] input) {
        boolean isAuthenticated = authenticates(input, SECRET);
        assertThat(isAuthenticated && authenticates(input, "another"))
                .as("valid for two secrets")
                .isFalse();
        return isAuthenticated;
    }

    private boolean authenticates(byte[] input, String secret) {
        // A new verifier each time: one that has seen many wrong signatures refuses all.
        SignatureV4Verifier version4 = new SignatureV4Verifier(
                id -> Optional.of(new AccessKey(id, secret, FuzzedRequest.USER)), new FailedLogins(), sessions);
        S3Signatures signatures = new S3Signatures(version4, new SignedPaths(MOUNTS, 8000, 9000, name -> false), true);
        try {
            FuzzedRequest request = new FuzzedRequest(input);
            RequestHead head = request.head();
            Principal principal = switch (head.method() + " " + head.rawPath()) {
                case "POST /sts" ->
                    Principal.ofKey(
                            version4.verifySecurityTokenRequest(head, List.of("/sts"), request.body(), CLIENT)
                                    .user(),
                            "AK");
                case "POST /form" -> signatures.verifyForm(fields(head), CLIENT);
                default ->
                    signatures
                            .verify(
                                    head,
                                    S3Address.parse(
                                            head.rawPath(), "", head.host().startsWith("b.") ? "b" : ""),
                                    CLIENT)
                            .principal();
            };
            return !principal.isAnonymous();
        } catch (S3Exception e) {
            return false;
        }
    }

    private static Map<String, String> fields(RequestHead head) {
        Map<String, String> fields = new HashMap<>();
        head.query().parameters().forEach(parameter -> fields.put(parameter.name(), parameter.value()));
        return fields;
    }
}
