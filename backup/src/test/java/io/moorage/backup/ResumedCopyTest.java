package io.moorage.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.admin.audit.VolumeCheck;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.Repository.Access;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.CallOptions;
import io.moorage.client.PutOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.objectstore.TargetLocation;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.protocol.v1.VolumeSpec;
import io.moorage.testkit.OneNodeCluster;
import io.moorage.testkit.TestFiles;
import io.moorage.testkit.TestTree;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the bytes that a copy reads after an earlier one was stopped. */
@NullMarked
class ResumedCopyTest {
    private static final CallOptions CALL = CallOptions.DEFAULT;
    private static final String PASSWORD = "correct horse";
    private static final int MIB = 1 << 20;

    @RegisterExtension
    static final OneNodeCluster CLUSTER = new OneNodeCluster();

    @TempDir
    Path directory;

    private final Random random = new Random(69);
    private final Map<String, byte[]> files = new TreeMap<>();
    private final AtomicLong pacedBytes = new AtomicLong();
    private final Instant start = Instant.now();

    /** Copying a MiB takes 10 s. */
    private final InstantSource clock = () -> start.plusSeconds(10 * pacedBytes.get() / MIB);

    private Path root;
    private VolumeStore volume;

    @BeforeEach
    void create() {
        root = directory.resolve("repository");
        volume = CLUSTER.newVolume();
    }

    @ParameterizedTest
    @ValueSource(ints = {8, 20})
    void killedBackupRepeatsOnlyTheLastIntervalOfALongFile(int doneMib) throws Exception {
        put("long", 24 * MIB);
        Path killed = directory.resolve("killed");
        try (Repository repository = open(Access.APPEND);
                VolumeBackup backup = new VolumeBackup(volume, repository, pin(), 1e9, clock)) {
            assertThatThrownBy(() -> runSteps(backup, stopAfter((long) doneMib * MIB)))
                    .hasMessage("stopped");
            copyRepository(killed);
        }
        root = killed;
        assertThat(finishBackup()).isEqualTo((24L - doneMib + 2) * MIB);
    }

    @Test
    void backupOfSeveralAttemptsHasTheStateOfTheLast() throws Exception {
        for (int i = 10; i < 40; i++) {
            put("d/" + i, i % 2 == 0 ? 100 : 100_000);
        }
        put("long", 9 * MIB);
        stopBeforeFinishing();
        put("d/10", 100);
        put("d/39", 100_000);
        stopBeforeFinishing();
        assertThat(pacedBytes).hasValue(100_100);
        put("d/11", 100_000);
        put("a", 7);
        volume.delete("d/12", Precondition.getDefaultInstance(), CALL);
        files.remove("d/12");
        try (Repository repository = open(Access.INSPECT)) {
            assertThat(repository.backups()).isEmpty();
        }
        Restic restic = new Restic(root, PASSWORD);
        assertThat(restic.run("check", "--read-data")).contains("no errors were found");
        assertThat(finishBackup()).isEqualTo(100_007);
        assertThat(restic.run("check", "--read-data")).contains("no errors were found");
    }

    @Test
    void pruningKeepsAnUnfinishedBackupUntilItExpires() throws Exception {
        put("file", 3 * MIB);
        stopBeforeFinishing();
        prune(34);
        stopBeforeFinishing();
        assertThat(pacedBytes).hasValue(0);
        prune(36);
        assertThat(filesIn("progress")).isEmpty();
        assertThat(filesIn("data")).isEmpty();
        assertThat(finishBackup()).isEqualTo(3L * MIB);
    }

