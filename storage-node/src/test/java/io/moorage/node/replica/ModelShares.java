package io.moorage.node.replica;

import com.google.protobuf.ByteString;
import io.moorage.node.extent.ExtentException;
import io.moorage.node.extent.ExtentKey;
import io.moorage.node.extent.ExtentLocation;
import io.moorage.node.extent.ExtentReader;
import io.moorage.node.store.extents.HeldExtents.ExtentCopy;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.protocol.GroupId;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The extent files of a {@link ModelReplica}: a set of copies or shards without bytes. A download needs one copy, or k shards. */
@NullMarked
final class ModelShares implements StoredShares {
    /**
     * <pre>
     *   GOOD ──(damage)──▶ ROTTEN ──(read)──▶ FOUND_ROTTEN ──(new replica)──▶ ROTTEN
     * </pre>
     */
    enum Condition {
        GOOD,
        ROTTEN,
        FOUND_ROTTEN
    }

    private static final class Stored {
        final ExtentLocation location;
        Condition condition = Condition.GOOD;

        Stored(ExtentLocation location) {
            this.location = location;
        }
    }

    private final ModelCluster cluster;
    private final ModelNode node;
    private final ModelGroup group;
    private final NavigableMap<ExtentKey, Stored> files = new TreeMap<>();
    private final ModelNotes notes = new ModelNotes();
    private long usedBytes;

    ModelShares(ModelCluster cluster, ModelNode node, ModelGroup group) {
        this.cluster = cluster;
        this.node = node;
        this.group = group;
    }

    long usedBytes() {
        return usedBytes;
    }

    List<ExtentKey> keys() {
        return List.copyOf(files.keySet());
    }

    /** @param trustsUnread whether damage that nothing has read counts as a good file */
    boolean has(ExtentKey key, boolean trustsUnread) {
        Stored file = files.get(key);
        return file != null
                && (file.condition == Condition.GOOD || (trustsUnread && file.condition == Condition.ROTTEN));
    }

    void store(Share share, ExtentRef extent) {
        ExtentKey key = share.keyOf(MissingExtents.key(extent));
        int length = share.bytesOf(extent);
        remove(key);
        files.put(key, new Stored(new ExtentLocation(0, 0, length, length, 0, cluster.nowMs)));
        usedBytes += length;
    }

    private void remove(ExtentKey key) {
        Stored file = files.remove(key);
        usedBytes -= file == null ? 0 : file.location.length();
    }

    void damage(ExtentKey key) {
        files.get(key).condition = Condition.ROTTEN;
    }

    /** A replica that takes over the shards of a former one does not know which are damaged. */
    void forgetDamage() {
        files.values().stream()
                .filter(file -> file.condition != Condition.GOOD)
                .forEach(file -> file.condition = Condition.ROTTEN);
    }

    /** Deletes files on behalf of the code under test. */
    void delete(List<ExtentKey> keys) {
        cluster.oracle.checkDeletion(group, node, () -> keys.forEach(this::remove));
    }

    @Override
    public boolean contains(ExtentKey key) {
        return files.containsKey(key);
    }

    @Override
    public Optional<ExtentLocation> find(ExtentKey key) {
        return Optional.ofNullable(files.get(key)).map(file -> file.location);
    }

    @Override
    public void read(ExtentKey key, int offset, int length, boolean isUncached, ExtentReader.Sink sink)
            throws ExtentException {
        Stored file = files.get(key);
        if (file == null) {
            throw new ExtentException(ExtentException.Reason.MISSING, "missing", null);
        }
        if (file.condition != Condition.GOOD) {
            file.condition = Condition.FOUND_ROTTEN;
            throw new ExtentException(ExtentException.Reason.CORRUPT, "corrupt", null);
        }
    }

    @Override
    public void forEachAfter(@Nullable ExtentKey after, BiPredicate<ExtentKey, ExtentLocation> visitor) {
        for (Map.Entry<ExtentKey, Stored> file : (after == null ? files : files.tailMap(after, false)).entrySet()) {
            if (!visitor.test(file.getKey(), file.getValue().location)) {
                return;
            }
        }
    }

    @Override
    public ModelNotes notes() {
        return notes;
    }

    @Override
    public void free(ExtentKey key) {
        delete(List.of(key));
    }

    @Override
    public void dropVolume(long volume) {
        delete(keys().stream().filter(key -> key.volume() == volume).toList());
    }

    @Override
    public void reclaim(boolean spaceIsScarce, boolean isFreeingMore) {
        // Freed files leave no garbage.
    }

    @Override
    public long garbageBytes() {
        return 0;
    }

    @Override
    public boolean download(Share share, ExtentCopy source, boolean isHealing) {
        ModelGroup from = cluster.group(GroupId.of(source.group()));
        ExtentKey key = ModelVolume.keyOf(source.source());
        long readable = IntStream.range(0, source.addresses().size())
                .filter(slot -> serves(
                        source.addresses().get(slot), from, from.share(slot).keyOf(key)))
                .limit(from.needed())
                .count();
        return readable == from.needed() && receive(share, source.extent());
    }

    @Override
    public boolean downloadFromOwner(Share share, ExtentRef extent, ByteString id, String address) {
        return serves(address, group, share.keyOf(MissingExtents.key(extent))) && receive(share, extent);
    }

    /** Damage in this model is never limited to some blocks. */
    @Override
    public boolean patch(Share share, ExtentRef extent, ByteString id, List<String> addresses) {
        return false;
    }

    private boolean serves(String address, ModelGroup from, ExtentKey key) {
        ModelReplica replica =
                address.isEmpty() ? null : cluster.node(address).replicas.get(from);
        return replica != null && replica.votes() && replica.read(key);
    }

    private boolean receive(Share share, ExtentRef extent) {
        node.downloadBudget--;
        store(share, extent);
        return true;
    }
}
