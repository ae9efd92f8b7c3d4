package io.moorage.sdk.http;

import io.moorage.sdk.internal.wire.ArrayReadingStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** Reads a local file. In place of its end it reports a failure if the file has been written meanwhile. Not thread-safe. */
@NullMarked
final class UnchangedFile extends ArrayReadingStream {
    private final Path file;
    private final Map<String, Object> before;
    private final InputStream content;

    UnchangedFile(Path file) throws IOException {
        this.file = file;
        this.before = stamp(file);
        this.content = Files.newInputStream(file);
    }

    /** A writer can restore the time of modification, but not that of the last change. */
    private static Map<String, Object> stamp(Path file) throws IOException {
        boolean isUnix = file.getFileSystem().supportedFileAttributeViews().contains("unix");
        return Files.readAttributes(file, (isUnix ? "unix:ctime," : "") + "fileKey,size,lastModifiedTime");
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        int count = content.read(target, offset, length);
        if (count < 0 && hasChanged()) {
            throw new IOException(
                    file + " has changed while it was read; nothing was stored. Send it when no program writes to it");
        }
        return count;
    }

    @Override
    public long skip(long distance) throws IOException {
        return content.skip(distance);
    }

    /** Deleting a file, or giving its name to another one, does not change the content that is open. */
    private boolean hasChanged() throws IOException {
        try {
            Map<String, Object> now = stamp(file);
            return Objects.equals(now.get("fileKey"), before.get("fileKey")) && !now.equals(before);
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    @Override
    public void close() throws IOException {
        content.close();
    }
}
