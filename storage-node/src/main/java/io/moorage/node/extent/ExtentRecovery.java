package io.moorage.node.extent;

import com.sun.nio.file.ExtendedOpenOption;
import io.moorage.node.extent.ExtentIndex.Seal;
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
import java.util.HashMap;
import java.util.HashSet;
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
 * <p><b>Counts.</b> The index stores the live bytes of each file. If the extents that a file has do not add up to them, or the file is
 * missing, only a scan of the index finds the lost extents. An index that an earlier release has written to is counted anew, by one scan.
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
    /** For the files that lack extents: where their chain of headers ends. */
    private final Map<FileId, Long> chainEnds = new HashMap<>();

    private final Set<FileId> suspects = new HashSet<>();
    private final Set<Path> incomplete = new TreeSet<>();
    private long highestFile;
    private long examined;

    ExtentRecovery(Path directory, ExtentIndex index, SpaceUsage usage) {
        this.directory = directory;
        this.index = index;
        this.usage = usage;
    }

    /** Returns the files that lack extents which the index had, or that are missing. */
    List<Path> run() throws IOException {
        listFiles();
        Map<FileId, Seal> seals = index.seals();
        if (!index.hasCountsMark() || !seals.values().stream().allMatch(Seal::isCounted)) {
            recount(seals);
            seals = index.seals();
        }
        Set<FileId> gone = new HashSet<>(seals.keySet());
        usage.files().forEach(file -> gone.add(file.id()));
        gone.forEach(id -> highestFile = Math.max(highestFile, id.file()));
        gone.removeAll(sizes.keySet());
        if (highestFile > index.highestFile()) {
            index.putHighestFile(highestFile);
        }
        for (FileId id : sizes.keySet()) {
            Seal seal = seals.get(id);
            if (suspects.contains(id) || seal == null || seal.length() != sizes.get(id)) {
                readFile(id);
            }
        }
        gone.stream().filter(id -> usage.stored(id).live() != 0).forEach(id -> chainEnds.put(id, 0L));
        if (!chainEnds.isEmpty()) {
            removeLostExtents();
        }
        for (FileId id : gone) {
            index.deleteFile(id);
        }
        if (!suspects.isEmpty() || !incomplete.isEmpty()) {
            index.flush();
        }
        for (FileId id : suspects) {
            Files.deleteIfExists(suspectMark(pathOf(id)));
        }
        if (!incomplete.isEmpty()) {
            LOG.warn(
                    "these extent files are missing or incomplete; other replicas are asked for their extents: {}",
                    incomplete);
        }
        return List.copyOf(incomplete);
    }

    /** Returns how many extents {@link #run} has looked at, in files and in scans of the index. */
    long examined() {
        return examined;
    }

    private void listFiles() throws IOException {
        for (Path volumeDirectory : SystemFiles.listOthers(directory.resolve("volumes"))) {
            if (!VOLUME_NAME.matcher(volumeDirectory.getFileName().toString()).matches()) {
                continue;
            }
            long volume = Long.parseUnsignedLong(volumeDirectory.getFileName().toString(), 16);
            Set<Path> files = new HashSet<>(SystemFiles.listOthers(volumeDirectory));
            for (Path file : files) {
                String name = file.getFileName().toString();
                if (!FILE_NAME.matcher(name).matches()) {
                    continue;
                }
                FileId id = new FileId(volume, Long.parseLong(name.substring(0, name.length() - 4)));
                if (file.equals(pathOf(id))) {
                    highestFile = Math.max(highestFile, id.file());
                    sizes.put(id, Files.size(file));
                    if (files.contains(suspectMark(file))) {
                        suspects.add(id);
                    }
                }
            }
        }
    }

    /** Counts the live bytes of all files from the extents in the index. A seal stays if its file can hold them. */
    private void recount(Map<FileId, Seal> seals) throws IOException {
        index.clearCounts();
        Map<FileId, Long> live = new HashMap<>();
        Set<FileId> tooShort = new HashSet<>();
        seals.keySet().forEach(id -> live.put(id, 0L));
        forEachExtent((key, location) -> {
            FileId id = new FileId(key.volume(), location.file());
            live.merge(id, location.recordBytes(), Long::sum);
            if (location.offset() + location.recordBytes() > sizes.getOrDefault(id, 0L)) {
                tooShort.add(id);
            }
        });
        for (FileId id : live.keySet()) {
            Seal seal = seals.get(id);
            Long size = sizes.get(id);
            if (seal != null
                    && size != null
                    && !tooShort.contains(id)
                    && (seal.length() == size || seal.length() == ExtentIndex.UNKNOWN_LENGTH)) {
                index.sealCounted(id, size, live.get(id));
            } else {
                index.unseal(id, live.get(id));
            }
        }
        index.putCountsMark();
    }

    /** Removes the extents from the index that the files in {@link #chainEnds} lack, and seals those files. */
    private void removeLostExtents() throws IOException {
        Map<FileId, Long> live = new HashMap<>();
        forEachExtent((key, location) -> {
            FileId id = new FileId(key.volume(), location.file());
            if (!chainEnds.containsKey(id)) {
                return;
            }
            if (isInFile(key, location)) {
                live.merge(id, location.recordBytes(), Long::sum);
            } else {
                remove(key, location);
            }
        });
        for (FileId id : chainEnds.keySet()) {
            if (sizes.containsKey(id)) {
                index.sealCounted(id, sizes.get(id), live.getOrDefault(id, 0L));
            }
        }
    }

    private interface Visitor {
        void visit(ExtentKey key, ExtentLocation location) throws IOException;
    }

    private void forEachExtent(Visitor visitor) throws IOException {
        try {
            index.forEach((key, location) -> {
                try {
                    examined++;
                    visitor.visit(key, location);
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
        index.removeLost(key, location);
        incomplete.add(pathOf(key, location));
    }

    private Path pathOf(FileId id) {
        return ExtentStore.pathOf(directory, id.volume(), id.file());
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

    /** Repairs the index from one file, and seals the file unless the index has further extents in it. */
    private void readFile(FileId id) throws IOException {
        Path file = pathOf(id);
        long volume = id.volume();
        long number = id.file();
        boolean suspect = suspects.contains(id);
        index.unseal(id, usage.stored(id).live());
        int added = 0;
        long live = 0;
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
                examined++;
                ByteBuffer trailer = read(
                        channel,
                        offset + ExtentFormat.trailerOffset(header.capacity()),
                        ExtentFormat.trailerBytes(header.capacity()));
                ExtentFormat.Footer footer = ExtentFormat.parseTrailer(trailer, header.capacity());
                ExtentLocation known = index.get(header.key());
                long bytes = ExtentFormat.recordBytes(header.capacity());
                boolean good = footer != null && header.key().volume() == volume && offset + bytes <= size;
                boolean isKnownHere = known != null && known.file() == number && known.offset() == offset;
                if (!good && isKnownHere) {
                    remove(header.key(), known);
                } else if (isKnownHere) {
                    live += bytes;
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
                    live += bytes;
                }
                offset += bytes;
            }
        }
        if (added > 0) {
            LOG.info("{} extents of {} added to the index again", added, file);
        }
        if (live == usage.stored(id).live()) {
            index.sealCounted(id, sizes.get(id), live);
        } else {
            chainEnds.put(id, Math.min(chainEnd, offset));
        }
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
