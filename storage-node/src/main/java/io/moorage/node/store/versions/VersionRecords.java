package io.moorage.node.store.versions;

import com.google.common.primitives.Longs;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.HistoryRecord;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.CommandContext;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.VersioningState;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The one definition of how S3 versions are stored: the id and times that an entry gets, and the records of the family VERSIONS.
 *
 * <p>The id of a version is the version of its entry, which is its log position, unless the entry names another id. An entry that is not
 * marked as versioned is its key's <em>null version</em>. A noncurrent version is stored under its key and its position. The other records
 * are notes: the one under the position 0 says which of them is the null version, and those before the versions are the {@link VersionIndex}.
 */
@NullMarked
public final class VersionRecords {
    private VersionRecords() {}

    /** Returns how a message names a version: by its id, and the null version by its position. */
    public static String show(Entry entry) {
        return entry.getVersionId().isEmpty() ? Long.toString(entry.getVersion()) : entry.getVersionId();
    }

    public static boolean isNull(Entry version) {
        return !version.getVersioned();
    }

    /** Returns the position of a version; 0 for the null version. */
    public static long positionOf(Entry entry) {
        return entry.getVersioned() ? entry.getVersion() : 0;
    }

    /** Makes an entry a version with an id of its own if versioning is enabled, and otherwise the null version. */
    public static Entry.Builder assignId(Entry.Builder entry, boolean enabled) {
        return entry.setVersioned(enabled).clearVersionId();
    }

    /** Returns a version with another id than its position, or as the null version; unchanged for an empty id. */
    public static Entry withId(Entry entry, String id) {
        if (id.isEmpty()) {
            return entry;
        }
        return id.equals(VersionIds.NULL)
                ? assignId(entry.toBuilder(), false).build()
                : entry.toBuilder().setVersioned(true).setVersionId(id).build();
    }

    /** Whether the current entry becomes a noncurrent version when it is replaced or deleted. */
    public static boolean keeps(VersioningState state, Entry current) {
        return state == VersioningState.VERSIONING_STATE_ENABLED
                || (state == VersioningState.VERSIONING_STATE_SUSPENDED && current.getVersioned());
    }

    /** Returns an entry as it is stored when it is written as the current one. It loses the id of the entry that it was made from. */
    public static Entry asCurrent(Entry entry, boolean enabled) {
        return entry.getVersioned() == enabled
                        && entry.getVersionId().isEmpty()
                        && entry.getCurrentSince() == 0
                        && entry.getReplacedAtMs() == 0
                ? entry
                : assignId(entry.toBuilder(), enabled)
                        .clearCurrentSince()
                        .clearReplacedAtMs()
                        .build();
    }

    /** Returns the current entry as it is stored when it is replaced. */
    public static Entry asNoncurrent(Entry current, long replacedAtMs) {
        return current.toBuilder()
                .clearCurrentSince()
                .clearLeaseId()
                .setReplacedAtMs(replacedAtMs)
                .build();
    }

    /** Starts the current entry that a noncurrent version becomes when all newer ones are deleted. */
    public static Entry.Builder promoted(CommandContext context, Entry noncurrent) {
        return noncurrent.toBuilder().setCurrentSince(context.version()).clearReplacedAtMs();
    }

    public static Entry deleteMarker(CommandContext context, boolean enabled) {
        return assignId(Entry.newBuilder(), enabled)
                .setKind(EntryKind.ENTRY_KIND_DELETE_MARKER)
                .setVersion(context.version())
                .setCreatedAtMs(context.timeMs())
                .setModifiedAtMs(context.timeMs())
                .build();
    }

    /** Returns the key in VERSIONS of the version at a position, or of the note on the null version for 0. */
    public static byte[] recordKey(long volume, byte[] key, long position) {
        return Keys.version(volume, key, position);
    }

    /** Whether the record under this key of VERSIONS holds a version, and not a note. */
    public static boolean isVersion(byte[] recordKey) {
        return Keys.versionOf(recordKey) > 0;
    }

    /** Returns the entry in a record of HEAD, VERSIONS or HISTORY. */
    public static Entry entryOf(Family family, byte[] value) {
        return family == Family.HISTORY ? HistoryRecord.parse(value).entry() : EntryRecords.parse(value);
    }

    /** Returns a record of HEAD, VERSIONS or HISTORY with another entry in it. */
    public static byte[] withEntry(Family family, byte[] value, Entry entry) {
        return family == Family.HISTORY
                ? new HistoryRecord(HistoryRecord.parse(value).replacedAt(), entry).toBytes()
                : entry.toByteArray();
    }

    /** Makes the notes agree with one salvaged record of VERSIONS. The writer deletes a record whose value is null. */
    public static void repairNote(
            KeyValueReader store, byte[] recordKey, byte[] value, BiConsumer<byte[], byte @Nullable []> writer) {
        long volume = Keys.volumeOf(recordKey);
        byte[] key = Keys.keyBytesOfEntry(Keys.entryOfVersion(recordKey));
        if (VersionIndex.isRecord(recordKey)) {
            VersionIndex.edit(
                    store,
                    recordKey,
                    positions -> positions.removeIf(
                            position -> store.get(Family.VERSIONS, recordKey(volume, key, position)) == null),
                    writer);
        } else if (!isVersion(recordKey)) {
            if (store.get(Family.VERSIONS, recordKey(volume, key, Longs.fromByteArray(value))) == null) {
                writer.accept(recordKey, null);
            }
        } else {
            Entry entry = EntryRecords.parse(value);
            if (!entry.getVersioned()) {
                writer.accept(Keys.nullVersion(volume, key), Longs.toByteArray(entry.getVersion()));
            } else if (!entry.getVersionId().isEmpty()) {
                VersionIndex.edit(
                        store,
                        VersionIndex.recordKey(volume, key, entry.getVersionId()),
                        positions -> positions.add(entry.getVersion()),
                        writer);
            }
        }
    }
}
