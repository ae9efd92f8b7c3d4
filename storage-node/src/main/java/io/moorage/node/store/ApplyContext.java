package io.moorage.node.store;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.Transaction;
import io.moorage.node.store.command.CommandValidator;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.command.Versions;
import io.moorage.node.store.entries.ChangeFeedWriter;
import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.entries.DefaultEncryption;
import io.moorage.node.store.entries.EntryContext;
import io.moorage.node.store.entries.Originals;
import io.moorage.node.store.extents.ExtentContext;
import io.moorage.node.store.extents.ExtentOutbox;
import io.moorage.node.store.extents.ExtentPages;
import io.moorage.node.store.extents.ExtentReferences;
import io.moorage.node.store.extents.HeldExtents;
import io.moorage.node.store.extents.HeldExtents.ExtentCopy;
import io.moorage.node.store.extents.ReadTimes;
import io.moorage.node.store.extents.StoredRedundancy;
import io.moorage.node.store.history.CloneOperations;
import io.moorage.node.store.history.EntryOverlay;
import io.moorage.node.store.history.HistoryContext;
import io.moorage.node.store.history.LargeRestore;
import io.moorage.node.store.history.PinOperations;
import io.moorage.node.store.history.ReplicationOperations;
import io.moorage.node.store.history.RestoreOperation;
import io.moorage.node.store.leases.DormantSessions;
import io.moorage.node.store.leases.Exclusions;
import io.moorage.node.store.leases.Leases;
import io.moorage.node.store.mounts.MountCallContext;
import io.moorage.node.store.mounts.MountOperations;
import io.moorage.node.store.mounts.RangeLocks;
import io.moorage.node.store.mounts.RangeWrites;
import io.moorage.node.store.operations.ComposeOperation;
import io.moorage.node.store.operations.EntryOperations;
import io.moorage.node.store.operations.OperationContext;
import io.moorage.node.store.operations.TransactOperations;
import io.moorage.node.store.operations.TreeOperations;
import io.moorage.node.store.operations.VersionOperations;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.requests.Sessions;
import io.moorage.node.store.state.GroupTime;
import io.moorage.node.store.state.HistoryWindow;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.state.Volumes;
import io.moorage.node.store.trees.FileTree;
import io.moorage.node.store.trees.HardLinks;
import io.moorage.node.store.trees.TreeBuild;
import io.moorage.node.store.trees.TreeContext;
import io.moorage.node.store.volumes.Emigration;
import io.moorage.node.store.volumes.Tombstones;
import io.moorage.node.store.volumes.TreeMove;
import io.moorage.node.store.volumes.VolumeContext;
import io.moorage.node.store.volumes.VolumeImport;
import io.moorage.node.store.volumes.VolumeManagement;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.CloneProgress;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Done;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.RefusalReason;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Applies the commands of one log entry: hands each to the package that knows its subject. A package sees this object only through its own
 * interface, which extends {@code CommandContext}.
 */
