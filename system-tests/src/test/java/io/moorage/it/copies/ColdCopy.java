package io.moorage.it.copies;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.moorage.admin.places.Places;
import io.moorage.client.VolumeRef;
import io.moorage.mover.assignment.AssignedCluster;
import io.moorage.mover.assignment.StoreLocations;
import io.moorage.mover.jobs.ByteBudget;
import io.moorage.mover.jobs.JobRunner;
import io.moorage.mover.upkeep.ColdWork;
import io.moorage.mover.upkeep.SurveyJob;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.MoverAssignment;
import io.moorage.protocol.v1.VolumeWish;
import io.moorage.testkit.MemoryObjectStore;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A cold store, to which the mover's jobs offload all long files, and from which they recall them. */
final class ColdCopy implements CopyKind {
    private static final ByteString STORE = ColdPlaces.id("archive", "s3://archive");

    /** All scenes share it, because their volumes stay in one cluster. */
    private static final FailingStore OBJECTS = new FailingStore();

    /** Fails some of the next writes, before or after their effect. */
    private static final class FailingStore extends MemoryObjectStore {
        final Queue<Boolean> failures = new ConcurrentLinkedQueue<>();

        @Override
        public void write(String name, byte[] content, int length) throws IOException {
            failIfDrawn();
            super.write(name, content, length);
            failIfDrawn();
        }

        private void failIfDrawn() throws IOException {
            if (Boolean.TRUE.equals(failures.poll())) {
                throw new IOException("the connection was reset");
            }
        }
    }

    private final CopyScene scene;
    private final Deque<Runnable> steps = new ArrayDeque<>();
    private final AssignedCluster assigned;
    private final JobRunner runner;
    private Instant now = Instant.now();
    private boolean offloads = true;

    ColdCopy(CopyScene scene) {
        this.scene = scene;
        this.assigned = new AssignedCluster(scene.client, new StoreLocations(false), () -> now);
        this.runner = new JobRunner(
                new ByteBudget(System::nanoTime),
                steps::add,
                () -> now.toEpochMilli() * 1_000_000,
                () -> now,
                new SimpleMeterRegistry());
        scene.client.coldTier().connect(id -> OBJECTS);
        runner.add(new SurveyJob(assigned, runner, List.of(new ColdWork(assigned, runner))));
    }

    /** Lets the store fail, changes files between the steps of the jobs, and may remove the volume's tiering or add it again. */
    @Override
    public void disturb() throws IOException {
        offloads ^= scene.random.nextBoolean();
        scene.random.ints(4, 0, 2).forEach(bit -> OBJECTS.failures.add(bit == 1));
        assign();
        runner.dispatch();
        for (int left = scene.random.nextInt(6); left > 0 && !steps.isEmpty(); left--) {
            steps.remove().run();
            runner.dispatch();
        }
        scene.change(scene.source);
    }

    @Override
    public void heal() {
        offloads = true;
    }

    @Override
    public boolean update() {
        await().pollInSameThread().atMost(Duration.ofMinutes(1)).until(() -> {
            pass();
            return scene.source.list("", "", "", 1000, CopyScene.CALL).getEntriesList().stream()
                    .filter(entry -> entry.getSize() > StoreLimits.MAX_INLINE_BYTES)
                    .map(entry ->
                            scene.source.stat(entry.getKey(), CopyScene.CALL).orElseThrow())
                    .allMatch(entry -> (entry.getColdBytes() > 0) == offloads);
        });
        return true;
    }

    /** Lets the grace period of cold objects pass, and makes all steps that are due. */
    private void pass() {
        assign();
        for (runner.dispatch(); !steps.isEmpty(); runner.dispatch()) {
            steps.remove().run();
        }
    }

    private void assign() {
        now = now.plus(Places.COLD_GRACE);
        VolumeRef volume = scene.source.volume();
        MoverAssignment.Builder assignment = MoverAssignment.newBuilder();
        assignment
                .getAccessBuilder()
                .addAllNodes(scene.client.admin().addresses())
                .setBytesPerSecond(1 << 30)
                .addColdStoresBuilder()
                .setId(STORE)
                .setDeclared(true);
        VolumeWish.Builder wish = assignment
                .getUpkeepBuilder()
                .setSettled(true)
                .addVolumesBuilder()
                .setName(volume.name())
                .setGroupId(volume.group().toBytes())
                .setVolumeId(volume.id());
        if (offloads) {
            wish.getTieringBuilder()
                    .setStore(STORE)
                    .setMayOffloadUntilMs(Long.MAX_VALUE)
                    .getRuleBuilder()
                    .setAfterMs(1);
        }
        assigned.update(assignment.build());
    }

    @Override
    public Map<String, Entry> read() throws IOException {
        return CopyScene.read(scene.source);
    }
}
