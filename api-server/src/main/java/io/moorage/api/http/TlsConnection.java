package io.moorage.api.http;

import io.moorage.protocol.tls.ServerEngines;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import org.eclipse.jetty.io.ByteBufferPool;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.io.RetainableByteBuffer;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.server.AbstractConnectionFactory;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.util.BufferUtil;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The TLS layer of a client's connection. Jetty would make a system call for each record of 16 KiB, and wake the client as often. This class
 * encrypts all records of a write into one of the {@link SocketBuffers}.
 */
@NullMarked
final class TlsConnection extends SslConnection {
    /** The most plain bytes in one record (RFC 8446, section 5.1). */
    static final int RECORD_BYTES = 16 << 10;
    /** More than any of our cipher suites adds to a record. */
    private static final int RECORD_OVERHEAD_BYTES = 128;

    private final Buffers buffers;
    private final AtomicBoolean isReleased = new AtomicBoolean();
    /** Jetty's lock guards it. */
    private boolean hasDecrypted;

    /** Puts TLS in front of the next protocol of a connector. */
    static final class Factory extends AbstractConnectionFactory {
        private final ServerEngines engines;

        Factory(ServerEngines engines) {
            super("SSL");
            this.engines = engines;
        }

        @Override
        public Connection newConnection(Connector connector, EndPoint socket) {
            Buffers buffers = new Buffers(connector.getByteBufferPool(), ClientSocket.below(socket));
            TlsConnection tls = new TlsConnection(buffers, connector, socket, engines.create());
            EndPoint plain = tls.getSslEndPoint();
            plain.setConnection(
                    connector.getConnectionFactory(findNextProtocol(connector)).newConnection(connector, plain));
            return configure(tls, connector, socket);
        }
    }

    /** Answers Jetty's request for the buffer of one record with a longer one, while a long write is being encrypted. */
    private static final class Buffers extends ByteBufferPool.Wrapper {
        private final ClientSocket socket;
        private volatile @Nullable Thread writer;
        private volatile long plainBytes;

        Buffers(ByteBufferPool pool, ClientSocket socket) {
            super(pool);
            this.socket = socket;
        }

        @Override
        public RetainableByteBuffer.Mutable acquire(int size, boolean isDirect) {
            RetainableByteBuffer.Mutable longer = null;
            if (Thread.currentThread().equals(writer) && plainBytes > RECORD_BYTES) {
                int bytes = (int) Math.min(plainBytes, ResponseWriter.LONG_WRITE_BYTES + RECORD_BYTES);
                longer = SocketBuffers.OF_PROCESS.tryTake(
                        Math.max(size, bytes + (bytes / RECORD_BYTES + 2) * RECORD_OVERHEAD_BYTES));
            }
            return longer == null ? super.acquire(size, isDirect) : releasedBetweenWrites(longer);
        }

        /** A closing connection empties and releases its buffer, also while the socket writes it. The next borrower's bytes would be sent. */
        private RetainableByteBuffer.Mutable releasedBetweenWrites(RetainableByteBuffer lent) {
            return RetainableByteBuffer.wrap(lent.getByteBuffer(), () -> socket.betweenWrites(lent::release))
                    .asMutable();
        }
    }

    private TlsConnection(Buffers buffers, Connector connector, EndPoint socket, SSLEngine engine) {
        super(buffers, connector.getExecutor(), null, socket, engine);
        this.buffers = buffers;
    }

    @Override
    protected SslEndPoint newSslEndPoint() {
        return new SslEndPoint() {
            @Override
            public boolean flush(ByteBuffer... plain) throws IOException {
                if (BufferUtil.isEmpty(plain)) {
                    return super.flush(plain);
                }
                buffers.plainBytes = BufferUtil.remaining(plain);
                buffers.writer = Thread.currentThread();
                try {
                    return super.flush(plain);
                } catch (IOException e) {
                    // After a client's close_notify, Jetty throws a plain IOException.
                    // Handlers recognize a disconnected client only by an EofException.
                    throw new EofException(e);
                } finally {
                    buffers.writer = null;
                }
            }
        };
    }

    /** Encrypts as many records as the output has room for. */
    @Override
    protected SSLEngineResult wrap(SSLEngine engine, ByteBuffer[] plain, ByteBuffer output) throws SSLException {
        SSLEngineResult last = engine.wrap(plain, output);
        int consumed = last.bytesConsumed();
        int produced = last.bytesProduced();
        while (last.getStatus() == Status.OK
                && last.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING
                && last.bytesConsumed() > 0
                && !BufferUtil.isEmpty(plain)) {
            SSLEngineResult next = engine.wrap(plain, output);
            consumed += next.bytesConsumed();
            produced += next.bytesProduced();
            if (next.getStatus() == Status.BUFFER_OVERFLOW) {
                break;
            }
            last = next;
        }
        return new SSLEngineResult(last.getStatus(), last.getHandshakeStatus(), consumed, produced);
    }

    /** Makes Netty's engine answer as the JDK's does, which Jetty expects. */
    @Override
    protected SSLEngineResult unwrap(SSLEngine engine, ByteBuffer input, ByteBuffer plain) throws SSLException {
        SSLEngineResult result = engine.unwrap(input, plain);
        if (result.getStatus() == Status.CLOSED && !engine.isInboundDone()) {
            // Only the server has sent close_notify. Closing the socket now would reset a client that is still sending.
            return new SSLEngineResult(
                    Status.OK, HandshakeStatus.NOT_HANDSHAKING, result.bytesConsumed(), result.bytesProduced());
        }
        if (!hasDecrypted && result.getStatus() == Status.OK && result.bytesProduced() > 0) {
            // Jetty ignores FINISHED in a result without bytes.
            // It would then report every later failure as an SSLHandshakeException.
            hasDecrypted = true;
            return new SSLEngineResult(
                    Status.OK, HandshakeStatus.FINISHED, result.bytesConsumed(), result.bytesProduced());
        }
        // The engine would throw only after sending its alert, and Jetty sends nothing while it awaits a request.
        if (result.getStatus() == Status.OK
                && result.bytesProduced() == 0
                && result.getHandshakeStatus() == HandshakeStatus.NEED_WRAP
                && engine.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING) {
            throw new SSLException("the client has sent a damaged record, or has asked for a renegotiation");
        }
        return result;
    }

    /** With TLS 1.2, Jetty takes an engine that awaits the client's close_notify for one that renegotiates, and would stop reading. */
    @Override
    public boolean isRenegotiationAllowed() {
        return getSSLEngine().isOutboundDone();
    }

    @Override
    public void onClose(@Nullable Throwable cause) {
        try {
            super.onClose(cause);
        } finally {
            if (!isReleased.getAndSet(true)) {
                ReferenceCountUtil.release(getSSLEngine());
            }
        }
    }
}