final class ApplyContext
        implements ExtentContext,
                EntryContext,
                TreeContext,
                OperationContext,
                HistoryContext,
                MountCallContext,
                VolumeContext {
    private final Transaction transaction;
    private final Volumes volumes;
    private final Leases leases;
    private final Sessions sessions;
    private long timeMs;
    private long leaseMs;

    /** For the {@link GroupStore.ApplyOutcome}, as are the next five. */
    private final List<ExtentRef> referenced = new ArrayList<>();

    private final List<ExtentRef> released = new ArrayList<>();
    private final List<ExtentCopy> copies = new ArrayList<>();
    private final List<Long> droppedVolumes = new ArrayList<>();
    private final Set<Long> changedVolumes = new TreeSet<>();
    private final Set<FileTree.NameChange> changedNames = new LinkedHashSet<>();

    private long version;
    private boolean hidden;
    private boolean keepsOriginals;
    /** The time of the step of an exclusive mount that is being applied; else 0. */
    private long deferredTimeMs;

    /** The keys that the present call of a mount has named and changed, for the audit log. */
    private final List<String> mountedKeys = new ArrayList<>();

    private boolean hasNewRedundancy;
    private boolean hasNewPeakTime;

    private final long term;
    private final long index;
    private long indexOffset;
    private int format;

    private final ChangeFeedWriter changeFeed;
    private final ExtentPages pages;
    private final ExtentOutbox outbox;
    private final HistoryWindow historyWindow;
    private final CloneOperations clones;
    private final Emigration emigration;
    private final FileTree tree;
    private final HardLinks links;
    private final TreeBuild treeBuild;
    private final RangeLocks locks;
    private final Exclusions exclusions;
    private final DormantSessions dormant;
    private final RangeWrites rangeWrites;
    private final MountOperations mounts;
    private final HeldExtents heldExtents;
    private final CurrentEntries entries;
    private final EntryOperations entryOperations;
    private final TreeOperations trees;
    private final TreeMove treeMove;
    private final ComposeOperation compose;
    private final VersionOperations versions;
    private final PinOperations pins;
    private final RestoreOperation restore;
    private final LargeRestore largeRestore;
    private final TransactOperations transactions;

    ApplyContext(
            Transaction transaction,
            Volumes volumes,
            Leases leases,
            Sessions sessions,
            Versions.Position position,
            int format,
            int pageFanOut) {
        this.transaction = transaction;
        this.volumes = volumes;
        this.leases = leases;
        this.sessions = sessions;
        this.term = position.term();
        this.index = position.index();
        this.indexOffset = position.indexOffset();
        this.timeMs = position.timeMs();
        this.leaseMs = position.leaseMs();
        this.format = format;
        this.changeFeed = new ChangeFeedWriter(this);
        this.pages = new ExtentPages(this, pageFanOut);
        this.outbox = new ExtentOutbox(this);
        this.historyWindow = new HistoryWindow(this);
        this.emigration = new Emigration(this);
        this.heldExtents = new HeldExtents(this);
        this.entries = new CurrentEntries(this, changeFeed, new ExtentReferences(this, changeFeed::retainValue));
        this.versions = new VersionOperations(this, entries);
        this.entryOperations = new EntryOperations(this, entries);
        this.trees = new TreeOperations(this, entries, versions);
        this.treeMove = new TreeMove(this, entries);
        this.compose = new ComposeOperation(this, entries);
        this.pins = new PinOperations(this, entries, versions);
        this.restore = new RestoreOperation(this, entries, pins);
        this.largeRestore = new LargeRestore(this, restore, pins);
        this.clones = new CloneOperations(this, entries, pins);
        this.transactions = new TransactOperations(this, entries);
        this.tree = new FileTree(this, entries);
        this.links = new HardLinks(this, entries);
        this.treeBuild = new TreeBuild(this, entries);
        this.locks = new RangeLocks(this);
        this.exclusions = new Exclusions(this);
        this.dormant = new DormantSessions(this);
        this.rangeWrites = new RangeWrites(this, entries);
        this.mounts = new MountOperations(this, entries, trees, rangeWrites);
    }

    /** Returns the position after this log entry, without its hash. */
    @Override
    public Versions.Position position() {
        return new Versions.Position(term, index, timeMs, leaseMs, 0, indexOffset);
    }

    /** @param ordinal of the command in the log entry */
    void beginCommand(int ordinal) {
        version = Versions.of(index + indexOffset, ordinal);
        deferredTimeMs = 0;
        mountedKeys.clear();
    }

    /** Makes the versions of all log entries greater than one of another group, from the present command on. */
    @Override
    public void continueAfter(long otherVersion) {
        indexOffset = Math.max(indexOffset, Versions.indexOf(otherVersion) + 1);
        beginCommand((int) (version % Versions.MAX_BATCH));
    }

    /** @throws Refusal if the command cannot be carried out; it has then changed nothing */
    Result.Builder apply(Command command) {
        hidden = command.getHidden();
        keepsOriginals = Originals.areKept(command, format);
        CommandValidator.check(command);
        if (format() >= StoreFormat.CLUSTER_KEYS) {
            CommandValidator.checkKeyName(command);
        }
        largeRestore.checkAllowed(command);
        dormant.beginCommand();
        long changesBefore = transaction.changes();
        exclusions.check(command);
        VolumeState named = volumes.byId(command.getVolumeId());
        if (named != null && DefaultEncryption.applies(named, format)) {
            DefaultEncryption.check(named.spec.getName(), command);
        }
        tree.beginCommand(command);
        entries.keptIds().beginCommand(command);
        Result.Builder result = Result.newBuilder();
        switch (command.getOperationCase()) {
            case PUT -> result.setChange(entryOperations.put(volume(command), command.getPut()));
            case APPEND -> result.setChange(entryOperations.append(volume(command), command.getAppend()));
            case DELETE -> result.setChange(entryOperations.delete(volume(command), command.getDelete()));
            case MAKE_DIRECTORY ->
                result.setChange(entryOperations.makeDirectory(volume(command), command.getMakeDirectory()));
            case REMOVE_DIRECTORY ->
                result.setChange(entryOperations.removeDirectory(volume(command), command.getRemoveDirectory()));
            case MOVE_TREE -> result.setTree(treeMove.move(volume(command), command.getMoveTree()));
            case DELETE_TREE -> result.setTree(trees.deleteTree(volume(command), command.getDeleteTree()));
            case RENAME -> result.setTree(trees.rename(volume(command), command.getRename()));
            case COPY -> result.setTree(trees.copy(volume(command), command.getCopy()));
            case COPY_AS_OF -> result.setTree(trees.copyAsOf(volume(command), command.getCopyAsOf()));
            case RESTORE_STATE -> result.setRestore(restore.restore(volume(command), command.getRestoreState()));
            case START_RESTORE -> {
                result.setVolume(largeRestore.start(volume(command), command.getStartRestore()));
                dormant.forfeitNoted();
            }
            case CONTINUE_RESTORE ->
                result.setVolume(largeRestore.step(undeleted(command), command.getContinueRestore()));
            case COMPOSE -> result.setChange(compose.compose(volume(command), command.getCompose()));
            case SET_ATTRIBUTES ->
                result.setChange(versions.setAttributes(volume(command), command.getSetAttributes()));
            case SET_LOCK -> result.setChange(versions.setLock(volume(command), command.getSetLock()));
            case DELETE_VERSION -> result.setChange(versions.delete(volume(command), command.getDeleteVersion()));
            case SET_VERSIONING -> {
                VolumeState volume = volume(command);
                volume.directories.setVersioning(this, volume, command.getSetVersioning());
                result.setDone(Done.getDefaultInstance());
            }
            case JOIN_EXTENTS -> {
                entryOperations.joinExtents(volume(command), command.getJoinExtents());
                result.setDone(Done.getDefaultInstance());
            }
            case CLAIM_CHUNKS ->
                result.setChunks(entries.references().chunks().claim(volume(command), command.getClaimChunks()));
            case CREATE_VOLUME -> {
                checkOpen();
                StoredRedundancy.checkTakesVolumes(transaction);
                result.setVolume(
                        createVolume(command.getCreateVolume().getSpec(), null).toProto());
            }
            case UPDATE_VOLUME -> {
                result.setVolume(VolumeManagement.update(this, undeleted(command), command.getUpdateVolume()));
                dormant.forfeitNoted();
            }
            case DELETE_VOLUME ->
                result.setVolume(VolumeManagement.delete(
                        this, entries.references().borrowed(), pins, undeleted(command), command.getDeleteVolume()));
            case START_CLONE -> result.setVolume(clones.start(volume(command), command.getStartClone()));
            case CONTINUE_CLONE -> result.setVolume(clones.copyNext(undeleted(command), command.getContinueClone()));
            case CREATE_PIN -> result.setPin(pins.create(volume(command), command.getCreatePin()));
            case RENEW_PIN -> result.setPin(pins.renew(volume(command), command.getRenewPin()));
            case RELEASE_PIN -> result.setPin(pins.releaseForClient(volume(command), command.getReleasePin()));
            case SET_REPLICATION ->
                result.setVolume(ReplicationOperations.set(
                        this, pins, volume(command), command.getSetReplication().getState()));
            case SWEEP_HISTORY -> result.setSweep(pins.sweep(command.getSweepHistory()));
            case TRANSACT -> result.setTransact(transactions.transact(volume(command), command.getTransact()));
            case GRANT_LEASE -> result.setLease(leases.grant(this, volume(command), command.getGrantLease()));
            case KEEP_LEASE_ALIVE ->
                result.setLease(leases.keepAlive(this, volume(command), command.getKeepLeaseAlive()));
            case REVOKE_LEASE ->
                result.setLease(leases.revoke(this, entries, volume(command), command.getRevokeLease()));
            case EXPIRE_LEASES -> result.setSweep(leases.expire(this, entries, command.getExpireLeases()));
            case BARRIER -> {
                hasNewPeakTime |= GroupTime.correct(this, historyWindow, command.getBarrier(), this::setTimeMs);
                result.setDone(Done.getDefaultInstance());
            }
            case VERIFY_STATE -> result.setDone(Done.getDefaultInstance());
            case SUCCEED_GROUP -> {
                byte[] group = command.getSucceedGroup().getGroupId().toByteArray();
                transaction.put(Family.META, Keys.predecessor(group), new byte[0]);
                result.setDone(Done.getDefaultInstance());
            }
            case HOLD_EXTENTS -> {
                heldExtents.hold(command.getHoldExtents());
                result.setDone(Done.getDefaultInstance());
            }
            case RELEASE_EXTENTS -> {
                heldExtents.release(command.getReleaseExtents());
                result.setDone(Done.getDefaultInstance());
            }
            case NOTE_READS -> {
                ReadTimes.note(this, volume(command), command.getNoteReads());
                result.setDone(Done.getDefaultInstance());
            }
            case CONFIRM_RELEASES -> {
                ExtentOutbox.confirm(this, command.getConfirmReleases());
                result.setDone(Done.getDefaultInstance());
            }
            case MOVE_EXTENTS -> {
                entries.references().move(volumes.requireAny(command.getVolumeId()), command.getMoveExtents());
                result.setDone(Done.getDefaultInstance());
            }
            case EMIGRATE -> {
                emigration.apply(command.getVolumeId(), command.getEmigrate());
                result.setDone(Done.getDefaultInstance());
            }
            case IMPORT_RECORDS -> {
                VolumeImport.apply(this, command.getImportRecords());
                result.setDone(Done.getDefaultInstance());
            }
            case SET_CLOSED -> {
                setClosed(command.getSetClosed().getClosed());
                result.setDone(Done.getDefaultInstance());
            }
            case SET_REDUNDANCY -> {
                StoredRedundancy.set(this, command.getSetRedundancy());
                hasNewRedundancy = true;
                result.setDone(Done.getDefaultInstance());
            }
            case RAISE_FORMAT -> {
                raiseFormat(command.getRaiseFormat().getFormat());
                result.setDone(Done.getDefaultInstance());
            }
            case MOUNT -> result.setMount(mounts.apply(volume(command), command.getMount()));
            case BUILD_TREE -> result.setVolume(treeBuild.step(undeleted(command), command.getBuildTree()));
            case COMPACT_FILE -> {
                rangeWrites.compact(volume(command), command.getCompactFile());
                result.setDone(Done.getDefaultInstance());
            }
            case OPERATION_NOT_SET -> throw new AssertionError("the validator refuses it");
        }
        tree.settle();
        links.settle();
        if (transaction.changes() != changesBefore) {
            dormant.forfeitNoted();
        }
        return result;
    }

    /** Returns the time that files get from the present command. An exclusive mount has shown its own times already. */
    @Override
    public long fileTimeMs() {
        return deferredTimeMs == 0 ? timeMs : deferredTimeMs;
    }

    @Override
    public int format() {
        return format;
    }

    /** @throws GroupStore.IncompatibleFormatException if this build does not support the format; the replica must stop */
    private void raiseFormat(int next) {
        if (next > StoreFormat.NEWEST) {
            throw new GroupStore.IncompatibleFormatException(next);
        }
        if (next > format) {
            if (format < StoreFormat.DATA_GROUPS) {

                volumes.all().forEach(VolumeState::assignOwnerId);
            }
            if (format < StoreFormat.FORMS) {
                volumes.all().forEach(volume -> volume.applyFormPolicy(FormPolicy.getDefaultInstance(), next));
            }
            format = next;
            volumes.all().forEach(historyWindow::applySpec);
            volumes.all().forEach(treeBuild::applySpec);
            transaction.put(Family.META, Keys.FORMAT, GroupStore.formatRecord(next));
        }
    }

    private void setClosed(boolean closed) {
        if (!closed) {
            transaction.delete(Family.META, Keys.CLOSED);
        } else if (volumes.all().iterator().hasNext()) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_NOT_EMPTY,
                    "the group has volumes; it can be closed when they have been deleted");
        } else {
            transaction.put(Family.META, Keys.CLOSED, new byte[0]);
        }
    }

    /** @throws Refusal UNAVAILABLE if the group takes nothing new */
    @Override
    public void checkOpen() {
        if (transaction.get(Family.META, Keys.CLOSED) != null) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_UNAVAILABLE, "the group is being removed; use another one of the cluster");
        }
    }

    /**
     * Checks that extents which no entry refers to yet cannot have been freed.
     *
     * @param openedAtMs when they were written
     * @throws Refusal UPLOAD_EXPIRED
     */
    @Override
    public void checkUploadAge(long openedAtMs) {
        long age = timeMs - openedAtMs;
        if (age > StoreLimits.MAX_UPLOAD_TIME.toMillis()) {
            throw Refusal.because(
                    RefusalReason.REFUSAL_REASON_UPLOAD_TOO_OLD, age / 60_000, StoreLimits.MAX_UPLOAD_TIME.toMinutes());
        }
    }

    /** @throws Refusal INVALID_ARGUMENT or COMPACTED, unless a version is before the present command and its state is retained */
    @Override
    public void requireEarlierState(VolumeState volume, long earlier) {
        if (earlier <= 0 || earlier >= version) {
            throw Refusal.invalid("version " + earlier + " is not an earlier state of volume '" + volume.spec.getName()
                    + "'; use the version of a snapshot");
        }
        volume.retained(leaseMs).require(earlier);
    }

    private VolumeState volume(Command command) {
        VolumeState volume = volumes.require(command.getVolumeId());
        ReplicationOperations.checkFence(this, volume, command);
        entries.keptIds().check(volume);
        return volume;
    }

    private VolumeState undeleted(Command command) {
        return volumes.requireUndeleted(command.getVolumeId());
    }

    /** Returns the version of the state that clients see now. */
    @Override
    public long presentState(VolumeState volume) {
        return volume.isHalfRestored() ? volume.restore.getFormerVersion() : version;
    }

    @Override
    public KeyValueReader reader(long volume) {
        return reader(volumes.byId(volume), Long.MAX_VALUE);
    }

    /** Like {@link #reader(long)}, for walks before the first change. Its cursors refuse to occupy the apply thread for long. */
    @Override
    public KeyValueReader boundedReader(VolumeState volume) {
        return reader(volume, EntryOverlay.MAX_SKIPPED_KEYS);
    }

    private KeyValueReader reader(VolumeState volume, long maxSkippedKeys) {
        if (volume.isUsableClone) {
            return EntryOverlay.ofClone(transaction, volume.id, volume.cloning, maxSkippedKeys);
        }
        return volume.isHalfRestored()
                ? EntryOverlay.ofRestore(transaction, volume.id, volume.restore, maxSkippedKeys)
                : transaction;
    }

    @Override
    public Entry currentEntry(long volume, byte[] key) {
        byte[] value = reader(volume).get(Family.HEAD, Keys.entry(volume, key));
        return value == null ? null : EntryRecords.parse(value);
    }

    /** Returns an entry of a volume without {@link ExtentPages}. */
    @Override
    public Entry flat(long volume, Entry entry) {
        return ExtentPages.flat(reader(volume), volume, entry);
    }

    /** Starts the next entry of a key. @param old the current entry, or null */
    @Override
    public Entry.Builder newEntry(EntryKind kind, Entry old, long size, String contentType) {
        return Entry.newBuilder()
                .setKind(kind)
                .setVersion(version)
                .setSize(size)
                .setCreatedAtMs(old == null ? timeMs : old.getCreatedAtMs())
                .setModifiedAtMs(timeMs)
                .setContentType(contentType);
    }

    @Override
    public void setTimeMs(long timeMs) {
        this.timeMs = timeMs;
    }

    @Override
    public void setLeaseMs(long leaseMs) {
        this.leaseMs = leaseMs;
    }

    @Override
    public void setDeferredTimeMs(long timeMs) {
        deferredTimeMs = timeMs;
    }

    @Override
    public VolumeState createVolume(VolumeSpec spec, CloneProgress cloning) {
        return VolumeManagement.create(this, spec, cloning);
    }

    @Override
    public boolean sweepTombstones(int limit) {
        return new Tombstones(this, entries.references(), limit).sweep();
    }

    @Override
    public Transaction transaction() {
        return transaction;
    }

    @Override
    public Volumes volumes() {
        return volumes;
    }

    @Override
    public Leases leases() {
        return leases;
    }

    @Override
    public Sessions sessions() {
        return sessions;
    }

    @Override
    public long timeMs() {
        return timeMs;
    }

    @Override
    public long leaseMs() {
        return leaseMs;
    }

    @Override
    public List<ExtentRef> referenced() {
        return referenced;
    }

    @Override
    public List<ExtentRef> released() {
        return released;
    }

    @Override
    public List<ExtentCopy> copies() {
        return copies;
    }

    @Override
    public List<Long> droppedVolumes() {
        return droppedVolumes;
    }

    @Override
    public Set<Long> changedVolumes() {
        return changedVolumes;
    }

    @Override
    public Set<FileTree.NameChange> changedNames() {
        return changedNames;
    }

    @Override
    public long version() {
        return version;
    }

    @Override
    public boolean hidden() {
        return hidden;
    }

    @Override
    public boolean keepsOriginals() {
        return keepsOriginals;
    }

    @Override
    public long deferredTimeMs() {
        return deferredTimeMs;
    }

    @Override
    public List<String> mountedKeys() {
        return mountedKeys;
    }

    boolean hasNewRedundancy() {
        return hasNewRedundancy;
    }

    boolean hasNewPeakTime() {
        return hasNewPeakTime;
    }

    @Override
    public ChangeFeedWriter changeFeed() {
        return changeFeed;
    }

    @Override
    public ExtentPages pages() {
        return pages;
    }

    @Override
    public ExtentOutbox outbox() {
        return outbox;
    }

    @Override
    public HistoryWindow historyWindow() {
        return historyWindow;
    }

    @Override
    public CloneOperations clones() {
        return clones;
    }

    @Override
    public Emigration emigration() {
        return emigration;
    }

    @Override
    public FileTree tree() {
        return tree;
    }

    @Override
    public HardLinks links() {
        return links;
    }

    @Override
    public TreeBuild treeBuild() {
        return treeBuild;
    }

    @Override
    public RangeLocks locks() {
        return locks;
    }

    @Override
    public Exclusions exclusions() {
        return exclusions;
    }

    @Override
    public DormantSessions dormant() {
        return dormant;
    }
}
