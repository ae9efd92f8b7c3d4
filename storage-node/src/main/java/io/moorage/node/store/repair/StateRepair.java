package io.moorage.node.store.repair;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.store.StoreView;
import io.moorage.node.store.command.Versions;
import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.extents.ChunkIndex;
import io.moorage.node.store.extents.LostContent;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.ExtentRecord;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.trees.FileIndex;
import io.moorage.node.store.versions.VersionRecords;
import io.moorage.node.store.volumes.VolumeImport;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ImportProgress;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.Volume;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Makes the salvaged records of a group's only copy a consistent state, on which every command works. The entries are the truth:
 * counters, references, the keys of leases and the tree of a mountable volume are derived from them anew. It runs outside the log, so
 * members that join later must copy the state.
 *
 * <p>The {@link SalvageReplay} runs between {@link #begin} and {@link #finish}, because repaired records would change the effect of commands.
 * Not thread-safe.
 */
@NullMarked
public final class StateRepair {
    /** For a lease whose record is lost. It errs on the long side, because an early end would break the holder's lock. */
    private static final long UNKNOWN_TTL_MS = 3_600_000;

    /** Exceeds the number of file ids that lost log entries have given out. Running mounts may still use those ids. */
    private static final int SKIPPED_FILE_IDS = 1 << 28;

    private final KeyValueStore store;
    private final CertainRecords certain;
    private final Remains remains;
    private final LostAndFound losses;
    private Versions.Position position;
    private final Map<Long, VolumeState> volumes = new TreeMap<>();
    private final ReferenceRepair references;

    /** The store has the certain records of all families but DATA, and the scratch store is empty. */
    public StateRepair(
            KeyValueStore store, KeyValueStore scratch, Remains remains, Remains.Extents extents, LostAndFound losses) {
        this.store = store;
        this.certain = new CertainRecords(store, remains, scratch);
        this.remains = remains;
        this.losses = losses;
        this.position = Versions.Position.parse(store.get(Family.META, Keys.APPLIED));
        this.references = new ReferenceRepair(store, certain, remains, extents, volumes);
    }

    public static List<Volume> volumes(KeyValueStore store) {
        try (StoreView view = new StoreView(store.view())) {
            return view.volumes();
        }
    }

    /** Finds out which names are lost. Returns the store on which the log can be replayed. */
    public KeyValueStore begin() {
        Optional<ImportProgress> arriving = VolumeImport.progress(store);
        if (arriving.isPresent()) {
            long id = arriving.get().getVolumeId();
            requireWholeArrival(Stream.of(Family.values()).noneMatch(family -> remains.isHit(family, id)));
            return certain;
        }
        for (Volume volume : volumes(store)) {
            for (Family family : new NameRepair(store, certain, remains, volume, position).run()) {
                losses.addLostNames(volume, remains.gaps(family, Keys.from(volume.getId()), Keys.to(volume.getId())));
            }
        }
        return certain;
    }

    /** Derives all other records from the entries. Returns whether an entry has {@link LostContent}. */
    public boolean finish() {
        position = Versions.Position.parse(store.get(Family.META, Keys.APPLIED));
        if (remains.isHit(Family.SESSIONS, new byte[0], Keys.END)) {
            // A client without a session is told that the outcome of its retry is unknown.
            deleteAll(Family.SESSIONS, new byte[0], Keys.END);
        }
        if (VolumeImport.progress(store).isPresent()) {
            requireWholeArrival(certain.copyData(new byte[0], Keys.END));
            return false;
        }
        List<Volume> before = volumes(store);
        before.forEach(volume -> volumes.put(volume.getId(), withoutCounts(volume)));
        references.begin();
        before.forEach(this::repair);
        references.finish(position.timeMs());
        for (Volume former : before) {
            VolumeState volume = stateOf(former);
            if (volume.extents < former.getUsage().getExtents()) {
                losses.addLostExtentRecords(volume.id);
            }
            store.put(Family.META, Keys.volume(volume.id), volume.toProto().toByteArray());
        }
        return references.hasLostContent();
    }

    /** A group that a volume migrates to has nothing else. Half a volume cannot be counted, and its former group still has all of it. */
    private static void requireWholeArrival(boolean isWhole) {
        if (!isWhole) {
            throw new StoreIoException("records of a volume that migrates to this group are damaged", null);
        }
    }

    private VolumeState stateOf(Volume volume) {
        return Objects.requireNonNull(volumes.get(volume.getId()));
    }

    private static VolumeState withoutCounts(Volume record) {
        VolumeState volume = new VolumeState(record.toBuilder()
                .clearUsage()
                .clearSharedInline()
                .clearOutdatedExtents()
                .clearLegalHolds()
                .clearLentExtents()
                .clearBorrowedExtents()
                .clearLoans()
                .clearPlacements()
                .build());
        if (volume.cloning != null) {
            volume.cloning = volume.cloning.toBuilder().clearNextExtent().build();
            volume.entries = volume.cloning.getEntriesLeft();
            volume.logicalBytes = volume.cloning.getBytesLeft();
        }
        return volume;
    }

    private void repair(Volume former) {
        VolumeState volume = stateOf(former);
        long id = volume.id;
        if (losses.hasLostLogEntries() && volume.tree != null) {
            FileIndex.reserve(volume, SKIPPED_FILE_IDS);
        }
        boolean[] isChanged = {
            losses.hasLostLogEntries() || remains.isHit(Family.HEAD, id) || remains.isHit(Family.LEASES, id)
        };
        for (Family family : List.of(Family.HEAD, Family.VERSIONS, Family.HISTORY)) {
            store.forEach(
                    family,
                    Keys.from(id),
                    Keys.to(id),
                    (key, value) -> isChanged[0] |= isEntry(family, key) && count(volume, family, key, value));
        }
        if (isChanged[0]
                || (volume.tree != null && !certain.copyData(Keys.fragmented(id, 0), Keys.afterLinkTags(id)))) {
            restartTree(volume);
            repairLeases(id);
        }
        if (!certain.copyData(Keys.keptResults(id), Keys.afterKeptResults(id))) {
            deleteAll(Family.DATA, Keys.keptResults(id), Keys.afterKeptResults(id));
        }
        repairChunks(id);
        repairFeed(volume);
        if (volume.migration != null && !volume.isSealed()) {
            // The journal does not have this repair, so the migration has to begin again.
            deleteAll(Family.META, Keys.journal(id, 0), Keys.journal(id + 1, 0));
            volume.migration = null;
        }
    }

    /** Whether a record of HEAD, VERSIONS or HISTORY is counted, unlike the notes of clones and on versions. */
    static boolean isEntry(Family family, byte[] key) {
        return family == Family.HEAD ? key[Long.BYTES] != 0 : family == Family.HISTORY || VersionRecords.isVersion(key);
    }

    /** Counts an entry and its references. Returns whether its extents were replaced by a marker. */
    private boolean count(VolumeState volume, Family family, byte[] key, byte[] value) {
        Entry entry = VersionRecords.entryOf(family, value);
        boolean isLost = !references.canLocate(volume, entry.getExtentsList());
        if (isLost) {
            entry = LostContent.in(entry.toBuilder(), LostContent.extent(position, 0));
            store.put(family, key, VersionRecords.withEntry(family, value, entry));
        }
        references.add(volume, entry.getExtentsList());
        if (family == Family.HISTORY) {
            volume.historyEntries++;
            return isLost;
        }
        volume.addLock(entry.getLock());
        volume.addId(entry);
        if (family == Family.HEAD) {
            CurrentEntries.count(volume, Keys.keyBytesOfEntry(key), 1, entry.getSize());
        } else {
            volume.noncurrentVersions++;
            volume.noncurrentBytes += entry.getSize();
        }
        return isLost;
    }

    /** Leaves the index of files and the missing directories to {@code TreeBuild}, which visits no hidden entries. */
    private void restartTree(VolumeState volume) {
        if (volume.tree != null) {
            deleteAll(Family.DATA, Keys.fragmented(volume.id, 0), Keys.afterLinkTags(volume.id));
            volume.tree.setBuilding(true).clearBuiltThrough().clearMisfits().clearFragmentedFiles();
            byte[] unlinked = Keys.entry(volume.id, Keys.utf8(TreePaths.UNLINKED));
            store.forEach(Family.HEAD, unlinked, Keys.after(unlinked), (key, value) -> {
                // Other names of the file get its id and its tag.
                Entry.Builder entry = EntryRecords.parse(value).toBuilder();
                if (entry.getPosix().hasLinks()) {
                    entry.getPosixBuilder().clearLinks().setFileId(FileIndex.reserve(volume, 1));
                }
                store.put(Family.HEAD, key, entry.build().toByteArray());
                store.put(Family.DATA, Keys.file(volume.id, entry.getPosix().getFileId()), Keys.keyBytesOfEntry(key));
            });
        }
    }

    /** Attaches the keys to their leases anew. Ends the sessions of mounts, whose locks and caches are no longer valid. */
    private void repairLeases(long volume) {
        store.forEach(Family.LEASES, Keys.from(volume), Keys.to(volume), (key, value) -> {
            if (value.length == 0 || !parseLease(value).getHolder().isEmpty()) {
                store.delete(Family.LEASES, key);
            } else {
                store.put(
                        Family.LEASES,
                        key,
                        parseLease(value).toBuilder().clearKeys().build().toByteArray());
            }
        });
        store.forEach(Family.HEAD, Keys.from(volume), Keys.to(volume), (key, value) -> {
            long id = EntryRecords.parse(value).getLeaseId();
            if (id != 0) {
                byte[] known = store.get(Family.LEASES, Keys.lease(volume, id));
                Lease.Builder lease = known != null
                        ? parseLease(known).toBuilder()
                        : Lease.newBuilder()
                                .setId(id)
                                .setTtlMs(UNKNOWN_TTL_MS)
                                .setExpiresAtMs(position.leaseMs() + UNKNOWN_TTL_MS);
                store.put(
                        Family.LEASES,
                        Keys.lease(volume, id),
                        lease.setKeys(lease.getKeys() + 1).build().toByteArray());
                store.put(Family.LEASES, Keys.leaseKey(volume, id, Keys.keyBytesOfEntry(key)), new byte[0]);
            }
        });
    }

    private static Lease parseLease(byte[] value) {
        return Invariant.parse("a lease", Lease.parser(), value);
    }

    /** Forgets the chunks that are gone, or whose rebuilt record would not remove them from the index. */
    private void repairChunks(long volume) {
        store.forEach(
                Family.META,
                Keys.chunk(volume, ByteString.EMPTY),
                Keys.chunk(volume + 1, ByteString.EMPTY),
                (key, value) -> {
                    Extent chunk = ChunkIndex.parse(value);
                    byte[] record = store.get(
                            chunk.getInline() ? Family.DATA : Family.REFS, ReferenceRepair.key(volume, chunk));
                    if (record == null
                            || (chunk.getInline()
                                    ? LostContent.isMarker(record, chunk)
                                    : ExtentRecord.parse(record)
                                            .form()
                                            .getChunkHash()
                                            .isEmpty())) {
                        store.delete(Family.META, key);
                    }
                });
    }

    /** Copies the values that only the feed keeps. A feed that lacks changes is discarded, so that its readers learn of the gap. */
    private void repairFeed(VolumeState volume) {
        byte[] from = Keys.feedValues(volume.id, 0);
        byte[] to = Keys.feedValues(volume.id + 1, 0);
        if (losses.hasLostLogEntries() || remains.isHit(Family.CHANGES, volume.id)) {
            deleteAll(Family.CHANGES, Keys.from(volume.id), Keys.to(volume.id));
            deleteAll(Family.META, from, to);
            volume.feed.horizon = position.version();
            volume.feed.valueHorizon = position.version();
            volume.feed.count = 0;
            volume.feed.heldBytes = 0;
        }
        store.forEach(Family.META, from, to, (record, released) -> {
            ByteBuffer values = ByteBuffer.wrap(released);
            ByteBuffer kept = ByteBuffer.allocate(released.length);
            while (values.hasRemaining()) {
                long high = values.getLong();
                int low = values.getInt();
                int length = values.getInt();
                byte[] key = Keys.extent(volume.id, high, low);
                // A doubtful record may refer to the value again, and then the feed must not delete it.
                byte[] value = store.get(Family.DATA, key) == null
                        ? certain.findData(key, bytes -> bytes.length == length)
                        : null;
                if (value == null) {
                    volume.feed.heldBytes -= length;
                } else {
                    store.put(Family.DATA, key, value);
                    kept.putLong(high).putInt(low).putInt(length);
                }
            }
            if (kept.position() == 0) {
                store.delete(Family.META, record);
            } else {
                store.put(Family.META, record, Arrays.copyOf(kept.array(), kept.position()));
            }
        });
    }

    private void deleteAll(Family family, byte[] from, byte[] to) {
        store.write(List.of(new KeyValueStore.RangeDelete(family, from, to)), List.of());
    }
}
