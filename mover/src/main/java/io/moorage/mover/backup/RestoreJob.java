package io.moorage.mover.backup;

import io.moorage.backup.BackupServers;
import io.moorage.backup.DamageReport.DamagedBackupException;
import io.moorage.backup.InPlaceRestore;
import io.moorage.backup.MissingFiles;
import io.moorage.backup.RestoreReport;
import io.moorage.backup.RestoreReport.Outcome;
import io.moorage.backup.VolumeBackup;
import io.moorage.backup.VolumeCopy;
import io.moorage.backup.VolumeRestore;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.volume.VolumeStore;
import io.moorage.mover.assignment.AssignedCluster;
import io.moorage.mover.jobs.Job.Next;
import io.moorage.mover.jobs.JobFailure;
import io.moorage.mover.jobs.JobKind;
import io.moorage.objectstore.RepositoryException;
import io.moorage.protocol.config.Documents;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.InPlaceOptions;
import io.moorage.protocol.v1.JobErrorKind;
import io.moorage.protocol.v1.JobSpec;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.KeyTally;
import io.moorage.protocol.v1.RepositoryLocation;
import io.moorage.protocol.v1.RestoreOutcome;
import io.moorage.protocol.v1.RestoreWork;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Restores a backup into a new volume or in place. Without a backup id, it only checks the volume and chooses the backup.
 *
 * <p>An attempt measures the backup, and then goes through its keys from the first. It writes only what the volume lacks or what differs,
 * so it needs no record of earlier attempts.
 */
@NullMarked
public final class RestoreJob extends RepositoryJob {
    /** A damaged backup does not heal by itself. */
    private static final Duration DAMAGE_RETRY = Duration.ofMinutes(10);

    private static final int MAX_LACKING_KEYS = 100;

    /** This text is no policy, and a policy that cannot be read denies everything. */
    static final String UNKNOWN_POLICY = "unknown";

    private volatile @Nullable Attempt running;

    /** The progress or result of the last attempt, which outlasts the memory of its repository. */
    private volatile JobStatus lastProgress = JobStatus.getDefaultInstance();

    public RestoreJob(AssignedCluster cluster, Supplier<JobSpec> spec) {
        super(cluster, spec);
    }

    @Override
    RepositoryLocation location(JobSpec wanted) {
        return wanted.getRestore().getRepository();
    }

    @Override
    public JobKind kind() {
        return JobKind.RESTORE;
    }

    /** A choice takes seconds, and must not wait for long restores. */
    @Override
    public String lane() {
        return spec.get().getRestore().getBackupId().isEmpty() ? "restore-choice" : super.lane();
    }

    @Override
    public Next step(Pace pace) throws IOException, InterruptedException {
        Attempt attempt = running;
        if (attempt == null) {
            return begin(spec.get().getRestore());
        }
        try {
            return attempt.step(pace) ? Next.MORE : Next.DONE;
        } catch (DamagedBackupException e) {
            throw JobFailure.retryAfter(Reasons.of(e), JobErrorKind.JOB_ERROR_KIND_DAMAGED, DAMAGE_RETRY);
        }
    }

    private Next begin(RestoreWork work) throws IOException {
        VolumeStore store = cluster.client().store(AssignedCluster.volume(work.getVolume()));
        RestoreChecks checks = new RestoreChecks(
                work, store, BackupServers.idOf(cluster.ownership().residenceId()));
        boolean onlyChooses = work.getBackupId().isEmpty();
        if (work.hasInPlace()) {
            checks.checkWritable();
            if (onlyChooses) {
                checks.checkHasNotRun();
            }
        }
        Repository repository = open(Repository.Access.READ);
        if (onlyChooses) {
            StoredBackup chosen = checks.choose(repository);
            lastProgress = JobStatus.newBuilder()
                    .setRestore(withSavedRules(repository, chosen))
                    .build();
            return Next.DONE;
        }
        StoredBackup backup = checks.findChosen(repository);
        VolumeRestore restore = new VolumeRestore(repository, backup);
        boolean hasVersions = backup.tag(VolumeBackup.VERSIONING).isPresent();
        int format = hasVersions ? storeFormat(store) : StoreFormat.NEWEST;
        if (!work.hasInPlace() && restore.keepsVersions(store)) {
            checks.checkKeepsIds(format);
        }
        VolumeRestore.Measurement measurement = restore.beginMeasuring(work.getPrefix());
        InPlaceOptions wanted = work.getInPlace();
        running = new Attempt(
                RestoreRoom.of(cluster, store),
                outcomeOf(backup)
                        .setLacking(lacking(repository, backup, work.getPrefix()))
                        .build(),
                measurement,
                work.hasInPlace()
                        ? new InPlaceRestore(
                                repository,
                                backup,
                                store,
                                new InPlaceRestore.Options(
                                        work.getPrefix(),
                                        wanted.getDelete(),
                                        wanted.getDryRun(),
                                        checks.baseVersion(),
                                        format))
                        : restore.begin(store, work.getPrefix()));
        return Next.MORE;
    }

    private int storeFormat(VolumeStore store) throws IOException {
        ClusterSnapshot nodes = cluster.describe();
        return nodes.group(nodes.current(store.volume().group()))
                .map(group -> group.description().getStoreFormat())
                .orElseThrow(() -> new IOException("no storage node of the volume's group answers"));
    }

