package io.moorage.node.store;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.ChangeFeedWriter.Cause;
import io.moorage.node.store.MountedFiles.Found;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.FileModes;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.TreePaths;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CreateCall;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.MountCommand;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountInfo;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.MoveCall;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.RangeLock;
import io.moorage.protocol.v1.RemoveCall;
import io.moorage.protocol.v1.Rename;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.SetLockCall;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The calls of mounts that change a volume: sessions, and creating, removing and moving names. {@link RangeWrites} and {@link RangeLocks}
 * have the others.
 *
 * <p>A session is one of the {@link Leases}, and every change needs a live one. That fences a mount which has lost its locks. A file that
 * is unlinked while it is open moves to a hidden key under that lease, so it goes when the session ends.
 */
@NullMarked
final class MountOperations {

    private final ApplyContext context;
    private final CurrentEntries entries;
    private final TreeOperations trees;
    private final RangeWrites writes;

    MountOperations(ApplyContext context, CurrentEntries entries, TreeOperations trees, RangeWrites writes) {
        this.context = context;
        this.entries = entries;
        this.trees = trees;
        this.writes = writes;
    }

    /** Whether a daemon sends a refused request again under the same id, so that the refusal must not be remembered. */
    static boolean willBeRepeated(Command command, Result result) {
        return command.hasMount()
                && switch (result.getFailure().getCode()) {
                    case ERROR_CODE_UNAVAILABLE, ERROR_CODE_SLOW_DOWN, ERROR_CODE_CONFLICT, ERROR_CODE_UPLOAD_EXPIRED ->
                        true;
                    default -> false;
                };
    }

    MountResponse apply(VolumeState volume, MountCommand command) {
        MountedFiles.checkMountable(volume.spec, volume.tree != null && !volume.tree.getBuilding());
        long changesBefore = context.transaction.changes();
        try {
            return new Call(volume, command).run().build();
        } catch (MountRefusal refusal) {
            Invariant.check(context.transaction.changes() == changesBefore, "a mount was refused after a change");
            return refusal.toResponse().build();
        }
    }

    private final class Call {

        private final VolumeState volume;
        private final MountCommand command;
        private final MountedFiles files;
        private final MountResponse.Builder response = MountResponse.newBuilder();

        Call(VolumeState volume, MountCommand command) {
            this.volume = volume;
            this.command = command;
            this.files = new MountedFiles(
                    context.transaction,
                    volume.id,
                    command.getCall(),
                    command.getHolder(),
                    key -> context.currentEntry(volume.id, Keys.utf8(key)),
                    extent -> entries.references().inlineBytes(volume.id, extent));
        }

        MountResponse.Builder run() {
            MountRequest call = command.getCall();
            if (call.hasOpenSession()) {
                checkWritable();
                Lease lease = context.leases
                        .grant(context, volume, call.getOpenSession().getTtlMs(), command.getHolder())
                        .getLease();
                return response.setInfo(MountInfo.newBuilder().setSession(lease.getId()));
            }
            Lease session = context.leases.session(context, volume, call.getSession(), command.getHolder());
            if (session == null) {
                if (call.hasCloseSession()) {
                    return response;
                }
                throw new MountRefusal(
                        MountError.MOUNT_ERROR_SESSION_LOST,
                        "session " + call.getSession() + " has ended, and its locks with it; open a new one");
            }
            if (call.hasCreate() || call.hasWrite() || call.hasRemove() || call.hasMove()) {
                checkWritable();
            }
            switch (call.getCallCase()) {
                case RENEW_SESSION -> context.leases.renew(context, volume, session);
                case CLOSE_SESSION -> context.leases.end(context, entries, volume, session);
                case CREATE -> create(call.getCreate());
                case WRITE -> write(files.byId(call.getWrite().getFileId()));
                case REMOVE -> remove(call.getRemove(), session);
                case MOVE -> move(call.getMove(), session);
                case RELEASE -> release(files.find(call.getRelease().getFileId()));
                case SET_LOCK -> setLock(call.getSetLock(), session);
                default -> throw new AssertionError("the validator refuses it");
            }
            return response;
        }

