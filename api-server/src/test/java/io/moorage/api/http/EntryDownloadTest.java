package io.moorage.api.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Lists;
import com.google.common.util.concurrent.Uninterruptibles;
import io.javalin.Javalin;
import io.javalin.http.Context;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.moorage.admin.control.RateLimits;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.limits.RateLimiter;
import io.moorage.api.limits.RequestAllowance;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.protocol.bulk.BufferOutputStream;
import io.moorage.protocol.memory.ProcessSize;
import io.moorage.protocol.tls.ServerEngines;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.testkit.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.eclipse.jetty.io.EofException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Downloads over real sockets, from a reader that lends its buffer and then fills it with another user's bytes, as a pool would. */
class EntryDownloadTest {
    private static final byte[] CONTENT = new byte[12 << 20];
    private static final byte[] PREFIX = {7, 8, 9};
    private static final byte[] FOREIGN = new byte[200_000];

    static {
        new Random(1).nextBytes(CONTENT);
    }

    private final long lentBefore = SocketBuffers.OF_PROCESS.lentBytes();
    private final int port = FreePorts.one();
    final List<AutoCloseable> open = new ArrayList<>();

    /** It has four places. */
    private final Downloads downloads = new Downloads(new ProcessSize(2, 11 << 20, 0, false));

    private final RateLimiter limiter =
            new RateLimiter(user -> RateLimits.NONE, volume -> RateLimits.NONE, new SimpleMeterRegistry());
    private final AtomicInteger reading = new AtomicInteger();
    private final AtomicLong requestedBytes = new AtomicLong();
    private final Queue<Exception> failures = new ConcurrentLinkedQueue<>();

    /** The reader refuses so many reads for load, when they reach the offset below. */
    private final AtomicInteger refusals = new AtomicInteger();

