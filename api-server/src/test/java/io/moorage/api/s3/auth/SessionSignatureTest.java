package io.moorage.api.s3.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.moorage.api.http.ClientConnection;
import io.moorage.api.s3.auth.SignatureV4.Scope;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.security.FailedLogins;
import io.moorage.api.security.Principal;
import io.moorage.api.security.SignIn;
import io.moorage.api.security.token.SessionTokens;
import io.moorage.api.security.token.SessionTokens.IssuedSession;
import io.moorage.api.security.token.SignIns;
import io.moorage.api.security.token.UsersInMemory;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.User;
import io.moorage.protocol.PercentCoding;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Signatures with temporary credentials, and those of requests to the Security Token Service. */
class SessionSignatureTest {
    private static final User ANN =
            new User("ann", "KEY", false, ClusterRole.NONE, List.of(), List.of(), Instant.EPOCH);
    private static final Instant NOW = Instant.now();
    private static final String TIMESTAMP = SignatureV4.timestamp(NOW);
    private static final Scope SCOPE = new Scope(TIMESTAMP.substring(0, 8), "us-east-1", "s3");
    private static final String UNSIGNED = "UNSIGNED-PAYLOAD";
    private static final ClientConnection CLIENT = new ClientConnection("192.0.2.1", true);

    private SessionTokens sessions;
    private SignatureV4Verifier verifier;
    private IssuedSession session;
    private IssuedSession expired;

    @BeforeEach
    void openSessions(@TempDir Path directory) throws Exception {
        UsersInMemory users = new UsersInMemory();
        users.put(ANN);
        sessions = new SessionTokens(
                Files.writeString(directory.resolve("keys"), "one AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="),
                new SignIns(users, List::of));
        verifier = new SignatureV4Verifier(users::find, new FailedLogins(), sessions);
        session = sessions.issue(ANN, "laptop", SignIn.ofKeyId("KEY", List.of()), Duration.ofHours(1));
        expired = sessions.issue(ANN, "laptop", SignIn.ofKeyId("KEY", List.of()), Duration.ofSeconds(-1));
    }

    private static String sign(AccessKey key, String stringToSign) {
        return SignatureV4.sign(SignatureV4.signingKey(key.secret(), SCOPE), stringToSign);
    }

    private static RequestHead inHeader(AccessKey key, String token) {
        List<String> names = List.of("host", "x-amz-content-sha256", "x-amz-date", "x-amz-security-token");
        String[] fields = {
            "Host",
            "h",
            "x-amz-content-sha256",
            UNSIGNED,
            "x-amz-date",
            TIMESTAMP,
            "X-Amz-Security-Token",
            token,
            "",
            ""
        };
        String canonical = SignatureV4.canonicalRequest("GET", "/b/k", "", Headers.of(fields), names, UNSIGNED);
        fields[8] = "Authorization";
        fields[9] =
                "AWS4-HMAC-SHA256 Credential=" + key.id() + "/" + SCOPE + ", SignedHeaders=" + String.join(";", names)
                        + ", Signature=" + sign(key, SignatureV4.stringToSign(TIMESTAMP, SCOPE, canonical));
        return RequestHead.of("GET", "/b/k", null, Headers.of(fields), NOW);
    }

    private static RequestHead inQuery(AccessKey key, String token) {
        Headers headers = Headers.of("Host", "h");
        String query = "X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential="
                + PercentCoding.encode(key.id() + "/" + SCOPE)
                + "&X-Amz-Date=" + TIMESTAMP + "&X-Amz-Expires=60&X-Amz-Security-Token=" + PercentCoding.encode(token)
                + "&X-Amz-SignedHeaders=host";
        String canonical = SignatureV4.canonicalRequest("GET", "/b/k", query, headers, List.of("host"), UNSIGNED);
        String signature = sign(key, SignatureV4.stringToSign(TIMESTAMP, SCOPE, canonical));
        return RequestHead.of("GET", "/b/k", query + "&X-Amz-Signature=" + signature, headers, NOW);
    }

    private static Map<String, String> inForm(AccessKey key, String token) {
        return Map.of(
                "policy",
                "cG9saWN5",
                "x-amz-algorithm",
                "AWS4-HMAC-SHA256",
                "x-amz-credential",
                key.id() + "/" + SCOPE,
                "x-amz-date",
                TIMESTAMP,
                "x-amz-security-token",
                token,
                "x-amz-signature",
                sign(key, "cG9saWN5"));
    }

