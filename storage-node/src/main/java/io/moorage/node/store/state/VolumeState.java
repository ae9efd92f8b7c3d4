package io.moorage.node.store.state;

import com.dynatrace.hash4j.hashing.Hashing;
import com.google.protobuf.ByteString;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.ChangeFeed;
import io.moorage.protocol.v1.CloneProgress;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ExtentPlacement;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.HistoryHorizon;
import io.moorage.protocol.v1.LoanTotal;
import io.moorage.protocol.v1.Migration;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.RefusalReason;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.RestoreProgress;
import io.moorage.protocol.v1.RetentionMode;
import io.moorage.protocol.v1.Tombstone;
import io.moorage.protocol.v1.TreeState;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import io.moorage.protocol.v1.VolumeUsage;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.function.Predicate;

/** A volume in memory: its spec, counters and pins. Used by the apply thread only. */
public final class VolumeState {
    public final long id;
    public final long createdAtMs;
    public VolumeSpec spec;
    /** Version of the last change of the spec. */
    public long version;

    /** Current entries that are not hidden. */
    public long entries;

    public long hiddenEntries;
    /** Sizes of all current entries, hidden ones included. */
    public long logicalBytes;
    /** Bytes of all referenced extents, each counted once. */
    public long storedBytes;
    /** Referenced extents in extent files. */
    public long extents;
    /** Counts the changes of the form policy that concern existing extents; 0 until a policy takes effect. */
    public int formRevision;

    /** Extents in extent files that were written for another {@link #formRevision}. */
    public long outdatedExtents;

    /** Inline extents with two or more references. */
    public long sharedInline;

    /** Records that only pins and the history window need. */
    public long historyEntries;

    public long noncurrentVersions;
    public long noncurrentBytes;

    /** The latest end of any COMPLIANCE retention ever set in this volume: nobody can shorten it or delete its version. */
    public long complianceUntilMs;

    /** The greatest number that was ever kept as the id of a version. */
    public long greatestKeptId;
    /** Versions under legal hold. */
    public long legalHolds;

    /** Names the volume in data groups. */
    public long ownerId;

    /** Extents that this volume stores for others. */
    public long lentExtents;
    /** Extents that others store for this volume. */
    public long borrowedExtents;

    /** The oldest state of the {@link HistoryWindow}; null if the volume has none. */
    public HistoryHorizon horizon;

    /** Null unless the volume is an unfinished clone, see {@code CloneOperations}. */
    public CloneProgress cloning;
    /** Whether an unfinished clone serves reads and writes, as those do that began in store format 8 or later. */
    public boolean isUsableClone;
    /** The running or last {@code LargeRestore}; the default instance if there is none. */
    public RestoreProgress restore;

    /** Null unless the volume was deleted, see {@code Tombstones}. */
    public Tombstone tombstone;

    /** Null unless the volume is being copied to another group, see {@code Emigration}. */
    public Migration migration;

    /** Null unless the volume is mountable, see {@code FileTree}. */
    public TreeState.Builder tree;

    /** How often the volume has changed its home group. */
    public final int migrations;

    /** {@link #borrowedExtents} by lender. Empty if the volume began to borrow before store format 6. */
    public final Map<Long, LoanTotal> loans = new TreeMap<>();

    /** Has revision 0 if the volume was never replicated. */
    public ReplicationState replication;

    public final Placements placements = new Placements();
    public final DirectoryVersioning directories = new DirectoryVersioning();
    public final Feed feed;
    public final Map<String, Pin> pins = new TreeMap<>();

    /** Whether the volume's record must be written with the present log entry. */
    public boolean dirty;

