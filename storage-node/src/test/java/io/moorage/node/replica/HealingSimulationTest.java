package io.moorage.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** {@code bench/seeds.sh 10m HealingSimulationTest} tries other seeds. */
@NullMarked
class HealingSimulationTest {
    @Property(seed = "1")
    void nothingIsLostAllHealsAndClaimsAreTrue(@ForAll @LongRange(min = 1, max = 10) long seed) throws IOException {
        HealingSimulation.run(seed);
    }

    @Test
    void aSeedRepeatsItsRun() throws IOException {
        assertThat(HealingSimulation.run(1)).isEqualTo(HealingSimulation.run(1));
    }

    @Test
    void aMemberThatJoinsJustAfterAMoveCountsTheMovedExtentAsMissing() throws IOException {
        HealingSimulation.run(74);
    }

    @Test
    void aLossIsReportedAlthoughAFullDiskTriesNoDownload() throws IOException {
        HealingSimulation.run(114);
    }

    @Test
    void aGroupWithoutALeaderClaimsNoTolerance() throws IOException {
        HealingSimulation.run(1127);
    }

    @Test
    void aLeftoverReplicaDoesNotUndoAMoveAgainAndAgain() throws IOException {
        HealingSimulation.run(1165);
    }

    @Test
    void leadershipDoesNotAlternateWithAFullMemberDuringAMove() throws IOException {
        HealingSimulation.run(7035);
    }

    @Test
    void theShardOfAFormerSlotIsKeptWhileThatSlotIsVacant() throws IOException {
        HealingSimulation.run(7143);
    }
}
