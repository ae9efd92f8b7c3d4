package io.moorage.node.store.entries;

import io.moorage.node.kv.Family;
import io.moorage.node.store.entries.ChangeFeedWriter.Cause;
import io.moorage.node.store.extents.ExtentReferences;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.HistoryRecord;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.versions.NoncurrentVersions;
import io.moorage.node.store.versions.ObjectLocks;
import io.moorage.node.store.versions.VersionRecords;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.VersioningState;

/**
 * Replaces and deletes the current entry of a key. Every change of an entry goes through here, which keeps all that depends on it
 * in step: the default retention, counters of the volume, references to extents, leases, the change feed, and up to two copies of the old entry.
 *
 * <ul>
 *   <li>While a pin (a snapshot or a reader) or the history window protects the old entry, a {@link HistoryRecord} keeps it.
 *   <li>If the volume has versioning, it becomes one of the {@link NoncurrentVersions}.
 * </ul>
 *
 * <p>Each copy has references of its own to the extents, so that one can be deleted without the other. Without either, the
 * extents are released at once.
 *
 * <p>Callers check {@link #checkReplaceable} and the quota before their first change.
 */
public final class CurrentEntries {
    private final EntryContext context;
    private final ExtentReferences references;
    private final ChangeFeedWriter changeFeed;
    private final NoncurrentVersions noncurrent;
    private final KeptIds keptIds;

    public CurrentEntries(EntryContext context, ChangeFeedWriter changeFeed, ExtentReferences references) {
        this.context = context;
        this.references = references;
        this.changeFeed = changeFeed;
        this.noncurrent = new NoncurrentVersions(context);
        this.keptIds = new KeptIds(context, noncurrent);
    }

    public ExtentReferences references() {
        return references;
    }

    /** Adds a reference to each extent of an entry that is made from the one under a key. */
    public void shareExtents(VolumeState volume, byte[] original, Entry entry) {
        context.clones().take(volume, original);
        references.addAll(volume, entry);
    }

    public KeptIds keptIds() {
        return keptIds;
    }

    public NoncurrentVersions noncurrent() {
        return noncurrent;
    }

    /**
     * Checks that replacing or deleting the current entry of a key permanently removes no locked version.
     *
     * @param old the current entry, or null
     * @throws io.moorage.node.store.command.Refusal LOCKED
     */
    public void checkReplaceable(VolumeState volume, byte[] key, String name, Entry old) {
        VersioningState state = keptIds.versioning(volume, key);
        if (old != null && old.hasLock() && !VersionRecords.keeps(state, old)) {
            ObjectLocks.checkRemovable(name, old, context.timeMs(), false);
        }
        if (state == VersioningState.VERSIONING_STATE_SUSPENDED) {
            Entry nullVersion = noncurrent.nullVersion(volume, key);
            if (nullVersion != null) {
                ObjectLocks.checkRemovable(name, nullVersion, context.timeMs(), false);
            }
        }
    }

    /**
     * Returns by how many bytes the volume grows if an entry of this size replaces the current one; negative if it shrinks.
     *
     * @param old the current entry, or null
     */
    public long growth(VolumeState volume, byte[] key, Entry old, long size) {
        VersioningState state = keptIds.versioning(volume, key);
        long freed = old == null || VersionRecords.keeps(state, old) ? 0 : old.getSize();
        if (state == VersioningState.VERSIONING_STATE_SUSPENDED) {
            Entry nullVersion = noncurrent.nullVersion(volume, key);
            freed += nullVersion == null ? 0 : nullVersion.getSize();
        }
        return size - freed;
    }

    /** @throws io.moorage.node.store.command.Refusal QUOTA_EXCEEDED if an entry of this size does not fit into the volume */
    public void checkQuota(VolumeState volume, byte[] key, Entry old, long size) {
        EntryQuota quota = entryQuota(volume);
        quota.write(key, old).check();
        if (old == null) {
            quota.checkUpload(key, size);
        }
        volume.checkQuota(old == null && !Keys.isHidden(key) ? 1 : 0, growth(volume, key, old, size));
    }

    public EntryQuota entryQuota(VolumeState volume) {
        return new EntryQuota(context, noncurrent, keptIds, volume);
    }

    /**
     * Replaces, creates or deletes the current entry of a key.
     *
     * @param old the current entry, or null
     * @param now the next one, which takes over references that the caller has added; null deletes
     * @return the entry as it was stored; after a deletion the delete marker that it left, or null
     */
    public Entry replace(VolumeState volume, byte[] key, Entry old, Entry now, Cause cause) {
        return replace(volume, key, old, now, cause, false);
    }

