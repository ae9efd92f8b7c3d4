package io.moorage.api.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What the custom resources say beyond the {@link io.moorage.admin.control.ControlPlane}. Methods throw {@link MoorageException}. Thread-safe. */
@NullMarked
public interface ResourceAccess {
    /** A condition of the StorageCluster. Its status is True, False or Unknown. */
    record ClusterCondition(String type, String status, String reason, String message) {}

    /**
     * The StorageCluster, as the operator last reported it.
     *
     * @param managesUsers whether this server may create, change and delete StorageUsers
     */
    record ClusterState(
            String name,
            String namespace,
            List<ClusterCondition> conditions,
            long capacityBytes,
            long usedBytes,
            boolean hasConsole,
            boolean managesUsers) {}

    /** The spec of a Volume. Its generation changes with it. */
    record VolumeResource(String namespace, long generation, JsonNode spec) {}

    /** A Backup. The reason and the message are those of its condition Ready. */
    record BackupRun(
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
    record BackupSchedule(
            String name,
            String schedule,
            String repository,
            boolean suspended,
            @Nullable String nextAt) {}

    /** The replication to a second site. The problem is "" if there is none. */
    record SiteState(
            String site,
            String role,
            @Nullable String checkpointAt,
            @Nullable Long lagSeconds,
            @Nullable Long lagBytes,
            String problem) {}

    /**
     * What protects a volume against loss.
     *
     * @param backups the latest ones, newest first
     * @param backupsProblem why backups and schedules are not known; "" if they are
     * @param keptAfterDeletion how long the data outlives the resource; null: until it is deleted by hand
     */
    record Protection(
            @Nullable BackupRun lastGoodBackup,
            List<BackupRun> backups,
            List<BackupSchedule> schedules,
            String backupsProblem,
            @Nullable SiteState secondSite,
            @Nullable String keptAfterDeletion) {}

    /** Returns empty until Kubernetes has answered. Neither blocks nor throws. */
    Optional<ClusterState> cluster();

    /** Returns what all replicas of all volumes take, as the operator last reported it; empty until that is known. Neither blocks nor throws. */
    OptionalLong storedBytes();

    VolumeResource volume(String name);

    /** Replaces a spec if it still has this generation. Kubernetes validates it, and refuses unknown fields. */
    void replaceSpec(String name, long generation, JsonNode spec);

    /** Deletes a Volume as kubectl does: its deletionPolicy decides about the data. */
    void deleteVolume(String name);

    Protection protection(String name);
}
