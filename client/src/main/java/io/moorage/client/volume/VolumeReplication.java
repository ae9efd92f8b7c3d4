package io.moorage.client.volume;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.replication.RoleChanges;
import io.moorage.client.rpc.GroupCalls;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.RestoreResult;
import io.moorage.protocol.v1.RestoreState;
import io.moorage.protocol.v1.SetReplication;
import io.moorage.protocol.v1.SiteRole;
import io.moorage.protocol.v1.StandbyRequest;
import io.moorage.protocol.v1.StandbyResponse;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.UnaryOperator;

/**
 * The replication state of one volume. It is in the volume's home group, so any process can continue what another has begun. Calls block
 * and throw {@link MoorageException}. Thread-safe.
 */
public final class VolumeReplication {
    /** Hidden directory of the files that arrive in parts. */
    static final String UPLOADS = "\u0001replication/";

    static final CallOptions STRONG = CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_STRONG);

    private static final int KEYS_PER_COMMAND = 1000;
    private static final int ATTEMPTS = 5;

    private final VolumeStore store;
    private final GroupCalls calls;

    public VolumeReplication(VolumeStore store, GroupCalls calls) {
        this.store = store;
        this.calls = calls;
    }

    /** Reads the volume with its usage and replication state, linearizably. */
    public Volume read() {
        VolumeRef volume = store.volume();
        return calls
                .listVolumes(volume.group(), ListVolumesRequest.newBuilder().setId(volume.id()), STRONG)
                .getVolumesList()
                .stream()
                .filter(found -> !found.hasTombstone())
                .findFirst()
                .orElseThrow(() -> new MoorageException(
                        ErrorCode.ERROR_CODE_VOLUME_NOT_FOUND, "volume '" + volume.name() + "' was deleted"));
    }

    /** Stores a state and returns it as stored. @throws MoorageException CONFLICT if its revision is out of date */
    public ReplicationState set(ReplicationState next) {
        return calls.submit(
                        store.volume(),
                        Command.newBuilder()
                                .setSetReplication(SetReplication.newBuilder().setState(next)),
                        STRONG)
                .getVolume()
                .getReplication();
    }

    /** Changes the present state, and returns the new one. @param change is called again after a conflict */
    public ReplicationState update(UnaryOperator<ReplicationState> change) {
        for (int attempt = 1; ; attempt++) {
            ReplicationState present = read().getReplication();
            ReplicationState next = change.apply(present);
            try {
                return next.equals(present) ? present : set(next);
            } catch (MoorageException e) {
                if (e.code() != ErrorCode.ERROR_CODE_CONFLICT || attempt == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    /**
     * Carries out a request of the other site.
     *
     * @param body the bytes that follow the request
     */
    public StandbyResponse receive(StandbyRequest request, InputStream body) throws IOException {
        return new StandbyReceiver(store, request, body).run();
    }

    /**
     * Completes the role RESYNCING or PROMOTING: returns the entries to the base checkpoint, or deletes them before a full copy. A snapshot
     * keeps the state before the first change. Does nothing in other roles, and can be repeated after a failure.
     *
     * @param volume from {@link #read}
     */
    public void rollBack(Volume volume) {
        ReplicationState state = volume.getReplication();
        if (state.getRole() != SiteRole.SITE_ROLE_RESYNCING && state.getRole() != SiteRole.SITE_ROLE_PROMOTING) {
            return;
        }
        CallOptions fenced = STRONG.withFence(state.getFence());
        deleteAll(UPLOADS, fenced);
        String diverged = state.getDivergedSnapshot();
        String snapshot = RoleChanges.discardsWrites(state) ? diverged : "incomplete-" + state.getRevision();
        if (state.getHasOwnWrites() && state.getIncoming().getCheckpoint().hasUnsent() && !hasSnapshot(snapshot)) {
            // Only this site has the files that it could not send, and the round will replace or delete them.
            store.history().createSnapshot(snapshot, STRONG);
        }
        if (!state.hasIncoming() || state.getIncoming().getBaseId() != 0) {
            restore(state.getBase().getVersion(), hasSnapshot(snapshot) ? "" : snapshot, fenced);
        } else if (volume.getUsage().getEntries() > 0) {
            if (!hasSnapshot(snapshot)) {
                store.history().createSnapshot(snapshot, STRONG);
            }
            deleteAll("", fenced);
        }
        set(RoleChanges.completeRollback(state)
                .setDivergedSnapshot(hasSnapshot(diverged) ? diverged : "")
                .build());
    }

    private boolean hasSnapshot(String name) {
        return store.history().findSnapshot(name, STRONG).isPresent();
    }

    private void restore(long version, String undoSnapshot, CallOptions fenced) {
        RestoreState.Builder step = RestoreState.newBuilder()
                .setVersion(version)
                .setUndoSnapshot(undoSnapshot)
                .setLimit(KEYS_PER_COMMAND);
        do {
            RestoreResult result = calls.submit(
                            store.volume(), Command.newBuilder().setRestoreState(step), fenced)
                    .getRestore();
            if (!result.getUndoSnapshot().isEmpty()) {
                step.clearUndoSnapshot();
            }
            step.setStartAfter(result.getNextStartAfter());
        } while (!step.getStartAfter().isEmpty());
    }

    void deleteAll(String prefix, CallOptions fenced) {
        store.hidden().deleteWholeTree(prefix, KEYS_PER_COMMAND, fenced);
    }
}
