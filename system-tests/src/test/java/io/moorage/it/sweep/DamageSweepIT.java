package io.moorage.it.sweep;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.it.sweep.Site.Layout;
import io.moorage.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A few rounds of the sweep, for the kinds of files that take most of a disk. bench/damage.sh runs all kinds with fresh seeds. */
@NullMarked
class DamageSweepIT {
    private static final Path COMMAND = Path.of("../moorage").toAbsolutePath().normalize();

    @Test
    void damageToAnOnlyCopyStaysWithItsFiles(@TempDir Path directory) throws IOException {
        try (Template template = new Template(Layout.SERVE, COMMAND, directory, FreePorts::cluster)) {
            play(template, 1, "BLOB", "FLIP", "RUNNING");
            play(template, 2, "TABLE", "DELETE", "KILLED");
            play(template, 3, "RESOURCES", "FLIP", "STOPPED");
            assertThat(play(template, 4, "EXTENTS", "CUT", "STOPPED").lost).isNotEmpty();
        }
    }

    @Test
    void damageToAllCopiesOfAFileCostsThatFile(@TempDir Path directory) throws IOException {
        try (Template template = new Template(Layout.CLUSTER, COMMAND, directory, FreePorts::cluster)) {
            assertThat(play(template, 5, "ALL_COPIES", "EXTENTS", "FLIP", "STOPPED").lost)
                    .hasSize(1);
        }
    }

    private static Round play(Template template, long seed, String... words) throws IOException {
        Round round = new Round(template, seed, Set.of(words));
        round.run();
        return round;
    }
}
