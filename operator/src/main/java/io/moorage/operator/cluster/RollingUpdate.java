package io.moorage.operator.cluster;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.readiness.Readiness;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpec.UpdateType;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.crds.StorageClusterStatus.UpdateStatus;
import io.moorage.operator.common.GoDuration;
import io.moorage.operator.common.Names;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The rolling update of storage nodes: decides which ones restart after an upgrade or another change of the pod template.
 *
 * <p>One node restarts at a time, the highest ordinal first. A stopping node transfers its leaderships before it stops.
 * The next node follows when all pods run and every group is at full strength again. Two kinds of pods restart earlier,
 * because they have nothing to lose and the change may repair them: those that are not ready and whose node does
 * not answer, and those whose groups have all been without a leader for more than a minute.
 *
 * <p>A node from before the last release keeps its groups from serving, and they may not get back to full strength while it runs. So the
 * update waits only a minute for the groups before it restarts such a node, and not for a pod on a dead machine. It stops if no new pod starts.
 *
 * <p>Nodes of versions before TLS have no certificate, and cannot talk to nodes that have one. Restarting them one at a time would split
 * every group, and the update would never end. So they restart all at once, whatever the state of the groups.
 *
 * @param restart the pods to delete now
 * @param status of the update; empty if none is under way
 * @param stuck why the update has not progressed within spec.updateStrategy.nodeTimeout; empty while it progresses
 * @param isHeld whether the next pod could restart, but the {@link UpdateTurn} does not allow it yet
 */
record RollingUpdate(List<Pod> restart, Optional<UpdateStatus> status, Optional<String> stuck, boolean isHeld) {
    private static final RollingUpdate NONE = new RollingUpdate(List.of(), Optional.empty(), Optional.empty());
    private static final String REVISION = "controller-revision-hash";
    /** Upper bound for the age of the informer cache, which may still show a pod that was deleted. */
    private static final Duration MAX_CACHE_AGE = Duration.ofSeconds(30);
    /** Longer than any election: a group without a leader for this time does not recover by itself. */
    private static final Duration MAX_ELECTION = Duration.ofMinutes(1);

    private RollingUpdate(List<Pod> restart, Optional<UpdateStatus> status, Optional<String> stuck) {
        this(restart, status, stuck, false);
    }

    /**
     * The health of the storage nodes. Immutable.
     *
     * @param answering names of the nodes that answer
     * @param withoutLeader names of those of them that have replicas, none in a group with a leader
     * @param beforeLastRelease names of those of them whose build is older than the last release
     * @param problem why the groups are not at full strength; empty if they are
     */
    record NodesHealth(
            Set<String> answering,
            Set<String> withoutLeader,
            Set<String> beforeLastRelease,
            Optional<String> problem) {}

