package io.moorage.sdk.internal;

import io.moorage.sdk.internal.wire.AnswerOrigin;
import io.moorage.sdk.internal.wire.ArrayReadingStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.DefaultConnectionReuseStrategy;
import org.apache.hc.core5.http.impl.io.DefaultBHttpClientConnection;
import org.apache.hc.core5.http.impl.io.DefaultHttpResponseParser;
import org.apache.hc.core5.http.io.SessionInputBuffer;
import org.apache.hc.core5.http.io.entity.EntityTemplate;
import org.apache.hc.core5.http.message.BasicClassicHttpRequest;
import org.apache.hc.core5.http.message.MessageSupport;
import org.apache.hc.core5.http.protocol.HttpCoreContext;
import org.apache.hc.core5.util.Timeout;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One HTTP/1.1 connection to an API server. One thread at a time uses it, and blocks; its {@link ConnectionPool} closes it if it is stuck. */
@NullMarked
public final class ApiConnection {
    private static final long CONNECT_TIMEOUT_MS = 5000;

    /** A proxy that knows no "100 Continue" gets the body after this time (RFC 9110, §10.1.1). */
    private static final Timeout CONTINUE_TIMEOUT = Timeout.ofSeconds(10);

    /** Small requests leave in one packet; large reads and writes bypass the buffers. The header count applies only to trailers. */
    private static final Http1Config HTTP = Http1Config.custom()
            .setBufferSize(16 * 1024)
            .setChunkSizeHint(16 * 1024)
            .setMaxLineLength(64 * 1024)
            .setMaxHeaderCount(16)
            .build();

    private static final String LIVENESS = "/storage/health/live";

    private static final int MAX_HEADERS = 4096;
    private static final int MAX_HEAD_BYTES = 1 << 20;
    private static final int MAX_INTERIM_RESPONSES = 8;

    /** The most that the JDK passes to one system call on a socket. */
    private static final int TRANSFER_BYTES = 128 * 1024;

    /** The bytes of a request. */
    @FunctionalInterface
    public interface Content {
        /** Adds the next bytes to an empty buffer that has an array; none at the end. It may block, which does not count as silence. */
        void fill(ByteBuffer buffer);
    }

    /** Limits the size of all headers together, and refuses headers that the end of the connection has cut. HttpCore does neither. */
    private static final class HeadParser extends DefaultHttpResponseParser {
        private boolean hasEnded;

        HeadParser() {
            super(Http1Config.copy(HTTP).setMaxHeaderCount(MAX_HEADERS).build());
        }

        @Override
        public @Nullable ClassicHttpResponse parse(SessionInputBuffer buffer, InputStream stream)
                throws IOException, HttpException {
            ClassicHttpResponse head = super.parse(buffer, new ArrayReadingStream() {
                private int total;

                @Override
                public int read(byte[] target, int offset, int length) throws IOException {
                    if (total > MAX_HEAD_BYTES) {
                        throw new IOException("the headers of the answer have more than " + MAX_HEAD_BYTES + " bytes");
                    }
                    int count = stream.read(target, offset, length);
                    hasEnded |= count < 0;
                    total += count;
                    return count;
                }
            });
            if (head != null && hasEnded) {
                throw new EOFException("the connection has ended within the headers of the answer");
            }
            return head;
        }
    }

    private final DefaultBHttpClientConnection http =
            new DefaultBHttpClientConnection(HTTP, null, null, null, null, null, config -> new HeadParser()) {
                @Override
                protected InputStream createContentInputStream(
                        long length, SessionInputBuffer buffer, InputStream stream) {
                    SocketChannel plain = endpoint.isEncrypted() ? null : socket.getChannel();
                    return length > 0 && plain != null
                            ? new PlainBody(length, buffer, stream, plain)
                            : super.createContentInputStream(length, buffer, stream);
                }
            };

    /** Below TLS. It has a channel, unless a proxy tunnels it. */
    private volatile Socket socket = new Socket(Proxy.NO_PROXY);

    private final Endpoint endpoint;
    private final URI server;
    private String pathPrefix;
    private byte[] transfer = new byte[0];
    private InputStream body = InputStream.nullInputStream();
    private boolean isReusable;
    private boolean isRefused;
    private volatile boolean isOpen;
    private volatile LongPredicate givesUp = silentMs -> false;
    private volatile boolean isWaiting;
    private volatile long lastActivity = System.nanoTime();
    private volatile boolean wasStuck;
    private volatile boolean isPeerDead;
    private volatile boolean isClosed;
    private volatile @Nullable PeerWatch peer;
    private PeerWatch.Patience patience = PeerWatch.Patience.SHORT;
    private AnswerOrigin origin = AnswerOrigin.UNKNOWN;

    /** The proxy that gets the requests in plain HTTP, if there is one. */
    private @Nullable InetSocketAddress httpProxy;

    ApiConnection(Endpoint endpoint) {
        this.endpoint = endpoint;
        this.server = URI.create(endpoint.url());
        this.pathPrefix = server.getRawPath();
    }

