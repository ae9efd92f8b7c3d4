package io.moorage.sdk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.internal.RetryingClient;
import io.moorage.sdk.internal.wire.AnswerOrigin;
import io.moorage.sdk.model.CheckReport;
import io.moorage.sdk.model.FileBatch;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.PipedInputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.net.Authenticator;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.ProxySelector;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Collections;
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

    @Test
    void checkRepeatsOnlyThePartThatAProxyHasCut() {
        script.add(answer(
                200,
                "{\"entries\":5,\"faults\":[\"a\"],\"next\":\"one\",\"progress\":{\"stage\":\"s\",\"percent\":7}}"));
        script.add(answer(504, "<html>Gateway Timeout</html>"));
        script.add(answer(200, "{\"entries\":5,\"lostExtents\":1,\"faults\":[\"a\",\"b\"],\"next\":\"two\"}"));
        script.add(answer(200, "{\"lostExtents\":2,\"unreadableKeys\":[\"k\"],\"next\":\"\"}"));
        List<CheckReport.Progress> shown = new CopyOnWriteArrayList<>();
        assertThat(api.volumes().check("v", false, shown::add))
                .isEqualTo(new CheckReport(5, 0, 0, 0, 0, 3, 0, 0, List.of("k"), 0, List.of(), List.of("a", "b")));
        assertThat(shown).containsExactly(new CheckReport.Progress("s", 7, null));
        assertThat(requests.stream()
                        .map(request -> request.getRequestURI().getQuery().replaceFirst("&.*", "")))
                .containsExactly("startAfter=", "startAfter=one", "startAfter=one", "startAfter=two");
    }

    @Test
    void partsThatDoNotFitTheMemoryAreRepeatedFromAFile() {
        HttpHandler step = answer(200, "{\"upload\":\"u\",\"version\":\"1\"}");
        script.addAll(List.of(step, step, HttpExchange::close, step, step, answer(200, WRITTEN)));
        int part = PartUpload.partBytes(1);
        new PartUpload(
                        (RetryingClient) api.http(),
                        ApiRequest.of("POST", "/f").onceIn("v"),
                        WriteOptions.NONE,
                        body -> null,
                        0)
                .store(new ByteArrayInputStream(new byte[2 * part + 5]));
        assertThat(headers("Content-Length").subList(1, 5)).containsExactly("" + part, "" + part, "" + part, "5");
    }

    @Test
    void aVerificationIsAwaitedBeyondTheRetryTime() {
        HttpHandler verifying =
                answer(503, "{\"type\":\"https://moorage.io/problems/unavailable\",\"reason\":\"verifying\"}");
        ApiRequest completion = ApiRequest.of("POST", "/f").onceIn("v");
        script.addAll(Collections.nCopies(9, verifying));
        script.add(answer(200, WRITTEN));
        api.http().retryingFor(Duration.ofSeconds(10)).run(completion);
        assertThat(script).isEmpty();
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
        String session = headers("X-Moorage-Session").get(1).substring(0, 36);
        assertThat(headers("X-Moorage-Session").get(0))
                .as("a session that no group knows")
                .doesNotStartWith(session);
        assertThat(headers("X-Moorage-Session").subList(1, 5))
                .containsExactly(session + " 1 0", session + " 1 1", session + " 1 1", session + " 2 0");
        assertThat(headers("Idempotency-Key").subList(1, 4)).containsOnly(session + "-1");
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
    void adviceOfTheServerIsNotRepeated() {
        script.add(answer(
                503,
                "{\"type\":\"https://moorage.io/problems/unavailable\",\"mayHaveTakenEffect\":true,"
                        + "\"detail\":\"look before you repeat it\"}"));
        assertThatThrownBy(() -> api.snapshots("v").create("s")).hasMessageEndingWith("look before you repeat it");
        assertThat(requests).hasSize(1);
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
            exchange.getResponseHeaders().add(AnswerOrigin.HEADER, "1");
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
    void downloadDoesNotContinueWithAnotherContentOfTheSameVersion() {
        HttpHandler other = tagged("\"5-b\"", file(206, 6, "DEFGHI"));
        HttpHandler refusal = problem(412, "precondition-failed");
        for (List<HttpHandler> answers : List.of(
                List.of(other, other),
                List.of(refusal, other),
                List.of(refusal, refusal),
                List.of(refusal, tagged("\"of-a-gateway\"", file(206, 6, "DEFGHI"))),
                List.of(refusal, problem(416, "range-not-satisfiable")))) {
            script.add(tagged("\"5-a\"", file(200, 9, "abc")));
            script.addAll(answers);
            assertThatThrownBy(() -> api.files("v").read("k")).isInstanceOf(ApiException.ConditionFailed.class);
            assertThat(script).isEmpty();
        }
    }

    @Test
    void downloadContinuesAtAServerOfAnEarlierRelease() {
        script.addAll(List.of(
                tagged("\"5-a\"", file(200, 9, "abc")),
                problem(412, "precondition-failed"),
                tagged("\"5\"", file(206, 6, "de")),
                problem(412, "precondition-failed"),
                tagged("\"5-a\"", file(206, 4, "fghi"))));
        assertThat(api.files("v").read("k")).asString(UTF_8).isEqualTo("abcdefghi");
        assertThat(headers("If-Match")).containsExactly(null, "\"5-a\"", "\"5\"", "\"5-a\"", "\"5\"");
    }

    private static HttpHandler tagged(String etag, HttpHandler answer) {
        return exchange -> {
            exchange.getResponseHeaders().add("ETag", etag);
            answer.handle(exchange);
        };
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
                () -> api.files("v").deleteTree(""),
                () -> api.keys("v").put("\ud800", "a"),
                () -> api.files("v").put("k", RequestBody.NONE, WriteOptions.NONE.withContentType("a\r\nX: y")),
                () -> MoorageApi.fromSecret(empty),
                () -> MoorageApi.connect("http://storage.example", "id", "secret"),
                () -> MoorageApi.builder().url(url()).build());
        calls.forEach(call -> assertThatThrownBy(call).isInstanceOf(ApiException.Invalid.class));
        assertThat(requests).isEmpty();
    }

    private static HttpHandler page(int status, String body, String... headers) {
        return exchange -> {
            for (int i = 0; i < headers.length; i += 2) {
                exchange.getResponseHeaders().add(headers[i], headers[i + 1]);
            }
            exchange.getRequestBody().readAllBytes();
            exchange.sendResponseHeaders(status, 0);
            exchange.getResponseBody().write(body.getBytes(UTF_8));
            exchange.close();
        };
    }

    @Test
    void refusalThroughAGatewayKeepsTheNumberUnlessTheGroupRemembersIt() {
        String problem = "{\"type\":\"https://moorage.io/problems/unavailable\",\"detail\":\"%s\"}";
        script.addAll(List.of(
                page(503, problem.replace("%s", "no leader")),
                page(503, problem.replace("%s", "busy\",\"reason\":\"volume-busy")),
                page(200, WRITTEN, AnswerOrigin.HEADER, "1")));
        api.keys("v").put("k", "a");
        List<String> sent = headers("X-Moorage-Session");
        assertThat(sent).hasSize(3).allMatch(session -> session.endsWith(" 0"));
        assertThat(sent.get(1)).isEqualTo(sent.get(0)).isNotEqualTo(sent.get(2));
    }

    @Test
    void downloadWithoutALengthEndsOnlyWhereTheServerSays() {
        script.addAll(List.of(
                page(200, "abc", AnswerOrigin.HEADER, "1", "X-Moorage-Version", "5"),
                page(206, "de", AnswerOrigin.HEADER, "1", "X-Moorage-Version", "5", "Content-Range", "bytes 3-4/5"),
                page(200, "abc", AnswerOrigin.HEADER, "1", "X-Moorage-Version", "5"),
                problem(416, "range-not-satisfiable"),
                page(200, "abc", AnswerOrigin.HEADER, "1", "X-Moorage-Version", "5"),
                page(200, "uvwxyz", AnswerOrigin.HEADER, "1", "X-Moorage-Version", "6")));
        assertThat(api.files("v").read("k")).asString(UTF_8).isEqualTo("abcde");
        assertThat(api.files("v").read("k")).asString(UTF_8).isEqualTo("abc");
        assertThatThrownBy(() -> api.files("v").read("k")).isInstanceOf(ApiException.ConditionFailed.class);
    }

    @Test
    void downloadKeepsThePermissionsOfItsTarget(@TempDir Path directory) throws IOException {
        Path target = Files.createFile(directory.resolve("secret"));
        Files.setPosixFilePermissions(target, PosixFilePermissions.fromString("r--r-----"));
        script.add(file(200, 3, "abc"));
        api.files("v").get("k", target);
        assertThat(target).hasContent("abc");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(target)))
                .isEqualTo("r--r-----");
    }

    @Test
    void downloadFollowsASymbolicLink(@TempDir Path directory) throws IOException {
        Path real = Files.writeString(directory.resolve("real"), "old and long");
        Path link = Files.createSymbolicLink(directory.resolve("link"), real);
        script.add(file(200, 3, "abc"));
        api.files("v").get("k", link);
        assertThat(link).isSymbolicLink();
        assertThat(real).hasContent("abc");
    }

    @Test
    void deletionInDoubtLooksInsteadOfDeletingASuccessor() {
        script.addAll(List.of(
                answer(502, "<html>"), answer(200, "{}"), answer(502, "<html>"), problem(404, "volume-not-found")));
        assertThatThrownBy(() -> api.volumes().delete("v", true))
                .isInstanceOfSatisfying(
                        ApiException.class,
                        e -> assertThat(e.mayHaveTakenEffect()).isTrue());
        assertThat(api.volumes().delete("v", true)).isEmpty();
        assertThat(requests).map(HttpExchange::getRequestMethod).containsExactly("DELETE", "GET", "DELETE", "GET");
    }

    @Test
    void leaseIsRevokedAfterItsClientWasClosed() {
        script.addAll(
                List.of(answer(200, "{\"lease\":\"5\",\"ttlMs\":3600000}"), answer(200, "{}"), answer(200, "{}")));
        KeysClient keys = api.keys("v");
        RenewedLease lease = RenewedLease.start(keys, keys, Duration.ofHours(1));
        api.close();
        lease.close();
        assertThat(requests).map(HttpExchange::getRequestMethod).endsWith("DELETE");
    }

    @Test
    void sourceThatCannotBeWholeFails(@TempDir Path directory) throws IOException {
        Path file = Files.createFile(directory.resolve("file"));
        RequestBody empty = RequestBody.of(file);
        Files.writeString(file, "grown");
        assertThatThrownBy(() -> api.files("v").put("k", empty, WriteOptions.NONE))
                .isInstanceOf(UncheckedIOException.class);
        try (InputStream in = RequestBody.of(file).open()) {
            assertThat(in.read()).isEqualTo('g');
            Files.writeString(file, "other");
            Files.setLastModifiedTime(file, FileTime.fromMillis(1));
            assertThatThrownBy(in::readAllBytes).hasMessageContaining("has changed while it was read");
        }
        RequestBody stream = RequestBody.once(new ByteArrayInputStream(new byte[1]));
        stream.open().close();
        assertThatThrownBy(stream::open).hasMessageContaining("was sent before");
    }

    @Test
    void frozenServerHoldsACallForItsRetryTimeOnly() {
        script.add(exchange -> {});
        assertThatThrownBy(
                        () -> api.retryingFor(Duration.ofSeconds(1)).keys("v").get("k"))
                .isInstanceOf(ApiException.Unavailable.class)
                .hasMessageMatching(".*no data for \\d s");
        assertThat(requests).hasSize(1);
    }

    @Test
    void closingAViewEndsOnlyItsCalls() {
        MoorageApi view = api.retryingFor(Duration.ofHours(1));
        script.addAll(List.of(exchange -> view.close(), answer(200, WRITTEN)));
        assertThatThrownBy(() -> view.keys("v").put("k", "a"))
                .hasMessage("the client is closed")
                .isInstanceOfSatisfying(
                        ApiException.class,
                        e -> assertThat(e.mayHaveTakenEffect()).isTrue());
        assertThat(api.keys("v").put("k", "a").version()).isEqualTo(7);
    }

    @Test
    void errorSurvivesSerialization() throws Exception {
        script.add(problem(412, "precondition-failed"));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
            out.writeObject(catchThrowable(() -> api.keys("v").put("k", "a")));
        }
        assertThat(new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray())).readObject())
                .isInstanceOfSatisfying(
                        ApiException.ConditionFailed.class,
                        e -> assertThat(e.currentVersion()).hasValue(9));
    }

    @Test
    void redirectIsNamedAndNotFollowed() {
        script.add(page(308, "", "Location", "https://other.example/"));
        assertThatThrownBy(() -> api.keys("v").get("k")).hasMessageContaining("to 'https://other.example/'");
        assertThat(requests).hasSize(1);
    }

    @Test
    void proxyGetsCredentialsForAHostWithAnUnderscore() {
        ProxySelector usual = ProxySelector.getDefault();
        ProxySelector.setDefault(ProxySelector.of(server.getAddress()));
        Authenticator.setDefault(new Authenticator() {
            @Override
            protected PasswordAuthentication getPasswordAuthentication() {
                return new PasswordAuthentication("a", new char[] {'b'});
            }
        });
        script.addAll(List.of(page(407, "", "Proxy-Authenticate", "Basic realm=\"r\""), answer(200, WRITTEN)));
        try (MoorageApi remote = MoorageApi.builder()
                .url("http://my_store:8000")
                .allowHttp()
                .accessKey("id", "secret")
                .build()) {
            remote.keys("v").put("k", "a");
        } finally {
            ProxySelector.setDefault(usual);
            Authenticator.setDefault(null);
        }
        assertThat(headers("Host")).containsOnly("my_store:8000");
        assertThat(headers("Proxy-Authorization")).containsExactly(null, "Basic YTpi");
    }

    private static HttpHandler relayedProblem(int status, String code, String members) {
        return exchange -> {
            exchange.getResponseHeaders().add(AnswerOrigin.HEADER, "1");
            answer(status, "{\"type\":\"https://moorage.io/problems/" + code + "\"," + members + "}")
                    .handle(exchange);
        };
    }

    @Test
    void reasonDecides() {
        script.addAll(List.of(
                relayedProblem(503, "unavailable", "\"detail\":\"no leader\""),
                relayedProblem(503, "unavailable", "\"detail\":\"reworded\",\"reason\":\"volume-busy\""),
                answer(200, WRITTEN)));
        api.keys("v").put("k", "a");
        List<String> numbers = headers("X-Moorage-Session");
        assertThat(numbers.subList(1, 3)).startsWith(numbers.get(0)).doesNotHaveDuplicates();

        script.add(relayedProblem(404, "not-found", "\"reason\":\"no-route\""));
        assertThatThrownBy(() -> api.keys("v").get("k"))
                .isInstanceOf(ApiException.Invalid.class)
                .hasMessageContaining("check the URL");
    }

    @Test
    void batchThatALimitNeverAdmitsFails() {
        script.add(answer(200, "{\"results\":[{\"key\":\"k\",\"status\":429}]}"));
        FilesClient files = api.retryingFor(Duration.ofSeconds(1)).files("v");
        assertThatThrownBy(() -> files.putAll(List.of(new FileBatch.Item("k", "", null, null, null, null))))
                .isInstanceOfSatisfying(
                        ApiException.Unavailable.class,
                        e -> assertThat(e.mayHaveTakenEffect()).isTrue());
    }
}
