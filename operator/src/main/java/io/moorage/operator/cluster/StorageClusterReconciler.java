package io.moorage.operator.cluster;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.inbound.SimpleInboundEventSource;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;
import io.micrometer.core.instrument.MeterRegistry;
import io.moorage.admin.placement.RelocationRules;
import io.moorage.client.MoorageClient;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.crds.Moorage;
import io.moorage.crds.Snapshot;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.crds.StorageClusterStatus.TlsStatus;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.crds.Volume;
import io.moorage.operator.cluster.certificates.ClusterCertificates;
import io.moorage.operator.cluster.certificates.ClusterCertificates.CertificateRound;
import io.moorage.operator.cluster.certificates.ClusterCertificates.FormerKeyUse;
import io.moorage.operator.cluster.groups.GroupManager;
import io.moorage.operator.cluster.groups.GroupTasks;
import io.moorage.operator.cluster.resources.ClusterResources.Platform;
import io.moorage.operator.cluster.resources.HeldPods;
import io.moorage.operator.cluster.resources.UnappliableException;
import io.moorage.operator.common.ClusterClients;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.Names;
import io.moorage.operator.common.OneProcess;
import io.moorage.operator.common.Origin;
import io.moorage.operator.keys.KeyTasks;
import io.moorage.operator.keys.S3KeyCheck;
import io.moorage.operator.mover.MoverSupervision;
import io.moorage.operator.mover.Movers;
import io.moorage.operator.tiering.ColdStoreStatuses;
import io.moorage.operator.volume.DeletedVolumes;
import io.moorage.protocol.BuildVersion;
import io.moorage.protocol.InProcess;
import io.moorage.protocol.TimeScale;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles StorageClusters.
 *
 * <p>The reconciler is level-triggered. Every round reads Kubernetes from informer caches, queries all storage nodes,
 * makes the next safe step in each area, and writes what it saw to the status and to events. Only the resource's status
 * carries over from one round to the next, so that the operator can be killed at any point. A round follows 10 s after
 * the last one, 1 s while something is being changed, and at once when a watched object changes or a change of a group
 * ends.
 *
 * <p>The steps of a round, in their order:
 *
 * <ol>
 *   <li>{@link ClusterCertificates} issues and renews certificates.
 *   <li>{@link NodeCount} decides how many storage nodes there are. Nodes are drained before they are removed.
 *   <li>{@link MachineDrains} decides which storage nodes may be evicted, and which must be emptied first.
 *   <li>{@link UpdateTurn} decides whether pods may be updated now, or wait for a window or for another cluster.
 *   <li>{@link ClusterWorkloads} creates and updates the Kubernetes objects. {@link HeldPods} leaves waiting pods as they are.
 *   <li>{@link ScrubSchedule} starts scrubs that are due.
 *   <li>{@link ClusterFormat} tells the storage nodes which store format they may use, before they get new groups.
 *   <li>{@link GroupManager} creates, heals and balances Raft groups, in threads of its own.
 *   <li>{@link KeyTasks} unlocks and locks encrypted groups, and changes their keys.
 *   <li>{@link RollingUpdate} deletes at most one outdated pod, and only while all groups are at full strength. Nodes of
 *       versions before TLS restart all at once.
 *   <li>{@link MoverSupervision} tells the mover about the cluster. The mover moves, rewrites, frees and audits extents.
 *   <li>{@link DiskReplacement} gives up a disk whose machine was lost or drained.
 *   <li>{@link DeletedVolumes} deletes data whose Volume or Snapshot was deleted.
 *   <li>{@link DiskGrowth} enlarges disks that fill up.
 *   <li>{@link NodeAutoscaler} changes spec.nodes, and only while nothing else changes.
 * </ol>
 *
 * <p>When a StorageCluster is deleted, Kubernetes deletes the objects that it owns.
 *
 * <p>Java Operator SDK runs at most one round per cluster at a time, and rounds of several clusters in parallel.
 * Thread-safe.
 */
@ControllerConfiguration(name = "storagecluster", triggerReconcilerOnAllEvents = true)
@GradualRetry(maxAttempts = -1, initialInterval = 1000, intervalMultiplier = 2, maxInterval = 60_000)
public final class StorageClusterReconciler implements Reconciler<StorageCluster> {
    private static final Logger LOG = LoggerFactory.getLogger(StorageClusterReconciler.class);
    private static final Duration BUSY_INTERVAL = Duration.ofSeconds(1);
    private static final Duration IDLE_INTERVAL = TimeScale.pause(Duration.ofSeconds(10));

