package io.moorage.operator.importing;

import com.google.common.hash.Hashing;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.admin.jobs.JobText;
import io.moorage.admin.jobs.Skips;
import io.moorage.crds.BucketTypes.Versioning;
import io.moorage.crds.Import;
import io.moorage.crds.Import.ImportStage;
import io.moorage.crds.ImportStatusBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus.NodeStatus;
import io.moorage.crds.StorageUser;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpec;
import io.moorage.operator.common.ClusterClients;
import io.moorage.operator.common.ExpiryRules;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.ImportFences;
import io.moorage.operator.importing.ImportPlan.ClusterContents;
import io.moorage.operator.importing.ImportPlan.ImportRules;
import io.moorage.operator.importing.ImportPlan.PlannedBucket;
import io.moorage.operator.mover.Movers;
import io.moorage.operator.volume.StoredVolumes;
import io.moorage.operator.volume.StoredVolumes.StoredVolume;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.text.Plurals;
import io.moorage.protocol.v1.ImportBucket;
import io.moorage.protocol.v1.ImportPass;
import io.moorage.protocol.v1.ImportResult;
import io.moorage.protocol.v1.ImportStep;
import io.moorage.protocol.v1.ImportWork;
import io.moorage.protocol.v1.JobSpec;
import io.moorage.protocol.v1.JobState;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.SourceSurvey;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The steps of one generation of an Import: read the settings, plan, create the Volumes, copy, verify, open the Volumes, create the users.
 * Not thread-safe.
 *
 * <p>It remembers only what can be read again. The Volumes show which buckets have passed the plan, and status.verificationTime that no
 * object may change any more. That time is stored before the first Volume opens.
 */
@NullMarked
final class ImportSteps {
    /** New buckets and changed settings are noticed after this time. */
    private static final Duration SURVEY_LIFETIME = Duration.ofMinutes(5);

    /** Changes of the Volumes are noticed after this time. */
    private static final Duration PLAN_LIFETIME = Duration.ofSeconds(30);

    /** A copy that has failed so often in a row is reported as failing. */
    private static final int FAILURES_SHOWN = 5;

    /** What all imports use. */
    record ImportServices(
            KubernetesClient kubernetes,
            ClusterClients clients,
            Movers movers,
            StoredVolumes stored,
            Supplier<ImportRules> rules) {}

    /** Ends a round that cannot get further now. */
    private static final class Pending extends Exception {
        private static final long serialVersionUID = 1L;

        private final Reason reason;

        Pending(Reason reason, String message) {
            super(message, null, false, false);
            this.reason = reason;
        }
    }

    private record Prepared(ImportPlan plan, List<ImportBucket> buckets, Instant at) {}

    private final ImportServices services;
    private final long generation;
    private @Nullable SourceSurvey survey;
    private Instant surveyedAt = Instant.EPOCH;
    private @Nullable ImportPlan listedPlan;
    private @Nullable Prepared prepared;

    /** A plan lists the whole source, which some stores bill. So one with obstacles is made again only for another spec. */
    private @Nullable Explanation blockedPlan;

    ImportSteps(ImportServices services, long generation) {
        this.services = services;
        this.generation = generation;
    }

    long generation() {
        return generation;
    }

    /** Does what is possible now, writes its findings into the status, and returns the state of the import. */
    Explanation next(Import task, StorageCluster cluster, ImportStatusBuilder status, Instant now) throws IOException {
        if (blockedPlan != null) {
            return blockedPlan;
        }
        try {
            boolean isVerified = status.verificationTime() != null;
            SourceSurvey source = survey(task, cluster, isVerified, now);
            if (isVerified) {
                return activate(task, cluster, source, status);
            }
            if (prepared == null || prepared.at.plus(PLAN_LIFETIME).isBefore(now)) {
                prepared = null;
                prepared = prepare(task, cluster, source, status, now);
            }
            return copy(task, cluster, source, prepared, status, now);
        } catch (Pending pending) {
            return new Explanation(pending.reason, Objects.requireNonNull(pending.getMessage()));
        }
    }

    static void cancel(Movers movers, Import task) {
        movers.cancel(task, jobId(task, true));
        movers.cancel(task, jobId(task, false));
    }

