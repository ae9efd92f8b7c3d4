package io.moorage.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.moorage.cli.terminal.Console;
import io.moorage.sdk.internal.wire.AnswerOrigin;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The server refuses the groups "refused" and "stopped", recovers "lost", and has recovered "former" before. */
@NullMarked
class RecoverCommandTest {
    private static final String GROUPS = """
            {"items": [
              {"id": "refused", "majority": false, "formerIds": [], "members": []},
              {"id": "lost", "majority": false, "formerIds": [], "members": []},
              {"id": "stopped", "majority": true, "formerIds": [], "members": [{"member": false, "state": "failed"}]},
              {"id": "next", "majority": true, "leader": "a.1", "formerIds": ["former"], "members": []}]}""";
    private static final String RECOVERED = """
            {"group": "lost", "survivor": "a.1", "losses": [], "recoveredAs": "new"}""";
    private static final String REFUSAL = """
            {"type": "https://moorage.io/problems/unsafe", "status": 409, "detail": "group ID is not recovered"}""";

    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private volatile String groups = GROUPS;
    private final HttpServer server;
    private final Map<String, String> environment;

    RecoverCommandTest(@TempDir Path directory) throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/storage/groups", exchange -> reply(exchange, 200, groups));
        server.createContext("/storage/groups/", exchange -> {
            String group = exchange.getRequestURI().getPath().split("/", -1)[3];
            boolean isLost = group.equals("lost");
            reply(exchange, isLost ? 200 : 409, isLost ? RECOVERED : REFUSAL.replace("ID", group));
        });
        server.start();
        environment = Map.of(
                "MOORAGE_DATA",
                directory.toString(),
                "MOORAGE_API",
                "http://127.0.0.1:" + server.getAddress().getPort());
    }

    @AfterEach
    void close() {
        server.stop(0);
    }

    @Test
    void refusedGroupsAreNamedAndStopNoOther() {
        assertThat(moorage("recover", "--accept-data-loss")).isEqualTo(4);
        assertThat(output.toString(UTF_8))
                .contains(
                        "group lost continues as new",
                        "group refused is not recovered",
                        "group stopped is not recovered",
                        "1 of 3 groups were recovered");
    }

    @Test
    void repeatedRecoverySucceeds() {
        assertThat(moorage("recover", "former", "--accept-data-loss")).isZero();
        assertThat(output.toString(UTF_8)).contains("group former was recovered already, as group next");
    }

    @Test
    void recoveryIsNotDoneWhileTheSurvivorIsDown() {
        groups = "{\"items\": []}";
        assertThat(moorage("recover", "--accept-data-loss")).isEqualTo(5);
        assertThat(output.toString(UTF_8)).contains("start a node that has its disk");
    }

    private int moorage(String... arguments) {
        PrintStream stream = new PrintStream(output, true, UTF_8);
        return MoorageCommand.run(
                new Console(InputStream.nullInputStream(), stream, stream, false), environment, arguments);
    }

    private static void reply(HttpExchange exchange, int status, String json) throws IOException {
        try (exchange) {
            String port = Integer.toString(exchange.getRemoteAddress().getPort());
            exchange.getResponseHeaders().add(AnswerOrigin.HEADER, port);
            exchange.sendResponseHeaders(status, 0);
            exchange.getResponseBody().write(json.getBytes(UTF_8));
        }
    }
}
