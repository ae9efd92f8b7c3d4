package io.moorage.node.replica;

import com.google.common.hash.Hashing;
import io.moorage.node.extent.ExtentKey;
import io.moorage.node.extent.ExtentLocation;
import io.moorage.node.extent.ExtentReader;
import io.moorage.node.extent.IndexNotes;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.store.GroupStore;
import io.moorage.node.store.GroupStore.ApplyOutcome;
import io.moorage.node.store.command.Versions;
import io.moorage.node.store.extents.HeldExtents.ExtentCopy;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a replica's extents consistent with its state. Extents that the state refers to and that are missing or corrupt are
 * downloaded from other members ({@link ExtentRepair}); extents without a reference are freed after a grace
 * ({@link ExtentReaper}). Both follow the log entries as they are applied, and an {@link ReplicaAudit} finds what they have missed.
 *
 * <p>In a striped group the replica stores one shard of each extent, see {@link Share}. {@link MissingExtents} then has the keys of extents,
 * and the extent store and the reaper have those of shards.
 *
 * <p>Thread-safe once it is open.
 */
final class ExtentReconciler {
    private static final Logger LOG = LoggerFactory.getLogger(ExtentReconciler.class);
    /**
     * Time for an extent to arrive from its writer after the entry that refers to it. A writer commits the entry when a majority has
     * the extent, which need not include this replica.
     */
    private static final long ARRIVAL_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** The mover gives up a move that makes no progress for so long. */
    private static final long MOVE_PATIENCE_MS = 60_000;

    /** How long a restarted replica waits for its log to lead to the state of its inventory. */
    private static final long REPLAY_PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final UUID group;
    private final Path releasedFile;
    private final Path stateIdentityFile;
    private final ReplicaResources resources;
    private final Supplier<GroupStore> store;
    private final Supplier<Replica.Reading> readNow;
    private final MissingExtents missing;
    private final LongSupplier nanoTime;
    private final DamagedExtents damaged;
    private final ReplicaParts parts;
    private final ExtentRepair repair;
    private final ReplicaAudit audit;

    private StoredShares extents;
    private ExtentReaper reaper;

    /** When the first log entry since the start was applied; 0 until then. For the apply thread. */
    private long appliesSinceMs;

    private volatile Share share;
    /** Guards the next four fields, and keeps {@link #missing} in step with {@link #followed}. */
    private final Object following = new Object();

    /** The state whose changes were all seen. */
    private Versions.Position followed;

    private long database;
    private Inventory savedInventory;

    /** The inventory that the start has found, until it is used or useless. */
    private volatile Inventory awaited;

    private long openedNanos;

    /**
     * @param directory of the replica
     * @param members the group's other members
     * @param isWorking false when the replica is closed or has failed: background work then ends
     */
    ExtentReconciler(
            UUID group,
            Path directory,
            ReplicaResources resources,
            Supplier<List<Member>> members,
            Supplier<GroupStore> store,
            Supplier<Replica.Reading> readNow,
            BooleanSupplier isWorking,
            LongSupplier nanoTime) {
        this.group = group;
        this.releasedFile = directory.resolve("released-extents");
        this.stateIdentityFile = directory.resolve("state").resolve("IDENTITY");
        this.damaged = new DamagedExtents(directory.resolve("damaged-extents"));
        this.resources = resources;
        this.store = store;
        this.readNow = readNow;
        this.missing = new MissingExtents(nanoTime);
        this.nanoTime = nanoTime;
        this.parts = new ReplicaParts(group, resources, () -> share, () -> extents, members, store, readNow, isWorking);
        this.repair = new ExtentRepair(parts, missing, damaged);
        this.audit = new ReplicaAudit(parts, missing, repair, () -> reaper);
    }

    /** @param listener learns that an audit could not read the state */
    void onAuditFailure(Consumer<StoreIoException> listener) {
        audit.onFailure(listener);
    }

    void open(StoredShares opened) {
        extents = opened;
        share = presentShare();
        reaper = new ExtentReaper(opened.notes(), resources.extentOptions(), resources.clock(), nanoTime);
        reaper.load(releasedFile, this::storedLength, version());
        damaged.load();
        openedNanos = nanoTime.getAsLong();
        Inventory found = null;
        try {
            audit.load();
            found = Inventory.read(opened.notes()).orElse(null);
        } catch (IOException e) {
            LOG.warn("group {}: auditing all extents: {}", group, e.toString());
        }
        synchronized (following) {
            database = identifyDatabase();
            savedInventory = found;
            awaited = found;
            if (found == null) {
                audit.hurry();
            } else {
                audit.resume();
            }
            follow();
        }
    }

    /** RocksDB gives each new database a random identity. */
    private long identifyDatabase() {
        try {
            return Hashing.farmHashFingerprint64()
                    .hashBytes(Files.readAllBytes(stateIdentityFile))
                    .asLong();
        } catch (IOException e) {
            // Equal to none before it.
            return UUID.randomUUID().getLeastSignificantBits();
        }
    }

