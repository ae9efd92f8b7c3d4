package io.moorage.api.security.token;

import com.nimbusds.jose.CompressionAlgorithm;
import com.nimbusds.jose.EncryptionMethod;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWEAlgorithm;
import com.nimbusds.jose.JWEHeader;
import com.nimbusds.jose.crypto.DirectDecrypter;
import com.nimbusds.jose.crypto.DirectEncrypter;
import com.nimbusds.jwt.EncryptedJWT;
import com.nimbusds.jwt.JWTClaimsSet;
import io.moorage.api.security.Principal;
import io.moorage.api.security.SignIn;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.User;
import io.moorage.client.form.ClusterKeys;
import io.moorage.protocol.Hashes;
import io.moorage.sdk.internal.wire.Wire;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Temporary credentials for S3: an access key whose secret travels with each request, in a session token that only API servers can
 * decrypt. So every API server can verify a request, and none stores anything.
 *
 * <p>The token is a JWT, encrypted with a key of {@code sessions.keys-file} (JWE, RFC 7516: direct encryption with A256GCM). It holds
 * the user's name and the {@link SignIn}, with which the session ends. Thread-safe.
 */
public final class SessionTokens {
    private static final Logger LOG = LoggerFactory.getLogger(SessionTokens.class);
    private static final String SETTING = "sessions.keys-file";
    private static final long KEYS_MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final int MAX_TOKEN_LENGTH = 12 * 1024;

    /** Longer claims are compressed, so that those of a person with many groups fit into a cookie or a header. */
    private static final int MAX_PLAIN_CLAIMS_LENGTH = 2000;

    private static final int SECRET_BYTES = 30;
    private static final int ID_BITS = 80;

    private static final String SESSION_NAME = "session";
    private static final String SECRET = "secret";
    private static final String POLICY = "policy";
    private static final String SIGN_IN = "signIn";

    /** Precedes the user of a session with a policy. The last release expects it. */
    private static final String RESTRICTED = "restricted:";

    /**
     * A verified or new session.
     *
     * @param key with the user's present rights
     * @param name chosen by the client
     * @param principal without the session policy
     * @param policy the session policy as JSON; "" if there is none
     */
    public record Session(
            AccessKey key, String name, SignIn signIn, Principal principal, Instant expires, String policy) {}

    /** @param token for the header X-Amz-Security-Token */
    public record IssuedSession(Session session, String token) {
        /** Leaves out the token, because logs may contain this. */
        @Override
        public String toString() {
            return session.toString();
        }
    }

    private final Path keysFile;
    private final SignIns signIns;
    private final SecureRandom random = new SecureRandom();
    private ClusterKeys keys;
    private long keysReadNanos;
    private String keysProblem = "";

    /**
     * @param keysFile null or missing: there are no sessions
     * @throws IllegalArgumentException if the file is malformed
     */
    public SessionTokens(Path keysFile, SignIns signIns) {
        this.keysFile = keysFile;
        this.signIns = signIns;
        this.keys = ClusterKeys.read(SETTING, keysFile);
        this.keysReadNanos = System.nanoTime();
    }

    /** Reads the file again if it was read more than 2 s ago. Keeps the last keys if it has become unreadable. */
    private synchronized ClusterKeys keys() {
        if (System.nanoTime() - keysReadNanos > KEYS_MAX_AGE_NANOS) {
            keysReadNanos = System.nanoTime();
            try {
                keys = ClusterKeys.read(SETTING, keysFile);
                keysProblem = "";
            } catch (IllegalArgumentException e) {
                keysProblem = e.getMessage();
                LOG.error("sessions are still encrypted with the former keys: {}", e.getMessage());
            }
        }
        return keys;
    }

    /** Says why the file with the keys cannot be read any more; empty if it can. */
    public synchronized Optional<String> keysProblem() {
        keys();
        return Optional.of(keysProblem).filter(problem -> !problem.isEmpty());
    }

    /** Whether there is a key to issue sessions with. */
    public boolean canIssue() {
        return keys().current().isPresent();
    }

    /** Opens a session with all rights of its user. */
    public IssuedSession issue(User user, String name, SignIn signIn, Duration duration) throws InvalidTokenException {
        return issue(user, name, signIn, duration, "");
    }

    /**
     * Opens a session.
     *
     * @param name chosen by the client
     * @param policy see {@link Session}
     * @throws IllegalStateException if there is no key
     */
    public IssuedSession issue(User user, String name, SignIn signIn, Duration duration, String policy)
            throws InvalidTokenException {
        byte[] secretBytes = new byte[SECRET_BYTES];
        random.nextBytes(secretBytes);
        AccessKey key = new AccessKey(newAccessKeyId(), Base64.getEncoder().encodeToString(secretBytes), user);
        // A JWT has whole seconds.
        Instant expires = Instant.ofEpochSecond(Instant.now().plus(duration).getEpochSecond());
        JWTClaimsSet.Builder claims = new JWTClaimsSet.Builder()
                .jwtID(key.id())
                .subject(policy.isEmpty() ? user.name() : RESTRICTED + user.name())
                .claim(POLICY, policy.isEmpty() ? null : policy)
                .expirationTime(Date.from(expires))
                .claim(SESSION_NAME, name)
                .claim(SECRET, key.secret())
                .claim(SIGN_IN, Wire.JSON.convertValue(signIn, Map.class));
        Principal principal = principal(signIn, user.name(), key.id());
        return new IssuedSession(
                new Session(key, name, signIn, principal, expires, policy),
                encrypt(claims.build(), UnaryOperator.identity()));
    }

