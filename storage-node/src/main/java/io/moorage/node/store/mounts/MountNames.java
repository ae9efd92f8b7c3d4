package io.moorage.node.store.mounts;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.entries.ChangeFeedWriter.Cause;
import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.leases.Exclusions;
import io.moorage.node.store.operations.TreeOperations;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.trees.FileFields;
import io.moorage.node.store.trees.FileIndex;
import io.moorage.node.store.trees.HardLinks;
import io.moorage.node.store.trees.MountRefusal;
import io.moorage.node.store.trees.MountedFiles;
import io.moorage.node.store.trees.MountedFiles.Found;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.CreateCall;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.ExchangeCall;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.LinkCall;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.MountedFile;
import io.moorage.protocol.v1.MoveCall;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.RemoveCall;
import io.moorage.protocol.v1.Rename;
import java.util.Collections;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;

/** Creates, links, removes and moves names for one call of a mount, and describes the result in its response. */
@NullMarked
final class MountNames {

    private final MountCallContext context;
    private final CurrentEntries entries;
    private final TreeOperations trees;
    private final VolumeState volume;
    private final MountedFiles files;
    private final Lease session;
    private final MountResponse.Builder response;

    MountNames(
            MountCallContext context,
            CurrentEntries entries,
            TreeOperations trees,
            VolumeState volume,
            MountedFiles files,
            Lease session,
            MountResponse.Builder response) {
        this.context = context;
        this.entries = entries;
        this.trees = trees;
        this.volume = volume;
        this.files = files;
        this.session = session;
        this.response = response;
    }

    void create(CreateCall create) {
        Found directory = MountedFiles.requireDirectory(files.byId(create.getDirectoryId()));
        int type = create.getMode() & FileModes.TYPE_BITS;
        boolean isDirectory = type == FileModes.DIRECTORY;
        String key = MountedFiles.childKey(directory, create.getName(), isDirectory);
        checkType(type, create.getLinkTarget());
        if (files.child(directory, create.getName()) != null) {
            throw exists(key);
        }
        context.exclusions().checkKey(volume, key, session.getId());
        volume.checkQuota(1, create.getLinkTarget().size());
        checkRoomForEntry();
        Entry.Builder entry = newEntry(directory, create);
        if (type == FileModes.LINK) {
            entries.references().addInline(volume, create.getLinkTarget(), 0, false, entry);
        }
        response.setFile(files.describe(
                new Found(key, entries.replace(volume, Keys.utf8(key), null, entry.build(), Cause.PUT))));
        finish(directory, directory, key);
    }

    void createUnnamed(CreateCall create) {
        Found directory = MountedFiles.requireDirectory(files.byId(create.getDirectoryId()));
        if ((create.getMode() & FileModes.TYPE_BITS) != FileModes.REGULAR
                || !create.getLinkTarget().isEmpty()) {
            throw new MountRefusal(MountError.MOUNT_ERROR_INVALID, "only a regular file can be created without a name");
        }
        checkRoomToKeep();
        checkRoomForEntry();
        Entry.Builder entry = newEntry(directory, create).setLeaseId(session.getId());
        long id = FileIndex.idOf(entry.build());
        id = id == 0 ? FileIndex.reserve(volume, 1) : id;
        entry.getPosixBuilder().setFileId(id).setChanged(FileFields.time(context.fileTimeMs()));
        response.setFile(files.describe(storeUnlinked(id, entry.build())));
    }

    private Entry.Builder newEntry(Found directory, CreateCall create) {
        boolean isDirectory = (create.getMode() & FileModes.TYPE_BITS) == FileModes.DIRECTORY;
        PosixFields.Builder fields = FileModes.created(create, directory.entry().getPosix())
                .setModified(FileFields.time(context.fileTimeMs()));
        if (context.deferredTimeMs() != 0) {
            fields.setFileId(create.getFileId()).setChanged(fields.getModified());
        }
        return context.newEntry(
                        isDirectory ? EntryKind.ENTRY_KIND_DIRECTORY : EntryKind.ENTRY_KIND_FILE,
                        null,
                        create.getLinkTarget().size(),
                        "")
                .setPosix(fields);
    }

