package io.moorage.it.nemesis.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.admin.control.ManagedVolume.Phase;
import io.moorage.client.cluster.LossTolerance;
import io.moorage.it.nemesis.health.HealthOracle.Fsck;
import io.moorage.it.nemesis.health.HealthOracle.Told;
import io.moorage.it.nemesis.health.StoredFile.Kind;
import io.moorage.it.nemesis.health.StoredFile.Outcome;
import io.moorage.it.nemesis.health.StoredFile.Reading;
import io.moorage.protocol.stripe.ErasureCode;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The oracle accepts the truth, and catches each false statement by itself. */
class HealthOracleTest {
    private static final LossTolerance NONE = new LossTolerance(0, 0, 0);
    private static final LossTolerance ONE_DISK = new LossTolerance(1, 0, 0);
    private static final StoredFile CURRENT = new StoredFile("v", Kind.LARGE, "a", 1, 0);
    private static final StoredFile PINNED = new StoredFile("v", Kind.SNAPSHOT, "b", 1, 7);
    private static final List<Reading> PINNED_IS_LOST =
            List.of(new Reading(CURRENT, Outcome.CORRECT, ""), new Reading(PINNED, Outcome.FAILED, "no copy"));
    private static final Fsck NAMES_PINNED = new Fsck(false, List.of(), List.of("b in snapshot s"), List.of());
    private static final List<String> ALERT = List.of("moorage_extents_missing 1.0");

    @Test
    void theTruthAboutALossPasses() {
        Told told = new Told("v", Phase.DEGRADED, NONE, ONE_DISK, NAMES_PINNED, ALERT);

        assertThat(HealthOracle.lies(told, PINNED_IS_LOST)).isEmpty();
        assertThat(HealthOracle.falseAlarms(told, PINNED_IS_LOST)).isEmpty();
        assertThat(HealthOracle.complaints(told)).hasSize(3);
    }

    @Test
    void eachReassuranceAboutALossIsALie() {
        Fsck clean = new Fsck(true, List.of(), List.of(), List.of());

        assertThat(HealthOracle.lies(new Told("v", Phase.READY, ONE_DISK, ONE_DISK, clean, List.of()), PINNED_IS_LOST))
                .containsExactly(
                        "the volume is Ready, but [v:b] cannot be read",
                        "fsck is clean, but [v:b] cannot be read",
                        "no metric raises an alert, but [v:b] cannot be read",
                        "its bytes may lose " + ONE_DISK + ", but [v:b] cannot be read",
                        "fsck does not name v:b");
    }

    @Test
    void fsckMustNameExactlyTheLostFilesOrSayThatItCannot() {
        Told wrongFile =
                new Told("v", Phase.DEGRADED, NONE, NONE, new Fsck(false, List.of("a"), List.of(), List.of()), ALERT);
        Told unsure = new Told(
                "v", Phase.DEGRADED, NONE, NONE, new Fsck(false, List.of(), List.of(), List.of("node-1")), ALERT);

        assertThat(HealthOracle.lies(wrongFile, PINNED_IS_LOST)).containsExactly("fsck does not name v:b");
        assertThat(HealthOracle.falseAlarms(wrongFile, PINNED_IS_LOST))
                .containsExactly("fsck of v names what is not lost: a");
        assertThat(HealthOracle.lies(unsure, PINNED_IS_LOST)).isEmpty();
    }

    @Test
    void noStatusExcusesWrongBytes() {
        Told told = new Told("v", Phase.UNAVAILABLE, NONE, NONE, NAMES_PINNED, ALERT);

        assertThat(HealthOracle.lies(told, List.of(new Reading(CURRENT, Outcome.WRONG, ""))))
                .containsExactly("a read of v:a returns wrong bytes");
    }

    @Test
    void aLossIsWithinTheToleranceIfAnyKindOfDomainCoversIt() {
        Layout layout = new Layout(new ErasureCode(2, 1), List.of("a1x", "a1y", "a2x", "b1x"));
        LossTolerance oneMachine = new LossTolerance(1, 1, 0);

        assertThat(layout.isWithin(oneMachine, List.of(0, 1))).isTrue();
        assertThat(layout.isWithin(oneMachine, List.of(0, 2))).isFalse();
    }
}
