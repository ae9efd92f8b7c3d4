package io.moorage.mover.upkeep;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.moorage.admin.audit.VolumeCheck;
import io.moorage.admin.placement.SpaceBalance;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.mover.assignment.AssignedCluster;
import io.moorage.mover.assignment.StoreLocations;
import io.moorage.mover.jobs.ByteBudget;
import io.moorage.mover.jobs.JobKind;
import io.moorage.mover.jobs.JobRunner;
import io.moorage.mover.relocation.GroupMove;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.ClusterAccess;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.JobState;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.MoverAssignment;
import io.moorage.protocol.v1.SetClosed;
import io.moorage.protocol.v1.Upkeep;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestFiles;
import io.moorage.testkit.TestTree;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The jobs that the survey finds, on a real storage node, step by step with a fake clock. */
class UpkeepTest {
    private static final int FILES = 6;
    private static final int SIZE = 200_000;

    @TempDir
    static Path directory;

    private static InProcessCluster nodes;

    private final Deque<Runnable> steps = new ArrayDeque<>();
    private final AssignedCluster cluster =
            new AssignedCluster(nodes.client(), new StoreLocations(false), () -> this.now);
    private Instant now = Instant.now();
    private JobRunner runner;

    @BeforeAll
    static void start() throws Exception {
        nodes = new InProcessCluster(directory, 1, Map.of());
    }

    @AfterAll
    static void stop() {
        nodes.close();
    }

    /** Forgets all jobs without closing them, as a killed process does. */
    @BeforeEach
    void restart() {
        steps.clear();
        runner = new JobRunner(
                new ByteBudget(System::nanoTime),
                steps::add,
                () -> now.toEpochMilli() * 1_000_000,
                () -> now,
                new SimpleMeterRegistry());
        runner.add(new SurveyJob(cluster, runner, List.of(new ExtentWork(cluster))));
    }

    private void assign(long bytesPerSecond, Upkeep.Builder upkeep) {
        cluster.update(MoverAssignment.newBuilder()
                .setUpkeep(upkeep)
                .setAccess(ClusterAccess.newBuilder()
                        .addAllNodes(nodes.client().admin().addresses())
                        .setBytesPerSecond(bytesPerSecond))
                .build());
    }

    /** Lets 10 s pass, and makes the steps that are due until a condition holds. Returns whether it does. */
    private boolean runUntil(BooleanSupplier condition) {
        now = now.plusSeconds(10);
        for (runner.dispatch(); !steps.isEmpty() && !condition.getAsBoolean(); runner.dispatch()) {
            steps.remove().run();
        }
        return condition.getAsBoolean();
    }

    private Optional<JobStatus> job(JobKind kind) {
        return runner.list().stream()
                .filter(job -> job.getKind().equals(kind.label()))
                .findFirst();
    }

    private boolean hasMoved(JobKind kind) {
        return job(kind).filter(job -> job.getDoneBytes() > 0).isPresent();
    }

    private static VolumeStore fill(String name) throws IOException {
        VolumeStore store = nodes.volume(name);
        for (int i = 0; i < FILES; i++) {
            TestFiles.put(store, "f" + i, TestFiles.content("f" + i, SIZE), CallOptions.DEFAULT);
        }
        return store;
    }

    private static void assertWhole(VolumeStore store) throws IOException {
        for (int i = 0; i < FILES; i++) {
            assertThat(TestFiles.get(store, "f" + i, CallOptions.DEFAULT)).isEqualTo(TestFiles.content("f" + i, SIZE));
        }
        VolumeCheck check = VolumeCheck.run(nodes.client(), store.volume(), false);
        assertThat(check.references().getFaultsList()).isEmpty();
        assertThat(check.extents().lost()).isZero();
    }

