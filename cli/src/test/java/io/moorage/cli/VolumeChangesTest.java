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
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands whose work the operator carries out exit with 0 only when it is done. */
class VolumeChangesTest {
    private static final String PLAIN = "200 {'name':'v','usage':{},'status':{'phase':'Ready'}}";

    @TempDir
    Path directory;

    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final List<String> answers = new CopyOnWriteArrayList<>();
    private final List<String> jobRequests = new CopyOnWriteArrayList<>();
    private volatile String jobs = "404 {'type':'https://moorage.io/problems/not-found'}";
    private HttpServer server;

    @BeforeEach
    void serve() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::handle);
        server.createContext("/storage/jobs", exchange -> {
            jobRequests.add(exchange.getRequestURI().getQuery());
            answer(exchange, jobs);
        });
        server.start();
    }

    @AfterEach
    void close() {
        server.stop(0);
    }

    @Test
    void changeThatIsNotInEffectFailsWithItsReason() {
        String pending = "202 {'name':'v','status':{'phase':'Ready','reason':'the cluster is paused'}}";
        assertThat(moorage("volume set v --history-window 1h", pending)).isEqualTo(5);
        assertThat(output.toString(UTF_8)).contains("not in effect yet: the cluster is paused");
        assertThat(moorage("volume rm v", pending)).isEqualTo(5);
        assertThat(moorage("volume create v", pending)).isEqualTo(5);
    }

    @Test
    void createAndSetTakeTheSameSettings() {
        String settings = " v --quota 1GiB --quota-entries 5 --consistency strong --compression zstd --deduplication"
                + " --history-window 1h --label a=b --requests-per-second 0 --bytes-per-second 1.5MB";
        assertThat(moorage("volume set" + settings, PLAIN)).isZero();
        String fields = requests.get(0).substring(requests.get(0).indexOf('{') + 1);
        assertThat(fields).contains("\"historyWindowSeconds\":3600");
        assertThat(fields).contains("\"rateLimits\":{\"requestsPerSecond\":0,\"bytesPerSecond\":1500000}");
        assertThat(moorage("volume create" + settings, PLAIN)).isZero();
        assertThat(requests.get(0)).startsWith("POST").endsWith(fields);
    }

    @Test
    void rateLimitsOfUsersAreSetAndShown() {
        String user = "{'name':'ann','rateLimits':{'requestsPerSecond':5,'bytesPerSecond':2048}}";
        assertThat(moorage("user set ann --bytes-per-second 2KiB", "200 " + user))
                .isZero();
        assertThat(requests).containsExactly("PATCH /storage/users/ann {\"rateLimits\":{\"bytesPerSecond\":2048}}");
        assertThat(moorage("user create ann --grant v:ReadOnly --requests-per-second 5", "201 " + user))
                .isZero();
        assertThat(requests.get(0)).contains("\"requestsPerSecond\":5");
        assertThat(moorage("user ls", "200 {'items':[" + user + "]}")).isZero();
        assertThat(output.toString(UTF_8)).contains("5 requests/s, 2.0 KiB/s");
        assertThat(moorage("user set ann")).isEqualTo(2);
    }

    @Test
    void busiestWaitsForARateLimitAndEscapesKeys() {
        assertThat(moorage(
                        "busiest --by bytes",
                        "429 {'type':'rate-limited'}",
                        "200 {'keys':[{'volume':'v','key':'a\\nb','requestsPerSecond':1.5,'bytesPerSecond':2048}]}"))
                .isZero();
        assertThat(requests)
                .hasSize(2)
                .allMatch(request -> request.startsWith("GET /storage/busiest?by=bytes&limit=10"));
        assertThat(output.toString(UTF_8)).contains("1.50", "2.0 KiB", "v:a\\nb");
    }

    @Test
    void encryptWaitsUntilAllDataIsEncrypted() {
        String command = "volume encrypt v --key-secret k";
        assertThat(moorage(command, PLAIN, encryption(202, 1, "Migrating"), encryption(200, 1, "Encrypted")))
                .isZero();
        assertThat(requests).hasSize(3);
        assertThat(moorage(command + " --no-wait", PLAIN, encryption(202, 1, "Migrating")))
                .isZero();
        assertThat(requests).hasSize(2);
    }

    @Test
    void encryptFailsIfTheKeyIsMissingAndCanBeRepeated() {
        String command = "volume encrypt v --key-secret k --timeout 100ms";
        assertThat(moorage(command, PLAIN, encryption(200, 1, "KeyUnavailable")))
                .isEqualTo(4);
        assertThat(output.toString(UTF_8)).contains("is not encrypted as requested", "about KeyUnavailable");
        assertThat(moorage(command, encryption(200, 1, "Rewriting"), encryption(200, 1, "Encrypted")))
                .isZero();
    }

    @Test
    void rotationIsNotDoneWhileTheFormerKeyIsReady() {
        String former = encryption(200, 1, "Encrypted");
        assertThat(moorage("volume rotate-key v", former, former, encryption(200, 2, "Encrypted")))
                .isZero();
        assertThat(requests).hasSize(3);
    }

    @Test
    void encryptShowsTheProgressOfItsJobs() {
        jobs = "200 {'items':[{'doneBytes':1024,'leftBytes':3072,'bytesPerSecond':10,'secondsLeft':300}]}";
        assertThat(moorage(
                        "volume encrypt v",
                        encryption(200, 1, "Migrating"),
                        encryption(200, 1, "Rewriting"),
                        encryption(200, 1, "Encrypted")))
                .isZero();
        assertThat(jobRequests).containsExactly("volume=v&kind=migration", "volume=v&kind=rewrite");
        assertThat(output.toString(UTF_8)).contains("about Rewriting: 1.0 KiB of 4.0 KiB, 10 B/s, 5 min left");
    }

    @Test
    void encryptAsksOnlyOnceForJobsThatItMayNotSee() {
        jobs = "403 {'type':'https://moorage.io/problems/forbidden'}";
        assertThat(moorage(
                        "volume encrypt v",
                        encryption(200, 1, "Migrating"),
                        encryption(200, 1, "Rewriting"),
                        encryption(200, 1, "Encrypted")))
                .isZero();
        assertThat(jobRequests).hasSize(1);
        assertThat(output.toString(UTF_8).lines())
                .containsExactly("about Migrating", "about Rewriting", "volume v: about Encrypted");
    }

    @Test
    void jobsExplainsAServerWithoutTheRoute() {
        assertThat(moorage("jobs --watch")).isEqualTo(3);
        assertThat(output.toString(UTF_8)).contains("does not list jobs; name the cluster's port");
    }

    @Test
    void nodeCommandsWaitForTheOperator() {
        String draining = "202 {'name':'c-node-3','maintenance':'draining'}";
        assertThat(moorage("node drain c-node-3", draining, "200 {'maintenance':'drained'}"))
                .isZero();
        assertThat(requests).hasSize(2);
        assertThat(moorage("node rm c-node-3", draining, "404 {'type':'https://moorage.io/problems/not-found'}"))
                .isZero();
        assertThat(requests).hasSize(2);
        assertThat(moorage("node add", "202 {'name':'c-node-3','maintenance':'none'}", "200 {'state':'Ready'}"))
                .isZero();
        assertThat(requests).hasSize(2);
    }

    private static String encryption(int status, int generation, String reason) {
        return status + " {'name':'v','status':{'phase':'Ready'},'encryption':{'keySecret':'k','keyGeneration':"
                + generation + ",'ready':" + reason.equals("Encrypted") + ",'reason':'" + reason + "','message':'about "
                + reason + "'}}";
    }

    /** Runs a command against a server that gives these answers, and repeats the last one. */
    private int moorage(String command, String... prepared) {
        output.reset();
        requests.clear();
        answers.clear();
        answers.addAll(List.of(prepared));
        PrintStream stream = new PrintStream(output, true, UTF_8);
        Map<String, String> environment = Map.of(
                "MOORAGE_API",
                "http://127.0.0.1:" + server.getAddress().getPort(),
                "MOORAGE_DATA",
                directory.toString());
        return MoorageCommand.run(
                new Console(InputStream.nullInputStream(), stream, stream, false), environment, command.split(" ", -1));
    }

    private void handle(HttpExchange exchange) throws IOException {
        requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI() + " "
                + new String(exchange.getRequestBody().readAllBytes(), UTF_8));
        answer(exchange, answers.size() > 1 ? answers.remove(0) : answers.get(0));
    }

    private static void answer(HttpExchange exchange, String answer) throws IOException {
        byte[] body = answer.substring(4).replace('\'', '"').getBytes(UTF_8);
        exchange.getResponseHeaders()
                .add(
                        AnswerOrigin.HEADER,
                        Integer.toString(exchange.getRemoteAddress().getPort()));
        exchange.sendResponseHeaders(Integer.parseInt(answer.substring(0, 3)), body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }
}
