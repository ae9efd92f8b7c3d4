package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.store.GroupStore.ApplyOutcome;
import io.moorage.node.store.command.Versions;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.CreateVolume;
import io.moorage.protocol.v1.Emigrate;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ExportRequest;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentForm;
import io.moorage.protocol.v1.ExtentList;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.MoveExtents;
import io.moorage.protocol.v1.MovedExtent;
import io.moorage.protocol.v1.PendingRelease;
import io.moorage.protocol.v1.RaiseFormat;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.StartClone;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/**
 * Random file commands, snapshots, restores, clones, deletions, relocations and crashes on the volumes of one group. Each volume has a
 * {@link FileModel}. Extents are stored and freed as replicas and a data group would do it. Equal seeds give equal commands.
 */
final class CloneSimulation {
    private static final ByteString DATA_GROUP = ByteString.copyFromUtf8("the-data-group--");
    private static final ByteString TARGET_GROUP = ByteString.copyFromUtf8("the-target-group");
    private static final int NAMES = 5;

    /** @param owner id of the volume in the home group, or its owner id in the data group */
    private record Place(long owner, long high, long low) {
        Place(long owner, Extent id) {
            this(owner, id.getIdHigh(), id.getIdLow());
        }
    }

    /** @param source null once the volume is complete */
    private record Modelled(String name, long ownerId, FileModel model, FileModel source) {}

    private final Random random;
    private final boolean hasForms;
    /** Whether unfinished clones are usable, and restores may take several steps. */
    private final boolean isInstant;

    private final Map<Long, ModelledRestore> restores = new TreeMap<>();
    private final FileCommands commands;
    private final Map<Long, Modelled> volumes = new TreeMap<>();
    private final List<CommandBatch> log = new ArrayList<>();
    private final Set<Place> stored = new HashSet<>();

    /** Content of extents, by the high half of their ids. */
    private final List<ByteString> uploads = new ArrayList<>();

    private MemoryKeyValueStore records = StoreFormatTest.emptyStore(5);
    private GroupStore store = new GroupStore(records);

    /** Begins with a volume that was written in store format 5. @param format from 7 on, extents have forms */
    CloneSimulation(long seed, int format) {
        hasForms = format >= StoreFormat.FORMS;
        isInstant = format >= StoreFormat.USABLE_CLONES;
        random = new Random(seed);
        commands = new FileCommands(seed);
        commands.raiseToFormat5();
        apply(Command.newBuilder().setCreateVolume(CreateVolume.newBuilder().setSpec(spec())));
        for (int i = 0; i < 8; i++) {
            apply(fileCommands(any(List.copyOf(volumes.keySet()))));
        }
        apply(Command.newBuilder().setRaiseFormat(RaiseFormat.newBuilder().setFormat(format)));
    }

    long stateHash() {
        return store.position().hash();
    }

    /** Applies a log entry with commands for several volumes, and may then crash. */
    List<Result> step() {
        List<Command> batch = new ArrayList<>();
        for (int i = random.nextInt(4); i >= 0; i--) {
            batch.addAll(nextCommands());
        }
        List<Result> results = apply(batch);
        switch (random.nextInt(8)) {
            case 0, 1 -> store.flush();
            case 2 -> crash();
            case 3, 4 -> relocate();
            default -> {}
        }
        return results;
    }

    private List<Command> nextCommands() {
        if (volumes.isEmpty()) {
            return List.of(Command.newBuilder()
                    .setCreateVolume(CreateVolume.newBuilder().setSpec(spec()))
                    .build());
        }
        long id = any(List.copyOf(volumes.keySet()));
        Modelled volume = volumes.get(id);
        List<Long> retained = volume.model.retained();
        int choice = random.nextInt(20);
        Command.Builder command;
        if (choice < 3) {
            command = SingleVolume.startClone(id, retained.isEmpty() || choice == 0 ? 0 : any(retained), spec());
        } else if (choice < 5 && volumes.size() > 2) {
            command = SingleVolume.deleteVolume(id);
        } else if (choice < 7) {
            command = SingleVolume.sweep(1 + random.nextInt(6));
        } else if (choice < 8) {
            command = SingleVolume.put("a", "x").setVolumeId(id);
        } else if (choice < 9 || volume.source != null && !isInstant) {
            command = SingleVolume.continueClone(id, 1 + random.nextInt(isInstant ? 4 : 9));
        } else if (restores.containsKey(id) && choice < 17) {
            command = SingleVolume.continueRestore(id, 1 + random.nextInt(2));
        } else if (isInstant && choice < 11 && volume.source != null) {
            command = SingleVolume.continueClone(id, 1 + random.nextInt(4));
        } else if (isInstant && choice < 12 && !retained.isEmpty()) {
            command = SingleVolume.startRestore(id, any(retained), choice < 10 ? "d/" : "", "p" + random.nextInt(9));
        } else {
            return fileCommands(id);
        }
        return List.of(command.build());
    }

