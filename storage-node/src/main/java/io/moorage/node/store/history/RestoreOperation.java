package io.moorage.node.store.history;

import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.entries.ChangeFeedWriter.Cause;
import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.entries.Originals;
import io.moorage.node.store.extents.LostContent;
import io.moorage.node.store.history.StateComparison.DifferingKey;
import io.moorage.node.store.history.StateComparison.PageLimits;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.RestoreResult;
import io.moorage.protocol.v1.RestoreState;
import io.moorage.protocol.v1.VersioningState;
import java.util.List;
import java.util.Optional;

/**
 * Makes a file, a directory or a volume equal to an earlier state. It writes and deletes the keys that differ as a client would, so
 * versioning, object locks, quotas, the change feed and later snapshots need no special case. Restored entries share the extents of
 * their originals. This class does it in one command; {@link LargeRestore} uses it for any number of keys.
 *
 * <p>Keys with a lease are skipped. They are locks and registrations of running programs: deleting one would admit a second holder,
 * and bringing one back without its lease would block all others for ever. A read-only volume has no holders, and must become equal to
 * the other site, which gets no keys with a lease. So they are deleted there.
 */
public final class RestoreOperation {
    /** Bounds the memory of one command. */
    private static final long MAX_RECORD_BYTES = 8 << 20;

    /** Bounds the time for which one command occupies the apply thread. */
    private static final int COMPARED_PER_RESTORED_KEY = 10;

    private final HistoryContext context;
    private final CurrentEntries entries;
    private final PinOperations pins;
    final RestoredIds ids;

    public RestoreOperation(HistoryContext context, CurrentEntries entries, PinOperations pins) {
        this.context = context;
        this.entries = entries;
        this.pins = pins;
        this.ids = new RestoredIds(context, entries);
    }

    /** What restoring some keys changes: their numbers, and the usage in bytes. */
    record Effect(long added, long changed, long removed, long growthBytes) {}