    public VolumeState(Volume volume) {
        id = volume.getId();
        createdAtMs = volume.getCreatedAtMs();
        spec = volume.getSpec();
        version = volume.getVersion();
        VolumeUsage usage = volume.getUsage();
        entries = usage.getEntries();
        hiddenEntries = usage.getHiddenEntries();
        logicalBytes = usage.getLogicalBytes();
        storedBytes = usage.getStoredBytes();
        extents = usage.getExtents();
        formRevision = volume.getFormRevision();
        outdatedExtents = volume.getOutdatedExtents();
        sharedInline = volume.getSharedInline();
        historyEntries = usage.getHistoryEntries();
        noncurrentVersions = usage.getKeptVersions();
        noncurrentBytes = usage.getKeptBytes();
        complianceUntilMs = volume.getComplianceUntilMs();
        greatestKeptId = volume.getGreatestKeptId();
        legalHolds = volume.getLegalHolds();
        horizon = volume.hasHistoryHorizon() ? volume.getHistoryHorizon() : null;
        replication = volume.getReplication();
        ownerId = volume.getOwnerId();
        lentExtents = volume.getLentExtents();
        borrowedExtents = volume.getBorrowedExtents();
        isUsableClone = volume.hasCopying();
        cloning = isUsableClone ? volume.getCopying() : volume.hasCloning() ? volume.getCloning() : null;
        restore = volume.getRestore();
        tombstone = volume.hasTombstone() ? volume.getTombstone() : null;
        migration = volume.hasMigration() ? volume.getMigration() : null;
        migrations = volume.getMigrations();
        tree = volume.hasTree() ? volume.getTree().toBuilder() : null;
        volume.getLoansList().forEach(loan -> loans.put(loan.getLenderId(), loan));
        volume.getPlacementsList()
                .forEach(each -> placements.add(each.getGroupId(), each.getExtents(), each.getStoredBytes()));
        feed = new Feed(volume.getFeed());
    }

    public Volume toProto() {
        Invariant.check(
                entries >= 0 && logicalBytes >= 0 && storedBytes >= 0 && extents >= 0 && historyEntries >= 0,
                "volume %s: a usage counter is negative: %d entries, %d logical, %d stored, %d extents, %d history",
                spec.getName(),
                entries,
                logicalBytes,
                storedBytes,
                extents,
                historyEntries);
        Invariant.check(
                hiddenEntries >= 0
                        && noncurrentVersions >= 0
                        && noncurrentBytes >= 0
                        && legalHolds >= 0
                        && sharedInline >= 0,
                "volume %s: a usage counter is negative: %d hidden, %d noncurrent versions of %d bytes, %d legal holds, %d shared",
                spec.getName(),
                hiddenEntries,
                noncurrentVersions,
                noncurrentBytes,
                legalHolds,
                sharedInline);
        Volume.Builder volume = Volume.newBuilder();
        if (horizon != null) {
            volume.setHistoryHorizon(horizon);
        }
        if (isUsableClone) {
            volume.setCopying(cloning);
        } else if (cloning != null) {
            volume.setCloning(cloning);
        }
        if (restore.getId() != 0) {
            volume.setRestore(restore);
        }
        if (tombstone != null) {
            volume.setTombstone(tombstone);
        }
        if (migration != null) {
            volume.setMigration(migration);
        }
        if (tree != null) {
            volume.setTree(tree);
        }
        if (replication.getRevision() != 0) {
            volume.setReplication(replication);
        }
        return volume.setId(id)
                .setSpec(spec)
                .setCreatedAtMs(createdAtMs)
                .setVersion(version)
                .setUsage(VolumeUsage.newBuilder()
                        .setEntries(entries)
                        .setLogicalBytes(logicalBytes)
                        .setStoredBytes(storedBytes)
                        .setExtents(extents)
                        .setHistoryEntries(historyEntries)
                        .setHiddenEntries(hiddenEntries)
                        .setKeptVersions(noncurrentVersions)
                        .setKeptBytes(noncurrentBytes))
                .setComplianceUntilMs(complianceUntilMs)
                .setGreatestKeptId(greatestKeptId)
                .setLegalHolds(legalHolds)
                .setSharedInline(sharedInline)
                .setFormRevision(formRevision)
                .setOutdatedExtents(outdatedExtents)
                .setOwnerId(ownerId)
                .setMigrations(migrations)
                .setLentExtents(lentExtents)
                .setBorrowedExtents(borrowedExtents)
                .addAllLoans(loans.values())
                .addAllPlacements(placements.toProto())
                .setFeed(feed.toProto())
                .build();
    }

    /**
     * Draws the id that names the volume in data groups: a hash, so that all replicas draw the same. The highest bit tells it from
     * ids of volumes; the lowest one is clear, so that there is an id after it.
     */
    public void assignOwnerId() {
        long hash = Hashing.xxh3_64()
                .hashStream()
                .putString(spec.getName())
                .putLong(id)
                .putLong(createdAtMs)
                .getAsLong();
        ownerId = (hash | Long.MIN_VALUE) & ~1;
        dirty = true;
    }

