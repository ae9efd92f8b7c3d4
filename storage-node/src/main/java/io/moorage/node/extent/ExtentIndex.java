package io.moorage.node.extent;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.Longs;
import io.moorage.node.extent.IndexNotes.Note;
import io.moorage.node.extent.SpaceUsage.Counts;
import io.moorage.node.extent.SpaceUsage.FileId;
import io.moorage.node.oldfiles.OldNodeFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * Knows where each extent is, which files are sealed, and how much of each file is live or garbage. Each method changes these in one batch,
 * so they agree after any crash, and in any older copy of the index. {@link ExtentRecovery} finds in the files what a crash has lost.
 * The package's description lists the records. Thread-safe.
 */
final class ExtentIndex implements IndexNotes, AutoCloseable {
    private static final byte EXTENT = 'E';
    private static final byte GARBAGE = 'G';
    private static final byte SEALED = 'S';
    private static final byte USAGE = 'U';
    private static final byte[] NOTE = {'X'};
    private static final byte[] HIGHEST_FILE = {'N'};

    /** No file has the number 0. Releases that keep no counts delete the seals of missing files at their start, and so this one. */
    private static final FileId COUNTS_MARK = new FileId(0, 0);

    /** @param isCounted false if a release that keeps no counts wrote the seal */
    record Seal(long length, boolean isCounted) {}

    /** The record of a freed extent, or with the offset {@link #SCATTERED} all garbage that a start has found in a file. */
    record Garbage(long offset, long bytes) {
        static final long SCATTERED = -1;
    }

    private final IndexDatabase db;
    private final SpaceUsage usage;
    private final AtomicBoolean isFlushDue = new AtomicBoolean();

    /** While the extents are counted anew, the counts lack those from this key on. Null at other times. Guarded by this. */
    private byte[] countFrom;

    ExtentIndex(IndexDatabase db, SpaceUsage usage) {
        this.db = db;
        this.usage = usage;
    }

    /** Checks the database, and reads the counts of all files into the {@link SpaceUsage}. */
    void load() throws IOException {
        db.check();
        db.scan(new byte[] {USAGE}, new byte[] {USAGE + 1}, (key, value) -> {
            ByteBuffer counts = ByteBuffer.wrap(value);
            usage.setStored(fileOf(key), new Counts(counts.getLong(), counts.getLong()));
            return true;
        });
    }

    /** Whether there was no index before this one was opened. */
    boolean isNew() {
        return db.isNew();
    }

    /** Returns where an extent is, or null if this replica does not have it. */
    ExtentLocation get(ExtentKey key) throws IOException {
        byte[] value = db.get(encode(key));
        return value == null ? null : ExtentLocation.parse(value);
    }

    /** Adds an extent. A former copy becomes garbage. @return false if the volume was deleted */
    synchronized boolean put(ExtentKey key, ExtentLocation location) throws IOException {
        FileId file = new FileId(key.volume(), location.file());
        if (!usage.contains(file)) {
            return false;
        }
        ExtentLocation before = get(key);
        Map<FileId, Counts> counts = new HashMap<>();
        counts.put(file, usage.stored(file).plus(counted(key, location), 0));
        write(counts, batch -> {
            batch.put(encode(key), location.toBytes());
            if (before != null) {
                turnIntoGarbage(batch, counts, key, before);
            }
        });
        return true;
    }

    /** Turns an extent into garbage, if it exists. */
    synchronized void free(ExtentKey key) throws IOException {
        ExtentLocation location = get(key);
        if (location != null) {
            Map<FileId, Counts> counts = new HashMap<>();
            write(counts, batch -> {
                batch.delete(encode(key));
                turnIntoGarbage(batch, counts, key, location);
            });
        }
    }

    private void turnIntoGarbage(WriteBatch batch, Map<FileId, Counts> counts, ExtentKey key, ExtentLocation at)
            throws RocksDBException {
        FileId file = new FileId(key.volume(), at.file());
        batch.put(garbageKey(file, at.offset()), Longs.toByteArray(at.recordBytes()));
        counts.put(file, counts.getOrDefault(file, usage.stored(file)).plus(-counted(key, at), at.recordBytes()));
    }

    /** Returns the bytes with which an extent is in the count of its file. */
    private long counted(ExtentKey key, ExtentLocation at) {
        return countFrom == null || Arrays.compareUnsigned(encode(key), countFrom) < 0 ? at.recordBytes() : 0;
    }

