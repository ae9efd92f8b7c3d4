package io.moorage.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.authorization.v1.SelfSubjectAccessReviewBuilder;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.moorage.testkit.FreePorts;
import io.moorage.testkit.MockKubernetes;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class OperatorHttpServerTest {
    private final MockKubernetes kubernetes = new MockKubernetes();
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final int health = FreePorts.one();
    private final int metrics = FreePorts.one();
    private OperatorHttpServer server;

    @BeforeEach
    void start() throws Exception {
        registry.counter("volumes").increment();
        Config config = new ConfigBuilder(Config.empty())
                .withMasterUrl(kubernetes.url())
                .build();
        server = new OperatorHttpServer(health, metrics, registry, () -> true, () -> true, config);
        server.start();
    }

    @AfterEach
    void stop() {
        server.close();
        kubernetes.close();
    }

    @Test
    void metricsAreForTokensThatKubernetesAllows() throws Exception {
        assertThat(get("https://localhost:" + metrics + "/metrics", null)).startsWith("401 ");
        assertThat(get("https://localhost:" + metrics + "/metrics", "Basic eDp5"))
                .startsWith("401 ");
        answer(401, null);
        assertThat(get("https://localhost:" + metrics + "/metrics", "Bearer stranger"))
                .startsWith("403 ");
        answer(201, false);
        assertThat(get("https://localhost:" + metrics + "/metrics", "Bearer user"))
                .startsWith("403 ");
        answer(201, true);
        assertThat(get("https://localhost:" + metrics + "/metrics", "Bearer prometheus"))
                .startsWith("200 ")
                .contains("volumes_total 1.0");
    }

    @Test
    void probesNeedNoToken() throws Exception {
        assertThat(get("http://localhost:" + health + "/healthz", null)).isEqualTo("200 ok\n");
        assertThat(get("http://localhost:" + health + "/metrics", null)).startsWith("404 ");
    }

    private void answer(int status, Boolean allowed) {
        kubernetes
                .server()
                .expect()
                .post()
                .withPath("/apis/authorization.k8s.io/v1/selfsubjectaccessreviews")
                .andReturn(
                        status,
                        new SelfSubjectAccessReviewBuilder()
                                .withNewStatus()
                                .withAllowed(allowed)
                                .endStatus()
                                .build())
                .once();
    }

    private static String get(String url, String authorization) throws Exception {
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url));
        if (authorization != null) {
            request.header("Authorization", authorization);
        }
        HttpResponse<String> response = HttpClient.newBuilder()
                .sslContext(tls)
                .build()
                .send(request.build(), HttpResponse.BodyHandlers.ofString());
        return response.statusCode() + " " + response.body();
    }
}
