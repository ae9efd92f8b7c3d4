package io.moorage.node.store.extents;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.store.command.Versions;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.Extent;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when the bytes of an inline extent cannot be read. A salvage stores a marker in the place of such bytes. The entry keeps its
 * name and its references, so it is listed, copied, replaced and deleted like any other; only a read of its bytes fails.
 */
@NullMarked
public final class LostContent extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Begins the name of a file that a salvage writes to describe a loss, see {@code LostAndFound}. */
    public static final String NOTE_PREFIX = "lost+found ";

    private static final int MAX_SEARCHED_NAMES = 10_000;

    public static final byte[] MARKER = Keys.utf8("\0lost");
    private static final int MARKER_CRC = Crc32c.of(MARKER);

    /** The cause is null for a marker, which all replicas have. */
    public LostContent(@Nullable StoreIoException cause) {
        super(
                "the file's content is lost to damage on the disk; restore the file from a backup, or delete it"
                        + (cause == null ? "" : " (" + cause.getMessage() + ")"),
                cause);
    }

    /** A file that has the marker's bytes also has its checksum. */
    public static boolean isMarker(byte[] stored, Extent extent) {
        return extent.getCrc32C() != MARKER_CRC && Arrays.equals(stored, MARKER);
    }

    /** Returns an extent for a marker. The last version of a log entry and the last ids of that version are practically never in use. */
    public static Extent extent(Versions.Position position, int number) {
        return Extent.newBuilder()
                .setInline(true)
                .setNotInFeed(true)
                .setIdHigh(position.version())
                .setIdLow(StoreLimits.INLINE_IDS - 1L - number)
                .setLength(MARKER.length)
                .setStoredLength(MARKER.length)
                .setCrc32C(~MARKER_CRC)
                .build();
    }

    /** Whether a salvage has written the entry, with {@link #in}. */
    static boolean isWholeContentOf(Entry entry) {
        return entry.getSize() == MARKER.length
                && entry.getExtents(0).getNotInFeed()
                && entry.getExtents(0).getCrc32C() == ~MARKER_CRC;
    }

    /** Returns an entry whose whole content is a marker. */
    public static Entry in(Entry.Builder entry, Extent marker) {
        if (entry.hasPosix()) {
            entry.getPosixBuilder().clearLinks();
        }
        return entry.setKind(EntryKind.ENTRY_KIND_FILE)
                .clearDigests()
                .clearAttributes()
                .clearExtents()
                .addExtents(marker)
                .setSize(marker.getLength())
                .build();
    }

    /** Whether a salvage has left a note about a loss in this volume. */
    public static boolean hasNotes(KeyValueReader reader, long volume) {
        byte[] first = Keys.entry(volume, Keys.utf8(NOTE_PREFIX));
        try (Cursor notes = reader.range(Family.HEAD, first, Keys.after(first))) {
            for (int read = 0; notes.valid(); notes.next()) {
                // Among very many such names, a note is assumed: that only keeps bytes for longer.
                if (++read > MAX_SEARCHED_NAMES || isWholeContentOf(EntryRecords.parse(notes.value()))) {
                    return true;
                }
            }
            return false;
        }
    }

    /**
     * Whether a running restore must leave this entry alone, because a salvage has written it since the restore began. Listings of a half
     * restored volume show such a note when the restore has ended; the check of references names it at once.
     */
    public static boolean outlivesRestore(VolumeState volume, byte[] key, Entry present) {
        return volume.isBeingRestored()
                && present.getVersion() >= volume.restore.getId()
                && Keys.text(key).startsWith(NOTE_PREFIX);
    }
}
