package io.moorage.operator.keys;

import static io.moorage.protocol.text.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Comparators;
import com.google.common.collect.ImmutableListMultimap;
import com.google.protobuf.ByteString;
import io.moorage.crds.VaultTransit;
import io.moorage.operator.keys.WrappingKey.Cause;
import io.moorage.operator.keys.WrappingKey.UnusableKeyException;
import io.moorage.operator.keys.WrappingKey.Unwrapped;
import io.moorage.protocol.DataKey;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.http.BoundedClient;
import io.moorage.protocol.http.BoundedRequest;
import io.moorage.protocol.http.BoundedRequest.Body;
import io.moorage.protocol.http.BoundedRequest.Limits;
import io.moorage.protocol.tasks.ExponentialBackoff;
import io.moorage.protocol.tls.CaCertificates;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A key of <a href="https://developer.hashicorp.com/vault/api-docs/secret/transit">Vault's transit engine</a>. For one thread at a time. */
final class VaultKey implements WrappingKey {
    private static final Logger LOG = LoggerFactory.getLogger(VaultKey.class);
    private static final Limits LIMITS =
            new Limits(Duration.ofSeconds(5), Duration.ofSeconds(5), Duration.ofSeconds(15), 0, 16 << 10);
    private static final Pattern OTHER_KEY =
            Pattern.compile("message authentication failed|too old|too new|invalid key version");
    private static final ExponentialBackoff LOGIN_BACK_OFF = ExponentialBackoff.ofSeconds(60, 3600);
    private static final Duration RENEWAL_RETRY = Duration.ofSeconds(10);
    private static final Duration DENIED_RENEWAL_RETRY = Duration.ofMinutes(5);
    private static final Duration MAX_RENEWAL_PAUSE = Duration.ofHours(1);

    private final VaultTransit spec;
    private final KeySources sources;
    private final InstantSource clock;

    /** From the Kubernetes auth method; null before the first sign-in. */
    private String token;

    private Instant tokenExpires = Instant.MAX;

    /** A refused token is kept until then. */
    private Instant nextLogin = Instant.MIN;

    private int refusedLogins;

    /** The token of the Secret to which {@link #nextRenewal} applies. */
    private String renewedToken = "";

    private Instant nextRenewal = Instant.MIN;

    private String trustedPem = "";

    /** Cached, so that connections are reused. */
    private BoundedClient http = BoundedClient.create();

    private record Reply(int status, JsonNode body) {}

    VaultKey(VaultTransit spec, KeySources sources) {
        this(spec, sources, InstantSource.system());
    }

    VaultKey(VaultTransit spec, KeySources sources, InstantSource clock) {
        this.clock = clock;
        this.spec = spec;
        this.sources = sources;
    }

    @Override
    public ByteString wrap(DataKey key) throws UnusableKeyException {
        String plain = Base64.getEncoder().encodeToString(key.secret().toByteArray());
        return ByteString.copyFromUtf8(transit("encrypt", Map.of("plaintext", plain))
                .path("ciphertext")
                .asText());
    }

    @Override
    public Unwrapped unwrap(ByteString wrapped) throws UnusableKeyException {
        String text = wrapped.toStringUtf8();
        if (!text.startsWith("vault:")) {
            throw failure(Cause.OTHER_KEY, "it is not the key of this volume; bring back the former one");
        }
        String plain =
                transit("decrypt", Map.of("ciphertext", text)).path("plaintext").asText();
        // Unlike encrypt, rewrap never creates a key that was deleted.
        int latest = transit("rewrap", Map.of("ciphertext", text))
                .path("key_version")
                .asInt();
        try {
            return new Unwrapped(
                    new DataKey(ByteString.copyFrom(Base64.getDecoder().decode(plain))),
                    latest == 0 || text.startsWith("vault:v" + latest + ":"));
        } catch (IllegalArgumentException e) {
            throw failure(Cause.UNKNOWN, "the answer has no data key; check the address");
        }
    }

    private JsonNode transit(String operation, Map<String, String> body) throws UnusableKeyException {
        if (!sources.isTrusted(spec.address())) {
            throw failure(Cause.UNKNOWN, "add the address to spec.vaultAddresses of the StorageCluster");
        }
        String path = spec.mount() + "/" + operation + "/" + spec.key();
        Reply reply = spec.kubernetesAuth() == null ? postRenewing(path, body) : postSignedIn(path, body);
        return check(operation, reply).path("data");
    }

    /** Posts with the token of the Secret, and keeps that token alive. A token of the Kubernetes auth method is replaced instead. */
    private Reply postRenewing(String path, Map<String, String> body) throws UnusableKeyException {
        String given = token();
        Reply reply = post(path, body, given);
        Instant now = clock.instant();
        if (!given.equals(renewedToken) || !now.isBefore(nextRenewal)) {
            renewedToken = given;
            nextRenewal = now.plus(renew(given));
        }
        return reply;
    }

