package io.moorage.it.nodes;

import static io.moorage.testkit.TestFiles.content;
import static io.moorage.testkit.TestFiles.get;
import static io.moorage.testkit.TestFiles.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.moorage.admin.audit.VolumeCheck;
import io.moorage.admin.membership.GroupRecovery;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.DamagedReplicas;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Append;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Content;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.Healer;
import io.moorage.testkit.InProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Most replicas of a group have a damaged state, so that none of them can wait for a healthy majority. */
@NullMarked
class DamagedMajorityTest {
    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final CallOptions PATIENT = CallOptions.DEFAULT.withDeadline(LIMIT);
    private static final List<Integer> NODES = List.of(0, 1, 2);
    private static final int SIZE = 20_000;

    private final InProcessCluster cluster;
    private final VolumeStore volume;
    private final GroupId group;

    DamagedMajorityTest(@TempDir Path directory) throws Exception {
        cluster = new InProcessCluster(directory, 3, Map.of("MOORAGE_RAFT_ELECTION_TIMEOUT", "700ms"));
        volume = cluster.volume("v");
        group = volume.volume().group();
        for (int file : NODES) {
            put(volume, "f" + file, content(SIZE + file), PATIENT);
        }
        await().atMost(LIMIT)
                .until(() -> snapshot()
                        .group(group)
                        .filter(found -> found.leader().isPresent()
                                && found.replicas().values().stream().allMatch(replica -> replica.getEntries() == 3))
                        .isPresent());
        NODES.forEach(cluster::stop);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void eachReplicaFetchesTheSmallFileThatItCannotRead() throws Exception {
        for (int node : NODES) {
            DiskDamage.flipBit(blob(node), node * SIZE + SIZE / 2);
        }
        startAll();

        try (Healer healer = new Healer(cluster.client())) {
            await().atMost(LIMIT)
                    .ignoreExceptions()
                    .until(() -> VolumeCheck.run(cluster.client(), volume.volume(), true)
                                    .faults()
                                    .isEmpty()
                            && isHealthy(group));
        }
        assertAllFilesRead(volume);
    }

    @Test
    void groupIsRecoveredAfterACommandHasStoppedAllReplicas() throws Exception {
        for (int node : NODES) {
            DiskDamage.flipBit(blob(node), SIZE / 2);
        }
        startAll();
        assertThat(get(volume, "f1", PATIENT)).isEqualTo(content(SIZE + 1));
        Command append = Command.newBuilder()
                .setVolumeId(volume.volume().id())
                .setAppend(Append.newBuilder()
                        .setKey("f0")
                        .setContent(Content.newBuilder().setInline(ByteString.copyFromUtf8("x"))))
                .build();
        assertThatThrownBy(() ->
                        cluster.client().submit(group, append, CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(3))))
                .isInstanceOf(MoorageException.class);

        VolumeStore recovered = followAdvice(1);

        assertThat(get(recovered, "f0", PATIENT)).startsWith(content(SIZE));
        assertThat(get(recovered, "f2", PATIENT)).isEqualTo(content(SIZE + 2));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void groupIsRecoveredIfMostStatesDoNotOpen(int damaged) throws Exception {
        for (int node = 0; node < damaged; node++) {
            for (Path table : DiskDamage.find(state(node), name -> name.endsWith(".sst"))) {
                Files.delete(table);
            }
        }
        startAll();

        VolumeStore recovered = followAdvice(2);
        cluster.stop(2);
        Files.write(cluster.directory(2).resolve("successions").resolve(group.toString()), new byte[] {-1});
        cluster.start(2);
        assertAllFilesRead(recovered);
        await().atMost(LIMIT).until(() -> isHealthy(recovered.volume().group()));
    }

    /** Recovers the group as the status says, and waits until it has three healthy members again. */
    private VolumeStore followAdvice(int leastLost) throws IOException {
        ClusterSnapshot status = await().atMost(LIMIT)
                .until(
                        this::snapshot,
                        seen -> seen.group(group)
                                .flatMap(found -> new DamagedReplicas(found).advice())
                                .isPresent());
        DamagedReplicas damaged = new DamagedReplicas(status.group(group).orElseThrow());
        String advice = damaged.advice().orElseThrow();
        Set<String> lost = Set.of(advice.replaceAll(".*--lost ([^`]+)`.*", "$1").split(",", -1));
        GroupRecovery plan = GroupRecovery.plan(status, group, lost);
        assertThat(plan.excluded()).hasSize(2);
        // The last replica keeps running if the others stop before it learns that the command is committed. It is then
        // not named as lost.
        assertThat(lost)
                .as(advice)
                .hasSizeGreaterThanOrEqualTo(leastLost)
                .containsExactlyInAnyOrderElementsOf(plan.excluded().stream()
                        .filter(member -> damaged.log(member).isPresent())
                        .map(Members::nameOf)
                        .toList());
        GroupId successor = cluster.client().admin().recoverGroup(plan.survivorAddress(), group, plan.excluded());
        try (Healer healer = new Healer(cluster.client())) {
            await().atMost(LIMIT).until(() -> isHealthy(successor));
        }
        for (int node : NODES) {
            await().atMost(LIMIT).until(() -> cluster.replica(node, group).isEmpty());
        }
        VolumeRef former = volume.volume();
        VolumeStore recovered =
                cluster.client().store(new VolumeRef(former.name(), successor, former.id(), former.consistency()));
        put(recovered, "new", content(SIZE), PATIENT);
        return recovered;
    }

    private static void assertAllFilesRead(VolumeStore store) throws IOException {
        for (int file : NODES) {
            assertThat(get(store, "f" + file, PATIENT)).isEqualTo(content(SIZE + file));
        }
    }

    private boolean isHealthy(GroupId id) {
        return snapshot()
                .group(id)
                .filter(found -> found.leader().isPresent() && found.count(ReplicaHealth.HEALTHY) == NODES.size())
                .isPresent();
    }

    private ClusterSnapshot snapshot() {
        return new ClusterSnapshot(cluster.client().admin().describe(Duration.ofSeconds(2)));
    }

    private void startAll() throws Exception {
        for (int node : NODES) {
            cluster.start(node);
        }
    }

    private Path state(int node) {
        return cluster.directory(node, group).resolve("state");
    }

    private Path blob(int node) throws IOException {
        return DiskDamage.find(state(node), name -> name.endsWith(".blob")).get(0);
    }
}
