package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.RestoreProgress;
import io.moorage.protocol.v1.RestoreProgress.Phase;
import io.moorage.protocol.v1.RestoreState;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.StartRestore;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;

/** A running {@code LargeRestore} in a {@link FileModel}: writes are refused, and the last step changes all entries at once. */
final class ModelledRestore {

    private final FileModel model;
    private final StartRestore start;
    /** Versions of the steps that write, by their last key. */
    private final TreeMap<String, Long> steps = new TreeMap<>();

    private Phase phase = Phase.PHASE_CHECKING;

    private ModelledRestore(FileModel model, StartRestore start) {
        this.model = model;
        this.start = start;
    }

    /** Returns the error that the store must give, or null. */
    static ErrorCode start(FileModel model, StartRestore start, Consumer<ModelledRestore> whenStarted) {
        if (!model.isRetained(start.getVersion())) {
            return ErrorCode.ERROR_CODE_COMPACTED;
        }
        if (model.pins.containsKey(start.getUndoSnapshot())) {
            return ErrorCode.ERROR_CODE_ALREADY_EXISTS;
        }
        model.pins.put("target", start.getVersion());
        whenStarted.accept(new ModelledRestore(model, start));
        return null;
    }

    boolean hasEnded() {
        return phase == Phase.PHASE_DONE || phase == Phase.PHASE_FAILED;
    }

    /** Returns the error that the store must give, or null. */
    ErrorCode apply(Command command, Result result) {
        if (command.hasCreatePin() || command.hasReleasePin()) {
            return model.apply(command, result.getVersion());
        }
        if (!command.hasContinueRestore()) {
            return ErrorCode.ERROR_CODE_UNAVAILABLE;
        }
        RestoreProgress progress = result.getVolume().getRestore();
        if (phase == Phase.PHASE_CHECKING && progress.getPhase() != phase) {
            endChecking(progress, result.getVersion());
        } else if (phase == Phase.PHASE_WRITING && progress.getPhase() == phase) {
            steps.put(progress.getStartAfter(), result.getVersion());
        } else if (phase == Phase.PHASE_WRITING) {
            assertThat(progress.getPhase()).isEqualTo(Phase.PHASE_DONE);
            commit(result.getVersion());
        }
        phase = progress.getPhase();
        if (hasEnded()) {
            model.pins.remove("target");
        }
        return null;
    }

    private void endChecking(RestoreProgress progress, long version) {
        List<String> keys = FileModel.difference(model.now(), model.stateAt(start.getVersion()), start.getPath());
        assertThat(progress.getAdded() + progress.getChanged() + progress.getRemoved())
                .isEqualTo(keys.size());
        if (keys.isEmpty()) {
            assertThat(progress.getPhase()).isEqualTo(Phase.PHASE_DONE);
        } else if (model.pins.putIfAbsent(start.getUndoSnapshot(), version - 1) != null) {
            assertThat(progress.getFailureCode()).isEqualTo(ErrorCode.ERROR_CODE_ALREADY_EXISTS_VALUE);
        } else {
            assertThat(progress.getPhase()).isEqualTo(Phase.PHASE_WRITING);
            model.pins.put("former", version - 1);
            model.incomplete.put(version - 1, Long.MAX_VALUE);
        }
    }

    private void commit(long version) {
        model.incomplete.put(model.pins.remove("former"), version);
        RestoreState.Builder atOnce =
                RestoreState.newBuilder().setVersion(start.getVersion()).setPath(start.getPath());
        assertThat(model.apply(Command.newBuilder().setRestoreState(atOnce).build(), version))
                .isNull();
        model.now()
                .replaceAll((key, item) -> item.version() == version && steps.ceilingKey(key) != null
                        ? new FileModel.Item(
                                item.content(), steps.ceilingEntry(key).getValue(), item.origin())
                        : item);
        model.apply(Command.getDefaultInstance(), version);
    }
}
