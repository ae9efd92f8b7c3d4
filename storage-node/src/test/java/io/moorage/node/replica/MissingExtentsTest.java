package io.moorage.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.moorage.node.extent.ExtentKey;
import io.moorage.node.store.GroupStore.ExtentCopy;
import io.moorage.node.store.GroupStore.ExtentRef;
import io.moorage.protocol.v1.Extent;
import java.time.Duration;
import java.util.List;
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