    void link(LinkCall link) {
        Found file = files.byId(link.getFileId());
        Found directory = MountedFiles.requireDirectory(files.byId(link.getDirectoryId()));
        String key = MountedFiles.childKey(directory, link.getName(), false);
        if (files.child(directory, link.getName()) != null) {
            throw exists(key);
        }
        if (file.isDirectory()) {
            throw MountedFiles.isDirectory(file.key());
        }
        checkAllNames(context, volume, files, file, session);
        context.exclusions().checkKey(volume, key, session.getId());
        if (HardLinks.otherNames(file.entry()) + 1 >= StoreLimits.MAX_LINKS) {
            throw new MountRefusal(
                    MountError.MOUNT_ERROR_TOO_MANY_LINKS,
                    "file " + file.id() + " has " + StoreLimits.MAX_LINKS + " names, and can have no more; copy it");
        }
        volume.checkQuota(1, file.isUnlinked() ? 0 : file.entry().getSize());
        if (!file.isUnlinked()) {
            checkRoomForEntry();
        }
        Entry original = file.isUnlinked() ? file.entry() : context.links().tag(volume, file);
        if (file.isUnlinked()) {
            entries.replaceKeepingReferences(volume, file.storedKey(), original, null, Cause.DELETED);
        } else {
            entries.shareExtents(volume, file.storedKey(), original);
        }
        // With the time of the original, a lifecycle rule might delete the name at once.
        Entry.Builder name = original.toBuilder()
                .setVersion(context.version())
                .setCreatedAtMs(context.timeMs())
                .setModifiedAtMs(context.timeMs())
                .clearLeaseId()
                .clearLock();
        name.getPosixBuilder().setChanged(FileFields.time(context.fileTimeMs()));
        // The other site need not be sent the bytes of a copy.
        Cause cause = file.isUnlinked() ? Cause.PUT : Cause.copiedFrom(file.storedKey());
        entries.replace(volume, Keys.utf8(key), null, name.build(), cause);
        finish(directory, directory, key);
        response.setFile(describe(key));
    }

    /** Checks that a session may change a file, or give it another name. */
    static void checkAllNames(
            MountCallContext context, VolumeState volume, MountedFiles files, Found file, Lease session) {
        files.checkAllNamesInside(file);
        context.exclusions().checkKey(volume, file.key(), session.getId());
        context.links()
                .otherKeys(volume, file.key(), file.entry())
                .forEach(key -> context.exclusions().checkName(volume, key, session.getId()));
    }

    private MountedFile.Builder describe(String key) {
        return files.describe(new Found(key, written(key)));
    }

    /** Describes a file that has lost one of its names, if the mount can still use it. */
    private Optional<MountedFile.Builder> describeRest(Found file) {
        return Optional.ofNullable(HardLinks.tagOf(file.entry()) == 0 ? null : files.find(file.id()))
                .map(files::describe);
    }

    private static void checkType(int type, ByteString target) {
        boolean isValid = switch (type) {
            case FileModes.LINK -> !target.isEmpty();
            case FileModes.REGULAR, FileModes.DIRECTORY, FileModes.FIFO, FileModes.SOCKET -> target.isEmpty();
            default -> false;
        };
        if (!isValid) {
            throw new MountRefusal(
                    MountError.MOUNT_ERROR_INVALID,
                    "mode has the type 0" + Integer.toOctalString(type)
                            + "; it must be that of a file, a directory, a FIFO, a socket, or a symbolic link with its target");
        }
        if (target.size() > FileModes.MAX_LINK_BYTES) {
            throw new MountRefusal(
                    MountError.MOUNT_ERROR_NAME_TOO_LONG,
                    "the target of a link has at most " + FileModes.MAX_LINK_BYTES + " bytes");
        }
    }

    private static MountRefusal exists(String key) {
        return new MountRefusal(
                MountError.MOUNT_ERROR_EXISTS, KeyRules.show(TreePaths.withoutSlash(key)) + " exists already");
    }

    void remove(RemoveCall remove) {
        Found directory = MountedFiles.requireDirectory(files.byId(remove.getDirectoryId()));
        Found file = files.requireChild(directory, remove.getName());
        boolean isKept = checkRemovable(file, remove.getDirectory(), remove.getKeepFileId());
        if (isKept) {
            response.setFile(files.describe(keep(file)));
        } else {
            entries.replace(volume, file.storedKey(), file.entry(), null, Cause.DELETED);
        }
        finish(directory, directory, file.key());
        describeRest(file).ifPresent(response::setFile);
    }

