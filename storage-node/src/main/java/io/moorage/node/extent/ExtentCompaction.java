package io.moorage.node.extent;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.common.util.concurrent.Uninterruptibles;
import io.moorage.node.disk.DurableFiles;
import io.moorage.node.extent.ExtentIndex.Garbage;
import io.moorage.protocol.DaemonThreads;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the space of freed extents back to the file system. Each run deletes all files without live extents. Into the others
 * it punches a hole for each piece of garbage that the index lists, which needs neither copies nor free space. Where a start has found
 * garbage, the index does not know the places; they are found from the headers of that file.
 *
 * <p>A long deletion empties one file after another. Such a file gets no holes: deleting it takes a few requests to the disk, while its
 * holes would take thousands.
 *
 * <p>If the file system cannot punch holes, a run rewrites the file with the most garbage, if more than half of it is garbage: it
 * copies the live extents to the active file, verifying them, and then deletes the file. The file that the index names always has
 * the whole extent: the copy is durable, and the index flushed, before the original is deleted.
 *
 * <p>For one thread at a time.
 */
final class ExtentCompaction {
    private static final Logger LOG = LoggerFactory.getLogger(ExtentCompaction.class);

    /** Holes and headers that one run deals with, unless a single file has more. Bounds the memory for their places. */
    private static final int MAX_STEPS = 200_000;

    /**
     * A file system may wait for the disk to discard each hole, and each fragment of a deleted file: 1.7 ms on a virtual disk. So a run with
     * much to do works on several files at a time.
     */
    private static final int PARALLEL_FILES = 8;

    private static final int MANY_STEPS = 1000;

    /** A file that takes new extents is sealed early, so that it can get holes, if more than 1/16 of it is garbage. */
    private static final int WORTHWHILE_PART = 16;

    /** When space is scarce, even a short file is sealed for this part of a full one in garbage. Less would make too many files. */
    private static final int SCARCE_PART = 256;

    /** Less garbage gets its holes after this long: deleted bytes, and the plain text of a volume that is encrypted now, must not stay. */
    static final Duration MAX_GARBAGE_AGE = Duration.ofMinutes(9);

    /** Finding the extents of a file to rewrite takes a scan of its volume. A long one is followed by a pause of nine times its length. */
    private static final Duration LONG_SCAN = Duration.ofMillis(200);

    /** @param listed the garbage as the index has it @param places the records to punch */
    private record Holes(List<Garbage> listed, List<Garbage> places) {}

    private final ExtentStore store;
    private final ExtentIndex index;
    private final SpaceUsage usage;
    private final Disk disk;
    private final GarbageGrowth growth;

    private volatile boolean canPunchHoles = true;
    private long pausedUntilNanos = System.nanoTime();
    private int steps;

    ExtentCompaction(ExtentStore store, ExtentIndex index, SpaceUsage usage, Disk disk, InstantSource clock) {
        this.store = store;
        this.index = index;
        this.usage = usage;
        this.disk = disk;
        this.growth = new GarbageGrowth(clock);
    }

    /** See {@link ExtentStore#reclaim(boolean, boolean)}. */
    void run(boolean spaceIsScarce, boolean isFreeingMore) throws IOException {
        growth.observe(usage.files());
        for (SpaceUsage.FileUsage file : usage.files()) {
            if (store.isActive(file.volume(), file.file())
                    && isWorthSealing(file, spaceIsScarce)
                    && (file.live() == 0
                            || hasOldGarbage(file)
                            || (spaceIsScarce
                                    && file.garbage() >= store.options().fileBytes() / SCARCE_PART)
                            || file.total() >= store.options().fileBytes() / 8)) {
                store.seal(file.volume());
            }
        }
        // Counted after the seals: no extent is added to any of these files from now on.
        List<SpaceUsage.FileUsage> files = closedFiles();
        deleteFiles(files.stream().filter(file -> file.live() == 0).toList());
        List<SpaceUsage.FileUsage> partly = files.stream()
                .filter(file -> file.live() > 0 && file.garbage() > (canPunchHoles ? 0 : file.live()))
                .filter(file -> spaceIsScarce || hasOldGarbage(file) || !(isFreeingMore || growth.isEmptying(file)))
                .sorted(Comparator.comparingLong(SpaceUsage.FileUsage::garbage).reversed())
                .toList();
        if (canPunchHoles) {
            punchHoles(partly);
        } else if (!partly.isEmpty() && System.nanoTime() - pausedUntilNanos >= 0) {
            rewrite(partly.get(0));
        }
    }