    /**
     * Pure: depends on nothing but its arguments.
     *
     * @param waitsFor why healthy pods may not restart now; empty if they may
     */
    static RollingUpdate decide(
            StorageCluster cluster,
            StatefulSet nodes,
            Collection<Pod> pods,
            NodesHealth health,
            Optional<String> waitsFor,
            Instant now) {
        Optional<String> problem = health.problem();
        String revision = nodes.getStatus() == null ? null : nodes.getStatus().getUpdateRevision();
        if (revision == null || !UpdateTurn.isObserved(nodes)) {
            return NONE;
        }
        List<Pod> withoutCertificate =
                pods.stream().filter(RollingUpdate::lacksCertificate).toList();
        if (!withoutCertificate.isEmpty()) {
            return Names.isEncrypted(nodes.getSpec().getTemplate().getSpec())
                    ? issueCertificates(cluster, withoutCertificate, pods.size(), now)
                    : NONE;
        }
        List<Pod> outdated = pods.stream()
                .filter(pod ->
                        !revision.equals(revisionOf(pod)) && pod.getMetadata().getDeletionTimestamp() == null)
                .sorted(Comparator.comparing((Pod pod) ->
                                Names.ordinal(cluster, pod.getMetadata().getName()))
                        .reversed())
                .toList();
        if (outdated.isEmpty()) {
            return finish(cluster, problem, pods.size(), now);
        }
        int updated = pods.size() - outdated.size();
        if (cluster.getSpec().updateStrategy().type() == UpdateType.ON_DELETE) {
            return new RollingUpdate(
                    List.of(),
                    Optional.of(new UpdateStatus(
                            updated,
                            null,
                            null,
                            "spec.updateStrategy.type is OnDelete: delete these pods one after the other: "
                                    + names(outdated))),
                    Optional.empty());
        }
        Optional<String> restarting = restarting(cluster, nodes, pods, revision, health, now);
        if (restarting.isPresent()) {
            return waitFor(cluster, updated, restarting.get(), now);
        }
        // A pod that does not run has nothing to lose, and this change may repair it.
        Optional<Pod> broken = outdated.stream()
                .filter(pod -> !Readiness.isPodReady(pod)
                        && !health.answering().contains(pod.getMetadata().getName()))
                .findFirst();
        if (broken.isPresent()) {
            return restart(broken.get(), updated, now);
        }
        if (problem.isPresent()) {
            // The same is true of a node whose groups have had no leader for long.
            return outdated.stream()
                    .filter(pod -> {
                        String name = pod.getMetadata().getName();
                        return health.beforeLastRelease().contains(name)
                                ? waitsFor.isEmpty()
                                        && hasWaitedForLong(cluster, now)
                                        && !failsToStart(pods, revision, health)
                                : health.withoutLeader().contains(name) && isClusterUnreadyForLong(cluster, now);
                    })
                    .findFirst()
                    .map(pod -> restart(pod, updated, now))
                    .orElseGet(() -> waitFor(cluster, updated, problem.get(), now));
        }
        return waitsFor.map(why -> new RollingUpdate(
                        List.of(), Optional.of(new UpdateStatus(updated, null, null, why)), Optional.empty(), true))
                .orElseGet(() -> restart(outdated.get(0), updated, now));
    }

    /** Waits instead of restarting a pod whose claim is being deleted: Kubernetes would destroy its disk, which may have the only copy. */
    RollingUpdate sparingDisks(
            StorageCluster cluster, List<Pod> pods, List<PersistentVolumeClaim> claims, Instant now) {
        boolean asksUser =
                status.isPresent() && cluster.getSpec().updateStrategy().type() == UpdateType.ON_DELETE;
        return ClusterProblems.deletedClaims(asksUser ? pods : restart, claims)
                .map(why -> waitFor(cluster, status.orElseThrow().updatedNodes(), why, now))
                .orElse(this);
    }

    /**
     * Whether a pod is a running storage node of a version before TLS. Such a node is healthy, but the operator cannot
     * call it.
     */
    static boolean lacksCertificate(Pod pod) {
        return pod.getMetadata().getDeletionTimestamp() == null && !Names.isEncrypted(pod.getSpec());
    }

    private static RollingUpdate issueCertificates(
            StorageCluster cluster, List<Pod> withoutCertificate, int pods, Instant now) {
        boolean isManual = cluster.getSpec().updateStrategy().type() == UpdateType.ON_DELETE;
        String message = isManual
                ? "spec.updateStrategy.type is OnDelete: delete these pods all at once, because storage nodes without a"
                        + " certificate cannot talk to those with one: " + names(withoutCertificate)
                : "all storage nodes restart at once to get certificates; the cluster does not answer until they are back";
        String since = isManual ? null : now.truncatedTo(ChronoUnit.SECONDS).toString();
        return new RollingUpdate(
                isManual ? List.of() : withoutCertificate,
                Optional.of(new UpdateStatus(pods - withoutCertificate.size(), null, since, message)),
                Optional.empty());
    }

    private static List<String> names(List<Pod> pods) {
        return pods.stream().map(pod -> pod.getMetadata().getName()).toList();
    }

    /** Whether pods of a revision have got machines, but none of them answers. */
    private static boolean failsToStart(Collection<Pod> pods, String revision, NodesHealth health) {
        List<String> scheduled = names(pods.stream()
                .filter(pod -> revision.equals(revisionOf(pod))
                        && !pod.isMarkedForDeletion()
                        && pod.getSpec().getNodeName() != null)
                .toList());
        return !scheduled.isEmpty() && scheduled.stream().noneMatch(health.answering()::contains);
    }

    private static boolean hasWaitedForLong(StorageCluster cluster, Instant now) {
        return previous(cluster)
                .map(UpdateStatus::nodeStartedTime)
                .filter(since -> Instant.parse(since).plus(MAX_ELECTION).isBefore(now))
                .isPresent();
    }

