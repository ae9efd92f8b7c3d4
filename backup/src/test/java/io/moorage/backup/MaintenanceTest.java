package io.moorage.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MaintenanceTest {
    @Test
    void everyFileHasOneTurnInACycleAlsoIfDaysAreSkipped() {
        List<Instant> runs = IntStream.of(0, 1, 3, 5, 6, 20, 30)
                .mapToObj(day -> Instant.EPOCH.plus(Duration.ofDays(day)))
                .toList();
        for (int i = 0; i < 100; i++) {
            String file = "pack-" + i;
            assertThat(IntStream.range(1, runs.size())
                            .filter(run -> Maintenance.rotation(runs.get(run - 1), runs.get(run))
                                    .isDue(file, 30)))
                    .hasSize(1);
        }
    }
}
