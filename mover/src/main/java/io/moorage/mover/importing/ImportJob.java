package io.moorage.mover.importing;

import io.moorage.admin.control.NotificationHandover;
import io.moorage.admin.jobs.Skips;
import io.moorage.client.volume.VolumeStore;
import io.moorage.mover.assignment.AssignedCluster;
import io.moorage.mover.importing.BucketPass.PassTarget;
import io.moorage.mover.jobs.Job;
import io.moorage.mover.jobs.JobKind;
import io.moorage.objectstore.S3Source;
import io.moorage.objectstore.TargetLocation;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.text.UrlSecrets;
import io.moorage.protocol.v1.ImportBucket;
import io.moorage.protocol.v1.ImportPass;
import io.moorage.protocol.v1.ImportResult;
import io.moorage.protocol.v1.ImportStep;
import io.moorage.protocol.v1.ImportWork;
import io.moorage.protocol.v1.JobSpec;
import io.moorage.protocol.v1.JobState;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.SourceSurvey;
import io.moorage.protocol.v1.StoreLocation;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Does one {@link ImportStep}. A pass writes only what differs, so a new job needs no record of an earlier one. After a failure, the same
 * job continues at the page that has failed.
 */
@NullMarked
public final class ImportJob implements Job {
    /** Once few changes are left, passes keep the source busy for at most a tenth of the time. */
    private static final int PAUSE_PER_PASS = 9;

    private static final Duration MIN_PAUSE = Duration.ofMinutes(1);

    /** After a longer break within or after the last pass, applications may have been started again, so that pass does not count. */
    private static final Duration MAX_BREAK = Duration.ofMinutes(1);

    /** Unlike {@link Next#MORE}, it makes the runner forget earlier failures even if no byte was copied since. */
    private static final Next RECOVERED = new Next(JobState.JOB_STATE_RUNNING, Duration.ofMillis(1), "");

    private record Attempt(S3Source source, ImportThreads threads) {}

    private final AssignedCluster cluster;
    private final Supplier<JobSpec> spec;
    private final ImportWork work;
    private final PassSeries series;
    private final Queue<BucketPass> buckets = new ArrayDeque<>();
    private final AtomicLong sentInStep = new AtomicLong();
    private @Nullable Attempt attempt;
    private @Nullable SettingsReader settings;
    private Instant passBegan = Instant.EPOCH;
    private @Nullable Instant failingSince;
    private volatile Instant passEnded = Instant.EPOCH;
    private volatile @Nullable PassTally tally;
    private volatile String bucket;
    private volatile ImportResult result;

    public ImportJob(AssignedCluster cluster, Supplier<JobSpec> spec) {
        this.cluster = cluster;
        this.spec = spec;
        this.work = spec.get().getImporting();
        this.bucket = work.getBucketsCount() == 0 ? "" : work.getBuckets(0).getName();
        this.series = new PassSeries(work.getStep());
        this.result = ImportResult.getDefaultInstance();
    }

    @Override
    public String id() {
        return spec.get().getId();
    }

    @Override
    public JobKind kind() {
        return JobKind.IMPORT;
    }

    /** Reading the settings takes seconds, and must not wait for long copies. */
    @Override
    public String lane() {
        return work.getStep() == ImportStep.IMPORT_STEP_READ ? "import-settings" : Job.super.lane();
    }

    @Override
    public Next step(Pace pace) throws IOException, InterruptedException {
        boolean isNewAttempt = attempt == null;
        Attempt open = open();
        if (tally == null && settings == null && !isUpgraded()) {
            return Next.waiting(
                    "not all groups have store format " + StoreFormat.IMPORTS + " yet; see storage.max-format",
                    Duration.ofSeconds(2));
        }
        if (work.getStep() == ImportStep.IMPORT_STEP_READ) {
            return readSettings(open.source);
        }
        PassTally total = tally == null ? beginPass() : tally;
        if (failingSince != null && work.getStep() == ImportStep.IMPORT_STEP_FINISH && isStale(failingSince)) {
            total.markUnfinished();
        }
        BucketPass present = buckets.peek();
        if (present == null) {
            return endPass(total.result());
        }
        bucket = present.bucketName();
        try {
            if (!present.step(open.source, open.threads, pace, cluster.clock().instant(), total)) {
                buckets.remove();
            }
            failingSince = null;
        } catch (IOException | RuntimeException e) {
            failingSince = failingSince == null ? cluster.clock().instant() : failingSince;
            throw e;
        } finally {
            sentInStep.set(0);
        }
        return isNewAttempt ? RECOVERED : Next.MORE;
    }

    private boolean isStale(Instant time) {
        return time.plus(MAX_BREAK).isBefore(cluster.clock().instant());
    }