    /**
     * Like {@link #replace}, but the caller keeps the references of the old entry, to pass them on or release them. So a change of a long
     * file counts only the extents that differ.
     */
    public Entry replaceKeepingReferences(VolumeState volume, byte[] key, Entry old, Entry now, Cause cause) {
        return replace(volume, key, old, now, cause, true);
    }

    private Entry replace(VolumeState volume, byte[] key, Entry old, Entry now, Cause cause, boolean keepsReferences) {
        if (now == null && context.tree().defersRemoval(volume, key, old, cause)) {
            return null;
        }
        if (old == null
                && now != null
                && now.getKind() == EntryKind.ENTRY_KIND_FILE
                && keptIds.noncurrentSinceMs(volume, key) > 0) {
            return storeNoncurrent(volume, key, now);
        }
        Entry next = now == null ? null : context.tree().adopt(volume, key, old, now, cause);
        Entry stored = store(volume, key, old, next, keepsReferences);
        boolean marker = now == null && stored != null;
        publish(volume, key, old, now == null ? null : stored, marker ? cause.withDeleteMarker(stored) : cause);
        return stored;
    }

    /** Stores a restored version that no reader of its key may get, although it is the newest until the restore writes the next one. */
    private Entry storeNoncurrent(VolumeState volume, byte[] key, Entry entry) {
        context.clones().take(volume, key);
        VersioningState state = keptIds.versioning(volume, key);
        dropNullVersion(volume, key, state);
        long replacedAtMs = keptIds.noncurrentSinceMs(volume, key);
        Entry stored = VersionRecords.asNoncurrent(
                identify(volume, key, context.pages().fold(volume, entry)), replacedAtMs);
        noncurrent.add(volume, key, stored);
        volume.addLock(stored.getLock());
        return stored;
    }

    /** Makes way for a new null version. */
    private void dropNullVersion(VolumeState volume, byte[] key, VersioningState state) {
        Entry nullVersion =
                state == VersioningState.VERSIONING_STATE_SUSPENDED ? noncurrent.nullVersion(volume, key) : null;
        if (nullVersion != null) {
            removeNoncurrent(volume, key, nullVersion);
        }
    }

    private Entry store(VolumeState volume, byte[] key, Entry old, Entry now, boolean keepsReferences) {
        context.clones().take(volume, key);
        VersioningState state = keptIds.versioning(volume, key);
        if (old != null) {
            retire(volume, key, old, VersionRecords.keeps(state, old), keepsReferences);
        }
        dropNullVersion(volume, key, state);
        boolean enabled = state == VersioningState.VERSIONING_STATE_ENABLED;
        if (now != null) {
            Entry folded = context.pages()
                    .fold(volume, enabled && !context.keepsOriginals() ? withDefaultRetention(volume, now) : now);
            Entry stored = identify(volume, key, VersionRecords.asCurrent(folded, enabled));
            put(volume, key, stored);
            volume.addLock(stored.getLock());
            return stored;
        }
        if (old != null) {
            context.transaction().delete(Family.HEAD, Keys.entry(volume.id, key));
        }
        if (state == VersioningState.VERSIONING_STATE_UNVERSIONED) {
            return null;
        }
        Entry marker = identify(
                volume, key, keptIds.withOriginalTimes(volume, key, VersionRecords.deleteMarker(context, enabled)));
        noncurrent.add(volume, key, marker);
        return marker;
    }

    /** Gives the new version of a key its id, by the rules of {@link KeptIds}. All other versions are noncurrent by now. */
    private Entry identify(VolumeState volume, byte[] key, Entry entry) {
        String id = keptIds.of(volume, key);
        if (id.isEmpty()) {
            return VersionRecords.isNull(entry)
                    ? entry
                    : VersionRecords.withId(entry, keptIds.unusedId(volume, key, entry.getVersion()));
        }
        keptIds.forget();
        Entry former = keptIds.displaced(volume, key, id);
        if (former != null && keptIds.supersedes(entry, former)) {
            volume.removeLock(former.getLock());
            removeNoncurrent(volume, key, former);
        } else if (former != null) {
            noncurrent.remove(volume, key, former);
            noncurrent.add(
                    volume,
                    key,
                    VersionRecords.withId(former, keptIds.suffixedId(volume, key, former.getVersion(), id)));
        }
        return VersionRecords.withId(entry, id);
    }

    private Entry withDefaultRetention(VolumeState volume, Entry entry) {
        return ObjectLocks.orDefault(entry, ObjectLocks.defaultLock(volume.spec, context));
    }

