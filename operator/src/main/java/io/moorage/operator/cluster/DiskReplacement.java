package io.moorage.operator.cluster;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus.NodeStatus;
import io.moorage.operator.common.GoDuration;
import io.moorage.operator.common.Names;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Gives up the disk of a storage node that was lost with its machine, where spec.selfHealing.replaceDiskAfter is set. A local disk
 * binds its pod to the machine, so that the pod cannot start elsewhere. Without the claim it starts with an empty disk, and copies its
 * replicas from the others.
 *
 * <p>One disk at a time, and only if every group has a healthy majority without it: so no data is given up that has no other copy.
 *
 * <p>Where disks leave with drained machines ({@link MachineDrains}), those that no group uses any more are given up at once.
 *
 * @param pod to be deleted with the claim
 */
record DiskReplacement(PersistentVolumeClaim claim, Pod pod, String message) {
    /** How long Kubernetes may take to confirm that a deleted pod has stopped, beyond its grace period. */
    private static final Duration STOP_TIMEOUT = Duration.ofMinutes(5);

    /**
     * @param cluster with the status of the previous round
     * @param isSafe whether every group has a healthy majority
     * @param pods of the storage nodes
     */
    static Optional<DiskReplacement> decide(
            StorageCluster cluster,
            ClusterSnapshot snapshot,
            boolean isSafe,
            List<Pod> pods,
            List<PersistentVolumeClaim> claims,
            Instant now) {
        if (cluster.getStatus() == null || !isSafe) {
            return Optional.empty();
        }
        return cluster.getStatus().nodes().stream()
                // A node without an id has never answered, so its disk may hold groups that the operator does not know.
                .filter(node -> node.silentSince() != null && node.id() != null)
                .filter(node -> isLost(node, cluster, snapshot, now) || wasEmptied(node, cluster, snapshot))
                .flatMap(node -> of(node, pods, claims, now).stream())
                .findFirst();
    }

    private static boolean isLost(NodeStatus node, StorageCluster cluster, ClusterSnapshot snapshot, Instant now) {
        String after = cluster.getSpec().selfHealing().replaceDiskAfter();
        long silent =
                snapshot.nodes().stream().filter(each -> !each.reachable()).count();
        return after != null
                && silent == 1
                && !Instant.parse(node.silentSince())
                        .plus(GoDuration.parse(after))
                        .isAfter(now);
    }

    private static boolean wasEmptied(NodeStatus node, StorageCluster cluster, ClusterSnapshot snapshot) {
        return MachineDrains.deletesDisks(cluster) && MachineDrains.isUnused(node.name(), snapshot);
    }

    private static Optional<DiskReplacement> of(
            NodeStatus node, List<Pod> pods, List<PersistentVolumeClaim> claims, Instant now) {
        Optional<Pod> pod = pods.stream()
                .filter(each -> each.getMetadata().getName().equals(node.name()))
                .filter(each -> cannotStart(each, now))
                .findFirst();
        // A claim that was created after the node stopped answering is already the replacement.
        Optional<PersistentVolumeClaim> claim = claims.stream()
                .filter(each -> each.getMetadata().getName().equals(Names.claim(node.name())))
                .filter(each -> Instant.parse(each.getMetadata().getCreationTimestamp())
                        .isBefore(Instant.parse(node.silentSince())))
                .findFirst();
        return pod.flatMap(stranded -> claim.map(lost -> new DiskReplacement(
                lost,
                stranded,
                "storage node " + node.name() + " has not answered since " + node.silentSince()
                        + " and cannot start on any machine; it starts with an empty disk, and copies its data from the"
                        + " others")));
    }

    /** Whether no machine can run the pod, or its machine does not confirm that it has stopped. */
    private static boolean cannotStart(Pod pod, Instant now) {
        if (pod.isMarkedForDeletion()) {
            // The time at which the grace period ends.
            return Instant.parse(pod.getMetadata().getDeletionTimestamp())
                    .plus(STOP_TIMEOUT)
                    .isBefore(now);
        }
        return pod.getStatus() != null
                && pod.getStatus().getConditions().stream()
                        .anyMatch(condition -> "PodScheduled".equals(condition.getType())
                                && "False".equals(condition.getStatus())
                                && "Unschedulable".equals(condition.getReason()));
    }
}
