package io.moorage.it.copies;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.backup.Maintenance;
import io.moorage.backup.VolumeBackup;
import io.moorage.backup.VolumeRestore;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.volume.VolumeStore;
import io.moorage.objectstore.RepositoryException;
import io.moorage.objectstore.TargetLocation;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Entry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Incremental backups, each of which is restored into a new volume. */
final class BackupCopy implements CopyKind {
    /** Opening a repository derives its key, which takes long. */
    private Repository repository;

    private final CopyScene scene;
    private final TargetLocation location;
    private StoredBackup latest;

    BackupCopy(CopyScene scene) throws IOException {
        this.scene = scene;
        this.location =
                new TargetLocation(scene.directory.toUri().toString(), Optional.empty(), Optional.empty(), Map.of());
        this.repository = Repository.open(location, "password", Repository.Access.APPEND);
    }

    @Override
    public void disturb() throws Exception {
        switch (scene.random.nextInt(5)) {
            case 0 -> scene.damage();
            case 1 -> damagePack();
            default -> abandonBackup();
        }
    }

    @Override
    public void heal() {
        scene.isDamaged = false;
    }

    /** Deletes or truncates a pack, and runs the daily maintenance. The next backup must store the lost data again. */
    private void damagePack() throws Exception {
        update();
        repository.close();
        try (Stream<Path> files = Files.walk(scene.directory.resolve("data"))) {
            List<Path> packs = files.filter(Files::isRegularFile)
                    .sorted(Comparator.comparingLong(pack -> pack.toFile().length()))
                    .toList();
            Path pack = packs.get(scene.random.nextInt(packs.size()));
            byte[] bytes = Files.readAllBytes(pack);
            Files.delete(pack);
            if (scene.random.nextBoolean()) {
                Files.write(pack, Arrays.copyOf(bytes, bytes.length / 2));
            }
        }
        try (Repository maintained = Repository.open(location, "password", Repository.Access.MAINTAIN)) {
            new Maintenance(maintained).run(Set.of(), Instant.now(), Instant.now(), 1);
        } catch (RepositoryException e) {
            assertThat(e).hasMessageContaining("The next backup stores lost data again");
        }
        repository = Repository.open(location, "password", Repository.Access.APPEND);
    }

    /** The next backup finds the notes of the abandoned one. */
    private void abandonBackup() throws Exception {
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
        latest = scene.withDamage(() -> begin().run(Instant.now(), "main", "kind: Volume\n", List.of()));
        return latest.tag(VolumeBackup.MISSING).isEmpty();
    }

    @Override
    public Map<String, Entry> read() throws Exception {
        VolumeStore restored = scene.newVolume();
        new VolumeRestore(repository, latest).run(restored, "");
        return CopyScene.read(restored);
    }

    /** A restore notes its time, so that no expiry rule deletes the file at once. */
    @Override
    public Entry.Builder withoutExceptions(Entry.Builder entry) {
        return entry.clearRestoredAtMs().clearVersionId();
    }

    @Override
    public void close() throws IOException {
        repository.close();
    }
}
