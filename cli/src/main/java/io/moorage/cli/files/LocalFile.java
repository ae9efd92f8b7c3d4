package io.moorage.cli.files;

import io.moorage.protocol.Hashes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermission;
import java.security.MessageDigest;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Base64;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Size, modification time and permissions of a file on this machine. Two values are equal if the file did not change in
 * between. Time and permissions are stored as metadata of the entry, and restored by a download. Immutable.
 *
 * @param mode permission bits; -1 if the file system has none
 */
record LocalFile(long size, Instant mtime, int mode) {
    /** Metadata key of the modification time: RFC 3339 with nanoseconds. */
    private static final String MTIME = "mtime";
    /** Metadata key of the permissions: octal with a leading 0. */
    private static final String MODE = "mode";

    private static final int BUFFER_BYTES = 256 * 1024;
    /** From bit 0 on. */
    private static final PosixFilePermission[] PERMISSION_BITS = {
        PosixFilePermission.OTHERS_EXECUTE, PosixFilePermission.OTHERS_WRITE, PosixFilePermission.OTHERS_READ,
        PosixFilePermission.GROUP_EXECUTE, PosixFilePermission.GROUP_WRITE, PosixFilePermission.GROUP_READ,
        PosixFilePermission.OWNER_EXECUTE, PosixFilePermission.OWNER_WRITE, PosixFilePermission.OWNER_READ
    };

    static LocalFile of(Path path) throws IOException {
        int mode = -1;
        if (hasPermissions(path)) {
            mode = 0;
            Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(path);
            for (int bit = 0; bit < PERMISSION_BITS.length; bit++) {
                mode |= permissions.contains(PERMISSION_BITS[bit]) ? 1 << bit : 0;
            }
        }
        return new LocalFile(Files.size(path), Files.getLastModifiedTime(path).toInstant(), mode);
    }

    private static boolean hasPermissions(Path path) throws IOException {
        return Files.getFileStore(path).supportsFileAttributeView("posix");
    }

    Map<String, String> metadata() {
        Map<String, String> metadata = new TreeMap<>();
        metadata.put(MTIME, mtime.toString());
        if (mode >= 0) {
            metadata.put(MODE, "0" + Integer.toOctalString(mode));
        }
        return metadata;
    }

    /**
     * Whether a file already has the content of an entry: the same size and modification time and, if the server has
     * it, the same SHA-256.
     *
     * @param compareDigest false to compare size and time only
     */
    static boolean hasContentOf(Path path, RemoteFiles.Entry entry, boolean compareDigest) throws IOException {
        LocalFile file = of(path);
        return !entry.isDirectory()
                && entry.size() == file.size
                && file.mtime.toString().equals(entry.metadata().get(MTIME))
                && (!compareDigest
                        || entry.sha256().isEmpty()
                        || MessageDigest.isEqual(entry.sha256().get(), sha256(path)));
    }

    /**
     * Sets the time and permissions that an entry's metadata contain. Values in another format belong to other
     * programs, and are ignored.
     */
    static void restore(Path path, Map<String, String> metadata) throws IOException {
        String mode = metadata.getOrDefault(MODE, "");
        if (mode.matches("0[0-7]{1,3}") && hasPermissions(path)) {
            int bits = Integer.parseInt(mode, 8);
            Set<PosixFilePermission> permissions = EnumSet.noneOf(PosixFilePermission.class);
            for (int bit = 0; bit < PERMISSION_BITS.length; bit++) {
                if ((bits & 1 << bit) != 0) {
                    permissions.add(PERMISSION_BITS[bit]);
                }
            }
            Files.setPosixFilePermissions(path, permissions);
        }
        try {
            String mtime = metadata.get(MTIME);
            if (mtime != null) {
                Files.setLastModifiedTime(path, FileTime.from(Instant.parse(mtime)));
            }
        } catch (DateTimeException e) {
            // Written by another program.
        }
    }

    static byte[] sha256(Path file) throws IOException {
        MessageDigest digest = Hashes.newSha256();
        byte[] buffer = new byte[BUFFER_BYTES];
        try (InputStream in = Files.newInputStream(file)) {
            for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
                digest.update(buffer, 0, n);
            }
        }
        return digest.digest();
    }

    /** Returns the value of the Repr-Digest header (RFC 9530). */
    static String reprDigest(byte[] sha256) {
        return "sha-256=:" + Base64.getEncoder().encodeToString(sha256) + ":";
    }
}
