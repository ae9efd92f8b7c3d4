package io.moorage.node.store.trees;

import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tree.ContentMetadata;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.tree.PosixMetadata;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.ExtendedAttribute;
import io.moorage.protocol.v1.FileTimestamp;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.PosixChange;
import io.moorage.protocol.v1.PosixFields;
import java.time.Instant;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The rules for the {@link PosixFields} of entries.
 *
 * <p>Writers that know only keys choose fields by the metadata of {@link PosixMetadata}. That metadata always agrees with the fields,
 * because whatever changes a field removes its item. An entry that is copied or restored therefore needs no rule of its own.
 */
@NullMarked
public final class FileFields {

    /** Anyone may write at first, as in an empty directory of Kubernetes: pods run as any user. */
    static final PosixFields ROOT = PosixFields.newBuilder()
            .setFileId(TreePaths.ROOT_ID)
            .setMode(FileModes.DIRECTORY | 0777)
            .setInheritedMode(true)
            .build();

    private static final String USER_NAMESPACE = "user.";

    /** Narrower than what {@link java.time.Instant#parse} accepts, which depends on the JDK. */
    private static final Pattern UTC_TIME =
            Pattern.compile("\\d{4}-\\d\\d-\\d\\dT([01]\\d|2[0-3]):\\d\\d:[0-5]\\d(\\.\\d{1,9})?Z");

    private FileFields() {}

    public static FileTimestamp time(long ms) {
        return FileModes.timestamp(Instant.ofEpochMilli(ms));
    }

    /** Returns the fields of an entry for which no writer has chosen any: the owner and the permissions of its directory. */
    static PosixFields.Builder inherited(PosixFields directory, Entry entry) {
        int permissions = directory.getMode() & (isDirectory(entry) ? FileModes.SETGID | 0777 : 0666);
        return PosixFields.newBuilder()
                .setMode(permissions)
                .setInheritedMode(true)
                .setUid(directory.getUid())
                .setGid(directory.getGid())
                .setModified(time(entry.getModifiedAtMs()));
    }

    /** Returns the fields of an entry that replaces a file or directory: a put keeps owner, permissions and extended attributes. */
    static PosixFields.Builder kept(PosixFields replaced, Entry entry) {
        // A new content must not run with the rights that were given to the old one.
        int mode =
                isDirectory(entry) ? replaced.getMode() : replaced.getMode() & ~(FileModes.SETUID | FileModes.SETGID);
        return replaced.toBuilder().clearLinks().setMode(mode).setModified(time(entry.getModifiedAtMs()));
    }

    /** Applies the metadata of an entry to its fields, and makes the type one that the entry can have. */
    static PosixFields.Builder complete(PosixFields.Builder fields, Entry entry) {
        Map<String, String> metadata = new TreeMap<>();
        entry.getMetadataList().forEach(item -> metadata.put(item.getName(), item.getValue()));
        int permissions = fields.getMode() & FileModes.PERMISSION_BITS;
        OptionalInt chosen = PosixMetadata.mode(metadata, isDirectory(entry));
        if (UTC_TIME.matcher(metadata.getOrDefault(PosixMetadata.MTIME, "")).matches()) {
            PosixMetadata.mtime(metadata).map(FileModes::timestamp).ifPresent(fields::setModified);
        }
        int type = possibleType(PosixMetadata.isSymlink(metadata) ? FileModes.LINK : FileModes.type(fields), entry);
        return fields.setMode(type | (type == FileModes.LINK ? 0777 : chosen.orElse(permissions)))
                .setInheritedMode(fields.getInheritedMode() && chosen.isEmpty());
    }

    private static int possibleType(int wanted, Entry entry) {
        if (isDirectory(entry)) {
            return FileModes.DIRECTORY;
        }
        boolean isPossible = switch (wanted) {
            case FileModes.LINK ->
                entry.getSize() <= FileModes.MAX_LINK_BYTES
                        && entry.getExtentsCount() == 1
                        && entry.getExtents(0).getInline();
            case FileModes.FIFO, FileModes.SOCKET -> entry.getSize() == 0;
            default -> false;
        };
        return isPossible ? wanted : FileModes.REGULAR;
    }

    private static boolean isDirectory(Entry entry) {
        return entry.getKind() == EntryKind.ENTRY_KIND_DIRECTORY;
    }

    /** Notes an append or a cut that came by key. A link or FIFO becomes a regular file by it. */
    public static void noteForeignWrite(Entry.Builder entry, long timeMs) {
        if (entry.hasPosix()) {
            touch(entry, timeMs);
            entry.getPosixBuilder()
                    .setMode(FileModes.REGULAR | (entry.getPosix().getMode() & 01777));
        }
    }

