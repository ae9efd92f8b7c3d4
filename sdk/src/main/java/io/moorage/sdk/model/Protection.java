package io.moorage.sdk.model;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What protects a volume against loss.
 *
 * @param backups the latest ones, newest first
 * @param backupsProblem why backups and schedules are not known; "" if they are
 * @param keptAfterDeletion how long the data outlives the resource; null: until it is deleted by hand
 */
@NullMarked
public record Protection(
        @Nullable BackupRun lastGoodBackup,
        List<BackupRun> backups,
        List<BackupSchedule> schedules,
        String backupsProblem,
        @Nullable SiteState secondSite,
        @Nullable String keptAfterDeletion) {
    /** A Backup. The reason and the message are those of its condition Ready. */
    public record BackupRun(
            String name,
            String repository,
            boolean complete,
            String reason,
            String message,
            @Nullable String startedAt,
            @Nullable String completedAt,
            long bytes,
            int unreadableFiles) {}

    /** A ScheduledBackup. */
    public record BackupSchedule(
            String name,
            String schedule,
            String repository,
            boolean suspended,
            @Nullable String nextAt) {}

    /** The replication to a second site. The problem is "" if there is none. */
    public record SiteState(
            String site,
            String role,
            @Nullable String checkpointAt,
            @Nullable Long lagSeconds,
            @Nullable Long lagBytes,
            String problem) {}
}
