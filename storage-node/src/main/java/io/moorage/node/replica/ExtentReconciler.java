package io.moorage.node.replica;

import com.google.common.hash.Hashing;
import io.moorage.node.extent.ExtentException;
import io.moorage.node.extent.ExtentKey;
import io.moorage.node.extent.ExtentLocation;
import io.moorage.node.extent.ExtentReader;
import io.moorage.node.extent.IndexNotes;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.replica.AuditPosition.Part;
import io.moorage.node.store.GroupStore;
import io.moorage.node.store.GroupStore.ApplyOutcome;
import io.moorage.node.store.GroupStore.ExtentCopy;
import io.moorage.node.store.GroupStore.ExtentRef;
import io.moorage.node.store.StoreView;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.stripe.MemberShards;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.Slot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a replica's extents consistent with its state. Extents that the state refers to and that are missing or corrupt are
 * downloaded from other members ({@link MissingExtents}); extents without a reference are freed after a grace
 * ({@link ExtentReaper}). Both follow the log entries as they are applied.
 *
 * <p>An <b>audit</b> compares all extents with the state, page by page, and finds what those two have missed. It normally advances by one
 * page in each round of {@link #maintain}, and continues after a restart. It runs at full speed, and from the beginning, while the replica
 * does not know which extents it lacks. After a restart, an {@link Inventory} usually tells that.
 *
 * <p>In a striped group the replica stores one shard of each extent, see {@link Share}. {@link MissingExtents} then has the keys of extents,
 * and the extent store and the reaper have those of shards.
 *
 * <p>Thread-safe once it is open. {@link #auditing} is held while the state is read, so the apply thread must not take it.
 */
final class ExtentReconciler implements DownloadPool.Queue {
    private static final Logger LOG = LoggerFactory.getLogger(ExtentReconciler.class);
    /**
     * Time for an extent to arrive from its writer after the entry that refers to it. A writer commits the entry when a majority has
     * the extent, which need not include this replica.
     */
    private static final long ARRIVAL_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** The mover gives up a move that makes no progress for so long. */
    private static final long MOVE_PATIENCE_MS = 60_000;

    /** One round of maintenance frees at most so many extents, so that the other replicas of the node get their turn. */
    private static final int MAX_FREED_AT_ONCE = 200_000;

    /** Records that an audit at full speed compares before the other replicas of the node get their turn. */
    private static final int AUDIT_PAGE = 2000;

    /** How long a restarted replica waits for its log to lead to the state of its inventory. */
    private static final long REPLAY_PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final UUID group;
    private final Path releasedFile;
    private final Path stateIdentityFile;
    private final ReplicaResources resources;
    private final Supplier<List<Member>> members;
    private final Supplier<GroupStore> store;
    private final Supplier<Replica.Reading> readNow;
    private final BooleanSupplier isWorking;
    private final MissingExtents missing;
    private final LongSupplier nanoTime;
    private final DamagedExtents damaged;
    private final AtomicLong repaired = new AtomicLong();

    private StoredShares extents;
    private ExtentReaper reaper;

    /** When the first log entry since the start was applied; 0 until then. For the apply thread. */
    private long appliesSinceMs;

    private volatile Share share;
    private volatile Consumer<StoreIoException> onAuditFailure = failure -> {};

    /** The share of which {@link #missing} knows all that the replica lacks; null if there is none. */
    private volatile Share audited;

    private final AtomicBoolean isAuditQueued = new AtomicBoolean();

    /** Guards the next six fields. */
    private final Object auditing = new Object();

    private AuditPosition position = AuditPosition.END;
    private AuditPosition savedPosition = AuditPosition.END;
    private boolean isAuditDue;
    private boolean hasBeenInDoubt;

    /** The share for which the running audit has looked from its beginning; null if it was resumed. */
    private Share auditedFromStart;

    /** Where the search for extents that did not fit into {@link #missing} continues. */
    private ExtentKey refillAfter;

    /** Guards the next four fields, and keeps {@link #missing} in step with {@link #followed}. */
    private final Object following = new Object();

    /** The state whose changes were all seen. */
    private GroupStore.Position followed;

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
        this.members = members;
        this.store = store;
        this.readNow = readNow;
        this.isWorking = isWorking;

        this.missing = new MissingExtents(nanoTime);
        this.nanoTime = nanoTime;
    }

    /** @param listener learns that an audit could not read the state */
    void onAuditFailure(Consumer<StoreIoException> listener) {
        onAuditFailure = listener;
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
            synchronized (auditing) {
                savedPosition = AuditPosition.read(opened.notes());
                position = savedPosition;
                isAuditDue = position.part() == Part.NONE;
            }
            found = Inventory.read(opened.notes()).orElse(null);
        } catch (IOException e) {
            LOG.warn("group {}: auditing all extents: {}", group, e.toString());
        }
        synchronized (following) {
            database = identifyDatabase();
            savedInventory = found;
            awaited = found;
            if (found == null) {
                hurryAudit();
            } else {
                resources.maintenance().execute(() -> audit(AUDIT_PAGE, false));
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
            resources.maintenance().execute(() -> trustInventory(present));
        } else if (inventory.database() != database || inventory.index() <= followed.index()) {
            awaited = null;
            hurryAudit();
        }
    }

    private void trustInventory(Share present) {
        synchronized (auditing) {
            // An audit that has begun meanwhile may have failed, or forgotten an overflow.
            if (!hasBeenInDoubt && present == share) {
                recheckDamaged(present);
                audited = present;
            }
        }
        repair();
    }

    /** Records in the extent index which extents the replica lacks, or that this is unknown. */
    void saveInventory() throws IOException {
        synchronized (following) {
            // In this order, because an audit gives up its claim before it forgets an overflow.
            Optional<List<ExtentRef>> lacking = missing.all(Inventory.MAX_MISSING);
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
            audited = null;
            if (!next.equals(share)) {
                missing.clear();
            }
            // Another object also if it is equal, so that an audit of the former state does not count.
            share = next;
            awaited = null;
            database = identifyDatabase();
            follow();
        }
        hurryAudit();
    }

    private Share presentShare() {
        return Share.of(group, resources.nodeId(), store.get().redundancy());
    }

    /** Whether the replica knows which extents of its present state and slot it lacks, from an audit or an inventory. */
    boolean isAudited() {
        return audited == share;
    }

    /** Returns the slot whose shards {@link #missing} counts; empty if the replica has none, or has not looked for its shards yet. */
    OptionalInt slot() {
        Share present = share;
        return audited == present && present.slot() >= 0 ? OptionalInt.of(present.slot()) : OptionalInt.empty();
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
                    || find(key).filter(extent -> present.bytesOf(extent) == 0).isEmpty();
        }
        return minAgeMs > 0 && resources.clock().millis() - stored.get().createdMs() < minAgeMs;
    }

    private boolean lacks(Share present, ExtentRef extent) throws IOException {
        return present.bytesOf(extent) > 0 && !extents.contains(present.keyOf(MissingExtents.key(extent)));
    }

    /** Number of extents repaired since the start. */
    long repaired() {
        return repaired.get();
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
            if (lacks(share, extent)) {
                missing.add(extent, arrivalNanos(committedMs));
            }
        }
        for (ExtentCopy copy : outcome.copies()) {
            if (lacks(share, copy.extent())) {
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

    /** Reads an extent and verifies its checksums; schedules a download if it is corrupt or unreadable. */
    void read(ExtentKey key, int offset, int length, boolean isUncached, ExtentReader.Sink sink) throws IOException {
        try {
            extents.read(key, offset, length, isUncached, sink);
        } catch (ExtentException e) {
            if (e.reason() == ExtentException.Reason.CORRUPT) {
                scheduleRepair(key);
            }
            throw e;
        } catch (IOException e) {
            if (isWorking.getAsBoolean()) {
                scheduleRepair(key);
            }
            throw e;
        }
    }

    /** See {@link Replica#verify}. */
    void verify(ExtentKey extent) throws IOException {
        Share present = share;
        Optional<ExtentLocation> stored = present.isNothing() ? Optional.empty() : extents.find(present.keyOf(extent));
        if (stored.isPresent()) {
            try {
                read(present.keyOf(extent), 0, stored.get().length(), true, (bytes, crc) -> {});
            } catch (IOException e) {
                LOG.warn("group {}: cannot read extent {}: {}", group, extent, e.toString());
            }
        }
    }

    /** The download looks up the whole extent. A scrub calls this with an open view, and a second one could deadlock. */
    private void scheduleRepair(ExtentKey key) throws IOException {
        damaged.add(key);
        ExtentKey extent = share.extentOf(key);
        extents.find(key)
                .ifPresent(at -> missing.add(
                        new ExtentRef(extent.volume(), extent.high(), extent.low(), at.length(), at.crc32c()), 0));
    }

    void freeIfUnreferenced(ExtentKey key) throws IOException {
        try (Replica.Reading reading = readNow.get()) {
            if (!isNeeded(reading.view(), key)) {
                extents.free(key);
            }
        }
    }

    /** A shard of another slot is needed until the replica has that of its own slot, and while the owner of that slot is no member. */
    private boolean isNeeded(StoreView view, ExtentKey stored) {
        Share present = share;
        ExtentKey extent = present.extentOf(stored);
        try {
            return view.isReferenced(extent.volume(), extent.high(), extent.low())
                    && (present.keyOf(extent).equals(stored)
                            || !extents.contains(present.keyOf(extent))
                            || isOfVacantSlot(present, stored));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean isOfVacantSlot(Share present, ExtentKey shard) {
        List<String> others = members.get().stream().map(Member::getNodeId).toList();
        List<Slot> slots = store.get().redundancy().getSlotsList();
        return IntStream.range(0, slots.size())
                .anyMatch(slot -> new Share(present.code(), slot)
                                .keyOf(present.extentOf(shard))
                                .equals(shard)
                        && !others.contains(slots.get(slot).getOwner()));
    }

    /** Lets the audit run at full speed until the replica knows what it lacks. */
    private void hurryAudit() {
        if (isAuditQueued.compareAndSet(false, true)) {
            resources.maintenance().execute(() -> {
                isAuditQueued.set(false);
                if (audit(AUDIT_PAGE, true) && !isAudited()) {
                    hurryAudit();
                }
            });
        }
    }

    /**
     * Compares the next page of extents, if an audit is under way or due. Returns false if that has failed, or the replica has stopped.
     *
     * @param isHurried whether to give up a running audit that cannot tell what the replica lacks
     */
    private boolean audit(int records, boolean isHurried) {
        synchronized (auditing) {
            Share present = share;
            try {
                if (!isWorking.getAsBoolean()) {
                    return false;
                }
                if (isHurried && audited == present && missing.needsAudit()) {
                    refill(present);
                }
                boolean canTell = position.part() == Part.REFERENCED && auditedFromStart == present;
                if (isHurried ? audited != present && !canTell : isAuditDue && position.part() == Part.NONE) {
                    beginAudit(present);
                }
                if (position.part() == Part.REFERENCED) {
                    auditReferenced(present, records);
                }
                if (position.part() == Part.STORED) {
                    auditStored(present, records);
                }
                repair();
                return true;
            } catch (RuntimeException e) {
                audited = null;
                hasBeenInDoubt = true;
                position = AuditPosition.END;
                if (e instanceof StoreIoException unreadable) {
                    onAuditFailure.accept(unreadable);
                }
                if (isWorking.getAsBoolean()) {
                    LOG.warn("group {}: audit of extents failed and will be repeated: {}", group, e.toString());
                }
                return false;
            }
        }
    }

    private void beginAudit(Share present) {
        isAuditDue = false;
        position = AuditPosition.START;
        auditedFromStart = present;
        if (audited != present) {
            hasBeenInDoubt |= missing.hasOverflown();
            missing.clearOverflow();
            refillAfter = null;
        }
        recheckDamaged(present);
    }

    private void auditReferenced(Share present, int records) {
        // Extents that did not fit are counted once.
        boolean isCounted = audited == present && missing.hasOverflown();
        ExtentKey last =
                isCounted ? null : findLacking(present, position.after(), records, each -> missing.add(each, 0));
        position = new AuditPosition(last == null ? Part.STORED : Part.REFERENCED, last);
        if (last == null && auditedFromStart == present) {
            audited = present;
        }
    }

    /** Fills {@link #missing} with extents that did not fit. After the last of them, an audit has to confirm that there are no others. */
    private void refill(Share present) {
        while (audited == present && missing.hasRoomFor(AUDIT_PAGE) && isWorking.getAsBoolean()) {
            refillAfter = findLacking(present, refillAfter, AUDIT_PAGE, missing::addOverflown);
            if (refillAfter == null) {
                audited = null;
                position = AuditPosition.END;
            }
        }
    }

    /** Looks up a page of the state's extents. Returns where to continue, or null at the end. */
    private ExtentKey findLacking(Share present, ExtentKey after, int records, Consumer<ExtentRef> lacking) {
        byte[] from = after == null ? new byte[0] : Keys.extent(after.volume(), after.high(), after.low());
        try (Replica.Reading reading = readNow.get()) {
            return reading.view()
                    .forEachExtentAfter(from, records, extent -> {
                        try {
                            if (lacks(present, extent)) {
                                lacking.accept(extent);
                            }
                            return true;
                        } catch (IOException e) {
                            throw new UncheckedIOException(e);
                        }
                    })
                    .map(ByteBuffer::wrap)
                    .map(last -> new ExtentKey(last.getLong(), last.getLong(), last.getLong()))
                    .orElse(null);
        }
    }

    private void auditStored(Share present, int records) {
        Map<ExtentKey, ExtentLocation> page = new LinkedHashMap<>();
        extents.forEachAfter(position.after(), (key, location) -> {
            page.put(key, location);
            return page.size() < records;
        });
        ExtentKey last = null;
        GroupStore.Position state = store.get().position();
        try (Replica.Reading reading = readNow.get()) {
            for (Map.Entry<ExtentKey, ExtentLocation> stored : page.entrySet()) {
                last = stored.getKey();
                if (!isNeeded(reading.view(), last) && canJudge(present, state.timeMs(), stored.getValue())) {
                    reaper.unreferenced(last, stored.getValue(), state.version());
                }
            }
        } catch (IOException e) {
            LOG.warn("group {}: some unreferenced extents stay until the next audit: {}", group, e.toString());
        }
        position = page.size() < records ? AuditPosition.END : new AuditPosition(Part.STORED, last);
    }

    /** Reads the extents again that were found damaged and are not queued. They were repaired, freed, or found before a restart. */
    private void recheckDamaged(Share present) {
        Set<ExtentKey> gone = new HashSet<>();
        for (ExtentKey key : damaged.all()) {
            ExtentKey extent = present.extentOf(key);
            try {
                if (!missing.contains(extent) && isWorking.getAsBoolean()) {
                    verify(extent);
                    if (!missing.contains(extent) && !present.isNothing() && isWorking.getAsBoolean()) {
                        gone.add(key);
                    }
                }
            } catch (IOException e) {
                LOG.warn("group {}: cannot look up extent {}: {}", group, key, e.toString());
            }
        }
        damaged.removeAll(gone);
    }

    /**
     * A new replica may have kept the shards of a former one, while its state is still empty or old. Such a state must not free them,
     * so their grace runs by the group's time.
     */
    private boolean canJudge(Share present, long stateMs, ExtentLocation location) {
        return present.code() == null
                || stateMs - location.createdMs()
                        > resources.extentOptions().orphanGrace().toMillis();
    }

    /** See {@link Replica#maintain}. */
    void maintain(boolean beginsAudit, int auditRecords, boolean spaceIsScarce) throws IOException {
        boolean awaitsReplay = awaited != null && nanoTime.getAsLong() - openedNanos < REPLAY_PATIENCE_NANOS;
        synchronized (auditing) {
            isAuditDue |= beginsAudit;
            if (isAudited() ? missing.needsAudit() : !awaitsReplay) {
                hurryAudit();
            } else {
                audit(auditRecords, false);
            }
            if (!position.equals(savedPosition)) {
                position.write(extents.notes());
                savedPosition = position;
            }
        }
        // Before extents are freed that the state of the former inventory has.
        saveInventory();
        reaper.reap(spaceIsScarce, this::version, MAX_FREED_AT_ONCE, this::freeIfUnreferenced);
        extents.reclaim(spaceIsScarce);
    }

    /** Starts to download the missing extents that are due. */
    void repair() {
        if (missing.size() > 0) {
            resources.downloads().wake(this);
        }
    }

    @Override
    public Optional<Runnable> takeDue() {
        Optional<MissingExtents.Download> due = isWorking.getAsBoolean() ? missing.next() : Optional.empty();
        return due.map(download -> () -> {
            try {
                download(download);
            } catch (IOException | RuntimeException e) {
                if (isWorking.getAsBoolean()) {
                    LOG.warn("group {}: a download failed and will be repeated: {}", group, e.toString());
                }
            } finally {
                missing.attempted(download.extent());
            }
        });
    }

    private void download(MissingExtents.Download download) throws IOException {
        Share present = share;
        ExtentRef extent = find(MissingExtents.key(download.extent())).orElse(null);
        boolean isStored = extent == null || isGood(present, extent) || fetch(present, extent, download.source());
        if (isStored && present == share) {
            missing.remove(download.extent());
            repaired.incrementAndGet();
        } else if (!isStored) {
            missing.failed(extent, isHeldInAdvance(extent));
        }
    }

    /** @param source null: only members of this group may have the extent */
    private boolean fetch(Share present, ExtentRef extent, ExtentCopy source) throws IOException {
        if (source != null && extents.download(present, source, false)) {
            return true;
        }
        List<Member> others = members.get();
        List<String> addresses = others.stream().map(Member::getServiceAddress).toList();
        if (present.code() != null) {
            addresses = new ArrayList<>(MemberShards.addresses(store.get().redundancy(), others));
            String holder = addresses.set(present.slot(), "");
            if (!holder.isEmpty() && extents.downloadFromOwner(present, extent, GroupId.bytes(group), holder)) {
                return true;
            }
        }

        Extent id = Extent.newBuilder()
                .setOwnerId(extent.volumeId())
                .setIdHigh(extent.idHigh())
                .setIdLow(extent.idLow())
                .build();
        return extents.download(present, new ExtentCopy(extent, GroupId.bytes(group), id, addresses), true)
                || extents.patch(present, extent, GroupId.bytes(group), addresses);
    }

    /** Whether this group logged an extent before its upload or move had ended, so that only the home group knows if it is in use. */
    private boolean isHeldInAdvance(ExtentRef extent) {
        try (Replica.Reading reading = readNow.get()) {
            return reading.view().heldAtMs(extent.volumeId(), extent.idHigh(), extent.idLow()) != 0;
        }
    }

    private Optional<ExtentRef> find(ExtentKey key) {
        try (Replica.Reading reading = readNow.get()) {
            return reading.view().storedExtent(key.volume(), key.high(), key.low());
        }
    }

    private boolean isGood(Share present, ExtentRef extent) {
        try {
            if (present.bytesOf(extent) > 0) {
                extents.read(
                        present.keyOf(MissingExtents.key(extent)),
                        0,
                        present.bytesOf(extent),
                        true,
                        (bytes, crc) -> {});
            }
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private void dropVolume(long volume) {
        try {
            extents.dropVolume(volume);
        } catch (IOException e) {
            LOG.warn("group {}: cannot delete the extents of volume {}", group, volume, e);
        }
    }
}