    /** Removes an extent that its file lacks, and with it the {@link IndexNotes#inventoryKey inventory}. */
    synchronized void removeLost(ExtentKey key, ExtentLocation location) throws IOException {
        FileId file = new FileId(key.volume(), location.file());
        write(Map.of(file, usage.stored(file).plus(-counted(key, location), 0)), batch -> {
            batch.delete(encode(key));
            batch.delete(noteKey(IndexNotes.inventoryKey()));
        });
    }

    /** Notes the space of an extent that was not finished. */
    synchronized void addGarbage(FileId file, Garbage garbage) throws IOException {
        if (usage.contains(file)) {
            write(
                    Map.of(file, usage.stored(file).plus(0, garbage.bytes())),
                    batch -> batch.put(garbageKey(file, garbage.offset()), Longs.toByteArray(garbage.bytes())));
        }
    }

    /** Returns the garbage of a file in the order of its offsets. */
    List<Garbage> garbageOf(FileId file) throws IOException {
        List<Garbage> found = new ArrayList<>();
        db.scan(
                fileKey(GARBAGE, file),
                fileKey(GARBAGE, new FileId(file.volume(), file.file() + 1)),
                (key, value) -> found.add(new Garbage(ByteBuffer.wrap(key).getLong(17), Longs.fromByteArray(value))));
        return found;
    }

    /** Forgets garbage that was given back to the file system. */
    synchronized void removeGarbage(FileId file, List<Garbage> punched) throws IOException {
        if (usage.contains(file)) {
            long bytes = punched.stream().mapToLong(Garbage::bytes).sum();
            write(Map.of(file, usage.stored(file).plus(0, -bytes)), batch -> delete(batch, file, punched));
            flushSoon();
        }
    }

    private static void delete(WriteBatch batch, FileId file, List<Garbage> garbage) throws RocksDBException {
        for (Garbage each : garbage) {
            batch.delete(garbageKey(file, each.offset()));
        }
    }

    private void write(Map<FileId, Counts> counts, IndexDatabase.Changes changes) throws IOException {
        db.write(batch -> {
            changes.addTo(batch);
            for (Map.Entry<FileId, Counts> file : counts.entrySet()) {
                Counts value = file.getValue();
                batch.put(
                        fileKey(USAGE, file.getKey()),
                        ByteBuffer.allocate(16)
                                .putLong(value.live())
                                .putLong(value.garbage())
                                .array());
            }
        });
        counts.forEach(usage::setStored);
    }

    Map<FileId, Seal> seals() throws IOException {
        Map<FileId, Seal> seals = new HashMap<>();
        db.scan(new byte[] {SEALED}, new byte[] {SEALED + 1}, (key, value) -> {
            seals.put(fileOf(key), new Seal(OldNodeFiles.sealedLength(value), OldNodeFiles.isCounted(value)));
            return true;
        });
        seals.remove(COUNTS_MARK);
        return seals;
    }

    /** Records that a file is closed, and that the index has all its extents. */
    synchronized void seal(FileId file, long length) throws IOException {
        if (usage.contains(file)) {
            db.write(batch -> batch.put(fileKey(SEALED, file), sealValue(length)));
            flushSoon();
        }
    }

    /** Seals a file whose live bytes a start has counted. All its other bytes are garbage. */
    synchronized void sealCounted(FileId file, long length, long live) throws IOException {
        List<Garbage> former = garbageOf(file);
        write(Map.of(file, new Counts(live, length - live)), batch -> {
            delete(batch, file, former);
            if (length > live) {
                batch.put(garbageKey(file, Garbage.SCATTERED), Longs.toByteArray(length - live));
            }
            batch.put(fileKey(SEALED, file), sealValue(length));
        });
        flushSoon();
    }

    /** Takes back the seal of a file that has to be read. */
    synchronized void unseal(FileId file) throws IOException {
        write(Map.of(file, usage.stored(file)), batch -> batch.delete(fileKey(SEALED, file)));
    }

    private static byte[] sealValue(long length) {
        return Arrays.copyOf(Longs.toByteArray(length), Long.BYTES + 1);
    }

    /** Whether the counts are complete, and no release that ignores them has started since. */
    boolean hasCountsMark() throws IOException {
        return db.get(fileKey(SEALED, COUNTS_MARK)) != null;
    }

    void putCountsMark() throws IOException {
        db.write(batch -> batch.put(fileKey(SEALED, COUNTS_MARK), sealValue(0)));
    }

    /** Forgets all that an earlier release does not keep up to date. The counts are too low until {@link #countMore} has ended. */
    synchronized void clearCounts() throws IOException {
        db.write(batch -> {
            batch.delete(fileKey(SEALED, COUNTS_MARK));
            batch.delete(noteKey(IndexNotes.inventoryKey()));
            batch.deleteRange(new byte[] {USAGE}, new byte[] {USAGE + 1});
            batch.deleteRange(new byte[] {GARBAGE}, new byte[] {GARBAGE + 1});
        });
        usage.clear();
        countFrom = new byte[] {EXTENT};
    }

