package io.moorage.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.moorage.backup.repository.StoredBackup;
import io.moorage.crds.RetentionBuilder;
import io.moorage.operator.common.CronSchedule;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Rules of backups that need no cluster. */
class BackupRulesTest {
    private static StoredBackup backup(int day, String... tags) {
        return new StoredBackup("id", "2026-12-0" + day + "T03:00:00Z", "", List.of(), "", "", List.of(tags), "");
    }

    @Test
    void backupsThatLackFilesDoNotDisplaceCompleteOnes() {
        List<StoredBackup> backups = List.of(backup(1), backup(2), backup(3, "missing=1"), backup(4, "missing=1"));
        assertThat(RepositoryMaintenance.expired(
                        backups, RetentionBuilder.builder().last(1).build(), ZoneOffset.UTC))
                .containsExactly(backups.get(0), backups.get(2));
    }

    @Test
    void copyThatEndsWithAnErrorHasFailed() {
        try (CopyTasks tasks = new CopyTasks()) {
            tasks.start("uid", progress -> {
                throw new UnsatisfiedLinkError("zstd");
            });
            CopyTasks.CopyTask task = tasks.find("uid").orElseThrow();
            await().until(task::isDone);
            assertThat(task.failure()).containsInstanceOf(UnsatisfiedLinkError.class);
        }
    }

    @Test
    void objectLocksAreExtendedWhileCopiesOccupyAllTheirThreads() {
        try (CopyTasks tasks = new CopyTasks()) {
            for (int i = 0; i < 10; i++) {
                tasks.start("backup-" + i, progress -> new CountDownLatch(1).await());
            }
            tasks.startMaintenance("schedule", progress -> {});
            await().until(tasks.find("schedule").orElseThrow()::isDone);
        }
    }

    /** In Berlin, 02:30 does not exist on 29 March 2026, and exists twice on 25 October. */
    @ParameterizedTest
    @CsvSource({
        "30 2 * * *, 2026-03-28T01:30:00Z, 2026-03-29T01:00:00Z",
        "30 2 * * *, 2026-03-29T01:00:00Z, 2026-03-30T00:30:00Z",
        "30 2 * * *, 2026-10-24T00:30:00Z, 2026-10-25T00:30:00Z",
        "30 2 * * *, 2026-10-25T00:30:00Z, 2026-10-26T01:30:00Z",
        "30 * * * *, 2026-03-29T00:30:00Z, 2026-03-29T01:30:00Z",
        "30 * * * *, 2026-10-25T00:30:00Z, 2026-10-25T01:30:00Z"
    })
    void daylightSavingNeitherSkipsNorRepeatsARun(String schedule, Instant run, Instant next) {
        CronSchedule cron = CronSchedule.parse(schedule, "Europe/Berlin");
        for (Instant now = run; now.isBefore(next); now = now.plusSeconds(600)) {
            assertThat(cron.after(now)).as("after %s", now).contains(next);
            assertThat(cron.atOrBefore(now)).as("at or before %s", now).contains(run);
        }
    }
}
