package io.moorage.api.s3.auth;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.moorage.api.http.ClientConnection;
import io.moorage.api.http.HttpDates;
import io.moorage.api.s3.auth.SignatureV4.Credential;
import io.moorage.api.s3.body.Payload;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.security.FailedLogins;
import io.moorage.api.security.KeyRefusal;
import io.moorage.api.security.Principal;
import io.moorage.api.security.token.InvalidTokenException;
import io.moorage.api.security.token.SessionTokens;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.protocol.Hashes;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Verifies AWS Signature Version 4 (Amazon S3 API reference, "Authenticating requests").
 *
 * <p>The client writes its request in a canonical form, hashes that together with a timestamp and a scope (day, region,
 * service) into a string to sign, and signs the string with a key derived from its secret and the scope. The verifier
 * does the same with what arrived. There are four places for a signature:
 *
 * <ul>
 *   <li>the Authorization header, valid for 15 minutes around its timestamp;
 *   <li>the query string of a presigned URL, valid until it expires, at most a week;
 *   <li>the fields of an HTML form, where the string to sign is the form's policy ({@link #verifyForm});
 *   <li>the chunks of an aws-chunked body, each signed in addition to the header ({@link ChunkSignatures}).
 * </ul>
 *
 * <p>The body is verified later, while it is read: x-amz-content-sha256 is signed and says how ({@link Payload}). Any
 * region is accepted. Thread-safe.
 */
public final class SignatureV4Verifier {
    private static final Duration MAX_SKEW = Duration.ofMinutes(15);
    private static final int MAX_SIGNED_HEADERS = 100;
    /** Header and form field with the session token of temporary credentials. */
    public static final String SECURITY_TOKEN = "x-amz-security-token";

    private static final String SECURITY_TOKEN_PARAMETER = "X-Amz-Security-Token";

    private static final String CONTENT_SHA256 = "x-amz-content-sha256";
    private static final int MAX_SIGNING_KEYS = 10_000;

    /** The client chooses the region, which is a part of the name. */
    private static final int MAX_CACHED_NAME_LENGTH = 256;

    /**
     * Result of verifying a request's signature.
     *
     * @param payload how the body is sent and verified; good for reading it once
     */
    public record Authentication(Principal principal, Payload payload) {}

    /** @param sessionPolicy as JSON; "" if there is none */
    record Signer(AccessKey key, Principal user, String sessionPolicy) {
        Principal principal() {
            return sessionPolicy.isEmpty() ? user : user.restrictedBy(SessionPolicy.of(sessionPolicy));
        }
    }

    private final Function<String, Optional<AccessKey>> keys;
    private final FailedLogins failures;

    /**
     * Counts the mismatches of requests that lack a signed header, so that a proxy that drops one blocks no other request. They must be
     * counted, because a signature of an empty value is accepted.
     */
    private final FailedLogins incompleteRequests = new FailedLogins();

    private final SessionTokens sessions;

    /** By scope and secret. Deriving one takes four HMACs, and verifying a request with it takes one. */
    private final Cache<String, byte[]> signingKeys = Caffeine.newBuilder()
            .maximumSize(MAX_SIGNING_KEYS)
            .executor(Runnable::run)
            .build();

    /**
     * @param keys finds an access key by its id; called for every signed request
     * @param sessions verifies temporary credentials
     */
    public SignatureV4Verifier(
            Function<String, Optional<AccessKey>> keys, FailedLogins failures, SessionTokens sessions) {
        this.keys = keys;
        this.failures = failures;
        this.sessions = sessions;
    }

    /**
     * Verifies a request to the JSON APIs, whose path must have arrived as it was signed.
     */
    public Authentication verify(RequestHead head, ClientConnection client) {
        return verify(head, SignedPaths.spellings(head.rawPath()), client);
    }

    /**
     * Verifies a request to the Security Token Service. It is signed in its headers like one to S3, but none of them names the digest of
     * the body.
     *
     * @throws S3Exception with the code that S3 would send
     */
    public AccessKey verifySecurityTokenRequest(
            RequestHead head, Iterable<String> paths, byte[] body, ClientConnection client) {
        String authorization = head.headers()
                .first("Authorization")
                .orElseThrow(() -> new S3Exception(
                        S3ErrorCode.ACCESS_DENIED, "The request must be signed in the header Authorization."));
        SignatureClaim claim = SignatureClaim.fromHeader(authorization, head.headers(), "sts");
        return guarded(client, claim.credential().accessKeyId(), missingHeaders(head, claim), () -> {
            checkSkew(head, claim.signedAt(), claim.timestamp());
            checkSignedHeaders(head, claim);
            return signer(
                            claim.credential().accessKeyId(),
                            head.headers().first(SECURITY_TOKEN),
                            secret -> verifySignature(
                                    head,
                                    paths,
                                    claim,
                                    SignatureV4.signingKey(
                                            secret, claim.credential().scope()),
                                    List.of(HexFormat.of()
                                            .formatHex(Hashes.newSha256().digest(body)))))
                    .key();
        });
    }

