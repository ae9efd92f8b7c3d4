package io.moorage.node.store.mounts;

import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.leases.DormantSessions;
import io.moorage.node.store.operations.TreeOperations;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.trees.HardLinks;
import io.moorage.node.store.trees.MountRefusal;
import io.moorage.node.store.trees.MountedFiles;
import io.moorage.node.store.trees.MountedFiles.Found;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CopyCall;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.MountCommand;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountInfo;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.RangeLock;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.SetLockCall;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The calls of mounts that change a volume: it checks their sessions, and hands them to {@link MountNames}, {@link RangeWrites}, {@link
 * RangeLocks} and {@link ExclusiveSessions}.
 *
 * <p>A session is one of the {@code Leases}, and every change needs a live one. That fences a mount which has lost its locks. A file that
 * is unlinked while it is open moves to a hidden key under that lease, so it goes when the session ends.
 */
@NullMarked
public final class MountOperations {

    private final MountCallContext context;
    private final CurrentEntries entries;
    private final TreeOperations trees;
    private final RangeWrites writes;
    private final ExclusiveSessions exclusive;

    public MountOperations(MountCallContext context, CurrentEntries entries, TreeOperations trees, RangeWrites writes) {
        this.context = context;
        this.entries = entries;
        this.trees = trees;
        this.writes = writes;
        this.exclusive = new ExclusiveSessions(context);
    }

    /** Whether a daemon sends a refused request again under the same id, so that the refusal must not be remembered. */
    public static boolean willBeRepeated(Command command, Result result) {
        return command.hasMount()
                && switch (result.getFailure().getCode()) {
                    case ERROR_CODE_UNAVAILABLE, ERROR_CODE_SLOW_DOWN, ERROR_CODE_CONFLICT, ERROR_CODE_UPLOAD_EXPIRED ->
                        true;
                    default -> false;
                };
    }

    public MountResponse apply(VolumeState volume, MountCommand command) {
        MountedFiles.checkMountable(volume.spec, volume.tree != null && !volume.tree.getBuilding());
        long changesBefore = context.transaction().changes();
        try {
            if (context.format() >= StoreFormat.DORMANT_SESSIONS) {
                MountedFiles.checkEpoch(command.getCall(), volume.createdAtMs);
            }
            MountResponse.Builder response = new Call(volume, command).run();
            if (context.format() >= StoreFormat.RULES) {
                response.addAllChangedKeys(context.mountedKeys());
            }
            return response.build();
        } catch (MountRefusal refusal) {
            Invariant.check(context.transaction().changes() == changesBefore, "a mount was refused after a change");
            return refusal.toResponse().build();
        }
    }

    private final class Call {

        private final VolumeState volume;
        private final MountCommand command;
        private final MountedFiles files;
        private final MountResponse.Builder response = MountResponse.newBuilder();

        Call(VolumeState volume, MountCommand command) {
            this.volume = volume;
            this.command = command;
            this.files = new MountedFiles(
                    context.transaction(),
                    volume.id,
                    command.getCall(),
                    command.getHolder(),
                    key -> context.currentEntry(volume.id, Keys.utf8(key)),
                    extent -> entries.references().inlineBytes(volume.id, extent));
        }

        MountResponse.Builder run() {
            MountRequest call = command.getCall();
            if (call.hasOpenExclusive()) {
                checkWritable();
                return exclusive.open(volume, command);
            }
            if (call.hasOpenSession()) {
                checkWritable();
                Lease lease = context.leases()
                        .grant(
                                context,
                                volume,
                                call.getOpenSession().getTtlMs(),
                                command.getHolder(),
                                command.getUser())
                        .getLease();
                if (context.format() >= StoreFormat.DORMANT_SESSIONS) {
                    context.leases()
                            .update(
                                    context,
                                    volume.id,
                                    lease.toBuilder().clearRemainingMs().setRoot(call.getRoot()));
                }
                return response.setInfo(MountInfo.newBuilder().setSession(lease.getId()));
            }
            Lease session = command.getEvicts()
                    ? exclusive.require(volume, call.getSession())
                    : context.leases().session(context, volume, call.getSession(), command.getHolder());
            if (session == null) {
                if (call.hasCloseSession()) {
                    return response;
                }
                throw new MountRefusal(
                        MountError.MOUNT_ERROR_SESSION_LOST,
                        "session " + call.getSession() + " has ended, and its locks with it; open a new one");
            }
            if (!call.hasRenewSession() && !call.hasCloseSession()) {
                DormantSessions.checkActive(session);
            }
            switch (call.getCallCase()) {
                case RENEW_SESSION -> {
                    context.leases().renew(context, volume, session);
                    if (session.hasExclusion() && DormantSessions.isDormant(session)) {
                        context.locks()
                                .forfeitHoldersBelow(
                                        volume, session.getExclusion().getRoot());
                    }
                    return session.hasExclusion()
                            ? ExclusiveSessions.report(
                                    context, volume, session.getExclusion().getProgress())
                            : response;
                }
                case CLOSE_SESSION -> context.leases().end(context, entries, volume, session);
                case SET_LOCK -> setLock(call.getSetLock(), session);
                case BATCH -> {
                    return exclusive.apply(volume, session, command, () -> change(command.getStepsList(), session));
                }
                default -> change(List.of(command), session);
            }
            return response;
        }

