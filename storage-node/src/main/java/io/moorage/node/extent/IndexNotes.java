package io.moorage.node.extent;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Records that the user of an {@link ExtentStore} keeps in its index, ordered by key as unsigned bytes. A note survives a crash only with
 * all changes of the index before it. A rebuilt index has no notes. Thread-safe.
 */
@NullMarked
public interface IndexNotes {
    /** The key of the note that says which extents the store has. A start deletes it if an extent was lost or may have been. */
    static byte[] inventoryKey() {
        return new byte[] {'I'};
    }

    /** A key with its value. Writing a null value deletes the key. */
    final class Note {
        private final byte[] key;
        private final byte @Nullable [] value;

        public Note(byte[] key, byte @Nullable [] value) {
            this.key = key;
            this.value = value;
        }

        public byte[] key() {
            return key;
        }

        public byte @Nullable [] value() {
            return value;
        }
    }

    byte @Nullable [] get(byte[] key) throws IOException;

    /** Returns the first keys from {@code from} on, and before {@code to}. */
    List<byte[]> keys(byte[] from, byte[] to, int limit) throws IOException;

    /** Writes all notes or none. */
    void write(List<Note> notes) throws IOException;

    /** Lets the next {@link ExtentStore#reclaim} make the index durable. */
    void flushSoon();

    /** Makes the index durable. */
    void flush() throws IOException;
}
