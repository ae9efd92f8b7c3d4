package io.moorage.backup;

import static io.moorage.backup.RestoreReport.Outcome.ADDED;
import static io.moorage.backup.RestoreReport.Outcome.DAMAGED;
import static io.moorage.backup.RestoreReport.Outcome.DELETED;
import static io.moorage.backup.RestoreReport.Outcome.LOCKED;
import static io.moorage.backup.RestoreReport.Outcome.OVERWRITTEN;
import static io.moorage.backup.RestoreReport.Outcome.SKIPPED;
import static io.moorage.backup.RestoreReport.Outcome.UNCHANGED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import com.google.protobuf.ByteString;
import io.moorage.backup.InPlaceRestore.Options;
import io.moorage.backup.RestoreReport.Outcome;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.CallOptions;
import io.moorage.client.PutOptions;
import io.moorage.client.VersionedStore;
import io.moorage.client.kv.Kv;
import io.moorage.client.volume.FileBatches.SmallFile;
import io.moorage.client.volume.VolumeHistory.RestoreOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.objectstore.TargetLocation;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.VolumeUsage;
import io.moorage.testkit.OneNodeCluster;
import io.moorage.testkit.TestFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

class InPlaceRestoreTest {
    private static final CallOptions CALL = CallOptions.DEFAULT;
    private static final Precondition ALWAYS = Precondition.getDefaultInstance();
    /** Too long for a batch, and stored as two blobs. */
    private static final String LONG = "x".repeat((1 << 20) + 10);

    @RegisterExtension
    static final OneNodeCluster CLUSTER = new OneNodeCluster();

    @TempDir
    Path directory;

    private VolumeStore volume;
    private StoredBackup backup;

    @BeforeEach
    void createVolume() {
        volume = CLUSTER.newVolume();
    }

    @Test
    void prefixCoversWhatItCoversInAGrant() throws Exception {
        put("old", "docs", "docs/a", "docs-private/a", "docsx");
        backUp();
        put("new", "docs", "docs/a", "docs/extra", "docs-private/a", "docs-private/extra", "docsx", "docsy");

        assertThat(restore(volume, new Options("docs/", true, true, 0)))
                .isEqualTo(Map.of(OVERWRITTEN, List.of("docs/a"), DELETED, List.of("docs/extra")));
        assertThat(restore(volume, new Options("docs*", true, true, 0)))
                .containsEntry(DELETED, List.of("docs-private/extra", "docs/extra", "docsy"));
        assertThat(restore(volume, new Options("docs", true, false, snapshot())))
                .isEqualTo(Map.of(OVERWRITTEN, List.of("docs", "docs/a"), DELETED, List.of("docs/extra")));
        assertThat(contents()).containsEntry("docs-private/a", "new").containsKeys("docs-private/extra", "docsy");
    }

    @Test
    void writesOnlyWhatDiffersAndCanBeUndone() throws Exception {
        put("old", "docs/same", "docs/rewritten", "docs/edited", "docs/lost", "docs/typed", "outside");
        put(LONG + "a", "docs/long-rewritten", "docs/long-edited");
        volume.makeDirectory("docs/empty/", ALWAYS, CALL);
        backUp();
        Map<String, String> expected = contents();
        put("old", "docs/rewritten");
        put("new", "docs/edited", "docs/extra", "outside", "outside-extra");
        put(LONG + "a", "docs/long-rewritten");
        put(LONG + "b", "docs/long-edited");
        put(new PutOptions("docs/typed", "text/html", List.of(), ALWAYS, List::of), "old");
        volume.delete("docs/lost", ALWAYS, CALL);
        volume.rename("docs/empty/", "docs/moved/", ALWAYS, ALWAYS, CALL);
        Map<String, String> before = contents();
        List<Entry> listed = list();
        Map<Outcome, List<String>> changes = Map.of(
                UNCHANGED, List.of("docs/long-rewritten", "docs/rewritten", "docs/same"),
                ADDED, List.of("docs/empty/", "docs/lost"),
                OVERWRITTEN, List.of("docs/edited", "docs/long-edited", "docs/typed"),
                DELETED, List.of("docs/extra", "docs/moved/"));

        List<Object> opened = Collections.synchronizedList(new ArrayList<>());
        assertThat(restore(observing("open", opened::add), new Options("docs/", true, true, 0)))
                .isEqualTo(changes);
        assertThat(list()).as("after a dry run").isEqualTo(listed);
        assertThat(opened)
                .containsExactlyInAnyOrder(
                        "docs/same", "docs/rewritten", "docs/edited", "docs/long-rewritten", "docs/long-edited");

        long base = snapshot();
        Entry equal = volume.stat("docs/rewritten", CALL).orElseThrow();
        assertThat(restore(volume, new Options("docs/", false, false, base))).doesNotContainKey(DELETED);
        assertThat(contents()).containsKey("docs/extra");
        assertThat(restore(volume, new Options("docs/", true, false, base))).isEqualTo(changes);
        expected.putAll(Map.of("outside", "new", "outside-extra", "new"));
        assertThat(contents()).isEqualTo(expected);
        assertThat(volume.stat("docs/rewritten", CALL)).contains(equal);
        assertThat(volume.stat("docs/typed", CALL).orElseThrow().getContentType())
                .isEmpty();

        volume.history().restore(new RestoreOptions(base, "", "redo"), CALL);
        assertThat(contents()).isEqualTo(before);
    }

