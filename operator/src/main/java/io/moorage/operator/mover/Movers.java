package io.moorage.operator.mover;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.base.Stopwatch;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.moorage.admin.jobs.MoverClient;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.operator.common.ClusterMemories;
import io.moorage.operator.common.ClusterMemories.Part;
import io.moorage.operator.common.Names;
import io.moorage.operator.identity.StoreCredentials;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tasks.TimeScale;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.JobList;
import io.moorage.protocol.v1.JobOwner;
import io.moorage.protocol.v1.JobSpec;
import io.moorage.protocol.v1.JobState;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.JobVolume;
import io.moorage.protocol.v1.Upkeep;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands the jobs that resources ask for to the movers. Thread-safe, with one caller for each job at a time.
 *
 * <p>It is level-triggered, like the reconcilers: each of their rounds repeats {@link #want}, which starts the job if the mover lacks it, and
 * returns its status. So either process may restart at any time. A job whose resource was deleted while no operator ran is wanted by no round,
 * and {@link #assign} cancels it.
 */
@NullMarked
public final class Movers {
    private static final Logger LOG = LoggerFactory.getLogger(Movers.class);

    /** A spec is built again after this time, so that the mover gets changed Secrets and renewed tokens. Sooner while its job fails. */
    private static final Duration SPEC_LIFETIME = Duration.ofSeconds(30);

    private static final Duration FAILING_SPEC_LIFETIME = Duration.ofSeconds(2);

    /** The time that the reconcilers of a new leader have to ask for the jobs that are running. */
    private static final Duration TAKE_OVER_TIME = TimeScale.pause(Duration.ofMinutes(1));

    /** Without rounds of the StorageCluster for so long, as when it cannot be read, {@link #want} assigns by itself. */
    private static final Duration ASSIGNMENT_LIFETIME = Duration.ofSeconds(30);

    /** A job for the mover of a cluster. {@link #want} sets id and owner. */
    public record JobRequest(StorageCluster cluster, JobSpec.Builder spec) {}

    /** Reads the resources and Secrets that a job needs. */
    public interface JobSource {
        JobRequest read() throws IOException;
    }

    /** Connects to movers. */
    public interface Connector {
        MoverClient connect(StorageCluster cluster, String address);
    }

    private record JobKey(String namespace, String id) {}

    private record Claim(StorageCluster cluster, JobSpec spec, Object inputs, Stopwatch age, AtomicBoolean isFailing) {}

    private final KubernetesClient kubernetes;
    private final MoverAccess access;
    private final Connector connector;
    private final Part<MoverLink> links;
    private final Part<Stopwatch> sinceFirstAssignment;
    private final Part<Map<JobKey, Claim>> claims;

    /** Jobs that were cancelled when their mover was unknown or did not answer. They need not wait for the take-over time. */
    private final Cache<JobKey, Boolean> cancelled = Caffeine.newBuilder()
            .expireAfterWrite(TAKE_OVER_TIME)
            .maximumSize(100_000)
            .build();

    public Movers(ClusterMemories memories, KubernetesClient kubernetes, MoverAccess access, Connector connector) {
        this.links = memories.newPart(MoverLink::close);
        this.sinceFirstAssignment = memories.newPart();
        this.claims = memories.newPart();
        this.kubernetes = kubernetes;
        this.access = access;
        this.connector = connector;
    }

    public StoreCredentials credentials() {
        return access.credentials();
    }

    public static JobVolume volume(VolumeRef volume) {
        return JobVolume.newBuilder()
                .setName(volume.name())
                .setGroupId(volume.group().toBytes())
                .setId(volume.id())
                .build();
    }

    /**
     * Has a job run, and returns its status. An ended job keeps its status until it is cancelled.
     *
     * @param inputs what the source depends on, apart from Secrets. When they change, it is read at once
     * @throws IOException from the source, unless the job runs well with what it returned before
     * @throws MoorageException if the mover does not answer
     */
    public JobStatus want(HasMetadata owner, String id, Object inputs, JobSource source) throws IOException {
        Claim claim = claim(owner, id, List.of(owner.getMetadata().getUid(), inputs), source);
        MoverLink link = links.get(claim.cluster, () -> connect(claim.cluster, knownAddress(claim.cluster)));
        if (!link.isAssignedWithin(ASSIGNMENT_LIFETIME)) {
            assignAccess(link, claim.cluster);
        }
        JobStatus status;
        try {
            status = link.want(claim.spec);
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_PRECONDITION_FAILED) {
                throw e;
            }
            assignAccess(link, claim.cluster);
            status = link.want(claim.spec);
        }
        claim.isFailing.set(status.getState() == JobState.JOB_STATE_RETRYING);
        return status;
    }

    private Claim claim(HasMetadata owner, String id, Object inputs, JobSource source) throws IOException {
        JobKey key = new JobKey(owner.getMetadata().getNamespace(), id);
        Claim former = findClaim(key);
        Claim same = former != null && former.inputs.equals(inputs) ? former : null;
        if (same != null
                && same.age.elapsed().compareTo(same.isFailing.get() ? FAILING_SPEC_LIFETIME : SPEC_LIFETIME) < 0) {
            return same;
        }
        Claim next;
        try {
            JobRequest request = source.read();
            JobOwner.Builder named = JobOwner.newBuilder()
                    .setKind(owner.getKind())
                    .setName(owner.getMetadata().getName())
                    .setUid(owner.getMetadata().getUid());
            next = new Claim(
                    request.cluster,
                    request.spec.setId(id).setOwner(named).build(),
                    inputs,
                    Stopwatch.createStarted(),
                    new AtomicBoolean());
        } catch (IOException | KubernetesClientException e) {
            if (same == null || same.isFailing.get()) {
                throw e;
            }
            next = new Claim(same.cluster, same.spec, inputs, Stopwatch.createStarted(), same.isFailing);
        }
        if (former != null && !isSame(former.cluster, next.cluster)) {
            claimsOf(former.cluster).remove(key);
        }
        claimsOf(next.cluster).put(key, next);
        return next;
    }

    private Map<JobKey, Claim> claimsOf(StorageCluster cluster) {
        return claims.get(cluster, ConcurrentHashMap::new);
    }

    /** Searches all clusters, because only the source of a job knows its cluster. */
    private @Nullable Claim findClaim(JobKey key) {
        return claims.all().stream()
                .flatMap(ofCluster -> Stream.ofNullable(ofCluster.get(key)))
                .findAny()
                .orElse(null);
    }

    private static boolean isSame(StorageCluster one, StorageCluster other) {
        return one.getMetadata().getUid().equals(other.getMetadata().getUid());
    }

    /** Reads the cluster again, because a claim may have an old state of it. */
    private void assignAccess(MoverLink link, StorageCluster cluster) {
        StorageCluster present = kubernetes.resource(cluster).get();
        if (present == null || !isSame(present, cluster)) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_UNAVAILABLE,
                    "StorageCluster " + cluster.getMetadata().getName()
                            + " does not exist any more, nor does its mover");
        }
        link.assign(access.of(present), Optional.empty());
    }

    private static String knownAddress(StorageCluster cluster) {
        return Optional.ofNullable(cluster.getStatus())
                .map(StorageClusterStatus::moverAddress)
                .orElseGet(() -> Names.moverAddress(cluster, List.of()));
    }

    private MoverLink connect(StorageCluster cluster, String address) {
        try {
            return new MoverLink(connector.connect(cluster, address));
        } catch (IllegalStateException e) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_UNAVAILABLE, "its mover cannot be called yet: " + Reasons.of(e));
        }
    }

    /** Stops and forgets a job. If its mover does not answer now, a later assignment does that. */
    public void cancel(HasMetadata owner, String id) {
        JobKey key = new JobKey(owner.getMetadata().getNamespace(), id);
        Claim claim = findClaim(key);
        cancelled.put(key, true);
        try {
            if (claim != null) {
                claimsOf(claim.cluster).remove(key);
                links.find(claim.cluster).ifPresent(link -> link.cancel(id));
            }
        } catch (MoorageException e) {
            LOG.debug("Job {} is cancelled later: {}", id, e.getMessage());
        }
    }

    /** Tells a mover about its cluster, cancels the jobs that no resource wants, and returns the jobs. */
    JobList assign(StorageCluster cluster, String address, Upkeep upkeep) {
        MoverLink link = links.get(cluster, () -> connect(cluster, address));
        if (!link.address().equals(address)) {
            link = links.replace(cluster, () -> connect(cluster, address));
        }
        JobList jobs = link.assign(access.of(cluster), Optional.of(upkeep));
        boolean hasTakenOver = sinceFirstAssignment
                        .get(cluster, Stopwatch::createStarted)
                        .elapsed()
                        .compareTo(TAKE_OVER_TIME)
                > 0;
        for (JobStatus job : jobs.getJobsList()) {
            JobKey key = new JobKey(cluster.getMetadata().getNamespace(), job.getId());
            boolean isWanted = claimsOf(cluster).containsKey(key);
            if (job.hasOwner() && !isWanted && (hasTakenOver || cancelled.getIfPresent(key) != null)) {
                link.cancel(job.getId());
            }
        }
        return jobs;
    }
}
