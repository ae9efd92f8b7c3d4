package io.moorage.cli.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.moorage.cli.rest.Clients;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.sdk.http.ApiClient;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.internal.Endpoint;
import io.moorage.sdk.internal.wire.AnswerOrigin;
import io.moorage.testkit.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Idle processes stand for the supervisor and the API server. Clients would retry for longer than a test may take. */
@Timeout(50)
class SupervisorCheckTest {
    private static final ApiRequest CREATE = ApiRequest.of("POST", "/storage/volumes?wait=30s");

    @TempDir
    Path directory;

    private final List<String> warnings = new CopyOnWriteArrayList<>();
    private LocalCluster cluster;
    private HttpServer server;

    @BeforeEach
    void start() throws IOException {
        cluster = LocalCluster.create(directory, 1, 0, FreePorts.cluster(), 128);
        cluster.supervisor().start(List.of("sleep", "600"));
        cluster.apiServer().start(List.of("sleep", "600"));
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.start();
    }

    @AfterEach
    void stop() throws IOException {
        server.stop(0);
        cluster.stop("KILL", warning -> {});
    }

    @Test
    void changesOfResourcesFailWithoutBeingSent() throws IOException {
        ApiClient client = client(exchange -> warnings.add("sent"));
        killSupervisor();
        for (ApiRequest request : List.of(
                CREATE,
                ApiRequest.of("PATCH", "/storage/volumes/a"),
                ApiRequest.of("DELETE", "/storage/volumes/a?force=true"),
                ApiRequest.of("POST", "/storage/users"),
                ApiRequest.of("POST", "/storage/nodes/local-node-0/drain"))) {
            assertThatThrownBy(() -> client.run(request))
                    .isInstanceOfSatisfying(
                            Failure.class,
                            failure -> assertThat(failure.exitCode()).isEqualTo(ExitCode.UNAVAILABLE))
                    .hasMessageContaining("the supervisor is not running")
                    .hasMessageContaining("`moorage --data d up`")
                    .hasMessageNotContaining("may take effect");
        }
        assertThat(warnings).isEmpty();
    }

    @Test
    void otherRequestsSucceedWithOneWarning() throws IOException {
        ApiClient client = client(exchange -> {
            exchange.getResponseHeaders()
                    .add(
                            AnswerOrigin.HEADER,
                            Integer.toString(exchange.getRemoteAddress().getPort()));
            exchange.sendResponseHeaders(200, 2);
            exchange.getResponseBody().write("{}".getBytes(UTF_8));
            exchange.close();
        });
        client.run(CREATE);
        assertThat(warnings).isEmpty();
        killSupervisor();
        client.run(ApiRequest.of("GET", "/storage/volumes"));
        client.run(ApiRequest.of("PUT", "/storage/volumes/a/files/b"));
        client.run(ApiRequest.of("POST", "/storage/volumes/a/snapshots"));
        assertThat(warnings).containsExactly(SupervisorCheck.describe("moorage --data d"));
    }

    @Test
    void changeThatEndsTheSupervisorIsNotAwaited() {
        ApiClient client = client(unanswered -> killSupervisor());
        assertThatThrownBy(() -> client.run(CREATE))
                .hasMessageContaining("the supervisor is not running")
                .hasMessageContaining("may take effect");
    }

    private void killSupervisor() throws IOException {
        cluster.supervisor().signal("KILL");
        assertThat(cluster.supervisor().awaitExit(Duration.ofSeconds(30))).isTrue();
    }

    private ApiClient client(HttpHandler handler) {
        server.createContext("/", handler);
        return Clients.of(
                        Endpoint.of("127.0.0.1:" + server.getAddress().getPort()),
                        Duration.ofMinutes(5),
                        "",
                        new SupervisorCheck(cluster, "moorage --data d", warnings::add))
                .http();
    }
}
