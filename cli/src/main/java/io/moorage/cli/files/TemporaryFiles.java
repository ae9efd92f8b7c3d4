package io.moorage.cli.files;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.NullMarked;

/** Names the temporary files of downloads, and deletes those that remain when the program ends. Thread-safe. */
@NullMarked
final class TemporaryFiles {
    private static final Set<Path> IN_USE = ConcurrentHashMap.newKeySet();

    static {
        Runtime.getRuntime()
                .addShutdownHook(
                        new Thread(() -> IN_USE.forEach(TemporaryFiles::delete), "delete unfinished downloads"));
    }

    private TemporaryFiles() {}

    /** Returns a new path in a directory. Its 64 random bits keep it apart from all keys, and its length does not depend on them. */
    static Path reserveIn(Path directory) {
        Path path = directory.resolve(
                ".moorage-" + Long.toHexString(ThreadLocalRandom.current().nextLong()) + ".part");
        IN_USE.add(path);
        return path;
    }

    /** Deletes a file, or a directory of files, if it exists. */
    static void delete(Path path) {
        try {
            if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
                try (DirectoryStream<Path> files = Files.newDirectoryStream(path)) {
                    for (Path file : files) {
                        Files.deleteIfExists(file);
                    }
                }
            }
            Files.deleteIfExists(path);
        } catch (IOException | DirectoryIteratorException e) {
            // The name, .moorage-….part, tells the user what it is.
        }
        IN_USE.remove(path);
    }
}
