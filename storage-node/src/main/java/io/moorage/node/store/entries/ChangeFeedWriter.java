package io.moorage.node.store.entries;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.versions.VersionRecords;
import io.moorage.protocol.ExtentForms;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Change;
import io.moorage.protocol.v1.ChangeKind;
import io.moorage.protocol.v1.ChangeRetention;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.Extent;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Writes the change feed of each volume: one record for every change of an entry that is not hidden, ordered by (version,
 * ordinal). {@link ChangesPage} reads it.
 *
 * <p><b>Values.</b> A reader may ask for the value that a change wrote, also when the entry has been overwritten since. The record
 * names the inline extent of the value instead of copying it, and {@link #retainValue} keeps the extent's bytes when its last
 * reference is released. A value that is never replaced thus costs nothing.
 *
 * <p><b>Bounds.</b> A feed keeps a number of changes and a number of bytes of such values ({@link ChangeRetention}). What exceeds
 * them is deleted, and two versions in the volume's record say how far: no changes are kept up to {@link VolumeState.Feed#horizon}, and no
 * released values up to {@link VolumeState.Feed#valueHorizon}, which is at least as high. Both are replicated state, so all replicas keep the
 * same changes, and a reader can continue on any of them.
 */
public final class ChangeFeedWriter {
    private static final long DEFAULT_MAX_COUNT = 100_000;
    private static final long DEFAULT_MAX_VALUE_BYTES = 64L << 20;

    /** Changes are deleted when this many, or an eighth, are too many, so that each deletion is worth its scan. */
    private static final long MAX_EXCESS = 1024;

    /** In a record of released values: high half of the extent's id, low half, length. */
    private static final int RELEASED_VALUE_BYTES = 16;

    private final EntryContext context;
    /** By volume: the values that this log entry released and that are not in a record yet. */
    private final Map<Long, ReleasedValues> released = new TreeMap<>();

    /** The version of {@link #nextOrdinal}. */
    private long ordinalVersion = -1;

    private int nextOrdinal;

    /**
     * Why an entry changes.
     *
     * @param otherKey the other end of a rename or copy, or ""
     * @param marker the delete marker that the deletion left, or null
     * @param removed the version that a client deleted for good, or null
     */
    public record Cause(ChangeKind kind, String otherKey, Entry marker, Entry removed) {
        public static final Cause PUT = new Cause(ChangeKind.CHANGE_KIND_PUT);
        public static final Cause APPENDED = new Cause(ChangeKind.CHANGE_KIND_APPENDED);
        public static final Cause DELETED = new Cause(ChangeKind.CHANGE_KIND_DELETED);
        public static final Cause EXPIRED = new Cause(ChangeKind.CHANGE_KIND_EXPIRED);
        static final Cause RESTORED = new Cause(ChangeKind.CHANGE_KIND_RESTORED);
        static final Cause AMENDED = new Cause(ChangeKind.CHANGE_KIND_AMENDED);

        static final Cause VERSION_REMOVED = new Cause(ChangeKind.CHANGE_KIND_VERSION_REMOVED);

        private Cause(ChangeKind kind, String otherKey) {
            this(kind, otherKey, null, null);
        }

        private Cause(ChangeKind kind) {
            this(kind, "");
        }

        Cause byRemovalOf(Entry version) {
            return new Cause(kind, otherKey, marker, version);
        }

        Cause withDeleteMarker(Entry left) {
            return new Cause(kind, otherKey, left, null);
        }

        boolean deleteMarker() {
            return marker != null;
        }

        /** Of the source of a rename. */
        public static Cause renamedTo(byte[] target) {
            return new Cause(ChangeKind.CHANGE_KIND_RENAMED_FROM, Keys.text(target));
        }

        /** Of the target of a rename. */
        public static Cause renamedFrom(byte[] source) {
            return new Cause(ChangeKind.CHANGE_KIND_RENAMED_TO, Keys.text(source));
        }

        public static Cause copiedFrom(byte[] source) {
            return new Cause(ChangeKind.CHANGE_KIND_COPIED, Keys.text(source));
        }
    }

    private static final class ReleasedValues {
        final List<Extent> extents = new ArrayList<>();
        /** Of the last command that released one. */
        long version;
    }

    public ChangeFeedWriter(EntryContext context) {
        this.context = context;
    }

    /**
     * Records a change.
     *
     * @param old the entry before, or null
     * @param now the entry after, or null if it was deleted
     */
    void record(VolumeState volume, byte[] key, Entry old, Entry now, Cause cause) {
        volume.dirty = true;
        if (volume.isHalfRestored()) {
            // The last step of the restore deletes the feed.
            return;
        }
        if (volume.spec.getChanges().getOff()) {
            deleteAll(volume, context.version());
            return;
        }
        if (ordinalVersion != context.version()) {
            ordinalVersion = context.version();
            nextOrdinal = 0;
        }
        Entry described = now == null ? old : now;
        Change.Builder change = Change.newBuilder()
                .setKind(cause.kind())
                .setKey(Keys.text(key))
                .setOtherKey(cause.otherKey())
                .setPreviousVersion(old == null ? 0 : old.getVersion())
                .setTimeMs(context.timeMs())
                .setEntryKind(described == null ? EntryKind.ENTRY_KIND_FILE : described.getKind())
                .setDeleteMarker(cause.deleteMarker());
        if (cause.removed() != null && context.format() >= StoreFormat.REMOVED_VERSIONS) {
            change.setRemovedVersion(VersionRecords.positionOf(cause.removed()));
        }
        if (context.format() >= StoreFormat.KEPT_IDS) {
            addIds(now, cause, change);
        }
        if (now != null) {
            change.setSize(now.getSize()).setLeaseId(now.getLeaseId()).addAllDigests(now.getDigestsList());
            if (now.getExtentsCount() == 1 && now.getExtents(0).getInline()) {
                change.setContent(now.getExtents(0));
            }
        }
        context.tree().describe(volume, old, now, change);
        context.transaction()
                .put(
                        Family.CHANGES,
                        Keys.change(volume.id, context.version(), nextOrdinal++),
                        change.build().toByteArray());
        volume.feed.count++;
        context.changedVolumes().add(volume.id);
    }

    /** Adds what the positions in a change do not tell. */
    private static void addIds(Entry now, Cause cause, Change.Builder change) {
        if (now != null) {
            change.setVersionId(now.getVersionId());
        } else if (cause.deleteMarker()) {
            change.setVersionId(
                    VersionRecords.isNull(cause.marker())
                            ? VersionIds.NULL
                            : cause.marker().getVersionId());
        }
        if (cause.removed() != null) {
            change.setRemovedVersionId(cause.removed().getVersionId())
                    .setRemovedNullVersion(
                            VersionRecords.isNull(cause.removed())
                                    ? cause.removed().getVersion()
                                    : 0);
        }
    }

    /**
     * Takes over the bytes of an inline extent that lost its last reference, if a change that is kept may need them.
     *
     * @return false if the caller must delete them
     */
    public boolean retainValue(VolumeState volume, Extent extent) {
        VolumeState.Feed feed = volume.feed;
        // An inline extent's id begins with the version that wrote it. Any later change may have written a chunk again.
        long lastWritten = ExtentForms.isChunk(extent) && feed.count > 0 ? context.version() : extent.getIdHigh();
        if (extent.getNotInFeed() || lastWritten <= feed.valueHorizon) {
            return false;
        }
        if (volume.cloning != null && extent.getIdHigh() < volume.id) {
            // It came from the source. Entries that are not copied yet may share it, and would count these bytes as
            // referenced.
            return false;
        }
        ReleasedValues values = released.computeIfAbsent(volume.id, id -> new ReleasedValues());
        values.extents.add(extent);
        values.version = context.version();
        feed.heldBytes += extent.getStoredLength();
        volume.dirty = true;
        return true;
    }

    /** Writes the records of released values, one for each volume, and deletes what exceeds the bounds of the feeds. */
    public void finishLogEntry() {
        released.forEach((volume, values) -> {
            // A volume that was deleted since took its values with it.
            if (context.volumes().byId(volume) != null) {
                writeReleased(volume, values);
            }
        });
        released.clear();
        for (long id : context.changedVolumes()) {
            VolumeState volume = context.volumes().byId(id);
            if (volume != null) {
                trim(volume);
            }
        }
    }

    /** Deletes all changes up to a version, and their values. */
    public void deleteAll(VolumeState volume, long version) {
        if (volume.feed.count > 0) {
            deleteOldest(volume, volume.feed.count);
        }
        volume.feed.horizon = Math.max(volume.feed.horizon, version);
        raiseValueHorizon(volume, version);
        volume.dirty = true;
    }

    /** Deletes all changes of a deleted volume in constant time. The caller deletes the values. */
    public void discard(VolumeState volume) {
        context.transaction().deleteRange(Family.CHANGES, Keys.from(volume.id), Keys.to(volume.id));
        context.transaction()
                .deleteRange(Family.META, Keys.feedValues(volume.id, 0), Keys.feedValues(volume.id + 1, 0));
        context.changedVolumes().remove(volume.id);
        released.remove(volume.id);
        volume.feed.count = 0;
        volume.feed.heldBytes = 0;
        deleteAll(volume, context.version());
    }

    private void trim(VolumeState volume) {
        VolumeState.Feed feed = volume.feed;
        ChangeRetention retention = volume.spec.getChanges();
        long maxCount = retention.getMaxCount() == 0 ? DEFAULT_MAX_COUNT : retention.getMaxCount();
        if (feed.count > maxCount + Math.min(MAX_EXCESS, maxCount / 8)) {
            deleteOldest(volume, feed.count - maxCount);
        }
        long maxBytes = retention.getMaxValueBytes() == 0 ? DEFAULT_MAX_VALUE_BYTES : retention.getMaxValueBytes();
        if (feed.heldBytes > maxBytes) {
            deleteReleased(volume, context.version(), maxBytes - maxBytes / 16);
        }
    }

    /** Deletes at least this many changes, and all changes of the last version among them. */
    private void deleteOldest(VolumeState volume, long excess) {
        VolumeState.Feed feed = volume.feed;
        long deleted = 0;
        long last = feed.horizon;
        byte[] from = Keys.change(volume.id, feed.horizon + 1, 0);
        try (Cursor cursor = context.transaction().range(Family.CHANGES, from, Keys.to(volume.id))) {
            for (; cursor.valid(); cursor.next()) {
                long version = Keys.versionOfChange(cursor.key());
                if (deleted >= excess && version != last) {
                    break;
                }
                last = version;
                deleted++;
            }
        }
        context.transaction().deleteRange(Family.CHANGES, from, Keys.change(volume.id, last + 1, 0));
        feed.count -= deleted;
        feed.horizon = last;
        raiseValueHorizon(volume, last);
    }

    private void raiseValueHorizon(VolumeState volume, long version) {
        if (version > volume.feed.valueHorizon) {
            deleteReleased(volume, version, 0);
            volume.feed.valueHorizon = version;
            volume.dirty = true;
        }
    }

    /** Deletes released values, oldest first, up to a version or until no more than {@code maxBytes} are held. */
    private void deleteReleased(VolumeState volume, long version, long maxBytes) {
        VolumeState.Feed feed = volume.feed;
        if (feed.heldBytes <= maxBytes) {
            return;
        }
        ReleasedValues unwritten = released.remove(volume.id);
        if (unwritten != null) {
            writeReleased(volume.id, unwritten);
        }
        byte[] from = Keys.feedValues(volume.id, feed.valueHorizon + 1);
        byte[] to = Keys.feedValues(volume.id, version + 1);
        try (Cursor cursor = context.transaction().range(Family.META, from, to)) {
            for (; cursor.valid() && feed.heldBytes > maxBytes; cursor.next()) {
                byte[] key = cursor.key();
                feed.heldBytes -= deleteValues(volume, cursor.value());
                context.transaction().delete(Family.META, key);
                feed.valueHorizon = Keys.versionOfFeedValues(key);
                volume.dirty = true;
            }
        }
    }

    private long deleteValues(VolumeState volume, byte[] record) {
        Invariant.check(
                record.length % RELEASED_VALUE_BYTES == 0, "a record of released values has %d bytes", record.length);
        long bytes = 0;
        for (ByteBuffer extents = ByteBuffer.wrap(record); extents.hasRemaining(); ) {
            context.transaction().delete(Family.DATA, Keys.extent(volume.id, extents.getLong(), extents.getInt()));
            bytes += extents.getInt();
        }
        return bytes;
    }

    private void writeReleased(long volume, ReleasedValues values) {
        ByteBuffer record = ByteBuffer.allocate(RELEASED_VALUE_BYTES * values.extents.size());
        for (Extent extent : values.extents) {
            // The low half of an inline extent's id is small.
            record.putLong(extent.getIdHigh()).putInt((int) extent.getIdLow()).putInt(extent.getStoredLength());
        }
        context.transaction().put(Family.META, Keys.feedValues(volume, values.version), record.array());
    }
}
