package io.moorage.operator.cluster;

import io.moorage.client.MoorageException;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.rpc.ClusterAdmin;
import io.moorage.crds.StorageCluster;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Names;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.v1.NodeInfo;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * The newest store format that all storage nodes of a cluster support. The nodes raise no group beyond it, so the previous release opens
 * every store until the last node is updated ({@code docs/development/design/upgrades.md}).
 *
 * <p>The operator keeps no record of it. The nodes report the last format that they were allowed, and a silent node counts with that one:
 * it supported the format when the operator allowed it.
 *
 * @param allowed 0 if it is not known
 * @param waitsFor why groups stay below a format that some nodes support; empty if they do not
 */
@NullMarked
record ClusterFormat(int allowed, Optional<String> waitsFor) {
    /** @param snapshot with the nodes in the order of their ordinals, also those that are being removed */
    static ClusterFormat of(StorageCluster cluster, ClusterSnapshot snapshot) {
        List<NodeReport> nodes = snapshot.nodes();
        int lastAllowed = nodes.stream()
                .flatMap(node -> node.info().stream())
                .mapToInt(NodeInfo::getAllowedFormat)
                .max()
                .orElse(0);
        int oldest = snapshot.groups().stream()
                .mapToInt(group -> group.description().getStoreFormat())
                .filter(format -> format > 0)
                .min()
                .orElse(Integer.MAX_VALUE);
        List<Integer> supported = nodes.stream()
                .map(node -> node.info().map(NodeInfo::getSupportedFormat).orElse(lastAllowed))
                .toList();
        int allowed = supported.stream().min(Integer::compare).orElse(0);
        int newest = supported.stream().max(Integer::compare).orElse(0);
        if (allowed == newest || oldest >= newest) {
            return new ClusterFormat(allowed, Optional.empty());
        }
        List<String> behind = IntStream.range(0, nodes.size())
                .filter(ordinal -> supported.get(ordinal) < newest)
                .mapToObj(ordinal -> Names.node(cluster, ordinal) + " (" + obstacle(nodes.get(ordinal)) + ")")
                .toList();
        return new ClusterFormat(
                allowed, Optional.of("store format " + newest + " waits for " + String.join(", ", behind)));
    }

    private static String obstacle(NodeReport node) {
        return node.info()
                .map(info -> node.isBeforeLastRelease()
                        ? "runs an older version"
                        : "its version or storage.max-format allows " + info.getSupportedFormat())
                .orElse("does not answer");
    }

    /** Makes a short call to each node that awaits the operator, and does not have the allowed format yet. */
    void announce(StorageCluster cluster, ClusterAdmin admin, List<NodeReport> nodes, EventRecorder events) {
        for (NodeReport node : nodes) {
            NodeInfo info = node.info().orElse(NodeInfo.getDefaultInstance());
            if (!info.hasAllowedFormat() || info.getAllowedFormat() == allowed) {
                continue;
            }
            try {
                admin.allowFormat(node.address(), allowed);
            } catch (MoorageException e) {
                events.stopped(
                        cluster,
                        Reason.FORMAT_NOT_ALLOWED,
                        info.getName(),
                        "cannot allow store format " + allowed + " on storage node " + info.getName()
                                + "; the operator will retry: " + e.getMessage());
            }
        }
    }
}
