package io.moorage.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.moorage.node.extent.ExtentKey;
import io.moorage.node.store.extents.HeldExtents.ExtentCopy;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.protocol.v1.Extent;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class MissingExtentsTest {
    private static final ExtentRef EXTENT = new ExtentRef(1, 2, 3, 1000, 0);
    private static final ExtentKey KEY = MissingExtents.key(EXTENT);
    private static final ExtentCopy COPY =
            new ExtentCopy(EXTENT, ByteString.EMPTY, Extent.getDefaultInstance(), List.of());

    private long nowNanos;
    private final MissingExtents missing = new MissingExtents(() -> nowNanos);

    @Test
    void anExtentThatCannotBeFetchedIsMissingAtAnyAgeWhileItsHomeGroupIsSilent() {
        missing.add(EXTENT, 0);
        for (int hour = 0; hour < 48; hour++) {
            failDownload(true);
            assertThat(missing.overdue()).isEqualTo(1);
            assertThat(missing.doubtful()).containsExactly(KEY);
            pass(Duration.ofHours(1));
        }
        assertThat(missing.describe()).contains("whether they are in use");
    }

    @Test
    void anOverloadDoesNotWithdrawAKnownLoss() {
        missing.add(EXTENT, 0);
        failDownload(false);
        missing.postpone(EXTENT, "a peer is overloaded");
        assertThat(missing.unavailable()).isEqualTo(1);
    }

    @Test
    void theSumsAgreeWithTheExtents() {
        Random random = new Random(9);
        for (int step = 0; step < 5000; step++) {
            int id = random.nextInt(30);
            ExtentRef extent = new ExtentRef(id % 3, 0, id, 100 + id, 0);
            switch (random.nextInt(step % 100 == 0 ? 9 : 7)) {
                case 0 -> missing.add(extent, 0);
                case 1 -> missing.add(extent, 1);
                case 2 -> missing.add(new ExtentCopy(extent, ByteString.EMPTY, COPY.source(), List.of()), false);
                case 3 -> missing.remove(extent);
                case 4 -> missing.failed(extent, random.nextBoolean());
                case 5 -> missing.resolve(MissingExtents.key(extent), true);
                case 6 -> missing.next().ifPresent(download -> missing.attempted(download.extent()));
                case 7 -> missing.removeVolume(id % 3);
                default -> missing.clear();
            }
            pass(Duration.ofSeconds(3));
            List<ExtentRef> all = missing.all(30).orElseThrow();
            assertThat(missing.overdue()).isEqualTo(all.size());
            assertThat(missing.overdueBytes())
                    .isEqualTo(all.stream().mapToLong(ExtentRef::storedLength).sum());
            assertThat(missing.overdueOwners())
                    .hasSameElementsAs(all.stream().map(ExtentRef::volumeId).toList());
            assertThat(missing.unavailable())
                    .isBetween(0L, (long) all.size() - missing.doubtful().size());
        }
    }

    @Test
    void theAnswerUnusedHasToBeRepeated() {
        missing.add(EXTENT, 0);
        failDownload(true);
        missing.resolve(KEY, false);
        assertThat(missing.overdue()).isZero();
        assertThat(missing.doubtful()).isEmpty();

        pass(Duration.ofSeconds(21));
        failDownload(true);
        assertThat(missing.overdue()).isZero();
        assertThat(missing.doubtful()).containsExactly(KEY);

        pass(Duration.ofMinutes(2));
        assertThat(missing.overdue()).isEqualTo(1);
        missing.resolve(KEY, false);
        assertThat(missing.overdue()).isZero();
    }

    @Test
    void theAnswerUsedIsFinal() {
        missing.add(EXTENT, 0);
        failDownload(true);
        missing.resolve(KEY, false);
        missing.resolve(KEY, true);
        missing.resolve(KEY, false);

        assertThat(missing.overdueBytes()).isEqualTo(1000);
        assertThat(missing.doubtful()).isEmpty();
        assertThat(missing.describe()).contains("1 are in use");
    }

    @Test
    void noAnswerExcusesAnExtentThatWasNotTriedOrIsKnownToBeUsed() {
        missing.add(EXTENT, 0);
        missing.resolve(KEY, false);
        assertThat(missing.overdue()).isEqualTo(1);

        failDownload(false);
        missing.resolve(KEY, false);
        assertThat(missing.overdue()).isEqualTo(1);
        assertThat(missing.doubtful()).isEmpty();
    }

    @Test
    void aCopyFromAnotherGroupIsMissingOnceItHasFailed() {
        missing.add(COPY, true);
        assertThat(missing.overdue()).isZero();

        failDownload(true);
        assertThat(missing.overdue()).isEqualTo(1);
    }

    @Test
    void aCopyWhoseMoveMayHaveEndedIsMissingAtOnce() {
        missing.add(COPY, false);

        assertThat(missing.overdue()).isEqualTo(1);
        assertThat(missing.next().orElseThrow().source()).isEqualTo(COPY);
    }

    private void failDownload(boolean mayBeUnused) {
        assertThat(missing.next()).isPresent();
        missing.failed(EXTENT, mayBeUnused);
        missing.attempted(EXTENT);
    }

    private void pass(Duration time) {
        nowNanos += time.toNanos();
    }
}
