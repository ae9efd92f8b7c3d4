package io.moorage.mount.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.moorage.client.VolumeMounts;
import io.moorage.node.kv.RocksKeyValueStore;
import io.moorage.node.kv.RocksResources;
import io.moorage.node.store.ChangesPage;
import io.moorage.node.store.GroupStore;
import io.moorage.node.store.StoreView;
import io.moorage.node.store.command.Refusal;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.ContinueRestore;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ExpireLeases;
import io.moorage.protocol.v1.Invalidations;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.RaiseFormat;
import io.moorage.protocol.v1.RangeLock;
import io.moorage.protocol.v1.ReadCall;
import io.moorage.protocol.v1.ReadTreeRequest;
import io.moorage.protocol.v1.ReadTreeResponse;
import io.moorage.protocol.v1.ReleasePin;
import io.moorage.protocol.v1.Rename;
import io.moorage.protocol.v1.RestoreProgress;
import io.moorage.protocol.v1.RestoreState;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.WriteCall;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** A real store with one mountable volume, and as much of an API server as mounts need. All bytes travel inside the commands. */
final class SimulatedCluster implements AutoCloseable {
    private static final RocksResources ROCKS = new RocksResources(8 << 20, 8 << 20);
    private static final ByteString HOLDER = ByteString.copyFromUtf8("holder");

    record Answer(MountResponse response, ByteString bytes) {}

    /** Each sees the writes of mounts before the store does. */
    final List<Consumer<WriteCall>> writeChecks = new ArrayList<>();

    Consumer<MountRequest> onCall = request -> {};

    /** The bytes of files, by id and version. */
    private final Map<List<Long>, ByteString> readVersions = new HashMap<>();

    private final GroupStore store;
    private final LongSupplier nowMs;
    private long appliedAtMs;
    private long volume;

    SimulatedCluster(Path directory, int format, LongSupplier nowMs) throws IOException {
        this.store = new GroupStore(RocksKeyValueStore.open(directory, ROCKS));
        this.nowMs = nowMs;
        appliedAtMs = nowMs.getAsLong();
        succeed(Command.newBuilder().setRaiseFormat(RaiseFormat.newBuilder().setFormat(format)));
        Command.Builder create = Command.newBuilder();
        create.getCreateVolumeBuilder().getSpecBuilder().setName("v").setMountable(true);
        volume = succeed(create).getVolume().getId();
    }

    private Result apply(Command.Builder command) {
        long now = nowMs.getAsLong();
        CommandBatch batch = CommandBatch.newBuilder()
                .setTimestampMs(now)
                .setElapsedMs((int) (now - appliedAtMs))
                .addCommands(command.setVolumeId(command.hasExpireLeases() ? 0 : volume))
                .build();
        appliedAtMs = now;
        return store.apply(1, store.position().index() + 1, batch).results().get(0);
    }

    Result succeed(Command.Builder command) {
        Result result = apply(command);
        assertThat(result.getFailure().getMessage()).isEmpty();
        return result;
    }

    /** Returns null if the group refuses the command as a whole, as it does with a late copy of an acknowledged one. */
    Answer serve(MountRequest request, ByteString bytes) {
        onCall.accept(request);
        return switch (request.getCallCase()) {
            case POLL -> new Answer(poll(request.getPoll().getPosition()), ByteString.EMPTY);
            case READ -> read(request);
            case DESCRIBE, LOOKUP, STAT, LIST, TEST_LOCK -> query(request);
            default -> change(request, bytes);
        };
    }

    private Answer change(MountRequest request, ByteString bytes) {
        writeChecks.forEach(check -> check.accept(request.getWrite()));
        Command.Builder command = Command.newBuilder();
        command.getMountBuilder().setHolder(HOLDER).setCall(request.toBuilder().clearRequest());
        if (!bytes.isEmpty()) {
            command.getMountBuilder().getContentBuilder().setInline(bytes);
        }
        Result result = apply(request.hasRequest() ? command.setRequest(request.getRequest()) : command);
        return result.hasFailure() ? null : new Answer(VolumeMounts.responseOf(result), ByteString.EMPTY);
    }

    /** Serves every range of a version that was read before, however outdated that version is. */
    private Answer read(MountRequest request) {
        ReadCall read = request.getRead();
        long end = read.getOffset() + read.getLength();
        ByteString known = readVersions.get(List.of(read.getFile().getId(), read.getKnownVersion()));
        if (known != null && read.getOffset() < known.size()) {
            ByteString bytes = known.substring((int) read.getOffset(), (int) Math.min(end, known.size()));
            return new Answer(MountResponse.newBuilder().setLength(bytes.size()).build(), bytes);
        }
        Answer whole = query(request.toBuilder()
                .setRead(read.toBuilder().setOffset(0).setLength(1 << 20))
                .build());
        if (whole.response().hasFile()) {
            readVersions.put(
                    List.of(read.getFile().getId(), whole.response().getFile().getVersion()), whole.bytes());
        }
        return query(request);
    }

