package io.moorage.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpec.UpdateStrategy;
import io.moorage.crds.StorageClusterSpec.UpdateType;
import io.moorage.crds.StorageClusterSpec.UpdateWindow;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.operator.common.StatusConditions;
import io.moorage.protocol.errors.Reason;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class UpdateTurnTest {
    /** A Wednesday. */
    private static final Instant NOW = Instant.parse("2026-01-07T12:00:00Z");

    private static final UpdateWindow SATURDAYS = new UpdateWindow("0 22 * * sat", "6h", "Europe/Berlin");

    private final StorageCluster a = cluster("a");
    private final StorageCluster b = cluster("b");
    private final StorageCluster c = cluster("c");

    @Test
    void newReleaseUpdatesOneClusterAfterTheOther() {
        UpdateTurn first = decide(a);
        assertThat(first.waitsFor()).as("it first claims its turn").isPresent();
        assertThat(first.updatingTo()).isEqualTo("new");
        assertThat(decide(b).waitsFor())
                .hasValueSatisfying(why -> assertThat(why).contains("files/a"));

        write(a, first);
        assertThat(decide(a).waitsFor()).isEmpty();
        assertThat(decide(b).waitsFor()).isPresent();

        write(a, decide(a).finished());
        assertThat(a.getStatus().release()).isEqualTo("new");
        assertThat(a.getStatus().updatingTo()).isNull();
        assertThat(decide(b).updatingTo()).isEqualTo("new");
        assertThat(decide(c).waitsFor())
                .hasValueSatisfying(why -> assertThat(why).contains("files/b"));
    }

    @Test
    void othersWaitForClusterThatDoesNotRecover() {
        write(a, decide(a));
        conditions(a, false, "UpdateStuck", "storage node a-node-2 has not recovered");
        assertThat(decide(a).waitsFor()).isEmpty();
        assertThat(decide(a).updatingTo()).isEqualTo("new");
        assertThat(decide(b).waitsFor())
                .hasValueSatisfying(why -> assertThat(why).contains("a-node-2", "updateStrategy.type to OnDelete"));

        strategy(a, UpdateType.ON_DELETE);
        assertThat(decide(b).updatingTo()).isEqualTo("new");
    }

    @Test
    void clusterThatIsNotReadyNeitherWaitsNorHoldsUpOthers() {
        conditions(a, false, "Settled", "");
        conditions(c, false, "Settled", "");
        assertThat(decide(b).updatingTo()).isEqualTo("new");
        assertThat(decide(c)).isEqualTo(new UpdateTurn(Optional.empty(), "new", null));
        c.setStatus(null);
        assertThat(decide(c)).as("a new cluster").isEqualTo(new UpdateTurn(Optional.empty(), "new", null));
    }

    @Test
    void clustersThatANewOperatorCouldNotReachAtFirstStillTakeTurns() {
        for (StorageCluster each : List.of(a, b, c)) {
            conditions(each, false, "Settled", "");
        }
        Instant soon = NOW.minusSeconds(1);
        assertThat(decide(a, soon).updatingTo()).isEqualTo("new");
        assertThat(decide(b, soon).waitsFor())
                .hasValueSatisfying(why -> assertThat(why).contains("files/a"));
    }

    @Test
    void outageDoesNotBringReleaseThatAnotherClusterIsStuckWith() {
        write(a, decide(a));
        damage(a);
        conditions(c, false, "Settled", "");
        assertThat(decide(c).waitsFor())
                .hasValueSatisfying(why -> assertThat(why).contains("files/a"));
        conditions(a, true, "Updating", "");
        assertThat(decide(c).waitsFor()).isEmpty();
    }

    @Test
    void editsDoNotWaitForOtherClusters() {
        write(a, decide(a));
        write(b, new UpdateTurn(Optional.empty(), "new", null));
        assertThat(decide(b).waitsFor()).isEmpty();
    }

    @Test
    void releaseThatChangesNoPodsNeedsNoTurn() {
        assertThat(UpdateTurn.decide(c, () -> Stream.of(a, b, c), "new", false, NOW))
                .isEqualTo(new UpdateTurn(Optional.empty(), "new", null));
    }

    @Test
    void updatesWaitForWindow() {
        strategy(a, UpdateType.ROLLING_UPDATE, SATURDAYS);
        assertThat(decide(a).waitsFor())
                .hasValueSatisfying(why -> assertThat(why).contains("2026-01-10T21:00:00Z"));
        assertThat(decide(b).updatingTo())
                .as("the next one need not wait for it")
                .isEqualTo("new");
        for (String open : List.of("2026-01-10T21:00:00Z", "2026-01-11T02:59:59Z")) {
            assertThat(decide(a, Instant.parse(open)).updatingTo()).isEqualTo("new");
        }
        assertThat(decide(a, Instant.parse("2026-01-11T03:00:00Z")).updatingTo())
                .isNull();
        conditions(a, false, "Settled", "");
        assertThat(decide(a).waitsFor()).as("an update may mend it").isEmpty();
    }

    @Test
    void clusterWithAnOldFormatBeginsItsUpdateInItsWindowAndThenFinishesIt() {
        strategy(a, UpdateType.ROLLING_UPDATE, SATURDAYS);
        conditions(a, false, "Settled", "");
        StatusConditions.find(a.getStatus().conditions(), Moorage.READY)
                .orElseThrow()
                .setReason("FormatTooOld");
        assertThat(decide(a).waitsFor()).isPresent();
        write(a, new UpdateTurn(Optional.empty(), "old", "new"));
        assertThat(decide(a).waitsFor()).isEmpty();
    }

    @Test
    void clusterGivesUpItsTurnWhenItsWindowClosesUnlessItIsDamaged() {
        strategy(a, UpdateType.ROLLING_UPDATE, SATURDAYS);
        write(a, new UpdateTurn(Optional.empty(), "old", "new"));
        assertThat(decide(a).updatingTo()).isNull();
        degrade(a, Reason.ROUTE_NOT_ACCEPTED);
        assertThat(decide(a).updatingTo()).isNull();
        damage(a);
        assertThat(decide(a).updatingTo()).isEqualTo("new");
        assertThat(decide(b).waitsFor()).isPresent();
    }

    @Test
    void clusterThatLacksReplicasComesLast() {
        damage(a);
        assertThat(decide(b).updatingTo()).isEqualTo("new");
        assertThat(decide(a).waitsFor()).isPresent();
    }

    @Test
    void nextReleaseRepairsDamagedClusterAtOnce() {
        write(c, new UpdateTurn(Optional.empty(), "old", "bad"));
        damage(c);
        assertThat(decide(c)).isEqualTo(new UpdateTurn(Optional.empty(), "new", null));
        assertThat(decide(a).updatingTo()).isEqualTo("new");
    }

    @Test
    void reportsWindowThatNeverOpens() {
        strategy(a, UpdateType.ROLLING_UPDATE, new UpdateWindow("0 0 31 2 *", "1h", null));
        assertThat(decide(a).waitsFor())
                .hasValueSatisfying(why -> assertThat(why).contains("ever opens"));
        assertThat(UpdateTurn.findMistake(a, NOW)).isPresent();
        assertThat(UpdateTurn.findMistake(b, NOW)).isEmpty();
    }

    private UpdateTurn decide(StorageCluster cluster) {
        return decide(cluster, NOW);
    }

    private UpdateTurn decide(StorageCluster cluster, Instant now) {
        return UpdateTurn.decide(cluster, () -> Stream.of(c, b, a), "new", true, now);
    }

    private static StorageCluster cluster(String name) {
        StorageCluster cluster = new StorageCluster();
        cluster.setMetadata(
                new ObjectMetaBuilder().withName(name).withNamespace("files").build());
        cluster.setSpec(StorageClusterSpecBuilder.builder().build());
        cluster.setStatus(StorageClusterStatusBuilder.builder().release("old").build());
        conditions(cluster, true, "Settled", "");
        return cluster;
    }

    private static void conditions(StorageCluster cluster, boolean ready, String progressing, String message) {
        cluster.setStatus(StorageClusterStatusBuilder.builder(cluster.getStatus())
                .conditions(new StatusConditions(null, 1L, NOW.minusSeconds(120))
                        .set(Moorage.READY, ready, Reason.READY, "")
                        .set(Moorage.PROGRESSING, false, Reason.of(progressing), message)
                        .set(Moorage.DEGRADED, false, Reason.WHOLE, "")
                        .list())
                .build());
    }

    private static void damage(StorageCluster cluster) {
        degrade(cluster, Reason.REPLICAS_NOT_READY);
    }

    private static void degrade(StorageCluster cluster, Reason reason) {
        cluster.setStatus(StorageClusterStatusBuilder.builder(cluster.getStatus())
                .conditions(new StatusConditions(cluster.getStatus().conditions(), 1L, NOW)
                        .set(Moorage.DEGRADED, true, reason, "")
                        .list())
                .build());
    }

    private static void strategy(StorageCluster cluster, UpdateType type, UpdateWindow... windows) {
        cluster.setSpec(StorageClusterSpecBuilder.builder(cluster.getSpec())
                .updateStrategy(new UpdateStrategy(type, null, List.of(windows)))
                .build());
    }

    private static void write(StorageCluster cluster, UpdateTurn turn) {
        cluster.setStatus(StorageClusterStatusBuilder.builder(cluster.getStatus())
                .release(turn.release())
                .updatingTo(turn.updatingTo())
                .build());
    }
}
