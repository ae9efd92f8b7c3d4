package io.moorage.api.rest;

import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.s3.auth.S3Signatures;
import io.moorage.api.s3.auth.SignatureV4Verifier;
import io.moorage.api.s3.auth.SignatureV4Verifier.Authentication;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.security.FailedLogins;
import io.moorage.api.security.KeyRefusal;
import io.moorage.api.security.Principal;
import io.moorage.api.security.token.InvalidTokenException;
import io.moorage.api.security.token.SignIns;
import io.moorage.api.security.token.TokenVerifier;
import io.moorage.api.users.Users;
import io.moorage.api.users.Users.AccessKey;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.Base64;

/**
 * Identifies the senders of requests to the JSON APIs, by the header Authorization:
 *
 * <ul>
 *   <li>{@code Basic}: access key id and secret, as {@code curl -u} sends them (RFC 7617)
 *   <li>{@code Bearer}: a token of an OpenID Connect issuer or of a Kubernetes ServiceAccount (RFC 6750)
 *   <li>{@code AWS4-HMAC-SHA256}: a signature, as {@code curl --aws-sigv4} makes it
 * </ul>
 *
 * Thread-safe.
 */
public final class Authenticator {
    private static final String BASIC = "Basic ";
    private static final String BEARER = "Bearer ";
    private static final String CHALLENGE = "Basic realm=\"moorage\", charset=\"UTF-8\"";

    private final Users users;
    private final SignatureV4Verifier signatures;
    private final TokenVerifier tokens;
    private final SignIns signIns;
    private final FailedLogins failures;

    public Authenticator(
            Users users, SignatureV4Verifier signatures, TokenVerifier tokens, SignIns signIns, FailedLogins failures) {
        this.users = users;
        this.signatures = signatures;
        this.tokens = tokens;
        this.signIns = signIns;
        this.failures = failures;
    }

    /** @throws Problem 401 if the credentials are missing or wrong, 429 after many wrong ones */
    public Principal authenticate(HttpExchange exchange) {
        String authorization = exchange.header("Authorization");
        if (authorization.isEmpty()) {
            throw unauthenticated("this request needs credentials: an access key and its secret (curl -u KEY:SECRET),"
                    + " or a bearer token");
        }
        if (authorization.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
            AccessKey key = verifyBasic(exchange);
            return Principal.ofKey(key.user(), key.id());
        }
        if (authorization.regionMatches(true, 0, BEARER, 0, BEARER.length())) {
            return byToken(authorization.substring(BEARER.length()).trim());
        }
        return bySignature(exchange);
    }

    /**
     * Verifies the access key in the header Authorization.
     *
     * @throws Problem 401 if the header has none or a wrong one, 429 after many wrong ones
     */
    public AccessKey verifyBasic(HttpExchange exchange) {
        String authorization = exchange.header("Authorization");
        if (!authorization.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
            throw unauthenticated("this request needs an access key and its secret (curl -u KEY:SECRET)");
        }
        String credentials = authorization.substring(BASIC.length()).trim();
        String text;
        try {
            text = new String(Base64.getDecoder().decode(credentials), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw unauthenticated("the header Authorization is not valid: its Basic credentials are not base64");
        }
        int colon = text.indexOf(':');
        return verifyKey(exchange, colon < 0 ? text : text.substring(0, colon), text.substring(colon + 1));
    }

    /**
     * Verifies an access key and its secret.
     *
     * @throws Problem 401 if one is wrong, 429 after many wrong ones
     */
    public AccessKey verifyKey(HttpExchange exchange, String id, String sentSecret) {
        String address = exchange.client().address();
        if (failures.isBlocked(address, id)) {
            throw KeyRefusal.unproven(id, tooManyFailures());
        }
        byte[] secret = sentSecret.getBytes(StandardCharsets.UTF_8);
        // Ids are no secret: S3 answers InvalidAccessKeyId for them too.
        AccessKey key = users.find(id).orElseThrow(() -> KeyRefusal.unproven(id, unknownKey()));
        boolean isProven = MessageDigest.isEqual(key.secret().getBytes(StandardCharsets.UTF_8), secret);
        if (key.user().suspended()) {
            throw isProven ? KeyRefusal.suspended(id, unknownKey()) : KeyRefusal.unproven(id, unknownKey());
        }
        if (!isProven) {
            failures.add(address, key);
            throw KeyRefusal.unproven(id, unauthenticated("the access key's secret is wrong"));
        }
        return key;
    }

    private static Problem unknownKey() {
        return unauthenticated(
                "the access key is unknown: it is mistyped, deleted or replaced, or its user is suspended");
    }

    private Principal byToken(String token) {
        try {
            return signIns.begin(tokens.verify(token));
        } catch (InvalidTokenException e) {
            throw e.answeredBy(unauthenticated(e.getMessage()));
        }
    }

    public SignIns signIns() {
        return signIns;
    }

    private Principal bySignature(HttpExchange exchange) {
        try {
            Authentication authentication =
                    signatures.verify(RequestHead.of(exchange.context().req(), Instant.now()), exchange.client());
            if (authentication.payload().kind().isChunked()) {
                throw Problem.invalid(
                        "this API takes no aws-chunked bodies; sign UNSIGNED-PAYLOAD or the body's SHA-256");
            }
            authentication.payload().sha256().ifPresent(exchange::setBodySha256);
            return authentication.principal();
        } catch (S3Exception e) {
            Problem refusal = e.status() == 503 ? tooManyFailures() : unauthenticated(e.getMessage());
            throw refusal.translates(S3Signatures.refused(e));
        }
    }

    private static Problem tooManyFailures() {
        return new Problem(
                        429,
                        "slow-down",
                        "too many requests with a wrong secret or signature for this access key came from this address; wait a minute")
                .header("Retry-After", "60");
    }

    private static Problem unauthenticated(String detail) {
        return Problem.unauthenticated(detail).header("WWW-Authenticate", CHALLENGE);
    }
}
