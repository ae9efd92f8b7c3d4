package io.moorage.node.salvage;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.moorage.node.encryption.NodeKeys;
import io.moorage.node.encryption.StoredRecords;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.kv.Mirror;
import io.moorage.node.kv.RocksResources;
import io.moorage.node.store.Remains;
import io.moorage.node.store.StateRepair;
import io.moorage.node.store.record.Keys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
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
    private static final HexFormat HEX = HexFormat.of();

    private final ReadOnlyRocks whole;
    /** The state without the damaged tables. */
    private final ReadOnlyRocks pruned;

    private final List<LiveFileMetaData> damaged;
    private final BlobFiles blobs;
    private final StoredRecords stored;
    private final KeyValueStore target;
    private final KeyValueStore doubtful;
    private final boolean hasMirror;
    /** Keys in hexadecimal, which sorts as their bytes do. */
    private final Map<Family, RangeSet<String>> gaps = new EnumMap<>(Family.class);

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
            hasMirror = hasMirror(opened);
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
            if (hasMirror && Mirror.FAMILIES.contains(family)) {
                byte[] prefix = Mirror.key(family, FIRST);
                require(
                        whole.scan(
                                ReadOnlyRocks.MIRROR,
                                prefix,
                                Keys.after(prefix),
                                (key, value) ->
                                        into(target, family).accept(Arrays.copyOfRange(key, 1, key.length), value)),
                        family);
                gaps.remove(family);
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
        BiConsumer<byte[], byte[]> gap =
                (from, to) -> gapsOf(family).add(Range.closedOpen(HEX.formatHex(from), HEX.formatHex(to)));
        BiConsumer<byte[], byte[]> storedGap = (first, last) -> {
            if (!stored.isPaged(family)) {
                gap.accept(first, Arrays.copyOf(last, last.length + 1));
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
            return hasMirror && Mirror.covers(family, key) && !damagedOf(family).isEmpty()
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

    private RangeSet<String> gapsOf(Family family) {
        return gaps.computeIfAbsent(family, each -> TreeRangeSet.create());
    }

    @Override
    public List<Keys.Range> gaps(Family family, byte[] from, byte[] to) {
        return gapsOf(family).subRangeSet(Range.closedOpen(HEX.formatHex(from), HEX.formatHex(to))).asRanges().stream()
                .map(gap ->
                        new Keys.Range(family, HEX.parseHex(gap.lowerEndpoint()), HEX.parseHex(gap.upperEndpoint())))
                .toList();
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
    public boolean copyData(byte[] from, byte[] to) {
        return whole.scan(Family.DATA.name(), from, to, into(target, Family.DATA));
    }

    @Override
    public void close() {
        pruned.close();
        whole.close();
    }
}
