package io.moorage.mover.replication;

import io.moorage.backup.replication.ReplicationSender;
import io.moorage.backup.replication.ReplicationSender.Backlog;
import io.moorage.client.MoorageException;
import io.moorage.client.volume.VolumeReplication;
import io.moorage.mover.jobs.Job;
import io.moorage.mover.jobs.Job.Next;
import io.moorage.mover.jobs.JobKind;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.ReplicationLag;
import io.moorage.protocol.v1.ReplicationResult;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.Volume;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import org.jspecify.annotations.NullMarked;

/** Rolls a volume back when its role asks for that, and measures its replication lag. Neither needs the other site. */
@NullMarked
final class SiteRoleJob implements Job {
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** The pause after a measurement is its duration times this factor, which bounds the load of a large backlog. */
    private static final int MEASURING_PAUSE = 5;

    private final String id;
    private final String name;
    private final VolumeReplication replication;
    private final ReplicationSender sender;
    private final InstantSource clock;
    private Instant nextMeasurement = Instant.MIN;

    /** Has the lag and the local problem. */
    private volatile ReplicationResult result = ReplicationResult.getDefaultInstance();

    SiteRoleJob(String id, String name, VolumeReplication replication, ReplicationSender sender, InstantSource clock) {
        this.id = id;
        this.name = name;
        this.replication = replication;
        this.sender = sender;
        this.clock = clock;
    }

    @Override
    public String id() {
        return id;
    }

    @Override
    public JobKind kind() {
        return JobKind.SITE_ROLE;
    }

    ReplicationResult result() {
        return result;
    }

    @Override
    public Next step(Pace pace) {
        ReplicationResult.Builder next = result.toBuilder();
        try {
            Instant readAt = clock.instant();
            Volume volume = replication.read();
            replication.rollBack(volume);
            if (!volume.getReplication().getHasOwnWrites()) {
                next.clearLag();
            } else if (!readAt.isBefore(nextMeasurement)) {
                next.setLag(measure(volume, readAt));
            }
            result = next.clearLocalProblem().build();
        } catch (RuntimeException e) {
            if (!isRace(e)) {
                result = next.setLocalProblem(ReplicationJob.problem(
                                Reason.LOCAL_FAILURE, "cannot roll back or measure the volume: " + Reasons.of(e)))
                        .build();
                throw e;
            }
        }
        return Next.idle(INTERVAL);
    }

    private ReplicationLag measure(Volume volume, Instant readAt) {
        Instant start = clock.instant();
        Backlog backlog = sender.backlog(volume);
        Instant end = clock.instant();
        nextMeasurement = end.plus(Duration.between(start, end).multipliedBy(MEASURING_PAUSE));
        ReplicationState state = volume.getReplication();
        long sinceMs = state.hasBase()
                ? Math.max(state.getBase().getTimeMs(), result.getLag().getSinceMs())
                : volume.getCreatedAtMs();
        return ReplicationLag.newBuilder()
                .setEntries(backlog.entries())
                .setLogicalBytes(backlog.bytes())
                .setSinceMs(backlog.entries() == 0 ? readAt.toEpochMilli() : sinceMs)
                .build();
    }

    @Override
    public void describe(JobStatus.Builder status) {
        status.setVolume(name)
                .setWhat("following its role, and measuring its lag")
                .setWhy("it has a second site");
    }

    /** Whether another thread has changed the role or released a checkpoint meanwhile. The next attempt reads the new state. */
    static boolean isRace(Exception failure) {
        return failure instanceof MoorageException e
                && (e.code() == ErrorCode.ERROR_CODE_CONFLICT || e.code() == ErrorCode.ERROR_CODE_COMPACTED);
    }
}
