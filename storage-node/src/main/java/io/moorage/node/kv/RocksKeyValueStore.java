package io.moorage.node.kv;

import com.google.common.base.Throwables;
import java.io.FileInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.RocksObject;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;
import org.rocksdb.TablePropertiesCollectorFactory;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * A group's store in RocksDB. The write-ahead log is off, because the Raft log is one, and flushes are atomic across column
 * families. After a crash the disk therefore holds the state after some applied log entry, never half of one.
 */
public final class RocksKeyValueStore implements KeyValueStore {
    private static final int MIB = 1024 * 1024;
    private static final byte[] DEFAULT_FAMILY = "default".getBytes(StandardCharsets.UTF_8);

    /** A table is compacted if nine tenths of so many adjacent keys are deletions. Shorter runs are cheaper to step over. */
    static final int DELETED_RUN = 50_000;

    private static final String MISSING_FILE = missingFileText();

    private final RocksDB db;
    private final ColumnFamilyHandle mirror;
    private final DeadBlobs deadBlobs;
    private final boolean movesBlobs;
    private final RocksResources.WriteBatchPool batches;
    private final Map<Family, ColumnFamilyHandle> handles = new EnumMap<>(Family.class);
    /** Native objects to close with the database, in the order of their creation. */
    private final List<RocksObject> owned = new ArrayList<>();

    private final WriteOptions writeOptions = own(new WriteOptions().setDisableWAL(true));
    private final ReadOptions readOptions = own(new ReadOptions());

