package io.moorage.node.store.repair;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.store.command.Versions;
import io.moorage.node.store.extents.LostContent;
import io.moorage.node.store.history.EntryOverlay;
import io.moorage.node.store.history.LargeRestore;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.versions.VersionRecords;
import io.moorage.protocol.v1.Change;
import io.moorage.protocol.v1.ChangeKind;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeUsage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The part of a {@link StateRepair} that decides about one volume's entries in the ranges of lost records.
 *
 * <p>The change feed is the witness. A doubtful entry is kept only if the feed shows that its key has not changed since. A key that may
 * exist without a readable record becomes a file with {@link LostContent}. The volume's counters then tell whether all names are known.
 */
@NullMarked
final class NameRepair {
    /** Holds the last change of each key. */
    private static final Family NOTES = Family.PINS;

    private static final Set<ChangeKind> DELETIONS = EnumSet.of(
            ChangeKind.CHANGE_KIND_DELETED, ChangeKind.CHANGE_KIND_EXPIRED, ChangeKind.CHANGE_KIND_RENAMED_FROM);

    private final KeyValueStore store;
    private final CertainRecords certain;
    private final Remains remains;
    private final KeyValueStore doubtful;
    private final Volume volume;
    private final long id;
    private final Versions.Position position;
    /** The feed has all changes after this version. */
    private final long horizon;
    /** No change of an entry up to this version is lost. */
    private long safeVersion;

    private boolean hasGuessed;

    NameRepair(
            KeyValueStore store, CertainRecords certain, Remains remains, Volume volume, Versions.Position position) {
        this.store = store;
        this.certain = certain;
        this.remains = remains;
        this.doubtful = remains.doubtful();
        this.volume = volume;
        this.id = volume.getId();
        this.position = position;
        this.horizon = remains.isHit(Family.CHANGES, id) || LargeRestore.isWriting(volume.getRestore())
                ? Long.MAX_VALUE
                : volume.getFeed().getHorizon();
    }

    /** Returns the families in which records are lost whose names are unknown. */
    List<Family> run() {
        List<Family> incomplete = new ArrayList<>();
        VolumeUsage usage = volume.getUsage();
        if (horizon != Long.MAX_VALUE && (remains.isHit(Family.HEAD, id) || remains.isHit(Family.VERSIONS, id))) {
            forEach(store, Family.CHANGES, this::noteChange);
        }
        if (remains.isHit(Family.HEAD, id)) {
            repairCurrent();
            if (volume.hasCopying()) {
                repairTakenKeys();
            }
            if (hasGuessed
                    || volume.hasCopying()
                    || count(Family.HEAD) != usage.getEntries() + usage.getHiddenEntries()) {
                incomplete.add(Family.HEAD);
            }
        }
        if (remains.isHit(Family.VERSIONS, id)) {
            repairVersions();
            if (count(Family.VERSIONS) != usage.getKeptVersions()) {
                incomplete.add(Family.VERSIONS);
            }
        }
        if (remains.isHit(Family.HISTORY, id) && count(Family.HISTORY) != usage.getHistoryEntries()) {
            // These records never change, and no retained state sees one that a sweep has deleted.
            forEachDoubtful(Family.HISTORY, (key, value) -> certain.guess(Family.HISTORY, key, value));
            incomplete.add(Family.HISTORY);
        }
        if (remains.isHit(Family.PINS, id)) {
            incomplete.add(Family.PINS);
        }
        Stream.of(Family.HEAD, Family.VERSIONS, Family.HISTORY)
                .filter(family -> !incomplete.contains(family))
                .forEach(family -> certain.markComplete(family, id));
        return incomplete;
    }

    private void noteChange(byte[] record, byte[] value) {
        Change change = parseChange(value).toBuilder()
                .setVersion(Keys.versionOfChange(record))
                .build();
        byte[] key = change.getKeyBytes().toByteArray();
        if (change.getKind() != ChangeKind.CHANGE_KIND_VERSION_REMOVED) {
            doubtful.put(NOTES, Keys.entry(id, key), change.toByteArray());
        }
        if (change.hasRemovedVersion()) {
            doubtful.delete(Family.VERSIONS, VersionRecords.recordKey(id, key, change.getRemovedVersion()));
        }
    }

