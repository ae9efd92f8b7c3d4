package io.moorage.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.admin.audit.VolumeCheck;
import io.moorage.backup.InPlaceRestore.Options;
import io.moorage.backup.RestoreReport.Outcome;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.Repository.Access;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.CallOptions;
import io.moorage.client.PutOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.PosixChange;
import io.moorage.protocol.v1.Precondition;
import io.moorage.testkit.OneNodeCluster;
import io.moorage.testkit.TestFiles;
import io.moorage.testkit.TestTree;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Checks the names, modes and times in backups: as restic sees them, and in a backup of an earlier release. */
class BackupNamesTest {
    private static final CallOptions CALL = EntryWriter.OPTIONS;
    private static final Precondition ALWAYS = Precondition.getDefaultInstance();
    private static final String TIME = "2001-02-03T04:05:06.123456Z";

    @RegisterExtension
    static final OneNodeCluster CLUSTER = new OneNodeCluster();

    @TempDir
    Path directory;

    @Test
    void backupOfAnEarlierReleaseIsRestoredAndContinued() throws Exception {
        VolumeStore volume = CLUSTER.volume("earlier");
        try (Repository repository = Repository.open(
                PercentNamedBackup.copyTo(directory.resolve("repository")),
                PercentNamedBackup.PASSWORD,
                Access.APPEND)) {
            StoredBackup earlier = repository.backups().get(0);
            new VolumeRestore(repository, earlier).run(volume, "");
            assertThat(keys(volume)).isEqualTo(PercentNamedBackup.keys());
            for (String key : PercentNamedBackup.FILES) {
                assertThat(TestFiles.get(volume, key, CALL)).asString(UTF_8).isEqualTo(key);
            }

            put(volume, "new 5%", "0600", TIME);
            assertThat(backUp(PercentNamedBackup.asSource(volume), repository))
                    .as("bytes that were read")
                    .isEqualTo("new 5%".length());
            StoredBackup later = repository.backups().get(1);

            volume.delete("100%", ALWAYS, CALL);
            put(volume, "aA", "0600", TIME);
            RestoreReport report = restoreInPlace(repository, earlier, volume, "first");
            assertThat(report.keys(Outcome.ADDED)).containsExactly("100%");
            assertThat(report.keys(Outcome.DELETED)).containsExactlyInAnyOrder("aA", "new 5%");

            report = restoreInPlace(repository, later, volume, "second");
            assertThat(report.keys(Outcome.ADDED)).containsExactly("new 5%");
            assertThat(report.count(Outcome.UNCHANGED))
                    .isEqualTo(PercentNamedBackup.keys().size());
        }
        Path restored = restoreWithRestic().resolve("photos");
        assertThat(restored.resolve("many").toFile().list()).hasSize(2050);
        for (String key : List.of("100%", "100%25", "%empty", "%2E%2E", "a%dir/b", "%part-00000000/a")) {
            assertThat(restored.resolve(key)).hasContent(key);
        }
        assertThat(restored.resolve("back\\slash \"quoted\"")).exists();
        assertThat(restored.resolve("a%dir%2/b")).hasContent("a/b");
        assertThat(restored.resolve("x/%2E%2E/ok.txt")).hasContent("x/../ok.txt");
    }

    @Test
    void resticRestoresModesAndTimes() throws Exception {
        VolumeStore volume = CLUSTER.volume("modes");
        volume.makeDirectory("private/", metadata("0700", TIME), ALWAYS, CALL);
        volume.makeDirectory("private/shared/", metadata("03775", TIME), ALWAYS, CALL);
        put(volume, "private/run", "0750", TIME);
        put(volume, "of another program", "33188", "+12345-01-01T00:00:00Z");
        try (Repository repository = Repository.open(
                PercentNamedBackup.location(directory.resolve("repository")),
                PercentNamedBackup.PASSWORD,
                Access.APPEND)) {
            assertThat(backUp(volume, repository)).isPositive();
            assertThat(backUp(volume, repository))
                    .as("bytes that were read again")
                    .isZero();
        }
        Path restored = restoreWithRestic().resolve("modes");
        assertThat(describe(restored.resolve("private"))).isEqualTo("40700 " + TIME);
        assertThat(describe(restored.resolve("private/shared"))).isEqualTo("43775 " + TIME);
        assertThat(describe(restored.resolve("private/run"))).isEqualTo("100750 " + TIME);
        long written = volume.stat("of another program", CALL).orElseThrow().getModifiedAtMs();
        assertThat(describe(restored.resolve("of another program")))
                .isEqualTo("100644 " + Instant.ofEpochMilli(written));
    }

