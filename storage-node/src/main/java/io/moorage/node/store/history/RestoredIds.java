package io.moorage.node.store.history;

import io.moorage.node.kv.Family;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.history.StateComparison.DifferingKey;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.trees.FileIndex;
import io.moorage.node.store.trees.FileTree;
import io.moorage.node.store.trees.HardLinks;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.Entry;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Lets a file keep its id, and so its open descriptors and locks, when a restore renames it back.
 *
 * <p>A restore deletes the present name and writes the former one, in key order and perhaps in different commands. So it passes over its
 * keys once before it writes any, and <em>reserves</em> the ids: the {@link FileIndex} then leads to the former name, and the present name
 * gets a new id. {@link FileTree#adopt} gives a key the id that is reserved for it. Mounts wait until the restore has ended.
 */
@NullMarked
final class RestoredIds {

    private final HistoryContext context;
    private final CurrentEntries entries;

    RestoredIds(HistoryContext context, CurrentEntries entries) {
        this.context = context;
        this.entries = entries;
    }

    boolean appliesTo(VolumeState volume) {
        return context.format() >= StoreFormat.REPLACEMENT && volume.tree != null && !volume.tree.getBuilding();
    }

    /** Returns whether it has changed any entry; the keys may then have outdated present entries. */
    boolean reserve(VolumeState volume, String path, List<DifferingKey> keys) {
        boolean changed = false;
        for (DifferingKey each : keys) {
            changed |= each.to() != null && reserve(volume, path, Keys.text(each.key()), each.to());
        }
        return changed;
    }

    private boolean reserve(VolumeState volume, String path, String formerKey, Entry former) {
        if (HardLinks.tagOf(former) != 0) {
            // It finds its file by the tag.
            return false;
        }
        long id = FileIndex.idOf(former);
        String key = FileIndex.keyOf(context.transaction(), volume.id, id);
        if (key == null || key.equals(formerKey) || !isRestored(path, key) || !TreePaths.isPath(formerKey)) {
            return false;
        }
        byte[] record = context.transaction().get(Family.HEAD, Keys.entry(volume.id, Keys.utf8(key)));
        Entry present = record == null ? null : EntryRecords.parse(record);
        if (present == null
                || FileIndex.idOf(present) != id
                || present.getLeaseId() != 0
                || HardLinks.tagOf(present) != 0
                || FileModes.type(present.getPosix()) != FileModes.type(former.getPosix())
                || !FileTree.hasSameBytes(present, former)) {
            return false;
        }
        FileIndex.remove(context.transaction(), volume.id, key, present);
        FileIndex.claim(context.transaction(), volume, formerKey, id);
        Entry.Builder renumbered = present.toBuilder();
        renumbered.getPosixBuilder().setFileId(FileIndex.claim(context.transaction(), volume, key, 0));
        entries.rewrite(volume, Keys.utf8(key), present, renumbered.build());
        return true;
    }

    /** A file that has left the restored path stays where it is, and its former name gets a copy. */
    private static boolean isRestored(String path, String key) {
        return TreePaths.isDirectory(path) && key.startsWith(path) && !KeyRules.isHidden(key);
    }
}
