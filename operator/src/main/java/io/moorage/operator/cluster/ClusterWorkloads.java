package io.moorage.operator.cluster;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.PodResource;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.moorage.client.cluster.NodeReport;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageUser;
import io.moorage.operator.cluster.StorageClusterReconciler.OperatorEnvironment;
import io.moorage.operator.cluster.outside.ApiExposure;
import io.moorage.operator.cluster.outside.OutsideAccess;
import io.moorage.operator.cluster.resources.Applier;
import io.moorage.operator.cluster.resources.Applier.ApplyAction;
import io.moorage.operator.cluster.resources.Applier.ApplyResult;
import io.moorage.operator.cluster.resources.ClusterResources.HashedObject;
import io.moorage.operator.cluster.resources.ClusterResources.HashedResources;
import io.moorage.operator.cluster.resources.ClusterResources.ResourceCache;
import io.moorage.operator.cluster.resources.ClusterResources.ResourceInputs;
import io.moorage.operator.cluster.resources.HeldPods;
import io.moorage.operator.cluster.resources.MonitoringDiscovery;
import io.moorage.operator.cluster.resources.ServerSideApply;
import io.moorage.operator.cluster.resources.StorageClassChange;
import io.moorage.operator.cluster.resources.UnappliableException;
import io.moorage.operator.common.ClusterMemories;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Names;
import io.moorage.operator.tiering.ColdStoreStatuses;
import io.moorage.protocol.errors.Reason;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies the Kubernetes objects of storage clusters, and restarts the storage nodes whose pods are outdated. Thread-safe. */
final class ClusterWorkloads {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterWorkloads.class);

    private final OperatorEnvironment environment;
    private final ClusterInformers informers;
    private final EventRecorder events;
    private final Applier applier = new Applier(Set.copyOf(ClusterInformers.LABELLED_TYPES));
    private final ResourceCache resources;
    private final OutsideAccess outside;
    private final MonitoringDiscovery monitoring = new MonitoringDiscovery();

    ClusterWorkloads(
            ClusterMemories memories,
            OperatorEnvironment environment,
            ClusterInformers informers,
            EventRecorder events) {
        this.resources = new ResourceCache(memories);
        this.outside = new OutsideAccess(memories);
        this.environment = environment;
        this.informers = informers;
        this.events = events;
    }

    /** Creates, changes and removes objects. Pod templates stay as they are while the update has to wait. */
    void applyResources(ClusterRound round, Context<StorageCluster> context) {
        if (round.oneProcess.isPresent()) {
            return;
        }
        round.isStorageClassEditable = StorageClassChange.isEditable(
                round.cluster, informers.get(round.cluster, StatefulSet.class), round.claims);
        ApiExposure exposure = new ApiExposure(round.cluster, informers.get(round.cluster, Service.class));
        round.outside = outside.reconcile(
                round.cluster, exposure, informers.get(round.cluster, ConfigMap.class), context, round.now);
        round.busy |= !round.outside.pending().isEmpty();
        round.outside.problems().stream()
                .filter(problem -> problem.reason() == Reason.REJECTED_BY_KUBERNETES)
                .forEach(problem -> events.warning(round.cluster, problem.reason(), problem.message()));
        ResourceInputs inputs = new ResourceInputs(
                environment.image(),
                round.nodeCount.replicas(),
                MachineDrains.evictions(round.cluster, round.snapshot, round.draining, round.canLoseNode()),
                monitoring.adjust(environment.platform(), context.getClient(), round.now),
                // Only Secrets that the operator wrote: a spec could name any Secret of the namespace.
                Stream.concat(
                                informers.get(round.cluster, StorageUser.class).stream()
                                        .flatMap(user -> Names.writtenSecret(user).stream()),
                                ColdStoreStatuses.secrets(round.cluster))
                        .toList());
        HashedResources desired;
        try {
            desired = resources.get(round.cluster, inputs);
        } catch (UnappliableException e) {
            round.report(events, e.reason(), e.getMessage());
            return;
        }
        List<HasMetadata> pods = Stream.of(StatefulSet.class, Deployment.class, ConfigMap.class)
                .flatMap(type -> informers.get(round.cluster, type).stream())
                .map(HasMetadata.class::cast)
                .toList();
        boolean changesPods = HeldPods.areNeeded(desired.desired(), pods);
        round.turn = UpdateTurn.decide(
                round.cluster, () -> context.getPrimaryCache().list(), environment.release(), changesPods, round.now);
        round.updateWaits = changesPods && round.turn.waitsFor().isPresent();
        for (HashedObject built : desired.desired()) {
            HashedObject object = exposure.complete(built, round.outside.hasTransport());
            try {
                ApplyResult result = applier.apply(
                        round.updateWaits ? HeldPods.keep(object, desired.desired(), pods) : object, context);
                // The budget follows the health of the groups, which is no change of the cluster.
                boolean isBudget = object.object() instanceof PodDisruptionBudget;
                // The mover is no part of an update, so other clusters do not wait for it.
                boolean isMover = Names.isOf(object.object(), Names.MOVER);
                if (result.action() == ApplyAction.CREATED || result.action() == ApplyAction.CHANGED && !isBudget) {
                    round.busy = true;
                    round.objectsChanged |= !isMover;
                    events.normal(
                            round.cluster,
                            result.action() == ApplyAction.CREATED ? Reason.CREATED : Reason.CHANGED,
                            object.object().getKind() + " "
                                    + object.object().getMetadata().getName());
                } else if (result.action() == ApplyAction.WAITING) {
                    round.busy = true;
                    if (!isMover) {
                        round.pendingObjects.add(result.message());
                    }
                }
            } catch (UnappliableException e) {
                round.report(events, e.reason(), e.getMessage());
            }
        }
        desired.obsolete().forEach(obsolete -> round.attempt(events, () -> applier.remove(obsolete, context)));
        // This must precede rollOut, which finds no update in a StatefulSet that Kubernetes has not observed yet.
        round.rollout = round.objectsChanged
                ? Optional.of("waiting for Kubernetes to act on the changed objects")
                : ClusterSummary.findRollout(
                        informers.get(round.cluster, StatefulSet.class),
                        round.nodePods,
                        informers.get(round.cluster, Deployment.class));
    }

    /** Deletes the pods that the {@link RollingUpdate} restarts next. */
    void rollOut(ClusterRound round, KubernetesClient kubernetes) {
        Optional<StatefulSet> nodes =
                informers.get(round.cluster, StatefulSet.class).stream().findFirst();
        if (nodes.isEmpty() || round.tls == null) {
            return;
        }
        Set<String> answering = round.snapshot.answering().values().stream()
                .map(node -> node.info().orElseThrow().getName())
                .collect(Collectors.toSet());
        RollingUpdate update = RollingUpdate.decide(
                        round.cluster,
                        nodes.get(),
                        round.nodePods,
                        new RollingUpdate.NodesHealth(
                                answering,
                                round.snapshot.nodesWithoutLeader(),
                                round.snapshot.nodes().stream()
                                        .filter(NodeReport::isBeforeLastRelease)
                                        .map(node -> node.info().orElseThrow().getName())
                                        .collect(Collectors.toSet()),
                                round.groupProblems.stream().findFirst()),
                        round.turn.waitsFor(),
                        round.now)
                .sparingDisks(round.cluster, round.nodePods, round.claims, round.now);
        round.update = Optional.of(update);
        round.updateWaits |= update.isHeld();
        round.busy |= update.status().isPresent() && !round.updateWaits;
        for (Pod pod : update.restart()) {
            PodResource current = kubernetes
                    .pods()
                    .inNamespace(pod.getMetadata().getNamespace())
                    .withName(pod.getMetadata().getName());
            // The cache may still show a deleted pod, whose successor has the same name.
            boolean exists = Optional.ofNullable(current.get())
                    .map(Pod::getMetadata)
                    .filter(found ->
                            found.getUid().equals(pod.getMetadata().getUid()) && found.getDeletionTimestamp() == null)
                    .isPresent();
            if (exists && round.attempt(events, () -> ServerSideApply.delete(pod, current::delete))) {
                String message = update.status().orElseThrow().message();
                LOG.info(
                        "StorageCluster {}: deleting pod {}: {}",
                        round.cluster.getMetadata().getName(),
                        pod.getMetadata().getName(),
                        message);
                events.normal(round.cluster, Reason.NODE_RESTARTS, message);
            }
        }
        update.stuck().ifPresent(why -> events.warning(round.cluster, Reason.UPDATE_STUCK, why));
    }

    /** Ends the cluster's {@link UpdateTurn} if its update is complete, so that the next cluster may begin. */
    void finishUpdateTurn(ClusterRound round) {
        if (isUpdated(round)) {
            round.turn = round.turn.finished();
        }
    }

    /**
     * Whether all storage nodes and API servers have the template that is in Kubernetes, and all groups are at full strength. A template that
     * Kubernetes rejects counts as updated: no pod runs it, so other clusters need not wait until it is corrected.
     */
    private boolean isUpdated(ClusterRound round) {
        return !round.objectsChanged
                && round.pendingObjects.isEmpty()
                && round.groupProblems.isEmpty()
                && round.update.filter(update -> update.status().isEmpty()).isPresent()
                && informers.get(round.cluster, StatefulSet.class).stream().anyMatch(UpdateTurn::isObserved)
                && informers.get(round.cluster, Deployment.class).stream()
                        .filter(deployment -> Names.isOf(deployment, Names.API_SERVER))
                        .anyMatch(UpdateTurn::isRolledOut);
    }
}
