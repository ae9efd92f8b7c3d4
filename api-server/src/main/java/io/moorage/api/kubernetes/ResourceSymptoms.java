package io.moorage.api.kubernetes;

import io.fabric8.kubernetes.api.model.Condition;
import io.moorage.admin.findings.FindingKind;
import io.moorage.admin.findings.Symptom;
import io.moorage.crds.Backup;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.Import;
import io.moorage.crds.Moorage;
import io.moorage.crds.MoorageResource;
import io.moorage.crds.Restore;
import io.moorage.crds.ScheduledBackup;
import io.moorage.crds.SiteTypes;
import io.moorage.crds.Snapshot;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpec;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.crds.StorageUser;
import io.moorage.crds.TierTypes;
import io.moorage.crds.VolumeStatus;
import io.moorage.protocol.errors.Reason;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads the symptoms of one custom resource from its status: from the conditions, and from the fields that no condition repeats. */
@NullMarked
public final class ResourceSymptoms {
    /** A Backup or Restore that has ended never changes again, so its failure is a finding only for this time. */
    private static final Duration ENDED_SHOWN_FOR = Duration.ofDays(1);

    /** As for the alert MoorageBackupOverdue. */
    private static final Duration LONGEST_RUN = Duration.ofHours(6);

    /** As for the alert MoorageReplicationBehind. Even an idle volume gets a checkpoint every minute. */
    private static final Duration MAX_CHECKPOINT_AGE = Duration.ofMinutes(15);

    private final List<Symptom> found = new ArrayList<>();
    private final String resource;
    private final Instant now;

    private ResourceSymptoms(String resource, Instant now) {
        this.resource = resource;
        this.now = now;
    }

    /** Returns the symptoms of a resource of any kind. Several may have the same reason. */
    public static List<Symptom> of(MoorageResource<?, ?> object, Instant now) {
        ResourceSymptoms symptoms = new ResourceSymptoms(
                object instanceof StorageCluster
                        ? Symptom.CLUSTER
                        : object.getKind() + "/" + object.getMetadata().getName(),
                now);
        symptoms.read(object);
        List<String> volumes = volumesOf(object.getSpec());
        return symptoms.found.stream().map(each -> each.affecting(volumes)).toList();
    }

    /** Returns the volumes for which a resource works. */
    private static List<String> volumesOf(@Nullable Object spec) {
        Reference volume = null;
        if (spec instanceof ScheduledBackup.ScheduledBackupSpec schedule) {
            return schedule.volumes().isEmpty()
                    ? Symptom.ALL_VOLUMES
                    : schedule.volumes().stream().map(Reference::name).toList();
        } else if (spec instanceof Backup.BackupSpec backup && backup.source() != null) {
            volume = backup.source().volumeRef();
        } else if (spec instanceof Restore.RestoreSpec restore) {
            volume = restore.volumeRef();
        } else if (spec instanceof Snapshot.SnapshotSpec snapshot) {
            volume = snapshot.volumeRef();
        }
        return volume == null ? List.of() : List.of(volume.name());
    }

    private void read(MoorageResource<?, ?> object) {
        object.unreadable()
                .ifPresent(why -> found.add(
                        ConditionSymptoms.of(resource, Moorage.READY, Reason.UNREADABLE.toString(), why.message())));
        Map<String, String> annotations =
                Objects.requireNonNullElse(object.getMetadata().getAnnotations(), Map.of());
        boolean isPausedBySpec = object.getSpec() instanceof StorageClusterSpec spec && spec.paused();
        if (isPausedBySpec || "true".equals(annotations.get(Moorage.PAUSE_ANNOTATION))) {
            found.add(FindingKind.PAUSED.of(
                    resource, "the operator neither changes nor repairs it, and its status may be outdated"));
        } else if (object.getStatus() == null
                && found.isEmpty()
                && ConditionSymptoms.isOlder(
                        object.getMetadata().getCreationTimestamp(), ConditionSymptoms.PATIENCE, now)) {
            found.add(FindingKind.OPERATOR_SILENT.of(
                    resource, "the operator has never reported on it, so it may have no effect"));
        }
        Object status = object.getStatus();
        if (status instanceof StorageClusterStatus cluster) {
            readCluster(cluster);
        } else if (status instanceof VolumeStatus volume) {
            readVolume(volume);
        } else if (status instanceof ScheduledBackup.ScheduledBackupStatus schedule) {
            readSchedule(schedule);
        } else if (status instanceof Backup.BackupStatus backup && !annotations.containsKey(Moorage.BACKUP_SCHEDULE)) {
            // A schedule reports the failures of its own Backups.
            readTask(backup.conditions(), backup.completionTime());
        } else if (status instanceof Restore.RestoreStatus restore) {
            readTask(restore.conditions(), restore.completionTime());
        } else if (status instanceof Import.ImportStatus task) {
            readTask(task.conditions(), task.completionTime());
        } else if (status instanceof Snapshot.SnapshotStatus snapshot) {
            readConditions(snapshot.conditions());
        } else if (status instanceof StorageUser.StorageUserStatus user) {
            readConditions(user.conditions());
        }
    }