        /** Carries out one change of names, or writes to several files. */
        private MountResponse.Builder change(List<MountCommand> steps, Lease session) {
            MountRequest call = steps.get(0).getCall();
            if (!call.hasRelease()) {
                checkWritable();
            }
            setTime(call);
            MountNames names = new MountNames(context, entries, trees, volume, files, session, response);
            switch (call.getCallCase()) {
                case CREATE -> names.create(call.getCreate());
                case CREATE_UNNAMED -> names.createUnnamed(call.getCreateUnnamed());
                case LINK -> names.link(call.getLink());
                case REMOVE -> names.remove(call.getRemove());
                case MOVE -> names.move(call.getMove());
                case EXCHANGE -> names.exchange(call.getExchange());
                case RELEASE -> names.release(call.getRelease().getFileId());
                case WRITE -> write(steps, session);
                case COPY -> copy(call.getCopy(), session);
                default -> throw new AssertionError("the validator refuses it");
            }
            return response;
        }

        private void setTime(MountRequest step) {
            context.setDeferredTimeMs(command.getCall().hasBatch() ? step.getTimeMs() : 0);
        }

        private void checkWritable() {
            String reason = MountedFiles.readOnlyReason(volume.spec);
            if (!reason.isEmpty()) {
                throw new MountRefusal(MountError.MOUNT_ERROR_READ_ONLY, reason);
            }
        }

        /** Checks all writes before it applies the first. */
        private void write(List<MountCommand> steps, Lease session) {
            List<RangeWrites.Plan> plans = new ArrayList<>();
            for (MountCommand step : steps) {
                setTime(step.getCall());
                plans.add(writes.plan(volume, writable(step.getCall().getWrite().getFileId(), session), step));
            }
            volume.checkQuota(
                    0, plans.stream().mapToLong(RangeWrites.Plan::growth).sum());
            for (int i = 0; i < plans.size(); i++) {
                setTime(steps.get(i).getCall());
                apply(plans.get(i));
            }
        }

        private void copy(CopyCall copy, Lease session) {
            RangeWrites.Plan plan = writes.planCopy(
                    volume, files.byId(copy.getFromFileId()), writable(copy.getToFileId(), session), copy, response);
            volume.checkQuota(0, plan.growth());
            apply(plan);
        }

        private Found writable(long fileId, Lease session) {
            Found file = files.byId(fileId);
            MountNames.checkAllNames(context, volume, files, file, session);
            return file;
        }

        private void apply(RangeWrites.Plan plan) {
            Found written = new Found(plan.file().key(), plan.change().get());
            if (!written.isUnlinked()) {
                context.mountedKeys().add(written.key());
            }
            response.setFile(files.describe(written)
                    .setPreviousVersion(HardLinks.fileVersion(plan.file().entry())));
        }

        /** Unlocking needs no file: it may have been deleted or moved away since it was locked. */
        private void setLock(SetLockCall call, Lease session) {
            if (call.getLock().getMode() != RangeLock.Mode.MODE_UNSPECIFIED) {
                files.byId(call.getFileId());
                context.locks().checkNotExcluded(volume, session, call.getFileId());
            }
            context.locks()
                    .set(volume, session, call.getFileId(), call.getLock())
                    .ifPresent(conflict -> response.setError(MountError.MOUNT_ERROR_WOULD_BLOCK)
                            .setMessage("another owner has a lock in this range")
                            .setConflict(conflict));
        }
    }
}