    /** Notes that all changes up to the present state were seen, and uses the inventory if it is of that state. */
    private void follow() {
        followed = store.get().position();
        Inventory inventory = awaited;
        Share present = share;
        if (inventory == null) {
            return;
        }
        if (inventory.isOf(database, followed.hash(), present.slot())) {
            awaited = null;
            inventory.missing().forEach(extent -> missing.add(extent, 0));
            resources.maintenance().execute(() -> {
                audit.trustInventory(present);
                repair();
            });
        } else if (inventory.database() != database || inventory.index() <= followed.index()) {
            awaited = null;
            audit.hurry();
        }
    }

    /** Records in the extent index which extents the replica lacks. If they are unknown or more than the limit, it deletes the record. */
    void saveInventory(int limit) throws IOException {
        synchronized (following) {
            // In this order, because an audit gives up its claim before it forgets an overflow.
            Optional<List<ExtentRef>> lacking = missing.all(limit);
            Inventory inventory = lacking.filter(all -> isAudited())
                    .map(all -> new Inventory(database, followed.index(), followed.hash(), share.slot(), all))
                    .orElse(null);
            if (!Objects.equals(inventory, savedInventory)) {
                byte[] value = inventory == null ? null : inventory.toBytes();
                extents.notes().write(List.of(new IndexNotes.Note(IndexNotes.inventoryKey(), value)));
                savedInventory = inventory;
            }
        }
    }

    private long version() {
        return store.get().position().version();
    }

    void stateReplaced() {
        synchronized (following) {
            Share next = presentShare();
            audit.forget();
            if (!next.equals(share)) {
                missing.clear();
            }
            // Another object also if it is equal, so that an audit of the former state does not count.
            share = next;
            awaited = null;
            database = identifyDatabase();
            follow();
        }
        audit.hurry();
    }

    private Share presentShare() {
        return Share.of(group, resources.nodeId(), store.get().redundancy());
    }

    /** Whether the replica knows which extents of its present state and slot it lacks, from an audit or an inventory. */
    boolean isAudited() {
        return audit.knowsWhatIsMissing();
    }

    /** Returns the slot whose shards {@link #missing} counts; empty if the replica has none, or has not looked for its shards yet. */
    OptionalInt slot() {
        Share present = share;
        return audit.knowsWhatIsMissing(present) && present.slot() >= 0
                ? OptionalInt.of(present.slot())
                : OptionalInt.empty();
    }

    long missingBytes() {
        ErasureCode code = share.code();
        return missing.overdueBytes() / (code == null ? 1 : code.data());
    }

    /** Number of extents that have to be downloaded. */
    int missing() {
        return missing.overdue();
    }

    long unavailable() {
        return missing.unavailable();
    }

    /** Returns the volumes of the missing extents; empty unless all of them are known. */
    Optional<Set<Long>> missingOwners() {
        return isAudited() && !missing.hasOverflown() ? Optional.of(missing.overdueOwners()) : Optional.empty();
    }

    String describeMissing() {
        return missing.describe();
    }

    List<ExtentKey> doubtful() {
        return missing.doubtful();
    }

    void resolveDoubt(ExtentKey key, boolean isUsed) {
        missing.resolve(key, isUsed);
    }

    List<ExtentRef> missingOf(long volume) {
        return missing.of(volume);
    }

    /** @param minAgeMs a younger copy does not count */
    boolean isMissing(ExtentKey key, long minAgeMs) throws IOException {
        Share present = share;
        if (present.isNothing() || missing.contains(key)) {
            return true;
        }
        Optional<ExtentLocation> stored = extents.find(present.keyOf(key));
        if (stored.isEmpty()) {
            return present.code() == null
                    || parts.find(key)
                            .filter(extent -> present.bytesOf(extent) == 0)
                            .isEmpty();
        }
        return minAgeMs > 0 && resources.clock().millis() - stored.get().createdMs() < minAgeMs;
    }

    /** Number of extents repaired since the start. */
    long repaired() {
        return repair.repaired();
    }

    /** Bytes of freed and released extents whose space becomes free when their grace has passed. */
    long reclaimableBytes() {
        return extents.garbageBytes() + reaper.releasedBytes();
    }

    private long storedLength(ExtentKey key) throws IOException {
        return extents.find(key).map(ExtentLocation::length).orElse(0);
    }

    /** @param committedMs timestamp of the log entry, by its leader's clock */
    void applied(ApplyOutcome outcome, long committedMs) throws IOException {
        synchronized (following) {
            noteChanges(outcome, committedMs);
            follow();
        }
    }

