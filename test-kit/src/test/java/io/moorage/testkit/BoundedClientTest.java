package io.moorage.testkit;

import static io.moorage.testkit.EndlessServer.OK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.google.common.collect.ImmutableListMultimap;
import com.sun.net.httpserver.HttpServer;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.http.BoundedCall;
import io.moorage.protocol.http.BoundedClient;
import io.moorage.protocol.http.BoundedClient.PeerLimitException;
import io.moorage.protocol.http.BoundedClient.Reply;
import io.moorage.protocol.http.BoundedRequest;
import io.moorage.protocol.http.BoundedRequest.Body;
import io.moorage.protocol.http.BoundedRequest.HttpProxy;
import io.moorage.protocol.http.BoundedRequest.Limits;
import io.moorage.protocol.tls.CaCertificates;
import io.moorage.testkit.ScriptedServer.Response;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The client for outside servers, against servers that are broken. */
class BoundedClientTest {
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final Duration SHORT = Duration.ofMillis(300);
    private static final Duration DRIP = Duration.ofMillis(10);
    private static final int MAX_BYTES = 100 << 10;
    private static final Limits LIMITS = new Limits(LONG, LONG, LONG, 0, MAX_BYTES);
    private static final String CHUNKED = OK + "Transfer-Encoding: chunked\r\n\r\n";

    private final BoundedClient client = BoundedClient.create();

    @AfterEach
    void close() {
        client.close();
    }

    private static BoundedRequest request(String url, Limits limits) {
        return new BoundedRequest("GET", URI.create(url), ImmutableListMultimap.of(), Optional.empty(), limits);
    }

    private BoundedCall get(String url, Limits limits) {
        return client.prepare(request(url, limits));
    }

    static Stream<Arguments> endlessAnswers() {
        return Stream.of(
                arguments("HTTP/1.1 200 ", "a", "a line of more than 64.0 KiB"),
                arguments(OK + "A: ", "a", "a line of more than 64.0 KiB"),
                arguments(OK + "A: a\r\n", " folded\r\n", "a line of more than 64.0 KiB"),
                arguments(OK, "A: a\r\n", "more than 4096 headers"),
                arguments(OK, "A: " + "a".repeat(1000) + "\r\n", "more than 256.0 KiB of headers"),
                arguments("", "HTTP/1.1 100 Continue\r\n\r\n", "more than 8 responses of status 1xx"),
                arguments("", "HTTP/1.1 103 Early Hints\r\n\r\n", "more than 8 responses of status 1xx"),
                arguments(CHUNKED + "1;", "a", "a chunk header or trailer of more than 64.0 KiB"),
                arguments(CHUNKED + "0\r\n", "A: a\r\n", "more than 8 trailers"),
                arguments(CHUNKED, "1\r\na\r\n", "a body of more than 100.0 KiB"),
                arguments(OK + "\r\n", "a", "a body of more than 100.0 KiB"),
                arguments(OK + "Content-Length: 99999999999\r\n\r\n", "a", "a body of more than 100.0 KiB"));
    }

    @ParameterizedTest(name = "{index}: {2}")
    @MethodSource("endlessAnswers")
    void endlessAnswerFailsAndNamesPeerAndLimit(String beginning, String repeated, String limit) throws IOException {
        try (EndlessServer server = new EndlessServer(beginning, repeated)) {
            assertThatThrownBy(get(server.endpoint(), LIMITS)::send)
                    .isInstanceOf(PeerLimitException.class)
                    .hasMessageContainingAll(server.authority(), limit);
        }
    }

    @Test
    void answerAtTheLimitsIsRead() throws IOException {
        String head = "HTTP/1.1 102 Processing\r\n\r\n".repeat(8) + OK + "A: a\r\n".repeat(4094);
        try (EndlessServer server = new EndlessServer(head + "Content-Length: " + MAX_BYTES + "\r\n\r\n", "a")) {
            Reply reply = get(server.endpoint(), LIMITS).send();
            assertThat(reply.headers()).hasSize(4096);
            assertThat(reply.body()).hasSize(MAX_BYTES);
        }
    }

