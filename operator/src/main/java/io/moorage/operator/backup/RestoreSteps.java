package io.moorage.operator.backup;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.backup.InPlaceRestore;
import io.moorage.backup.RestoreReport;
import io.moorage.backup.VolumeRestore;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.RepositoryException;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.CallOptions;
import io.moorage.client.VolumeHistory;
import io.moorage.client.VolumeStore;
import io.moorage.crds.Restore;
import io.moorage.crds.Restore.RestoreSpec;
import io.moorage.crds.Restore.RestoreStatus;
import io.moorage.operator.backup.BackupState.NotReadyException;
import io.moorage.operator.common.ClusterClients;
import io.moorage.operator.common.CustomResources;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * The two steps of a Restore. {@link #prepare} changes nothing; its result must be in the status before {@link #write} runs. Both may be
 * repeated. They block, and throw {@link RefusedException} if another attempt must not be made. Thread-safe.
 */
final class RestoreSteps {
    private final KubernetesClient kubernetes;
    private final ClusterClients clients;
    private final RepositoryAccess repositories;

    /** Ends a Restore. It does not wait for the cause to go away, because it would then overwrite files at an unexpected time. */
    static final class RefusedException extends Exception {
        private static final long serialVersionUID = 1L;

        RefusedException(String message) {
            super(message);
        }
    }

    /** The result of a step. */
    sealed interface Result {}

    /** @param undoSnapshot null in a dry run */
    record Prepared(StoredBackup backup, String volumeUid, String undoSnapshot) implements Result {}

    record Written(StoredBackup backup, RestoreReport report) implements Result {}

    /** @param stored the volume as the storage nodes describe it */
    private record Target(BackupState state, VolumeStore store, Volume stored) {
        String uid() {
            return state.resource().getMetadata().getUid();
        }
    }

    RestoreSteps(KubernetesClient kubernetes, ClusterClients clients, RepositoryAccess repositories) {
        this.kubernetes = kubernetes;
        this.clients = clients;
        this.repositories = repositories;
    }

    /** Checks the volume, and chooses the backup. */
    Prepared prepare(Restore restore) throws IOException, RefusedException, NotReadyException {
        RestoreSpec spec = restore.getSpec();
        Target target = target(restore);
        String undo = spec.dryRun() ? null : "before-" + restore.getMetadata().getName();
        if (undo != null
                && target.store
                        .history()
                        .findSnapshot(undo, CallOptions.DEFAULT)
                        .isPresent()) {
            throw new RefusedException("volume '" + spec.volumeRef().name() + "' has the snapshot " + undo
                    + ", so a Restore of this name has run before; to restore again, choose another name");
        }
        try (Repository repository = open(restore)) {
            StoredBackup backup;
            try {
                backup = VolumeRestores.choose(
                        repository, spec.source(), spec.volumeRef().name(), "spec.source");
                VolumeRestores.checkEncryption(
                        backup,
                        target.state.resource(),
                        target.stored.getSpec(),
                        "set spec.encryption of Volume " + spec.volumeRef().name() + " first");
                new VolumeRestore(repository, backup).checkPrefix(prefix(spec));
            } catch (RepositoryException e) {
                throw new RefusedException(e.getMessage());
            }
            return new Prepared(backup, target.uid(), undo);
        }
    }

    /** Creates the undo snapshot unless an earlier attempt has, and restores the backup that the status names. */
    Written write(Restore restore, Consumer<RestoreReport> onProgress)
            throws IOException, InterruptedException, RefusedException, NotReadyException {
        RestoreSpec spec = restore.getSpec();
        RestoreStatus status = restore.getStatus();
        Target target = target(restore);
        if (!target.uid().equals(status.volumeUid())) {
            throw new RefusedException("Volume " + spec.volumeRef().name()
                    + " was deleted and created again during the restore; make a new Restore");
        }
        try (Repository repository = open(restore)) {
            StoredBackup backup = repository.backups().stream()
                    .filter(each -> each.id().equals(status.backupId()))
                    .findFirst()
                    .orElseThrow(() -> new RefusedException("the backup of " + status.backupTime()
                            + " was deleted during the restore; make a new Restore"));
            long base = spec.dryRun() ? 0 : snapshot(target.store.history(), status.undoSnapshot());
            InPlaceRestore.Options options =
                    new InPlaceRestore.Options(prefix(spec), spec.delete(), spec.dryRun(), base);
            return new Written(backup, new InPlaceRestore(repository, backup, target.store, options, onProgress).run());
        }
    }

    /** Returns the version of a snapshot, which it creates if it does not exist. */
    private static long snapshot(VolumeHistory history, String name) {
        return history.findSnapshot(name, CallOptions.DEFAULT)
                .orElseGet(() -> history.createSnapshot(name, CallOptions.DEFAULT))
                .pin()
                .getVersion();
    }

    private Target target(Restore restore) throws RefusedException, NotReadyException {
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
        VolumeStore store = clients.get(state.cluster(), kubernetes).store(state.volume());
        Volume stored = store.replication().read();
        if (stored.getReplication().getFence() != 0) {
            throw new RefusedException("volume '" + name
                    + "' is a standby or otherwise read-only; restore at the primary site, or promote this one first");
        }
        return new Target(state, store, stored);
    }

    private Repository open(Restore restore) throws IOException {
        return repositories.open(
                restore.getMetadata().getNamespace(), restore.getSpec().source().repository(), Repository.Access.READ);
    }

    private static String prefix(RestoreSpec spec) {
        return Objects.requireNonNullElse(spec.source().prefix(), "");
    }
}
