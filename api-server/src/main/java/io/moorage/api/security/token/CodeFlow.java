package io.moorage.api.security.token;

import com.github.benmanes.caffeine.cache.AsyncLoadingCache;
import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.moorage.api.security.token.IssuerClient.IssuedTokens;
import io.moorage.api.security.token.TokenVerifier.ClientSecret;
import io.moorage.api.security.token.TokenVerifier.Identity;
import io.moorage.api.security.token.TokenVerifier.OidcIssuer;
import io.moorage.client.MoorageException;
import io.moorage.protocol.Hashes;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.ErrorCode;
import java.io.IOException;
import java.security.SecureRandom;
import java.text.ParseException;
import java.time.Duration;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Signs a browser in at an OpenID Connect issuer: the authorization code flow (OpenID Connect Core 1.0, section 3.1) with PKCE (RFC 7636),
 * and with a client secret if one is configured. The client id is the issuer's audience.
 *
 * <p>A hostile issuer can send the browser on to an honest one, to be given that one's code (mix-up: RFC 9700, section 4.4). So each answer
 * must show its issuer: by the parameter {@code iss}, or else by a callback that no other issuer has. The plain callback without {@code iss}
 * stands for the first issuer of the list, so that adding an issuer changes no registration.
 *
 * <p>Methods throw {@link MoorageException} UNAVAILABLE if the issuer does not answer, or the client secret is missing. Thread-safe.
 */
@NullMarked
public final class CodeFlow {
    /** Marks the ID tokens of this flow, which are no bearer tokens. */
    static final String NONCE_PREFIX = "moorage-console.";

    private static final Duration DISCOVERY_MAX_AGE = Duration.ofMinutes(1);
    private static final int RANDOM_BYTES = 32;

    /** Scopes that carry the usual claims for names and groups, the most dispensable last. An issuer is asked for those that it lists. */
    private static final List<String> SCOPES = List.of("profile", "email", "groups");

    /** What the browser keeps, encrypted, while it is at the issuer. */
    public record Attempt(
            String issuer,
            String audience,
            String redirectUri,
            List<String> scopes,
            String state,
            String nonce,
            String verifier) {}

    /**
     * A completed sign-in.
     *
     * @param signOutUrls pages of the issuer that end the user's session there: the best and longest first; none if it has no such page
     */
    public record SignedIn(Identity identity, List<String> signOutUrls) {}

    private final TokenVerifier tokens;
    private final SecureRandom random = new SecureRandom();
    private final Cache<OidcIssuer, IssuerClient> discovered = Caffeine.newBuilder()
            .expireAfterWrite(DISCOVERY_MAX_AGE)
            .maximumSize(100)
            .build();

    /** Whether an issuer has a page for signing in. The last answer stays while the next is fetched. */
    private final AsyncLoadingCache<OidcIssuer, Boolean> hasPage = Caffeine.newBuilder()
            .refreshAfterWrite(DISCOVERY_MAX_AGE)
            .maximumSize(100)
            .executor(Executors.newCachedThreadPool(new ThreadFactoryBuilder()
                    .setDaemon(true)
                    .setNameFormat("issuer-discovery-%d")
                    .build()))
            .buildAsync(this::mayHavePage);

    public CodeFlow(TokenVerifier tokens) {
        this.tokens = tokens;
    }

    /** Returns the issuers at which people can sign in. Waits up to 5 s for those that it has never asked. */
    public List<OidcIssuer> issuersForPeople() {
        Map<OidcIssuer, CompletableFuture<Boolean>> answers = new LinkedHashMap<>();
        for (OidcIssuer issuer : issuers()) {
            if (issuer.problem().isEmpty()) {
                answers.put(issuer, hasPage.get(issuer).copy().completeOnTimeout(true, 5, TimeUnit.SECONDS));
            }
        }
        answers.values().removeIf(answer -> !answer.join());
        return List.copyOf(answers.keySet());
    }

    private boolean mayHavePage(OidcIssuer issuer) {
        try {
            return client(issuer).signsPeopleIn();
        } catch (MoorageException e) {
            // The issuer may be back at any moment, and until then an attempt to sign in shows the reason.
            return true;
        }
    }

    private List<OidcIssuer> issuers() {
        return tokens.issuers();
    }

    /**
     * Begins a sign-in.
     *
     * @param callback absolute URL. An issuer that needs its own gets it with "-" and 16 hexadecimal digits
     */
    public Attempt begin(String url, String audience, String callback) throws InvalidTokenException {
        OidcIssuer issuer = issuer(url, audience);
        // Fails before the user has typed a password.
        clientSecret(issuer);
        IssuerClient client = client(issuer);
        boolean sharesCallback = client.sendsIss()
                || issuers().stream().limit(1).allMatch(first -> first.url().equals(url));
        return attempt(
                issuer,
                sharesCallback ? callback : callback + "-" + HexFormat.of().formatHex(Hashes.sha256(url), 0, 8),
                Stream.concat(Stream.of("openid"), SCOPES.stream().filter(client::listsScope))
                        .toList());
    }