    private List<Command> fileCommands(long id) {
        List<Command> batch = new ArrayList<>();
        for (Command each : commands.batch(volumes.get(id).model)) {
            Command.Builder command = each.toBuilder().setVolumeId(id).clearRequest();
            if (command.hasUpdateVolume()) {
                command.getUpdateVolumeBuilder().getSpecBuilder().setName(volumes.get(id).name);
            }
            if (hasForms && command.hasUpdateVolume()) {
                command.getUpdateVolumeBuilder().getSpecBuilder().setForm(policy());
            }
            if (hasForms && command.hasPut()) {
                // Few different contents, long enough to be deduplicated. The type tells restores that they differ.
                command.getPutBuilder()
                        .setContentType("a/" + random.nextLong())
                        .getContentBuilder()
                        .setInline(ByteString.copyFromUtf8("x".repeat(600) + random.nextInt(3)));
            }
            batch.add(command.build());
        }
        return batch;
    }

    private VolumeSpec.Builder spec() {
        VolumeSpec.Builder spec = VolumeSpec.newBuilder().setName("v" + random.nextInt(NAMES));
        return hasForms ? spec.setForm(policy()) : spec;
    }

    private FormPolicy.Builder policy() {
        return FormPolicy.newBuilder()
                .setCodecValue(random.nextInt(3))
                .setKeyGeneration(random.nextInt(3))
                .setDeduplicate(random.nextInt(4) > 0)
                .setChunkKey(DATA_GROUP);
    }

    private ExtentForm.Builder form() {
        return ExtentForm.newBuilder().setRevision(1 + random.nextInt(3)).setEncodedLength(100 * random.nextInt(3));
    }

    private <T> T any(List<T> items) {
        return items.get(random.nextInt(items.size()));
    }

    private void apply(Command.Builder command) {
        apply(List.of(command.build()));
    }

    private List<Result> apply(List<Command> modelled) {
        CommandBatch batch =
                commands.toProto(modelled.stream().map(this::upload).toList());
        log.add(batch);
        ApplyOutcome outcome = store.apply(1, log.size(), batch);
        volumes.values().forEach(volume -> volume.model.leaseMs += batch.getElapsedMs());
        for (int i = 0; i < modelled.size(); i++) {
            Command command = batch.getCommands(i);
            Result result = outcome.results().get(i);
            assertThat(result.hasFailure() ? result.getFailure().getCode() : null)
                    .as("%s → %s", command, result)
                    .isEqualTo(applyToModels(modelled.get(i), result));
            Content content = command.hasPut()
                    ? command.getPut().getContent()
                    : command.getAppend().getContent();
            for (Extent extent : content.getStored().getExtentsList()) {
                if (!result.hasFailure() && !extent.getGroupId().isEmpty()) {
                    stored.add(new Place(volumes.get(command.getVolumeId()).ownerId, extent));
                }
            }
        }
        outcome.referenced().forEach(ref -> stored.add(new Place(ref.volumeId(), ref.idHigh(), ref.idLow())));
        outcome.released().forEach(ref -> stored.remove(new Place(ref.volumeId(), ref.idHigh(), ref.idLow())));
        stored.removeIf(place -> outcome.droppedVolumes().contains(place.owner));
        return outcome.results();
    }

    /** Moves the content of two in three writes into an extent of the home group or the data group. */
    private Command upload(Command command) {
        if (!command.hasPut() && !command.hasAppend() || random.nextInt(3) == 0) {
            return command;
        }
        Command.Builder uploaded = command.toBuilder();
        Content.Builder content = command.hasPut()
                ? uploaded.getPutBuilder().getContentBuilder()
                : uploaded.getAppendBuilder().getContentBuilder();
        int length = content.getInline().size();
        Extent.Builder extent = Extent.newBuilder()
                .setIdHigh(uploads.size())
                .setIdLow(1L << 40)
                .setLength(length)
                .setStoredLength(length)
                .setGroupId(random.nextBoolean() ? DATA_GROUP : ByteString.EMPTY);
        if (store.format() >= StoreFormat.FORMS) {
            byte[] hash = Hashing.murmur3_128()
                    .hashBytes(content.getInline().toByteArray())
                    .asBytes();
            extent.setForm(form().setChunkHash(length < 600 ? ByteString.EMPTY : ByteString.copyFrom(hash)));
        }
        uploads.add(content.getInline());
        content.setStored(ExtentList.newBuilder().setOpenedAtMs(Long.MAX_VALUE).addExtents(extent));
        return uploaded.build();
    }

