package io.moorage.node.encryption;

import com.google.common.primitives.Longs;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.protocol.DataKey;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Decodes single records of a store that may be encrypted, for a salvage, which cannot rely on the trees of a {@link PagedStore}. */
@NullMarked
public final class StoredRecords {
    /** Reads a record as it is stored; null if there is none. Throws a {@link StoreIoException} if it is unreadable. */
    public interface Source {
        byte @Nullable [] get(Family family, byte[] key);
    }

    private final Source source;
    private final Optional<DataKey> dataKey;

    public StoredRecords(Source source, NodeKeys keys) {
        this.source = source;
        byte[] id = source.get(Family.META, SealedStore.KEY_ID);
        this.dataKey = keys.key(id == null ? DataKey.PLAIN : Longs.fromByteArray(id));
    }

    /** Whether the stored keys of a family are the addresses of pages. */
    public boolean isPaged(Family family) {
        return dataKey.isPresent() && PagedStore.hasNames(family);
    }

    public byte[] unseal(Family family, byte[] key, byte[] stored) {
        return dataKey.map(present -> SealedStore.unseal(present, family, key, stored))
                .orElse(stored);
    }

    /** Visits the plain records in a stored one. A leaf needs no parent for that: every leaf that exists is part of its tree. */
    public void decode(Family family, byte[] key, byte[] stored, BiConsumer<byte[], byte[]> visitor) {
        if (!isPaged(family)) {
            if (!Arrays.equals(key, SealedStore.KEY_ID)) {
                visitor.accept(key, unseal(family, key, stored));
            }
        } else if (ByteBuffer.wrap(key).getLong(Long.BYTES) != PagedStore.COUNTER) {
            TreePage page = TreePage.parse(unseal(family, key, stored));
            if (page.isLeaf()) {
                page.items().forEach(item -> visitor.accept(item.key(), item.value()));
            }
        }
    }

    /** Visits the ranges [from, to) of plain keys that are below the unreadable pages of a volume. */
    public void findGaps(Family family, long volume, BiConsumer<byte[], byte[]> gaps) {
        findGaps(
                family,
                PagedStore.address(volume, PagedStore.ROOT),
                Longs.toByteArray(volume),
                Longs.toByteArray(volume + 1),
                gaps);
    }

    private void findGaps(Family family, byte[] address, byte[] from, byte[] to, BiConsumer<byte[], byte[]> gaps) {
        TreePage page;
        try {
            byte[] stored = source.get(family, address);
            if (stored == null) {
                return;
            }
            page = TreePage.parse(unseal(family, address, stored));
        } catch (StoreIoException e) {
            gaps.accept(from, to);
            return;
        }
        List<TreePage.Item> children = page.isLeaf() ? List.of() : page.items();
        for (int i = 0; i < children.size(); i++) {
            findGaps(
                    family,
                    children.get(i).value(),
                    i == 0 ? from : children.get(i).key(),
                    i + 1 == children.size() ? to : children.get(i + 1).key(),
                    gaps);
        }
    }
}
