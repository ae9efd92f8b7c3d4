package io.moorage.node.store;

import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.MountErrors;
import io.moorage.protocol.TreePaths;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.KvOperation;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.VersioningState;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Refuses other writers below the directories that exclusive mounts hold (decision 63). A holder has promised the outcome of its deferred
 * changes to programs, so nothing that it may have cached can change under it.
 *
 * <p>Held directories never overlap. So in the order of keys, only the last one that is not after a key can contain it. Tags, hidden keys,
 * and the places and forms of extents may change: mounts do not show them.
 */
@NullMarked
final class Exclusions {

    private static final long NO_SESSION = 0;

    private final ApplyContext context;

    Exclusions(ApplyContext context) {
        this.context = context;
    }

    /**
     * Checks a command that names keys. Has no default case, so that a new command cannot bypass it unnoticed.
     *
     * @throws Refusal MOUNTED_EXCLUSIVELY
     */
    void check(Command command) {
        long volume = command.getVolumeId();
        if (context.leases.exclusive(volume).isEmpty()) {
            return;
        }
        Stream<Lease> holders = switch (command.getOperationCase()) {
            case PUT -> ofKey(volume, command.getPut().getKey());
            case APPEND -> ofKey(volume, command.getAppend().getKey());
            case DELETE -> ofKey(volume, command.getDelete().getKey());
            case MAKE_DIRECTORY -> ofKey(volume, command.getMakeDirectory().getKey());
            case REMOVE_DIRECTORY -> ofKey(volume, command.getRemoveDirectory().getKey());
            case COMPOSE -> ofKey(volume, command.getCompose().getKey());
            case SET_LOCK -> ofKey(volume, command.getSetLock().getKey());
            case DELETE_VERSION -> ofKey(volume, command.getDeleteVersion().getKey());
            case DELETE_TREE -> ofTrees(volume, command.getDeleteTree().getPrefix());
            case RENAME ->
                ofTrees(
                        volume,
                        command.getRename().getFrom(),
                        command.getRename().getTo());
            case COPY -> ofTrees(volume, command.getCopy().getTo());
            case COPY_AS_OF -> ofTrees(volume, command.getCopyAsOf().getCopy().getTo());
            case RESTORE_STATE -> ofTrees(volume, command.getRestoreState().getPath());
            case START_RESTORE -> ofTrees(volume, command.getStartRestore().getPath());
            case REVOKE_LEASE -> ofLeasedKeys(volume, command.getRevokeLease().getLeaseId());
            case TRANSACT ->
                Stream.concat(
                                command.getTransact().getSuccessList().stream(),
                                command.getTransact().getOtherwiseList().stream())
                        .flatMap(operation -> ofOperation(volume, operation));
            // Versioning makes mounts read-only, and cannot always be turned off again.
            case UPDATE_VOLUME ->
                command.getUpdateVolume().getSpec().getVersioning() == VersioningState.VERSIONING_STATE_UNVERSIONED
                        ? Stream.empty()
                        : ofTrees(volume, "");
            // The volume may only seem empty.
            case DELETE_VOLUME -> command.getDeleteVolume().getForce() ? Stream.empty() : ofTrees(volume, "");
            // These name files by their ids, and are checked when the keys are known.
            case MOUNT -> Stream.empty();
            case SET_ATTRIBUTES, SET_VERSIONING, MOVE_TREE, GRANT_LEASE, KEEP_LEASE_ALIVE, EXPIRE_LEASES ->
                Stream.empty();
            case CREATE_VOLUME, SET_REPLICATION, START_CLONE, CONTINUE_CLONE -> Stream.empty();
            case CREATE_PIN, RENEW_PIN, RELEASE_PIN, CLAIM_CHUNKS, SWEEP_HISTORY, NOTE_READS -> Stream.empty();
            case JOIN_EXTENTS, HOLD_EXTENTS, RELEASE_EXTENTS, CONFIRM_RELEASES, MOVE_EXTENTS -> Stream.empty();
            case CONTINUE_RESTORE, EMIGRATE, IMPORT_RECORDS, BUILD_TREE, COMPACT_FILE -> Stream.empty();
            case BARRIER, VERIFY_STATE, SUCCEED_GROUP, RAISE_FORMAT, SET_CLOSED, SET_REDUNDANCY, OPERATION_NOT_SET ->
                Stream.empty();
        };
        holders.forEachOrdered(holder -> refuseUnless(holder, NO_SESSION));
    }

