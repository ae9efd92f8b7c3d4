package io.moorage.node.extent;

import com.google.common.primitives.Longs;
import io.moorage.node.kv.RocksKeyValueStore;
import io.moorage.node.kv.RocksResources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.rocksdb.FlushOptions;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteOptions;

/**
 * Knows where each extent is, and which files are sealed. A crash loses what was written since the last {@link #flush}, and
 * {@link ExtentRecovery} finds it again in the files.
 *
 * <p>Thread-safe, also against {@link #close}. RocksDB reads freed memory if it is used after that
 * (github.com/facebook/rocksdb/issues/7184), so every use holds a read lock, and closing takes the write lock and keeps it. Later
 * calls fail.
 */
final class ExtentIndex implements AutoCloseable {
    private static final byte EXTENT = 'E';
    private static final byte SEALED = 'S';
    private static final byte[] HIGHEST_FILE = {'N'};

    /** The length of a file that an earlier release has sealed. */
    static final long UNKNOWN_LENGTH = -1;

    private interface Operation<T> {
        T run() throws RocksDBException;
    }

    private final Options options;
    private final WriteOptions writeOptions = new WriteOptions().setDisableWAL(true);
    private final RocksDB db;
    private final boolean isNew;
    private final Consumer<IOException> onDamage;
    private final ReentrantReadWriteLock use = new ReentrantReadWriteLock();
    /** Ends running scans early. */
    private volatile boolean closing;

    /** @param onDamage is called when a file of the index turns out to be damaged or missing */
    ExtentIndex(Path directory, RocksResources resources, Consumer<IOException> onDamage) throws IOException {
        this.onDamage = onDamage;
        isNew = !Files.exists(directory.resolve("CURRENT"));
        Files.createDirectories(directory);
        options = new Options()
                .setCreateIfMissing(true)
                .setWriteBufferManager(resources.writeBuffers())
                .setWriteBufferSize(4L << 20)
                .setArenaBlockSize(RocksResources.ARENA_BLOCK_BYTES)
                .setMaxOpenFiles(64)
                .setKeepLogFileNum(2)
                .setMaxLogFileSize(1 << 20)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setTableFormatConfig(resources.newTableConfig());
        try {
            db = RocksDB.open(options, directory.toString());
        } catch (RocksDBException e) {
            writeOptions.close();
            options.close();
            throw failed("open", e);
        }
    }

    /** Whether there was no index before this one was opened. */
    boolean isNew() {
        return isNew;
    }

    /** Returns where an extent is, or null if this replica does not have it. */
    ExtentLocation get(ExtentKey key) throws IOException {
        byte[] value = run("read", () -> db.get(encode(key)));
        return value == null ? null : ExtentLocation.parse(value);
    }

    void put(ExtentKey key, ExtentLocation location) throws IOException {
        put(encode(key), location.toBytes());
    }

    void delete(ExtentKey key) throws IOException {
        delete(encode(key));
    }

    /** Returns the sealed files with their lengths, which may be {@link #UNKNOWN_LENGTH}. */
    Map<SpaceUsage.FileId, Long> sealedFiles() throws IOException {
        return run("read", () -> {
            Map<SpaceUsage.FileId, Long> lengths = new HashMap<>();
            try (RocksIterator iterator = db.newIterator()) {
                for (iterator.seek(new byte[] {SEALED});
                        iterator.isValid() && iterator.key()[0] == SEALED;
                        iterator.next()) {
                    ByteBuffer key = ByteBuffer.wrap(iterator.key());
                    ByteBuffer value = ByteBuffer.wrap(iterator.value());
                    lengths.put(
                            new SpaceUsage.FileId(key.getLong(1), key.getLong(9)),
                            value.hasRemaining() ? value.getLong() : UNKNOWN_LENGTH);
                }
                iterator.status();
            }
            return lengths;
        });
    }

    void putSealed(long volume, long file, long length) throws IOException {
        put(sealedKey(volume, file), Longs.toByteArray(length));
    }

    /** Returns the highest number that a file has had, or 0. */
    long highestFile() throws IOException {
        byte[] value = run("read", () -> db.get(HIGHEST_FILE));
        return value == null ? 0 : Longs.fromByteArray(value);
    }

