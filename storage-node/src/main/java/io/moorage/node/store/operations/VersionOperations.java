package io.moorage.node.store.operations;

import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.entries.Preconditions;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.versions.ObjectLocks;
import io.moorage.node.store.versions.VersionRecords;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.DeleteVersion;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryChange;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.RetentionMode;
import io.moorage.protocol.v1.SetAttributes;
import io.moorage.protocol.v1.SetLock;
import io.moorage.protocol.v1.VersionSelector;
import java.util.List;
import java.util.TreeMap;

/** Commands on single versions of a key: permanent deletion, attributes and the lock. */
public final class VersionOperations {
    private final OperationContext context;
    private final CurrentEntries entries;

    public VersionOperations(OperationContext context, CurrentEntries entries) {
        this.context = context;
        this.entries = entries;
    }

    public EntryChange delete(VolumeState volume, DeleteVersion delete) {
        byte[] key = KeyRules.any("key", delete.getKey(), context.hidden());
        Entry current = context.currentEntry(volume.id, key);
        Entry doomed = select(volume, key, current, delete.getVersion());
        if (doomed == null) {
            return EntryChange.getDefaultInstance();
        }
        ObjectLocks.checkRemovable(delete.getKey(), doomed, context.timeMs(), delete.getBypassGovernance());
        if (current == null && entries.noncurrent().isRevivedWithout(volume, key, doomed)) {
            entries.entryQuota(volume).add(-1).parentsOf(delete.getKey()).check();
        }
        Entry now;
        if (current != null && doomed.getVersion() == current.getVersion()) {
            now = entries.removeCurrent(volume, key, current);
        } else {
            now = entries.deleteNoncurrent(volume, key, current, doomed);
        }
        EntryChange.Builder change =
                EntryChange.newBuilder().setReplaced(true).setPrevious(EntryRecords.describe(delete.getKey(), doomed));
        if (now != null) {
            return change.setEntry(EntryRecords.describe(delete.getKey(), now)).build();
        }
        Entry marker = entries.noncurrent().newest(volume, key);
        if (marker != null && marker.getKind() == EntryKind.ENTRY_KIND_DELETE_MARKER) {
            change.setDeleteMarker(EntryRecords.describe(delete.getKey(), marker));
        }
        return change.build();
    }

    public EntryChange setAttributes(VolumeState volume, SetAttributes set) {
        byte[] key = KeyRules.any("key", set.getKey(), context.hidden());
        Entry entry = require(volume, set.getKey(), key, set.getVersion());
        Preconditions.check(set.getPrecondition(), set.getKey(), entry);
        Entry.Builder amended =
                entry.toBuilder().clearAttributes().addAllAttributes(merge(entry.getAttributesList(), set));
        return amend(volume, set.getKey(), key, entry, amended.build());
    }

    /** @throws Refusal TOO_LARGE if the attributes exceed 16 KiB */
    private static List<MetadataItem> merge(List<MetadataItem> present, SetAttributes change) {
        TreeMap<String, MetadataItem> items = new TreeMap<>();
        present.forEach(item -> items.put(item.getName(), item));
        change.getRemoveList().forEach(items::remove);
        change.getSetList().forEach(item -> items.put(item.getName(), item));
        long bytes = 0;
        for (MetadataItem item : items.values()) {
            bytes += Keys.utf8(item.getName()).length + Keys.utf8(item.getValue()).length;
        }
        if (bytes > StoreLimits.MAX_ATTRIBUTE_BYTES) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_TOO_LARGE,
                    "the attributes of " + KeyRules.show(change.getKey()) + " would have " + bytes + " bytes; at most "
                            + StoreLimits.MAX_ATTRIBUTE_BYTES + " are allowed");
        }
        return List.copyOf(items.values());
    }

    public EntryChange setLock(VolumeState volume, SetLock set) {
        byte[] key = KeyRules.any("key", set.getKey(), context.hidden());
        Entry entry = require(volume, set.getKey(), key, set.getVersion());
        ObjectLock.Builder lock = entry.getLock().toBuilder();
        if (set.hasRetention()) {
            ObjectLocks.checkChange(
                    set.getKey(), entry, set.getRetention(), context.timeMs(), set.getBypassGovernance());
            boolean none = set.getRetention().getMode() == RetentionMode.RETENTION_MODE_UNSPECIFIED;
            lock.setMode(set.getRetention().getMode())
                    .setRetainUntilMs(none ? 0 : set.getRetention().getRetainUntilMs());
        }
        if (set.hasLegalHold()) {
            lock.setLegalHold(set.getLegalHold());
        }
        ObjectLock next = lock.build();
        volume.removeLock(entry.getLock());
        volume.addLock(next);
        Entry.Builder amended = entry.toBuilder().clearLock();
        if (!next.equals(ObjectLock.getDefaultInstance())) {
            amended.setLock(next);
        }
        return amend(volume, set.getKey(), key, entry, amended.build());
    }

    /**
     * Returns the version of a key that a selector names, or the current entry if it names none.
     *
     * @throws Refusal NOT_FOUND if there is no such version; INVALID_ARGUMENT if it is a delete marker
     */
    public Entry require(VolumeState volume, String name, byte[] key, VersionSelector selector) {
        Entry found = select(volume, key, context.currentEntry(volume.id, key), selector);
        if (found == null) {
            boolean newest = selector.getWhichCase() == VersionSelector.WhichCase.WHICH_NOT_SET;
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_NOT_FOUND,
                    newest
                            ? "there is no " + KeyRules.show(name)
                            : "there is no such version of " + KeyRules.show(name)
                                    + "; it was removed, or was never there");
        }
        if (found.getKind() == EntryKind.ENTRY_KIND_DELETE_MARKER) {
            throw Refusal.invalid("version " + VersionRecords.show(found) + " of " + KeyRules.show(name)
                    + " is a delete marker, which can only be removed");
        }
        return found;
    }

    private Entry select(VolumeState volume, byte[] key, Entry current, VersionSelector selector) {
        return entries.noncurrent().select(volume, key, current, selector);
    }

    private EntryChange amend(VolumeState volume, String name, byte[] key, Entry old, Entry amended) {
        Entry current = context.currentEntry(volume.id, key);
        Entry stored = amended;
        if (current != null && current.getVersion() == old.getVersion()) {
            stored = entries.amend(volume, key, old, amended);
        } else {
            entries.noncurrent().update(volume, key, amended);
        }
        return EntryChange.newBuilder()
                .setReplaced(true)
                .setEntry(EntryRecords.describe(name, stored))
                .build();
    }
}
