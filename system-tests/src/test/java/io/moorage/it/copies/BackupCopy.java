package io.moorage.it.copies;

import io.moorage.backup.VolumeBackup;
import io.moorage.backup.VolumeRestore;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.VolumeStore;
import io.moorage.objectstore.TargetLocation;
import io.moorage.protocol.Pace;
import io.moorage.protocol.v1.Entry;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Incremental backups, each of which is restored into a new volume. */
final class BackupCopy implements CopyKind {
    /** Opening a repository derives its key, which takes long. */
    private final Repository repository;

    private final CopyScene scene;
    private StoredBackup latest;

    BackupCopy(CopyScene scene) throws IOException {
        this.scene = scene;
        TargetLocation location =
                new TargetLocation(scene.directory.toUri().toString(), Optional.empty(), Optional.empty(), Map.of());
        this.repository = Repository.open(location, "password", Repository.Access.APPEND);
    }

    /** Abandons a backup, whose notes the next one finds. */
    @Override
    public void disturb() throws Exception {
        try (VolumeBackup abandoned = begin()) {
            abandoned.step(Pace.UNLIMITED);
        }
        scene.change(scene.source);
    }

    private VolumeBackup begin() {
        long version = scene.source
                .history()
                .createSnapshot(CopyScene.newName(), CopyScene.CALL)
                .pin()
                .getVersion();
        return new VolumeBackup(scene.source, repository, version, 1e12);
    }

    @Override
    public boolean update() throws Exception {
        latest = begin().run(Instant.now(), "main", "kind: Volume\n", List.of());
        return latest.tag(VolumeBackup.MISSING).isEmpty();
    }

    @Override
    public Map<String, Entry> read() throws Exception {
        VolumeStore restored = scene.newVolume();
        new VolumeRestore(repository, latest).run(restored, "");
        return CopyScene.read(restored);
    }

    @Override
    public void close() throws IOException {
        repository.close();
    }
}
