package io.moorage.api.http;

import io.javalin.http.Context;
import io.moorage.protocol.bulk.BufferOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import org.eclipse.jetty.ee10.servlet.HttpOutput;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.server.ProxyConnectionFactory;
import org.jspecify.annotations.NullMarked;

/**
 * The body of a response on a plain connection. Long buffers go to the socket as they are, with one system call.
 *
 * <p>Jetty's blocking write throws when its thread is interrupted, but keeps the buffer and continues when the client reads again. By then
 * the pool may have lent that buffer to another user. So a write that fails closes the socket before it returns: closing waits for a
 * running system call, and allows no later one.
 */
@NullMarked
final class ResponseBody extends BufferOutputStream {
    /** Shorter buffers are gathered in Jetty's own. */
    private static final int MIN_LENT_BYTES = 32 << 10;

    /** The JDK copies an array into a temporary buffer of the same size, which it keeps for each platform thread. */
    private static final int MAX_ARRAY_BYTES = Listener.VIRTUAL_THREADS ? 256 << 10 : 0;

    private final HttpOutput jetty;
    private final BufferOutputStream gathering;
    private final SocketChannelEndPoint socket;

    private ResponseBody(HttpOutput jetty, SocketChannelEndPoint socket) {
        this.jetty = jetty;
        this.gathering = BufferOutputStream.of(jetty);
        this.socket = socket;
    }

    /** With TLS, Jetty gets copies: its cipher could still read a lent buffer after the socket is closed. */
    static OutputStream of(Context context) throws IOException {
        OutputStream body = context.res().getOutputStream();
        if (!(body instanceof HttpOutput jetty)) {
            return body;
        }
        EndPoint end = ServletContextRequest.getServletContextRequest(context.req())
                .getConnectionMetaData()
                .getConnection()
                .getEndPoint();
        if (end instanceof ProxyConnectionFactory.ProxyEndPoint proxied) {
            end = proxied.unwrap();
        }
        return end instanceof SocketChannelEndPoint plain ? new ResponseBody(jetty, plain) : body;
    }

    @Override
    public void accept(ByteBuffer bytes) throws IOException {
        int length = bytes.remaining();
        if (length < MIN_LENT_BYTES
                || (!bytes.isDirect() && (length <= Listener.BUFFER_BYTES || length > MAX_ARRAY_BYTES))) {
            gathering.accept(bytes);
            return;
        }
        boolean hasEnded = false;
        try {
            jetty.write(bytes);
            hasEnded = true;
        } finally {
            if (!hasEnded) {
                // Closing the end point alone would return at once if another thread has begun to close it.
                try (socket) {
                    socket.getChannel().close();
                }
            }
        }
    }

    @Override
    public void flush() throws IOException {
        jetty.flush();
    }

    @Override
    public void close() throws IOException {
        jetty.close();
    }
}
