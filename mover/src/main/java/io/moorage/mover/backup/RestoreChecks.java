package io.moorage.mover.backup;

import com.google.common.base.Ascii;
import io.moorage.backup.BackupChoice;
import io.moorage.backup.BackupServers;
import io.moorage.backup.VolumeBackup;
import io.moorage.backup.VolumeRestore;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.CallOptions;
import io.moorage.client.volume.VolumeHistory.NamedSnapshot;
import io.moorage.client.volume.VolumeStore;
import io.moorage.mover.jobs.JobFailure;
import io.moorage.objectstore.RepositoryException;
import io.moorage.protocol.KeyPrefixes;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tree.MountErrors;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.RestoreWork;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses the backup for a restore, and checks the volume.
 *
 * <p>A refusal ends a restore in place. It does not wait for the cause to pass, because it would then overwrite files at an unexpected
 * time. The restore into a new volume is retried, because the user can mend its spec.
 *
 * @param server the id of this cluster in repositories
 */
@NullMarked
record RestoreChecks(RestoreWork work, VolumeStore store, String server) {
    private static final int SHOWN_ID_DIGITS = 8;

    /** Refuses a volume that a restore in place must not write to. */
    void checkWritable() throws JobFailure {
        Volume stored = store.replication().read();
        if (stored.getReplication().getFence() != 0) {
            throw JobFailure.permanent("volume '" + name()
                    + "' is a standby or otherwise read-only; restore at the primary site, or promote this one first");
        }
        if (stored.getSpec().getVersioning() == VersioningState.VERSIONING_STATE_SUSPENDED) {
            throw JobFailure.permanent(
                    "volume '" + name()
                            + "' has suspended versioning, so each write would destroy a noncurrent version that no snapshot keeps; set spec.versioning: Enabled first");
        }
        Optional<Lease> holder = stored.hasTree() && !work.getInPlace().getDryRun()
                ? store.mounts().exclusive().findHolder(KeyPrefixes.beginning(work.getPrefix()))
                : Optional.empty();
        if (holder.isPresent()) {
            throw JobFailure.permanent("cannot restore into volume '" + name() + "': "
                    + MountErrors.describeHolder(holder.get()) + ", and then make a new Restore");
        }
    }

    /** Refuses to fill a new volume with versions while its group would number them anew. */
    void checkKeepsIds(int storeFormat) throws IOException {
        if (storeFormat < StoreFormat.KEPT_IDS) {
            throw new IOException("the versions in the backup need store format " + StoreFormat.KEPT_IDS
                    + ", but the volume's group has format " + storeFormat
                    + "; finish the upgrade, and remove storage.max-format. For only the current files, restore into a Volume of"
                    + " another name without versioning, and annotate it with moorage.io/inherit-settings=false");
        }
    }

    void checkHasNotRun() throws JobFailure {
        if (!work.getInPlace().getDryRun() && findUndoSnapshot().isPresent()) {
            throw JobFailure.permanent("volume '" + name() + "' has the snapshot "
                    + work.getInPlace().getUndoSnapshot()
                    + ", so a Restore of this name has run before; to restore again, choose another name");
        }
    }

    /** Returns the state with which a restore in place compares the backup: that of the undo snapshot, or 0 in a dry run. */
    long baseVersion() throws JobFailure {
        if (work.getInPlace().getDryRun()) {
            return 0;
        }
        // A snapshot that was made anew would have half of the restore, and make clients' writes look older than it.
        return findUndoSnapshot()
                .orElseThrow(() ->
                        JobFailure.permanent("snapshot " + work.getInPlace().getUndoSnapshot()
                                + " was deleted during the restore; make a new Restore for the rest"))
                .pin()
                .getVersion();
    }

    private Optional<NamedSnapshot> findUndoSnapshot() {
        return store.history().findSnapshot(work.getInPlace().getUndoSnapshot(), CallOptions.DEFAULT);
    }

