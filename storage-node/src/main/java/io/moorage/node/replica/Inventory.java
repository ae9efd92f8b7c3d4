package io.moorage.node.replica;

import io.moorage.node.extent.IndexNotes;
import io.moorage.node.store.record.ExtentRef;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Says that the extent store had all extents of one state, except for some. It is a note in the extent index, and so survives only with
 * those extents. A restarted replica needs no audit if it has that state, or reaches it by replaying its log.
 *
 * <p>A replica has no such proof, and audits all extents, after a state transfer or a salvage, if its index is older than its state or was
 * rebuilt or written by an earlier release, if an extent file lost extents, and if many extents were missing.
 *
 * @param database tells the state's database from one that a salvage has built, which keeps the position and the hash
 * @param index of the last log entry that the state had applied
 * @param hash of the state
 * @param slot as in {@link Share}
 */
@NullMarked
record Inventory(long database, long index, long hash, int slot, List<ExtentRef> missing) {
    /** A running replica writes its inventory every few seconds, so that has to be short. */
    static final int MAX_MISSING = 1000;

    static final int MAX_MISSING_AT_STOP = 100_000;

    /** Entries without commands change the index, and not the state. */
    boolean isOf(long otherDatabase, long otherHash, int otherSlot) {
        return database == otherDatabase && hash == otherHash && slot == otherSlot;
    }

    static Optional<Inventory> read(IndexNotes notes) throws IOException {
        return Optional.ofNullable(notes.get(IndexNotes.inventoryKey()))
                .map(ByteBuffer::wrap)
                .map(bytes -> new Inventory(
                        bytes.getLong(), bytes.getLong(), bytes.getLong(), bytes.getInt(), parseExtents(bytes)));
    }

    private static List<ExtentRef> parseExtents(ByteBuffer bytes) {
        List<ExtentRef> extents = new ArrayList<>();
        while (bytes.hasRemaining()) {
            extents.add(
                    new ExtentRef(bytes.getLong(), bytes.getLong(), bytes.getLong(), bytes.getInt(), bytes.getInt()));
        }
        return extents;
    }

    byte[] toBytes() {
        ByteBuffer bytes = ByteBuffer.allocate(28 + 32 * missing.size());
        bytes.putLong(database).putLong(index).putLong(hash).putInt(slot);
        for (ExtentRef extent : missing) {
            bytes.putLong(extent.volumeId()).putLong(extent.idHigh()).putLong(extent.idLow());
            bytes.putInt(extent.storedLength()).putInt(extent.crc32c());
        }
        return bytes.array();
    }
}
