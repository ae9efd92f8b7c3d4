package io.moorage.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.moorage.client.CallOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.volume.MoorageClient;
import io.moorage.mover.assignment.AssignedCluster;
import io.moorage.mover.assignment.StoreLocations;
import io.moorage.mover.jobs.ByteBudget;
import io.moorage.mover.jobs.JobRunner;
import io.moorage.mover.relocation.Relocation;
import io.moorage.mover.upkeep.ColdWork;
import io.moorage.mover.upkeep.SurveyJob;
import io.moorage.objectstore.ColdTargets;
import io.moorage.objectstore.TargetLocation;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.ColdStoreAccess;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ListExtentsResponse;
import io.moorage.protocol.v1.MoverAssignment;
import io.moorage.protocol.v1.StoreLocation;
import io.moorage.protocol.v1.Upkeep;
import io.moorage.protocol.v1.Volume;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** A file in a cold store that has no identity in its directory. */
final class FormerColdStore {
    static final String RESOURCE = "format-17-cold.zip";

    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final CallOptions CALL = CallOptions.DEFAULT.withDeadline(PATIENCE);
    private static final ByteString STORE = ColdPlaces.id("archive", "file:///former");
    private static final byte[] CONTENT = FormerRelease.content("photo", 70_000);

    private FormerColdStore() {}

    /** Writes the resource into the directory {@code args[0]}, with the build that is on the class path. */
    public static void main(String[] args) throws Exception {
        Path directory = Files.createTempDirectory("former-cold");
        try (FormerRelease cluster = new FormerRelease(directory, 1, Map.of())) {
            MoorageClient client = cluster.client();
            GroupId group = cluster.createGroup();
            await().atMost(PATIENCE)
                    .until(() -> client.directory()
                            .presentSnapshot()
                            .group(group)
                            .filter(each -> each.description().getStoreFormat() >= StoreFormat.COLD_STORES)
                            .isPresent());
            Volume volume = TestControlPlane.createVolume(client, group, "photos", Consistency.CONSISTENCY_STRONG);
            TestFiles.put(client.store(VolumeRef.of(group, volume)), "photo", CONTENT, CALL);
            connect(client, directory);
            ListExtentsResponse page = client.extents().list(group, volume.getId(), null, 1, 0);
            new Relocation(client, client.directory().presentSnapshot(), group, volume, Pace.UNLIMITED)
                    .moveTo(STORE, new Relocation.Batch(page.getExtentsList(), page.getNowMs()));
        }
        FormerRelease.pack(directory, Path.of(args[0], RESOURCE));
        System.exit(0);
    }

    private static StoreLocation connect(MoorageClient client, Path directory) {
        StoreLocation location = StoreLocation.newBuilder()
                .setUrl("file://" + directory.resolve("cold"))
                .build();
        client.coldTier().connect(new ColdTargets(id -> Optional.of(TargetLocation.of(location))));
        return location;
    }

    /** Gives a mover the store under its new URL, and then under the id that the mover has found there. */
    static void check(MoorageClient client, Path directory) throws IOException {
        StoreLocation location = connect(client, directory);
        VolumeRef photos = await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(
                        () -> TestControlPlane.reference(
                                TestControlPlane.findVolume(client, "photos").orElseThrow()),
                        Objects::nonNull);
        AssignedCluster cluster = new AssignedCluster(client, new StoreLocations(true), InstantSource.system());
        MoverAssignment.Builder assignment = MoverAssignment.newBuilder().setUpkeep(Upkeep.getDefaultInstance());
        ColdStoreAccess.Builder store = assignment
                .getAccessBuilder()
                .addAllNodes(client.admin().addresses())
                .addColdStoresBuilder()
                .setDeclared(true)
                .setId(ColdPlaces.id("archive", location.getUrl()));
        cluster.update(assignment.build());
        ExecutorService steps = Executors.newCachedThreadPool();
        try (JobRunner runner = new JobRunner(
                new ByteBudget(System::nanoTime),
                steps,
                System::nanoTime,
                InstantSource.system(),
                new SimpleMeterRegistry())) {
            ColdWork work = new ColdWork(cluster, runner);
            runner.add(new SurveyJob(cluster, runner, List.of(work)));
            runner.start();
            await().atMost(PATIENCE)
                    .until(() -> work.survey().stream()
                            .flatMap(survey -> survey.getStoresList().stream())
                            .anyMatch(usage -> usage.getFoundId().equals(STORE)));
            store.setId(STORE);
            cluster.update(assignment.build());
            await().atMost(PATIENCE)
                    .until(() -> client.coldTier().objects(STORE).hasIdentity(STORE));
        } finally {
            steps.shutdownNow();
        }
        assertThat(client.store(photos).stat("photo", CALL).orElseThrow().getColdBytes())
                .isEqualTo(CONTENT.length);
        assertThat(TestFiles.get(client.store(photos), "photo", CALL)).isEqualTo(CONTENT);
    }
}