    private static String jobId(Import task, boolean readsSettings) {
        return "import/" + task.getMetadata().getName() + (readsSettings ? "/settings" : "");
    }

    /** Returns the former survey while a newer one is read. */
    private SourceSurvey survey(Import task, StorageCluster cluster, boolean isVerified, Instant now)
            throws IOException, Pending {
        if (survey == null && isVerified) {
            survey = new SavedSurvey(services.kubernetes, task).read().orElse(null);
        }
        if (survey != null && (isVerified || surveyedAt.plus(SURVEY_LIFETIME).isAfter(now))) {
            return survey;
        }
        ImportWork.Builder work = ImportWork.newBuilder().setStep(ImportStep.IMPORT_STEP_READ);
        task.getSpec().buckets().forEach(name -> work.addBucketsBuilder().setName(name));
        JobStatus job = want(task, cluster, work, 0);
        if (job.getState() == JobState.JOB_STATE_DONE) {
            services.movers.cancel(task, job.getId());
            survey = job.getImporting().getSource();
            surveyedAt = now;
        }
        if (survey == null) {
            throw pending(job, 1, now);
        }
        return survey;
    }

    private JobStatus want(Import task, StorageCluster cluster, ImportWork.Builder work, long expectedBytes)
            throws IOException {
        work.addAllSkip(task.getSpec().skip())
                .setAllowsMassDeletion(task.getSpec().allowMassDeletion())
                .setFence(ImportFences.of(task.getMetadata().getName()));
        String revision =
                generation + "-" + Hashing.sha256().hashBytes(work.build().toByteArray());
        return services.movers.want(task, jobId(task, work.getStep() == ImportStep.IMPORT_STEP_READ), revision, () -> {
            work.setRevision(revision)
                    .setExpectedBytes(expectedBytes)
                    .setSource(services.movers
                            .credentials()
                            .source(cluster, task.getSpec().source()));
            return new Movers.JobRequest(cluster, JobSpec.newBuilder().setImporting(work));
        });
    }

    private static Pending pending(JobStatus job, int failuresShown, Instant now) {
        if (job.getFailures() >= failuresShown) {
            return new Pending(Reason.COPY_FAILED, job.getError());
        }
        if (job.getState() == JobState.JOB_STATE_WAITING) {
            return new Pending(Reason.COPYING, "it waits, because " + job.getWaitsFor());
        }
        // Each job is queued for a moment before its first step.
        if (job.getState() == JobState.JOB_STATE_QUEUED && job.getStartedMs() < now.toEpochMilli() - 1000) {
            return new Pending(Reason.COPYING, "the import is queued; `moorage jobs` lists the jobs before it");
        }
        return new Pending(
                Reason.COPYING, job.getWhat() + (job.getDoneBytes() == 0 ? "" : ": " + JobText.progress(job)));
    }

    private ImportPlan plan(Import task, StorageCluster cluster, SourceSurvey source, List<StorageUser> users)
            throws Pending {
        Renames renames = new Renames(task.getSpec().rename());
        List<String> names = source.getBucketsList().stream()
                .map(SourceSurvey.Bucket::getName)
                .toList();
        Optional<String> mistake = renames.findMistake(Set.copyOf(names));
        if (mistake.isPresent()) {
            throw new Pending(Reason.BLOCKED, mistake.get());
        }
        Map<String, String> newNames = renames.ofBuckets();
        // The storage nodes come first. A Volume that is created between the two lists must not pass for a deleted one.
        Set<String> stored = services
                .stored
                .current(
                        cluster,
                        names.stream()
                                .map(name -> newNames.getOrDefault(name, name))
                                .toList())
                .orElseThrow(() -> new Pending(Reason.COPYING, "it waits until the storage nodes list their volumes"))
                .stream()
                .map(StoredVolume::name)
                .collect(Collectors.toSet());
        List<Volume> volumes = services.kubernetes
                .resources(Volume.class)
                .inNamespace(task.getMetadata().getNamespace())
                .list()
                .getItems();
        return new ImportPlan(task, source, new ClusterContents(cluster, volumes, stored, users), services.rules.get());
    }

    private List<StorageUser> users(Import task) {
        return services.kubernetes
                .resources(StorageUser.class)
                .inNamespace(task.getMetadata().getNamespace())
                .list()
                .getItems();
    }

