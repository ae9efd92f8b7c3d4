package io.moorage.backup;

import static io.moorage.backup.EntryWriter.OPTIONS;

import io.moorage.backup.EntryWriter.Write;
import io.moorage.backup.SavedVersions.SavedVersion;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Precondition;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes the versions of a backup with their ids into a volume that has versioning, in store format 20.
 *
 * <p>A version can only be written as the newest of its key. So this walks the saved versions and those of the volume side by side, both
 * oldest first, and writes the saved ones that follow the last version of the volume. An interrupted restore therefore needs no record
 * of its progress. A saved version is <i>passed over</i> if the volume lacks it and has a later or a foreign one.
 *
 * <p>An old file is stored as noncurrent at once, so no client reads it meanwhile. If the newest version is absent from the backup or
 * damaged, a <i>stand-in</i> delete marker takes its place.
 *
 * <p>In a volume that is in use, keys that exist in the base get no write. Each write there requires that the key's current
 * entry is the restore's own or absent, so that it never replaces a client's write.
 */
@NullMarked
final class VersionRestore {
    private static final String STAND_IN = "restore-";
    private static final int STAND_IN_DIGITS = 16;

    /** In {@link #heads}: the key has no current entry, or a client has changed it. */
    private static final long ABSENT = 0;

    private static final long CHANGED = -1;

    /** In a volume that is in use, these refusals concern one key. */
    private static final Set<ErrorCode> CONFLICTS =
            Set.of(ErrorCode.ERROR_CODE_PRECONDITION_FAILED, ErrorCode.ERROR_CODE_ALREADY_EXISTS);

    enum Fate {
        /** Also stands for a version that a dry run would write. */
        WRITTEN,
        PRESENT,
        PASSED_OVER,
        DAMAGED
    }

    /** Describes a volume that is in use. The base is the state of its undo snapshot. */
    record InUse(CallOptions base, boolean isDryRun) {}

    private final VolumeStore store;
    private final Workers workers;
    private final BiConsumer<SavedVersion, Fate> listener;
    private final SavedVersions saved;
    private final VersionListing present;
    private final EntryWriter writer;
    private final boolean isTree;
    private final boolean isDryRun;
    private final String standInId;

    /** Null if the volume is new. */
    private final @Nullable VolumeListing base;

    /** The version of the current entry that the next write of a key expects. Has only the keys of the last two steps. */
    private final Map<String, Long> heads = new ConcurrentHashMap<>();

    /** The keys of the last two steps that have more than one version. */
    private final Set<String> withHistory = ConcurrentHashMap.newKeySet();

    /** In a mountable volume, the delete marker of a directory waits for the keys below it. The innermost one is on top. */
    private final Deque<Write> directoryMarkers = new ArrayDeque<>();

    private final AtomicLong unwrittenBytes = new AtomicLong();
    private List<CompletableFuture<Void>> running = List.of();
    private Set<String> runningKeys = Set.of();

    /** The key of the last saved version that was taken. */
    private String lastKey = "";

    /**
     * @param inUse null if the volume is new
     * @param listener learns the fate of each saved version, in several threads
     */
    VersionRestore(
            Repository repository,
            StoredBackup backup,
            SavedVersions saved,
            VolumeStore store,
            String prefix,
            @Nullable InUse inUse,
            Workers workers,
            BiConsumer<SavedVersion, Fate> listener) {
        this.store = store;
        this.workers = workers;
        this.listener = listener;
        this.saved = saved;
        this.present = new VersionListing(store, prefix, OPTIONS);
        this.writer = new EntryWriter(repository, store, new WriteListener());
        this.isTree = store.replication().read().getSpec().getMountable();
        this.isDryRun = inUse != null && inUse.isDryRun;
        this.base = inUse == null ? null : new VolumeListing(store, prefix, inUse.base);
        this.standInId = STAND_IN + backup.id().substring(0, STAND_IN_DIGITS);
    }

