package io.moorage.api.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.javalin.Javalin;
import io.javalin.http.Context;
import io.moorage.api.config.ApiConfig;
import io.moorage.protocol.memory.SharedLimit;
import io.moorage.testkit.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients that wait, read slowly or are refused, on a port that trusts a proxy. CI also runs it on the image's Java, with virtual threads. */
@NullMarked
class ConnectionsTest {
    private static final int LENGTH = 48 << 20;
    private static final String VERSION_AND_HOST = " HTTP/1.1\r\nHost: localhost\r\n";
    private static final String PROBE = "GET /probe" + VERSION_AND_HOST + "\r\n";
    private static final String UPLOAD = "PUT /store" + VERSION_AND_HOST + "Content-Length: 1\r\n\r\n";

    private int port = FreePorts.one();
    private int idleLimit = Integer.MAX_VALUE;
    private final List<Javalin> servers = new ArrayList<>();
    private final List<Socket> open = new CopyOnWriteArrayList<>();
    private final AtomicInteger waiting = new AtomicInteger();
    private final CountDownLatch mayAnswer = new CountDownLatch(1);
    private final CompletableFuture<Boolean> hasSentAll = new CompletableFuture<>();
    private final Path directory;

    ConnectionsTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @AfterEach
    void stop() throws Exception {
        mayAnswer.countDown();
        for (Socket each : open) {
            each.close();
        }
        Listener.stop(servers);
    }

