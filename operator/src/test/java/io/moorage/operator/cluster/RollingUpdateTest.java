package io.moorage.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetBuilder;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpec.UpdateStrategy;
import io.moorage.crds.StorageClusterSpec.UpdateType;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.crds.StorageClusterStatus.UpdateStatus;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.operator.common.Names;
import io.moorage.operator.common.StatusConditions;
import io.moorage.protocol.errors.Reason;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Test;

class RollingUpdateTest {
    private static final Instant NOW = Instant.parse("2026-01-01T12:00:00Z");
    private static final Optional<String> FINE = Optional.empty();
    private static final Optional<String> FLAW = Optional.of("group 1 has no leader");

    @Test
    void doesNothingWhenAllPodsAreUpdated() {
        RollingUpdate update = decide(SnapshotBuilder.cluster(3), FLAW, pod(0, "new", true), pod(1, "new", true));
        assertThat(update.restart()).isEmpty();
        assertThat(update.status()).isEmpty();
    }

    @Test
    void restartsHighestOutdatedOrdinal() {
        RollingUpdate update =
                decide(SnapshotBuilder.cluster(3), FINE, pod(0, "old", true), pod(1, "old", true), pod(2, "new", true));
        assertThat(update.restart())
                .singleElement()
                .satisfies(pod -> assertThat(pod.getMetadata().getName()).isEqualTo("main-node-1"));
        assertThat(update.status())
                .hasValueSatisfying(status -> assertThat(status.updatedNodes()).isEqualTo(1));
    }

    @Test
    void restartsNoPodWhoseClaimIsBeingDeleted() {
        StorageCluster cluster = SnapshotBuilder.cluster(3);
        var claims = List.of(new PersistentVolumeClaimBuilder()
                .withNewMetadata()
                .withName("data-main-node-1")
                .withDeletionTimestamp(NOW.toString())
                .endMetadata()
                .build());
        for (boolean isReady : List.of(true, false)) {
            RollingUpdate update = decide(cluster, FINE, pod(0, "old", true), pod(1, "old", isReady));
            assertThat(update.sparingDisks(cluster, List.of(), List.of(), NOW).restart())
                    .hasSize(1);
            RollingUpdate spared = update.sparingDisks(cluster, List.of(), claims, NOW);
            assertThat(spared.restart()).isEmpty();
            assertThat(spared.status().orElseThrow().message()).contains("data-main-node-1");
        }
        StorageCluster manual = SnapshotBuilder.cluster(StorageClusterSpecBuilder.builder()
                .updateStrategy(new UpdateStrategy(UpdateType.ON_DELETE, null, null))
                .build());
        Pod pod = pod(1, "old", true);
        RollingUpdate advice = decide(manual, FINE, pod).sparingDisks(manual, List.of(pod), claims, NOW);
        assertThat(advice.status().orElseThrow().message())
                .contains("data-main-node-1")
                .doesNotContain("delete these");
    }

    @Test
    void waitsWhileGroupHasProblem() {
        RollingUpdate update = decide(SnapshotBuilder.cluster(3), FLAW, pod(0, "old", true), pod(1, "new", true));
        assertThat(update.restart()).isEmpty();
        assertThat(update.stuck()).isEmpty();
        assertThat(update.status())
                .hasValueSatisfying(status -> assertThat(status.message()).contains("no leader"));
    }

    @Test
    void restartsBrokenPodDespiteProblems() {
        RollingUpdate update = decide(SnapshotBuilder.cluster(3), FLAW, pod(0, "old", false), pod(1, "old", true));
        assertThat(update.restart())
                .singleElement()
                .satisfies(pod -> assertThat(pod.getMetadata().getName()).isEqualTo("main-node-0"));
    }

    @Test
    void restartsOnlyBrokenPodsWhileTheUpdateHasToWait() {
        Optional<String> closed = Optional.of("the next window opens tomorrow");
        Pod healthy = pod(1, "old", true);
        RollingUpdate update = RollingUpdate.decide(
                SnapshotBuilder.cluster(3), set(1L, 1L), List.of(healthy), health(FINE), closed, NOW);
        assertThat(update.restart()).isEmpty();
        assertThat(update.status()).map(UpdateStatus::message).isEqualTo(closed);
        assertThat(RollingUpdate.decide(
                                SnapshotBuilder.cluster(3),
                                set(1L, 1L),
                                List.of(healthy, pod(0, "old", false)),
                                health(FLAW),
                                closed,
                                NOW)
                        .restart())
                .singleElement()
                .satisfies(pod -> assertThat(pod.getMetadata().getName()).isEqualTo("main-node-0"));
    }

    @Test
    void waitsForTerminatingPod() {
        Pod ending = new PodBuilder(pod(2, "old", true))
                .editMetadata()
                .withDeletionTimestamp("2026-01-01T11:59:59Z")
                .endMetadata()
                .build();
        RollingUpdate update =
                decide(SnapshotBuilder.cluster(3), FINE, pod(0, "old", true), pod(1, "old", true), ending);
        assertThat(update.restart()).isEmpty();
        assertThat(update.status())
                .hasValueSatisfying(status -> assertThat(status.message()).contains("main-node-2"));
    }

