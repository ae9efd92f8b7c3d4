package io.moorage.testkit;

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
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.moorage.protocol.config.ConfigException;
import io.moorage.protocol.tls.PeerRole;
import io.moorage.protocol.tls.TlsIdentity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.conscrypt.Conscrypt;

/** Signs tokens as an OpenID Connect provider or a Kubernetes cluster does, and publishes its keys. Thread-safe. */
public final class TestIssuer {
    public static final String DISCOVERY = "/.well-known/openid-configuration";
    public static final String KEYS = "/openid/v1/jwks";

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
        return documents(Map.of());
    }

    private Map<String, String> documents(Map<String, Object> announced) {
        Map<String, Object> discovery = new TreeMap<>(announced);
        discovery.put("issuer", url);
        discovery.put("jwks_uri", url + KEYS);
        return Map.of(DISCOVERY, JSONObjectUtils.toJSONString(discovery), KEYS, new JWKSet(key).toString());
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
        private final TestCodeFlow flow;
        private final Map<String, String> redirects = new ConcurrentHashMap<>();

        /** @param directory for the certificate */
        public Server(TestCertificates authority, Path directory) throws IOException, ConfigException {
            identity = TlsIdentity.open(authority.issue(directory, PeerRole.API));
            server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
            server.setHttpsConfigurator(new HttpsConfigurator(identity.serverContext(Set.of(PeerRole.API))));
            issuer = new TestIssuer("https://localhost:" + server.getAddress().getPort());
            flow = new TestCodeFlow(issuer, server);
            server.createContext("/", exchange -> {
                requests.incrementAndGet();
                String path = exchange.getRequestURI().getPath();
                String document = issuer.documents(flow.announced()).get(path);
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
            server.start();
        }

        /** Returns how this issuer signs browsers in. */
        public TestCodeFlow flow() {
            return flow;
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