    public RestoreResult restore(VolumeState volume, RestoreState restore) {
        context.requireEarlierState(volume, restore.getVersion());
        boolean isAtomic = restore.getLimit() == 0;
        int limit = isAtomic ? StoreLimits.MAX_RESTORED_KEYS : restore.getLimit();
        StateComparison.Page page =
                compare(volume, restore.getVersion(), restore.getPath(), restore.getStartAfter(), limit);
        if (isAtomic && !page.next().isEmpty()) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_TOO_LARGE,
                    "too much has changed in " + KeyRules.show(volume.spec.getName() + ":" + restore.getPath())
                            + " for an atomic restore, which compares at most " + limit * COMPARED_PER_RESTORED_KEY
                            + " keys and restores at most " + limit + " with "
                            + (MAX_RECORD_BYTES >> 20)
                            + " MiB of metadata; restore a smaller directory, or restore in steps");
        }
        Effect effect = check(volume, page.keys());
        checkQuota(volume, restore.getPath(), effect);
        RestoreResult.Builder result = RestoreResult.newBuilder()
                .setAdded(effect.added)
                .setChanged(effect.changed)
                .setRemoved(effect.removed)
                .setNextStartAfter(page.next());
        if (!page.keys().isEmpty() && !restore.getUndoSnapshot().isEmpty()) {
            pins.snapshotBeforeCommand(volume, restore.getUndoSnapshot());
            result.setUndoSnapshot(restore.getUndoSnapshot());
        }
        boolean renumbered = ids.appliesTo(volume) && ids.reserve(volume, restore.getPath(), page.keys());
        page.keys().forEach(each -> write(volume, renumbered ? withPresentEntry(volume, each) : each));
        return result.build();
    }

    private DifferingKey withPresentEntry(VolumeState volume, DifferingKey each) {
        return new DifferingKey(each.key(), context.currentEntry(volume.id, each.key()), each.to());
    }

    /** Returns the next keys to restore. An unfinished clone needs no overlay for it: it has taken over every key that has changed. */
    StateComparison.Page compare(VolumeState volume, long version, String path, String startAfter, int limit) {
        StateComparison.Page page = new StateComparison(
                        context.transaction(),
                        volume.id,
                        entry -> context.flat(volume.id, entry),
                        volume.retained(context.leaseMs()),
                        StateComparison.PRESENT,
                        version,
                        (one, other) -> !context.keepsOriginals() || Originals.agree(one, other, context.format()))
                .page(path, startAfter, new PageLimits(limit, MAX_RECORD_BYTES, limit * COMPARED_PER_RESTORED_KEY));
        return new StateComparison.Page(
                page.keys().stream()
                        .filter(each -> !removesNewNote(volume, each))
                        .flatMap(each -> withoutLeases(volume, each).stream())
                        .toList(),
                page.next());
    }

    private boolean removesNewNote(VolumeState volume, DifferingKey each) {
        return context.format() >= StoreFormat.GUARDED_RESTORES
                && each.to() == null
                && LostContent.outlivesRestore(volume, each.key(), each.from());
    }

    /** @throws Refusal LOCKED, UNSAFE */
    Effect check(VolumeState volume, List<DifferingKey> keys) {
        long added = 0;
        long removed = 0;
        long growth = 0;
        for (DifferingKey each : keys) {
            entries.checkReplaceable(volume, each.key(), Keys.text(each.key()), each.from());
            checkKeepsVersions(volume, each);
            growth += entries.growth(
                    volume,
                    each.key(),
                    each.from(),
                    each.to() == null ? 0 : each.to().getSize());
            added += each.from() == null ? 1 : 0;
            removed += each.to() == null ? 1 : 0;
        }
        return new Effect(added, keys.size() - added - removed, removed, growth);
    }

    /**
     * While versioning is suspended, each change of a key replaces its null version. The undo snapshot keeps that version only if it is the
     * current one. A standby is exempt, because it must become equal to the other site.
     */
    private void checkKeepsVersions(VolumeState volume, DifferingKey each) {
        if (context.format() < StoreFormat.GUARDED_RESTORES
                || volume.replication.getFence() != 0
                || volume.versioning(each.key(), context.format()) != VersioningState.VERSIONING_STATE_SUSPENDED) {
            return;
        }
        Entry replaced = entries.noncurrent().nullVersion(volume, each.key());
        if (replaced != null
                && replaced.getKind() != EntryKind.ENTRY_KIND_DELETE_MARKER
                && (each.to() == null || each.to().getVersion() != replaced.getVersion())) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_UNSAFE,
                    "nothing was restored: versioning is suspended, so the restore would destroy an older version of "
                            + KeyRules.show(Keys.text(each.key())) + "; enable versioning first");
        }
    }

    /** @throws Refusal QUOTA_EXCEEDED */
    void checkQuota(VolumeState volume, String path, Effect effect) {
        // A quota must not block the promotion of a standby.
        if (volume.replication.getFence() == 0) {
            entries.entryQuota(volume)
                    .restore(effect.added, effect.changed, effect.removed)
                    .parentsOf(effect.added > 0 ? path : "")
                    .check();
            volume.checkQuota(effect.added - effect.removed, effect.growthBytes);
        }
    }

    void write(VolumeState volume, DifferingKey each) {
        if (each.to() == null) {
            entries.replace(volume, each.key(), each.from(), null, Cause.DELETED);
            return;
        }
        Entry.Builder next = each.to().toBuilder().setVersion(context.version());
        if (!context.keepsOriginals()) {
            // With its former time, caches would miss the change.
            next.setModifiedAtMs(context.timeMs()).clearLock();
            Originals.markRestored(context, next);
        }
        Entry restored = next.build();
        entries.references().addAll(volume, restored);
        entries.keptIds().expectRollback(volume, each.key(), each.to());
        entries.replace(volume, each.key(), each.from(), restored, Cause.copiedFrom(each.key()));
    }

    private static Optional<DifferingKey> withoutLeases(VolumeState volume, DifferingKey each) {
        if (volume.replication.getFence() == 0) {
            return hasLease(each.from()) || hasLease(each.to()) ? Optional.empty() : Optional.of(each);
        }
        return hasLease(each.to())
                ? Optional.ofNullable(each.from()).map(present -> new DifferingKey(each.key(), present, null))
                : Optional.of(each);
    }

    private static boolean hasLease(Entry entry) {
        return entry != null && entry.getLeaseId() != 0;
    }
}
