package io.moorage.node.kv;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.moorage.node.disk.DurableFiles;
import io.moorage.node.kv.KeyValueStore.Mutation;
import io.moorage.node.kv.KeyValueStore.RangeDelete;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.Range;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees the deleted values in the blob files of {@link Family#DATA}. RocksDB learns of them only in a compaction, and deletions are too
 * small to cause one. So this class compacts the family's tables when it has lost a good part of its keys. That needs little room, and frees
 * the files that have no live value.
 *
 * <p>If much garbage remains, a <i>pass</i> moves the live values out of the other files, the oldest first. Each call makes one step of it
 * that fits on the disk. Overwrites cause RocksDB's own compactions, so their garbage begins a pass only at a start. Thread-safe.
 */
@NullMarked
final class DeadBlobs implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DeadBlobs.class);

    /** So many calls do nothing after a failure, which makes one or two minutes. */
    private static final int CALLS_AFTER_FAILURE = 12;

    /** Fewer bytes in blob files are not worth a compaction. */
    private static final long MIN_BLOB_BYTES = 64L << 20;

    /** A compaction rewrites at most so many keys for each one that was deleted. */
    private static final int KEYS_PER_DELETION = 20;

    /** A pass begins when more than a third is garbage, so it moves at most two bytes to free one. */
    private static final int WORTHWHILE_PART = 3;

    /** Each step rewrites the tables, so it moves as many bytes as they have if that is more. */
    private static final long STEP_BYTES = 256L << 20;

    /** RocksDB's default, for its own compactions. */
    private static final double USUAL_MOVED_SHARE = 0.25;

    private static final String NO_ROOM =
            "the disk has too little room to move the others; delete large files, or add space";

    private static final String BLOB_BYTES = "rocksdb.live-blob-file-size";
    private static final String GARBAGE_BYTES = "rocksdb.live-blob-file-garbage-size";
    private static final String TABLE_BYTES = "rocksdb.live-sst-files-size";

    private final RocksDB db;
    private final ColumnFamilyHandle family;
    private final CompactRangeOptions options =
            new CompactRangeOptions().setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized);

    /** By how many keys the family has shrunk from its largest size since the last compaction. An overwrite counts as a new key. */
    private final AtomicLong lostKeys = new AtomicLong();

    @GuardedBy("this")
    private boolean hasBegun;

    /** The bytes of the files that the present pass has yet to empty. */
    @GuardedBy("this")
    private long passBytes;

    @GuardedBy("this")
    private int callsToSkip;

    /** The reason for waiting that was logged since the last compaction, or nothing. */
    @GuardedBy("this")
    private String loggedWait = "";

    DeadBlobs(RocksDB db, ColumnFamilyHandle family) {
        this.db = db;
        this.family = family;
    }

    /** Takes note of a batch after it was written. */
    void count(List<RangeDelete> deletes, List<Mutation> mutations) throws RocksDBException {
        long change = 0;
        for (RangeDelete delete : deletes) {
            if (delete.family() == Family.DATA) {
                change += keysIn(delete.from(), delete.to());
            }
        }
        for (Mutation mutation : mutations) {
            if (mutation.family() == Family.DATA) {
                change += mutation.value() == null ? 1 : -1;
            }
        }
        lostKeys.accumulateAndGet(change, (lost, more) -> Math.max(0, lost + more));
    }

    /** Estimates the keys of a range from its share of the tables. */
    private long keysIn(byte[] from, byte[] to) throws RocksDBException {
        try (Slice start = new Slice(from);
                Slice limit = new Slice(to)) {
            List<Range> range = List.of(new Range(start, limit));
            double bytes = (double) db.getApproximateSizes(family, range, SizeApproximationFlag.INCLUDE_FILES)[0];
            return (long) (bytes / Math.max(1, property(TABLE_BYTES)) * keys());
        }
    }

    /** See {@link KeyValueStore#reclaim}. */
    synchronized void reclaim(long freeBytes) throws IOException {
        try {
            if (callsToSkip > 0) {
                callsToSkip--;
            } else if (options.isOwningHandle()) {
                step(freeBytes);
            }
        } catch (RocksDBException e) {
            callsToSkip = CALLS_AFTER_FAILURE;
            if (!options.canceled()) {
                throw new IOException("cannot free the space of deleted small files: " + e.getMessage(), e);
            }
        }
    }

    @GuardedBy("this")
    private void step(long freeBytes) throws IOException, RocksDBException {
        boolean isFirst = !hasBegun;
        hasBegun = true;
        long tableBytes = property(TABLE_BYTES);
        if (passBytes <= 0 && property(BLOB_BYTES) < Math.max(MIN_BLOB_BYTES, tableBytes)) {
            return;
        }
        if (isFirst) {
            countEarlierDeletions();
            beginPassIfWorthwhile();
        }
        long roomBytes = freeBytes / 2 - tableBytes - db.getAggregatedLongProperty("rocksdb.cur-size-all-mem-tables");
        long lost = lostKeys.get();
        boolean hasLostMany = lost > keys() / KEYS_PER_DELETION;
        if (roomBytes <= 0 && (hasLostMany || passBytes > 0)) {
            logWait(NO_ROOM);
        } else if (hasLostMany) {
            compact(0);
            lostKeys.updateAndGet(present -> Math.max(0, present - lost));
            beginPassIfWorthwhile();
        } else if (passBytes > 0) {
            moveOldest(Math.min(roomBytes, Math.max(STEP_BYTES, tableBytes)));
        }
    }

    @GuardedBy("this")
    private void beginPassIfWorthwhile() throws RocksDBException {
        if (property(GARBAGE_BYTES) > property(BLOB_BYTES) / WORTHWHILE_PART) {
            passBytes = property(BLOB_BYTES);
        }
    }

    /** Empties as many of the oldest files as cannot have more than so many live bytes. */
    @GuardedBy("this")
    private void moveOldest(long maxBytes) throws IOException, RocksDBException {
        List<File> oldestFirst = blobFiles();
        if (!oldestFirst.isEmpty()
                && DurableFiles.mayHaveOtherNames(oldestFirst.get(0).toPath())) {
            // A checkpoint would keep the emptied files, so each step would only take space.
            logWait("their oldest file has a second hard link; that of a checkpoint of this node goes by itself");
            return;
        }
        long[] lengths = oldestFirst.stream().mapToLong(File::length).toArray();
        long allBytes = property(BLOB_BYTES);
        if (Arrays.stream(lengths).sum() != allBytes) {
            // A file is being written, or a reader keeps an emptied one.
            return;
        }
        boolean allFit = allBytes - property(GARBAGE_BYTES) <= maxBytes;
        int files = 0;
        long bytes = 0;
        while (files < lengths.length && (allFit || bytes + lengths[files] <= maxBytes)) {
            bytes += lengths[files++];
        }
        if (files > 0) {
            // RocksDB rounds the number of files down.
            compact(Math.min(1, (files + 0.5) / lengths.length));
        } else if (lengths.length > 0) {
            logWait(NO_ROOM);
        }
        passBytes = property(GARBAGE_BYTES) == 0 ? 0 : passBytes - bytes;
    }

    @GuardedBy("this")
    private void logWait(String reason) {
        if (!reason.equals(loggedWait)) {
            LOG.info("deleted small files in {} keep their space, because {}", db.getName(), reason);
            loggedWait = reason;
        }
    }

    /** Returns the oldest first. The Java API does not list blob files. */
    private List<File> blobFiles() throws IOException {
        try (Stream<Path> files = Files.list(Path.of(db.getName()))) {
            return files.map(Path::toString)
                    .filter(name -> name.endsWith(".blob"))
                    .sorted(Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder()))
                    .map(File::new)
                    .toList();
        }
    }

    /** Counts the deletions that the tables have from before the start. A deleted range may cover all keys. */
    private void countEarlierDeletions() throws RocksDBException {
        Map<String, String> tables = db.getMapProperty(family, "rocksdb.aggregated-table-properties");
        boolean hasRange = Long.parseLong(tables.getOrDefault("num_range_deletions", "0")) > 0;
        lostKeys.addAndGet(Long.parseLong(tables.getOrDefault(hasRange ? "num_entries" : "num_deletions", "0")));
    }

    private long keys() throws RocksDBException {
        return property("rocksdb.estimate-num-keys");
    }

    private long property(String name) throws RocksDBException {
        return db.getLongProperty(family, name);
    }

    /** Rewrites all tables, and moves the values out of the given share of the blob files. */
    @GuardedBy("this")
    private void compact(double movedShare) throws RocksDBException {
        loggedWait = "";
        try {
            // The Java API cannot set this for one compaction alone.
            setMovedShare(movedShare);
            db.compactRange(family, null, null, options);
        } finally {
            setMovedShare(USUAL_MOVED_SHARE);
        }
    }

    private void setMovedShare(double share) throws RocksDBException {
        db.setOptions(
                family,
                MutableColumnFamilyOptions.builder()
                        .setBlobGarbageCollectionAgeCutoff(share)
                        .build());
    }

    /** Cancels a running compaction, and waits until nothing here uses the database. */
    @Override
    public void close() {
        options.setCanceled(true);
        // This also wakes a compaction that waits for a flush.
        db.cancelAllBackgroundWork(false);
        synchronized (this) {
            options.close();
        }
    }
}
