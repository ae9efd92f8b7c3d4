package io.moorage.node.store.versions;

import com.google.common.primitives.Longs;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.HistoryRecord;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.CommandContext;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.VersioningState;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The one definition of how S3 versions are stored: the id and times that an entry gets, and the records of the family VERSIONS.
 *
 * <p>The id of a version is the version of its entry. An entry that is not marked as versioned is its key's <em>null version</em>, whose id
 * is 0. A noncurrent version is stored under its key and its entry's version. The record under the version 0 is a note, which says which of
 * them is the null version.
 */
@NullMarked
public final class VersionRecords {
    private VersionRecords() {}

    /** Returns the id of a version; 0 for the null version. */
    public static long idOf(Entry entry) {
        return entry.getVersioned() ? entry.getVersion() : 0;
    }

    /** Makes an entry a version with an id of its own if versioning is enabled, and otherwise the null version. */
    public static Entry.Builder assignId(Entry.Builder entry, boolean enabled) {
        return entry.setVersioned(enabled);
    }

    /** Whether the current entry becomes a noncurrent version when it is replaced or deleted. */
    public static boolean keeps(VersioningState state, Entry current) {
        return state == VersioningState.VERSIONING_STATE_ENABLED
                || (state == VersioningState.VERSIONING_STATE_SUSPENDED && current.getVersioned());
    }

    /** Returns an entry as it is stored when it is written as the current one. */
    public static Entry asCurrent(Entry entry, boolean enabled) {
        return entry.getVersioned() == enabled && entry.getCurrentSince() == 0 && entry.getReplacedAtMs() == 0
                ? entry
                : assignId(entry.toBuilder(), enabled)
                        .clearCurrentSince()
                        .clearReplacedAtMs()
                        .build();
    }

    /** Returns the current entry as it is stored when the present command replaces it. */
    public static Entry asNoncurrent(CommandContext context, Entry current) {
        return current.toBuilder()
                .clearCurrentSince()
                .clearLeaseId()
                .setReplacedAtMs(context.timeMs())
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

    /** Returns the key in VERSIONS of the version with an id, or of the note for the id 0. */
    public static byte[] recordKey(long volume, byte[] key, long id) {
        return Keys.version(volume, key, id);
    }

    /** Whether the record under this key of VERSIONS holds a version, and not a note. */
    public static boolean isVersion(byte[] recordKey) {
        return Keys.versionOf(recordKey) != 0;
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

    /** Makes the note on the null version agree with one salvaged record of VERSIONS. The writer deletes a record whose value is null. */
    public static void repairNote(
            KeyValueReader store, byte[] recordKey, byte[] value, BiConsumer<byte[], byte @Nullable []> writer) {
        long volume = Keys.volumeOf(recordKey);
        byte[] key = Keys.keyBytesOfEntry(Keys.entryOfVersion(recordKey));
        if (!isVersion(recordKey)) {
            if (store.get(Family.VERSIONS, recordKey(volume, key, Longs.fromByteArray(value))) == null) {
                writer.accept(recordKey, null);
            }
        } else if (!EntryRecords.parse(value).getVersioned()) {
            writer.accept(Keys.nullVersion(volume, key), Longs.toByteArray(Keys.versionOf(recordKey)));
        }
    }
}