    private void noteChanges(ApplyOutcome outcome, long committedMs) throws IOException {
        if (appliesSinceMs == 0) {
            appliesSinceMs = resources.clock().millis();
        }
        if (share.code() != null && !presentShare().equals(share)) {
            stateReplaced();
        }
        for (ExtentRef extent : outcome.referenced()) {
            if (parts.lacks(share, extent)) {
                missing.add(extent, arrivalNanos(committedMs));
            }
        }
        for (ExtentCopy copy : outcome.copies()) {
            if (parts.lacks(share, copy.extent())) {
                missing.add(copy, isMoveUnderWay(committedMs));
            }
        }
        if (!outcome.copies().isEmpty()) {
            repair();
        }
        outcome.released().forEach(missing::remove);
        tellReaper(outcome);
        for (long volume : outcome.droppedVolumes()) {
            missing.removeVolume(volume);
            resources.maintenance().execute(() -> dropVolume(volume));
        }
    }

    /** An index that cannot be written must not halt the replica. The audit finds the extents that get no mark. */
    private void tellReaper(ApplyOutcome outcome) {
        long version = version();
        try {
            for (ExtentRef extent : outcome.referenced()) {
                reaper.referenced(share.keyOf(MissingExtents.key(extent)), version);
            }
            for (ExtentCopy copy : outcome.copies()) {
                reaper.referenced(share.keyOf(MissingExtents.key(copy.extent())), version);
            }
            for (ExtentRef extent : outcome.released()) {
                if (share.bytesOf(extent) > 0) {
                    reaper.released(share.keyOf(MissingExtents.key(extent)), share.bytesOf(extent), version);
                }
            }
        } catch (IOException e) {
            LOG.warn(
                    "group {}: some released extents will be freed after extents.orphan-grace: {}",
                    group,
                    e.toString());
        }
    }

    /**
     * Time left for an extent to arrive. None is left for an old entry, which is applied now because this replica was away. With
     * clocks that differ an extent is downloaded too early or too late, which does no harm.
     */
    private long arrivalNanos(long committedMs) {
        long age = TimeUnit.MILLISECONDS.toNanos(resources.clock().millis() - committedMs);
        return Math.max(0, Math.min(ARRIVAL_NANOS, ARRIVAL_NANOS - age));
    }

    /**
     * Whether the mover still waits for this replica before it lets entries refer to a copy. It does not if the log entry is replayed, after
     * a restart or on a new member.
     */
    private boolean isMoveUnderWay(long committedMs) {
        return committedMs >= Math.max(appliesSinceMs, resources.clock().millis() - MOVE_PATIENCE_MS);
    }

    /** See {@link ExtentRepair#read}. */
    void read(ExtentKey key, int offset, int length, boolean isUncached, ExtentReader.Sink sink) throws IOException {
        repair.read(key, offset, length, isUncached, sink);
    }

    /** See {@link Replica#verify}. */
    void verify(ExtentKey extent) throws IOException {
        repair.verify(extent);
    }

    void freeIfUnreferenced(ExtentKey key) throws IOException {
        try (Replica.Reading reading = readNow.get()) {
            if (!parts.isNeeded(reading.view(), key)) {
                extents.free(key);
            }
        }
    }

    /** See {@link Replica#renewGrace}. */
    Duration renewGrace(List<ExtentKey> keys) throws IOException {
        for (ExtentKey key : keys) {
            reaper.renewGrace(share.keyOf(key));
        }
        return Duration.ofMillis(reaper.shortGraceMs());
    }

    double neededFreeingRate() throws IOException {
        return reaper.neededRate();
    }

    /** See {@link Replica#maintain}. */
    void maintain(
            boolean beginsAudit,
            int auditRecords,
            boolean isStateCurrent,
            boolean spaceIsScarce,
            int limit,
            Runnable endStep)
            throws IOException {
        boolean awaitsReplay = awaited != null && nanoTime.getAsLong() - openedNanos < REPLAY_PATIENCE_NANOS;
        audit.round(beginsAudit, auditRecords, awaitsReplay);
        // Before extents are freed that the state of the former inventory has.
        saveInventory(Inventory.MAX_MISSING);
        boolean hasMore =
                reaper.reap(isStateCurrent, spaceIsScarce, endStep, this::version, limit, this::freeIfUnreferenced);
        // Holes wait only behind a backlog. At a slower pace they would pile up until the deadline.
        extents.reclaim(spaceIsScarce, hasMore && limit == FreeingPace.MAX_LIMIT);
        audit.checkLastAttempt();
    }

    DownloadPool.Queue downloads() {
        return repair;
    }

    /** Starts to download the missing extents that are due. */
    void repair() {
        repair.wake();
    }

    private void dropVolume(long volume) {
        try {
            extents.dropVolume(volume);
        } catch (IOException e) {
            LOG.warn("group {}: cannot delete the extents of volume {}", group, volume, e);
        }
    }
}
