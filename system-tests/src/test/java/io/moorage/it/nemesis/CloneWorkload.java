package io.moorage.it.nemesis;

import static io.moorage.it.nemesis.VolumeClients.PATIENT_READ;
import static io.moorage.it.nemesis.VolumeClients.PATIENT_WRITE;
import static org.awaitility.Awaitility.await;

import io.moorage.admin.audit.VolumeCheck;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeHistory.RestoreOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.it.nemesis.history.History;
import io.moorage.it.nemesis.history.History.Anomaly;
import io.moorage.it.nemesis.history.Timeline;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ContinueClone;
import io.moorage.protocol.v1.ContinueRestore;
import io.moorage.protocol.v1.CreateVolume;
import io.moorage.protocol.v1.DeleteVolume;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.RestoreProgress;
import io.moorage.protocol.v1.StartClone;
import io.moorage.protocol.v1.StartRestore;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Writes, snapshots, restores, clones and deletes volumes of its own, and compares their states with a model. It has one client, so the
 * model is exact. Calls outlast the faults; if the outcome of one is unknown all the same, its volume leaves the model.
 */
final class CloneWorkload implements Workload {
    private static final String PREFIX = "clones-";
    private static final int MAX_VOLUMES = 4;
    private static final int MAX_SNAPSHOTS = 3;
    private static final int KEYS = 4;
    private static final int MAX_FILE_SIZE = 400_000;

    /** Refusals that no fault explains. */
    private static final Set<ErrorCode> IMPOSSIBLE = Set.of(
            ErrorCode.ERROR_CODE_NOT_FOUND,
            ErrorCode.ERROR_CODE_VOLUME_NOT_FOUND,
            ErrorCode.ERROR_CODE_COMPACTED,
            ErrorCode.ERROR_CODE_ALREADY_EXISTS,
            ErrorCode.ERROR_CODE_LOCKED,
            ErrorCode.ERROR_CODE_INVALID_ARGUMENT);

    /** @param files names of the contents, by key */
    private record Snapshot(String name, Map<String, String> files) {}

    private static final class Modelled {
        final VolumeStore store;
        final List<Snapshot> snapshots = new ArrayList<>();
        Map<String, String> files;
        boolean isUnfinished;

        Modelled(VolumeStore store, Map<String, String> files, boolean isUnfinished) {
            this.store = store;
            this.files = new TreeMap<>(files);
            this.isUnfinished = isUnfinished;
        }
    }

    private final MoorageClient nodes;
    private final GroupId home;
    private final List<Modelled> volumes = new ArrayList<>();
    private final AtomicLong numbers = new AtomicLong();
    private final History<String, String> history = new History<>();
    private final List<Anomaly> anomalies = new CopyOnWriteArrayList<>();

    CloneWorkload(MoorageClient nodes, GroupId home) {
        this.nodes = nodes;
        this.home = home;
    }

    @Override
    public String name() {
        return "clones";
    }

    @Override
    public int clients() {
        return 1;
    }

    @Override
    public void step(int client, SplittableRandom random) throws IOException {
        if (volumes.isEmpty()) {
            history.run(
                    PREFIX,
                    client,
                    "create",
                    () -> add(
                            submit(
                                    0,
                                    Command.newBuilder()
                                            .setCreateVolume(
                                                    CreateVolume.newBuilder().setSpec(nextSpec()))),
                            Map.of()));
            return;
        }
        Modelled volume = volumes.get(random.nextInt(volumes.size()));
        history.run(PREFIX, client, volume.store.volume().name(), () -> {
            try {
                change(volume, random);
                return "done";
            } catch (MoorageException e) {
                if (IMPOSSIBLE.contains(e.code())) {
                    throw new IllegalStateException(e);
                }
                if (e.mayHaveTakenEffect()) {
                    volumes.remove(volume);
                }
                throw e;
            }
        });
    }

