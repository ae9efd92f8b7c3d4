package io.moorage.it.nodes;

import static io.moorage.testkit.TestFiles.content;
import static io.moorage.testkit.TestFiles.get;
import static io.moorage.testkit.TestFiles.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.moorage.admin.audit.VolumeCheck;
import io.moorage.client.CallOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.Append;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.Precondition;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.InProcessCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node salvages a group's only copy, and notices files that vanish under it. */
@NullMarked
class SalvageTest {
    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final CallOptions PATIENT = CallOptions.DEFAULT.withDeadline(LIMIT);

    private final InProcessCluster cluster;
    private final VolumeStore volume;
    private final Path state;

    SalvageTest(@TempDir Path directory) throws Exception {
        cluster = new InProcessCluster(directory, 1, Map.of());
        volume = cluster.volume("v");
        state = cluster.directory(0, volume.volume().group()).resolve("state");
        put(volume, "hit", content(30_000), PATIENT);
        put(volume, "small", content(5000), PATIENT);
        put(volume, "large", content(100_000), PATIENT);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void runningNodeLosesAtMostTheDamagedFile(boolean isLogPurged) throws Exception {
        stop(isLogPurged);
        DiskDamage.flipBit(
                DiskDamage.find(state, name -> name.endsWith(".blob")).get(0), 15_000);
        cluster.start(0);
        cluster.awaitReady("v");

        cluster.client().admin().startScrub(cluster.serviceAddresses().get(0), Instant.now());
        await().atMost(LIMIT).until(() -> Files.exists(cluster.directory(0).resolve("lost")));

        assertThat(get(volume, "small", PATIENT)).isEqualTo(content(5000));
        assertThat(get(volume, "large", PATIENT)).isEqualTo(content(100_000));
        if (isLogPurged) {
            assertThatThrownBy(() -> get(volume, "hit", PATIENT)).hasMessageContaining("content is lost");
            awaitReason("some files are lost");
            put(volume, "hit", content(30_000), PATIENT);
        }
        assertThat(get(volume, "hit", PATIENT)).isEqualTo(content(30_000));
        assertClean();
    }

    @Test
    void writesGoOnAfterACommandHasMetTheDamage() throws Exception {
        stop(true);
        DiskDamage.flipBit(
                DiskDamage.find(state, name -> name.endsWith(".blob")).get(0), 15_000);
        cluster.start(0);
        Command append = Command.newBuilder()
                .setVolumeId(volume.volume().id())
                .setAppend(Append.newBuilder()
                        .setKey("hit")
                        .setContent(Content.newBuilder().setInline(ByteString.copyFromUtf8("x"))))
                .build();

        assertThatThrownBy(() -> cluster.client().submit(volume.volume().group(), append, PATIENT))
                .hasMessageContaining("content is lost");

        put(volume, "after", content(5000), PATIENT);
        assertThat(get(volume, "small", PATIENT)).isEqualTo(content(5000));
    }

    @Test
    void lostNamesNeedConsentAndLeaveNotes() throws Exception {
        stop(true);
        for (Path table : DiskDamage.filesWith(state, "HEAD", "CHANGES")) {
            if (table.toString().endsWith(".sst")) {
                Files.delete(table);
            }
        }
        cluster.start(0);
        awaitReason("names from hit to small in volume 'v'");
        cluster.stop(0);
        Files.createFile(cluster.directory(0).resolve("accept-loss"));
        cluster.start(0);
        put(volume, "new", content(10), PATIENT);

        List<String> faults =
                VolumeCheck.run(cluster.client(), volume.volume(), true).faults();
        List<String> notes = Pattern.compile("lost\\+found [\\d.]+: (names from hit to small|bytes of lost files)")
                .matcher(faults.toString())
                .results()
                .map(note -> note.group())
                .distinct()
                .toList();
        assertThat(notes).as("%s", faults).hasSize(2);
        for (String note : notes) {
            assertThatThrownBy(() -> get(volume, note, PATIENT)).hasMessageContaining("content is lost");
            volume.delete(note, Precondition.getDefaultInstance(), PATIENT);
        }
        assertClean();
    }

    @Test
    void deletedStateIsNoticedAndReplayed() throws Exception {
        DiskDamage.deleteTree(state);

        awaitReason("were deleted");
        cluster.stop(0);
        cluster.start(0);
        assertThat(get(volume, "large", PATIENT)).isEqualTo(content(100_000));
    }

    @Test
    void aCopyByHardLinksStaysAsItWas(@TempDir Path copy) throws Exception {
        cluster.stop(0);
        Map<Path, byte[]> contents = new HashMap<>();
        for (Path file : DiskDamage.find(cluster.directory(0), name -> !name.equals("spare-space"))) {
            if (Files.isRegularFile(file)) {
                contents.put(
                        Files.createLink(copy.resolve(contents.size() + "-" + file.getFileName()), file),
                        Files.readAllBytes(file));
            }
        }

        cluster.start(0);
        put(volume, "large", content(200_000), PATIENT);
        cluster.stop(0);

        assertThat(contents).isNotEmpty();
        contents.forEach((link, bytes) -> assertThat(link).hasBinaryContent(bytes));
    }

    private void stop(boolean purgesLog) throws Exception {
        cluster.stop(0);
        if (purgesLog) {
            // A new term begins a new segment.
            cluster.start(0);
            get(volume, "small", PATIENT.withConsistency(Consistency.CONSISTENCY_STRONG));
            cluster.stop(0);
            for (Path segment : DiskDamage.find(cluster.directory(0), name -> name.startsWith("log_0-"))) {
                Files.delete(segment);
            }
        }
    }

    private void awaitReason(String part) {
        await().atMost(LIMIT)
                .ignoreExceptions()
                .untilAsserted(
                        () -> assertThat(cluster.replica(0, volume.volume().group())
                                        .orElseThrow()
                                        .getReason())
                                .contains(part));
    }

    private void assertClean() throws Exception {
        assertThat(VolumeCheck.run(cluster.client(), volume.volume(), true).faults())
                .isEmpty();
        cluster.awaitReady("v");
    }
}