    /**
     * Draws the id of a lease of keys, from 2^52 to below 2^53. Versions recur in a store that was wiped or set back, and in other groups.
     * With a version as its id, a former holder would renew and revoke the lease of a stranger.
     */
    public long newLeaseId(CommandContext context, LongPredicate isTaken) {
        if (context.format() < StoreFormat.UNIQUE_LEASES) {
            return context.version();
        }
        long drawn = ownerId;
        do {
            long hash = Hashing.xxh3_64()
                    .hashStream()
                    .putLong(drawn)
                    .putLong(context.version())
                    .putLong(context.timeMs())
                    .getAsLong();
            drawn = (hash >>> 12) | (1L << 52);
        } while (isTaken.test(drawn));
        return drawn;
    }

    /** Marks all extents as outdated if the spec asks for another form than before. @param format of the store */
    public void applyFormPolicy(FormPolicy before, int format) {
        FormPolicy now = spec.getForm();
        boolean concernsExtents = now.getCodecValue() != before.getCodecValue()
                || now.getLevel() != before.getLevel()
                || now.getKeyGeneration() != before.getKeyGeneration()
                || now.getDeduplicate() && !before.getDeduplicate();
        if (format >= StoreFormat.FORMS && concernsExtents) {
            formRevision++;
            outdatedExtents = extents;
            dirty = true;
        }
    }

    /** Whether this is an unfinished clone that serves no requests, because it began before store format 8. */
    public boolean isUnusableClone() {
        return cloning != null && !isUsableClone;
    }

    public boolean isBeingRestored() {
        return restore.getPhase() == RestoreProgress.Phase.PHASE_CHECKING || isHalfRestored();
    }

    /** Whether the current entries are a mixture of two states, which no client may see. */
    public boolean isHalfRestored() {
        return restore.getPhase() == RestoreProgress.Phase.PHASE_WRITING;
    }

    /** Returns {@link #entries} of the state that clients see. */
    public long entriesForClients() {
        return isHalfRestored() ? restore.getFormerEntries() : entries;
    }

    /** Returns {@link #logicalBytes} of the state that clients see. */
    public long bytesForClients() {
        return isHalfRestored() ? restore.getFormerBytes() : logicalBytes;
    }

    /** Whether {@code TreeBuild} has work, and need not wait for a clone or a restore. */
    public boolean canBuildTree() {
        return tree != null && tree.getBuilding() && cloning == null && !isBeingRestored();
    }

    public boolean isSealed() {
        return migration != null && migration.getSealed();
    }

    public boolean isDeduplicated() {
        return formRevision > 0
                && spec.getForm().getDeduplicate()
                && !spec.getForm().getChunkKey().isEmpty();
    }

    /** Returns the versioning state that applies to a key. @param format of the store */
    public VersioningState versioning(byte[] key, int format) {
        VersioningState ofDirectory = directories.of(key);
        if (ofDirectory != null) {
            return ofDirectory;
        }
        return format < StoreFormat.BUCKET_VOLUMES || Keys.isHidden(key)
                ? VersioningState.VERSIONING_STATE_UNVERSIONED
                : spec.getVersioning();
    }

    /** Whether a pin or the history window needs what a key held from the version {@code since} until {@code replaced}. */
    public boolean isPinned(long since, long replaced, long leaseMs) {
        return retained(leaseMs).includesAny(since, replaced);
    }

    /** Whether a comparison with a retained state needs to know that a key was added at this version. */
    public boolean needsAddition(long added, long leaseMs) {
        return retained(leaseMs).tracksAdditionsOfAny(0, added);
    }

    public RetainedStates retained(long leaseMs) {
        return new RetainedStates(pins.values(), horizon, leaseMs);
    }

    /** Whether a reader may be reading a version that existed from {@code written} until it was deleted permanently. */
    public boolean isRead(long written, long deleted, long leaseMs) {
        return hasPin(
                pin -> pin.getKind() == PinKind.PIN_KIND_READER
                        && written <= pin.getVersion()
                        && pin.getVersion() < deleted,
                leaseMs);
    }

    /** Whether there is a pin that is not merely a reader's. */
    public boolean hasSnapshots(long leaseMs) {
        return hasPin(
                pin -> pin.getKind() == PinKind.PIN_KIND_SNAPSHOT || pin.getKind() == PinKind.PIN_KIND_BACKUP, leaseMs);
    }

