package io.moorage.sdk.internal;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Writes downloads to this machine. */
@NullMarked
public final class LocalFiles {
    /** These name an open file of the process, which the shell may have redirected to a regular file. */
    private static final Pattern DESCRIPTOR = Pattern.compile("/dev/std(out|err)|/(dev|proc/[^/]+)/fd/\\d+");

    private static final FileAttribute<Set<PosixFilePermission>> PRIVATE =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));

    private LocalFiles() {}

    /** Whether a path leads to a pipe, a device or an open file descriptor. A download must not replace those. */
    public static boolean isStream(Path path) {
        return DESCRIPTOR.matcher(path.toAbsolutePath().normalize().toString()).matches()
                || (Files.exists(path) && !Files.isRegularFile(path) && !Files.isDirectory(path));
    }

    /** Opens a path for which {@link #isStream} holds. Blocks until a pipe has a reader. */
    public static OutputStream openStream(Path path) throws IOException {
        return Files.newOutputStream(
                path, Files.isRegularFile(path) ? StandardOpenOption.APPEND : StandardOpenOption.WRITE);
    }

    public static void write(Path path, InputStream content) throws IOException {
        if (isStream(path)) {
            try (OutputStream out = openStream(path)) {
                content.transferTo(out);
            }
        } else {
            replace(path, content);
        }
    }

    /** Replaces or creates a file atomically. At no time may more users read the new content than could read the old. */
    private static void replace(Path path, InputStream content) throws IOException {
        Path target = Files.isSymbolicLink(path) && Files.exists(path) ? path.toRealPath() : path;
        Path partial = target.toAbsolutePath().resolveSibling(".moorage-" + UUID.randomUUID());
        Optional<PosixFileAttributes> old = attributesOf(target);
        try {
            boolean isCopy = old.filter(LocalFiles::mayHaveAcl).isPresent() && Files.isReadable(target);
            if (isCopy) {
                // Java has no other way to pass on a POSIX ACL.
                Files.copy(target, partial, StandardCopyOption.COPY_ATTRIBUTES);
                Files.setPosixFilePermissions(partial, PRIVATE.value());
            }
            try (FileChannel out = FileChannel.open(
                    partial,
                    Set.of(
                            isCopy ? StandardOpenOption.TRUNCATE_EXISTING : StandardOpenOption.CREATE_NEW,
                            StandardOpenOption.WRITE),
                    old.isPresent() ? new FileAttribute<?>[] {PRIVATE} : new FileAttribute<?>[0])) {
                content.transferTo(Channels.newOutputStream(out));
                if (old.isPresent()) {
                    out.force(false);
                }
            }
            if (old.isPresent()) {
                inherit(Files.getFileAttributeView(partial, PosixFileAttributeView.class), old.get());
            }
            Files.move(partial, target, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    /** With an ACL, the group's bits are its mask. As plain bits, they could let the group read what it could not. */
    private static boolean mayHaveAcl(PosixFileAttributes file) {
        return file.isRegularFile()
                && file.permissions().contains(PosixFilePermission.GROUP_READ)
                && !file.permissions().contains(PosixFilePermission.OTHERS_READ);
    }

    private static Optional<PosixFileAttributes> attributesOf(Path file) throws IOException {
        try {
            return Optional.of(Files.readAttributes(file, PosixFileAttributes.class));
        } catch (NoSuchFileException | UnsupportedOperationException e) {
            return Optional.empty();
        }
    }

    private static void inherit(PosixFileAttributeView file, PosixFileAttributes old) throws IOException {
        Set<PosixFilePermission> permissions = new HashSet<>(old.permissions());
        try {
            file.setGroup(old.group());
        } catch (IOException e) {
            // The rights of the old group must not pass to this user's.
            permissions.removeAll(PosixFilePermissions.fromString("---rwx---"));
        }
        if (!file.readAttributes().permissions().equals(permissions)) {
            file.setPermissions(permissions);
        }
        try {
            file.setOwner(old.owner());
        } catch (IOException e) {
            // Only root may give a file away.
        }
    }
}
