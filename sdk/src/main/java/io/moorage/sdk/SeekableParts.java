package io.moorage.sdk;

import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.internal.wire.ArrayReadingStream;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.NullMarked;

/**
 * Cuts one stream of a {@linkplain RequestBody#isSeekable seekable} body into parts, without holding their bytes. All parts come from the same
 * open file, also if another file gets its name meanwhile. Not thread-safe.
 */
@NullMarked
final class SeekableParts {
    private final InputStream content;
    private final long size;
    private final long partBytes;
    private long position;

    /** @param content stays open */
    SeekableParts(InputStream content, long size, long partBytes) {
        this.content = content;
        this.size = size;
        this.partBytes = partBytes;
    }

    /** Returns a part by its number, from 1 on. Those after the last one are empty. */
    RequestBody part(int number) {
        long start = Math.min(size, (number - 1) * partBytes);
        long end = Math.min(size, start + partBytes);
        return new RequestBody() {
            @Override
            public InputStream open() throws IOException {
                position += content.skip(start - position);
                if (position != start) {
                    throw new IOException(
                            "the content does not have its " + size + " bytes any more; nothing was stored");
                }
                // The last part reads on to the end, where a file reports that it has changed.
                return readUpTo(end == size ? Long.MAX_VALUE : end);
            }

            @Override
            public long size() {
                return end - start;
            }
        };
    }

    private InputStream readUpTo(long end) {
        return new ArrayReadingStream() {
            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                int count = position == end ? -1 : content.read(target, offset, (int) Math.min(length, end - position));
                position += Math.max(0, count);
                return count;
            }
        };
    }
}