    /** Returns the error that the store must give, or null. */
    private ErrorCode applyToModels(Command command, Result result) {
        long id = command.getVolumeId();
        Modelled volume = volumes.get(id);
        if (command.hasSweepHistory() || command.hasRaiseFormat() || command.hasMoveExtents()) {
            volumes.values().forEach(each -> each.model.apply(command, result.getVersion()));
        } else if (command.hasEmigrate()) {
            return null;
        } else if (command.hasCreateVolume()) {
            return create(command.getCreateVolume().getSpec(), result, new FileModel(), null);
        } else if (volume == null) {
            return ErrorCode.ERROR_CODE_VOLUME_NOT_FOUND;
        } else if (command.hasDeleteVolume()) {
            complete(id);
            volumes.remove(id);
            restores.remove(id);
        } else if (command.hasContinueClone()) {
            if (!result.getVolume().hasCloning() && !result.getVolume().hasCopying()) {
                complete(id);
            }
        } else if (volume.source != null && (!isInstant || command.hasStartClone() || command.hasStartRestore())) {
            return ErrorCode.ERROR_CODE_UNAVAILABLE;
        } else if (command.hasStartClone()) {
            return startClone(volume.model, command.getStartClone(), result);
        } else if (restores.containsKey(id)) {
            ErrorCode error = restores.get(id).apply(command, result);
            restores.values().removeIf(ModelledRestore::hasEnded);
            return error;
        } else if (command.hasStartRestore()) {
            return ModelledRestore.start(volume.model, command.getStartRestore(), started -> restores.put(id, started));
        } else {
            return volume.model.apply(command, result.getVersion());
        }
        return null;
    }

    private ErrorCode startClone(FileModel source, StartClone start, Result result) {
        if (start.getVersion() != 0 && !source.isRetained(start.getVersion())) {
            return ErrorCode.ERROR_CODE_COMPACTED;
        }
        long version = start.getVersion() == 0 ? source.present(result.getVersion()) : start.getVersion();
        ErrorCode error = create(start.getSpec(), result, source.cloneAt(version), source);
        if (error == null) {
            source.pins.put("clone/" + result.getVersion(), version);
        }
        return error;
    }

    private ErrorCode create(VolumeSpec spec, Result result, FileModel model, FileModel source) {
        if (volumes.values().stream().anyMatch(each -> each.name.equals(spec.getName()))) {
            return ErrorCode.ERROR_CODE_ALREADY_EXISTS;
        }
        volumes.put(
                result.getVersion(),
                new Modelled(spec.getName(), result.getVolume().getOwnerId(), model, source));
        return null;
    }

    private void complete(long id) {
        Modelled volume = volumes.get(id);
        if (volume.source != null) {
            volume.source.pins.remove("clone/" + id);
            volumes.put(id, new Modelled(volume.name, volume.ownerId, volume.model, null));
        }
    }

    private void crash() {
        Versions.Position before = store.position();
        records = records.crash();
        store = new GroupStore(records);
        for (int i = 0; i < log.size(); i++) {
            store.apply(1, i + 1, log.get(i));
        }
        assertThat(store.position()).isEqualTo(before);
    }

    /** Moves one extent of every volume and tombstone to a new place in the data group. */
    private void relocate() {
        StoreView view = store.view();
        for (Volume volume : view.volumes()) {
            for (StoredExtent extent : view.extents(volume.getId(), null, 1).getExtentsList()) {
                Extent copy = Extent.newBuilder()
                        .setGroupId(DATA_GROUP)
                        .setOwnerId(volume.getOwnerId())
                        .setIdHigh(extent.getExtent().getIdHigh())
                        .setIdLow(1L << 40 | log.size())
                        .build();
                stored.add(new Place(volume.getOwnerId(), copy));
                MovedExtent.Builder moved = MovedExtent.newBuilder()
                        .setExtent(extent.getExtent())
                        .setFrom(extent.getPlace())
                        .setTo(copy);
                if (hasForms && random.nextBoolean()) {
                    moved.setForm(form());
                }
                apply(Command.newBuilder()
                        .setVolumeId(volume.getId())
                        .setMoveExtents(MoveExtents.newBuilder()
                                .setListedAtMs(Long.MAX_VALUE)
                                .addExtents(moved)));
            }
        }
    }

