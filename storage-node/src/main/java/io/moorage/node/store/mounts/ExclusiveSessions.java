package io.moorage.node.store.mounts;

import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.trees.FileIndex;
import io.moorage.node.store.trees.MountRefusal;
import io.moorage.node.store.trees.MountedFiles;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.memory.SharedLimit;
import io.moorage.protocol.tree.MountErrors;
import io.moorage.protocol.v1.BatchCall;
import io.moorage.protocol.v1.DeferredChange;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Exclusion;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.LogProgress;
import io.moorage.protocol.v1.MountCommand;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountInfo;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.OpenExclusiveCall;
import io.moorage.protocol.v1.SessionState;
import java.util.Collection;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Opens the sessions of exclusive mounts, and follows their logs (docs/development/design/mounts.md). {@code Exclusions} keeps other
 * writers out.
 *
 * <p>The records of a log are numbered, and the session has the number of the last one that was applied. A change that does not begin with
 * the next number is ignored. So the volume always has a prefix of the log, however commands are lost, repeated or reordered.
 *
 * <p>A mount gives ids to its new files itself. The session always has two ranges of unused ones, and a mount defers fewer changes than
 * one range has ids, so it need not wait for more.
 */
@NullMarked
final class ExclusiveSessions {

    private static final int RANGE_IDS = 8192;

    private final MountCallContext context;

    ExclusiveSessions(MountCallContext context) {
        this.context = context;
    }

    MountResponse.Builder open(VolumeState volume, MountCommand command) {
        String root = command.getCall().getRoot();
        OpenExclusiveCall call = command.getCall().getOpenExclusive();
        Lease holder = context.exclusions().holderOfTree(volume.id, root);
        if (holder != null) {
            throw new MountRefusal(MountError.MOUNT_ERROR_BUSY, MountErrors.describeHolder(holder));
        }
        if (context.currentEntry(volume.id, Keys.utf8(MountedFiles.storedKey(root))) == null) {
            throw new MountRefusal(
                    MountError.MOUNT_ERROR_NOT_FOUND,
                    "there is no directory " + KeyRules.show(root) + "; create it first");
        }
        if (volume.legalHolds > 0 || volume.complianceUntilMs > context.timeMs()) {
            // A backup brings its locks also into a volume without versioning. A deferred change would be refused too
            // late.
            throw new MountRefusal(
                    MountError.MOUNT_ERROR_DENIED,
                    "volume '" + volume.spec.getName()
                            + "' has files under a legal hold or retention; use a mount that is not exclusive");
        }
        if (!hasRoom(volume, command.getUser())) {
            throw new MountRefusal(
                    MountError.MOUNT_ERROR_QUOTA,
                    "the volume has " + StoreLimits.MAX_EXCLUSIONS
                            + " exclusive mounts; unmount some, or use another volume");
        }
        context.dormant().noteTree(volume.id, root, 0);
        long session = context.leases()
                .grant(context, volume, call.getTtlMs(), command.getHolder(), command.getUser())
                .getLease()
                .getId();
        context.locks().forfeitHoldersBelow(volume, root);
        Exclusion.Builder exclusion = Exclusion.newBuilder()
                .setRoot(root)
                .setHolderName(call.getHolderName())
                .setSinceMs(context.timeMs());
        return store(volume, session, exclusion).setInfo(MountInfo.newBuilder().setSession(session));
    }

    private boolean hasRoom(VolumeState volume, String user) {
        Collection<Lease> all = context.leases().exclusive(volume.id).values();
        return context.format() < StoreFormat.RULES
                ? all.size() < StoreLimits.MAX_EXCLUSIONS
                : SharedLimit.admits(
                        StoreLimits.MAX_EXCLUSIONS,
                        all.size(),
                        all.stream()
                                .filter(session -> session.getUser().equals(user))
                                .count());
    }

    /** Returns an exclusive session for an administrator. */
    Lease require(VolumeState volume, long id) {
        return Optional.of(context.leases().find(volume.id, id))
                .filter(session -> session.hasExclusion() && session.getState() != SessionState.SESSION_STATE_FORFEITED)
                .orElseThrow(() -> Refusal.of(
                        ErrorCode.ERROR_CODE_NOT_FOUND,
                        "volume '" + volume.spec.getName() + "' has no exclusive mount with the lease " + id
                                + "; `moorage volume mounts` lists them"));
    }

