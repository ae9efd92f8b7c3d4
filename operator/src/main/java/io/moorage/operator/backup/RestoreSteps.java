package io.moorage.operator.backup;

import com.google.common.base.Strings;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.volume.VolumeHistory;
import io.moorage.crds.PolicyText;
import io.moorage.crds.Restore;
import io.moorage.crds.Restore.RestoreSpec;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.operator.backup.BackupState.NotReadyException;
import io.moorage.operator.common.ClusterClients;
import io.moorage.operator.common.CopiedDenials;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.mover.Movers;
import io.moorage.protocol.v1.InPlaceOptions;
import io.moorage.protocol.v1.JobSpec;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.RestoreOutcome;
import io.moorage.protocol.v1.RestoreWork;
import java.io.IOException;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;

/**
 * The steps of a Restore: choose the backup, create the undo snapshot, write. The result of each must be in the status before the next one
 * runs. All may be repeated. The mover does the first and the last, and checks the stored volume; this class checks the resources. Thread-safe.
 */
final class RestoreSteps {
    private static final Comparator<Restore> OLDEST_FIRST = Comparator.comparing(
                    (Restore restore) -> restore.getMetadata().getCreationTimestamp())
            .thenComparing(restore -> restore.getMetadata().getName());

    private final KubernetesClient kubernetes;
    private final ClusterClients clients;
    private final Movers movers;
    private final RestoreReconciler.Sources sources;

    /** Ends a Restore. It does not wait for the cause to go away, because it would then overwrite files at an unexpected time. */
    static final class RefusedException extends IOException {
        private static final long serialVersionUID = 1L;

        RefusedException(String message) {
            super(message);
        }
    }

    /** The result of a step. */
    sealed interface Result {}

    record Unfinished(JobStatus job) implements Result {}

    record Prepared(RestoreOutcome choice, String volumeUid) implements Result {}

    record Snapshotted(String name) implements Result {}

    record Written(RestoreOutcome outcome) implements Result {}

    RestoreSteps(
            KubernetesClient kubernetes, ClusterClients clients, Movers movers, RestoreReconciler.Sources sources) {
        this.sources = sources;
        this.kubernetes = kubernetes;
        this.clients = clients;
        this.movers = movers;
    }

    /** Begins or continues the step that follows those in the status. @throws RefusedException if another attempt must not be made */
    Result next(Restore restore) throws IOException {
        boolean isChoice = !isPrepared(restore);
        if (!isChoice
                && restore.getStatus().undoSnapshot() == null
                && !restore.getSpec().dryRun()) {
            return snapshot(restore);
        }
        JobStatus job = movers.want(restore, jobId(restore, isChoice), restore.getSpec(), () -> request(restore));
        return switch (job.getState()) {
            case JOB_STATE_FAILED -> throw new RefusedException(job.getError());
            case JOB_STATE_DONE -> isChoice ? prepare(restore, job.getRestore()) : new Written(job.getRestore());
            default -> new Unfinished(job);
        };
    }

    /** Another volume's Deny is not added as to a new copy, because it could lock clients out of the files that this volume has. */
    private Prepared prepare(Restore restore, RestoreOutcome choice) throws IOException {
        BackupState state = target(restore);
        Volume target = state.resource();
        String name = target.getMetadata().getName();
        String source = Objects.requireNonNullElse(restore.getSpec().source().volume(), name);
        Optional<String> needed =
                CopiedDenials.findPolicy(target, Strings.emptyToNull(choice.getSavedPolicy()), source);
        if (!source.equals(name) && needed.isPresent()) {
            String cause = PolicyText.standsInForUnknown(needed.get())
                    ? "the policy of the saved volume " + source + " is damaged or unknown, and may have a Deny that "
                            + name + " lacks; choose another backup with spec.source.at"
                    : "the saved volume " + source + " has a Deny that the policy of " + name
                            + " lacks; restore into a new volume, or add each Deny to that policy";
            throw new RefusedException(cause + ", or annotate Volume " + name + " with " + VolumeMarks.INHERIT_SETTINGS
                    + "=false to do without the saved policy");
        }
        if (!source.equals(name) && lacksPresentDeny(state, source)) {
            throw new RefusedException("volume " + source + " has got a Deny since its backup that the policy of "
                    + name
                    + " lacks; restore into a new volume, or add each Deny to that policy, or annotate Volume " + name
                    + " with " + VolumeMarks.INHERIT_SETTINGS + "=false to do without them");
        }
        return new Prepared(choice, target.getMetadata().getUid());
    }

