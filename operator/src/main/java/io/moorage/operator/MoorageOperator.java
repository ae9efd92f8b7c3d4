package io.moorage.operator;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.extended.leaderelection.LeaderCallbacks;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.api.config.ConfigurationService;
import io.javaoperatorsdk.operator.api.config.ControllerConfigurationOverrider;
import io.javaoperatorsdk.operator.api.config.LeaderElectionConfigurationBuilder;
import io.javaoperatorsdk.operator.api.monitoring.AggregatedMetrics;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.monitoring.micrometer.MicrometerMetrics;
import io.javaoperatorsdk.operator.processing.Controller;
import io.javaoperatorsdk.operator.processing.event.source.controller.ControllerEventSource;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.moorage.admin.jobs.MoverClient;
import io.moorage.crds.MoorageResource;
import io.moorage.operator.backup.BackupReconciler;
import io.moorage.operator.backup.RestoreReconciler;
import io.moorage.operator.backup.ScheduledBackupReconciler;
import io.moorage.operator.backup.VolumeRestores;
import io.moorage.operator.claim.BucketClaimReconciler;
import io.moorage.operator.claim.ClaimRelease;
import io.moorage.operator.cluster.StorageClusterReconciler;
import io.moorage.operator.cluster.certificates.ClusterCertificates;
import io.moorage.operator.cluster.groups.GroupTasks;
import io.moorage.operator.cluster.resources.ClusterResources.Platform;
import io.moorage.operator.common.ClusterClients;
import io.moorage.operator.common.ClusterMemories;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.FairRoundPool;
import io.moorage.operator.common.IsolatedReconciler;
import io.moorage.operator.common.LeasedReconciler;
import io.moorage.operator.common.Names;
import io.moorage.operator.common.NamespaceLeases;
import io.moorage.operator.common.OneProcess;
import io.moorage.operator.common.RecreatedResources;
import io.moorage.operator.common.RetriedErrors;
import io.moorage.operator.common.RoundGate;
import io.moorage.operator.identity.StoreCredentials;
import io.moorage.operator.importing.ImportReconciler;
import io.moorage.operator.mover.MoverAccess;
import io.moorage.operator.mover.Movers;
import io.moorage.operator.replication.VolumeSites;
import io.moorage.operator.user.StorageUserReconciler;
import io.moorage.operator.volume.CopySources;
import io.moorage.operator.volume.DeletedVolumes;
import io.moorage.operator.volume.GrpcVolumeOperations;
import io.moorage.operator.volume.SnapshotReconciler;
import io.moorage.operator.volume.StoredVolumes;
import io.moorage.operator.volume.VolumeCatalogs;
import io.moorage.operator.volume.VolumeReconciler;
import io.moorage.protocol.InProcess;
import io.moorage.protocol.memory.ProcessSize;
import io.moorage.protocol.tasks.OnDemandPool;
import io.moorage.protocol.tasks.TaskRunner;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The operator: all reconcilers and what they share. Embedded by {@link OperatorMain} and by {@code moorage up} and {@code moorage serve}. */
public final class MoorageOperator implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MoorageOperator.class);
    /** API group of OpenShift's SecurityContextConstraints, which assign each namespace its own user ids. */
    private static final String OPENSHIFT_SECURITY = "security.openshift.io";

    private static final int EXIT_LOST_LEADERSHIP = 70;
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(20);

    private final Operator operator;
    private final ClusterMemories memories = new ClusterMemories();
    private final GroupTasks groupTasks = new GroupTasks(memories);
    private final RoundGate rounds = new RoundGate();
    private final VolumeCatalogs catalogs;

    private final InstantSource clock = InstantSource.system();
    private final EventRecorder events;
    private final List<ControllerEventSource<? extends MoorageResource<?, ?>>> caches = new ArrayList<>();
    private final TaskRunner tasks = new TaskRunner();

    /** Empty where there can be only one operator. */
    private final Optional<NamespaceLeases> leases;

    private volatile boolean stopping;

    /**
     * @param kubernetes used by all reconcilers; the caller closes it
     * @param applyStatus whether to write statuses by server-side apply, which the API server of {@code moorage up}
     *     does not support
     */
    public MoorageOperator(
            KubernetesClient kubernetes, OperatorConfig config, MeterRegistry registry, boolean applyStatus) {
        this(kubernetes, config, registry, applyStatus, Optional.empty());
    }

    /** @param oneProcess present in {@code moorage serve} */
    public MoorageOperator(
            KubernetesClient kubernetes,
            OperatorConfig config,
            MeterRegistry registry,
            boolean applyStatus,
            Optional<OneProcess> oneProcess) {
        FairRoundPool pool = new FairRoundPool(
                oneProcess.isPresent()
                        ? ConfigurationService.DEFAULT_RECONCILIATION_THREADS_NUMBER
                        : ProcessSize.operatorRounds());
        operator = new Operator(overrider -> {
            overrider
                    .withKubernetesClient(kubernetes)
                    .withCloseClientOnStop(false)
                    .withExecutorService(pool)
                    .withWorkflowExecutorService(new OnDemandPool(
                            "workflow",
                            ConfigurationService.DEFAULT_WORKFLOW_EXECUTOR_THREAD_NUMBER,
                            Integer.MAX_VALUE))
                    .withReconciliationTerminationTimeout(SHUTDOWN_TIMEOUT)
                    .withUseSSAToPatchPrimaryResource(applyStatus)
                    .withMetrics(RetriedErrors.with(new AggregatedMetrics(
                            List.of(MicrometerMetrics.withoutPerResourceMetrics(registry), pool))));
            config.leaseName()
                    .ifPresent(lease -> overrider.withLeaderElectionConfiguration(
                            LeaderElectionConfigurationBuilder.aLeaderElectionConfiguration(lease)
                                    .withLeaseNamespace(config.namespace().orElse(kubernetes.getNamespace()))
                                    .withLeaderCallbacks(
                                            new LeaderCallbacks(() -> {}, this::exitAfterLostLeadership, leader -> {}))
                                    .build()));
        });
        events = new EventRecorder(kubernetes, clock);
        leases = config.leaseName()
                .map(name -> new NamespaceLeases(
                        kubernetes,
                        config.namespace().orElse(kubernetes.getNamespace()) + "/" + name,
                        System::nanoTime));
        ClusterCertificates certificates = new ClusterCertificates(memories, events, registry, clock, oneProcess);
        ClusterClients clients = oneProcess.isPresent()
                ? ClusterClients.inProcess(memories)
                : new ClusterClients(memories, cluster -> certificates.identity(cluster, kubernetes));
        StoreCredentials credentials =
                new StoreCredentials(kubernetes, config.namespace().isEmpty(), config.identityGrants());
        Movers movers = new Movers(
                memories,
                kubernetes,
                new MoverAccess(kubernetes, clients, credentials),
                (cluster, address) -> oneProcess.isPresent()
                        ? new MoverClient(InProcess.MOVER, null)
                        : new MoverClient(address, certificates.identity(cluster, kubernetes)));
        catalogs = new VolumeCatalogs(
                memories, cluster -> new GrpcVolumeOperations(clients.get(cluster, kubernetes)), clock);
        Platform platform = oneProcess.isPresent()
                ? new Platform(Optional.empty(), Optional.empty(), false)
                : new Platform(
                        config.namespace(),
                        Optional.of(config.serviceMonitorLabels()),
                        kubernetes.hasApiGroup(OPENSHIFT_SECURITY, true),
                        config.ownImage());
        register(
                new StorageClusterReconciler(
                        new StorageClusterReconciler.OperatorEnvironment(config.image(), platform, oneProcess),
                        kubernetes,
                        clients,
                        certificates,
                        memories,
                        events,
                        registry,
                        groupTasks,
                        movers,
                        new DeletedVolumes(memories, catalogs, kubernetes, events, clock),
                        clock),
                config);
        VolumeRestores restores = new VolumeRestores(movers);
        VolumeSites sites = new VolumeSites(cluster -> clients.get(cluster, kubernetes), movers, events, registry);
        register(new VolumeReconciler(catalogs, restores, sites, events, clock), config);
        register(new SnapshotReconciler(catalogs, events, clock), config);
        register(new StorageUserReconciler(events, clock, oneProcess.isEmpty()), config);
        register(new BackupReconciler(kubernetes, movers, events, clock), config);
        register(
                new RestoreReconciler(
                        kubernetes, clients, movers, new CopySources(kubernetes, catalogs), events, clock),
                config);
        register(new ImportReconciler(kubernetes, clients, movers, new StoredVolumes(catalogs), events, clock), config);
        register(new ScheduledBackupReconciler(kubernetes, movers, registry, events, clock), config);
        if (config.bucketClaims()) {
            registerClaims(kubernetes, config);
        }
        Gauge.builder("moorage.resources.without.cluster", this::countResourcesWithoutCluster)
                .description("Volumes, Snapshots and StorageUsers whose StorageCluster does not exist")
                .register(registry);
    }

    private void registerClaims(KubernetesClient kubernetes, OperatorConfig config) {
        ClaimRelease release = new ClaimRelease(kubernetes);
        operator.register(
                leased(release, MoorageOperator::ownNamespace),
                configure(release, config).build());
        BucketClaimReconciler claims = new BucketClaimReconciler(
                kubernetes, config.watchNamespaces(), new StoredVolumes(catalogs), release, events, clock);
        register(claims, config.watching(Set.of()), claims::clusterNamespace);
    }

    /** A namespace without a cluster has no API server that could report them. Returns NaN until all resources are listed. */
    private double countResourcesWithoutCluster() {
        return caches.stream().allMatch(ControllerEventSource::isRunning)
                ? (double) caches.stream()
                        .mapToLong(cache -> cache.list()
                                .filter(MoorageResource::lacksCluster)
                                .count())
                        .sum()
                : Double.NaN;
    }

    private <P extends MoorageResource<?, ?>> void register(Reconciler<P> reconciler, OperatorConfig config) {
        register(reconciler, config, MoorageOperator::ownNamespace);
    }

    private <P extends MoorageResource<?, ?>> void register(
            Reconciler<P> reconciler, OperatorConfig config, Function<P, Optional<String>> namespaceOf) {
        Controller<P> controller = (Controller<P>) operator.register(
                rounds.guard(new RecreatedResources<>(
                        leased(new IsolatedReconciler<>(reconciler, events, clock), namespaceOf))),
                configure(reconciler, config).withFieldManager(Names.OPERATOR).build());
        caches.add(controller.getEventSourceManager().getControllerEventSource());
    }

    private <P extends HasMetadata> ControllerConfigurationOverrider<P> configure(
            Reconciler<P> reconciler, OperatorConfig config) {
        ControllerConfigurationOverrider<P> overrider = ControllerConfigurationOverrider.override(
                operator.getConfigurationService().getConfigurationFor(reconciler));
        return config.watchNamespaces().isEmpty() ? overrider : overrider.settingNamespaces(config.watchNamespaces());
    }

    private <P extends HasMetadata> Reconciler<P> leased(
            Reconciler<P> reconciler, Function<P, Optional<String>> namespaceOf) {
        return leases.isEmpty()
                ? reconciler
                : new LeasedReconciler<>(reconciler, namespaceOf, leases.get(), memories, events);
    }

    private static Optional<String> ownNamespace(HasMetadata resource) {
        return Optional.of(resource.getMetadata().getNamespace());
    }

    /** Starts watching, and reconciling once this operator is the leader. Returns when the informers have started. */
    public void start() {
        leases.ifPresent(
                held -> tasks.add("renewing the leases of namespaces", NamespaceLeases.RENEWAL_INTERVAL, held::renew));
        operator.start();
    }

    /** Whether all informers are running. */
    public boolean isHealthy() {
        return operator.getRuntimeInfo().isStarted()
                && operator.getRuntimeInfo().allEventSourcesAreHealthy();
    }

    /** Ends the process, because another operator acts now. Kubernetes restarts it as a candidate. */
    private void exitAfterLostLeadership() {
        if (!stopping) {
            LOG.error("Lost leadership; exiting to restart as a candidate");
            // An orderly stop would let running reconciliations write for 20 s beside the new leader.
            Runtime.getRuntime().halt(EXIT_LOST_LEADERSHIP);
        }
    }

    /** Waits up to 20 s for running reconciliations, releases leadership, and stops. */
    @Override
    public void close() {
        stopping = true;
        tasks.close();
        groupTasks.close();
        if (!rounds.close(SHUTDOWN_TIMEOUT)) {
            LOG.warn("A round has not ended, so the operator keeps its caches and its lease until the process ends");
            return;
        }
        operator.stop();
        catalogs.close();
        memories.close();
    }
}
