package io.moorage.node.store.repair;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.node.store.record.Keys;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What a {@link StateRepair} can learn about a damaged state, besides the records that are certain. */
@NullMarked
public interface Remains {
    /** Whether records in [from, to) may be lost. Not for the family DATA. */
    default boolean isHit(Family family, byte[] from, byte[] to) {
        return !gaps(family, from, to).isEmpty();
    }

    default boolean isHit(Family family, long volume) {
        return isHit(family, Keys.from(volume), Keys.to(volume));
    }

    /** Returns the ranges of possibly lost records that overlap [from, to), in order. */
    List<Keys.Range> gaps(Family family, byte[] from, byte[] to);

    /** Returns the records that a lost one may have replaced or deleted. The repair may use the family PINS for its own notes. */
    KeyValueStore doubtful();

    /** Whether all lost records of a family were written after all {@link #doubtful} ones, and not only after those of their keys. */
    boolean areLostNewer(Family family);

    /** Returns any value that a key of DATA has had and that passes the check, the present one first; null if there is none. */
    byte @Nullable [] findData(byte[] key, Predicate<byte[]> check);

    /**
     * Looks up a key of DATA, or one within a gap, in the damaged state. Returns null if it is certain that there is no such key.
     *
     * @throws KeyValueStore.StoreIoException if the answer depends on damaged bytes
     */
    byte @Nullable [] read(Family family, byte[] key);

    /** Visits a range of DATA. Returns false if damage has ended the visit. */
    boolean scanData(byte[] from, byte[] to, BiConsumer<byte[], byte[]> visitor);

    /** The extents in the replica's extent files. */
    interface Extents {
        Optional<ExtentRef> find(long volume, long idHigh, long idLow);

        void forEach(long volume, Consumer<ExtentRef> visitor);
    }
}
