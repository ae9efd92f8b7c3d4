package io.moorage.node.disk;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A ballast file, for a node that shares its disk with other programs. They do not respect the node's reserve, but cannot take this
 * space. The node deletes the file when the disk is full, which leaves room for deletes and for a start.
 */
@NullMarked
public final class SpareSpace {
    private static final Logger LOG = LoggerFactory.getLogger(SpareSpace.class);
    private static final int CHUNK_BYTES = 1 << 20;
    static final long BYTES = DiskSpace.MIN_ROOM_BYTES + 8 * CHUNK_BYTES;

    private final Path file;

    /** @param root the node's storage directory, which need not exist */
    public SpareSpace(Path root) {
        this.file = root.resolve("spare-space");
    }

    /** Deletes the file if there is too little space to open a replica. */
    public void releaseIfNeeded(long freeBytes) throws IOException {
        if (freeBytes < DiskSpace.MIN_ROOM_BYTES && Files.deleteIfExists(file)) {
            LOG.warn("the disk is full; deleted {} to make room for deletes. Free space on this disk", file);
        }
    }

    /** Creates or completes the file, unless that would make space scarce. Writes nothing if it is complete. */
    void keepIfPossible(long freeBytes, long reserveBytes) throws IOException {
        if (freeBytes - BYTES < 2 * Math.max(reserveBytes, DiskSpace.MIN_ROOM_BYTES)
                || file.toFile().length() >= BYTES) {
            return;
        }
        // Zeros would take no space on a file system that compresses.
        byte[] chunk = new byte[CHUNK_BYTES];
        SplittableRandom random = new SplittableRandom();
        try (RandomAccessFile out = new RandomAccessFile(file.toFile(), "rw")) {
            out.seek(out.length());
            while (out.length() < BYTES) {
                random.nextBytes(chunk);
                out.write(chunk);
            }
        }
    }
}