    /** Does the next step, and returns whether more follow. All writes have ended after the last step. */
    boolean step(Pace pace) throws IOException, InterruptedException {
        heads.keySet().removeIf(this::isComplete);
        withHistory.removeIf(this::isComplete);
        for (List<Write> round : plan().list()) {
            Set<String> keys = round.stream().map(Write::key).collect(Collectors.toSet());
            if (isTree || keys.stream().anyMatch(runningKeys::contains)) {
                Workers.awaitAll(running);
            }
            List<CompletableFuture<Void>> next = writer.start(withPreconditions(round), workers, pace);
            Workers.awaitAll(running);
            running = next;
            runningKeys = keys;
        }
        boolean hasMore = saved.peek().isPresent();
        if (!hasMore) {
            Workers.awaitAll(running);
        }
        return hasMore;
    }

    private boolean isComplete(String key) {
        return !key.equals(lastKey)
                && !runningKeys.contains(key)
                && directoryMarkers.stream().noneMatch(marker -> marker.key().equals(key));
    }

    /** Returns the sizes of the versions that are written or need no write. In a volume in use, current ones count only if written. */
    long doneBytes() {
        return unwrittenBytes.get() + writer.doneBytes();
    }

    private WriteRounds plan() throws IOException {
        WriteRounds rounds = new WriteRounds(isTree);
        StepLimit limit = new StepLimit();
        while (!limit.isReached() && saved.peek().isPresent()) {
            SavedVersion version = saved.peek().orElseThrow();
            if (!skipTo(version.key(), limit)) {
                break;
            }
            saved.advance();
            plan(version, rounds, limit);
            String nextKey = saved.peek().map(SavedVersion::key).orElse("");
            while (!directoryMarkers.isEmpty()
                    && !nextKey.startsWith(directoryMarkers.element().key())) {
                rounds.addLast(directoryMarkers.pop());
            }
        }
        return rounds;
    }

    /** Skips what the volume has before a key, and versions that stand for no saved one. Returns false at the step's limit. */
    private boolean skipTo(String key, StepLimit limit) {
        while (present.prepare(limit)) {
            Entry next = present.peek().orElse(null);
            int order = next == null ? 1 : StoreLimits.KEY_ORDER.compare(next.getKey(), key);
            if (next == null || order > 0 || (order == 0 && !isSideEffect(next))) {
                return base == null || base.skipTo(key, limit);
            }
            limit.count(0);
            present.advance();
        }
        return false;
    }

    /** Whether the restore has caused a version: a stand-in, or a version that the store has made of an implied directory. */
    private boolean isSideEffect(Entry entry) {
        return entry.getVersionId().equals(standInId)
                || (isTree
                        && base == null
                        && entry.getKey().endsWith("/")
                        && (entry.getImplied()
                                || (entry.getVersioned() && entry.getVersionId().isEmpty())));
    }

    private void plan(SavedVersion version, WriteRounds rounds, StepLimit limit) {
        String key = version.key();
        TreeNode node = version.node();
        boolean isLast = saved.peek().filter(next -> next.key().equals(key)).isEmpty();
        lastKey = key;
        if (!isLast) {
            withHistory.add(key);
        }
        Optional<Entry> has = present.peek().filter(entry -> entry.getKey().equals(key));
        boolean isInBase = base != null
                && base.peek().filter(entry -> entry.getKey().equals(key)).isPresent();
        boolean isPresent = has.filter(node::isSameVersion).isPresent();
        boolean isNext = has.isEmpty() && !isInBase;
        boolean isWritten = isNext && !isDryRun;
        limit.count(isWritten ? node.size() : 0);
        if (isPresent) {
            present.advance();
            continueAfter(has.orElseThrow(), node);
        }
        if (isWritten) {
            add(Write.ofVersion(version), isLast, rounds);
        } else {
            endUnwritten(version, isPresent ? Fate.PRESENT : isNext ? Fate.WRITTEN : Fate.PASSED_OVER);
        }
        boolean isExposed = isLast && !version.isCurrent() && !node.isDeleteMarker();
        if (isExposed && (isWritten || (isPresent && !isInBase && !isDryRun && hasNoMoreVersions(key)))) {
            add(standIn(key, node), true, rounds);
        }
    }

    /** Whether the volume has no version of a key after those that were taken. An earlier attempt may have stopped before the stand-in. */
    private boolean hasNoMoreVersions(String key) {
        while (!present.prepare(new StepLimit())) {
            // The oldest version of a long history is many pages away.
        }
        return present.peek().filter(entry -> entry.getKey().equals(key)).isEmpty();
    }

