package io.moorage.backup;

import com.google.protobuf.ByteString;
import io.moorage.backup.repository.BlobType;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.CallOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Copies the state of a volume at one moment to a repository. Of files that have not changed since the previous backup of the volume,
 * nothing is read, and of the others only pieces that the repository does not have are stored. Neither are pieces read that an unfinished
 * backup has noted in the {@link ProgressLog}.
 *
 * <pre>
 *   photos/             the entries, as files and directories
 *   photos.versions/    the noncurrent versions and delete markers, if there are any; see {@link VersionNames}
 *   photos.yaml         the Volume, and the other resources that a new cluster needs
 *   photos.missing      the keys of files that could not be read, if there are any
 * </pre>
 *
 * <p>{@link PinnedVersions} says which versions belong to the state. Keys with a lease are not part of a backup: restored without it, a lock
 * would never be released.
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
    /** Tag: the volume's versioning, {@code Enabled} or {@code Suspended}. Only a backup with this tag has the ids of its versions. */
    public static final String VERSIONING = "versioning";
    /** Tag: number of the noncurrent versions and delete markers in the backup. Absent if there are none. */
    public static final String VERSIONS = "versions";
    /** Tag: sum of the sizes of these versions. */
    static final String VERSION_BYTES = "version-bytes";
    /** Tag: number of entries, the missing ones included. */
    public static final String ENTRIES = "entries";
    /** Tag: sum of the sizes of these entries. */
    public static final String BYTES = "bytes";

    /** Tag: number of storage nodes of the cluster. With fewer than three, a single copy of the volume was nobody's choice. */
    public static final String NODES = "nodes";

    static final String RESOURCE_SUFFIX = ".yaml";

    private static final String VERSIONS_SUFFIX = ".versions";

    /** What is stored as one blob of most files, and of long ones: these would have too many for the memory. */
    private static final int PIECE_BYTES = 1 << 20;

    private static final int LONG_PIECE_BYTES = 4 << 20;
    private static final long LONG_FILE_BYTES = 64 << 20;
    private final VolumeStore store;
    private final Repository repository;
    private final CallOptions asOf;

    private final MissingFiles missing;
    private final AtomicLong unchangedBytes = new AtomicLong();
    private final AtomicLong versions = new AtomicLong();
    private final AtomicLong versionBytes = new AtomicLong();
    private final ContentCopies copies;
    private final TreeWriter trees;
    private final TreeWriter versionTrees;
    private final ProgressLog log;
    private final Workers workers = Workers.forReading();

    /** Null until the first step. */
    private PinnedVersions listing;

    /** The value of the tag {@link #VERSIONING}; "" if the volume has none. */
    private String versioning = "";

    /** Reads the previous backup; null if there is none. */
    private SavedVersions previous;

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
     * @param versions number of noncurrent versions and delete markers, which {@code entries} and {@code bytes} do not count
     */
    public record Progress(
            long entries, long bytes, long copiedBytes, List<String> unreadable, long unreadableCount, long versions) {}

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
        this.copies = new ContentCopies(store, repository, asOf, bytesPerSecond, log, workers);
        this.trees = new TreeWriter(repository);
        this.versionTrees = new TreeWriter(repository);
        this.missing = new MissingFiles(repository);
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
        if (listing == null) {
            begin();
        }
        List<ListedVersion> page = new ArrayList<>();
        Map<ListedVersion, CompletableFuture<List<String>>> contents = new HashMap<>();
        Map<ListedVersion, CompletableFuture<ByteString>> links = new HashMap<>();
        List<ListedVersion> changed = new ArrayList<>();
        StepLimit limit = new StepLimit();
        while (!limit.isReached()) {
            ListedVersion listed = listing.peek(limit).orElse(null);
            if (listed == null || (previous != null && !previous.skipTo(listed.entry(), limit))) {
                break;
            }
            listing.advance(listed);
            Entry entry = listed.entry();
            Optional<TreeNode> unchanged = unchangedNode(listed);
            Optional<List<String>> known = unchanged.map(TreeNode::content);
            boolean isSaved = entry.getLeaseId() == 0;
            boolean isLink = FileModes.type(entry.getPosix()) == FileModes.LINK;
            if (isSaved && isLink) {
                Optional<ByteString> target = unchanged.flatMap(TreeNode::target);
                links.put(
                        listed,
                        target.isPresent()
                                ? CompletableFuture.completedFuture(target.get())
                                : workers.submit(0, () -> copies.readLink(listed)));
            }
            boolean isCopied = isSaved && !isLink && known.isEmpty() && entry.getKind() == EntryKind.ENTRY_KIND_FILE;
            limit.count(isCopied ? entry.getSize() : 0);
            if (isSaved) {
                page.add(listed);
            }
            if (isCopied) {
                changed.add(listed);
            } else {
                contents.put(listed, CompletableFuture.completedFuture(known.orElse(List.of())));
                unchangedBytes.addAndGet(entry.getSize());
            }
        }
        // The trees wait for the copies, so all of these start first.
        copies.start(changed, contents, pace);
        addToTrees(page, contents, links);
        Workers.awaitAll(running);
        running = contents.values();
        boolean hasMore = listing.hasMore();
        if (!hasMore) {
            Workers.awaitAll(running);
        }
        return hasMore;
    }

    private void begin() throws IOException {
        previous = readPrevious();
        log.load();
        store.mounts().root(asOf).ifPresent(trees::setRoot);
        Volume volume = store.replication().read();
        versioning = switch (volume.getSpec().getVersioning()) {
            case VERSIONING_STATE_ENABLED -> "Enabled";
            case VERSIONING_STATE_SUSPENDED -> "Suspended";
            // The first releases gave versioning to directories.
            default -> volume.getUsage().getKeptVersions() > 0 ? "Suspended" : "";
        };
        listing = new PinnedVersions(store, asOf, !versioning.isEmpty());
    }

    @Override
    public long doneBytes() {
        return unchangedBytes.get() + copies.doneBytes();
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
        TreeNode noncurrent = versioning.isEmpty() ? null : versionTrees.finish(volume.name() + VERSIONS_SUFFIX);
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
        if (!versioning.isEmpty()) {
            allTags.add(VERSIONING + "=" + versioning);
        }
        if (versions.get() > 0) {
            allTags.addAll(List.of(VERSIONS + "=" + versions, VERSION_BYTES + "=" + versionBytes));
            nodes.add(noncurrent);
        }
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
        return new Progress(entries, bytes, copies.copiedBytes(), missing.first(), missing.count(), versions.get());
    }

    /** Reads the previous backup. The files in its damaged directories are skipped, and so are copied again. */
    private SavedVersions readPrevious() throws IOException {
        String source = sourceTag(store.volume());
        List<StoredBackup> earlier = repository.backups().stream()
                .filter(backup -> backup.tags().contains(source))
                .toList();
        return earlier.isEmpty()
                ? null
                : new SavedVersions(repository, earlier.get(earlier.size() - 1), "", directory -> {});
    }

    private void addToTrees(
            List<ListedVersion> page,
            Map<ListedVersion, CompletableFuture<List<String>>> contents,
            Map<ListedVersion, CompletableFuture<ByteString>> links)
            throws IOException {
        for (ListedVersion listed : page) {
            Entry entry = listed.isCurrent() ? listed.entry() : withoutLinks(listed.entry());
            String path = listed.path();
            String name = path.substring(path.lastIndexOf('/') + 1);
            if (listed.isCurrent()) {
                entries++;
                bytes += entry.getSize();
            }
            if (listed.isCurrent() && entry.getKind() == EntryKind.ENTRY_KIND_DIRECTORY) {
                trees.addDirectory(path, entry);
                continue;
            }
            CompletableFuture<TreeNode> node = links.containsKey(listed)
                    ? links.get(listed).thenApply(target -> target == null ? null : TreeNode.link(name, entry, target))
                    : contents.get(listed).thenApply(blobs -> blobs == null ? null : TreeNode.file(name, entry, blobs));
            (listed.isCurrent() ? trees : versionTrees)
                    .addFile(
                            path,
                            entry.getSize() / pieceBytes(entry.getSize()),
                            node.thenApply(done -> count(listed, done)));
        }
    }

    /** A noncurrent version does not share the bytes that the other names of its file have now. */
    private static Entry withoutLinks(Entry entry) {
        return entry.getPosix().hasLinks()
                ? entry.toBuilder()
                        .setPosix(entry.getPosix().toBuilder().clearLinks())
                        .build()
                : entry;
    }

    /** Counts a version whose copy has ended, and returns its node. @param node null if the version could not be read */
    private TreeNode count(ListedVersion listed, TreeNode node) {
        if (node == null && !listed.isDeleted()) {
            missing.add(listed.describe());
        } else if (node != null && !listed.isCurrent()) {
            versions.incrementAndGet();
            versionBytes.addAndGet(node.size());
        }
        return node;
    }

    /** Returns the node of a file in the previous backup, if that has the same version and the repository has all its blobs. */
    private Optional<TreeNode> unchangedNode(ListedVersion listed) throws IOException {
        Optional<TreeNode> node = previous == null ? Optional.empty() : previous.take(listed);
        return node.filter(file -> file.content() != null
                && file.content().stream().allMatch(blob -> repository.contains(BlobType.DATA, blob)));
    }
}
