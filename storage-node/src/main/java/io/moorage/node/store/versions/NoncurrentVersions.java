package io.moorage.node.store.versions;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.CommandContext;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.VersionSelector;
import java.nio.ByteBuffer;
import java.util.SortedSet;
import java.util.function.Consumer;

/**
 * The versions that S3 versioning keeps of a key besides its current entry: replaced ones, and delete markers, which may be the
 * newest version of all. The records are in the family VERSIONS, newest first.
 *
 * <p>A version that was written while versioning was not enabled is the key's <em>null version</em>. A key has at most one. If it
 * is among the noncurrent versions, a record beside them says which it is, so that replacing it needs no search.
 */
public final class NoncurrentVersions {
    private final CommandContext context;

    public NoncurrentVersions(CommandContext context) {
        this.context = context;
    }

    /** Adds a version, which takes over the entry's references to extents. */
    public void add(VolumeState volume, byte[] key, Entry entry) {
        context.transaction()
                .put(Family.VERSIONS, Keys.version(volume.id, key, entry.getVersion()), entry.toByteArray());
        if (!entry.getVersioned()) {
            context.transaction()
                    .put(
                            Family.VERSIONS,
                            Keys.nullVersion(volume.id, key),
                            ByteBuffer.allocate(8).putLong(entry.getVersion()).array());
        }
        editIndex(volume, key, entry, positions -> positions.add(entry.getVersion()));
        volume.addId(entry);
        volume.noncurrentVersions++;
        volume.noncurrentBytes += entry.getSize();
        volume.dirty = true;
    }

    /** Overwrites the record of a version with other attributes or another lock. */
    public void update(VolumeState volume, byte[] key, Entry entry) {
        context.transaction()
                .put(Family.VERSIONS, Keys.version(volume.id, key, entry.getVersion()), entry.toByteArray());
    }

    /** Removes a version. The caller takes over its references to extents. */
    public void remove(VolumeState volume, byte[] key, Entry entry) {
        context.transaction().delete(Family.VERSIONS, Keys.version(volume.id, key, entry.getVersion()));
        if (!entry.getVersioned()) {
            context.transaction().delete(Family.VERSIONS, Keys.nullVersion(volume.id, key));
        }
        editIndex(volume, key, entry, positions -> positions.remove(entry.getVersion()));
        volume.noncurrentVersions--;
        volume.noncurrentBytes -= entry.getSize();
        volume.dirty = true;
    }

    private void editIndex(VolumeState volume, byte[] key, Entry entry, Consumer<SortedSet<Long>> change) {
        if (!entry.getVersionId().isEmpty()) {
            VersionIndex.edit(
                    context.transaction(),
                    VersionIndex.recordKey(volume.id, key, entry.getVersionId()),
                    change,
                    (record, value) -> {
                        if (value == null) {
                            context.transaction().delete(Family.VERSIONS, record);
                        } else {
                            context.transaction().put(Family.VERSIONS, record, value);
                        }
                    });
        }
    }

    public Entry nullVersion(VolumeState volume, byte[] key) {
        return nullVersion(context.transaction(), volume.id, key);
    }

    public Entry newest(VolumeState volume, byte[] key) {
        return newest(context.transaction(), volume.id, key);
    }

    /** Whether a key without a current entry gets one if this version is removed. */
    public boolean isRevivedWithout(VolumeState volume, byte[] key, Entry removed) {
        try (Cursor cursor = context.transaction()
                .range(
                        Family.VERSIONS,
                        Keys.version(volume.id, key, Long.MAX_VALUE),
                        Keys.nullVersion(volume.id, key))) {
            boolean isNewest =
                    cursor.valid() && EntryRecords.parse(cursor.value()).getVersion() == removed.getVersion();
            if (isNewest) {
                cursor.next();
            }
            // A restore stores old files as noncurrent, with no delete marker above them. They must stay so.
            boolean hidesNext = isNewest && removed.getKind() == EntryKind.ENTRY_KIND_DELETE_MARKER;
            return (hidesNext || context.format() < StoreFormat.KEPT_IDS)
                    && cursor.valid()
                    && EntryRecords.parse(cursor.value()).getKind() != EntryKind.ENTRY_KIND_DELETE_MARKER;
        }
    }

    /** Like the other {@code select}, for the present command. Replicas of earlier store formats cannot read the selector's id. */
    public Entry select(VolumeState volume, byte[] key, Entry current, VersionSelector selector) {
        VersionSelector known = context.format() >= StoreFormat.KEPT_IDS
                ? selector
                : selector.toBuilder().clearId().build();
        return select(context.transaction(), volume.id, key, current, known);
    }

    /**
     * Returns the version of a key that a selector names, or null.
     *
     * @param current the current entry, or null; it is selected if the selector is empty
     */
    public static Entry select(
            KeyValueReader reader, long volume, byte[] key, Entry current, VersionSelector selector) {
        if (selector.hasId() && !selector.getId().equals(VersionIds.NULL)) {
            return current != null && VersionIds.selects(selector, current)
                    ? current
                    : withId(reader, volume, key, selector.getId());
        }
        return switch (selector.hasId() ? VersionSelector.WhichCase.NULL_VERSION : selector.getWhichCase()) {
            case VERSION ->
                current != null && current.getVersion() == selector.getVersion()
                        ? current
                        : get(reader, volume, key, selector.getVersion());
            case NULL_VERSION ->
                current != null && !current.getVersioned() ? current : nullVersion(reader, volume, key);

            case WHICH_NOT_SET -> current;
        };
    }

    private static Entry withId(KeyValueReader reader, long volume, byte[] key, String id) {
        Entry atPosition = get(reader, volume, key, VersionIds.position(id));
        if (atPosition != null && VersionIds.of(atPosition).equals(id)) {
            return atPosition;
        }
        for (long position : VersionIndex.positions(reader, VersionIndex.recordKey(volume, key, id))) {
            Entry indexed = get(reader, volume, key, position);
            if (indexed != null && indexed.getVersionId().equals(id)) {
                return indexed;
            }
        }
        return null;
    }

    private static Entry get(KeyValueReader reader, long volume, byte[] key, long version) {
        // The other records are notes.
        byte[] record = version <= 0 ? null : reader.get(Family.VERSIONS, Keys.version(volume, key, version));
        return record == null ? null : EntryRecords.parse(record);
    }

    /** Returns the null version if it is noncurrent, else null. */
    static Entry nullVersion(KeyValueReader reader, long volume, byte[] key) {
        byte[] version = reader.get(Family.VERSIONS, Keys.nullVersion(volume, key));
        if (version == null) {
            return null;
        }
        Entry entry = get(reader, volume, key, ByteBuffer.wrap(version).getLong());
        Invariant.check(entry != null, "the null version of a key is noted and not there");
        return entry;
    }

    /** Returns the newest noncurrent version or delete marker, or null. */
    static Entry newest(KeyValueReader reader, long volume, byte[] key) {
        try (Cursor cursor = reader.range(
                Family.VERSIONS, Keys.version(volume, key, Long.MAX_VALUE), Keys.nullVersion(volume, key))) {
            return cursor.valid() ? EntryRecords.parse(cursor.value()) : null;
        }
    }
}