    /**
     * Returns the attempt that follows the error {@code invalid_scope}; empty if no scope can be left out. Keycloak lists the scopes of all
     * clients of a realm, and refuses those that this client lacks.
     */
    public Optional<Attempt> withFewerScopes(Attempt refused) throws InvalidTokenException {
        List<String> scopes = refused.scopes();
        return scopes.size() <= 1
                ? Optional.empty()
                : Optional.of(attempt(issuer(refused), refused.redirectUri(), scopes.subList(0, scopes.size() - 1)));
    }

    private Attempt attempt(OidcIssuer issuer, String redirectUri, List<String> scopes) {
        return new Attempt(issuer.url(), issuer.audience(), redirectUri, scopes, draw(), NONCE_PREFIX + draw(), draw());
    }

    /** Returns the page of the issuer to which the browser must go. */
    public String authorizationUrl(Attempt attempt) throws InvalidTokenException {
        OidcIssuer issuer = issuer(attempt);
        try {
            return client(issuer)
                    .authorizationUrl(Map.of(
                            "response_type", "code",
                            "client_id", attempt.audience(),
                            "redirect_uri", attempt.redirectUri(),
                            "scope", String.join(" ", attempt.scopes()),
                            "state", attempt.state(),
                            "nonce", attempt.nonce(),
                            "code_challenge", base64(Hashes.sha256(attempt.verifier())),
                            "code_challenge_method", "S256"));
        } catch (IOException e) {
            throw unavailable(issuer, Reasons.of(e));
        }
    }

    /**
     * Checks that an answer, also an error, comes from the issuer of the attempt.
     *
     * @param callback last segment of the path at which the browser has arrived
     * @param iss the parameter of that name; empty if there is none
     */
    public void checkSender(Attempt attempt, String callback, String iss) throws InvalidTokenException {
        boolean isNamed = iss.isEmpty() ? !client(issuer(attempt)).sendsIss() : iss.equals(attempt.issuer());
        if (!isNamed || !attempt.redirectUri().endsWith("/" + callback)) {
            throw InvalidTokenException.invalid("this sign-in began at issuer '" + attempt.issuer()
                    + "', but the answer does not show that it comes from there; tell your administrator");
        }
    }

    /** Exchanges a code for an ID token, and verifies that. The caller has compared the state, and called {@link #checkSender}. */
    public SignedIn complete(Attempt attempt, String code) throws InvalidTokenException {
        OidcIssuer issuer = issuer(attempt);
        IssuerClient client = client(issuer);
        try {
            IssuedTokens issued = client.redeem(
                    Map.of(
                            "grant_type",
                            "authorization_code",
                            "redirect_uri",
                            attempt.redirectUri(),
                            "code",
                            code,
                            "code_verifier",
                            attempt.verifier()),
                    clientSecret(issuer),
                    tokens.redemptions());
            JWTClaimsSet claims = tokens.verify(issuer, SignedJWT.parse(issued.idToken()));
            if (!attempt.nonce().equals(claims.getClaim("nonce"))) {
                throw InvalidTokenException.invalid("the ID token belongs to another sign-in; sign in again");
            }
            return new SignedIn(
                    identify(issuer, claims, issued.accessToken()), signOutUrls(issuer, client, issued.idToken()));
        } catch (IOException | ParseException e) {
            throw unavailable(issuer, Reasons.of(e));
        }
    }

    private static List<String> signOutUrls(OidcIssuer issuer, IssuerClient client, String idToken) {
        if (!issuer.signOutUrl().isEmpty()) {
            // Cognito, for example, demands its own parameter logout_uri.
            return List.of(issuer.signOutUrl());
        }
        // Without post_logout_redirect_uri, which would need a registration.
        return Stream.of(
                        Map.of("client_id", issuer.audience(), "id_token_hint", idToken),
                        Map.of("client_id", issuer.audience()))
                .flatMap(parameters -> client.signOutUrl(parameters).stream())
                .toList();
    }

