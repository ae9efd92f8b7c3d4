package io.moorage.node.store.history;

import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.state.Volumes;
import io.moorage.protocol.format.CommandTraits;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.ContinueRestore;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.RefusalReason;
import io.moorage.protocol.v1.ReleasePin;
import io.moorage.protocol.v1.RestoreProgress;
import io.moorage.protocol.v1.RestoreProgress.Phase;
import io.moorage.protocol.v1.StartRestore;
import io.moorage.protocol.v1.VersionSelector;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import java.time.Duration;

/**
 * Restores any number of keys atomically, in bounded steps that the group's leader proposes (docs/development/design/history.md). The
 * progress is part of the volume's record, so a restore that has begun ends whichever process dies.
 *
 * <p>From {@link #start} to the last step, no other command changes the volume. The steps pass over the differing keys twice:
 *
 * <ol>
 *   <li>CHECKING changes no entry. It finds every reason for which the restore could fail.
 *   <li>WRITING cannot fail. The volume is <em>half restored</em>: an {@link EntryOverlay} shows readers the former state, new pins and
 *       clones get that state too, and neither the history window nor the change feed records anything. In a mountable
 *       volume it begins with a further pass, for {@link RestoredIds}.
 * </ol>
 *
 * <p>The versions in between are never readable. The pin of the former state says so, and stays as long as the history window covers them.
 */
public final class LargeRestore {

    /** How long the outcome stays in the volume's record, for the client that waits for it. */
    private static final Duration OUTCOME_RETENTION = Duration.ofHours(1);

    private static final String TARGET_PIN = "restore/target";

    private final HistoryContext context;
    private final RestoreOperation operation;
    private final PinOperations pins;

    public LargeRestore(HistoryContext context, RestoreOperation operation, PinOperations pins) {
        this.context = context;
        this.operation = operation;
        this.pins = pins;
    }

    public Volume start(VolumeState volume, StartRestore start) {
        Volumes.checkCopied(volume);
        long target = start.getVersion();
        context.requireEarlierState(volume, target);
        pins.checkNew(volume, start.getUndoSnapshot(), PinKind.PIN_KIND_SNAPSHOT);
        boolean tracksAdditions = volume.retained(context.leaseMs()).tracksAdditionsOfAny(target, target + 1);
        pins.pinForRestore(volume, TARGET_PIN, target, tracksAdditions, 0);
        volume.restore = RestoreProgress.newBuilder()
                .setId(context.version())
                .setPhase(Phase.PHASE_CHECKING)
                .setVersion(target)
                .setPath(start.getPath())
                .setUndoSnapshot(start.getUndoSnapshot())
                .build();
        volume.dirty = true;
        return volume.toProto();
    }

    public Volume step(VolumeState volume, ContinueRestore step) {
        if (volume.isBeingRestored()) {
            RestoreProgress progress = volume.restore;
            StateComparison.Page page = operation.compare(
                    volume, progress.getVersion(), progress.getPath(), progress.getStartAfter(), step.getLimit());
            if (progress.getReservingIds()) {
                reserveIds(volume, page);
            } else if (volume.isHalfRestored()) {
                write(volume, page);
            } else {
                checkOrFail(volume, page);
            }
            volume.dirty = true;
        }
        return volume.toProto();
    }

    private void checkOrFail(VolumeState volume, StateComparison.Page page) {
        try {
            check(volume, page);
        } catch (Refusal refusal) {
            volume.restore = volume.restore.toBuilder()
                    .setFailureCode(refusal.failure().getCodeValue())
                    .setFailureMessage(refusal.failure().getMessage())
                    .build();
            end(volume, Phase.PHASE_FAILED);
        }
    }

    private void check(VolumeState volume, StateComparison.Page page) {
        RestoreOperation.Effect effect = operation.check(volume, page.keys());
        RestoreProgress before = volume.restore;
        RestoreProgress total = before.toBuilder()
                .setAdded(before.getAdded() + effect.added())
                .setChanged(before.getChanged() + effect.changed())
                .setRemoved(before.getRemoved() + effect.removed())
                .setGrowthBytes(before.getGrowthBytes() + effect.growthBytes())
                .setStartAfter(page.next())
                .build();
        volume.restore = total;
        if (!page.next().isEmpty()) {
            return;
        }
        if (total.getAdded() + total.getChanged() + total.getRemoved() == 0) {
            volume.restore = total.toBuilder().clearUndoSnapshot().build();
            end(volume, Phase.PHASE_DONE);
            return;
        }
        operation.checkQuota(
                volume,
                total.getPath(),
                new RestoreOperation.Effect(
                        total.getAdded(), total.getChanged(), total.getRemoved(), total.getGrowthBytes()));
        pins.snapshotBeforeCommand(volume, total.getUndoSnapshot());
        volume.restore = total.toBuilder()
                .setPhase(Phase.PHASE_WRITING)
                .setReservingIds(operation.ids.appliesTo(volume))
                .setFormerVersion(context.version() - 1)
                .setFormerEntries(volume.entries)
                .setFormerBytes(volume.logicalBytes)
                .build();
        // Its own pin, because the undo snapshot may be deleted at any time.
        pinFormerState(volume, Long.MAX_VALUE);
    }

