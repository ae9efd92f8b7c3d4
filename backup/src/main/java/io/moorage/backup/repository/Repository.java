package io.moorage.backup.repository;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import com.github.luben.zstd.ZstdInputStream;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.io.ByteStreams;
import io.moorage.backup.repository.PackWriter.IndexFile;
import io.moorage.objectstore.RepositoryException;
import io.moorage.objectstore.Target;
import io.moorage.objectstore.TargetLocation;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An open repository.
 *
 * <pre>
 *   keys/       the master key, encrypted with a password
 *   config      version and id of the repository
 *   data/       packs: blobs, one after the other
 *   index/      which blob is where
 *   snapshots/  one file for each backup, which names the blob with its top directory
 *   locks/      who uses the repository
 *   progress/   what unfinished copies have done; restic ignores it
 * </pre>
 *
 * <p>A blob is named by the SHA-256 of its content, so that equal ones are stored once, and files are never changed. What a backup stored
 * before it was interrupted is found again by the next one. Everything except the password's salt is encrypted. Thread-safe.
 *
 * <p>Two orders keep backups whole (restic's design document, "Read and Write Ordering"). A writer stores packs, then their index, then
 * the backup's file. Opening takes the lock, then lists the backups, then reads the index. An index that was read before the lock could
 * list packs that have been pruned since, or lack those of a new backup.
 */
public final class Repository implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(Repository.class);
    /** Shorter blobs are read together with those next to them. */
    private static final int SHORT_BYTES = 128 << 10;

    private static final int WINDOW_BYTES = 1 << 20;
    private static final int CACHED_WINDOWS = 8;

    /** Up to this length, memory for a blob is taken on the word of the index. Restic's pieces of files are no longer. */
    private static final int TRUSTED_RAW_BYTES = 8 << 20;

    /** What a repository is opened for, which decides how it is locked. */
    public enum Access {
        /** Writes nothing, not even a lock. Reads may fail while another process prunes. */
        INSPECT,
        /** Takes a shared lock, unless the target is full or read-only. */
        READ,
        /** Takes a shared lock, and creates the repository if there is none. */
        APPEND,
        /** As {@link #APPEND}, for a repository that was used before: a missing one is not created. */
        EXTEND,
        /** Takes the exclusive lock that deleting needs. */
        MAINTAIN
    }

    /** Writes the content of a blob, each time the same. It may close the stream. */
    public interface Content {
        void writeTo(OutputStream out) throws IOException;
    }

    /** A part of a pack. @param number of the window */
    private record Window(String pack, int number) {}

    private final RepositoryFiles files;
    private final Target target;
    private final BlobIndex index = new BlobIndex(BlobIndex.MAX_BLOBS);
    /** The blobs that pruning has copied to new packs. */
    private final BlobIndex repacked = new BlobIndex(Integer.MAX_VALUE);

    private final PackWriter writer;
    /** Evicts the least recently used. Caffeine would prefer windows that were read often, which a restore has finished with. */
    private final Cache<Window, byte[]> windows = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumSize(CACHED_WINDOWS)
            .build();

    private final List<StoredBackup> backups = new ArrayList<>();
    private final List<String> indexFiles = new ArrayList<>();
    private final List<String> damagedFiles = new ArrayList<>();
    private RepositoryLock lock;

    private Repository(RepositoryFiles files) {
        this.files = files;
        this.target = files.target();
        this.writer = new PackWriter(this, files, index);
    }

    /**
     * Opens a repository, and locks it until it is closed.
     *
     * @param password that the repository was created with, or that was added later
     * @throws LockedException if another process uses it in a way that forbids this access
     * @throws RetainedException if the access is {@code MAINTAIN}, and the target refuses deletions
     * @throws RepositoryException if there is none, it has another password, or its version forbids this access
     */
    public static Repository open(TargetLocation location, String password, Access access) throws IOException {
        return new SavedPassword(password.getBytes(StandardCharsets.UTF_8)).open(location, access);
    }

    static Repository open(Target target, String password, Access access) throws IOException {
        return open(target, password, access, Optional.empty());
    }

    static Repository open(Target target, String password, Access access, Optional<String> source) throws IOException {
        if (source.isPresent() && access == Access.MAINTAIN) {
            throw new IllegalArgumentException("pruning must see all backups");
        }
        Closeable opened = target;
        try {
            if (access == Access.EXTEND && !RepositoryFiles.exists(target)) {
                throw new RepositoryException(
                        "the repository in " + target
                                + " has earlier backups, but is missing now; mount its disk, or put it back."
                                + " To begin a new one there, use --new-repository, or make a Backup with the annotation moorage.io/new-repository=true");
            }
            boolean appends = access == Access.APPEND || access == Access.EXTEND;
            Repository repository = new Repository(
                    appends ? RepositoryFiles.openOrCreate(target, password) : RepositoryFiles.open(target, password));
            opened = repository;
            if (appends || access == Access.MAINTAIN) {
                repository.files.checkWritable();
            }
            repository.lock(access);
            repository.readBackupsAndIndex(source);
            return repository;
        } catch (IOException | RuntimeException e) {
            opened.close();
            throw e;
        }
    }

    /** Whether a location has a repository, even a damaged one. Needs no password, and writes nothing. */
    public static boolean exists(TargetLocation location) throws IOException {
        try (Target target = location.open()) {
            return RepositoryFiles.exists(target);
        }
    }

    private void lock(Access access) throws IOException {
        try {
            lock = access == Access.INSPECT ? null : new RepositoryLock(files, access == Access.MAINTAIN);
        } catch (IOException e) {
            if (access != Access.READ || e instanceof LockedException) {
                throw e;
            }
            LOG.info("reading the repository without a lock: {}", e.getMessage());
        }
    }

    private void readBackupsAndIndex(Optional<String> source) throws IOException {
        ParallelReads.forEach(
                target.list("snapshots").stream()
                        .filter(name -> source.isEmpty() || KnownSources.mayHaveSource(target, name, source.get()))
                        .toList(),
                name -> files.read("snapshots/" + name, StoredBackup.class).filter(StoredBackup::isWellFormed),
                (name, content) -> content.ifPresentOrElse(
                        backup -> backups.add(backup.withId(name)), () -> damagedFiles.add("snapshots/" + name)));
        if (source.isPresent()) {
            backups.forEach(backup -> KnownSources.remember(target, backup));
        }
        ParallelReads.forEach(
                target.list("index").stream().map(name -> "index/" + name).toList(),
                path -> files.read(path, IndexFile.class).filter(IndexFile::isWellFormed),
                (path, content) -> {
                    content.ifPresent(file -> file.packs().forEach(pack -> index.put(pack.id(), pack.blobs())));
                    (content.isPresent() ? indexFiles : damagedFiles).add(path);
                });
    }

    /** Describes the files of backups and of the index that could not be read and are ignored; empty if there are none. */
    public Optional<String> damagedMetadata() {
        return damagedFiles.stream()
                .findFirst()
                .map(
                        first -> first
                                + (damagedFiles.size() == 1 ? "" : " (and " + (damagedFiles.size() - 1) + " more)")
                                + " in " + target
                                + " is damaged; put damaged files back from a copy. Otherwise run 'restic repair index' for those in index/. For those in snapshots/, move the files away and run 'restic recover' at once, because the next pruning would delete their data");
    }

    /** Whether {@link #backups} lacks a backup, because its file is damaged. */
    public boolean hasUnreadableBackups() {
        return damagedFiles.stream().anyMatch(file -> file.startsWith("snapshots/"));
    }

    /** Returns up to a number of trees that take at most so many bytes in their packs. Reads the index files again. */
    public List<String> shortTrees(int maxBytes, int limit) throws IOException {
        List<String> trees = new ArrayList<>();
        ParallelReads.forEach(
                indexFiles,
                path -> files.read(path, IndexFile.class).filter(IndexFile::isWellFormed),
                (path, content) -> content.stream()
                        .flatMap(file -> file.packs().stream())
                        .flatMap(pack -> pack.blobs().stream())
                        .filter(blob -> blob.type() == BlobType.TREE && blob.length() <= maxBytes)
                        .limit(limit - trees.size())
                        .forEach(blob -> trees.add(blob.id())));
        return trees;
    }

    /** Whether a text, which may be null, can name a blob or a pack. */
    public static boolean isId(String text) {
        return text != null && Target.FILE_NAME.matcher(text).matches();
    }

    /** Stores a blob, unless there is an equal one. @return its id */
    public String save(BlobType type, byte[] content, int length) throws IOException {
        return writer.save(type, content, length);
    }

    /** Stores a long blob, of which only the compressed form is ever in memory. @return its id */
    public String save(BlobType type, Content content) throws IOException {
        return writer.save(type, content);
    }

    /** Writes the blobs that are still in memory. Does not wait for those that other threads are writing. */
    public void flush() throws IOException {
        writer.flush();
    }

    /** Whether the index lists a blob with this type, as restic requires. */
    public boolean contains(BlobType type, String blob) {
        return index.find(type, blob).isPresent();
    }

    /** Whether the index lists a blob with any type, so that {@link #load(String)} finds it. */
    public boolean contains(String blob) {
        return index.find(blob).isPresent();
    }

    /**
     * Reads a blob, and verifies it.
     *
     * @throws RepositoryException if it is missing or damaged
     */
    public byte[] load(String blob) throws IOException {
        return load(blob, index.find(blob));
    }

    /** Returns the length of a blob's content, without reading the blob. */
    public int lengthOf(String blob) throws RepositoryException {
        BlobIndex.Location location = index.find(blob)
                .orElseThrow(() -> new RepositoryException("blob " + blob + " is missing in " + target));
        return location.rawLength() == 0 ? location.length() - RepositoryKey.OVERHEAD : location.rawLength();
    }

    /** Reads and verifies the blob of exactly this type. */
    byte[] load(PackedBlob blob) throws IOException {
        return load(blob.id(), index.find(blob.type(), blob.id()));
    }

    private byte[] load(String blob, Optional<BlobIndex.Location> found) throws IOException {
        BlobIndex.Location location =
                found.orElseThrow(() -> new RepositoryException("blob " + blob + " is missing in " + target));
        Optional<byte[]> stored = files.key().decrypt(read(location), 0, -1);
        byte[] content = stored.isEmpty() || location.rawLength() == 0
                ? stored.orElse(null)
                : decompress(stored.get(), location.rawLength());
        if (content == null || !RepositoryFiles.sha256(content, content.length).equals(blob)) {
            throw new RepositoryException(
                    "blob " + blob + " in " + Pack.path(location.pack()) + " of " + target + " is damaged");
        }
        return content;
    }

    /** Returns null if the bytes are damaged. */
    private static byte[] decompress(byte[] stored, int rawLength) {
        try {
            if (rawLength <= TRUSTED_RAW_BYTES) {
                return Zstd.decompress(stored, rawLength);
            }
            // The first pass confirms the length. A buffer that grows would need twice the memory.
            try (InputStream in = new ZstdInputStream(new ByteArrayInputStream(stored))) {
                if (ByteStreams.exhaust(ByteStreams.limit(in, rawLength)) < rawLength) {
                    return null;
                }
            }
            try (InputStream in = new ZstdInputStream(new ByteArrayInputStream(stored))) {
                byte[] content = new byte[rawLength];
                ByteStreams.readFully(in, content);
                return content;
            }
        } catch (IOException | ZstdException e) {
            return null;
        }
    }

    private byte[] read(BlobIndex.Location location) throws IOException {
        if (location.length() > SHORT_BYTES) {
            return target.read(Pack.path(location.pack()), location.offset(), location.length());
        }
        byte[] window = readWindow(new Window(location.pack(), location.offset() / WINDOW_BYTES));
        int offset = Math.min(location.offset() % WINDOW_BYTES, window.length);
        return Arrays.copyOfRange(window, offset, Math.min(offset + location.length(), window.length));
    }

    /** Reads all short blobs that begin in a window. */
    private byte[] readWindow(Window window) throws IOException {
        try {
            return windows.get(
                    window,
                    () -> target.read(
                            Pack.path(window.pack()),
                            (long) window.number() * WINDOW_BYTES,
                            WINDOW_BYTES + SHORT_BYTES));
        } catch (ExecutionException e) {
            throw (IOException) e.getCause();
        }
    }

    /**
     * Stores a backup whose blobs have been saved.
     *
     * @throws LockedException if the lock was lost, so that the blobs may have been pruned
     */
    public synchronized StoredBackup saveBackup(StoredBackup backup) throws IOException {
        flush();
        checkLock();
        StoredBackup stored = backup.withId(files.write("snapshots", backup));
        backups.add(stored);
        return stored;
    }

    /** Returns the backups, oldest first. Omits those that other processes have added since the repository was opened. */
    public synchronized List<StoredBackup> backups() {
        return backups.stream().sorted(StoredBackup.OLDEST_FIRST).toList();
    }

    /** Deletes a backup. Its data stays until {@link PackMaintenance#removeUnmarked} removes it. */
    public synchronized void deleteBackup(StoredBackup backup) throws IOException {
        target.delete("snapshots/" + backup.id());
        backups.remove(backup);
    }

    public ProgressFiles progressFiles() {
        return new ProgressFiles(files);
    }

    /** Starts to verify or prune the packs that the repository had when it was opened. */
    public PackMaintenance maintenance() {
        return new PackMaintenance(this, files, index, repacked, indexFiles);
    }

    void checkLock() throws IOException {
        Objects.requireNonNull(lock, "the repository was opened without a lock").checkHeld();
    }

    @Override
    public void close() throws IOException {
        // A deadline interrupts the backup, and targets refuse the requests of an interrupted thread.
        boolean wasInterrupted = Thread.interrupted();
        try (target;
                index;
                repacked) {
            if (lock != null) {
                saveProgress();
                lock.close();
            }
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Lists the packs of a failed backup in the index, so that the next attempt does not upload them again. */
    private void saveProgress() {
        try {
            writer.writeIndex();
        } catch (IOException e) {
            LOG.debug("cannot index the packs of an incomplete backup: {}", e.getMessage());
        }
    }
}
