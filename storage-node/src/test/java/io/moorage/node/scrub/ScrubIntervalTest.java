package io.moorage.node.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScrubIntervalTest {
    private static final long DAY = 86_400_000;
    private static final long CREATED = 1000 * DAY;

    private static ScrubInterval monthly(String node) {
        return new ScrubInterval(Duration.ofDays(30), node, CREATED);
    }

    @Test
    void nodesStartInTheLastQuarterOfTheInterval() {
        assertThat(IntStream.range(0, 100)
                        .mapToObj(node -> monthly("node-" + node).waitMs(null, CREATED) / DAY)
                        .distinct())
                .containsExactlyInAnyOrder(22L, 23L, 24L, 25L, 26L, 27L, 28L, 29L);
        assertThat(monthly("a").waitMs(null, CREATED + 30 * DAY)).isNotPositive();
        assertThat(monthly("a").waitMs(null, CREATED - DAY))
                .as("created with a clock that was ahead")
                .isNotPositive();
        assertThat(new ScrubInterval(Duration.ZERO, "a", CREATED).waitMs(null, 2 * CREATED))
                .isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void isOverdueByTheLastSuccessUnlessAScrubCatchesUp() {
        ScrubInterval interval = monthly("a");
        assertThat(interval.isOverdue(null, CREATED + 44 * DAY)).isFalse();
        assertThat(interval.isOverdue(null, CREATED + 46 * DAY)).isTrue();
        assertThat(new ScrubInterval(Duration.ZERO, "a", CREATED).isOverdue(null, 2 * CREATED))
                .isFalse();

        long upgraded = CREATED + 400 * DAY;
        ScrubProgress first = ScrubProgress.begin(0, upgraded, null);
        assertThat(interval.isOverdue(first, upgraded + 14 * DAY)).isFalse();
        assertThat(interval.isOverdue(first, upgraded + 16 * DAY)).isTrue();
        assertThat(interval.isOverdue(first.finish(upgraded + DAY), upgraded + DAY))
                .isFalse();
        assertThat(interval.isOverdue(first.partial().finish(upgraded + DAY), upgraded + DAY))
                .isTrue();
    }

    @Test
    void onlyAWholeScrubCountsAlsoAfterARestart(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("scrub.json");
        ScrubProgress whole = ScrubProgress.begin(0, CREATED + DAY, null).finish(CREATED + 2 * DAY);
        ScrubProgress.begin(0, CREATED + 40 * DAY, whole).partial().save(file);
        ScrubProgress partial = ScrubProgress.load(file).orElseThrow().finish(CREATED + 41 * DAY);
        assertThat(monthly("a").verifiedMs(partial)).isEqualTo(CREATED + DAY);
        assertThat(monthly("a").waitMs(partial, CREATED + 41 * DAY)).isEqualTo(30 * DAY / 4);

        Files.writeString(file, "{\"due\": 1, \"started\": 2, \"finished\": 3}");
        assertThat(monthly("a").verifiedMs(ScrubProgress.load(file).orElseThrow()))
                .as("by an earlier release")
                .isEqualTo(2);
    }
}
