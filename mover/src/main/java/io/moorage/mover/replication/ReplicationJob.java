package io.moorage.mover.replication;

import io.moorage.backup.replication.BucketMirror;
import io.moorage.backup.replication.ReplicationSender;
import io.moorage.backup.replication.ReplicationSender.SendPolicy;
import io.moorage.backup.replication.ReplicationSender.SendResult;
import io.moorage.backup.replication.ReplicationTarget;
import io.moorage.backup.replication.StandbyConnection;
import io.moorage.backup.replication.StandbyTarget;
import io.moorage.client.VolumeRef;
import io.moorage.client.replication.RoleChanges;
import io.moorage.client.volume.VolumeReplication;
import io.moorage.mover.assignment.AssignedCluster;
import io.moorage.mover.assignment.StoreLocations;
import io.moorage.mover.jobs.Job;
import io.moorage.mover.jobs.Job.Next;
import io.moorage.mover.jobs.JobKind;
import io.moorage.objectstore.StoreFailures;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.JobSpec;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.ReplicationProblem;
import io.moorage.protocol.v1.ReplicationResult;
import io.moorage.protocol.v1.SiteTarget;
import io.moorage.protocol.v1.StandbyResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.SdkException;

/**
 * Sends a volume to its other site, and thereby renews its write lease. A step is one round of {@link ReplicationSender}, or a minute of
 * it. The job never ends, and its status has the findings of its {@link SiteRoleJob} too.
 */
@NullMarked
public final class ReplicationJob implements Job {
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** Object stores charge for each request. */
    private static final Duration BUCKET_INTERVAL = Duration.ofSeconds(10);

    private static final String ALLOW_UNENCRYPTED_COPY = "moorage.io/allow-unencrypted-copy";

    private final AssignedCluster cluster;
    private final JobSpec spec;
    private final SiteTarget site;
    private final VolumeReplication replication;
    private final ReplicationSender sender;
    private final SiteRoleJob role;
    private final AtomicLong roundBytes = new AtomicLong();

    /** Null until it is needed, and after a failure. */
    private @Nullable ReplicationTarget target;

    private volatile String tagsRefusal = "";
    private volatile String denialsProblem = "";
    private volatile @Nullable ReplicationProblem problem;

    public ReplicationJob(AssignedCluster cluster, JobSpec spec) {
        VolumeRef volume = AssignedCluster.volume(spec.getReplication().getVolume());
        this.cluster = cluster;
        this.spec = spec;
        this.site = spec.getReplication().getTarget();
        this.replication = cluster.client().store(volume).replication();
        this.sender = new ReplicationSender(cluster.client(), volume);
        this.role = new SiteRoleJob(spec.getId() + "/role", volume.name(), replication, sender, cluster.clock());
        this.problem = spec.getReplication().hasTarget()
                ? problem(Reason.CONNECTING, "no round with site " + site.getSite() + " has ended yet")
                : null;
    }

    /** Returns this job, followed by those that have to run beside it. */
    public List<Job> withCompanions() {
        return site.getBucket()
                ? List.of(this, role, new BucketAuditJob(cluster, spec, sender.comparison()))
                : List.of(this, role);
    }

    @Override
    public String id() {
        return spec.getId();
    }

    @Override
    public JobKind kind() {
        return JobKind.REPLICATION;
    }

    @Override
    public String lane() {
        return "site " + site.getSite();
    }

    @Override
    public Next step(Pace pace) throws IOException, InterruptedException {
        if (!spec.getReplication().hasTarget()) {
            return Next.idle(Duration.ofHours(1));
        }
        // Even a greeting could fence the original, and a checkpoint would make it outdated.
        Optional<String> doubt = cluster.ownership().whyNotReplicate();
        if (doubt.isPresent()) {
            problem = problem(Reason.MAY_BE_COPY, "nothing is sent: " + doubt.get());
            return Next.waitingAsPlanned(doubt.get(), BUCKET_INTERVAL);
        }
        boolean isMending = sender.comparison().awaitsRound();
        SendResult result;
        try {
            result = send(pace);
        } catch (IOException | RuntimeException e) {
            if (SiteRoleJob.isRace(e)) {
                return Next.idle(INTERVAL);
            }
            String reason = "site " + site.getSite() + ": "
                    + (e instanceof SdkException ? StoreFailures.describe(e) : Reasons.foreign(Reasons.of(e)));
            problem = problem(Reason.SEND_FAILED, reason);
            throw new IOException(reason);
        }
        tagsRefusal = target == null ? "" : target.tagsRefusal();
        ReplicationProblem obstacle = explain(result);
        problem = obstacle;
        if (result == SendResult.MORE) {
            return Next.MORE;
        }
        roundBytes.set(0);
        Duration pause = site.getBucket() ? BUCKET_INTERVAL.dividedBy(isMending ? 3 : 1) : INTERVAL;
        return obstacle == null ? Next.idle(pause) : Next.waitingAsPlanned(obstacle.getMessage(), pause);
    }

