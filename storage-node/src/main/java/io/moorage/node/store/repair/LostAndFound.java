package io.moorage.node.store.repair;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.SetMultimap;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.store.command.Versions;
import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.extents.BorrowedExtents;
import io.moorage.node.store.extents.ExtentReferences;
import io.moorage.node.store.extents.HeldExtents;
import io.moorage.node.store.extents.LostContent;
import io.moorage.node.store.record.ExtentRecord;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.trees.FileFields;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentForm;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.Tombstone;
import io.moorage.protocol.v1.Volume;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Records the losses of a salvage that belong to no known file. Each becomes a <em>note</em>: a file with {@link LostContent} at the top of
 * its volume, whose name describes the loss. So every list of unreadable files shows it, until the owner deletes it. In a mountable volume,
 * notes that name files are in a directory that only root can read, because the names may come from private directories.
 *
 * <p>Notes also refer to the extents of lost records, with a length of 0. That keeps these from being freed, and reveals none of their
 * bytes. Not thread-safe.
 */
@NullMarked
public final class LostAndFound {
    private static final int MAX_RANGES = 10;
    private static final int MAX_CHANGES = 1000;
    private static final int MAX_EXTENTS = 4000;
    /** Two such names fit into a file name of 255 bytes. */
    private static final int MAX_SHOWN_CHARS = 80;

    /** The first and the last name that may be affected are percent-coded; empty for an open end. */
    private record Note(String text, String from, String to) {}

    private final ListMultimap<Long, Note> notes = ArrayListMultimap.create();
    private final SetMultimap<Long, Note> changes = LinkedHashMultimap.create();
    private final Set<Long> lackingRecords = new HashSet<>();
    private final List<String> unnamed = new ArrayList<>();
    private long firstLostIndex = -1;

    /** Describes the first losses whose files are unknown; empty if there are none. */
    public String describeUnnamed() {
        return unnamed.stream().limit(MAX_RANGES).collect(Collectors.joining(", "))
                + (unnamed.size() > MAX_RANGES ? ", and more" : "");
    }

    /** Records that the log is not replayed from this entry on. That may concern any file. */
    void addLostLogEntry(long index) {
        firstLostIndex = index;
        unnamed.add(0, lostChanges());
    }

    public boolean hasLostLogEntries() {
        return firstLostIndex >= 0;
    }

    private String lostChanges() {
        return "all changes from log entry " + firstLostIndex + " on";
    }

    /** Records what a command that is not replayed may have changed. The empty name stands for any file. */
    void addLostChange(long volume, String what, String name) {
        String coded = PercentCoding.encode(name);
        changes.put(
                volume,
                changes.get(volume).size() < MAX_CHANGES
                        ? new Note(what + " " + shown(coded, "any file"), coded, coded)
                        : new Note("changes of more files", "", ""));
    }

    void addLostVolume(String name) {
        unnamed.add("the new volume '" + PercentCoding.encode(name) + "'");
    }

    /** Adds the lost changes to {@link #describeUnnamed}, except for the names in encrypted volumes. */
    public void describeChanges(List<Volume> volumes) {
        for (Volume volume : volumes) {
            changes.get(volume.getId()).stream()
                    .map(note -> isSecret(volume) ? "changes" : "the " + note.text)
                    .distinct()
                    .limit(MAX_RANGES)
                    .forEach(text ->
                            unnamed.add(text + " in volume '" + volume.getSpec().getName() + "'"));
        }
    }

    /** Descriptions go to logs, which must not have the names of an encrypted volume. */
    private static boolean isSecret(Volume volume) {
        return volume.getSpec().getForm().getKeyGeneration() > 0;
    }

    void addLostExtentRecords(long volume) {
        lackingRecords.add(volume);
    }

    void addLostNames(Volume volume, List<Keys.Range> gaps) {
        if (volume.hasTombstone()) {
            return;
        }
        String what = switch (gaps.get(0).family()) {
            case HEAD -> "names";
            case VERSIONS -> "versions of names";
            case PINS -> "snapshots";
            default -> "earlier states of names";
        };
        int ranges = Math.min(MAX_RANGES, gaps.size());
        for (int i = 0; i < ranges; i++) {
            String from = nameOf(gaps.get(i).from());
            String to = nameOf(gaps.get(i + 1 == ranges ? gaps.size() - 1 : i).to());
            Note note = new Note(what + " from " + shown(from, "the first") + " to " + shown(to, "the last"), from, to);
            notes.put(volume.getId(), note);
            unnamed.add("some " + (isSecret(volume) ? what : note.text) + " in volume '"
                    + volume.getSpec().getName() + "'");
        }
    }

    private static String nameOf(byte[] bound) {
        String key = bound.length <= Long.BYTES ? "" : Keys.keyOfEntry(bound);
        int end = key.indexOf('\0');
        return PercentCoding.encode(end < 0 ? key : key.substring(0, end));
    }

    private static String shown(String name, String openEnd) {
        return name.isEmpty()
                ? openEnd
                : name.length() > MAX_SHOWN_CHARS ? name.substring(0, MAX_SHOWN_CHARS) + "..." : name;
    }

    /** Writes the notes, and returns whether there are any. The store must have applied the whole log, which may refer to more extents. */
    public boolean write(KeyValueStore store, Remains.Extents extents) {
        boolean hasNotes = false;
        for (Volume volume : StateRepair.volumes(store)) {
            hasNotes |= new Writer(store, new VolumeState(volume)).run(extents);
        }
        if (hasLostLogEntries()) {
            long timeMs = Versions.Position.parse(store.get(Family.META, Keys.APPLIED))
                    .timeMs();
            HeldExtents.owners(store).forEach(owner -> ReferenceRepair.holdAgain(store, extents, owner, timeMs));
        }
        return hasNotes;
    }