    private volatile Thread handler;
    private volatile long refusedOffset;
    private volatile ErrorCode refusal = ErrorCode.ERROR_CODE_SLOW_DOWN;
    private volatile Duration silence = Duration.ZERO;
    private volatile boolean lendsDirect = true;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        ApiConfig config = ApiConfig.load(
                Files.writeString(
                        directory.resolve("api.yaml"),
                        "{server: {host: 127.0.0.1}, s3: {port: -1}, metrics: {port: -1}, kubernetes: {cluster: c}}"),
                Map.of());
        Javalin server = Listener.create(
                config, "127.0.0.1", port, tls(directory), javalin -> javalin.routes.get("/{from}/{to}", this::send));
        server.start();
        open.add(() -> Listener.stop(server));
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : Lists.reverse(open)) {
            each.close();
        }
        await().until(() -> SocketBuffers.OF_PROCESS.lentBytes() <= lentBefore);
    }

    ServerEngines tls(Path directory) throws Exception {
        return null;
    }

    Socket layered(Socket connected) throws IOException {
        return connected;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aClientOfAnyPaceGetsExactlyItsRangesOnOneConnection(boolean isDirect) throws Exception {
        lendsDirect = isDirect;
        Random random = new Random(isDirect ? 1 : 2);
        Socket client = connect();
        for (int length : new int[] {0, 1, 16 << 10, (16 << 10) + 1, 300_000, 9 << 20, 5}) {
            int from = random.nextInt(CONTENT.length - length);
            InputStream body = request(client, from, from + length);
            for (int at = from; at < from + length; ) {
                int step = Math.min(from + length - at, 1 + random.nextInt(2 << 20));
                assertThat(body.readNBytes(step)).isEqualTo(Arrays.copyOfRange(CONTENT, at, at + step));
                at += step;
                await().pollInterval(Duration.ofMillis(5)).until(() -> reading.get() == 0);
            }
        }
        assertThat(failures).isEmpty();
    }

    @Test
    void stalledClientsHoldNoPlaceAndLoseNoByte() throws Exception {
        List<InputStream> stalled = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            stalled.add(request(connect(), 0, CONTENT.length));
        }
        await().until(() -> reading.get() == 0 && downloads.waitingForPlaces() == 0 && downloads.isCrowded());

        long before = requestedBytes.get();
        InputStream late = request(connect(), 0, CONTENT.length);
        await().until(() -> reading.get() == 0);
        assertThat(requestedBytes.get() - before)
                .as("read for one more client of the crowd")
                .isLessThan(2 << 20);

        assertThat(late.readNBytes(CONTENT.length)).isEqualTo(CONTENT);
        assertThat(stalled.get(0).readNBytes(CONTENT.length)).isEqualTo(CONTENT);
        assertThat(stalled.get(39).readNBytes(CONTENT.length)).isEqualTo(CONTENT);
        assertThat(failures).isEmpty();
    }

    @Test
    void aDownloadThatHasBegunOutlastsRefusalsForLoad() throws Exception {
        refusedOffset = 1_000_000;
        refusals.set(2);

        assertThat(request(connect(), 0, 2_000_000).readNBytes(2_000_000)).isEqualTo(Arrays.copyOf(CONTENT, 2_000_000));
        assertThat(refusals.get()).isNotPositive();
    }

    @Test
    void aDownloadThatHasBegunOutlastsASilentNode() throws Exception {
        refusedOffset = 1_000_000;
        refusals.set(1);
        refusal = ErrorCode.ERROR_CODE_UNAVAILABLE;
        silence = Duration.ofMillis(3100);

        assertThat(request(connect(), 0, 2_000_000).readNBytes(2_000_000)).isEqualTo(Arrays.copyOf(CONTENT, 2_000_000));
    }

    @Test
    void aDownloadOfLostBytesIsCut() throws Exception {
        refusedOffset = 1_000_000;
        refusals.set(Integer.MAX_VALUE);
        refusal = ErrorCode.ERROR_CODE_UNAVAILABLE;

        assertThat(request(connect(), 0, 2_000_000).readNBytes(2_000_000)).hasSizeLessThan(2_000_000);
    }

    @Test
    void aRefusalBeforeTheFirstByteIsPassedOn() throws Exception {
        refusals.set(1);

        assertThat(head(connect(), 0, 2_000_000)).startsWith("HTTP/1.1 503");
    }

    @Test
    void aClientThatLeavesEndsItsDownload() throws Exception {
        Socket client = connect();
        request(client, 0, CONTENT.length);
        client.close();

        await().until(() -> failures.peek() instanceof EofException);
        assertThat(reading).hasValue(0);
    }

    @Test
    void anInterruptedDownloadGetsNoBytesOfTheNextBorrower() throws Exception {
        InputStream body = request(connect(), 0, CONTENT.length);
        handler.interrupt();
        await().until(() -> failures.peek() instanceof IOException);

        byte[] received = body.readNBytes(CONTENT.length);
        assertThat(received).hasSizeLessThan(CONTENT.length).isEqualTo(Arrays.copyOf(CONTENT, received.length));
    }

    private void send(Context context) {
        handler = Thread.currentThread();
        long from = Long.parseLong(context.pathParam("from"));
        long length = Long.parseLong(context.pathParam("to")) - from;
        try {
            new EntryDownload(downloads, new RequestAllowance(limiter), "ann", new LendingReader(), from, length)
                    .send(context, PREFIX);
        } catch (IOException | MoorageException e) {
            failures.add(e);
            if (!context.res().isCommitted()) {
                context.status(503).res().setContentLength(0);
            }
        }
    }

    private final class LendingReader implements EntryReader {
        @Override
        public Entry entry() {
            return Entry.newBuilder().addExtents(Extent.getDefaultInstance()).build();
        }

        @Override
        public void transferTo(long offset, long length, OutputStream out) throws IOException {
            ByteBuffer lent =
                    lendsDirect ? ByteBuffer.allocateDirect(FOREIGN.length) : ByteBuffer.allocate(FOREIGN.length);
            requestedBytes.addAndGet(length);
            reading.incrementAndGet();
            try {
                for (long at = offset; at < offset + length; at += FOREIGN.length) {
                    if (at >= refusedOffset && refusals.getAndDecrement() > 0) {
                        Uninterruptibles.sleepUninterruptibly(silence);
                        throw new MoorageException(refusal, "injected");
                    }
                    lent.clear().put(CONTENT, (int) at, (int) Math.min(FOREIGN.length, offset + length - at));
                    BufferOutputStream.of(out).accept(lent.flip());
                }
            } finally {
                lent.clear().put(0, FOREIGN);
                reading.decrementAndGet();
            }
        }

        @Override
        public void close() {}
    }

    private Socket connect() throws IOException {
        Socket client = new Socket();
        open.add(client);
        client.setReceiveBufferSize(64 << 10);
        client.setSoTimeout(60_000);
        client.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        return layered(client);
    }

    /** Returns the stream at the first byte of the range. */
    private static InputStream request(Socket client, int from, int to) throws IOException {
        assertThat(head(client, from, to))
                .startsWith("HTTP/1.1 200")
                .contains("Content-Length: " + (PREFIX.length + to - from) + "\r\n");
        assertThat(client.getInputStream().readNBytes(PREFIX.length)).isEqualTo(PREFIX);
        return client.getInputStream();
    }

    private static String head(Socket client, int from, int to) throws IOException {
        client.getOutputStream()
                .write(("GET /" + from + "/" + to + " HTTP/1.1\r\nHost: localhost\r\n\r\n").getBytes(US_ASCII));
        StringBuilder text = new StringBuilder();
        while (text.indexOf("\r\n\r\n") < 0) {
            int next = client.getInputStream().read();
            assertThat(next).as("the byte after: %s", text).isNotNegative();
            text.append((char) next);
        }
        return text.toString();
    }
}