    <T> T guarded(ClientConnection client, String accessKeyId, Supplier<T> verification) {
        return guarded(client, accessKeyId, List.of(), verification);
    }

    private static List<String> missingHeaders(RequestHead head, SignatureClaim claim) {
        return claim.signedHeaders().stream()
                .filter(name -> !head.headers().has(name))
                .toList();
    }

    /** Runs a verification unless the client has guessed too often, and counts a mismatch that may be a guess. */
    private <T> T guarded(
            ClientConnection client, String accessKeyId, List<String> missingHeaders, Supplier<T> verification) {
        if (failures.isBlocked(client.address(), accessKeyId)) {
            throw KeyRefusal.unproven(
                    accessKeyId,
                    new S3Exception(
                                    S3ErrorCode.SLOW_DOWN,
                                    "Too many requests with a wrong secret or signature for this access key came from this address; wait a"
                                            + " minute. If the secret is right, a proxy may change a signed header.")
                            .header("Retry-After", "60"));
        }
        if (!missingHeaders.isEmpty() && incompleteRequests.isBlocked(client.address(), accessKeyId)) {
            throw KeyRefusal.unproven(accessKeyId, Mismatches.missing(missingHeaders));
        }
        try {
            return verification.get();
        } catch (S3Exception e) {
            if (e.code() == S3ErrorCode.SIGNATURE_DOES_NOT_MATCH) {
                // Empty for temporary credentials, whose secrets are always generated.
                Optional<AccessKey> key = keys.apply(accessKeyId);
                // The answer for a suspended user must not depend on the secret.
                if (key.isPresent() && key.get().user().suspended()) {
                    throw KeyRefusal.unproven(accessKeyId, unknownKey(accessKeyId));
                }
                if (key.isPresent() && !Mismatches.provesSecret(e)) {
                    (missingHeaders.isEmpty() ? failures : incompleteRequests).add(client.address(), key.get());
                }
            }
            throw e.getCause() == null ? KeyRefusal.unproven(accessKeyId, e) : e;
        }
    }

    private static S3Exception unknownKey(String accessKeyId) {
        return new S3Exception(S3ErrorCode.INVALID_ACCESS_KEY_ID).with("AWSAccessKeyId", accessKeyId);
    }

    /**
     * Verifies headers and query string. A request without any signature is anonymous, which is no error.
     *
     * @param paths that the client may have signed
     * @throws S3Exception with the code that AWS sends; SlowDown after many wrong signatures
     */
    Authentication verify(RequestHead head, Iterable<String> paths, ClientConnection client) {
        Optional<String> authorization = head.headers().first("Authorization").filter(value -> !value.isEmpty());
        boolean presigned = SignatureClaim.isIn(head.query());
        boolean version2 = head.query().has("AWSAccessKeyId") && head.query().has("Signature");
        if (authorization.isPresent() && (presigned || version2)) {
            throw S3Exception.invalidArgument(
                    "Only one auth mechanism allowed; only the X-Amz-Algorithm query parameter, Signature query string"
                            + " parameter or the Authorization header should be specified",
                    "Authorization",
                    "");
        }
        if (version2) {
            throw unsupportedVersion();
        }
        if (authorization.isEmpty() && !presigned) {
            return anonymous(head);
        }
        SignatureClaim claim = presigned
                ? SignatureClaim.fromQuery(head.query())
                : SignatureClaim.fromHeader(authorization.get(), head.headers(), "s3");
        return guarded(
                client,
                claim.credential().accessKeyId(),
                missingHeaders(head, claim),
                () -> presigned ? verifyPresigned(head, paths, claim) : verifyHeader(head, paths, claim));
    }

    static S3Exception unsupportedVersion() {
        return new S3Exception(
                S3ErrorCode.INVALID_REQUEST,
                "The authorization mechanism you have provided is not supported. Please use AWS4-HMAC-SHA256.");
    }

