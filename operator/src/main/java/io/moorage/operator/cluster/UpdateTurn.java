package io.moorage.operator.cluster;

import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.DeploymentStatus;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpec.UpdateType;
import io.moorage.crds.StorageClusterSpec.UpdateWindow;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.operator.common.CronSchedule;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.GoDuration;
import io.moorage.operator.common.StatusConditions;
import io.moorage.protocol.errors.Reason;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Whether the pods of a cluster may be updated now.
 *
 * <p>Two things hold updates back: the windows in spec.updateStrategy, and a new release of the operator, which updates
 * one cluster after the other. The cluster that has the turn first records it in its status ({@code updatingTo}), and
 * starts in the next round. The others wait until it writes that it has finished ({@code release}). So they wait for ever
 * if it does not recover, and a new leader of the operator continues where the previous one stopped. Edits of a spec do not
 * wait for other clusters, because one team's mistake must not stop another team.
 *
 * <p>A cluster needs no turn if it has not been Ready for two minutes, or if the update to the former release has damaged it: the update may repair it. It waits
 * only while the cluster that has the turn is Degraded, because the new release may be the cause.
 *
 * @param waitsFor why no healthy pod may restart for an update; empty if it may
 * @param release for the status: with which release all pods were last updated; may be null
 * @param updatingTo for the status: the release to which the cluster is being updated; null if there is none
 */
record UpdateTurn(Optional<String> waitsFor, String release, String updatingTo) {
    /** Problems of the mover and of routes, which the turns do not protect. They are the last reasons of Degraded, so they hide no other. */
    private static final Set<Reason> UNPROTECTED = Set.of(
            Reason.MOVER_NOT_RUNNING, Reason.GATEWAY_API_MISSING, Reason.ROUTE_NOT_ACCEPTED, Reason.TRANSPORT_MISSING);

    /** The first calls of a new operator can time out. It then reports every cluster as not Ready for some seconds. */
    private static final Duration DOWN_AFTER = Duration.ofMinutes(2);

    /** Clusters that lack replicas come last: their update has to wait until they are at full strength, and would hold up others. */
    private static final Comparator<StorageCluster> ORDER = Comparator.comparing(
                    (StorageCluster cluster) -> !isUndegraded(cluster))
            .thenComparing(cluster -> cluster.getMetadata().getNamespace())
            .thenComparing(cluster -> cluster.getMetadata().getName());

    /** The turn of a cluster in which nothing is to be updated in this round. */
    static UpdateTurn unchanged(StorageCluster cluster) {
        return new UpdateTurn(Optional.empty(), release(cluster), updatingTo(cluster));
    }

    /**
     * Pure: depends on nothing but its arguments.
     *
     * @param all clusters that the operator manages
     * @param current release of the operator
     * @param changesPods whether the pod templates in Kubernetes differ from those of the spec and this release
     */
    static UpdateTurn decide(
            StorageCluster cluster,
            Supplier<Stream<StorageCluster>> all,
            String current,
            boolean changesPods,
            Instant now) {
        String release = release(cluster);
        String updatingTo = updatingTo(cluster);
        boolean hasTurn = current.equals(updatingTo);
        boolean isFree = isFree(cluster, current, now);
        Optional<String> closed = isFree || isManual(cluster) ? Optional.empty() : closedUntil(cluster, now);
        if (hasTurn) {
            // If the window closes while all is well, the others need not wait for the next one.
            boolean givesUp = closed.isPresent() && isUndegraded(cluster);
            return new UpdateTurn(closed, release, givesUp ? null : updatingTo);
        }
        if (!changesPods || isManual(cluster)) {
            return new UpdateTurn(closed, current, null);
        }
        if (closed.isPresent() || current.equals(release)) {
            return new UpdateTurn(closed, release, null);
        }
        Optional<String> before = all.get()
                .filter(other -> !isSame(other, cluster) && isBefore(other, cluster, current, now))
                .min(ORDER)
                .map(other -> "operator " + current + " updates one cluster after the other, and StorageCluster "
                        + name(other) + " is before this one" + problem(other));
        if (before.isPresent()) {
            return new UpdateTurn(before, release, updatingTo);
        }
        return isFree
                ? new UpdateTurn(Optional.empty(), current, null)
                : new UpdateTurn(Optional.of("this cluster is the next one to be updated"), release, current);
    }

    /** The turn after a round that found all pods updated and all groups at full strength. */
    UpdateTurn finished() {
        return waitsFor.isEmpty() && updatingTo != null ? new UpdateTurn(waitsFor, updatingTo, null) : this;
    }

    /** Whether the status of a StatefulSet is about its present template. */
    static boolean isObserved(StatefulSet nodes) {
        return nodes.getStatus() != null
                && nodes.getMetadata().getGeneration().equals(nodes.getStatus().getObservedGeneration());
    }

