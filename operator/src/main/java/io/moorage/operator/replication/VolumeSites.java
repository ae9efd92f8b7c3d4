package io.moorage.operator.replication;

import com.google.common.base.Strings;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.micrometer.core.instrument.MeterRegistry;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.replication.RoleChanges;
import io.moorage.client.replication.WriteLeases;
import io.moorage.client.volume.MoorageClient;
import io.moorage.crds.AddedDenials;
import io.moorage.crds.PolicyText;
import io.moorage.crds.SiteTypes.Promotion;
import io.moorage.crds.SiteTypes.ReplicateTo;
import io.moorage.crds.SiteTypes.Site;
import io.moorage.crds.SiteTypes.SiteType;
import io.moorage.crds.SiteTypes.VolumeRole;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpec;
import io.moorage.crds.VolumeStatus;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.GoDuration;
import io.moorage.operator.common.StatusConditions;
import io.moorage.operator.mover.Movers;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tasks.TimeScale;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.JobSpec;
import io.moorage.protocol.v1.ReplicationProblem;
import io.moorage.protocol.v1.ReplicationResult;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.ReplicationWork;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** The part of a Volume's reconciliation that concerns its second site: it changes the role, and the mover sends. Thread-safe, with one caller for each Volume at a time. */
public final class VolumeSites {
    private static final Duration SETTLED_INTERVAL = TimeScale.pause(Duration.ofSeconds(5));
    private static final Duration CHANGING_INTERVAL = TimeScale.pause(Duration.ofSeconds(2));

    private final Function<StorageCluster, MoorageClient> clients;
    private final Movers movers;
    private final EventRecorder events;
    private final MeterRegistry registry;
    private final Map<ResourceID, PromotionGuard> guards = new ConcurrentHashMap<>();
    private final Map<ResourceID, ReplicationMetrics> metrics = new ConcurrentHashMap<>();

    public VolumeSites(
            Function<StorageCluster, MoorageClient> clients,
            Movers movers,
            EventRecorder events,
            MeterRegistry registry) {
        this.clients = clients;
        this.movers = movers;
        this.events = events;
        this.registry = registry;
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
                            Reason.CLUSTER_PAUSED,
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
        ReplicationResult job = want(resource, cluster, volume, site);
        PromotionGuard guard =
                guards.computeIfAbsent(ResourceID.fromResource(resource), id -> new PromotionGuard(System::nanoTime));
        try {
            ReplicationState state = client.store(volume).replication().update(own -> declare(own, spec, guard));
            guard.observe(state);
            if (state.hasIncompleteStart() && !stored.getReplication().hasIncompleteStart()) {
                Explanation lack = CopyGaps.atPromotion(state.getIncompleteStart());
                events.warning(resource, lack.reason(), lack.message());
            }
            if (spec.replicateTo() == null && isPlain(state)) {
                forget(resource);
                return report.withoutReplication();
            }
            return publish(resource, report.of(state, site, job, guard));
        } catch (MoorageException e) {
            if (spec.role() == VolumeRole.STANDBY
                    && (resource.getStatus() == null || resource.getStatus().volumeId() == null)) {
                events.warning(resource, Reason.ROLE_NOT_SET, "cannot make it a standby yet: " + e.getMessage());
                throw e;
            }
            return publish(
                    resource,
                    report.failed(
                            new Explanation(Reason.ROLE_NOT_SET, "cannot read or change its role: " + e.getMessage())));
        }
    }

    /** Has the mover work on a volume, and returns what it has found. */
    private ReplicationResult want(Volume resource, StorageCluster cluster, VolumeRef volume, Optional<Site> site) {
        try {
            try {
                return wantJob(resource, cluster, volume, site);
            } catch (IOException e) {
                // A standby has to roll back also without the Secret of the site.
                return wantJob(resource, cluster, volume, Optional.empty()).toBuilder()
                        .setSendProblem(problem(
                                Reason.SEND_FAILED, "site " + site.orElseThrow().name() + ": " + Reasons.of(e)))
                        .build();
            }
        } catch (IOException | MoorageException e) {
            return ReplicationResult.newBuilder()
                    .setSendProblem(problem(Reason.MOVER_UNAVAILABLE, Reasons.of(e)))
                    .build();
        }
    }

    private ReplicationResult wantJob(Volume resource, StorageCluster cluster, VolumeRef volume, Optional<Site> site)
            throws IOException {
        ReplicateTo wanted = resource.getSpec().replicateTo();
        boolean needsEncryption =
                CustomResources.isEncrypted(resource) && !CustomResources.allowsUnencryptedCopy(resource);
        String policy = AddedDenials.policy(resource);
        return movers.want(
                        resource, jobId(resource), Arrays.asList(volume, wanted, site, needsEncryption, policy), () -> {
                            ReplicationWork.Builder work =
                                    ReplicationWork.newBuilder().setVolume(Movers.volume(volume));
                            if (site.isPresent()) {
                                String name = Objects.requireNonNullElse(wanted.volume(), volume.name());
                                work.getTargetBuilder()
                                        .setSite(site.get().name())
                                        .setName(name)
                                        .setBucket(site.get().type() == SiteType.S3)
                                        .setLocation(movers.credentials().site(cluster, site.get(), name))
                                        .setNeedsEncryption(needsEncryption)
                                        .setDenials(Strings.nullToEmpty(
                                                PolicyText.withDenials(null, name, policy, volume.name())))
                                        .setAllowsMassDeletion(wanted.allowMassDeletion())
                                        .setMaxLagMs(
                                                wanted.maxLag() == null
                                                        ? 0
                                                        : GoDuration.parse(wanted.maxLag())
                                                                .toMillis());
                            }
                            return new Movers.JobRequest(
                                    cluster, JobSpec.newBuilder().setReplication(work));
                        })
                .getReplication();
    }

    private static ReplicationProblem problem(Reason reason, String message) {
        return ReplicationProblem.newBuilder()
                .setReason(reason.toString())
                .setMessage(message)
                .build();
    }

    private static String jobId(Volume resource) {
        return "replication/" + resource.getMetadata().getName();
    }

    /** Whether a volume is writable and pins no checkpoint. */
    private static boolean isPlain(ReplicationState state) {
        return state.getFence() == 0
                && !state.hasLease()
                && !state.hasBase()
                && !state.hasPending()
                && !state.hasBucket();
    }

    private static ReplicationState declare(ReplicationState own, VolumeSpec spec, PromotionGuard guard) {
        if (spec.role() == VolumeRole.STANDBY) {
            return RoleChanges.declareStandby(own);
        }
        if (spec.replicateTo() == null && own.getFence() == 0) {
            return own.toBuilder()
                    .clearBase()
                    .clearPending()
                    .clearLease()
                    .clearBucket()
                    .build();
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
                        events.warning(resource, Reason.of(condition.getReason()), condition.getMessage());
                    } else {
                        events.normal(resource, Reason.of(condition.getReason()), condition.getMessage());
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
        movers.cancel(resource, jobId(resource));
        guards.remove(ResourceID.fromResource(resource));
    }

    /** Stops the background work of a Volume and removes its metrics. The other site stays as it is. */
    public void forget(Volume resource) {
        pause(resource);
        Optional.ofNullable(metrics.remove(ResourceID.fromResource(resource))).ifPresent(ReplicationMetrics::close);
    }
}
