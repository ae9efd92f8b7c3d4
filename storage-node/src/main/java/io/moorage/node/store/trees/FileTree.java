package io.moorage.node.store.trees;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.MountValidator;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.command.Versions;
import io.moorage.node.store.entries.ChangeFeedWriter.Cause;
import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.entries.EntryContext;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.trees.HardLinks.Arrival;
import io.moorage.protocol.format.CommandTraits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.Change;
import io.moorage.protocol.v1.ChangeKind;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.PosixFields;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the keys of a mountable volume a tree, whichever command changes them (docs/development/design/mounts.md). {@link CurrentEntries}
 * calls it for every change; for other volumes it does nothing. After each command of a built tree:
 *
 * <ol>
 *   <li>Every entry whose key is a {@linkplain TreePaths path} has {@link FileFields} and an id in the {@link FileIndex}.
 *   <li>The directory of every key has an entry. Missing ones are created. One that is deleted while it has keys stays as
 *       <em>implied</em>, and goes with the last of them. So deletions, restores and replication may work in any order.
 * </ol>
 *
 * <p>Clients cannot add a <em>misfit</em>: a key that is no path, or a file with the name of a directory. Those that a volume had before,
 * or that a restore or the other site brings, are stored like any key. Mounts do not show them, and nothing else treats them specially.
 * Hence nothing here can fail after {@link #checkPlace}.
 *
 * <p>Directories whose names have changed are collected, and {@link #settle} updates each once, at the end of the command.
 */
@NullMarked
public final class FileTree implements EntryContext.Tree {

    /** Who changes the entries. */
    private enum Writer {
        /** A client that names keys. */
        CLIENT,
        /** A mount, which makes implied directories ordinary ones. */
        MOUNT,
        /** {@link TreeBuild}, which leaves the times of directories alone. */
        BUILD,
        /** Reproduces the state of another volume: it may add misfits, and brings the times of directories along. */
        COPY,
        /** Like COPY, with keys that may remove a directory and then add to it. */
        RESTORE
    }

    private record Directory(long volume, String key) {}

    /** What a command has done to a directory. */
    private static final class Unsettled {

        /** A key in it that was added or removed; the directory's own key if there is none. */
        private String child;

        /** Null unless the directory itself was deleted. */
        private @Nullable Cause removal;

        /** 0 until it is known. */
        private long id;

        Unsettled(String child) {
            this.child = child;
        }
    }

    private final TreeContext context;
    private final CurrentEntries entries;

    /** A directory sorts before its subdirectories. */
    private final NavigableMap<Directory, Unsettled> unsettled =
            new TreeMap<>(Comparator.comparingLong(Directory::volume).thenComparing(Directory::key));

    private Writer writer = Writer.CLIENT;
    private boolean isSettling;

    /** The tag that the command gives its file; 0 = none. */
    private long broughtTag;

    private boolean copiesDirectory;

    public FileTree(TreeContext context, CurrentEntries entries) {
        this.context = context;
        this.entries = entries;
    }

    public void beginCommand(Command command) {
        boolean reproduces = command.getFence() != 0
                || command.getPut().getPrecondition().getReproduces()
                || command.getDelete().getPrecondition().getReproduces()
                || command.getMakeDirectory().getPrecondition().getReproduces()
                || (context.format() >= StoreFormat.REPRODUCING_COMPOSE
                        && command.getCompose().getPrecondition().getReproduces());
        writer = switch (command.getOperationCase()) {
            case MOUNT -> Writer.MOUNT;
            case RESTORE_STATE, CONTINUE_RESTORE -> Writer.RESTORE;
            case BUILD_TREE -> Writer.BUILD;
            default -> reproduces ? Writer.COPY : Writer.CLIENT;
        };
        copiesDirectory = MountValidator.copyOf(command).getFrom().endsWith("/");
        broughtTag = CommandTraits.of(command).linkTag();
        if (broughtTag != 0 && context.format() >= StoreFormat.LINKS) {
            writer = Writer.COPY;
        }
    }

    /** Whether later commands may bring more names of a file that has only one now. */
    boolean mayAddNames(VolumeState volume) {
        return reproduces() || isBuildStep() || volume.tree.getBuilding();
    }

    boolean isBuildStep() {
        return writer == Writer.BUILD;
    }

    private boolean reproduces() {
        return writer == Writer.COPY || writer == Writer.RESTORE;
    }

    /**
     * Checks that a client may write a key.
     *
     * @param old its current entry; an existing misfit may be overwritten
     * @throws Refusal INVALID_ARGUMENT if the key would be a misfit, or would make another one a misfit
     */
    public void checkPlace(VolumeState volume, String key, @Nullable Entry old) {
        if (volume.tree == null || old != null || reproduces() || KeyRules.isHidden(key)) {
            return;
        }
        if (!TreePaths.isPath(key)) {
            throw misfit(
                    volume,
                    key,
                    "each part between its slashes must have 1 to 255 bytes, and be neither '.' nor '..'; choose another key");
        }
        if (!TreePaths.isDirectory(key) && isDirectory(volume, key + "/")) {
            throw misfit(
                    volume, key, "that is the name of a directory; delete the directory first, or choose another key");
        }
        String missing = TreePaths.isDirectory(key) ? key : TreePaths.parent(key);
        for (; !isDirectory(volume, missing); missing = TreePaths.parent(missing)) {
            if (get(volume, TreePaths.withoutSlash(missing)) != null) {
                throw belowFile(volume, key, TreePaths.withoutSlash(missing));
            }
        }
    }

    /** Like {@link #checkPlace}, for the files that one transaction adds. */
    public void checkPlaces(VolumeState volume, List<String> added) {
        for (String key : volume.tree == null ? List.<String>of() : added) {
            checkPlace(volume, key, null);
            for (String other : added) {
                if (key.startsWith(other + "/")) {
                    throw belowFile(volume, key, other);
                }
            }
        }
    }

    private static Refusal belowFile(VolumeState volume, String key, String file) {
        return misfit(
                volume,
                key,
                KeyRules.show(file) + " is a file, not a directory; delete the file first, or choose another key");
    }

    private static Refusal misfit(VolumeState volume, String key, String why) {
        return Refusal.invalid("key " + KeyRules.show(key) + " does not fit into the tree of mountable volume '"
                + volume.spec.getName() + "': " + why);
    }

    /** Whether a directory exists, if only by its keys. */
    boolean isDirectory(VolumeState volume, String key) {
        return key.isEmpty() || get(volume, key) != null || (volume.tree.getBuilding() && hasKeys(volume, key, key));
    }

    /** Returns an entry as it is to be stored: with its fields and its id. Creates the directories above it. */
    @Override
    public Entry adopt(VolumeState volume, byte[] keyBytes, @Nullable Entry old, Entry now, Cause cause) {
        boolean hasLinks = context.format() >= StoreFormat.LINKS;
        long tag = hasLinks ? tagFor(volume, keyBytes, now, cause) : 0;
        Entry tagged = hasLinks ? HardLinks.withTag(now, tag) : now;
        return volume.tree == null || Keys.isHidden(keyBytes)
                ? tagged
                : place(volume, Keys.text(keyBytes), old, tagged, cause, tag);
    }

    /** Returns the tag that an entry may have. Any other write by key makes the key a file of its own. */
    private long tagFor(VolumeState volume, byte[] key, Entry now, Cause cause) {
        long own = HardLinks.tagOf(now);
        if (writer == Writer.MOUNT) {
            return own;
        } else if (Keys.isHidden(key) || now.getKind() != EntryKind.ENTRY_KIND_FILE) {
            return 0;
        } else if (writer == Writer.RESTORE || cause.kind() == ChangeKind.CHANGE_KIND_RENAMED_TO) {
            return own;
        } else if (copiesDirectory) {
            // As `cp -a` does: the copies are linked with each other, and not with their originals.
            return own == 0 ? 0 : context.links().newTag(volume, own);
        }
        return broughtTag;
    }

    private Entry place(VolumeState volume, String key, @Nullable Entry old, Entry now, Cause cause, long tag) {
        boolean isKnown = FileIndex.idOf(old) != 0
                && (!volume.tree.getBuilding() || FileIndex.confirms(context.transaction(), volume.id, key, old));
        PosixFields former = isKnown && old != null ? old.getPosix() : PosixFields.getDefaultInstance();
        int formerType = FileModes.type(former);
        boolean isPut = !now.hasPosix() && (formerType == FileModes.REGULAR || formerType == FileModes.DIRECTORY);
        PosixFields.Builder fields = isPut ? FileFields.kept(former, now) : now.getPosix().toBuilder();
        if (!isKnown || (!isPut && !now.hasPosix())) {
            PosixFields parent = directory(volume, TreePaths.parent(key)).getPosix();
            fields = now.hasPosix() ? fields : FileFields.inherited(parent, now);
        }
        if (!TreePaths.isPath(key)) {
            return withoutId(now);
        }
        FileFields.complete(fields, now);
        boolean isRenamed = cause.kind() == ChangeKind.CHANGE_KIND_RENAMED_TO && now.hasPosix();
        boolean isWritten = writer == Writer.MOUNT && old != null && !isRenamed;
        boolean arrives = tag != 0 && !isWritten;
        if (arrives) {
            fields.getLinksBuilder().setTag(tag);
            Arrival arrival = isRenamed ? Arrival.MOVED : writer == Writer.MOUNT ? Arrival.LINKED : Arrival.REPRODUCED;
            Entry joined = context.links()
                    .join(volume, key, now.toBuilder().setPosix(fields).build(), arrival);
            if (joined != null) {
                entries.references().exchange(volume, now.getExtentsList(), joined.getExtentsList());
                return joined;
            }
        }
        // A mount brings the id of a file that it has created in its log, or that has had no name.
        boolean bringsId = (context.deferredTimeMs() != 0 || (writer == Writer.MOUNT && fields.getFileId() != 0))
                && old == null
                && cause.equals(Cause.PUT);
        if (bringsId || isRenamed) {
            fields.setFileId(FileIndex.claim(context.transaction(), volume, key, fields.getFileId()));
        } else {
            boolean isReserved = writer == Writer.RESTORE
                    && FileIndex.idOf(now) != former.getFileId()
                    && FileIndex.confirms(context.transaction(), volume.id, key, now);
            // The kernel cannot change the type of an inode.
            boolean staysTheFile = FileModes.type(fields) == formerType
                    && !replacesBytes(old, now, cause)
                    && (isWritten || context.links().otherKeys(volume, key, old).isEmpty());
            if (staysTheFile && !isWritten && former.hasLinks()) {
                FileIndex.removeTag(context.transaction(), volume.id, HardLinks.tagOf(old), former.getFileId());
            }
            if (!isReserved) {
                fields.setFileId(
                        staysTheFile ? former.getFileId() : FileIndex.claim(context.transaction(), volume, key, 0));
            }
            fields.setChanged(FileFields.time(context.fileTimeMs()));
        }
        if (arrives) {
            context.links().begin(volume, fields, now.getVersion());
        }
        return now.toBuilder()
                .setPosix(fields)
                .setImplied(now.getImplied() && cause.equals(Cause.PUT))
                .build();
    }

    /**
     * Whether a change replaces the bytes as a whole. That makes another file, as a rename onto the name does: kernels cache pages and
     * targets of links by the id, so a reader would get parts of both versions.
     */
    private boolean replacesBytes(@Nullable Entry old, Entry now, Cause cause) {
        return context.format() >= StoreFormat.REPLACEMENT
                && old != null
                && writer != Writer.MOUNT
                && !cause.equals(Cause.APPENDED)
                && !hasSameBytes(old, now);
    }

    /** Stored bytes never change, so equal extents prove it. */
    public static boolean hasSameBytes(Entry one, Entry other) {
        return one.getExtentsList().equals(other.getExtentsList());
    }

    private static Entry withoutId(Entry entry) {
        return FileIndex.idOf(entry) == 0 && HardLinks.tagOf(entry) == 0
                ? entry
                : entry.toBuilder()
                        .setPosix(entry.getPosix().toBuilder().clearFileId().clearLinks())
                        .build();
    }

    /** Makes an entry from before the tree a part of it, without a new version or a change record. Returns it as it is stored then. */
    Entry attach(VolumeState volume, String key, Entry entry) {
        if (FileIndex.confirms(context.transaction(), volume.id, key, entry)) {
            return entry;
        }
        PosixFields parent = directory(volume, TreePaths.parent(key)).getPosix();
        Entry attached = withoutId(entry);
        if (TreePaths.isPath(key)) {
            PosixFields.Builder fields = entry.hasPosix()
                    ? entry.getPosix().toBuilder()
                    : FileFields.inherited(parent, entry).setChanged(FileFields.time(entry.getModifiedAtMs()));
            FileFields.complete(fields, entry);
            boolean hasTag = HardLinks.tagOf(entry) != 0 && context.format() >= StoreFormat.LINKS;
            Entry joined = hasTag ? context.links().join(volume, key, entry, Arrival.MOVED) : null;
            if (joined != null) {
                Entry stored = entries.rewrite(volume, Keys.utf8(key), entry, joined);
                entries.references().exchange(volume, entry.getExtentsList(), joined.getExtentsList());
                return stored;
            }
            fields.setFileId(FileIndex.claim(context.transaction(), volume, key, FileIndex.idOf(entry)));
            if (hasTag) {
                context.links().begin(volume, fields, Math.min(HardLinks.fileVersion(entry), entry.getVersion()));
            }
            // A clone that was not mountable may have deleted all keys of an implied directory, and nothing would
            // remove that.
            attached = entry.toBuilder()
                    .setPosix(fields)
                    .setImplied(entry.getImplied() && hasKeys(volume, key, key))
                    .build();
        }
        return attached.equals(entry) ? entry : entries.rewrite(volume, Keys.utf8(key), entry, attached);
    }

    /** Returns the entry of a directory with its fields. Creates it, and those above it, if it is missing. */
    private Entry directory(VolumeState volume, String key) {
        Entry entry = get(volume, MountedFiles.storedKey(key));
        if (entry == null) {
            return create(volume, key, reproduces());
        }
        return volume.tree.getBuilding() && !key.isEmpty() ? attach(volume, key, entry) : entry;
    }

    private Entry create(VolumeState volume, String key, boolean isImplied) {
        Entry.Builder entry =
                context.newEntry(EntryKind.ENTRY_KIND_DIRECTORY, null, 0, "").setImplied(isImplied);
        if (key.isEmpty()) {
            FileFields.touch(entry.setPosix(FileFields.ROOT).clearImplied(), context.timeMs());
        }
        return entries.replace(volume, Keys.utf8(MountedFiles.storedKey(key)), null, entry.build(), Cause.PUT);
    }

    /** Creates the entry of the root directory, unless it exists. Returns it. */
    Entry root(VolumeState volume) {
        return directory(volume, "");
    }

    /** Takes over the deletion of a directory that cannot go yet. Returns false if the caller has to delete the entry. */
    @Override
    public boolean defersRemoval(VolumeState volume, byte[] keyBytes, @Nullable Entry old, Cause cause) {
        if (volume.tree == null
                || old == null
                || old.getKind() != EntryKind.ENTRY_KIND_DIRECTORY
                || isSettling
                || cause.kind() == ChangeKind.CHANGE_KIND_RENAMED_FROM) {
            return false;
        }
        String key = Keys.text(keyBytes);
        if (!TreePaths.isPath(key) || (writer != Writer.RESTORE && !hasKeys(volume, key, key))) {
            return false;
        }
        unsettle(volume, key).removal = cause;
        return true;
    }

    /** Follows a change of a current entry. */
    @Override
    public void changed(VolumeState volume, byte[] keyBytes, @Nullable Entry old, @Nullable Entry now) {
        if (volume.tree == null || !changesName(old, now)) {
            return;
        }
        String key = Keys.text(keyBytes);
        if (old != null && FileIndex.remove(context.transaction(), volume.id, key, old)) {
            context.links().removed(volume, key, old);
        }
        if (!Keys.isHidden(keyBytes)) {
            Unsettled parent = unsettle(volume, TreePaths.parent(key));
            parent.child = key;
            if (parent.id == 0) {
                parent.id = idOfParent(volume, key);
            }
            context.changedNames()
                    .add(new NameChange(
                            (int) (context.version() % Versions.MAX_BATCH), volume.id, parent.id, old != null));
            if (now == null && TreePaths.isDirectory(key) && TreePaths.isPath(key)) {
                // Deleting a version removes a directory whatever it has.
                unsettle(volume, key).removal = Cause.DELETED;
            }
        }
    }

    private static boolean changesName(@Nullable Entry old, @Nullable Entry now) {
        return (old == null) != (now == null) || FileIndex.idOf(old) != FileIndex.idOf(now);
    }

    private Unsettled unsettle(VolumeState volume, String key) {
        return unsettled.computeIfAbsent(new Directory(volume.id, key), directory -> new Unsettled(key));
    }

    /** Adds the ids by which mounts find what they have cached. */
    @Override
    public void describe(VolumeState volume, @Nullable Entry old, @Nullable Entry now, Change.Builder change) {
        if (volume.tree == null) {
            return;
        }
        change.setFileId(FileIndex.idOf(now == null ? old : now));
        if (now != null && HardLinks.tagOf(now) != 0) {
            change.setFileVersion(HardLinks.fileVersion(now));
        } else if (now == null && old != null && HardLinks.otherNames(old) > 0) {
            change.setFileVersion(HardLinks.fileVersion(old));
        }
        if (changesName(old, now) && change.getFileId() != 0) {
            change.setReplacedFileId(now == null ? 0 : FileIndex.idOf(old))
                    .setParentId(idOfParent(volume, change.getKey()));
        }
    }

    /** Returns 0 if the directory has no entry. */
    private long idOfParent(VolumeState volume, String key) {
        String parent = TreePaths.parent(key);
        return parent.isEmpty() ? TreePaths.ROOT_ID : FileIndex.idOf(get(volume, parent));
    }

    /** Updates the directories that the command has changed, the deepest first. Cannot fail. */
    public void settle() {
        isSettling = true;
        while (!unsettled.isEmpty()) {
            Map.Entry<Directory, Unsettled> next = unsettled.pollLastEntry();
            settle(context.volumes().byId(next.getKey().volume), next.getKey().key, next.getValue());
        }
        isSettling = false;
    }

    private void settle(VolumeState volume, String key, Unsettled changes) {
        byte[] storedKey = Keys.utf8(MountedFiles.storedKey(key));
        Entry entry = get(volume, MountedFiles.storedKey(key));
        if (entry == null) {
            if (key.isEmpty() || hasKeys(volume, key, changes.child)) {
                create(volume, key, changes.removal != null || reproduces());
            } else if (volume.tree.getBuilding()) {
                // The directory has had no entry yet, and its last key may be the last one of an implied directory
                // above it.
                unsettle(volume, TreePaths.parent(key)).child = key;
            }
            return;
        }
        boolean isImplied = changes.removal != null || (entry.getImplied() && writer != Writer.MOUNT);
        if (isImplied && !entry.hasLock() && !hasKeys(volume, key, changes.child)) {
            entries.replace(volume, storedKey, entry, null, changes.removal == null ? Cause.DELETED : changes.removal);
            return;
        }
        Entry old = volume.tree.getBuilding() ? directory(volume, key) : entry;
        Entry.Builder next = old.toBuilder().setImplied(isImplied && !entry.hasLock());
        // A directory that this command has created, moved or copied has its times already.
        if ((writer == Writer.CLIENT || writer == Writer.MOUNT)
                && !changes.child.equals(key)
                && old.getVersion() != context.version()) {
            FileFields.touch(next, context.fileTimeMs());
        }
        if (!next.build().equals(old)) {
            entries.amend(volume, storedKey, old, next.build());
        }
    }

    /**
     * Whether there is a key below a directory.
     *
     * @param near the search begins here. After deletions in key order, the store would otherwise step over all their tombstones again
     */
    public boolean hasKeys(VolumeState volume, String directory, String near) {
        byte[] first = Keys.afterKey(volume.id, Keys.utf8(directory));
        byte[] middle = near.equals(directory) ? first : Keys.entry(volume.id, Keys.utf8(near));
        return hasRecords(volume, middle, Keys.after(Keys.entry(volume.id, Keys.utf8(directory))))
                || (!near.equals(directory) && hasRecords(volume, first, middle));
    }

    private boolean hasRecords(VolumeState volume, byte[] from, byte[] to) {
        try (Cursor cursor = reader(volume).range(Family.HEAD, from, to)) {
            return cursor.valid();
        }
    }

    private @Nullable Entry get(VolumeState volume, String key) {
        byte[] value = reader(volume).get(Family.HEAD, Keys.entry(volume.id, Keys.utf8(key)));
        return value == null ? null : EntryRecords.parse(value);
    }

    /** The steps of a restore need the entries that they have written, not those that clients see. */
    private KeyValueReader reader(VolumeState volume) {
        return volume.isHalfRestored() ? context.transaction() : context.reader(volume.id);
    }

    /**
     * A change of the names in one directory.
     *
     * @param command the place of its command in the log entry
     * @param isRemoval whether a name has lost its file; otherwise one was added
     */
    public record NameChange(int command, long volumeId, long directoryId, boolean isRemoval) {}
}
