package io.moorage.sdk;

import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.internal.ApiErrors;
import io.moorage.sdk.internal.LimitedStream;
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
                    throw ApiErrors.wrongSize(size);
                }
                // The last part reads on to the end, where a file reports that it has changed.
                return new LimitedStream(
                        content, end == size ? Long.MAX_VALUE : end - start, moved -> position += moved);
            }

            @Override
            public long size() {
                return end - start;
            }
        };
    }
}
