package io.moorage.backup;

import com.google.common.util.concurrent.RateLimiter;
import com.google.protobuf.ByteString;
import io.moorage.backup.repository.BlobType;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.RangeInputStream;
import io.moorage.client.VolumeRef;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.format.ExtentLists;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Copies the state of a volume at one moment to a repository. Of files that have not changed since the previous backup of the volume,
 * nothing is read, and of the others only pieces that the repository does not have are stored. Neither are pieces read that an unfinished
 * backup has noted in the {@link ProgressLog}.
 *
 * <pre>
 *   photos/             the entries, as files and directories
 *   photos.yaml         the Volume, and the other resources that a new cluster needs
 *   photos.missing      the keys of files that could not be read, if there are any
 * </pre>
 *
 * <p>Noncurrent versions of files are not part of a backup. Neither are keys with a lease: restored without it, a lock would
 * never be released.
 *
 * <p>Call {@link #step} until it returns false, then {@link #finish}; or {@link #run}, which does both.
 */
public final class VolumeBackup implements VolumeCopy {
    /** Tag of the backups of volumes that are encrypted at rest. */
    public static final String ENCRYPTED = "encrypted";

    /** Tag of a backup: name of the volume. */
    public static final String VOLUME = "volume";
    /** Tag: number of files that could not be read and are not in the backup. Absent if there are none. */
    public static final String MISSING = "missing";
    /** Tag: number of the volume's noncurrent versions and delete markers, which no backup has. Absent if it had none. */
    public static final String NONCURRENT = "noncurrent";
    /** Tag: number of entries, the missing ones included. */
    public static final String ENTRIES = "entries";
    /** Tag: sum of the sizes of these entries. */
    public static final String BYTES = "bytes";

    /** Tag: number of storage nodes of the cluster. With fewer than three, a single copy of the volume was nobody's choice. */
    public static final String NODES = "nodes";

    static final String RESOURCE_SUFFIX = ".yaml";

    /** What is stored as one blob of most files, and of long ones: these would have too many for the memory. */
    private static final int PIECE_BYTES = 1 << 20;

    private static final int LONG_PIECE_BYTES = 4 << 20;
    private static final long LONG_FILE_BYTES = 64 << 20;
    /** What a thread reads of a long file. */
    private static final long RUN_BYTES = 256L << 20;

    private static final Duration LIMITER_WAIT = Duration.ofMillis(200);

    private final VolumeStore store;
    private final Repository repository;
    private final CallOptions asOf;
    private final RateLimiter limiter;

    private final AtomicLong copiedBytes = new AtomicLong();
    private final MissingFiles missing;
    private final FileAttempts attempts;
    private final AtomicLong unchangedBytes = new AtomicLong();
    private final VolumeListing listing;
    private final TreeWriter trees;
    private final ProgressLog log;
    private final Workers workers = Workers.forReading();

    private boolean hasBegun;

    /** Reads the previous backup; null if there is none. */
    private TreeReader previous;

    /** The copies that the last step has started. */
    private Collection<CompletableFuture<List<String>>> running = List.of();

    /** Only the thread that lists writes these. */
    private volatile long entries;

    private volatile long bytes;

    /**
     * How far a backup is.
     *
     * @param bytes sum of the sizes of the entries so far
     * @param copiedBytes bytes that were read, because they are in files that have changed
     * @param unreadable keys of up to 100 files that could not be read and are missing in the backup
     * @param unreadableCount number of all such files
     */
    public record Progress(long entries, long bytes, long copiedBytes, List<String> unreadable, long unreadableCount) {}

    /**
     * @param version of the volume to copy, which a pin protects
     * @param bytesPerSecond at most so many are read
     */
    public VolumeBackup(VolumeStore store, Repository repository, long version, double bytesPerSecond) {
        this(store, repository, version, bytesPerSecond, InstantSource.system());
    }

    VolumeBackup(VolumeStore store, Repository repository, long version, double bytesPerSecond, InstantSource clock) {
        this.log = new ProgressLog(repository, "backup " + sourceTag(store.volume()), clock);
        this.store = store;
        this.repository = repository;
        this.asOf = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(30)).withAsOfVersion(version);
        this.limiter = RateLimiter.create(bytesPerSecond);
        this.listing = new VolumeListing(store, "", asOf);
        this.trees = new TreeWriter(repository);
        this.missing = new MissingFiles(repository);
        this.attempts = new FileAttempts(store, asOf, System::nanoTime);
    }

    /** Does all steps without a pace, and {@link #finish}es. */
    public StoredBackup run(Instant time, String cluster, String resources, List<String> tags)
            throws IOException, InterruptedException {
        try (this) {
            boolean hasMore = true;
            while (hasMore) {
                hasMore = step(Pace.UNLIMITED);
            }
            return finish(time, cluster, resources, tags);
        }
    }

    @Override
    public boolean step(Pace pace) throws IOException, InterruptedException {
        if (!hasBegun) {
            previous = readPrevious();
            log.load();
            store.mounts().root(asOf).ifPresent(trees::setRoot);
            hasBegun = true;
        }
        List<Entry> page = new ArrayList<>();
        Map<String, CompletableFuture<List<String>>> contents = new HashMap<>();
        Map<String, CompletableFuture<ByteString>> links = new HashMap<>();
        List<Entry> changed = new ArrayList<>();
        StepLimit limit = new StepLimit();
        while (!limit.isReached()
                && listing.peek().isPresent()
                && (previous == null || previous.skipTo(listing.peek().get().getKey(), limit))) {
            Entry entry = listing.next().orElseThrow();
            Optional<TreeNode> unchanged = unchangedNode(entry);
            Optional<List<String>> known = unchanged.map(TreeNode::content);
            boolean isSaved = entry.getLeaseId() == 0;
            boolean isLink = FileModes.type(entry.getPosix()) == FileModes.LINK;
            if (isSaved && isLink) {
                Optional<ByteString> target = unchanged.flatMap(TreeNode::target);
                links.put(
                        entry.getKey(),
                        target.isPresent()
                                ? CompletableFuture.completedFuture(target.get())
                                : workers.submit(0, () -> readLink(entry)));
            }
            boolean isCopied =
                    isSaved && !isLink && known.isEmpty() && entry.getKind() != EntryKind.ENTRY_KIND_DIRECTORY;
            limit.count(isCopied ? entry.getSize() : 0);
            if (isSaved) {
                page.add(entry);
            }
            if (isCopied) {
                changed.add(entry);
            } else {
                known.ifPresent(blobs -> contents.put(entry.getKey(), CompletableFuture.completedFuture(blobs)));
                unchangedBytes.addAndGet(entry.getSize());
            }
        }
        // The trees wait for the copies, so all of these start first.
        startCopies(changed, contents, pace);
        addToTrees(page, contents, links);
        Workers.awaitAll(running);
        running = contents.values();
        boolean hasMore = listing.peek().isPresent();
        if (!hasMore) {
            Workers.awaitAll(running);
        }
        return hasMore;
    }

    @Override
    public long doneBytes() {
        return unchangedBytes.get() + copiedBytes.get();
    }

    @Override
    public void close() {
        workers.close();
        log.stop();
    }

    /**
     * Stores the backup, after the last step.
     *
     * @param time of the version
     * @param cluster name of the cluster, which the repository shows as host
     * @param resources YAML documents, of which the Volume is the first
     * @param tags more of them, {@code name=value}
     */
    public StoredBackup finish(Instant time, String cluster, String resources, List<String> tags) throws IOException {
        VolumeRef volume = store.volume();
        TreeNode top = trees.finish(volume.name());
        byte[] yaml = resources.getBytes(StandardCharsets.UTF_8);
        Entry described = Entry.newBuilder()
                .setModifiedAtMs(time.toEpochMilli())
                .setSize(yaml.length)
                .build();
        TreeNode settings = TreeNode.file(
                volume.name() + RESOURCE_SUFFIX, described, List.of(repository.save(BlobType.DATA, yaml, yaml.length)));
        List<String> allTags = new ArrayList<>(List.of(VOLUME + "=" + volume.name(), sourceTag(volume)));
        allTags.addAll(tags);
        List<TreeNode> nodes = new ArrayList<>(List.of(top, settings));
        if (missing.count() > 0) {
            allTags.addAll(missing.tags());
            nodes.add(missing.finish(volume.name(), time));
        }
        StoredBackup stored = repository.saveBackup(new StoredBackup(
                null,
                time.toString(),
                trees.finish(nodes),
                List.of("/" + volume.name()),
                cluster,
                "moorage",
                allTags,
                "moorage"));
        log.discard();
        return stored;
    }

    static String sourceTag(VolumeRef volume) {
        return StoredBackup.SOURCE + "=" + source(volume);
    }

    /** Returns the value of the tag {@link StoredBackup#SOURCE} in the backups of a volume. */
    public static String source(VolumeRef volume) {
        return volume.group() + "/" + volume.id();
    }

    /** Returns the length of all blobs of a file but the last. */
    static int pieceBytes(long fileBytes) {
        return fileBytes < LONG_FILE_BYTES ? PIECE_BYTES : LONG_PIECE_BYTES;
    }

    /** How far the backup is, and in the end what is in it. */
    public Progress progress() {
        return new Progress(entries, bytes, copiedBytes.get(), missing.first(), missing.count());
    }

    /** Reads the previous backup. The files in its damaged directories are skipped, and so are copied again. */
    private TreeReader readPrevious() throws IOException {
        String source = sourceTag(store.volume());
        List<StoredBackup> earlier = repository.backups().stream()
                .filter(backup -> backup.tags().contains(source))
                .toList();
        return earlier.isEmpty()
                ? null
                : TreeReader.of(repository, earlier.get(earlier.size() - 1), "", directory -> {});
    }

    /** Starts to store files, and adds their future blobs to {@code contents}. */
    private void startCopies(List<Entry> files, Map<String, CompletableFuture<List<String>>> contents, Pace pace)
            throws IOException, InterruptedException {
        List<Entry> small = new ArrayList<>();
        for (Entry entry : files) {
            if (entry.getSize() > 0
                    && Workers.isSmall(entry.getSize())
                    && storedPieces(entry, 0, entry.getSize()).isEmpty()) {
                small.add(entry);
            } else {
                contents.put(entry.getKey(), copy(entry, pace));
            }
        }
        for (List<Entry> batch : Workers.batches(small, Entry::getSize)) {
            copyBatch(batch, contents, pace);
        }
    }

    private void addToTrees(
            List<Entry> page,
            Map<String, CompletableFuture<List<String>>> contents,
            Map<String, CompletableFuture<ByteString>> links)
            throws IOException {
        for (Entry entry : page) {
            entries++;
            bytes += entry.getSize();
            String key = entry.getKey();
            if (entry.getKind() == EntryKind.ENTRY_KIND_DIRECTORY) {
                trees.addDirectory(key, entry);
            } else if (links.containsKey(key)) {
                trees.addFile(
                        key,
                        links.get(key)
                                .thenApply(target -> target == null
                                        ? leaveOut(key)
                                        : TreeNode.link(TreePaths.name(key), entry, target)));
            } else {
                String name = key.substring(key.lastIndexOf('/') + 1);
                trees.addFile(
                        key,
                        entry.getSize() / pieceBytes(entry.getSize()),
                        contents.get(key)
                                .thenApply(content ->
                                        content == null ? leaveOut(key) : TreeNode.file(name, entry, content)));
            }
        }
    }

    private TreeNode leaveOut(String key) {
        missing.add(key);
        return null;
    }

    /** Starts to store small files, and adds their future blobs to {@code contents}. Files that the batch lacks are copied singly. */
    private void copyBatch(List<Entry> batch, Map<String, CompletableFuture<List<String>>> contents, Pace pace)
            throws InterruptedException {
        CompletableFuture<Map<String, List<String>>> stored = workers.submitBatch(() -> store(batch, pace));
        for (Entry entry : batch) {
            String key = entry.getKey();
            contents.put(
                    key,
                    stored.thenCompose(blobs -> blobs.containsKey(key)
                            ? CompletableFuture.completedFuture(blobs.get(key))
                            : workers.submitRest(() -> copy(entry, 0, entry.getSize(), Map.of(), pace))));
        }
    }

    /** Returns the blobs of those files that one call has read, by key. */
    private Map<String, List<String>> store(List<Entry> batch, Pace pace) throws IOException, InterruptedException {
        List<String> keys = batch.stream().map(Entry::getKey).toList();
        Map<String, ByteString> contents;
        try {
            contents = store.batches().read(keys, asOf);
        } catch (MoorageException e) {
            // One file may be damaged. Single reads retry, and name the file.
            return Map.of();
        }
        // Only the answer tells which files the call has read. The others are paid when they are copied singly.
        throttle(contents.values().stream().mapToInt(ByteString::size).sum(), pace);
        Map<String, List<String>> blobs = new HashMap<>();
        for (Entry entry : batch) {
            ByteString content = contents.get(entry.getKey());
            if (content != null) {
                blobs.put(entry.getKey(), List.of(savePiece(entry, 0, content.toByteArray())));
                copiedBytes.addAndGet(content.size());
            }
        }
        return blobs;
    }

    /** Waits for the backup's own limit, and then for the pace. */
    private void throttle(int length, Pace pace) throws InterruptedIOException, InterruptedException {
        // RateLimiter.acquire cannot be interrupted.
        while (length > 0 && !limiter.tryAcquire(length, LIMITER_WAIT)) {
            Thread.sleep(LIMITER_WAIT.toMillis() / 2);
        }
        pace.take(length);
    }

    /** Returns null if the link cannot be read. */
    private ByteString readLink(Entry link) throws IOException, InterruptedException {
        return attempts.read(
                link.getKey(), reader -> ByteString.readFrom(new RangeInputStream(reader, 0, link.getSize())));
    }

    /** Returns the node of a file in the previous backup, if that has the same version and the repository has all its blobs. */
    private Optional<TreeNode> unchangedNode(Entry entry) throws IOException {
        Optional<TreeNode> node = previous == null ? Optional.empty() : previous.take(entry.getKey());
        return node.filter(found -> !found.isDirectory())
                .filter(file -> file.hasVersionOf(entry))
                .filter(file -> file.content() != null
                        && file.content().stream().allMatch(blob -> repository.contains(BlobType.DATA, blob)));
    }

    /** Stores the content of a file. @return its blobs, later; null if the file cannot be read */
    private CompletableFuture<List<String>> copy(Entry entry, Pace pace) throws IOException, InterruptedException {
        CompletableFuture<List<String>> all = CompletableFuture.completedFuture(new BlobIds());
        for (long offset = 0; offset < entry.getSize(); offset += RUN_BYTES) {
            long start = offset;
            long length = Math.min(RUN_BYTES, entry.getSize() - offset);
            Map<Long, String> stored = storedPieces(entry, start, length);
            CompletableFuture<List<String>> run;
            if ((long) stored.size() * pieceBytes(entry.getSize()) >= length) {
                run = CompletableFuture.completedFuture(List.copyOf(stored.values()));
                unchangedBytes.addAndGet(length);
            } else {
                run = workers.submit(length, () -> copy(entry, start, length, stored, pace));
            }
            all = all.thenCombine(run, VolumeBackup::join);
        }
        return all;
    }

    /** Returns the blobs that unfinished backups have stored of a range, and that the repository still has, in the order of their offsets. */
    private Map<Long, String> storedPieces(Entry file, long start, long length) throws IOException {
        Map<Long, String> stored = new TreeMap<>();
        int pieceBytes = pieceBytes(file.getSize());
        for (long offset = start; offset < start + length; offset += pieceBytes) {
            Optional<String> blob = log.find(file, offset, Math.min(pieceBytes, start + length - offset));
            if (blob.isPresent() && repository.contains(BlobType.DATA, blob.get())) {
                stored.put(offset, blob.get());
            }
        }
        return stored;
    }

    private String savePiece(Entry file, long offset, byte[] content) throws IOException {
        String blob = repository.save(BlobType.DATA, content, content.length);
        log.add(file, offset, content.length, blob);
        return blob;
    }

    private static List<String> join(List<String> before, List<String> next) {
        if (before == null || next == null) {
            return null;
        }
        before.addAll(next);
        return before;
    }

    private List<String> copy(Entry file, long start, long length, Map<Long, String> stored, Pace pace)
            throws IOException, InterruptedException {
        return attempts.read(file.getKey(), reader -> copy(file, reader, start, length, stored, pace));
    }

    private List<String> copy(
            Entry file, EntryReader reader, long start, long length, Map<Long, String> stored, Pace pace)
            throws IOException, InterruptedException {
        List<String> blobs = new ArrayList<>();
        int pieceBytes = pieceBytes(reader.entry().getSize());
        // The blob of all pieces that lie in holes.
        String zeros = null;
        for (long offset = start; offset < start + length; offset += pieceBytes) {
            int piece = (int) Math.min(pieceBytes, start + length - offset);
            if (stored.containsKey(offset)) {
                blobs.add(stored.get(offset));
                unchangedBytes.addAndGet(piece);
                continue;
            }
            if (piece == pieceBytes && ExtentLists.isHole(reader.entry().getExtentsList(), offset, piece)) {
                zeros = zeros == null ? repository.save(BlobType.DATA, new byte[piece], piece) : zeros;
                blobs.add(zeros);
                unchangedBytes.addAndGet(piece);
                continue;
            }
            throttle(piece, pace);
            ByteArrayOutputStream content = new ByteArrayOutputStream(piece);
            reader.transferTo(offset, piece, content);
            blobs.add(savePiece(file, offset, content.toByteArray()));
            copiedBytes.addAndGet(piece);
        }
        return blobs;
    }
}