    Endpoint endpoint() {
        return endpoint;
    }

    void begin(LongPredicate limit) {
        givesUp = limit;
        patience = PeerWatch.Patience.SHORT;
        isReusable = false;
        setWaiting(true);
    }

    private void setWaiting(boolean forNetwork) {
        lastActivity = System.nanoTime();
        isWaiting = forNetwork;
    }

    /** Whether the connection was set up. If it was not, no request has left. */
    public boolean isOpen() {
        return isOpen;
    }

    /** Whether the pool has closed the connection, because its user gave up. */
    public boolean wasStuck() {
        return wasStuck;
    }

    /** Whether the pool has closed the connection, because the machine at its other end acknowledges no packets. */
    public boolean isPeerDead() {
        return isPeerDead;
    }

    /** Applies to the next request. */
    void setPatience(PeerWatch.Patience wanted) {
        patience = wanted;
    }

    Optional<InetSocketAddress> httpProxy() {
        return Optional.ofNullable(httpProxy);
    }

    /** Tells who has sent the last response. */
    public AnswerOrigin origin() {
        return origin;
    }

    /** The context is null for plain HTTP. The check does not apply behind a proxy, which chooses the connection to the server. */
    void connect(@Nullable SSLContext tls, Proxy proxy, @Nullable ListenerCheck check) throws IOException {
        if (check == null || proxy.type() != Proxy.Type.DIRECT) {
            connect(tls, proxy);
        } else {
            check.connect(() -> connect(tls, proxy), this::answersAsMoorage);
            if (isClosed) {
                throw new IOException("the connection has ended before its first request");
            }
        }
        setWaiting(true);
        isOpen = true;
    }

    private boolean answersAsMoorage() throws IOException {
        send("GET", LIVENESS, Map.of(), 0, buffer -> {}, "");
        if (!origin.isMoorage()) {
            return false;
        }
        body().close();
        if (!isReusable) {
            // The listener has passed, so the next connection needs no probe. This one fails before its request leaves.
            close();
        }
        isReusable = false;
        return true;
    }

    /** Returns the address at the other end. */
    private InetAddress connect(@Nullable SSLContext tls, Proxy proxy) throws IOException {
        int port = endpoint.port();
        String host = endpoint.host().replaceAll("[\\[\\]]", "");
        setWaiting(true);
        if (proxy.type() == Proxy.Type.DIRECT) {
            race(host, port);
        } else if (tls == null && proxy.type() == Proxy.Type.HTTP && proxy.address() instanceof InetSocketAddress via) {
            race(via.getHostString(), via.getPort());
            pathPrefix = endpoint.url();
            httpProxy = via;
        } else {
            socket = new Socket(proxy);
            socket.connect(InetSocketAddress.createUnresolved(host, port), (int) CONNECT_TIMEOUT_MS);
        }
        if (isClosed) {
            throw new IOException("the attempt to connect was ended");
        }
        socket.setTcpNoDelay(true);
        if (tls == null) {
            http.bind(socket);
        } else {
            SSLSocket encrypted = (SSLSocket) tls.getSocketFactory().createSocket(socket, host, port, true);
            SSLParameters parameters = encrypted.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            encrypted.setSSLParameters(parameters);
            encrypted.setSoTimeout((int) CONNECT_TIMEOUT_MS);
            encrypted.startHandshake();
            encrypted.setSoTimeout(0);
            http.bind(encrypted);
        }
        return socket.getInetAddress();
    }

    private void race(String host, int port) throws IOException {
        socket = ConnectRace.to(host, port)
                .run(CONNECT_TIMEOUT_MS, () -> isClosed)
                .socket();
        peer = new PeerWatch(socket, patience);
    }

    /**
     * Sends a request, and returns the head of its response. The caller reads the {@link #body}.
     *
     * @param length of the content; -1 if it is not known
     */
    public ClassicHttpResponse send(
            String method, String path, Map<String, String> headers, long length, Content content) throws IOException {
        return send(method, path, headers, length, content, endpoint.authorization());
    }

    private ClassicHttpResponse send(
            String method, String path, Map<String, String> headers, long length, Content content, String authorization)
            throws IOException {
        ClassicHttpRequest request = new BasicClassicHttpRequest(method, null, null, pathPrefix + path);
        request.addHeader("Host", server.getRawAuthority());
        if (!authorization.isEmpty()) {
            request.addHeader("Authorization", authorization);
        }
        headers.forEach(request::addHeader);
        if (!request.containsHeader(AnswerOrigin.REQUEST_ID)) {
            request.addHeader(AnswerOrigin.REQUEST_ID, AnswerOrigin.newRequestId());
        }
        // Without this header, a gateway may use any coding (RFC 9110, §12.5.3).
        request.setHeader("Accept-Encoding", "identity");
        PeerWatch watch = peer;
        if (watch != null) {
            watch.setPatience(patience);
        }
        if (length < 0) {
            request.addHeader("Transfer-Encoding", "chunked");
        } else if (length > 0 || !method.equals("GET")) {
            request.addHeader("Content-Length", length);
        }
        request.setEntity(new EntityTemplate(length, null, null, out -> write(content, out)));
        try {
            ClassicHttpResponse head = exchange(request, length != 0);
            origin = AnswerOrigin.of(
                    head, request.getFirstHeader(AnswerOrigin.REQUEST_ID).getValue(), socket.getLocalPort());
            isReusable &= origin != AnswerOrigin.OTHER_REQUEST;
            return head;
        } catch (HttpException e) {
            throw new IOException(e);
        }
    }

