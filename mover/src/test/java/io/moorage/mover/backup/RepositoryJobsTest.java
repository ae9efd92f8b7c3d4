package io.moorage.mover.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.volume.FileBatches.SmallFile;
import io.moorage.client.volume.VolumeStore;
import io.moorage.mover.assignment.AssignedCluster;
import io.moorage.mover.assignment.StoreLocations;
import io.moorage.mover.jobs.Job;
import io.moorage.mover.jobs.Job.Next;
import io.moorage.mover.jobs.JobFailure;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.BackupResult;
import io.moorage.protocol.v1.BackupWork;
import io.moorage.protocol.v1.ClusterResource;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.InPlaceOptions;
import io.moorage.protocol.v1.JobErrorKind;
import io.moorage.protocol.v1.JobOwner;
import io.moorage.protocol.v1.JobSpec;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.JobVolume;
import io.moorage.protocol.v1.KeptPeriods;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.MaintenanceResult;
import io.moorage.protocol.v1.MaintenanceWork;
import io.moorage.protocol.v1.MoverAssignment;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.RenewPin;
import io.moorage.protocol.v1.RepositoryLocation;
import io.moorage.protocol.v1.RestoreOutcome;
import io.moorage.protocol.v1.RestoreWork;
import io.moorage.protocol.v1.SiteRole;
import io.moorage.protocol.v1.StoreLocation;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.testkit.LoggedDeletions;
import io.moorage.testkit.OneNodeCluster;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestFiles;
import io.moorage.testkit.TestMounts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.Base64;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Calls the steps of backups, restores and maintenance by hand. */
class RepositoryJobsTest {
    private static final CallOptions CALL = CallOptions.DEFAULT;
    private static final String PASSWORD = "correct horse";
    private static final int PIECE_BYTES = 4 << 20;

    @RegisterExtension
    static final OneNodeCluster CLUSTER = new OneNodeCluster();

    @TempDir
    Path directory;

    @RegisterExtension
    final LoggedDeletions deletions = new LoggedDeletions();

    private final LongAccumulator largestTake = new LongAccumulator(Math::max, 0);
    private final AtomicLong paced = new AtomicLong();
    private final Pace pace = bytes -> {
        paced.addAndGet(bytes);
        largestTake.accumulate(bytes);
    };

    private Path repository;
    private AssignedCluster assigned;
    private VolumeStore source;

    @BeforeEach
    void assign() {
        repository = directory.resolve("repository");
        assigned = new AssignedCluster(CLUSTER.client(), new StoreLocations(true), InstantSource.system());
        source = CLUSTER.newVolume();
    }

    @Test
    void backupThatIsDroppedAfterAnyStepIsFinishedOnce() throws Exception {
        putPages(source, "saved");
        Map<String, ByteString> files = contents(source);
        int steps = 0;
        boolean wasDone = false;
        while (!wasDone) {
            repository = directory.resolve("repository-" + ++steps);
            JobSpec spec = backup("uid", work -> work);
            wasDone = dropAfter(steps, new BackupJob(assigned, () -> spec));
            JobStatus status = finish(new BackupJob(assigned, () -> spec));
            long copied = wasDone ? size(files) : paced.get();
            assertThat(paced.get()).isBetween(0L, wasDone ? 0 : size(files));
            assertThat(status.getBackup())
                    .extracting(BackupResult::getEntries, BackupResult::getLogicalBytes, BackupResult::getCopiedBytes)
                    .containsExactly((long) files.size(), size(files), copied);
            assertThat(status.getVolume()).isEqualTo(source.volume().name());
            assertThat(status.getOwner()).isEqualTo(spec.getOwner());
            assertThat(storedIds()).containsExactly(status.getBackup().getId());
            assertThat(isPinned("uid")).isFalse();
            assertRestores(status.getBackup().getId(), files);
        }
        assertThat(steps).as("opening, and two pages").isEqualTo(3);
    }

    @Test
    void failedBackupContinuesWithItsStateAndCancelledOneReleasesIt() throws Exception {
        put(source, "file", 100);
        Map<String, ByteString> files = contents(source);
        BackupJob job = new BackupJob(assigned, () -> backup("retried", work -> work));
        failAndClose(job);
        put(source, "later", 100);
        assertRestores(finish(job).getBackup().getId(), files);

        BackupJob cancelled = new BackupJob(assigned, () -> backup("cancelled", work -> work));
        failAndClose(cancelled);
        assertThat(isPinned("cancelled")).isTrue();
        cancelled.close();
        assertThat(isPinned("cancelled")).isFalse();
    }

