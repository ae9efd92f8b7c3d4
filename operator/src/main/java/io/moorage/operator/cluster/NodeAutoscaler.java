package io.moorage.operator.cluster;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.moorage.crds.DesiredNodes;
import io.moorage.crds.PromisedSpace;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpec.NodeAutoscaling;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.crds.StorageClusterStatus.GroupStatus;
import io.moorage.operator.common.GoDuration;
import io.moorage.operator.common.Names;
import java.time.Instant;
import java.util.Optional;

/**
 * Decides {@link DesiredNodes} by how full the disks are, where spec.autoscaling is set. Adds a node when more than the target is
 * used. Removes one when the remaining nodes would stay 20 percentage points below the target. Changes the number by
 * one at a time, and only when nothing else changes; only the bounds minNodes and maxNodes apply at once.
 *
 * @param nodes the new number of storage nodes
 * @param reason why
 */
record NodeAutoscaler(int nodes, String reason) {
    /** Keeps the removal of a node from filling the others so far that one is added again at once. */
    private static final int REMOVAL_MARGIN_PERCENT = 20;

    /**
     * @param status the latest status, with used and total bytes of all nodes
     * @param settled whether nothing is being changed and all groups are at full strength
     */
    static Optional<NodeAutoscaler> decide(
            StorageCluster cluster, StorageClusterStatus status, boolean settled, Instant now) {
        NodeAutoscaling bounds = cluster.getSpec().autoscaling();
        int nodes = DesiredNodes.of(cluster);
        if (bounds == null) {
            return Optional.empty();
        }
        if (nodes < bounds.minNodes()) {
            return setNodes(bounds.minNodes(), "autoscaling.minNodes is " + bounds.minNodes());
        }
        if (nodes > bounds.maxNodes()) {
            return setNodes(bounds.maxNodes(), "autoscaling.maxNodes is " + bounds.maxNodes());
        }
        boolean coolingDown = status.lastScaleTime() != null
                && Instant.parse(status.lastScaleTime())
                        .plus(GoDuration.parse(bounds.coolDown()))
                        .isAfter(now);
        if (!settled || coolingDown || status.capacityBytes() == null || status.capacityBytes() == 0) {
            return Optional.empty();
        }
        double used = 100.0 * status.usedBytes() / status.capacityBytes();
        if (used > bounds.targetUsedPercent() && nodes < bounds.maxNodes()) {
            return setNodes(
                    nodes + 1,
                    Math.round(used) + "% of the disk space is used, more than the " + bounds.targetUsedPercent()
                            + "% of autoscaling.targetUsedPercent");
        }
        int mostReplicas = status.groups().stream()
                .map(GroupStatus::replicas)
                .filter(replicas -> replicas != null)
                .max(Integer::compare)
                .orElse(1);
        if (nodes > Math.max(bounds.minNodes(), mostReplicas) && keepsPromises(cluster, status)) {
            double usedAfterRemoval = used * nodes / (nodes - 1);
            if (usedAfterRemoval < bounds.targetUsedPercent() - REMOVAL_MARGIN_PERCENT) {
                return setNodes(
                        nodes - 1,
                        "with one storage node less, " + Math.round(usedAfterRemoval)
                                + "% of the disk space would be used, well below the " + bounds.targetUsedPercent()
                                + "% of autoscaling.targetUsedPercent");
            }
        }
        return Optional.empty();
    }

    /**
     * Writes a change to the cluster's annotations. Without a change, it removes a choice that the user has overridden, which would count
     * again if spec.nodes got its former value back. Fails with 409 if the cluster has changed since it was read.
     */
    static void record(
            StorageCluster cluster, Optional<NodeAutoscaler> change, String time, KubernetesClient kubernetes) {
        Optional<String> choice = DesiredNodes.annotationFor(
                cluster, change.map(NodeAutoscaler::nodes).orElse(DesiredNodes.of(cluster)));
        if (choice.equals(DesiredNodes.annotation(cluster))) {
            return;
        }
        ObjectNode patch = JsonNodeFactory.instance.objectNode();
        ObjectNode annotations = patch.putObject("metadata")
                .put("resourceVersion", cluster.getMetadata().getResourceVersion())
                .putObject("annotations")
                .put(DesiredNodes.ANNOTATION, choice.orElse(null));
        if (change.isPresent()) {
            // One patch for the number and the time: otherwise a crash in between would skip the cool-down.
            annotations.put(Names.AUTOSCALED_AT, time);
        }
        kubernetes.resource(cluster).patch(PatchContext.of(PatchType.JSON_MERGE), patch.toString());
    }

    /** Says why the cluster differs from spec.nodes. The operator cannot see a {@code kubectl scale} to the value that the field has. */
    static Optional<String> describeChoice(StorageCluster cluster) {
        return DesiredNodes.annotationFor(cluster, DesiredNodes.of(cluster))
                .map(choice -> "autoscaling has chosen " + DesiredNodes.of(cluster)
                        + " storage nodes; to return to spec.nodes, remove the annotation " + DesiredNodes.ANNOTATION);
    }

    /** Says that spec.nodes has replaced the choice. Even a raised spec.nodes can then remove nodes. */
    static Optional<String> describeOverride(StorageCluster cluster) {
        return DesiredNodes.annotation(cluster)
                .filter(any -> describeChoice(cluster).isEmpty())
                .map(choice -> "the cluster gets the " + DesiredNodes.of(cluster)
                        + " storage nodes of spec.nodes, which replaces the choice of autoscaling (" + choice + ")");
    }

    /** Whether the Volumes stay within spec.storage.overcommitPercent with one node less. */
    private static boolean keepsPromises(StorageCluster cluster, StorageClusterStatus status) {
        int nodes = DesiredNodes.of(cluster);
        return PromisedSpace.limitBytes(cluster, status.nodes()).stream()
                .allMatch(limit -> status.promisedBytes() <= limit / nodes * (nodes - 1));
    }

    private static Optional<NodeAutoscaler> setNodes(int nodes, String reason) {
        return Optional.of(new NodeAutoscaler(nodes, reason));
    }
}
