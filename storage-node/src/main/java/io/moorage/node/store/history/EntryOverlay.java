package io.moorage.node.store.history;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.extents.BorrowedExtents;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.EntryCursor;
import io.moorage.protocol.v1.CloneProgress;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.RestoreProgress;
import io.moorage.protocol.v1.Volume;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Shows the records of one volume as clients must see them while background steps are writing them. The volume <em>inherits</em> entries
 * from a pinned state, and they appear in HEAD as if they were stored there. Other volumes are read without this class.
 *
 * <ul>
 *   <li>An unfinished clone ({@link CloneOperations}) has its own entries, and inherits from its source the keys that it has neither copied
 *       nor taken. Their inline bytes and loans are looked up in the source too.
 *   <li>A half restored volume ({@link LargeRestore}) inherits all entries from its own state before the restore.
 * </ul>
 *
 * <p>Reference counts must not be changed on the basis of this reader. Not thread-safe.
 */
public final class EntryOverlay implements KeyValueReader {

    /** Keys that are not inherited, and that one walk of the apply thread may pass. */
    public static final int MAX_SKIPPED_KEYS = 25_000;

    private final KeyValueReader records;
    private final long volume;
    private final long source;
    private final long version;
    /** Null for a restore. */
    private final CloneProgress clone;

    private final long maxSkippedKeys;

    private EntryOverlay(
            KeyValueReader records, long volume, long source, long version, CloneProgress clone, long maxSkippedKeys) {
        this.records = records;
        this.volume = volume;
        this.source = source;
        this.version = version;
        this.clone = clone;
        this.maxSkippedKeys = maxSkippedKeys;
    }

    /** @param maxSkippedKeys keys that a cursor passes before it refuses with UNAVAILABLE */
    public static EntryOverlay ofClone(KeyValueReader records, long volume, CloneProgress clone, long maxSkippedKeys) {
        return new EntryOverlay(records, volume, clone.getSourceId(), clone.getVersion(), clone, maxSkippedKeys);
    }

    public static EntryOverlay ofRestore(
            KeyValueReader records, long volume, RestoreProgress restore, long maxSkippedKeys) {
        return new EntryOverlay(records, volume, volume, restore.getFormerVersion(), null, maxSkippedKeys);
    }

    /** Returns the records themselves for an ordinary volume. */
    public static KeyValueReader ifNeeded(KeyValueReader records, Volume volume) {
        if (volume.hasCopying()) {
            return ofClone(records, volume.getId(), volume.getCopying(), Long.MAX_VALUE);
        }
        return LargeRestore.isWriting(volume.getRestore())
                ? ofRestore(records, volume.getId(), volume.getRestore(), Long.MAX_VALUE)
                : records;
    }

    @Override
    public byte[] get(Family family, byte[] key) {
        if (family == Family.HEAD) {
            byte[] own = clone == null ? null : records.get(family, key);
            Entry entry = own == null ? inherited(Keys.keyBytesOfEntry(key)) : null;
            return entry == null ? own : entry.toByteArray();
        }
        byte[] own = records.get(family, key);
        if (clone == null || own != null && own.length > 0) {
            return own;
        }
        ByteBuffer id = ByteBuffer.wrap(key);
        if (family == Family.DATA && Keys.volumeOf(key) == volume) {
            return records.get(family, Keys.extent(source, id.getLong(8), id.getLong(16)));
        }
        if (family == Family.REFS && Keys.volumeOf(key) == Keys.borrower(volume)) {
            return BorrowedExtents.futureLoan(records, source, id.getLong(8), id.getLong(16));
        }
        return own;
    }

    /** Returns the entry that the volume inherits under a key, or null. */
    public Entry inherited(byte[] key) {
        if (Arrays.compareUnsigned(Keys.entry(source, key), firstInherited()) < 0) {
            return null;
        }
        try (EntryCursor entries = new EntryCursor(records, version)) {
            return inherit(key, entries.get(source, key));
        }
    }