    private void failAndClose(BackupJob job) throws Exception {
        job.step(pace);
        assertThatThrownBy(() -> job.step(bytes -> {
                    throw new IllegalStateException("broken");
                }))
                .hasMessage("broken");
        job.close();
    }

    @Test
    void longFilesAreStepsOfTheirOwnAndArePacedInPieces() throws Exception {
        int length = 65 << 20;
        TestFiles.put(source, "a-long", new byte[length], CALL);
        put(source, "b-short", 7);
        Map<String, ByteString> files = contents(source);
        Pin snapshot = source.history().createSnapshot("saved", CALL).pin();
        put(source, "c-later", 1);
        BackupJob job = new BackupJob(
                assigned,
                () -> backup(
                        "uid",
                        work -> work.setSnapshotVersion(snapshot.getVersion()).setSnapshotTimeMs(1000)));
        job.step(pace);
        assertThat(describe(job).getLeftBytes()).isEqualTo(length + 7);
        assertThat(job.step(pace)).isEqualTo(Next.MORE);
        assertThat(describe(job).getBackup().getEntries()).isEqualTo(1);
        assertThat(job.step(pace)).isEqualTo(Next.DONE);
        job.close();
        assertThat(paced).hasValue(length + 7);

        VolumeStore target = CLUSTER.newVolume();
        JobSpec spec = restore(
                target,
                work -> inPlace(work).setBackupId(describe(job).getBackup().getId()));
        target.history().createSnapshot("undo", CALL);
        RestoreJob restore = new RestoreJob(assigned, () -> spec);
        Set<Long> leftWhileWriting = ConcurrentHashMap.newKeySet();
        Next next = Next.MORE;
        while (next.equals(Next.MORE)) {
            next = restore.step(bytes -> {
                pace.take(bytes);
                leftWhileWriting.add(describe(restore).getLeftBytes());
            });
        }
        restore.close();
        assertThat(describe(restore).getRestore().getBackupTime()).isEqualTo("1970-01-01T00:00:01Z");
        assertThat(leftWhileWriting).hasSizeGreaterThan(length / PIECE_BYTES);
        assertThat(paced).hasValue(2L * (length + 7));
        assertThat(largestTake.get()).isEqualTo(PIECE_BYTES);
        assertThat(contents(target)).isEqualTo(files);
    }

    @Test
    void restoreThatIsDroppedAfterAnyStepIsFinished() throws Exception {
        putPages(source, "saved");
        Map<String, ByteString> files = contents(source);
        String id = backUp("uid", work -> work);
        int steps = 0;
        boolean wasDone = false;
        while (!wasDone) {
            VolumeStore target = CLUSTER.newVolume();
            JobSpec spec = restore(target, work -> work.setBackupId(id.substring(0, 16)));
            wasDone = dropAfter(++steps, new RestoreJob(assigned, () -> spec));
            JobStatus status = finish(new RestoreJob(assigned, () -> spec));
            assertThat(status.getRestore().getEntries()).isEqualTo(files.size());
            assertThat(status.getDoneBytes()).isEqualTo(size(files));
            assertThat(contents(target)).isEqualTo(files);
        }
        assertThat(paced).as("after a complete restore").hasValue(0);
        assertThat(steps)
                .as("opening, taking the size from the tags, and writing two pages")
                .isEqualTo(4);
    }

    @Test
    void restoreInPlaceThatIsDroppedAfterAnyStepReportsTheSameKeys() throws Exception {
        put(source, "lost", 10);
        put(source, "same", 10);
        put(source, "z-edited", 300_000);
        Map<String, ByteString> files = contents(source);
        String id = backUp("uid", work -> work);
        int steps = 0;
        boolean wasDone = false;
        while (!wasDone) {
            VolumeStore target = CLUSTER.newVolume();
            putPages(target, "extra");
            put(target, "same", 10);
            put(target, "z-edited", 20);
            target.history().createSnapshot("undo", CALL);
            JobSpec spec = restore(target, work -> inPlace(work).setBackupId(id));
            wasDone = dropAfter(++steps, new RestoreJob(assigned, () -> spec));
            JobStatus status = finish(new RestoreJob(assigned, () -> spec));
            RestoreOutcome outcome = status.getRestore();
            assertThat(outcome.getAdded().getKeysList()).containsExactly("lost");
            assertThat(outcome.getUnchanged().getKeysList()).containsExactly("same");
            assertThat(outcome.getOverwritten().getKeysList()).containsExactly("z-edited");
            assertThat(outcome.getDeleted().getCount()).isEqualTo(1011);
            assertThat(status.getDoneBytes()).isEqualTo(size(files));
            assertThat(contents(target)).isEqualTo(files);
        }
        assertThat(steps).as("keys that are only skipped also end a step").isGreaterThanOrEqualTo(6);
    }