    /** Returns the settled files that take no new extents. Their bytes are counted after that is known, so that no reservation is missed. */
    private List<SpaceUsage.FileUsage> closedFiles() {
        Set<SpaceUsage.FileId> closed = usage.files().stream()
                .filter(file -> !store.isActive(file.volume(), file.file()) && store.isSettled(file.id()))
                .map(SpaceUsage.FileUsage::id)
                .collect(Collectors.toSet());
        return usage.files().stream().filter(file -> closed.contains(file.id())).toList();
    }

    private boolean isWorthSealing(SpaceUsage.FileUsage file, boolean spaceIsScarce) {
        if (file.live() == 0 || !canPunchHoles) {
            return file.garbage() > file.live();
        }
        return file.garbage() > (spaceIsScarce || hasOldGarbage(file) ? 0 : file.total() / WORTHWHILE_PART);
    }

    private boolean hasOldGarbage(SpaceUsage.FileUsage file) {
        return growth.age(file).compareTo(MAX_GARBAGE_AGE) >= 0;
    }

    private void deleteFiles(List<SpaceUsage.FileUsage> files) throws IOException {
        if (!files.isEmpty()) {
            // Otherwise a crash could bring back index entries of freed extents whose file is gone.
            index.flush();
        }
        // A file with holes takes long, but keeps the disk waiting only for one fragment at a time.
        Map<Boolean, List<SpaceUsage.FileUsage>> byHoles =
                files.stream().collect(Collectors.partitioningBy(this::hasHoles));
        FileWork<SpaceUsage.FileUsage> delete =
                file -> store.deleteFile(file.volume(), file.file(), /* mayHaveReaders= */ false);
        try {
            forEachFile(byHoles.get(false), false, delete);
        } finally {
            forEachFile(byHoles.get(true), byHoles.get(true).size() > 2, delete);
        }
    }

    private boolean hasHoles(SpaceUsage.FileUsage file) {
        long length = store.pathOf(file.volume(), file.file()).toFile().length();
        return file.total() < length - length / WORTHWHILE_PART;
    }

    private interface FileWork<T> {
        void run(T file) throws IOException;
    }

    /** Works on all files, and then throws the failure of any. Returns only when no thread works any more. */
    private static <T> void forEachFile(Collection<T> files, boolean isParallel, FileWork<T> work) throws IOException {
        ExecutorService threads = isParallel
                ? Executors.newFixedThreadPool(PARALLEL_FILES, DaemonThreads.named("freeing"))
                : MoreExecutors.newDirectExecutorService();
        AtomicReference<Throwable> failure = new AtomicReference<>();
        for (T file : files) {
            threads.execute(() -> {
                try {
                    work.run(file);
                } catch (IOException | RuntimeException | OutOfMemoryError e) {
                    failure.set(e);
                }
            });
        }
        threads.shutdown();
        Uninterruptibles.awaitTerminationUninterruptibly(threads);
        if (failure.get() != null) {
            Throwables.throwIfUnchecked(failure.get());
            throw (IOException) failure.get();
        }
    }

    /** A file that cannot be read or written does not hold up the others. */
    private void punchHoles(List<SpaceUsage.FileUsage> files) throws IOException {
        Map<SpaceUsage.FileId, Holes> holes = new LinkedHashMap<>();
        IOException failure = null;
        steps = 0;
        for (int i = 0; i < files.size() && steps < MAX_STEPS; i++) {
            try {
                SpaceUsage.FileId file = files.get(i).id();
                // A copy of the directory that was made with hard links still needs these bytes.
                if (!DurableFiles.mayHaveOtherNames(store.pathOf(file.volume(), file.file()))) {
                    holes.put(file, findHoles(file));
                }
            } catch (IOException e) {
                failure = e;
            }
        }
        if (!holes.isEmpty()) {
            // Otherwise a crash could bring back index entries of freed extents whose data is gone.
            index.flush();
        }
        forEachFile(holes.entrySet(), steps > MANY_STEPS, file -> {
            if (canPunchHoles && !punch(file.getKey(), file.getValue())) {
                canPunchHoles = false;
            }
        });
        if (failure != null) {
            throw failure;
        }
    }