    private Prepared prepare(
            Import task, StorageCluster cluster, SourceSurvey source, ImportStatusBuilder status, Instant now)
            throws IOException, Pending {
        ImportPlan plan = listedPlan != null ? listedPlan : plan(task, cluster, source, users(task));
        boolean onlyPlans = task.getSpec().stage() == ImportStage.PLAN;
        List<PlannedBucket> unlisted = plan.buckets().stream()
                .filter(bucket -> onlyPlans || bucket.resource() == null)
                .toList();
        if (onlyPlans || !unlisted.isEmpty() || !plan.blocking().isEmpty()) {
            listedPlan = plan;
            ImportPass pass =
                    unlisted.isEmpty() ? ImportPass.getDefaultInstance() : list(task, cluster, source, unlisted, now);
            listedPlan = null;
            services.movers.cancel(task, jobId(task, false));
            ImportReport.setObstacles(status, plan, withSpace(pass, task, cluster, unlisted));
            if (unlisted.size() == plan.buckets().size()) {
                ImportReport.setContents(status, plan, pass);
            }
            if (!status.obstacles().isEmpty()) {
                blockedPlan = unlisted.isEmpty()
                        ? null
                        : new Explanation(Reason.BLOCKED, ImportReport.describeObstacles(status));
                throw new Pending(Reason.BLOCKED, ImportReport.describeObstacles(status));
            }
            if (onlyPlans) {
                throw new Pending(
                        Reason.PLANNED, "the source has " + ImportReport.describeContents(status) + ", and they fit");
            }
        }
        VolumeImporter volumes = importer(task, cluster);
        awaitAll(plan.buckets().stream().map(volumes::prepare).toList());
        return new Prepared(
                plan,
                plan.buckets().stream()
                        .map(bucket -> describe(bucket)
                                .setVolume(Movers.volume(volumes.locate(Objects.requireNonNull(bucket.resource()))))
                                .build())
                        .toList(),
                now);
    }

    private VolumeImporter importer(Import task, StorageCluster cluster) {
        return new VolumeImporter(
                services.kubernetes, services.clients.get(cluster, services.kubernetes), cluster, task);
    }

    private static void awaitAll(List<Optional<String>> waits) throws Pending {
        Optional<String> first = waits.stream().flatMap(Optional::stream).findFirst();
        if (first.isPresent()) {
            throw new Pending(Reason.COPYING, first.get());
        }
    }

    private ImportPass list(
            Import task, StorageCluster cluster, SourceSurvey source, List<PlannedBucket> buckets, Instant now)
            throws IOException, Pending {
        ImportWork.Builder work =
                ImportWork.newBuilder().setStep(ImportStep.IMPORT_STEP_PLAN).setMinio(source.getMinio());
        buckets.forEach(bucket -> work.addBuckets(describe(bucket)));
        JobStatus job = want(task, cluster, work, 0);
        if (job.getState() != JobState.JOB_STATE_DONE) {
            throw pending(job, FAILURES_SHOWN, now);
        }
        return job.getImporting().getPass();
    }

    private static ImportBucket.Builder describe(PlannedBucket bucket) {
        VolumeSpec spec = bucket.settings().finished();
        return ImportBucket.newBuilder()
                .setName(bucket.name())
                .setVersioned(spec.versioning() != Versioning.DISABLED)
                .setLocking(spec.objectLock() != null && spec.objectLock().enabled())
                .putAllRenamedPrefixes(bucket.renamedPrefixes())
                .addAllLifecycle(spec.lifecycle().stream().map(ExpiryRules::of).toList());
    }

    /** Adds an obstacle if the buckets that have no volume yet do not fit on the disks. */
    private static ImportPass withSpace(
            ImportPass pass, Import task, StorageCluster cluster, List<PlannedBucket> buckets) {
        int replicas = buckets.stream()
                .mapToInt(bucket -> bucket.settings().finished().replicas())
                .max()
                .orElse(1);
        long freeBytes = cluster.getStatus().nodes().stream()
                .map(NodeStatus::freeBytes)
                .filter(Objects::nonNull)
                .mapToLong(Long::longValue)
                .sum();
        if (pass.getBytes() <= freeBytes / replicas || buckets.stream().anyMatch(bucket -> bucket.resource() != null)) {
            return pass;
        }
        String id = "space:" + cluster.getMetadata().getName();
        ImportPass.Builder more = pass.toBuilder();
        ImportPass.Obstacles.Builder obstacles =
                new Skips(task.getSpec().skip()).covers(id) ? more.getSkippedBuilder() : more.getBlockingBuilder();
        obstacles
                .setCount(obstacles.getCount() + 1)
                .addFirstBuilder(0)
                .setId(id)
                .setReason(ByteSize.format(pass.getBytes()) + " with " + Plurals.count(replicas, "replica")
                        + " do not fit into the " + ByteSize.format(freeBytes)
                        + " that are free; add disks, or skip this if the data compresses well");
        return more.build();
    }

