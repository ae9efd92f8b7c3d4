package io.moorage.node.store.trees;

import com.dynatrace.hash4j.hashing.Hashing;
import io.moorage.node.kv.Family;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.trees.MountedFiles.Found;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.LinkFields;
import io.moorage.protocol.v1.PosixFields;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the names of one file equal (docs/development/design/mounts.md). Each name is a whole entry with references of its own. After each
 * command, the names of a file have the same id, fields, extents and <em>tag</em>. The hidden keys under which sessions keep the file are
 * among them, but are not counted.
 *
 * <p>A tag stands for one file in one state: each change of the bytes or fields gives a new one. So an entry that arrives with a tag can
 * {@linkplain #join join} the file that has this tag, or else be its first name. Links, renames, restores, clones and standbys all work
 * this way, in any order of keys. An entry without a tag is a file with one name, and costs nothing here.
 *
 * <p>Adding or removing a name changes the other names only in {@link #settle}, so commands may rely on entries that they have read before.
 */
@NullMarked
public final class HardLinks {

    /** A restore may add the former names of a file before it removes the present ones. */
    private static final int MAX_JOINED = 2 * StoreLimits.MAX_LINKS;

    /** Bounds the sum of {@link #listBytes} in a directory that is moved or copied. */
    public static final long MAX_LIST_BYTES = 32 << 20;

    /** Why an entry arrives with a tag. */
    enum Arrival {
        /** It was a name of the file under another key, or before the tree was built. */
        MOVED,
        /** A mount has checked the link. */
        LINKED,
        /** A restore or the other site reproduces it. More names may follow in later commands. */
        REPRODUCED
    }

    private record File(long volume, long id) {}

    /** What a command has done to the names of a file. */
    private static final class Unsettled {
        private long tag;
        private int addedNames;
        private boolean isTouched;
    }

    private final TreeContext context;
    private final CurrentEntries entries;
    private final NavigableMap<File, Unsettled> unsettled =
            new TreeMap<>(Comparator.comparingLong(File::volume).thenComparingLong(File::id));

    public HardLinks(TreeContext context, CurrentEntries entries) {
        this.context = context;
        this.entries = entries;
    }

    /** Returns 0 if there is no entry, or it has no tag. */
    public static long tagOf(@Nullable Entry entry) {
        return entry == null ? 0 : entry.getPosix().getLinks().getTag();
    }

    public static int otherNames(@Nullable Entry entry) {
        return entry == null ? 0 : entry.getPosix().getLinks().getOtherNames();
    }

    /** Returns the message for a directory beyond {@link #MAX_LIST_BYTES}. */
    public static String tooManyToMove(String directory) {
        return "the files in directory " + KeyRules.show(directory) + " have too many hard links, whose paths exceed "
                + (MAX_LIST_BYTES >> 20) + " MiB; move or copy its contents one by one";
    }

    /** Estimates the list of its file's names, which an entry rewrites when it gets a key of some length. */
    public long listBytes(VolumeState volume, Entry entry, int keyBytes) {
        if (tagOf(entry) == 0 || volume.tree == null) {
            return 0;
        }
        long present = keysWithTag(volume, entry).stream()
                .mapToLong(key -> Keys.utf8(key).length)
                .sum();
        return Math.max(present, (long) otherNames(entry) * keyBytes);
    }

    /** Returns the version that mounts see, which is the same for all names. */
    public static long fileVersion(Entry entry) {
        return tagOf(entry) == 0
                ? entry.getVersion()
                : entry.getPosix().getLinks().getFileVersion();
    }

    /** Returns an entry with another tag; 0 removes it. An entry without fields stays as it is. */
    static Entry withTag(Entry entry, long tag) {
        if (tag == tagOf(entry) || !entry.hasPosix()) {
            return entry;
        }
        PosixFields.Builder fields = entry.getPosix().toBuilder().clearLinks();
        if (tag != 0) {
            fields.getLinksBuilder().setTag(tag).setFileVersion(entry.getVersion());
        }
        return entry.toBuilder().setPosix(fields).build();
    }

    /** Returns a tag that no other command and no other volume makes. Within a command, it depends only on the seed. */
    long newTag(VolumeState volume, long seed) {
        long hash = Hashing.xxh3_64()
                .hashStream()
                .putLong(volume.ownerId)
                .putLong(context.timeMs())
                .putLong(context.version())
                .putLong(seed)
                .getAsLong();
        return hash == 0 ? 1 : hash;
    }

    /** Returns the keys of a file besides the one under which it was found. */
    public List<String> otherKeys(VolumeState volume, String key, @Nullable Entry entry) {
        return tagOf(entry) == 0
                ? List.of()
                : FileIndex.keysOf(context.transaction(), volume.id, FileIndex.idOf(entry)).stream()
                        .filter(other -> !other.equals(key))
                        .toList();
    }

    /** Returns the other names of a file. It has none unless the index confirms its id. */
    public List<Found> others(VolumeState volume, Found file) {
        return tagOf(file.entry()) != 0
                        && FileIndex.confirms(context.transaction(), volume.id, file.key(), file.entry())
                ? otherKeys(volume, file.key(), file.entry()).stream()
                        .map(key -> new Found(key, get(volume, key)))
                        .toList()
                : List.of();
    }

    /** Returns the keys of the file that an entry would {@link #join}. */
    List<String> keysWithTag(VolumeState volume, Entry entry) {
        return tagOf(entry) == 0
                ? List.of()
                : FileIndex.keysOf(
                        context.transaction(),
                        volume.id,
                        FileIndex.idOfTag(context.transaction(), volume.id, tagOf(entry)));
    }

    /**
     * Makes a key a name of the file that has the tag of its entry. The caller stores the result, and gives it references to its extents.
     *
     * @return the entry with the id, fields and extents of that file; null if there is no such file, or it cannot take the entry
     */
    @Nullable
    Entry join(VolumeState volume, String key, Entry entry, Arrival arrival) {
        long id = FileIndex.idOfTag(context.transaction(), volume.id, tagOf(entry));
        if (id == 0) {
            return null;
        }
        List<String> keys = FileIndex.keysOf(context.transaction(), volume.id, id);
        Entry.Builder joined = entry.toBuilder();
        if (keys.isEmpty()) {
            // This command has removed the last name.
            joined.getPosixBuilder().setFileId(id);
        } else {
            Entry member = get(volume, keys.get(0));
            if (member.getSize() != entry.getSize()
                    || !EntryEncryption.keyName(member.getAttributesList())
                            .equals(EntryEncryption.keyName(entry.getAttributesList()))
                    || (arrival == Arrival.REPRODUCED && !takesName(volume, keys))) {
                return null;
            }
            if (arrival == Arrival.REPRODUCED) {
                keys.forEach(name -> context.exclusions().noteName(volume, name, 0));
            }
            joined.setPosix(member.getPosix()).clearExtents().addAllExtents(member.getExtentsList());
        }
        Unsettled changes = unsettle(volume, id, tagOf(entry));
        changes.addedNames += FileIndex.add(context.transaction(), volume.id, id, key) ? 1 : 0;
        changes.isTouched |= arrival != Arrival.MOVED;
        return joined.build();
    }

    /** An exclusive mount relies on the names that it has seen. */
    private boolean takesName(VolumeState volume, List<String> keys) {
        return keys.size() < MAX_JOINED
                && keys.stream().allMatch(key -> context.exclusions().holderOfName(volume, key) == null);
    }

    /** Makes an entry that could not {@link #join} the first name of its file. Removes a tag that another file has. */
    void begin(VolumeState volume, PosixFields.Builder fields, long fileVersion) {
        long tag = fields.getLinks().getTag();
        if (FileIndex.idOfTag(context.transaction(), volume.id, tag) != 0) {
            fields.clearLinks();
            return;
        }
        fields.setLinks(LinkFields.newBuilder().setTag(tag).setFileVersion(fileVersion));
        FileIndex.putTag(context.transaction(), volume.id, tag, fields.getFileId());
        unsettle(volume, fields.getFileId(), tag);
    }

    /** Gives a file a tag, unless it has one. Returns its entry. */
    public Entry tag(VolumeState volume, Found file) {
        if (tagOf(file.entry()) != 0) {
            return file.entry();
        }
        Entry tagged = withTag(file.entry(), newTag(volume, file.id()));
        FileIndex.putTag(context.transaction(), volume.id, tagOf(tagged), file.id());
        return entries.rewrite(volume, file.storedKey(), file.entry(), tagged);
    }

    /** Gives the next state of a file that a mount changes a new tag; none if it has only one name. */
    public void retag(VolumeState volume, Found file, Entry.Builder next) {
        if (tagOf(file.entry()) == 0) {
            return;
        }
        FileIndex.removeTag(context.transaction(), volume.id, tagOf(file.entry()), file.id());
        if (otherKeys(volume, file.key(), file.entry()).isEmpty()) {
            next.getPosixBuilder().clearLinks();
            return;
        }
        LinkFields.Builder links = next.getPosixBuilder().getLinksBuilder().setTag(newTag(volume, file.id()));
        if (next.getVersion() == context.version()) {
            links.setFileVersion(context.version());
        }
        FileIndex.putTag(context.transaction(), volume.id, links.getTag(), file.id());
    }

    /** Gives the other names of a file the extents that one name has got for the same bytes. */
    public void shareLayout(VolumeState volume, Found file) {
        List<Extent> extents = file.entry().getExtentsList();
        for (Found other : others(volume, file)) {
            Entry old = other.entry();
            entries.rewrite(
                    volume,
                    other.storedKey(),
                    old,
                    old.toBuilder().clearExtents().addAllExtents(extents).build());
            entries.references().exchange(volume, old.getExtentsList(), extents);
        }
    }

    /** Notes that the index has lost a key. */
    void removed(VolumeState volume, String key, Entry old) {
        if (tagOf(old) != 0) {
            unsettle(volume, FileIndex.idOf(old), tagOf(old)).addedNames -= KeyRules.isHidden(key) ? 0 : 1;
        }
    }

    /** Makes {@link #settle} set the change time of all names of a file with a tag. */
    public void touch(VolumeState volume, Entry entry) {
        unsettle(volume, FileIndex.idOf(entry), tagOf(entry)).isTouched = true;
    }

    private Unsettled unsettle(VolumeState volume, long id, long tag) {
        Unsettled changes = unsettled.computeIfAbsent(new File(volume.id, id), file -> new Unsettled());
        changes.tag = tag;
        return changes;
    }

    /** Updates the count and the change time in all names of the files whose names have changed. Cannot fail. */
    public void settle() {
        while (!unsettled.isEmpty()) {
            Map.Entry<File, Unsettled> next = unsettled.pollFirstEntry();
            settle(context.volumes().byId(next.getKey().volume), next.getKey().id, next.getValue());
        }
    }

    private void settle(VolumeState volume, long id, Unsettled changes) {
        List<String> keys = FileIndex.keysOf(context.transaction(), volume.id, id);
        boolean losesTag =
                keys.isEmpty() || (keys.size() == 1 && !context.tree().mayAddNames(volume));
        if (losesTag) {
            FileIndex.removeTag(context.transaction(), volume.id, changes.tag, id);
        }
        boolean isTouched = changes.isTouched || changes.addedNames != 0;
        if (!isTouched && !losesTag) {
            return;
        }
        int names = (int) keys.stream().filter(key -> !KeyRules.isHidden(key)).count();
        for (String key : keys) {
            Entry old = get(volume, key);
            PosixFields.Builder fields = old.getPosix().toBuilder();
            if (losesTag) {
                fields.clearLinks();
            } else if (fields.hasLinks()) {
                fields.getLinksBuilder().setOtherNames(KeyRules.isHidden(key) ? names : names - 1);
            }
            if (isTouched && !context.tree().isBuildStep()) {
                fields.setChanged(FileFields.time(context.fileTimeMs()));
            }
            Entry next = old.toBuilder().setPosix(fields).build();
            if (next.equals(old)) {
                continue;
            }
            // The feed has the names that this command has written already.
            if (context.tree().isBuildStep() || old.getVersion() == context.version()) {
                entries.rewrite(volume, Keys.utf8(key), old, next);
            } else {
                entries.amend(volume, Keys.utf8(key), old, next);
            }
        }
    }

    /** Reads the volume's own record: a restore needs what it has written, and a clone has taken every key that is in its index. */
    private Entry get(VolumeState volume, String key) {
        byte[] value = context.transaction().get(Family.HEAD, Keys.entry(volume.id, Keys.utf8(key)));
        if (value == null) {
            throw Invariant.broken("a file of volume %d has a name without an entry", volume.id);
        }
        return EntryRecords.parse(value);
    }
}
