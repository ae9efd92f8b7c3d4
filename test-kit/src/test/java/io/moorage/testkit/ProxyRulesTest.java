package io.moorage.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.ImmutableListMultimap;
import io.moorage.protocol.http.BoundedClient;
import io.moorage.protocol.http.BoundedRequest;
import io.moorage.protocol.http.BoundedRequest.Limits;
import io.moorage.protocol.http.ProxyRules;
import io.moorage.protocol.http.RuledProxySelector;
import io.moorage.testkit.ScriptedServer.Response;
import java.io.IOException;
import java.net.Authenticator;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ProxyRulesTest {
    private static final URI OUTSIDE = URI.create("https://store.invalid");

    /** Only decides; nothing is called. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            https://store.invalid                 | ''                    | true
            http://store.invalid                  | ''                    | false
            https://my_store.invalid:9000         | ''                    | true
            https://a.Store.invalid               | x, store.invalid      | false
            https://a.store.invalid.              | .store.invalid        | false
            https://a.store.invalid               | *.store.invalid       | false
            https://store.invalid                 | store.invalid.\t,x    | false
            https://restore.invalid               | store.invalid         | true
            https://store.invalid                 | store.invalid:443     | false
            https://store.invalid:9000            | store.invalid:443     | true
            https://store.invalid                 | *                     | false
            https://192.0.2.127                   | 192.0.2.0/25          | false
            https://192.0.2.128                   | 192.0.2.0/25,2.128    | true
            https://[2001:db8::1]:9000            | 2001:db8::/32         | false
            https://[2001:db8::1]                 | [2001:db8:0::1]:443   | false
            https://[2001:db8::1]                 | 0.0.0.0/0             | true
            https://minio:9000                    | ''                    | false
            https://vault.vault.svc:8200          | ''                    | false
            https://vault.vault.svc.cluster.local | ''                    | false
            https://198.51.100.1                  | ''                    | false
            https://127.0.0.1                     | ''                    | false
            https://[::1]                         | ''                    | false
            """)
    void onlyOutsideCallsUseTheProxy(URI url, String exceptions, boolean isProxied) throws IOException {
        ProxyRules rules = new ProxyRules(Map.of(
                "https_proxy",
                "my_proxy.invalid:3128",
                "NO_PROXY",
                exceptions,
                "KUBERNETES_SERVICE_HOST",
                "198.51.100.1"));
        assertThat(rules.proxyFor(url).isPresent()).isEqualTo(isProxied);
    }

    @ParameterizedTest
    @ValueSource(strings = {"socks5://ann:hidden@proxy:1", "http://ann:hidden @proxy:1", "ann:hidden@proxy:99999"})
    void unusableVariableIsNamedWithoutItsPassword(String value) {
        assertThatThrownBy(() -> new ProxyRules(Map.of("HTTPS_PROXY", value)).proxyFor(OUTSIDE))
                .hasMessageContainingAll("HTTPS_PROXY", "@proxy:")
                .hasMessageNotContaining("hidden");
    }

    @Test
    void proxyGetsThePasswordAndItsRefusalIsNotTheStoresAnswer() throws IOException {
        Duration time = Duration.ofMinutes(1);
        try (ScriptedServer proxy = new ScriptedServer();
                BoundedClient client = BoundedClient.following(
                        new ProxyRules(Map.of("HTTPS_PROXY", "http://ann:s%65cret@127.0.0.1:" + proxy.port())))) {
            proxy.answers = request -> request.header("Proxy-Authorization").equals("Basic YW5uOnNlY3JldA==")
                    ? Response.of(404, "")
                    : Response.of(407, "").with("Proxy-Authenticate", "Basic realm=\"proxy\"");
            BoundedRequest request = new BoundedRequest(
                    "GET", OUTSIDE, ImmutableListMultimap.of(), Optional.empty(), new Limits(time, time, time, 0, 100));
            assertThatThrownBy(client.prepare(request)::send).hasMessageContainingAll("the proxy", "status 404");
            assertThat(proxy.requests).allMatch(seen -> seen.method().equals("CONNECT"));
        }
    }

    @Test
    void selectorOfTheJvmFollowsTheRules() {
        ProxySelector usual = ProxySelector.getDefault();
        try {
            RuledProxySelector.install(new ProxyRules(Map.of("HTTPS_PROXY", "http://proxy.invalid:3128")));
            assertThat(ProxySelector.getDefault().select(OUTSIDE))
                    .map(Proxy::address)
                    .containsExactly(InetSocketAddress.createUnresolved("proxy.invalid", 3128));
            assertThat(ProxySelector.getDefault().select(URI.create("https://main-api.storage.svc")))
                    .containsExactly(Proxy.NO_PROXY);
        } finally {
            ProxySelector.setDefault(usual);
            Authenticator.setDefault(null);
        }
    }
}