    private void reserveIds(VolumeState volume, StateComparison.Page page) {
        operation.ids.reserve(volume, volume.restore.getPath(), page.keys());
        volume.restore = volume.restore.toBuilder()
                .setStartAfter(page.next())
                .setReservingIds(!page.next().isEmpty())
                .build();
    }

    private void write(VolumeState volume, StateComparison.Page page) {
        page.keys().forEach(each -> operation.write(volume, each));
        // Not at the end of the command, when the volume may no longer be half restored.
        context.tree().settle();
        context.links().settle();
        volume.restore = volume.restore.toBuilder().setStartAfter(page.next()).build();
        if (!page.next().isEmpty()) {
            return;
        }
        end(volume, Phase.PHASE_DONE);
        if (volume.horizon == null) {
            release(volume, formerPin(volume));
        } else {
            pinFormerState(volume, context.version());
            context.historyWindow().markChange(volume);
        }
        // A follower that listed the former state during the restore is at a position after most of its changes.
        context.changeFeed().deleteAll(volume, context.version());
        context.changedVolumes().add(volume.id);
    }

    private void end(VolumeState volume, Phase phase) {
        release(volume, TARGET_PIN);
        volume.restore = volume.restore.toBuilder()
                .setPhase(phase)
                .clearStartAfter()
                .setEndedAtMs(context.leaseMs())
                .build();
    }

    private void pinFormerState(VolumeState volume, long incompleteUntil) {
        pins.pinForRestore(volume, formerPin(volume), volume.restore.getFormerVersion(), true, incompleteUntil);
    }

    private static String formerPin(VolumeState volume) {
        return "restore/" + volume.restore.getId();
    }

    private void release(VolumeState volume, String pin) {
        pins.release(volume, ReleasePin.newBuilder().setName(pin).build());
    }

    /** Whether a pin only marks the versions of an ended restore, and the history window no longer covers them. */
    static boolean isObsolete(VolumeState volume, Pin pin) {
        long until = pin.getIncompleteUntil();
        return until != 0
                && until != Long.MAX_VALUE
                && (volume.horizon == null || volume.horizon.getVersion() >= until);
    }

    static void forgetOutcome(VolumeState volume, long leaseMs) {
        if (volume.restore.getId() != 0
                && !volume.isBeingRestored()
                && leaseMs - volume.restore.getEndedAtMs() > OUTCOME_RETENTION.toMillis()) {
            volume.restore = RestoreProgress.getDefaultInstance();
            volume.dirty = true;
        }
    }

    public static boolean isWriting(RestoreProgress restore) {
        return restore.getPhase() == Phase.PHASE_WRITING;
    }

    /** @throws Refusal UNAVAILABLE if the command has to wait for a restore of its volume */
    public void checkAllowed(Command command) {
        VolumeState volume = context.volumes().byId(command.getVolumeId());
        if (volume != null
                && volume.isBeingRestored()
                && (CommandTraits.of(command).waitsForRestore()
                        || command.hasUpdateVolume()
                                && !changesOnlyLabels(
                                        volume.spec, command.getUpdateVolume().getSpec()))) {
            throw running(volume.spec.getName());
        }
    }

    /** Labels carry the deletion policy, which must not lag behind the Volume resource. */
    private static boolean changesOnlyLabels(VolumeSpec before, VolumeSpec after) {
        return !after.equals(before)
                && after.toBuilder()
                        .clearLabels()
                        .addAllLabels(before.getLabelsList())
                        .build()
                        .equals(before);
    }

    /** @throws Refusal UNAVAILABLE */
    public static void checkNotRunning(VolumeState volume) {
        if (volume.isBeingRestored()) {
            throw running(volume.spec.getName());
        }
    }

    /** @throws Refusal UNAVAILABLE if the restore is adding noncurrent versions, whose former state nothing keeps */
    public static void checkVersionsListable(Volume volume) {
        if (isWriting(volume.getRestore())
                && volume.getSpec().getVersioning() != VersioningState.VERSIONING_STATE_UNVERSIONED) {
            throw running(volume.getSpec().getName());
        }
    }

    /** @throws Refusal UNAVAILABLE if the restore may have replaced the version, as it does with null versions */
    public static void checkSelectable(VolumeSpec spec, RestoreProgress restore, VersionSelector selector) {
        if (isWriting(restore)
                && spec.getVersioning() == VersioningState.VERSIONING_STATE_SUSPENDED
                && selector.getWhichCase() != VersionSelector.WhichCase.WHICH_NOT_SET) {
            throw running(spec.getName());
        }
    }

    public static Refusal running(String volume) {
        return Refusal.because(RefusalReason.REFUSAL_REASON_VOLUME_RESTORING, volume);
    }
}