    /** No node can be lost there, and nothing can be healed. */
    private static final Duration ONE_PROCESS_IDLE_INTERVAL = Duration.ofSeconds(30);

    /**
     * Where the operator runs.
     *
     * @param image of clusters whose spec names none
     */
    public record OperatorEnvironment(String image, Platform platform, Optional<OneProcess> oneProcess) {
        /** For clusters of pods. */
        public OperatorEnvironment(String image, Platform platform) {
            this(image, platform, Optional.empty());
        }

        /** Identifies the operator's version and default image. When it changes, pods are updated although their spec is the same. */
        String release() {
            return BuildVersion.CURRENT + " with " + image;
        }
    }

    private final ClusterWorkloads workloads;
    private final ClusterCertificates certificates;
    private final Consumer<StorageCluster> onDeleted;
    private final EventRecorder events;
    private final GroupTasks groupTasks;
    private final GroupManager groupManager;
    private final MoverSupervision mover;
    private final KeyTasks keyTasks;
    private final Map<String, S3KeyCheck> s3KeyChecks = new ConcurrentHashMap<>();

    private final DeletedVolumes deletedVolumes;
    private final ScrubSchedule scrubs;
    private final ColdStoreStatuses coldTier;
    private final ClusterObserver observer;
    private final ClusterMetrics metrics;
    private final ClusterInformers informers;
    private final Optional<OneProcess> oneProcess;
    private final InstantSource clock;
    private final SimpleInboundEventSource<StorageCluster> endedGroupTasks =
            new SimpleInboundEventSource<>("group-work");

    /** @param onDeleted called when a cluster has been deleted */
    public StorageClusterReconciler(
            OperatorEnvironment environment,
            KubernetesClient kubernetes,
            ClusterClients clients,
            ClusterCertificates certificates,
            Consumer<StorageCluster> onDeleted,
            EventRecorder events,
            MeterRegistry registry,
            GroupTasks groupTasks,
            Movers movers,
            DeletedVolumes deletedVolumes,
            InstantSource clock) {
        this.oneProcess = environment.oneProcess();
        this.informers = new ClusterInformers(oneProcess.isEmpty());
        this.workloads = new ClusterWorkloads(environment, informers, events);
        this.certificates = certificates;
        this.onDeleted = onDeleted;
        this.events = events;
        this.groupTasks = groupTasks;
        this.groupManager = new GroupManager(groupTasks, events);
        this.mover = new MoverSupervision(
                movers, cluster -> certificates.apiRoleCertificate(cluster, kubernetes), events, clock);
        this.keyTasks = new KeyTasks(kubernetes, mover::eraseColdObjects, events, clock);
        this.deletedVolumes = deletedVolumes;
        this.scrubs = new ScrubSchedule(events);
        this.coldTier = new ColdStoreStatuses(events, registry);
        this.observer = new ClusterObserver(clients, kubernetes);
        this.metrics = new ClusterMetrics(registry);
        this.clock = clock;
    }

    @Override
    public List<EventSource<?, StorageCluster>> prepareEventSources(EventSourceContext<StorageCluster> context) {
        List<EventSource<?, StorageCluster>> all = new ArrayList<>(informers.prepare(context));
        all.add(endedGroupTasks);
        return all;
    }