    @Test
    void choosingWritesNothingAndTheRestoreAdheresToTheChoice() throws Exception {
        put(source, "first", 10);
        Map<String, ByteString> files = contents(source);
        String first = backUp("first", work -> work);
        VolumeStore target = CLUSTER.newVolume();
        RestoreJob choice = new RestoreJob(assigned, () -> restore(target, work -> work));
        RestoreOutcome chosen = finish(choice).getRestore();
        assertThat(chosen.getBackupId()).isEqualTo(first);
        assertThat(contents(target)).isEmpty();

        put(source, "second", 10);
        String second = backUp(
                "second",
                work -> work.setSnapshotVersion(source.history()
                                .createSnapshot("later", CALL)
                                .pin()
                                .getVersion())
                        .setSnapshotTimeMs(Instant.parse(chosen.getBackupTime())
                                .plusSeconds(60)
                                .toEpochMilli()));
        RestoreJob restore = new RestoreJob(assigned, () -> restore(target, work -> work.setBackupId(first)));
        assertThat(restore.lane()).isNotEqualTo(choice.lane());
        finish(restore);
        assertThat(contents(target)).isEqualTo(files);
        assertRetried(
                restore(target, work -> work.setBackupId(second).setAt(chosen.getBackupTime())),
                "the volume has a part of backup " + second);
    }

    @Test
    void olderBackupStandsInForAnUnreadableOneOnlyByItsExactTime() throws Exception {
        put(source, "file", 10);
        String older = backUp("older", work -> work);
        VolumeStore target = CLUSTER.newVolume();
        String time = finish(new RestoreJob(assigned, () -> restore(target, work -> work)))
                .getRestore()
                .getBackupTime();
        put(source, "file", 20);
        Files.writeString(repository.resolve("snapshots").resolve(backUp("newer", work -> work)), "damaged");

        assertRetried(restore(target, work -> work), "is unreadable, and the older one is of " + time);
        assertRetried(
                restore(target, work -> work.setAt("2999-01-01T00:00:00Z")), "set spec.restoreFrom.at to " + time);
        assertThat(finish(new RestoreJob(assigned, () -> restore(target, work -> work.setAt(time))))
                        .getRestore()
                        .getBackupId())
                .isEqualTo(older);
    }

    @Test
    void aRestoreTakesNoBackupOfAnotherServerUnlessItsTimeIsNamed() throws Exception {
        put(source, "file", 10);
        becomeServer("production");
        String own = backUp("first", work -> work);
        VolumeStore target = CLUSTER.newVolume();
        becomeServer("staging");
        String strangers = backUp("second", work -> work.setVolumeUid("namesake"));
        RestoreOutcome ofStranger = finish(new RestoreJob(assigned, () -> restore(target, work -> work)))
                .getRestore();
        assertThat(ofStranger.getBackupId()).isEqualTo(strangers);

        becomeServer("production");
        assertThat(chosenBy(restore(source, RepositoryJobsTest::inPlace))).isEqualTo(own);
        assertThat(chosenBy(restore(target, work -> work))).isEqualTo(own);

        becomeServer("fresh");
        assertRetried(restore(target, work -> work), "set spec.restoreFrom.at to the exact time");
        assertRefused(restore(target, RepositoryJobsTest::inPlace), "set spec.source.at to the exact time");
        assertThat(chosenBy(restore(target, work -> work.setAt(ofStranger.getBackupTime()))))
                .isEqualTo(strangers);
        // A restore that has begun continues, although another server has made a backup since.
        assertRestores(own, contents(source));
    }

    private void becomeServer(String uid) {
        MoverAssignment.Builder assignment = MoverAssignment.newBuilder();
        assignment.getAccessBuilder().addAllNodes(CLUSTER.client().admin().addresses());
        assignment.getAccessBuilder().getResourceBuilder().setUid(uid);
        assigned.update(assignment.build());
    }