    /** Ends the loans of a volume while all volumes are in use, and migrates it to an empty store. Needs store format 10. */
    void migrateAny() {
        if (volumes.isEmpty()) {
            return;
        }
        long id = any(List.copyOf(volumes.keySet()));
        finishSteps();
        emigrate(id, Emigrate.newBuilder().setStart(TARGET_GROUP));
        for (int round = 0; round < 4 && volumes.containsKey(id); round++) {
            List<Command> outdated = copyShared(id);
            step();
            outdated.forEach(this::swap);
            check();
        }
        if (!volumes.containsKey(id)) {
            return;
        }
        finishSteps();
        sweep();
        int before = stored.size();
        int shared = store.view().extents(id, null, 10_000).getExtentsCount()
                + store.view().borrowedExtents(id, null, 10_000).getExtentsCount();
        for (List<Command> swaps = copyShared(id); !swaps.isEmpty(); swaps = copyShared(id)) {
            swaps.forEach(this::swap);
        }
        assertThat(stored.size() - before).as("new copies").isLessThanOrEqualTo(shared);
        for (StoredExtent extent : store.view().extents(id, null, 10_000).getExtentsList()) {
            if (!extent.hasPlace()) {
                swap(copy(id, extent));
            }
        }
        handOver(id);
    }

    private void handOver(long id) {
        emigrate(id, Emigrate.newBuilder().setSeal(true));
        // Its pins do not age from here on.
        Modelled left = volumes.remove(id);
        GroupStore target = new GroupStore(StoreFormatTest.emptyStore(store.format()));
        while (!target.view().hasImported()) {
            ExportRequest.Builder request =
                    ExportRequest.newBuilder().setGroupId(DATA_GROUP).setVolumeId(id);
            target.view().importing().ifPresent(request::setProgress);
            Command.Builder command = Command.newBuilder()
                    .setImportRecords(store.view().export(request.build()).getCommand());
            CommandBatch batch = CommandBatch.newBuilder().addCommands(command).build();
            assertThat(target.apply(1, target.position().index() + 1, batch).results())
                    .noneMatch(Result::hasFailure);
        }
        emigrate(id, Emigrate.newBuilder().setFinish(true));
        check();
        Set<Place> needed = new HashSet<>();
        assertThat(target.view().checkReferences(id).getFaultsList()).isEmpty();
        checkState(target.view(), id, 0, left.model.now(), needed);
        for (long version : left.model.retained()) {
            checkState(target.view(), id, version, left.model.stateAt(version), needed);
        }
        assertThat(needed).allMatch(place -> place.owner == left.ownerId && stored.contains(place));
        stored.removeIf(place -> place.owner == left.ownerId);
        check();
    }

    private void emigrate(long id, Emigrate.Builder step) {
        apply(Command.newBuilder().setVolumeId(id).setEmigrate(step));
    }

    /** Returns the swaps for what a volume borrows, or else for what one of its borrowers has from it. */
    private List<Command> copyShared(long id) {
        List<Long> borrowers = new ArrayList<>(volumes.keySet());
        borrowers.add(0, id);
        for (long borrower : borrowers) {
            List<Command> swaps = store.view().borrowedExtents(borrower, null, 10_000).getExtentsList().stream()
                    .filter(extent -> borrower == id || extent.getLenderId() == id)
                    .map(extent -> copy(borrower, extent))
                    .toList();
            if (!swaps.isEmpty()) {
                return swaps;
            }
        }
        return List.of();
    }

    private Command copy(long id, StoredExtent extent) {
        MovedExtent.Builder moved = MovedExtent.newBuilder()
                .setExtent(extent.getExtent())
                .setFrom(extent.getPlace())
                .setTo(Extent.newBuilder()
                        .setGroupId(DATA_GROUP)
                        .setOwnerId(volumes.get(id).ownerId)
                        .setIdHigh(extent.getExtent().getIdHigh())
                        .setIdLow(1L << 41 | log.size()));
        if (extent.hasLenderId()) {
            moved.setLenderId(extent.getLenderId());
        }
        return Command.newBuilder()
                .setVolumeId(id)
                .setMoveExtents(
                        MoveExtents.newBuilder().setListedAtMs(Long.MAX_VALUE).addExtents(moved))
                .build();
    }

