package io.moorage.it.nemesis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.volume.MoorageClient;
import io.moorage.it.nemesis.cluster.CrashPoint;
import io.moorage.it.nemesis.cluster.ExtentWorker;
import io.moorage.it.nemesis.cluster.NodeCluster;
import io.moorage.it.nemesis.cluster.NodeHandle;
import io.moorage.it.nemesis.history.Timeline;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Precondition;
import io.moorage.testkit.TestFiles;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Kills the leader at every {@link CrashPoint} of a put, from the first byte on its disk to the answer. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs all addresses of 127.0.0.0/8, and POSIX signals")
class LeaderKilledAtEachStepTest {
    private static final int SIZE = 300_000;
    private static final List<CrashPoint> LOG_STEPS =
            List.of(CrashPoint.LOG_WRITTEN, CrashPoint.LOG_SYNCED, CrashPoint.COMMITTED, CrashPoint.APPLIED);
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final CallOptions PATIENT = CallOptions.DEFAULT.withDeadline(LIMIT);
    private static final Precondition ABSENT =
            Precondition.newBuilder().setMustNotExist(true).build();

    @TempDir
    Path directory;

    @Test
    void acknowledgedFileIsCompleteAndOthersAreCompleteOrAbsent() throws Exception {
        try (NodeCluster cluster = new NodeCluster(directory, 3, 1, node -> Map.of(), new Timeline())) {
            for (CrashPoint point : CrashPoint.values()) {
                cluster.awaitCaughtUp();
                NodeHandle leader = cluster.leader().orElseThrow();
                leader.dieAt(point);
                byte[] content = TestFiles.content(point.name(), SIZE);
                boolean acknowledged = create(cluster, point, content);
                // The leader may die only now, if it syncs its extent after a majority without it acknowledged the put.
                assertPossible(acknowledged, read(cluster, point), content, point);
                await(point.name()).atMost(LIMIT).until(() -> !leader.isRunning());
                byte[] survivor = read(cluster, point);
                assertPossible(acknowledged, survivor, content, point);
                cluster.startAll();
                cluster.awaitCaughtUp();
                for (NodeHandle node : cluster.nodes()) {
                    try (MoorageClient client = cluster.newClientOf(node)) {
                        assertThat(read(client, cluster, point, Consistency.CONSISTENCY_EVENTUAL))
                                .as("at %s after death at %s", node.name(), point)
                                .isEqualTo(survivor);
                    }
                }
            }
        }
    }

    /**
     * The leader of the home group dies while an extent moves to a data group, and that of the data group while the extent is freed
     * there.
     */
    @Test
    void movedFileIsCompleteAndADeletedOneLeavesNothing() throws Exception {
        try (NodeCluster cluster = new NodeCluster(directory, 4, 1, node -> Map.of(), new Timeline())) {
            ExtentWorker worker = cluster.extentWorker();
            worker.close();
            GroupId home = cluster.volume().group();
            GroupId data = cluster.groups().get(1);
            for (CrashPoint point : LOG_STEPS) {
                cluster.awaitCaughtUp();
                byte[] content = TestFiles.content(point.name(), SIZE);
                assertThat(create(cluster, point, content)).isTrue();
                for (GroupId group : cluster.groups()) {
                    if (!group.equals(home) && !group.equals(data)) {
                        worker.moveAll(group, home);
                    }
                }
                worker.moveAll(data, home);
                kill(cluster, home, point, () -> worker.moveAll(home, data));
                assertThat(read(cluster, point))
                        .as("moved, killed at %s", point)
                        .isEqualTo(content);
                kill(cluster, data, point, () -> {
                    cluster.clients()
                            .get(0)
                            .store(cluster.volume())
                            .delete(point.name(), Precondition.getDefaultInstance(), PATIENT);
                    worker.releaseAll();
                });
            }
            assertThat(worker.finish()).isEmpty();
        }
    }

    /** Lets the leader of a group die at a step of what an action does, and starts it again. */
    private static void kill(NodeCluster cluster, GroupId group, CrashPoint point, Runnable action) throws Exception {
        NodeHandle leader = cluster.leader(group).orElseThrow();
        leader.dieAtAnyCommand(point);
        action.run();
        await(point.name()).atMost(LIMIT).until(() -> !leader.isRunning());
        cluster.startAll();
        cluster.awaitCaughtUp();
    }

    private static void assertPossible(boolean acknowledged, byte[] found, byte[] content, CrashPoint point) {
        assertThat(found).as("acknowledged at %s: %s", point, acknowledged).isIn(content, new byte[0]);
        assertThat(found.length > 0 || !acknowledged)
                .as("acknowledged, killed at %s", point)
                .isTrue();
    }

    /**
     * Returns whether the put was acknowledged. It must not fail because the file exists: that would be its own first
     * attempt, which the client repeated.
     */
    private static boolean create(NodeCluster cluster, CrashPoint point, byte[] content) throws IOException {
        try {
            cluster.clients()
                    .get(0)
                    .store(cluster.volume())
                    .put(
                            new PutOptions(point.name(), "", List.of(), ABSENT, List::of),
                            new ByteArrayInputStream(content),
                            SIZE,
                            PATIENT);
            return true;
        } catch (MoorageException e) {
            assertThat(e.code())
                    .as("%s: %s", point, e.getMessage())
                    .isNotEqualTo(ErrorCode.ERROR_CODE_PRECONDITION_FAILED);
            System.out.println("not acknowledged at " + point + ": " + e.getMessage());
            return false;
        }
    }

    private static byte[] read(NodeCluster cluster, CrashPoint point) throws IOException {
        return read(cluster.clients().get(0), cluster, point, Consistency.CONSISTENCY_STRONG);
    }

    /** Returns the content; empty if the file does not exist. */
    private static byte[] read(MoorageClient client, NodeCluster cluster, CrashPoint point, Consistency consistency)
            throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (EntryReader reader = client.store(cluster.volume())
                .open(point.name(), PATIENT.withConsistency(consistency))
                .orElse(null)) {
            if (reader != null) {
                reader.transferTo(0, reader.entry().getSize(), out);
            }
        }
        return out.toByteArray();
    }
}
