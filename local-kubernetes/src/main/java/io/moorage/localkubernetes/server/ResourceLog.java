package io.moorage.localkubernetes.server;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * The append-only file of a {@link ResourceStore}: one line for each change, its CRC32C in hexadecimal followed by
 * JSON. Thread-safe.
 *
 * <p>A last line that a crash cut short is dropped; damage anywhere else is an error. Compaction writes a new file and
 * replaces the old one in a single step. {@link #force} is a group commit: one writer syncs for all that have appended
 * so far.
 */
final class ResourceLog implements AutoCloseable {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int CHECKSUM_LENGTH = 8;

    private final Path file;
    private FileChannel channel;
    private long size;
    /** Number of changes that were appended; the first is 1. */
    private long appended;
    /** Number of the last change that is known to be on disk. */
    private long forced;

    private boolean forcing;

    private ResourceLog(Path file) {
        this.file = file;
    }

    /** Opens the file and replays its changes. @throws IOException if it is damaged or cannot be read */
    static ResourceLog open(Path file, Consumer<JsonNode> replay) throws IOException {
        PrivateFiles.createDirectory(file.getParent());
        ResourceLog log = new ResourceLog(file);
        long good = Files.exists(file) ? log.read(replay) : 0;
        log.channel = PrivateFiles.open(file);
        log.channel.truncate(good);
        log.channel.position(good);
        log.size = good;
        return log;
    }

    private long read(Consumer<JsonNode> replay) throws IOException {
        long total = Files.size(file);
        long good = 0;
        int number = 0;
        // This reader replaces a character that was cut in half; the checksum then rejects its line.
        try (BufferedReader reader =
                new BufferedReader(new InputStreamReader(Files.newInputStream(file), StandardCharsets.UTF_8))) {
            for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                number++;
                long end = good + line.getBytes(StandardCharsets.UTF_8).length + 1;
                JsonNode change = parse(line);
                if (change == null || end > total) {
                    if (end < total) {
                        throw new IOException(file + " is damaged at line " + number
                                + "; restore it from a backup, or move it away to start without resources");
                    }
                    return good;
                }
                replay.accept(change);
                good = end;
            }
        }
        return good;
    }

    private static JsonNode parse(String line) {
        if (line.length() <= CHECKSUM_LENGTH
                || !line.substring(0, CHECKSUM_LENGTH).equals(checksum(line.substring(CHECKSUM_LENGTH)))) {
            return null;
        }
        try {
            return JSON.readTree(line.substring(CHECKSUM_LENGTH));
        } catch (JsonProcessingException e) {
            return null;
        }
    }

    private static String checksum(String text) {
        CRC32C crc = new CRC32C();
        crc.update(text.getBytes(StandardCharsets.UTF_8));
        return String.format("%08x", crc.getValue());
    }

    /**
     * Appends a change. It survives a crash of this program at once, and a crash of the machine after {@link #force}.
     *
     * @return the change's number
     */
    synchronized long append(ObjectNode change) {
        try {
            if (channel.position() != size) {
                // A full disk has cut the former change short. Another line after it would make the file a damaged one.
                channel.truncate(size);
            }
            size += write(channel, change);
            return ++appended;
        } catch (IOException e) {
            throw new UncheckedIOException(file + " cannot be written", e);
        }
    }

    private static int write(FileChannel channel, ObjectNode change) throws IOException {
        String json = JSON.writeValueAsString(change);
        ByteBuffer line = ByteBuffer.wrap((checksum(json) + json + "\n").getBytes(StandardCharsets.UTF_8));
        int length = line.remaining();
        while (line.hasRemaining()) {
            channel.write(line);
        }
        return length;
    }

    /** Blocks until a change and all before it are on disk. */
    void force(long number) {
        FileChannel target;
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
            target = channel;
        }
        boolean done = false;
        try {
            target.force(false);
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

    /** Replaces the file by one with these changes only. */
    synchronized void rewrite(Iterable<ObjectNode> changes) {
        Path temporary = file.resolveSibling(file.getFileName() + ".new");
        List<FileChannel> opened = new ArrayList<>();
        try {
            Files.deleteIfExists(temporary);
            FileChannel next = PrivateFiles.open(temporary);
            opened.add(next);
            long written = 0;
            for (ObjectNode change : changes) {
                written += write(next, change);
            }
            next.force(true);
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            FileChannel old = channel;
            channel = next;
            size = written;
            forced = appended;
            opened.clear();
            old.close();
        } catch (IOException e) {
            throw new UncheckedIOException(file + " cannot be compacted", e);
        } finally {
            for (FileChannel left : opened) {
                closeQuietly(left);
            }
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
        channel.force(true);
        channel.close();
    }
}
