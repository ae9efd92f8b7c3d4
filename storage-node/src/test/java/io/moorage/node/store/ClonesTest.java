package io.moorage.node.store;

import static io.moorage.node.store.SingleVolume.ID;
import static io.moorage.node.store.SingleVolume.continueClone;
import static io.moorage.node.store.SingleVolume.deleteVolume;
import static io.moorage.node.store.SingleVolume.put;
import static io.moorage.node.store.SingleVolume.startClone;
import static io.moorage.node.store.SingleVolume.sweep;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.node.encryption.SealedStore;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.store.entries.ChangesPage;
import io.moorage.node.store.history.EntryOverlay;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.DataKey;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Append;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CreateVolume;
import io.moorage.protocol.v1.DeleteTree;
import io.moorage.protocol.v1.DeleteVolume;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.GrantLease;
import io.moorage.protocol.v1.KvOperation;
import io.moorage.protocol.v1.KvPut;
import io.moorage.protocol.v1.KvRange;
import io.moorage.protocol.v1.MoveTree;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Rename;
import io.moorage.protocol.v1.Transact;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import io.moorage.protocol.v1.VolumeUsage;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The rules and bounds of clones that {@link CloneSimulation} does not model. */
class ClonesTest {
    private final MemoryKeyValueStore records = new MemoryKeyValueStore();
    private final SingleVolume source = new SingleVolume(records, 6);

    @Test
    void cloneOverItsQuotaShowsNothingUntilTheQuotaIsRaised() {
        source.putAll(5, i -> "k" + i);
        long clone = start(named("c").setQuotaEntries(3).setHistoryWindowMs(60_000));
        long halfway = source.apply(continueClone(clone, 4)).getVersion();
        assertThat(source.apply(continueClone(clone, 100)).getFailure().getCode())
                .isEqualTo(ErrorCode.ERROR_CODE_QUOTA_EXCEEDED);
        assertThatThrownBy(() -> entries(clone, 0)).hasMessageContaining("not complete");

        source.apply(Command.newBuilder()
                .setVolumeId(clone)
                .setUpdateVolume(UpdateVolume.newBuilder().setSpec(named("c").setHistoryWindowMs(60_000))));
        source.finishClone(clone, 100);
        assertThat(entries(clone, 0)).hasSize(5);
        assertThat(volume(clone).hasHistoryHorizon()).isTrue();
        assertThatThrownBy(() -> entries(clone, halfway)).hasMessageContaining("no snapshot or pin keeps");
        assertThatThrownBy(() -> source.store.view().changes(clone, new ChangesPage.Query(0, 0, false, "", 10, true)))
                .hasMessageContaining("read the entries as they are now");
    }

    @Test
    void cloneThatBeganBeforeFormat8StaysUnusableUntilItIsComplete() {
        source.putAll(5, i -> "k" + i);
        long clone = start(named("c"));
        source.apply(continueClone(clone, 3));
        source.raise(8);

        assertThat(source.store.copyingVolumes()).isEmpty();
        assertThatThrownBy(() -> entries(clone, 0)).hasMessageContaining("not complete");
        source.finishClone(clone, 3);
        assertThat(entries(clone, 0)).hasSize(5);
        assertThat(source.store.view().checkReferences(clone).getFaultsList()).isEmpty();
    }

    @Test
    void usageAndQuotaIncludeWhatIsNotCopiedYet() {
        source.raise(8);
        source.putAll(5, i -> "k" + i);
        long snapshot = source.snapshot("s");
        source.putAll(5, i -> "later" + i);
        assertThat(source.apply(startClone(ID, 0, named("c").setQuotaEntries(6)))
                        .getFailure()
                        .getCode())
                .isEqualTo(ErrorCode.ERROR_CODE_QUOTA_EXCEEDED);
        long clone = source.apply(startClone(ID, snapshot, named("c").setQuotaEntries(6)))
                .getVersion();
        assertThat(source.store.copyingVolumes()).containsExactly(clone);

        assertThat(source.apply(put("k3", "12").setVolumeId(clone)).hasFailure())
                .isFalse();
        assertThat(source.apply(put("a", "1").setVolumeId(clone)).hasFailure()).isFalse();
        assertThat(source.apply(put("b", "1").setVolumeId(clone)).getFailure().getCode())
                .isEqualTo(ErrorCode.ERROR_CODE_QUOTA_EXCEEDED);
        assertThat(volume(clone).getUsage().getLogicalBytes()).isEqualTo(7);
        source.finishClone(clone, 2);
        assertThat(volume(clone).getUsage().getLogicalBytes()).isEqualTo(7);
        assertThat(source.store.copyingVolumes()).isEmpty();
    }

