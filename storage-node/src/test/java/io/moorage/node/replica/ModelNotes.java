package io.moorage.node.replica;

import io.moorage.node.extent.IndexNotes;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The notes of an extent index, in memory. */
@NullMarked
final class ModelNotes implements IndexNotes {
    private final NavigableMap<byte[], byte[]> values = new TreeMap<>(Arrays::compareUnsigned);

    /** Keys that were read or listed. */
    long reads;

    Runnable onFlush = () -> {};

    int size() {
        return values.size();
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        reads++;
        return values.get(key);
    }

    @Override
    public List<byte[]> keys(byte[] from, byte[] to, int limit) {
        List<byte[]> keys =
                values.subMap(from, to).keySet().stream().limit(limit).toList();
        reads += keys.size();
        return keys;
    }

    @Override
    public void write(List<Note> notes) {
        for (Note note : notes) {
            byte[] value = note.value();
            if (value == null) {
                values.remove(note.key());
            } else {
                values.put(note.key(), value);
            }
        }
    }

    @Override
    public void flushSoon() {
        // Every write lasts.
    }

    @Override
    public void flush() {
        onFlush.run();
    }
}
