package io.moorage.mover.backup;

import io.moorage.backup.BackupServers;
import io.moorage.backup.VolumeBackup;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.CallOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.mover.assignment.AssignedCluster;
import io.moorage.mover.jobs.Job.Next;
import io.moorage.mover.jobs.JobKind;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.BackupResult;
import io.moorage.protocol.v1.BackupWork;
import io.moorage.protocol.v1.JobSpec;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.RepositoryLocation;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Copies one state of a volume to a repository. Every failure is retried; the operator ends the job at the deadline of the Backup.
 *
 * <p>An attempt lists the volume from the first key, but reads only what no earlier attempt has stored, be it of this Backup or of another.
 * The job's pin outlasts a failed attempt and a killed mover, so the next attempt copies the same state. The pin is released when the job
 * is done or cancelled.
 */
@NullMarked
public final class BackupJob extends RepositoryJob {
    /** @param totalBytes of all files and noncurrent versions in the state; empty if unknown */
    private record Attempt(JobSpec spec, VolumeBackup copy, long version, Instant time, OptionalLong totalBytes) {
        BackupResult.Builder result() {
            VolumeBackup.Progress progress = copy.progress();
            return BackupResult.newBuilder()
                    .setVersion(version)
                    .setNoncurrentVersions(progress.versions())
                    .setEntries(progress.entries())
                    .setLogicalBytes(progress.bytes())
                    .setCopiedBytes(progress.copiedBytes())
                    .addAllUnreadable(progress.unreadable())
                    .setMissingFiles(progress.unreadableCount());
        }

        JobStatus progress() {
            long done = copy.doneBytes();
            JobStatus.Builder status =
                    JobStatus.newBuilder().setBackup(result()).setDoneBytes(done);
            totalBytes.ifPresent(total -> status.setLeftBytes(Math.max(0, total - done)));
            return status.build();
        }
    }

    private volatile @Nullable Attempt running;

    /** The progress of the last attempt, which outlasts the memory of its repository. */
    private volatile JobStatus lastProgress = JobStatus.getDefaultInstance();

    private volatile @Nullable BackupResult stored;
    private @Nullable BackupPinLease pin;

    /** Whether the next {@link #close} follows a failure, and not the end of the job. */
    private boolean hasFailed;

    /** Whether an attempt has found or created the repository, so that the next one must not create another. */
    private boolean hasOpened;

    public BackupJob(AssignedCluster cluster, Supplier<JobSpec> spec) {
        super(cluster, spec);
    }

    @Override
    RepositoryLocation location(JobSpec wanted) {
        return wanted.getBackup().getRepository();
    }

    @Override
    public JobKind kind() {
        return JobKind.BACKUP;
    }

    @Override
    public Next step(Pace pace) throws IOException, InterruptedException {
        Attempt attempt = running;
        try {
            if (attempt == null) {
                begin(spec.get());
            } else if (!attempt.copy.step(pace)) {
                finish(attempt);
            }
            return stored == null ? Next.MORE : Next.DONE;
        } catch (IOException | RuntimeException e) {
            hasFailed = !Thread.currentThread().isInterrupted();
            throw e;
        }
    }

    private void begin(JobSpec wanted) throws IOException {
        BackupWork work = wanted.getBackup();
        VolumeStore store = cluster.client().store(AssignedCluster.volume(work.getVolume()));
        Repository repository = open(
                work.getExpectsRepository() || hasOpened ? Repository.Access.EXTEND : Repository.Access.APPEND,
                Optional.of(VolumeBackup.source(store.volume())));
        hasOpened = true;
        pin = work.getSnapshotVersion() == 0
                ? new BackupPinLease(
                        cluster.client(), store.volume(), wanted.getOwner().getUid())
                : null;
        stored = BackupTags.findResult(repository.backups(), wanted.getOwner()).orElse(null);
        if (stored != null) {
            return;
        }
        Pin state = pin == null ? snapshot(store, work) : pin.acquire();
        double bytesPerSecond =
                work.getBytesPerSecond() == 0 ? Double.POSITIVE_INFINITY : (double) work.getBytesPerSecond();
        long keptBytes = store.replication().read().getUsage().getKeptBytes();
        running = new Attempt(
                wanted,
                new VolumeBackup(store, repository, state.getVersion(), bytesPerSecond),
                state.getVersion(),
                Instant.ofEpochMilli(state.getCreatedAtMs()),
                state.getLogicalBytes() == 0
                        ? OptionalLong.empty()
                        : OptionalLong.of(state.getLogicalBytes() + keptBytes));
    }

    /** Describes the snapshot that the work names, with its size if the volume lists it. */
    private static Pin snapshot(VolumeStore store, BackupWork work) {
        Pin.Builder state =
                Pin.newBuilder().setVersion(work.getSnapshotVersion()).setCreatedAtMs(work.getSnapshotTimeMs());
        store.history().snapshots(CallOptions.DEFAULT).stream()
                .filter(snapshot -> snapshot.pin().getVersion() == work.getSnapshotVersion())
                .findFirst()
                .ifPresent(snapshot -> state.setLogicalBytes(snapshot.pin().getLogicalBytes()));
        return state.build();
    }

    private void finish(Attempt attempt) throws IOException {
        BackupWork work = attempt.spec.getBackup();
        BackupResult.Builder result = attempt.result();
        String schedule =
                work.getSchedule().isEmpty() || cluster.ownership().doubt().isEmpty()
                        ? work.getSchedule()
                        : BackupTags.scheduleOfCopy(
                                work.getSchedule(), cluster.ownership().residenceId());
        StoredBackup backup = attempt.copy.finish(
                attempt.time,
                work.getCluster(),
                work.getResources(),
                BackupTags.of(
                        attempt.spec, BackupServers.idOf(cluster.ownership().residenceId()), schedule, result.build()));
        // The last missing files are counted when the trees are written.
        stored = attempt.result().setId(backup.id()).build();
    }

    @Override
    public void describe(JobStatus.Builder status) {
        BackupWork work = spec.get().getBackup();
        describeOwner(status);
        status.setVolume(work.getVolume().getName())
                .setWhat("copying to " + work.getRepository().getStore().getUrl());
        BackupResult result = stored;
        Attempt attempt = running;
        if (result != null) {
            status.setBackup(result).setDoneBytes(result.getLogicalBytes()).setLeftBytes(0);
        } else {
            status.mergeFrom(attempt == null ? lastProgress : attempt.progress());
        }
    }

    @Override
    public void close() {
        Attempt attempt = running;
        if (attempt != null) {
            attempt.copy.close();
            lastProgress = attempt.progress();
            running = null;
        }
        closeRepository();
        if (pin != null && hasFailed) {
            pin.stopRenewing();
        } else if (pin != null) {
            pin.release();
            pin = null;
        }
        hasFailed = false;
    }
}
