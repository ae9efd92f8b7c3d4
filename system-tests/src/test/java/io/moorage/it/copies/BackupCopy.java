package io.moorage.it.copies;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.backup.Maintenance;
import io.moorage.backup.VolumeBackup;
import io.moorage.backup.VolumeRestore;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.MoorageException;
import io.moorage.client.VersionedStore;
import io.moorage.client.volume.VolumeStore;
import io.moorage.objectstore.RepositoryException;
import io.moorage.objectstore.TargetLocation;
import io.moorage.protocol.FirstVersions;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.VersionSelector;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.testkit.TestVersions;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/** Incremental backups, each of which is restored into a new volume. That volume must also have all versions of the source. */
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
        if (scene.isVersioned) {
            changeHistory();
        }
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

    /** Adds null versions and delete markers, and deletes, tags and locks versions of any age. */
    private void changeHistory() throws IOException {
        VersionedStore versions = scene.source.versions();
        for (int left = scene.random.nextInt(12); left > 0; left--) {
            List<Entry> all = TestVersions.list(scene.source);
            Entry drawn = all.isEmpty() ? Entry.getDefaultInstance() : all.get(scene.random.nextInt(all.size()));
            VersionSelector version = VersionedStore.version(drawn.getVersion());
            try {
                switch (scene.random.nextInt(
                        drawn.getKind() == EntryKind.ENTRY_KIND_FILE ? 5 : all.isEmpty() ? 2 : 3)) {
                    case 0 -> writeNullVersion();
                    case 1 -> scene.source.delete(scene.anyKey(), CopyScene.ALWAYS, CopyScene.CALL);
                    case 2 -> versions.deleteVersion(drawn.getKey(), version, true, CopyScene.CALL);
                    case 3 ->
                        versions.setLegalHold(drawn.getKey(), version, scene.random.nextBoolean(), CopyScene.CALL);
                    default ->
                        versions.setAttributes(
                                drawn.getKey(),
                                version,
                                List.of(MetadataItem.newBuilder()
                                        .setName("s3.tags")
                                        .setValue("n=" + left)
                                        .build()),
                                List.of(),
                                CopyScene.ALWAYS,
                                CopyScene.CALL);
                }
            } catch (MoorageException e) {
                if (e.code() != ErrorCode.ERROR_CODE_LOCKED) {
                    throw e;
                }
            }
        }
    }

    private void writeNullVersion() throws IOException {
        scene.configure(scene.source, spec -> spec.setVersioning(VersioningState.VERSIONING_STATE_SUSPENDED));
        try {
            if (scene.random.nextBoolean()) {
                scene.put(scene.source, scene.anyKey(), 20);
            } else {
                scene.source.delete(scene.anyKey(), CopyScene.ALWAYS, CopyScene.CALL);
            }
        } finally {
            scene.configure(scene.source, spec -> spec.setVersioning(VersioningState.VERSIONING_STATE_ENABLED));
        }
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
        VolumeRestore restore = new VolumeRestore(repository, latest);
        if (scene.isVersioned) {
            interrupt(restore, restored);
        }
        restore.run(restored, "");
        if (scene.isVersioned) {
            assertThat(TestVersions.describe(restored)).isEqualTo(TestVersions.describe(scene.source));
        }
        return CopyScene.read(restored);
    }

    /** Begins a restore, which fails at a drawn write. */
    private void interrupt(VolumeRestore restore, VolumeStore restored) throws Exception {
        AtomicInteger writes = new AtomicInteger(scene.random.nextInt(8));
        try (VolumeRestore.Filling filling = restore.begin(restored, "")) {
            filling.step(bytes -> {
                if (writes.getAndDecrement() <= 0) {
                    throw new InterruptedIOException();
                }
            });
        } catch (InterruptedIOException expected) {
            // The next attempt continues.
        }
    }

    /** A restore notes its time, so that no expiry rule deletes the file at once. {@link #read} compares the ETags. */
    @Override
    public Entry.Builder withoutExceptions(Entry.Builder entry) {
        List<MetadataItem> attributes = FirstVersions.removeFrom(entry.getAttributesList());
        return entry.clearRestoredAtMs().clearAttributes().addAllAttributes(attributes);
    }

    @Override
    public void close() throws IOException {
        repository.close();
    }
}
