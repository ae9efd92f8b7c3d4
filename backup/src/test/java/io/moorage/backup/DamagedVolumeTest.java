package io.moorage.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.reflect.Reflection;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.form.ClusterKeys;
import io.moorage.client.volume.VolumeStore;
import io.moorage.objectstore.TargetLocation;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.protocol.v1.VolumeSpec;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.TestFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups of a volume with unreadable files, and restores into it. */
class DamagedVolumeTest {
    private static final CallOptions CALL = CallOptions.DEFAULT;

    @TempDir
    Path directory;

    private InProcessCluster cluster;
    private VolumeStore volume;
    private Repository repository;

    @BeforeEach
    void start() throws Exception {
        cluster = new InProcessCluster(directory.resolve("cluster"), 1, Map.of());
        volume = cluster.volume("photos");
        repository = Repository.open(
                new TargetLocation(
                        directory.resolve("usb").toUri().toString(), Optional.empty(), Optional.empty(), Map.of()),
                "key",
                Repository.Access.APPEND);
    }

    @AfterEach
    void stop() throws IOException {
        repository.close();
        cluster.close();
    }

    @Test
    void aBackupStoresTheRestAndNamesEveryMissingFile() throws Exception {
        List<String> lost = new ArrayList<>(
                IntStream.range(0, 110).mapToObj(i -> "bad/\"" + i).toList());
        for (String key : lost) {
            TestFiles.put(volume, key, content(key), CALL);
        }
        damage(lost);
        TestFiles.put(volume, "good", content("good"), CALL);
        cluster.client().setClusterKeys(() -> ClusterKeys.parse(List.of("own " + "A".repeat(43) + "="), "keys"));
        edit(spec -> spec.getDefaultEncryptionBuilder().setKeyName(""));
        TestFiles.put(volume, "keyless", new byte[10], CALL);
        cluster.client().setClusterKeys(() -> ClusterKeys.NONE);
        lost.add("keyless");

        StoredBackup backup = backUp(volume);
        List<String> named = new ArrayList<>();
        MissingFiles.forEach(repository, backup, "", named::add);
        assertThat(named).containsExactlyInAnyOrderElementsOf(lost);
        assertThat(backup.tag(VolumeBackup.MISSING)).contains("111");
        VolumeStore restored = cluster.volume("restored");
        assertThat(new VolumeRestore(repository, backup).run(restored, "").entries())
                .isEqualTo(1);
        assertThat(TestFiles.get(restored, "good", CALL)).isEqualTo(content("good"));
    }