    /** Changes attributes or the lock of the current entry, which keeps its version. Snapshots keep showing the old ones. */
    public Entry amend(VolumeState volume, byte[] key, Entry old, Entry amended) {
        Entry stored = rewrite(volume, key, old, amended);
        publish(volume, key, old, stored, Cause.AMENDED);
        return stored;
    }

    /**
     * Replaces the record of the current entry, which keeps its version. Snapshots and readers keep the old record, with references of
     * its own. Writes no change record.
     */
    public Entry rewrite(VolumeState volume, byte[] key, Entry old, Entry now) {
        context.clones().take(volume, key);
        Entry stored = context.pages().fold(volume, now);
        if (volume.isPinned(EntryRecords.currentSince(old), context.version(), context.leaseMs())) {
            references.addAll(volume, old);
            addHistory(volume, key, EntryRecords.currentSince(old), old);
            stored = stored.toBuilder().setCurrentSince(context.version()).build();
        }
        context.transaction().put(Family.HEAD, Keys.entry(volume.id, key), stored.toByteArray());
        volume.dirty = true;
        return stored;
    }

    /**
     * Permanently deletes the current entry, whatever the versioning; the newest noncurrent version takes its place.
     *
     * @return the current entry after that, or null
     */
    public Entry removeCurrent(VolumeState volume, byte[] key, Entry old) {
        context.clones().take(volume, key);
        retire(volume, key, old, false);
        context.transaction().delete(Family.HEAD, Keys.entry(volume.id, key));
        Entry now = promoteNewest(volume, key, old);
        publish(volume, key, old, now, (now == null ? Cause.DELETED : Cause.RESTORED).byRemovalOf(old));
        return now;
    }

    /** Removes an entry that another volume takes over, whatever the versioning. Its noncurrent versions stay. */
    public void moveAway(VolumeState volume, byte[] key, Entry old) {
        retire(volume, key, old, false);
        context.transaction().delete(Family.HEAD, Keys.entry(volume.id, key));
        publish(volume, key, old, null, Cause.DELETED);
    }

    /** Replaces the current entry by nothing, before a newer entry or delete marker of another volume takes its place. */
    public void makeWay(VolumeState volume, byte[] key, Entry old) {
        VersioningState state = keptIds.versioning(volume, key);
        retire(volume, key, old, VersionRecords.keeps(state, old));
        dropNullVersion(volume, key, state);
        context.transaction().delete(Family.HEAD, Keys.entry(volume.id, key));
        publish(volume, key, old, null, Cause.DELETED);
    }

    /** Stores an entry of another volume, which keeps its version, under a key that has no current entry. */
    public void moveIn(VolumeState volume, byte[] key, Entry moved) {
        Entry stored = moved.toBuilder()
                .setCurrentSince(context.version())
                .clearLeaseId()
                .build();
        put(volume, key, stored);
        publish(volume, key, null, stored, Cause.PUT);
    }

    /** Deletes the hidden entry of a part, which is never versioned. The caller takes over its references to extents. */
    public void removePart(VolumeState volume, byte[] key, Entry old) {
        if (volume.isPinned(EntryRecords.currentSince(old), context.version(), context.leaseMs())) {
            references.addAll(volume, old);
            addHistory(volume, key, EntryRecords.currentSince(old), old);
        }
        context.transaction().delete(Family.HEAD, Keys.entry(volume.id, key));
        count(volume, key, -1, -old.getSize());
    }

    /** Permanently deletes a noncurrent version or delete marker. */
    public void removeNoncurrent(VolumeState volume, byte[] key, Entry entry) {
        noncurrent.remove(volume, key, entry);
        if (volume.isRead(entry.getVersion(), context.version(), context.leaseMs())) {
            long since = context.format() >= StoreFormat.EARLIER_STATES
                    ? HistoryRecord.NONCURRENT + entry.getVersion()
                    : context.version();
            addHistory(volume, key, since, entry);
        } else {
            references.releaseAll(volume, entry);
        }
    }