    /** Returns the backup that the source names now, if the volume may have it. */
    StoredBackup choose(Repository repository) throws IOException {
        try {
            BackupChoice choice = choice(repository, Set.of());
            if (!choice.shortfalls().isEmpty()) {
                throw new RepositoryException(String.join("; ", choice.shortfalls()));
            }
            StoredBackup backup = choice.backups().get(savedName());
            if (backup == null) {
                throw new RepositoryException(
                        "the repository " + work.getRepository().getStore().getUrl() + " has no backup of a volume '"
                                + savedName() + "'");
            }
            checkEncryption(backup);
            new VolumeRestore(repository, backup).checkPrefix(work.getPrefix());
            return backup;
        } catch (RepositoryException e) {
            throw work.hasInPlace() ? JobFailure.permanent(Reasons.of(e)) : e;
        }
    }

    /** Returns the backup that the operator has recorded. */
    StoredBackup findChosen(Repository repository) throws IOException {
        String id = work.getBackupId();
        Optional<StoredBackup> recorded = repository.backups().stream()
                .filter(backup -> backup.id().startsWith(id))
                .findFirst();
        if (recorded.isEmpty() && repository.hasUnreadableBackups()) {
            throw new RepositoryException(repository.damagedMetadata().orElseThrow());
        }
        if (work.hasInPlace()) {
            return recorded.orElseThrow(() -> JobFailure.permanent("backup " + Ascii.truncate(id, SHOWN_ID_DIGITS, "")
                    + " was deleted during the restore; make a new Restore"));
        }
        // spec.restoreFrom may have changed. A newer backup of the same volume is no change, nor is one of another
        // server.
        BackupServers servers = new BackupServers(repository.backups(), Optional.of(server));
        StoredBackup named = recorded.isEmpty()
                ? null
                : choice(repository, Set.of(servers.madeBy(recorded.get())))
                        .backups()
                        .get(savedName());
        StoredBackup backup = recorded.filter(first -> first.equals(named)
                        || (named != null
                                && work.getAt().isEmpty()
                                && first.paths().equals(named.paths())))
                .orElseThrow(
                        () -> new RepositoryException(
                                "the volume has a part of backup " + id
                                        + ", which is deleted or not the one that spec.restoreFrom names; restore into a Volume of another name"));
        checkEncryption(backup);
        return backup;
    }

    private BackupChoice choice(Repository repository, Set<String> namedServers) throws IOException {
        String atField = work.hasInPlace() ? "spec.source.at" : "spec.restoreFrom.at";
        return BackupChoice.of(
                repository,
                Optional.of(savedName()),
                work.getAt().isEmpty() ? Instant.MAX : Instant.parse(work.getAt()),
                atField,
                new BackupServers.Wanted(namedServers, Optional.of(server), target()),
                "set " + atField + " to the exact time of the backup that you want");
    }

    private Optional<BackupServers.Target> target() {
        if (!work.hasInPlace()) {
            return Optional.empty();
        }
        boolean hasOwnData =
                !work.getWasRestored() && store.replication().read().getUsage().getEntries() > 0;
        return Optional.of(
                new BackupServers.Target(name(), work.getVolumeUid(), VolumeBackup.source(store.volume()), hasOwnData));
    }

    private String savedName() {
        return work.getSourceVolume().isEmpty() ? name() : work.getSourceVolume();
    }

    /** Refuses to store the data of an encrypted volume as plain text without consent. */
    private void checkEncryption(StoredBackup backup) throws RepositoryException {
        if (backup.tag(VolumeBackup.ENCRYPTED).isPresent()
                && !work.getAllowsUnencrypted()
                && store.replication().read().getSpec().getForm().getKeyGeneration() == 0) {
            String remedy = work.hasInPlace()
                    ? "set spec.encryption of Volume " + name() + " first"
                    : "create this Volume anew with spec.encryption";
            throw new RepositoryException("the backup is of an encrypted volume; " + remedy
                    + ", or annotate it with moorage.io/allow-unencrypted-copy=true");
        }
    }

    private String name() {
        return work.getVolume().getName();
    }
}
