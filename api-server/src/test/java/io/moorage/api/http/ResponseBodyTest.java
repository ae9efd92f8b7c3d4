package io.moorage.api.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import io.javalin.Javalin;
import io.javalin.http.Context;
import io.moorage.api.config.ApiConfig;
import io.moorage.protocol.bulk.BufferOutputStream;
import io.moorage.testkit.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A handler lends a buffer that is longer than the socket takes, and then fills it with another user's bytes, as its pool would. */
class ResponseBodyTest {
    private static final int LENGTH = 16 << 20;
    private static final byte OWN = 1;
    private static final byte FOREIGN = 2;

    private final CompletableFuture<Thread> writer = new CompletableFuture<>();
    private final CompletableFuture<Boolean> hasWritten = new CompletableFuture<>();

    /** Until then, Jetty does not learn from the handler that the response has failed. */
    private final CountDownLatch handlerMayEnd = new CountDownLatch(1);

    private Javalin server;
    private Socket client;

    @BeforeEach
    void request(@TempDir Path directory) throws Exception {
        ApiConfig config = ApiConfig.load(
                Files.writeString(
                        directory.resolve("api.yaml"),
                        "{server: {host: 127.0.0.1}, s3: {port: -1}, metrics: {port: -1}, kubernetes: {cluster: c}}"),
                Map.of());
        int port = FreePorts.one();
        server = Listener.create(config, "127.0.0.1", port, null, javalin -> javalin.routes.get("/", this::lend));
        server.start();
        client = new Socket(InetAddress.getLoopbackAddress(), port);
        client.setSoTimeout(30_000);
        client.getOutputStream().write("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        await().until(() ->
                client.getInputStream().available() > 0 && writer.get().getState() == Thread.State.WAITING);
    }

    @AfterEach
    void stop() throws IOException {
        handlerMayEnd.countDown();
        client.close();
        server.stop();
    }

    @Test
    void anInterruptedDownloadGetsNoBytesOfTheNextBorrower() throws Exception {
        writer.get().interrupt();

        assertThat(hasWritten.get(30, TimeUnit.SECONDS)).isFalse();
        assertThat(readOwnBytes()).isLessThan(LENGTH);
    }

    @Test
    void aSlowDownloadKeepsItsBufferToTheEnd() throws Exception {
        assertThat(hasWritten).isNotDone();
        assertThat(readOwnBytes()).isEqualTo(LENGTH);
        assertThat(hasWritten.get(30, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void aClientThatLeavesReturnsTheBuffer() throws Exception {
        client.close();

        assertThat(hasWritten.get(30, TimeUnit.SECONDS)).isFalse();
    }

    private void lend(Context context) {
        ByteBuffer buffer = ByteBuffer.allocateDirect(LENGTH);
        fill(buffer, OWN);
        context.res().setContentLength(LENGTH);
        writer.complete(Thread.currentThread());
        boolean hasEnded;
        try {
            BufferOutputStream.of(ResponseBody.of(context)).accept(buffer.duplicate());
            hasEnded = true;
        } catch (IOException e) {
            hasEnded = false;
        }
        fill(buffer, FOREIGN);
        hasWritten.complete(hasEnded);
        Uninterruptibles.awaitUninterruptibly(handlerMayEnd);
    }

    private static void fill(ByteBuffer buffer, byte value) {
        byte[] bytes = new byte[LENGTH];
        Arrays.fill(bytes, value);
        buffer.put(0, bytes);
    }

    /** Reads to the end of the body or of the connection, and fails at a foreign byte. */
    private int readOwnBytes() throws IOException {
        byte[] bytes = new byte[64 << 10];
        int own = 0;
        for (int length = 0; length >= 0 && own < LENGTH; ) {
            length = client.getInputStream().read(bytes);
            for (int i = 0; i < length; i++) {
                if (bytes[i] == FOREIGN) {
                    throw new AssertionError("another user's byte follows " + own + " own ones");
                }
                own += bytes[i] == OWN ? 1 : 0;
            }
        }
        return own;
    }
}