    synchronized boolean isCounting() {
        return countFrom != null;
    }

    /** Adds the next extents to the counts of their files, and shows them to a visitor. Extents may be added and freed between calls. */
    synchronized void countMore(int limit, BiConsumer<FileId, ExtentLocation> visitor) throws IOException {
        Map<FileId, Counts> counts = new HashMap<>();
        List<byte[]> keys = new ArrayList<>();
        db.scan(countFrom, new byte[] {EXTENT + 1}, (key, value) -> {
            keys.add(key);
            if (keys.size() > limit) {
                return false;
            }
            ExtentLocation at = ExtentLocation.parse(value);
            FileId file = new FileId(decode(key).volume(), at.file());
            counts.put(file, counts.getOrDefault(file, usage.stored(file)).plus(at.recordBytes(), 0));
            visitor.accept(file, at);
            return true;
        });
        write(counts, batch -> {});
        countFrom = keys.size() > limit ? keys.get(limit) : null;
    }

    /** Returns the highest number that a file has had, or 0. */
    long highestFile() throws IOException {
        byte[] value = db.get(HIGHEST_FILE);
        return value == null ? 0 : Longs.fromByteArray(value);
    }

    void putHighestFile(long file) throws IOException {
        db.write(batch -> batch.put(HIGHEST_FILE, Longs.toByteArray(file)));
    }

    /** Forgets a file that has no extents. */
    synchronized void deleteFile(FileId file) throws IOException {
        List<Garbage> garbage = garbageOf(file);
        db.write(batch -> {
            delete(batch, file, garbage);
            batch.delete(fileKey(SEALED, file));
            batch.delete(fileKey(USAGE, file));
        });
        usage.removeFile(file);
    }

    synchronized void deleteVolume(long volume) throws IOException {
        db.write(batch -> {
            for (byte kind : new byte[] {EXTENT, SEALED, USAGE, GARBAGE}) {
                batch.deleteRange(from(kind, volume), from(kind, volume + 1));
            }
        });
        usage.removeVolume(volume);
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

    private void scan(byte[] from, byte[] to, BiPredicate<ExtentKey, ExtentLocation> visitor) {
        try {
            db.scan(from, to, (key, value) -> visitor.test(decode(key), ExtentLocation.parse(value)));
        } catch (IOException e) {
            if (!db.isClosed()) {
                throw new UncheckedIOException(e);
            }
        }
    }

    @Override
    public byte[] get(byte[] key) throws IOException {
        return db.get(noteKey(key));
    }

    @Override
    public List<byte[]> keys(byte[] from, byte[] to, int limit) throws IOException {
        List<byte[]> keys = new ArrayList<>();
        db.scan(noteKey(from), noteKey(to), (key, value) -> {
            keys.add(Arrays.copyOfRange(key, NOTE.length, key.length));
            return keys.size() < limit;
        });
        return keys;
    }

    @Override
    public void write(List<Note> notes) throws IOException {
        db.write(batch -> {
            for (Note note : notes) {
                if (note.value() == null) {
                    batch.delete(noteKey(note.key()));
                } else {
                    batch.put(noteKey(note.key()), note.value());
                }
            }
        });
    }

    @Override
    public void flushSoon() {
        isFlushDue.set(true);
    }

    void flushIfDue() throws IOException {
        if (isFlushDue.get()) {
            flush();
        }
    }

    @Override
    public void flush() throws IOException {
        isFlushDue.set(false);
        db.flush();
    }

    @Override
    public void close() {
        db.close();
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

    private static byte[] fileKey(byte kind, FileId file) {
        return ByteBuffer.allocate(17)
                .put(kind)
                .putLong(file.volume())
                .putLong(file.file())
                .array();
    }

    private static FileId fileOf(byte[] key) {
        ByteBuffer buffer = ByteBuffer.wrap(key);
        return new FileId(buffer.getLong(1), buffer.getLong(9));
    }

    private static byte[] garbageKey(FileId file, long offset) {
        return Bytes.concat(fileKey(GARBAGE, file), Longs.toByteArray(offset));
    }

    private static byte[] noteKey(byte[] key) {
        return Bytes.concat(NOTE, key);
    }

    /** The first possible key of a volume. */
    private static byte[] from(byte kind, long volume) {
        return ByteBuffer.allocate(9).put(kind).putLong(volume).array();
    }
}