    @Override
    public UpdateControl<StorageCluster> reconcile(StorageCluster cluster, Context<StorageCluster> context) {
        if (context.isPrimaryResourceDeleted()) {
            forget(cluster);
            return UpdateControl.noUpdate();
        }
        CustomResources.removeFormerFinalizers(cluster, context);
        if (cluster.isMarkedForDeletion()) {
            // Kubernetes deletes the cluster's objects before the cluster; they must not be created again.
            return UpdateControl.noUpdate();
        }
        Instant now = clock.instant();
        boolean paused = CustomResources.isPaused(cluster);
        List<Pod> pods = informers.get(cluster, Pod.class);
        // One process needs no certificates for its groups. So the first round starts those, and the second one,
        // meanwhile, makes these.
        boolean defersCertificates = oneProcess.isPresent() && cluster.getStatus() == null;
        CertificateRound tls = defersCertificates
                ? new CertificateRound(new TlsStatus(null, null, null), Optional.empty(), true)
                : reconcileCertificates(cluster, pods, context, now);
        Map<Boolean, List<Pod>> podsByIsNode = pods.stream()
                .filter(pod -> !Names.isOf(pod, Names.MOVER))
                .collect(Collectors.partitioningBy(
                        pod -> Names.ordinal(cluster, pod.getMetadata().getName()) >= 0));
        int replicas = informers.get(cluster, StatefulSet.class).stream()
                .mapToInt(set -> set.getSpec().getReplicas())
                .max()
                .orElse(oneProcess.isPresent() ? 1 : 0);
        ClusterSnapshot snapshot = tls.status() == null
                ? ClusterObserver.withoutAnswers(cluster, replicas, "the cluster has no certificates yet")
                : observer.observe(cluster, replicas, podsByIsNode.get(true), now);
        NodeCount nodeCount = NodeCount.decide(cluster, replicas, snapshot);
        ClusterRound round = new ClusterRound(cluster, tls.status(), snapshot, podsByIsNode, nodeCount, informers, now);
        round.draining.addAll(MachineDrains.nodesToEmpty(cluster, round.nodePods, context.getClient()));
        round.nodeRefusal = informers.get(cluster, StatefulSet.class).stream()
                .flatMap(set -> PodRefusals.ofStatefulSet(set, round.nodePods, context.getClient()).stream())
                .findFirst();
        round.oneProcess = oneProcess;
        round.busy = tls.busy();
        tls.problem().ifPresent(problem -> round.report(events, problem.reason(), problem.message()));
        scrubs.reportDamage(cluster, snapshot.nodes());
        if (!paused) {
            act(round, context);
            if (workloads.isUpdated(round)) {
                round.turn = round.turn.finished();
            }
        }
        String moverAddress = oneProcess.isPresent() ? InProcess.MOVER : Names.moverAddress(cluster, pods);
        assignMover(round, moverAddress);
        StorageClusterStatus status = ClusterStatusAssembler.status(
                round,
                groupTasks,
                mover.rebalancing(cluster).orElse(null),
                informers.get(cluster, Volume.class),
                deletedVolumes.list(cluster),
                informers.get(cluster, Deployment.class).stream()
                        .filter(each -> Names.isOf(each, Names.API_SERVER))
                        .findFirst(),
                informers.get(cluster, Service.class),
                paused);
        status = StorageClusterStatusBuilder.builder(status)
                .coldStores(coldTier.status(cluster, mover.coldSurvey(cluster)))
                .healing(mover.healing(cluster).orElse(null))
                .moverAddress(moverAddress)
                .volumesWithLostKeys(s3KeyCheck(cluster).verdict().volumes())
                .build();
        if (!paused) {
            status = autoscale(round, status, context.getClient());
        }
        metrics.update(cluster, status, round.promisedBytes, now);
        Duration idle = oneProcess.isPresent() ? ONE_PROCESS_IDLE_INTERVAL : IDLE_INTERVAL;
        Duration next = defersCertificates
                ? Duration.ZERO
                : round.busy || round.keysChange || replicas == 0 ? BUSY_INTERVAL : idle;
        if (status.equals(cluster.getStatus())) {
            return UpdateControl.<StorageCluster>noUpdate().rescheduleAfter(next);
        }
        ClusterConditions.recordChanges(events, cluster, status);
        return UpdateControl.patchStatus(CustomResources.statusPatch(cluster, new StorageCluster(), status))
                .rescheduleAfter(next);
    }

    /** Runs for a paused cluster too, which would otherwise fail when its certificates expire. */
    private CertificateRound reconcileCertificates(
            StorageCluster cluster, List<Pod> pods, Context<StorageCluster> context, Instant now) {
        try {
            return certificates.reconcile(cluster, pods, formerKeyUse(cluster), context, now);
        } catch (UnappliableException e) {
            return new CertificateRound(null, Optional.of(new Explanation(e.reason(), e.getMessage())), false);
        }
    }