    private Explanation copy(
            Import task,
            StorageCluster cluster,
            SourceSurvey source,
            Prepared ready,
            ImportStatusBuilder status,
            Instant now)
            throws IOException, Pending {
        boolean finishes = task.getSpec().stage() == ImportStage.FINISH;
        ImportWork.Builder work = ImportWork.newBuilder()
                .setStep(finishes ? ImportStep.IMPORT_STEP_FINISH : ImportStep.IMPORT_STEP_COPY)
                .setMinio(source.getMinio())
                .addAllBuckets(ready.buckets);
        JobStatus job = want(
                task,
                cluster,
                work,
                status.contents() == null ? 0 : status.contents().bytes());
        ImportResult result = job.getImporting();
        if (job.getState() == JobState.JOB_STATE_DONE && !result.hasPass()) {
            // The mover has withdrawn a result that was too old.
            services.movers.cancel(task, job.getId());
        }
        ImportReport.setObstacles(status, ready.plan, result.getPass());
        if (result.hasPass()) {
            ImportReport.setContents(status, ready.plan, result.getPass());
        }
        if (!result.getSettled() || job.getFailures() >= FAILURES_SHOWN) {
            throw pending(job, FAILURES_SHOWN, now);
        }
        if (!status.obstacles().isEmpty()) {
            return new Explanation(Reason.BLOCKED, ImportReport.describeObstacles(status));
        }
        String changes = "the last pass found " + Plurals.count(result.getPass().getChanges(), "change");
        if (!finishes) {
            return new Explanation(
                    Reason.CAUGHT_UP, "copied " + ImportReport.describeContents(status) + "; " + changes);
        }
        if (!result.getVerified()) {
            return new Explanation(
                    Reason.SOURCE_CHANGING,
                    changes + " again; stop all applications that write to the source, and finish again");
        }
        new SavedSurvey(services.kubernetes, task).save(source);
        status.verificationTime(now.truncatedTo(ChronoUnit.SECONDS).toString());
        return new Explanation(Reason.COPYING, "the volumes are equal to the buckets, and are being opened");
    }

    private Explanation activate(Import task, StorageCluster cluster, SourceSurvey source, ImportStatusBuilder status)
            throws Pending {
        services.movers.cancel(task, jobId(task, false));
        List<StorageUser> users = users(task);
        ImportPlan plan = plan(task, cluster, source, users);
        if (!plan.blocking().isEmpty()) {
            ImportReport.setObstacles(status, plan, ImportPass.getDefaultInstance());
            throw new Pending(Reason.BLOCKED, ImportReport.describeObstacles(status));
        }
        VolumeImporter volumes = importer(task, cluster);
        awaitAll(plan.buckets().stream()
                .map(bucket -> Optional.ofNullable(bucket.resource())
                        .flatMap(volume -> volumes.open(
                                volume,
                                bucket.settings().finished(),
                                bucket.settings().annotations())))
                .toList());
        awaitAll(plan.orphans().stream()
                .map(volume -> volumes.open(volume, volume.getSpec(), Map.of()))
                .toList());
        awaitAll(List.of(new UserImporter(services.kubernetes, task).create(plan.users(), users)));
        return plan.buckets().stream()
                .filter(bucket -> bucket.resource() == null)
                .findFirst()
                .map(bucket -> new Explanation(
                        Reason.INCOMPLETE,
                        "the volumes are open, but bucket " + bucket.name()
                                + " has had none since the last pass; import it with another Import"))
                .orElseGet(() -> new Explanation(Reason.COMPLETE, "imported " + ImportReport.describeContents(status)));
    }
}