    private String chosenBy(JobSpec spec) throws Exception {
        return finish(new RestoreJob(assigned, () -> spec)).getRestore().getBackupId();
    }

    @Test
    void refusalsEndOnlyARestoreInPlace() throws Exception {
        put(source, "file", 10);
        String id = backUp("uid", work -> work.setEncrypted(true));
        VolumeStore target = CLUSTER.newVolume();
        assertRetried(restore(target, work -> work), "create this Volume anew with spec.encryption");
        assertRetried(restore(target, work -> work.setBackupId(id)), "create this Volume anew with spec.encryption");
        assertRetried(restore(target, work -> work.setSourceVolume("other")), "has no backup of a volume 'other'");
        assertRefused(restore(target, RepositoryJobsTest::inPlace), "set spec.encryption of Volume");
        assertRefused(restore(target, work -> inPlace(work).setAt("2000-01-01T00:00:00Z")), "after spec.source.at");
        assertRefused(
                restore(target, work -> inPlace(work).setAllowsUnencrypted(true).setPrefix("none/")),
                "begins with 'none/'");
        assertRefused(restore(target, work -> inPlace(work).setBackupId("gone")), "backup gone was deleted");
        assertRefused(restore(target, work -> inPlace(work).setBackupId(id)), "snapshot undo was deleted");
        target.history().createSnapshot("undo", CALL);
        assertRefused(restore(target, RepositoryJobsTest::inPlace), "has run before");

        JobSpec dryRun = restore(
                target,
                work -> work.setBackupId(id)
                        .setInPlace(InPlaceOptions.newBuilder().setDryRun(true)));
        assertThat(finish(new RestoreJob(assigned, () -> dryRun))
                        .getRestore()
                        .getAdded()
                        .getKeysList())
                .containsExactly("file");
        TestControlPlane.setVersioning(CLUSTER.client(), target.volume(), VersioningState.VERSIONING_STATE_SUSPENDED);
        assertRefused(dryRun, "has suspended versioning");
        target.replication()
                .update(state -> state.toBuilder()
                        .setRole(SiteRole.SITE_ROLE_STANDBY)
                        .setFence(1)
                        .build());
        assertRefused(dryRun, "is a standby");
        assertThat(contents(target)).isEmpty();
    }

    @Test
    void anExclusiveMountRefusesARestoreInPlaceOfItsKeys() throws Exception {
        put(source, "held/file", 10);
        put(source, "other/file", 10);
        String id = backUp("uid", work -> work);
        TestMounts.hold(CLUSTER.client(), source, "held/");
        for (String prefix : List.of("", "he*", "held", "held/file")) {
            assertRefused(restore(source, work -> inPlace(work).setPrefix(prefix)), "exclusively by pod db-0");
        }
        JobSpec beside = restore(source, work -> inPlace(work).setPrefix("other/"));
        assertThat(finish(new RestoreJob(assigned, () -> beside)).getRestore().getBackupId())
                .isEqualTo(id);
    }

    @Test
    void damageDelaysARestoreAndEndsAMaintenance() throws Exception {
        put(source, "damaged", 200_000);
        String id = backUp("uid", work -> work);
        Files.delete(Collections.max(
                packs(), Comparator.comparingLong(pack -> pack.toFile().length())));
        JobSpec spec = restore(CLUSTER.newVolume(), work -> work.setBackupId(id));
        JobFailure delayed = failure(new RestoreJob(assigned, () -> spec));
        assertThat(delayed).hasMessageEndingWith("except damaged");
        assertThat(delayed.kind()).isEqualTo(JobErrorKind.JOB_ERROR_KIND_DAMAGED);
        assertThat(delayed.retryAfter()).contains(Duration.ofMinutes(10));

        JobFailure ended = failure(new MaintenanceJob(assigned, () -> maintenance(false)));
        assertThat(ended).hasMessageContainingAll(":damaged of", "No backup was deleted");
        assertThat(ended.retryAfter()).isEmpty();
    }

