package io.moorage.node.extent;

import com.sun.nio.file.ExtendedOpenOption;
import io.moorage.node.extent.SpaceUsage.FileId;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.SystemFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs the index when a store is opened. Files that are not sealed are read from header to header: finished extents that the
 * index lost in a crash are added again, and damaged ones are removed, so that they are fetched from another replica. Then all
 * files are sealed; new extents go to new files, so that a torn end of a file is never overwritten.
 *
 * <p><b>Parts of different ages.</b> A seal has the length of its file, so a file that was shortened, or replaced by another copy, is read
 * again. The number of a file is never used twice: a seal or an extent of the former file would pass for one of the new file.
 *
 * <p><b>Suspect files.</b> After a failed sync the page cache still shows data that may not be on the disk, and a later sync may
 * succeed without writing it (Rebello et al., "Can Applications Recover from fsync Failures?", 2020). A file whose sync failed
 * gets a mark, a file beside it. Recovery believes its extents that are not in the index only if direct reads find them on the
 * disk. The mark itself need not be durable: if the machine restarts, the misleading page cache is gone too.
 */
final class ExtentRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(ExtentRecovery.class);
    private static final String SUSPECT_SUFFIX = ".suspect";

    /** Other names, such as those of copies that a sync tool has made, are left alone. */
    private static final Pattern FILE_NAME = Pattern.compile("\\d{1,18}\\.ext");

    private static final Pattern VOLUME_NAME = Pattern.compile("[0-9a-f]{1,16}");

    private final Path directory;
    private final ExtentIndex index;
    private final SpaceUsage usage;
    private final Map<FileId, Long> sizes = new HashMap<>();
    /** For the files that were read: where their chain of headers ends. */
    private final Map<FileId, Long> chainEnds = new HashMap<>();

    private final Set<Path> incomplete = new TreeSet<>();
    private long highestFile;

    ExtentRecovery(Path directory, ExtentIndex index, SpaceUsage usage) {
        this.directory = directory;
        this.index = index;
        this.usage = usage;
    }

    /** Returns the files that lack extents which the index had, or that are missing. */
    List<Path> run() throws IOException {
        Map<FileId, Long> seals = index.sealedFiles();
        List<Path> suspects = new ArrayList<>();
        for (Path volumeDirectory : SystemFiles.listOthers(directory.resolve("volumes"))) {
            if (!VOLUME_NAME.matcher(volumeDirectory.getFileName().toString()).matches()) {
                continue;
            }
            long volume = Long.parseUnsignedLong(volumeDirectory.getFileName().toString(), 16);
            for (Path file : SystemFiles.listOthers(volumeDirectory)) {
                String name = file.getFileName().toString();
                if (!FILE_NAME.matcher(name).matches()) {
                    continue;
                }
                long number = Long.parseLong(name.substring(0, name.length() - 4));
                FileId id = new FileId(volume, number);
                highestFile = Math.max(highestFile, number);
                long size = Files.size(file);
                sizes.put(id, size);
                usage.addFile(volume, number, size);
                boolean suspect = Files.exists(suspectMark(file));
                if (suspect) {
                    suspects.add(file);
                }
                Long sealedSize = seals.get(id);
                if (suspect || sealedSize == null || sealedSize != size && sealedSize != ExtentIndex.UNKNOWN_LENGTH) {
                    chainEnds.put(id, readFile(file, volume, number, suspect));
                }
            }
        }
        countLiveBytes();
        updateSeals(seals);
        for (Path file : suspects) {
            Files.deleteIfExists(suspectMark(file));
        }
        if (!incomplete.isEmpty()) {
            LOG.warn(
                    "these extent files are missing or incomplete; other replicas are asked for their extents: {}",
                    incomplete);
        }
        return List.copyOf(incomplete);
    }

    private void updateSeals(Map<FileId, Long> seals) throws IOException {
        boolean hasChanged = !chainEnds.isEmpty() || !incomplete.isEmpty();
        for (FileId id : seals.keySet()) {
            if (!sizes.containsKey(id)) {
                highestFile = Math.max(highestFile, id.file());
                index.deleteSealed(id.volume(), id.file());
                hasChanged = true;
            }
        }
        if (highestFile > index.highestFile()) {
            index.putHighestFile(highestFile);
        }
        if (hasChanged) {
            // The extents must be durable before the seals, which say that the index knows all extents of a file.
            index.flush();
        }
        for (Map.Entry<FileId, Long> file : sizes.entrySet()) {
            if (!file.getValue().equals(seals.get(file.getKey()))) {
                index.putSealed(file.getKey().volume(), file.getKey().file(), file.getValue());
            }
        }
    }

    /** Counts the extents in the index, and removes those that their files lack. */
    private void countLiveBytes() throws IOException {
        try {
            index.forEach((key, location) -> {
                try {
                    if (isInFile(key, location)) {
                        usage.addLive(key.volume(), location.file(), location.recordBytes());
                    } else {
                        remove(key, location);
                    }
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
                return true;
            });
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private boolean isInFile(ExtentKey key, ExtentLocation location) throws IOException {
        FileId id = new FileId(key.volume(), location.file());
        if (location.offset() + location.recordBytes() > sizes.getOrDefault(id, 0L)) {
            return false;
        }
        // Beyond the chain there are zeros if the file is an older copy, and good extents if only a header is damaged.
        return location.offset() < chainEnds.getOrDefault(id, Long.MAX_VALUE) || isIntact(key, location);
    }

    private void remove(ExtentKey key, ExtentLocation location) throws IOException {
        index.delete(key);
        incomplete.add(pathOf(key, location));
        highestFile = Math.max(highestFile, location.file());
    }

    private Path pathOf(ExtentKey key, ExtentLocation location) {
        return ExtentStore.pathOf(directory, key.volume(), location.file());
    }

    /** Reads a whole extent, and verifies its checksums. */
    private boolean isIntact(ExtentKey key, ExtentLocation location) throws IOException {
        try (FileChannel channel = FileChannel.open(pathOf(key, location), StandardOpenOption.READ)) {
            new ExtentReader(channel, key, location).read(0, location.length(), null, (bytes, crc) -> {});
            return true;
        } catch (ExtentException | NoSuchFileException e) {
            return false;
        }
    }

    /** Returns the offset at which the chain of headers first ends. */
    private long readFile(Path file, long volume, long number, boolean suspect) throws IOException {
        int added = 0;
        long offset = 0;
        long chainEnd = Long.MAX_VALUE;
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            long size = channel.size();
            while (offset < size) {
                ExtentFormat.Header header = readHeader(channel, offset);
                if (header == null || chainEnd < offset && header.key().volume() != volume) {
                    // A damaged header must not cost the extents after it. They begin at multiples of its size.
                    chainEnd = Math.min(chainEnd, offset);
                    offset += ExtentFormat.DATA_OFFSET;
                    continue;
                }
                ByteBuffer trailer = read(
                        channel,
                        offset + ExtentFormat.trailerOffset(header.capacity()),
                        ExtentFormat.trailerBytes(header.capacity()));
                ExtentFormat.Footer footer = ExtentFormat.parseTrailer(trailer, header.capacity());
                ExtentLocation known = index.get(header.key());
                boolean good = footer != null && header.key().volume() == volume;
                boolean isKnownHere = known != null && known.file() == number && known.offset() == offset;
                if (!good && isKnownHere) {
                    remove(header.key(), known);
                }
                // The index may be older than a repair or a compaction, which has written a second copy.
                if (good
                        && !isKnownHere
                        && (known == null || !isIntact(header.key(), known))
                        && (!suspect || isOnDisk(file, offset, footer))) {
                    index.put(
                            header.key(),
                            new ExtentLocation(
                                    number,
                                    offset,
                                    header.capacity(),
                                    footer.length(),
                                    footer.crc32c(),
                                    header.createdMs()));
                    added++;
                }
                offset += ExtentFormat.recordBytes(header.capacity());
            }
        }
        if (added > 0) {
            LOG.info("{} extents of {} added to the index again", added, file);
        }
        return Math.min(chainEnd, offset);
    }

    /** Marks a file whose sync failed. */
    static void markSuspect(Path file, Throwable cause) {
        try {
            Files.writeString(suspectMark(file), cause.toString());
        } catch (IOException e) {
            LOG.error("cannot mark extent file {} as suspect after its sync failed", file, e);
        }
    }

    private static Path suspectMark(Path file) {
        return file.resolveSibling(file.getFileName() + SUSPECT_SUFFIX);
    }

    /** Whether the data of an extent is on the disk itself. False also if direct reads are not supported. */
    private static boolean isOnDisk(Path file, long extentOffset, ExtentFormat.Footer footer) {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, ExtendedOpenOption.DIRECT)) {
            int block = (int) Files.getFileStore(file).getBlockSize();
            long offset = extentOffset + ExtentFormat.DATA_OFFSET;
            long from = offset - offset % block;
            int bytes = (int) (offset - from) + footer.length();
            int padded = (bytes + block - 1) / block * block;
            ByteBuffer buffer = ByteBuffer.allocateDirect(padded + block).alignedSlice(block);
            buffer.limit(padded);
            while (buffer.position() < bytes) {
                int read = channel.read(buffer, from + buffer.position());
                if (read <= 0 || buffer.position() < bytes && buffer.position() % block != 0) {
                    return false;
                }
            }
            return Crc32c.of(buffer.flip().position((int) (offset - from)).limit(bytes)) == footer.crc32c();
        } catch (IOException | UnsupportedOperationException e) {
            LOG.info("cannot read extent file {} with direct I/O: {}", file, e.toString());
            return false;
        }
    }

    /** Returns null if there is no valid header. */
    static ExtentFormat.Header readHeader(FileChannel channel, long offset) throws IOException {
        return ExtentFormat.parseHeader(read(channel, offset, ExtentFormat.HEADER_BYTES));
    }

    /** Reads up to a number of bytes; fewer at the end of the file. */
    private static ByteBuffer read(FileChannel channel, long offset, int bytes) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(bytes);
        while (buffer.hasRemaining() && channel.read(buffer, offset + buffer.position()) >= 0) {
            // Reads until the buffer is full or the file ends.
        }
        return buffer.flip();
    }
}