    /** Writes the notes of one volume. */
    private final class Writer {
        private final KeyValueStore store;
        private final VolumeState volume;
        private final Versions.Position position;
        private final List<Extent> held = new ArrayList<>();
        private int written;

        Writer(KeyValueStore store, VolumeState volume) {
            this.store = store;
            this.volume = volume;
            this.position = Versions.Position.parse(store.get(Family.META, Keys.APPLIED));
        }

        boolean run(Remains.Extents extents) {
            notes.get(volume.id).forEach(note -> put(note.text, note));
            if (volume.cloning != null) {
                notes.get(volume.cloning.getSourceId()).forEach(note -> put(note.text, note));
            }
            if (firstLostIndex >= 0) {
                put(lostChanges(), new Note("", "", ""));
                changes.get(volume.id).forEach(note -> put(note.text, note));
            }
            if (firstLostIndex >= 0 || lackingRecords.contains(volume.id)) {
                extents.forEach(volume.id, this::adopt);
            }
            for (long prefix : new long[] {volume.id, Keys.borrower(volume.id)}) {
                store.forEach(Family.REFS, Keys.from(prefix), Keys.to(prefix), this::holdIfUnused);
            }
            if (!held.isEmpty() || (written == 0 && lackingRecords.contains(volume.id))) {
                putHeld();
            }
            if (written > 0 && volume.tree != null) {
                volume.tree.setBuilding(true).clearBuiltThrough().clearMisfits();
            }
            store.put(Family.META, Keys.volume(volume.id), volume.toProto().toByteArray());
            return written > 0;
        }

        private void adopt(ExtentRef extent) {
            byte[] key = Keys.extent(volume.id, extent.idHigh(), extent.idLow());
            if (store.get(Family.REFS, key) == null) {
                // With the present revision, so that the mover does not rewrite bytes whose form is unknown.
                ExtentRecord record = ExtentRecord.local(0, extent.storedLength(), extent.crc32c())
                        .withForm(ExtentForm.newBuilder()
                                .setRevision(volume.formRevision)
                                .build());
                store.put(Family.REFS, key, record.toBytes());
                ExtentReferences.count(volume, record, 1);
            }
        }

        private void holdIfUnused(byte[] key, byte[] value) {
            if (ReferenceRepair.countOf(value) == 0) {
                Extent id = ReferenceRepair.idOf(key);
                ExtentRecord record = Keys.isBorrower(Keys.volumeOf(key))
                        ? BorrowedExtents.Loan.parse(value).record(store, id)
                        : ExtentRecord.parse(value);
                store.put(Family.REFS, key, ReferenceRepair.withCount(value, 1));
                held.add(id.toBuilder()
                        .setStoredLength(record.plainLength())
                        .setCrc32C(record.plainCrc32c())
                        .build());
                if (held.size() == MAX_EXTENTS) {
                    putHeld();
                }
            }
        }

        private void putHeld() {
            put("bytes of lost files", null);
            held.clear();
        }

        /** Creates the directory as an implied one, which disappears with its last note. Returns its key. */
        private String privateDirectory() {
            String name = LostContent.NOTE_PREFIX + position.index() + "/";
            byte[] key = Keys.entry(volume.id, Keys.utf8(name));
            if (store.get(Family.HEAD, key) == null) {
                Entry.Builder directory = Entry.newBuilder()
                        .setKind(EntryKind.ENTRY_KIND_DIRECTORY)
                        .setImplied(true)
                        .setVersion(position.version())
                        .setCreatedAtMs(position.timeMs())
                        .setPosix(PosixFields.newBuilder().setMode(FileModes.DIRECTORY | 0700));
                FileFields.touch(directory, position.timeMs());
                store.put(
                        Family.HEAD,
                        key,
                        directory.setModifiedAtMs(position.timeMs()).build().toByteArray());
                CurrentEntries.count(volume, Keys.utf8(name), 1, 0);
            }
            return name;
        }

        private void put(String text, @Nullable Note range) {
            Extent marker = LostContent.extent(position, ++written);
            Entry.Builder entry = LostContent.in(Entry.newBuilder(), marker).toBuilder()
                    .setVersion(position.version())
                    .setCreatedAtMs(position.timeMs())
                    .setModifiedAtMs(position.timeMs())
                    .addAllExtents(held);
            if (range != null) {
                entry.addMetadataBuilder().setName("lost-from").setValue(range.from);
                entry.addMetadataBuilder().setName("lost-to").setValue(range.to);
            }
            if (store.get(Family.DATA, ReferenceRepair.key(volume.id, marker)) != null) {
                // An earlier salvage at this position has taken the number.
                put(text, range);
                return;
            }
            boolean isPrivate = volume.tree != null && range != null && !(range.from + range.to).isEmpty();
            byte[] key = Keys.utf8((isPrivate ? privateDirectory() : "") + LostContent.NOTE_PREFIX + position.index()
                    + "." + written + ": " + text);
            store.put(Family.DATA, ReferenceRepair.key(volume.id, marker), LostContent.MARKER);
            store.put(Family.HEAD, Keys.entry(volume.id, key), entry.build().toByteArray());
            volume.storedBytes += marker.getStoredLength();
            CurrentEntries.count(volume, key, 1, entry.getSize());
            if (volume.tombstone != null) {
                // Its sweep begins again, and deletes the note.
                volume.tombstone = Tombstone.getDefaultInstance();
            }
        }
    }
}
