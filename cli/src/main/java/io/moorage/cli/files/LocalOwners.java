package io.moorage.cli.files;

import com.google.common.base.Utf8;
import io.moorage.mount.linux.PosixAcls;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.errors.Reasons;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * Reads and sets the owners and extended attributes of files on this machine. What cannot be carried does not fail a transfer: it is
 * recorded with {@link Transfers#addNotCarried}. Thread-safe.
 */
@NullMarked
public final class LocalOwners {
    static final String OWNERS = "owners";
    static final String ATTRIBUTES = "extended attributes";
    static final String NOT_MOUNTABLE = "the volume is not mountable (`moorage volume set VOLUME --mountable`)";

    /** Java's view has only this namespace, and leaves it out of the names. */
    private static final String NAMESPACE = "user.";

    /** What a volume stores with each attribute besides its name and value, at most. */
    private static final int ATTRIBUTE_OVERHEAD_BYTES = 7;

    private static final String IDS = "unix:uid,gid";

    private final Transfers transfers;
    private final boolean isEnabled;
    /** The owner that new files get. */
    private final Ownership self = findSelf();

    private final Map<Object, Boolean> hasAttributesByDevice = new ConcurrentHashMap<>();

    /** @param isEnabled false to read, set and report nothing */
    public LocalOwners(Transfers transfers, boolean isEnabled) {
        this.transfers = transfers;
        this.isEnabled = isEnabled
                && Path.of("").getFileSystem().supportedFileAttributeViews().contains("unix");
    }

    void reportLostGroupRights(Path file) {
        transfers.addNotCarried(
                "the group's permissions",
                "the group or the ACL of the replaced file cannot be kept",
                "set them again with chgrp and chmod",
                file.toString());
    }

    void reportLostAcl(Path file, IOException cause) {
        transfers.addNotCarried(
                "ACLs",
                "that of a replaced file cannot be read or kept",
                "if it had one, set it again with setfacl",
                file + " (" + Reasons.of(cause) + ")");
    }

    /** Returns the permissions to store for a path. Volumes store no ACLs, and with one, the mode alone would give others more rights. */
    static int modeWithoutAcl(Path path, int mode) {
        try {
            return mode & safeBits(path, mode).orElse(-1);
        } catch (IOException e) {
            // The upload reports this.
            return mode;
        }
    }

    /** Returns the time and the permissions to store for a path, and reports its ACL. */
    Map<String, String> metadataOf(Path path, LocalFile file) {
        try {
            OptionalInt bits = safeBits(path, file.mode());
            if (bits.isPresent()) {
                transfers.addNotCarried(
                        "ACLs",
                        "a volume stores none, and the stored permissions give no user more rights than the ACL did",
                        "save the ACLs with `getfacl -R`",
                        path.toString());
            }
            return new LocalFile(file.size(), file.mtime(), file.mode() & bits.orElse(-1)).metadata();
        } catch (IOException e) {
            transfers.addNotCarried(
                    "ACLs",
                    "they cannot be read, so the stored permissions of a file that has one may be too open",
                    "set TMPDIR to a writable directory that allows programs",
                    path + " (" + Reasons.of(e) + ")");
            return file.metadata();
        }
    }

    /** The ACL of a private file has no effect. Skipping it saves loading the native library. */
    static OptionalInt safeBits(Path path, int mode) throws IOException {
        return mode < 0 || (mode & 077) == 0 ? OptionalInt.empty() : PosixAcls.safeBits(path);
    }

    private static Ownership findSelf() {
        for (String own : List.of("/proc/self", System.getProperty("user.home"))) {
            try {
                return idsOf(Path.of(own));
            } catch (IOException | UnsupportedOperationException e) {
                // Only Linux has /proc.
            }
        }
        return new Ownership(-1, -1, Map.of());
    }

    private static Ownership idsOf(Path path, LinkOption... options) throws IOException {
        Map<String, Object> ids = Files.readAttributes(path, IDS, options);
        return new Ownership(
                Integer.toUnsignedLong((int) ids.getOrDefault("uid", -1)),
                Integer.toUnsignedLong((int) ids.getOrDefault("gid", -1)),
                Map.of());
    }

    /** @param isLink whether to describe a symbolic link itself, which has no attributes */
    Optional<Ownership> read(Path path, boolean isLink) throws IOException {
        if (!isEnabled) {
            return Optional.empty();
        }
        if (isLink) {
            return Optional.of(idsOf(path, LinkOption.NOFOLLOW_LINKS));
        }
        Ownership ids = idsOf(path);
        try {
            return Optional.of(new Ownership(ids.uid(), ids.gid(), readAttributes(path)));
        } catch (IOException e) {
            if (hasAttributes(path)) {
                transfers.addNotCarried(ATTRIBUTES, "they cannot be read", path + " (" + Reasons.of(e) + ")");
            }
            return Optional.of(ids);
        }
    }

    private Map<String, String> readAttributes(Path path) throws IOException {
        UserDefinedFileAttributeView view = Files.getFileAttributeView(path, UserDefinedFileAttributeView.class);
        if (view == null) {
            return Map.of();
        }
        Map<String, String> attributes = new TreeMap<>();
        long bytes = 0;
        for (String name : view.list()) {
            int size = view.size(name);
            bytes += size + Utf8.encodedLength(NAMESPACE + name) + ATTRIBUTE_OVERHEAD_BYTES;
            if (bytes > StoreLimits.MAX_ATTRIBUTE_BYTES) {
                transfers.addNotCarried(ATTRIBUTES, "a volume stores at most 16 KiB for each file", path.toString());
                return Map.of();
            }
            ByteBuffer value = ByteBuffer.allocate(size);
            int length = view.read(name, value);
            attributes.put(NAMESPACE + name, Base64.getEncoder().encodeToString(Arrays.copyOf(value.array(), length)));
        }
        return Collections.unmodifiableMap(attributes);
    }

    /** Whether the file system of a path has extended attributes. Finding that out reads the table of mounts. */
    private boolean hasAttributes(Path path) throws IOException {
        Object device = Files.getAttribute(path, "unix:dev");
        Boolean known = hasAttributesByDevice.get(device);
        if (known == null) {
            known = Files.getFileStore(path).supportsFileAttributeView(UserDefinedFileAttributeView.class);
            hasAttributesByDevice.put(device, known);
        }
        return known;
    }

    /** Records that a file was stored without its ownership, unless this user would get the same file back anyway. */
    void addNotStored(Path path, Ownership ownership, String reason) {
        if (!ownership.withoutAttributes().equals(self)) {
            transfers.addNotCarried(OWNERS, reason, path.toString());
        }
        if (!ownership.attributes().isEmpty()) {
            transfers.addNotCarried(ATTRIBUTES, reason, path.toString());
        }
    }

    /**
     * Gives a path the ownership of an entry. Never follows a symbolic link.
     *
     * @param shown names the file in messages
     * @param setMode runs after the attributes are set, which the mode may forbid, and before the file is given away: its new owner could
     *     replace it with a link, which chmod would follow
     */
    void restore(Path path, Optional<Ownership> stored, Path shown, Transfers.Task setMode) throws IOException {
        if (!isEnabled || stored.isEmpty()) {
            setMode.run();
            return;
        }
        Ownership ownership = stored.get();
        if (!ownership.attributes().isEmpty() && !setAttributes(path, ownership.attributes())) {
            transfers.addNotCarried(ATTRIBUTES, "the target's file system refuses them", shown.toString());
        }
        // The group comes first: a user who may not give a file away may still choose one of their groups.
        boolean hasGroup = setId(path, "unix:gid", ownership.gid());
        setMode.run();
        boolean hasUser = setId(path, "unix:uid", ownership.uid());
        if (!hasGroup || !hasUser) {
            String reason = self.uid() == 0 ? "the target's file system refuses them" : "only root may set them";
            transfers.addNotCarried(OWNERS, reason, shown.toString());
        }
    }

    /** Whether {@link #restore} has given a path the group of its entry. */
    boolean hasStoredGroup(Path path, Optional<Ownership> stored) throws IOException {
        return isEnabled
                && stored.isPresent()
                && idsOf(path).gid() == stored.get().gid();
    }

    private static boolean setAttributes(Path path, Map<String, String> attributes) {
        UserDefinedFileAttributeView view =
                Files.getFileAttributeView(path, UserDefinedFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
        if (view == null) {
            return false;
        }
        boolean hasAll = true;
        for (Map.Entry<String, String> each : attributes.entrySet()) {
            try {
                if (each.getKey().startsWith(NAMESPACE)) {
                    view.write(
                            each.getKey().substring(NAMESPACE.length()),
                            ByteBuffer.wrap(Base64.getDecoder().decode(each.getValue())));
                } else {
                    hasAll = false;
                }
            } catch (IOException e) {
                hasAll = false;
            }
        }
        return hasAll;
    }

    private static boolean setId(Path path, String attribute, long id) {
        try {
            if ((int) Files.getAttribute(path, attribute, LinkOption.NOFOLLOW_LINKS) != (int) id) {
                Files.setAttribute(path, attribute, (int) id, LinkOption.NOFOLLOW_LINKS);
            }
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