    private void readConditions(List<Condition> conditions) {
        found.addAll(ConditionSymptoms.of(resource, conditions, now));
    }

    private void readCluster(StorageClusterStatus status) {
        readConditions(status.conditions());
        status.furtherProblems()
                .forEach(problem -> found.add(
                        ConditionSymptoms.of(resource, Moorage.DEGRADED, problem.reason(), problem.message())));
        for (TierTypes.ColdStoreStatus cold : status.coldStores()) {
            String store = "ColdStore/" + cold.store().name();
            if (cold.problem() != null) {
                found.add((cold.fails() ? FindingKind.COLD_STORE_FAILING : FindingKind.COLD_STORE_MOVING)
                        .of(store, cold.problem()));
            }
            if (cold.warning() != null) {
                found.add(FindingKind.CLUSTER_DEGRADED.of(store, cold.warning()).because(Reason.COLD_DATA_KEPT));
            }
        }
    }

    private void readVolume(VolumeStatus status) {
        readConditions(status.conditions());
        checkHasBegun("snapshot", status.nextSnapshotTime());
        SiteTypes.ReplicationStatus copy = status.replication();
        if (copy == null) {
            return;
        }
        checkIsRecent(copy, status.conditions());
        boolean isReported = found.stream().anyMatch(each -> each.kind() == FindingKind.REPLICATION_UNHEALTHY);
        if (!isReported && copy.unsentKeys() != null && !copy.unsentKeys().isEmpty()) {
            found.add(FindingKind.REPLICATION_UNHEALTHY
                    .of(resource, "the copy lacks the keys in status.replication.unsentKeys")
                    .because(Reason.KEYS_UNSENT));
        }
        if (copy.differingObjects() != null && copy.differingObjects() > 0) {
            found.add(FindingKind.REPLICATION_UNHEALTHY
                    .of(
                            resource,
                            "the replica bucket had lost or changed " + copy.differingObjects()
                                    + " objects, which were sent again; check its lifecycle rules and other writers, and compare again with `moorage fsck`")
                    .because(Reason.OBJECTS_DIFFERED));
        }
        if (copy.lackedAtPromotion() != null && !copy.lackedAtPromotion().isEmpty()) {
            found.add(FindingKind.LACKED_AT_PROMOTION.of(
                    resource, "the volume was promoted without the keys in status.replication.lackedAtPromotion"));
        }
    }

    /** The condition Replicating stays True if the link is too slow, and at a standby whose primary is gone. */
    private void checkIsRecent(SiteTypes.ReplicationStatus copy, List<Condition> conditions) {
        boolean lacksNothing = copy.lagSeconds() != null && copy.lagSeconds() == 0;
        if (!lacksNothing
                && hasHeld(conditions, ConditionSymptoms.REPLICATING, Duration.ZERO)
                && ConditionSymptoms.isOlder(copy.checkpointTime(), MAX_CHECKPOINT_AGE, now)) {
            found.add(FindingKind.REPLICATION_BEHIND.of(
                    resource,
                    "by the operator's last report, the copy may lack all writes since " + copy.checkpointTime()));
        }
    }

    private void readSchedule(ScheduledBackup.ScheduledBackupStatus status) {
        readConditions(status.conditions());
        if (status.maintenanceFailure() != null) {
            // A failed backup takes its place in the condition Degraded.
            found.add(FindingKind.BACKUP_FAILING
                    .of(resource, status.maintenanceFailure())
                    .because(Reason.MAINTENANCE_FAILED));
        }
        checkHasBegun("backup", status.nextScheduleTime());
        if (hasHeld(status.conditions(), Moorage.PROGRESSING, LONGEST_RUN)) {
            found.add(FindingKind.SCHEDULE_OVERDUE.of(
                    resource,
                    "backups have been due for more than " + LONGEST_RUN.toHours() + " hours, and are not complete"));
        }
    }

    private void checkHasBegun(String what, @Nullable String due) {
        if (ConditionSymptoms.isOlder(due, ConditionSymptoms.PATIENCE, now)) {
            found.add(FindingKind.SCHEDULE_OVERDUE.of(
                    resource, "the " + what + " that was due at " + due + " has not begun"));
        }
    }

    private void readTask(List<Condition> conditions, @Nullable String completionTime) {
        if (!ConditionSymptoms.isOlder(completionTime, ENDED_SHOWN_FOR, now)
                && !hasHeld(conditions, Moorage.STALLED, ENDED_SHOWN_FOR)) {
            readConditions(conditions);
        }
    }

    private boolean hasHeld(List<Condition> conditions, String type, Duration time) {
        return conditions.stream()
                .anyMatch(each -> type.equals(each.getType())
                        && ConditionSymptoms.isTrue(each)
                        && ConditionSymptoms.isOlder(each.getLastTransitionTime(), time, now));
    }
}
