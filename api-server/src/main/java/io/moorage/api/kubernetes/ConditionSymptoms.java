package io.moorage.api.kubernetes;

import com.google.common.base.Strings;
import io.fabric8.kubernetes.api.model.Condition;
import io.moorage.admin.findings.FindingKind;
import io.moorage.admin.findings.Symptom;
import io.moorage.crds.Moorage;
import io.moorage.protocol.errors.Reason;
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
    private static final Set<Reason> HARMLESS = Set.of(
            Reason.IDLE,
            Reason.SETTLED,
            Reason.UPDATE_WAITS,
            Reason.FORMAT_WAITS,
            Reason.PAUSED,
            Reason.CLUSTER_PAUSED,
            Reason.SUSPENDED,
            Reason.NOT_DUE_YET,
            Reason.RUNNING,
            Reason.COPYING,
            Reason.RESTORING,
            Reason.CLONING,
            Reason.CARRYING_OVER,
            Reason.REWRITING,
            Reason.DEMOTED);

    /** Reasons of a copy at a second site that is not complete yet, and may never be. */
    private static final Set<Reason> COPYING = Set.of(Reason.FIRST_COPY, Reason.CATCHING_UP, Reason.RESYNCING);

    /** As for the alert MoorageReplicationUnhealthy. */
    private static final Duration COPY_PATIENCE = Duration.ofMinutes(30);

    /** Reasons of steps that normally take seconds. */
    private static final Set<Reason> BRIEF = Set.of(
            Reason.CREATING,
            Reason.KEY_NOT_ACTIVE,
            Reason.WAITING_FOR_VOLUMES,
            Reason.CONNECTING,
            Reason.DEMOTING,
            Reason.PROMOTING,
            Reason.MIGRATING);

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
                .map(each -> of(resource, each.getType(), each.getReason(), Strings.nullToEmpty(each.getMessage())))
                .toList();
    }

    static Symptom of(String resource, String type, @Nullable String reason, String message) {
        FindingKind kind = kind(resource, type, Reason.of(reason));
        return new Symptom(
                kind,
                Objects.requireNonNullElse(reason, Reason.UNKNOWN.toString()),
                resource,
                kind == FindingKind.SPACE_LOW ? "space is low: " + message : message);
    }

    private static boolean isBad(Condition condition) {
        String type = condition.getType();
        // The copy that encrypts a volume may take days. Only its last step, in which the volume is not Ready, is
        // brief.
        boolean isEncrypting = Moorage.ENCRYPTION_READY.equals(type) && reason(condition) == Reason.MIGRATING;
        if (Moorage.RECONCILING.equals(type) || HARMLESS.contains(reason(condition)) || isEncrypting) {
            return false;
        }
        return BAD_IF_TRUE.contains(type) ? !"False".equals(condition.getStatus()) : !isTrue(condition);
    }

    private static FindingKind kind(String resource, String type, Reason reason) {
        boolean isCluster = resource.equals(Symptom.CLUSTER);
        if (isCluster && type.equals(Moorage.READY) && reason != Reason.DATA_UNAVAILABLE) {
            return reason == Reason.GROUPS_NOT_READY ? FindingKind.NO_LEADER : FindingKind.CLUSTER_NOT_READY;
        }
        if (!isCluster && !resource.startsWith(Symptom.volume(""))) {
            return resource.startsWith("ScheduledBackup/") ? FindingKind.BACKUP_FAILING : FindingKind.RESOURCE_FAILING;
        }
        return switch (reason) {
            case NO_LEADER -> FindingKind.NO_LEADER;
            case DATA_UNAVAILABLE, S3_KEY_LOST, DATA_LOST, GROUP_LOST -> FindingKind.DATA_UNAVAILABLE;
            case KEY_UNAVAILABLE ->
                switch (type) {
                    case Moorage.READY -> FindingKind.VOLUME_LOCKED;
                    case REPLICATING -> FindingKind.REPLICATION_UNHEALTHY;
                    default -> FindingKind.KEY_UNAVAILABLE;
                };
            case VOLUME_FULL -> FindingKind.VOLUME_FULL;
            case VOLUME_NEARLY_FULL -> FindingKind.VOLUME_NEARLY_FULL;
            case MAX_LAG_EXCEEDED, FENCED, DEMOTION_REFUSED, DEMOTION_WAITS, PROMOTION_REFUSED ->
                FindingKind.VOLUME_READ_ONLY;
            case DISKS_FULL, DISK_FULL -> FindingKind.DISKS_FULL;
            case COLD_STORE_FAILING -> FindingKind.COLD_STORE_FAILING;
            case CLAIM_DELETED -> FindingKind.CLAIM_DELETED;
            case CERTIFICATE_EXPIRES -> FindingKind.CERTIFICATE_EXPIRES;
            case CERTIFICATE_NOT_USABLE, CA_NOT_USABLE, S3_KEY_NOT_USABLE -> FindingKind.RESTART_UNSAFE;
            case NODES_SILENT -> FindingKind.REPLICAS_LOST;
            case REPLICAS_NOT_READY, DATA_NOT_READY, REPLICAS_CHANGING -> FindingKind.REPLICAS_NOT_READY;
            case UPDATE_STUCK -> FindingKind.UPDATE_STUCK;
            case MOVER_NOT_RUNNING, MOVER_UNAVAILABLE -> FindingKind.MOVER_UNAVAILABLE;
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

    private static Reason reason(Condition condition) {
        return Reason.of(condition.getReason());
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
