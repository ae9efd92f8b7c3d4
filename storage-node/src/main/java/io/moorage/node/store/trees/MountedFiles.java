package io.moorage.node.store.trees;

import com.dynatrace.hash4j.hashing.Hashing;
import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.leases.DormantSessions;
import io.moorage.node.store.leases.Exclusions;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.ExtentLists;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.FileRef;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountedFile;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.RefusalReason;
import io.moorage.protocol.v1.SessionState;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds and describes the files that one call of a mount names, for reads and for changes. Every file comes through here, which confines
 * the call to its mounted directory and to the unlinked files of its session. Methods throw {@link MountRefusal}. Not thread-safe.
 */
@NullMarked
public final class MountedFiles {

    /** An entry with its key, which is empty for the root. */
    public record Found(String key, Entry entry) {

        public long id() {
            return key.isEmpty() ? TreePaths.ROOT_ID : FileIndex.idOf(entry);
        }

        public boolean isDirectory() {
            return TreePaths.isDirectory(key);
        }

        public boolean isUnlinked() {
            return key.startsWith(TreePaths.UNLINKED);
        }

        public byte[] storedKey() {
            return Keys.utf8(MountedFiles.storedKey(key));
        }
    }

    private final KeyValueReader reader;
    private final long volume;
    private final MountRequest call;
    private final ByteString holder;
    private final Function<String, @Nullable Entry> entries;
    private final Function<Extent, ByteString> inlineBytes;

    /** @param entries returns the entry of a stored key in the state that the call names */
    public MountedFiles(
            KeyValueReader reader,
            long volume,
            MountRequest call,
            ByteString holder,
            Function<String, @Nullable Entry> entries,
            Function<Extent, ByteString> inlineBytes) {
        this.reader = reader;
        this.volume = volume;
        this.call = call;
        this.holder = holder;
        this.entries = entries;
        this.inlineBytes = inlineBytes;
    }

    /** Returns the key under which an entry is stored. */
    public static String storedKey(String key) {
        return key.isEmpty() ? TreePaths.ROOT_ENTRY : key;
    }

