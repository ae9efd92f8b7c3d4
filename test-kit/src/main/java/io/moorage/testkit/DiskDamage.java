package io.moorage.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Finds files of storage nodes and damages them as bad disks and crashes do. */
public final class DiskDamage {
    /** Matches the names of extent files. */
    public static final Predicate<String> EXTENTS = name -> name.endsWith(".ext");

    /** Matches the names of the Raft log files that are being appended to. */
    public static final Predicate<String> OPEN_LOGS = name -> name.startsWith("log_inprogress_");

    private DiskDamage() {}

    /**
     * Returns all matching files below a directory in the order of their paths. Skips files that a node deletes
     * meanwhile.
     */
    public static List<Path> find(Path directory, Predicate<String> name) throws IOException {
        List<Path> found = new ArrayList<>();
        if (!Files.exists(directory)) {
            return found;
        }
        Files.walkFileTree(directory, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (name.test(file.getFileName().toString())) {
                    found.add(file);
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException cause) throws IOException {
                if (cause instanceof NoSuchFileException) {
                    return FileVisitResult.CONTINUE;
                }
                throw cause;
            }
        });
        found.sort(null);
        return found;
    }

    /** @throws NoSuchFileException if the file was deleted meanwhile */
    public static void flipBit(Path file, long position) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            ByteBuffer one = ByteBuffer.allocate(1);
            channel.read(one, position);
            one.put(0, (byte) (one.get(0) ^ 0x10));
            channel.write(one.rewind(), position);
        }
    }

    /** Deletes a directory with everything in it, as the replacement of a disk does. It need not exist. */
    public static void deleteTree(Path directory) throws IOException {
        for (int attempt = 1; Files.exists(directory); attempt++) {
            try (var files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.deleteIfExists(file);
                }
                return;
            } catch (DirectoryNotEmptyException | UncheckedIOException e) {
                // A running node has added or removed a file meanwhile.
                if (attempt == 10) {
                    throw e;
                }
            }
        }
    }

    /** Returns the files below a directory that contain any of some ASCII texts. */
    public static List<Path> filesWith(Path directory, String... texts) throws IOException {
        List<Path> found = new ArrayList<>();
        for (Path file : find(directory, name -> !name.startsWith("librocksdb"))) {
            try {
                if (Stream.of(texts).anyMatch(Files.readString(file, StandardCharsets.ISO_8859_1)::contains)) {
                    found.add(file);
                }
            } catch (NoSuchFileException e) {
                // A node has deleted it meanwhile.
            }
        }
        return found;
    }
}