    /** Damage to the saved resources must cost neither the files nor their protection. */
    private static RestoreOutcome.Builder withSavedRules(Repository repository, StoredBackup backup)
            throws IOException {
        RestoreOutcome.Builder outcome = outcomeOf(backup)
                .setSavedVersioning(backup.tag(VolumeBackup.VERSIONING).orElse(""));
        try {
            Documents.readManifests(new VolumeRestore(repository, backup).resources(), "the saved resources").stream()
                    .findFirst()
                    .ifPresent(volume -> outcome.setSavedPolicy(
                                    volume.at("/spec/policy").asText())
                            .setSavedAclsSince(volume.at("/metadata/annotations/moorage.io~1acls-since")
                                    .asText())
                            .setSavedObjectLock(
                                    volume.at("/spec/objectLock/enabled").asBoolean()
                                            ? volume.at("/spec/objectLock").toString()
                                            : ""));
            return outcome;
        } catch (RepositoryException e) {
            return outcome.setSavedPolicy(UNKNOWN_POLICY);
        }
    }

    private static KeyTally.Builder lacking(Repository repository, StoredBackup backup, String prefix)
            throws IOException {
        KeyTally.Builder tally = KeyTally.newBuilder();
        MissingFiles.forEach(repository, backup, prefix, key -> {
            if (tally.setCount(tally.getCount() + 1).getCount() <= MAX_LACKING_KEYS) {
                tally.addKeys(key);
            }
        });
        return tally;
    }

    private static RestoreOutcome.Builder outcomeOf(StoredBackup backup) {
        return RestoreOutcome.newBuilder()
                .setBackupId(backup.id())
                .setBackupTime(backup.at().toString())
                .setMissingFiles(BackupTags.number(backup, VolumeBackup.MISSING));
    }

    @Override
    public void describe(JobStatus.Builder status) {
        RestoreWork work = spec.get().getRestore();
        Attempt attempt = running;
        String action = work.getInPlace().getDryRun() ? "comparing with a backup in " : "restoring from ";
        describeOwner(status);
        status.setVolume(work.getVolume().getName())
                .setWhat((work.getBackupId().isEmpty() ? "choosing a backup in " : action)
                        + work.getRepository().getStore().getUrl()
                        + (attempt != null && attempt.room.isWaiting()
                                ? ", and waiting for offloads to make room"
                                : ""))
                .mergeFrom(attempt == null ? lastProgress : attempt.progress());
    }

    @Override
    public void close() {
        Attempt attempt = running;
        if (attempt != null) {
            attempt.copy.close();
            attempt.room.close();
            lastProgress = attempt.progress();
            running = null;
        }
        closeRepository();
    }

    /** Any thread may ask for its progress. */
    private static final class Attempt {
        private final RestoreRoom room;
        private final RestoreOutcome ofBackup;
        private final VolumeRestore.Measurement measurement;
        private final VolumeCopy copy;

        /** Empty until the backup is measured. */
        private volatile OptionalLong totalBytes = OptionalLong.empty();

        private volatile boolean isDone;

        Attempt(RestoreRoom room, RestoreOutcome ofBackup, VolumeRestore.Measurement measurement, VolumeCopy copy) {
            this.room = room;
            this.ofBackup = ofBackup;
            this.measurement = measurement;
            this.copy = copy;
        }

        /** Returns whether more steps follow. */
        boolean step(Pace pace) throws IOException, InterruptedException {
            if (totalBytes.isPresent()) {
                isDone = !copy.step(room.limit(pace));
            } else if (!measurement.step(pace)) {
                totalBytes = OptionalLong.of(measurement.result().bytes());
            }
            return !isDone;
        }

        JobStatus progress() {
            RestoreOutcome.Builder outcome = ofBackup.toBuilder();
            if (copy instanceof VolumeRestore.Filling filling) {
                outcome.setEntries(filling.progress().entries()).setLeftOutVersions(filling.leftOutVersions());
            } else if (copy instanceof InPlaceRestore inPlace) {
                RestoreReport report = inPlace.report();
                outcome.setAdded(tally(report, Outcome.ADDED))
                        .setOverwritten(tally(report, Outcome.OVERWRITTEN))
                        .setDeleted(tally(report, Outcome.DELETED))
                        .setUnchanged(tally(report, Outcome.UNCHANGED))
                        .setUnreadFiles(report.unread())
                        .setKeptVersions(report.keptVersions())
                        .setLeftOutVersions(report.leftOutVersions())
                        .setSkipped(tally(report, Outcome.SKIPPED))
                        .setDamaged(tally(report, Outcome.DAMAGED))
                        .setLocked(tally(report, Outcome.LOCKED));
            }
            long done = copy.doneBytes();
            JobStatus.Builder status =
                    JobStatus.newBuilder().setRestore(outcome).setDoneBytes(done);
            totalBytes.ifPresent(total -> status.setLeftBytes(Math.max(0, total - done)));
            return status.build();
        }

        private KeyTally.Builder tally(RestoreReport report, Outcome outcome) {
            return KeyTally.newBuilder()
                    .setCount(report.count(outcome))
                    .addAllKeys(isDone ? report.keys(outcome) : List.of());
        }
    }
}
