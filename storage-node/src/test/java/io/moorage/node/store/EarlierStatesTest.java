package io.moorage.node.store;

import static io.moorage.node.store.SingleVolume.ID;
import static io.moorage.node.store.SingleVolume.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.store.entries.ChangesPage;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.ChangeRetention;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.ContinueRestore;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.Delete;
import io.moorage.protocol.v1.DeleteVolume;
import io.moorage.protocol.v1.Difference;
import io.moorage.protocol.v1.DifferencePage;
import io.moorage.protocol.v1.DifferenceQuery;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.GrantLease;
import io.moorage.protocol.v1.KvOperation;
import io.moorage.protocol.v1.KvPut;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.RestoreResult;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.SetLock;
import io.moorage.protocol.v1.StartRestore;
import io.moorage.protocol.v1.SweepHistory;
import io.moorage.protocol.v1.Transact;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.VolumeSpec;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The limits and special cases of restores and history windows, which the model of {@link GroupStoreProperties} lacks. */
class EarlierStatesTest {
    private final MemoryKeyValueStore records = new MemoryKeyValueStore();
    private SingleVolume volume = new SingleVolume(records, 5);

    @Test
    void restoreOverTheQuotaChangesNothing() {
        volume.apply(put("a", "12345"));
        long snapshot = volume.snapshot("s");
        volume.apply(put("a", "1"));
        volume.apply(put("b", "1"));
        volume.configure(VolumeSpec.newBuilder().setQuotaBytes(4));
        assertThat(volume.restore(snapshot, 0).getFailure().getCode()).isEqualTo(ErrorCode.ERROR_CODE_QUOTA_EXCEEDED);
        assertThat(view().snapshots(ID)).hasSize(1);
        volume.configure(VolumeSpec.newBuilder().setQuotaBytes(5));
        assertThat(volume.restore(snapshot, 0).hasRestore()).isTrue();
    }

    @Test
    void restoreRemovesNoLockedVersion() {
        long snapshot = volume.snapshot("s");
        volume.apply(put("a", "1"));
        volume.apply(
                Command.newBuilder().setSetLock(SetLock.newBuilder().setKey("a").setLegalHold(true)));
        assertThat(volume.restore(snapshot, 0).getFailure().getCode()).isEqualTo(ErrorCode.ERROR_CODE_LOCKED);
    }

    @Test
    void changeFeedHasEveryRestoredKey() {
        volume.apply(put("a", "old"));
        long snapshot = volume.snapshot("s");
        volume.apply(put("a", "new"));
        long last = volume.apply(put("b", "new")).getVersion();
        volume.restore(snapshot, 0);
        ChangesPage.Query query = new ChangesPage.Query(last, ChangesPage.WHOLE_VERSION, false, "", 10, false);
        assertThat(view().changes(ID, query).changes())
                .extracting(change -> change.getKind() + " " + change.getKey() + "="
                        + change.getValue().toStringUtf8())
                .containsExactly("CHANGE_KIND_COPIED a=old", "CHANGE_KIND_DELETED b=");
    }

    @Test
    void restoreSkipsLeasedAndHiddenKeys() {
        putWithLease("released");
        long snapshot = volume.snapshot("s");
        volume.apply(Command.newBuilder().setDelete(Delete.newBuilder().setKey("released")));
        putWithLease("held");
        volume.apply(put("\u0001upload", "part").setHidden(true));
        assertThat(GroupStoreProperties.difference(view(), ID, snapshot, 0, ""))
                .extracting(Difference::getKey)
                .containsExactly("held", "released");
        Result result = volume.restore(snapshot, 0);
        assertThat(result.hasRestore()).isTrue();
        assertThat(result.getRestore()).isEqualTo(RestoreResult.getDefaultInstance());
    }

    @Test
    void largeRestoreNeedsSteps() {
        long snapshot = volume.snapshot("s");
        volume.putAll(StoreLimits.MAX_RESTORED_KEYS + 1, i -> "k" + i);
        assertThat(volume.restore(snapshot, 0).getFailure().getMessage()).contains("at most 25000", "in steps");
        assertThat(volume.restore(snapshot, 2).getRestore().getNextStartAfter()).isEqualTo("k1");
    }

    @Test
    void unchangedKeysAreNotCompared() {
        volume.putAll(100, i -> "k" + i);
        long snapshot = volume.snapshot("s");
        volume.apply(put("z", "1"));
        // A step of one key compares at most ten.
        assertThat(volume.restore(snapshot, 1).getRestore().getRemoved()).isOne();
    }

