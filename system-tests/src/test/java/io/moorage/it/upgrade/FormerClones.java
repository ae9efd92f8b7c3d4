package io.moorage.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.moorage.admin.audit.VolumeCheck;
import io.moorage.client.CallOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.mover.relocation.Relocation;
import io.moorage.mover.relocation.VolumeMigration;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ListExtentsResponse;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.Volume;
import io.moorage.testkit.MemoryObjectStore;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Volumes that share data in a store of format 9: a source, its clone, a clone of that, and a clone whose source was deleted. Each has a
 * file that only its snapshot keeps.
 */
final class FormerClones {
    static final String RESOURCE = "format-9-clones.zip";

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final CallOptions CALL = CallOptions.DEFAULT.withDeadline(PATIENCE);
    private static final ByteString COLD_STORE = ColdPlaces.id("cold", "memory");
    private static final List<String> NAMES = List.of("source", "clone", "grandchild", "orphan");
    private static final Map<String, Integer> SIZES = Map.of("inline", 11, "one", 70_000, "two", 70_001, "old", 70_002);

    private final FormerRelease cluster;
    private final MoorageClient client;
    private final GroupId shared;

    /** Groups of the volumes that have migrated. */
    private final Map<String, GroupId> homes = new HashMap<>();

    FormerClones(FormerRelease cluster) {
        this.cluster = cluster;
        this.client = cluster.client();
        this.shared = await().atMost(PATIENCE)
                .until(() -> snapshot().ledGroups(), groups -> !groups.isEmpty())
                .get(0)
                .id();
        MemoryObjectStore objects = new MemoryObjectStore();
        client.coldTier().connect(id -> objects);
    }

    /** Writes the resource into the directory {@code args[0]}, with the build that is on the class path. */
    public static void main(String[] args) throws Exception {
        Path directory = Files.createTempDirectory("former-clones");
        try (FormerRelease cluster = new FormerRelease(directory, 1, Map.of())) {
            cluster.createGroup();
            new FormerClones(cluster).write();
        }
        FormerRelease.pack(directory, Path.of(args[0], RESOURCE));
        System.exit(0);
    }

    private void write() throws IOException {
        for (String name : List.of("source", "deleted")) {
            TestControlPlane.createVolume(client, shared, name, Consistency.CONSISTENCY_STRONG);
            for (Map.Entry<String, Integer> file : SIZES.entrySet()) {
                TestFiles.put(files(name), file.getKey(), FormerRelease.content(file.getKey(), file.getValue()), CALL);
            }
        }
        cloneVolume("source", "clone");
        cloneVolume("clone", "grandchild");
        cloneVolume("deleted", "orphan");
        Command.Builder delete = Command.newBuilder();
        delete.getDeleteVolumeBuilder().setForce(true);
        submit("deleted", delete);
        for (String name : NAMES) {
            Command.Builder pin = Command.newBuilder();
            pin.getCreatePinBuilder().setName("s").setKind(PinKind.PIN_KIND_SNAPSHOT);
            submit(name, pin);
            TestFiles.put(files(name), "old", new byte[0], CALL);
        }
    }

    private void cloneVolume(String source, String name) {
        Command.Builder start = Command.newBuilder();
        start.getStartCloneBuilder().getSpecBuilder().setName(name);
        submit(source, start);
        await().atMost(PATIENCE).until(() -> !volume(name).hasCopying());
    }

    private void submit(String name, Command.Builder command) {
        client.submit(shared, command.setVolumeId(volume(name).getId()).build(), CALL);
    }

    /** Moves one extent of each lender to a cold store. */
    void offloadSome() throws IOException, InterruptedException {
        for (Volume volume : volumes()) {
            if (volume.getLentExtents() > 0) {
                ListExtentsResponse page = client.extents().list(shared, volume.getId(), null, 1, 0);
                new Relocation(client, snapshot(), shared, volume, Pace.UNLIMITED)
                        .moveTo(COLD_STORE, new Relocation.Batch(page.getExtentsList(), page.getNowMs()));
            }
        }
    }

    /** Migrates a volume to a new group. Each turn knows nothing of the one before, like an operator that was restarted. */
    void migrate(String name) {
        GroupId target = cluster.createGroup();
        await().atMost(PATIENCE).until(() -> snapshot().hasLeader(target));
        await().atMost(PATIENCE).until(() -> {
            ClusterSnapshot present = snapshot();
            GroupSnapshot home = present.group(shared).orElseThrow();
            return new VolumeMigration(client, present, home)
                    .copy(volume(name), present.group(target).orElseThrow(), Pace.UNLIMITED, Long.MAX_VALUE, true);
        });
        ClusterSnapshot present = snapshot();
        new VolumeMigration(client, present, present.group(shared).orElseThrow()).finish(volume(name));
        homes.put(name, target);
        assertThat(ColdPlaces.inColdStores(volume(name)))
                .as("cold data stays cold")
                .hasSize(1);
    }

    /** Checks the bytes of all files and snapshots, and that groups and cold store have what the volumes refer to. */
    void check() throws IOException {
        for (String name : NAMES) {
            VolumeStore files = files(name);
            CallOptions earlier = CALL.withAsOfVersion(
                    files.history().requireSnapshot("s", CALL).pin().getVersion());
            for (Map.Entry<String, Integer> file : SIZES.entrySet()) {
                assertThat(TestFiles.get(files, file.getKey(), file.getKey().equals("old") ? earlier : CALL))
                        .isEqualTo(FormerRelease.content(file.getKey(), file.getValue()));
            }
            VolumeCheck check = VolumeCheck.run(client, files.volume(), false);
            assertThat(check.references().getFaultsList()).isEmpty();
            assertThat(check.extents().lost()).isZero();
            assertThat(check.coldFaults()).isEmpty();
        }
    }

    /** Returns the volumes and tombstones of the group in which all began. */
    List<Volume> volumes() {
        return volumes(shared);
    }

    private List<Volume> volumes(GroupId group) {
        return client.calls()
                .listVolumes(
                        group, ListVolumesRequest.newBuilder(), CALL.withConsistency(Consistency.CONSISTENCY_STRONG))
                .getVolumesList();
    }

    Volume volume(String name) {
        return volumes(homes.getOrDefault(name, shared)).stream()
                .filter(volume -> volume.getSpec().getName().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private VolumeStore files(String name) {
        return client.store(VolumeRef.of(homes.getOrDefault(name, shared), volume(name)));
    }

    private ClusterSnapshot snapshot() {
        return new ClusterSnapshot(client.admin().describe(PATIENCE));
    }
}
