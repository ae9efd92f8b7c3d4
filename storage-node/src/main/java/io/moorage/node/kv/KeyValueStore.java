package io.moorage.node.kv;

import io.moorage.node.kv.KeyValueReader.Cursor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * An ordered store with atomic batches. There is no write-ahead log, because the Raft log is one: a write is durable only after
 * {@link #flush}, and a restart replays the log from there. One writer at a time; views may be used by any thread.
 */
public interface KeyValueStore extends KeyValueReader, AutoCloseable {

    /** Sets a key, or deletes it if the value is null. */
    record Mutation(Family family, byte[] key, byte[] value) {}

    /** Deletes all keys of a family in [from, to). */
    record RangeDelete(Family family, byte[] from, byte[] to) {}

    /** A snapshot, which later writes do not change. Close it. */
    interface View extends KeyValueReader, AutoCloseable {
        @Override
        void close();
    }

    /** The disk failed or returned damaged data. The replica must stop: its memory may be ahead of its disk. */
    final class StoreIoException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public StoreIoException(String message, Throwable cause) {
            super(message, cause);
        }

        /** Whether stored bytes are damaged or missing, so that trying again does not help. */
        public boolean isDamage() {
            return RocksKeyValueStore.isDamage(this);
        }
    }

    View view();

    /** Writes all or nothing. The range deletes take effect before the mutations. */
    void write(List<RangeDelete> deletes, List<Mutation> mutations);

    /** Sets one key. */
    default void put(Family family, byte[] key, byte[] value) {
        write(List.of(), List.of(new Mutation(family, key, value)));
    }

    /** Deletes one key. */
    default void delete(Family family, byte[] key) {
        put(family, key, null);
    }

    /** Visits the records in [from, to) as they are now. The visitor may write. */
    default void forEach(Family family, byte[] from, byte[] to, BiConsumer<byte[], byte[]> visitor) {
        try (View view = view();
                Cursor cursor = view.scan(family, from, to)) {
            for (; cursor.valid(); cursor.next()) {
                visitor.accept(cursor.key(), cursor.value());
            }
        }
    }

    /** Makes everything written so far durable. */
    void flush();

    /**
     * Gives the space of deleted values back, if there are many and the disk has room for that work. Blocks meanwhile. Any thread may call
     * it, also during and after {@link #close}.
     */
    void reclaim(long freeBytes) throws IOException;

    /** Flushes, then copies the store to a new directory by hard links. */
    void checkpoint(Path directory) throws IOException;

    @Override
    void close();
}
