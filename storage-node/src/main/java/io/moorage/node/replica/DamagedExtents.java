package io.moorage.node.replica;

import io.moorage.node.disk.DurableFiles;
import io.moorage.node.extent.ExtentKey;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers across restarts which stored extents have failed a read. The extent store still lists them, so a restarted replica would
 * otherwise report itself complete until the next scrub. The file has 24 bytes for each key, and exists only while there are any. Thread-safe.
 */
@NullMarked
final class DamagedExtents {
    private static final Logger LOG = LoggerFactory.getLogger(DamagedExtents.class);
    private static final int MAX_EXTENTS = 100_000;
    private static final int KEY_BYTES = 24;

    private final Path file;
    private final Set<ExtentKey> keys = new LinkedHashSet<>();

    DamagedExtents(Path file) {
        this.file = file;
    }

    synchronized void load() {
        try {
            ByteBuffer bytes = ByteBuffer.wrap(Files.exists(file) ? Files.readAllBytes(file) : new byte[0]);
            while (bytes.remaining() >= KEY_BYTES) {
                keys.add(new ExtentKey(bytes.getLong(), bytes.getLong(), bytes.getLong()));
            }
        } catch (IOException e) {
            LOG.warn("cannot read {}: the next scrub finds the damaged extents in it again", file, e);
        }
    }

    void add(ExtentKey key) {
        addAll(List.of(key));
    }

    synchronized void addAll(Collection<ExtentKey> found) {
        long position = (long) keys.size() * KEY_BYTES;
        List<ExtentKey> added = found.stream()
                .distinct()
                .filter(key -> !keys.contains(key))
                .limit(Math.max(0, MAX_EXTENTS - keys.size()))
                .toList();
        if (keys.addAll(added)) {
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
                // By position, so that a torn record is overwritten.
                channel.write(encode(added), position);
                channel.force(false);
            } catch (IOException e) {
                warnOfWrite(e);
            }
        }
    }

    synchronized List<ExtentKey> all() {
        return List.copyOf(keys);
    }

    /** Forgets extents that were repaired or freed. */
    synchronized void removeAll(Set<ExtentKey> gone) {
        if (keys.removeAll(gone)) {
            try {
                if (keys.isEmpty()) {
                    Files.deleteIfExists(file);
                } else {
                    DurableFiles.write(file, encode(keys).array());
                }
            } catch (IOException e) {
                warnOfWrite(e);
            }
        }
    }

    private void warnOfWrite(IOException e) {
        LOG.warn(
                "cannot write {}: after a restart, only a read or a scrub finds the damage again: {}",
                file,
                e.toString());
    }

    private static ByteBuffer encode(Collection<ExtentKey> keys) {
        ByteBuffer bytes = ByteBuffer.allocate(keys.size() * KEY_BYTES);
        keys.forEach(key -> bytes.putLong(key.volume()).putLong(key.high()).putLong(key.low()));
        return bytes.flip();
    }
}
