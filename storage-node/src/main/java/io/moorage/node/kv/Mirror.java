package io.moorage.node.kv;

import com.google.common.primitives.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteOptions;

/**
 * Keeps a second copy of the records on which all commands depend: the applied position, volumes, snapshots, leases and sessions. One
 * damaged block would otherwise cost whole volumes, or all log entries that the state lacks. The copy is in RocksDB's default column
 * family, which has tables of its own and is flushed atomically with the others. Its keys are the ordinal of the family and the
 * original key. Only a salvage reads it, and it is no part of the state hash.
 */
@NullMarked
public final class Mirror {
    public static final List<Family> FAMILIES = List.of(Family.META, Family.PINS, Family.SESSIONS, Family.LEASES);

    /** The index of chunks grows with the data, and the store works without it. */
    private static final byte[] CHUNKS = "chunk/".getBytes(StandardCharsets.US_ASCII);

    private static final byte[] AFTER_CHUNKS = "chunk0".getBytes(StandardCharsets.US_ASCII);

    /** Changes with every log entry. */
    private static final byte[] APPLIED = "applied".getBytes(StandardCharsets.US_ASCII);

    private Mirror() {}

    public static boolean covers(Family family, byte[] key) {
        return family == Family.META
                ? Arrays.compareUnsigned(key, CHUNKS) < 0 || Arrays.compareUnsigned(key, AFTER_CHUNKS) >= 0
                : FAMILIES.contains(family);
    }

    /** Returns the key of the position at which the copy last had all {@link #FAMILIES}. */
    public static byte[] completeAt() {
        return new byte[] {Byte.MAX_VALUE - 1};
    }

    static boolean isPosition(Family family, byte[] key) {
        return family == Family.META && Arrays.equals(key, APPLIED);
    }

    @SuppressWarnings("EnumOrdinal") // The order of the families is fixed.
    public static byte[] key(Family family, byte[] key) {
        return Bytes.concat(new byte[] {(byte) family.ordinal()}, key);
    }

    /** Writes the copy anew if a release without it has changed the store. The position goes last, and so marks the copy as complete. */
    static void refresh(RocksDB db, Function<Family, ColumnFamilyHandle> handles, WriteOptions options)
            throws RocksDBException {
        byte[] applied = db.get(handles.apply(Family.META), APPLIED);
        if (applied == null || Arrays.equals(applied, db.get(completeAt()))) {
            return;
        }
        db.deleteRange(options, new byte[] {0}, new byte[] {Byte.MAX_VALUE});
        for (Family family : FAMILIES) {
            try (RocksIterator records = db.newIterator(handles.apply(family))) {
                records.seekToFirst();
                while (records.isValid()) {
                    if (!covers(family, records.key())) {
                        records.seek(AFTER_CHUNKS);
                        continue;
                    }
                    if (!Arrays.equals(records.key(), APPLIED)) {
                        db.put(options, key(family, records.key()), records.value());
                    }
                    records.next();
                }
                records.status();
            }
        }
        db.put(options, key(Family.META, APPLIED), applied);
        db.put(options, completeAt(), applied);
    }
}
