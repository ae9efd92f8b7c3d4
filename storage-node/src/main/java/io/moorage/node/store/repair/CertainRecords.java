package io.moorage.node.store.repair;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.ForwardingStore;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.store.record.Keys;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The salvaged records as a {@link SalvageReplay} sees them: each read returns what the undamaged state would, or throws {@link Unknown}.
 * Commands are deterministic, so a log entry that completes on this store has had its original effect.
 *
 * <p>The new state gets its family DATA only from the {@link StateRepair}. Until then, that family is read from the damaged state, and its
 * changes wait in a scratch store. Not thread-safe.
 */
@NullMarked
final class CertainRecords extends ForwardingStore {
    /** A read depends on a lost record. */
    static final class Unknown extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Unknown(Family family) {
            super("it needs a damaged record of " + family);
        }
    }

    private final Remains remains;

    /** Has the changes of DATA. In the other families, it has the keys that {@link #guess} has written. */
    private final KeyValueStore scratch;

    /** In these ranges, the damaged state may have records that the new one lacks. */
    private final KeyRanges incomplete = new KeyRanges();

    CertainRecords(KeyValueStore records, Remains remains, KeyValueStore scratch) {
        super(records);
        this.remains = remains;
        this.scratch = scratch;
        incomplete.add(Family.DATA, new byte[0], Keys.END);
        for (Family family : Family.values()) {
            remains.gaps(family, new byte[0], Keys.END).forEach(gap -> incomplete.add(family, gap.from(), gap.to()));
        }
    }

    /** Sets or deletes a record that may differ from the original, so that no replayed command may read it. */
    void guess(Family family, byte[] key, byte @Nullable [] value) {
        if (!Arrays.equals(value, below.get(family, key))) {
            below.put(family, key, value);
            scratch.put(family, key, new byte[0]);
        }
    }

    /** Declares that the new state has all keys of a volume in a family. */
    void markComplete(Family family, long volume) {
        incomplete.remove(family, Keys.from(volume), Keys.to(volume));
    }

    private void requireUnguessed(Family family, byte[] key) {
        if (scratch.get(family, key) != null) {
            throw new Unknown(family);
        }
    }

    @Override
    protected byte @Nullable [] get(KeyValueReader source, Family family, byte[] key) {
        if (family != Family.DATA) {
            requireUnguessed(family, key);
        }
        byte[] value = (family == Family.DATA ? scratch : source).get(family, key);
        try {
            return value == null && incomplete.contains(family, key) ? remains.read(family, key) : value;
        } catch (StoreIoException e) {
            throw new Unknown(family);
        }
    }

    @Override
    protected Cursor cursor(KeyValueReader source, Family family, byte[] from, byte[] to, boolean isScan) {
        if (family != Family.DATA) {
            return new CertainCursor(source.range(family, from, to), family, from, to);
        }
        if (!copyUnchangedData(from, to, scratch)) {
            throw new Unknown(family);
        }
        return scratch.range(family, from, to);
    }

    @Override
    public void write(List<RangeDelete> deletes, List<Mutation> mutations) {
        below.write(
                deletes,
                mutations.stream().filter(each -> each.family() != Family.DATA).toList());
        scratch.write(
                deletes,
                mutations.stream()
                        .map(each ->
                                each.family() == Family.DATA ? each : new Mutation(each.family(), each.key(), null))
                        .toList());
        deletes.forEach(each -> incomplete.remove(each.family(), each.from(), each.to()));
        mutations.forEach(each -> incomplete.remove(each.family(), each.key(), KeyRanges.successor(each.key())));
    }

    /** Like {@link Remains#findData}, after the replayed changes. */
    byte @Nullable [] findData(byte[] key, Predicate<byte[]> check) {
        return incomplete.contains(Family.DATA, key)
                ? remains.findData(key, check)
                : Optional.ofNullable(scratch.get(Family.DATA, key))
                        .filter(check)
                        .orElse(null);
    }

    /** Copies a range of DATA to the new state. Returns false if the copy is incomplete. */
    boolean copyData(byte[] from, byte[] to) {
        scratch.forEach(Family.DATA, from, to, (key, value) -> below.put(Family.DATA, key, value));
        return copyUnchangedData(from, to, below);
    }

    private boolean copyUnchangedData(byte[] from, byte[] to, KeyValueStore target) {
        return remains.scanData(from, to, (key, value) -> {
            if (incomplete.contains(Family.DATA, key)) {
                target.put(Family.DATA, key, value);
            }
        });
    }

    /** Leaves both stores open for the repair. */
    @Override
    public void close() {}

    /** Fails if it may have passed over a lost record. */
    private final class CertainCursor implements Cursor {
        private final Cursor cursor;
        private final Family family;
        private final byte[] to;
        private byte[] sought;

        CertainCursor(Cursor cursor, Family family, byte[] from, byte[] to) {
            this.cursor = cursor;
            this.family = family;
            this.sought = from;
            this.to = to;
        }

        @Override
        public boolean valid() {
            if (incomplete.overlaps(family, sought, cursor.valid() ? cursor.key() : to)) {
                throw new Unknown(family);
            }
            if (cursor.valid()) {
                requireUnguessed(family, cursor.key());
            }
            return cursor.valid();
        }

        @Override
        public byte[] key() {
            return cursor.key();
        }

        @Override
        public byte[] value() {
            return cursor.value();
        }

        @Override
        public void next() {
            sought = KeyRanges.successor(cursor.key());
            cursor.next();
        }

        @Override
        public void seek(byte[] key) {
            sought = key;
            cursor.seek(key);
        }

        @Override
        public void close() {
            cursor.close();
        }
    }
}