    /** An earlier format neither fences a volume nor keeps the ids of versions. */
    private boolean isUpgraded() {
        return cluster.describe().groups().stream()
                .allMatch(group -> group.description().getStoreFormat() >= StoreFormat.IMPORTS);
    }

    /** New credentials take effect after a failure, or with the next pass. */
    private Attempt open() throws IOException {
        if (attempt == null) {
            StoreLocation location = spec.get().getImporting().getSource();
            attempt = new Attempt(new S3Source(TargetLocation.of(location)), new ImportThreads());
        }
        return attempt;
    }

    private Next readSettings(S3Source source) throws IOException {
        if (settings == null) {
            settings = new SettingsReader(source, work);
        }
        if (settings.step(source)) {
            return Next.MORE;
        }
        SourceSurvey.Builder survey = settings.result().toBuilder()
                .setAccessKeyId(source.accessKeyId())
                .addAllKeyNames(cluster.client().clusterKeys().names())
                .addAllNotificationTargets(NotificationHandover.targetNames(cluster.client(), cluster.describe()));
        result = ImportResult.newBuilder().setSource(survey).build();
        return Next.DONE;
    }

    private PassTally beginPass() {
        buckets.clear();
        for (ImportBucket each : work.getBucketsList()) {
            PassTarget target = each.hasVolume() ? target(each) : null;
            buckets.add(new BucketPass(work, each, "", target, series.isThorough()));
            each.getRenamedPrefixesMap()
                    .keySet()
                    .forEach(prefix -> buckets.add(new BucketPass(work, each, prefix, target, series.isThorough())));
        }
        passBegan = cluster.clock().instant();
        PassTally total = new PassTally(new Skips(work.getSkipList()), sentInStep::addAndGet);
        tally = total;
        return total;
    }

    private PassTarget target(ImportBucket of) {
        VolumeStore store = cluster.client().store(AssignedCluster.volume(of.getVolume()));
        return new PassTarget(store, new VersionWriter(store, work.getFence(), cluster.client()::clusterKeys));
    }

    private Next endPass(ImportPass pass) {
        if (series.wouldVerify(pass)) {
            work.getBucketsList().forEach(each -> target(each).writer().discardParts());
        }
        series.add(pass);
        passEnded = cluster.clock().instant();
        result = result.toBuilder()
                .setPass(pass)
                .setPasses(result.getPasses() + 1)
                .setSettled(series.isSettled())
                .setVerified(series.isVerified())
                .build();
        tally = null;

        if (!series.isSettled()) {
            return Next.MORE;
        }
        if (work.getStep() != ImportStep.IMPORT_STEP_COPY) {
            return Next.DONE;
        }
        close();
        Duration pause = Duration.between(passBegan, cluster.clock().instant()).multipliedBy(PAUSE_PER_PASS);
        return Next.waitingAsPlanned(
                "few changes are left, so it pauses until its next pass",
                pause.compareTo(MIN_PAUSE) > 0 ? pause : MIN_PAUSE);
    }

    @Override
    public void describe(JobStatus.Builder status) {
        JobSpec wanted = spec.get();
        PassTally running = tally;
        ImportResult known = result;
        String endpoint = UrlSecrets.hide(work.getSource().getEndpoint());
        status.setOwner(wanted.getOwner())
                .setWhy("Import " + wanted.getOwner().getName() + " asks for it")
                .setImporting(known.getVerified() && isStale(passEnded) ? ImportResult.getDefaultInstance() : known)
                .setWhat(
                        switch (work.getStep()) {
                            case IMPORT_STEP_READ -> "reading the settings of " + endpoint;
                            case IMPORT_STEP_PLAN -> "listing bucket " + bucket + " of " + endpoint;
                            default ->
                                running == null && known.getSettled()
                                        ? "following the changes of " + endpoint
                                        : "pass " + (known.getPasses() + 1) + " over bucket " + bucket + " of "
                                                + endpoint;
                        });
        long done = running == null ? 0 : running.result().getBytes() + sentInStep.get();
        // A later pass only compares most bytes, so its rate says nothing of its end.
        long expected = known.hasPass() || work.getStep() == ImportStep.IMPORT_STEP_PLAN
                ? 0
                : wanted.getImporting().getExpectedBytes();
        status.setDoneBytes(done);
        if (running != null && expected > 0) {
            status.setLeftBytes(Math.max(0, expected - done));
        }
    }

    @Override
    public void close() {
        Attempt open = attempt;
        attempt = null;
        if (open != null) {
            // Threads that wait for the source notice an interrupt only when their connections close.
            open.threads.interrupt();
            open.source.close();
            open.threads.close();
        }
    }
}