    private void change(Modelled volume, SplittableRandom random) throws IOException {
        if (volume.isUnfinished) {
            continueClone(volume, 1 + random.nextInt(6));
            return;
        }
        String key = "file-" + random.nextInt(KEYS);
        Snapshot snapshot =
                volume.snapshots.isEmpty() ? null : volume.snapshots.get(random.nextInt(volume.snapshots.size()));
        switch (random.nextInt(10)) {
            case 0 -> {
                volume.store.delete(key, Precondition.getDefaultInstance(), PATIENT_WRITE);
                volume.files.remove(key);
            }
            case 1, 2, 3 -> snapshotOrRestore(volume, snapshot, random.nextBoolean());
            case 4, 5 -> cloneOrDelete(volume, random.nextBoolean() ? snapshot : null);
            default -> {
                Content content = Content.next(numbers, random, MAX_FILE_SIZE);
                volume.store.put(
                        PutOptions.of(key), new ByteArrayInputStream(content.bytes()), content.size(), PATIENT_WRITE);
                volume.files.put(key, content.name());
            }
        }
    }

    private void snapshotOrRestore(Modelled volume, Snapshot existing, boolean asLarge) throws IOException {
        Snapshot present = new Snapshot("s" + numbers.incrementAndGet(), Map.copyOf(volume.files));
        if (volume.snapshots.size() == MAX_SNAPSHOTS) {
            compare(volume, version(volume, existing), existing.files);
            volume.store.history().deleteSnapshot(existing.name, PATIENT_READ);
            volume.snapshots.remove(existing);
        } else if (existing == null || existing.files.equals(volume.files)) {
            volume.store.history().createSnapshot(present.name, PATIENT_READ);
            volume.snapshots.add(present);
        } else {
            if (asLarge) {
                startRestore(volume, existing, present);
                return;
            }
            volume.store
                    .history()
                    .restore(new RestoreOptions(version(volume, existing), "", present.name), PATIENT_READ);
            volume.snapshots.add(present);
            volume.files = new TreeMap<>(existing.files);
            compare(volume, 0, volume.files);
        }
    }