    /** Returns the pause until the next renewal: a third of the new lease, and at most 1 h. A failure leaves the key usable. */
    private Duration renew(String given) {
        Duration pauseAfterFailure = RENEWAL_RETRY;
        try {
            Reply reply = post("auth/token/renew-self", Map.of(), given);
            if (reply.status == HttpURLConnection.HTTP_BAD_REQUEST) {
                // The token is not renewable, or never expires.
                return MAX_RENEWAL_PAUSE;
            }
            if (reply.status == HttpURLConnection.HTTP_FORBIDDEN) {
                pauseAfterFailure = DENIED_RENEWAL_RETRY;
            }
            long seconds = check("auth/token/renew-self", reply)
                    .at("/auth/lease_duration")
                    .asLong();
            return seconds > 0
                    ? Comparators.min(Duration.ofSeconds(seconds / 3), MAX_RENEWAL_PAUSE)
                    : MAX_RENEWAL_PAUSE;
        } catch (UnusableKeyException e) {
            LOG.warn(
                    "cannot renew the token in Secret {}: {}",
                    spec.tokenSecretRef().name(),
                    e.getMessage());
            return pauseAfterFailure;
        }
    }

    /**
     * Vault answers 403 both to a revoked token and to one whose policy is wrong. A new login helps with the first, and with the second
     * only after the role was changed. Each creates a lease, of 32 days by default. So the old token is revoked, and when a new one is
     * refused too, the next login waits: 1 min, doubling to 1 h while tokens cannot be revoked.
     */
    private Reply postSignedIn(String path, Map<String, String> body) throws UnusableKeyException {
        Instant now = clock.instant();
        if (token != null && now.isBefore(tokenExpires)) {
            Reply reply = post(path, body, token);
            if (reply.status != HttpURLConnection.HTTP_FORBIDDEN || now.isBefore(nextLogin)) {
                return reply;
            }
            if (post("auth/token/revoke-self", Map.of(), token).status < HttpURLConnection.HTTP_MULT_CHOICE) {
                refusedLogins = 0;
            }
        }
        token = null;
        Reply reply = post(path, body, token());
        if (reply.status == HttpURLConnection.HTTP_FORBIDDEN) {
            nextLogin = now.plus(LOGIN_BACK_OFF.delay(refusedLogins++));
        }
        return reply;
    }

    private String token() throws UnusableKeyException {
        VaultTransit.KubernetesAuth auth = spec.kubernetesAuth();
        if (auth == null) {
            // Not "token", or a Volume could have the token of a ServiceAccount sent to any address.
            return sources.credential(spec.tokenSecretRef(), "vaultToken");
        }
        if (token == null) {
            // With this audience, a server that poses as Vault can use the token neither at Kubernetes nor at the real
            // Vault.
            String jwt = sources.serviceAccountToken(auth.serviceAccountRef(), "moorage:" + spec.address());
            JsonNode login = check(
                    "login", post("auth/" + auth.mount() + "/login", Map.of("role", auth.role(), "jwt", jwt), ""));
            token = login.at("/auth/client_token").asText();
            int seconds = login.at("/auth/lease_duration").asInt();
            tokenExpires = seconds > 0 ? clock.instant().plusSeconds(seconds) : Instant.MAX;
        }
        return token;
    }

    private JsonNode check(String operation, Reply reply) throws UnusableKeyException {
        if (reply.status == HttpURLConnection.HTTP_OK) {
            return reply.body;
        }
        String error = Reasons.foreign(
                reply.body.at("/errors/0").asText().replaceAll("\\s+", " ").strip());
        if (reply.status == HttpURLConnection.HTTP_BAD_REQUEST && error.contains("encryption key not found")) {
            throw failure(Cause.GONE, "it does not exist; restore it");
        }
        if (reply.status == HttpURLConnection.HTTP_BAD_REQUEST
                && OTHER_KEY.matcher(error).find()) {
            throw failure(Cause.OTHER_KEY, error + "; restore the version that wrapped the data key");
        }
        throw failure(
                Cause.UNKNOWN,
                operation + " has failed with status " + reply.status + " (" + error
                        + "); check Vault, the namespace, the key and the operator's policy");
    }

    private Reply post(String path, Map<String, String> body, String vaultToken) throws UnusableKeyException {
        if (!vaultToken.matches("[!-~]*")) {
            throw failure(Cause.UNKNOWN, "the token has characters that no token has; correct it");
        }
        try {
            ImmutableListMultimap.Builder<String, String> headers = ImmutableListMultimap.builder();
            headers.put("Content-Type", "application/json").put("X-Vault-Token", vaultToken);
            if (spec.namespace() != null) {
                headers.put("X-Vault-Namespace", spec.namespace());
            }
            URI uri = URI.create(spec.address() + "/v1/" + path);
            Optional<Body> json = Optional.of(Body.of(JSON.writeValueAsBytes(body)));
            BoundedRequest request = new BoundedRequest("POST", uri, headers.build(), json, LIMITS);
            BoundedClient.Reply answer = client().prepare(request).send();
            return new Reply(answer.status(), JSON.readTree(answer.body()));
        } catch (JsonProcessingException e) {
            throw failure(Cause.UNKNOWN, "the answer is not JSON; check the address");
        } catch (IOException | GeneralSecurityException e) {
            throw failure(
                    Cause.UNKNOWN, "cannot connect (" + Reasons.of(e) + "); check Vault, the address and caSecretRef");
        }
    }

    private BoundedClient client() throws UnusableKeyException, GeneralSecurityException {
        String pem = spec.caSecretRef() == null ? "" : sources.credential(spec.caSecretRef(), "ca.crt");
        if (!pem.equals(trustedPem)) {
            http = BoundedClient.trusting(CaCertificates.context(pem));
            trustedPem = pem;
        }
        return http;
    }

    private UnusableKeyException failure(Cause cause, String why) {
        return new UnusableKeyException(cause, "key " + spec.key() + " of Vault " + spec.address() + ": " + why);
    }
}