    @Test
    void headersThatTheConnectionCutsAreNoAnswer() throws IOException {
        String head = OK + "Content-Length: 0\r\nLast: whole\r\n\r\n";
        for (int length = 0; length < head.length(); length++) {
            try (EndlessServer server = EndlessServer.endingAfter(head.substring(0, length))) {
                assertThatThrownBy(get(server.endpoint(), LIMITS)::send, "cut after %d bytes", length)
                        .isInstanceOf(IOException.class)
                        .isNotInstanceOf(PeerLimitException.class);
            }
        }
        try (EndlessServer server = EndlessServer.endingAfter(head)) {
            assertThat(get(server.endpoint(), LIMITS).send().header("Last")).contains("whole");
        }
    }

    @Test
    void endlessErrorKeepsItsStatus() throws IOException {
        try (EndlessServer server = new EndlessServer("HTTP/1.1 503 Busy\r\n\r\n", "a")) {
            Reply reply = get(server.endpoint(), LIMITS).send();
            assertThat(reply.status()).isEqualTo(503);
            assertThat(reply.body()).hasSize(64 << 10);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {OK + "A: ", OK + "\r\n", CHUNKED + "1;"})
    void dripEndsAtTheDeadline(String beginning) throws IOException {
        try (EndlessServer server = new EndlessServer(beginning, "a", DRIP)) {
            assertThatThrownBy(get(server.endpoint(), new Limits(LONG, LONG, SHORT, 0, MAX_BYTES))::send)
                    .hasMessage(server.authority() + " did not finish its answer within 300ms");
        }
    }

    @Test
    void slowBodyIsReadOnlyAboveTheMinimumRate() throws IOException {
        try (EndlessServer server = new EndlessServer(OK + "Content-Length: 250\r\n\r\n", "a", DRIP)) {
            assertThatThrownBy(get(server.endpoint(), new Limits(LONG, LONG, SHORT, 1024, MAX_BYTES))::send)
                    .hasMessage(server.authority() + " fell 300ms behind a rate of 1.0 KiB/s");
            Limits patient = new Limits(LONG, LONG, Duration.ofSeconds(2), 1, MAX_BYTES);
            assertThat(get(server.endpoint(), patient).send().body()).hasSize(250);
        }
    }

    @Test
    void uploadThatIsNotReadEnds() throws IOException {
        try (ServerSocket deaf = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            BoundedRequest upload = new BoundedRequest(
                    "PUT",
                    URI.create("http://127.0.0.1:" + deaf.getLocalPort()),
                    ImmutableListMultimap.of(),
                    Optional.of(Body.of(new byte[32 << 20])),
                    new Limits(LONG, LONG, SHORT, 1024, MAX_BYTES));
            assertThatThrownBy(client.prepare(upload)::send).hasMessageContaining("fell 300ms behind");
        }
    }

    @Test
    void foreignTextBecomesOneShortLine() throws IOException {
        try (EndlessServer server =
                new EndlessServer(OK + "Content-Length: a\u001b" + "a".repeat(5000) + "\r\n\r\n", "a")) {
            assertThatThrownBy(get(server.endpoint(), LIMITS)::send)
                    .hasNoCause()
                    .message()
                    .hasSizeLessThanOrEqualTo(1000)
                    .contains("aaa")
                    .doesNotContain("\u001b");
        }
        assertThat(Reasons.foreign("a\r\nb\u202ec\u0085ä")).isEqualTo("a b c ä");
    }

    @Test
    void connectionIsUsedAgain() throws IOException {
        Set<Integer> ports = ConcurrentHashMap.newKeySet();
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            ports.add(exchange.getRemoteAddress().getPort());
            int length = Integer.parseInt(exchange.getRequestURI().getQuery());
            exchange.sendResponseHeaders(200, length);
            exchange.getResponseBody().write(new byte[Math.max(0, length)]);
            exchange.close();
        });
        server.start();
        try {
            String url = "http://127.0.0.1:" + server.getAddress().getPort() + "/?";
            assertThat(get(url + 2, LIMITS).sendForStatus()).isEqualTo(200);
            // For this server, 0 means chunks, and -1 no body.
            for (int length : new int[] {5, 0, -1, MAX_BYTES, 5}) {
                assertThat(get(url + length, LIMITS).send().body()).hasSize(Math.max(0, length));
            }
            assertThat(ports).hasSize(1);
        } finally {
            server.stop(0);
        }
    }

    @Test
    void proxyGetsItsCredentials() throws IOException {
        try (ScriptedServer proxy = new ScriptedServer()) {
            proxy.answers = request -> request.header("Proxy-Authorization").equals("Basic YW5uOnNlY3JldA==")
                    ? Response.of(200, request.header("Host"))
                    : Response.of(403, "no credentials in the first request");
            BoundedRequest request = new BoundedRequest(
                    "GET",
                    URI.create("http://store.invalid/a"),
                    ImmutableListMultimap.of(),
                    Optional.empty(),
                    LIMITS,
                    Optional.of(new HttpProxy("127.0.0.1", proxy.port(), "ann", "secret")));
            assertThat(client.prepare(request).send().body()).asString().isEqualTo("store.invalid");
        }
    }

    @Test
    void certificateMustBeTrustedAndNameTheHost(@TempDir Path directory) throws Exception {
        TestCertificates authority = new TestCertificates();
        try (TestIssuer.Server server = new TestIssuer.Server(authority, directory);
                BoundedClient trusting = BoundedClient.trusting(CaCertificates.context(authority.pem()))) {
            String url = server.issuer().url() + TestIssuer.DISCOVERY;
            assertThat(trusting.prepare(request(url, LIMITS)).send().status()).isEqualTo(200);
            assertThatThrownBy(get(url, LIMITS)::send).isInstanceOf(SSLHandshakeException.class);
            assertThat(getThroughTunnel(trusting, url, TestCertificates.OUTSIDE_HOST)
                            .status())
                    .isEqualTo(200);
            assertThatThrownBy(() -> getThroughTunnel(trusting, url, "other.invalid"))
                    .isInstanceOf(SSLHandshakeException.class)
                    .hasMessageContaining("other.invalid");
        }
    }

    /** Asks for another host, through a proxy that connects to the URL's server nevertheless. */
    private static Reply getThroughTunnel(BoundedClient client, String url, String host) throws IOException {
        InetAddress here = InetAddress.getLoopbackAddress();
        ExecutorService threads = Executors.newCachedThreadPool();
        try (ServerSocket proxy = new ServerSocket(0, 1, here);
                Socket server = new Socket(here, URI.create(url).getPort())) {
            Future<?> _ = threads.submit(() -> {
                try (Socket caller = proxy.accept()) {
                    StringBuilder head = new StringBuilder();
                    while (head.indexOf("\r\n\r\n") < 0) {
                        head.append((char) caller.getInputStream().readNBytes(1)[0]);
                    }
                    caller.getOutputStream().write((OK + "\r\n").getBytes(StandardCharsets.US_ASCII));
                    Future<?> unusedToo =
                            threads.submit(() -> caller.getInputStream().transferTo(server.getOutputStream()));
                    return server.getInputStream().transferTo(caller.getOutputStream());
                }
            });
            return client.prepare(new BoundedRequest(
                            "GET",
                            URI.create(url.replace("localhost", host)),
                            ImmutableListMultimap.of(),
                            Optional.empty(),
                            LIMITS,
                            Optional.of(new HttpProxy("127.0.0.1", proxy.getLocalPort(), "", ""))))
                    .send();
        } finally {
            threads.shutdownNow();
        }
    }
}