    /**
     * Permanently deletes a noncurrent version or delete marker that a client names. If that is the marker which hides a file, the file
     * becomes the current entry.
     *
     * @param current the current entry, or null
     * @return the current entry after that, or null
     */
    public Entry deleteNoncurrent(VolumeState volume, byte[] key, Entry current, Entry doomed) {
        boolean revives = current == null && noncurrent.isRevivedWithout(volume, key, doomed);
        removeNoncurrent(volume, key, doomed);
        Entry now = revives ? promoteNewest(volume, key, null) : current;
        if (current == null) {
            publish(volume, key, null, now, Cause.RESTORED.byRemovalOf(doomed));
        }
        boolean isPublished = current == null && now != null;
        if (!isPublished && !Keys.isHidden(key) && context.format() >= StoreFormat.REMOVED_VERSIONS) {
            changeFeed.record(volume, key, null, null, Cause.VERSION_REMOVED.byRemovalOf(doomed));
        }
        return now;
    }

    private Entry promoteNewest(VolumeState volume, byte[] key, Entry removed) {
        Entry newest = noncurrent.newest(volume, key);
        if (newest == null || newest.getKind() == EntryKind.ENTRY_KIND_DELETE_MARKER) {
            return null;
        }
        noncurrent.remove(volume, key, newest);
        Entry.Builder next =
                VersionRecords.promoted(context, context.tree().adopt(volume, key, removed, newest, Cause.RESTORED));
        Originals.markRestored(context, next);
        Entry promoted = next.build();
        put(volume, key, promoted);
        return promoted;
    }

    /** Writes and counts the record of a current entry, and nothing else. */
    public void put(VolumeState volume, byte[] key, Entry entry) {
        context.transaction().put(Family.HEAD, Keys.entry(volume.id, key), entry.toByteArray());
        volume.addId(entry);
        count(volume, key, 1, entry.getSize());
    }

    /**
     * Copies the old entry to where it is still needed, and gives each copy its references. The caller replaces the record of the
     * current entry.
     */
    private void retire(VolumeState volume, byte[] key, Entry old, boolean versioned) {
        retire(volume, key, old, versioned, false);
    }

    private void retire(VolumeState volume, byte[] key, Entry old, boolean versioned, boolean keepsReferences) {
        boolean pinned = volume.isPinned(EntryRecords.currentSince(old), context.version(), context.leaseMs());
        if (pinned) {
            addHistory(volume, key, EntryRecords.currentSince(old), old);
        }
        if (versioned) {
            noncurrent.add(volume, key, VersionRecords.asNoncurrent(old, keptIds.replacedAtMs(volume, key)));
        }
        int holders = (pinned ? 1 : 0) + (versioned ? 1 : 0) + (keepsReferences ? 1 : 0);
        if (holders == 0) {
            references.releaseAll(volume, old);
        }
        for (int i = 1; i < holders; i++) {
            references.addAll(volume, old);
        }
        count(volume, key, -1, -old.getSize());
    }

    private void addHistory(VolumeState volume, byte[] key, long since, Entry old) {
        context.transaction()
                .put(
                        Family.HISTORY,
                        Keys.version(volume.id, key, since),
                        new HistoryRecord(context.version(), old).toBytes());
        volume.historyEntries++;
        volume.dirty = true;
        context.historyWindow().markChange(volume);
    }

    /**
     * Keeps the addition record that {@code StateComparison} needs. Only keys with a current entry have one, so temporary keys leave
     * nothing behind.
     */
    private void trackAddition(VolumeState volume, byte[] key, Entry old, Entry now) {
        if (old == null && now != null && volume.needsAddition(context.version(), context.leaseMs())) {
            addHistory(volume, key, HistoryRecord.ADDITION, Entry.getDefaultInstance());
        } else if (now == null && volume.historyEntries > 0) {
            byte[] record = Keys.addition(volume.id, key);
            if (context.transaction().get(Family.HISTORY, record) != null) {
                context.transaction().delete(Family.HISTORY, record);
                volume.historyEntries--;
            }
        }
    }

    /** Updates the tree, the keys of the leases, the change feed and the addition record. */
    private void publish(VolumeState volume, byte[] key, Entry old, Entry now, Cause cause) {
        context.tree().changed(volume, key, old, now);
        if (old != null || now != null) {
            context.leases()
                    .moveKey(
                            context.transaction(),
                            volume.id,
                            key,
                            old == null ? 0 : old.getLeaseId(),
                            now == null ? 0 : now.getLeaseId());
        }
        if ((old != null || now != null || cause.deleteMarker()) && !Keys.isHidden(key)) {
            changeFeed.record(volume, key, old, now, cause);
            trackAddition(volume, key, old, now);
        }
    }

    public static void count(VolumeState volume, byte[] key, int entries, long bytes) {
        if (Keys.isHidden(key)) {
            volume.hiddenEntries += entries;
        } else {
            volume.entries += entries;
        }
        volume.logicalBytes += bytes;
        volume.dirty = true;
    }
}
