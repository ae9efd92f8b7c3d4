package io.moorage.node.store;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.Transaction;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.TreePaths;
import io.moorage.protocol.v1.Entry;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The records that lead from the id of a file to its key. In a tree that is built, they and the ids in the current entries agree. While it
 * is being built, an entry may have the id that it had in another volume; that id counts only if the index confirms it.
 */
@NullMarked
final class FileIndex {

    private FileIndex() {}

    /** Returns the key of a file, or null if there is no such file. The root has no record. */
    static @Nullable String keyOf(KeyValueReader reader, long volume, long fileId) {
        byte[] key = reader.get(Family.DATA, Keys.file(volume, fileId));
        return key == null ? null : Keys.text(key);
    }

    /** Returns the id in an entry; 0 if there is no entry, or it has none. */
    static long idOf(@Nullable Entry entry) {
        return entry == null ? 0 : entry.getPosix().getFileId();
    }

    /** Whether the id in an entry leads to its key. */
    static boolean confirms(KeyValueReader reader, long volume, String key, @Nullable Entry entry) {
        return idOf(entry) != 0 && key.equals(keyOf(reader, volume, idOf(entry)));
    }

    /** Gives a key the id that its entry brings along, unless another key has that one or it is 0; else a new id. Returns the id. */
    static long claim(Transaction transaction, VolumeState volume, String key, long wanted) {
        long id = wanted;
        if (id <= TreePaths.ROOT_ID || id >= volume.tree.getNextFileId() || keyOf(transaction, volume.id, id) != null) {
            id = reserve(volume, 1);
        }
        transaction.put(Family.DATA, Keys.file(volume.id, id), Keys.utf8(key));
        return id;
    }

    /** Returns the first of some ids that no file has had, and that only {@link #claim} gives out. */
    static long reserve(VolumeState volume, int count) {
        long first = volume.tree.getNextFileId();
        volume.tree.setNextFileId(first + count);
        volume.dirty = true;
        return first;
    }

    static void remove(Transaction transaction, long volume, String key, Entry entry) {
        if (confirms(transaction, volume, key, entry)) {
            transaction.delete(Family.DATA, Keys.file(volume, idOf(entry)));
        }
    }
}
