package io.moorage.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import com.google.protobuf.ByteString;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.Repository.Access;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.VersionedStore.DirectoryOptions;
import io.moorage.client.kv.Kv;
import io.moorage.client.volume.VolumeStore;
import io.moorage.objectstore.TargetLocation;
import io.moorage.protocol.BulkCrypto;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.Digest;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.Precondition;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.TestFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VolumeBackupTest {
    private static final String PASSWORD = "correct horse";

    @TempDir
    Path directory;

    private InProcessCluster cluster;
    private VolumeStore photos;
    private double bytesPerSecond = 1e9;
    private final Map<String, byte[]> files = new TreeMap<>();

    @BeforeEach
    void start() throws Exception {
        cluster = new InProcessCluster(directory.resolve("cluster"), 1, Map.of());
        photos = cluster.volume("photos");
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private void put(String key, int size) throws IOException {
        byte[] content = new byte[size];
        new Random(key.hashCode() + size).nextBytes(content);
        put(key, content);
    }

    private void put(String key, byte[] content) throws IOException {
        PutOptions options = new PutOptions(
                key,
                "text/plain",
                List.of(MetadataItem.newBuilder()
                        .setName("owner")
                        .setValue("ada")
                        .build()),
                Precondition.getDefaultInstance(),
                () -> digests(content));
        photos.put(options, new ByteArrayInputStream(content), content.length, CallOptions.DEFAULT);
        files.put(key, content);
    }

    private static List<Digest> digests(byte[] content) {
        return List.of(Digest.newBuilder()
                .setAlgorithm("sha-256")
                .setValue(ByteString.copyFrom(BulkCrypto.sha256().digest(content)))
                .build());
    }

    private Repository open() throws IOException {
        return open(Access.APPEND);
    }

    private Repository open(Access access) throws IOException {
        return Repository.open(location(), PASSWORD, access);
    }

    private TargetLocation location() {
        return new TargetLocation(
                directory.resolve("repository").toUri().toString(), Optional.empty(), Optional.empty(), Map.of());
    }

    private long pin(String name) {
        return cluster.client()
                .submit(
                        photos.volume().group(),
                        Command.newBuilder()
                                .setVolumeId(photos.volume().id())
                                .setCreatePin(
                                        CreatePin.newBuilder().setName(name).setKind(PinKind.PIN_KIND_SNAPSHOT))
                                .build(),
                        CallOptions.DEFAULT)
                .getPin()
                .getPin()
                .getVersion();
    }

    private VolumeBackup.Progress back(Repository repository, String pin) throws Exception {
        return back(photos, repository, pin);
    }

    private VolumeBackup.Progress back(VolumeStore source, Repository repository, String pin) throws Exception {
        VolumeBackup backup = new VolumeBackup(source, repository, pin(pin), bytesPerSecond);
        backup.run(Instant.now(), "main", "kind: Volume\n", List.of());
        return backup.progress();
    }

    @Test
    void backupsAreIncrementalAndRestoreEveryKey() throws Exception {
        List<String> keys = List.of(
                "a",
                "a!",
                "a/b",
                "a/b/c",
                "a//b",
                "/rooted",
                "..",
                "x/../y",
                "100%/\"quoted\"",
                "ünïcödé/\ud83d\ude00",
                "z");
        for (String key : keys) {
            put(key, 100);
        }
        put("large", 9_000_000);
        put("empty", 0);
        Kv kv = cluster.client().kv(photos.volume());
        long lease = kv.grantLease(Duration.ofHours(1), CallOptions.DEFAULT).getId();
        kv.put("lock-that-is-not-saved", ByteString.EMPTY, new Kv.KvPutOptions("", lease, false), CallOptions.DEFAULT);
        photos.versions()
                .putDirectory(
                        new DirectoryOptions("marked/", "", List.of(), List.of(), Precondition.getDefaultInstance()),
                        CallOptions.DEFAULT);
        try (Repository repository = open()) {
            assertThat(back(repository, "first").copiedBytes()).isEqualTo(9_000_000 + 100 * keys.size());
        }
        Map<String, byte[]> before = new TreeMap<>(files);
        put("a", 101);
        put("new", 102);
        photos.delete("z", Precondition.getDefaultInstance(), CallOptions.DEFAULT);
        files.remove("z");
        try (Repository repository = open()) {
            VolumeBackup.Progress second = back(repository, "second");
            assertThat(second.copiedBytes()).as("only what has changed is read").isEqualTo(203);
            assertThat(second.unreadable()).isEmpty();
        }

        try (Repository repository = open(Access.MAINTAIN)) {
            List<StoredBackup> backups = repository.backups();
            checkRestored(new VolumeRestore(repository, backups.get(0)), "restored-first", before);
            checkRestored(new VolumeRestore(repository, backups.get(1)), "restored-second", files);
            assertThat(new VolumeRestore(repository, backups.get(1)).resources())
                    .isEqualTo("kind: Volume\n");
            maintain(repository, Set.of(backups.get(0)));
        }
        try (Repository repository = open()) {
            assertThat(repository.backups()).hasSize(1);
            checkRestored(new VolumeRestore(repository, repository.backups().get(0)), "after-pruning", files);
        }
    }

    @Test
    void smallFilesAreCopiedInBatchesOrSinglyIfTheNodeRefusesThem() throws Exception {
        for (int i = 0; i < 1100; i++) {
            put("many/" + i, i < 40 ? StoreLimits.MAX_INLINE_BYTES : 20);
        }
        Map<String, Integer> calls = new ConcurrentHashMap<>();
        try (Repository repository = open()) {
            back(counting(calls, true), repository, "first");
            assertThat(calls).doesNotContainKey("open");
            assertThat(calls.get("batches")).isBetween(5, 12);
            VolumeRestore.Measurement measurement =
                    new VolumeRestore(repository, repository.backups().get(0)).beginMeasuring("many/");
            assertThat(measurement.step(Pace.UNLIMITED)).isTrue();
            assertThat(measurement.step(Pace.UNLIMITED)).isFalse();
            assertThat(measurement.result().entries()).isEqualTo(1100);
            checkRestored(new VolumeRestore(repository, repository.backups().get(0)), "restored", files);

            put("many/1", 30);
            put("many/2", 31);
            calls.clear();
            assertThat(back(counting(calls, false), repository, "second").copiedBytes())
                    .isEqualTo(61);
            assertThat(calls).containsEntry("open", 2);
        }
    }

    /** Counts the calls of the volume by method. @param readsBatches false: as if one file of each batch were damaged */
    private VolumeStore counting(Map<String, Integer> calls, boolean readsBatches) {
        return Reflection.newProxy(VolumeStore.class, (proxy, method, arguments) -> {
            calls.merge(method.getName(), 1, Integer::sum);
            if (!readsBatches && method.getName().equals("batches")) {
                throw new MoorageException(ErrorCode.ERROR_CODE_CORRUPT, "a file is damaged");
            }
            return method.invoke(photos, arguments);
        });
    }

    @Test
    void smallFilesAreReadAsOfTheirVersionAndOnlyUpToALimit() throws Exception {
        List<String> keys = IntStream.range(0, 20).mapToObj(i -> "file-" + i).toList();
        for (String key : keys) {
            put(key, StoreLimits.MAX_INLINE_BYTES);
        }
        CallOptions before = CallOptions.DEFAULT.withAsOfVersion(pin("before"));
        byte[] former = files.get("file-0");
        put("file-0", 1);
        assertThat(photos.batches().read(keys, before))
                .hasSize(16)
                .containsEntry("file-0", ByteString.copyFrom(former));
    }

    private void checkRestored(VolumeRestore restore, String name, Map<String, byte[]> expected) throws Exception {
        VolumeStore volume = cluster.volume(name);
        VolumeRestore.Progress progress = restore.run(volume, "");
        assertThat(progress.entries()).isGreaterThanOrEqualTo(expected.size());
        assertThat(restore.run(volume, "")).as("again").isEqualTo(progress);
        Map<String, byte[]> found = new TreeMap<>();
        String after = "";
        ListResponse page;
        do {
            page = volume.list("", "", after, 1000, CallOptions.DEFAULT);
            after = page.getNextStartAfter();
            check(volume, page, found);
        } while (page.getTruncated());
        assertThat(found.keySet()).isEqualTo(expected.keySet());
        found.forEach((key, content) -> assertThat(content).as(key).isEqualTo(expected.get(key)));
    }

    private static void check(VolumeStore volume, ListResponse page, Map<String, byte[]> found) throws IOException {
        for (Entry entry : page.getEntriesList()) {
            if (!entry.getKey().endsWith("/")) {
                assertThat(entry.getContentType()).isEqualTo("text/plain");
                assertThat(entry.getMetadata(0).getValue()).isEqualTo("ada");
                found.put(entry.getKey(), TestFiles.get(volume, entry.getKey(), CallOptions.DEFAULT));
                assertThat(entry.getDigestsList()).isEqualTo(digests(found.get(entry.getKey())));
            }
        }
    }

    private static void maintain(Repository repository, Set<StoredBackup> expired) throws IOException {
        new Maintenance(repository).run(expired, Instant.now(), Instant.now(), 1);
    }

    /** Returns the packs, the shortest first. */
    private List<Path> packs() throws IOException {
        try (Stream<Path> paths = Files.walk(directory.resolve("repository/data"))) {
            return paths.filter(Files::isRegularFile)
                    .sorted(Comparator.comparingLong(path -> path.toFile().length()))
                    .toList();
        }
    }

    private static void flipBit(Path file, int offset) throws IOException {
        byte[] content = Files.readAllBytes(file);
        content[offset] ^= 1;
        Files.write(file, content);
    }

    @Test
    void damageIsNamedAndSkippedAndRepairedByTheNextBackup() throws Exception {
        put("a/in-damaged-directory", 10);
        put("b/damaged", 200_000);
        put("b/good", 20);
        try (Repository repository = open()) {
            back(repository, "first");
        }
        List<Path> packs = packs();
        flipBit(packs.get(0), 20);
        flipBit(packs.get(1), 100_000);
        try (Repository repository = open(Access.MAINTAIN)) {
            VolumeStore rest = cluster.volume("rest");
            assertThatThrownBy(() ->
                            new VolumeRestore(repository, repository.backups().get(0)).run(rest, ""))
                    .hasMessageEndingWith("everything was restored except a/*, b/damaged");
            assertThat(rest.list("", "", "", 10, CallOptions.DEFAULT).getEntriesList())
                    .extracting(Entry::getKey)
                    .containsExactly("b/good");
            assertThatThrownBy(() -> maintain(repository, Set.of()))
                    .hasMessageContainingAll("photos:a/*", "photos:b/damaged");
        }
        try (Repository repository = open()) {
            assertThat(back(repository, "second").copiedBytes()).isEqualTo(200_010);
        }
        try (Repository repository = open(Access.MAINTAIN)) {
            checkRestored(new VolumeRestore(repository, repository.backups().get(0)), "repaired", files);
            maintain(repository, Set.of());
        }
        assertThat(packs()).doesNotContainAnyElementsOf(packs);
    }

    @Test
    void expiredBackupStaysWhileTheNewerOneLacksAPack() throws Exception {
        try (Repository repository = open()) {
            put("file", 10);
            back(repository, "first");
            put("file", 200_000);
            back(repository, "second");
        }
        Files.delete(packs().get(3));
        try (Repository repository = open(Access.MAINTAIN)) {
            assertThatThrownBy(() ->
                            maintain(repository, Set.of(repository.backups().get(0))))
                    .hasMessageContaining("photos:file");
            assertThat(repository.backups()).hasSize(2);
        }
    }

    @Test
    void sizeComesFromTheTagsOnlyForAWholeBackup() throws Exception {
        put("a/one", 10);
        put("b/two", 20);
        long version = pin("sized");
        VolumeRestore.Progress counted = new VolumeRestore.Progress(2, 30);
        Map<List<String>, VolumeRestore.Progress> sizeByTags = Map.of(
                List.of("entries=7", "bytes=70"), new VolumeRestore.Progress(7, 70),
                List.of("entries=7", "bytes=70", "missing=5"), counted,
                List.of("entries=7", "bytes=many"), counted,
                List.of(), counted);
        try (Repository repository = open()) {
            for (Map.Entry<List<String>, VolumeRestore.Progress> each : sizeByTags.entrySet()) {
                VolumeRestore restore = new VolumeRestore(
                        repository,
                        new VolumeBackup(photos, repository, version, bytesPerSecond)
                                .run(Instant.now(), "main", "kind: Volume\n", each.getKey()));
                assertThat(restore.measure("")).as("%s", each.getKey()).isEqualTo(each.getValue());
                assertThat(restore.measure("b/")).isEqualTo(new VolumeRestore.Progress(1, 20));
            }
        }
    }

    @Test
    void directoriesAreRestoredInBatchesWithTheirProperties() throws Exception {
        List<DirectoryOptions> directories = IntStream.range(100, 400)
                .mapToObj(i -> new DirectoryOptions(
                        "d" + i + "/",
                        "text/d" + i,
                        List.of(MetadataItem.newBuilder()
                                .setName("owner")
                                .setValue("user " + i)
                                .build()),
                        List.of(),
                        Precondition.getDefaultInstance()))
                .toList();
        photos.batches().putDirectories(directories, CallOptions.DEFAULT, (refused, failure) -> {
            throw failure;
        });
        Map<String, Integer> calls = new ConcurrentHashMap<>();
        try (Repository repository = open()) {
            back(repository, "first");
            photos = cluster.volume("restored");
            assertThat(new VolumeRestore(repository, repository.backups().get(0)).run(counting(calls, true), ""))
                    .isEqualTo(new VolumeRestore.Progress(300, 0));
        }
        assertThat(calls).containsEntry("batches", 2).doesNotContainKey("versions");
        assertThat(photos.list("", "", "", 1000, CallOptions.DEFAULT).getEntriesList())
                .map(entry -> new DirectoryOptions(
                        entry.getKey(),
                        entry.getContentType(),
                        entry.getMetadataList(),
                        entry.getAttributesList(),
                        Precondition.getDefaultInstance()))
                .isEqualTo(directories);
    }

    @Test
    void backupIsThrottled() throws Exception {
        put("three-pieces", 3 << 20);
        bytesPerSecond = 1 << 20;
        try (Repository repository = open()) {
            long start = System.nanoTime();
            back(repository, "slow");
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofSeconds(2));
        }
    }

    @Test
    void resticReadsTheRepository() throws Exception {
        for (int i = 0; i < 50; i++) {
            put("many/" + i, 10);
        }
        put("docs/readme.txt", 100_000);
        try (Repository repository = open()) {
            back(repository, "first");
        }
        put("many/50", 10);
        try (Repository repository = open()) {
            // Restic finds blobs by type and hash, so a file with the bytes of a tree needs its own blob.
            byte[] tree = repository.load(repository.backups().get(0).tree());
            put("same-as-a-tree", tree);
            assertThat(back(repository, "second").copiedBytes()).isEqualTo(10 + tree.length);
            checkRestored(new VolumeRestore(repository, repository.backups().get(1)), "restored", files);
        }
        try (Repository repository = open(Access.MAINTAIN)) {
            maintain(repository, Set.of());
        }
        assertThat(restic("check", "--read-data")).contains("no errors were found");
        Path target = directory.resolve("target");
        restic("restore", "latest", "--target", target.toString(), "--include", "/photos/docs");
        assertThat(target.resolve("photos/docs/readme.txt")).hasBinaryContent(files.get("docs/readme.txt"));
        restic("forget", "latest", "--prune");
        try (Repository repository = open()) {
            assertThat(repository.backups()).hasSize(1);
            files.remove("many/50");
            VolumeStore volume = cluster.volume("after-restic");
            assertThat(new VolumeRestore(repository, repository.backups().get(0))
                            .run(volume, "docs/")
                            .entries())
                    .isEqualTo(1);
        }
    }

    private String restic(String... arguments) throws Exception {
        return new Restic(directory.resolve("repository"), PASSWORD).run(arguments);
    }
}
