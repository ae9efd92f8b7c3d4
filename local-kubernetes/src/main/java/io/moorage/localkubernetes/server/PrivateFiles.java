package io.moorage.localkubernetes.server;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.Set;

/**
 * Files and directories that only their owner can read. A file system without POSIX permissions (Windows) keeps its
 * own.
 */
public final class PrivateFiles {
    private static final Set<PosixFilePermission> DIRECTORY = PosixFilePermissions.fromString("rwx------");
    private static final Set<PosixFilePermission> FILE = PosixFilePermissions.fromString("rw-------");

    private PrivateFiles() {}

    /** Creates a directory, or takes the permissions of group and others from an existing one. */
    public static void createDirectory(Path directory) throws IOException {
        Files.createDirectories(directory);
        if (hasPermissions(directory)
                && !Files.getPosixFilePermissions(directory).equals(DIRECTORY)) {
            try {
                Files.setPosixFilePermissions(directory, DIRECTORY);
            } catch (FileSystemException e) {
                // The root of a container's volume often belongs to another user. What is created in it is still
                // private.
                if (!Files.isWritable(directory)) {
                    throw e;
                }
            }
        }
    }

    /**
     * Writes a file so that readers, and a crash, find the old or the new content, never a part. Creates its directory.
     */
    public static void replace(Path file, byte[] content) throws IOException {
        createDirectory(file.getParent());
        Path temporary = file.resolveSibling(file.getFileName() + ".new");
        // What a crash has left may have other permissions.
        Files.deleteIfExists(temporary);
        try (FileChannel out = open(temporary)) {
            ByteBuffer bytes = ByteBuffer.wrap(content);
            while (bytes.hasRemaining()) {
                out.write(bytes);
            }
            out.force(true);
        }
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    /** Makes the names in a directory durable, where the file system can. */
    static void syncDirectory(Path directory) {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        } catch (IOException e) {
            // Windows and some network file systems sync no directories.
        }
    }

    /** Opens a file for writing, and creates it if it is missing. */
    public static FileChannel open(Path file) throws IOException {
        FileAttribute<?>[] permissions = hasPermissions(file.getParent())
                ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(FILE)}
                : new FileAttribute<?>[0];
        return FileChannel.open(file, Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE), permissions);
    }

    /** As {@link #replace(Path, byte[])}, but does nothing if the file has this content. */
    public static void update(Path file, byte[] content) throws IOException {
        if (!Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), content)) {
            replace(file, content);
        }
    }

    /** Writes a file as UTF-8; see {@link #replace(Path, byte[])}. */
    public static void replace(Path file, String content) throws IOException {
        replace(file, content.getBytes(StandardCharsets.UTF_8));
    }

    private static boolean hasPermissions(Path path) throws IOException {
        return Files.getFileStore(path).supportsFileAttributeView("posix");
    }
}