    /** Applies the change of a batch if it is the next one. {@code steps} carries it out, or refuses before its first change. */
    MountResponse.Builder apply(
            VolumeState volume, Lease session, MountCommand command, Supplier<MountResponse.Builder> steps) {
        if (!session.hasExclusion()) {
            throw new MountRefusal(MountError.MOUNT_ERROR_INVALID, "only an exclusive mount can defer changes");
        }
        LogProgress progress = session.getExclusion().getProgress();
        BatchCall batch = command.getCall().getBatch();
        if (batch.getChangesCount() == 0 || batch.getChanges(0).getFirst() != progress.getApplied() + 1) {
            return report(context, volume, progress);
        }
        DeferredChange change = batch.getChanges(0);
        MountRequest step = command.getSteps(0).getCall();
        Exclusion.Builder next = session.getExclusion().toBuilder();
        if (step.hasCreate() || step.hasCreateUnnamed()) {
            takeId(
                    next.getProgressBuilder(),
                    (step.hasCreate() ? step.getCreate() : step.getCreateUnnamed()).getFileId());
        }
        if (change.getTentative()) {
            next.getProgressBuilder().setOutcome(outcomeOf(steps));
        } else {
            var _ = steps.get();
        }
        next.getProgressBuilder().setApplied(change.getLast());
        return store(volume, session.getId(), next);
    }

    private MountResponse.Builder outcomeOf(Supplier<MountResponse.Builder> steps) {
        long changesBefore = context.transaction().changes();
        MountRefusal refusal;
        try {
            return MountResponse.newBuilder().setLength(steps.get().getLength());
        } catch (MountRefusal e) {
            refusal = e;
        } catch (Refusal e) {
            refusal = new MountRefusal(
                    MountErrors.of(e.failure().getCode()).orElseThrow(() -> e),
                    e.failure().getMessage());
        }
        Invariant.check(context.transaction().changes() == changesBefore, "a mount was refused after a change");
        return refusal.toResponse();
    }

    /** Removes an id and those before it from the unused ones. */
    private static void takeId(LogProgress.Builder progress, long id) {
        while (progress.getFileIdsCount() > 0 && progress.getFileIds(0).getEnd() <= id) {
            progress.removeFileIds(0);
        }
        if (progress.getFileIdsCount() == 0 || id < progress.getFileIds(0).getFirst()) {
            throw new MountRefusal(
                    MountError.MOUNT_ERROR_INVALID,
                    "file_id " + Long.toUnsignedString(id) + " is not among the unused ids of the session");
        }
        if (progress.getFileIdsBuilder(0).setFirst(id + 1).getEnd() == id + 1) {
            progress.removeFileIds(0);
        }
    }

    private MountResponse.Builder store(VolumeState volume, long session, Exclusion.Builder exclusion) {
        LogProgress.Builder progress = exclusion.getProgressBuilder();
        while (progress.getFileIdsCount() < 2) {
            long first = FileIndex.reserve(volume, RANGE_IDS);
            progress.addFileIdsBuilder().setFirst(first).setEnd(first + RANGE_IDS);
        }
        context.leases().setExclusion(context, volume, session, exclusion.build());
        return report(context, volume, exclusion.getProgress());
    }

    static MountResponse.Builder report(MountCallContext context, VolumeState volume, LogProgress stored) {
        LogProgress.Builder progress = stored.toBuilder();
        if (volume.spec.getQuotaBytes() > 0) {
            progress.setFreeBytes(volume.spec.getQuotaBytes() - volume.logicalBytes - volume.noncurrentBytes);
        }
        if (volume.spec.getQuotaEntries() > 0) {
            progress.setFreeEntries(volume.spec.getQuotaEntries()
                    - volume.entries
                    - context.leases().unnamedFiles(context, volume));
        }
        return MountResponse.newBuilder().setProgress(progress);
    }
}