    @Test
    void damagedResourcesCostNeitherTheFilesNorTheirProtection() throws Exception {
        put(source, "file", 10);
        backUp("intact", work -> work);
        JobSpec choice = restore(CLUSTER.newVolume(), work -> work);
        assertThat(finish(new RestoreJob(assigned, () -> choice)).getRestore().getSavedPolicy())
                .isEmpty();

        // The file is stored already, so the resources are the only content in the largest new pack.
        List<Path> earlier = packs();
        String noise = Base64.getEncoder().encodeToString(TestFiles.content("noise", 50_000));
        String id = backUp("damaged", work -> work.setResources("kind: Volume\nnoise: " + noise));
        Files.delete(packs().stream()
                .filter(pack -> !earlier.contains(pack))
                .max(Comparator.comparingLong(pack -> pack.toFile().length()))
                .orElseThrow());
        assertThat(finish(new RestoreJob(assigned, () -> choice)).getRestore().getSavedPolicy())
                .isEqualTo(RestoreJob.UNKNOWN_POLICY);
        assertRestores(id, contents(source));
    }

    @Test
    void maintenanceThatIsDroppedAfterAnyStepKeepsWhatIsNeeded() throws Exception {
        put(source, "kept", 100_000);
        put(source, "replaced", 300_000);
        backUp("expired", work -> work.setSchedule("nightly"));
        put(source, "replaced", 10);
        Map<String, ByteString> files = contents(source);
        String latest = backUp("latest", work -> work.setSchedule("nightly"));
        String manual = backUp("manual", work -> work);
        String ofLostVolume = backUp("lost", work -> work.setSchedule("nightly").setVolumeUid("lost"));
        long packBytes = packBytes();
        Path original = repository;
        int steps = 0;
        boolean wasDone = false;
        while (!wasDone) {
            repository = directory.resolve("copy-" + ++steps);
            try (Stream<Path> paths = Files.walk(original)) {
                for (Path path : paths.toList()) {
                    Files.copy(path, repository.resolve(original.relativize(path)));
                }
            }
            paced.set(0);
            wasDone = dropAfter(steps, new MaintenanceJob(assigned, () -> maintenance(false)));
            if (wasDone) {
                assertThat(paced.get()).as("verified and repacked").isGreaterThanOrEqualTo(packBytes + 100_000);
            }
            MaintenanceResult result = finish(new MaintenanceJob(assigned, () -> maintenance(false)))
                    .getMaintenance();
            assertThat(result.getSummary()).startsWith("kept 3 backups and deleted ");
            assertThat(result.getBeganMs()).isEqualTo(1234);
            assertThat(packBytes()).isLessThan(packBytes - 290_000);
            assertRestores(latest, files);
        }
        assertThat(storedIds()).containsExactlyInAnyOrder(latest, manual, ofLostVolume);
        assertThat(deletions.lines())
                .isNotEmpty()
                .allMatch(
                        line -> line.endsWith("rule: spec.keep of ScheduledBackup nightly") && !line.contains(latest));
    }

    @Test
    void scheduledBackupsOfACopyDisplaceNoneUntilItsOwnerConfirms() throws Exception {
        backUp("expired", work -> work.setSchedule("nightly"));
        put(source, "file", 10);
        String latest = backUp("latest", work -> work.setSchedule("nightly"));

        MoverAssignment.Builder assignment = MoverAssignment.newBuilder();
        ClusterResource.Builder resource = assignment
                .getAccessBuilder()
                .addAllNodes(CLUSTER.client().admin().addresses())
                .getResourceBuilder();
        resource.setUid("younger than its data").setCreatedAtMs(Long.MAX_VALUE);
        assigned.update(assignment.build());

        put(source, "file", 20);
        String ofCopy = backUp("of the copy", work -> work.setSchedule("nightly"));
        JobFailure refusal = failure(new MaintenanceJob(assigned, () -> maintenance(false)));
        assertThat(storedIds()).hasSize(3);

        MoverAssignment.Builder ofOriginal = assignment.clone();
        ofOriginal.getAccessBuilder().clearResource();
        assigned.update(ofOriginal.build());
        finish(new MaintenanceJob(assigned, () -> maintenance(false)));
        assertThat(storedIds()).containsExactlyInAnyOrder(latest, ofCopy);

        resource.setConfirmation(refusal.getMessage().replaceAll(".*sole-owner=", ""));
        assigned.update(assignment.build());
        finish(new MaintenanceJob(assigned, () -> maintenance(false)));
        assertThat(storedIds()).containsExactly(ofCopy);
    }

