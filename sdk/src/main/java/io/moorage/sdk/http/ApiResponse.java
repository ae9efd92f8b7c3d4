package io.moorage.sdk.http;

import io.moorage.sdk.internal.wire.ArrayReadingStream;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** A response whose body is still arriving, as a stream of that body. It holds a connection until it is closed. Not thread-safe. */
@NullMarked
public abstract class ApiResponse extends ArrayReadingStream {
    protected ApiResponse() {}

    public abstract int status();

    public abstract Optional<String> header(String name);

    /** Whether the server may have got the request before, from this client or from a gateway. */
    public abstract boolean mayBeRepetition();

    /** Does not read the rest of the body. */
    @Override
    public abstract void close();
}
