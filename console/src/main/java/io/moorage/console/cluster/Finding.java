package io.moorage.console.cluster;

import io.moorage.console.web.Words;
import io.moorage.crds.Moorage;
import io.moorage.protocol.BuildVersion;
import io.moorage.sdk.model.ClusterState.ClusterCondition;
import io.moorage.sdk.model.HealthReport;
import io.moorage.sdk.model.JobInfo;
import io.moorage.sdk.model.NodeStatus;
import io.moorage.sdk.model.VolumeInfo;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Something that is wrong with the cluster, and what to do about it.
 *
 * @param isOutage whether requests fail because of it
 * @param alert heading of its runbook in docs/how-to/answer-alerts.md
 */
@NullMarked
public record Finding(boolean isOutage, String what, String remedy, String alert) {
    private static final String RUNBOOKS = BuildVersion.REPOSITORY + "/blob/main/docs/how-to/answer-alerts.md#";
    private static final int MAX_NAMES = 5;

    /** One failure may be a leader change. */
    private static final int MIN_JOB_FAILURES = 3;

    /** The nodes themselves tell these sooner than the operator does. */
    private static final Set<String> SEEN_LIVE = Set.of("NodesSilent", "DisksFull");

    public String runbook() {
        return RUNBOOKS + alert.toLowerCase(Locale.ROOT);
    }

    /** Returns this finding with a remedy for {@code moorage serve}, which has no pods and no other nodes. */
    Finding inOneProcess() {
        String own = switch (alert) {
            case "MoorageVolumeLocked", "MoorageJobKeepsFailing" -> remedy;
            case "MoorageDiskFull", "MoorageDiskFillsUp", "MoorageSpaceLow" ->
                "Enlarge the disk of the server's directory, or delete files and snapshots.";
            default -> "Run moorage status, and read the server's log with moorage logs serve.";
        };
        return new Finding(isOutage, what, own, alert);
    }

    /** Returns the findings, outages first. */
    static List<Finding> of(HealthReport health, List<ClusterCondition> conditions, List<JobInfo> jobs) {
        List<Finding> findings = new ArrayList<>();
        List<VolumeInfo> unavailable = inPhase(health, "Unavailable");
        List<VolumeInfo> locked = unavailable.stream()
                .filter(volume -> volume.encryption() != null
                        && volume.encryption().reason().equals("KeyUnavailable"))
                .toList();
        addVolumes(
                findings,
                true,
                locked,
                "locked",
                "Bring back the wrapping key in its Secret or in Vault.",
                "MoorageVolumeLocked");
        addVolumes(
                findings,
                true,
                unavailable.stream().filter(volume -> !locked.contains(volume)).toList(),
                "unavailable",
                "Bring back the nodes that have its replicas. It continues within seconds.",
                "MoorageGroupWithoutLeader");

        List<String> full = health.nodes().stream()
                .filter(node -> node.state().equals("Full"))
                .map(NodeStatus::name)
                .toList();
        if (!full.isEmpty()) {
            findings.add(new Finding(
                    true,
                    "the disk of " + names(full) + " is full",
                    "Raise spec.storage.size, add a node, or delete files and snapshots.",
                    "MoorageDiskFull"));
        }
        health.nodes().stream()
                .filter(node -> node.state().equals("Stopping"))
                .limit(MAX_NAMES)
                .forEach(node -> findings.add(new Finding(
                        false,
                        "storage node " + node.name() + " is stopping",
                        "Until it is back, its groups tolerate one failure less.",
                        "MoorageReplicasLost")));
        health.nodes().stream()
                .filter(node -> node.clockAheadMs() != 0)
                .limit(MAX_NAMES)
                .forEach(node -> findings.add(new Finding(
                        false,
                        "the clock of storage node " + node.name() + " is "
                                + Words.span(Math.abs(node.clockAheadMs()) / 1000)
                                + (node.clockAheadMs() > 0 ? " ahead" : " behind"),
                        "Synchronize the clocks of its machine and of the API server's.",
                        "MoorageClockSkew")));
        List<String> silent = health.nodes().stream()
                .filter(node -> !node.answers())
                .map(NodeStatus::name)
                .toList();
        if (!silent.isEmpty()) {
            findings.add(new Finding(
                    false,
                    "storage "
                            + (silent.size() == 1
                                    ? "node " + silent.get(0) + " does"
                                    : "nodes " + names(silent) + " do")
                            + " not answer",
                    "Look at its pod and its machine, and bring it back. Until then, its groups tolerate one failure less.",
                    "MoorageReplicasLost"));
        } else {
            addVolumes(
                    findings,
                    false,
                    inPhase(health, "Degraded"),
                    "degraded",
                    "Replicas catch up by themselves. If it stays, look at the conditions of the Volume.",
                    "MoorageReplicaLags");
        }
        conditions.stream()
                .filter(condition -> silent.isEmpty() || !condition.reason().equals("ReplicasNotReady"))
                .forEach(condition -> of(condition).ifPresent(findings::add));
        if (!health.reason().isEmpty()) {
            findings.add(new Finding(
                    health.status().equals("Unavailable"),
                    health.reason(),
                    "Look at the conditions and events of the StorageCluster.",
                    "MoorageClusterDegraded"));
        }
        jobs.stream()
                .filter(job -> job.failures() >= MIN_JOB_FAILURES)
                .limit(MAX_NAMES)
                .forEach(job -> findings.add(new Finding(
                        false,
                        "job " + job.id() + " keeps failing: " + job.lastError(),
                        "Remove the cause. The job retries by itself.",
                        "MoorageJobKeepsFailing")));
        return findings.stream()
                .sorted(Comparator.comparing(finding -> !finding.isOutage()))
                .toList();
    }

