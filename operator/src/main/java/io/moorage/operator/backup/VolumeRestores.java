package io.moorage.operator.backup;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.base.Strings;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.crds.AddedDenials;
import io.moorage.crds.PolicyText;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.crds.VolumeSpec.RestoreSource;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.operator.common.CopiedDenials;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.FormerUserMarks;
import io.moorage.operator.common.StoredLabels;
import io.moorage.operator.mover.Movers;
import io.moorage.operator.user.KnownUsers;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.JobErrorKind;
import io.moorage.protocol.v1.JobSpec;
import io.moorage.protocol.v1.JobState;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.RestoreOutcome;
import io.moorage.protocol.v1.VolumeSpec;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Has movers fill new volumes from backups. The operator creates such a volume with a label, and removes the label when everything is there. The
 * label is the only state of the restore, so that another operator can continue it. Its value names the chosen backup, so that
 * the next attempt does not mix in a newer one. Thread-safe.
 */
public final class VolumeRestores {
    /** Ends the message about a damaged backup. */
    private static final String DAMAGE_REMEDY = ". To use the volume without them, remove spec.restoreFrom";

    private static final String UNKNOWN_POLICY = ". The saved policy is damaged or unknown, so the statement "
            + PolicyText.UNKNOWN_SID
            + " of spec.policy denies all access; replace it with the statements that you need, and remove it from the annotation "
            + AddedDenials.ANNOTATION + " if that has it."
            + " A Volume that is created with the annotation " + VolumeMarks.INHERIT_SETTINGS
            + "=false does not get it";

    private static final String LABEL = "moorage.io/restoring";
    /** Value of the label until a backup is chosen. */
    private static final String UNDECIDED = "true";

    private final Movers movers;

    /** The progress that each Volume shows, by its UID. Rounds come five times a second, and each new message is a write to Kubernetes. */
    private final Cache<String, RestoreStep> shownProgress = Caffeine.newBuilder()
            .expireAfterWrite(Duration.ofSeconds(1))
            .maximumSize(10_000)
            .build();

    /** States of a restore. The two failed ones lead back to RUNNING. */
    public enum RestoreState {
        RUNNING(Reason.RESTORING),
        FAILED(Reason.RESTORE_FAILED),
        /** Everything that can be read is restored. */
        DAMAGED(Reason.BACKUP_DAMAGED),
        COMPLETE(Reason.RESTORED);

        private final Reason reason;

        RestoreState(Reason reason) {
            this.reason = reason;
        }

        /** Returns the reason for conditions and events. */
        public Reason reason() {
            return reason;
        }
    }

    /** How far a restore is. */
    public record RestoreStep(RestoreState state, String message) {}

    /** Changes the spec that the storage nodes have of the volume, and returns the new one. */
    public interface SpecEditor {
        VolumeSpec edit(UnaryOperator<VolumeSpec> change);
    }

    public VolumeRestores(Movers movers) {
        this.movers = movers;
    }

    /**
     * Adds the label to a volume that is created and has to be filled. Until then it lacks the rules that would keep it from becoming what the
     * backup has: that may be more entries than its quota allows, and files without a lock.
     */
    public static VolumeSpec addLabel(VolumeSpec spec, Volume resource) {
        return resource.getSpec().restoreFrom() == null
                ? spec
                : StoredLabels.set(
                        spec.toBuilder()
                                .clearQuotaEntries()
                                .clearDefaultRetention()
                                .build(),
                        LABEL,
                        Optional.of(UNDECIDED));
    }

    /** Whether a volume is not complete. */
    public static boolean isUnfinished(VolumeSpec spec) {
        return StoredLabels.get(spec, LABEL).isPresent();
    }

    /** Whether a restore has not chosen its backup, and so has written nothing. */
    public static boolean isUndecided(VolumeSpec spec) {
        return StoredLabels.get(spec, LABEL).filter(UNDECIDED::equals).isPresent();
    }

    public static VolumeSpec removeLabel(VolumeSpec spec) {
        return StoredLabels.set(spec, LABEL, Optional.empty());
    }

