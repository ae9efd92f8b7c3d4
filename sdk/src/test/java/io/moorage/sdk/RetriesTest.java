package io.moorage.sdk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.moorage.sdk.http.AnswerOrigin;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.http.RequestBody;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PipedInputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The client against a server that fails as proxies and dying processes do. */
class RetriesTest {
    private static final String WRITTEN = "{\"key\":\"k\",\"version\":\"7\",\"existed\":false,\"newField\":1}";

    private final Queue<HttpHandler> script = new ConcurrentLinkedQueue<>();
    private final List<HttpExchange> requests = new CopyOnWriteArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private HttpServer server;
    private MoorageApi api;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setExecutor(threads);
        server.createContext("/", exchange -> {
            requests.add(exchange);
            script.remove().handle(exchange);
        });
        server.start();
        api = MoorageApi.connect(url(), "id", "secret");
    }

    @AfterEach
    void stop() {
        api.close();
        server.stop(0);
        threads.shutdownNow();
    }

    private String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private static HttpHandler answer(int status, String body) {
        return exchange -> {
            exchange.getRequestBody().readAllBytes();
            if (!body.startsWith("<")) {
                exchange.getResponseHeaders()
                        .add(
                                AnswerOrigin.HEADER,
                                Integer.toString(exchange.getRemoteAddress().getPort()));
            }
            exchange.sendResponseHeaders(status, body.length());
            exchange.getResponseBody().write(body.getBytes(UTF_8));
            exchange.close();
        };
    }

    private static HttpHandler problem(int status, String code) {
        return answer(
                status,
                "{\"type\":\"https://moorage.io/problems/" + code + "\",\"detail\":\"why\",\"currentVersion\":\"9\"}");
    }

    private List<String> headers(String name) {
        return requests.stream()
                .map(request -> request.getRequestHeaders().getFirst(name))
                .toList();
    }

    @Test
    void writeKeepsItsNumberOnceItMayHaveTakenEffect() {
        script.addAll(List.of(
                problem(503, "slow-down"),
                answer(502, "<html>"),
                HttpExchange::close,
                answer(200, WRITTEN),
                answer(200, WRITTEN)));
        assertThat(api.keys("v").put("k", "a").version()).isEqualTo(7);
        api.keys("v").put("k", "b");
        String session = headers("X-Moorage-Session").get(0).substring(0, 36);
        assertThat(headers("X-Moorage-Session"))
                .containsExactly(
                        session + " 1 0", session + " 2 0", session + " 2 1", session + " 2 1", session + " 3 0");
        assertThat(headers("Idempotency-Key").subList(1, 4)).containsOnly(session + "-2");
    }

    @Test
    void otherChangeIsNotRepeatedAfterAProxysError() {
        script.addAll(List.of(problem(503, "slow-down"), answer(502, "<html>")));
        assertThatThrownBy(() -> api.snapshots("v").create("s"))
                .isInstanceOfSatisfying(
                        ApiException.Unavailable.class,
                        e -> assertThat(e.mayHaveTakenEffect()).isTrue());
        assertThat(requests).hasSize(2);
    }

    @Test
    void errorsAreTyped() {
        script.addAll(List.of(
                problem(412, "precondition-failed"),
                problem(404, "not-found"),
                problem(404, "volume-not-found"),
                problem(507, "quota-exceeded"),
                problem(503, "outcome-unknown"),
                answer(200, "<html>")));
        assertThatThrownBy(() -> api.files("v").delete("k", WriteOptions.ifVersion(3)))
                .isInstanceOfSatisfying(
                        ApiException.ConditionFailed.class,
                        e -> assertThat(e.currentVersion()).hasValue(9));
        assertThat(api.keys("v").get("k")).isEmpty();
        assertThatThrownBy(() -> api.keys("v").get("k")).isInstanceOf(ApiException.NotFound.class);
        assertThatThrownBy(() -> api.keys("v").put("k", ""))
                .isInstanceOf(ApiException.NoSpace.class)
                .hasMessage("why");
        assertThatThrownBy(() -> api.keys("v").put("k", "")).isInstanceOf(ApiException.Unavailable.class);
        assertThatThrownBy(() -> api.retryingFor(Duration.ZERO).volumes().list())
                .hasMessageContaining("is this the address of a Moorage API server?");
    }

    private static HttpHandler file(int status, int announced, String sent) {
        return exchange -> {
            exchange.getResponseHeaders().add("X-Moorage-Version", "5");
            exchange.getResponseHeaders().add("Content-Range", "bytes " + (9 - announced) + "-8/9");
            exchange.sendResponseHeaders(status, announced);
            exchange.getResponseBody().write(sent.getBytes(UTF_8));
            exchange.getResponseBody().flush();
            // Fails if bytes are missing, which closes the connection.
            exchange.getResponseBody().close();
        };
    }

    @Test
    void downloadContinuesWithTheSameVersion() {
        script.addAll(List.of(file(200, 9, "abc"), file(206, 6, "de"), file(200, 9, "abcdefghi")));
        assertThat(api.files("v").read("k")).asString(UTF_8).isEqualTo("abcdefghi");
        assertThat(headers("Range")).containsExactly(null, "bytes=3-8", "bytes=5-8");
        assertThat(headers("If-Match")).containsExactly(null, "\"5\"", "\"5\"");
    }

    @Test
    void silentServerIsGivenUp() {
        script.addAll(List.of(exchange -> {}, answer(200, "{}")));
        api.http().run(ApiRequest.of("GET", "/").maxSilence(Duration.ofSeconds(1)));
        assertThat(requests).hasSize(2);
    }

    @Test
    void failedSourceNeverEndsTheBody() {
        CompletableFuture<byte[]> received = new CompletableFuture<>();
        script.add(exchange -> {
            try {
                received.complete(exchange.getRequestBody().readAllBytes());
            } catch (IOException e) {
                received.completeExceptionally(e);
            }
        });
        InputStream failing =
                new SequenceInputStream(new ByteArrayInputStream(new byte[100_000]), new PipedInputStream());
        assertThatThrownBy(() -> api.files("v").put("k", RequestBody.once(failing), WriteOptions.NONE))
                .isInstanceOf(UncheckedIOException.class);
        assertThatThrownBy(() -> received.get(1, TimeUnit.MINUTES)).hasCauseInstanceOf(IOException.class);
    }

    @Test
    void refusedKeyIsReadAgainFromItsSecret(@TempDir Path secret) throws IOException {
        Files.writeString(secret.resolve("restEndpoint"), url() + "/\r\n");
        Files.writeString(secret.resolve("accessKeyId"), "\ufeffid\n");
        Files.writeString(secret.resolve("secretAccessKey"), "old", StandardCharsets.UTF_16);
        script.add(exchange -> {
            Files.writeString(secret.resolve("secretAccessKey"), "new");
            problem(401, "unauthenticated").handle(exchange);
        });
        script.addAll(List.of(answer(200, WRITTEN), problem(401, "unauthenticated")));
        try (MoorageApi mounted = MoorageApi.fromSecret(secret)) {
            mounted.keys("v").put("k", "a");
            assertThat(headers("Authorization")).containsExactly("Basic aWQ6b2xk", "Basic aWQ6bmV3");
            assertThatThrownBy(() -> mounted.keys("v").put("k", "a"))
                    .isInstanceOf(ApiException.Denied.class)
                    .hasMessageContaining(secret.toString());
        }
    }

    @Test
    void wrongArgumentsSendNothing(@TempDir Path empty) {
        List<ThrowingCallable> calls = List.of(
                () -> api.files("").read("k"),
                () -> api.files("..").read("k"),
                () -> api.files("v").open("k", -1, 1),
                () -> api.files("v").deleteTree("docs"),
                () -> api.keys("v").put("\ud800", "a"),
                () -> api.files("v").put("k", RequestBody.NONE, WriteOptions.NONE.withContentType("a\r\nX: y")),
                () -> MoorageApi.fromSecret(empty),
                () -> MoorageApi.connect("http://storage.example", "id", "secret"),
                () -> MoorageApi.builder().url(url()).build());
        calls.forEach(call -> assertThatThrownBy(call).isInstanceOf(ApiException.Invalid.class));
        assertThat(requests).isEmpty();
    }
}
