package io.moorage.node.kv;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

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
    }

    View view();

    /** Writes all or nothing. The range deletes take effect before the mutations. */
    void write(List<RangeDelete> deletes, List<Mutation> mutations);

    /** Makes everything written so far durable. */
    void flush();

    /** Flushes, then copies the store to a new directory by hard links. */
    void checkpoint(Path directory) throws IOException;

    @Override
    void close();
}
