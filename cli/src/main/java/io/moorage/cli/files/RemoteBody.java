package io.moorage.cli.files;

import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.internal.wire.ArrayReadingStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.LongFunction;
import org.jspecify.annotations.NullMarked;

/**
 * The content of a stored file. Its streams skip by a new download.
 *
 * @param downloadFrom opens the same version of the file at any offset
 */
@NullMarked
record RemoteBody(long size, LongFunction<InputStream> downloadFrom) implements RequestBody {
    @Override
    public boolean isSeekable() {
        return true;
    }

    @Override
    public InputStream open() {
        return new ArrayReadingStream() {
            private InputStream content = downloadFrom.apply(0);
            private long position;

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                int count = content.read(target, offset, length);
                position += Math.max(0, count);
                return count;
            }

            @Override
            public long skip(long distance) throws IOException {
                long moved = Math.clamp(distance, -position, size - position);
                if (moved != 0) {
                    content.close();
                    position += moved;
                    content = downloadFrom.apply(position);
                }
                return moved;
            }

            @Override
            public void close() throws IOException {
                content.close();
            }
        };
    }
}
