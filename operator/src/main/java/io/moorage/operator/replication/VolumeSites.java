package io.moorage.operator.replication;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.micrometer.core.instrument.MeterRegistry;
import io.moorage.client.MoorageClient;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.replication.RoleChanges;
import io.moorage.client.replication.WriteLeases;
import io.moorage.crds.SiteTypes.Promotion;
import io.moorage.crds.SiteTypes.Site;
import io.moorage.crds.SiteTypes.VolumeRole;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpec;
import io.moorage.crds.VolumeStatus;
import io.moorage.operator.backup.RepositoryAccess;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.StatusConditions;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.TimeScale;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ReplicationState;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** The part of a Volume's reconciliation that concerns its second site. Thread-safe, with one caller for each Volume at a time. */
public final class VolumeSites implements AutoCloseable {
    /** Most volumes that send to one site at the same time. Each site has its own threads, so that a dead one delays no other. */
    private static final int THREADS = 4;

    private static final Duration SETTLED_INTERVAL = TimeScale.pause(Duration.ofSeconds(5));
    private static final Duration CHANGING_INTERVAL = TimeScale.pause(Duration.ofSeconds(2));

    private final Function<StorageCluster, MoorageClient> clients;
    private final RepositoryAccess secrets;
    private final EventRecorder events;
    private final MeterRegistry registry;
    private final Map<ResourceID, ReplicationTask> tasks = new ConcurrentHashMap<>();
    private final Map<ResourceID, ReplicationMetrics> metrics = new ConcurrentHashMap<>();
    private final ScheduledExecutorService localThreads = newThreads();
    /** By endpoint. Idle threads end, and a pool that no task uses is collected. */
    private final Cache<String, ScheduledExecutorService> siteThreads =
            Caffeine.newBuilder().weakValues().build();

    public VolumeSites(
            Function<StorageCluster, MoorageClient> clients,
            RepositoryAccess secrets,
            EventRecorder events,
            MeterRegistry registry) {
        this.clients = clients;
        this.secrets = secrets;
        this.events = events;
        this.registry = registry;
    }

    private static ScheduledExecutorService newThreads() {
        ScheduledThreadPoolExecutor threads =
                new ScheduledThreadPoolExecutor(THREADS, DaemonThreads.named("replication"));
        threads.setKeepAliveTime(1, TimeUnit.MINUTES);
        threads.allowCoreThreadTimeOut(true);
        return threads;
    }

    /** Returns how soon a volume's replication status should be refreshed; empty if it has none. */
    public static Optional<Duration> refreshInterval(VolumeStatus status) {
        return StatusConditions.find(status.conditions(), ReplicationReport.CONDITION)
                .map(condition -> condition.getStatus().equals("True") || ReplicationReport.isProblem(condition)
                        ? SETTLED_INTERVAL
                        : CHANGING_INTERVAL);
    }

    /**
     * Stores the declared role, keeps the background work running, and adds its state to a status.
     *
     * @param stored the volume as the storage nodes reported it lately
     * @throws MoorageException if a new standby could not be made read-only. Its status must not name the volume then
     */
    public VolumeStatus step(
            Volume resource, StorageCluster cluster, io.moorage.protocol.v1.Volume stored, VolumeStatus status) {
        VolumeSpec spec = resource.getSpec();
        if (spec.replicateTo() == null
                && StatusConditions.find(status.conditions(), ReplicationReport.CONDITION)
                        .isEmpty()
                && isPlain(stored.getReplication())) {
            return status;
        }
        ReplicationReport report = new ReplicationReport(resource, status);
        if (CustomResources.isPaused(cluster)) {
            return suspend(
                    resource,
                    status,
                    new Explanation(
                            "ClusterPaused",
                            "nothing is sent and no role changes until the StorageCluster is resumed. With spec.replicateTo.maxLag, writes stop at status.replication.writableUntil"));
        }
        MoorageClient client = clients.apply(cluster);
        VolumeRef volume = new VolumeRef(
                stored.getSpec().getName(),
                GroupId.parse(status.group()),
                stored.getId(),
                Consistency.CONSISTENCY_QUORUM);
        Optional<Site> site = cluster.getSpec().sites().stream()
                .filter(each -> spec.replicateTo() != null
                        && each.name().equals(spec.replicateTo().site()))
                .findFirst();
        ReplicationTask task = ensureTask(
                resource,
                new ReplicationTask.Assignment(
                        client,
                        volume,
                        resource.getMetadata().getNamespace(),
                        spec.replicateTo(),
                        site,
                        CustomResources.isEncrypted(resource) && !CustomResources.allowsUnencryptedCopy(resource)));
        try {
            ReplicationState state =
                    client.store(volume).replication().update(own -> declare(own, spec, task.promotionGuard()));
            if (spec.replicateTo() == null && isPlain(state)) {
                forget(resource);
                return report.withoutReplication();
            }
            return publish(resource, report.of(state, task));
        } catch (MoorageException e) {
            if (spec.role() == VolumeRole.STANDBY
                    && (resource.getStatus() == null || resource.getStatus().volumeId() == null)) {
                events.warning(resource, "RoleNotSet", "cannot make it a standby yet: " + e.getMessage());
                throw e;
            }
            return publish(
                    resource,
                    report.failed(new Explanation("RoleNotSet", "cannot read or change its role: " + e.getMessage())));
        }
    }

