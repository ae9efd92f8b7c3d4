package io.moorage.api.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.collect.Lists;
import com.google.common.primitives.Bytes;
import io.javalin.Javalin;
import io.moorage.api.config.ApiConfig;
import io.moorage.protocol.tls.CaCertificates;
import io.moorage.protocol.tls.PeerRole;
import io.moorage.protocol.tls.ServerEngines;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.testkit.FreePorts;
import io.moorage.testkit.TestCertificates;
import io.netty.handler.ssl.OpenSsl;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.ReferenceCounted;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import org.eclipse.jetty.io.EofException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The port for clients, over real sockets, with the JDK's TLS as the client. Its main route answers with the body of the request. */
class TlsConnectionTest {
    private static final int[] THRESHOLDS = {1, 16 << 10, 64 << 10, 256 << 10, 512 << 10, 3 << 20};

    @TempDir
    Path directory;

    private final int port = FreePorts.one();
    private final List<AutoCloseable> open = new ArrayList<>();
    private final TestCertificates authority = new TestCertificates();
    private final CountDownLatch mayRead = new CountDownLatch(1);
    private final BlockingQueue<IOException> failedWrites = new LinkedBlockingQueue<>();
    private final long lentBefore = SocketBuffers.OF_PROCESS.lentBytes();
    private SSLContext clients;
    private ServerEngines engines;

    @AfterEach
    void stop() throws Exception {
        mayRead.countDown();
        for (AutoCloseable each : Lists.reverse(open)) {
            each.close();
        }
        await().until(() -> SocketBuffers.OF_PROCESS.lentBytes() <= lentBefore);
    }

    /** Requests follow each other without a pause, so the bytes that are read ahead belong to several of them. */
    @ParameterizedTest
    @CsvSource({"TLSv1.3, false", "TLSv1.3, true", "TLSv1.2, false", "TLSv1.2, true", "none, false", "none, true"})
    void drawnBodiesReturnUnchanged(String protocol, boolean isProxied) throws Exception {
        start(protocol.equals("none") ? null : authority.issue(directory, PeerRole.API), authority.pem());
        Random random = new Random(protocol.hashCode() + (isProxied ? 1 : 0));
        List<byte[]> bodies = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            int threshold = THRESHOLDS[random.nextInt(THRESHOLDS.length)];
            bodies.add(new byte[Math.max(1, threshold + random.nextInt(-2, 3) * (random.nextBoolean() ? 1 : 199))]);
            random.nextBytes(bodies.getLast());
        }
        Socket socket = connect();
        if (isProxied) {
            socket.getOutputStream().write("PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\n".getBytes(US_ASCII));
        }
        Socket client = protocol.equals("none") ? socket : secure(socket, protocol, null);