    private static Optional<Finding> of(ClusterCondition condition) {
        boolean holds = condition.status().equals("True");
        String what = condition.message();
        return Optional.ofNullable(
                switch (condition.type()) {
                    case Moorage.READY ->
                        holds
                                ? null
                                : new Finding(
                                        false,
                                        what,
                                        "Look at the pods of the cluster, and at their logs.",
                                        "MoorageClusterNotReady");
                    case Moorage.SPACE_LOW ->
                        holds
                                ? new Finding(false, what, "Add space before writes are refused.", "MoorageSpaceLow")
                                : null;
                    case Moorage.PROGRESSING ->
                        condition.reason().equals("UpdateStuck")
                                ? new Finding(
                                        false,
                                        what,
                                        "Read the log of that node. The update continues when it has recovered.",
                                        "MoorageUpdateStuck")
                                : null;
                    case Moorage.DEGRADED ->
                        !holds || SEEN_LIVE.contains(condition.reason())
                                ? null
                                : condition.reason().equals("MoverNotRunning")
                                        ? new Finding(
                                                false,
                                                what,
                                                "Look at the mover's pod, and at its log.",
                                                "MoorageMoverDown")
                                        : new Finding(
                                                false,
                                                what,
                                                "Look at the conditions and events of the StorageCluster.",
                                                "MoorageClusterDegraded");
                    default -> null;
                });
    }

    private static List<VolumeInfo> inPhase(HealthReport health, String phase) {
        return health.volumes().stream()
                .filter(volume -> volume.status().phase().equals(phase))
                .toList();
    }

    private static void addVolumes(
            List<Finding> findings,
            boolean isOutage,
            List<VolumeInfo> volumes,
            String state,
            String remedy,
            String alert) {
        if (!volumes.isEmpty()) {
            String names = names(volumes.stream().map(VolumeInfo::name).toList());
            findings.add(new Finding(
                    isOutage,
                    (volumes.size() == 1 ? "volume " + names + " is " : "volumes " + names + " are ") + state + ": "
                            + volumes.get(0).status().reason(),
                    remedy,
                    alert));
        }
    }

    private static String names(List<String> names) {
        return names.stream().limit(MAX_NAMES).collect(Collectors.joining(", "))
                + (names.size() > MAX_NAMES ? " and " + (names.size() - MAX_NAMES) + " more" : "");
    }
}
