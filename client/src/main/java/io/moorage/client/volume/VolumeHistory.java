package io.moorage.client.volume;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.rpc.Backoff;
import io.moorage.client.rpc.GroupCalls;
import io.moorage.protocol.SnapshotNames;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.DifferencePage;
import io.moorage.protocol.v1.DifferenceQuery;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ExclusiveSpace;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.ReadHistoryRequest;
import io.moorage.protocol.v1.ReadHistoryResponse;
import io.moorage.protocol.v1.ReleasePin;
import io.moorage.protocol.v1.RestoreProgress;
import io.moorage.protocol.v1.RestoreProgress.Phase;
import io.moorage.protocol.v1.RestoreResult;
import io.moorage.protocol.v1.RestoreState;
import io.moorage.protocol.v1.StartRestore;
import io.moorage.protocol.v1.Volume;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * The earlier states of one volume: its snapshots, and the moments of its history window. A state is identified by its version; read
 * it with {@link CallOptions#withAsOfVersion}. Calls block and throw {@link MoorageException}. Thread-safe.
 */
public final class VolumeHistory {
    private static final Duration RESTORE_POLL = Duration.ofMillis(200);

    /**
     * A snapshot under the name by which it is read.
     *
     * @param name unique in the volume
     */
    public record NamedSnapshot(String name, Pin pin) {
        /** Whether a Snapshot resource decides how long it stays. The operator lets the pin of a deleted resource expire. */
        public boolean hasResource() {
            return SnapshotNames.isOfResource(pin.getName()) && pin.getExpiresAtMs() == 0;
        }
    }

    /**
     * What to restore.
     *
     * @param path a file, a directory that ends with "/", or "" for the whole volume
     * @param undoSnapshot name for a new snapshot of the state before the restore
     * @param allowMissing whether a path that the state lacks is removed, as an undo needs it
     */
    public record RestoreOptions(long version, String path, String undoSnapshot, boolean allowMissing) {
        /** For a path that the state must have. */
        public RestoreOptions(long version, String path, String undoSnapshot) {
            this(version, path, undoSnapshot, false);
        }
    }

    private final GroupVolumeStore store;
    private final VolumeRef volume;
    private final GroupCalls calls;

    VolumeHistory(GroupVolumeStore store, GroupCalls calls) {
        this.store = store;
        this.volume = store.volume();
        this.calls = calls;
    }

    /** Lists the snapshots, oldest first. */
    public List<NamedSnapshot> snapshots(CallOptions call) {
        ListVolumesRequest.Builder request =
                ListVolumesRequest.newBuilder().setId(volume.id()).setWithSnapshots(true);
        return assignNames(
                calls.listVolumes(volume.group(), request, fromLeader(call)).getSnapshotsList());
    }

    /**
     * Gives each snapshot a unique name. Kubernetes does not know the other snapshots of a volume, and the pin of a deleted resource stays
     * for a while. A snapshot without a resource keeps its name; otherwise the newest resource gets it. All others are NAME_VERSION.
     */
    static List<NamedSnapshot> assignNames(List<Pin> pins) {
        Comparator<Pin> byPrecedence = Comparator.comparing((Pin pin) -> SnapshotNames.isOfResource(pin.getName()))
                .thenComparingLong(pin -> -pin.getVersion());
        Set<String> taken = new HashSet<>();
        List<NamedSnapshot> named = new ArrayList<>();
        for (Pin pin : pins.stream().sorted(byPrecedence).toList()) {
            String name = SnapshotNames.ofPin(pin.getName());
            boolean keepsName = pin.getExpiresAtMs() == 0 && taken.add(name);
            named.add(new NamedSnapshot(keepsName ? name : name + "_" + pin.getVersion(), pin));
        }
        named.sort(Comparator.comparingLong(snapshot -> snapshot.pin.getVersion()));
        return named;
    }

    public Optional<NamedSnapshot> findSnapshot(String name, CallOptions call) {
        return snapshots(call).stream()
                .filter(snapshot -> snapshot.name.equals(name))
                .findFirst();
    }

    /** @throws MoorageException NOT_FOUND */
    public NamedSnapshot requireSnapshot(String name, CallOptions call) {
        return findSnapshot(name, call)
                .orElseThrow(() -> new MoorageException(
                        ErrorCode.ERROR_CODE_NOT_FOUND,
                        "volume '" + volume.name() + "' has no snapshot '" + name
                                + "'; list its snapshots to see their names"));
    }

    /**
     * Creates a snapshot that has every write acknowledged before this call.
     *
     * @throws MoorageException INVALID_ARGUMENT, ALREADY_EXISTS; QUOTA_EXCEEDED if the volume has 1000 snapshots
     */
    public NamedSnapshot createSnapshot(String name, CallOptions call) {
        checkNewName(name, call);
        CreatePin.Builder create = CreatePin.newBuilder().setName(name).setKind(PinKind.PIN_KIND_SNAPSHOT);
        return new NamedSnapshot(
                name,
                calls.submit(volume, Command.newBuilder().setCreatePin(create), call)
                        .getPin()
                        .getPin());
    }

    /** @throws MoorageException INVALID_ARGUMENT if no new snapshot may have this name */
    public static void checkName(String name) {
        if (!SnapshotNames.isValid(name)) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_INVALID_ARGUMENT,
                    "snapshot name '" + name + "' must have 1 to 63 lower-case letters, digits, '-' and '.',"
                            + " with a letter or digit at both ends");
        }
    }

    private void checkNewName(String name, CallOptions call) {
        checkName(name);
        if (findSnapshot(name, call).isPresent()) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_ALREADY_EXISTS,
                    "volume '" + volume.name() + "' already has a snapshot '" + name
                            + "'; choose another name, or delete it first");
        }
    }

    /** Deletes a snapshot permanently. @throws MoorageException NOT_FOUND; CONFLICT if it belongs to a Snapshot resource */
    public void deleteSnapshot(String name, CallOptions call) {
        NamedSnapshot snapshot = requireSnapshot(name, call);
        String pin = snapshot.pin.getName();
        if (snapshot.hasResource()) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_CONFLICT,
                    "snapshot '" + name + "' of volume '" + volume.name()
                            + "' belongs to a Snapshot resource; delete that: kubectl delete snapshot "
                            + SnapshotNames.ofPin(pin));
        }
        calls.submit(
                volume,
                Command.newBuilder().setReleasePin(ReleasePin.newBuilder().setName(pin)),
                call);
    }

    /** Measures the space that deleting a snapshot would free. Reads the history of the volume. */
    public ExclusiveSpace exclusiveSpace(NamedSnapshot snapshot, CallOptions call) {
        return read(ReadHistoryRequest.newBuilder().setSpaceOfPin(snapshot.pin.getName()), call)
                .getSpace();
    }

    /** Returns the version that the volume had at a time. @throws MoorageException COMPACTED outside the history window */
    public long versionAt(Instant time, CallOptions call) {
        return read(ReadHistoryRequest.newBuilder().setVersionAtMs(time.toEpochMilli()), call)
                .getVersion();
    }

    /** Returns a page of the keys that differ between two states. @throws MoorageException COMPACTED if one is not retained */
    public DifferencePage difference(DifferenceQuery query, CallOptions call) {
        return read(ReadHistoryRequest.newBuilder().setDifference(query), call).getDifference();
    }

    /**
     * Makes a file, a directory or the volume equal to an earlier state, atomically. If nothing differs, no undo snapshot is created.
     * Blocks until the restore has ended. One that is too large for one command is carried out by the group, also if this client dies.
     *
     * @param call without an idempotency key; its deadline applies to each request to the group
     * @throws MoorageException NOT_FOUND if the state lacks a path that it must have; COMPACTED, QUOTA_EXCEEDED, LOCKED
     */
    public RestoreResult restore(RestoreOptions options, CallOptions call) {
        checkNewName(options.undoSnapshot, call);
        // Restoring such a path would only delete it, which is more likely a mistake than the intention.
        if (!options.allowMissing
                && !options.path.isEmpty()
                && store.stat(options.path, call.withAsOfVersion(options.version))
                        .isEmpty()) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_NOT_FOUND,
                    "path '" + options.path + "' does not exist in that state of volume '" + volume.name()
                            + "'; choose another state, or end the path with '/' if it is a directory");
        }
        new LostSourceGuard(store).checkRestore(options.path, options.version, call);
        RestoreState.Builder atOnce = RestoreState.newBuilder()
                .setVersion(options.version)
                .setPath(options.path)
                .setUndoSnapshot(options.undoSnapshot);
        try {
            return calls.submit(volume, Command.newBuilder().setRestoreState(atOnce), call)
                    .getRestore();
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_TOO_LARGE) {
                throw e;
            }
        }
        StartRestore.Builder start = StartRestore.newBuilder()
                .setVersion(options.version)
                .setPath(options.path)
                .setUndoSnapshot(options.undoSnapshot);
        return awaitRestore(
                calls.submit(volume, Command.newBuilder().setStartRestore(start), call)
                        .getVolume()
                        .getRestore(),
                call);
    }

    private RestoreResult awaitRestore(RestoreProgress started, CallOptions call) {
        RestoreProgress progress = started;
        while (progress.getPhase() != Phase.PHASE_DONE) {
            if (progress.getPhase() == Phase.PHASE_FAILED) {
                throw new MoorageException(
                        Objects.requireNonNullElse(
                                ErrorCode.forNumber(progress.getFailureCode()), ErrorCode.ERROR_CODE_INTERNAL),
                        progress.getFailureMessage());
            }
            progress = nextProgress(started, call);
        }
        return RestoreResult.newBuilder()
                .setAdded(progress.getAdded())
                .setChanged(progress.getChanged())
                .setRemoved(progress.getRemoved())
                .setUndoSnapshot(progress.getUndoSnapshot())
                .build();
    }

    private RestoreProgress nextProgress(RestoreProgress started, CallOptions call) {
        List<Volume> found;
        try {
            new Backoff(RESTORE_POLL.multipliedBy(2)).pause(RESTORE_POLL.toMillis());
            found = calls.listVolumes(
                            volume.group(),
                            ListVolumesRequest.newBuilder().setId(volume.id()),
                            call.withConsistency(Consistency.CONSISTENCY_STRONG))
                    .getVolumesList();
        } catch (MoorageException e) {
            throw outcomeUnknown(started, "continues, but its progress cannot be read: " + e.getMessage(), e);
        }
        return found.stream()
                .map(Volume::getRestore)
                .filter(progress -> progress.getId() == started.getId())
                .findFirst()
                .orElseThrow(() -> outcomeUnknown(started, "was followed by another one, or by its deletion", null));
    }

    private MoorageException outcomeUnknown(RestoreProgress started, String why, Throwable cause) {
        String message = "the restore of volume '" + volume.name() + "' " + why + ". It takes effect if snapshot '"
                + started.getUndoSnapshot() + "' appears";
        return new MoorageException(ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN, message, 0, true, Duration.ZERO, cause);
    }

    private ReadHistoryResponse read(ReadHistoryRequest.Builder request, CallOptions call) {
        return calls.readHistory(volume.group(), request.setVolumeId(volume.id()), fromLeader(call));
    }

    /** A lagging replica could resolve a name or a time to the wrong state. So reads are eventual only if the call asks for that. */
    private CallOptions fromLeader(CallOptions call) {
        boolean isEventual = volume.consistency() == Consistency.CONSISTENCY_EVENTUAL;
        return call.withDefaultConsistency(isEventual ? Consistency.CONSISTENCY_QUORUM : volume.consistency());
    }
}
