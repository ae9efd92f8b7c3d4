package io.moorage.operator.keys;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.api.model.authentication.TokenRequestBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.VaultTransit;
import io.moorage.crds.VolumeSpec.Encryption;
import io.moorage.operator.keys.WrappingKey.UnusableKeyException;
import io.moorage.protocol.DataKey;
import io.moorage.protocol.tls.PeerRole;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.testkit.TestCertificates;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Signs in at a mock of HCP Vault: everything is in the namespace admin, and each login creates a lease. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class VaultLoginTest {
    private static final ByteString WRAPPED = ByteString.copyFromUtf8("vault:v1:abc");
    private static final Duration LEASE = Duration.ofDays(32);
    private static final Duration PERIOD = Duration.ofHours(1);
    private static final Set<String> TRANSIT = Set.of("encrypt", "decrypt", "rewrap");

    private final DataKey data = DataKey.random();
    private final Reference secret = new Reference("vault");
    private final KubernetesMockServer kubernetes = new KubernetesMockServer(false);
    private final Map<String, Instant> leases = new ConcurrentHashMap<>();
    private final AtomicInteger logins = new AtomicInteger();
    private final AtomicInteger renewals = new AtomicInteger();

    /** What tokens may do. */
    private final Set<String> policy = ConcurrentHashMap.newKeySet();

    private volatile Instant now = Instant.EPOCH;
    private TlsIdentity identity;
    private HttpsServer vault;
    private KubernetesClient client;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        TestCertificates authority = new TestCertificates();
        identity = TlsIdentity.open(authority.issue(directory, PeerRole.API));
        vault = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        vault.setHttpsConfigurator(new HttpsConfigurator(identity.serverContext()));
        vault.createContext("/", this::serve);
        vault.start();
        kubernetes.init();
        kubernetes
                .expect()
                .withPath("/api/v1/namespaces/ns/secrets/vault")
                .andReturn(
                        200,
                        new SecretBuilder()
                                .addToData("ca.crt", base64(authority.pem().getBytes(UTF_8)))
                                .addToData("vaultToken", base64("static".getBytes(UTF_8)))
                                .build())
                .always();
        kubernetes
                .expect()
                .withPath("/api/v1/namespaces/ns/serviceaccounts/login/token")
                .andReturn(
                        201,
                        new TokenRequestBuilder()
                                .withNewStatus()
                                .withToken("jwt")
                                .endStatus()
                                .build())
                .always();
        client = kubernetes.createClient();
    }

    @BeforeEach
    void reset() {
        leases.clear();
        logins.set(0);
        policy.clear();
        policy.addAll(TRANSIT);
        policy.add("revoke-self");
    }

    @AfterAll
    void stop() {
        client.close();
        kubernetes.destroy();
        vault.stop(0);
        identity.close();
    }

    @Test
    void theNamespaceIsSentWithEveryRequest() throws Exception {
        assertThat(key("admin").unwrap(WRAPPED).key().secret()).isEqualTo(data.secret());
        assertThatThrownBy(() -> key(null).unwrap(WRAPPED)).hasMessageContainingAll("login", "403", "namespace");

        leases.put("static", Instant.MAX);
        assertThat(open(new VaultTransit(address(), "admin", null, "k", secret, secret, null))
                        .wrap(data))
                .isEqualTo(WRAPPED);
    }

    @Test
    void storedSourcesWithoutANamespaceStayTheSame() {
        VaultTransit spec = new VaultTransit("https://v", null, null, "k", null, secret, null);
        assertThat(KeySources.sourceOf(new Encryption(null, spec, null))).doesNotContain("namespace");
    }

    @Test
    void aWrongPolicyLeavesOneLeaseAndItsCorrectionWorksAtOnce() throws Exception {
        policy.remove("rewrap");
        WrappingKey key = key("admin");
        failRepeatedly(key, 6, Duration.ofSeconds(20));
        assertThat(logins.get())
                .as("the first, one after the refusal, one a minute later")
                .isEqualTo(3);
        assertThat(leases).hasSize(1);

        policy.add("rewrap");
        assertThat(key.unwrap(WRAPPED).isCurrent()).isTrue();
        assertThat(logins.get()).isEqualTo(3);
    }

    @Test
    void tokensThatCannotBeRevokedAreReplacedOnlyOnceAnHour() {
        policy.clear();
        WrappingKey key = key("admin");
        failRepeatedly(key, 8, Duration.ofHours(1));
        logins.set(0);
        failRepeatedly(key, 6, Duration.ofMinutes(20));
        assertThat(logins.get()).isEqualTo(2);
    }

    @Test
    void anExpiredOrRevokedTokenIsReplacedAtOnce() throws Exception {
        WrappingKey key = key("admin");
        key.unwrap(WRAPPED);
        now = now.plus(LEASE);
        key.unwrap(WRAPPED);
        for (int i = 0; i < 2; i++) {
            leases.clear();
            key.unwrap(WRAPPED);
        }
        assertThat(logins.get()).isEqualTo(4);
    }

    @Test
    void aTokenOfASecretOutlivesItsLeaseAndARefusedRenewal() throws Exception {
        leases.put("static", now.plus(PERIOD));
        WrappingKey key = open(new VaultTransit(address(), "admin", null, "k", secret, secret, null));
        for (int i = 0; i < 12; i++) {
            assertThat(key.wrap(data)).isEqualTo(WRAPPED);
            policy.add("renew-self");
            now = now.plus(PERIOD.dividedBy(6));
        }
        assertThat(renewals).hasValue(6);
    }

    private void failRepeatedly(WrappingKey key, int times, Duration interval) {
        for (int i = 0; i < times; i++) {
            assertThatThrownBy(() -> key.unwrap(WRAPPED))
                    .isInstanceOf(UnusableKeyException.class)
                    .hasMessageContaining("policy");
            now = now.plus(interval);
        }
    }

    private WrappingKey key(String namespace) {
        var auth = new VaultTransit.KubernetesAuth(null, "role", new Reference("login"));
        return open(new VaultTransit(address(), namespace, null, "k", secret, null, auth));
    }

    private WrappingKey open(VaultTransit spec) {
        return new VaultKey(spec, new KeySources(client, "ns", List.of(address())), () -> now);
    }

    private String address() {
        return "https://localhost:" + vault.getAddress().getPort();
    }

    private void serve(HttpExchange exchange) throws IOException {
        exchange.getRequestBody().readAllBytes();
        // /v1/transit/OPERATION/KEY, /v1/auth/token/OPERATION or /v1/auth/kubernetes/OPERATION
        String operation = exchange.getRequestURI().getPath().replaceAll("^/v1/(transit|auth/\\w+)/|/k$", "");
        String token = String.valueOf(exchange.getRequestHeaders().getFirst("X-Vault-Token"));
        boolean isAllowed = operation.equals("login")
                || (policy.contains(operation) && now.isBefore(leases.getOrDefault(token, Instant.MIN)));
        if (!isAllowed || !"admin".equals(exchange.getRequestHeaders().getFirst("X-Vault-Namespace"))) {
            reply(exchange, 403, "{'errors':['permission denied']}");
        } else if (operation.equals("login")) {
            String issued = "token-" + logins.incrementAndGet() + "-" + now.getEpochSecond();
            leases.put(issued, now.plus(LEASE));
            reply(
                    exchange,
                    200,
                    "{'auth':{'client_token':'" + issued + "','lease_duration':" + LEASE.toSeconds() + "}}");
        } else if (operation.equals("renew-self")) {
            renewals.incrementAndGet();
            leases.put(token, now.plus(PERIOD));
            reply(exchange, 200, "{'auth':{'lease_duration':" + PERIOD.toSeconds() + "}}");
        } else if (operation.equals("revoke-self")) {
            leases.remove(token);
            reply(exchange, 204, "");
        } else {
            String plain = base64(data.secret().toByteArray());
            reply(exchange, 200, "{'data':{'plaintext':'" + plain + "','ciphertext':'vault:v1:abc','key_version':1}}");
        }
    }

    private static void reply(HttpExchange exchange, int status, String json) throws IOException {
        byte[] body = json.replace('\'', '"').getBytes(UTF_8);
        try (exchange) {
            exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
            if (body.length > 0) {
                exchange.getResponseBody().write(body);
            }
        }
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }
}