    @Test
    void headersUrlsAndFormsMaySendASessionToken() {
        AccessKey key = session.session().key();
        Principal ann = Principal.ofKey(ANN, "KEY").withCredential("access key " + key.id());
        assertThat(verifier.verify(inHeader(key, session.token()), TestKeys.newClient())
                        .principal())
                .isEqualTo(ann);
        assertThat(verifier.verify(inQuery(key, session.token()), TestKeys.newClient())
                        .principal())
                .isEqualTo(ann);
        assertThat(verifier.verifyForm(inForm(key, session.token()), TestKeys.newClient()))
                .isEqualTo(ann);
    }

    @Test
    void expiredAndWrongTokens() {
        AccessKey old = expired.session().key();
        refuse(S3ErrorCode.EXPIRED_TOKEN, () -> verifier.verify(inHeader(old, expired.token()), TestKeys.newClient()));
        refuse(S3ErrorCode.EXPIRED_TOKEN, () -> verifier.verify(inQuery(old, expired.token()), TestKeys.newClient()));
        refuse(
                S3ErrorCode.EXPIRED_TOKEN,
                () -> verifier.verifyForm(inForm(old, expired.token()), TestKeys.newClient()));
        refuse(S3ErrorCode.INVALID_TOKEN, () -> verifier.verify(inHeader(old, session.token()), TestKeys.newClient()));
        AccessKey guessed = new AccessKey(session.session().key().id(), "guessed", ANN);
        refuse(
                S3ErrorCode.SIGNATURE_DOES_NOT_MATCH,
                () -> verifier.verify(inHeader(guessed, session.token()), TestKeys.newClient()));
        refuse(
                S3ErrorCode.INVALID_TOKEN,
                () -> verifier.verify(inHeader(new AccessKey("KEY", "secret", ANN), "t"), TestKeys.newClient()));
    }

    @Test
    void mismatchesDoNotBlockASession() {
        AccessKey key = session.session().key();
        RequestHead wrong = inHeader(new AccessKey(key.id(), "guessed", ANN), session.token());
        for (int i = 0; i < 30; i++) {
            refuse(S3ErrorCode.SIGNATURE_DOES_NOT_MATCH, () -> verifier.verify(wrong, CLIENT));
        }
        assertThat(verifier.verify(inHeader(key, session.token()), CLIENT)
                        .principal()
                        .name())
                .isEqualTo("ann");
    }

    /** What botocore 1.43 sends for {@code aws sts get-caller-identity}. */
    @Test
    void requestOfBotocoreToTheSecurityTokenService() {
        String id = "AKIAIOSFODNN7EXAMPLE";
        SignatureV4Verifier known = new SignatureV4Verifier(
                TestKeys.withSecret("wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"), new FailedLogins(), sessions);
        String signature = "45b8c2d2fa0f192ff7ab3f78d67241cd2b34d1406ef3e92124f1b48b21dde87e";
        RequestHead head = RequestHead.of(
                "POST",
                "/",
                null,
                Headers.of(
                        "Host", "sts.example.org",
                        "Content-Type", "application/x-www-form-urlencoded; charset=utf-8",
                        "X-Amz-Date", "20260102T030405Z",
                        "Authorization",
                                "AWS4-HMAC-SHA256 Credential=" + id + "/20260102/us-east-1/sts/aws4_request,"
                                        + " SignedHeaders=content-type;host;x-amz-date, Signature=" + signature),
                Instant.parse("2026-01-02T03:10:00Z"));
        byte[] body = "Action=GetCallerIdentity&Version=2011-06-15".getBytes(StandardCharsets.UTF_8);
        assertThat(known.verifySecurityTokenRequest(head, List.of("/"), body, CLIENT)
                        .id())
                .isEqualTo(id);
        refuse(
                S3ErrorCode.SIGNATURE_DOES_NOT_MATCH,
                () -> known.verifySecurityTokenRequest(head, List.of("/"), new byte[] {'A'}, CLIENT));
        refuse(S3ErrorCode.AUTHORIZATION_HEADER_MALFORMED, () -> known.verify(head, TestKeys.newClient()));
        AccessKey key = session.session().key();
        refuse(
                S3ErrorCode.AUTHORIZATION_HEADER_MALFORMED,
                () -> known.verifySecurityTokenRequest(
                        inHeader(key, session.token()), List.of("/"), new byte[0], CLIENT));
    }

    private static void refuse(S3ErrorCode code, Runnable request) {
        assertThat(catchThrowableOfType(S3Exception.class, request::run).code()).isEqualTo(code);
    }
}
