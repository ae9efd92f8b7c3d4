package io.moorage.backup;

import static io.moorage.protocol.v1.VersioningState.VERSIONING_STATE_ENABLED;
import static io.moorage.protocol.v1.VersioningState.VERSIONING_STATE_SUSPENDED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.moorage.backup.InPlaceRestore.Options;
import io.moorage.backup.RestoreReport.Outcome;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VersionedStore;
import io.moorage.client.volume.VolumeStore;
import io.moorage.objectstore.TargetLocation;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.Retention;
import io.moorage.protocol.v1.RetentionMode;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.testkit.OneNodeCluster;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestFiles;
import io.moorage.testkit.TestTree;
import io.moorage.testkit.TestVersions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

class VersionedBackupTest {
    private static final CallOptions CALL = CallOptions.DEFAULT;
    private static final Precondition ALWAYS = Precondition.getDefaultInstance();

    @RegisterExtension
    static final OneNodeCluster CLUSTER = new OneNodeCluster();

    @TempDir
    Path directory;

    private VolumeStore volume;
    private Repository repository;
    private StoredBackup backup;
    private int snapshots;

    @BeforeEach
    void create() throws IOException {
        volume = newVolume();
        repository = open(Repository.Access.APPEND);
    }

    @AfterEach
    void close() throws IOException {
        repository.close();
    }

    @Test
    void aRestoreKeepsEveryVersionAndResticReadsTheCurrentFiles() throws Exception {
        setVersioning(volume, VERSIONING_STATE_SUSPENDED);
        put("docs/a", "null version");
        setVersioning(volume, VERSIONING_STATE_ENABLED);
        put("docs/a", "locked", "newest");
        Retention retention = Retention.newBuilder()
                .setMode(RetentionMode.RETENTION_MODE_COMPLIANCE)
                .setRetainUntilMs(Instant.now().plus(Duration.ofDays(1)).toEpochMilli())
                .build();
        volume.versions()
                .setRetention("docs/a", VersionedStore.version(versionOf("docs/a", 1)), retention, false, CALL);
        put("docs", "beside", "the directory");
        put("docs!", "other");
        put("gone", "x".repeat(300_000));
        volume.delete("gone", ALWAYS, CALL);
        volume.makeDirectory("held/", ALWAYS, CALL);
        volume.versions().setLegalHold("held/", VersionedStore.newest(), true, CALL);
        volume.versions().deleteDirectoryMarker("held/", ALWAYS, CALL);
        backUp(snapshot());
        put("docs/a", "later");
        assertThat(backUp(snapshot()).copiedBytes()).isEqualTo("later".length());
        StoredBackup first = repository.backups().getFirst();
        repository.close();
        repository = open(Repository.Access.MAINTAIN);
        new Maintenance(repository).run(Set.of(first), Instant.now(), Instant.now(), 1);
        repository.close();

        Restic restic = new Restic(directory.resolve("repository"), "key");
        restic.run("prune", "--max-unused", "0");
        assertThat(restic.run("check", "--read-data")).contains("no errors were found");
        restic.run("restore", "latest", "--target", directory.resolve("files").toString());
        Path files = directory.resolve("files").resolve(volume.volume().name());
        assertThat(files.resolve("docs!")).hasContent("other");
        assertThat(files.resolve("docs%dir/a")).hasContent("later");
        assertThat(files.resolve("gone")).doesNotExist();

        repository = open(Repository.Access.READ);
        List<Entry> expected = TestVersions.describe(volume);
        assertThat(TestVersions.describe(restore(""))).isEqualTo(expected);
        for (String key : List.of("docs", "gone")) {
            assertThat(TestVersions.describe(restore(key)))
                    .isEqualTo(expected.stream()
                            .filter(entry ->
                                    entry.getKey().equals(key) || entry.getKey().startsWith(key + "/"))
                            .toList());
        }
        try (VolumeRestore.Filling plain = new VolumeRestore(repository, backup).begin(CLUSTER.newVolume(), "")) {
            assertThat(plain.step(Pace.UNLIMITED)).isFalse();
            assertThat(plain.progress().entries()).isEqualTo(3);
            assertThat(plain.leftOutVersions()).isEqualTo(expected.size() - 3);
        }
    }

    @Test
    void aHistoryOfSeveralStepsIsRestoredOnceAfterAnInterruption() throws Exception {
        for (int i = 0; i < 1020; i++) {
            volume.delete("many", ALWAYS, CALL);
        }
        put("many", "newest");
        backUp(snapshot());
        VolumeStore restored = newVolume();
        VolumeRestore restore = new VolumeRestore(repository, backup);
        try (VolumeRestore.Filling interrupted = restore.begin(restored, "")) {
            assertThat(interrupted.step(Pace.UNLIMITED)).isTrue();
        }
        assertThat(restore.run(restored, "")).isEqualTo(restore.measure(""));
        assertThat(ids(restored)).hasSize(1021).isEqualTo(ids(volume));
    }