    @Test
    void aProbeIsAnsweredWhileAllRequestsWait() throws Exception {
        int all = SharedLimit.withReserve(start(120).limits().concurrentRequests());
        List<String> beginnings = List.of("", "PROXY TCP4 192.0.2.7 192.0.2.1 4711 80\r\n", PROBE);
        for (int i = 0; i < all; i++) {
            send(beginnings.get(i % beginnings.size()) + "GET /wait" + VERSION_AND_HOST + "\r\n");
        }
        await().atMost(Duration.ofMinutes(2)).until(() -> waiting.get() == all);
        assertThat(readUntil(send(PROBE), "live")).startsWith("HTTP/1.1 200");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "Connection: close\r\n", "Expect: 100-continue\r\n"})
    void aRefusalComesAtOnceAndItsBodyMayStillBeSent(String header) throws Exception {
        start(120);
        Socket client = send("PUT /refuse" + VERSION_AND_HOST + header + "Content-Length: " + LENGTH + "\r\n\r\n");
        assertThat(readUntil(client, "refused")).startsWith("HTTP/1.1 403");
        client.getOutputStream().write(new byte[LENGTH]);
        if (header.isEmpty()) {
            client.getOutputStream().write(PROBE.getBytes(US_ASCII));
            assertThat(readUntil(client, "live")).startsWith("HTTP/1.1 200");
        } else {
            assertThat(client.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void aChunkedUploadThatIsRefusedHalfwayGetsItsAnswer() throws Exception {
        start(120);
        Socket client = send("PUT /halfway" + VERSION_AND_HOST + "Transfer-Encoding: chunked\r\n\r\n"
                + Integer.toHexString(LENGTH) + "\r\n");
        client.getOutputStream().write(new byte[LENGTH]);
        client.getOutputStream().write(("\r\n0\r\n\r\n" + PROBE).getBytes(US_ASCII));
        assertThat(readUntil(client, "live")).startsWith("HTTP/1.1 507");
    }

    @Test
    void aRefusedBodyThatNeverComesEndsItsConnection() throws Exception {
        start(2);
        Socket client = send("PUT /refuse" + VERSION_AND_HOST + "Content-Length: 9\r\n\r\n");
        assertThat(client.getInputStream().readAllBytes()).asString(US_ASCII).endsWith("refused");
    }

    @ParameterizedTest
    @CsvSource({"9000000000, 29, true", "9000000000, 30, false", "8000000, 600, true", "1000, 30, false"})
    void discardingIsBounded(long bytes, long seconds, boolean continues) {
        assertThat(new UnreadBodies(1024).keepsDiscarding(bytes, seconds)).isEqualTo(continues);
    }

    @Test
    void aSlowDownloadIsNotIdle() throws Exception {
        start(2);
        Socket client = send("GET /large" + VERSION_AND_HOST + "\r\n");
        readUntil(client, "\r\n\r\n");
        int read = 0;
        // Too slow for Linux to report the server's socket as writable within the timeout.
        for (int i = 0; i < 25; i++) {
            read += client.getInputStream().readNBytes(32 << 10).length;
            Thread.sleep(200);
        }
        client.getInputStream().skipNBytes(LENGTH - read);
        assertThat(hasSentAll.get(1, TimeUnit.MINUTES)).isTrue();
    }

    @Test
    void aDownloadThatStandsStillIsCut() throws Exception {
        start(2);
        send("GET /large" + VERSION_AND_HOST + "\r\n");
        assertThat(hasSentAll.get(2, TimeUnit.MINUTES)).isFalse();
    }

    @Test
    void aConnectionMayRestLongerBetweenRequestsThanWithinOne() throws Exception {
        start(1);
        Socket unused = send("");
        Socket resting = send(PROBE);
        readUntil(resting, "live");
        // Each of these lasts one timeout.
        for (String stalled : List.of("GET /pro", UPLOAD)) {
            Socket client = send("PROXY TCP4 192.0.2.7 192.0.2.1 4711 80\r\n" + PROBE);
            readUntil(client, "live");
            client.getOutputStream().write(stalled.getBytes(US_ASCII));
            client.getInputStream().readAllBytes();
        }
        for (Socket client : List.of(unused, resting)) {
            client.getOutputStream().write(PROBE.getBytes(US_ASCII));
            assertThat(readUntil(client, "live")).startsWith("HTTP/1.1 200");
        }
    }

    @Test
    void onlyTheOldestIdleConnectionsMakeRoomForNewOnes() throws Exception {
        idleLimit = 2;
        start(120);
        Socket uploading = beginUpload();
        Socket oldest = send(PROBE);
        readUntil(oldest, "live");
        // A connection becomes idle a moment after its answer.
        List<Socket> others = new ArrayList<>();
        oldest.setSoTimeout(100);
        await().atMost(Duration.ofMinutes(1))
                .ignoreException(SocketTimeoutException.class)
                .until(() -> others.add(send("")) && oldest.getInputStream().read() < 0);
        assertThat(others).hasSizeGreaterThanOrEqualTo(2);
        uploading.getOutputStream().write('x');
        assertThat(readUntil(uploading, "stored")).startsWith("HTTP/1.1 200");
    }

    @Test
    void aStopClosesIdleConnectionsOfAllPortsAndWaitsForPausingTransfers() throws Exception {
        start(120);
        Socket uploading = beginUpload();
        Socket downloading = send("GET /large" + VERSION_AND_HOST + "\r\n");
        readUntil(downloading, "\r\n\r\n");
        Socket idle = send(PROBE);
        readUntil(idle, "live");
        port = FreePorts.one();
        start(120);
        Socket idleAtOtherPort = send(PROBE);
        readUntil(idleAtOtherPort, "live");

        Thread stopping = Thread.ofVirtual().start(() -> Listener.stop(servers));
        for (Socket each : List.of(idle, idleAtOtherPort)) {
            assertThat(each.getInputStream().read()).isEqualTo(-1);
            each.close();
        }
        // Longer than the timeout that a stopping Jetty gives every connection.
        Thread.sleep(2000);
        uploading.getOutputStream().write('x');
        assertThat(readUntil(uploading, "stored")).startsWith("HTTP/1.1 200");
        uploading.close();
        downloading.getInputStream().skipNBytes(LENGTH);
        downloading.close();
        assertThat(stopping.join(Duration.ofMinutes(1))).isTrue();
    }

    /** Returns a connection on which the server waits for the one byte of a body. */
    private Socket beginUpload() throws IOException {
        Socket client = send(UPLOAD.replace("Content-", "Expect: 100-continue\r\nContent-"));
        assertThat(readUntil(client, "\r\n\r\n")).startsWith("HTTP/1.1 100");
        return client;
    }

    private ApiConfig start(int idleSeconds) throws Exception {
        ApiConfig config = ApiConfig.load(
                Files.writeString(
                        directory.resolve("api.yaml"),
                        "{server: {host: 127.0.0.1, shutdown-seconds: 120, trusted-proxies: [127.0.0.1]}, s3: {port: -1}, metrics: {port: -1},"
                                + " kubernetes: {cluster: c}, limits: {idle-seconds: " + idleSeconds + "}}"),
                Map.of());
        Javalin server = Listener.create(config, "127.0.0.1", port, null, new IdleConnections(idleLimit), javalin -> {
            javalin.routes.put("/store", context -> {
                context.req().getInputStream().skipNBytes(1);
                context.result("stored");
            });
            javalin.routes.get("/probe", context -> context.result("live"));
            javalin.routes.get("/large", this::sendLarge);
            javalin.routes.get("/wait", context -> {
                waiting.incrementAndGet();
                mayAnswer.await();
            });
            javalin.routes.put("/refuse", context -> context.status(403).result("refused"));
            javalin.routes.put("/halfway", context -> {
                context.req().getInputStream().skipNBytes(100_000);
                context.status(507);
            });
        });
        server.start();
        servers.add(server);
        return config;
    }

    private void sendLarge(Context context) {
        try {
            ResponseWriter writer = Objects.requireNonNull(ResponseWriter.of(context, new byte[0], LENGTH));
            for (ByteBuffer body = ByteBuffer.allocate(LENGTH); body.hasRemaining(); writer.await()) {
                body.position(body.position() + writer.offer(body, false));
            }
            hasSentAll.complete(true);
        } catch (IOException e) {
            hasSentAll.complete(false);
        }
    }

    private Socket send(String text) throws IOException {
        byte[] bytes = text.getBytes(US_ASCII);
        Socket client = new Socket(InetAddress.getLoopbackAddress(), port);
        open.add(client);
        client.setSoTimeout(60_000);
        client.getOutputStream().write(bytes);
        return client;
    }

    private static String readUntil(Socket client, String end) throws IOException {
        StringBuilder text = new StringBuilder();
        while (text.indexOf(end) < 0) {
            int next = client.getInputStream().read();
            assertThat(next).as("the byte after: %s", text).isNotNegative();
            text.append((char) next);
        }
        return text.toString();
    }
}
