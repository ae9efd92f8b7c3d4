package io.moorage.node.store.trees;

import com.google.common.base.Splitter;
import com.google.common.primitives.Longs;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.Transaction;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.Entry;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The records that lead from the id of a file to its keys, and from the tag of {@link HardLinks} to the id. Keys are separated by a
 * zero byte, in the order in which they were added. In a tree that is built, they and the ids in the current entries agree. While it
 * is being built, an entry may have the id that it had in another volume; that id counts only if the index confirms it.
 */
@NullMarked
public final class FileIndex {

    private static final String SEPARATOR = "\0";

    private FileIndex() {}

    /** Returns the keys of a file; none if there is no such file. The root has no record. */
    public static List<String> keysOf(KeyValueReader reader, long volume, long fileId) {
        byte[] keys = reader.get(Family.DATA, Keys.file(volume, fileId));
        return keys == null ? List.of() : Splitter.on(SEPARATOR).splitToList(Keys.text(keys));
    }

    /** Returns one key of a file, or null if there is no such file. */
    public static @Nullable String keyOf(KeyValueReader reader, long volume, long fileId) {
        List<String> keys = keysOf(reader, volume, fileId);
        return keys.isEmpty() ? null : keys.get(0);
    }

    /** Returns the id in an entry; 0 if there is no entry, or it has none. */
    public static long idOf(@Nullable Entry entry) {
        return entry == null ? 0 : entry.getPosix().getFileId();
    }

    /** Whether the id in an entry leads to its key. */
    public static boolean confirms(KeyValueReader reader, long volume, String key, @Nullable Entry entry) {
        return idOf(entry) != 0 && keysOf(reader, volume, idOf(entry)).contains(key);
    }

    /** Gives a key the id that its entry brings along, unless another key has that one or it is 0; else a new id. Returns the id. */
    public static long claim(Transaction transaction, VolumeState volume, String key, long wanted) {
        long id = wanted;
        if (id <= TreePaths.ROOT_ID || id >= volume.tree.getNextFileId() || keyOf(transaction, volume.id, id) != null) {
            id = reserve(volume, 1);
        }
        transaction.put(Family.DATA, Keys.file(volume.id, id), Keys.utf8(key));
        return id;
    }

    /** Returns the first of some ids that no file has had, and that only {@link #claim} gives out. */
    public static long reserve(VolumeState volume, int count) {
        long first = volume.tree.getNextFileId();
        volume.tree.setNextFileId(first + count);
        volume.dirty = true;
        return first;
    }

    /** Gives a file one more key. Returns false if it has that key already. */
    public static boolean add(Transaction transaction, long volume, long fileId, String key) {
        List<String> keys = new ArrayList<>(keysOf(transaction, volume, fileId));
        if (keys.contains(key)) {
            return false;
        }
        keys.add(key);
        store(transaction, volume, fileId, keys);
        return true;
    }

    /** Returns false if the id in the entry does not lead to the key. */
    public static boolean remove(Transaction transaction, long volume, String key, Entry entry) {
        List<String> keys = new ArrayList<>(idOf(entry) == 0 ? List.of() : keysOf(transaction, volume, idOf(entry)));
        if (!keys.remove(key)) {
            return false;
        }
        store(transaction, volume, idOf(entry), keys);
        return true;
    }

    private static void store(Transaction transaction, long volume, long fileId, List<String> keys) {
        if (keys.isEmpty()) {
            transaction.delete(Family.DATA, Keys.file(volume, fileId));
        } else {
            transaction.put(Family.DATA, Keys.file(volume, fileId), Keys.utf8(String.join(SEPARATOR, keys)));
        }
    }

    /** Returns the id of the file with a tag; 0 if there is none. */
    public static long idOfTag(KeyValueReader reader, long volume, long tag) {
        byte[] id = reader.get(Family.DATA, Keys.linkTag(volume, tag));
        return id == null ? 0 : Longs.fromByteArray(id);
    }

    static void putTag(Transaction transaction, long volume, long tag, long fileId) {
        transaction.put(Family.DATA, Keys.linkTag(volume, tag), Longs.toByteArray(fileId));
    }

    /** Does nothing if another file has the tag. */
    static void removeTag(Transaction transaction, long volume, long tag, long fileId) {
        if (idOfTag(transaction, volume, tag) == fileId) {
            transaction.delete(Family.DATA, Keys.linkTag(volume, tag));
        }
    }
}