    /** Stores the copy only if the volume takes it, as an audit would free it otherwise. */
    private void swap(Command command) {
        if (volumes.containsKey(command.getVolumeId())) {
            MovedExtent moved = command.getMoveExtents().getExtents(0);
            apply(List.of(command));
            for (StoredExtent own :
                    store.view().extents(command.getVolumeId(), null, 10_000).getExtentsList()) {
                if (own.getPlace().equals(moved.getTo())) {
                    assertThat(own.getExtent()).as("the bytes that were copied").isEqualTo(moved.getExtent());
                    stored.add(new Place(moved.getTo().getOwnerId(), moved.getTo()));
                }
            }
        }
    }

    private void finishSteps() {
        for (long id : List.copyOf(volumes.keySet())) {
            apply(SingleVolume.continueClone(id, 10_000));
            while (restores.containsKey(id)) {
                apply(SingleVolume.continueRestore(id, 1000));
            }
        }
    }

    /** Delivers the outbox, and compares all retained states with the models. Returns the extents that they need. */
    Set<Place> check() {
        StoreView view = store.view();
        for (PendingRelease pending : view.releases(Integer.MAX_VALUE)) {
            long owner = pending.getRelease().getOwnerId();
            pending.getRelease().getExtentsList().forEach(extent -> stored.remove(new Place(owner, extent)));
            stored.removeIf(place -> pending.getRelease().getAll() && place.owner == owner);
        }
        Set<Place> needed = new HashSet<>();
        volumes.forEach((id, volume) -> {
            if (volume.source == null) {
                assertThat(view.checkReferences(id).getFaultsList()).isEmpty();
            }
            if (volume.source == null || isInstant) {
                checkState(view, id, 0, volume.model.now(), needed);
                for (long version : volume.model.retained()) {
                    checkState(view, id, version, volume.model.stateAt(version), needed);
                }
            }
        });
        assertThat(needed).as("extents that must be stored").allMatch(stored::contains);
        return needed;
    }

    private void checkState(
            StoreView view, long id, long asOf, Map<String, FileModel.Item> expected, Set<Place> needed) {
        List<String> found = new ArrayList<>();
        for (Entry listed : view.list(id, "", "", "", 1000, asOf, false).entries()) {
            ByteString content = ByteString.EMPTY;
            for (Extent extent : view.locate(
                            id, view.stat(id, listed.getKey(), asOf, false).orElseThrow())
                    .getExtentsList()) {
                if (extent.getInline()) {
                    content = content.concat(view.inline(id, extent).orElseThrow());
                } else {
                    content = content.concat(uploads.get((int) extent.getIdHigh()));
                    needed.add(new Place(extent.getOwnerId() == 0 ? id : extent.getOwnerId(), extent));
                }
            }
            found.add(listed.getKey() + "@" + listed.getVersion() + "=" + content.toStringUtf8());
        }
        assertThat(found)
                .as("volume %d as of %d", id, asOf)
                .isEqualTo(expected.entrySet().stream()
                        .map(item -> item.getKey() + "@" + item.getValue().version() + "="
                                + item.getValue().content())
                        .toList());
    }

    /** Deletes the volumes in a random order. After each, exactly those extents must be stored that the others need. */
    void deleteAll() {
        for (long id : List.copyOf(volumes.keySet())) {
            apply(SingleVolume.continueClone(id, 10_000));
            while (restores.containsKey(id)) {
                apply(SingleVolume.continueRestore(id, 1000));
            }
            apply(Command.newBuilder()
                    .setVolumeId(id)
                    .setUpdateVolume(UpdateVolume.newBuilder()
                            .setSpec(VolumeSpec.newBuilder().setName(volumes.get(id).name))));
        }
        checkNothingLeaks();
        while (!volumes.isEmpty()) {
            apply(SingleVolume.deleteVolume(any(List.copyOf(volumes.keySet()))));
            checkNothingLeaks();
        }
        Map<Family, Map<String, String>> left = GroupStoreProperties.dump(records);
        assertThat(left.remove(Family.META).keySet())
                .map(hex -> Keys.text(HexFormat.of().parseHex(hex)))
                .allMatch(key -> key.matches("(?s)applied|format|(release|emigrant)/.*"));
        assertThat(left.values()).allMatch(Map::isEmpty);
    }

    private void sweep() {
        for (int i = 0; i < 4; i++) {
            apply(SingleVolume.sweep(10_000));
        }
    }

    private void checkNothingLeaks() {
        sweep();
        assertThat(check()).isEqualTo(stored);
    }
}
