package io.moorage.node.store.volumes;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.history.LargeRestore;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.state.Volumes;
import io.moorage.node.store.versions.VersionRecords;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.MoveTree;
import io.moorage.protocol.v1.RefusalReason;
import io.moorage.protocol.v1.TreeChange;
import io.moorage.protocol.v1.VersioningState;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Moves what is below a directory into another volume of the group, in portions. A bucket of format 2, which is a top-level directory,
 * becomes a volume this way.
 *
 * <p><b>What moves.</b> Current entries, noncurrent versions and delete markers, each with its version number, times, attributes, metadata
 * and lock. The versions of a key move before its current entry, so that a portion may end between them. The keys lose the directory and
 * get the target directory instead. Leases stay behind: an entry that was attached to one no longer ends with it.
 *
 * <p><b>Content.</b> Inline extents are copied, with new ids. Extents in extent files stay where they are, and the new volume borrows them
 * ({@code BorrowedExtents}).
 *
 * <p><b>Conflicts.</b> Clients may change a key of the directory after its entry has moved. The new entry or delete marker moves with a
 * later portion, and takes effect as if it had been written in the target: the entry that moved first becomes a noncurrent version, or is
 * deleted. An entry of the target that is newer than the moving one is never touched: the command fails.
 *
 * <p><b>Snapshots.</b> The old volume's pins keep what they protect, as if the entries had been deleted. A pin of the new volume that is older
 * than the move does not show them: they are current since the move.
 *
 * <p><b>Work per command.</b> At most {@code limit} records. A portion ends early after {@value #MAX_INLINE_BYTES} bytes of inline content or
 * {@value #MAX_EXTENTS} extents, but has one record at least. One with more than {@value #MAX_ENTRY_INLINE_BYTES} bytes of inline content,
 * as thousands of appends leave it, is refused.
 */
public final class TreeMove {
    private static final int MAX_INLINE_BYTES = 4 << 20;
    private static final int MAX_ENTRY_INLINE_BYTES = 64 << 20;
    private static final int MAX_EXTENTS = 10_000;

    private final VolumeContext context;
    private final CurrentEntries entries;
    /** Number of the next inline extent that this command writes. */
    private int ordinal;

    /**
     * @param extents of the entry, without pages
     * @param isCurrent false: a noncurrent version or delete marker
     */
    private record Item(byte[] key, Entry entry, List<Extent> extents, boolean isCurrent) {
        long inlineBytes() {
            return extents.stream()
                    .filter(Extent::getInline)
                    .mapToLong(Extent::getLength)
                    .sum();
        }
    }

    /** @param isLast whether nothing else is below the directory */
    private record Portion(List<Item> items, boolean isLast) {}

    public TreeMove(VolumeContext context, CurrentEntries entries) {
        this.context = context;
        this.entries = entries;
    }

    public TreeChange move(VolumeState from, MoveTree move) {
        VolumeState to = context.volumes().require(move.getToVolumeId());
        Volumes.checkCopied(from);
        Volumes.checkCopied(to);
        LargeRestore.checkNotRunning(to);
        if (from.tree != null || to.tree != null) {
            throw Refusal.invalid("entries cannot move to or from a mountable volume; copy them instead");
        }
        if (to == from) {
            throw Refusal.invalid("to_volume_id is the volume that has the directory; use rename within a volume");
        }
        byte[] directory = KeyRules.directory(move.getDirectory(), context.hidden());
        byte[] target = move.getToDirectory().isEmpty()
                ? new byte[0]
                : KeyRules.directory(move.getToDirectory(), context.hidden());
        Portion portion = nextPortion(from, directory, move.getLimit());
        for (Item item : portion.items) {
            check(to, item, targetKey(item, directory, target));
        }
        adoptVersioning(from, to, move.getDirectory());
        ordinal = 0;
        for (Item item : portion.items) {
            move(from, to, item, targetKey(item, directory, target));
        }
        if (portion.isLast) {
            removeDirectory(from, directory, move.getDirectory());
        }
        return TreeChange.newBuilder()
                .setEntries(portion.items.size())
                .setMore(!portion.isLast)
                .build();
    }

    /** Collects the next records in the order of their keys, without the marker of the directory. */
    private Portion nextPortion(VolumeState volume, byte[] directory, int limit) {
        byte[] marker = Keys.entry(volume.id, directory);
        byte[] from =
                ByteBuffer.allocate(marker.length + 1).put(marker).put((byte) 1).array();
        byte[] end = Keys.after(marker);
        List<Item> items = new ArrayList<>();
        long inlineBytes = 0;
        int extents = 0;
        try (Cursor current = context.transaction().range(Family.HEAD, from, end);
                Cursor noncurrent = context.transaction().range(Family.VERSIONS, from, end)) {
            while (true) {
                Item item = next(volume, current, noncurrent);
                if (item == null) {
                    return new Portion(items, true);
                }
                inlineBytes += item.inlineBytes();
                extents += item.extents.size();
                boolean isFull = items.size() == limit || inlineBytes > MAX_INLINE_BYTES || extents > MAX_EXTENTS;
                if (isFull && !items.isEmpty()) {
                    return new Portion(items, false);
                }
                items.add(item);
            }
        }
    }

    /** Returns the next record and moves its cursor past it; null if there is none. */
    private Item next(VolumeState volume, Cursor current, Cursor noncurrent) {
        while (noncurrent.valid() && !VersionRecords.isVersion(noncurrent.key())) {
            // The target writes its own notes.
            noncurrent.next();
        }
        boolean isNoncurrent = noncurrent.valid()
                && (!current.valid()
                        || Arrays.compareUnsigned(Keys.entryOfVersion(noncurrent.key()), current.key()) <= 0);
        Cursor next = isNoncurrent ? noncurrent : current;
        if (!next.valid()) {
            return null;
        }
        byte[] record = isNoncurrent ? Keys.entryOfVersion(next.key()) : next.key();
        Entry entry = VersionRecords.entryOf(isNoncurrent ? Family.VERSIONS : Family.HEAD, next.value());
        Item item = new Item(
                Keys.keyBytesOfEntry(record),
                entry,
                context.flat(volume.id, entry).getExtentsList(),
                !isNoncurrent);
        next.next();
        return item;
    }

    private void check(VolumeState to, Item item, byte[] target) {
        Entry present = context.currentEntry(to.id, target);
        if (present != null) {
            if (present.getVersion() > item.entry.getVersion()) {
                throw Refusal.of(
                        ErrorCode.ERROR_CODE_ALREADY_EXISTS,
                        "volume '" + to.spec.getName() + "' already has a newer " + KeyRules.show(Keys.text(target))
                                + "; delete or rename it first");
            }
            entries.checkReplaceable(to, target, Keys.text(target), present);
        }
        if (target.length > StoreLimits.MAX_KEY_BYTES) {
            throw Refusal.invalid("key " + KeyRules.show(Keys.text(target)) + " would have more than "
                    + StoreLimits.MAX_KEY_BYTES + " bytes");
        }
        if (Keys.isHidden(target) != Keys.isHidden(item.key)) {
            throw Refusal.invalid("key " + KeyRules.show(Keys.text(item.key))
                    + " would begin with the control character U+0001, and not be visible; rename it first");
        }
        if (item.inlineBytes() > MAX_ENTRY_INLINE_BYTES) {
            throw Refusal.because(
                    RefusalReason.REFUSAL_REASON_TOO_MUCH_INLINE,
                    KeyRules.show(Keys.text(item.key)),
                    item.inlineBytes(),
                    MAX_ENTRY_INLINE_BYTES);
        }
    }

    /** Gives the target the versioning of the directory, before anything can be written there. */
    private void adoptVersioning(VolumeState from, VolumeState to, String directory) {
        VersioningState state = from.directories.get(directory);
        if (state != VersioningState.VERSIONING_STATE_UNVERSIONED && to.spec.getVersioning() != state) {
            to.spec = to.spec.toBuilder().setVersioning(state).build();
            to.version = context.version();
            to.dirty = true;
        }
    }

    private void move(VolumeState from, VolumeState to, Item item, byte[] target) {
        Entry present = context.currentEntry(to.id, target);
        if (present != null) {
            entries.makeWay(to, target, present);
        }
        Entry moved = withContent(from, to, item);
        to.addLock(moved.getLock());
        from.removeLock(item.entry.getLock());
        if (item.isCurrent) {
            entries.moveAway(from, item.key, item.entry);
            entries.moveIn(to, target, moved);
        } else {
            entries.removeNoncurrent(from, item.key, item.entry);
            entries.noncurrent().add(to, target, moved);
        }
    }

    /** Returns an entry for the target volume, which has references to its content there. */
    private Entry withContent(VolumeState from, VolumeState to, Item item) {
        Entry.Builder moved = item.entry.toBuilder().clearExtents();
        for (Extent extent : item.extents) {
            if (extent.getInline()) {
                entries.references()
                        .addInline(
                                to,
                                entries.references().inlineBytes(from.id, extent),
                                ordinal++,
                                extent.getNotInFeed(),
                                moved);
            } else {
                entries.references().borrowed().borrow(to, from, extent);
                moved.addExtents(extent);
            }
        }
        return moved.build();
    }

    private void removeDirectory(VolumeState volume, byte[] key, String directory) {
        Entry marker = context.currentEntry(volume.id, key);
        if (marker != null) {
            volume.removeLock(marker.getLock());
            entries.moveAway(volume, key, marker);
        }
        volume.directories.clearVersioning(context, volume, directory);
    }

    private static byte[] targetKey(Item item, byte[] directory, byte[] target) {
        return ByteBuffer.allocate(target.length + item.key.length - directory.length)
                .put(target)
                .put(item.key, directory.length, item.key.length - directory.length)
                .array();
    }
}