    /** Refuses with MOUNTED_EXCLUSIVELY unless a session may change the entry of a key. */
    void checkKey(VolumeState volume, String key, long session) {
        refuseUnless(holderOf(volume.id, key), session);
    }

    /** As {@link #checkKey}, also for all keys below a directory. */
    void checkTree(VolumeState volume, String key, long session) {
        refuseUnless(holderOfTree(volume.id, key), session);
    }

    /** As {@link #checkKey}, for a name of a file with hard links, which may be one that a session keeps. */
    void checkName(VolumeState volume, String key, long session) {
        refuseUnless(holderOfName(volume, key), session);
    }

    /** Returns the exclusive session that holds or keeps a name of a file with hard links; null if there is none. */
    @Nullable
    Lease holderOfName(VolumeState volume, String key) {
        long keeper = MountedFiles.keeperOf(key);
        return keeper == NO_SESSION
                ? holderOf(volume.id, key)
                : context.leases.exclusive(volume.id).values().stream()
                        .filter(session -> session.getId() == keeper)
                        .findFirst()
                        .orElse(null);
    }

    /** Whether the end of a lease would delete a key in a held directory. */
    boolean holdsKeyOf(VolumeState volume, Lease lease) {
        return !context.leases.exclusive(volume.id).isEmpty()
                && ofLeasedKeys(volume.id, lease.getId()).findFirst().isPresent();
    }

    /** Returns a session that holds a file, or a directory with anything below it; null if there is none. */
    @Nullable
    Lease holderOfTree(long volume, String key) {
        Lease above = holderOf(volume, key);
        if (above != null || !TreePaths.isDirectory(key)) {
            return above;
        }
        Map.Entry<String, Lease> below = context.leases.exclusive(volume).ceilingEntry(key);
        return below != null && below.getKey().startsWith(key) ? below.getValue() : null;
    }

    private @Nullable Lease holderOf(long volume, String key) {
        if (KeyRules.isHidden(key) && !key.equals(TreePaths.ROOT_ENTRY)) {
            return null;
        }
        Map.Entry<String, Lease> above = context.leases.exclusive(volume).floorEntry(key);
        return above != null && key.startsWith(above.getKey()) ? above.getValue() : null;
    }

    private Stream<Lease> ofKey(long volume, String key) {
        return Stream.ofNullable(holderOf(volume, key));
    }

    private Stream<Lease> ofTrees(long volume, String... keys) {
        return Stream.of(keys).flatMap(key -> Stream.ofNullable(holderOfTree(volume, key)));
    }

    private Stream<Lease> ofLeasedKeys(long volume, long lease) {
        return Leases.keys(context.transaction, volume, lease).stream().flatMap(key -> ofKey(volume, Keys.text(key)));
    }

    private Stream<Lease> ofOperation(long volume, KvOperation operation) {
        return switch (operation.getOperationCase()) {
            case PUT -> ofKey(volume, operation.getPut().getKey());
            case DELETE -> ofKey(volume, operation.getDelete().getKey());
            case INCREMENT -> ofKey(volume, operation.getIncrement().getKey());
            case GET, RANGE, OPERATION_NOT_SET -> Stream.empty();
        };
    }

    private static void refuseUnless(@Nullable Lease holder, long session) {
        if (holder != null && holder.getId() != session) {
            throw Refusal.of(ErrorCode.ERROR_CODE_MOUNTED_EXCLUSIVELY, MountErrors.describeHolder(holder));
        }
    }
}
