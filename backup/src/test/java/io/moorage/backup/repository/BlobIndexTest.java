package io.moorage.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.backup.repository.BlobIndex.Location;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BlobIndexTest {
    private static final int PACKS = 800;
    private static final int BLOBS_PER_PACK = 1000;

    private static PackedBlob blob(int number) {
        String half = HexFormat.of().toHexDigits(Long.rotateLeft((number + 1) * 0x9e3779b97f4a7c15L, 32));
        return new PackedBlob(half + half, BlobType.DATA, number, number + 1, number + 2);
    }

    private static long mappedBytes() {
        return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(pool -> pool.getName().equals("mapped"))
                .mapToLong(BufferPoolMXBean::getTotalCapacity)
                .sum();
    }

    @Test
    void limitRefusesNewBlobsButNotStoredOnes() {
        try (BlobIndex index = new BlobIndex(1000)) {
            index.put(
                    "pack",
                    IntStream.range(0, 3000).mapToObj(BlobIndexTest::blob).toList());
            assertThat(index.find(blob(2999).id())).isPresent();
            assertThat(index.add(BlobType.DATA, blob(0).id())).isFalse();
            assertThatThrownBy(() -> index.add(BlobType.DATA, blob(3000).id()))
                    .hasMessageContaining("the limit is 1000");
        }
    }

    @Test
    void memoryMayBeLongerThanOneBuffer() {
        try (IndexMemory memory = new IndexMemory(16 << 20, 4 << 20)) {
            for (long position = 0; position < memory.size(); position += Long.BYTES) {
                memory.putLong(position, position);
            }
            assertThat(IntStream.range(0, 2 << 20).filter(i -> memory.getLong(8L * i) != 8L * i))
                    .isEmpty();
        }
    }

    @Test
    void largeIndexLeavesTheHeapAndKeepsAllLocations() {
        BlobIndex index = new BlobIndex(BlobIndex.MAX_BLOBS);
        try (index) {
            for (int pack = 0; pack < PACKS; pack++) {
                List<PackedBlob> blobs = IntStream.range(pack * BLOBS_PER_PACK, (pack + 1) * BLOBS_PER_PACK)
                        .mapToObj(BlobIndexTest::blob)
                        .toList();
                index.put("pack-" + pack, blobs);
            }
            assertThat(mappedBytes()).isGreaterThanOrEqualTo(64 << 20);
            assertThat(IntStream.range(0, PACKS * BLOBS_PER_PACK)
                            .filter(i -> !index.find(BlobType.DATA, blob(i).id())
                                    .equals(Optional.of(new Location("pack-" + i / BLOBS_PER_PACK, i, i + 1, i + 2)))))
                    .isEmpty();
            assertThat(index.find(BlobType.TREE, blob(0).id())).isEmpty();
            assertThat(index.find(blob(PACKS * BLOBS_PER_PACK).id())).isEmpty();
        }
        assertThatThrownBy(() -> index.find(blob(0).id())).hasMessage("the repository is closed");
    }
}