    @Test
    void anOutageOfTheVolumeIsNoMissingFile() {
        VolumeStore silent = Reflection.newProxy(VolumeStore.class, (proxy, method, arguments) -> {
            throw new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, "no leader");
        });
        assertThatThrownBy(() -> new FileAttempts(silent, CALL, () -> 0)
                        .read(new ListedVersion(Entry.newBuilder().setKey("a").build(), true), EntryReader::entry))
                .hasMessage("no leader");
    }

    @Test
    void aDiskThatIsUnpluggedDuringABackupIsNotReplacedByADirectory() throws IOException {
        Files.move(directory.resolve("usb"), directory.resolve("unplugged"));
        assertThatThrownBy(() -> backUp(volume)).hasMessageContaining("has disappeared");
        assertThat(directory.resolve("usb")).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRestoreReplacesAnUnreadableFile(boolean isKnown) throws Exception {
        TestFiles.put(volume, "ab", content("ab"), CALL);
        TestFiles.put(volume, "abc", content("abc"), CALL);
        backUp(volume);
        damage(List.of("ab"));
        if (isKnown) {
            assertThatThrownBy(() -> TestFiles.get(volume, "ab", CALL)).isInstanceOf(MoorageException.class);
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> !volume.unreadable("").entries().isEmpty());
        }
        StoredBackup later = backUp(volume);
        assertThat(later.tag(VolumeBackup.MISSING))
                .as("it has the file from the first backup")
                .isEmpty();

        RestoreReport report = restore(later, "ab*", isKnown ? 0 : ReadCheck.BUDGET_BYTES);
        assertThat(report.keys(RestoreReport.Outcome.OVERWRITTEN)).containsExactly("ab");
        assertThat(report.unread()).as("abc is read only within the budget").isEqualTo(isKnown ? 1 : 0);
        assertThat(TestFiles.get(volume, "ab", CALL)).isEqualTo(content("ab"));
    }

    @Test
    void hardLinksOfAnUnreadableFileBecomeOneNewFile() throws Exception {
        edit(spec -> spec.setMountable(true));
        await().atMost(Duration.ofMinutes(1))
                .until(
                        () -> volume.replication().read(),
                        found -> found.hasTree() && !found.getTree().getBuilding());
        List<String> names = List.of("a", "b", "c");
        byte[] content = content("linked");
        for (String name : names) {
            volume.put(
                    new PutOptions(
                            name,
                            "",
                            List.of(),
                            Precondition.newBuilder().setLinkTag(7).build(),
                            List::of),
                    new ByteArrayInputStream(content),
                    content.length,
                    CALL);
        }
        StoredBackup backup = backUp(volume);
        damage(List.of("linked"));
        volume.delete("a", Precondition.getDefaultInstance(), CALL);

        restore(backup, "a", ReadCheck.BUDGET_BYTES);
        assertThat(TestFiles.get(volume, "a", CALL)).isEqualTo(content);
        assertThat(restore(backup, "", ReadCheck.BUDGET_BYTES).keys(RestoreReport.Outcome.OVERWRITTEN))
                .containsExactly("b", "c");
        assertThat(TestFiles.get(volume, "c", CALL)).isEqualTo(content);
        assertThat(names.stream()
                        .map(name ->
                                volume.stat(name, CALL).orElseThrow().getPosix().getFileId())
                        .distinct())
                .hasSize(1);
    }

    private void edit(Consumer<VolumeSpec.Builder> change) {
        VolumeSpec.Builder spec = volume.replication().read().getSpec().toBuilder();
        change.accept(spec);
        cluster.client()
                .submit(
                        volume.volume().group(),
                        Command.newBuilder()
                                .setVolumeId(volume.volume().id())
                                .setUpdateVolume(UpdateVolume.newBuilder().setSpec(spec))
                                .build(),
                        CALL);
    }

    private StoredBackup backUp(VolumeStore source) throws Exception {
        return new VolumeBackup(source, repository, 0, 1e9).run(Instant.now(), "main", "kind: Volume\n", List.of());
    }

    private RestoreReport restore(StoredBackup backup, String prefix, long readBudgetBytes) throws Exception {
        long base = volume.history()
                .createSnapshot("before" + prefix.replace("*", ""), CALL)
                .pin()
                .getVersion();
        return new InPlaceRestore(
                        repository,
                        backup,
                        volume,
                        new InPlaceRestore.Options(prefix, false, false, base),
                        readBudgetBytes)
                .run();
    }

    private static byte[] content(String key) {
        byte[] content = new byte[70_000];
        new Random(key.hashCode()).nextBytes(content);
        return content;
    }

    /** Flips a bit wherever the node has stored the content of these keys. */
    private void damage(List<String> keys) throws IOException {
        for (Path file : DiskDamage.find(directory.resolve("cluster"), DiskDamage.EXTENTS)) {
            String stored = Files.readString(file, StandardCharsets.ISO_8859_1);
            for (String key : keys) {
                String piece = new String(content(key), 2000, 32, StandardCharsets.ISO_8859_1);
                for (int at = stored.indexOf(piece); at >= 0; at = stored.indexOf(piece, at + 1)) {
                    DiskDamage.flipBit(file, at);
                }
            }
        }
    }
}