    /** Whether a volume is writable and pins no checkpoint. */
    private static boolean isPlain(ReplicationState state) {
        return state.getFence() == 0 && !state.hasLease() && !state.hasBase() && !state.hasPending();
    }

    private static ReplicationState declare(ReplicationState own, VolumeSpec spec, PromotionGuard guard) {
        if (spec.role() == VolumeRole.STANDBY) {
            return RoleChanges.declareStandby(own);
        }
        if (spec.replicateTo() == null && own.getFence() == 0) {
            return own.toBuilder().clearBase().clearPending().clearLease().build();
        }
        Optional<Promotion> promotion = Optional.ofNullable(spec.promotion());
        ReplicationState next = RoleChanges.declarePrimary(
                own,
                promotion.map(Promotion::token).orElse(""),
                promotion
                        .filter(asked -> guard.objection(own, spec).isEmpty())
                        .map(Promotion::forceEpoch)
                        .orElse(0L));
        boolean hasMaxLag = spec.replicateTo() != null && spec.replicateTo().maxLag() != null;
        return RoleChanges.isSender(next) ? WriteLeases.setWaived(next, !hasMaxLag) : next;
    }

    private ReplicationTask ensureTask(Volume resource, ReplicationTask.Assignment assignment) {
        return tasks.compute(ResourceID.fromResource(resource), (id, running) -> {
            if (running != null && running.assignment().equals(assignment) && !running.hasDied()) {
                return running;
            }
            if (running != null) {
                running.close();
            }
            ScheduledExecutorService threads = assignment
                    .site()
                    .map(site -> siteThreads.get(site.endpoint(), endpoint -> newThreads()))
                    .orElse(localThreads);
            return new ReplicationTask(assignment, secrets, localThreads, threads);
        });
    }

    private VolumeStatus publish(Volume resource, VolumeStatus status) {
        metrics.computeIfAbsent(ResourceID.fromResource(resource), id -> new ReplicationMetrics(registry, id))
                .update(status);
        StatusConditions.findChanged(
                        resource.getStatus() == null
                                ? null
                                : resource.getStatus().conditions(),
                        status.conditions(),
                        ReplicationReport.CONDITION)
                .ifPresent(condition -> {
                    if (ReplicationReport.isProblem(condition)) {
                        events.warning(resource, condition.getReason(), condition.getMessage());
                    } else {
                        events.normal(resource, condition.getReason(), condition.getMessage());
                    }
                });
        return status;
    }

    /** Like {@link #pause}, and adds the reason to the status of a replicated volume. */
    public VolumeStatus suspend(Volume resource, VolumeStatus status, Explanation why) {
        pause(resource);
        return refreshInterval(status).isEmpty()
                ? status
                : publish(resource, new ReplicationReport(resource, status).failed(why));
    }

    /** Stops the background work of a Volume. Its metrics stay, so that the ageing checkpoint raises an alert. */
    public void pause(Volume resource) {
        Optional.ofNullable(tasks.remove(ResourceID.fromResource(resource))).ifPresent(ReplicationTask::close);
    }

    /** Stops the background work of a Volume and removes its metrics. The other site stays as it is. */
    public void forget(Volume resource) {
        pause(resource);
        Optional.ofNullable(metrics.remove(ResourceID.fromResource(resource))).ifPresent(ReplicationMetrics::close);
    }

    @Override
    public void close() {
        tasks.values().forEach(ReplicationTask::close);
    }
}