    private void repairCurrent() {
        if (remains.areLostNewer(Family.HEAD)) {
            forEachDoubtful(
                    Family.HEAD,
                    (key, value) ->
                            safeVersion = Math.max(safeVersion, EntryRecords.currentSince(EntryRecords.parse(value))));
        }
        forEachDoubtful(Family.HEAD, (key, value) -> {
            if (Arrays.compareUnsigned(key, Keys.visibleFrom(id)) < 0) {
                // The feed does not follow hidden entries. A clone's note that it has taken a key is never revoked.
                if (volume.hasCopying() && !StateRepair.isEntry(Family.HEAD, key)) {
                    certain.guess(Family.HEAD, key, value);
                }
                return;
            }
            long known = Math.max(safeVersion, EntryRecords.currentSince(EntryRecords.parse(value)));
            byte[] noted = doubtful.get(NOTES, key);
            if (noted != null) {
                Change last = parseChange(noted);
                if (last.getVersion() <= known && !DELETIONS.contains(last.getKind())) {
                    certain.guess(Family.HEAD, key, value);
                }
            } else if (horizon <= known) {
                certain.guess(Family.HEAD, key, value);
            } else {
                hasGuessed = true;
                putLost(key, unknownChange(EntryRecords.parse(value)));
            }
        });
        forEach(doubtful, NOTES, (key, value) -> {
            Change last = parseChange(value);
            if (!DELETIONS.contains(last.getKind()) && isUnknown(Family.HEAD, key)) {
                putLost(key, last);
            }
        });
    }

    /**
     * An unfinished clone notes each key that it has changed, and inherits the others. Without such a note, the source's entry would replace a
     * newer one, or bring a deleted file back.
     */
    private void repairTakenKeys() {
        EntryOverlay overlay = EntryOverlay.ofClone(store, id, volume.getCopying(), Long.MAX_VALUE);
        try (Cursor keys = overlay.range(Family.HEAD, Keys.visibleFrom(id), Keys.to(id))) {
            for (; keys.valid(); keys.next()) {
                byte[] record = keys.key();
                byte[] key = Keys.keyBytesOfEntry(record);
                Entry inherited = overlay.inherited(key);
                if (inherited == null || !isUnknown(Family.HEAD, Keys.taken(id, key))) {
                    continue;
                }
                boolean isChanged = store.get(Family.HEAD, record) != null || doubtful.get(NOTES, record) != null;
                // A volume's id is the version at which its feed has begun.
                if (!isChanged && horizon <= id) {
                    continue;
                }
                certain.guess(Family.HEAD, Keys.taken(id, key), new byte[0]);
                if (!isChanged) {
                    putLost(record, unknownChange(inherited));
                }
            }
        }
    }

    private Change unknownChange(Entry former) {
        return Change.newBuilder()
                .setVersion(position.version())
                .setTimeMs(position.timeMs())
                .setEntryKind(former.getKind())
                .build();
    }

    private void putLost(byte[] key, Change change) {
        Entry.Builder entry = Entry.newBuilder()
                .setKind(change.getEntryKind())
                .setVersion(change.getVersion())
                .setCreatedAtMs(change.getTimeMs())
                .setModifiedAtMs(change.getTimeMs())
                .setLeaseId(change.getLeaseId());
        VersionRecords.assignId(entry, volume.getSpec().getVersioning() == VersioningState.VERSIONING_STATE_ENABLED);
        if (!change.getVersionId().isEmpty()) {
            VersionRecords.assignId(entry, true).setVersionId(change.getVersionId());
        }
        certain.guess(
                Family.HEAD,
                key,
                (entry.getKind() == EntryKind.ENTRY_KIND_DIRECTORY
                                ? entry.build()
                                : LostContent.in(entry, LostContent.extent(position, 0)))
                        .toByteArray());
    }

    private void repairVersions() {
        forEachDoubtful(Family.VERSIONS, (key, value) -> {
            long version = Keys.versionOf(key);
            byte[] current = store.get(Family.HEAD, Keys.entryOfVersion(key));
            if (version > horizon
                    && VersionRecords.positionOf(VersionRecords.entryOf(Family.VERSIONS, value)) != 0
                    && (current == null || EntryRecords.parse(current).getVersion() > version)) {
                certain.guess(Family.VERSIONS, key, value);
            }
        });
        forEach(
                store,
                Family.VERSIONS,
                (record, value) -> VersionRecords.repairNote(
                        store, record, value, (key, note) -> certain.guess(Family.VERSIONS, key, note)));
    }

    /** An outdated page of an encrypted store may have keys for which another page answers now. */
    private void forEachDoubtful(Family family, BiConsumer<byte[], byte[]> visitor) {
        forEach(doubtful, family, (key, value) -> {
            if (isUnknown(family, key)) {
                visitor.accept(key, value);
            }
        });
    }

    private boolean isUnknown(Family family, byte[] key) {
        return remains.isHit(family, key, KeyRanges.successor(key)) && store.get(family, key) == null;
    }

    private long count(Family family) {
        long[] count = {0};
        forEach(store, family, (key, value) -> count[0] += StateRepair.isEntry(family, key) ? 1 : 0);
        return count[0];
    }

    private void forEach(KeyValueStore records, Family family, BiConsumer<byte[], byte[]> visitor) {
        records.forEach(family, Keys.from(id), Keys.to(id), visitor);
    }

    private static Change parseChange(byte[] value) {
        return Invariant.parse("a change", Change.parser(), value);
    }
}