    /** Whether an unfinished clone still reads the entries of this volume. */
    public boolean isBeingCloned() {
        return pins.values().stream().anyMatch(pin -> pin.getKind() == PinKind.PIN_KIND_CLONE);
    }

    private boolean hasPin(Predicate<Pin> condition, long leaseMs) {
        return pins.values().stream().anyMatch(pin -> isLive(pin, leaseMs) && condition.test(pin));
    }

    /** Whether a pin has not expired. It stays in the volume until a sweep removes it. */
    public static boolean isLive(Pin pin, long leaseMs) {
        return pin.getExpiresAtMs() == 0 || pin.getExpiresAtMs() > leaseMs;
    }

    /** Counts the lock of a version that is stored. */
    public void addLock(ObjectLock lock) {
        if (lock.getMode() == RetentionMode.RETENTION_MODE_COMPLIANCE && lock.getRetainUntilMs() > complianceUntilMs) {
            complianceUntilMs = lock.getRetainUntilMs();
            dirty = true;
        }
        if (lock.getLegalHold()) {
            legalHolds++;
            dirty = true;
        }
    }

    /** Notes the id of a version that the volume gets. The caller marks the volume as dirty. */
    public void addId(Entry entry) {
        greatestKeptId = Math.max(greatestKeptId, VersionIds.position(entry.getVersionId()));
    }

    /** Uncounts the lock of a version that gets another one. */
    public void removeLock(ObjectLock lock) {
        if (lock.getLegalHold()) {
            legalHolds--;
            dirty = true;
        }
    }

    /**
     * Checks the quota. Changes that do not grow the volume are allowed even if it is over its quota.
     *
     * @throws Refusal QUOTA_EXCEEDED
     */
    public void checkQuota(long moreEntries, long moreBytes) {
        long held = logicalBytes + noncurrentBytes;
        if (moreBytes > 0 && spec.getQuotaBytes() > 0 && held + moreBytes > spec.getQuotaBytes()) {
            throw Refusal.because(
                    RefusalReason.REFUSAL_REASON_BYTE_QUOTA, spec.getName(), held, spec.getQuotaBytes(), moreBytes);
        }
        if (moreEntries > 0 && spec.getQuotaEntries() > 0 && entries + moreEntries > spec.getQuotaEntries()) {
            throw Refusal.because(
                    RefusalReason.REFUSAL_REASON_FILE_QUOTA, spec.getName(), entries, spec.getQuotaEntries());
        }
    }

    /** How much each data group stores of the volume. */
    public static final class Placements {
        private final Map<ByteString, ExtentPlacement> byGroup =
                new TreeMap<>(ByteString.unsignedLexicographicalComparator());

        public void add(ByteString group, long extents, long bytes) {
            ExtentPlacement before = byGroup.getOrDefault(group, ExtentPlacement.getDefaultInstance());
            ExtentPlacement after = ExtentPlacement.newBuilder()
                    .setGroupId(group)
                    .setExtents(before.getExtents() + extents)
                    .setStoredBytes(before.getStoredBytes() + bytes)
                    .build();
            Invariant.check(
                    after.getExtents() >= 0 && after.getStoredBytes() >= 0,
                    "a volume has %d extents with %d bytes in a data group",
                    after.getExtents(),
                    after.getStoredBytes());
            if (after.getExtents() == 0) {
                byGroup.remove(group);
            } else {
                byGroup.put(group, after);
            }
        }

        public Set<ByteString> groups() {
            return byGroup.keySet();
        }

        public Collection<ExtentPlacement> toProto() {
            return byGroup.values();
        }
    }

    /** What the volume's record says of its feed. */
    public static final class Feed {
        public long horizon;
        public long valueHorizon;
        /** Number of changes kept. */
        public long count;
        /** Bytes of released values that only the feed keeps. */
        public long heldBytes;

        Feed(ChangeFeed feed) {
            horizon = feed.getHorizon();
            valueHorizon = feed.getValueHorizon();
            count = feed.getCount();
            heldBytes = feed.getHeldBytes();
        }

        ChangeFeed toProto() {
            Invariant.check(
                    count >= 0 && heldBytes >= 0, "a change feed has %d changes and %d bytes", count, heldBytes);
            return ChangeFeed.newBuilder()
                    .setHorizon(horizon)
                    .setValueHorizon(valueHorizon)
                    .setCount(count)
                    .setHeldBytes(heldBytes)
                    .build();
        }
    }
}