    private FormerKeyUse formerKeyUse(StorageCluster cluster) {
        if (s3KeyCheck(cluster).verdict().mayDrawDefaultKey()) {
            return FormerKeyUse.NONE;
        }
        return Origin.isRecorded(cluster)
                        || !informers.get(cluster, PersistentVolumeClaim.class).isEmpty()
                ? FormerKeyUse.POSSIBLE
                : FormerKeyUse.NEW_CLUSTER;
    }

    private S3KeyCheck s3KeyCheck(StorageCluster cluster) {
        return s3KeyChecks.computeIfAbsent(cluster.getMetadata().getUid(), uid -> new S3KeyCheck());
    }

    private void act(ClusterRound round, Context<StorageCluster> context) {
        workloads.applyResources(round, context);
        ScrubSchedule.findMistake(round.cluster, round.now)
                .ifPresent(mistake -> round.report(events, "InvalidSchedule", mistake));
        UpdateTurn.findMistake(round.cluster, round.now)
                .ifPresent(mistake -> round.report(events, "InvalidSchedule", mistake));
        round.nodeCount.refused().ifPresent(why -> round.report(events, "ScaleDownRefused", why));
        List<NodeReport> nodes = round.snapshot.nodes();
        if (nodes.isEmpty() || round.tls == null) {
            round.busy = true;
            return;
        }
        if (round.hasNodesWithoutCertificate()) {
            // These nodes are healthy but cannot be called, so their replicas must not be replaced.
            workloads.rollOut(round, context.getClient());
            round.update
                    .flatMap(RollingUpdate::status)
                    .ifPresent(update ->
                            round.problems.add(new Explanation("NodesWithoutCertificates", update.message())));
            return;
        }
        MoorageClient client = observer.client(round.cluster, nodes.size(), round.nodePods);
        scrubs.start(round.cluster, client.admin(), nodes, round.now);
        round.format.announce(round.cluster, client.admin(), nodes, events);
        ResourceID id = ResourceID.fromResource(round.cluster);
        GroupManager.GroupChanges changes = groupManager.manage(
                round.cluster,
                client,
                round.plan,
                round.membershipPolicy(),
                round.snapshot,
                () -> endedGroupTasks.propagateEvent(id));
        round.busy |= changes.busy();
        round.areGroupsSettled = !changes.busy();
        round.groupWaits = changes.waits();

        changes.blocked().forEach(blocked -> round.report(events, "GroupsBlocked", blocked));
        workloads.rollOut(round, context.getClient());
        manageKeys(round, client);
        checkS3Keys(round, client, context.getClient());
        deleteUnclaimedData(round);
        DiskReplacement.decide(
                        round.cluster,
                        round.snapshot,
                        round.hasHealthyMajorities(),
                        round.nodePods,
                        round.claims,
                        round.now)
                .ifPresent(replacement -> replaceDisk(round, replacement, context.getClient()));
    }

    private void assignMover(ClusterRound round, String address) {
        StorageCluster cluster = round.cluster;
        if (round.tls == null || round.snapshot.nodes().isEmpty()) {
            return;
        }
        mover.findProblem(cluster).ifPresent(problem -> round.report(events, Movers.UNAVAILABLE, problem));
        groupTasks.startSlow(
                "mover of " + cluster.getMetadata().getUid(),
                "assigning it",
                mover.assignment(
                        cluster,
                        new MoverSupervision.Observed(
                                round.snapshot,
                                address,
                                informers.get(cluster, Volume.class),
                                round.areGroupsSettled,
                                round.isUpdating()),
                        () -> endedGroupTasks.propagateEvent(ResourceID.fromResource(cluster))),
                () -> {});
    }

    private void manageKeys(ClusterRound round, MoorageClient client) {
        round.keysChange = keyTasks.run(
                round.cluster,
                client,
                round.snapshot,
                new KeyTasks.Surroundings(
                        () -> informers.get(round.cluster, Volume.class),
                        name -> deletedVolumes.isDeleted(round.cluster, name),
                        round.plan::isObsolete,
                        round.isUpdating(),
                        (subject, task) -> groupTasks.startSlow(subject, "managing them", task, () -> {})));
        round.keysChange |= round.snapshot.ledGroups().stream().anyMatch(RelocationRules::takesPartInMigration);
    }