    @Test
    void filesOfAMountableVolumeKeepTheirTypesAndFields() throws Exception {
        VolumeStore volume = CLUSTER.volume("tree");
        TestTree tree = new TestTree(CLUSTER.client(), volume).withSamples();
        Map<String, String> saved = TestTree.describe(volume);
        try (Repository repository = Repository.open(
                PercentNamedBackup.location(directory.resolve("repository")),
                PercentNamedBackup.PASSWORD,
                Access.APPEND)) {
            assertThat(backUp(volume, repository)).as("holes are not read").isLessThan(TestTree.SPARSE_BYTES / 2);
            assertThat(backUp(volume, repository)).isZero();
            StoredBackup backup = repository.backups().get(0);
            for (boolean isMountable : List.of(true, false)) {
                VolumeStore copy = CLUSTER.newVolume();
                if (isMountable) {
                    new TestTree(CLUSTER.client(), copy);
                }
                new VolumeRestore(repository, backup).run(copy, "");
                new TestTree(CLUSTER.client(), copy);
                assertThat(TestTree.describe(copy)).isEqualTo(saved);
                checkReferences(copy);
                if (isMountable) {
                    assertThat(TestTree.allocatedBytes(copy, "d/sparse")).isLessThanOrEqualTo(1 << 20);
                }
            }

            tree.change(tree.idOf("d/run"), PosixChange.newBuilder().setUid(0));
            tree.write(tree.idOf("d/sparse"), 1 << 20, new byte[] {3});
            volume.delete("d/link", ALWAYS, CALL);
            tree.create(tree.create(tree.idOf("d/"), "link", FileModes.DIRECTORY, ""), "f", FileModes.REGULAR, "");
            restoreInPlace(repository, backup, volume, "first");
            assertThat(TestTree.describe(volume)).isEqualTo(saved);
            assertThat(restoreInPlace(repository, backup, volume, "second").count(Outcome.UNCHANGED))
                    .isEqualTo(6);
        }
        Path restored = restoreWithRestic().resolve("tree");
        assertThat(describe(restored)).isEqualTo("40751 " + TestTree.TIME);
        assertThat(describe(restored.resolve("d"))).isEqualTo("42750 " + TestTree.TIME);
        assertThat(describe(restored.resolve("d/run"))).isEqualTo("104711 " + TestTree.TIME);
        assertThat(describe(restored.resolve("d/fifo"))).isEqualTo("10620 " + TestTree.TIME);
        assertThat(Files.readSymbolicLink(restored.resolve("d/link"))).hasToString("../elsewhere");
        assertThat(Arrays.equals(
                        Files.readAllBytes(restored.resolve("d/sparse")), TestFiles.get(volume, "d/sparse", CALL)))
                .isTrue();
        Restic restic = new Restic(directory.resolve("repository"), PercentNamedBackup.PASSWORD);
        assertThat(restic.run("ls", "-l", "latest", "/tree/d/run")).containsPattern(" 7 +8 +100000 ");
        if (Files.getFileStore(restored).supportsFileAttributeView("user")) {
            assertThat((byte[]) Files.getAttribute(restored.resolve("d/run"), "user:by"))
                    .asString(UTF_8)
                    .isEqualTo("ada");
        }
    }

    @Test
    void hardLinksAreRestoredByUsAndByRestic() throws Exception {
        VolumeStore volume = CLUSTER.volume("links");
        TestTree tree = new TestTree(CLUSTER.client(), volume).withSamples();
        for (String name : List.of("run", "link", "fifo")) {
            tree.link("d/" + name, name);
        }
        tree.link("run", "d/empty/run");
        Map<String, String> saved = TestTree.describe(volume);
        assertThat(saved.get("run")).endsWith("2 more names, the first d/empty/run");
        try (Repository repository = Repository.open(
                PercentNamedBackup.location(directory.resolve("repository")),
                PercentNamedBackup.PASSWORD,
                Access.APPEND)) {
            backUp(volume, repository);
            assertThat(backUp(volume, repository)).isZero();
            StoredBackup backup = repository.backups().get(0);
            VolumeStore copy = CLUSTER.newVolume();
            new VolumeRestore(repository, backup).run(copy, "");
            TestTree copied = new TestTree(CLUSTER.client(), copy);
            assertThat(TestTree.describe(copy)).isEqualTo(saved);
            copied.write(copied.idOf("run"), 0, new byte[] {9});
            assertThat(TestFiles.get(copy, "d/run", CALL)).startsWith(9);

            // This copy differs from the saved name only in being another file.
            volume.copy("run", "d/run", ALWAYS, ALWAYS, "", null, CALL);
            volume.delete("d/link", ALWAYS, CALL);
            tree.link("d/sparse", "d/extra");
            restoreInPlace(repository, backup, volume, "first");
            assertThat(TestTree.describe(volume)).isEqualTo(saved);
            assertThat(restoreInPlace(repository, backup, volume, "second").count(Outcome.OVERWRITTEN))
                    .isZero();
            checkReferences(volume);
        }
        Path restored = restoreWithRestic().resolve("links");
        assertThat(Files.isSameFile(restored.resolve("run"), restored.resolve("d/run")))
                .isTrue();
        assertThat(Files.getAttribute(restored.resolve("run"), "unix:nlink")).isEqualTo(3);
    }

