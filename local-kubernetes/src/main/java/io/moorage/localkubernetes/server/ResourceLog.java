package io.moorage.localkubernetes.server;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.io.ByteStreams;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The append-only log of a {@link ResourceStore}, in two equal files: it has keys without which stored data is lost. {@link LogContent} has
 * the format. Thread-safe.
 *
 * <p>Compaction writes new files and replaces each old one in a single step. {@link #force} is a group commit: one writer syncs for all that
 * have appended so far.
 */
final class ResourceLog implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ResourceLog.class);

    /** @param inode tells the file from one that has replaced it */
    private record OpenFile(Path path, FileChannel channel, Object inode) {}

    private final Path file;
    private final Path copy;
    private List<OpenFile> open = List.of();

    /** Of all bytes that each file should have. */
    private final CRC32C checksum = new CRC32C();

    private long size;
    /** Number of changes that were appended; the first is 1. */
    private long appended;
    /** Number of the last change that is known to be on disk. */
    private long forced;

    private boolean forcing;

    /** Call {@link #read} and {@link #rewrite} before the first append. */
    ResourceLog(Path file, Path copy) {
        this.file = file;
        this.copy = copy;
    }

    /**
     * Adds the newest readable state of each resource to a map, and returns the resource version.
     *
     * @throws IOException if a damaged file must be moved away first. The other file then has all that is readable in either
     */
    long read(Map<ResourceStore.Key, ObjectNode> objects) throws IOException {
        PrivateFiles.createDirectory(file.getParent());
        LogContent first = LogContent.read(file);
        LogContent second = LogContent.read(copy);
        long version = Math.max(first.version(), second.version());
        objects.putAll(first.mergedWith(second));
        if (first.hasDamagedLine() && second.covers(first)) {
            throw damaged(file, first, "its copy " + copy + " is whole");
        }
        if (!first.covers(second)
                && !second.covers(first)
                && first.damage().or(second::damage).isPresent()) {
            boolean isFirst = first.damage().isPresent();
            Path other = isFirst ? copy : file;
            PrivateFiles.replace(other, LogContent.snapshot(version, objects));
            throw damaged(
                    isFirst ? file : copy,
                    isFirst ? first : second,
                    "all readable resources are now in " + other + ", but some may be missing or older");
        }
        if (version > 0 && !first.covers(second)) {
            LOG.warn("{} was behind its copy {}, and is written anew from it", file, copy);
        } else if (second.damage().isPresent()) {
            LOG.warn("{} was damaged, and is written anew from {}; check the disk", copy, file);
        }
        return version;
    }

    private static IOException damaged(Path path, LogContent content, String outlook) {
        return new IOException(
                path + " is damaged " + content.damage().orElseThrow() + "; move it away, and start again: " + outlook
                        + ". The damaged file has secret keys, so delete it when all volumes can be read");
    }

    /**
     * Appends a change. It survives a crash of this program at once, and a crash of the machine after {@link #force}.
     *
     * @return the change's number
     */
    synchronized long append(byte[] line) {
        for (OpenFile each : open) {
            try {
                if (each.channel.position() != size) {
                    // A full disk has cut the former change short. Another line after it would be taken for damage.
                    each.channel.truncate(size);
                }
                write(each.channel, line);
            } catch (IOException e) {
                throw new UncheckedIOException(each.path + " cannot be written", e);
            }
        }
        size += line.length;
        checksum.update(line);
        return ++appended;
    }

    private static void write(FileChannel channel, byte[] content) throws IOException {
        // The JDK keeps a direct buffer as large as the longest write of each thread.
        for (int done = 0; done < content.length; ) {
            done += channel.write(ByteBuffer.wrap(content, done, Math.min(content.length - done, 64 << 10)));
        }
    }

    /** Blocks until a change and all before it are on disk. */
    void force(long number) {
        List<OpenFile> targets;
        long upTo;
        synchronized (this) {
            while (forcing && forced < number) {
                try {
                    wait();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw new IllegalStateException(
                            "interrupted while waiting for a resource to be written to disk", e);
                }
            }
            if (forced >= number) {
                return;
            }
            forcing = true;
            upTo = appended;
            targets = open;
        }
        boolean done = false;
        try {
            for (OpenFile target : targets) {
                target.channel.force(false);
            }
            done = true;
        } catch (java.nio.channels.ClosedChannelException e) {
            // Compaction replaced the file meanwhile, and synced the new one.
            done = true;
        } catch (IOException e) {
            throw new UncheckedIOException(file + " cannot be written", e);
        } finally {
            synchronized (this) {
                forcing = false;
                forced = done ? Math.max(forced, upTo) : forced;
                notifyAll();
            }
        }
    }

    synchronized long size() {
        return size;
    }

    /** Replaces both files by a snapshot. */
    synchronized void rewrite(byte[] snapshot) {
        List<OpenFile> next = new ArrayList<>();
        List<OpenFile> unused = next;
        try {
            for (Path path : List.of(file, copy)) {
                // A data directory that was deleted as a whole must not reappear.
                if (Files.notExists(path.getParent())
                        && Files.exists(path.getParent().getParent())) {
                    PrivateFiles.createDirectory(path.getParent());
                }
                Files.deleteIfExists(temporary(path));
                FileChannel channel = PrivateFiles.open(temporary(path));
                next.add(new OpenFile(path, channel, inode(temporary(path))));
                write(channel, snapshot);
                channel.force(true);
            }
            Files.move(temporary(file), file, StandardCopyOption.ATOMIC_MOVE);
            // From here on, appends must reach the new file, also if the copy cannot follow.
            unused = open;
            open = next;
            size = snapshot.length;
            checksum.reset();
            checksum.update(snapshot);
            PrivateFiles.syncDirectory(file.getParent());
            forced = appended;
            Files.move(temporary(copy), copy, StandardCopyOption.ATOMIC_MOVE);
            PrivateFiles.syncDirectory(copy.getParent());
        } catch (IOException e) {
            throw new UncheckedIOException(file + " cannot be compacted", e);
        } finally {
            unused.forEach(each -> closeQuietly(each.channel));
        }
    }

    private static Path temporary(Path path) {
        return path.resolveSibling(path.getFileName() + ".new");
    }

    /** Returns a file that does not have what was written. Empty also if both are gone or replaced: the directory may be another one now. */
    synchronized Optional<Path> findDamaged() {
        return open.stream().anyMatch(ResourceLog::isInPlace)
                ? open.stream()
                        .filter(each -> !isInPlace(each) || !hasContent(each.path))
                        .map(OpenFile::path)
                        .findFirst()
                : Optional.empty();
    }

    private static boolean isInPlace(OpenFile each) {
        return Objects.equals(each.inode, inode(each.path));
    }

    /** Returns null if the file is missing, or its file system has no inodes. */
    private static Object inode(Path path) {
        try {
            return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
        } catch (IOException e) {
            return null;
        }
    }

    private boolean hasContent(Path path) {
        try (CheckedInputStream in = new CheckedInputStream(Files.newInputStream(path), new CRC32C())) {
            // Further bytes are the rest of an append to a full disk.
            return ByteStreams.exhaust(ByteStreams.limit(in, size)) == size
                    && in.getChecksum().getValue() == checksum.getValue();
        } catch (IOException e) {
            return false;
        }
    }

    private static void closeQuietly(FileChannel channel) {
        try {
            channel.close();
        } catch (IOException e) {
            // The exception that led here is reported.
        }
    }

    @Override
    public synchronized void close() throws IOException {
        for (OpenFile each : open) {
            each.channel.force(true);
            each.channel.close();
        }
    }
}
