package io.moorage.node.salvage;

import com.google.protobuf.ByteString;
import io.moorage.node.encryption.NodeKeys;
import io.moorage.node.encryption.StoredRecords;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.kv.Mirror;
import io.moorage.node.kv.RocksResources;
import io.moorage.node.oldfiles.OldNodeFiles;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.repair.KeyRanges;
import io.moorage.node.store.repair.Remains;
import io.moorage.node.store.repair.StateRepair;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDBException;

/**
 * Sorts the records of a damaged state into certain and doubtful ones.
 *
 * <p>An LSM tree keeps replaced and deleted values in older tables, and these show again if a newer table is left out. So the readable
 * tables only propose keys, and RocksDB looks each one up in the whole state. If that needs no damaged block, its answer is
 * <em>certain</em>. Otherwise the proposed value is <em>doubtful</em>. Not thread-safe.
 */
@NullMarked
public final class SalvagedRecords implements Remains, AutoCloseable {
    private static final byte[] FIRST = {};

    private final ReadOnlyRocks whole;
    /** The state without the damaged tables. */
    private final ReadOnlyRocks pruned;

    private final List<LiveFileMetaData> damaged;
    private final BlobFiles blobs;
    private final StoredRecords stored;
    private final KeyValueStore target;
    private final KeyValueStore doubtful;
    private final List<Family> mirrored;
    private final KeyRanges gaps = new KeyRanges();

    /**
     * Opens a damaged state, and verifies its tables.
     *
     * @param scratch a new directory, which the caller deletes
     * @param target an empty store for the certain records
     * @param doubtful an empty store for the others
     */
    public SalvagedRecords(
            Path state, Path scratch, RocksResources rocks, NodeKeys keys, KeyValueStore target, KeyValueStore doubtful)
            throws IOException {
        this.target = target;
        this.doubtful = doubtful;
        ReadOnlyRocks opened = new ReadOnlyRocks(state, rocks);
        whole = opened;
        try {
            blobs = new BlobFiles(state, doubtful);
            damaged = opened.tables().stream().filter(TableScan::isDamaged).toList();
            mirrored = hasMirror(opened) ? familiesInMirror(opened) : List.of();
            stored = new StoredRecords(this::get, keys);
            pruned = opened.without(damaged, scratch);
        } catch (IOException | RuntimeException e) {
            opened.close();
            throw e;
        }
    }

    /** A release without the mirror leaves it behind. Each batch writes the position to both, so a current mirror has the later write. */
    private static boolean hasMirror(ReadOnlyRocks state) {
        boolean[] isComplete = {false};
        byte[] applied = Mirror.key(Family.META, Keys.APPLIED);
        return state.scan(
                        ReadOnlyRocks.MIRROR, FIRST, null, (key, value) -> isComplete[0] |= Arrays.equals(key, applied))
                && isComplete[0]
                && (lastWrite(state, ReadOnlyRocks.MIRROR) == 0
                        || lastWrite(state, ReadOnlyRocks.MIRROR) >= lastWrite(state, Family.META.name()));
    }

    private static List<Family> familiesInMirror(ReadOnlyRocks state) throws IOException {
        try {
            byte[] applied = state.get(ReadOnlyRocks.MIRROR, Mirror.key(Family.META, Keys.APPLIED));
            return Arrays.equals(applied, state.get(ReadOnlyRocks.MIRROR, Mirror.completeAt()))
                    ? Mirror.FAMILIES
                    : OldNodeFiles.MIRRORED_FAMILIES;
        } catch (RocksDBException e) {
            throw new IOException("the disk gives different answers for the tables of the mirror: " + e.getMessage());
        }
    }

    /** Returns a sequence number of RocksDB; 0 if a compaction has removed them all. */
    private static long lastWrite(ReadOnlyRocks state, String family) {
        return state.tables().stream()
                .filter(table -> Keys.text(table.columnFamilyName()).equals(family))
                .mapToLong(LiveFileMetaData::largestSeqno)
                .max()
                .orElse(0);
    }

    /** Copies all families but DATA. Throws a {@link StoreIoException} if both copies of the volumes' records are damaged. */
    public void copy() {
        for (Family family : Family.values()) {
            if (family == Family.DATA || whole.scan(family.name(), FIRST, null, into(target, family))) {
                continue;
            }
            copyAroundDamage(family);
            if (mirrored.contains(family)) {
                byte[] prefix = Mirror.key(family, FIRST);
                require(
                        whole.scan(
                                ReadOnlyRocks.MIRROR,
                                prefix,
                                Keys.after(prefix),
                                (key, value) ->
                                        into(target, family).accept(Arrays.copyOfRange(key, 1, key.length), value)),
                        family);
                gaps.remove(family, FIRST, Keys.END);
                if (family == Family.META) {
                    gaps.add(family, Keys.chunk(0, ByteString.EMPTY), Keys.chunk(Long.MAX_VALUE, ByteString.EMPTY));
                }
            } else if (family == Family.META) {
                require(
                        gaps(family, FIRST, Keys.END).stream()
                                .noneMatch(gap -> Mirror.covers(family, gap.from()) || Mirror.covers(family, gap.to())),
                        family);
            }
        }
    }

