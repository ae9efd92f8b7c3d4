package io.moorage.mover;

import io.moorage.mover.assignment.AssignedCluster;
import io.moorage.mover.backup.BackupJob;
import io.moorage.mover.backup.MaintenanceJob;
import io.moorage.mover.backup.RestoreJob;
import io.moorage.mover.importing.ImportJob;
import io.moorage.mover.jobs.Job;
import io.moorage.mover.jobs.JobRunner;
import io.moorage.mover.replication.ReplicationJob;
import io.moorage.mover.upkeep.ColdPurgeJob;
import io.moorage.protocol.v1.JobSpec;
import io.moorage.protocol.v1.JobStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** The jobs that resources ask for, with their latest specs. Thread-safe. */
@NullMarked
final class WantedJobs {
    /** The jobs of one spec. The first has the id of the spec. */
    private record Wanted(AtomicReference<JobSpec> spec, List<Job> jobs) {}

    private final AssignedCluster cluster;
    private final JobRunner runner;
    private final Map<String, Wanted> wanted = new HashMap<>();

    WantedJobs(AssignedCluster cluster, JobRunner runner) {
        this.cluster = cluster;
        this.runner = runner;
    }

    /** Starts a job or updates its spec. Throws IllegalArgumentException for a kind of work that this release does not know. */
    synchronized JobStatus want(JobSpec spec) {
        Wanted present = wanted.get(spec.getId());
        if (present == null || mustRestart(Objects.requireNonNull(present.spec.get()), spec)) {
            AtomicReference<JobSpec> latest = new AtomicReference<>(spec);
            List<Job> jobs = create(spec, () -> Objects.requireNonNull(latest.get()));
            cancel(spec.getId());
            wanted.put(spec.getId(), new Wanted(latest, jobs));
            jobs.forEach(runner::add);
        } else if (!spec.equals(present.spec.getAndSet(spec))) {
            runner.wake(spec.getId());
        }
        return runner.status(spec.getId()).orElseThrow(() -> new IllegalStateException("the mover is stopping"));
    }

    /** Backups, restores and maintenance take a changed spec at their next attempt, so that new credentials do not interrupt them. */
    private static boolean mustRestart(JobSpec former, JobSpec next) {
        return !former.getOwner().equals(next.getOwner())
                || !former.getImporting()
                        .getRevision()
                        .equals(next.getImporting().getRevision())
                || ((next.hasReplication() || next.hasErasure()) && !former.equals(next));
    }

    private List<Job> create(JobSpec spec, Supplier<JobSpec> latest) {
        return switch (spec.getWorkCase()) {
            case BACKUP -> List.of(new BackupJob(cluster, latest));
            case RESTORE -> List.of(new RestoreJob(cluster, latest));
            case MAINTENANCE -> List.of(new MaintenanceJob(cluster, latest));
            case IMPORTING -> List.of(new ImportJob(cluster, latest));
            case ERASURE -> List.of(new ColdPurgeJob(cluster, spec));
            case REPLICATION -> new ReplicationJob(cluster, spec).withCompanions();
            case WORK_NOT_SET ->
                throw new IllegalArgumentException("this mover does not know the work of job " + spec.getId()
                        + "; remove spec.mover.image, so that it runs the operator's release");
        };
    }

    synchronized void cancel(String id) {
        Optional.ofNullable(wanted.remove(id)).ifPresent(each -> each.jobs.forEach(job -> runner.cancel(job.id())));
    }

    synchronized void cancelAll() {
        List.copyOf(wanted.keySet()).forEach(this::cancel);
    }
}
