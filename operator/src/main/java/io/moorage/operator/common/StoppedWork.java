package io.moorage.operator.common;

import io.moorage.crds.StorageClusterStatus.FurtherProblem;
import io.moorage.protocol.Reason;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Remembers the steps that fail in round after round, and that no condition shows, because they must not hold up other work or a
 * deployment tool. They go into status.furtherProblems of their cluster, and so become findings. Thread-safe.
 */
@NullMarked
final class StoppedWork {
    /** Shorter failures are usual while a node restarts. */
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** Longer than the pause between two rounds. A step that has not failed again for so long has succeeded, or is not needed any more. */
    private static final Duration FORGOTTEN_AFTER = Duration.ofSeconds(90);

    private static final int MAX_REMEMBERED = 10_000;

    private record Step(String cluster, String clusterUid, Reason reason, String resource) {}

    private record Failures(Instant first, Instant last, String message) {}

    private final Map<Step, Failures> failing = new LinkedHashMap<>();

    /** The cluster is NAMESPACE/NAME. Its UID is "" for a step of a volume, which outlives a cluster that is recreated. */
    synchronized void fail(
            String cluster, String clusterUid, Reason reason, String resource, String message, Instant now) {
        forgetOld(now);
        Step step = new Step(cluster, clusterUid, reason, resource);
        Failures former = failing.get(step);
        if (former != null || failing.size() < MAX_REMEMBERED) {
            failing.put(step, new Failures(former == null ? now : former.first(), now, message));
        }
    }

    /** Returns the oldest problem for each reason. */
    synchronized List<FurtherProblem> problems(String cluster, String clusterUid, Instant now) {
        forgetOld(now);
        Map<Reason, FurtherProblem> byReason = new EnumMap<>(Reason.class);
        failing.forEach((step, failures) -> {
            if (step.cluster().equals(cluster)
                    && (step.clusterUid().isEmpty() || step.clusterUid().equals(clusterUid))
                    && !failures.first().plus(PATIENCE).isAfter(failures.last())) {
                byReason.putIfAbsent(
                        step.reason(), new FurtherProblem(step.reason().toString(), failures.message()));
            }
        });
        return List.copyOf(byReason.values());
    }

    private void forgetOld(Instant now) {
        failing.values()
                .removeIf(failures -> failures.last().plus(FORGOTTEN_AFTER).isBefore(now));
    }
}