    /** Sets the times of an entry whose bytes or names have changed. */
    public static void touch(Entry.Builder entry, long timeMs) {
        entry.getPosixBuilder().setModified(time(timeMs)).setChanged(time(timeMs));
        removeMetadata(entry, PosixMetadata.MTIME);
        removeMetadata(entry, PosixMetadata.SYMLINK);
    }

    /** Carries out chmod, chown, utimens, setxattr and removexattr. Throws {@link MountRefusal} if an attribute cannot be changed. */
    public static void change(Entry.Builder entry, PosixChange change, long timeMs, int format) {
        PosixFields.Builder fields = entry.getPosixBuilder().setChanged(time(timeMs));
        if (change.hasPermissions()) {
            fields.setMode(FileModes.type(fields) | (change.getPermissions() & FileModes.PERMISSION_BITS))
                    .clearInheritedMode();
            removeMetadata(entry, PosixMetadata.MODE);
        }
        if (change.hasUid()) {
            fields.setUid(change.getUid());
        }
        if (change.hasGid()) {
            fields.setGid(change.getGid());
        }
        if (change.hasModified() || change.getModifiedNow()) {
            fields.setModified(change.getModifiedNow() ? time(timeMs) : change.getModified());
            removeMetadata(
                    entry,
                    format >= StoreFormat.REPLACEMENT ? ContentMetadata::describesTime : PosixMetadata.MTIME::equals);
        }
        if (change.hasSetAttribute() || !change.getRemoveAttribute().isEmpty()) {
            changeAttributes(fields, change);
        }
    }

    private static void changeAttributes(PosixFields.Builder fields, PosixChange change) {
        Map<String, ExtendedAttribute> attributes = new TreeMap<>();
        fields.getAttributesList().forEach(each -> attributes.put(each.getName(), each));
        if (!change.getRemoveAttribute().isEmpty() && attributes.remove(change.getRemoveAttribute()) == null) {
            throw noAttribute(change.getRemoveAttribute());
        }
        if (change.hasSetAttribute()) {
            String name = change.getSetAttribute().getName();
            if (!name.startsWith(USER_NAMESPACE)
                    || name.equals(USER_NAMESPACE)
                    || name.indexOf(0) >= 0
                    || Keys.utf8(name).length > TreePaths.MAX_NAME_BYTES) {
                throw new MountRefusal(
                        MountError.MOUNT_ERROR_INVALID,
                        "attribute " + KeyRules.show(name) + " must begin with 'user.' and have at most 255 bytes");
            }
            boolean existed = attributes.put(name, change.getSetAttribute()) != null;
            if (existed && change.getAttributeMustBeNew()) {
                throw new MountRefusal(
                        MountError.MOUNT_ERROR_EXISTS, "attribute " + KeyRules.show(name) + " exists already");
            } else if (!existed && change.getAttributeMustExist()) {
                throw noAttribute(name);
            }
            int bytes = FileModes.attributeBytes(attributes.values());
            if (bytes > StoreLimits.MAX_ATTRIBUTE_BYTES) {
                throw new MountRefusal(
                        MountError.MOUNT_ERROR_NO_SPACE,
                        "the attributes of the file would have " + bytes + " bytes; at most "
                                + StoreLimits.MAX_ATTRIBUTE_BYTES + " are allowed");
            }
        }
        fields.clearAttributes().addAllAttributes(attributes.values());
    }

    private static MountRefusal noAttribute(String name) {
        return new MountRefusal(
                MountError.MOUNT_ERROR_NO_ATTRIBUTE, "the file has no attribute " + KeyRules.show(name));
    }

    /** Removes the times and digests that clients have stored for the former bytes of an entry, in any volume. */
    public static void dropContentMetadata(Entry.Builder entry, int format) {
        if (format >= StoreFormat.REPLACEMENT) {
            removeMetadata(entry, ContentMetadata::describesContent);
        }
    }

    private static void removeMetadata(Entry.Builder entry, String name) {
        removeMetadata(entry, name::equals);
    }

    private static void removeMetadata(Entry.Builder entry, Predicate<String> name) {
        for (int i = entry.getMetadataCount() - 1; i >= 0; i--) {
            if (name.test(entry.getMetadata(i).getName())) {
                entry.removeMetadata(i);
            }
        }
    }

    /**
     * Compares the fields that a restore brings back. An entry from before its volume became mountable has none, and equals any: otherwise
     * every key would differ from an older snapshot.
     */
    public static boolean isSame(Entry one, Entry other) {
        if (HardLinks.tagOf(one) != HardLinks.tagOf(other)) {
            return false;
        }
        return !one.hasPosix()
                || !other.hasPosix()
                || (FileModes.portable(one.getPosix()).equals(FileModes.portable(other.getPosix()))
                        && one.getImplied() == other.getImplied());
    }
}