    private boolean lacksPresentDeny(BackupState target, String source) throws IOException {
        try {
            return sources.find(target.resource(), target.cluster(), source)
                    .flatMap(rules -> CopiedDenials.findPolicy(target.resource(), rules.policy(), source))
                    .isPresent();
        } catch (MoorageException e) {
            throw new IOException("cannot read the policy of volume " + source + ": " + e.getMessage(), e);
        }
    }

    void cancel(Restore restore) {
        movers.cancel(restore, jobId(restore, true));
        movers.cancel(restore, jobId(restore, false));
    }

    private static String jobId(Restore restore, boolean isChoice) {
        return "restore/in-place/" + restore.getMetadata().getName() + (isChoice ? "/choice" : "");
    }

    private static boolean isPrepared(Restore restore) {
        return restore.getStatus() != null && restore.getStatus().backupId() != null;
    }

    private Movers.JobRequest request(Restore restore) throws IOException {
        RestoreSpec spec = restore.getSpec();
        BackupState target = target(restore);
        if (!isPrepared(restore) && !spec.dryRun()) {
            checkIsFirst(restore);
        }
        RestoreWork.Builder work = CopyProgress.restore(
                        movers, target.cluster(), target.resource(), target.volume(), spec.source())
                .setBackupId(isPrepared(restore) ? restore.getStatus().backupId() : "")
                .setInPlace(InPlaceOptions.newBuilder()
                        .setDelete(spec.delete())
                        .setDryRun(spec.dryRun())
                        .setUndoSnapshot(undoSnapshot(restore)));
        return new Movers.JobRequest(target.cluster(), JobSpec.newBuilder().setRestore(work));
    }

    /** Refuses if another Restore still writes to the volume. The result would mix two backups, and both would report success. */
    private void checkIsFirst(Restore restore) throws RefusedException {
        for (Restore other : kubernetes
                .resources(Restore.class)
                .inNamespace(restore.getMetadata().getNamespace())
                .list()
                .getItems()) {
            if (other.getSpec().volumeRef().equals(restore.getSpec().volumeRef())
                    && !other.getSpec().dryRun()
                    && !RestoreReconciler.hasEnded(other)
                    && (isPrepared(other) || OLDEST_FIRST.compare(other, restore) < 0)) {
                String name = other.getMetadata().getName();
                throw new RefusedException("Restore " + name
                        + " is still writing to this volume; wait for it, or stop it with `kubectl delete restores.moorage.io "
                        + name + "`");
            }
        }
    }

    /** Creates the undo snapshot, unless an earlier attempt has. */
    private Snapshotted snapshot(Restore restore) throws IOException {
        BackupState target = target(restore);
        VolumeHistory history =
                clients.get(target.cluster(), kubernetes).store(target.volume()).history();
        String name = undoSnapshot(restore);
        try {
            if (history.findSnapshot(name, CallOptions.DEFAULT).isEmpty()) {
                history.createSnapshot(name, CallOptions.DEFAULT);
            }
        } catch (MoorageException e) {
            throw new IOException(e.getMessage(), e);
        }
        return new Snapshotted(name);
    }

    private static String undoSnapshot(Restore restore) {
        return "before-" + restore.getMetadata().getName();
    }

    private BackupState target(Restore restore) throws RefusedException, NotReadyException {
        String name = restore.getSpec().volumeRef().name();
        BackupState state;
        try {
            state = BackupState.ofVolume(kubernetes, restore.getMetadata().getNamespace(), name);
        } catch (NotReadyException e) {
            throw new RefusedException(
                    e.getMessage() + "; check spec.volumeRef, or restore into a new Volume with its spec.restoreFrom");
        }
        if (CustomResources.isPaused(state.cluster()) || CustomResources.isPaused(state.resource())) {
            throw new NotReadyException("Volume " + name + " or its StorageCluster is paused; resume it");
        }
        if (isPrepared(restore)
                && !state.resource()
                        .getMetadata()
                        .getUid()
                        .equals(restore.getStatus().volumeUid())) {
            throw new RefusedException(
                    "Volume " + name + " was deleted and created again during the restore; make a new Restore");
        }
        return state;
    }
}