    @Test
    void waitsForMissingPod() {
        StatefulSet set = set(1L, 1L);
        set.getSpec().setReplicas(3);
        List<Pod> pods = List.of(pod(0, "old", true), pod(1, "old", true));
        assertThat(RollingUpdate.decide(SnapshotBuilder.cluster(3), set, pods, health(FINE), Optional.empty(), NOW)
                        .restart())
                .isEmpty();
    }

    @Test
    void waitsForDeletedPodThatCacheStillShows() {
        StorageCluster cluster = SnapshotBuilder.cluster(3);
        cluster.setStatus(StorageClusterStatusBuilder.builder()
                .update(new UpdateStatus(0, "main-node-2", "2026-01-01T11:59:58Z", ""))
                .build());
        Pod[] pods = {pod(0, "old", true), pod(1, "old", true), pod(2, "old", true)};
        assertThat(decide(cluster, FINE, pods).restart()).isEmpty();
        cluster.setStatus(StorageClusterStatusBuilder.builder()
                .update(new UpdateStatus(0, "main-node-2", "2026-01-01T11:59:20Z", ""))
                .build());
        assertThat(decide(cluster, FINE, pods).restart()).hasSize(1);
    }

    @Test
    void nodeThatAnswersIsNotBroken() {
        RollingUpdate update = RollingUpdate.decide(
                SnapshotBuilder.cluster(3),
                set(1L, 1L),
                List.of(pod(0, "old", false)),
                new RollingUpdate.NodesHealth(Set.of("main-node-0"), Set.of(), Set.of(), FLAW),
                Optional.empty(),
                NOW);
        assertThat(update.restart()).isEmpty();
    }

    @Test
    void restartsNodeWhoseGroupsHaveHadNoLeaderForLong() {
        List<Pod> pods = List.of(pod(0, "old", true), pod(1, "old", true), pod(2, "old", true));
        Set<String> all = Set.of("main-node-0", "main-node-1", "main-node-2");
        StorageCluster cluster = SnapshotBuilder.cluster(3);
        cluster.setStatus(StorageClusterStatusBuilder.builder()
                .conditions(new StatusConditions(null, 1L, NOW)
                        .set(Moorage.READY, false, Reason.GROUPS_NOT_READY, "")
                        .list())
                .build());
        RollingUpdate.NodesHealth health = new RollingUpdate.NodesHealth(all, Set.of("main-node-1"), Set.of(), FLAW);
        assertThat(RollingUpdate.decide(cluster, set(1L, 1L), pods, health, Optional.empty(), NOW.plusSeconds(30))
                        .restart())
                .isEmpty();
        assertThat(RollingUpdate.decide(cluster, set(1L, 1L), pods, health, Optional.empty(), NOW.plusSeconds(61))
                        .restart())
                .singleElement()
                .satisfies(pod -> assertThat(pod.getMetadata().getName()).isEqualTo("main-node-1"));
        assertThat(RollingUpdate.decide(
                                cluster,
                                set(1L, 1L),
                                pods,
                                new RollingUpdate.NodesHealth(all, Set.of(), Set.of(), FLAW),
                                Optional.empty(),
                                NOW.plusSeconds(61))
                        .restart())
                .isEmpty();
    }

    @Test
    void restartsANodeFromBeforeTheLastReleaseAlthoughAGroupLacksAMember() {
        Pod third = pod(2, "new", false);
        List<Pod> pods = List.of(pod(0, "old", true), pod(1, "old", true), third);
        Set<String> both = Set.of("main-node-0", "main-node-1");
        StorageCluster cluster = SnapshotBuilder.cluster(3);
        cluster.setStatus(StorageClusterStatusBuilder.builder()
                .update(new UpdateStatus(1, "main-node-2", NOW.toString(), ""))
                .build());
        BiFunction<Set<String>, Integer, List<Pod>> restarts = (older, seconds) -> RollingUpdate.decide(
                        cluster,
                        set(1L, 1L),
                        pods,
                        new RollingUpdate.NodesHealth(both, Set.of(), older, FLAW),
                        Optional.empty(),
                        NOW.plusSeconds(seconds))
                .restart();
        assertThat(restarts.apply(both, 30)).isEmpty();
        assertThat(restarts.apply(both, 61)).containsExactly(pods.get(1));
        assertThat(restarts.apply(Set.of(), 61)).isEmpty();

        third.getSpec().setNodeName("machine");
        assertThat(restarts.apply(both, 61)).as("the new build does not start").isEmpty();
        third.getMetadata().setDeletionTimestamp(NOW.plusSeconds(90).toString());
        assertThat(restarts.apply(both, 61)).as("a pod is terminating").isEmpty();
        assertThat(restarts.apply(both, 91)).as("its machine is dead").containsExactly(pods.get(1));
    }

