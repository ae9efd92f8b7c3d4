package io.moorage.backup;

import io.moorage.backup.repository.Repository;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * The blobs of a file, as a list that can only be appended to. A file of 5 TiB has 1.3 million, so all but the last few take 32 bytes each,
 * instead of the 108 of a string. Not thread-safe.
 */
@NullMarked
final class BlobIds extends AbstractList<String> {
    private static final int ID_BYTES = 32;
    private static final int CHUNK_IDS = 256;

    private final List<byte[]> chunks = new ArrayList<>();
    private final List<String> tail = new ArrayList<>(1);

    @Override
    public boolean add(String id) {
        if (!Repository.isId(id)) {
            throw new IllegalArgumentException("'" + id + "' is no id of a blob");
        }
        tail.add(id);
        if (tail.size() == CHUNK_IDS) {
            chunks.add(HexFormat.of().parseHex(String.join("", tail)));
            tail.clear();
        }
        return true;
    }

    @Override
    public String get(int index) {
        int chunk = Objects.checkIndex(index, size()) / CHUNK_IDS;
        int within = index % CHUNK_IDS;
        return chunk == chunks.size()
                ? tail.get(within)
                : HexFormat.of().formatHex(chunks.get(chunk), within * ID_BYTES, (within + 1) * ID_BYTES);
    }

    @Override
    public int size() {
        return chunks.size() * CHUNK_IDS + tail.size();
    }
}