    @Test
    void unfinishedCloneNeverLooksEmptyAndGetsTheReplicasOfItsData() {
        source.raise(8);
        source.configure(VolumeSpec.newBuilder().setHistoryWindowMs(60_000));
        long moment = source.apply(putExtent("a", 1)).getVersion();
        source.apply(Command.newBuilder().setDeleteTree(DeleteTree.newBuilder().setLimit(10)));
        long clone =
                source.apply(startClone(ID, moment, named("c").setReplicas(5))).getVersion();

        assertThat(source.apply(Command.newBuilder()
                                .setVolumeId(clone)
                                .setDeleteVolume(DeleteVolume.getDefaultInstance()))
                        .getFailure()
                        .getCode())
                .isEqualTo(ErrorCode.ERROR_CODE_NOT_EMPTY);
        assertThat(source.store.view().describeVolumes(0).get(0).getBorrowerReplicas())
                .isEqualTo(5);
    }

    @Test
    void commandsOfAnUnfinishedCloneAreBounded() {
        source.raise(8);
        source.apply(put("d/large", "x".repeat(StoreLimits.MAX_INLINE_BYTES)));
        long clone = start(named("c"));
        source.putAll(EntryOverlay.MAX_SKIPPED_KEYS + 1, i -> "new/" + i);
        Command.Builder transaction = Command.newBuilder()
                .setVolumeId(clone)
                .setTransact(Transact.newBuilder()
                        .addSuccess(KvOperation.newBuilder()
                                .setPut(KvPut.newBuilder().setKey("k")))
                        .addSuccess(KvOperation.newBuilder()
                                .setRange(KvRange.newBuilder().setLimit(10))));

        assertThat(source.apply(transaction).getFailure().getCode()).isEqualTo(ErrorCode.ERROR_CODE_UNAVAILABLE);
        source.apply(Command.newBuilder()
                .setVolumeId(clone)
                .setRename(Rename.newBuilder().setFrom("d/").setTo("a/")));
        assertThat(entries(clone, 0)).extracting(Entry::getKey).containsExactly("a/large");
        assertThat(source.store
                        .view()
                        .scan(Family.DATA, Keys.from(clone), Long.MAX_VALUE)
                        .bytes())
                .as("the rename copies no content")
                .isLessThan(100);
        source.finishClone(clone, 10_000);
        assertThat(source.apply(transaction).hasTransact()).isTrue();
    }

    @Test
    void unfinishedCloneOfAnEncryptedVolumeRevealsNoNames() {
        MemoryKeyValueStore disk = new MemoryKeyValueStore();
        SingleVolume sealed = new SingleVolume(SealedStore.open(disk, DataKey.random()), 8);
        sealed.putAll(3, i -> "payroll" + i);
        long clone = sealed.apply(startClone(ID, 0, named("c"))).getVersion();
        sealed.apply(Command.newBuilder()
                .setVolumeId(clone)
                .setRename(Rename.newBuilder().setFrom("payroll1").setTo("z")));

        assertThat(sealed.store.view().list(clone, "", "", "", 10, 0, false).entries())
                .extracting(Entry::getKey)
                .containsExactly("payroll0", "payroll2", "z");
        assertThat(GroupStoreProperties.dump(disk).toString())
                .doesNotContain(HexFormat.of().formatHex(Keys.utf8("payroll")));
    }

    @Test
    void stepsAreBoundedWithinAnEntryAndOverKeysOfOtherStates() {
        String piece = "x".repeat(StoreLimits.MAX_INLINE_BYTES);
        for (int i = 0; i < 130; i++) {
            source.apply(Command.newBuilder()
                    .setAppend(Append.newBuilder()
                            .setKey("log")
                            .setContent(put("", piece).getPut().getContent())));
        }
        long clone = start(named("c"));
        source.putAll(2500, i -> "new" + i);
        assertThat(source.apply(continueClone(clone, 1000))
                        .getVolume()
                        .getUsage()
                        .getStoredBytes())
                .isEqualTo(4 << 20);
        assertThat(source.finishClone(clone, 1000)).isEqualTo(4);
        assertThat(entries(clone, 0)).extracting(Entry::getSize).containsExactly(130L * piece.length());
        assertThat(source.store.view().checkReferences(clone).getFaultsList()).isEmpty();
    }

    @Test
    void locksLeasesAndHiddenKeysStayBehind() {
        Command.Builder held = put("held", "x");
        held.getPutBuilder().setLock(ObjectLock.newBuilder().setLegalHold(true));
        source.apply(held);
        source.apply(put("\u0001upload", "x").setHidden(true));
        long lease = source.apply(Command.newBuilder()
                        .setGrantLease(GrantLease.newBuilder().setTtlMs(60_000)))
                .getVersion();
        source.apply(Command.newBuilder()
                .setTransact(Transact.newBuilder()
                        .addSuccess(KvOperation.newBuilder()
                                .setPut(KvPut.newBuilder().setKey("lock").setLeaseId(lease)))));
        assertThat(entries(ID, 0)).hasSize(2);

        long clone = start(named("c"));
        source.finishClone(clone, 100);
        assertThat(entries(clone, 0))
                .singleElement()
                .matches(entry -> entry.getKey().equals("held") && !entry.hasLock());
        assertThat(volume(clone).getUsage().getHiddenEntries()).isZero();
        assertThat(source.apply(deleteVolume(ID)).getFailure().getCode()).isEqualTo(ErrorCode.ERROR_CODE_LOCKED);
    }