    private static void require(boolean isRead, Family family) {
        if (!isRead) {
            throw new StoreIoException("too many tables of " + family + " are damaged", null);
        }
    }

    private void copyAroundDamage(Family family) {
        BiConsumer<byte[], byte[]> gap = (from, to) -> gaps.add(family, from, to);
        BiConsumer<byte[], byte[]> storedGap = (first, last) -> {
            if (!stored.isPaged(family)) {
                gap.accept(first, KeyRanges.successor(last));
            }
        };
        BiConsumer<byte[], byte[]> propose = (key, proposed) -> {
            byte[] value;
            try {
                value = get(family, key);
            } catch (StoreIoException e) {
                storedGap.accept(key, key);
                if (!Mirror.FAMILIES.contains(family)) {
                    into(doubtful, family).accept(key, proposed);
                }
                return;
            }
            if (value != null) {
                into(target, family).accept(key, value);
            }
        };
        if (damagedOf(family).isEmpty() || !pruned.scan(family.name(), FIRST, null, propose)) {
            throw new UncheckedIOException(
                    new IOException("the disk gives different answers for the tables of " + family));
        }
        for (LiveFileMetaData table : damagedOf(family)) {
            try (TableScan scan = new TableScan(table)) {
                scan.run(propose, storedGap);
            }
        }
        if (stored.isPaged(family)) {
            StateRepair.volumes(target).forEach(volume -> stored.findGaps(family, volume.getId(), gap));
        }
    }

    private BiConsumer<byte[], byte[]> into(KeyValueStore store, Family family) {
        return (storedKey, storedValue) ->
                stored.decode(family, storedKey, storedValue, (key, value) -> store.put(family, key, value));
    }

    private byte @Nullable [] get(Family family, byte[] key) {
        try {
            return mirrored.contains(family)
                            && Mirror.covers(family, key)
                            && !damagedOf(family).isEmpty()
                    ? whole.get(ReadOnlyRocks.MIRROR, Mirror.key(family, key))
                    : whole.get(family.name(), key);
        } catch (RocksDBException e) {
            ReadOnlyRocks.requireDamage(e);
            throw new StoreIoException("cannot read the store: " + e.getMessage(), e);
        }
    }

    private List<LiveFileMetaData> damagedOf(Family family) {
        return damaged.stream()
                .filter(table -> Keys.text(table.columnFamilyName()).equals(family.name()))
                .toList();
    }

    @Override
    public byte @Nullable [] read(Family family, byte[] key) {
        if (stored.isPaged(family)) {
            throw new StoreIoException("a page of " + family + " is damaged", null);
        }
        byte[] value = get(family, key);
        return value == null ? null : stored.unseal(family, key, value);
    }

    @Override
    public List<Keys.Range> gaps(Family family, byte[] from, byte[] to) {
        return gaps.within(family, from, to);
    }

    @Override
    public KeyValueStore doubtful() {
        return doubtful;
    }

    /** Only level 0 is ordered by time. */
    @Override
    public boolean areLostNewer(Family family) {
        return damagedOf(family).size() == 1 && damagedOf(family).get(0).level() == 0;
    }

    @Override
    public byte @Nullable [] findData(byte[] key, Predicate<byte[]> check) {
        for (ReadOnlyRocks state : List.of(whole, pruned)) {
            try {
                byte[] value = checked(key, state.get(Family.DATA.name(), key), check);
                if (value != null || state.equals(whole)) {
                    return value;
                }
            } catch (RocksDBException e) {
                ReadOnlyRocks.requireDamage(e);
            }
        }
        try {
            return checked(key, blobs.find(key), check);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private byte @Nullable [] checked(byte[] key, byte @Nullable [] value, Predicate<byte[]> check) {
        try {
            return Optional.ofNullable(value)
                    .map(bytes -> stored.unseal(Family.DATA, key, bytes))
                    .filter(check)
                    .orElse(null);
        } catch (StoreIoException e) {
            return null;
        }
    }

    @Override
    public boolean scanData(byte[] from, byte[] to, BiConsumer<byte[], byte[]> visitor) {
        return whole.scan(
                Family.DATA.name(), from, to, (key, value) -> stored.decode(Family.DATA, key, value, visitor));
    }

    @Override
    public void close() {
        pruned.close();
        whole.close();
    }
}