    private Answer query(MountRequest request) {
        try (StoreView view = store.view()) {
            ReadTreeResponse answer = view.readTree(ReadTreeRequest.newBuilder()
                    .setVolumeId(volume)
                    .setHolder(HOLDER)
                    .setCall(request)
                    .build());
            MountResponse.Builder response = answer.getResponse().toBuilder();
            if (request.hasDescribe()) {
                response.getInfoBuilder().setPosition(view.version() + " " + ChangesPage.WHOLE_VERSION);
            }
            return new Answer(response.build(), bytesOf(view, answer.getEntry()));
        }
    }

    private MountResponse poll(String position) {
        String[] parts = position.split(" ", -1);
        Invalidations.Builder found = Invalidations.newBuilder();
        try (StoreView view = store.view()) {
            try {
                ChangesPage page = view.changes(
                        volume,
                        new ChangesPage.Query(
                                Long.parseLong(parts[0]), Integer.parseInt(parts[1]), false, "", 1000, true));
                page.changes().forEach(change -> VolumeMounts.addInvalidations(change, found));
                found.setPosition(page.nextVersion() + " " + page.nextOrdinal());
            } catch (Refusal compacted) {
                found.setAll(true).setPosition(view.version() + " " + ChangesPage.WHOLE_VERSION);
            }
        }
        return MountResponse.newBuilder().setInvalidations(found).build();
    }

    private ByteString bytesOf(StoreView view, Entry entry) {
        return ByteString.copyFrom(entry.getExtentsList().stream()
                .map(extent -> extent.getHole()
                        ? ByteString.copyFrom(new byte[extent.getLength()])
                        : view.inline(volume, extent).orElseThrow())
                .toList());
    }

    Optional<Entry> entry(String key) {
        try (StoreView view = store.view()) {
            return view.stat(volume, key, 0, false);
        }
    }

    ByteString content(String key) {
        try (StoreView view = store.view()) {
            return bytesOf(
                    view, view.locate(volume, view.stat(volume, key, 0, false).orElseThrow()));
        }
    }

    /** Whether any mount has locked a byte of a file. */
    boolean isLocked(String key, long offset, boolean flock) {
        MountRequest.Builder test = MountRequest.newBuilder();
        test.getTestLockBuilder()
                .setFileId(entry(key).orElseThrow().getPosix().getFileId())
                .getLockBuilder()
                .setMode(RangeLock.Mode.MODE_EXCLUSIVE)
                .setFlock(flock)
                .setFirst(offset)
                .setLast(offset);
        return query(test.build()).response().hasConflict();
    }

    /** As a PUT by S3. The metadata are one name and its value, or nothing. */
    void put(String key, ByteString bytes, String... metadata) {
        Command.Builder command = Command.newBuilder();
        command.getPutBuilder().setKey(key).getContentBuilder().setInline(bytes);
        if (metadata.length > 0) {
            command.getPutBuilder().addMetadataBuilder().setName(metadata[0]).setValue(metadata[1]);
        }
        succeed(command);
    }

    void append(String key, ByteString bytes) {
        Command.Builder command = Command.newBuilder();
        command.getAppendBuilder().setKey(key).getContentBuilder().setInline(bytes);
        succeed(command);
    }

    void rename(String from, String to) {
        succeed(Command.newBuilder().setRename(Rename.newBuilder().setFrom(from).setTo(to)));
    }

    /** Returns the version of the snapshot. */
    long snapshot(String name) {
        return succeed(Command.newBuilder()
                        .setCreatePin(CreatePin.newBuilder().setName(name).setKind(PinKind.PIN_KIND_SNAPSHOT)))
                .getVersion();
    }

    void restore(long version, String path, boolean inSteps) {
        if (!inSteps) {
            succeed(Command.newBuilder()
                    .setRestoreState(
                            RestoreState.newBuilder().setVersion(version).setPath(path)));
            return;
        }
        Command.Builder start = Command.newBuilder();
        start.getStartRestoreBuilder().setVersion(version).setPath(path).setUndoSnapshot("undo");
        RestoreProgress progress = succeed(start).getVolume().getRestore();
        while (progress.getPhase() != RestoreProgress.Phase.PHASE_DONE) {
            assertThat(progress.getFailureMessage()).isEmpty();
            progress = succeed(Command.newBuilder()
                            .setContinueRestore(ContinueRestore.newBuilder().setLimit(1)))
                    .getVolume()
                    .getRestore();
        }
        apply(Command.newBuilder().setReleasePin(ReleasePin.newBuilder().setName("undo")));
    }

    void expireLeases() {
        succeed(Command.newBuilder().setExpireLeases(ExpireLeases.newBuilder().setLimit(10)));
    }

    /** Returns what {@code moorage fsck} would report. */
    List<String> faults() {
        try (StoreView view = store.view()) {
            return view.checkReferences(volume).getFaultsList();
        }
    }

    @Override
    public void close() {
        store.close();
    }
}