    @Test
    void versionsAreListedOldestFirstWhileOthersAreDeleted() throws Exception {
        Random random = new Random(1);
        for (int i = 0; i < 40; i++) {
            put(List.of("a", "a", "a", "a/b", "b", "c").get(random.nextInt(6)), "x");
        }
        for (int pageSize = 1; pageSize < 8; pageSize++) {
            List<Entry> remaining = new ArrayList<>(TestVersions.list(volume));
            remaining.sort(Comparator.comparing(VersionNames::position));
            List<String> listed = new ArrayList<>();
            VersionListing listing = new VersionListing(volume, "", CALL, pageSize);
            while (listing.prepare(new StepLimit()) && listing.peek().isPresent()) {
                listed.add(VersionNames.position(listing.peek().orElseThrow()));
                listing.advance();
                if (random.nextInt(12) == 0) {
                    Entry doomed = remaining.remove(random.nextInt(remaining.size()));
                    purge(doomed.getKey(), doomed.getVersion());
                }
            }
            assertThat(listed)
                    .isSorted()
                    .doesNotHaveDuplicates()
                    .containsAll(remaining.stream().map(VersionNames::position).toList());
        }
    }

    @Test
    void theBackupOfAnEarlierStateHasNoLaterVersionAndRevivesNoFile() throws Exception {
        put("changed", "purged", "old", "pinned");
        put("undeleted", "hidden");
        volume.delete("undeleted", ALWAYS, CALL);
        long pinned = snapshot();
        List<String> expected = new ArrayList<>(ids(volume));
        purge("changed", versionOf("changed", 0));
        put("changed", "later");
        put("new", "later", "still later");
        purge("undeleted", versionOf("undeleted", 0));
        AtomicBoolean hasPurged = new AtomicBoolean();
        long purged = versionOf("changed", 2);
        VolumeStore source = beforeOpening(() -> {
            if (!hasPurged.getAndSet(true)) {
                purge("changed", purged);
            }
        });
        backup = new VolumeBackup(source, repository, pinned, 1e9).run(Instant.now(), "main", "", List.of());

        assertThat(backup.tag(VolumeBackup.MISSING)).isEmpty();
        VolumeStore restored = restore("");
        expected.remove("changed " + purged);
        expected.set(2, "undeleted restore-" + backup.id().substring(0, 16));
        assertThat(ids(restored)).isEqualTo(expected);
        assertThat(TestFiles.get(restored, "changed", CALL)).asString(UTF_8).isEqualTo("pinned");
        assertThat(restored.stat("undeleted", CALL)).isEmpty();
    }

    @Test
    void aRestoreThatHasStoppedBeforeItsOwnMarkerAddsItOnce() throws Exception {
        put("a", "old");
        volume.delete("a", ALWAYS, CALL);
        long pinned = snapshot();
        purge("a", versionOf("a", 0));
        backUp(pinned);
        VolumeStore restored = newVolume();
        VolumeRestore restore = new VolumeRestore(repository, backup);
        VolumeStore withoutMarkers = Reflection.newProxy(VolumeStore.class, (proxy, method, arguments) -> {
            if (method.getName().equals("delete")) {
                throw new IllegalStateException("stopped");
            }
            return method.invoke(restored, arguments);
        });
        assertThatThrownBy(() -> restore.run(withoutMarkers, "")).hasMessageContaining("stopped");
        assertThat(ids(restored)).hasSize(1);

        for (int attempt = 0; attempt < 2; attempt++) {
            restore.run(restored, "");
            assertThat(ids(restored)).hasSize(2).first().asString().startsWith("a restore-");
        }
    }

    @Test
    void anUnreadableVersionIsNamed() throws Exception {
        put("a", "lost", "newest");
        VolumeStore source = beforeOpening(() -> {
            throw new MoorageException(ErrorCode.ERROR_CODE_CORRUPT, "damaged");
        });
        backup = new VolumeBackup(source, repository, snapshot(), 1e9).run(Instant.now(), "main", "", List.of());
        List<String> named = new ArrayList<>();
        MissingFiles.forEach(repository, backup, "a", named::add);
        assertThat(named).containsExactly("a?versionId=" + versionOf("a", 1));
    }

