package io.moorage.api.kubernetes;

import com.google.common.base.Strings;
import io.fabric8.kubernetes.api.model.Condition;
import io.moorage.admin.findings.FindingKind;
import io.moorage.admin.findings.Symptom;
import io.moorage.crds.Moorage;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads symptoms from the conditions of any resource. A bad condition is a symptom unless its reason is known to be harmless. */
@NullMarked
final class ConditionSymptoms {
    static final String REPLICATING = "Replicating";

    /** All other types, also unknown ones, are bad unless they are True. */
    private static final Set<String> BAD_IF_TRUE = Set.of(Moorage.DEGRADED, Moorage.SPACE_LOW, Moorage.STALLED);

    /** Reasons of states that the user has asked for, and of work that may take long. */
    private static final Set<String> HARMLESS = Set.of(
            "Idle",
            "Settled",
            "UpdateWaits",
            "FormatWaits",
            "Paused",
            "ClusterPaused",
            "Suspended",
            "NotDueYet",
            "Running",
            "Copying",
            "Restoring",
            "Cloning",
            "CarryingOver",
            "Rewriting",
            "Demoted");

    /** Reasons of a copy at a second site that is not complete yet, and may never be. */
    private static final Set<String> COPYING = Set.of("FirstCopy", "CatchingUp", "Resyncing");

    /** As for the alert MoorageReplicationUnhealthy. */
    private static final Duration COPY_PATIENCE = Duration.ofMinutes(30);

    /** Reasons of steps that normally take seconds. */
    private static final Set<String> BRIEF =
            Set.of("Creating", "KeyNotActive", "WaitingForVolumes", "Connecting", "Demoting", "Promoting", "Migrating");

    /** How long such a step may take, and how late a scheduled run may begin. */
    static final Duration PATIENCE = Duration.ofMinutes(10);

    private ConditionSymptoms() {}

    static List<Symptom> of(String resource, List<Condition> conditions, Instant now) {
        boolean isAtWork = conditions.stream()
                .anyMatch(each ->
                        Moorage.PROGRESSING.equals(each.getType()) && isTrue(each) && HARMLESS.contains(reason(each)));
        return conditions.stream()
                .filter(ConditionSymptoms::isBad)
                .filter(each ->
                        !COPYING.contains(reason(each)) || isOlder(each.getLastTransitionTime(), COPY_PATIENCE, now))
                .filter(each -> !BRIEF.contains(reason(each))
                        || (!isAtWork && isOlder(each.getLastTransitionTime(), PATIENCE, now)))
                .map(each -> of(resource, each.getType(), reason(each), Strings.nullToEmpty(each.getMessage())))
                .toList();
    }

    static Symptom of(String resource, String type, String reason, String message) {
        FindingKind kind = kind(resource, type, reason);
        return new Symptom(
                kind, reason, resource, kind == FindingKind.SPACE_LOW ? "space is low: " + message : message);
    }

    private static boolean isBad(Condition condition) {
        String type = condition.getType();
        // The copy that encrypts a volume may take days. Only its last step, in which the volume is not Ready, is
        // brief.
        boolean isEncrypting =
                Moorage.ENCRYPTION_READY.equals(type) && reason(condition).equals("Migrating");
        if (Moorage.RECONCILING.equals(type) || HARMLESS.contains(reason(condition)) || isEncrypting) {
            return false;
        }
        return BAD_IF_TRUE.contains(type) ? !"False".equals(condition.getStatus()) : !isTrue(condition);
    }

    private static FindingKind kind(String resource, String type, String reason) {
        boolean isCluster = resource.equals(Symptom.CLUSTER);
        if (isCluster && type.equals(Moorage.READY) && !reason.equals(Moorage.DATA_UNAVAILABLE)) {
            return reason.equals("GroupsNotReady") ? FindingKind.NO_LEADER : FindingKind.CLUSTER_NOT_READY;
        }
        if (!isCluster && !resource.startsWith(Symptom.volume(""))) {
            return resource.startsWith("ScheduledBackup/") ? FindingKind.BACKUP_FAILING : FindingKind.RESOURCE_FAILING;
        }
        return switch (reason) {
            case "NoLeader" -> FindingKind.NO_LEADER;
            case Moorage.DATA_UNAVAILABLE, Moorage.S3_KEY_LOST, "DataLost", "GroupLost" -> FindingKind.DATA_UNAVAILABLE;
            case Moorage.KEY_UNAVAILABLE ->
                type.equals(Moorage.READY) ? FindingKind.VOLUME_LOCKED : FindingKind.KEY_UNAVAILABLE;
            case "VolumeFull" -> FindingKind.VOLUME_FULL;
            case "VolumeNearlyFull" -> FindingKind.VOLUME_NEARLY_FULL;
            case "MaxLagExceeded", "Fenced", "DemotionRefused", "DemotionWaits", "PromotionRefused" ->
                FindingKind.VOLUME_READ_ONLY;
            case "DisksFull", "DiskFull" -> FindingKind.DISKS_FULL;
            case "ColdStoreFailing" -> FindingKind.COLD_STORE_FAILING;
            case "ClaimDeleted" -> FindingKind.CLAIM_DELETED;
            case "CertificateExpires" -> FindingKind.CERTIFICATE_EXPIRES;
            case "CertificateNotUsable", "CaNotUsable", "S3KeyNotUsable" -> FindingKind.RESTART_UNSAFE;
            case "NodesSilent" -> FindingKind.REPLICAS_LOST;
            case "ReplicasNotReady", "DataNotReady", "ReplicasChanging" -> FindingKind.REPLICAS_NOT_READY;
            case "UpdateStuck" -> FindingKind.UPDATE_STUCK;
            case "MoverNotRunning", "MoverUnavailable" -> FindingKind.MOVER_UNAVAILABLE;
            default ->
                switch (type) {
                    case Moorage.SPACE_LOW -> FindingKind.SPACE_LOW;
                    case REPLICATING -> FindingKind.REPLICATION_UNHEALTHY;
                    default -> isCluster ? FindingKind.CLUSTER_DEGRADED : FindingKind.RESOURCE_FAILING;
                };
        };
    }

    static boolean isTrue(Condition condition) {
        return "True".equals(condition.getStatus());
    }

    private static String reason(Condition condition) {
        return Objects.requireNonNullElse(condition.getReason(), "Unknown");
    }

    /** Whether a time of a status lies further back than an age. An absent time does not, and an unreadable one does. */
    static boolean isOlder(@Nullable String time, Duration age, Instant now) {
        try {
            return time != null && Instant.parse(time).isBefore(now.minus(age));
        } catch (DateTimeParseException e) {
            return true;
        }
    }
}
