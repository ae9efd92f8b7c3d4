package io.moorage.sdk.model;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The health of the cluster.
 *
 * @param status Ready, Degraded or Unavailable
 * @param publicVolumes what opens each of them to everybody
 * @param ruleWarnings grants and rules that match nothing; only for administrators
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
        List<NodeStatus> nodes) {
    /** The answer to a probe. It has a reason if the server is not ready. */
    public record Probe(String status, @Omitted @Nullable String reason) {}
}
