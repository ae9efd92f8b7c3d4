package io.moorage.mount.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.moorage.client.volume.VolumeMounts;
import io.moorage.node.kv.RocksKeyValueStore;
import io.moorage.node.kv.RocksResources;
import io.moorage.node.replica.NameLeases;
import io.moorage.node.store.GroupStore;
import io.moorage.node.store.StoreView;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.entries.ChangesPage;
import io.moorage.protocol.tree.MountErrors;
import io.moorage.protocol.v1.BatchCall;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ContinueRestore;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.DeferredChange;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ExpireLeases;
import io.moorage.protocol.v1.Invalidations;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.MountCommand;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.MountedFile;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.RaiseFormat;
import io.moorage.protocol.v1.RangeLock;
import io.moorage.protocol.v1.ReadCall;
import io.moorage.protocol.v1.ReadConcern;
import io.moorage.protocol.v1.ReadTreeRequest;
import io.moorage.protocol.v1.ReadTreeResponse;
import io.moorage.protocol.v1.ReleasePin;
import io.moorage.protocol.v1.Rename;
import io.moorage.protocol.v1.RestoreProgress;
import io.moorage.protocol.v1.RestoreState;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.WriteCall;
import io.moorage.protocol.v1.WriteRange;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/** A real store with one mountable volume, and as much of an API server as mounts need. All bytes travel inside the commands. */
final class SimulatedCluster implements AutoCloseable {
    private static final RocksResources ROCKS = new RocksResources(8 << 20, 8 << 20);
    private static final ByteString HOLDER = ByteString.copyFromUtf8("holder");

    /** The name by which messages call a lost file. */
    static final String HIDDEN_NAME = "salaries";

    record Answer(MountResponse response, ByteString bytes) {}

    /** Stands for the status 429. */
    static final Answer LATER =
            new Answer(MountResponse.newBuilder().setMessage("later").build(), ByteString.EMPTY);

    /** Each sees the writes of mounts before the store does. */
    final List<Consumer<WriteCall>> writeChecks = new ArrayList<>();

    Consumer<MountRequest> onCall = request -> {};

    /** Whether reads say that the volume is encrypted. */
    boolean isEncrypted;

    /** The ids of the files that fail the check of their bytes. */
    final Set<Long> lostFiles = new HashSet<>();

    /** Runs after each change of a batch. */
    Runnable onDeferredChange = () -> {};

    /** The bytes of files, by id and version. */
    private final Map<List<Long>, ByteString> readVersions = new HashMap<>();

    private final GroupStore store;
    private final LongSupplier nanos;
    private final LongConsumer sleep;
    private final NameLeases leases;
    private long appliedAtMs;
    private long volume;

    SimulatedCluster(Path directory, int format, LongSupplier nanos, LongConsumer sleep) throws IOException {
        this.store = new GroupStore(RocksKeyValueStore.open(directory, ROCKS));
        this.nanos = nanos;
        this.sleep = sleep;
        leases = new NameLeases(nanos, 1);
        appliedAtMs = TimeUnit.NANOSECONDS.toMillis(nanos.getAsLong());
        succeed(Command.newBuilder().setRaiseFormat(RaiseFormat.newBuilder().setFormat(format)));
        Command.Builder create = Command.newBuilder();
        create.getCreateVolumeBuilder().getSpecBuilder().setName("v").setMountable(true);
        volume = succeed(create).getVolume().getId();
    }

    Result apply(Command.Builder command) {
        long now = TimeUnit.NANOSECONDS.toMillis(nanos.getAsLong());
        CommandBatch batch = CommandBatch.newBuilder()
                .setTimestampMs(now)
                .setElapsedMs((int) (now - appliedAtMs))
                .addCommands(command.setVolumeId(command.hasExpireLeases() ? 0 : volume))
                .build();
        appliedAtMs = now;
        GroupStore.ApplyOutcome outcome = store.apply(1, store.position().index() + 1, batch);
        leases.applied(1, batch, outcome);
        Result result = outcome.results().get(0);
        sleep.accept(leases.nanosUntilAnswer(result));
        return result;
    }

    Result succeed(Command.Builder command) {
        Result result = apply(command);
        assertThat(result.getFailure().getMessage()).isEmpty();
        return result;
    }

