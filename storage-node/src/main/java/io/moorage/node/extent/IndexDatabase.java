package io.moorage.node.extent;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.moorage.node.disk.DurableFiles;
import io.moorage.node.kv.RocksKeyValueStore;
import io.moorage.node.kv.RocksResources;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.rocksdb.CompressionType;
import org.rocksdb.FlushOptions;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.SstPartitionerFactory;
import org.rocksdb.SstPartitionerFixedPrefixFactory;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The RocksDB database below an {@link ExtentIndex}. It has no write-ahead log: after a crash it has all batches up to some point, at least
 * those before the last {@link #flush}.
 *
 * <p><b>Damage.</b> RocksDB steps over zeros in its manifest, and may then open without some of its tables. So batches are numbered: each
 * writes a key with its number, and deletes that of the batch before, except that of the first. A whole database has two such keys.
 * Damage that is found later removes {@code CURRENT}, so that the next start begins with an empty database.
 *
 * <p>Thread-safe, also against {@link #close}. RocksDB reads freed memory if it is used after that
 * (github.com/facebook/rocksdb/issues/7184), so every use holds a read lock, and closing takes the write lock and keeps it. Later
 * calls fail.
 */
@NullMarked
final class IndexDatabase implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(IndexDatabase.class);
    private static final byte BATCH = 'C';

    /** Tables of up to this size together are verified at a start. In larger ones, a look-up or the audit finds the damage. */
    private static final long VERIFIED_BYTES = 4 << 20;

    interface Changes {
        void addTo(WriteBatch batch) throws RocksDBException;
    }

    private interface Operation<T extends @Nullable Object> {
        T run() throws RocksDBException;
    }

    /**
     * Gives each kind of record its own tables. A table with several kinds would span the keys of all extents, so moving a few marks of
     * deleted files to the next level would rewrite the whole index.
     */
    private final SstPartitionerFactory byKind = new SstPartitionerFixedPrefixFactory(1);

    private final Path current;
    private final Options options;
    private final WriteOptions writeOptions = new WriteOptions().setDisableWAL(true);
    private final RocksDB db;
    private final boolean isNew;
    private final Consumer<IOException> onDamage;
    private final ReentrantReadWriteLock use = new ReentrantReadWriteLock();
    private final Object writing = new Object();

    @GuardedBy("writing")
    private long nextBatch;

    /** Ends running scans early. */
    private volatile boolean closing;

    private volatile boolean isDamaged;

    /** Calls {@code onDamage} when a file of the database turns out to be damaged or missing. {@link #check} has to follow. */
    IndexDatabase(Path directory, RocksResources resources, Consumer<IOException> onDamage) throws IOException {
        this.onDamage = onDamage;
        current = directory.resolve("CURRENT");
        isNew = !Files.exists(current);
        if (isNew && Files.exists(directory)) {
            DurableFiles.deleteTree(directory);
        }
        Files.createDirectories(directory);
        options = new Options()
                // On btrfs, preallocated space stays taken after the file is closed.
                .setAllowFAllocate(false)
                .setCreateIfMissing(true)
                .setCompressionType(CompressionType.LZ4_COMPRESSION)
                .setWriteBufferManager(resources.writeBuffers())
                .setWriteBufferSize(4L << 20)
                .setMaxBytesForLevelBase(RocksResources.FIRST_LEVEL_BYTES)
                .setTargetFileSizeBase(RocksResources.FIRST_LEVEL_BYTES)
                .setTargetFileSizeMultiplier(2)
                .setSstPartitionerFactory(byKind)
                .setArenaBlockSize(RocksResources.ARENA_BLOCK_BYTES)
                .setMaxOpenFiles(RocksResources.MAX_OPEN_FILES)
                .setTableCacheNumshardbits(RocksResources.TABLE_CACHE_SHARD_BITS)
                .setKeepLogFileNum(2)
                .setMaxLogFileSize(1 << 20)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setTableFormatConfig(resources.newTableConfig());
        try {
            db = RocksDB.open(options, directory.toString());
        } catch (RocksDBException e) {
            writeOptions.close();
            options.close();
            byKind.close();
            throw new IOException("cannot open the extent index: " + e.getMessage(), e);
        }
    }

    /** Looks for damage that can be found in a bounded time, and continues the numbering of batches. */
    void check() throws IOException {
        List<Long> batches = new ArrayList<>();
        scan(new byte[] {BATCH}, new byte[] {BATCH + 1}, (key, value) -> {
            batches.add(ByteBuffer.wrap(key).getLong(1));
            return true;
        });
        if (!batches.isEmpty() && (batches.size() > 2 || batches.get(0) != 0)) {
            Status status = new Status(Status.Code.Corruption, Status.SubCode.None, "");
            throw failed("open", new RocksDBException("some of its tables are missing", status));
        }
        synchronized (writing) {
            nextBatch = batches.isEmpty() ? 0 : batches.get(batches.size() - 1) + 1;
        }
        run("read", () -> {
            if (db.getLongProperty("rocksdb.live-sst-files-size") <= VERIFIED_BYTES) {
                db.verifyChecksum();
            }
            return true;
        });
    }

    /** Whether there was no database before this one was opened. */
    boolean isNew() {
        return isNew;
    }

    byte @Nullable [] get(byte[] key) throws IOException {
        return this.<byte @Nullable []>run("read", () -> db.get(key));
    }

    /** Writes all changes or none. */
    void write(Changes changes) throws IOException {
        run("write to", () -> {
            try (WriteBatch batch = new WriteBatch()) {
                changes.addTo(batch);
                synchronized (writing) {
                    batch.put(batchKey(nextBatch), new byte[0]);
                    if (nextBatch > 1) {
                        // Unlike a plain deletion, this leaves no tombstone once it has met its key.
                        batch.singleDelete(batchKey(nextBatch - 1));
                    }
                    db.write(writeOptions, batch);
                    nextBatch++;
                }
            }
            return true;
        });
    }

    private static byte[] batchKey(long number) {
        return ByteBuffer.allocate(9).put(BATCH).putLong(number).array();
    }

    /** Visits keys and values from {@code from} on and before {@code to}, until the visitor returns false. Fails if it is closed meanwhile. */
    void scan(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) throws IOException {
        boolean isComplete = run("read", () -> {
            try (Slice end = new Slice(to);
                    ReadOptions read = new ReadOptions().setIterateUpperBound(end);
                    RocksIterator iterator = db.newIterator(read)) {
                for (iterator.seek(from); iterator.isValid() && !closing; iterator.next()) {
                    if (!visitor.test(iterator.key(), iterator.value())) {
                        return true;
                    }
                }
                // A read error looks like the end.
                iterator.status();
                return !closing;
            }
        });
        if (!isComplete) {
            throw closed("read");
        }
    }

    void flush() throws IOException {
        run("flush", () -> {
            try (FlushOptions flush = new FlushOptions().setWaitForFlush(true)) {
                db.flush(flush);
            }
            return true;
        });
    }

    boolean isClosed() {
        return closing;
    }

    /** Waits for running calls, and flushes. */
    @Override
    public void close() {
        synchronized (this) {
            if (closing) {
                return;
            }
            closing = true;
        }
        use.writeLock().lock();
        db.cancelAllBackgroundWork(true);
        db.close();
        writeOptions.close();
        options.close();
        byKind.close();
        if (isDamaged) {
            discard();
        }
    }

    /** Fails rather than waits if the database is being closed: {@link #close} may be waiting for the caller. */
    private <T extends @Nullable Object> T run(String verb, Operation<T> operation) throws IOException {
        if (closing || !use.readLock().tryLock()) {
            throw closed(verb);
        }
        try {
            return operation.run();
        } catch (RocksDBException e) {
            throw failed(verb, e);
        } finally {
            use.readLock().unlock();
        }
    }

    private static IOException closed(String verb) {
        return new IOException("cannot " + verb + " the extent index: the replica was closed");
    }

    private IOException failed(String verb, RocksDBException e) {
        IOException failure = new IOException("cannot " + verb + " the extent index: " + e.getMessage(), e);
        if (RocksKeyValueStore.isDamage(failure)) {
            isDamaged = true;
            discard();
            onDamage.accept(failure);
        }
        return failure;
    }

    private void discard() {
        try {
            Files.deleteIfExists(current);
        } catch (IOException e) {
            LOG.warn("cannot delete {}; delete it before the next start, which then rebuilds the index", current, e);
        }
    }
}