    private SendResult send(Pace pace) throws IOException, InterruptedException {
        if (target == null) {
            if (!RoleChanges.isSender(replication.read().getReplication())) {
                return SendResult.DONE;
            }
            target = open(bytes -> {
                pace.take(bytes);
                roundBytes.addAndGet(bytes);
            });
        }
        return sender.send(target, new SendPolicy(site.getAllowsMassDeletion(), site.getMaxLagMs()));
    }

    private ReplicationTarget open(Pace pace) throws IOException {
        if (!site.getBucket()) {
            StandbyConnection connection = new StandbyConnection(
                    site.getLocation().getEndpoint(), site.getName(), StoreLocations.credentials(site.getLocation()));
            return new StandbyTarget(sendingDenials(checkingEncryption(connection)), pace);
        }
        if (site.getNeedsEncryption()) {
            throw notEncrypted("a bucket gets its files decrypted. If the bucket protects them,");
        }
        return new BucketMirror(cluster.stores().target(site.getLocation()).openS3(), site.getName(), pace);
    }

    @Override
    public void describe(JobStatus.Builder status) {
        ReplicationResult.Builder result = role.result().toBuilder();
        Optional.ofNullable(problem).ifPresent(result::setSendProblem);
        result.setTagsRefusal(tagsRefusal).setDenialsProblem(denialsProblem);
        long done = roundBytes.get();
        status.setOwner(spec.getOwner())
                .setVolume(spec.getReplication().getVolume().getName())
                .setWhat(
                        spec.getReplication().hasTarget()
                                ? "sending it to site " + site.getSite()
                                : "sending it to no site")
                .setWhy("it has a second site")
                .setDoneBytes(done)
                .setReplication(result);
        if (result.hasLag()) {
            status.setLeftBytes(Math.max(0, result.getLag().getLogicalBytes() - done));
        }
    }

    @Override
    public void close() {
        if (target != null) {
            target.close();
            target = null;
        }
    }

    static ReplicationProblem problem(Reason reason, String message) {
        return ReplicationProblem.newBuilder()
                .setReason(reason.toString())
                .setMessage(message)
                .build();
    }

    /** Each round begins with greet(), so no data is sent if this check fails. */
    private StandbyTarget.Transport checkingEncryption(StandbyTarget.Transport transport) {
        return (request, body) -> {
            StandbyResponse response = transport.call(request, body);
            if (site.getNeedsEncryption() && request.hasGreet() && !response.getEncrypted()) {
                throw notEncrypted("the standby is not. Give it spec.encryption, or");
            }
            return response;
        };
    }

    /** Adds each Deny of the volume to the beginning of a round. The round continues even if the standby does not store them. */
    private StandbyTarget.Transport sendingDenials(StandbyTarget.Transport transport) {
        return (request, body) -> {
            if (!request.hasBegin() || !site.hasDenials()) {
                return transport.call(request, body);
            }
            StandbyResponse response = transport.call(
                    request.toBuilder().setDenials(site.getDenials()).build(), body);
            denialsProblem = response.hasDenialsProblem() || site.getDenials().isEmpty()
                    ? Reasons.foreign(response.getDenialsProblem())
                    : "its cluster has an earlier release, which does not copy them";
            return response;
        };
    }

    private static IOException notEncrypted(String why) {
        return new IOException("this volume is encrypted, and " + why + " annotate this Volume with "
                + ALLOW_UNENCRYPTED_COPY + "=true");
    }

    /** Returns the problem that an outcome stands for; null if there is none. */
    private static @Nullable ReplicationProblem explain(SendResult result) {
        return switch (result) {
            case DONE, MORE -> null;
            case TARGET_RESYNCING ->
                problem(Reason.RESYNCING, "the target is rolling back; its status has the details");
            case SOURCE_OUTDATED ->
                problem(
                        Reason.SOURCE_OUTDATED,
                        "the target has a later state than this volume, so nothing is sent. Promote the standby, or copy the files from the bucket; or, to overwrite the target, remove spec.replicateTo and add it again");
            case TWO_PRIMARIES ->
                problem(
                        Reason.TWO_PRIMARIES,
                        "the target is a primary too. Set spec.role: Standby at the site that shall follow; if that volume was created anew, also save its files, delete it, and create it as a standby");
            case SOURCE_EMPTIED ->
                problem(
                        Reason.SOURCE_EMPTIED,
                        "the volume has less than a tenth of the target's entries, so nothing is sent. If the deletion was intended, set spec.replicateTo.allowMassDeletion. Otherwise restore the files, which may need spec.replicateTo.maxLag removed; the target still has them");
        };
    }
}