    private void checkS3Keys(ClusterRound round, MoorageClient client, KubernetesClient kubernetes) {
        String uid = round.cluster.getMetadata().getUid();
        S3KeyCheck check = s3KeyCheck(round.cluster);
        S3KeyCheck.Verdict known = check.verdict();
        round.keysChange |= known.isSearching();
        known.problem().ifPresent(problem -> round.report(events, Moorage.S3_KEY_LOST, problem));
        if (round.isUpdating()) {
            // Nodes of earlier releases list no keys of objects.
            return;
        }
        groupTasks.startSlow(
                "keys for SSE-S3 of " + uid,
                "checking them",
                () -> check.step(kubernetes, round.cluster, client, round.snapshot),
                () -> {
                    if (!check.verdict().equals(known)) {
                        endedGroupTasks.propagateEvent(ResourceID.fromResource(round.cluster));
                    }
                });
    }

    private void replaceDisk(ClusterRound round, DiskReplacement replacement, KubernetesClient kubernetes) {
        LOG.warn(
                "StorageCluster {}: deleting PersistentVolumeClaim {}: {}",
                round.cluster.getMetadata().getName(),
                replacement.claim().getMetadata().getName(),
                replacement.message());
        events.warning(round.cluster, "DiskReplaced", replacement.message());
        // The claim first: the StatefulSet creates the pod anew at once, and a new claim when this one is gone.
        kubernetes.resource(replacement.claim()).delete();
        // The machine cannot confirm that the pod has stopped.
        kubernetes.resource(replacement.pod()).withGracePeriod(0).delete();
        round.busy = true;
    }

    private void deleteUnclaimedData(ClusterRound round) {
        StorageCluster cluster = round.cluster;
        List<Volume> volumes = informers.get(cluster, Volume.class);
        List<Snapshot> snapshots = informers.get(cluster, Snapshot.class);
        if (deletedVolumes.isDue(cluster, volumes, snapshots)) {
            groupTasks.startSlow(
                    "deleted volumes of " + cluster.getMetadata().getUid(),
                    "StorageCluster " + cluster.getMetadata().getName() + ": deleting the data of deleted volumes",
                    () -> {
                        if (deletedVolumes.compare(cluster, round.snapshot, volumes, snapshots)) {
                            endedGroupTasks.propagateEvent(ResourceID.fromResource(cluster));
                        }
                    },
                    () -> {});
        }
    }

    private StorageClusterStatus autoscale(
            ClusterRound round, StorageClusterStatus status, KubernetesClient kubernetes) {
        // Larger disks come first, because no data has to move; but they may take too long.
        boolean awaitsDisks =
                DiskGrowth.step(round.cluster, round.snapshot.nodes(), round.claims, kubernetes, events, round.now)
                        && status.conditions().stream()
                                .noneMatch(condition -> condition.getReason().equals(ClusterConditions.DISKS_FILLING));
        boolean settled = !awaitsDisks && !round.busy && round.groupProblems.isEmpty() && round.problems.isEmpty();
        Optional<NodeAutoscaler> change = NodeAutoscaler.decide(round.cluster, status, settled, round.now);
        if (change.isEmpty()) {
            return status;
        }
        int before = round.cluster.getSpec().nodes();
        // One patch for the number and the time: otherwise a crash in between would skip the cool-down.
        String time = round.now.truncatedTo(ChronoUnit.SECONDS).toString();
        String patch = String.format(
                "{\"metadata\":{\"resourceVersion\":\"%s\",\"annotations\":{\"%s\":\"%s\"}},\"spec\":{\"nodes\":%d}}",
                round.cluster.getMetadata().getResourceVersion(),
                Names.AUTOSCALED_AT,
                time,
                change.get().nodes());
        kubernetes.resource(round.cluster).patch(PatchContext.of(PatchType.JSON_MERGE), patch);
        events.normal(
                round.cluster,
                "Autoscaled",
                "changed spec.nodes from " + before + " to " + change.get().nodes() + ": "
                        + change.get().reason());
        round.busy = true;
        return StorageClusterStatusBuilder.builder(status).lastScaleTime(time).build();
    }

    private void forget(StorageCluster cluster) {
        groupManager.forget(cluster);
        mover.forget(cluster);
        deletedVolumes.forget(cluster);
        coldTier.forget(cluster);
        s3KeyChecks.remove(cluster.getMetadata().getUid());
        workloads.forget(cluster);
        metrics.forget(cluster);
        onDeleted.accept(cluster);
        certificates.forget(cluster);
    }
}
