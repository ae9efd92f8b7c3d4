package io.moorage.it.importing;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/** A proxy on loopback in front of a test's store. It passes one request for each connection, and breaks those that the test chooses. */
@NullMarked
final class UnreliableSource implements AutoCloseable {
    enum SourceFault {
        NONE,
        ERROR,
        /** Sends half of the response. */
        CUT,
        /** Changes the last byte of the response. */
        DAMAGE,
        /** Sends nothing for longer than an import waits. */
        HANG
    }

    final Set<String> methods = ConcurrentHashMap.newKeySet();

    /** Chooses the fault by the request line. */
    volatile Function<String, SourceFault> faults = line -> SourceFault.NONE;

    /** Changes the responses to listings, without changing their length. */
    volatile UnaryOperator<String> listings = UnaryOperator.identity();

    private final ServerSocket server = new ServerSocket(0, 200, InetAddress.getLoopbackAddress());
    private final int port;

    UnreliableSource(int port) throws IOException {
        this.port = port;
        Thread.startVirtualThread(this::accept);
    }

    String url() {
        return "http://127.0.0.1:" + server.getLocalPort();
    }

    static boolean isListing(String line) {
        return line.contains("encoding-type=url");
    }

    /** Whether a request asks for the content of an object. */
    static boolean isDownload(String line) {
        return line.matches("GET /(?!minio/)[^/?]+/[^?]+(\\?versionId=[^&]+)? HTTP.*");
    }

    private void accept() {
        try {
            while (true) {
                Socket client = server.accept();
                Thread.startVirtualThread(() -> serve(client));
            }
        } catch (IOException e) {
            // The test has ended.
        }
    }

    private void serve(Socket client) {
        try (client;
                Socket store = new Socket(InetAddress.getLoopbackAddress(), port)) {
            String head = readHead(new BufferedInputStream(client.getInputStream()));
            String line = head.lines().findFirst().orElseThrow();
            methods.add(line.substring(0, line.indexOf(' ')));
            SourceFault fault = faults.apply(line);
            if (fault == SourceFault.HANG) {
                Uninterruptibles.sleepUninterruptibly(Duration.ofSeconds(40));
                return;
            }
            if (fault == SourceFault.ERROR) {
                client.getOutputStream()
                        .write("HTTP/1.1 500 Broken\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
                                .getBytes(ISO_8859_1));
                return;
            }
            store.getOutputStream()
                    .write(head.replaceFirst("(?i)Connection: keep-alive", "Connection: close")
                            .getBytes(ISO_8859_1));
            byte[] response = store.getInputStream().readAllBytes();
            if (isListing(line)) {
                response = listings.apply(new String(response, ISO_8859_1)).getBytes(ISO_8859_1);
            }
            if (fault == SourceFault.DAMAGE && response[response.length - 1] != '\n') {
                response[response.length - 1] ^= 1;
            }
            client.getOutputStream()
                    .write(response, 0, fault == SourceFault.CUT ? response.length / 2 : response.length);
        } catch (IOException e) {
            // The import was killed, or has given the request up.
        }
    }

    private static String readHead(InputStream in) throws IOException {
        ByteArrayOutputStream head = new ByteArrayOutputStream();
        for (int last = 0; last != 0x0d0a0d0a; ) {
            int next = in.read();
            if (next < 0) {
                throw new IOException("the request has ended");
            }
            head.write(next);
            last = last << 8 | next;
        }
        return head.toString(ISO_8859_1);
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
