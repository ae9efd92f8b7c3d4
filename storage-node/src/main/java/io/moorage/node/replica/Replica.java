package io.moorage.node.replica;

import com.google.common.base.Throwables;
import com.google.common.collect.Sets;
import io.moorage.node.encryption.LogCipher;
import io.moorage.node.extent.ExtentException;
import io.moorage.node.extent.ExtentKey;
import io.moorage.node.extent.ExtentReader;
import io.moorage.node.extent.ExtentStore;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.replica.ReplicaLifecycle.State;
import io.moorage.node.rpc.CallException;
import io.moorage.node.store.GroupStore;
import io.moorage.node.store.GroupStore.ApplyOutcome;
import io.moorage.node.store.StoreView;
import io.moorage.node.store.command.Versions;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReplicaKeys;
import io.moorage.protocol.v1.ReplicaState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.StampedLock;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A group's copy on this node: its state (a {@link GroupStore}), its extents (an {@link ExtentStore}), and the background work
 * that keeps the two consistent. {@link ReplicaLifecycle} has its states.
 *
 * <p><b>Threads.</b> One thread, Ratis' updater, applies log entries in order: {@link #apply}, {@link #advance},
 * {@link #flush}. All other methods may be called from any thread.
 *
 * <p><b>Locks.</b> {@link #stateLock} protects the store from being closed under a reader. Readers hold it in read mode for as long
 * as a {@link Reading} is open; it is held in write mode from {@link #closeState} to {@link #reopenState}, which run on different
 * threads, and by {@link #close}. The apply thread needs no lock: Ratis does not apply while the state is replaced. Nothing that
 * blocks on the network happens under the lock.
 *
 * <p><b>State transfer.</b> If the leader's log no longer reaches back to what this replica has applied, {@link #downloadState}
 * copies another member's checkpoint beside the current state, which serves on. Then Ratis calls {@link #closeState} and, on the
 * apply thread, {@link #reopenState}, which puts the copy in place.
 */
public final class Replica {
    private static final Logger LOG = LoggerFactory.getLogger(Replica.class);
    /** Name of the directory with the extents, in that of the replica. */
    public static final String EXTENTS = "extents";

    private static final Duration MAX_APPLY_PAUSE = Duration.ofMillis(50);

    private final UUID group;
    private final Path directory;
    private final ReplicaResources resources;
    private final ReplicaData data;
    private final StateDirectory stateDirectory;
    private final StateDamage stateDamage;
    private final LostColdExtents lostCold;
    private final LogCipher logCipher;
    private final PeerDownloads peers;
    private final LogHolds logHolds = new LogHolds();
    private final ExtentReconciler reconciler;
    private final ReplicaLifecycle lifecycle = new ReplicaLifecycle();
    private final OperationRate rate = new OperationRate(System::nanoTime);
    private final ApplyWaiters waiters = new ApplyWaiters(MAX_APPLY_PAUSE);
    private final NameLeases nameLeases =
            new NameLeases(System::nanoTime, ThreadLocalRandom.current().nextLong());

    private final StampedLock stateLock = new StampedLock();

    /** Threads that wait for the write mode of {@link #stateLock}. */
    private final AtomicInteger waitingWriters = new AtomicInteger();

    /** Stamp of the write lock while the state is being replaced; otherwise 0. */
    private final AtomicLong replacementStamp = new AtomicLong();

    private volatile long purgedIndex;
    private volatile GroupStore store;
    private volatile ExtentStore extents;

    /** @param members the group's other members, the leader first if it is known */
    public Replica(UUID group, Path directory, ReplicaResources resources, Supplier<List<Member>> members) {
        this(group, directory, resources, members, new ReplicaData(group, directory, resources));
    }

    /** @param data the replica takes over what a check has opened; the caller closes it if {@link #open} never does */
    public Replica(
            UUID group, Path directory, ReplicaResources resources, Supplier<List<Member>> members, ReplicaData data) {
        this.data = data;
        this.group = group;
        this.directory = directory;
        this.resources = resources;
        this.stateDirectory = data.stateDirectory();
        this.stateDamage = data.damage();
        stateDamage.setFirstUnanswered(Long.MAX_VALUE);
        this.lostCold = new LostColdExtents(directory.resolve("lost-cold-extents"));
        this.logCipher = new LogCipher(resources.keys(), group);
        this.peers = new PeerDownloads(group, members, resources.peers());
        this.reconciler = new ExtentReconciler(
                group,
                directory,
                resources,
                members,
                this::store,
                this::readNow,
                lifecycle::isWorking,
                System::nanoTime);
        reconciler.onAuditFailure(stateDamage::note);
    }

    public UUID group() {
        return group;
    }

    public LogCipher logCipher() {
        return logCipher;
    }

    /** Returns the key ring, and which keys the log and the state need; empty unless the group is, was or will be encrypted. */
    public Optional<ReplicaKeys> keys() {
        if (!resources.keys().contains(group)) {
            return Optional.empty();
        }
        Set<Long> used = new TreeSet<>(logCipher.usedIds());
        used.add(stateDirectory.keyId());
        return Optional.of(
                resources.keys().of(group).toBuilder().addAllUsedIds(used).build());
    }

    /** Whether the log or the state has to be rewritten with the active key. */
    public boolean usesFormerKey() {
        return keys().filter(own ->
                        !own.getUsedIdsList().equals(List.of(own.getRing().getActiveId())))
                .isPresent();
    }

    public void open() throws IOException {
        resources.keys().load(group);
        Files.createDirectories(directory);
        store = data.takeState();
        purgedIndex = stateDirectory.purgedIndex();
        extents = data.takeExtents();
        lifecycle.become(State.SERVING);
        reconciler.open(new StoredShares.OnDisk(extents, resources.peers()));
    }

    /** The store, for the apply thread and for reading its position. Others read through {@link #read}. */
    public GroupStore store() {
        return store;
    }

    public ExtentStore extents() {
        return extents;
    }

    /**
     * Applies a log entry.
     *
     * @throws IOException if this replica's state differs from the leader's; it must then {@link #halt}, as after any exception
     */
    public ApplyOutcome apply(long term, long index, CommandBatch batch) throws IOException {
        ApplyOutcome outcome = store.apply(term, index, batch);
        rate.add(batch.getCommandsCount());
        resources.downloads().noteRequests(batch.getCommandsCount());
        reconciler.applied(outcome, batch.getTimestampMs());
        if (outcome.divergence() != null) {
            throw new IOException("this replica's state differs from its leader's: " + outcome.divergence());
        }
        nameLeases.applied(term, batch, outcome);
        waiters.applied(store.position().version(), outcome.changedVolumes());
        return outcome;
    }

    /** Moves the position past a log entry without commands, such as a membership change. */
    public void advance(long term, long index) {
        store.advance(term, index);
        waiters.applied(store.position().version(), List.of());
    }

    /** Whether log entries may be applied: false after {@link #halt} and {@link #close}. */
    public boolean canApply() {
        return lifecycle.state().compareTo(State.HALTED) < 0;
    }

    public NameLeases nameLeases() {
        return nameLeases;
    }

    public ApplyWaiters waiters() {
        return waiters;
    }

    /**
     * Opens a consistent view of the state at or after a version. Blocks until the version is applied.
     *
     * @param deadlineNanos by System.nanoTime()
     * @throws CallException UNAVAILABLE if the version is not applied by then, or the replica is closed
     */
    public Reading read(long minVersion, long deadlineNanos) {
        rate.add(1);
        resources.downloads().noteRequests(1);
        waiters.await(minVersion, () -> store.position().version(), deadlineNanos);
        return readNow();
    }

    /** Blocks until a log index is applied. Fails as {@link #read} does. */
    public void awaitIndex(long index, long deadlineNanos) {
        waiters.await(index, () -> store.position().index(), deadlineNanos);
    }

    /** Returns the log index up to which this replica's files have no trace of volumes that have migrated away. */
    public long purgedIndex() {
        return purgedIndex;
    }

    /** Opens a view of the present state. Blocks while the state is being replaced. */
    public Reading readNow() {
        long stamp = stateLock.readLock();
        try {
            if (lifecycle.isClosed()) {
                throw closed();
            }
            return new Reading(store.view(), stateLock, stamp);
        } catch (RuntimeException e) {
            stateLock.unlockRead(stamp);
            throw e;
        }
    }

    /** Runs a short action while the replica is neither closed nor its state replaced. Does nothing if either has begun. */
    public void runUnlessClosed(Runnable action) {
        long stamp = stateLock.tryReadLock();
        if (stamp != 0) {
            try {
                if (!lifecycle.isClosed()) {
                    action.run();
                }
            } finally {
                stateLock.unlockRead(stamp);
            }
        }
    }

    /** Whether the state waits to be closed or replaced. A long {@link Reading} must end then, because new readers wait too. */
    public boolean isWaitingForReaders() {
        return waitingWriters.get() > 0;
    }

    private long lockState() {
        waitingWriters.incrementAndGet();
        try {
            return stateLock.writeLock();
        } finally {
            waitingWriters.decrementAndGet();
        }
    }

    private static CallException closed() {
        return CallException.refused(ErrorCode.ERROR_CODE_UNAVAILABLE, "this replica is closed; use another one");
    }

    /** An open view of the state. The state is neither replaced nor closed before it is closed. */
    public static final class Reading implements AutoCloseable {
        private final StoreView view;
        private final StampedLock stateLock;
        private final long stamp;

        Reading(StoreView view, StampedLock stateLock, long stamp) {
            this.view = view;
            this.stateLock = stateLock;
            this.stamp = stamp;
        }

        public StoreView view() {
            return view;
        }

        @Override
        public void close() {
            view.close();
            stateLock.unlockRead(stamp);
        }
    }

    /** Makes everything applied so far durable; the log before it may then be purged. For the apply thread. */
    public void flush() throws IOException {
        extents.flush();
        store.flush();
        // The state may have advanced meanwhile, and no replay would repeat the releases that it has now made durable.
        saveInventory(Inventory.MAX_MISSING);
        extents.flush();
        stateDirectory.copyManifest();
    }

    /**
     * Does the same on another thread.
     *
     * @return false if nothing was flushed, because the replica is closed or has failed, or its state is being replaced
     */
    public boolean tryFlush() throws IOException {
        long stamp = stateLock.tryReadLock();
        if (stamp == 0) {
            return false;
        }
        try {
            if (!lifecycle.isWorking()) {
                return false;
            }
            flush();
            return true;
        } finally {
            stateLock.unlockRead(stamp);
        }
    }

    /**
     * Copies the state of another member beside the current one; {@link #reopenState} puts it in place.
     *
     * @param minIndex log index that the copy must have applied, exclusive
     * @param leader address of the leader; empty if unknown
     */
    public CompletableFuture<Versions.Position> downloadState(long minIndex, String leader) {
        lifecycle.become(State.DOWNLOADING_STATE);
        return CompletableFuture.supplyAsync(
                        () -> {
                            try {
                                return stateDirectory.download(peers, minIndex - 1, leader);
                            } catch (IOException e) {
                                throw new CompletionException(e);
                            }
                        },
                        resources.transfers())
                .whenComplete((position, failure) -> lifecycle.finish(State.DOWNLOADING_STATE));
    }

    /** Closes the state before it is replaced. New readers block until {@link #reopenState}. */
    public void closeState() {
        replacementStamp.set(lockState());
        lifecycle.become(State.REPLACING_STATE);
        store.close();
    }

    /** Opens the state again: the downloaded one if there is one, otherwise the old one. */
    public void reopenState() throws IOException {
        GroupStore opened = null;
        try {
            opened = stateDirectory.open();
            store = opened;
            stateDamage.set(StateDamage.Level.NONE);
            lifecycle.finish(State.REPLACING_STATE);
            reconciler.stateReplaced();
        } finally {
            if (!endReplacement() && opened != null) {
                // The replica was closed meanwhile, when this store was not open yet.
                opened.close();
            }
        }
        nameLeases.forgetAll();
        waiters.wakeAll();
    }

    /** Releases the write lock of a replacement. Returns false if there is none. */
    private boolean endReplacement() {
        long stamp = replacementStamp.getAndSet(0);
        if (stamp != 0) {
            stateLock.unlockWrite(stamp);
        }
        return stamp != 0;
    }

    public LogHolds logHolds() {
        return logHolds;
    }

    /** Copies the present state to a new directory, by hard links. Returns the position of the copy. */
    public Versions.Position checkpoint(Path target) throws IOException {
        long stamp = stateLock.readLock();
        try {
            store.checkpoint(target);
        } finally {
            stateLock.unlockRead(stamp);
        }
        return stateDirectory.positionOf(target);
    }

    /** Reads an extent and verifies its checksums. A corrupt one is repaired from another member in the background. */
    public void readExtent(ExtentKey key, int offset, int length, ExtentReader.Sink sink) throws IOException {
        readExtent(key, offset, length, false, sink);
    }

    /** @param isUncached whether to read past the page cache */
    public void readExtent(ExtentKey key, int offset, int length, boolean isUncached, ExtentReader.Sink sink)
            throws IOException {
        try {
            reconciler.read(key, offset, length, isUncached, sink);
        } catch (ExtentException e) {
            throw e;
        } catch (IOException e) {
            if (lifecycle.isClosed()) {
                // Its files were closed during the read; other members have the extent.
                throw closed();
            }
            throw e;
        }
    }

    /** Reads this replica's copy or shard of an extent past the page cache, so that it counts as missing if it is damaged. */
    public void verify(ExtentKey extent) throws IOException {
        reconciler.verify(extent);
    }

    /** Returns the extents of a volume of which this replica is known to have no good copy. */
    public List<ExtentRef> missingOf(long volume) {
        return reconciler.missingOf(volume);
    }

    /** Whether this replica is known to have no good copy of an extent. */
    public boolean isMissing(ExtentKey key) throws IOException {
        return isMissing(key, 0);
    }

    /** Like {@link #isMissing(ExtentKey)}, and also true if the copy is younger than this. */
    public boolean isMissing(ExtentKey key, long minAgeMs) throws IOException {
        return reconciler.isMissing(key, minAgeMs);
    }

    /** Begins the reader grace anew for those of the extents that have no reference. Returns how long it lasts at least. */
    public Duration renewGrace(List<ExtentKey> extents) throws IOException {
        return reconciler.renewGrace(extents);
    }

    /** Frees the extent of an abandoned upload, unless an entry refers to it. */
    public void discard(ExtentKey key) throws IOException {
        reconciler.freeIfUnreferenced(key);
    }

    /**
     * Frees unreferenced extents. For the maintenance thread.
     *
     * @param beginsAudit begin to compare all extents with the state, after the audit that is under way
     * @param auditRecords how far an audit advances in this call
     * @param isStateCurrent if not, only released extents are freed: log entries that the state lacks may refer to the others
     * @param spaceIsScarce free released extents after a shorter grace, and give back all of their space
     * @param limit how many released extents it may free, and how many others
     * @param endStep called after each extent; it may pause
     */
    public void maintain(
            boolean beginsAudit,
            int auditRecords,
            boolean isStateCurrent,
            boolean spaceIsScarce,
            int limit,
            Runnable endStep)
            throws IOException {
        if (lifecycle.isWorking()) {
            stateDirectory.copyManifest();
            reconciler.maintain(beginsAudit, auditRecords, isStateCurrent, spaceIsScarce, limit, endStep);
        }
    }

    /** Returns how many extents a second {@link #maintain} has to free, so that none stays ten minutes beyond its grace. */
    public double neededFreeingRate() throws IOException {
        return lifecycle.isWorking() ? reconciler.neededFreeingRate() : 0;
    }

    /** Gives the space of deleted small files back. */
    public void reclaimState(long freeBytes) throws IOException {
        if (lifecycle.isWorking()) {
            store.reclaim(freeBytes);
        }
    }

    /** Bytes of freed and released extents whose space becomes free when their grace has passed. */
    public long reclaimableBytes() {
        return reconciler.reclaimableBytes();
    }

    /** Starts to download the missing extents that are due. */
    public void repair() {
        reconciler.repair();
    }

    /** Records that the log cannot be written or the state not be flushed. The node then stops this replica. */
    public void fail(String reason, Throwable cause) {
        fail(State.FAILED, reason, cause);
    }

    /** Records that a log entry could not be applied. No later one is, as the state would differ from that of other members. */
    public void halt(String reason, Throwable cause) {
        fail(State.HALTED, reason, cause);
    }

    private void fail(State next, String reason, Throwable cause) {
        if (Throwables.getCausalChain(cause).stream()
                .anyMatch(each -> each instanceof StoreIoException e && e.isDamage())) {
            stateDamage.raise(StateDamage.Level.FATAL);
        }
        if (lifecycle.fail(next, reason, cause)) {
            LOG.error("group {}: replica failed: {}", group, reason, cause);
        }
    }

    /** Whether the replica failed. An error in writing extents alone does not count. */
    public boolean hasFailed() {
        return lifecycle.hasFailed();
    }

    /** Whether it failed because the disk was full, and can open again when there is space. */
    public boolean isOutOfSpace() {
        return lifecycle.isOutOfSpace();
    }

    /** Whether the causes of its failures, if it has any, may go away without a repair. */
    public boolean hasOnlyTransientFailures() {
        return lifecycle.hasOnlyTransientFailures();
    }

    public boolean isClosed() {
        return lifecycle.isClosed();
    }

    /** Why the replica failed, or why extents cannot be written; empty if all is well. */
    public String failure() {
        return !lifecycle.hasFailed() && extents != null && extents.failure().isPresent()
                ? "extents cannot be written: " + Reasons.of(extents.failure().get())
                : lifecycle.failure();
    }

    /** The state as the protocol reports it: FAILED, CATCHING_UP or READY. */
    public ReplicaState reportedState() {
        if (!failure().isEmpty()) {
            return ReplicaState.REPLICA_STATE_FAILED;
        }
        boolean isComplete = lifecycle.state() == State.SERVING && missingExtents() == 0 && reconciler.isAudited();
        return isComplete ? ReplicaState.REPLICA_STATE_READY : ReplicaState.REPLICA_STATE_CATCHING_UP;
    }

    /** See {@link ReplicaData#avoidDamage}. */
    public boolean avoidsDamage() {
        return !stateDirectory.movesBlobs;
    }

    /** Fetches the bytes of a small file from another member, and stores them again. Returns false if no member delivers them. */
    public boolean mendInline(ExtentRef extent) {
        return peers.inline(extent, bytes -> {
            // The view keeps the state from being replaced or closed.
            try (Reading reading = readNow()) {
                return store.mendInline(extent, bytes);
            }
        });
    }

    public StateDamage stateDamage() {
        return stateDamage;
    }

    /** Extents that have to be downloaded from other members. A damaged state counts as one. */
    public long missingExtents() {
        return reconciler.missing() + (stateDamage.isKnown() ? 1 : 0);
    }

    /** Those of the {@link #missingExtents} that are in use, and that the other members could not deliver. */
    public long unavailableExtents() {
        return reconciler.unavailable() + (stateDamage.isKnown() ? 1 : 0);
    }

    /** Returns the only volumes for which a replica with {@link #unavailableExtents} is incomplete; none if any volume may be affected. */
    public Set<Long> unavailableOwners() {
        Set<Long> damaged = stateDamage.volumes();
        if (unavailableExtents() == 0
                || lifecycle.state() != State.SERVING
                || stateDamage.isKnown() && damaged.isEmpty()) {
            return Set.of();
        }
        return reconciler
                .missingOwners()
                .map(owners -> Set.copyOf(Sets.union(owners, damaged)))
                .orElse(Set.of());
    }

    public LostColdExtents lostCold() {
        return lostCold;
    }

    /** Bytes that the replica has to store for its {@link #missingExtents}. */
    public long missingBytes() {
        return reconciler.missingBytes();
    }

    /** Explains in a clause why extents are missing. */
    public String describeMissing() {
        return stateDamage.isKnown() ? stateDamage.describe() : reconciler.describeMissing();
    }

    /** Returns the extents that cannot be downloaded, and about which their home groups have to be asked. */
    public List<ExtentKey> doubtfulExtents() {
        return reconciler.doubtful();
    }

    /** Notes whether the home group refers to one of the {@link #doubtfulExtents}. */
    public void resolveDoubt(ExtentKey key, boolean isUsed) {
        reconciler.resolveDoubt(key, isUsed);
    }

    /** In a striped group: the slot whose shards {@link #missingExtents} counts. */
    public OptionalInt slot() {
        return reconciler.slot();
    }

    /** Commands applied and reads served per second, as a moving average over minutes. */
    public double operationsPerSecond() {
        return rate.perSecond();
    }

    /** Extents repaired since the node started. */
    public long repairedExtents() {
        return reconciler.repaired();
    }

    private void saveInventory(int limit) {
        try {
            reconciler.saveInventory(limit);
        } catch (IOException | RuntimeException e) {
            LOG.warn("group {}: the next start may have to audit all extents: {}", group, e.toString());
        }
    }

    /** Flushes and closes the replica. If that fails, the log is replayed at the next start. */
    public void close() {
        lifecycle.become(State.CLOSED);
        waiters.close();
        if (endReplacement()) {
            // The state is closed already. Waiting readers find the replica closed.
            extents.close();
            return;
        }
        long stamp = lockState();
        try {
            if (extents != null) {
                saveInventory(Inventory.MAX_MISSING_AT_STOP);
                extents.close();
            }
            if (store != null) {
                store.flush();
            }
        } catch (RuntimeException e) {
            LOG.warn("group {}: replica did not close cleanly; it will replay its log", group, e);
        } finally {
            if (store != null) {
                store.close();
                stateDirectory.copyManifest();
            }
            stateLock.unlockWrite(stamp);
        }
    }
}
