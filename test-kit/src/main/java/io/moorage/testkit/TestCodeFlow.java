package io.moorage.testkit;

import com.google.common.base.Splitter;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.moorage.protocol.Hashes;
import io.moorage.protocol.PercentCoding;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * The code flow of a {@link TestIssuer.Server}. It signs in the user "ann" of the group "staff" without asking. Its setters give it the
 * habits of real issuers; call them before a client has read the discovery document. Thread-safe.
 */
@NullMarked
public final class TestCodeFlow {
    private static final String SENDS_ISS = "authorization_response_iss_parameter_supported";

    private final TestIssuer issuer;
    private final Map<String, Object> announced = new ConcurrentHashMap<>();
    private final Map<String, Map<String, String>> authorizations = new ConcurrentHashMap<>();

    private volatile Map<String, Object> idClaims = Map.of("groups", List.of("staff"));
    private volatile Map<String, Object> userInfo = Map.of();
    private volatile List<String> clientScopes = List.of("openid");
    private volatile String secretMethod = "none";
    private volatile String accessToken = "access-token-of-ann";
    private volatile String secret = "";
    private volatile boolean isSinglePageApplication;

    TestCodeFlow(TestIssuer issuer, HttpServer server) {
        this.issuer = issuer;
        announce("authorization_endpoint", issuer.url() + "/authorize");
        announce("token_endpoint", issuer.url() + "/token");
        server.createContext("/authorize", this::authorize);
        server.createContext("/token", this::redeem);
        server.createContext("/userinfo", this::describeUser);
        server.createContext("/overloaded", exchange -> answer(exchange, 429, Map.of()));
        server.createContext("/logout", exchange -> answer(exchange, 200, Map.of("session", "ended")));
    }

    Map<String, Object> announced() {
        return announced;
    }

    /** Sets a field of the discovery document. */
    public TestCodeFlow announce(String field, Object value) {
        announced.put(field, value);
        return this;
    }

    /** Announces and sends the parameter {@code iss} of RFC 9207. */
    public TestCodeFlow sendIss() {
        return announce(SENDS_ISS, true);
    }

    public TestCodeFlow offerSignOut() {
        return announce("end_session_endpoint", issuer.url() + "/logout");
    }

    /** Like Keycloak: lists the scopes of all clients, and refuses those that this client lacks. */
    public TestCodeFlow limitScopes(List<String> ofRealm, List<String> ofClient) {
        clientScopes = ofClient;
        return announce("scopes_supported", ofRealm);
    }

    /** Like Okta: has only some claims in the ID token. Without claims for UserInfo, that endpoint refuses. */
    public TestCodeFlow splitClaims(Map<String, Object> inIdToken, Map<String, Object> atUserInfo) {
        idClaims = inIdToken;
        userInfo = atUserInfo;
        return announce("userinfo_endpoint", issuer.url() + "/userinfo");
    }

    /** Like Keycloak: gives an access token that is a JWT with claims of its own. */
    public TestCodeFlow signAccessToken(String subject, Map<String, Object> claims) {
        accessToken = issuer.token(subject, "account", claims);
        return this;
    }

    /** Like Google: demands a secret also with PKCE. The method is client_secret_basic or client_secret_post. */
    public TestCodeFlow demandSecret(String method, String value) {
        secretMethod = method;
        secret = value;
        return this;
    }

    /** Like Entra ID for a redirect URI of that platform: gives tokens only to requests with an Origin. */
    public TestCodeFlow registerAsSinglePageApplication() {
        isSinglePageApplication = true;
        return this;
    }

    private void authorize(HttpExchange exchange) throws IOException {
        Map<String, String> request = parse(exchange.getRequestURI().getRawQuery());
        String code = UUID.randomUUID().toString();
        authorizations.put(code, request);
        boolean hasScopes = clientScopes.containsAll(Splitter.on(' ').splitToList(request.getOrDefault("scope", "")));
        exchange.getResponseHeaders()
                .set(
                        "Location",
                        request.get("redirect_uri") + (hasScopes ? "?code=" + code : "?error=invalid_scope") + "&state="
                                + request.get("state")
                                + (announced.containsKey(SENDS_ISS)
                                        ? "&iss=" + PercentCoding.encode(issuer.url())
                                        : ""));
        exchange.sendResponseHeaders(302, -1);
        exchange.close();
    }

    /** Gives an ID token for a code, once, and only for the verifier of its challenge (RFC 7636). */
    private void redeem(HttpExchange exchange) throws IOException {
        Map<String, String> form = parse(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
        String code = form.getOrDefault("code", "");
        Map<String, String> request = authorizations.getOrDefault(code, Map.of());
        String client = request.getOrDefault("client_id", "");
        String challenge = Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(Hashes.sha256(form.getOrDefault("code_verifier", "")));
        if (!challenge.equals(request.get("code_challenge"))
                || !Objects.equals(request.get("redirect_uri"), form.get("redirect_uri"))) {
            answer(exchange, 400, Map.of("error", "invalid_grant"));
        } else if (!credentials(exchange, form).equals(List.of(secretMethod, client, secret))) {
            exchange.getResponseHeaders().set("WWW-Authenticate", "Basic realm=\"issuer\"");
            answer(
                    exchange,
                    401,
                    Map.of("error", "invalid_client", "error_description", "got " + credentials(exchange, form)));
        } else if (isSinglePageApplication && !exchange.getRequestHeaders().containsKey("Origin")) {
            answer(
                    exchange,
                    400,
                    Map.of("error", "invalid_request", "error_description", "AADSTS9002327: only cross-origin"));
        } else {
            authorizations.remove(code);
            Map<String, Object> claims = new HashMap<>(idClaims);
            claims.put("nonce", request.getOrDefault("nonce", ""));
            answer(exchange, 200, Map.of("id_token", issuer.token("ann", client, claims), "access_token", accessToken));
        }
    }

    /** Returns the method, the client id and the secret of a request for tokens. */
    private static List<String> credentials(HttpExchange exchange, Map<String, String> form) {
        String basic = exchange.getRequestHeaders().getFirst("Authorization");
        if (basic == null) {
            return List.of(
                    form.containsKey("client_secret") ? "client_secret_post" : "none",
                    form.getOrDefault("client_id", ""),
                    form.getOrDefault("client_secret", ""));
        }
        List<String> pair = Splitter.on(':')
                .splitToList(new String(
                        Base64.getDecoder().decode(basic.substring("Basic ".length())), StandardCharsets.UTF_8));
        return List.of(
                "client_secret_basic", PercentCoding.decodeQuery(pair.get(0)), PercentCoding.decodeQuery(pair.get(1)));
    }

    private void describeUser(HttpExchange exchange) throws IOException {
        boolean isAllowed = !userInfo.isEmpty()
                && ("Bearer " + accessToken).equals(exchange.getRequestHeaders().getFirst("Authorization"));
        answer(exchange, isAllowed ? 200 : 401, isAllowed ? userInfo : Map.of());
    }

    private static void answer(HttpExchange exchange, int status, Map<String, Object> json) throws IOException {
        byte[] body = JSONObjectUtils.toJSONString(json).getBytes(StandardCharsets.UTF_8);
        exchange.getResponseHeaders().set("Content-Type", "application/json");
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }

    /** Decodes a query or a form. */
    public static Map<String, String> parse(String form) {
        return Splitter.on('&').withKeyValueSeparator('=').split(form).entrySet().stream()
                .collect(Collectors.toMap(Map.Entry::getKey, field -> PercentCoding.decodeQuery(field.getValue())));
    }
}