    private Identity identify(OidcIssuer issuer, JWTClaimsSet claims, String accessToken) throws InvalidTokenException {
        try {
            JWTClaimsSet described = withUserInfo(issuer, claims, accessToken);
            return tokens.identify(issuer, withGroupsOfAccessToken(issuer, described, accessToken));
        } catch (IOException | ParseException e) {
            if (NestedClaims.find(claims, issuer.usernameClaim()) == null) {
                throw unavailable(issuer, Reasons.of(e));
            }
            // Some issuers have no groups, and refuse every request for UserInfo. SignIns knows whether groups matter.
            JWTClaimsSet known = withGroupsOfAccessToken(issuer, claims, accessToken);
            Identity identity = tokens.identify(issuer, known);
            return NestedClaims.find(known, issuer.groupsClaim()) != null
                    ? identity
                    : identity.withUnknownGroups("the issuer's UserInfo endpoint has failed ("
                            + Reasons.foreign(Reasons.of(e)) + "); try again, or have the issuer put the claim '"
                            + issuer.groupsClaim() + "' into the ID token");
        }
    }

    /** Adds the name and the groups if the ID token lacks them, as it may (OpenID Connect Core 1.0, section 5.4) and does at Okta. */
    private JWTClaimsSet withUserInfo(OidcIssuer issuer, JWTClaimsSet claims, String accessToken)
            throws InvalidTokenException, IOException, ParseException {
        boolean hasName = NestedClaims.find(claims, issuer.usernameClaim()) != null;
        boolean hasGroups = NestedClaims.find(claims, issuer.groupsClaim()) != null;
        Optional<JWTClaimsSet> info =
                hasName && hasGroups ? Optional.empty() : client(issuer).userInfo(accessToken);
        if (info.isEmpty()) {
            return claims;
        }
        if (!claims.getSubject().equals(info.get().getSubject())) {
            throw InvalidTokenException.invalid(
                    "the issuer's UserInfo endpoint describes another user (claim sub) than its ID token; tell your administrator");
        }
        JWTClaimsSet.Builder all = new JWTClaimsSet.Builder(claims);
        if (!hasName) {
            all.claim(issuer.usernameClaim(), NestedClaims.find(info.get(), issuer.usernameClaim()));
            Optional.ofNullable(info.get().getClaim("email_verified"))
                    .ifPresent(value -> all.claim("email_verified", value));
        }
        if (!hasGroups) {
            all.claim(issuer.groupsClaim(), NestedClaims.find(info.get(), issuer.groupsClaim()));
        }
        return all.build();
    }

    /** By default, Keycloak puts roles only into the access token. That token came straight from the issuer, so TLS vouches for it. */
    private static JWTClaimsSet withGroupsOfAccessToken(OidcIssuer issuer, JWTClaimsSet claims, String accessToken) {
        if (NestedClaims.find(claims, issuer.groupsClaim()) != null) {
            return claims;
        }
        try {
            JWTClaimsSet access = SignedJWT.parse(accessToken).getJWTClaimsSet();
            return issuer.url().equals(access.getIssuer())
                            && claims.getSubject().equals(access.getSubject())
                    ? new JWTClaimsSet.Builder(claims)
                            .claim(issuer.groupsClaim(), NestedClaims.find(access, issuer.groupsClaim()))
                            .build()
                    : claims;
        } catch (ParseException e) {
            // An access token need not be a JWT.
            return claims;
        }
    }

    private String clientSecret(OidcIssuer issuer) {
        ClientSecret secret = tokens.clientSecret(issuer);
        if (!secret.problem().isEmpty()) {
            throw unavailable(issuer, secret.problem());
        }
        return secret.value();
    }

    private OidcIssuer issuer(Attempt attempt) throws InvalidTokenException {
        return issuer(attempt.issuer(), attempt.audience());
    }

    private OidcIssuer issuer(String url, String audience) throws InvalidTokenException {
        return issuers().stream()
                .filter(issuer -> issuer.url().equals(url) && issuer.audience().equals(audience))
                .findFirst()
                .orElseThrow(() -> InvalidTokenException.invalid(
                        "issuer '" + url + "' is not in spec.api.oidc of the StorageCluster"));
    }

    private IssuerClient client(OidcIssuer issuer) {
        if (!issuer.problem().isEmpty()) {
            throw unavailable(issuer, issuer.problem());
        }
        return discovered.get(issuer, CodeFlow::discover);
    }

    private static IssuerClient discover(OidcIssuer issuer) {
        try {
            return new IssuerClient(issuer);
        } catch (IOException | ParseException e) {
            throw unavailable(issuer, Reasons.of(e));
        }
    }

    private static MoorageException unavailable(OidcIssuer issuer, String reason) {
        return new MoorageException(
                ErrorCode.ERROR_CODE_UNAVAILABLE,
                "cannot sign in at issuer '" + issuer.url() + "': " + Reasons.foreign(reason));
    }

    private String draw() {
        byte[] bytes = new byte[RANDOM_BYTES];
        random.nextBytes(bytes);
        return base64(bytes);
    }

    private static String base64(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }
}
