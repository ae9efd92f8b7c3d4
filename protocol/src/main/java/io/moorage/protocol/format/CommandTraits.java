package io.moorage.protocol.format;

import com.google.common.collect.Iterables;
import io.moorage.protocol.ExtentForms;
import io.moorage.protocol.v1.Append;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Compose;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.Copy;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.KvOperation;
import io.moorage.protocol.v1.MakeDirectory;
import io.moorage.protocol.v1.MountCommand;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.Transact;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Classifies a command for the rules that hold for all commands: fencing, restores, exclusive mounts, default encryption,
 * full disks and redirects. {@link #of} is the table. It has no default case, so a new command does not compile without its row.
 *
 * <p>Replicas consult the table while they apply the log. Changing what a row says of a released command needs a new store format.
 */
@NullMarked
public final class CommandTraits {
    /** What a command needs of the leader's disk. */
    public enum Space {
        /** Nothing: deletes must work on a full disk. */
        NONE,
        /** Room for records. Any content is in extent files already. */
        RECORDS,
        /** Room for content that the command has with it, or copies. */
        DATA
    }

    private boolean isWrite;
    private boolean waitsForRestore;
    private boolean staysInGroup;
    private Space space = Space.NONE;
    private List<String> changedKeys = List.of();
    private List<String> changedTrees = List.of();
    private List<Content> contents = List.of();
    private long revokedLease;
    private long linkTag;
    private @Nullable PosixFields fields;

    private CommandTraits() {}

    /** Returns the row of a command. Never fails, also for a command with invalid arguments. */
    public static CommandTraits of(Command command) {
        return switch (command.getOperationCase()) {
            // Entries
            case PUT -> put(command.getPut());
            case APPEND -> append(command.getAppend());
            case COMPOSE -> compose(command.getCompose());
            case DELETE -> write().changesKey(command.getDelete().getKey());
            case DELETE_VERSION -> write().changesKey(command.getDeleteVersion().getKey());
            case MAKE_DIRECTORY -> makeDirectory(command.getMakeDirectory());
            case REMOVE_DIRECTORY ->
                write().changesKey(command.getRemoveDirectory().getKey());
            case SET_LOCK -> write().changesKey(command.getSetLock().getKey());
            // Mounts do not show attributes.
            case SET_ATTRIBUTES -> write().takes(Space.RECORDS);
            case SET_VERSIONING -> write();

            // Trees
            case DELETE_TREE -> write().changesTrees(command.getDeleteTree().getPrefix());
            case RENAME ->
                write().changesTrees(
                                command.getRename().getFrom(),
                                command.getRename().getTo());
            case COPY -> copy(command.getCopy());
            case MOVE_TREE -> write().takes(Space.RECORDS).staysInGroup();

            // Keys and leases. Holders of leases keep them during a restore.
            case TRANSACT -> transact(command.getTransact());
            case GRANT_LEASE, KEEP_LEASE_ALIVE -> write().waitsForRestore(false);
            case REVOKE_LEASE -> write().revokes(command.getRevokeLease().getLeaseId());
            case EXPIRE_LEASES -> other();

            // Mounts
            case MOUNT -> mount(command.getMount());
            case BUILD_TREE -> other();
            case COMPACT_FILE ->
                other().waitsForRestore(true)
                        .brings(command.getCompactFile().getContent())
                        .takes(command.getCompactFile().hasContent() ? Space.RECORDS : Space.NONE);

            // Volumes
            case CREATE_VOLUME -> other().takes(Space.RECORDS);
            case UPDATE_VOLUME -> updateVolume(command.getUpdateVolume().getSpec());
            // Under an exclusive mount, the volume may only seem empty.
            case DELETE_VOLUME -> command.getDeleteVolume().getForce() ? other() : other().changesTrees("");
            case SET_REPLICATION -> other().waitsForRestore(true);
            case EMIGRATE -> other().staysInGroup();
            case IMPORT_RECORDS ->
                other().takes(
                                command.getImportRecords().hasNext()
                                                && !command.getImportRecords().getSealed()
                                        ? Space.DATA
                                        : Space.NONE);

            // Earlier states
            case CREATE_PIN, RENEW_PIN, RELEASE_PIN, SWEEP_HISTORY -> other();
            case COPY_AS_OF -> copy(command.getCopyAsOf().getCopy());
            case RESTORE_STATE ->
                write().changesTrees(command.getRestoreState().getPath()).takes(Space.RECORDS);
            case START_RESTORE ->
                write().changesTrees(command.getStartRestore().getPath()).takes(Space.RECORDS);
            case CONTINUE_RESTORE -> other();
            case START_CLONE -> other().takes(Space.RECORDS).staysInGroup();
            case CONTINUE_CLONE -> other().takes(Space.DATA);

            // Extents
            case JOIN_EXTENTS ->
                other().waitsForRestore(true)
                        .brings(Content.newBuilder()
                                .setStored(command.getJoinExtents().getJoined())
                                .build());
            case HOLD_EXTENTS -> other().takes(Space.RECORDS);
            case CLAIM_CHUNKS, NOTE_READS, MOVE_EXTENTS, RELEASE_EXTENTS, CONFIRM_RELEASES -> other();

            // The group
            case SET_CLOSED, SET_REDUNDANCY, BARRIER, VERIFY_STATE, SUCCEED_GROUP, RAISE_FORMAT, OPERATION_NOT_SET ->
                other();
        };
    }

    private static CommandTraits put(Put put) {
        return write().changesKey(put.getKey())
                .brings(put.getContent())
                .takes(Space.RECORDS)
                .gives(
                        put.hasPosix() ? put.getPosix() : null,
                        put.getPrecondition().getLinkTag());
    }

    private static CommandTraits append(Append append) {
        return write().changesKey(append.getKey()).brings(append.getContent()).takes(Space.RECORDS);
    }

    private static CommandTraits compose(Compose compose) {
        return write().changesKey(compose.getKey())
                .takes(Space.RECORDS)
                .gives(
                        compose.hasPosix() ? compose.getPosix() : null,
                        compose.getPrecondition().getLinkTag());
    }

    private static CommandTraits makeDirectory(MakeDirectory make) {
        return write().changesKey(make.getKey())
                .takes(Space.RECORDS)
                .gives(make.hasPosix() ? make.getPosix() : null, 0);
    }

    private static CommandTraits copy(Copy copy) {
        return write().changesTrees(copy.getTo())
                .takes(Space.RECORDS)
                .gives(
                        copy.hasPosix() ? copy.getPosix() : null,
                        copy.getTarget().getLinkTag());
    }

    private static CommandTraits transact(Transact transact) {
        CommandTraits row = other();
        row.changedKeys = new ArrayList<>();
        for (KvOperation operation : Iterables.concat(transact.getSuccessList(), transact.getOtherwiseList())) {
            switch (operation.getOperationCase()) {
                case PUT -> row.changedKeys.add(operation.getPut().getKey());
                case INCREMENT -> row.changedKeys.add(operation.getIncrement().getKey());
                case DELETE -> row.changedKeys.add(operation.getDelete().getKey());
                case GET, RANGE, OPERATION_NOT_SET -> {}
            }
            row.isWrite |= !operation.hasGet() && !operation.hasRange();
            if (operation.hasPut() || operation.hasIncrement()) {
                row.space = Space.DATA;
            }
        }
        return row.waitsForRestore(row.isWrite);
    }

    /** A mount names files by their ids, so exclusive mounts are checked when the keys are known. */
    private static CommandTraits mount(MountCommand mount) {
        MountRequest call = mount.getCall();
        // A session outlasts a time without writes, so that its mount loses neither locks nor open files.
        boolean keepsSession =
                call.hasRenewSession() || call.hasCloseSession() || (call.hasBatch() && mount.getStepsCount() == 0);
        CommandTraits row = keepsSession ? other() : write();
        row.contents = new ArrayList<>(List.of(mount.getContent()));
        for (MountCommand step : mount.getStepsList()) {
            row.contents.add(step.getContent());
        }
        return row.waitsForRestore(!call.hasRenewSession()).takes(takesSpace(mount) ? Space.RECORDS : Space.NONE);
    }

    private static boolean takesSpace(MountCommand mount) {
        MountRequest call = mount.getCall();
        return mount.hasContent()
                || call.hasCreate()
                || call.hasCreateUnnamed()
                || call.hasLink()
                || call.hasCopy()
                || call.getWrite().getFields().hasSetAttribute()
                || mount.getStepsList().stream().anyMatch(CommandTraits::takesSpace);
    }

    /** Versioning makes mounts read-only, and cannot always be turned off again. */
    private static CommandTraits updateVolume(VolumeSpec spec) {
        CommandTraits row = other().staysInGroup();
        return spec.getVersioning() == VersioningState.VERSIONING_STATE_UNVERSIONED ? row : row.changesTrees("");
    }

    /** Begins the row of a command that changes what clients read. */
    private static CommandTraits write() {
        CommandTraits row = new CommandTraits();
        row.isWrite = true;
        return row.waitsForRestore(true);
    }

    private static CommandTraits other() {
        return new CommandTraits();
    }

    private CommandTraits waitsForRestore(boolean waits) {
        waitsForRestore = waits;
        return this;
    }

    private CommandTraits staysInGroup() {
        staysInGroup = true;
        return this;
    }

    private CommandTraits takes(Space needed) {
        space = needed;
        return this;
    }

    private CommandTraits changesKey(String key) {
        changedKeys = List.of(key);
        return this;
    }

    private CommandTraits changesTrees(String... keys) {
        changedTrees = List.of(keys);
        return this;
    }

    private CommandTraits revokes(long lease) {
        revokedLease = lease;
        return this;
    }

    private CommandTraits brings(Content content) {
        contents = List.of(content);
        return this;
    }

    private CommandTraits gives(@Nullable PosixFields posix, long tag) {
        fields = posix;
        linkTag = tag;
        return this;
    }

    /** Whether a standby, and a primary without its write lease, refuse the command. */
    public boolean isWrite() {
        return isWrite;
    }

    /** Whether the command would change entries, or something that a large restore has checked. */
    public boolean waitsForRestore() {
        return waitsForRestore;
    }

    public Space space() {
        return space == Space.RECORDS && contents.stream().anyMatch(Content::hasInline) ? Space.DATA : space;
    }

    /**
     * Whether the command means the same in every group, and so may follow a volume that has migrated. An extent without a group is in the
     * group that gets the command; another one would acknowledge bytes that it does not have.
     */
    public boolean mayFollowRedirect() {
        for (Content content : contents) {
            for (Extent extent : content.getStored().getExtentsList()) {
                if (extent.getGroupId().isEmpty() && !extent.getHole() && !ExtentForms.isChunkReference(extent)) {
                    return false;
                }
            }
        }
        return !staysInGroup;
    }

    /** Returns the keys whose entries the command may change in a way that mounts show. */
    public List<String> changedKeys() {
        return changedKeys;
    }

    /** Like {@link #changedKeys}, for keys that stand for everything below them too; "" is the whole volume. */
    public List<String> changedTrees() {
        return changedTrees;
    }

    /** Returns the lease whose keys the command deletes; 0 = none. */
    public long revokedLease() {
        return revokedLease;
    }

    /** Returns the bytes of files that the command brings into its volume. */
    public List<Content> contents() {
        return contents;
    }

    /** Returns the tag of hard links that the command gives its entry; 0 = none. */
    public long linkTag() {
        return linkTag;
    }

    /** Returns the fields that the command gives its entry. */
    public Optional<PosixFields> fields() {
        return Optional.ofNullable(fields);
    }
}
