package io.moorage.api.feed;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.moorage.protocol.http.IpRange;
import io.moorage.protocol.http.ProxyRules;
import io.moorage.protocol.v1.Change;
import io.moorage.testkit.EndlessServer;
import io.moorage.testkit.ScriptedServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class WebhookSenderTest {
    private static final InetAddress HERE = InetAddress.getLoopbackAddress();

    private final List<String> received = new CopyOnWriteArrayList<>();
    private final AtomicInteger lookups = new AtomicInteger();
    private HttpServer receiver;

    @BeforeEach
    void start() throws Exception {
        receiver = HttpServer.create(new InetSocketAddress(HERE, 0), 0);
        receiver.createContext("/", exchange -> {
            received.add(exchange.getRequestHeaders().getFirst("Host")
                    + exchange.getRequestURI().getPath());
            boolean moved = exchange.getRequestURI().getPath().equals("/moved");
            if (moved) {
                exchange.getResponseHeaders().add("Location", "http://receiver.example:" + port() + "/elsewhere");
            }
            exchange.sendResponseHeaders(moved ? 307 : 204, -1);
            exchange.close();
        });
        receiver.start();
    }

    @AfterEach
    void stop() {
        receiver.stop(0);
    }

    @Test
    void proxyIsAskedOnlyForAllowedReceivers() throws Exception {
        for (boolean isAllowed : List.of(true, false)) {
            ReceiverAddresses addresses = new ReceiverAddresses(
                    isAllowed ? List.of(IpRange.parse("127.0.0.1").orElseThrow()) : List.of(),
                    host -> new InetAddress[] {InetAddress.getByName("127.0.0.1")});
            try (ScriptedServer proxy = new ScriptedServer();
                    WebhookSender proxied =
                            new WebhookSender(addresses, new ProxyRules(Map.of("HTTPS_PROXY", proxy.endpoint())))) {
                NotificationTarget target = new NotificationTarget("https://hook.invalid:" + proxy.port(), "secret");
                assertThat(proxied.send("photos", "hook", target, "1", Map.of()))
                        .contains(isAllowed ? "404" : "webhooks.allow");
                assertThat(proxy.requests).hasSize(isAllowed ? 1 : 0);
            }
        }
    }

    @Test
    void plainHttpGoesThroughATunnelToTheCheckedAddress() throws Exception {
        try (ServerSocket proxy = new ServerSocket(0, 1, HERE)) {
            Future<List<String>> heads = answer(proxy, "200 -", "204 -");
            assertThat(sendThrough(proxy, "127.0.0.1", "")).isEmpty();
            assertThat(received).as("direct calls").isEmpty();
            assertThat(heads.get().get(0))
                    .startsWith("CONNECT 127.0.0.1:" + port())
                    .contains("YW5uOnNlY3JldA==");
            assertThat(heads.get().get(1))
                    .startsWith("POST /hook ")
                    .contains("Host: receiver.example:")
                    .doesNotContain("Proxy-");
        }
    }

    @Test
    void onlyNoProxyLetsPlainHttpPassAProxyThatRefuses() throws Exception {
        try (ServerSocket proxy = new ServerSocket(0, 1, HERE)) {
            Future<List<String>> heads = answer(proxy, "403 -");
            assertThat(sendThrough(proxy, "127.0.0.2", "")).contains("loopback", "webhooks.allow");
            assertThat(heads).isNotDone();
            assertThat(sendThrough(proxy, "127.0.0.1", "")).contains("the proxy refused", "403", "NO_PROXY");
            assertThat(received).isEmpty();
            assertThat(sendThrough(proxy, "127.0.0.1", "receiver.example")).isEmpty();
            assertThat(received).hasSize(1);
        }
    }

    @Test
    void repeatedAttemptsAskTheProxyForEachAllowedAddress() throws Exception {
        ReceiverAddresses both =
                new ReceiverAddresses(List.of(IpRange.parse("127.0.0.0/30").orElseThrow()), host ->
                        new InetAddress[] {HERE, InetAddress.getByName("127.0.0.2")});
        try (ServerSocket proxy = new ServerSocket(0, 1, HERE);
                WebhookSender proxied = new WebhookSender(
                        both, new ProxyRules(Map.of("HTTP_PROXY", "127.0.0.1:" + proxy.getLocalPort())))) {
            Set<String> asked = new HashSet<>();
            for (int attempt = 0; attempt < 64 && asked.size() < 2; attempt++) {
                Future<List<String>> heads = answer(proxy, "502 -");
                assertThat(send(proxied, "/hook")).contains("502");
                asked.add(heads.get().get(0).split(":", 2)[0]);
            }
            assertThat(asked).containsOnly("CONNECT 127.0.0.1", "CONNECT 127.0.0.2");
        }
    }

    private String sendThrough(ServerSocket proxy, String allowed, String noProxy) {
        try (WebhookSender sender = new WebhookSender(
                new ReceiverAddresses(List.of(IpRange.parse(allowed).orElseThrow()), host -> new InetAddress[] {HERE}),
                new ProxyRules(
                        Map.of("HTTP_PROXY", "ann:secret@127.0.0.1:" + proxy.getLocalPort(), "NO_PROXY", noProxy)))) {
            return send(sender, "/hook");
        }
    }

    /** Answers the requests of one connection, and returns their heads. */
    private static Future<List<String>> answer(ServerSocket proxy, String... statuses) {
        FutureTask<List<String>> task = new FutureTask<>(() -> {
            try (Socket socket = proxy.accept();
                    Scanner in = new Scanner(socket.getInputStream(), StandardCharsets.UTF_8)) {
                List<String> heads = new ArrayList<>();
                for (String status : statuses) {
                    heads.add(in.findWithinHorizon("(?s).*?\r\n\r\n", 0));
                    socket.getOutputStream()
                            .write(("HTTP/1.1 " + status + "\r\nContent-Length: 0\r\n\r\n")
                                    .getBytes(StandardCharsets.UTF_8));
                }
                // Closing with an unread body would reset the connection.
                in.forEachRemaining(rest -> {});
                return heads;
            }
        });
        new Thread(task).start();
        return task;
    }

    @Test
    void connectsToTheCheckedAddressWithoutASecondDnsLookup() {
        // DNS rebinding: the second lookup would give another address.
        ReceiverAddresses addresses =
                new ReceiverAddresses(List.of(IpRange.parse("127.0.0.0/8").orElseThrow()), host ->
                        new InetAddress[] {lookups.incrementAndGet() == 1 ? HERE : other()});
        try (WebhookSender sender = new WebhookSender(addresses)) {
            assertThat(send(sender, "/hook")).isEmpty();
        }
        assertThat(received).containsExactly("receiver.example:" + port() + "/hook");
        assertThat(lookups).hasValue(1);
    }

    @Test
    void doesNotConnectToARefusedAddress() {
        try (WebhookSender sender =
                new WebhookSender(new ReceiverAddresses(List.of(), host -> new InetAddress[] {HERE}))) {
            assertThat(send(sender, "/hook")).contains("loopback").contains("webhooks.allow");
        }
        assertThat(received).isEmpty();
    }

    @Test
    void doesNotFollowRedirects() {
        ReceiverAddresses addresses = new ReceiverAddresses(
                List.of(IpRange.parse("127.0.0.0/8").orElseThrow()), host -> new InetAddress[] {HERE});
        try (WebhookSender sender = new WebhookSender(addresses)) {
            assertThat(send(sender, "/moved")).isEqualTo("the receiver answered with status 307");
        }
        assertThat(received).hasSize(1);
    }

    @Test
    void readsOnlyTheStatusOfAnEndlessAnswer() throws Exception {
        ReceiverAddresses addresses = new ReceiverAddresses(
                List.of(IpRange.parse("127.0.0.0/8").orElseThrow()), host -> new InetAddress[] {HERE});
        try (WebhookSender sender = new WebhookSender(addresses);
                EndlessServer body = new EndlessServer(EndlessServer.OK + "\r\n", "a");
                EndlessServer headers = new EndlessServer(EndlessServer.OK, "A: a\r\n")) {
            assertThat(sendTo(sender, body.endpoint())).isEmpty();
            assertThat(sendTo(sender, headers.endpoint())).contains(headers.authority(), "more than 4096 headers");
        }
    }

    private String send(WebhookSender sender, String path) {
        return sendTo(sender, "http://receiver.example:" + port() + path);
    }

    private static String sendTo(WebhookSender sender, String url) {
        Webhook webhook =
                new Webhook(url, "0123456789abcdef", "", Webhook.CHANGES, null, List.of("ann"), List.of(), null, true);
        return sender.send("v", "h", webhook, "1", new ArrayList<>(List.of(Change.getDefaultInstance())));
    }

    private int port() {
        return receiver.getAddress().getPort();
    }

    /** An address without a listener. */
    private static InetAddress other() {
        try {
            return InetAddress.getByName("127.0.0.2");
        } catch (java.net.UnknownHostException e) {
            throw new IllegalStateException(e);
        }
    }
}
