package io.moorage.node.store;

import static io.moorage.node.store.SingleVolume.ID;
import static io.moorage.node.store.SingleVolume.continueRestore;
import static io.moorage.node.store.SingleVolume.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.store.entries.ChangesPage;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Emigrate;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ExpireLeases;
import io.moorage.protocol.v1.GrantLease;
import io.moorage.protocol.v1.KvOperation;
import io.moorage.protocol.v1.KvPut;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.ReleasePin;
import io.moorage.protocol.v1.RestoreProgress;
import io.moorage.protocol.v1.RestoreProgress.Phase;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.Transact;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The rules of large restores that {@link CloneSimulation} and {@link BackgroundStepsProperties} do not model. */
class LargeRestoreTest {

    private final SingleVolume volume = new SingleVolume(new MemoryKeyValueStore(), 8);
    private long snapshot;

    @BeforeEach
    void changeThreeKeys() {
        volume.putAll(3, i -> "old" + i);
        snapshot = volume.snapshot("s");
        for (int i = 0; i < 3; i++) {
            volume.apply(put("old" + i, ""));
        }
    }

    @Test
    void quotaIsCheckedForAllKeysBeforeTheFirstIsWritten() {
        volume.configure(VolumeSpec.newBuilder().setQuotaBytes(2));
        start();

        assertThat(stepUntil(Phase.PHASE_FAILED).getFailureCode()).isEqualTo(ErrorCode.ERROR_CODE_QUOTA_EXCEEDED_VALUE);
        assertThat(sizes(0)).containsExactly(0L, 0L, 0L);
        assertThat(view().pins(ID)).extracting(Pin::getName).containsExactly("s");
        assertThat(volume.apply(put("a", "1")).hasFailure()).isFalse();
    }

    @Test
    void onlyLabelsCanChangeMeanwhile() {
        start();
        VolumeSpec spec = view().volume(ID).orElseThrow().getSpec();
        VolumeSpec.Builder labelled = spec.toBuilder()
                .addLabels(MetadataItem.newBuilder().setName("policy").setValue("Retain"));
        assertThat(update(labelled).hasFailure()).isFalse();
        assertThat(update(labelled.setQuotaBytes(1)).getFailure().getMessage()).contains("is being restored");
    }

    private Result update(VolumeSpec.Builder spec) {
        return volume.apply(
                Command.newBuilder().setUpdateVolume(UpdateVolume.newBuilder().setSpec(spec)));
    }

    @Test
    void restoreNeedsNeitherSnapshotOnceItRuns() {
        start();
        release("s");
        halfRestore();
        release("undo");
        assertThat(release("restore/target").getFailure().getMessage()).contains("ends by itself");
        volume.apply(SingleVolume.sweep(100));
        Pin taken = volume.pin("t", PinKind.PIN_KIND_SNAPSHOT).getPin().getPin();
        assertThat(GroupStoreProperties.difference(view(), ID, taken.getVersion(), 0, ""))
                .isEmpty();
        assertThat(taken.getLogicalBytes()).isZero();
        stepUntil(Phase.PHASE_DONE);

        assertThat(sizes(0)).containsExactly(1L, 1L, 1L);
        assertThat(sizes(taken.getVersion())).containsExactly(0L, 0L, 0L);
    }

    @Test
    void historyWindowAndFeedHaveNoStateInBetween() {
        volume.configure(VolumeSpec.newBuilder().setHistoryWindowMs(1000));
        start();
        stepUntil(Phase.PHASE_WRITING);
        long between = applyAt(100, 0, continueRestore(ID, 1)).getVersion();
        long end = applyAt(200, 0, continueRestore(ID, 100)).getVersion();

        assertThat(sizes(view().history(ID).versionAt(199))).containsExactly(0L, 0L, 0L);
        assertThat(view().history(ID).versionAt(200)).isEqualTo(end);
        assertThatThrownBy(() -> sizes(between)).hasMessageContaining("in the middle of a restore");
        assertThatThrownBy(() -> view().changes(ID, new ChangesPage.Query(between, 0, false, "", 10, true)))
                .hasMessageContaining("read the entries as they are now");
        applyAt(300, 3_600_001, SingleVolume.sweep(100));
        assertThat(view().pins(ID)).extracting(Pin::getName).containsExactly("s", "undo");
        assertThat(view().volume(ID).orElseThrow().hasRestore()).isFalse();
    }

    @Test
    void leasesLastAndWritesWaitUntilTheEnd() {
        long lease = volume.apply(Command.newBuilder()
                        .setGrantLease(GrantLease.newBuilder().setTtlMs(5000)))
                .getVersion();
        volume.apply(Command.newBuilder()
                .setTransact(Transact.newBuilder()
                        .addSuccess(KvOperation.newBuilder()
                                .setPut(KvPut.newBuilder().setKey("lock").setLeaseId(lease)))));
        Command.Builder expire =
                Command.newBuilder().setExpireLeases(ExpireLeases.newBuilder().setLimit(10));
        start();
        halfRestore();
        applyAt(0, 6000, expire);
        assertThat(volume.store.restoringVolumes()).containsExactly(ID);
        assertThatThrownBy(() -> volume.store.checkNotRestoring(put("a", "1").build()))
                .hasMessageContaining("is being restored");
        stepUntil(Phase.PHASE_DONE);

        assertThat(volume.store.restoringVolumes()).isEmpty();
        assertThat(view().stat(ID, "lock", 0, false)).isPresent();
        applyAt(0, 6000, expire);
        assertThat(view().stat(ID, "lock", 0, false)).isEmpty();
    }

    @Test
    void volumeStaysInItsGroupUntilTheEnd() {
        volume.apply(
                Command.newBuilder().setEmigrate(Emigrate.newBuilder().setStart(ByteString.copyFrom(new byte[16]))));
        Command.Builder seal =
                Command.newBuilder().setEmigrate(Emigrate.newBuilder().setSeal(true));
        start();

        assertThat(volume.apply(seal).getFailure().getMessage()).contains("is being restored");
        stepUntil(Phase.PHASE_DONE);
        assertThat(volume.apply(seal).hasDone()).isTrue();
    }

    private void start() {
        assertThat(volume.apply(SingleVolume.startRestore(ID, snapshot, "", "undo"))
                        .hasVolume())
                .isTrue();
    }

    private void halfRestore() {
        stepUntil(Phase.PHASE_WRITING);
        volume.apply(continueRestore(ID, 1));
    }

    private RestoreProgress stepUntil(Phase phase) {
        for (int i = 0; i < 10; i++) {
            RestoreProgress progress =
                    volume.apply(continueRestore(ID, 1)).getVolume().getRestore();
            if (progress.getPhase() == phase) {
                return progress;
            }
        }
        throw new AssertionError("the restore does not reach " + phase);
    }

    private Result release(String pin) {
        return volume.apply(
                Command.newBuilder().setReleasePin(ReleasePin.newBuilder().setName(pin)));
    }

    private Result applyAt(long timeMs, int elapsedMs, Command.Builder command) {
        return volume.apply(CommandBatch.newBuilder()
                .setTimestampMs(timeMs)
                .setElapsedMs(elapsedMs)
                .addCommands(command));
    }

    private List<Long> sizes(long asOf) {
        return view().list(ID, "old", "", "", 10, asOf, false).entries().stream()
                .map(Entry::getSize)
                .toList();
    }

    private StoreView view() {
        return volume.store.view();
    }
}