    @Test
    void damagedVersionsAreNamedByEveryAttemptAndNoOlderVersionBecomesCurrent() throws Exception {
        put("old", "damaged");
        put("new", "good");

        put("new", "damaged");
        put("old", "good");
        VolumeStore other = newVolume();
        TestFiles.put(other, "only", "damaged".getBytes(UTF_8), CALL);
        new VolumeBackup(other, repository, 0, 1e9).run(Instant.EPOCH, "main", "", List.of());
        List<Path> packs;
        try (Stream<Path> files = Files.walk(directory.resolve("repository/data"))) {
            packs = files.filter(Files::isRegularFile).toList();
        }
        backup = new VolumeBackup(volume, repository, snapshot(), 1e9).run(Instant.now(), "main", "kind", List.of());
        repository.close();
        for (Path pack : packs) {
            Files.delete(pack);
        }
        repository = open(Repository.Access.MAINTAIN);

        String lost = "old?versionId=" + versionOf("old", 1);
        VolumeStore restored = newVolume();
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThatThrownBy(() -> new VolumeRestore(repository, backup).run(restored, ""))
                    .hasMessageContainingAll("new", lost);
        }
        assertThat(ids(restored)).hasSize(3);
        assertThat(restored.stat("new", CALL)).isEmpty();
        assertThat(TestFiles.get(restored, "old", CALL)).asString(UTF_8).isEqualTo("good");
        assertThat(new Maintenance(repository).verify(false, name -> {}).orElseThrow())
                .contains(lost);
    }

    @Test
    void aMountableVolumeGetsNoFurtherVersionsOfItsDirectories() throws Exception {
        volume = CLUSTER.newVolume();
        makeMountable(volume);
        put("linked", "shared");
        for (String name : List.of("replaced", "second")) {
            new TestTree(CLUSTER.client(), volume).link("linked", name);
        }
        setVersioning(volume, VERSIONING_STATE_ENABLED);
        put("replaced", "its own");
        put("kept/deep/a", "old", "new");
        put("removed/deep/a", "old");
        volume.deleteWholeTree("removed/", 100, CALL);
        backUp(snapshot());
        VolumeStore restored = newVolume();
        makeMountable(restored);
        for (int attempt = 0; attempt < 2; attempt++) {
            new VolumeRestore(repository, backup).run(restored, "");
            assertThat(TestVersions.describe(restored)).isEqualTo(TestVersions.describe(volume));
        }
    }

    @Test
    void aRestoreInPlaceBringsBackLostHistoriesAndDestroysNoVersion() throws Exception {
        for (String key : List.of("deleted", "lost", "raced", "rewritten")) {
            put(key, "old", "saved");
        }
        volume.delete("deleted", ALWAYS, CALL);
        backUp(snapshot());
        List<String> saved = ids(volume);
        for (Entry version : TestVersions.list(volume)) {
            purge(version.getKey(), version.getVersion());
        }
        put("rewritten", "by a client");
        List<String> before = ids(volume);
        assertThat(inPlace(new Options("", false, true, 0)).keptVersions()).isEqualTo(5);
        assertThat(inPlace(new Options("deleted", false, false, snapshot(), 19)).leftOutVersions())
                .isEqualTo(3);
        assertThat(ids(volume)).isEqualTo(before);

        Options options = new Options("", true, false, snapshot());
        AtomicBoolean hasRaced = new AtomicBoolean();
        try (InPlaceRestore interrupted = new InPlaceRestore(repository, backup, volume, options)) {
            // The pace is first asked after the volume was listed, and before the first write.
            assertThat(interrupted.step(bytes -> {
                        if (!hasRaced.getAndSet(true)) {
                            race();
                        }
                    }))
                    .as("the deletions follow")
                    .isTrue();
        }
        RestoreReport report = inPlace(options);
        assertThat(report.keys(Outcome.ADDED)).containsExactly("lost");
        assertThat(report.keys(Outcome.OVERWRITTEN)).containsExactly("rewritten");
        assertThat(report.keys(Outcome.SKIPPED)).containsExactly("raced");
        assertThat(List.of(report.keptVersions(), report.leftOutVersions())).containsExactly(4L, 2L);
        assertThat(ids(volume))
                .hasSize(8)
                .containsAll(before)
                .startsWith(saved.subList(0, 5).toArray(String[]::new));
        assertThat(TestFiles.get(volume, "raced", CALL)).asString(UTF_8).isEqualTo("by a client");
    }

    @Test
    void noOldVersionIsCurrentWhileARestoreInPlaceRuns() throws Exception {
        put("secret", "first", "x".repeat(300_000), "third");
        volume.delete("secret", ALWAYS, CALL);
        backUp(snapshot());
        List<String> saved = ids(volume);
        TestVersions.list(volume).forEach(version -> purge(version.getKey(), version.getVersion()));

        List<Integer> seen = new CopyOnWriteArrayList<>();
        try (InPlaceRestore restore =
                new InPlaceRestore(repository, backup, volume, new Options("", false, false, snapshot()))) {
            while (restore.step(bytes -> {
                assertThat(volume.stat("secret", CALL)).isEmpty();
                seen.add(ids(volume).size());
            })) {
                assertThat(volume.stat("secret", CALL)).isEmpty();
            }
        }
        assertThat(seen).contains(1, 2);
        assertThat(ids(volume)).isEqualTo(saved);

        purge("secret", versionOf("secret", 0));
        assertThat(TestFiles.get(volume, "secret", CALL)).asString(UTF_8).isEqualTo("third");
    }

    @Test
    void aRestoreThatEndsWithinAHistoryLeavesNoCurrentFile() throws Exception {
        put("a", "1", "22", "333", "4444");
        backUp(snapshot());
        TestVersions.list(volume).forEach(version -> purge(version.getKey(), version.getVersion()));
        Options options = new Options("", false, false, snapshot());
        try (InPlaceRestore restore = new InPlaceRestore(repository, backup, volume, options)) {
            assertThatThrownBy(() -> restore.step(bytes -> {
                        if (bytes == 4) {
                            throw new IllegalStateException("stopped");
                        }
                    }))
                    .hasMessageContaining("stopped");
        }
        assertThat(ids(volume)).hasSize(3);
        // A lifecycle rule may delete any of these versions.
        purge("a", versionOf("a", 2));
        assertThat(volume.stat("a", CALL)).isEmpty();
        purge("a", versionOf("a", 0));
        assertThat(volume.stat("a", CALL)).isEmpty();

        inPlace(options);
        assertThat(TestFiles.get(volume, "a", CALL)).asString(UTF_8).isEqualTo("4444");
    }

    private void race() {
        try {
            put("raced", "by a client");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private RestoreReport inPlace(Options options) throws Exception {
        return new InPlaceRestore(repository, backup, volume, options).run();
    }

    /** Returns the volume, which runs an action before it opens a noncurrent version. */
    private VolumeStore beforeOpening(Runnable action) {
        VersionedStore versions = Reflection.newProxy(VersionedStore.class, (proxy, method, arguments) -> {
            if (method.getName().equals("open")) {
                synchronized (action) {
                    action.run();
                }
            }
            return method.invoke(volume.versions(), arguments);
        });
        return Reflection.newProxy(
                VolumeStore.class,
                (proxy, method, arguments) ->
                        method.getName().equals("versions") ? versions : method.invoke(volume, arguments));
    }

    private Repository open(Repository.Access access) throws IOException {
        String url = directory.resolve("repository").toUri().toString();
        return Repository.open(new TargetLocation(url, Optional.empty(), Optional.empty(), Map.of()), "key", access);
    }

    private static VolumeStore newVolume() {
        VolumeStore created = CLUSTER.newVolume();
        setVersioning(created, VERSIONING_STATE_ENABLED);
        return created;
    }

    private static void setVersioning(VolumeStore store, VersioningState state) {
        TestControlPlane.changeSettings(CLUSTER.client(), store.volume().name(), spec -> spec.setVersioning(state));
    }

    private static void makeMountable(VolumeStore store) {
        TestControlPlane.changeSettings(CLUSTER.client(), store.volume().name(), spec -> spec.setMountable(true));
    }

    private void put(String key, String... contents) throws IOException {
        for (String content : contents) {
            TestFiles.put(volume, key, content.getBytes(UTF_8), CALL);
        }
    }

    private void purge(String key, long version) {
        volume.versions().deleteVersion(key, VersionedStore.version(version), false, CALL);
    }

    /** @param age 0 for the newest version */
    private long versionOf(String key, int age) {
        return TestVersions.list(volume).stream()
                .filter(entry -> entry.getKey().equals(key))
                .toList()
                .get(age)
                .getVersion();
    }

    private static List<String> ids(VolumeStore store) {
        return TestVersions.list(store).stream()
                .map(entry -> entry.getKey() + " " + VersionIds.of(entry))
                .toList();
    }

    private long snapshot() {
        return volume.history().createSnapshot("s" + snapshots++, CALL).pin().getVersion();
    }

    private VolumeBackup.Progress backUp(long version) throws Exception {
        VolumeBackup copy = new VolumeBackup(volume, repository, version, 1e9);
        backup = copy.run(Instant.now(), "main", "kind: Volume\n", List.of());
        return copy.progress();
    }

    private VolumeStore restore(String prefix) throws Exception {
        VolumeStore restored = newVolume();
        new VolumeRestore(repository, backup).run(restored, prefix);
        return restored;
    }
}
