package io.moorage.mount.remote;

import com.google.protobuf.CodedOutputStream;
import io.moorage.mount.control.ApiAccess;
import io.moorage.protocol.v1.MountRequest;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.io.DefaultBHttpClientConnection;
import org.apache.hc.core5.http.io.SessionInputBuffer;
import org.apache.hc.core5.http.io.entity.EntityTemplate;
import org.apache.hc.core5.http.message.BasicClassicHttpRequest;
import org.apache.hc.core5.io.Closer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One HTTP/1.1 connection to an API server. One thread at a time uses it, and blocks; {@link #closeIfStuck} may come from another. */
@NullMarked
final class ApiConnection {
    private static final long CONNECT_TIMEOUT_MS = 5000;

    /** Small requests leave in one packet; large reads and writes bypass the buffers. */
    private static final Http1Config HTTP = Http1Config.custom()
            .setBufferSize(16 * 1024)
            .setChunkSizeHint(16 * 1024)
            .setMaxLineLength(16 * 1024)
            .setMaxHeaderCount(100)
            .build();

    /** The most that the JDK passes to one system call on a socket. */
    private static final int TRANSFER_BYTES = 128 * 1024;

    private final DefaultBHttpClientConnection http = new DefaultBHttpClientConnection(HTTP) {
        @Override
        protected InputStream createContentInputStream(long length, SessionInputBuffer buffer, InputStream stream) {
            SocketChannel plain = socket.getChannel();
            return length > 0 && plain != null
                    ? new PlainBody(length, buffer, stream, plain)
                    : super.createContentInputStream(length, buffer, stream);
        }
    };

    /** Has a channel if it is connected without TLS. */
    private volatile Socket socket = new Socket(java.net.Proxy.NO_PROXY);

    private final ApiAccess access;
    private final URI server;
    private byte[] transfer = new byte[0];
    private volatile Waiter waiter = () -> false;
    private volatile long maxSilenceMs;
    private volatile long lastActivity;
    private volatile boolean timedOut;

    ApiConnection(ApiAccess access) {
        this.access = access;
        this.server = URI.create(access.url());
    }

    ApiAccess access() {
        return access;
    }

    /** Starts an exchange, which ends if the waiter gives up, or no byte moves for a time. */
    void begin(Waiter newWaiter, long silenceMs) {
        lastActivity = System.nanoTime();
        waiter = newWaiter;
        maxSilenceMs = isConnected() ? silenceMs : CONNECT_TIMEOUT_MS;
    }

    boolean isConnected() {
        return socket.isConnected();
    }

    boolean hasTimedOut() {
        return timedOut;
    }

    /** The context is null for plain HTTP. */
    void connect(@Nullable SSLContext tls) throws IOException {
        int port = server.getPort() >= 0 ? server.getPort() : tls == null ? 80 : 443;
        if (tls == null) {
            socket = SocketChannel.open().socket();
        }
        socket.setTcpNoDelay(true);
        socket.connect(new InetSocketAddress(server.getHost(), port));
        if (tls == null) {
            http.bind(socket);
            return;
        }
        String host = server.getHost().replaceAll("[\\[\\]]", "");
        SSLSocket encrypted = (SSLSocket) tls.getSocketFactory().createSocket(socket, host, port, true);
        SSLParameters parameters = encrypted.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        encrypted.setSSLParameters(parameters);
        encrypted.startHandshake();
        http.bind(encrypted);
    }

    /** Posts a message and its bytes. The caller reads the body of the response. */
    ClassicHttpResponse post(String path, MountRequest message, MountClient.@Nullable Payload payload)
            throws IOException {
        int size = message.getSerializedSize();
        long length = CodedOutputStream.computeUInt32SizeNoTag(size) + size + (payload == null ? 0 : payload.length());
        ClassicHttpRequest request = new BasicClassicHttpRequest("POST", null, null, server.getRawPath() + path);
        request.addHeader("Host", server.getRawAuthority());
        request.addHeader("User-Agent", "moorage-mount");
        request.addHeader("Content-Type", "application/octet-stream");
        request.addHeader("Content-Length", length);
        if (!access.authorization().isEmpty()) {
            request.addHeader("Authorization", access.authorization());
        }
        request.setEntity(new EntityTemplate(length, null, null, out -> {
            message.writeDelimitedTo(out);
            if (payload != null) {
                send(payload, out);
            }
        }));
        try {
            try {
                http.sendRequestHeader(request);
                http.sendRequestEntity(request);
                http.flush();
            } catch (SocketException | SSLException e) {
                // A server that refuses a request need not read its body, and its response tells why.
                ClassicHttpResponse refusal = receive();
                refusal.setHeader("Connection", "close");
                return refusal;
            }
            return receive();
        } catch (HttpException e) {
            throw new IOException(e);
        }
    }

    private ClassicHttpResponse receive() throws IOException, HttpException {
        ClassicHttpResponse response = http.receiveResponseHeader();
        http.receiveResponseEntity(response);
        lastActivity = System.nanoTime();
        return response;
    }

    private void send(MountClient.Payload payload, OutputStream out) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap(transfer());
        MountClient.Payload.Reader reader = payload.open();
        for (reader.fill(buffer); buffer.position() > 0; reader.fill(buffer.clear())) {
            out.write(transfer, 0, buffer.position());
            lastActivity = System.nanoTime();
        }
    }

    /** Moves the next bytes of a response to a buffer, which must have room. */
    void receiveInto(InputStream body, ByteBuffer target) throws IOException {
        if (body instanceof PlainBody plain && plain.isAtSocket()) {
            plain.readInto(target);
        } else {
            int count = body.read(transfer(), 0, Math.min(TRANSFER_BYTES, target.remaining()));
            if (count < 0) {
                throw new EOFException();
            }
            target.put(transfer, 0, count);
        }
        lastActivity = System.nanoTime();
    }

    private byte[] transfer() {
        if (transfer.length == 0) {
            transfer = new byte[TRANSFER_BYTES];
        }
        return transfer;
    }

    long silentMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - lastActivity);
    }

    /** Closing is the only way to end a blocked write to a socket. */
    void closeIfStuck() {
        timedOut |= silentMs() > maxSilenceMs;
        if (timedOut || waiter.hasGivenUp()) {
            close();
        }
    }

    void close() {
        Closer.closeQuietly(socket);
    }
}
