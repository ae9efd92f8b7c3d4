package io.moorage.it;

import static io.moorage.testkit.TestFiles.content;
import static io.moorage.testkit.TestFiles.get;
import static io.moorage.testkit.TestFiles.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.moorage.admin.audit.ContentCheck;
import io.moorage.admin.audit.VolumeCheck;
import io.moorage.admin.lifecycle.UploadDirectory;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.rpc.GroupDirectory;
import io.moorage.client.volume.VolumeStore;
import io.moorage.client.volume.VolumeStore.UnreadableEntries;
import io.moorage.crds.VolumeSpec.CloneSource;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Role;
import io.moorage.protocol.v1.ScrubInfo;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.VolumeSpec;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.Healer;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.TestControlPlane;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Scrubs find corrupt bytes that no client reads, and have them repaired from other replicas. */
class ScrubTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final int NODE = 1;
    private static final int LARGE = 3_000_000;

    @TempDir
    Path directory;

    private InProcessCluster cluster;
    private VolumeStore volume;
    private Instant due = Instant.now().minusSeconds(100);

    @BeforeEach
    void start() throws Exception {
        cluster = new InProcessCluster(directory, 3, Map.of());
        volume = cluster.volume("v");
        for (int i = 0; i < 3; i++) {
            put(volume, "large-" + i, content(LARGE + i), CallOptions.DEFAULT);
            put(volume, "small-" + i, content(5000 + i), CallOptions.DEFAULT);
        }
        cluster.awaitReady("v");
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void corruptExtentIsFoundAndRepairedWithoutARead() throws Exception {
        ScrubInfo before = scrub();
        assertThat(before.getBad()).isZero();
        assertThat(before.getBytes()).isGreaterThan(3 * LARGE);
        DiskDamage.flipBit(largest(".ext"), 1_000_000);
        assertThat(scrub().getBad()).isEqualTo(1);
        cluster.awaitReady("v");
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(scrub().getBad())
                        .as("corrupt copies after the repair")
                        .isZero());
    }

    @Test
    void aCheckAsksANodeThatHasReturnedWhileTheClientWasIdle() throws Exception {
        GroupDirectory groups = cluster.client().directory();
        cluster.stop(NODE);
        await().atMost(LIMIT).until(() -> groups.recentSnapshot().answering().size() == 2);
        cluster.start(NODE);
        // A snapshot that is younger than 200 ms is not renewed.
        await().pollDelay(Duration.ofMillis(200))
                .atMost(LIMIT)
                .until(() -> groups.presentSnapshot().answering().size() == 3);

        ContentCheck first = ContentCheck.step(cluster.client(), volume.volume(), "");
        assertThat(first.skipped()).noneMatch(reason -> reason.endsWith("does not answer"));
    }

    @Test
    void aNodeScrubsWithoutARequest() throws Exception {
        long created = node().getVerifiedMs();
        cluster.stop(NODE);
        DiskDamage.flipBit(largest(".ext"), 1_000_000);
        cluster.configure(NODE, "MOORAGE_SCRUB_INTERVAL", "1s");
        cluster.start(NODE);
        await().pollInterval(Duration.ofMillis(20)).atMost(LIMIT).until(() -> node().getVerifiedMs() > created);
        await().atMost(LIMIT)
                .until(() -> info().getFinishedMs() > 0
                        && info().getBad() == 0
                        && replica().getMissingExtents() == 0);
        cluster.stop(0);
        await().atMost(LIMIT)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(VolumeCheck.run(cluster.client(), volume.volume(), false)
                                .faults())
                        .contains("node node-0 does not answer, so its copies were not checked"));
        cluster.stop(2);
        assertThat(get(volume, "large-0", CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_EVENTUAL)))
                .isEqualTo(content(LARGE));
    }

    @Test
    void filesThatAreCorruptOnAllDisksAreReported() throws Exception {
        assertThat(unreadable()).isEmpty();
        for (int node = 0; node < 3; node++) {
            for (Path file : DiskDamage.find(replicaDirectory(node), DiskDamage.EXTENTS)) {
                for (long at = 100_000; at < Files.size(file); at += 200_000) {
                    DiskDamage.flipBit(file, at);
                }
            }
        }
        ContentCheck read = ContentCheck.step(cluster.client(), volume.volume(), "");
        assertThat(read.badCopies()).isGreaterThanOrEqualTo(9);
        assertThat(read.skipped()).isEmpty();
        assertThat(read.next()).isEmpty();
        assertThat(VolumeCheck.run(cluster.client(), volume.volume(), false).unreadableKeys())
                .containsExactly("large-0", "large-1", "large-2");

        // A restart must not make a node forget the damage.
        cluster.stop(NODE);
        cluster.start(NODE);
        await().atMost(LIMIT).ignoreExceptions().until(() -> replica().getUnavailableExtents() >= 3);
        await().atMost(LIMIT)
                .untilAsserted(() ->
                        assertThat(cluster.status("v").reason()).contains("files may be unreadable", "moorage fsck v"));
        assertThat(volume.unreadable("large-1").entries())
                .extracting(Entry::getKey)
                .containsExactly("large-2");
        put(volume, "large-1", content(LARGE), CallOptions.DEFAULT);
        assertThat(unreadable()).containsExactly("large-0", "large-2");
        cluster.stop(NODE);
        assertThat(ContentCheck.step(cluster.client(), volume.volume(), "").unverified())
                .isGreaterThanOrEqualTo(2);
        UnreadableEntries without = volume.unreadable("");
        assertThat(without.silent()).singleElement().asString().startsWith("node-" + NODE);
        assertThat(without.entries()).hasSize(2);

        // The lost files must not keep the others from getting their third copy again.
        DiskDamage.deleteTree(cluster.directory(NODE));
        cluster.start(NODE);
        try (Healer healer = new Healer(cluster.client())) {
            await().atMost(LIMIT)
                    .ignoreExceptions()
                    .until(() -> replica().getMembersCount() == 3
                            && replica().getMissingExtents() == 2
                            && replica().getUnavailableExtents() == 2);
        }
    }

    @Test
    void aCheckNamesLostFilesWhereverTheyCanBeRead() throws Exception {
        CallOptions call = CallOptions.DEFAULT;
        Precondition always = Precondition.getDefaultInstance();
        FakeOperator.createClone(
                cluster.client(),
                new CloneSource("v", null, null),
                VolumeSpec.newBuilder().setName("clone").build());
        VolumeRef clone = TestControlPlane.reference(cluster.status("clone"));
        volume.delete("large-0", always, call);
        volume.history().createSnapshot("before", call);
        volume.delete("large-1", always, call);
        TestControlPlane.changeSettings(cluster.client(), "v", spec -> spec.setHistoryWindowMs(3_600_000));
        put(volume, "recent", content(100_000), call);
        volume.delete("recent", always, call);
        TestControlPlane.setVersioning(cluster.client(), volume.volume(), VersioningState.VERSIONING_STATE_ENABLED);
        long replaced = volume.stat("large-2", call).orElseThrow().getVersion();
        put(volume, "large-2", content(10), call);
        UploadDirectory upload = new UploadDirectory("a/film", UploadDirectory.newId(Instant.now()));
        put(volume.hidden(), upload.path() + "upload", content(0), call);
        put(volume.hidden(), upload.path() + "00001", content(100_000), call);
        cluster.awaitReady("v");
        assertThat(CheckVerdict.isClean(VolumeCheck.run(cluster.client(), volume.volume(), false)))
                .isTrue();

        for (int node = 0; node < 3; node++) {
            for (Path file : DiskDamage.find(replicaDirectory(node), DiskDamage.EXTENTS)) {
                for (long at = 20_000; at < Math.min(Files.size(file), 4L * LARGE); at += 50_000) {
                    DiskDamage.flipBit(file, at);
                }
            }
        }
        for (VolumeRef each : List.of(volume.volume(), clone)) {
            String after = "";
            do {
                after = ContentCheck.step(cluster.client(), each, after).next();
            } while (!after.isEmpty());
        }

        VolumeCheck check = VolumeCheck.run(cluster.client(), volume.volume(), false);
        assertThat(CheckVerdict.isClean(check)).isFalse();
        assertThat(check.unreadableKeys()).isEmpty();
        assertThat(check.unreadableElsewhere())
                .containsExactlyInAnyOrder(
                        "large-1 cannot be read in snapshot 'before'",
                        "large-2 cannot be read in snapshot 'before'",
                        "large-2 cannot be read in the noncurrent version " + replaced,
                        "recent cannot be read in the history window",
                        "a/film cannot be read in multipart upload " + upload.id());
        assertThat(VolumeCheck.run(cluster.client(), clone, false).unreadableKeys())
                .containsExactly("large-0", "large-1", "large-2");
        assertThatThrownBy(() -> volume.unreadable("\u0001?")).hasMessageContaining("startAfter");

        volume.history().createSnapshot("during", call);
        volume.hidden().delete(upload.path() + "00001", always, call);
        assertThat(VolumeCheck.run(cluster.client(), volume.volume(), false).unreadableElsewhere())
                .contains(
                        "a/film cannot be read in snapshot 'during', from the time of multipart upload " + upload.id());
    }

    @Test
    void copiesThatAreDamagedInDifferentPlacesOrDeletedWhileOpenAreRepaired() throws Exception {
        for (int node = 0; node < 3; node++) {
            for (Path file : DiskDamage.find(replicaDirectory(node), DiskDamage.EXTENTS)) {
                DiskDamage.flipBit(file, 300_000 + 700_000L * node);
            }
        }
        assertThat(ContentCheck.step(cluster.client(), volume.volume(), "").badCopies())
                .isPositive();
        assertThat(VolumeCheck.run(cluster.client(), volume.volume(), false).unreadableKeys())
                .isEmpty();
        cluster.awaitReady("v");

        for (int node = 0; node < 3; node++) {
            for (Path file : DiskDamage.find(replicaDirectory(node), DiskDamage.EXTENTS)) {
                Files.delete(file);
            }
        }
        assertThat(ContentCheck.step(cluster.client(), volume.volume(), "").badCopies())
                .isPositive();
        await().atMost(LIMIT)
                .until(() ->
                        ContentCheck.step(cluster.client(), volume.volume(), "").badCopies() == 0);
        assertThat(DiskDamage.find(replicaDirectory(NODE), DiskDamage.EXTENTS)).isNotEmpty();
        for (int i = 0; i < 3; i++) {
            assertThat(get(volume, "large-" + i, CallOptions.DEFAULT)).isEqualTo(content(LARGE + i));
        }
    }

    private List<String> unreadable() {
        UnreadableEntries found = volume.unreadable("");
        assertThat(found.silent()).isEmpty();
        assertThat(found.next()).isEmpty();
        return found.entries().stream().map(Entry::getKey).toList();
    }

    @Test
    void replicaWithCorruptInlineValuesIsRebuilt() throws Exception {
        // A stop flushes the state to files.
        cluster.stop(NODE);
        cluster.start(NODE);
        cluster.awaitReady("v");
        Path blobs = largest(".blob");
        DiskDamage.flipBit(blobs, Files.size(blobs) / 2);
        assertThat(scrub().getBad()).isEqualTo(1);
        assertThat(replica().getState()).isEqualTo(ReplicaState.REPLICA_STATE_DAMAGED);
        try (Healer healer = new Healer(cluster.client())) {
            await().atMost(LIMIT)
                    .until(() -> replica().getState() == ReplicaState.REPLICA_STATE_READY
                            && replica().getMembersCount() == 3);
        }
        assertThat(scrub().getBad()).isZero();
    }

    @Test
    void aLeaderThatCannotReadASmallFileMakesWayForAnother() throws Exception {
        cluster.stop(NODE);
        Path blobs = largest(".blob");
        DiskDamage.flipBit(blobs, Files.size(blobs) / 2);
        cluster.start(NODE);
        cluster.awaitReady("v");
        await().atMost(LIMIT).ignoreExceptions().until(() -> {
            cluster.client()
                    .admin()
                    .transferLeadership(volume.volume().group(), Optional.of(node().getId()), Duration.ofSeconds(5));
            return replica().getRole() == Role.ROLE_LEADER;
        });

        for (int i = 0; i < 3; i++) {
            assertThat(get(
                            volume,
                            "small-" + i,
                            CallOptions.DEFAULT
                                    .withConsistency(Consistency.CONSISTENCY_STRONG)
                                    .withDeadline(LIMIT)))
                    .isEqualTo(content(5000 + i));
        }
        assertThat(replica().getState()).isEqualTo(ReplicaState.REPLICA_STATE_DAMAGED);
    }

    @Test
    void scrubResumesAfterARestartAndOnlyOneRunsAtATime() throws Exception {
        cluster.stop(NODE);
        cluster.configure(NODE, "MOORAGE_SCRUB_BYTES_PER_SECOND", "64KiB");
        cluster.start(NODE);
        cluster.client().admin().startScrub(address(), due);
        await().atMost(LIMIT).until(() -> info().getBytes() >= LARGE);
        cluster.client().admin().startScrub(address(), due.plusSeconds(1));
        ScrubInfo slow = info();
        assertThat(slow.getFinishedMs()).isZero();
        assertThat(slow.getDueMs()).isEqualTo(due.plusSeconds(1).toEpochMilli());
        cluster.stop(NODE);
        cluster.configure(NODE, "MOORAGE_SCRUB_BYTES_PER_SECOND", "1GiB");
        cluster.start(NODE);
        await().atMost(LIMIT).until(() -> info().getFinishedMs() > 0);
        assertThat(info().getStartedMs()).isEqualTo(slow.getStartedMs());
        assertThat(info().getBytes()).isBetween(3L * LARGE, 4L * LARGE);
        cluster.client().admin().startScrub(address(), due.plusSeconds(1));
        assertThat(info().getFinishedMs()).as("repeated request").isPositive();
        assertThatThrownBy(() -> cluster.client()
                        .admin()
                        .startScrub(address(), Instant.now().plusSeconds(86_400)))
                .isInstanceOf(MoorageException.class)
                .hasMessageContaining("clock");
    }

    private ScrubInfo scrub() {
        due = due.plusSeconds(1);
        cluster.client().admin().startScrub(address(), due);
        return await().atMost(LIMIT)
                .until(this::info, info -> info.getDueMs() == due.toEpochMilli() && info.getFinishedMs() > 0);
    }

    private ScrubInfo info() {
        return node().getScrub();
    }

    private NodeInfo node() {
        return cluster.client().admin().describe(Duration.ofSeconds(5)).stream()
                .filter(view -> view.address().equals(address()))
                .flatMap(view -> view.info().stream())
                .findFirst()
                .orElseThrow();
    }

    private String address() {
        return cluster.client().admin().addresses().get(NODE);
    }

    private ReplicaInfo replica() {
        return cluster.replica(NODE, volume.volume().group()).orElseThrow();
    }

    private Path replicaDirectory(int node) {
        return cluster.directory(node, volume.volume().group());
    }

    private Path largest(String suffix) throws IOException {
        return DiskDamage.find(replicaDirectory(NODE), name -> name.endsWith(suffix)).stream()
                .max(Comparator.comparingLong(file -> file.toFile().length()))
                .orElseThrow();
    }
}