    void putHighestFile(long file) throws IOException {
        put(HIGHEST_FILE, Longs.toByteArray(file));
    }

    void deleteSealed(long volume, long file) throws IOException {
        delete(sealedKey(volume, file));
    }

    void deleteVolume(long volume) throws IOException {
        run("write to", () -> {
            for (byte kind : new byte[] {EXTENT, SEALED}) {
                db.deleteRange(writeOptions, from(kind, volume), from(kind, volume + 1));
            }
            return null;
        });
    }

    /** Visits all extents in the order of their keys, until the visitor returns false or the index is closed. */
    void forEach(BiPredicate<ExtentKey, ExtentLocation> visitor) {
        forEachAfter(null, visitor);
    }

    /** @param after null: from the first extent */
    void forEachAfter(ExtentKey after, BiPredicate<ExtentKey, ExtentLocation> visitor) {
        byte[] from = after == null ? new byte[] {EXTENT} : Arrays.copyOf(encode(after), 26);
        scan(from, new byte[] {EXTENT + 1}, visitor);
    }

    void forEachIn(long volume, BiPredicate<ExtentKey, ExtentLocation> visitor) {
        scan(from(EXTENT, volume), from(EXTENT, volume + 1), visitor);
    }

    void flush() throws IOException {
        run("flush", () -> {
            try (FlushOptions flush = new FlushOptions().setWaitForFlush(true)) {
                db.flush(flush);
            }
            return null;
        });
    }

    /** Waits for running calls. Scans end at the extent that they are visiting. */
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
    }

    private void put(byte[] key, byte[] value) throws IOException {
        run("write to", () -> {
            db.put(writeOptions, key, value);
            return null;
        });
    }

    private void delete(byte[] key) throws IOException {
        run("write to", () -> {
            db.delete(writeOptions, key);
            return null;
        });
    }

    /** Fails rather than waits if the index is being closed: {@link #close} may be waiting for the caller. */
    private <T> T run(String verb, Operation<T> operation) throws IOException {
        if (closing || !use.readLock().tryLock()) {
            throw new IOException("cannot " + verb + " the extent index: the replica was closed");
        }
        try {
            return operation.run();
        } catch (RocksDBException e) {
            throw failed(verb, e);
        } finally {
            use.readLock().unlock();
        }
    }

    private void scan(byte[] from, byte[] to, BiPredicate<ExtentKey, ExtentLocation> visitor) {
        if (closing || !use.readLock().tryLock()) {
            return;
        }
        try (RocksIterator iterator = db.newIterator()) {
            for (iterator.seek(from); iterator.isValid() && !closing; iterator.next()) {
                byte[] key = iterator.key();
                if (Arrays.compareUnsigned(key, to) >= 0
                        || !visitor.test(decode(key), ExtentLocation.parse(iterator.value()))) {
                    return;
                }
            }
            // A read error looks like the end, and compaction would take the other extents for garbage.
            iterator.status();
        } catch (RocksDBException e) {
            throw new UncheckedIOException(failed("read", e));
        } finally {
            use.readLock().unlock();
        }
    }

    private static byte[] encode(ExtentKey key) {
        return ByteBuffer.allocate(25)
                .put(EXTENT)
                .putLong(key.volume())
                .putLong(key.high())
                .putLong(key.low())
                .array();
    }

    private static ExtentKey decode(byte[] bytes) {
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        return new ExtentKey(buffer.getLong(1), buffer.getLong(9), buffer.getLong(17));
    }

    private static byte[] sealedKey(long volume, long file) {
        return ByteBuffer.allocate(17).put(SEALED).putLong(volume).putLong(file).array();
    }

    /** The first possible key of a volume. */
    private static byte[] from(byte kind, long volume) {
        return ByteBuffer.allocate(9).put(kind).putLong(volume).array();
    }

    private IOException failed(String verb, RocksDBException e) {
        IOException failure = new IOException("cannot " + verb + " the extent index: " + e.getMessage(), e);
        if (RocksKeyValueStore.isDamage(failure)) {
            onDamage.accept(failure);
        }
        return failure;
    }
}