    /** Returns whether the file stays for the session, because the mount has it open and loses its last name for it. */
    private boolean checkRemovable(Found file, boolean mustBeDirectory, long keepFileId) {
        if (mustBeDirectory) {
            MountedFiles.requireDirectory(file);
            if (context.tree().hasKeys(volume, file.key(), file.key())) {
                throw new MountRefusal(
                        MountError.MOUNT_ERROR_NOT_EMPTY,
                        "directory " + KeyRules.show(file.key())
                                + " is not empty; `moorage fsck` lists keys that mounts do not show");
            }
        } else if (file.isDirectory()) {
            throw MountedFiles.isDirectory(file.key());
        }
        checkChangeable(file);
        boolean isKept = !file.isDirectory()
                && file.id() == keepFileId
                && context.links().otherKeys(volume, file.key(), file.entry()).stream()
                        .noneMatch(key -> files.isInside(key) || Exclusions.keeperOf(key) == session.getId());
        if (isKept) {
            checkRoomToKeep();
        }
        return isKept;
    }

    private void checkChangeable(Found file) {
        context.exclusions().checkTree(volume, file.key(), session.getId());
        entries.checkReplaceable(volume, file.storedKey(), file.key(), file.entry());
    }

    private void checkRoomForEntry() {
        if (context.format() >= StoreFormat.UNNAMED_QUOTA) {
            entries.entryQuota(volume).add(1).check();
        }
    }

    private void checkRoomToKeep() {
        if (session.getKeys() >= StoreLimits.MAX_LEASE_KEYS) {
            throw new MountRefusal(
                    MountError.MOUNT_ERROR_NO_SPACE,
                    "the mount has " + session.getKeys() + " files that are open and unlinked; close some");
        }
    }

    /** Removes the name of a file, and attaches the file to the session. */
    private Found keep(Found file) {
        Entry.Builder kept = file.entry().toBuilder()
                .setVersion(context.version())
                .setLeaseId(session.getId())
                .clearLock();
        kept.getPosixBuilder().setChanged(FileFields.time(context.fileTimeMs()));
        entries.replaceKeepingReferences(volume, file.storedKey(), file.entry(), null, Cause.DELETED);
        if (HardLinks.tagOf(file.entry()) == 0) {
            return storeUnlinked(file.id(), kept.build());
        }
        String key = Exclusions.keptKey(file.id(), session.getId());
        FileIndex.add(context.transaction(), volume.id, file.id(), key);
        return new Found(key, entries.replace(volume, Keys.utf8(key), null, kept.build(), Cause.PUT));
    }

    private Found storeUnlinked(long id, Entry entry) {
        String key = TreePaths.UNLINKED + id;
        FileIndex.claim(context.transaction(), volume, key, id);
        return new Found(key, entries.replace(volume, Keys.utf8(key), null, entry, Cause.PUT));
    }

    void release(long fileId) {
        Found file = files.findKept(fileId);
        if (file != null) {
            entries.replace(volume, file.storedKey(), file.entry(), null, Cause.DELETED);
        }
    }

    void move(MoveCall move) {
        Found from = MountedFiles.requireDirectory(files.byId(move.getFromDirectoryId()));
        Found to = MountedFiles.requireDirectory(files.byId(move.getToDirectoryId()));
        Found source = files.requireChild(from, move.getFromName());
        String key = MountedFiles.childKey(to, move.getToName(), source.isDirectory());
        Found target = files.child(to, move.getToName());
        if (target != null && move.getNoReplace()) {
            throw exists(key);
        }
        if (key.equals(source.key()) || (target != null && target.id() == source.id())) {
            response.setFile(files.describe(source));
            return;
        }
        if (source.isDirectory()) {
            checkMovable(source, key);
        }
        boolean isKept = target != null && checkRemovable(target, source.isDirectory(), move.getKeepFileId());
        checkChangeable(source);
        context.exclusions().checkTree(volume, key, session.getId());
        if (source.isDirectory()) {
            trees.rename(
                    volume, Rename.newBuilder().setFrom(source.key()).setTo(key).build());
        } else {
            if (target != null && isKept) {
                keep(target);
            }
            trees.move(
                    volume,
                    source.storedKey(),
                    source.entry(),
                    Keys.utf8(key),
                    target == null || isKept ? null : target.entry());
        }
        MountedFile.Builder moved = noteMove(key);
        finish(from, to, source.key(), key);
        response.setFile(HardLinks.tagOf(source.entry()) == 0 ? moved : describe(key));
        if (target != null) {
            describeRest(target).ifPresent(response::addFiles);
        }
    }