    /** Returns null if the group refuses the command as a whole, as it does with a late copy of an acknowledged one. */
    Answer serve(MountRequest request, ByteString bytes) {
        onCall.accept(request);
        if (request.getStat().getChecksBytes()
                && lostFiles.contains(request.getStat().getFile().getId())) {
            return new Answer(
                    MountResponse.newBuilder()
                            .setError(MountError.MOUNT_ERROR_UNREADABLE)
                            .setMessage("'" + HIDDEN_NAME + "' of volume 'v' has lost bytes")
                            .build(),
                    ByteString.EMPTY);
        }
        return switch (request.getCallCase()) {
            case POLL -> new Answer(poll(request.getPoll().getPosition()), ByteString.EMPTY);
            case READ -> read(request);
            case DESCRIBE, LOOKUP, STAT, LIST, TEST_LOCK, SEEK -> query(request);
            case BATCH -> batch(request, bytes);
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
        if (result.getFailure().getCode() == ErrorCode.ERROR_CODE_MOUNTED_EXCLUSIVELY
                || result.getFailure().getCode() == ErrorCode.ERROR_CODE_QUOTA_EXCEEDED) {
            return new Answer(refusalOf(result), ByteString.EMPTY);
        }
        if (result.getFailure().getCode() == ErrorCode.ERROR_CODE_SLOW_DOWN) {
            return LATER;
        }
        return result.hasFailure() ? null : new Answer(VolumeMounts.responseOf(result), ByteString.EMPTY);
    }

    /** As an API server: a command for each change, and a refusal only if no change was applied before it. */
    private Answer batch(MountRequest request, ByteString bytes) {
        MountCommand empty = MountCommand.newBuilder()
                .setHolder(HOLDER)
                .setCall(request.toBuilder().setBatch(BatchCall.getDefaultInstance()))
                .build();

        MountResponse answer = responseTo(empty.toBuilder());
        int offset = 0;
        for (DeferredChange change : request.getBatch().getChangesList()) {
            MountCommand.Builder command = empty.toBuilder();
            command.getCallBuilder()
                    .getBatchBuilder()
                    .addChanges(change.toBuilder().clearSteps());
            for (MountRequest step : change.getStepsList()) {
                MountCommand.Builder added = command.addStepsBuilder().setCall(step);
                int length = (int) step.getWrite().getRangesList().stream()
                        .filter(range -> !range.getHole())
                        .mapToLong(WriteRange::getLength)
                        .sum();
                if (length > 0) {
                    added.getContentBuilder().setInline(bytes.substring(offset, offset + length));
                }
                offset += length;
            }
            MountResponse response = responseTo(command);
            onDeferredChange.run();
            if (!response.hasProgress()) {
                return new Answer(
                        change.equals(request.getBatch().getChanges(0)) ? response : answer, ByteString.EMPTY);
            }
            answer = response;
        }
        assertThat(offset).as("the bytes that the steps of a batch use").isEqualTo(bytes.size());
        return new Answer(answer, ByteString.EMPTY);
    }

    private MountResponse responseTo(MountCommand.Builder command) {
        Result result = apply(Command.newBuilder().setMount(command));
        if (result.getFailure().getCode() == ErrorCode.ERROR_CODE_SLOW_DOWN) {
            return LATER.response();
        }
        return result.hasFailure() ? refusalOf(result) : VolumeMounts.responseOf(result);
    }

    private static MountResponse refusalOf(Result result) {
        return MountResponse.newBuilder()
                .setError(MountErrors.of(result.getFailure().getCode()).orElse(MountError.MOUNT_ERROR_INVALID))
                .setMessage(result.getFailure().getMessage())
                .build();
    }

    /** Returns the files below a directory as a mount sees them, by their keys. */
    Map<String, MountedFile> tree(String directory) {
        Map<String, MountedFile> files = new TreeMap<>();
        MountRequest.Builder list = MountRequest.newBuilder();
        list.getListBuilder()
                .setLimit(1000)
                .getDirectoryBuilder()
                .setId(entry(directory).orElseThrow().getPosix().getFileId());
        for (MountedFile file : query(list.build()).response().getFilesList()) {
            files.put(file.getKey(), file);
            if (file.getKey().endsWith("/")) {
                files.putAll(tree(file.getKey()));
            }
        }
        return files;
    }

    /** Returns the sessions of the exclusive mounts. */
    List<Lease> exclusiveSessions() {
        try (StoreView view = store.view()) {
            return view.readTree(ReadTreeRequest.newBuilder()
                            .setVolumeId(volume)
                            .setExclusions(true)
                            .build())
                    .getSessionsList();
        }
    }

    /** As {@code moorage volume end-mount}. */
    void evict(long session) {
        Command.Builder command = Command.newBuilder();
        command.getMountBuilder()
                .setHolder(HOLDER)
                .setEvicts(true)
                .getCallBuilder()
                .setSession(session)
                .getCloseSessionBuilder();
        succeed(command);
    }

    void setQuota(long entries, long bytes) {
        Command.Builder command = Command.newBuilder();
        command.getUpdateVolumeBuilder()
                .getSpecBuilder()
                .setName("v")
                .setMountable(true)
                .setQuotaEntries(entries)
                .setQuotaBytes(bytes);
        succeed(command);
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
            ReadTreeRequest read = ReadTreeRequest.newBuilder()
                    .setVolumeId(volume)
                    .setHolder(HOLDER)
                    .setCall(request)
                    .setConcern(ReadConcern.newBuilder().setConsistency(Consistency.CONSISTENCY_STRONG))
                    .build();
            ReadTreeResponse answer = view.readTree(read);
            MountResponse.Builder response = answer.getResponse().toBuilder();
            response.setIsEncrypted(isEncrypted);
            leases.grant(read).ifPresent(response::setNameLease);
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
