package io.moorage.node.replica;

import io.moorage.node.disk.DurableFiles;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.store.StoreView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers, also across restarts, that records of a replica's state cannot be read. Such a replica is rebuilt when all other members are
 * healthy. Until then, and as an only copy, it serves its other records but does not count as complete. Thread-safe.
 */
@NullMarked
public final class StateDamage {
    private static final Logger LOG = LoggerFactory.getLogger(StateDamage.class);

    private final Path file;
    private volatile boolean isKnown;

    StateDamage(Path file) {
        this.file = file;
        this.isKnown = Files.exists(file);
    }

    public boolean isKnown() {
        return isKnown;
    }

    public synchronized void set(boolean isDamaged) {
        if (isKnown != isDamaged) {
            isKnown = isDamaged;
            try {
                if (isDamaged) {
                    LOG.error(
                            "the state in {} is damaged; it stays in use until all other members are healthy",
                            file.getParent());
                    DurableFiles.write(file, "");
                } else {
                    Files.deleteIfExists(file);
                }
            } catch (IOException e) {
                LOG.warn("cannot change {}: {}", file, e.toString());
            }
        }
    }

    /** Reads all records, and notes whether one is damaged. The bytes of deleted files, which the change feed may keep for long, do not count. */
    public void recheck(StoreView view) {
        try {
            for (Family family : Family.values()) {
                if (family != Family.DATA) {
                    view.scan(family, new byte[0], Long.MAX_VALUE);
                }
            }
            set(view.hasDamagedContents());
        } catch (StoreIoException e) {
            set(true);
        }
    }
}
