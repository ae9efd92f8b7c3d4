package io.moorage.node.store.trees;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.EntryCursor;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.BuildTree;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.TreeState;
import io.moorage.protocol.v1.Volume;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Makes a volume mountable while it is in use. From then on {@link FileTree} handles every write. The entries that were there before are
 * attached in key order, in bounded steps that the group's leader proposes; mounts wait for the last one. A mountable clone begins the same
 * way, after its records are copied, and its files keep their ids.
 */
@NullMarked
public final class TreeBuild {

    private final TreeContext context;
    private final CurrentEntries entries;

    private record KeyedEntry(String key, Entry entry) {}

    public TreeBuild(TreeContext context, CurrentEntries entries) {
        this.context = context;
        this.entries = entries;
    }

    /** Begins the tree if the spec asks for one and the store format allows it. */
    public void applySpec(VolumeState volume) {
        if (volume.tree == null && volume.spec.getMountable() && context.format() >= StoreFormat.TREES) {
            volume.tree = TreeState.newBuilder()
                    .setNextFileId(TreePaths.ROOT_ID + 1)
                    .setBuilding(volume.entries > 0 || volume.cloning != null || volume.isBeingRestored());
            context.tree().root(volume);
            volume.dirty = true;
        }
    }

    /** Gives a new clone the ids and the root directory of its source, if both are mountable. */
    public void inherit(VolumeState clone, VolumeState source) {
        if (clone.tree == null || source.tree == null) {
            return;
        }
        clone.tree.setNextFileId(source.tree.getNextFileId());
        byte[] key = Keys.utf8(TreePaths.ROOT_ENTRY);
        try (EntryCursor state = new EntryCursor(context.transaction(), clone.cloning.getVersion())) {
            Entry original = state.get(source.id, key);
            if (original != null) {
                Entry root = context.tree().root(clone);
                entries.rewrite(
                        clone,
                        key,
                        root,
                        root.toBuilder().setPosix(original.getPosix()).build());
            }
        }
    }

    public Volume step(VolumeState volume, BuildTree step) {
        if (!volume.canBuildTree()) {
            return volume.toProto();
        }
        List<KeyedEntry> page = new ArrayList<>();
        byte[] after = volume.tree.getBuiltThrough().toByteArray();
        byte[] from = after.length == 0 ? Keys.visibleFrom(volume.id) : Keys.afterKey(volume.id, after);
        try (Cursor cursor = context.transaction().range(Family.HEAD, from, Keys.to(volume.id))) {
            for (int work = 0; cursor.valid() && work < step.getLimit(); cursor.next()) {
                KeyedEntry next = new KeyedEntry(Keys.keyOfEntry(cursor.key()), EntryRecords.parse(cursor.value()));
                page.add(next);
                // Each slash may stand for a directory that has to be created.
                work += next.entry.getExtentsCount() + next.key.split("/", -1).length;
                work += context.links().keysWithTag(volume, next.entry).size();
            }
            boolean hasMore = cursor.valid();
            page.forEach(each -> attach(volume, each));
            volume.tree
                    .setBuilding(hasMore)
                    .setBuiltThrough(ByteString.copyFromUtf8(hasMore ? page.get(page.size() - 1).key : ""));
        }
        volume.dirty = true;
        return volume.toProto();
    }

    /** Changes only this key and directories above it, which come before it in the page. */
    private void attach(VolumeState volume, KeyedEntry each) {
        context.tree().attach(volume, each.key, each.entry);
        if (!TreePaths.isPath(each.key)
                || (!TreePaths.isDirectory(each.key) && context.tree().isDirectory(volume, each.key + "/"))) {
            volume.tree.setMisfits(volume.tree.getMisfits() + 1);
        }
    }
}