    /** An older snapshot keeps all 30,000 keys in HISTORY, of which a page compares at most 20,000. */
    @Test
    void differenceSkipsWhatOnlyOlderSnapshotsKeepWhileTheFeedHasItsChanges() {
        volume.snapshot("old");
        volume.putAll(30_000, i -> "k" + i);
        long snapshot = volume.snapshot("new");
        List<String> changed = List.of("k5", "k7-added", "k9999");
        changed.forEach(key -> volume.apply(put(key, "1")));
        DifferenceQuery query = DifferenceQuery.newBuilder()
                .setFromVersion(snapshot)
                .setLimit(1000)
                .build();
        DifferencePage page = view().history(ID).difference(query);
        assertThat(page.getDifferencesList()).extracting(Difference::getKey).isEqualTo(changed);
        assertThat(page.getNextStartAfter()).isEmpty();

        volume.configure(
                VolumeSpec.newBuilder().setChanges(ChangeRetention.newBuilder().setOff(true)));
        assertThat(view().history(ID).difference(query).getNextStartAfter()).isNotEmpty();
        assertThat(GroupStoreProperties.difference(view(), ID, snapshot, 0, ""))
                .extracting(Difference::getKey)
                .isEqualTo(changed);
    }

    @Test
    void snapshotsAreLimitedExceptThoseOfResources() {
        IntStream.range(0, StoreLimits.MAX_SNAPSHOTS).forEach(i -> volume.snapshot("s" + i));
        assertThat(volume.pin("more", PinKind.PIN_KIND_SNAPSHOT).getFailure().getMessage())
                .contains("at most 1000 snapshots");
        assertThat(volume.pin("snapshot/nightly/uid", PinKind.PIN_KIND_SNAPSHOT).hasPin())
                .isTrue();
    }

    @Test
    void windowEndsByLeaseTimeAndLeavesNoMarks() {
        int withoutMarks = metaRecords();
        volume.configure(window().setChanges(ChangeRetention.newBuilder().setOff(true)));
        long first = applyAt(100, 10, put("a", "1"));
        applyAt(200, 10, put("a", "2"));
        Command.Builder sweep =
                Command.newBuilder().setSweepHistory(SweepHistory.newBuilder().setLimit(100));
        applyAt(Duration.ofDays(365).toMillis(), 999, sweep);
        assertThat(view().history(ID).versionAt(199)).isEqualTo(first);
        assertThat(view().stat(ID, "a", first, false)).isPresent();

        applyAt(0, 1, sweep);
        assertThatThrownBy(() -> view().history(ID).versionAt(199))
                .hasMessageContaining("begins at 1970-01-01T00:00:00.200Z");
        assertThat(view().volume(ID).orElseThrow().getUsage().getHistoryEntries())
                .isZero();
        assertThat(metaRecords()).isEqualTo(withoutMarks + 2);
        volume.apply(
                Command.newBuilder().setDeleteVolume(DeleteVolume.newBuilder().setForce(true)));
        assertThat(metaRecords()).isEqualTo(withoutMarks - 1);
    }

    @Test
    void pinnedStateOutlastsTheWindowUntilThePinExpires() {
        volume.configure(window());
        long first = applyAt(100, 10, put("a", "1"));
        long second = applyAt(200, 10, put("a", "2"));
        applyAt(300, 10, put("b", "2"));
        Command.Builder pin = Command.newBuilder()
                .setCreatePin(CreatePin.newBuilder()
                        .setName("reader")
                        .setKind(PinKind.PIN_KIND_READER)
                        .setTtlMs(1500)
                        .setAsOfVersion(first));
        assertThat(volume.apply(pin).getPin().getPin().getTracksAdditions()).isTrue();
        Command.Builder sweep =
                Command.newBuilder().setSweepHistory(SweepHistory.newBuilder().setLimit(100));
        applyAt(1300, 1000, sweep);
        assertThat(volume.restore(second, 0).getFailure().getCode()).isEqualTo(ErrorCode.ERROR_CODE_COMPACTED);
        volume.raise(StoreFormat.UNCHAINED_READERS);
        Command.Builder further = pin.clone();
        further.getCreatePinBuilder().setName("further reader");
        assertThat(volume.apply(further).getFailure().getCode()).isEqualTo(ErrorCode.ERROR_CODE_COMPACTED);
        RestoreResult restored = volume.restore(first, 0).getRestore();
        assertThat(restored.getChanged()).isOne();
        assertThat(restored.getRemoved()).isOne();

        applyAt(2300, 1000, sweep);
        assertThat(volume.apply(pin).getFailure().getCode()).isEqualTo(ErrorCode.ERROR_CODE_COMPACTED);
        assertThat(view().checkReferences(ID).getFaultsList()).isEmpty();
    }

