package io.moorage.sdk.internal;

import io.moorage.sdk.internal.wire.ArrayReadingStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.LongConsumer;
import org.jspecify.annotations.NullMarked;

/** Reads a limited number of bytes of another stream. Unlike Guava's limited stream, it can skip backwards. Closing it does nothing. */
@NullMarked
public class LimitedStream extends ArrayReadingStream {
    private final InputStream content;
    private final long limit;
    private final LongConsumer onMove;
    private long position;

    /** @param onMove gets the distance of each read and skip, in bytes */
    public LimitedStream(InputStream content, long limit, LongConsumer onMove) {
        this.content = content;
        this.limit = limit;
        this.onMove = onMove;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        int count = position >= limit ? -1 : content.read(target, offset, (int) Math.min(length, limit - position));
        move(Math.max(0, count));
        return count;
    }

    @Override
    public long skip(long distance) throws IOException {
        return move(content.skip(distance));
    }

    private long move(long distance) {
        position += distance;
        onMove.accept(distance);
        return distance;
    }
}