    private RocksKeyValueStore(Path directory, RocksResources resources, boolean movesBlobs) throws RocksDBException {
        this.movesBlobs = movesBlobs;
        batches = resources.writeBatches();
        DBOptions options = own(new DBOptions()
                // On btrfs, preallocated space stays taken after the file is closed.
                .setAllowFAllocate(false)
                .setCreateIfMissing(true)
                .setCreateMissingColumnFamilies(true)
                .setAtomicFlush(true)
                .setWriteBufferManager(resources.writeBuffers())
                .setMaxOpenFiles(RocksResources.MAX_OPEN_FILES)
                .setTableCacheNumshardbits(RocksResources.TABLE_CACHE_SHARD_BITS)
                .setMaxBackgroundJobs(2)
                .setKeepLogFileNum(2)
                .setMaxLogFileSize(4 * MIB)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL));
        List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
        descriptors.add(new ColumnFamilyDescriptor(
                DEFAULT_FAMILY,
                own(new ColumnFamilyOptions()
                        .setTableFormatConfig(resources.newTableConfig())
                        .setWriteBufferSize(8 * MIB)
                        .setArenaBlockSize(RocksResources.ARENA_BLOCK_BYTES)
                        .setCompressionType(CompressionType.LZ4_COMPRESSION))));
        for (Family family : Family.values()) {
            // The keys of reference counts are random, so in a large store each look-up reads a block for one record.
            int blockBytes = (family == Family.REFS ? 4 : 16) * 1024;
            ColumnFamilyOptions familyOptions = own(baseOptions(family)
                    .setTableFormatConfig(resources.newTableConfig().setBlockSize(blockBytes))
                    .setWriteBufferSize((family == Family.DATA ? 16 : 8) * MIB)
                    .setArenaBlockSize(RocksResources.ARENA_BLOCK_BYTES)
                    .setCompressionType(CompressionType.LZ4_COMPRESSION));
            if (family == Family.REFS) {
                // Most look-ups find nothing: a bloom filter of 64 KiB spares the search of the memtable.
                familyOptions.setMemtablePrefixBloomSizeRatio(1 / 128.0).setMemtableWholeKeyFiltering(true);
            }
            if (family == Family.DATA) {
                // Values from 1 KiB go to blob files, so that compaction of the tree does not rewrite them.
                familyOptions
                        .setEnableBlobFiles(true)
                        .setMinBlobSize(1024)
                        .setBlobFileSize(64L * MIB)
                        .setEnableBlobGarbageCollection(movesBlobs)
                        .setBlobCompressionType(CompressionType.LZ4_COMPRESSION);
            } else {
                // A compaction rewrites each table that it touches, so tables are small while their level is small.
                familyOptions
                        .setMaxBytesForLevelBase(RocksResources.FIRST_LEVEL_BYTES)
                        .setTargetFileSizeBase(8L * MIB)
                        .setTargetFileSizeMultiplier(3);
            }
            descriptors.add(new ColumnFamilyDescriptor(family.name().getBytes(StandardCharsets.UTF_8), familyOptions));
        }
        List<ColumnFamilyHandle> opened = new ArrayList<>();
        db = RocksDB.open(options, directory.toString(), descriptors, opened);
        mirror = own(opened.get(0));
        for (Family family : Family.values()) {
            handles.put(family, own(opened.get(family.ordinal() + 1)));
        }
        deadBlobs = new DeadBlobs(db, handles.get(Family.DATA));
        try {
            Mirror.refresh(db, handles::get, writeOptions);
        } catch (RocksDBException e) {
            close();
            throw e;
        }
    }

    /**
     * Listings and the last page of a recursive delete step over deleted keys until these are compacted. By default RocksDB keeps more of
     * them in a larger store, so the families that are listed compact a long run of deletions at once.
     */
    private static ColumnFamilyOptions baseOptions(Family family) {
        if (family != Family.HEAD && family != Family.VERSIONS) {
            return new ColumnFamilyOptions();
        }
        // The Java API has this setter only in Options. The copy shares ownership of the collector.
        try (Options options = new Options();
                TablePropertiesCollectorFactory collector =
                        TablePropertiesCollectorFactory.NewCompactOnDeletionCollectorFactory(
                                DELETED_RUN, DELETED_RUN * 9 / 10, 0)) {
            options.setTablePropertiesCollectorFactory(List.of(collector));
            return new ColumnFamilyOptions(options);
        }
    }

    /** Opens the store, creating it and its directory if they do not exist. */
    public static RocksKeyValueStore open(Path directory, RocksResources resources) throws IOException {
        return open(directory, resources, true);
    }

    /** @param movesBlobs false: compactions read no blob, and a blob file is freed only when all its values are deleted */
    public static RocksKeyValueStore open(Path directory, RocksResources resources, boolean movesBlobs)
            throws IOException {
        Files.createDirectories(directory);
        try {
            return new RocksKeyValueStore(directory, resources, movesBlobs);
        } catch (RocksDBException e) {
            throw new IOException("cannot open the store in " + directory + ": " + e.getMessage(), e);
        }
    }

    /** Whether a call failed because a file of a store is damaged, unreadable or missing. RocksDB's Java API has a code only for the first. */
    public static boolean isDamage(Throwable failure) {
        List<Throwable> causes = Throwables.getCausalChain(failure);
        if (causes.get(causes.size() - 1) instanceof RocksDBException rocks) {
            String message = String.valueOf(rocks.getMessage());
            return rocks.getStatus() != null && rocks.getStatus().getCode() == Status.Code.Corruption
                    || message.contains("No such file")
                    || message.contains(MISSING_FILE)
                    || message.contains("While pread");
        }
        // An encrypted record or page that RocksDB has accepted.
        return causes.stream().anyMatch(StoreIoException.class::isInstance);
    }

    /** RocksDB quotes the C library, which describes ENOENT in the language of the locale. So does java.io, as "path (text)". */
    private static String missingFileText() {
        // No file has the empty name.
        try {
            new FileInputStream("").close();
        } catch (IOException e) {
            String text = String.valueOf(e.getMessage());
            if (text.startsWith(" (") && text.length() > 3) {
                return text.substring(2, text.length() - 1);
            }
        }
        return "No such file";
    }

    @Override
    public byte[] get(Family family, byte[] key) {
        return get(readOptions, family, key);
    }

    @Override
    public Cursor range(Family family, byte[] from, byte[] to) {
        return new RocksCursor(null, family, from, to);
    }

    @Override
    public View view() {
        return new RocksView();
    }

    @Override
    public void write(List<RangeDelete> deletes, List<Mutation> mutations) {
        WriteBatch batch = batches.acquire();
        try {
            for (RangeDelete delete : deletes) {
                batch.deleteRange(handles.get(delete.family()), delete.from(), delete.to());
                if (Mirror.covers(delete.family(), delete.from())) {
                    batch.deleteRange(
                            mirror,
                            Mirror.key(delete.family(), delete.from()),
                            Mirror.key(delete.family(), delete.to()));
                }
            }
            for (Mutation mutation : mutations) {
                add(batch, handles.get(mutation.family()), mutation.key(), mutation.value());
                if (Mirror.covers(mutation.family(), mutation.key())) {
                    add(batch, mirror, Mirror.key(mutation.family(), mutation.key()), mutation.value());
                }
                if (Mirror.isPosition(mutation.family(), mutation.key())) {
                    add(batch, mirror, Mirror.completeAt(), mutation.value());
                }
            }
            db.write(writeOptions, batch);
            deadBlobs.count(deletes, mutations);
        } catch (RocksDBException e) {
            throw new StoreIoException("cannot write to the store: " + e.getMessage(), e);
        } finally {
            batches.release(batch);
        }
    }

    private static void add(WriteBatch batch, ColumnFamilyHandle family, byte[] key, byte[] value)
            throws RocksDBException {
        if (value == null) {
            batch.delete(family, key);
        } else {
            batch.put(family, key, value);
        }
    }

    @Override
    public void reclaim(long freeBytes) throws IOException {
        // A store that moves no blobs is damaged, and a compaction that meets damage stops all writes.
        if (movesBlobs) {
            deadBlobs.reclaim(freeBytes);
        }
    }

    @Override
    public void flush() {
        if (!db.isOwningHandle()) {
            // RocksDB leaves this check to callers and would use freed memory
            // (github.com/facebook/rocksdb/issues/7184).
            throw new IllegalStateException("store is closed");
        }
        try (FlushOptions options = new FlushOptions().setWaitForFlush(true)) {
            List<ColumnFamilyHandle> all = new ArrayList<>(handles.values());
            all.add(mirror);
            db.flush(options, all);
        } catch (RocksDBException e) {
            throw new StoreIoException("cannot flush the store: " + e.getMessage(), e);
        }
    }

    @Override
    public void checkpoint(Path directory) throws IOException {
        flush();
        try (Checkpoint checkpoint = Checkpoint.create(db)) {
            checkpoint.createCheckpoint(directory.toString());
        } catch (RocksDBException e) {
            throw new IOException("cannot write checkpoint " + directory + ": " + e.getMessage(), e);
        }
    }

    @Override
    public void close() {
        if (!db.isOwningHandle()) {
            return;
        }
        deadBlobs.close();
        db.cancelAllBackgroundWork(true);
        for (int i = owned.size() - 1; i >= 0; i--) {
            if (owned.get(i) instanceof ColumnFamilyHandle handle) {
                handle.close();
            }
        }
        db.close();
        for (int i = owned.size() - 1; i >= 0; i--) {
            owned.get(i).close();
        }
    }

    private <T extends RocksObject> T own(T object) {
        owned.add(object);
        return object;
    }

    private byte[] get(ReadOptions options, Family family, byte[] key) {
        try {
            return db.get(handles.get(family), options, key);
        } catch (RocksDBException e) {
            throw new StoreIoException("cannot read the store: " + e.getMessage(), e);
        }
    }

    private final class RocksView implements View {
        private final Snapshot snapshot = db.getSnapshot();
        private final ReadOptions options = new ReadOptions().setSnapshot(snapshot);

        @Override
        public byte[] get(Family family, byte[] key) {
            return RocksKeyValueStore.this.get(options, family, key);
        }

        @Override
        public Cursor range(Family family, byte[] from, byte[] to) {
            return new RocksCursor(snapshot, family, from, to);
        }

        @Override
        public Cursor scan(Family family, byte[] from, byte[] to) {
            return new RocksCursor(snapshot, family, from, to, false);
        }

        @Override
        public void close() {
            options.close();
            db.releaseSnapshot(snapshot);
            snapshot.close();
        }
    }

    private final class RocksCursor implements Cursor {
        private final Slice upper;
        private final ReadOptions options;
        private final RocksIterator iterator;

        RocksCursor(Snapshot snapshot, Family family, byte[] from, byte[] to) {
            this(snapshot, family, from, to, true);
        }

        /** @param snapshot null: the present state */
        RocksCursor(Snapshot snapshot, Family family, byte[] from, byte[] to, boolean fillCache) {
            upper = new Slice(to);
            options = new ReadOptions().setIterateUpperBound(upper).setFillCache(fillCache);
            if (snapshot != null) {
                options.setSnapshot(snapshot);
            }
            iterator = db.newIterator(handles.get(family), options);
            iterator.seek(from);
        }

        @Override
        public boolean valid() {
            if (iterator.isValid()) {
                return true;
            }
            // The end of the range and a read error look alike until the status is asked for.
            try {
                iterator.status();
            } catch (RocksDBException e) {
                throw new StoreIoException("cannot read the store: " + e.getMessage(), e);
            }
            return false;
        }

        @Override
        public byte[] key() {
            return iterator.key();
        }

        @Override
        public byte[] value() {
            return iterator.value();
        }

        @Override
        public void next() {
            iterator.next();
        }

        @Override
        public void seek(byte[] key) {
            iterator.seek(key);
        }

        @Override
        public void close() {
            iterator.close();
            options.close();
            upper.close();
        }
    }
}