    private static boolean isClusterUnreadyForLong(StorageCluster cluster, Instant now) {
        return cluster.getStatus() != null
                && cluster.getStatus().conditions().stream()
                        .anyMatch(condition -> condition.getType().equals(Moorage.READY)
                                && condition.getStatus().equals("False")
                                && Instant.parse(condition.getLastTransitionTime())
                                        .plus(MAX_ELECTION)
                                        .isBefore(now));
    }

    /** Why an earlier restart is not over yet. A terminating pod still answers, and looks healthy, for some seconds. */
    private static Optional<String> restarting(
            StorageCluster cluster,
            StatefulSet nodes,
            Collection<Pod> pods,
            String revision,
            NodesHealth health,
            Instant now) {
        Optional<String> terminating = pods.stream()
                .filter(pod -> pod.getMetadata().getDeletionTimestamp() != null)
                // On a dead machine, a pod outlives its grace period until the machine is deleted.
                .filter(pod -> health.beforeLastRelease().isEmpty()
                        || Instant.parse(pod.getMetadata().getDeletionTimestamp())
                                .isAfter(now))
                .map(pod -> "pod " + pod.getMetadata().getName() + " is terminating")
                .findFirst();
        if (terminating.isPresent()) {
            return terminating;
        }
        if (pods.size() < nodes.getSpec().getReplicas()) {
            return Optional.of(pods.size() + " of " + nodes.getSpec().getReplicas() + " pods exist");
        }
        // The cache may not show the last deletion yet.
        return previous(cluster)
                .filter(update -> update.currentNode() != null
                        && update.nodeStartedTime() != null
                        && Instant.parse(update.nodeStartedTime())
                                .plus(MAX_CACHE_AGE)
                                .isAfter(now)
                        && !isUpdated(pods, update.currentNode(), revision))
                .map(update -> "storage node " + update.currentNode() + " is restarting");
    }

    private static boolean isUpdated(Collection<Pod> pods, String node, String revision) {
        return pods.stream()
                .anyMatch(pod -> pod.getMetadata().getName().equals(node) && revision.equals(revisionOf(pod)));
    }

    private static RollingUpdate restart(Pod pod, int updated, Instant now) {
        return new RollingUpdate(
                List.of(pod),
                Optional.of(new UpdateStatus(
                        updated,
                        pod.getMetadata().getName(),
                        now.truncatedTo(ChronoUnit.SECONDS).toString(),
                        "storage node " + pod.getMetadata().getName() + " restarts with the new pod template")),
                Optional.empty());
    }

    /** All pods have the new template. The update ends when the groups are at full strength. */
    private static RollingUpdate finish(StorageCluster cluster, Optional<String> problem, int updated, Instant now) {
        return previous(cluster).isPresent() && problem.isPresent()
                ? waitFor(cluster, updated, problem.get(), now)
                : NONE;
    }

    private static RollingUpdate waitFor(StorageCluster cluster, int updated, String problem, Instant now) {
        String node = previous(cluster).map(UpdateStatus::currentNode).orElse(null);
        String since = previous(cluster)
                .map(UpdateStatus::nodeStartedTime)
                .orElse(now.truncatedTo(ChronoUnit.SECONDS).toString());
        Duration timeout = GoDuration.parse(cluster.getSpec().updateStrategy().nodeTimeout());
        boolean late = since != null && Instant.parse(since).plus(timeout).isBefore(now);
        Optional<String> stuck = late
                ? Optional.of((node == null ? "the storage nodes have" : "storage node " + node + " has")
                        + " not recovered for "
                        + cluster.getSpec().updateStrategy().nodeTimeout() + ": " + problem
                        + ". The update continues when this is resolved")
                : Optional.empty();
        return new RollingUpdate(List.of(), Optional.of(new UpdateStatus(updated, node, since, problem)), stuck);
    }

    private static Optional<UpdateStatus> previous(StorageCluster cluster) {
        return Optional.ofNullable(cluster.getStatus()).map(StorageClusterStatus::update);
    }

    private static String revisionOf(Pod pod) {
        return pod.getMetadata().getLabels() == null
                ? null
                : pod.getMetadata().getLabels().get(REVISION);
    }
}
