package io.moorage.it.nemesis.health;

import io.moorage.admin.audit.VolumeCheck;
import io.moorage.admin.control.ManagedVolume;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.crds.VolumeSpec.CloneSource;
import io.moorage.it.CheckVerdict;
import io.moorage.it.nemesis.health.StoredFile.Kind;
import io.moorage.it.nemesis.health.StoredFile.Reading;
import io.moorage.mover.relocation.CodingPass;
import io.moorage.mover.relocation.Relocation;
import io.moorage.operator.volume.GrpcVolumeOperations;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.CodeChoice;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.CreateVolume;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * The volumes of a {@link SmallCluster} and all files in them: each {@link Kind}, once as copies and once as shards. Asks about all of them
 * in parallel, because calls to a damaged cluster last until their deadlines. Not thread-safe.
 */
final class Inventory implements AutoCloseable {
    private static final CallOptions PATIENT = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(60));
    private static final CallOptions ANY_REPLICA = CallOptions.DEFAULT
            .withConsistency(Consistency.CONSISTENCY_EVENTUAL)
            .withDeadline(Duration.ofSeconds(5));
    private static final int FILES_OF_A_KIND = 2;

    private final SmallCluster cluster;
    private final MoorageClient client;
    private final List<StoredFile> files = new ArrayList<>();
    /** By name, as last reported. */
    private final Map<String, Volume> volumes = new ConcurrentSkipListMap<>();

    private final ExecutorService callers = Executors.newCachedThreadPool();

    Inventory(SmallCluster cluster) {
        this.cluster = cluster;
        this.client = cluster.client();
    }

    /** Creates the volumes and writes all files. All groups must be complete. */
    void fill(Random random) throws IOException, InterruptedException {
        fill("copies", "", random);
        fill("shards", cluster.layout().code().toString(), random);
        for (String name : volumes.keySet()) {
            Volume volume = find(client, store(name).volume(), PATIENT);
            boolean isCoded = !volume.getSpec().getErasureCode().isEmpty();
            move(volume, cluster.groups().get(isCoded ? 2 : 1), isCoded ? 1 : 2);
        }
    }

    private void fill(String name, String code, Random random) throws IOException {
        VolumeSpec spec = VolumeSpec.newBuilder()
                .setName(name)
                .setErasureCode(code)
                .setConsistency(Consistency.CONSISTENCY_QUORUM)
                .build();
        create(spec.toBuilder());
        List<StoredFile> cloned = write(name, Kind.CLONED, random);
        GrpcVolumeOperations operations = new GrpcVolumeOperations(client);
        Volume clone = operations.startClone(
                store(name).volume(),
                new CloneSource(name, null, null),
                spec.toBuilder().setName(name + "-clone").build());
        while (clone.hasCloning() || clone.hasCopying()) {
            clone = operations.continueClone(home(), clone.getId());
        }
        volumes.put(name + "-clone", clone);
        keepOnlyIn(name + "-clone", 0, cloned);

        List<StoredFile> pinned = write(name, Kind.SNAPSHOT, random);
        keepOnlyIn(
                name,
                store(name)
                        .history()
                        .createSnapshot(StoredFile.SNAPSHOT_NAME, PATIENT)
                        .pin()
                        .getVersion(),
                pinned);
        for (Kind kind : List.of(Kind.SMALL, Kind.LARGE, Kind.UPLOAD)) {
            files.addAll(write(name, kind, random));
        }

        create(spec.toBuilder()
                .setName(name + "-history")
                .setHistoryWindowMs(Duration.ofDays(1).toMillis()));
        List<StoredFile> past = write(name + "-history", Kind.HISTORY, random);
        keepOnlyIn(name + "-history", past.get(past.size() - 1).version(), past);

        create(spec.toBuilder().setName(name + "-versions").setVersioning(VersioningState.VERSIONING_STATE_ENABLED));
        for (StoredFile file : write(name + "-versions", Kind.NONCURRENT, random)) {
            store(file.volume()).delete(file.key(), Precondition.getDefaultInstance(), PATIENT);
            files.add(file);
        }
    }

    private void create(VolumeSpec.Builder spec) {
        Command create = Command.newBuilder()
                .setCreateVolume(CreateVolume.newBuilder().setSpec(spec))
                .build();
        volumes.put(spec.getName(), client.submit(home(), create, PATIENT).getVolume());
    }

    private List<StoredFile> write(String volume, Kind kind, Random random) throws IOException {
        List<StoredFile> written = new ArrayList<>();
        for (int i = 0; i < FILES_OF_A_KIND; i++) {
            int size = kind == Kind.SMALL
                    ? 1 + random.nextInt(60_000)
                    : ErasureCode.MIN_EXTENT_BYTES + random.nextInt(100_000);
            StoredFile file = new StoredFile(
                    volume, kind, kind.name().toLowerCase(Locale.ROOT) + "-of-" + volume + "-" + i, size, 0);
            written.add(file.in(volume, file.write(store(volume), PATIENT)));
        }
        return written;
    }

    /** Deletes files where they were written. They stay readable in this state of this volume. */
    private void keepOnlyIn(String volume, long version, List<StoredFile> written) {
        for (StoredFile file : written) {
            store(file.volume()).delete(file.key(), Precondition.getDefaultInstance(), PATIENT);
            files.add(file.in(volume, version));
        }
    }

    /** Moves one of every so many extents. Files of this size are written to their home group. */
    private void move(Volume volume, GroupId target, int every) throws IOException, InterruptedException {
        ClusterSnapshot snapshot = cluster.snapshot();
        CodingPass pass = new CodingPass(client, home(), volume);
        while (!pass.isDone()) {
            Relocation.Batch batch = pass.next(snapshot, volume, Duration.ZERO, Long.MAX_VALUE);
            List<StoredExtent> chosen = IntStream.range(0, batch.extents().size())
                    .filter(i -> i % every == 0)
                    .mapToObj(batch.extents()::get)
                    .toList();
            new Relocation(client, snapshot, home(), volume, Pace.UNLIMITED)
                    .moveTo(target.toBytes(), new Relocation.Batch(chosen, batch.listedAtMs()));
        }
    }

    private GroupId home() {
        return cluster.groups().get(0);
    }

    private VolumeStore store(String name) {
        return client.store(new VolumeRef(name, home(), volumes.get(name).getId(), Consistency.CONSISTENCY_QUORUM));
    }

    static Volume find(MoorageClient client, VolumeRef volume, CallOptions call) {
        return client.calls()
                .listVolumes(volume.group(), ListVolumesRequest.newBuilder().setId(volume.id()), call)
                .getVolumes(0);
    }

    List<StoredFile> files() {
        return List.copyOf(files);
    }

    List<Reading> read(List<StoredFile> chosen, CallOptions call) {
        return inParallel(chosen, file -> file.read(store(file.volume()), call));
    }

    void delete(List<StoredFile> lost) {
        for (StoredFile file : lost) {
            file.delete(client, store(file.volume()), PATIENT);
            files.removeIf(file::isDeletedWith);
        }
    }

    /** Returns the status of each volume, as an API server computes it. */
    List<ManagedVolume> statuses() {
        ClusterSnapshot snapshot = cluster.snapshot();
        return inParallel(List.copyOf(volumes.keySet()), name -> {
            try {
                volumes.put(name, find(client, store(name).volume(), ANY_REPLICA));
            } catch (MoorageException e) {
                // No replica of the home group answers, and the snapshot shows that.
            }
            return ManagedVolume.of(volumes.get(name), home(), SmallCluster.width(home()), snapshot)
                    .withCoding(CodeChoice.OFF, snapshot);
        });
    }

    /** Returns all that an administrator can learn about each volume. Reads no file, so it shows the nodes no damage. */
    List<HealthOracle.Told> ask() {
        List<String> alerts = cluster.alerts();
        return inParallel(statuses(), status -> {
            String name = status.volume().getSpec().getName();
            return new HealthOracle.Told(
                    name,
                    status.phase(),
                    status.coding().bytes(),
                    status.coding().names(),
                    fsck(name),
                    alerts);
        });
    }

    private HealthOracle.Fsck fsck(String name) {
        try {
            VolumeCheck check = VolumeCheck.run(client, store(name).volume(), false);
            return new HealthOracle.Fsck(
                    CheckVerdict.isClean(check),
                    check.unreadableKeys(),
                    check.unreadableElsewhere(),
                    check.unchecked());
        } catch (MoorageException e) {
            return new HealthOracle.Fsck(false, List.of(), List.of(), List.of(String.valueOf(e.getMessage())));
        }
    }

    private <T, R> List<R> inParallel(List<T> inputs, Function<T, R> call) {
        List<CompletableFuture<R>> calls = inputs.stream()
                .map(input -> CompletableFuture.supplyAsync(() -> call.apply(input), callers))
                .toList();
        return calls.stream().map(CompletableFuture::join).toList();
    }

    @Override
    public void close() {
        callers.shutdownNow();
    }
}