    @Test
    void maintenanceEndsAtALockThatDoesNotHinderObjectLocks() throws Exception {
        try (BackupJob running = new BackupJob(assigned, () -> backup("uid", work -> work))) {
            running.step(pace);
            JobFailure locked = failure(new MaintenanceJob(assigned, () -> maintenance(false)));
            assertThat(locked.kind()).isEqualTo(JobErrorKind.JOB_ERROR_KIND_LOCKED);
            assertThat(locked.retryAfter()).isEmpty();
            assertThat(finish(new MaintenanceJob(assigned, () -> maintenance(true)))
                            .getWhat())
                    .startsWith("extending the object locks");
        }
    }

    @Test
    void backupsThatLackFilesDoNotDisplaceCompleteOnes() {
        List<StoredBackup> backups = List.of(ofDay(1), ofDay(2), ofDay(3, "missing=1"), ofDay(4, "missing=1"));
        assertThat(MaintenanceJob.expired(
                        backups, KeptPeriods.newBuilder().setLast(1).build(), ZoneOffset.UTC))
                .containsExactly(backups.get(0), backups.get(2));
    }

    @Test
    void theLastBackupThatHasAFileStaysWhileAKeptOneLacksIt() {
        List<StoredBackup> backups = List.of(
                ofDay(1),
                ofDay(2, "missing=1", "missing-keys=a"),
                ofDay(3, "missing=1", "missing-keys=a"),
                ofDay(4, "missing=1", "missing-keys=b"),
                ofDay(5, "missing=1", "missing-keys=b"),
                ofDay(6));
        assertThat(MaintenanceJob.expired(
                        backups, KeptPeriods.newBuilder().setLast(2).build(), ZoneOffset.UTC))
                .containsExactly(backups.get(1), backups.get(3));
        assertThat(MaintenanceJob.expired(
                        backups, KeptPeriods.newBuilder().setLast(1).build(), ZoneOffset.UTC))
                .isEqualTo(backups.subList(0, 5));
    }

    private static StoredBackup ofDay(int day, String... tags) {
        return new StoredBackup("id", "2026-12-0" + day + "T03:00:00Z", "", List.of(), "", "", List.of(tags), "");
    }

    /** Returns whether the job was done by then. */
    private boolean dropAfter(int steps, Job job) throws Exception {
        try (job) {
            for (int i = 0; i < steps; i++) {
                if (job.step(pace).equals(Next.DONE)) {
                    return true;
                }
            }
            return false;
        }
    }

    /** Does all steps, and counts their bytes from 0. */
    private JobStatus finish(Job job) throws Exception {
        paced.set(0);
        assertThat(dropAfter(100, job)).isTrue();
        JobStatus status = describe(job);
        assertThat(status.getLeftBytes()).isZero();
        return status;
    }

    private static JobStatus describe(Job job) {
        JobStatus.Builder status = JobStatus.newBuilder();
        job.describe(status);
        return status.build();
    }

    private JobFailure failure(Job job) {
        return assertThrows(JobFailure.class, () -> finish(job));
    }

    private void assertRefused(JobSpec spec, String message) {
        JobFailure refusal = failure(new RestoreJob(assigned, () -> spec));
        assertThat(refusal).hasMessageContaining(message);
        assertThat(refusal.retryAfter()).isEmpty();
    }

    private void assertRetried(JobSpec spec, String message) {
        assertThatThrownBy(() -> finish(new RestoreJob(assigned, () -> spec)))
                .isNotInstanceOf(JobFailure.class)
                .hasMessageContaining(message);
    }

    private void assertRestores(String id, Map<String, ByteString> files) throws Exception {
        VolumeStore target = CLUSTER.newVolume();
        finish(new RestoreJob(assigned, () -> restore(target, work -> work.setBackupId(id))));
        assertThat(paced).hasValue(size(files));
        assertThat(contents(target)).isEqualTo(files);
    }

    private String backUp(String uid, UnaryOperator<BackupWork.Builder> change) throws Exception {
        JobSpec spec = backup(uid, change);
        return finish(new BackupJob(assigned, () -> spec)).getBackup().getId();
    }

    private JobSpec backup(String uid, UnaryOperator<BackupWork.Builder> change) {
        return spec("Backup", uid)
                .setBackup(change.apply(BackupWork.newBuilder()
                        .setVolume(reference(source))
                        .setRepository(location())
                        .setCluster("main")
                        .setResources("kind: Volume\n")
                        .setVolumeUid("source")))
                .build();
    }