    @Test
    void windowOpensWhenTheFormatIsRaised() {
        volume = new SingleVolume(new MemoryKeyValueStore(), 4);
        volume.configure(window());
        volume.apply(put("a", "1"));
        assertThatThrownBy(() -> view().history(ID).versionAt(0)).hasMessageContaining("no history window");
        volume.raise(5);
        applyAt(100, 1, Command.newBuilder().setDelete(Delete.newBuilder().setKey("a")));
        assertThat(view().stat(ID, "a", view().history(ID).versionAt(99), false))
                .isPresent();
        Result deletion = volume.apply(Command.newBuilder().setDeleteVolume(DeleteVolume.getDefaultInstance()));
        assertThat(deletion.getFailure().getCode()).isEqualTo(ErrorCode.ERROR_CODE_NOT_EMPTY);
    }

    @Test
    void sweepMayFollowTheDeletionOfAVolumeInOneLogEntry() {
        volume.apply(put("a", "1"));
        volume.snapshot("s");
        volume.apply(put("a", "2"));
        volume.apply(CommandBatch.newBuilder()
                .addCommands(Command.newBuilder()
                        .setDeleteVolume(DeleteVolume.newBuilder().setForce(true)))
                .addCommands(Command.newBuilder()
                        .setSweepHistory(SweepHistory.newBuilder().setLimit(100))));
        assertThat(GroupStoreProperties.dump(records).get(Family.HISTORY)).isEmpty();
    }

    /** The third put deletes the null version that is being read, and writes an entry that the window retains. */
    @Test
    void recordsForAReaderAndForTheWindowDoNotCollide() {
        volume.apply(put("a", "1"));
        volume.configure(window().setVersioning(VersioningState.VERSIONING_STATE_ENABLED));
        volume.apply(put("a", "2"));
        volume.configure(window().setVersioning(VersioningState.VERSIONING_STATE_SUSPENDED));
        volume.pin("reader", PinKind.PIN_KIND_READER);
        volume.apply(put("a", "3"));
        volume.apply(put("a", "4"));
        assertThat(view().checkReferences(ID).getFaultsList()).isEmpty();
    }

    @Test
    void restoreDestroysNoNoncurrentVersionWhileVersioningIsSuspended() {
        long snapshot = suspendAbove("original").get(1);
        assertThat(volume.restore(snapshot, 0).getFailure().getMessage()).contains("'a'", "enable versioning");
        volume.apply(Command.newBuilder()
                .setStartRestore(StartRestore.newBuilder().setVersion(snapshot).setUndoSnapshot("undo")));
        Result step = volume.apply(Command.newBuilder()
                .setContinueRestore(ContinueRestore.newBuilder().setLimit(10)));
        assertThat(step.getVolume().getRestore().getFailureCode()).isEqualTo(ErrorCode.ERROR_CODE_UNSAFE_VALUE);

        volume.configure(VolumeSpec.newBuilder().setVersioning(VersioningState.VERSIONING_STATE_ENABLED));
        assertThat(volume.restore(snapshot, 0).getRestore().getChanged()).isOne();
    }

    @Test
    void suspendedVersioningAllowsARestoreThatLosesNothing() {
        long snapshot = suspendAbove("original").get(0);
        volume.apply(put("added", "the undo snapshot keeps this"));
        RestoreResult restored = volume.restore(snapshot, 0).getRestore();
        assertThat(restored.getChanged()).as("the null version itself returns").isOne();
        assertThat(restored.getRemoved()).isOne();
    }

    /** Leaves a noncurrent null version of "a". Returns a snapshot that has it, and a later one. */
    private List<Long> suspendAbove(String content) {
        volume = new SingleVolume(new MemoryKeyValueStore(), StoreFormat.GUARDED_RESTORES);
        volume.apply(put("a", content));
        long first = volume.snapshot("first");
        volume.configure(VolumeSpec.newBuilder().setVersioning(VersioningState.VERSIONING_STATE_ENABLED));
        volume.apply(put("a", "1"));
        long second = volume.snapshot("second");
        volume.apply(put("a", "2"));
        volume.configure(VolumeSpec.newBuilder().setVersioning(VersioningState.VERSIONING_STATE_SUSPENDED));
        return List.of(first, second);
    }

    private static VolumeSpec.Builder window() {
        return VolumeSpec.newBuilder().setHistoryWindowMs(1000);
    }

    private long applyAt(long timeMs, int elapsedMs, Command.Builder command) {
        return volume.apply(CommandBatch.newBuilder()
                        .setTimestampMs(timeMs)
                        .setElapsedMs(elapsedMs)
                        .addCommands(command))
                .getVersion();
    }

    private void putWithLease(String key) {
        long lease = volume.apply(Command.newBuilder()
                        .setGrantLease(GrantLease.newBuilder().setTtlMs(5000)))
                .getVersion();
        volume.apply(Command.newBuilder()
                .setTransact(Transact.newBuilder()
                        .addSuccess(KvOperation.newBuilder()
                                .setPut(KvPut.newBuilder().setKey(key).setLeaseId(lease)))));
    }

    private int metaRecords() {
        return GroupStoreProperties.dump(records).get(Family.META).size();
    }

    private StoreView view() {
        return volume.store.view();
    }
}
