package io.moorage.testkit;

import com.google.common.base.Splitter;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.moorage.protocol.Hashes;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.config.ConfigException;
import io.moorage.protocol.tls.PeerRole;
import io.moorage.protocol.tls.TlsIdentity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.conscrypt.Conscrypt;

/** Signs tokens as an OpenID Connect provider or a Kubernetes cluster does, and publishes its keys. Thread-safe. */
public final class TestIssuer {
    public static final String DISCOVERY = "/.well-known/openid-configuration";
    public static final String KEYS = "/openid/v1/jwks";

    private static final String AUTHORIZE = "/authorize";
    private static final String TOKEN = "/token";
    private static final int KEY_BITS = 2048;

    private final String url;
    private volatile RSAKey key;

    /** @param url the issuer's name in tokens */
    public TestIssuer(String url) {
        this.url = url;
        rotateKey();
    }

    public String url() {
        return url;
    }

    /** Replaces the key. Tokens of the former one are no longer valid. */
    public void rotateKey() {
        try {
            key = new RSAKeyGenerator(KEY_BITS)
                    // Without the optimizing compiler, Java's own generator takes seconds for a key.
                    .provider(Conscrypt.isAvailable() ? Conscrypt.newProvider() : null)
                    .keyIDFromThumbprint(true)
                    .algorithm(JWSAlgorithm.RS256)
                    .generate();
        } catch (JOSEException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The key that signs, with its private part. */
    public RSAKey key() {
        return key;
    }

    /** The published documents by path. */
    public Map<String, String> documents() {
        return Map.of(
                DISCOVERY,
                JSONObjectUtils.toJSONString(Map.of(
                        "issuer",
                        url,
                        "jwks_uri",
                        url + KEYS,
                        "authorization_endpoint",
                        url + AUTHORIZE,
                        "token_endpoint",
                        url + TOKEN)),
                KEYS,
                new JWKSet(key).toString());
    }

    /** A token that is valid for ten minutes. */
    public String token(String subject, String audience, Map<String, Object> claims) {
        return token(subject, audience, Instant.now().plusSeconds(600), claims);
    }

    public String token(String subject, String audience, Instant expires, Map<String, Object> claims) {
        JWTClaimsSet.Builder all = new JWTClaimsSet.Builder()
                .issuer(url)
                .subject(subject)
                .audience(List.of(audience))
                .expirationTime(Date.from(expires));
        claims.forEach(all::claim);
        SignedJWT token = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.RS256).keyID(key.getKeyID()).build(), all.build());
        try {
            token.sign(new RSASSASigner(key));
        } catch (JOSEException e) {
            throw new IllegalStateException(e);
        }
        return token.serialize();
    }

    /** An issuer that publishes its documents by HTTPS on localhost. */
    public static final class Server implements AutoCloseable {
        private final HttpsServer server;
        private final TlsIdentity identity;
        private final TestIssuer issuer;
        private final AtomicInteger requests = new AtomicInteger();
        private final Map<String, Map<String, String>> authorizations = new ConcurrentHashMap<>();
        private final Map<String, String> redirects = new ConcurrentHashMap<>();

        /** @param directory for the certificate */
        public Server(TestCertificates authority, Path directory) throws IOException, ConfigException {
            identity = TlsIdentity.open(authority.issue(directory, PeerRole.API));
            server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
            server.setHttpsConfigurator(new HttpsConfigurator(identity.serverContext(Set.of(PeerRole.API))));
            issuer = new TestIssuer("https://localhost:" + server.getAddress().getPort());
            server.createContext("/", exchange -> {
                requests.incrementAndGet();
                String path = exchange.getRequestURI().getPath();
                String document = issuer.documents().get(path);
                if (redirects.containsKey(path)) {
                    exchange.getResponseHeaders().set("Location", redirects.get(path));
                    exchange.sendResponseHeaders(302, -1);
                } else if (document == null) {
                    exchange.sendResponseHeaders(404, -1);
                } else {
                    byte[] body = document.getBytes(StandardCharsets.UTF_8);
                    exchange.sendResponseHeaders(200, body.length);
                    exchange.getResponseBody().write(body);
                }
                exchange.close();
            });
            server.createContext(AUTHORIZE, this::authorize);
            server.createContext(TOKEN, this::redeem);
            server.start();
        }

        /** Signs in the user "ann" of the group "staff" without asking, by the code flow. */
        private void authorize(HttpExchange exchange) throws IOException {
            Map<String, String> request = parse(exchange.getRequestURI().getRawQuery());
            String code = UUID.randomUUID().toString();
            authorizations.put(code, request);
            exchange.getResponseHeaders()
                    .set("Location", request.get("redirect_uri") + "?code=" + code + "&state=" + request.get("state"));
            exchange.sendResponseHeaders(302, -1);
            exchange.close();
        }

        /** Gives an ID token for a code, once, and only for the verifier of its challenge (RFC 7636). */
        private void redeem(HttpExchange exchange) throws IOException {
            Map<String, String> form =
                    parse(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            Map<String, String> request = authorizations.remove(form.get("code"));
            String challenge =
                    Base64.getUrlEncoder().withoutPadding().encodeToString(Hashes.sha256(form.get("code_verifier")));
            boolean isValid = request != null
                    && request.get("code_challenge").equals(challenge)
                    && request.get("redirect_uri").equals(form.get("redirect_uri"));
            Map<String, String> answer = isValid
                    ? Map.of(
                            "id_token",
                            issuer.token(
                                    "ann",
                                    request.get("client_id"),
                                    Map.of("nonce", request.get("nonce"), "groups", List.of("staff"))))
                    : Map.of("error", "invalid_grant");
            byte[] body = JSONObjectUtils.toJSONString(answer).getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(isValid ? 200 : 400, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        }

        private static Map<String, String> parse(String form) {
            return Splitter.on('&').withKeyValueSeparator('=').split(form).entrySet().stream()
                    .collect(Collectors.toMap(Map.Entry::getKey, field -> PercentCoding.decodeQuery(field.getValue())));
        }

        public TestIssuer issuer() {
            return issuer;
        }

        public int requests() {
            return requests.get();
        }

        /** Answers requests for a path with a redirect. */
        public void redirect(String path, String location) {
            redirects.put(path, location);
        }

        @Override
        public void close() {
            server.stop(0);
            identity.close();
        }
    }
}