    @Test
    void notesThatAreDamagedOrWhoseBlobsResticHasPrunedAreIgnored() throws Exception {
        put("a", 100);
        stopBeforeFinishing();
        Files.write(filesIn("progress").get(0), new byte[100]);
        put("b", 3 * MIB);
        stopBeforeFinishing();
        assertThat(pacedBytes).hasValue(3L * MIB + 100);
        new Restic(root, PASSWORD).run("prune");
        assertThat(finishBackup()).isEqualTo(3L * MIB + 100);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 6})
    void restoreInPlaceDoesNotReadTheFilesThatAStoppedOneHasWrittenOrCompared(int count) throws Exception {
        for (int i = 0; i < count; i++) {
            put("equal-" + i, 70_000);
            put("replaced-" + i, 70_000);
        }
        finishBackup();
        for (int i = 0; i < count; i++) {
            TestFiles.put(volume, "equal-" + i, files.get("equal-" + i), CALL);
            TestFiles.put(volume, "replaced-" + i, new byte[1], CALL);
        }
        try (Repository repository = open(Access.READ)) {
            try (InPlaceRestore stopped = restoreInPlace(repository)) {
                assertThat(stopped.step(Pace.UNLIMITED)).as("deletions follow").isTrue();
            }
            TestFiles.put(volume, "replaced-0", new byte[70_000], CALL);
            try (InPlaceRestore next = restoreInPlace(repository)) {
                runSteps(next, stopAfter(Long.MAX_VALUE));
            }
        }
        assertThat(pacedBytes).as("one file is compared, and written").hasValue(2 * 70_000);
        assertHasFiles(volume);
        assertThat(filesIn("progress")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {13, 21})
    void restoreContinuesWithinALongFile(int mib) throws Exception {
        put("long", mib * MIB + 5);
        finishBackup();
        VolumeStore restored = CLUSTER.newVolume();
        try (Repository repository = open(Access.READ)) {
            VolumeRestore restore =
                    new VolumeRestore(repository, repository.backups().get(0));
            stop(restore.begin(restored, ""), 12 * MIB);
            assertThat(restored.stat("long", CALL)).isEmpty();
            try (VolumeCopy next = restore.begin(restored, "")) {
                runSteps(next, stopAfter(Long.MAX_VALUE));
                assertThat(next.doneBytes()).isEqualTo((long) mib * MIB + 5);
            }
        }
        assertThat(pacedBytes).hasValue((mib - 8L) * MIB + 5);
        assertHasFiles(restored);
        assertThat(partsIn(restored)).isEmpty();
    }

    @Test
    void restoreInPlaceContinuesToCompareAndThenToWriteALongFile() throws Exception {
        put("long", 18 * MIB);
        finishBackup();
        byte[] changed = files.get("long").clone();
        changed[17 * MIB]++;
        TestFiles.put(volume, "long", changed, CALL);
        try (Repository repository = open(Access.READ)) {
            stop(restoreInPlace(repository), 9 * MIB);
            // This attempt compares the last 10 MiB, and writes 12.
            stop(restoreInPlace(repository), 22 * MIB);
            assertThat(TestFiles.get(volume, "long", CALL)).isEqualTo(changed);
            finish(restoreInPlace(repository));
        }
        assertThat(pacedBytes).as("2 MiB are compared, and 10 written").hasValue(12L * MIB);
        assertHasFiles(volume);
    }

    @Test
    void partsOfAnotherBackupAreNotUsed() throws Exception {
        put("long", 13 * MIB);
        finishBackup();
        put("long", 13 * MIB);
        finishBackup();
        TestFiles.put(volume, "long", new byte[1], CALL);
        try (Repository repository = open(Access.READ)) {
            stop(restoreInPlace(repository), 12 * MIB);
            assertThat(partsIn(volume)).hasSize(1);
            new InPlaceRestore(
                            repository,
                            repository.backups().get(1),
                            volume,
                            new InPlaceRestore.Options("", false, false, pin()))
                    .run();
        }
        assertHasFiles(volume);
        assertThat(partsIn(volume)).isEmpty();
    }

    @Test
    void longFileIsReplacedAlthoughTheQuotaHasNoRoomForItsParts() throws Exception {
        put("long", 13 * MIB);
        finishBackup();
        TestFiles.put(volume, "long", new byte[12 * MIB], CALL);
        VolumeSpec.Builder spec =
                volume.replication().read().getSpec().toBuilder().setQuotaBytes(14L * MIB);
        CLUSTER.client()
                .calls()
                .submit(
                        volume.volume(),
                        Command.newBuilder()
                                .setUpdateVolume(UpdateVolume.newBuilder().setSpec(spec)),
                        CALL);
        try (Repository repository = open(Access.READ)) {
            finish(restoreInPlace(repository));
        }
        assertHasFiles(volume);
    }

    @Test
    void restoreInPlaceDoesNotSpendItsReadBudgetOnFilesThatAStoppedOneHasWrittenOrRead() throws Exception {
        for (int i = 0; i < 20; i++) {
            put("small-" + i, 1000);
        }
        finishBackup();
        for (int i = 0; i < 10; i++) {
            TestFiles.put(volume, "small-" + i, new byte[1], CALL);
        }
        try (Repository repository = open(Access.READ)) {
            StoredBackup backup = repository.backups().get(0);
            try (InPlaceRestore stopped = new InPlaceRestore(
                    repository, backup, volume, new InPlaceRestore.Options("", true, false, pin()))) {
                assertThat(stopped.step(stopAfter(Long.MAX_VALUE)))
                        .as("deletions follow")
                        .isTrue();
            }
            assertThat(pacedBytes).hasValue(20_000);
            InPlaceRestore next =
                    new InPlaceRestore(repository, backup, volume, new InPlaceRestore.Options("", true, false, pin()));
            finish(next);
            assertThat(next.report().unread()).isEqualTo(20);
        }
        assertThat(pacedBytes).hasValue(0);
        assertHasFiles(volume);
    }

    @Test
    void fileInPartsKeepsItsPropertiesAndHoles() throws Exception {
        byte[] content = new byte[20 * MIB];
        content[0] = 1;
        content[19 * MIB] = 1;
        List<MetadataItem> items =
                List.of(MetadataItem.newBuilder().setName("a").setValue("b").build());
        PutOptions options = new PutOptions(
                        "sparse",
                        "text/plain",
                        items,
                        Precondition.getDefaultInstance(),
                        List::of,
                        () -> items,
                        ObjectLock.newBuilder().setLegalHold(true).build())
                .withPosix(PosixFields.newBuilder()
                        .setMode(FileModes.REGULAR | 0600)
                        .build());
        Entry saved = volume.put(options, new ByteArrayInputStream(content), content.length, CALL)
                .getEntry();
        files.put("sparse", content);
        finishBackup();
        VolumeStore restored = CLUSTER.newVolume();
        try (Repository repository = open(Access.READ)) {
            VolumeRestore restore =
                    new VolumeRestore(repository, repository.backups().get(0));
            stop(restore.begin(restored, ""), 12 * MIB);
            finish(restore.begin(restored, ""));
        }
        assertHasFiles(restored);
        assertThat(TestTree.allocatedBytes(restored, "sparse")).isEqualTo(MIB);
        Entry entry = restored.stat("sparse", CALL).orElseThrow();
        assertThat(List.of(
                        entry.getContentType(),
                        entry.getMetadataList(),
                        entry.getAttributesList(),
                        entry.getLock(),
                        entry.getPosix()))
                .containsExactly("text/plain", items, items, saved.getLock(), saved.getPosix());
    }

    @Test
    void restoreContinuesWithinALongFileOfAMountableVolume() throws Exception {
        TestTree tree = new TestTree(CLUSTER.client(), volume).withSamples();
        put("a/long", 21 * MIB);
        tree.link("a/long", "a/other-name");
        put("b/long", 13 * MIB);
        VolumeStore restored = CLUSTER.newVolume();
        new TestTree(CLUSTER.client(), restored);
        try (Repository repository = open(Access.APPEND)) {
            StoredBackup stored = new VolumeBackup(volume, repository, pin(), 1e9)
                    .run(Instant.now(), "main", "kind: Volume\n", List.of());
            VolumeRestore restore = new VolumeRestore(repository, stored);
            stop(restore.begin(restored, ""), 20 * MIB);
            assertThat(partsIn(restored)).isNotEmpty();
            finish(restore.begin(restored, ""));
        }
        assertThat(partsIn(restored)).isEmpty();
        assertThat(TestTree.describe(restored)).isEqualTo(TestTree.describe(volume));
        assertThat(TestFiles.get(restored, "a/other-name", CALL)).isEqualTo(files.get("a/long"));
        assertThat(VolumeCheck.run(CLUSTER.client(), restored.volume(), false).faults())
                .isEmpty();
    }

    @Test
    void contentBeginsAtAnyOffset() throws Exception {
        put("file", 2 * MIB + 9);
        finishBackup();
        byte[] content = files.get("file");
        try (Repository repository = open(Access.READ)) {
            TreeNode node = TreeReader.of(repository, repository.backups().get(0), "", damaged -> {})
                    .peek()
                    .orElseThrow()
                    .node();
            for (int offset : List.of(0, 1, MIB, MIB + 7, content.length)) {
                assertThat(EntryWriter.content(repository, node, offset).readAllBytes())
                        .isEqualTo(Arrays.copyOfRange(content, offset, content.length));
            }
        }
    }

    private void stop(VolumeCopy copy, int paidBytes) {
        try (copy) {
            assertThatThrownBy(() -> runSteps(copy, stopAfter(paidBytes))).hasMessage("stopped");
        }
    }

    private void finish(VolumeCopy copy) throws Exception {
        try (copy) {
            runSteps(copy, stopAfter(Long.MAX_VALUE));
        }
    }

    private static List<Entry> partsIn(VolumeStore store) {
        return store.hidden()
                .list(StoreLimits.RESTORED_PARTS, "", "", 100, CALL)
                .getEntriesList();
    }

    private InPlaceRestore restoreInPlace(Repository repository) {
        return new InPlaceRestore(
                repository, repository.backups().get(0), volume, new InPlaceRestore.Options("", true, false, pin()), 0);
    }

    private void put(String key, int size) throws IOException {
        byte[] content = new byte[size];
        random.nextBytes(content);
        TestFiles.put(volume, key, content, CALL);
        files.put(key, content);
    }

    private long pin() {
        return volume.history()
                .createSnapshot("s" + random.nextInt(Integer.MAX_VALUE), CALL)
                .pin()
                .getVersion();
    }

    private Repository open(Access access) throws IOException {
        return Repository.open(
                new TargetLocation(root.toUri().toString(), Optional.empty(), Optional.empty(), Map.of()),
                PASSWORD,
                access);
    }

    private Pace stopAfter(long limit) {
        pacedBytes.set(0);
        return bytes -> {
            if (pacedBytes.addAndGet(bytes) > limit) {
                throw new IllegalStateException("stopped");
            }
        };
    }

    private static void runSteps(VolumeCopy copy, Pace pace) throws Exception {
        boolean hasMore = true;
        while (hasMore) {
            hasMore = copy.step(pace);
        }
    }

    private void stopBeforeFinishing() throws Exception {
        try (Repository repository = open(Access.APPEND);
                VolumeBackup backup = new VolumeBackup(volume, repository, pin(), 1e9, clock)) {
            runSteps(backup, stopAfter(Long.MAX_VALUE));
        }
    }

    /** Checks that the backup has the present files, and returns the bytes that it has read. */
    private long finishBackup() throws Exception {
        try (Repository repository = open(Access.APPEND)) {
            VolumeBackup backup = new VolumeBackup(volume, repository, pin(), 1e9);
            StoredBackup stored = backup.run(Instant.now(), "main", "kind: Volume\n", List.of());
            assertThat(backup.doneBytes()).isEqualTo(backup.progress().bytes());
            assertThat(filesIn("progress")).isEmpty();
            VolumeStore restored = CLUSTER.newVolume();
            new VolumeRestore(repository, stored).run(restored, "");
            assertHasFiles(restored);
            return backup.progress().copiedBytes();
        }
    }

    private void assertHasFiles(VolumeStore restored) throws IOException {
        assertThat(restored.list("", "", "", 1000, CALL).getEntriesList())
                .map(Entry::getKey)
                .containsExactlyElementsOf(files.keySet());
        for (Map.Entry<String, byte[]> file : files.entrySet()) {
            assertThat(TestFiles.get(restored, file.getKey(), CALL)).isEqualTo(file.getValue());
        }
    }

    private void prune(int daysLater) throws IOException {
        Instant now = start.plus(Duration.ofDays(daysLater));
        try (Repository repository = open(Access.MAINTAIN)) {
            new Maintenance(repository).run(Set.of(), now, now, 1);
        }
    }

    private List<Path> filesIn(String name) throws IOException {
        try (Stream<Path> paths = Files.walk(root)) {
            return paths.filter(path -> path.startsWith(root.resolve(name)) && Files.isRegularFile(path))
                    .toList();
        }
    }

    private void copyRepository(Path copy) throws IOException {
        for (Path file : filesIn("")) {
            Path target = copy.resolve(root.relativize(file));
            Files.createDirectories(target.getParent());
            Files.copy(file, target);
        }
    }
}