    @Test
    void rewriteWaitsForItsBudgetAndSurvivesARestartAfterEachExtent() throws IOException {
        VolumeStore store = fill("rewritten");
        TestControlPlane.changeSettings(
                nodes.client(),
                "rewritten",
                spec -> spec.setForm(FormPolicy.newBuilder().setKeyGeneration(1)));
        assign(1, Upkeep.newBuilder().setPaused(true));
        assertThat(runUntil(() -> job(JobKind.REWRITE).isPresent())).isFalse();
        assign(0, Upkeep.newBuilder());
        assertThat(runUntil(() -> hasMoved(JobKind.REWRITE))).isFalse();
        assertThat(job(JobKind.REWRITE).orElseThrow().getWaitsFor()).isEqualTo(AssignedCluster.NO_BUDGET);
        assertThat(job(JobKind.REWRITE).orElseThrow().getLeftBytes()).isEqualTo(FILES * SIZE);

        // The only assignment grows old meanwhile, which does not stop a rewrite.
        assign(1, Upkeep.newBuilder());
        for (int left = FILES - 1; left >= 0; left--) {
            restart();
            await().atMost(Duration.ofMinutes(1))
                    .pollInSameThread()
                    .until(() -> runUntil(() -> hasMoved(JobKind.REWRITE)));
            assertThat(job(JobKind.REWRITE).orElseThrow().getMovedBytes()).isEqualTo(SIZE);
            assertThat(store.replication().read().getOutdatedExtents()).isEqualTo(left);
        }
        assertThat(runUntil(() -> job(JobKind.REWRITE).orElseThrow().getState() == JobState.JOB_STATE_DONE))
                .isTrue();
        assertWhole(store);
        await().atMost(Duration.ofMinutes(1))
                .pollInSameThread()
                .until(() -> runUntil(() -> job(JobKind.REWRITE).isEmpty()));
    }

    @Test
    void compactionFreesDeadBytesAndJoinsFragments() throws IOException {
        VolumeStore store = fill("compacted");
        TestTree tree = new TestTree(nodes.client(), store);
        long file = tree.create(TreePaths.ROOT_ID, "table", FileModes.REGULAR, "");
        tree.write(file, 0, TestFiles.content("table", 4 << 20));
        tree.link("table", "checkpoint");
        tree.write(file, 1000, TestFiles.content("most", 3 << 20));
        for (int i = 0; i < 40; i++) {
            tree.write(file, (3 << 20) + 8192L * i, TestFiles.content("page", 4096));
        }
        Entry before = store.stat("table", CallOptions.DEFAULT).orElseThrow();
        Map<String, String> files = TestTree.describe(store);
        assign(1, Upkeep.newBuilder());
        await().atMost(Duration.ofMinutes(1))
                .pollInSameThread()
                .until(() -> runUntil(() -> hasMoved(JobKind.COMPACTION)));
        restart();
        await().atMost(Duration.ofMinutes(1))
                .pollInSameThread()
                .until(() -> runUntil(() -> store.replication().read().getTree().getFragmentedFiles() == 0));
        try (EntryReader reader = store.open("table", CallOptions.DEFAULT).orElseThrow()) {
            assertThat(reader.entry().getVersion()).isEqualTo(before.getVersion());
            assertThat(reader.entry().getExtentsList())
                    .hasSizeLessThan(5)
                    .allMatch(extent -> extent.getStoredLength() < 4 << 20 || extent.getLength() == 4 << 20);
        }
        assertThat(TestTree.describe(store)).isEqualTo(files);
        assertWhole(store);
    }

    @Test
    void closedGroupIsEmptiedOnlyWhileTheOperatorSaysThatGroupsAreSettled() throws Exception {
        VolumeStore store = fill("moved");
        MoorageClient client = nodes.client();
        GroupId data = TestControlPlane.createGroup(client, new GroupId(new UUID(1, 1)));
        await().atMost(Duration.ofMinutes(1)).until(() -> cluster.describe().hasLeader(data));
        new GroupMove(
                        client,
                        cluster.describe(),
                        new SpaceBalance.Move(store.volume().group(), data, Long.MAX_VALUE, ""))
                .run(Pace.UNLIMITED);
        client.submit(
                data,
                Command.newBuilder()
                        .setSetClosed(SetClosed.newBuilder().setClosed(true))
                        .build(),
                CallOptions.DEFAULT);

        assign(1, Upkeep.newBuilder());
        assertThat(runUntil(() -> hasMoved(JobKind.REDUNDANCY))).isFalse();
        await().atMost(Duration.ofMinutes(1)).pollInSameThread().until(() -> {
            assign(1, Upkeep.newBuilder().setSettled(true));
            return runUntil(() -> hasMoved(JobKind.REDUNDANCY));
        });
        now = now.plus(AssignedCluster.FRESH_FOR);
        runUntil(() -> false);
        assertThat(job(JobKind.REDUNDANCY).orElseThrow().getWaitsFor()).isEqualTo(AssignedCluster.NO_FRESH_UPKEEP);

        await().atMost(Duration.ofMinutes(1)).pollInSameThread().until(() -> {
            restart();
            assign(1, Upkeep.newBuilder().setSettled(true));
            runUntil(() -> hasMoved(JobKind.REDUNDANCY));
            return client.extents().owners(data).stream().allMatch(owner -> owner.getExtents() == 0);
        });
        assertWhole(store);
    }
}