    @Test
    void aRestoredDirectoryKeepsItsHardLinks() throws Exception {
        VolumeStore volume = CLUSTER.newVolume();
        TestTree tree = new TestTree(CLUSTER.client(), volume).withSamples();
        tree.link("d/run", "d/empty/run");
        tree.link("d/run", "outside");
        try (Repository repository = Repository.open(
                PercentNamedBackup.location(directory.resolve("repository")),
                PercentNamedBackup.PASSWORD,
                Access.APPEND)) {
            backUp(volume, repository);
            tree.write(tree.idOf("outside"), 0, new byte[] {9});
            assertThat(backUp(volume, repository)).as("bytes of three names").isEqualTo(300_000);
            Map<String, String> saved = TestTree.describe(volume);
            StoredBackup backup = repository.backups().get(1);

            // This volume becomes mountable only after the restore.
            VolumeStore copy = CLUSTER.newVolume();
            new VolumeRestore(repository, backup).run(copy, "d/");
            new TestTree(CLUSTER.client(), copy);
            assertThat(TestTree.describe(copy).get("d/run")).endsWith("1 more names, the first d/empty/run");
            assertThat(TestFiles.get(copy, "d/empty/run", CALL)).startsWith(9);
            new VolumeRestore(repository, backup).run(copy, "");
            assertThat(TestTree.describe(copy)).isEqualTo(saved);

            volume.delete("d/empty/run", ALWAYS, CALL);
            restoreInPlace(repository, backup, volume, "unchanged", "d/empty/");
            assertThat(TestTree.describe(volume)).isEqualTo(saved);

            tree.write(tree.idOf("d/run"), 0, new byte[] {8});
            assertThat(restoreInPlace(repository, backup, volume, "changed", "d/")
                            .keys(Outcome.OVERWRITTEN))
                    .containsExactlyInAnyOrder("d/empty/run", "d/run");
            assertThat(tree.idOf("d/run")).isEqualTo(tree.idOf("d/empty/run")).isNotEqualTo(tree.idOf("outside"));
            assertThat(TestFiles.get(volume, "d/run", CALL)).startsWith(9);
            assertThat(TestFiles.get(volume, "outside", CALL)).startsWith(8);
            restoreInPlace(repository, backup, volume, "all");
            assertThat(TestTree.describe(volume)).isEqualTo(saved);
            List.of(volume, copy).forEach(BackupNamesTest::checkReferences);
        }
    }

    private static void checkReferences(VolumeStore volume) {
        assertThat(VolumeCheck.run(CLUSTER.client(), volume.volume(), false)
                        .references()
                        .getFaultsList())
                .isEmpty();
    }

    private static String describe(Path path) throws IOException {
        return Integer.toOctalString((int) Files.getAttribute(path, "unix:mode")) + " "
                + Files.getLastModifiedTime(path).toInstant();
    }

    private static List<MetadataItem> metadata(String mode, String mtime) {
        return List.of(
                MetadataItem.newBuilder().setName("mode").setValue(mode).build(),
                MetadataItem.newBuilder().setName("mtime").setValue(mtime).build());
    }

    private static void put(VolumeStore volume, String key, String mode, String mtime) throws IOException {
        byte[] content = key.getBytes(UTF_8);
        PutOptions options = new PutOptions(key, "", metadata(mode, mtime), ALWAYS, List::of);
        volume.put(options, new ByteArrayInputStream(content), content.length, CALL);
    }

    private static List<String> keys(VolumeStore volume) {
        List<String> keys = new ArrayList<>();
        VolumeListing listing = new VolumeListing(volume, "", CALL);
        for (Optional<Entry> next = listing.next(); next.isPresent(); next = listing.next()) {
            keys.add(next.get().getKey());
        }
        return keys;
    }

    /** Makes a backup, and returns the number of bytes that it read. */
    private static long backUp(VolumeStore volume, Repository repository) throws Exception {
        VolumeBackup backup = new VolumeBackup(volume, repository, 0, 1e9);
        backup.run(Instant.parse("2026-12-02T00:00:00Z"), "main", "kind: Volume\n", List.of());
        return backup.progress().copiedBytes();
    }

    private static RestoreReport restoreInPlace(
            Repository repository, StoredBackup backup, VolumeStore volume, String snapshot) throws Exception {
        return restoreInPlace(repository, backup, volume, snapshot, "");
    }

    private static RestoreReport restoreInPlace(
            Repository repository, StoredBackup backup, VolumeStore volume, String snapshot, String prefix)
            throws Exception {
        long base = volume.history().createSnapshot(snapshot, CALL).pin().getVersion();
        return new InPlaceRestore(repository, backup, volume, new Options(prefix, true, false, base)).run();
    }

    private Path restoreWithRestic() throws Exception {
        Path target = directory.resolve("restored");
        Restic restic = new Restic(directory.resolve("repository"), PercentNamedBackup.PASSWORD);
        assertThat(restic.run("check")).contains("no errors were found");
        assertThat(restic.run("restore", "latest", "--target", target.toString()))
                .doesNotContain("error");
        return target;
    }
}
