package io.moorage.client.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.moorage.client.transfer.FragmentPlan.Run;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Extent;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FragmentPlanTest {

    private static final int MIB = 1 << 20;

    private final List<Extent> file = new ArrayList<>();
    private long ids;

    private Extent stored(int length, int storedLength) {
        return Extent.newBuilder()
                .setIdHigh(++ids)
                .setLength(length)
                .setStoredLength(storedLength)
                .build();
    }

    private void add(int count, int length) {
        IntStream.range(0, count).forEach(i -> file.add(stored(length, length)));
    }

    @Test
    void smallExtentsAreJoinedAndLongOnesStay() {
        add(10, 8 * MIB);
        assertThat(FragmentPlan.of(file, 1)).isEmpty();
        add(100, 4096);
        add(1, 8 * MIB);
        assertThat(FragmentPlan.of(file, 1))
                .extracting(Run::offset, Run::length)
                .containsExactly(tuple(80L * MIB, 100L * 4096));
    }

    @Test
    void anExtentIsCopiedWhenMostOfItIsDeadUnlessItIsBorrowed() {
        file.add(stored(5 * MIB, 8 * MIB));
        file.add(stored(MIB, 8 * MIB).toBuilder().setOwnerId(2).build());
        assertThat(FragmentPlan.of(file, 1)).isEmpty();
        file.add(stored(MIB, 8 * MIB));
        assertThat(FragmentPlan.of(file, 1))
                .extracting(Run::offset, Run::length)
                .containsExactly(tuple(6L * MIB, (long) MIB));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4096, MIB, 16 * MIB})
    void aCrowdedFileHasARunHoweverFarItsWritesAreApart(int gap) {
        while (file.size() < FragmentPlan.CROWDED_EXTENTS) {
            add(1, 512);
            file.add(
                    gap % 4096 == 0
                            ? stored(gap, gap)
                            : Extent.newBuilder().setHole(true).setLength(gap).build());
        }
        assertThat(FragmentPlan.of(file, 1).get(0).length())
                .isGreaterThan(2L * gap)
                .isLessThanOrEqualTo(StoreLimits.MAX_EXTENT_BYTES);
    }
}