    @Test
    void continuesAfterAnInterruptionAndKeepsNewerWrites() throws Exception {
        put("old", "early", "late", "late-lost", "plain");
        put(LONG, "late-long");
        backUp();
        put("new", "early", "late", "late-long", "plain", "extra", "late-extra", "z-extra");
        volume.delete("late-lost", ALWAYS, CALL);
        Options options = new Options("", true, false, snapshot());
        put("client", "early", "created");

        // The client writes after the comparison, so that only the preconditions protect its files.
        VolumeStore racing = Reflection.newProxy(VolumeStore.class, (proxy, method, arguments) -> {
            if (method.getName().equals("batches")) {
                put("client", "late", "late-lost", "late-extra");
            } else if (method.getName().equals("put")) {
                put("client", "late-long");
            } else if (method.getName().equals("delete") && arguments[0].equals("z-extra")) {
                throw new IllegalStateException("killed");
            }
            try {
                return method.invoke(volume, arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        });
        assertThatThrownBy(() -> restore(racing, options)).hasMessage("killed");
        Optional<Entry> restored = volume.stat("plain", CALL);

        assertThat(restore(volume, options))
                .isEqualTo(Map.of(
                        OVERWRITTEN, List.of("plain"),
                        DELETED, List.of("extra", "z-extra"),
                        SKIPPED, List.of("early", "late", "late-extra", "late-long", "late-lost")));
        assertThat(volume.stat("plain", CALL)).as("written once").isEqualTo(restored);
        Map<String, String> expected = new TreeMap<>(Map.of("plain", "old"));
        Stream.of("created", "early", "late", "late-extra", "late-long", "late-lost")
                .forEach(key -> expected.put(key, "client"));
        assertThat(contents()).isEqualTo(expected);
    }

    @Test
    void keepsFilesWhoseTagsChangedAfterTheSnapshot() throws Exception {
        put("old", "changed");
        backUp();
        put("new", "changed", "extra");
        Options options = new Options("", true, false, snapshot());
        List<MetadataItem> tags = List.of(
                MetadataItem.newBuilder().setName("tag").setValue("keep").build());
        for (String key : List.of("changed", "extra")) {
            volume.versions().setAttributes(key, VersionedStore.newest(), tags, List.of(), ALWAYS, CALL);
        }
        assertThat(restore(volume, options)).isEqualTo(Map.of(SKIPPED, List.of("changed", "extra")));
    }

    @Test
    void leavesLeasedAndLockedKeysAlone() throws Exception {
        put("old", "leased", "locked", "plain");
        backUp();
        Kv kv = CLUSTER.client().kv(volume.volume());
        long lease = kv.grantLease(Duration.ofHours(1), CALL).getId();
        ObjectLock hold = ObjectLock.newBuilder().setLegalHold(true).build();
        for (String suffix : List.of("", "-extra")) {
            kv.put("leased" + suffix, ByteString.copyFromUtf8("new"), new Kv.KvPutOptions("", lease, false), CALL);
            put(new PutOptions("locked" + suffix, "", List.of(), ALWAYS, List::of, List::of, hold), "new");
        }
        put("new", "plain");
        Map<String, String> expected = contents();
        expected.put("plain", "old");
        assertThat(restore(volume, new Options("", true, false, snapshot())))
                .isEqualTo(Map.of(
                        OVERWRITTEN, List.of("plain"),
                        SKIPPED, List.of("leased", "leased-extra"),
                        LOCKED, List.of("locked", "locked-extra")));
        assertThat(contents()).isEqualTo(expected);
    }

    @Test
    void damagedBackupRestoresTheRestAndDeletesNothing() throws Exception {
        put("old", "a/in-damaged-directory", "b/good");
        TestFiles.put(volume, "b/damaged", TestFiles.content("b", 200_000), CALL);
        backUp();
        put("new", "a/in-damaged-directory", "b/good", "b/damaged", "0-extra");
        Map<String, String> expected = contents();
        expected.put("b/good", "old");
        try (Stream<Path> paths = Files.walk(directory.resolve("data"))) {
            List<Path> packs = paths.filter(Files::isRegularFile)
                    .sorted(Comparator.comparingLong(path -> path.toFile().length()))
                    .toList();
            flipBit(packs.get(0), 20);
            flipBit(packs.get(1), (int) Files.size(packs.get(1)) / 2);
        }
        assertThat(restore(volume, new Options("", true, false, snapshot())))
                .isEqualTo(Map.of(OVERWRITTEN, List.of("b/good"), DAMAGED, List.of("a/*", "b/damaged")));
        assertThat(contents()).isEqualTo(expected);
    }

    @Test
    void backupThatLacksFilesDeletesNothing() throws Exception {
        put("old", "saved");
        backUp(VolumeBackup.MISSING + "=1");
        put("old", "was-unreadable");
        assertThat(restore(volume, new Options("", true, false, snapshot()))).containsOnlyKeys(UNCHANGED);
        assertThat(contents()).containsKey("was-unreadable");
    }

    @Test
    void comparesAndDeletesMoreThanAPage() throws Exception {
        putMany("old", 0, 1100);
        backUp();
        putMany("newer", 1050, 2200);
        Map<Outcome, List<String>> keys = restore(volume, new Options("", true, false, snapshot()));
        assertThat(keys).containsOnlyKeys(UNCHANGED, OVERWRITTEN, DELETED);
        assertThat(keys.get(OVERWRITTEN)).hasSize(50);
        VolumeUsage usage = volume.replication().read().getUsage();
        assertThat(usage.getEntries()).isEqualTo(1100);
        assertThat(usage.getLogicalBytes()).isEqualTo(1100 * "old".length());
    }

    private void putMany(String content, int from, int to) throws IOException {
        List<SmallFile> files = IntStream.range(from, to)
                .mapToObj(i -> new SmallFile(PutOptions.of("many/" + i), ByteString.copyFromUtf8(content)))
                .toList();
        for (List<SmallFile> batch : Workers.batches(files, file -> content.length())) {
            volume.batches().put(batch, CALL, (file, failure) -> {
                throw failure;
            });
        }
    }

    @Test
    void reportIsBounded() {
        RestoreReport report = new RestoreReport();
        for (int i = 0; i < 2000; i++) {
            report.add(ADDED, "k" + i);
            report.add(DELETED, "k".repeat(1024));
        }
        assertThat(report.count(ADDED)).isEqualTo(2000);
        assertThat(report.keys(ADDED)).hasSize(1000);
        assertThat(report.keys(DELETED)).hasSize(48);
    }

    /** Returns a view of the volume that reports the first argument of each call of a method. */
    private VolumeStore observing(String name, Consumer<Object> onCall) {
        return Reflection.newProxy(VolumeStore.class, (proxy, method, arguments) -> {
            if (method.getName().equals(name)) {
                onCall.accept(arguments[0]);
            }
            return method.invoke(volume, arguments);
        });
    }

    private static void flipBit(Path file, int offset) throws IOException {
        byte[] content = Files.readAllBytes(file);
        content[offset] ^= 1;
        Files.write(file, content);
    }

    private void put(String content, String... keys) throws IOException {
        for (String key : keys) {
            put(PutOptions.of(key), content);
        }
    }

    private void put(PutOptions options, String content) throws IOException {
        volume.put(options, new ByteArrayInputStream(content.getBytes(UTF_8)), content.length(), CALL);
    }

    private List<Entry> list() {
        return volume.list("", "", "", 1000, CALL).getEntriesList();
    }

    private Map<String, String> contents() throws IOException {
        Map<String, String> contents = new TreeMap<>();
        for (Entry entry : list()) {
            String key = entry.getKey();
            contents.put(key, key.endsWith("/") ? "" : new String(TestFiles.get(volume, key, CALL), UTF_8));
        }
        return contents;
    }

    private long snapshot() {
        return volume.history().createSnapshot("before", CALL).pin().getVersion();
    }

    private Repository open(Repository.Access access) throws IOException {
        return Repository.open(
                new TargetLocation(directory.toUri().toString(), Optional.empty(), Optional.empty(), Map.of()),
                "key",
                access);
    }

    private void backUp(String... tags) throws Exception {
        try (Repository repository = open(Repository.Access.APPEND)) {
            backup = new VolumeBackup(volume, repository, 0, 1e9)
                    .run(Instant.now(), "main", "kind: Volume\n", List.of(tags));
        }
    }

    /** Returns the keys by their outcome, without the outcomes that no key has. */
    private Map<Outcome, List<String>> restore(VolumeStore store, Options options) throws Exception {
        try (Repository repository = open(Repository.Access.READ)) {
            RestoreReport report = new InPlaceRestore(repository, backup, store, options).run();
            Map<Outcome, List<String>> keys = new EnumMap<>(Outcome.class);
            Stream.of(Outcome.values())
                    .filter(outcome -> report.count(outcome) > 0)
                    .forEach(outcome -> keys.put(outcome, report.keys(outcome)));
            return keys;
        }
    }
}