    @Test
    void tombstoneKeepsOnlyLentExtents() {
        source.apply(put("small", "kept by the feed"));
        source.apply(put("small", "null version"));
        source.configure(VolumeSpec.newBuilder().setVersioning(VersioningState.VERSIONING_STATE_ENABLED));
        source.apply(put("small", "current"));
        source.apply(putExtent("large", 1));
        source.snapshot("s");
        source.apply(putExtent("large", 2));
        source.apply(putExtent("\u0001part", 3).setHidden(true));
        long clone = start(named("c").setReplicas(5));
        source.apply(deleteVolume(ID));
        source.apply(sweep(100));
        source.finishClone(clone, 100);
        assertThatThrownBy(() -> entries(ID, 0)).hasMessageContaining("it was deleted");

        for (int i = 0; i < 10; i++) {
            source.apply(sweep(1));
            assertThat(source.store.view().checkReferences(clone).getFaultsList())
                    .isEmpty();
        }
        assertThat(volume(ID).getUsage())
                .isEqualTo(
                        VolumeUsage.newBuilder().setExtents(1).setStoredBytes(1).build());
        assertThat(GroupStoreProperties.dump(records).get(Family.DATA)).hasSize(1);
        assertThat(GroupStoreProperties.dump(records).get(Family.VERSIONS)).isEmpty();
        assertThat(source.store.view().describeVolumes(0).get(0).getBorrowerReplicas())
                .isEqualTo(5);
    }

    @Test
    void lenderOfFormat5CanBeDeletedAfterTheRaise() {
        SingleVolume old = new SingleVolume(new MemoryKeyValueStore(), 5);
        old.apply(putExtent("b/a", 1));
        long bucket = old.apply(Command.newBuilder()
                        .setCreateVolume(
                                CreateVolume.newBuilder().setSpec(named("b").setReplicas(3))))
                .getVersion();
        old.apply(Command.newBuilder()
                .setMoveTree(MoveTree.newBuilder()
                        .setDirectory("b/")
                        .setToVolumeId(bucket)
                        .setLimit(10)));
        assertThat(old.apply(deleteVolume(ID)).getFailure().getCode()).isEqualTo(ErrorCode.ERROR_CODE_LOCKED);

        old.raise(6);
        long clone = old.apply(startClone(bucket, 0, named("c").setReplicas(1))).getVersion();
        old.finishClone(clone, 100);
        assertThat(old.store.view().describeVolumes(0).get(0).getBorrowerReplicas())
                .isEqualTo(3);
        for (long id : List.of(ID, bucket, clone)) {
            assertThat(old.store.view().checkReferences(clone).getFaultsList()).isEmpty();
            old.apply(deleteVolume(id));
            old.apply(sweep(100));
            old.apply(sweep(100));
        }
        assertThat(old.store.view().volumes()).isEmpty();
    }

    @Test
    void numberOfLendersIsBounded() {
        long last = ID;
        for (int i = 0; i < StoreLimits.MAX_LENDERS; i++) {
            source.apply(putExtent("k" + i, i).setVolumeId(last));
            last = source.apply(startClone(last, 0, named("c" + i))).getVersion();
            source.finishClone(last, 1000);
        }
        assertThat(source.apply(startClone(last, 0, named("more"))).getFailure().getCode())
                .isEqualTo(ErrorCode.ERROR_CODE_TOO_LARGE);
    }

    static Command.Builder putExtent(String key, long id) {
        Command.Builder put = put(key, "");
        put.getPutBuilder()
                .getContentBuilder()
                .getStoredBuilder()
                .addExtents(Extent.newBuilder()
                        .setIdHigh(id)
                        .setIdLow(1L << 40)
                        .setLength(1)
                        .setStoredLength(1));
        return put;
    }

    private static VolumeSpec.Builder named(String name) {
        return VolumeSpec.newBuilder().setName(name);
    }

    private long start(VolumeSpec.Builder spec) {
        return source.apply(startClone(ID, 0, spec)).getVolume().getId();
    }

    private Volume volume(long id) {
        return source.store.view().volume(id).orElseThrow();
    }

    private List<Entry> entries(long id, long asOf) {
        return source.store.view().list(id, "", "", "", 1000, asOf, false).entries();
    }
}
