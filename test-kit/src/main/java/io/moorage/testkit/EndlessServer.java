package io.moorage.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.NullMarked;

/** A broken HTTP server on a loopback port. It answers with a beginning, and then repeats one text until the client leaves. */
@NullMarked
public final class EndlessServer implements AutoCloseable {
    /** The head of a successful response, without the empty line. */
    public static final String OK = "HTTP/1.1 200 OK\r\nContent-Type: application/xml\r\n";

    private final ServerSocket listener = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
    private final AtomicInteger connections = new AtomicInteger();

    public EndlessServer(String beginning, String repeated) throws IOException {
        this(beginning, repeated.repeat(1 + 8192 / repeated.length()), Duration.ZERO);
    }

    /** Returns a server that ends its side of each connection after the beginning. */
    public static EndlessServer endingAfter(String beginning) throws IOException {
        return new EndlessServer(beginning, "", Duration.ZERO);
    }

    /** A server that drips, with a pause after each repetition. */
    public EndlessServer(String beginning, String repeated, Duration pause) throws IOException {
        Thread thread = new Thread(() -> serve(beginning, repeated.getBytes(ISO_8859_1), pause), "endless-server");
        thread.setDaemon(true);
        thread.start();
    }

    private void serve(String beginning, byte[] repeated, Duration pause) {
        while (!listener.isClosed()) {
            try (Socket socket = listener.accept()) {
                connections.incrementAndGet();
                OutputStream out = socket.getOutputStream();
                out.write(beginning.getBytes(ISO_8859_1));
                if (repeated.length == 0) {
                    socket.shutdownOutput();
                    // Closing with an unread request would reset the connection.
                    socket.getInputStream().transferTo(OutputStream.nullOutputStream());
                    continue;
                }
                while (!listener.isClosed()) {
                    out.write(repeated);
                    LockSupport.parkNanos(pause.toNanos());
                }
            } catch (IOException e) {
                // The client has gone, or the server was closed.
            }
        }
    }

    public String authority() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    public String endpoint() {
        return "http://" + authority();
    }

    public int connections() {
        return connections.get();
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
