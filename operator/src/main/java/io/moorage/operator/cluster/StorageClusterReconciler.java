package io.moorage.operator.cluster;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.KubernetesClient;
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
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.volume.MoorageClient;
import io.moorage.crds.DesiredNodes;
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
import io.moorage.operator.cluster.resources.ServerSideApply;
import io.moorage.operator.cluster.resources.UnappliableException;
import io.moorage.operator.common.ClusterClients;
import io.moorage.operator.common.ClusterMemories;
import io.moorage.operator.common.ClusterMemories.Part;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.Names;
import io.moorage.operator.common.OldResources;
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
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.tasks.TimeScale;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
 * <p>{@link #runRound} has the steps of a round, in their order.
 *
 * <p>When a StorageCluster is deleted, Kubernetes deletes the objects that it owns, and {@link ClusterMemories} drops
 * what the operator remembers of it.
 *
 * <p>Java Operator SDK runs at most one round per cluster at a time, and rounds of several clusters in parallel.
 * Thread-safe.
 */
@ControllerConfiguration(name = "storagecluster", triggerReconcilerOnAllEvents = true)
@GradualRetry(maxAttempts = -1, initialInterval = 1000, intervalMultiplier = 2, maxInterval = 60_000)
public final class StorageClusterReconciler implements Reconciler<StorageCluster> {
    private static final Logger LOG = LoggerFactory.getLogger(StorageClusterReconciler.class);
    private static final Duration FIRST_START_INTERVAL = Duration.ofMillis(100);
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
    private final ClusterMemories memories;
    private final EventRecorder events;
    private final GroupTasks groupTasks;
    private final GroupManager groupManager;
    private final MoverSupervision mover;
    private final KeyTasks keyTasks;
    private final Part<S3KeyCheck> s3KeyChecks;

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

    public StorageClusterReconciler(
            OperatorEnvironment environment,
            KubernetesClient kubernetes,
            ClusterClients clients,
            ClusterCertificates certificates,
            ClusterMemories memories,
            EventRecorder events,
            MeterRegistry registry,
            GroupTasks groupTasks,
            Movers movers,
            DeletedVolumes deletedVolumes,
            InstantSource clock) {
        this.oneProcess = environment.oneProcess();
        this.informers = new ClusterInformers(oneProcess.isEmpty());
        this.workloads = new ClusterWorkloads(memories, environment, informers, events);
        this.certificates = certificates;
        this.memories = memories;
        this.s3KeyChecks = memories.newPart();
        this.events = events;
        this.groupTasks = groupTasks;
        this.groupManager = new GroupManager(memories, groupTasks, events);
        this.mover = new MoverSupervision(memories, movers, events, clock);
        this.keyTasks = new KeyTasks(memories, kubernetes, mover::eraseColdObjects, events, clock);
        this.deletedVolumes = deletedVolumes;
        this.scrubs = new ScrubSchedule(events);
        this.coldTier = new ColdStoreStatuses(memories, events, registry);
        this.observer = new ClusterObserver(clients, kubernetes, events);
        this.metrics = new ClusterMetrics(memories, registry);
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
            memories.drop(cluster);
            return UpdateControl.noUpdate();
        }
        memories.beginRound(cluster);
        OldResources.removeFormerFinalizers(cluster, context);
        if (cluster.isMarkedForDeletion()) {
            // Kubernetes deletes the cluster's objects before the cluster; they must not be created again.
            return UpdateControl.noUpdate();
        }
        return runRound(cluster, context, clock.instant());
    }

    private UpdateControl<StorageCluster> runRound(
            StorageCluster cluster, Context<StorageCluster> context, Instant now) {
        KubernetesClient kubernetes = context.getClient();
        boolean paused = CustomResources.isPaused(cluster);
        List<Pod> pods = informers.get(cluster, Pod.class);

        CertificateRound tls = reconcileCertificates(cluster, pods, context, now);
        ClusterRound round = observe(cluster, tls, pods, kubernetes, now);
        scrubs.reportDamage(cluster, round.snapshot.nodes());
        if (!paused) {
            workloads.applyResources(round, context);
            if (round.nodeRefusal.isPresent()) {
                informers.get(cluster, StatefulSet.class).forEach(set -> PodRefusals.retry(set, kubernetes, now));
            }
            reportMistakesInSpec(round);
            List<NodeReport> nodes = round.snapshot.nodes();
            if (nodes.isEmpty() || round.tls == null) {
                round.busy = true;
            } else if (round.hasNodesWithoutCertificate()) {
                restartNodesWithoutCertificate(round, kubernetes);
            } else {
                MoorageClient client = observer.client(cluster, nodes.size(), round.nodePods);
                scrubs.start(cluster, client.admin(), nodes, now);
                // Nodes must know which store format they may use before they get new groups.
                round.format.announce(cluster, client.admin(), nodes, events);
                manageGroups(round, client);
                // The steps for keys and for the mover need to know whether this step restarts a node.
                workloads.rollOut(round, kubernetes);
                manageKeys(round, client);
                checkS3Keys(round, client, kubernetes);
                deleteUnclaimedData(round);
                replaceLostDisk(round, kubernetes);
            }
            workloads.finishUpdateTurn(round);
        }
        String moverAddress = oneProcess.isPresent() ? InProcess.MOVER : Names.moverAddress(cluster, pods);
        assignMover(round, moverAddress);
        StorageClusterStatus status = assembleStatus(round, moverAddress, paused);
        if (!paused) {
            // Larger disks come before more nodes, because no data has to move.
            boolean disksGrow = DiskGrowth.step(cluster, round.snapshot.nodes(), round.claims, kubernetes, events, now);
            status = autoscale(round, status, disksGrow, kubernetes);
        }
        return publish(round, status).rescheduleAfter(pauseAfter(round));
    }

    /** Queries the storage nodes, and decides which of them stay and which must be emptied. */
    private ClusterRound observe(
            StorageCluster cluster, CertificateRound tls, List<Pod> pods, KubernetesClient kubernetes, Instant now) {
        List<PersistentVolumeClaim> claims = informers.get(cluster, PersistentVolumeClaim.class);
        int replicas = informers.get(cluster, StatefulSet.class).stream()
                .mapToInt(set -> set.getSpec().getReplicas())
                .max()
                .orElseGet(() -> oneProcess.isPresent() ? 1 : NodeCount.withoutStatefulSet(cluster, pods, claims));
        Map<Boolean, List<Pod>> podsByIsNode = pods.stream()
                .filter(pod -> !Names.isOf(pod, Names.MOVER) && !NodeCount.isAbandoned(pod, cluster, replicas, now))
                .collect(Collectors.partitioningBy(
                        pod -> Names.ordinal(cluster, pod.getMetadata().getName()) >= 0));
        ClusterSnapshot snapshot = tls.status() == null
                ? ClusterObserver.withoutAnswers(cluster, replicas, "the cluster has no certificates yet")
                : observer.observe(cluster, replicas, podsByIsNode.get(true), now);
        NodeCount nodeCount = NodeCount.decide(cluster, replicas, snapshot, claims);
        ClusterRound round = new ClusterRound(cluster, tls.status(), snapshot, podsByIsNode, nodeCount, informers, now);
        round.draining.addAll(MachineDrains.nodesToEmpty(cluster, round.nodePods, kubernetes, events));
        round.nodeRefusal = informers.get(cluster, StatefulSet.class).stream()
                .flatMap(set -> PodRefusals.ofStatefulSet(set, round.nodePods, kubernetes).stream())
                .findFirst();
        round.oneProcess = oneProcess;
        round.busy = tls.busy();
        tls.problem().ifPresent(problem -> round.report(events, problem.reason(), problem.message()));
        return round;
    }

    private StorageClusterStatus assembleStatus(ClusterRound round, String moverAddress, boolean paused) {
        StorageCluster cluster = round.cluster;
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
        return StorageClusterStatusBuilder.builder(status)
                .furtherProblems(Stream.of(
                                status.furtherProblems().stream(),
                                events.stoppedWork(cluster).stream(),
                                PodProblems.exhaustedMemory(
                                        Stream.concat(round.nodePods.stream(), round.apiPods.stream()), round.now)
                                        .stream())
                        .flatMap(problems -> problems)
                        .toList())
                .coldStores(coldTier.status(cluster, mover.coldSurvey(cluster)))
                .healing(mover.healing(cluster).orElse(null))
                .moverAddress(moverAddress)
                .volumesWithLostKeys(s3KeyCheck(cluster).verdict().volumes())
                .build();
    }

    /** Writes the status to the metrics, to events and to the resource. */
    private UpdateControl<StorageCluster> publish(ClusterRound round, StorageClusterStatus status) {
        StorageCluster cluster = round.cluster;
        metrics.update(cluster, status, round.promisedBytes, round.now);
        if (status.equals(cluster.getStatus())) {
            return UpdateControl.noUpdate();
        }
        ClusterConditions.recordChanges(events, cluster, status);
        return UpdateControl.patchStatus(CustomResources.statusPatch(cluster, new StorageCluster(), status));
    }

    private Duration pauseAfter(ClusterRound round) {
        if (defersCertificates(round.cluster)) {
            return Duration.ZERO;
        }
        if (oneProcess.isPresent() && awaitsSystemVolume(round)) {
            return FIRST_START_INTERVAL;
        }
        if (round.busy || round.keysChange || round.snapshot.nodes().isEmpty()) {
            return BUSY_INTERVAL;
        }
        return oneProcess.isPresent() ? ONE_PROCESS_IDLE_INTERVAL : IDLE_INTERVAL;
    }

    /** No event reports that the first group has elected a leader, and {@code moorage serve} is not ready before it has this volume. */
    private static boolean awaitsSystemVolume(ClusterRound round) {
        return round.snapshot.systemGroup().isEmpty()
                && (round.cluster.getStatus() == null
                        || round.cluster.getStatus().groups().stream()
                                .noneMatch(group -> Boolean.TRUE.equals(group.system())));
    }

    /** One process needs no certificates for its groups. So its first round starts the groups, and its second makes the certificates. */
    private boolean defersCertificates(StorageCluster cluster) {
        return oneProcess.isPresent() && cluster.getStatus() == null;
    }

    /** Runs for a paused cluster too, which would otherwise fail when its certificates expire. */
    private CertificateRound reconcileCertificates(
            StorageCluster cluster, List<Pod> pods, Context<StorageCluster> context, Instant now) {
        if (defersCertificates(cluster)) {
            return new CertificateRound(new TlsStatus(null, null, null), Optional.empty(), true);
        }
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
        return s3KeyChecks.get(cluster, S3KeyCheck::new);
    }

    private void reportMistakesInSpec(ClusterRound round) {
        ScrubSchedule.findMistake(round.cluster, round.now)
                .ifPresent(mistake -> round.report(events, Reason.INVALID_SCHEDULE, mistake));
        UpdateTurn.findMistake(round.cluster, round.now)
                .ifPresent(mistake -> round.report(events, Reason.INVALID_SCHEDULE, mistake));
        round.nodeCount.refused().ifPresent(why -> round.report(events, Reason.SCALE_DOWN_REFUSED, why));
    }

    /** Nodes of versions before TLS are healthy but cannot be called, so their replicas must not be replaced. */
    private void restartNodesWithoutCertificate(ClusterRound round, KubernetesClient kubernetes) {
        workloads.rollOut(round, kubernetes);
        round.update
                .flatMap(RollingUpdate::status)
                .ifPresent(update ->
                        round.problems.add(new Explanation(Reason.NODES_WITHOUT_CERTIFICATES, update.message())));
    }

    private void manageGroups(ClusterRound round, MoorageClient client) {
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

        changes.blocked().forEach(blocked -> round.report(events, Reason.GROUPS_BLOCKED, blocked));
    }

    private void replaceLostDisk(ClusterRound round, KubernetesClient kubernetes) {
        DiskReplacement.decide(
                        round.cluster,
                        round.snapshot,
                        round.hasHealthyMajorities(),
                        round.nodePods,
                        round.claims,
                        round.now)
                .ifPresent(replacement -> round.attempt(events, () -> replaceDisk(round, replacement, kubernetes)));
    }

    private void assignMover(ClusterRound round, String address) {
        StorageCluster cluster = round.cluster;
        if (round.tls == null || round.snapshot.nodes().isEmpty()) {
            return;
        }
        mover.findProblem(cluster).ifPresent(problem -> round.report(events, Reason.MOVER_UNAVAILABLE, problem));
        groupTasks.startSlow(
                cluster,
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
                        (subject, task) ->
                                groupTasks.startSlow(round.cluster, subject, "managing them", task, () -> {})));
        round.keysChange |= round.snapshot.ledGroups().stream().anyMatch(RelocationRules::takesPartInMigration);
    }

    private void checkS3Keys(ClusterRound round, MoorageClient client, KubernetesClient kubernetes) {
        String uid = round.cluster.getMetadata().getUid();
        S3KeyCheck check = s3KeyCheck(round.cluster);
        S3KeyCheck.Verdict known = check.verdict();
        round.keysChange |= known.isSearching();
        known.problem().ifPresent(problem -> round.report(events, Reason.S3_KEY_LOST, problem));
        if (round.isUpdating()) {
            // Nodes of earlier releases list no keys of objects.
            return;
        }
        groupTasks.startSlow(
                round.cluster,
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
        // The claim first: the StatefulSet creates the pod anew at once, and a new claim when this one is gone.
        ServerSideApply.delete(replacement.claim(), kubernetes.resource(replacement.claim())::delete);
        LOG.warn(
                "StorageCluster {}: deleting PersistentVolumeClaim {}: {}",
                round.cluster.getMetadata().getName(),
                replacement.claim().getMetadata().getName(),
                replacement.message());
        events.warning(round.cluster, Reason.DISK_REPLACED, replacement.message());
        // The machine cannot confirm that the pod has stopped.
        ServerSideApply.delete(
                replacement.pod(), kubernetes.resource(replacement.pod()).withGracePeriod(0)::delete);
        round.busy = true;
    }

    private void deleteUnclaimedData(ClusterRound round) {
        StorageCluster cluster = round.cluster;
        List<Volume> volumes = informers.get(cluster, Volume.class);
        List<Snapshot> snapshots = informers.get(cluster, Snapshot.class);
        if (deletedVolumes.isDue(cluster, volumes, snapshots)) {
            groupTasks.startSlow(
                    cluster,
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
            ClusterRound round, StorageClusterStatus status, boolean disksGrow, KubernetesClient kubernetes) {
        // Disks that are nearly full may not grow in time.
        boolean awaitsDisks = disksGrow
                && status.conditions().stream().noneMatch(condition -> Reason.DISKS_FILLING.is(condition.getReason()));
        boolean settled = !awaitsDisks && !round.busy && round.groupProblems.isEmpty() && round.problems.isEmpty();
        Optional<NodeAutoscaler> change = NodeAutoscaler.decide(round.cluster, status, settled, round.now);
        String time = round.now.truncatedTo(ChronoUnit.SECONDS).toString();
        NodeAutoscaler.record(round.cluster, change, time, kubernetes);
        NodeAutoscaler.describeOverride(round.cluster)
                .ifPresent(what -> events.warning(round.cluster, Reason.AUTOSCALING_OVERRIDDEN, what));
        if (change.isEmpty()) {
            return status;
        }
        events.normal(
                round.cluster,
                Reason.AUTOSCALED,
                "changed the number of storage nodes from " + DesiredNodes.of(round.cluster) + " to "
                        + change.get().nodes() + ": " + change.get().reason());
        round.busy = true;
        return StorageClusterStatusBuilder.builder(status).lastScaleTime(time).build();
    }
}