    /** @param derive turns a key of the file into the one that encrypts */
    private String encrypt(JWTClaimsSet claims, UnaryOperator<byte[]> derive) {
        ClusterKeys current = keys();
        String keyId = current.current().orElseThrow(() -> new IllegalStateException("no key in " + SETTING));
        EncryptedJWT token = new EncryptedJWT(
                new JWEHeader.Builder(JWEAlgorithm.DIR, EncryptionMethod.A256GCM)
                        .keyID(keyId)
                        .compressionAlgorithm(
                                claims.toString().getBytes(StandardCharsets.UTF_8).length > MAX_PLAIN_CLAIMS_LENGTH
                                        ? CompressionAlgorithm.DEF
                                        : null)
                        .build(),
                claims);
        try {
            token.encrypt(new DirectEncrypter(derive.apply(current.find(keyId).orElseThrow())));
        } catch (JOSEException e) {
            throw new IllegalStateException("every JDK has AES-GCM", e);
        }
        return token.serialize();
    }

    /**
     * Encrypts a text that every API server can {@link #unseal} until it expires. Each purpose has a key of its own, so that no such
     * token is valid for another purpose, or as a session token.
     *
     * @throws IllegalStateException if there is no key
     */
    public String seal(String purpose, String text, Instant expires) {
        JWTClaimsSet claims = new JWTClaimsSet.Builder()
                .subject(text)
                .expirationTime(Date.from(expires))
                .build();
        return encrypt(claims, key -> Hashes.hmacSha256(key, purpose));
    }

    /** Returns the text of a sealed token; empty if it has expired, or is not one of this cluster and purpose. */
    public Optional<String> unseal(String purpose, String token) {
        try {
            return Optional.of(decrypt(token, key -> Hashes.hmacSha256(key, purpose)))
                    .filter(claims ->
                            Instant.now().isBefore(claims.getExpirationTime().toInstant()))
                    .map(JWTClaimsSet::getSubject);
        } catch (InvalidTokenException e) {
            return Optional.empty();
        }
    }

    /** 20 characters with 80 random bits. Clients of AWS know temporary credentials by the prefix ASIA. */
    private String newAccessKeyId() {
        String text = new BigInteger(ID_BITS, random).toString(32).toUpperCase(Locale.ROOT);
        return "ASIA" + "0".repeat(ID_BITS / 5 - text.length()) + text;
    }

    /** Like {@link #verify(String, String, BiConsumer)}, for a request whose signature has been checked. */
    public Session verify(String accessKeyId, String token) throws InvalidTokenException {
        return verify(accessKeyId, token, (secret, signIn) -> {});
    }

    /**
     * Verifies a session token and looks up its user.
     *
     * @param accessKeyId that the request is signed with
     * @param checkSignature throws unless the sender has the session's secret. It runs before any refusal that names the person, because
     *     the token travels with each request and proves nothing by itself
     */
    public Session verify(String accessKeyId, String token, BiConsumer<String, SignIn> checkSignature)
            throws InvalidTokenException {
        JWTClaimsSet claims = decrypt(token, UnaryOperator.identity());
        try {
            if (!accessKeyId.equals(claims.getJWTID())) {
                throw InvalidTokenException.invalid("the session token belongs to another access key");
            }
            SignIn signIn = signIn(claims);
            checkSignature.accept(claims.getStringClaim(SECRET), signIn);
            Instant expires = claims.getExpirationTime().toInstant();
            if (!Instant.now().isBefore(expires)) {
                throw InvalidTokenException.expired(
                        signIn, "the session has expired; request new temporary credentials");
            }
            String policy = Objects.requireNonNullElse(claims.getStringClaim(POLICY), "");
            Principal principal = principal(
                    signIn, claims.getSubject().substring(policy.isEmpty() ? 0 : RESTRICTED.length()), accessKeyId);
            return new Session(
                    new AccessKey(
                            accessKeyId,
                            claims.getStringClaim(SECRET),
                            principal.users().get(0)),
                    claims.getStringClaim(SESSION_NAME),
                    signIn,
                    principal,
                    expires,
                    policy);
        } catch (ParseException e) {
            throw malformed();
        }
    }

    private JWTClaimsSet decrypt(String token, UnaryOperator<byte[]> derive) throws InvalidTokenException {
        if (token.length() > MAX_TOKEN_LENGTH) {
            throw malformed();
        }
        try {
            EncryptedJWT jwt = EncryptedJWT.parse(token);
            String keyId = jwt.getHeader().getKeyID();
            Optional<byte[]> key = keyId == null ? Optional.empty() : keys().find(keyId);
            if (key.isEmpty() || !jwt.getHeader().getEncryptionMethod().equals(EncryptionMethod.A256GCM)) {
                throw malformed();
            }
            jwt.decrypt(new DirectDecrypter(derive.apply(key.get())));
            return jwt.getJWTClaimsSet();
        } catch (ParseException | JOSEException e) {
            throw malformed();
        }
    }

    private static InvalidTokenException malformed() {
        return InvalidTokenException.invalid(
                "the session token was not issued by this cluster, or its key is no longer in " + SETTING
                        + "; request new temporary credentials");
    }

    private static SignIn signIn(JWTClaimsSet claims) throws InvalidTokenException {
        if (claims.getClaim(SIGN_IN) == null) {
            throw InvalidTokenException.invalid("the session token is outdated; request new temporary credentials");
        }
        return Wire.JSON.convertValue(claims.getClaim(SIGN_IN), SignIn.class);
    }

    private Principal principal(SignIn signIn, String user, String accessKeyId) throws InvalidTokenException {
        try {
            return signIns.resumeAs(signIn, List.of(user)).withCredential("access key " + accessKeyId);
        } catch (InvalidTokenException e) {
            throw InvalidTokenException.refused(signIn, "the session has ended: " + e.getMessage());
        }
    }
}