    @Test
    void findsNodesWithoutLeader() {
        assertThat(SnapshotBuilder.nodes(3).group(1, 0, 1).leaderless().build().nodesWithoutLeader())
                .containsExactlyInAnyOrder("main-node-0", "main-node-1");
        assertThat(SnapshotBuilder.nodes(3).group(1, 0, 1).build().nodesWithoutLeader())
                .isEmpty();
        assertThat(SnapshotBuilder.nodes(3).group(1, 0, 1).silent(0).build().nodesWithoutLeader())
                .containsExactly("main-node-1");
    }

    @Test
    void reportsStuckUpdate() {
        StorageCluster cluster = SnapshotBuilder.cluster(3);
        cluster.setStatus(StorageClusterStatusBuilder.builder()
                .update(new UpdateStatus(1, "main-node-1", "2026-01-01T11:44:00Z", ""))
                .build());
        RollingUpdate update = decide(cluster, FLAW, pod(0, "old", true), pod(1, "new", true));
        assertThat(update.restart()).isEmpty();
        assertThat(update.stuck())
                .hasValueSatisfying(
                        why -> assertThat(why).contains("main-node-1").contains("no leader"));
    }

    @Test
    void onDeleteRestartsNothing() {
        StorageCluster cluster = SnapshotBuilder.cluster(StorageClusterSpecBuilder.builder()
                .updateStrategy(new UpdateStrategy(UpdateType.ON_DELETE, null, null))
                .build());
        RollingUpdate update = decide(cluster, FINE, pod(0, "old", true));
        assertThat(update.restart()).isEmpty();
        assertThat(update.status())
                .hasValueSatisfying(status -> assertThat(status.message()).contains("main-node-0"));
    }

    @Test
    void nodesWithoutCertificateRestartAllAtOnceDespiteProblems() {
        Pod[] pods = {withoutCertificate(0), withoutCertificate(1), pod(2, "new", false)};
        StatefulSet former = withTemplate(withoutCertificate(0));
        assertThat(RollingUpdate.decide(
                                SnapshotBuilder.cluster(3), former, List.of(pods), health(FLAW), Optional.empty(), NOW)
                        .restart())
                .isEmpty();
        StatefulSet set = withTemplate(pod(0, "new", true));
        RollingUpdate update = RollingUpdate.decide(
                SnapshotBuilder.cluster(3), set, List.of(pods), health(FLAW), Optional.empty(), NOW);
        assertThat(update.restart()).containsExactly(pods[0], pods[1]);
        assertThat(update.status())
                .hasValueSatisfying(status ->
                        assertThat(status.message()).contains("all storage nodes restart at once", "certificates"));

        StorageCluster manual = SnapshotBuilder.cluster(StorageClusterSpecBuilder.builder()
                .updateStrategy(new UpdateStrategy(UpdateType.ON_DELETE, null, null))
                .build());
        update = RollingUpdate.decide(manual, set, List.of(pods), health(FLAW), Optional.empty(), NOW);
        assertThat(update.restart()).isEmpty();
        assertThat(update.status())
                .hasValueSatisfying(
                        status -> assertThat(status.message()).contains("all at once", "[main-node-0, main-node-1]"));
    }

    private static StatefulSet withTemplate(Pod pod) {
        return new StatefulSetBuilder(set(1L, 1L))
                .editSpec()
                .withNewTemplate()
                .withSpec(pod.getSpec())
                .endTemplate()
                .endSpec()
                .build();
    }

    private static Pod withoutCertificate(int ordinal) {
        return new PodBuilder(pod(ordinal, "old", true)).withNewSpec().endSpec().build();
    }

    @Test
    void waitsUntilKubernetesHasObservedTemplate() {
        StatefulSet set = set(2L, 1L);
        assertThat(RollingUpdate.decide(
                                SnapshotBuilder.cluster(3),
                                set,
                                List.of(pod(0, "old", true)),
                                health(FINE),
                                Optional.empty(),
                                NOW)
                        .restart())
                .isEmpty();
    }

    private static RollingUpdate decide(StorageCluster cluster, Optional<String> flaw, Pod... pods) {
        return RollingUpdate.decide(cluster, set(1L, 1L), List.of(pods), health(flaw), Optional.empty(), NOW);
    }

    private static RollingUpdate.NodesHealth health(Optional<String> flaw) {
        return new RollingUpdate.NodesHealth(Set.of(), Set.of(), Set.of(), flaw);
    }

    private static StatefulSet set(long generation, long snapshot) {
        return new StatefulSetBuilder()
                .withNewMetadata()
                .withGeneration(generation)
                .endMetadata()
                .withNewSpec()
                .withReplicas(1)
                .endSpec()
                .withNewStatus()
                .withObservedGeneration(snapshot)
                .withUpdateRevision("new")
                .endStatus()
                .build();
    }

    private static Pod pod(int ordinal, String revision, boolean ready) {
        return new PodBuilder()
                .withNewMetadata()
                .withName("main-node-" + ordinal)
                .addToLabels("controller-revision-hash", revision)
                .endMetadata()
                .withNewSpec()
                .addNewVolume()
                .withName(Names.TLS_VOLUME)
                .endVolume()
                .endSpec()
                .withNewStatus()
                .addNewCondition()
                .withType("Ready")
                .withStatus(ready ? "True" : "False")
                .endCondition()
                .endStatus()
                .build();
    }
}