    private Holes findHoles(SpaceUsage.FileId file) throws IOException {
        List<Garbage> listed = index.garbageOf(file);
        List<Garbage> places = new ArrayList<>(listed);
        steps += listed.size();
        if (places.removeIf(garbage -> garbage.offset() == Garbage.SCATTERED)) {
            addUnlistedRecords(file, places);
        }
        return new Holes(listed, places);
    }

    /**
     * Adds the records of a file from before the start that the index does not name. Ends at a damaged header: what looks like a header
     * after it may be the content of an extent.
     */
    private void addUnlistedRecords(SpaceUsage.FileId file, List<Garbage> places) throws IOException {
        try (FileChannel channel =
                FileChannel.open(store.pathOf(file.volume(), file.file()), StandardOpenOption.READ)) {
            long offset = 0;
            ExtentFormat.Header header;
            while ((header = ExtentRecovery.readHeader(channel, offset)) != null
                    && header.key().volume() == file.volume()) {
                long bytes = ExtentFormat.recordBytes(header.capacity());
                ExtentLocation known = index.get(header.key());
                if (known == null || known.file() != file.file() || known.offset() != offset) {
                    places.add(new Garbage(offset, bytes));
                }
                offset += bytes;
                steps++;
            }
        }
    }

    /** Leaves the headers, because recovery reads a file from header to header. @return false if the file system has no holes */
    private boolean punch(SpaceUsage.FileId file, Holes holes) throws IOException {
        Path path = store.pathOf(file.volume(), file.file());
        for (Garbage place : holes.places()) {
            if (!disk.punchHole(
                    path, place.offset() + ExtentFormat.DATA_OFFSET, place.bytes() - ExtentFormat.DATA_OFFSET)) {
                return false;
            }
        }
        index.removeGarbage(file, holes.listed());
        return true;
    }

    private void rewrite(SpaceUsage.FileUsage file) throws IOException {
        long start = System.nanoTime();
        Map<ExtentKey, ExtentLocation> live = new TreeMap<>();
        index.forEachIn(file.volume(), (key, location) -> {
            if (location.file() == file.file()) {
                live.put(key, location);
            }
            return true;
        });
        long took = System.nanoTime() - start;
        if (took > LONG_SCAN.toNanos()) {
            pausedUntilNanos = start + 10 * took;
        }
        if (live.values().stream().mapToLong(ExtentLocation::recordBytes).sum() != file.live()) {
            // An extent is being written to the file or freed, or the index is closing: leave it to the next run.
            return;
        }
        for (Map.Entry<ExtentKey, ExtentLocation> extent : live.entrySet()) {
            try {
                move(extent.getKey(), extent.getValue());
            } catch (ExtentException e) {
                if (e.reason() == ExtentException.Reason.CORRUPT) {
                    // The replica replaces the extent by a good copy, after which the file can be rewritten.
                    LOG.warn("not rewriting extent file {} yet: {}", file.file(), e.getMessage());
                    return;
                }
                throw e;
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            } catch (ExecutionException e) {
                throw new IOException(e.getCause());
            }
        }
        index.flush();
        store.deleteFile(file.volume(), file.file(), /* mayHaveReaders= */ true);
        LOG.info(
                "rewrote extent file {} of volume {}: {} of {} bytes were live",
                file.file(),
                Long.toHexString(file.volume()),
                file.live(),
                file.total());
    }

    /** Copies an extent to the active file of its volume. The index names the copy once that is durable. */
    private void move(ExtentKey key, ExtentLocation from) throws IOException, InterruptedException, ExecutionException {
        store.checkWritable();
        ExtentWriter writer = store.reserve(key, from.length(), from.createdMs());
        try {
            store.read(key, 0, from.length(), (bytes, crc) -> writer.write(bytes.nioBuffer()));
        } catch (IOException e) {
            writer.abort();
            throw e;
        }
        writer.finish(from.length(), from.crc32c()).get();
    }
}
