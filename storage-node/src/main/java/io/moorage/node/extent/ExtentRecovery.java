package io.moorage.node.extent;

import io.moorage.node.extent.ExtentIndex.Seal;
import io.moorage.node.extent.SpaceUsage.FileId;
import io.moorage.node.oldfiles.OldNodeFiles;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.tree.SystemFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs the index when a store is opened. Files that are not sealed are read from header to header: finished extents that the
 * index lost in a crash are added again, and damaged ones are removed, so that they are fetched from another replica. Then all
 * files are sealed; new extents go to new files, so that a torn end of a file is never overwritten.
 *
 * <p><b>Counts.</b> The index stores the live bytes of each file. If the extents that a file has do not add up to them, or the file is
 * missing, only a scan of the index finds the lost extents.
 *
 * <p><b>After an earlier release</b>, which keeps no counts and seals files only at a start, the index is counted anew and all files since
 * that start are read. In a large store without signs of damage, that happens in steps while the store is in use. Until then, an extent that a
 * crash has left out of the index may count as missing, but its file is neither deleted nor punched. A restart repeats only the counting.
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

    /** Until the index is counted, it may name missing files with higher numbers than those that exist. New files skip these numbers. */
    private static final long NUMBERS_OF_MISSING_FILES = 1_000_000;

    /** Extents that are counted while writers wait for the index. */
    private static final int COUNTED_PAGE = 1000;

    /** Numbers of extents: counted before the store opens, counted by one {@link #advance}, and read from their files by one. */
    record Limits(int atStart, int countedAtOnce, int readAtOnce) {
        static final Limits DEFAULT = new Limits(20_000, 500_000, 5000);
    }

    private final Limits limits;
    private final Path directory;
    private final ExtentIndex index;
    private final SpaceUsage usage;
    private final Map<FileId, Long> sizes = new HashMap<>();
    /** For the files that lack extents: where their chain of headers ends. */
    private final Map<FileId, Long> chainEnds = new HashMap<>();

    private final Set<FileId> suspects = new HashSet<>();
    private final Set<FileId> tooShort = new HashSet<>();
    private final Set<FileId> unread = new HashSet<>();
    private final Set<FileId> gone = new HashSet<>();
    private final Set<Path> incomplete = new TreeSet<>();
    private long highestFile;
    private long examined;

    /** Whether {@link #advance} has work to do. */
    private boolean isPending;

    private boolean knowsUnreadFiles;

    /** Files from this number on were created after the start. */
    private long firstNewFile = Long.MAX_VALUE;

    ExtentRecovery(Path directory, ExtentIndex index, SpaceUsage usage, Limits limits) {
        this.limits = limits;
        this.directory = directory;
        this.index = index;
        this.usage = usage;
    }

    /** Returns the files that lack extents which the index had, or that are missing. May leave work to {@link #advance}. */
    synchronized List<Path> run() throws IOException {
        listFiles();
        Map<FileId, Seal> seals = index.seals();
        if (!index.hasCountsMark() || !seals.values().stream().allMatch(Seal::isCounted)) {
            index.clearCounts();
            boolean isWhole = suspects.isEmpty() && seals.keySet().stream().allMatch(id -> fits(seals.get(id), id));
            if (!count(isWhole ? limits.atStart() : Long.MAX_VALUE)) {
                readLatestFiles(seals);
                firstNewFile = Math.max(highestFile, index.highestFile()) + NUMBERS_OF_MISSING_FILES;
                index.putHighestFile(firstNewFile - 1);
                isPending = true;
                return List.of();
            }
            sealCountedFiles();
            index.putCountsMark();
        }
        findUnreadFiles();
        readFiles(Long.MAX_VALUE);
        removeWhatIsLost();
        return List.copyOf(incomplete);
    }

    /** Does a bounded part of the work that {@link #run} has left, while the store is in use. */
    synchronized void advance() throws IOException {
        if (!isPending) {
            return;
        }
        if (index.isCounting()) {
            count(limits.countedAtOnce());
        } else if (!knowsUnreadFiles) {
            sealCountedFiles();
            findUnreadFiles();
        } else if (!unread.isEmpty()) {
            readFiles(limits.readAtOnce());
        } else {
            removeWhatIsLost();
            index.putCountsMark();
            index.flushSoon();
            isPending = false;
            LOG.info("{}: the extents of the earlier release are counted and checked", directory);
        }
    }

    /** Whether the index knows all extents of a file. Only then may the file be deleted, or a part of it be taken for garbage. */
    synchronized boolean isSettled(FileId id) {
        return knowsUnreadFiles && !unread.contains(id);
    }

    synchronized void forgetVolume(long volume) {
        for (Set<FileId> files : List.of(sizes.keySet(), chainEnds.keySet(), unread, gone)) {
            files.removeIf(id -> id.volume() == volume);
        }
    }

    /** Returns whether all extents are counted. */
    private boolean count(long limit) throws IOException {
        long first = examined;
        while (index.isCounting() && examined - first < limit) {
            index.countMore((int) Math.min(limit, COUNTED_PAGE), (id, location) -> {
                examined++;
                if (location.offset() + location.recordBytes() > sizes.getOrDefault(id, 0L)) {
                    tooShort.add(id);
                }
            });
        }
        return !index.isCounting();
    }

    private boolean fits(Seal seal, FileId id) {
        Long size = sizes.get(id);
        return seal != null && size != null && (seal.length() == size || seal.length() == OldNodeFiles.UNKNOWN_LENGTH);
    }

    /** A crash loses the latest changes of the index. So the newest files of each volume are read, up to one that adds nothing. */
    private void readLatestFiles(Map<FileId, Seal> seals) throws IOException {
        Set<Long> completeVolumes = new HashSet<>();
        for (FileId id : sizes.keySet().stream()
                .filter(id -> !seals.containsKey(id))
                .sorted(Comparator.comparingLong(FileId::file).reversed())
                .toList()) {
            if (!completeVolumes.contains(id.volume()) && readFile(id) == 0) {
                completeVolumes.add(id.volume());
            }
        }
    }

    /** A seal stays if its file can hold the extents that were counted. A file that these fill has no others, and need not be read. */
    private void sealCountedFiles() throws IOException {
        Map<FileId, Seal> seals = index.seals();
        for (FileId id : sizes.keySet()) {
            long live = usage.stored(id).live();
            if (!tooShort.contains(id) && (fits(seals.get(id), id) || isPending && live == sizes.get(id))) {
                index.sealCounted(id, sizes.get(id), live);
            } else {
                index.unseal(id);
            }
        }
    }

    private void findUnreadFiles() throws IOException {
        Map<FileId, Seal> seals = index.seals();
        gone.addAll(seals.keySet());
        usage.files().forEach(file -> gone.add(file.id()));
        gone.removeIf(id -> id.file() >= firstNewFile);
        gone.forEach(id -> highestFile = Math.max(highestFile, id.file()));
        gone.removeAll(sizes.keySet());
        if (!isPending && highestFile > index.highestFile()) {
            index.putHighestFile(highestFile);
        }
        for (FileId id : sizes.keySet()) {
            Seal seal = seals.get(id);
            if (suspects.contains(id) || seal == null || seal.length() != sizes.get(id)) {
                unread.add(id);
            }
        }
        knowsUnreadFiles = true;
    }

    /** Begins with the files in which most deleted bytes wait. One that cannot be read does not hold up the others. */
    private void readFiles(long limit) throws IOException {
        long first = examined;
        IOException failure = null;
        for (FileId id : byGarbage(unread)) {
            if (examined - first >= limit) {
                break;
            }
            try {
                readFile(id);
                unread.remove(id);
            } catch (IOException e) {
                failure = e;
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    private List<FileId> byGarbage(Set<FileId> files) {
        Map<FileId, Long> garbage = new HashMap<>();
        files.forEach(id -> garbage.put(id, usage.stored(id).garbage()));
        return files.stream()
                .sorted(Comparator.comparing(garbage::get).reversed())
                .toList();
    }

    private void removeWhatIsLost() throws IOException {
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
    }

    /** Returns how many extents it has looked at, in files and in scans of the index. */
    synchronized long examined() {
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

    /** Repairs the index from one file, and seals the file unless the index has further extents in it. Returns how many it has added. */
    private int readFile(FileId id) throws IOException {
        Path file = pathOf(id);
        long volume = id.volume();
        long number = id.file();
        boolean suspect = suspects.contains(id);
        index.unseal(id);
        Set<Long> freed =
                index.garbageOf(id).stream().map(ExtentIndex.Garbage::offset).collect(Collectors.toSet());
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
                boolean wasFreed = freed.contains(offset) && (known == null || isPending);
                // The index may be older than a repair or a compaction, which has written a second copy.
                if (good
                        && !isKnownHere
                        && !wasFreed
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
        if (index.isCounting()) {
            return added;
        }
        if (live == usage.stored(id).live()) {
            index.sealCounted(id, sizes.get(id), live);
        } else {
            chainEnds.put(id, Math.min(chainEnd, offset));
        }
        return added;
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
        try (FileChannel channel = DirectIo.openForReading(file)) {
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
