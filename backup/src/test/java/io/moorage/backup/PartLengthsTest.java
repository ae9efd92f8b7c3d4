package io.moorage.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.protocol.StoreLimits;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Cuts files that are too long for a test to store. */
@NullMarked
class PartLengthsTest {
    private static final long MIB = 1 << 20;

    @ParameterizedTest
    @CsvSource({"1, 1, 15", "100, 2, 15", "1000, 2, 52", "4096, 25, 17", "5120, 1, 528", "5120, 50, 15", "5120, 2000, 1"
    })
    void partsTakeLittleTimeAndFitTheLimitsOfAFileWithManyHoles(long gib, long mibPerSecond, long maxSeconds) {
        PartLengths lengths = new PartLengths();
        long size = gib << 30;
        long extents = 0;
        int parts = 0;
        for (long rest = size; rest > 0; parts++) {
            long part = Math.min(rest, lengths.next(size));
            rest -= part;
            assertThat(part).isLessThanOrEqualTo(maxSeconds * mibPerSecond * MIB);
            extents += PartLengths.hasRoomForHoles(size, extents, part, rest)
                    ? 2 * part / MIB
                    : Math.max(4, (part - 1) / StoreLimits.MAX_EXTENT_BYTES + 1);
            lengths.measured(part, part / MIB * 1_000_000_000 / mibPerSecond);
        }
        assertThat(parts).isLessThanOrEqualTo(StoreLimits.MAX_PARTS);
        assertThat(extents).isLessThanOrEqualTo(StoreLimits.MAX_EXTENTS);
    }
}
