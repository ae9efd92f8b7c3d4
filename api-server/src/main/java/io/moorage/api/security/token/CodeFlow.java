package io.moorage.api.security.token;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.moorage.api.security.token.TokenVerifier.Identity;
import io.moorage.api.security.token.TokenVerifier.OidcIssuer;
import io.moorage.client.MoorageException;
import io.moorage.protocol.Hashes;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.Reasons;
import io.moorage.protocol.v1.ErrorCode;
import java.io.IOException;
import java.security.SecureRandom;
import java.text.ParseException;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Signs a browser in at an OpenID Connect issuer: the authorization code flow (OpenID Connect Core 1.0, section 3.1) of a public client
 * with PKCE (RFC 7636). The client id is the issuer's audience. Thread-safe.
 */
@NullMarked
public final class CodeFlow {
    private static final Duration DISCOVERY_MAX_AGE = Duration.ofMinutes(1);
    private static final int RANDOM_BYTES = 32;

    /** Scopes that carry the usual claims for names and groups. An issuer is asked for those that it supports. */
    private static final List<String> SCOPES = List.of("profile", "email", "groups");

    /** What the browser keeps, encrypted, while it is at the issuer. */
    public record Attempt(
            String issuer, String audience, String redirectUri, String state, String nonce, String verifier) {}

    private record Endpoints(String authorization, String token, String scope) {}

    private final TokenVerifier tokens;
    private final SecureRandom random = new SecureRandom();
    private final Cache<OidcIssuer, Endpoints> discovered = Caffeine.newBuilder()
            .expireAfterWrite(DISCOVERY_MAX_AGE)
            .maximumSize(100)
            .build();

    public CodeFlow(TokenVerifier tokens) {
        this.tokens = tokens;
    }

    public List<OidcIssuer> issuers() {
        return tokens.issuers();
    }

    /** Begins a sign-in, after which the issuer sends the browser to an absolute URL that is registered there. */
    public Attempt begin(String issuer, String audience, String redirectUri) {
        return new Attempt(issuer, audience, redirectUri, draw(), draw(), draw());
    }

    /**
     * Returns the page of the issuer to which the browser must go.
     *
     * @throws MoorageException UNAVAILABLE if the issuer does not answer, or has no such page
     */
    public String authorizationUrl(Attempt attempt) throws InvalidTokenException {
        Endpoints endpoints = endpoints(issuer(attempt));
        return endpoints.authorization()
                + (endpoints.authorization().contains("?") ? "&" : "?")
                + form(Map.of(
                        "response_type", "code",
                        "client_id", attempt.audience(),
                        "redirect_uri", attempt.redirectUri(),
                        "scope", endpoints.scope(),
                        "state", attempt.state(),
                        "nonce", attempt.nonce(),
                        "code_challenge", base64(Hashes.sha256(attempt.verifier())),
                        "code_challenge_method", "S256"));
    }

    /**
     * Exchanges the code that the browser brings back for an ID token, and verifies that. The caller has compared the state.
     *
     * @throws MoorageException UNAVAILABLE if the issuer does not answer
     */
    public Identity complete(Attempt attempt, String code) throws InvalidTokenException {
        OidcIssuer issuer = issuer(attempt);
        String request = form(Map.of(
                "grant_type", "authorization_code",
                "client_id", attempt.audience(),
                "redirect_uri", attempt.redirectUri(),
                "code", code,
                "code_verifier", attempt.verifier()));
        try {
            Map<String, Object> answer = JSONObjectUtils.parse(new HttpsDocuments(issuer.caCertificates())
                    .post(endpoints(issuer).token(), request));
            String token = JSONObjectUtils.getString(answer, "id_token");
            if (token == null) {
                throw InvalidTokenException.invalid(
                        "the issuer gave no ID token (" + answer.getOrDefault("error_description", answer.get("error"))
                                + "); the client '" + attempt.audience() + "' must be a public client with PKCE");
            }
            Identity identity = tokens.verify(token);
            JWTClaimsSet claims = SignedJWT.parse(token).getJWTClaimsSet();
            if (!identity.issuer().equals(issuer.url())
                    || !claims.getAudience().contains(issuer.audience())
                    || !attempt.nonce().equals(claims.getClaim("nonce"))) {
                throw InvalidTokenException.invalid("the ID token belongs to another sign-in; sign in again");
            }
            return identity;
        } catch (IOException | ParseException e) {
            throw unavailable(issuer, e);
        }
    }

    private OidcIssuer issuer(Attempt attempt) throws InvalidTokenException {
        return issuers().stream()
                .filter(issuer -> issuer.url().equals(attempt.issuer())
                        && issuer.audience().equals(attempt.audience()))
                .findFirst()
                .orElseThrow(() -> InvalidTokenException.invalid(
                        "issuer '" + attempt.issuer() + "' is not in spec.api.oidc of the StorageCluster"));
    }

    private Endpoints endpoints(OidcIssuer issuer) {
        return discovered.get(issuer, CodeFlow::discover);
    }

    private static Endpoints discover(OidcIssuer issuer) {
        try {
            Map<String, Object> document = JSONObjectUtils.parse(
                    new HttpsDocuments(issuer.caCertificates()).get(TokenIssuer.discoveryUrl(issuer.url())));
            List<String> supported =
                    Objects.requireNonNullElse(JSONObjectUtils.getStringList(document, "scopes_supported"), List.of());
            return new Endpoints(
                    endpoint(document, "authorization_endpoint"),
                    endpoint(document, "token_endpoint"),
                    Stream.concat(Stream.of("openid"), SCOPES.stream().filter(supported::contains))
                            .collect(Collectors.joining(" ")));
        } catch (IOException | ParseException e) {
            throw unavailable(issuer, e);
        }
    }

    private static String endpoint(Map<String, Object> document, String name) throws IOException {
        if (document.get(name) instanceof String url && url.startsWith("https://")) {
            return url;
        }
        throw new IOException("its discovery document has no https URL in " + name);
    }

    private static MoorageException unavailable(OidcIssuer issuer, Exception cause) {
        return new MoorageException(
                ErrorCode.ERROR_CODE_UNAVAILABLE,
                "cannot sign in at issuer '" + issuer.url() + "': " + Reasons.of(cause));
    }

    private String draw() {
        byte[] bytes = new byte[RANDOM_BYTES];
        random.nextBytes(bytes);
        return base64(bytes);
    }

    private static String base64(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    private static String form(Map<String, String> fields) {
        return new TreeMap<>(fields)
                .entrySet().stream()
                        .map(field -> field.getKey() + "=" + PercentCoding.encode(field.getValue()))
                        .collect(Collectors.joining("&"));
    }
}