    /** @param original the entry of the pinned state, or null */
    private Entry inherit(byte[] key, Entry original) {
        if (clone == null || original == null) {
            return original;
        }
        return original.getLeaseId() != 0 || records.get(Family.HEAD, Keys.taken(volume, key)) != null
                ? null
                : CloneOperations.cloned(original, clone.getVersioned(), clone.getLock());
    }

    /** Returns the first record of the source that may be inherited. A clone inherits no hidden keys. */
    private byte[] firstInherited() {
        if (clone == null) {
            return Keys.from(source);
        }
        return clone.getNextKey().isEmpty()
                ? Keys.visibleFrom(source)
                : Keys.entry(source, clone.getNextKey().toByteArray());
    }

    /** A range of HEAD must be within the volume. */
    @Override
    public Cursor range(Family family, byte[] from, byte[] to) {
        return family == Family.HEAD ? new MergingCursor(from, to) : records.range(family, from, to);
    }

    /** Merges own and inherited entries, which never have the same key. Reads only as far in the pinned state as it has to. */
    private final class MergingCursor implements Cursor {

        private final byte[] end;
        /** Null for a restore. */
        private final Cursor own;

        private final EntryCursor pinned = new EntryCursor(records, version);
        private boolean isPinnedOpen;
        /** The next key of the pinned state as a record of the volume, with its inherited entry if it has one. Null: not read yet. */
        private EntryCursor.Step ahead;

        private long skippedKeys;

        MergingCursor(byte[] from, byte[] to) {
            end = inSource(to);
            own = clone == null ? null : records.range(Family.HEAD, from, to);
            openPinned(from);
        }

        private void openPinned(byte[] from) {
            byte[] start = inSource(from);
            byte[] first = firstInherited();
            start = Arrays.compareUnsigned(start, first) < 0 ? first : start;
            isPinnedOpen = Arrays.compareUnsigned(start, end) < 0;
            ahead = null;
            if (isPinnedOpen) {
                pinned.open(start, end);
            }
        }

        private byte[] inSource(byte[] record) {
            return Arrays.compareUnsigned(record, Keys.to(volume)) >= 0
                    ? Keys.to(source)
                    : Keys.entry(source, Keys.keyBytesOfEntry(record));
        }

        private boolean isOnInherited() {
            while (ahead != null || readAhead()) {
                if (own != null && own.valid() && Arrays.compareUnsigned(own.key(), ahead.record()) < 0) {
                    return false;
                }
                if (ahead.entry() != null) {
                    return true;
                }
                ahead = null;
                if (++skippedKeys > maxSkippedKeys) {
                    throw Refusal.of(
                            ErrorCode.ERROR_CODE_UNAVAILABLE,
                            "the volume is still being cloned or restored, and this range has more than "
                                    + maxSkippedKeys + " keys of other states; try again later");
                }
            }
            return false;
        }

        private boolean readAhead() {
            if (!isPinnedOpen || !pinned.hasNextKey()) {
                return false;
            }
            EntryCursor.Step step = pinned.nextKey();
            byte[] key = Keys.keyBytesOfEntry(step.record());
            ahead = new EntryCursor.Step(Keys.entry(volume, key), inherit(key, step.entry()));
            return true;
        }

        @Override
        public boolean valid() {
            return isOnInherited() || own != null && own.valid();
        }

        @Override
        public byte[] key() {
            return isOnInherited() ? ahead.record() : own.key();
        }

        @Override
        public byte[] value() {
            return isOnInherited() ? ahead.entry().toByteArray() : own.value();
        }

        @Override
        public void next() {
            if (isOnInherited()) {
                ahead = null;
            } else {
                own.next();
            }
        }

        @Override
        public void seek(byte[] key) {
            if (own != null) {
                own.seek(key);
            }
            openPinned(key);
        }

        @Override
        public void close() {
            if (own != null) {
                own.close();
            }
            pinned.close();
        }
    }
}
