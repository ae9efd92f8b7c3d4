package io.moorage.node.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;

/** Writes and moves of files that are atomic and, on return, synced to disk; and deletion of directory trees. */
public final class DurableFiles {
    private DurableFiles() {}

    /** Creates or replaces a small file. */
    public static void write(Path file, String text) throws IOException {
        write(file, text.getBytes(StandardCharsets.UTF_8));
    }

    /** Creates or replaces a small file. */
    public static void write(Path file, byte[] content) throws IOException {
        Path temporary = file.resolveSibling(file.getFileName() + ".new");
        try (FileChannel channel = FileChannel.open(
                temporary, StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING)) {
            ByteBuffer bytes = ByteBuffer.wrap(content);
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
            channel.force(true);
        }
        move(temporary, file);
    }

    /** Moves a file or directory within one file system. A directory must not exist at its new place. */
    public static void move(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        sync(to.getParent());
        if (!from.getParent().equals(to.getParent())) {
            sync(from.getParent());
        }
    }

    /** Gives a file a second name in another directory, or copies it if the file system has no hard links. The name is not synced. */
    public static void linkOrCopy(Path file, Path directory) throws IOException {
        Path target = directory.resolve(file.getFileName());
        try {
            Files.createLink(target, file);
        } catch (FileSystemException | UnsupportedOperationException e) {
            sync(Files.copy(file, target));
        }
    }

    /** Deletes a file. */
    public static void delete(Path file) throws IOException {
        Files.delete(file);
        sync(file.getParent());
    }

    /** Makes the names in a directory durable. */
    public static void sync(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /** Deletes a directory with its content, if it exists. Not atomic, and not synced. */
    public static void deleteTree(Path directory) throws IOException {
        if (Files.exists(directory)) {
            try (var entries = Files.walk(directory)) {
                for (Path entry : entries.sorted(Comparator.reverseOrder()).toList()) {
                    Files.deleteIfExists(entry);
                }
            }
        }
    }

    /** Whether a file has further hard links, which keep its bytes when it is deleted. True if the file system cannot tell. */
    public static boolean mayHaveOtherNames(Path file) throws IOException {
        return !file.getFileSystem().supportedFileAttributeViews().contains("unix")
                || (int) Files.getAttribute(file, "unix:nlink") > 1;
    }
}
