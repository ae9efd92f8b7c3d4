package io.moorage.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.moorage.crds.CommonTypes.DeletionPolicy;
import io.moorage.crds.NodeStatusBuilder;
import io.moorage.crds.SelfHealingBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.crds.StorageSpecBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class DiskReplacementTest {
    private static final Instant SILENT_SINCE = Instant.parse("2026-01-01T12:00:00Z");
    private static final String LOST = "main-node-2";

    private final Pod unschedulable = new PodBuilder()
            .withNewMetadata()
            .withName(LOST)
            .endMetadata()
            .withNewStatus()
            .addNewCondition()
            .withType("PodScheduled")
            .withStatus("False")
            .withReason("Unschedulable")
            .endCondition()
            .endStatus()
            .build();
    private final PersistentVolumeClaim claim = claim(SILENT_SINCE.minusSeconds(3600));

    private String after = "1h";
    private DeletionPolicy whenMachineDrained = DeletionPolicy.RETAIN;
    private String id = LOST + ".a";
    private Integer[] members = {0, 1, 2};
    private int silent = 1;
    private boolean isSafe = true;

    @Test
    void givesUpDiskAfterTheConfiguredTime() {
        assertThat(isReplaced(unschedulable, claim, Duration.ofMinutes(59))).isFalse();
        assertThat(isReplaced(unschedulable, claim, Duration.ofMinutes(60))).isTrue();
        after = null;
        assertThat(isReplaced(unschedulable, claim, Duration.ofDays(100))).isFalse();
    }

    @Test
    void givesUpNothingWhileOthersAreMissing() {
        silent = 2;
        assertThat(isReplaced(unschedulable, claim, Duration.ofDays(1))).isFalse();
        silent = 1;
        isSafe = false;
        assertThat(isReplaced(unschedulable, claim, Duration.ofDays(1))).isFalse();
    }

    @Test
    void keepsDiskOfPodThatHasAMachine() {
        Pod running = new PodBuilder(unschedulable).withNewStatus().endStatus().build();
        assertThat(isReplaced(running, claim, Duration.ofDays(1))).isFalse();
        Pod stopping = new PodBuilder(running)
                .editMetadata()
                .withDeletionTimestamp(SILENT_SINCE.plusSeconds(3600).toString())
                .endMetadata()
                .build();
        assertThat(isReplaced(stopping, claim, Duration.ofMinutes(64))).isFalse();
        assertThat(isReplaced(stopping, claim, Duration.ofMinutes(66)))
                .as("its machine does not confirm that it has stopped")
                .isTrue();
    }

    @Test
    void keepsDiskOfNodeThatNeverAnswered() {
        id = null;
        assertThat(isReplaced(unschedulable, claim, Duration.ofDays(1))).isFalse();
    }

    @Test
    void doesNotGiveUpTheReplacement() {
        assertThat(isReplaced(unschedulable, claim(SILENT_SINCE.plusSeconds(3600)), Duration.ofDays(1)))
                .isFalse();
    }

    @Test
    void givesUpDiskOfDrainedMachineOnlyIfItIsKnownToBeEmpty() {
        members = new Integer[] {0, 1};
        assertThat(isReplaced(unschedulable, claim, Duration.ZERO))
                .as("with Retain")
                .isFalse();
        whenMachineDrained = DeletionPolicy.DELETE;
        assertThat(isReplaced(unschedulable, claim, Duration.ZERO)).isTrue();
        members = new Integer[] {0, 1, 2};
        assertThat(isReplaced(unschedulable, claim, Duration.ZERO))
                .as("a member")
                .isFalse();
        members = new Integer[] {0, 1};
        id = null;
        assertThat(isReplaced(unschedulable, claim, Duration.ZERO))
                .as("never answered")
                .isFalse();
    }

    private boolean isReplaced(Pod pod, PersistentVolumeClaim of, Duration silence) {
        StorageCluster cluster = SnapshotBuilder.cluster(StorageClusterSpecBuilder.builder()
                .nodes(3)
                .storage(StorageSpecBuilder.builder()
                        .whenMachineDrained(whenMachineDrained)
                        .build())
                .selfHealing(
                        SelfHealingBuilder.builder().replaceDiskAfter(after).build())
                .build());
        cluster.setStatus(StorageClusterStatusBuilder.builder()
                .nodes(List.of(NodeStatusBuilder.builder()
                        .name(LOST)
                        .id(id)
                        .silentSince(SILENT_SINCE.toString())
                        .build()))
                .build());
        SnapshotBuilder nodes = SnapshotBuilder.nodes(3).group(1, members);
        for (int i = 0; i < silent; i++) {
            nodes.silent(2 - i);
        }
        return DiskReplacement.decide(
                        cluster, nodes.build(), isSafe, List.of(pod), List.of(of), SILENT_SINCE.plus(silence))
                .isPresent();
    }

    private static PersistentVolumeClaim claim(Instant created) {
        return new PersistentVolumeClaimBuilder()
                .withNewMetadata()
                .withName("data-" + LOST)
                .withCreationTimestamp(created.toString())
                .endMetadata()
                .build();
    }
}
