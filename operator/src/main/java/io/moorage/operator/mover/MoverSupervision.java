package io.moorage.operator.mover;

import com.google.protobuf.ByteString;
import io.moorage.client.MoorageException;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus.RebalancingStatus;
import io.moorage.crds.TierTypes.ColdStore;
import io.moorage.crds.Volume;
import io.moorage.operator.common.ClusterMemories;
import io.moorage.operator.common.ClusterMemories.Part;
import io.moorage.operator.common.EventRecorder;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.ColdSurvey;
import io.moorage.protocol.v1.ErasureWork;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.JobList;
import io.moorage.protocol.v1.JobSpec;
import io.moorage.protocol.v1.JobState;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.Upkeep;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The part of a StorageCluster's round that concerns its mover: assigns it, and turns its jobs into status and events. The call runs in the
 * background, so that a mover that hangs delays no healing; a round reports the answer to an earlier one. Thread-safe.
 */
@NullMarked
public final class MoverSupervision {
    /** A new pod may have to pull its image. */
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private static final Set<String> MOVING_KINDS = Set.of("redundancy", "balance");
    private static final Set<JobState> MOVING_STATES = Set.of(JobState.JOB_STATE_RUNNING, JobState.JOB_STATE_RETRYING);

    /** What a mover has answered, and the cold stores in the spec that it was given. */
    private record Answer(JobList jobs, List<ColdStore> coldStores) {}

    private record Silence(Instant since, String reason) {}

    private static final class State {
        volatile @Nullable Answer answer;
        volatile @Nullable Silence silence;
    }

    /**
     * What a round has seen.
     *
     * @param settled whether no group is changing its members
     * @param updating whether storage nodes are being restarted
     */
    public record Observed(
            ClusterSnapshot snapshot, String moverAddress, List<Volume> volumes, boolean settled, boolean updating) {}

    private final Movers movers;
    private final EventRecorder events;
    private final InstantSource clock;

    private final Part<State> states;

    public MoverSupervision(ClusterMemories memories, Movers movers, EventRecorder events, InstantSource clock) {
        this.states = memories.newPart();
        this.movers = movers;
        this.events = events;
        this.clock = clock;
    }

    /**
     * Returns the next assignment, to be run in the background.
     *
     * @param onNews called when the status should be written soon
     */
    public Runnable assignment(StorageCluster cluster, Observed observed, Runnable onNews) {
        State state = state(cluster);
        return () -> {
            Upkeep upkeep = UpkeepWishes.of(cluster, observed.volumes, observed.snapshot, clock.instant())
                    .setSettled(observed.settled)
                    .setUpdating(observed.updating)
                    .build();
            Optional<JobList> former = Optional.ofNullable(state.answer).map(Answer::jobs);
            try {
                JobList jobs = movers.assign(cluster, observed.moverAddress, upkeep);
                state.answer = new Answer(jobs, cluster.getSpec().coldStores());
                state.silence = null;
                recordMigrations(jobs, former, observed.volumes);
                if (!jobs.getColdSurvey()
                        .equals(former.orElse(JobList.getDefaultInstance()).getColdSurvey())) {
                    onNews.run();
                }
            } catch (MoorageException e) {
                Silence before = state.silence;
                state.answer = null;
                state.silence = new Silence(before == null ? clock.instant() : before.since, Reasons.of(e));
            }
        };
    }

    private void recordMigrations(JobList jobs, Optional<JobList> former, List<Volume> volumes) {
        Set<String> arrived = former.stream()
                .flatMap(list -> list.getJobsList().stream())
                .filter(job -> !job.getMigration().getArrivedIn().isEmpty())
                .map(JobStatus::getId)
                .collect(Collectors.toSet());
        for (JobStatus job :
                jobs.getJobsList().stream().filter(JobStatus::hasMigration).toList()) {
            volumes.stream()
                    .filter(volume -> volume.getMetadata().getName().equals(job.getVolume()))
                    .findFirst()
                    .ifPresent(volume -> {
                        ByteString group = job.getMigration().getArrivedIn();
                        if (job.getState() == JobState.JOB_STATE_RETRYING) {
                            events.warning(volume, Reason.MIGRATION_INTERRUPTED, job.getError());
                        } else if (!group.isEmpty() && !arrived.contains(job.getId())) {
                            events.normal(volume, Reason.MIGRATED, "is in group " + GroupId.of(group) + " now");
                        }
                    });
        }
    }

    private State state(StorageCluster cluster) {
        return states.get(cluster, State::new);
    }

    /** Says why no job runs, if the mover has not answered for two minutes. */
    public Optional<String> findProblem(StorageCluster cluster) {
        return Optional.ofNullable(state(cluster).silence)
                .filter(silence -> clock.instant().isAfter(silence.since.plus(PATIENCE)))
                .map(silence -> "backups, restores, replication and other jobs do not run: " + silence.reason);
    }

    /** Returns status.rebalancing; empty if no data is moving between groups. */
    public Optional<RebalancingStatus> rebalancing(StorageCluster cluster) {
        return progress(cluster, MOVING_KINDS);
    }

    /** Returns status.healing; empty if no storage node is fetching missing data. */
    public Optional<RebalancingStatus> healing(StorageCluster cluster) {
        return progress(cluster, Set.of("healing"));
    }

    private Optional<RebalancingStatus> progress(StorageCluster cluster, Set<String> kinds) {
        return Stream.ofNullable(state(cluster).answer)
                .flatMap(answer -> answer.jobs.getJobsList().stream()
                        .filter(job -> kinds.contains(job.getKind())
                                && MOVING_STATES.contains(job.getState())
                                && job.hasLeftBytes())
                        .map(job -> new RebalancingStatus(
                                job.getWhat() + ": " + job.getWhy(),
                                Instant.ofEpochSecond(job.getStartedMs() / 1000).toString(),
                                job.getDoneBytes(),
                                job.getLeftBytes(),
                                // Never absent, because API servers of earlier releases need the field.
                                job.getSecondsLeft())))
                .findFirst();
    }

    /** Returns what the mover has counted in the cold stores; empty if it has not done so with the present spec. */
    public Optional<ColdSurvey> coldSurvey(StorageCluster cluster) {
        State state = state(cluster);
        Answer answer = state.answer;
        if (answer != null && !answer.coldStores.equals(cluster.getSpec().coldStores())) {
            // It must not count again if the spec changes back.
            state.answer = null;
            return Optional.empty();
        }
        return Optional.ofNullable(answer)
                .map(Answer::jobs)
                .filter(JobList::hasColdSurvey)
                .map(JobList::getColdSurvey);
    }

    /** Deletes the cold objects of a group that is locked for good. Returns whether they are gone; throws why they are not. */
    public boolean eraseColdObjects(StorageCluster cluster, GroupId group, List<Extent> owners) throws IOException {
        String id = "erasure/" + group;
        JobStatus job = movers.want(
                cluster,
                id,
                owners,
                () -> new Movers.JobRequest(
                        cluster,
                        JobSpec.newBuilder().setErasure(ErasureWork.newBuilder().addAllOwners(owners))));
        if (job.getState() == JobState.JOB_STATE_RETRYING) {
            throw new IOException(job.getError());
        }
        if (job.getState() == JobState.JOB_STATE_DONE) {
            movers.cancel(cluster, id);
        }
        return job.getState() == JobState.JOB_STATE_DONE;
    }
}
