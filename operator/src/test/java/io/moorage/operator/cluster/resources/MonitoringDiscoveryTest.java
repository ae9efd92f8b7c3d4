package io.moorage.operator.cluster.resources;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.crds.Moorage;
import io.moorage.testkit.ScriptedServer;
import io.moorage.testkit.ScriptedServer.Response;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class MonitoringDiscoveryTest {
    private final MonitoringDiscovery discovery = new MonitoringDiscovery();
    private Instant now = Instant.parse("2026-01-01T00:00:00Z");

    @Test
    void followsTheDefinitionAndKeepsItsAnswerWhileKubernetesRefuses() throws Exception {
        assertThat(wantsMonitor(404, "")).isFalse();
        assertThat(wantsMonitor(200, "PrometheusRule")).isFalse();
        assertThat(wantsMonitor(200, "ServiceMonitor")).isTrue();
        assertThat(wantsMonitor(403, "")).isTrue();
        assertThat(wantsMonitor(404, "")).isFalse();
    }

    private boolean wantsMonitor(int status, String kind) throws Exception {
        now = now.plus(MonitoringDiscovery.INTERVAL);
        try (ScriptedServer server = new ScriptedServer()) {
            server.answers = request -> Response.of(status, "{\"resources\": [{\"kind\": \"" + kind + "\"}]}");
            Config config = Config.empty();
            config.setMasterUrl("http://127.0.0.1:" + server.port() + "/");
            try (KubernetesClient client =
                    Moorage.clientBuilder(false).withConfig(config).build()) {
                return discovery
                        .adjust(Examples.MOST.platform(), client, now)
                        .serviceMonitorLabels()
                        .isPresent();
            }
        }
    }
}