    /** Sets the change time of a file that has got a new key, and describes it. */
    private MountedFile.Builder noteMove(String key) {
        Entry moved = written(key);
        if (HardLinks.tagOf(moved) != 0) {
            context.links().touch(volume, moved);
        }
        Entry.Builder changed = moved.toBuilder();
        changed.getPosixBuilder().setChanged(FileFields.time(context.fileTimeMs()));
        return files.describe(new Found(key, entries.rewrite(volume, Keys.utf8(key), moved, changed.build())));
    }

    void exchange(ExchangeCall call) {
        Found firstDirectory = MountedFiles.requireDirectory(files.byId(call.getFirstDirectoryId()));
        Found secondDirectory = MountedFiles.requireDirectory(files.byId(call.getSecondDirectoryId()));
        Found first = files.requireChild(firstDirectory, call.getFirstName());
        Found second = files.requireChild(secondDirectory, call.getSecondName());
        if (first.id() == second.id()) {
            response.setFile(files.describe(first)).addFiles(files.describe(second));
            return;
        }
        String firstKey = placeOf(
                second, first, MountedFiles.childKey(secondDirectory, call.getSecondName(), first.isDirectory()));
        String secondKey = placeOf(
                first, second, MountedFiles.childKey(firstDirectory, call.getFirstName(), second.isDirectory()));
        trees.exchange(volume, first.key(), firstKey, second.key(), secondKey);
        noteMove(firstKey);
        noteMove(secondKey);
        finish(firstDirectory, secondDirectory, first.key(), second.key());
        response.setFile(describe(firstKey)).addFiles(describe(secondKey));
    }

    /** Checks that a file can take the place of another one, under a key. Returns that key. */
    private String placeOf(Found other, Found file, String key) {
        checkChangeable(file);
        if (file.isDirectory()) {
            checkMovable(file, key);
        }
        if (!key.equals(other.key()) && files.byKey(key) != null) {
            // The directory has hidden a file of its name.
            throw exists(key);
        }
        return key;
    }

    private void checkMovable(Found directory, String target) {
        if (target.startsWith(directory.key())) {
            throw new MountRefusal(
                    MountError.MOUNT_ERROR_INVALID,
                    "directory " + KeyRules.show(directory.key()) + " cannot move into itself");
        }
        byte[] from = Keys.entry(volume.id, directory.storedKey());
        int targetBytes = Keys.utf8(target).length;
        long listBytes = 0;
        try (Cursor cursor = context.transaction().range(Family.HEAD, from, Keys.after(from))) {
            for (int count = 0; cursor.valid(); cursor.next(), count++) {
                int keyBytes = targetBytes + cursor.key().length - from.length;
                listBytes += context.links().listBytes(volume, EntryRecords.parse(cursor.value()), keyBytes);
                if (listBytes > HardLinks.MAX_LIST_BYTES) {
                    throw new MountRefusal(
                            MountError.MOUNT_ERROR_TREE_TOO_LARGE, HardLinks.tooManyToMove(directory.key()));
                }
                if (count > StoreLimits.MAX_MOVED_BY_MOUNT) {
                    throw new MountRefusal(
                            MountError.MOUNT_ERROR_TREE_TOO_LARGE,
                            "directory " + KeyRules.show(directory.key()) + " has more than "
                                    + StoreLimits.MAX_MOVED_BY_MOUNT
                                    + " entries; copy it, or move its subdirectories one by one");
                }
                if (keyBytes > StoreLimits.MAX_KEY_BYTES) {
                    throw MountedFiles.tooLong(target
                            + Keys.keyOfEntry(cursor.key())
                                    .substring(directory.key().length()));
                }
            }
        }
    }

    /** Describes the directories whose names have changed, and notes the keys. */
    private void finish(Found one, Found other, String... keys) {
        Collections.addAll(context.mountedKeys(), keys);
        context.tree().settle();
        context.links().settle();
        LongStream.of(one.id(), other.id())
                .distinct()
                .forEach(id -> response.addParents(files.describe(files.byId(id))));
    }

    private Entry written(String key) {
        return Objects.requireNonNull(context.currentEntry(volume.id, Keys.utf8(key)));
    }
}
