package io.moorage.cli.files;

import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.internal.LimitedStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/**
 * The content of a local file, whose reading counts as progress. A prefix ends at the given size; otherwise sending fails if the size of the
 * file has changed. It has one open stream at a time. Not thread-safe.
 */
@NullMarked
final class FileBody implements RequestBody {
    private final Path file;
    private final long size;
    private final boolean isPrefix;
    private final Transfers.Task guard;
    private final Progress progress;
    private long position;

    /** @param guard runs after each opening of the file, and throws to refuse it */
    FileBody(Path file, long size, boolean isPrefix, Transfers.Task guard, Progress progress) {
        this.file = file;
        this.size = size;
        this.isPrefix = isPrefix;
        this.guard = guard;
        this.progress = progress;
    }

    Path file() {
        return file;
    }

    @Override
    public InputStream open() throws IOException {
        undoProgress();
        InputStream content = Files.newInputStream(file);
        try {
            guard.run();
        } catch (IOException e) {
            content.close();
            throw e;
        }
        return new LimitedStream(content, isPrefix ? size : Long.MAX_VALUE, this::move) {
            @Override
            public void close() throws IOException {
                content.close();
            }
        };
    }

    private void move(long distance) {
        position += distance;
        progress.moved(distance);
    }

    /** Takes back the bytes of a failed attempt. */
    void undoProgress() {
        move(-position);
    }

    @Override
    public boolean isSeekable() {
        return true;
    }

    @Override
    public long size() {
        return size;
    }
}
