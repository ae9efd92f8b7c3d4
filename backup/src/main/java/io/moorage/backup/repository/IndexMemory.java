package io.moorage.backup.repository;

import io.moorage.protocol.Reasons;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Zeroed memory for the table of a {@link BlobIndex}. A small table is on the heap. A large one is a mapped temporary file, which the
 * operating system pages. So a process with a small heap can open any repository, which matters most after a disaster. Not thread-safe.
 */
final class IndexMemory implements AutoCloseable {
    /** Both sizes are powers of two. */
    private static final int MAX_HEAP_BYTES = 8 << 20;

    private static final int ZEROS_BYTES = 1 << 20;

    private ByteBuffer bytes;
    /** Null if the bytes are on the heap. */
    private RandomAccessFile file;

    /**
     * @param size a power of two
     * @throws UncheckedIOException if the temporary directory has no room
     */
    IndexMemory(int size) {
        try {
            bytes = (size <= MAX_HEAP_BYTES ? ByteBuffer.allocate(size) : map(size)).order(ByteOrder.nativeOrder());
        } catch (IOException e) {
            close();
            throw new UncheckedIOException(
                    "the repository's index needs a file of " + (size >> 20) + " MiB in "
                            + System.getProperty("java.io.tmpdir") + ": " + Reasons.of(e) + "; make room there",
                    e);
        }
    }

    private ByteBuffer map(int size) throws IOException {
        Path path = Files.createTempFile(Path.of(System.getProperty("java.io.tmpdir")), "moorage-index", null);
        try {
            file = new RandomAccessFile(path.toFile(), "rw");
        } finally {
            // The open file stays usable, and a crash leaves nothing behind.
            Files.delete(path);
        }
        // With a sparse file, a full disk would raise SIGBUS at some later access.
        byte[] zeros = new byte[ZEROS_BYTES];
        for (int written = 0; written < size; written += zeros.length) {
            file.write(zeros);
        }
        return file.getChannel().map(FileChannel.MapMode.READ_WRITE, 0, size);
    }

    /** @throws IllegalStateException after {@link #close}, which an interrupted worker may outlast */
    ByteBuffer bytes() {
        if (bytes == null) {
            throw new IllegalStateException("the repository is closed");
        }
        return bytes;
    }

    /** Frees the file's blocks by truncating it, because only the garbage collector ends a mapping. */
    @Override
    public void close() {
        bytes = null;
        try (RandomAccessFile open = file) {
            if (open != null) {
                open.setLength(0);
            }
        } catch (IOException e) {
            // The blocks are freed with the mapping.
        }
    }
}