    private static boolean isCurrent(Entry entry) {
        return entry.getReplacedAtMs() == 0 && entry.getKind() != EntryKind.ENTRY_KIND_DELETE_MARKER;
    }

    /** Takes a version that the volume has. An earlier attempt may have stopped right after it had written that version. */
    private void continueAfter(Entry entry, TreeNode node) {
        heads.put(entry.getKey(), isCurrent(entry) ? entry.getVersion() : ABSENT);
        if (base == null && entry.getKind() == EntryKind.ENTRY_KIND_DIRECTORY) {
            writer.lockDirectory(entry.getKey(), node);
        }
    }

    private void add(Write write, boolean isLast, WriteRounds rounds) {
        if (isTree && isLast && write.key().endsWith("/") && write.node().isDeleteMarker()) {
            directoryMarkers.push(write);
        } else {
            rounds.add(write);
        }
    }

    private void endUnwritten(SavedVersion version, Fate fate) {
        if (base == null || !version.isCurrent()) {
            unwrittenBytes.addAndGet(version.node().size());
        }
        listener.accept(version, fate);
    }

    /** Returns the marker that hides a key since its last version was replaced or, if that is not known, written. */
    private Write standIn(String key, TreeNode last) {
        long timeMs = last.replacedAtMs();
        Entry marker = Entry.newBuilder()
                .setKind(EntryKind.ENTRY_KIND_DELETE_MARKER)
                .setVersioned(true)
                .setVersionId(standInId)
                .setCreatedAtMs(timeMs)
                .setModifiedAtMs(timeMs)
                .build();
        return Write.ofVersion(new SavedVersion(key, TreeNode.file("", marker, List.of()), false));
    }

    private List<Write> withPreconditions(List<Write> round) {
        if (base == null) {
            return round;
        }
        List<Write> writes = new ArrayList<>();
        for (Write write : round) {
            if (heads.getOrDefault(write.key(), ABSENT) == CHANGED) {
                unwrittenBytes.addAndGet(write.node().size());
                end(write, Fate.PASSED_OVER);
            } else {
                writes.add(expectingHead(write));
            }
        }
        return writes;
    }

    private Write expectingHead(Write write) {
        long head = heads.getOrDefault(write.key(), ABSENT);
        return write.with(
                head == ABSENT
                        ? Precondition.newBuilder().setMustNotExist(true).build()
                        : Precondition.newBuilder().addVersionAnyOf(head).build());
    }

    private void end(Write write, Fate fate) {
        if (!write.versionId().equals(standInId)) {
            listener.accept(new SavedVersion(write.key(), write.node(), write.isCurrent()), fate);
        }
    }

    private final class WriteListener implements EntryWriter.Listener {
        @Override
        public void uploaded(Write write, Entry entry) {
            heads.put(write.key(), isCurrent(entry) ? entry.getVersion() : ABSENT);
        }

        @Override
        public void written(Write write) {
            if (write.node().isDeleteMarker()) {
                heads.put(write.key(), ABSENT);
            } else if (base != null && write.key().endsWith("/")) {
                heads.put(write.key(), find(write).map(Entry::getVersion).orElse(CHANGED));
            }
            end(write, Fate.WRITTEN);
        }

        @Override
        public void damaged(Write write) {
            if (write.isCurrent() && withHistory.contains(write.key())) {
                Write marker = standIn(write.key(), write.node());
                writer.putMarker(base == null ? marker : expectingHead(marker));
            }
            end(write, Fate.DAMAGED);
        }

        @Override
        public void refused(Write write, MoorageException failure) {
            Optional<Entry> same =
                    failure.code() == ErrorCode.ERROR_CODE_ALREADY_EXISTS ? find(write) : Optional.empty();
            if (same.isPresent()) {
                // A write of an earlier attempt has arrived late.
                heads.put(write.key(), isCurrent(same.get()) ? same.get().getVersion() : ABSENT);
                end(write, Fate.PRESENT);
            } else if (base != null && CONFLICTS.contains(failure.code())) {
                heads.put(write.key(), CHANGED);
                end(write, Fate.PASSED_OVER);
            } else {
                throw failure;
            }
        }

        private Optional<Entry> find(Write write) {
            return store.versions()
                    .find(write.key(), VersionIds.selector(write.versionId()), OPTIONS)
                    .entry()
                    .filter(write.node()::isSameVersion);
        }
    }
}
