package io.moorage.protocol.http;

import com.google.common.io.ByteStreams;
import io.moorage.protocol.ByteSize;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import javax.net.ssl.SSLSocket;
import org.apache.hc.client5.http.io.ManagedHttpClientConnection;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.ConnectionClosedException;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpStatus;
import org.apache.hc.core5.http.MessageConstraintException;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.io.DefaultBHttpClientConnection;
import org.apache.hc.core5.http.impl.io.DefaultHttpResponseParser;
import org.apache.hc.core5.http.impl.io.SocketHolder;
import org.apache.hc.core5.http.io.SessionInputBuffer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A connection that limits all of a response except its body. Past a limit it throws {@link MessageConstraintException}.
 *
 * <p>HttpClient's own connection is not used, because its debug log has every header and body, and so tokens and keys.
 */
@NullMarked
final class BoundedConnection extends DefaultBHttpClientConnection implements ManagedHttpClientConnection {
    /** Limit of the status line, and of each header, chunk header and trailer. */
    static final int MAX_LINE_BYTES = 64 << 10;

    static final int MAX_TRAILERS = 8;

    /** The user metadata of an S3 object can have hundreds of headers, so mainly their total size is limited. */
    private static final int MAX_HEADERS = 4096;

    private static final int MAX_HEAD_BYTES = 256 << 10;
    private static final int MAX_INTERIM_RESPONSES = 8;

    /** HttpCore fails when a count reaches its limit. The connection's count applies only to trailers. */
    private static final Http1Config FRAMING = Http1Config.custom()
            .setMaxLineLength(MAX_LINE_BYTES)
            .setMaxHeaderCount(MAX_TRAILERS + 1)
            .build();

    private static final Http1Config HEAD =
            Http1Config.copy(FRAMING).setMaxHeaderCount(MAX_HEADERS + 1).build();

    BoundedConnection() {
        super(FRAMING, null, null, null, null, null, config -> new HeadParser());
    }

    private static final class HeadParser extends DefaultHttpResponseParser {
        private int interimResponses;

        HeadParser() {
            super(HEAD);
        }

        @Override
        public @Nullable ClassicHttpResponse parse(SessionInputBuffer buffer, InputStream stream)
                throws IOException, HttpException {
            HeadStream limited = new HeadStream(stream);
            ClassicHttpResponse head;
            try {
                head = super.parse(buffer, limited);
            } catch (MessageConstraintException e) {
                throw new MessageConstraintException("more than " + MAX_HEADERS + " headers, or a line of more than "
                        + ByteSize.format(MAX_LINE_BYTES));
            } catch (HttpException e) {
                // The limit may have cut a header.
                limited.checkSize();
                throw e;
            }
            limited.checkSize();
            // HttpCore takes the end of the connection for the end of the headers.
            if (head != null && limited.hasEnded) {
                throw new ConnectionClosedException("the connection has ended within the headers of the answer");
            }
            interimResponses = head != null && head.getCode() < HttpStatus.SC_OK ? interimResponses + 1 : 0;
            if (interimResponses > MAX_INTERIM_RESPONSES) {
                throw new MessageConstraintException("more than " + MAX_INTERIM_RESPONSES + " responses of status 1xx");
            }
            return head;
        }
    }

    /** Ends after one byte more than a head may have. HttpCore reads only into arrays. */
    private static final class HeadStream extends FilterInputStream {
        private int total;
        private boolean hasEnded;

        HeadStream(InputStream connection) {
            super(ByteStreams.limit(connection, MAX_HEAD_BYTES + 1));
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            int count = in.read(target, offset, length);
            hasEnded |= count < 0;
            total += Math.max(0, count);
            return count;
        }

        void checkSize() throws MessageConstraintException {
            if (total > MAX_HEAD_BYTES) {
                throw new MessageConstraintException("more than " + ByteSize.format(MAX_HEAD_BYTES) + " of headers");
            }
        }
    }

    /** Keeps the plain socket, which another thread can close at once to abort a request. */
    @Override
    public void bind(SSLSocket encrypted, Socket plain) throws IOException {
        bind(new SocketHolder(encrypted, plain));
    }

    @Override
    public @Nullable Socket getSocket() {
        SocketHolder bound = getSocketHolder();
        return bound == null ? null : bound.getSocket();
    }

    @Override
    public void passivate() {
        // Each request sets its own timeout.
    }

    @Override
    public void activate() {
        // See passivate().
    }
}
