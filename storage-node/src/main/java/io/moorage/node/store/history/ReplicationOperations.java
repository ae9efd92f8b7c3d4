package io.moorage.node.store.history;

import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.versions.NoncurrentVersions;
import io.moorage.protocol.format.CommandTraits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.ReleasePin;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.SiteCheckpoint;
import io.moorage.protocol.v1.SiteRole;
import io.moorage.protocol.v1.VersionSelector;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.WriteLease;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Fences a former primary and a standby against writes. This is the store's part in the replication between two sites: it keeps a volume's
 * {@link ReplicationState}, pins its checkpoints, and enforces its fencing token and write lease. Both are checked when a command is applied. So a
 * write is either before a demotion in the log, and in the last checkpoint, or it is refused, whichever API it came from.
 */
public final class ReplicationOperations {
    private ReplicationOperations() {}

    /** @throws Refusal READ_ONLY if the command is a write and lacks the volume's fencing token, or comes after its write lease */
    public static void checkFence(HistoryContext context, VolumeState volume, Command command) {
        if (volume.spec.getImportFence() != 0 && context.format() >= StoreFormat.IMPORTS) {
            checkImportFence(volume, command);
            return;
        }
        if (volume.replication.getRole() == SiteRole.SITE_ROLE_STANDBY
                && context.format() >= StoreFormat.TRUE_COPIES
                && changesOnlyNoncurrent(context, volume, command)) {
            return;
        }
        if (command.getFence() != volume.replication.getFence()
                && CommandTraits.of(command).isWrite()) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_READ_ONLY,
                    "volume '" + volume.spec.getName() + "' "
                            + (command.getFence() == 0
                                    ? "is read-only, because this site is not its primary; write to the other site, or promote this one"
                                    : "has changed its role or begun another round of replication; read its state again"));
        }
        if (command.getFence() == 0
                && volume.replication.hasLease()
                && context.format() >= StoreFormat.WRITE_LEASES
                && hasEnded(context, volume.replication.getLease())
                && CommandTraits.of(command).isWrite()) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_READ_ONLY,
                    "volume '" + volume.spec.getName()
                            + "' is read-only, because its second site is more than replicateTo.maxLag behind and may have been"
                            + " promoted; the condition Replicating of the Volume says what to do");
        }
    }

    private static void checkImportFence(VolumeState volume, Command command) {
        if (command.getFence() != volume.spec.getImportFence()
                && CommandTraits.of(command).isWrite()) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_READ_ONLY,
                    "volume '" + volume.spec.getName()
                            + "' is read-only while an import fills it; write to the import's source, or finish the import");
        }
    }

    /** Noncurrent versions are not replicated, so a standby manages its own. That must leave its current entries as they are. */
    private static boolean changesOnlyNoncurrent(HistoryContext context, VolumeState volume, Command command) {
        return switch (command.getOperationCase()) {
            case DELETE_VERSION ->
                isNoncurrent(
                        context,
                        volume,
                        command.getDeleteVersion().getKey(),
                        command.getDeleteVersion().getVersion());
            case SET_LOCK ->
                isNoncurrent(
                        context,
                        volume,
                        command.getSetLock().getKey(),
                        command.getSetLock().getVersion());
            case SET_ATTRIBUTES ->
                isNoncurrent(
                        context,
                        volume,
                        command.getSetAttributes().getKey(),
                        command.getSetAttributes().getVersion());
            default -> false;
        };
    }

    private static boolean isNoncurrent(
            HistoryContext context, VolumeState volume, String name, VersionSelector version) {
        byte[] key = KeyRules.any("key", name, context.hidden());
        Entry current = context.currentEntry(volume.id, key);
        Entry selected = new NoncurrentVersions(context).select(volume, key, current, version);
        if (selected == null) {
            // A repeated deletion succeeds, as at a primary.
            return version.hasVersion();
        }
        return current == null
                ? !new NoncurrentVersions(context).isRevivedWithout(volume, key, selected)
                : selected.getVersion() != current.getVersion();
    }

    private static boolean hasEnded(HistoryContext context, WriteLease lease) {
        return !lease.getWaived()
                && Math.max(context.timeMs() - lease.getStartTimeMs(), context.leaseMs() - lease.getStartLeaseMs())
                        >= lease.getDurationMs();
    }

    /** Returns the version for a snapshot, backup or clone: the present one, or the base of a standby that is between two checkpoints. */
    static long consistentVersion(HistoryContext context, VolumeState volume) {
        ReplicationState state = volume.replication;
        boolean isMixed = state.getRole() == SiteRole.SITE_ROLE_PROMOTING
                || state.getRole() == SiteRole.SITE_ROLE_STANDBY && state.hasIncoming();
        return isMixed && state.hasBase() ? state.getBase().getVersion() : context.presentState(volume);
    }

    public static Volume set(
            HistoryContext context, PinOperations pins, VolumeState volume, ReplicationState requested) {
        if (requested.getRevision() != volume.replication.getRevision()) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_CONFLICT,
                    "the replication state of volume '" + volume.spec.getName()
                            + "' was changed meanwhile; read it again");
        }
        Set<Long> before = versions(volume.replication);
        for (long version : versions(requested)) {
            if (!before.contains(version)) {
                throw Refusal.invalid("version " + version + " is no checkpoint of volume '" + volume.spec.getName()
                        + "'; give 0 for a new one");
            }
        }
        ReplicationState.Builder next = requested.toBuilder().setRevision(context.version());
        if (next.hasBase()) {
            complete(context, volume, next.getBaseBuilder());
        }
        if (next.hasPending()) {
            complete(context, volume, next.getPendingBuilder());
        }
        Set<Long> after = versions(next.build());
        if (after.contains(context.version())) {
            pins.create(
                    volume,
                    CreatePin.newBuilder()
                            .setName(pinName(context.version()))
                            .setKind(PinKind.PIN_KIND_REPLICATION)
                            .build());
        }
        before.removeAll(after);
        before.forEach(version -> pins.release(
                volume, ReleasePin.newBuilder().setName(pinName(version)).build()));
        if (next.getRole() == SiteRole.SITE_ROLE_STANDBY || next.getRole() == SiteRole.SITE_ROLE_RESYNCING) {
            // The other site writes from now on. Until here the volume may become writable again, as the mounts know
            // it.
            context.dormant().expireExclusive(volume);
        }
        volume.replication = next.build();
        volume.dirty = true;
        return volume.toProto();
    }

    /** Describes the present state in a checkpoint that is new. */
    private static void complete(HistoryContext context, VolumeState volume, SiteCheckpoint.Builder checkpoint) {
        if (checkpoint.getVersion() == 0) {
            checkpoint.setVersion(context.version()).setEntries(volume.entries);
            if (checkpoint.hasLease() && context.format() >= StoreFormat.WRITE_LEASES) {
                checkpoint.getLeaseBuilder().setStartTimeMs(context.timeMs()).setStartLeaseMs(context.leaseMs());
            }
        }
        if (checkpoint.getTimeMs() == 0) {
            checkpoint.setTimeMs(context.timeMs());
        }
    }

    private static Set<Long> versions(ReplicationState state) {
        Set<Long> versions = new TreeSet<>(
                List.of(state.getBase().getVersion(), state.getPending().getVersion()));
        versions.remove(0L);
        return versions;
    }

    private static String pinName(long version) {
        return "replication/" + version;
    }
}