    private static Authentication anonymous(RequestHead head) {
        if (head.headers().has(SECURITY_TOKEN) || head.query().has(SECURITY_TOKEN_PARAMETER)) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_TOKEN, "A security token is only valid together with a signature.");
        }
        return new Authentication(Principal.ANONYMOUS, payloadWithoutSignedChunks(head));
    }

    static Payload payloadWithoutSignedChunks(RequestHead head) {
        String contentSha256 = head.headers().first(CONTENT_SHA256).orElse(Payload.UNSIGNED_HEADER);
        Payload.Kind kind = Payload.Kind.parse(contentSha256);
        if (kind.hasSignedChunks()) {
            throw new S3Exception(
                    S3ErrorCode.ACCESS_DENIED, "A body with signed chunks needs a request that is signed as well.");
        }
        return Payload.of(kind, contentSha256, Optional.empty());
    }

    private Authentication verifyHeader(RequestHead head, Iterable<String> paths, SignatureClaim claim) {
        String contentSha256 = head.headers()
                .first(CONTENT_SHA256)
                .orElseThrow(() -> new S3Exception(
                        S3ErrorCode.INVALID_REQUEST, "Missing required header for this request: " + CONTENT_SHA256));
        Payload.Kind kind = Payload.Kind.parse(contentSha256);
        checkSkew(head, claim.signedAt(), claim.timestamp());
        return verify(head, paths, claim, kind, contentSha256, List.of(contentSha256));
    }

    static void checkSkew(RequestHead head, Instant signedAt, String asSent) {
        Duration skew = Duration.between(signedAt, head.received()).abs();
        if (skew.compareTo(MAX_SKEW) > 0) {
            throw new S3Exception(S3ErrorCode.REQUEST_TIME_TOO_SKEWED)
                    .with("RequestTime", asSent)
                    .with("ServerTime", HttpDates.toXml(head.received()))
                    .with("MaxAllowedSkewMilliseconds", Long.toString(MAX_SKEW.toMillis()));
        }
    }

    private Authentication verifyPresigned(RequestHead head, Iterable<String> paths, SignatureClaim claim) {
        Instant now = head.received();
        if (claim.signedAt().isAfter(now.plus(MAX_SKEW))) {
            throw new S3Exception(S3ErrorCode.ACCESS_DENIED, "Request is not valid yet")
                    .with("ServerTime", HttpDates.toXml(now));
        }
        long lifetime = claim.expiresSeconds().orElseThrow();
        Instant expires = claim.signedAt().plusSeconds(lifetime);
        if (now.isAfter(expires) || lifetime <= 0) {
            throw new S3Exception(S3ErrorCode.ACCESS_DENIED, "Request has expired")
                    .with("X-Amz-Expires", Long.toString(lifetime))
                    .with("Expires", HttpDates.toXml(expires))
                    .with("ServerTime", HttpDates.toXml(now));
        }
        String contentSha256 = head.query()
                .first("X-Amz-Content-Sha256")
                .or(() -> head.headers().first(CONTENT_SHA256))
                .orElse(Payload.UNSIGNED_HEADER);
        // A client that presigns a URL seldom knows the body: most sign UNSIGNED-PAYLOAD, whatever header the uploader
        // sends.
        Set<String> signedPayloads = new LinkedHashSet<>(List.of(contentSha256, Payload.UNSIGNED_HEADER));
        return verify(head, paths, claim, Payload.Kind.parse(contentSha256), contentSha256, signedPayloads);
    }

    /** @param signedPayloads values that may stand for the body in the canonical request */
    private Authentication verify(
            RequestHead head,
            Iterable<String> paths,
            SignatureClaim claim,
            Payload.Kind kind,
            String contentSha256,
            Collection<String> signedPayloads) {
        checkSignedHeaders(head, claim);
        AtomicReference<byte[]> signingKey = new AtomicReference<>();
        Signer signer = signer(
                claim.credential().accessKeyId(),
                claim.isPresigned()
                        ? head.query().first(SECURITY_TOKEN_PARAMETER)
                        : head.headers().first(SECURITY_TOKEN),
                secret -> signingKey.set(verifiedKey(head, paths, claim, secret, signedPayloads)));
        ChunkSignatures chunks = new ChunkSignatures(
                signingKey.get(), claim.timestamp(), claim.credential().scope(), claim.signature());
        return new Authentication(signer.principal(), Payload.of(kind, contentSha256, Optional.of(chunks)));
    }

    /** Verifies the signature, and returns its key. Only such a key is cached, so that strangers cannot fill the cache. */
    private byte[] verifiedKey(
            RequestHead head,
            Iterable<String> paths,
            SignatureClaim claim,
            String secret,
            Collection<String> signedPayloads) {
        String name = claim.credential().scope() + "/" + secret;
        byte[] cached = signingKeys.getIfPresent(name);
        byte[] signingKey = cached == null
                ? SignatureV4.signingKey(secret, claim.credential().scope())
                : cached;
        verifySignature(head, paths, claim, signingKey, signedPayloads);
        if (cached == null && name.length() <= MAX_CACHED_NAME_LENGTH) {
            signingKeys.put(name, signingKey);
        }
        return signingKey;
    }

    /** Host and all x-amz-* headers must be signed, so that a proxy cannot change them. */
    private static void checkSignedHeaders(RequestHead head, SignatureClaim claim) {
        List<String> unsigned = new ArrayList<>();
        for (String header : head.headers().names()) {
            String name = header.toLowerCase(Locale.ROOT);
            boolean isExempt = claim.isPresigned() && name.equals(CONTENT_SHA256);
            if ((name.equals("host") || name.startsWith("x-amz-"))
                    && !isExempt
                    && !claim.signedHeaders().contains(name)) {
                unsigned.add(name);
            }
        }
        if (!unsigned.isEmpty() || claim.signedHeaders().size() > MAX_SIGNED_HEADERS) {
            throw new S3Exception(
                            S3ErrorCode.ACCESS_DENIED,
                            "There were headers present in the request which were not signed")
                    .with("HeadersNotSigned", String.join(", ", unsigned));
        }
    }

    /**
     * Returns who has signed a request.
     *
     * @param sessionToken of temporary credentials
     * @param checkSignature takes the secret, and throws unless the request is signed with it
     * @throws S3Exception InvalidAccessKeyId, InvalidToken, ExpiredToken
     */
    Signer signer(String accessKeyId, Optional<String> sessionToken, Consumer<String> checkSignature) {
        if (sessionToken.isPresent()) {
            try {
                SessionTokens.Session session = sessions.verify(accessKeyId, sessionToken.get(), (secret, signIn) -> {
                    try {
                        checkSignature.accept(secret);
                    } catch (S3Exception e) {
                        throw KeyRefusal.unproven(accessKeyId, signIn, e);
                    }
                });
                return new Signer(session.key(), session.principal(), session.policy());
            } catch (InvalidTokenException e) {
                throw e.answeredBy(new S3Exception(
                        e.isExpired() ? S3ErrorCode.EXPIRED_TOKEN : S3ErrorCode.INVALID_TOKEN, e.getMessage()));
            }
        }
        AccessKey key = keys.apply(accessKeyId).orElseThrow(() -> unknownKey(accessKeyId));
        checkSignature.accept(key.secret());
        // A suspended user is refused only now, so that the audit log knows who has signed.
        if (key.user().suspended()) {
            throw KeyRefusal.suspended(key.id(), unknownKey(key.id()));
        }
        return new Signer(key, Principal.ofKey(key.user(), key.id()), "");
    }

    static S3Exception mismatch(String accessKeyId, String stringToSign, String provided) {
        return withSigned(new S3Exception(S3ErrorCode.SIGNATURE_DOES_NOT_MATCH), accessKeyId, stringToSign, provided);
    }

    static S3Exception withSigned(S3Exception mismatch, String accessKeyId, String stringToSign, String provided) {
        return mismatch.with("AWSAccessKeyId", accessKeyId)
                .with("StringToSign", stringToSign)
                .with("SignatureProvided", provided);
    }

    private void verifySignature(
            RequestHead head,
            Iterable<String> paths,
            SignatureClaim claim,
            byte[] signingKey,
            Collection<String> signedPayloads) {
        String query = head.query().canonical(SignatureClaim.SIGNATURE_PARAMETER);
        // Finding a further path may ask Kubernetes, so each is found only once, and only if it is needed.
        List<String> tried = new ArrayList<>();
        for (String path : paths) {
            if (fits(head, path, query, claim, signingKey, signedPayloads)) {
                return;
            }
            tried.add(path);
        }
        S3Exception mismatch = Mismatches.explain(
                head,
                claim.signedHeaders(),
                missingHeaders(head, claim),
                original -> tried.stream()
                        .anyMatch(path -> fits(original, path, query, claim, signingKey, signedPayloads)));
        String canonicalRequest = SignatureV4.canonicalRequest(
                head.method(),
                tried.get(0),
                query,
                head.headers(),
                claim.signedHeaders(),
                signedPayloads.iterator().next());
        String stringToSign = stringToSign(claim, canonicalRequest);
        throw withSigned(mismatch, claim.credential().accessKeyId(), stringToSign, claim.signature())
                .with("StringToSignBytes", hex(stringToSign))
                .with("CanonicalRequest", canonicalRequest)
                .with("CanonicalRequestBytes", hex(canonicalRequest));
    }

    private static boolean fits(
            RequestHead head,
            String path,
            String query,
            SignatureClaim claim,
            byte[] signingKey,
            Collection<String> signedPayloads) {
        for (String payload : signedPayloads) {
            String canonicalRequest = SignatureV4.canonicalRequest(
                    head.method(), path, query, head.headers(), claim.signedHeaders(), payload);
            String signature = SignatureV4.sign(signingKey, stringToSign(claim, canonicalRequest));
            if (SignatureV4.matches(signature, claim.signature())) {
                return true;
            }
        }
        return false;
    }

    private static String stringToSign(SignatureClaim claim, String canonicalRequest) {
        return SignatureV4.stringToSign(claim.timestamp(), claim.credential().scope(), canonicalRequest);
    }

    private static String hex(String text) {
        return HexFormat.ofDelimiter(" ").formatHex(text.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Verifies the signature of a form's policy (Amazon S3 API reference, "Browser-based uploads using POST"). {@link
     * PostPolicy} checks what the policy allows.
     *
     * @param fields of the form before the file, names in lower case
     * @return {@link Principal#ANONYMOUS} if the form has neither policy nor signature
     * @throws S3Exception InvalidArgument, InvalidAccessKeyId, SignatureDoesNotMatch; InvalidRequest for Version 2
     */
    Principal verifyForm(Map<String, String> fields, ClientConnection client) {
        if (fields.containsKey("awsaccesskeyid") || fields.containsKey("signature")) {
            throw unsupportedVersion();
        }
        if (!fields.containsKey("policy") && !fields.containsKey("x-amz-signature")) {
            return Principal.ANONYMOUS;
        }
        String policy = requiredField(fields, "policy");
        String signature = requiredField(fields, "x-amz-signature");
        String algorithm = requiredField(fields, "x-amz-algorithm");
        if (!algorithm.equals(SignatureV4.ALGORITHM)) {
            throw S3Exception.invalidArgument(
                    "X-Amz-Algorithm only supports \"AWS4-HMAC-SHA256\"", "X-Amz-Algorithm", algorithm);
        }
        String credentialField = requiredField(fields, "x-amz-credential");
        Credential credential = Credential.parse(credentialField)
                .filter(parsed -> parsed.scope().service().equals("s3"))
                .orElseThrow(() -> S3Exception.invalidArgument(
                        "the Credential is mal-formed; expecting \"<YOUR-AKID>/YYYYMMDD/REGION/s3/aws4_request\"",
                        "X-Amz-Credential",
                        credentialField));
        checkFormDate(requiredField(fields, "x-amz-date"), credential);
        Consumer<String> checkSignature = secret -> {
            String expected = SignatureV4.sign(SignatureV4.signingKey(secret, credential.scope()), policy);
            if (!SignatureV4.matches(expected, signature)) {
                throw mismatch(credential.accessKeyId(), policy, signature);
            }
        };
        Optional<String> token = Optional.ofNullable(fields.get(SECURITY_TOKEN));
        return guarded(
                client,
                credential.accessKeyId(),
                () -> signer(credential.accessKeyId(), token, checkSignature).principal());
    }

    private static void checkFormDate(String date, Credential credential) {
        try {
            if (SignatureV4.timestamp(SignatureV4.parseTimestamp(date))
                    .startsWith(credential.scope().date())) {
                return;
            }
        } catch (DateTimeException e) {
            // Reported below.
        }
        throw S3Exception.invalidArgument(
                "X-Amz-Date must be in the ISO8601 Long Format \"yyyyMMdd'T'HHmmss'Z'\", of the day of the Credential",
                "X-Amz-Date",
                date);
    }

    static String requiredField(Map<String, String> fields, String name) {
        String value = fields.getOrDefault(name, "");
        if (value.isEmpty()) {
            throw S3Exception.invalidArgument(
                    "Bucket POST must contain a field named '" + name
                            + "'.  If it is specified, please check the order of the fields.",
                    name,
                    "");
        }
        return value;
    }
}