    /** Whether all pods of a Deployment have its present template, and are available. */
    static boolean isRolledOut(Deployment deployment) {
        DeploymentStatus status = deployment.getStatus();
        int desired = Objects.requireNonNullElse(deployment.getSpec().getReplicas(), 1);
        return status != null
                && deployment.getMetadata().getGeneration().equals(status.getObservedGeneration())
                // Kubernetes leaves out numbers that are 0.
                && Objects.requireNonNullElse(status.getReplicas(), 0) == desired
                && Objects.requireNonNullElse(status.getUpdatedReplicas(), 0) == desired
                && Objects.requireNonNullElse(status.getAvailableReplicas(), 0) == desired;
    }

    private static boolean isBefore(StorageCluster other, StorageCluster cluster, String current, Instant now) {
        if (CustomResources.isPaused(other)
                || other.isMarkedForDeletion()
                || isManual(other)
                || current.equals(release(other))) {
            return false;
        }
        boolean isFree = isFree(cluster, current, now);
        return current.equals(updatingTo(other))
                ? !isFree || !isUndegraded(other)
                : !isFree
                        && !isFree(other, current, now)
                        && closedUntil(other, now).isEmpty()
                        && ORDER.compare(other, cluster) < 0;
    }

    static boolean isManual(StorageCluster cluster) {
        return cluster.getSpec().updateStrategy().type() == UpdateType.ON_DELETE;
    }

    /** Whether a cluster is updated without a turn. */
    private static boolean isFree(StorageCluster cluster, String current, Instant now) {
        boolean isDamagedByUpdate =
                updatingTo(cluster) != null && !current.equals(updatingTo(cluster)) && !isUndegraded(cluster);
        return isDown(cluster, now) || isDamagedByUpdate;
    }

    /** What keeps a cluster from finishing its update, for the messages of the clusters that wait for it. */
    private static String problem(StorageCluster cluster) {
        return StatusConditions.find(cluster.getStatus().conditions(), Moorage.PROGRESSING)
                .filter(progressing -> Reason.UPDATE_STUCK.is(progressing.getReason()))
                .map(progressing -> ", but stuck: " + progressing.getMessage()
                        + ". To continue without it, set its spec.updateStrategy.type to OnDelete")
                .orElse("");
    }

    /** Why no update may start now; empty if one may. */
    static Optional<String> closedUntil(StorageCluster cluster, Instant now) {
        List<UpdateWindow> windows = cluster.getSpec().updateStrategy().windows();
        List<UpdateWindow> valid = windows.stream()
                .filter(window -> CronSchedule.findMistake(window.start(), window.timeZone(), now)
                        .isEmpty())
                .toList();
        if (windows.isEmpty() || valid.stream().anyMatch(window -> isOpen(window, now))) {
            return Optional.empty();
        }
        return Optional.of(valid.stream()
                        .flatMap(window -> CronSchedule.parse(window.start(), window.timeZone()).after(now).stream())
                        .min(Comparator.naturalOrder())
                        .map(next -> "the next window of spec.updateStrategy.windows opens at " + next)
                        .orElse("no window of spec.updateStrategy.windows ever opens")
                + "; remove the windows to update now");
    }

    private static boolean isOpen(UpdateWindow window, Instant now) {
        return CronSchedule.parse(window.start(), window.timeZone())
                .atOrBefore(now)
                .filter(start -> start.plus(GoDuration.parse(window.duration())).isAfter(now))
                .isPresent();
    }

    /** Why a window never opens; empty if all do. */
    static Optional<String> findMistake(StorageCluster cluster, Instant now) {
        return cluster.getSpec().updateStrategy().windows().stream()
                .flatMap(window -> CronSchedule.findMistake(window.start(), window.timeZone(), now).stream())
                .findFirst()
                .map(mistake -> "spec.updateStrategy.windows: " + mistake + "; this window never opens");
    }

    private static boolean isUndegraded(StorageCluster cluster) {
        return StatusConditions.find(cluster.getStatus().conditions(), Moorage.DEGRADED)
                .filter(degraded ->
                        degraded.getStatus().equals("False") || UNPROTECTED.contains(Reason.of(degraded.getReason())))
                .isPresent();
    }

    private static boolean isDown(StorageCluster cluster, Instant now) {
        return Optional.ofNullable(cluster.getStatus())
                .flatMap(status -> StatusConditions.find(status.conditions(), Moorage.READY))
                .map(ready -> !Moorage.isServing(ready)
                        // Until its update begins, such a cluster has its old API servers, which serve.
                        && !(Reason.FORMAT_TOO_OLD.is(ready.getReason()) && updatingTo(cluster) == null)
                        && !Instant.parse(ready.getLastTransitionTime())
                                .plus(DOWN_AFTER)
                                .isAfter(now))
                .orElse(true);
    }

    private static String release(StorageCluster cluster) {
        return Optional.ofNullable(cluster.getStatus())
                .map(StorageClusterStatus::release)
                .orElse(null);
    }

    private static String updatingTo(StorageCluster cluster) {
        return Optional.ofNullable(cluster.getStatus())
                .map(StorageClusterStatus::updatingTo)
                .orElse(null);
    }

    private static boolean isSame(StorageCluster one, StorageCluster other) {
        return name(one).equals(name(other));
    }

    private static String name(StorageCluster cluster) {
        return cluster.getMetadata().getNamespace() + "/"
                + cluster.getMetadata().getName();
    }
}