    /** Refuses with INVALID_ARGUMENT if a volume is not mountable, and with SLOW_DOWN if it is not mountable yet. */
    public static void checkMountable(VolumeSpec spec, boolean isReady) {
        if (!spec.getMountable()) {
            throw Refusal.because(RefusalReason.REFUSAL_REASON_NOT_MOUNTABLE, spec.getName());
        }
        if (!isReady) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_SLOW_DOWN,
                    "the tree of volume '" + spec.getName()
                            + "' is being built or restored, or waits for the upgrade of all storage nodes; try again later");
        }
    }

    /** Returns why a volume takes no changes from mounts; "" if it does. */
    public static String readOnlyReason(VolumeSpec spec) {
        return spec.getVersioning() == VersioningState.VERSIONING_STATE_UNVERSIONED
                ? ""
                : "volume '" + spec.getName()
                        + "' has S3 versioning, which would keep the whole file for each write; use snapshots instead";
    }

    public @Nullable Found byKey(String key) {
        Entry entry = entries.apply(storedKey(key));
        return entry == null ? null : new Found(key, entry);
    }

    public Found byRef(FileRef file) {
        if (call.getStateVersion() == 0) {
            return byId(file.getId());
        }
        KeyRules.prefix("key", file.getKey());
        Found found = file.getKey().startsWith(call.getRoot()) && TreePaths.isPath(file.getKey())
                ? byKey(file.getKey())
                : null;
        if (found == null) {
            throw stale(KeyRules.show(file.getKey()));
        }
        return found;
    }

    public Found byId(long id) {
        Found found = find(id);
        if (found == null) {
            throw stale(Long.toUnsignedString(id));
        }
        return found;
    }

    /** Finds a file by a name in the mounted directory, or else as the session keeps it. Returns null if the call may not use it. */
    public @Nullable Found find(long id) {
        List<String> keys = id == TreePaths.ROOT_ID ? List.of("") : FileIndex.keysOf(reader, volume, id);
        for (String key : keys) {
            if (isInside(key)) {
                return byKey(key);
            }
        }
        return findKept(keys);
    }

    /** Returns the entry under which the session keeps a file without a name, or null. */
    public @Nullable Found findKept(long id) {
        return findKept(FileIndex.keysOf(reader, volume, id));
    }

    private @Nullable Found findKept(List<String> keys) {
        for (String key : keys) {
            Found found = key.startsWith(TreePaths.UNLINKED) ? byKey(key) : null;
            if (found != null && isOwnSession(found.entry.getLeaseId())) {
                return found;
            }
        }
        return null;
    }

    public boolean isInside(String key) {
        return !KeyRules.isHidden(key) && key.startsWith(call.getRoot());
    }

    /** A file that another exclusive mount keeps open counts as outside too, because it must not change under that mount. */
    private boolean hasNameOutside(Found file) {
        if (HardLinks.tagOf(file.entry) == 0 || call.getStateVersion() != 0) {
            return false;
        }
        return FileIndex.keysOf(reader, volume, file.id()).stream()
                .anyMatch(key -> KeyRules.isHidden(key)
                        ? Exclusions.keeperOf(key) != call.getSession()
                                && isActiveExclusion(lease(Exclusions.keeperOf(key)))
                        : !isInside(key));
    }

    private static boolean isActiveExclusion(Lease session) {
        return session.hasExclusion() && DormantSessions.isActive(session);
    }

    /** Checks that the call may change a file, or give it another name. */
    public void checkAllNamesInside(Found file) {
        if (hasNameOutside(file)) {
            throw new MountRefusal(
                    MountError.MOUNT_ERROR_DENIED,
                    "file " + file.id() + " has a hard link outside the mounted directory;"
                            + " replace it by a copy, or mount a directory that has all its names");
        }
    }

    public boolean isOwnSession(long id) {
        Lease lease = id == call.getSession() ? lease(id) : Lease.getDefaultInstance();
        return lease.getId() != 0
                && lease.getHolder().equals(holder)
                && lease.getState() != SessionState.SESSION_STATE_FORFEITED;
    }

    /** Returns the default instance if there is no such lease. */
    public Lease lease(long id) {
        byte[] lease = reader.get(Family.LEASES, Keys.lease(volume, id));
        return lease == null ? Lease.getDefaultInstance() : Invariant.parse("a lease", Lease.parser(), lease);
    }

    private static MountRefusal stale(String file) {
        return new MountRefusal(
                MountError.MOUNT_ERROR_STALE, "file " + file + " was deleted, or is not in the mounted directory");
    }

    public static Found requireDirectory(Found found) {
        if (!found.isDirectory()) {
            throw new MountRefusal(MountError.MOUNT_ERROR_NOT_DIRECTORY, "file " + found.id() + " is not a directory");
        }
        return found;
    }

    /** Checks that the bytes of a file can be read and written. */
    public static void checkRegular(Found file) {
        if (file.isDirectory()) {
            throw isDirectory(file.key);
        }
        if (file.entry.hasPosix() && FileModes.type(file.entry.getPosix()) != FileModes.REGULAR) {
            throw new MountRefusal(MountError.MOUNT_ERROR_INVALID, KeyRules.show(file.key) + " is not a regular file");
        }
        if (EntryEncryption.isSealed(file.entry.getAttributesList())) {
            throw new MountRefusal(
                    MountError.MOUNT_ERROR_UNREADABLE,
                    KeyRules.show(file.key)
                            + " was encrypted by S3 with a client's key (SSE-C), or by an earlier release; read and write it by S3");
        }
    }

    public static MountRefusal isDirectory(String key) {
        return new MountRefusal(MountError.MOUNT_ERROR_IS_DIRECTORY, KeyRules.show(key) + " is a directory");
    }

    /** Returns the key that a name has in a directory. */
    public static String childKey(Found directory, String name, boolean isDirectory) {
        String key = directory.key + name + (isDirectory ? "/" : "");
        if (Keys.utf8(name).length > TreePaths.MAX_NAME_BYTES || Keys.utf8(key).length > StoreLimits.MAX_KEY_BYTES) {
            throw tooLong(key);
        }
        if (!TreePaths.isName(name) || name.indexOf('/') >= 0 || name.indexOf(0) >= 0 || KeyRules.isHidden(key)) {
            throw new MountRefusal(
                    MountError.MOUNT_ERROR_INVALID, KeyRules.show(name) + " cannot be the name of a file");
        }
        return key;
    }

    public static MountRefusal tooLong(String key) {
        return new MountRefusal(
                MountError.MOUNT_ERROR_NAME_TOO_LONG,
                KeyRules.show(key) + " is too long: a name has at most " + TreePaths.MAX_NAME_BYTES
                        + " bytes, and a path in a volume " + StoreLimits.MAX_KEY_BYTES);
    }

    /** Returns what has a name in a directory, or null. A directory hides a file of its name. */
    public @Nullable Found child(Found directory, String name) {
        String key = childKey(directory, name, false);
        Found subdirectory = byKey(key + "/");
        return subdirectory == null ? byKey(key) : subdirectory;
    }

    public Found requireChild(Found directory, String name) {
        Found child = child(directory, name);
        if (child == null) {
            throw new MountRefusal(
                    MountError.MOUNT_ERROR_NOT_FOUND, "there is no " + KeyRules.show(directory.key + name));
        }
        return child;
    }

    public MountedFile.Builder describe(Found file) {
        Entry entry = file.entry;
        PosixFields.Builder fields =
                entry.getPosix().toBuilder().setFileId(file.id()).clearLinks();
        if (!entry.hasPosix()) {
            FileFields.complete(
                            fields.mergeFrom(
                                    FileFields.inherited(FileFields.ROOT, entry).build()),
                            entry)
                    .setChanged(fields.getModified());
        }
        if (fields.getFileId() == 0) {
            // Far above the ids that a volume counts.
            fields.setFileId((Hashing.xxh3_64().hashBytesToLong(Keys.utf8(file.key)) >>> 2) | (1L << 62));
        }
        MountedFile.Builder described = MountedFile.newBuilder()
                .setPosix(fields)
                .setSize(EntryEncryption.plainSize(entry))
                .setAllocatedBytes(ExtentLists.allocatedBytes(entry.getExtentsList()))
                .setVersion(HardLinks.fileVersion(entry))
                .setOtherNames(HardLinks.otherNames(entry))
                .setHasNameOutside(hasNameOutside(file))
                .setUnlinked(file.isUnlinked());
        if (call.hasLookup() || call.hasStat() || call.hasList()) {
            // The results of changes belong to the store format.
            described
                    .setHasKey(
                            !EntryEncryption.keyName(entry.getAttributesList()).isEmpty())
                    .setUnreadable(EntryEncryption.isSealed(entry.getAttributesList()))
                    .setExtents(ExtentLists.count(entry.getExtentsList()));
        }
        if (FileModes.type(fields) == FileModes.LINK
                && entry.getExtentsCount() == 1
                && entry.getExtents(0).getInline()) {
            described.setLinkTarget(inlineBytes.apply(entry.getExtents(0)));
        }
        return file.isUnlinked() ? described : described.setKey(file.key).setName(TreePaths.name(file.key));
    }

    /** A volume that has taken the name of another gives the same ids to other files. */
    public static void checkEpoch(MountRequest call, long createdAtMs) {
        if (call.getVolumeEpoch() != 0 && call.getVolumeEpoch() != createdAtMs) {
            throw new MountRefusal(
                    MountError.MOUNT_ERROR_STALE,
                    "the mounted volume was deleted, and another has its name now; mount again to use that");
        }
    }
}