    /** Starts or continues the restore of a volume. @param known its spec on the storage nodes, which may be some seconds old */
    public RestoreStep step(
            KubernetesClient kubernetes,
            Volume resource,
            StorageCluster cluster,
            VolumeRef volume,
            VolumeSpec known,
            SpecEditor stored) {
        RestoreSource source = resource.getSpec().restoreFrom();
        if (source == null) {
            cancel(resource);
            return new RestoreStep(
                    RestoreState.COMPLETE,
                    "spec.restoreFrom was removed, which ends the restore; files that were not restored yet are missing");
        }
        try {
            String backupId = StoredLabels.get(known, LABEL).orElseThrow();
            if (backupId.equals(UNDECIDED)) {
                JobStatus choice = want(resource, cluster, volume, "");
                if (choice.getState() != JobState.JOB_STATE_DONE) {
                    return unfinished(resource, choice);
                }
                boolean isPatched = CopiedDenials.add(
                        kubernetes,
                        resource,
                        Strings.emptyToNull(choice.getRestore().getSavedPolicy()),
                        Objects.requireNonNullElse(source.volume(), volume.name()));
                if (isPatched) {
                    return new RestoreStep(RestoreState.RUNNING, "restoring it: it has got each Deny of its backup");
                }
                if (CopiedDenials.addVersioning(
                        kubernetes,
                        resource,
                        choice.getRestore().getSavedVersioning(),
                        choice.getRestore().getSavedObjectLock())) {
                    return new RestoreStep(
                            RestoreState.RUNNING, "restoring it: it has got the versioning of its backup");
                }
                String aclsSince = choice.getRestore().getSavedAclsSince();
                if (!aclsSince.isEmpty()
                        && CopiedDenials.addAclsSince(
                                kubernetes,
                                resource,
                                VolumeMarks.parseTime(aclsSince)
                                        .orElseGet(() -> Instant.parse(
                                                choice.getRestore().getBackupTime())))) {
                    return new RestoreStep(
                            RestoreState.RUNNING,
                            "restoring it: ACLs that did not count in its backup stay without effect");
                }
                if (markFormerUsers(kubernetes, resource, cluster, choice.getRestore())) {
                    return new RestoreStep(
                            RestoreState.RUNNING,
                            "restoring it: users that were deleted since its backup get no rights");
                }
                String chosen = choice.getRestore().getBackupId().substring(0, 16);
                VolumeSpec recorded = stored.edit(spec -> StoredLabels.set(
                        spec,
                        LABEL,
                        StoredLabels.get(spec, LABEL).map(value -> value.equals(UNDECIDED) ? chosen : value)));
                backupId = StoredLabels.get(recorded, LABEL)
                        .orElseThrow(() -> new IOException("the restore has ended already"));
            }
            JobStatus copy = want(resource, cluster, volume, backupId);
            if (copy.getState() != JobState.JOB_STATE_DONE) {
                return unfinished(resource, copy);
            }
            cancel(resource);
            RestoreOutcome outcome = copy.getRestore();
            return new RestoreStep(
                    RestoreState.COMPLETE,
                    "restored " + outcome.getEntries() + " entries (" + ByteSize.format(copy.getDoneBytes())
                            + ") of the backup of " + outcome.getBackupTime()
                            + (outcome.getMissingFiles() == 0
                                    ? ""
                                    : ", which lacks " + outcome.getMissingFiles() + " unreadable files")
                            + (outcome.getLeftOutVersions() == 0
                                    ? ""
                                    : ". It lacks the " + outcome.getLeftOutVersions()
                                            + " saved noncurrent versions and delete markers, because its versioning is Disabled")
                            + (PolicyText.standsInForUnknown(resource.getSpec().policy()) ? UNKNOWN_POLICY : ""));
        } catch (IOException e) {
            return new RestoreStep(RestoreState.FAILED, "cannot restore it: " + Reasons.of(e));
        } catch (MoorageException e) {
            return new RestoreStep(RestoreState.RUNNING, "restoring it has to wait: " + e.getMessage());
        }
    }

    /** The rules that came with a backup name the users of its time. A statement that the backup lacks was written for today's users. */
    private static boolean markFormerUsers(
            KubernetesClient kubernetes, Volume resource, StorageCluster cluster, RestoreOutcome backup) {
        String name = resource.getMetadata().getName();
        String source =
                Objects.requireNonNullElse(resource.getSpec().restoreFrom().volume(), name);
        String saved = Strings.emptyToNull(backup.getSavedPolicy());
        io.moorage.crds.VolumeSpec rules = VolumeSpecBuilder.builder(resource.getSpec())
                .policy(PolicyText.carriedOver(
                        resource.getSpec().policy(), PolicyText.withDenials(saved, name, saved, source)))
                .build();
        return FormerUserMarks.addAll(
                kubernetes,
                resource,
                KnownUsers.findFormer(kubernetes, cluster, rules, Instant.parse(backup.getBackupTime())));
    }

    private RestoreStep unfinished(Volume resource, JobStatus job) {
        if (job.getError().isEmpty()) {
            RestoreStep present = new RestoreStep(
                    RestoreState.RUNNING,
                    "restoring it: "
                            + CopyProgress.describe(job, job.getRestore().getEntries() + " entries"));
            // A job that has just been added is queued for a moment, which must not be shown for longer.
            return job.getState() == JobState.JOB_STATE_QUEUED
                    ? present
                    : shownProgress.get(resource.getMetadata().getUid(), uid -> present);
        }
        return job.getErrorKind() == JobErrorKind.JOB_ERROR_KIND_DAMAGED
                ? new RestoreStep(RestoreState.DAMAGED, job.getError() + DAMAGE_REMEDY)
                : new RestoreStep(RestoreState.FAILED, "cannot restore it: " + job.getError());
    }

    /** @param backupId empty: the job chooses the backup */
    private JobStatus want(Volume resource, StorageCluster cluster, VolumeRef volume, String backupId)
            throws IOException {
        RestoreSource source = resource.getSpec().restoreFrom();
        return movers.want(
                resource,
                jobId(resource, backupId.isEmpty()),
                List.of(source, volume, backupId, CustomResources.allowsUnencryptedCopy(resource)),
                () -> new Movers.JobRequest(
                        cluster,
                        JobSpec.newBuilder()
                                .setRestore(CopyProgress.restore(movers, cluster, resource, volume, source)
                                        .setBackupId(backupId))));
    }

    private static String jobId(Volume resource, boolean isChoice) {
        return "restore/volumes/" + resource.getMetadata().getName() + (isChoice ? "/choice" : "");
    }

    /** Ends the restore of a volume. */
    public void cancel(Volume resource) {
        movers.cancel(resource, jobId(resource, true));
        movers.cancel(resource, jobId(resource, false));
    }
}