    private JobSpec restore(VolumeStore target, UnaryOperator<RestoreWork.Builder> change) {
        return spec("Restore", "uid")
                .setRestore(change.apply(RestoreWork.newBuilder()
                        .setVolume(reference(target))
                        .setRepository(location())
                        .setSourceVolume(source.volume().name())))
                .build();
    }

    private static RestoreWork.Builder inPlace(RestoreWork.Builder work) {
        return work.setInPlace(InPlaceOptions.newBuilder().setDelete(true).setUndoSnapshot("undo"));
    }

    private JobSpec maintenance(boolean onlyObjectLocks) {
        return spec("ScheduledBackup", "uid")
                .setMaintenance(MaintenanceWork.newBuilder()
                        .setRepository(location())
                        .setNowMs(1234)
                        .setOnlyObjectLocks(onlyObjectLocks)
                        .setVerifyDays(1)
                        .setSchedule("nightly")
                        .addVolumeUids("source")
                        .setKeep(KeptPeriods.newBuilder().setLast(1))
                        .setTimeZone("UTC"))
                .build();
    }

    private static JobSpec.Builder spec(String kind, String uid) {
        return JobSpec.newBuilder()
                .setId(kind + "/" + uid)
                .setOwner(JobOwner.newBuilder().setKind(kind).setName("test").setUid(uid));
    }

    private static JobVolume reference(VolumeStore store) {
        VolumeRef volume = store.volume();
        return JobVolume.newBuilder()
                .setName(volume.name())
                .setGroupId(volume.group().toBytes())
                .setId(volume.id())
                .build();
    }

    private RepositoryLocation location() {
        return RepositoryLocation.newBuilder()
                .setStore(StoreLocation.newBuilder().setUrl(repository.toUri().toString()))
                .setPassword(ByteString.copyFromUtf8(PASSWORD))
                .build();
    }

    private List<String> storedIds() throws IOException {
        try (Stream<Path> files = Files.list(repository.resolve("snapshots"))) {
            return files.map(file -> file.getFileName().toString()).toList();
        }
    }

    private List<Path> packs() throws IOException {
        try (Stream<Path> paths = Files.walk(repository.resolve("data"))) {
            return paths.filter(Files::isRegularFile).toList();
        }
    }

    private long packBytes() throws IOException {
        return packs().stream().mapToLong(pack -> pack.toFile().length()).sum();
    }

    private boolean isPinned(String uid) {
        Command renewal = Command.newBuilder()
                .setVolumeId(source.volume().id())
                .setRenewPin(RenewPin.newBuilder().setName("backup/" + uid).setTtlMs(3_600_000))
                .build();
        try {
            CLUSTER.client().submit(source.volume().group(), renewal, CALL);
            return true;
        } catch (MoorageException e) {
            assertThat(e.code()).isEqualTo(ErrorCode.ERROR_CODE_NOT_FOUND);
            return false;
        }
    }

    private static void put(VolumeStore volume, String key, int size) throws IOException {
        TestFiles.put(volume, key, TestFiles.content(key, size), CALL);
    }

    /** Stores 1011 files, which are more than one step takes. The first is too long for a batch. */
    private static void putPages(VolumeStore volume, String directory) throws IOException {
        put(volume, directory + "/-long", 300_000);
        List<SmallFile> files = IntStream.range(0, 1010)
                .mapToObj(i -> new SmallFile(PutOptions.of(directory + "/" + i), ByteString.copyFromUtf8("file " + i)))
                .toList();
        for (List<SmallFile> batch : Lists.partition(files, 250)) {
            volume.batches().put(batch, CALL, (file, failure) -> {
                throw failure;
            });
        }
    }

    private static Map<String, ByteString> contents(VolumeStore volume) throws IOException {
        Map<String, ByteString> contents = new HashMap<>();
        ListResponse page = ListResponse.newBuilder().setTruncated(true).build();
        while (page.getTruncated()) {
            page = volume.list("", "", page.getNextStartAfter(), 1000, CALL);
            List<String> keys =
                    page.getEntriesList().stream().map(Entry::getKey).toList();
            contents.putAll(volume.batches().read(keys, CALL));
            for (String key : keys) {
                if (!contents.containsKey(key)) {
                    contents.put(key, UnsafeByteOperations.unsafeWrap(TestFiles.get(volume, key, CALL)));
                }
            }
        }
        return contents;
    }

    private static long size(Map<String, ByteString> files) {
        return files.values().stream().mapToLong(ByteString::size).sum();
    }
}
