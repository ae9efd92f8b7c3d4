package io.moorage.mount.csi;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.moorage.testkit.FreePorts;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;

class DaemonMetricsServerTest {
    private final InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.one());

    @Test
    void standbyAndDaemonAnswerOnlyCallersThatKubernetesAllows() throws Exception {
        HttpServer kubernetes = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        kubernetes.createContext("/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", exchange -> {
            String caller = exchange.getRequestHeaders().getFirst("Authorization");
            byte[] answer = ("{\"status\": {\"allowed\": " + caller.equals("Bearer prometheus") + "}}").getBytes(UTF_8);
            exchange.sendResponseHeaders(201, answer.length);
            exchange.getResponseBody().write(answer);
            exchange.close();
        });
        kubernetes.start();
        try (DaemonMetricsServer server = new DaemonMetricsServer()) {
            server.listen(address, "http://localhost:" + kubernetes.getAddress().getPort(), Path.of("unused"));
            assertThat(get("Bearer prometheus")).isEqualTo("200 ");

            server.serve(() -> "moorage_mount_unsent_bytes 7\n");
            assertThat(get("Bearer prometheus")).isEqualTo("200 moorage_mount_unsent_bytes 7\n");
            assertThat(get("Bearer application")).startsWith("403 ").doesNotContain("unsent");
            assertThat(get("Bearer")).startsWith("401 ").doesNotContain("unsent");

            kubernetes.stop(0);
            assertThat(get("Bearer prometheus")).startsWith("503 ").doesNotContain("unsent");
        } finally {
            kubernetes.stop(0);
        }
    }

    private String get(String authorization) throws Exception {
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        HttpRequest request = HttpRequest.newBuilder(URI.create("https://localhost:" + address.getPort() + "/metrics"))
                .header("Authorization", authorization)
                .build();
        HttpResponse<String> response =
                HttpClient.newBuilder().sslContext(tls).build().send(request, HttpResponse.BodyHandlers.ofString());
        return response.statusCode() + " " + response.body();
    }
}