    private ClassicHttpResponse exchange(ClassicHttpRequest request, boolean hasBody)
            throws IOException, HttpException {
        try {
            http.sendRequestHeader(request);
            if (request.containsHeader("Expect")) {
                http.flush();
                if (http.isDataAvailable(CONTINUE_TIMEOUT)) {
                    ClassicHttpResponse early = http.receiveResponseHeader();
                    if (early.getCode() >= 200) {
                        return accept(request, early, false);
                    }
                }
            }
            if (hasBody) {
                http.sendRequestEntity(request);
            }
            http.flush();
        } catch (IOException e) {
            // A server that refuses a request need not read its body, and its response tells why.
            return accept(request, finalHead(), false);
        }
        return accept(request, finalHead(), true);
    }

    private ClassicHttpResponse finalHead() throws IOException, HttpException {
        ClassicHttpResponse response = http.receiveResponseHeader();
        for (int interim = 1; response.getCode() < 200; interim++) {
            if (interim > MAX_INTERIM_RESPONSES) {
                throw new IOException("the answer has more than " + MAX_INTERIM_RESPONSES + " responses of status 1xx");
            }
            response = http.receiveResponseHeader();
        }
        return response;
    }

    private ClassicHttpResponse accept(ClassicHttpRequest request, ClassicHttpResponse response, boolean isSentWhole)
            throws IOException, HttpException {
        body = InputStream.nullInputStream();
        if (MessageSupport.canResponseHaveBody(request.getMethod(), response)) {
            http.receiveResponseEntity(response);
            body = response.getEntity() == null ? body : response.getEntity().getContent();
        }
        isRefused = response.getCode() >= 300;
        isReusable = isSentWhole
                && DefaultConnectionReuseStrategy.INSTANCE.keepAlive(request, response, HttpCoreContext.create());
        setWaiting(false);
        return response;
    }

    /** HttpCore ends a chunked body properly when its writer fails, so the socket is closed first: a part must not pass for the whole. */
    private void write(Content content, OutputStream out) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap(transfer());
        while (true) {
            setWaiting(false);
            try {
                content.fill(buffer.clear());
            } catch (RuntimeException | Error e) {
                close();
                throw e;
            }
            setWaiting(true);
            if (buffer.position() == 0) {
                return;
            }
            out.write(transfer, 0, buffer.position());
        }
    }

    /** Returns the body of the last response. It fails if the connection ends too early. Closing it reads the rest. */
    public InputStream body() {
        return new ArrayReadingStream() {
            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                if (isRefused) {
                    // The body of an error is short, so all of it counts as one wait. Else a server could drip it for
                    // days.
                    isWaiting = true;
                    int count = body.read(target, offset, length);
                    isWaiting = false;
                    return count;
                }
                setWaiting(true);
                int count = body.read(target, offset, length);
                setWaiting(false);
                return count;
            }

            @Override
            public void close() throws IOException {
                setWaiting(true);
                body.close();
                setWaiting(false);
            }
        };
    }

    /** Moves the next bytes of the body to a buffer, which must have room. Without TLS they are not copied. */
    public void receiveInto(ByteBuffer target) throws IOException {
        setWaiting(true);
        if (body instanceof PlainBody plain && plain.isAtSocket()) {
            plain.readInto(target);
        } else {
            int count = body.read(transfer(), 0, Math.min(TRANSFER_BYTES, target.remaining()));
            if (count < 0) {
                throw new EOFException();
            }
            target.put(transfer, 0, count);
        }
        setWaiting(false);
    }

    private byte[] transfer() {
        if (transfer.length == 0) {
            transfer = new byte[TRANSFER_BYTES];
        }
        return transfer;
    }

    boolean isReusable() {
        return isReusable && !isClosed;
    }

    /** Whether the server has closed this idle connection. Takes a millisecond. */
    boolean isStale() {
        try {
            return http.isStale();
        } catch (IOException e) {
            return true;
        }
    }

    long silentMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - lastActivity);
    }

    /** Closing is the only way to end a blocked write to a socket. Returns whether the connection is closed. */
    boolean closeIfStuck() {
        long silentMs = isWaiting ? silentMs() : 0;
        PeerWatch watch = peer;
        if (givesUp.test(silentMs)) {
            wasStuck = true;
            close();
        } else if (watch != null && watch.isDead(lastActivity, silentMs)) {
            isPeerDead = true;
            close();
        }
        return isClosed;
    }

    void close() {
        isClosed = true;
        try {
            socket.close();
        } catch (IOException e) {
            // Nothing is left to do with it.
        }
    }
}
