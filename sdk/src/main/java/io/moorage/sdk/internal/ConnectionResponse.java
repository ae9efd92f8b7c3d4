package io.moorage.sdk.internal;

import io.moorage.sdk.http.ApiResponse;
import io.moorage.sdk.internal.wire.AnswerOrigin;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.Header;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A response that is read from a connection of the pool. */
@NullMarked
final class ConnectionResponse extends ApiResponse {
    private final WatchedPool pool;
    private final ApiConnection connection;
    private final ClassicHttpResponse head;
    private final InputStream body;
    private final AnswerOrigin origin;
    private final boolean followsDoubt;
    private volatile @Nullable Thread reader;
    private boolean isAtEnd;
    private boolean isClosed;

    ConnectionResponse(WatchedPool pool, ApiConnection connection, ClassicHttpResponse head, boolean followsDoubt) {
        this.origin = connection.origin();
        this.followsDoubt = followsDoubt;
        this.pool = pool;
        this.connection = connection;
        this.head = head;
        this.body = connection.body();
    }

    @Override
    public int status() {
        return head.getCode();
    }

    /** Returns all values of a header, with commas between them. */
    String headers(String name) {
        return Stream.of(head.getHeaders(name)).map(Header::getValue).collect(Collectors.joining(", "));
    }

    AnswerOrigin origin() {
        return origin;
    }

    @Override
    public boolean mayBeRepetition() {
        return followsDoubt || origin != AnswerOrigin.DIRECT;
    }

    /** Whether a thread waits for the body, and was interrupted. That alone does not end a read from a tunnel through a proxy. */
    boolean isInterrupted() {
        Thread waiting = reader;
        return waiting != null && waiting.isInterrupted();
    }

    @Override
    public Optional<String> header(String name) {
        return Optional.ofNullable(head.getFirstHeader(name)).map(Header::getValue);
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (isClosed) {
            throw new IOException("the response is closed");
        }
        reader = Thread.currentThread();
        try {
            int count = isAtEnd ? -1 : body.read(target, offset, length);
            isAtEnd = count < 0;
            return count;
        } finally {
            reader = null;
        }
    }

    @Override
    public void close() {
        if (!isClosed) {
            isClosed = true;
            pool.release(connection, isAtEnd);
        }
    }
}
