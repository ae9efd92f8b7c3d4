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

/** A cold store, to which the mover's jobs offload all long files, and from which they recall them. */
final class ColdCopy implements CopyKind {
    private static final ByteString STORE = ColdPlaces.id("archive", "s3://archive");

    /** All scenes share it, because their volumes stay in one cluster. */
    private static final MemoryObjectStore OBJECTS = new MemoryObjectStore();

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

    /** Removes the volume's tiering, or adds it again. */
    @Override
    public void disturb() {
        offloads = !offloads;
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
        for (runner.dispatch(); !steps.isEmpty(); runner.dispatch()) {
            steps.remove().run();
        }
    }

    @Override
    public Map<String, Entry> read() throws IOException {
        return CopyScene.read(scene.source);
    }
}
