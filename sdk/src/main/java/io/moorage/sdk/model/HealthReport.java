package io.moorage.sdk.model;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The health of the cluster.
 *
 * @param status Ready, Degraded or Unavailable. It judges only nodes and replicas, so a Ready cluster can have findings
 * @param publicVolumes what opens each of them to everybody
 * @param ruleWarnings doubtful rules, unusable issuers and paused webhooks, which are findings too; only for administrators
 * @param freeing how much deleted data is still on the disks; "" if there is next to none
 * @param checks the progress of each running {@code fsck}
 * @param kubernetesUnreachable whether the API server that answers lacks its connection to the Kubernetes API
 * @param findings all that is wrong, the worst first; null if no API server has answered
 */
@NullMarked
public record HealthReport(
        String status,
        String reason,
        String rebalancing,
        String healing,
        String spaceWarning,
        Map<String, String> publicVolumes,
        List<String> ruleWarnings,
        List<VolumeInfo> volumes,
        List<NodeStatus> nodes,
        String freeing,
        List<String> checks,
        boolean kubernetesUnreachable,
        @Omitted @Nullable List<Finding> findings) {
    /** For a report without findings. */
    public HealthReport(
            String status,
            String reason,
            String rebalancing,
            String healing,
            String spaceWarning,
            Map<String, String> publicVolumes,
            List<String> ruleWarnings,
            List<VolumeInfo> volumes,
            List<NodeStatus> nodes,
            String freeing,
            List<String> checks,
            boolean kubernetesUnreachable) {
        this(
                status,
                reason,
                rebalancing,
                healing,
                spaceWarning,
                publicVolumes,
                ruleWarnings,
                volumes,
                nodes,
                freeing,
                checks,
                kubernetesUnreachable,
                null);
    }

    /** For an API server that reaches Kubernetes. */
    public HealthReport(
            String status,
            String reason,
            String rebalancing,
            String healing,
            String spaceWarning,
            Map<String, String> publicVolumes,
            List<String> ruleWarnings,
            List<VolumeInfo> volumes,
            List<NodeStatus> nodes,
            String freeing,
            List<String> checks) {
        this(
                status,
                reason,
                rebalancing,
                healing,
                spaceWarning,
                publicVolumes,
                ruleWarnings,
                volumes,
                nodes,
                freeing,
                checks,
                false);
    }
    /** For a cluster that neither frees nor checks anything. */
    public HealthReport(
            String status,
            String reason,
            String rebalancing,
            String healing,
            String spaceWarning,
            Map<String, String> publicVolumes,
            List<String> ruleWarnings,
            List<VolumeInfo> volumes,
            List<NodeStatus> nodes) {
        this(
                status,
                reason,
                rebalancing,
                healing,
                spaceWarning,
                publicVolumes,
                ruleWarnings,
                volumes,
                nodes,
                "",
                List.of());
    }

    /** The answer to a probe. It has a reason if the server is not ready. */
    public record Probe(String status, @Omitted @Nullable String reason) {}
}
