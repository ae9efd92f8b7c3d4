package io.moorage.sdk.http;

import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.Header;
import org.jspecify.annotations.NullMarked;

/** A response whose body is still arriving, as a stream of that body. It holds a connection until it is closed. Not thread-safe. */
@NullMarked
public final class ApiResponse extends ArrayReadingStream {
    private final WatchedPool pool;
    private final ApiConnection connection;
    private final ClassicHttpResponse head;
    private final InputStream body;
    private boolean isAtEnd;
    private boolean isClosed;

    ApiResponse(WatchedPool pool, ApiConnection connection, ClassicHttpResponse head) {
        this.pool = pool;
        this.connection = connection;
        this.head = head;
        this.body = connection.body();
    }

    public int status() {
        return head.getCode();
    }

    public Optional<String> header(String name) {
        return Optional.ofNullable(head.getFirstHeader(name)).map(Header::getValue);
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (isClosed) {
            throw new IOException("the response is closed");
        }
        int count = isAtEnd ? -1 : body.read(target, offset, length);
        isAtEnd = count < 0;
        return count;
    }

    /** Does not read the rest of the body. */
    @Override
    public void close() {
        if (!isClosed) {
            isClosed = true;
            pool.release(connection, isAtEnd);
        }
    }
}
