package io.moorage.node.store.record;

import io.moorage.protocol.v1.Entry;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * What a key held from one version, which is in the record's key, to another, {@code replacedAt}. If that interval is empty, the
 * entry is a noncurrent version that was deleted while a client read it.
 */
@NullMarked
public record HistoryRecord(long replacedAt, Entry entry) {
    /** The version in the key of an addition record. Its entry is empty, and {@code replacedAt} is the version that added the key. */
    public static final long ADDITION = Keys.ADDITION;

    /** Added to a deleted noncurrent version in the key of its record, where it could otherwise collide with a current one. */
    public static final long NONCURRENT = 1L << 62;

    public static HistoryRecord parse(byte[] value) {
        return new HistoryRecord(
                ByteBuffer.wrap(value).getLong(), EntryRecords.parse(Arrays.copyOfRange(value, 8, value.length)));
    }

    public byte[] toBytes() {
        byte[] bytes = entry.toByteArray();
        return ByteBuffer.allocate(8 + bytes.length)
                .putLong(replacedAt)
                .put(bytes)
                .array();
    }

    /** Whether the entry was current, given the version in the record's key. */
    public boolean wasCurrent(long since) {
        return since < replacedAt && since != ADDITION;
    }
}