        try (ExecutorService threads = Executors.newSingleThreadExecutor()) {
            Future<?> sent = threads.submit(() -> {
                for (byte[] body : bodies) {
                    byte[] request = request("/echo", body);
                    for (int at = 0; at < request.length; ) {
                        int step = Math.min(request.length - at, 1 + random.nextInt(1 << random.nextInt(8, 22)));
                        client.getOutputStream().write(request, at, step);
                        at += step;
                    }
                }
                return null;
            });
            try {
                for (byte[] body : bodies) {
                    assertThat(answer(client, body.length)).isEqualTo(body);
                }
                sent.get();
            } finally {
                socket.close();
            }
        }
    }

    @Test
    void aConnectionOutlastsUpdatesOfItsKeys() throws Exception {
        start(authority.issue(directory, PeerRole.API), authority.pem());
        SSLSocket client = secure(connect(), "TLSv1.3", null);
        for (int length : THRESHOLDS) {
            byte[] body = new byte[length];
            new Random(length).nextBytes(body);
            assertThat(echo(client, body)).isEqualTo(body);
            // Sends a KeyUpdate, which the server answers within its next write.
            client.startHandshake();
        }
    }

    @Test
    void uploadsThatWaitLeaveBuffersForDownloadsAndReturnTheirOwn() throws Exception {
        start(authority.issue(directory, PeerRole.API), authority.pem());

        while (!SocketBuffers.OF_PROCESS.isScarce()) {
            open.add(SocketBuffers.OF_PROCESS.tryTake(1 << 20)::release);
        }
        long lentBytes = SocketBuffers.OF_PROCESS.lentBytes();
        byte[] body = new byte[60_000];
        new Random(1).nextBytes(body);
        Socket waiting = secure(connect(), "TLSv1.3", null);
        waiting.getOutputStream().write(request("/wait", body));

        assertThat(echo(secure(connect(), "TLSv1.3", null), body)).isEqualTo(body);
        await().until(() -> SocketBuffers.OF_PROCESS.lentBytes() == lentBytes);

        for (int bytes = 1 << 20; bytes >= 1 << 10; bytes /= 2) {
            for (var lent = SocketBuffers.OF_PROCESS.tryTake(bytes);
                    lent != null;
                    lent = SocketBuffers.OF_PROCESS.tryTake(bytes)) {
                open.add(lent::release);
            }
        }
        assertThat(echo(secure(connect(), "TLSv1.3", null), body))
                .as("without any long buffer")
                .isEqualTo(body);
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void aRefusalThatEndsTheConnectionReachesAClientThatIsStillSending(String protocol) throws Exception {
        start(authority.issue(directory, PeerRole.API), authority.pem());
        Socket client = secure(connect(), protocol, null);
        String head =
                "PUT /refuse HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: 33554432\r\n\r\n";

        client.getOutputStream().write(head.getBytes(US_ASCII));
        client.getOutputStream().write(new byte[32 << 20]);

        assertThat(new String(client.getInputStream().readAllBytes(), US_ASCII)).startsWith("HTTP/1.1 403");
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void aDamagedRecordEndsItsConnection(String protocol) throws Exception {
        start(authority.issue(directory, PeerRole.API), authority.pem());
        Socket socket = connect();
        echo(secure(socket, protocol, null), new byte[1]);

        socket.getOutputStream().write(Bytes.concat(new byte[] {23, 3, 3, 0, 40}, new byte[40]));

        assertThat(socket.getInputStream().readAllBytes()).as("at most alerts").hasSizeLessThan(100);
    }

    /** Other types would be logged as faults of the request. */
    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void aWriteToAClientThatHasLeftFailsAsAnEndOfFile(String protocol) throws Exception {
        start(authority.issue(directory, PeerRole.API), authority.pem());
        for (int i = 0; i < 20; i++) {
            Socket socket = connect();
            Socket client = secure(socket, protocol, null);
            client.getOutputStream().write(request("/endless", new byte[0]));
            client.getInputStream().skipNBytes(1 + i * 50_000);
            socket.close();

            assertThat(failedWrites.poll(1, TimeUnit.MINUTES)).isInstanceOf(EofException.class);
        }
    }

    @Test
    void aClientsFirstKeyShareIsAccepted() throws Exception {
        start(authority.issue(directory, PeerRole.API), authority.pem());

        openssl("s_client -connect 127.0.0.1:" + port + " -msg -groups P-384:X25519 </dev/null >messages");

        assertThat(Files.readString(directory.resolve("messages"))).containsOnlyOnce("ClientHello");
    }

    @Test
    void clientsThatLeaveInMidTransferKeepNoBuffer() throws Exception {
        start(authority.issue(directory, PeerRole.API), authority.pem());
        byte[] request = request("/echo", new byte[8 << 20]);
        for (int sentBytes : new int[] {10, 100_000, 5 << 20, request.length}) {
            Socket socket = connect();
            secure(socket, "TLSv1.3", null).getOutputStream().write(request, 0, sentBytes);
            socket.setSoLinger(sentBytes % 4 == 0, 0);
            socket.close();
        }

        assertThat(echo(secure(connect(), "TLSv1.3", null), new byte[] {1})).containsExactly(1);
        await().until(() -> SocketBuffers.OF_PROCESS.lentBytes() <= lentBefore);
    }

    @ParameterizedTest
    @CsvSource({
        "rsa:2048, true, TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
        "ec -pkeyopt ec_paramgen_curve:P-256, true, TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
        "ec -pkeyopt ec_paramgen_curve:P-384, true, TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
        "ec -pkeyopt ec_paramgen_curve:P-521, true, TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
        "ed25519, true, TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
        "ed448, false, TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
        "rsa-pss, false, TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"
    })
    void eachKindOfKeyServes(String key, boolean isNative, String suiteOfTls12) throws Exception {
        openssl(
                "req -x509 -nodes -days 1 -subj /CN=localhost -addext subjectAltName=DNS:localhost -keyout tls.key -out tls.crt -newkey "
                        + key);
        start(directory, Files.readString(directory.resolve("tls.crt")));
        byte[] body = new byte[200_000];
        new Random(1).nextBytes(body);

        assertThat(echo(secure(connect(), "TLSv1.3", null), body)).isEqualTo(body);
        assertThat(echo(secure(connect(), "TLSv1.2", suiteOfTls12), body)).isEqualTo(body);
        SSLEngine engine = engines.create();
        assertThat(engine instanceof ReferenceCounted).isEqualTo(isNative && OpenSsl.isAvailable());
        ReferenceCountUtil.release(engine);
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA", "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256"})
    void suitesWithCbcAreRefused(String suite) throws Exception {
        start(authority.issue(directory, PeerRole.API), authority.pem());

        assertThatThrownBy(() -> secure(connect(), "TLSv1.2", suite)).isInstanceOf(IOException.class);
    }

    @Test
    void newConnectionsGetARenewedCertificateAndOpenOnesContinue() throws Exception {
        Path files = authority.issue(directory, PeerRole.API);
        start(files, authority.pem());
        SSLSocket old = secure(connect(), "TLSv1.3", null);
        SSLSession before = old.getSession();

        authority.issue(files, PeerRole.API.uri("test", "default"), Duration.ofDays(1));

        await().atMost(Duration.ofMinutes(1)).until(() -> {
            clients = CaCertificates.context(authority.pem());
            try (SSLSocket fresh = secure(connect(), "TLSv1.3", null)) {
                return !fresh.getSession().getPeerCertificates()[0].equals(before.getPeerCertificates()[0]);
            }
        });
        assertThat(echo(old, new byte[] {1})).containsExactly(1);
    }

    private void openssl(String arguments) throws Exception {
        int status = new ProcessBuilder(
                        "sh", "-c", "openssl version | grep -q ^OpenSSL || exit 127; openssl " + arguments)
                .directory(directory.toFile())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start()
                .waitFor();
        assumeTrue(status != 127, "OpenSSL's openssl is not installed");
    }

    /** Without files, the port serves plain HTTP. */
    private void start(Path files, String trusted) throws Exception {
        clients = CaCertificates.context(trusted);
        if (files != null) {
            TlsIdentity identity = TlsIdentity.open(files);
            open.add(identity);
            engines = new ServerEngines(identity, null);
        }
        ApiConfig config = ApiConfig.load(
                Files.writeString(
                        directory.resolve("api.yaml"),
                        "{server: {host: 127.0.0.1, trusted-proxies: [127.0.0.1]}, s3: {port: -1}, metrics: {port: -1}, kubernetes: {cluster: c}}"),
                Map.of());
        Javalin server = Listener.create(config, "127.0.0.1", port, engines, javalin -> {
            javalin.routes.put("/refuse", context -> context.status(403).result("refused"));
            javalin.routes.put("/endless", context -> {
                try (ResponseWriter writer =
                        Objects.requireNonNull(ResponseWriter.of(context, new byte[0], 1L << 40))) {
                    for (ByteBuffer zeros = ByteBuffer.allocate(100_000); ; writer.await()) {
                        writer.offer(zeros, false);
                    }
                } catch (IOException e) {
                    failedWrites.add(e);
                }
            });
            javalin.routes.put("/wait", context -> mayRead.await());
            javalin.routes.put("/echo", context -> {
                ByteBuffer body = ByteBuffer.wrap(context.req().getInputStream().readAllBytes());
                context.status(context.req().isSecure() == (files != null) ? 200 : 400);
                ResponseWriter writer = Objects.requireNonNull(ResponseWriter.of(context, new byte[0], body.limit()));
                for (; body.hasRemaining(); writer.await()) {
                    body.position(body.position() + writer.offer(body, false));
                }
            });
        });
        server.start();
        open.add(() -> Listener.stop(server));
    }

    private Socket connect() throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        open.add(socket);
        socket.setSoTimeout(60_000);
        return socket;
    }

    private SSLSocket secure(Socket socket, String protocol, String suite) throws IOException {
        SSLSocket client = (SSLSocket) clients.getSocketFactory().createSocket(socket, "localhost", port, true);
        client.setEnabledProtocols(new String[] {protocol});
        if (suite != null) {
            client.setEnabledCipherSuites(new String[] {suite});
        }
        client.startHandshake();
        return client;
    }

    private static byte[] request(String path, byte[] body) {
        String head = "PUT " + path + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + body.length + "\r\n\r\n";
        return Bytes.concat(head.getBytes(US_ASCII), body);
    }

    private static byte[] echo(Socket client, byte[] body) throws IOException {
        client.getOutputStream().write(request("/echo", body));
        return answer(client, body.length);
    }

    private static byte[] answer(Socket client, int length) throws IOException {
        InputStream in = client.getInputStream();
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            int next = in.read();
            assertThat(next).as("the byte after: %s", head).isNotNegative();
            head.append((char) next);
        }
        assertThat(head).startsWith("HTTP/1.1 200").contains("Content-Length: " + length + "\r\n");
        return in.readNBytes(length);
    }
}
