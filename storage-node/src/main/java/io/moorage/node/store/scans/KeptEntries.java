package io.moorage.node.store.scans;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.extents.ExtentReferences;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.HistoryRecord;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.RetainedStates;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.versions.VersionRecords;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.KeptEntry;
import io.moorage.protocol.v1.PinKind;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Walks the records of a volume that can be read, but are not its current files: hidden entries, noncurrent versions, and entries of
 * retained earlier states. A position is the index of a family in that order, and a record's key without the volume. Not thread-safe.
 */
@NullMarked
public final class KeptEntries {
    private static final List<Family> FAMILIES = List.of(Family.HEAD, Family.VERSIONS, Family.HISTORY);
    private static final int MAX_RECORDS = 10_000;
    private static final int MAX_SNAPSHOT_NAMES = 5;

    private final KeyValueReader reader;
    private final long volume;
    private final RetainedStates retained;

    public KeptEntries(KeyValueReader reader, long volume, RetainedStates retained) {
        this.reader = reader;
        this.volume = volume;
        this.retained = retained;
    }

    /**
     * Visits up to 10,000 records.
     *
     * @param from empty, or the result of an earlier call
     * @param visitor gets entries with keys and located extents, and returns false to stop
     * @return where to continue; empty if all were visited
     * @throws Refusal INVALID_ARGUMENT
     */
    public ByteString visit(ByteString from, Predicate<KeptEntry> visitor) {
        int first = from.isEmpty() ? 0 : from.byteAt(0);
        if (first < 0 || first >= FAMILIES.size()) {
            throw Refusal.invalid("kept_after is not the next_kept of an earlier answer");
        }
        int left = MAX_RECORDS;
        for (int i = first; i < FAMILIES.size(); i++) {
            Family family = FAMILIES.get(i);
            byte[] start = Keys.entry(
                    volume, i == first && !from.isEmpty() ? from.substring(1).toByteArray() : new byte[0]);
            byte[] end = family == Family.HEAD ? Keys.visibleFrom(volume) : Keys.to(volume);
            try (Cursor cursor = reader.range(family, start, end)) {
                for (; cursor.valid(); cursor.next()) {
                    if (left-- == 0) {
                        return ByteString.copyFrom(new byte[] {(byte) i})
                                .concat(ByteString.copyFrom(Keys.keyBytesOfEntry(cursor.key())));
                    }
                    if (read(family, cursor.key(), cursor.value())
                            .filter(visitor.negate())
                            .isPresent()) {
                        left = 0;
                    }
                }
            }
        }
        return ByteString.EMPTY;
    }

    /** Returns nothing for notes, and for records that only wait for a sweep. */
    private Optional<KeptEntry> read(Family family, byte[] record, byte[] value) {
        if (family == Family.HEAD) {
            return Keys.isHidden(Keys.keyBytesOfEntry(record))
                    ? Optional.of(hidden(Keys.keyOfEntry(record), EntryRecords.parse(value)))
                    : Optional.empty();
        }
        byte[] head = Keys.entryOfVersion(record);
        long since = Keys.versionOf(record);
        boolean isHidden = VersionRecords.isVersion(record) && Keys.isHidden(Keys.keyBytesOfEntry(head));
        if (!VersionRecords.isVersion(record) || (isHidden && family == Family.VERSIONS)) {
            return Optional.empty();
        }
        if (family == Family.VERSIONS) {
            Entry version = VersionRecords.entryOf(family, value);
            return Optional.of(
                    kept(Keys.keyOfEntry(head), version, "the noncurrent version " + VersionRecords.show(version)));
        }
        HistoryRecord earlier = HistoryRecord.parse(value);
        if (!earlier.wasCurrent(since) || !retained.includesAny(since, earlier.replacedAt())) {
            return Optional.empty();
        }
        String states = describeStates(since, earlier.replacedAt());
        if (!isHidden) {
            return Optional.of(kept(Keys.keyOfEntry(head), earlier.entry(), states));
        }
        // No request reads this record, but its lost bytes keep the volume from being Ready until those states are
        // gone.
        KeptEntry former = hidden(Keys.keyOfEntry(head), earlier.entry());
        return Optional.of(former.toBuilder()
                .setWhere(states + ", from the time of " + former.getWhere())
                .build());
    }

    /** The key of a part is the directory of uploads, the object's key, U+0001, the id of the upload, and "/" with its own name. */
    private KeptEntry hidden(String key, Entry entry) {
        int separator = key.indexOf(KeyRules.HIDDEN, 1);
        int end = key.indexOf('/', Math.max(0, separator));
        if (key.startsWith(StoreLimits.UPLOADS) && separator > 0 && end > 0) {
            return kept(
                    key.substring(StoreLimits.UPLOADS.length(), separator),
                    entry,
                    "multipart upload " + key.substring(separator + 1, end));
        }
        return kept(
                key.substring(1),
                entry,
                key.startsWith(TreePaths.UNLINKED) ? "a deleted file that a mount has open" : "an unfinished transfer");
    }

    private String describeStates(long from, long to) {
        List<String> snapshots = retained.pins().stream()
                .filter(pin ->
                        pin.getKind() == PinKind.PIN_KIND_SNAPSHOT && VolumeState.isLive(pin, retained.leaseMs()))
                .filter(pin -> from <= pin.getVersion() && pin.getVersion() < to)
                .map(pin -> "'" + pin.getName() + "'")
                .toList();
        if (snapshots.isEmpty()) {
            return retained.horizon() != null && retained.horizon().getVersion() < to
                    ? "the history window"
                    : "a state that a backup, clone, second site or reader keeps";
        }
        int named = Math.min(snapshots.size(), MAX_SNAPSHOT_NAMES);
        return (snapshots.size() == 1 ? "snapshot " : "snapshots ")
                + String.join(", ", snapshots.subList(0, named))
                + (named < snapshots.size() ? " and " + (snapshots.size() - named) + " more" : "");
    }

    private KeptEntry kept(String key, Entry entry, String where) {
        return KeptEntry.newBuilder()
                .setEntry(ExtentReferences.locate(reader, volume, entry).toBuilder()
                        .setKey(key))
                .setWhere(where)
                .build();
    }
}