    /** Leaves the restore to the group. Until it is complete, every listing must have the former state. */
    private void startRestore(Modelled volume, Snapshot target, Snapshot present) throws IOException {
        long id = volume.store.volume().id();
        List<Entry> former = volume.store.list("", "", "", 1000, PATIENT_READ).getEntriesList();
        StartRestore.Builder start =
                StartRestore.newBuilder().setVersion(version(volume, target)).setUndoSnapshot(present.name);
        submit(id, Command.newBuilder().setStartRestore(start));
        volume.snapshots.add(present);
        volume.files = new TreeMap<>(target.files);
        await().atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(5))
                .ignoreException(MoorageException.class)
                .until(() -> {
                    List<Entry> listed =
                            volume.store.list("", "", "", 1000, PATIENT_READ).getEntriesList();
                    RestoreProgress progress = stored().stream()
                            .filter(each -> each.getId() == id)
                            .findFirst()
                            .orElseThrow()
                            .getRestore();
                    boolean isDone = progress.getPhase() == RestoreProgress.Phase.PHASE_DONE;
                    if (!isDone && !listed.equals(former)) {
                        report(volume.store.volume().name() + " shows " + listed + " during a restore");
                    }
                    // Steps of one key leave the volume half restored for longer than those of the group.
                    submit(
                            id,
                            Command.newBuilder()
                                    .setContinueRestore(
                                            ContinueRestore.newBuilder().setLimit(1)));
                    return isDone;
                });
        compare(volume, 0, volume.files);
    }

    /** @param snapshot null: clones the present state */
    private void cloneOrDelete(Modelled volume, Snapshot snapshot) throws IOException {
        if (volumes.size() == MAX_VOLUMES) {
            checkAndDelete(volume);
            return;
        }
        StartClone.Builder start = StartClone.newBuilder()
                .setSpec(nextSpec())
                .setVersion(snapshot == null ? 0 : version(volume, snapshot));
        add(
                submit(volume.store.volume().id(), Command.newBuilder().setStartClone(start)),
                snapshot == null ? volume.files : snapshot.files);
        // This read usually comes before the group has copied the records.
        Modelled clone = volumes.get(volumes.size() - 1);
        if (!clone.isUnfinished) {
            compare(clone, 0, clone.files);
        }
    }

    private void continueClone(Modelled volume, int limit) throws IOException {
        volume.isUnfinished = submit(
                        volume.store.volume().id(),
                        Command.newBuilder()
                                .setContinueClone(ContinueClone.newBuilder().setLimit(limit)))
                .hasCloning();
        if (!volume.isUnfinished) {
            compare(volume, 0, volume.files);
        }
    }

    /** A volume that cannot be read stays, so that lost bytes are noticed at the end. */
    private void checkAndDelete(Modelled volume) throws IOException {
        compare(volume, 0, volume.files);
        for (Snapshot snapshot : volume.snapshots) {
            compare(volume, version(volume, snapshot), snapshot.files);
        }
        delete(volume.store.volume().id());
        volumes.remove(volume);
    }

    private void compare(Modelled volume, long version, Map<String, String> expected) throws IOException {
        CallOptions call = PATIENT_READ.withAsOfVersion(version);
        String state = volume.store.volume().name() + " as of " + version;
        Map<String, String> found = new TreeMap<>();
        for (Entry entry : volume.store.list("", "", "", 1000, call).getEntriesList()) {
            try (EntryReader reader = volume.store.open(entry.getKey(), call).orElseThrow()) {
                ByteArrayOutputStream bytes = new ByteArrayOutputStream();
                reader.transferTo(0, entry.getSize(), bytes);
                found.put(
                        entry.getKey(),
                        Content.identify(bytes.toByteArray(), torn -> report(state + " has damaged content " + torn)));
            }
        }
        if (!found.equals(expected)) {
            report(state + " has " + found + " instead of " + expected);
        }
    }

    @Override
    public void deleteVolumes() throws IOException {
        for (Modelled volume : List.copyOf(volumes)) {
            continueClone(volume, 1000);
            await().atMost(Duration.ofMinutes(1))
                    .ignoreException(MoorageException.class)
                    .until(() -> VolumeCheck.run(nodes, volume.store.volume(), false), any -> true)
                    .references()
                    .getFaultsList()
                    .forEach(this::report);
            checkAndDelete(volume);
        }
        stored().stream().filter(volume -> !volume.hasTombstone()).forEach(volume -> delete(volume.getId()));
        await("tombstones are dropped").atMost(Duration.ofMinutes(2)).until(this::stored, List::isEmpty);
    }

    private List<Volume> stored() {
        return nodes.calls().listVolumes(home, ListVolumesRequest.newBuilder(), PATIENT_READ).getVolumesList().stream()
                .filter(volume -> volume.getSpec().getName().startsWith(PREFIX))
                .toList();
    }

    private static long version(Modelled volume, Snapshot snapshot) {
        return volume.store
                .history()
                .requireSnapshot(snapshot.name, PATIENT_READ)
                .pin()
                .getVersion();
    }

    private VolumeSpec.Builder nextSpec() {
        return VolumeSpec.newBuilder().setName(PREFIX + numbers.incrementAndGet());
    }

    /** Returns the name of the volume. */
    private String add(Volume created, Map<String, String> files) {
        VolumeRef ref =
                new VolumeRef(created.getSpec().getName(), home, created.getId(), Consistency.CONSISTENCY_STRONG);
        volumes.add(new Modelled(nodes.store(ref), files, created.hasCloning()));
        return ref.name();
    }

    private void delete(long id) {
        submit(
                id,
                Command.newBuilder().setDeleteVolume(DeleteVolume.newBuilder().setForce(true)));
    }

    private Volume submit(long id, Command.Builder command) {
        return nodes.submit(home, command.setVolumeId(id).build(), PATIENT_WRITE)
                .getVolume();
    }

    private void report(String what) {
        anomalies.add(new Anomaly(name(), what, ""));
    }

    @Override
    public List<Anomaly> check(Timeline timeline) {
        return List.copyOf(anomalies);
    }

    @Override
    public History.Counts counts() {
        return history.counts();
    }
}