        private void checkWritable() {
            String reason = MountedFiles.readOnlyReason(volume.spec);
            if (!reason.isEmpty()) {
                throw new MountRefusal(MountError.MOUNT_ERROR_READ_ONLY, reason);
            }
        }

        private void create(CreateCall create) {
            Found directory = MountedFiles.requireDirectory(files.byId(create.getDirectoryId()));
            int type = create.getMode() & FileModes.TYPE_BITS;
            boolean isDirectory = type == FileModes.DIRECTORY;
            String key = MountedFiles.childKey(directory, create.getName(), isDirectory);
            checkType(type, create.getLinkTarget());
            if (files.child(directory, create.getName()) != null) {
                throw exists(key);
            }
            volume.checkQuota(1, create.getLinkTarget().size());
            PosixFields parent = directory.entry().getPosix();
            boolean inheritsGroup = (parent.getMode() & FileModes.SETGID) != 0;
            Entry.Builder entry = context.newEntry(
                    isDirectory ? EntryKind.ENTRY_KIND_DIRECTORY : EntryKind.ENTRY_KIND_FILE,
                    null,
                    create.getLinkTarget().size(),
                    "");
            entry.getPosixBuilder()
                    .setMode(type
                            | (create.getMode() & FileModes.PERMISSION_BITS)
                            | (inheritsGroup && isDirectory ? FileModes.SETGID : 0))
                    .setUid(create.getUid())
                    .setGid(inheritsGroup ? parent.getGid() : create.getGid())
                    .setModified(FileFields.time(context.timeMs));
            if (type == FileModes.LINK) {
                entries.references().addInline(volume, create.getLinkTarget(), 0, false, entry);
            }
            response.setFile(files.describe(
                    new Found(key, entries.replace(volume, Keys.utf8(key), null, entry.build(), Cause.PUT))));
            describeParents(directory, directory);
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

        private void write(Found file) {
            Found written = new Found(file.key(), writes.write(volume, file, command));
            response.setFile(
                    files.describe(written).setPreviousVersion(file.entry().getVersion()));
        }

        private void remove(RemoveCall remove, Lease session) {
            Found directory = MountedFiles.requireDirectory(files.byId(remove.getDirectoryId()));
            Found file = files.requireChild(directory, remove.getName());
            boolean isKept = checkRemovable(file, remove.getDirectory(), remove.getKeepFileId(), session);
            if (isKept) {
                response.setFile(files.describe(keep(file, session)));
            } else {
                entries.replace(volume, file.storedKey(), file.entry(), null, Cause.DELETED);
            }
            describeParents(directory, directory);
        }

        /** Returns whether the file stays for the session. */
        private boolean checkRemovable(Found file, boolean mustBeDirectory, long keepFileId, Lease session) {
            if (mustBeDirectory) {
                MountedFiles.requireDirectory(file);
                if (context.tree.hasKeys(volume, file.key(), file.key())) {
                    throw new MountRefusal(
                            MountError.MOUNT_ERROR_NOT_EMPTY,
                            "directory " + KeyRules.show(file.key())
                                    + " is not empty; `moorage fsck` lists keys that mounts do not show");
                }
            } else if (file.isDirectory()) {
                throw MountedFiles.isDirectory(file.key());
            }
            entries.checkReplaceable(volume, file.storedKey(), file.key(), file.entry());
            boolean isKept = !file.isDirectory() && file.id() == keepFileId;
            if (isKept && session.getKeys() >= StoreLimits.MAX_LEASE_KEYS) {
                throw new MountRefusal(
                        MountError.MOUNT_ERROR_NO_SPACE,
                        "the mount has " + session.getKeys() + " files that are open and unlinked; close some");
            }
            return isKept;
        }

        /** Removes the name of a file, and attaches the file to the session. */
        private Found keep(Found file, Lease session) {
            String key = TreePaths.UNLINKED + file.id();
            Entry.Builder kept = file.entry().toBuilder()
                    .setVersion(context.version)
                    .setLeaseId(session.getId())
                    .clearLock();
            kept.getPosixBuilder().setChanged(FileFields.time(context.timeMs));
            entries.replaceKeepingReferences(volume, file.storedKey(), file.entry(), null, Cause.DELETED);
            FileIndex.claim(context.transaction, volume, key, file.id());
            return new Found(key, entries.replace(volume, Keys.utf8(key), null, kept.build(), Cause.PUT));
        }

        private void release(@Nullable Found file) {
            if (file != null && file.isUnlinked()) {
                entries.replace(volume, file.storedKey(), file.entry(), null, Cause.DELETED);
            }
        }

        private void move(MoveCall move, Lease session) {
            Found from = MountedFiles.requireDirectory(files.byId(move.getFromDirectoryId()));
            Found to = MountedFiles.requireDirectory(files.byId(move.getToDirectoryId()));
            Found source = files.requireChild(from, move.getFromName());
            String key = MountedFiles.childKey(to, move.getToName(), source.isDirectory());
            Found target = files.child(to, move.getToName());
            if (target != null && move.getNoReplace()) {
                throw exists(key);
            }
            if (key.equals(source.key())) {
                response.setFile(files.describe(source));
                return;
            }
            if (source.isDirectory()) {
                checkMovable(source, key);
            }
            boolean isKept =
                    target != null && checkRemovable(target, source.isDirectory(), move.getKeepFileId(), session);
            entries.checkReplaceable(volume, source.storedKey(), source.key(), source.entry());
            if (source.isDirectory()) {
                trees.rename(
                        volume,
                        Rename.newBuilder().setFrom(source.key()).setTo(key).build());
            } else {
                if (target != null && isKept) {
                    keep(target, session);
                }
                trees.move(
                        volume,
                        source.storedKey(),
                        source.entry(),
                        Keys.utf8(key),
                        target == null || isKept ? null : target.entry());
            }
            Entry moved = files.byId(source.id()).entry();
            Entry.Builder changed = moved.toBuilder();
            changed.getPosixBuilder().setChanged(FileFields.time(context.timeMs));
            response.setFile(
                    files.describe(new Found(key, entries.rewrite(volume, Keys.utf8(key), moved, changed.build()))));
            describeParents(from, to);
        }

        private void checkMovable(Found directory, String target) {
            if (target.startsWith(directory.key())) {
                throw new MountRefusal(
                        MountError.MOUNT_ERROR_INVALID,
                        "directory " + KeyRules.show(directory.key()) + " cannot move into itself");
            }
            byte[] from = Keys.entry(volume.id, directory.storedKey());
            int targetBytes = Keys.utf8(target).length;
            try (Cursor cursor = context.transaction.range(Family.HEAD, from, Keys.after(from))) {
                for (int count = 0; cursor.valid(); cursor.next(), count++) {
                    if (count > StoreLimits.MAX_MOVED_BY_MOUNT) {
                        throw new MountRefusal(
                                MountError.MOUNT_ERROR_TREE_TOO_LARGE,
                                "directory " + KeyRules.show(directory.key()) + " has more than "
                                        + StoreLimits.MAX_MOVED_BY_MOUNT
                                        + " entries; copy it, or move its subdirectories one by one");
                    }
                    if (targetBytes + cursor.key().length - from.length > StoreLimits.MAX_KEY_BYTES) {
                        throw MountedFiles.tooLong(target
                                + Keys.keyOfEntry(cursor.key())
                                        .substring(directory.key().length()));
                    }
                }
            }
        }

        private void describeParents(Found one, Found other) {
            context.tree.settle();
            LongStream.of(one.id(), other.id())
                    .distinct()
                    .forEach(id -> response.addParents(files.describe(files.byId(id))));
        }

        /** Unlocking needs no file: it may have been deleted or moved away since it was locked. */
        private void setLock(SetLockCall call, Lease session) {
            if (call.getLock().getMode() != RangeLock.Mode.MODE_UNSPECIFIED) {
                files.byId(call.getFileId());
            }
            context.locks
                    .set(volume, session, call.getFileId(), call.getLock())
                    .ifPresent(conflict -> response.setError(MountError.MOUNT_ERROR_WOULD_BLOCK)
                            .setMessage("another owner has a lock in this range")
                            .setConflict(conflict));
        }
    }
}
