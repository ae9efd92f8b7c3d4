package io.moorage.node.store.versions;

import com.dynatrace.hash4j.hashing.Hashing;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.store.record.Keys;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds the noncurrent versions of a key whose id is not their log position. Other versions have no record here.
 *
 * <p>A record of the index is a note in VERSIONS, so it migrates and goes with the versions. A negative hash of the id takes the place of
 * the version in its key. Its value lists the positions of the versions with that hash, nearly always one. Readers compare the ids.
 */
@NullMarked
final class VersionIndex {
    private VersionIndex() {}

    static byte[] recordKey(long volume, byte[] key, String id) {
        return Keys.version(volume, key, Hashing.xxh3_64().hashBytesToLong(Keys.utf8(id)) | Long.MIN_VALUE);
    }

    /** Whether a record of VERSIONS belongs to the index. */
    static boolean isRecord(byte[] recordKey) {
        return Keys.versionOf(recordKey) < 0;
    }

    /** Returns the positions in a record, newest first. */
    static SortedSet<Long> positions(KeyValueReader reader, byte[] recordKey) {
        SortedSet<Long> positions = new TreeSet<>(Comparator.reverseOrder());
        byte[] value = reader.get(Family.VERSIONS, recordKey);
        for (int at = 0; value != null && at < value.length; at += Long.BYTES) {
            positions.add(ByteBuffer.wrap(value).getLong(at));
        }
        return positions;
    }

    /** Changes the positions in a record. The writer deletes a record whose value is null. */
    static void edit(
            KeyValueReader reader,
            byte[] recordKey,
            Consumer<SortedSet<Long>> change,
            BiConsumer<byte[], byte @Nullable []> writer) {
        SortedSet<Long> positions = positions(reader, recordKey);
        change.accept(positions);
        ByteBuffer value = ByteBuffer.allocate(Long.BYTES * positions.size());
        positions.forEach(value::putLong);
        writer.accept(recordKey, positions.isEmpty() ? null : value.array());
    }
}
