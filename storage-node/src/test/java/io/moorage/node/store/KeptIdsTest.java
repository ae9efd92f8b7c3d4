package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.versions.VersionRecords;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.ChangeRetention;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.Copy;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.Delete;
import io.moorage.protocol.v1.DeleteVersion;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryVersion;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Original;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.RestoreState;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.RetentionMode;
import io.moorage.protocol.v1.SetReplication;
import io.moorage.protocol.v1.SiteRole;
import io.moorage.protocol.v1.StartClone;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** The rules for kept ids that {@link VersionModel} leaves out: times, earlier formats, standbys, markers of listings and repairs. */
@NullMarked
class KeptIdsTest {
    private static final String FIRST = "3f0c7b1e-9a54-4c0f-8a55-0d1f6f3b2a01";
    private static final String SECOND = "3f0c7b1e-9a54-4c0f-8a55-0d1f6f3b2a02";
    private static final long NOW_MS = 1_000_000;

    private final Bucket bucket = new Bucket(StoreFormat.NEWEST);

    @Test
    void versionsAndMarkersKeepTheirTimesAndEndedRetentions() {
        bucket.succeed(delete("7", 100));
        bucket.succeed(put(FIRST, 200, retention(500)));
        bucket.succeed(put(SECOND, 300));

        assertThat(bucket.versions()).extracting(Entry::getModifiedAtMs).containsExactly(300L, 200L, 100L);
        assertThat(bucket.versions().get(1).getReplacedAtMs()).isEqualTo(300);
        assertThat(bucket.versions().get(1).getLock()).isEqualTo(retention(500));
        Command.Builder ordinary = put("", 0, retention(500));
        ordinary.getPutBuilder().clearPrecondition();
        assertThat(bucket.apply(ordinary).getFailure().getCode()).isEqualTo(ErrorCode.ERROR_CODE_INVALID_ARGUMENT);
    }

    @Test
    void aFileThatIsRestoredAsNoncurrentReturnsOnlyWithTheMarkerAboveIt() {
        for (String id : List.of("7", FIRST, SECOND)) {
            Command.Builder old = put(id, 100);
            old.getPutBuilder().getPreconditionBuilder().getOriginalBuilder().setReplacedAtMs(200);
            bucket.succeed(old);
        }
        bucket.succeed(deleteVersion("7"));
        bucket.succeed(deleteVersion(SECOND));
        assertThat(bucket.store.view().stat(0, "k", 0, false)).isEmpty();
        assertThat(bucket.versions()).extracting(Entry::getReplacedAtMs).containsExactly(200L);

        bucket.succeed(delete("8", 200));
        bucket.succeed(deleteVersion("8"));
        assertThat(bucket.store.view().stat(0, "k", 0, false).map(VersionIds::of))
                .contains(FIRST);
    }

    @Test
    void refusalsNameTheId() {
        bucket.succeed(put(FIRST, 200, retention(2 * NOW_MS)));

        assertThat(bucket.apply(deleteVersion(FIRST)).getFailure().getMessage()).startsWith("version " + FIRST + " of");
        assertThat(bucket.apply(put("a b", 200)).getFailure().getMessage()).contains("original.version_id is 'a b'");
    }

    @Test
    void aMarkerThatDoesNotFitIsRefused() {
        bucket.configure(spec -> spec.setQuotaEntries(1));
        bucket.succeed(delete(FIRST, 100));

        assertThat(bucket.apply(delete(SECOND, 200)).getFailure().getCode())
                .isEqualTo(ErrorCode.ERROR_CODE_QUOTA_EXCEEDED);
    }

    @Test
    void theLastReleasedFormatIgnoresIdsAsItsReplicasDo() {
        Bucket given = new Bucket(StoreFormat.LAST_RELEASED);
        Bucket unaware = new Bucket(StoreFormat.LAST_RELEASED);
        long position = given.succeed(put("null", 100)).getVersion();
        unaware.succeed(put("", 100));
        given.succeed(delete(FIRST, 200));
        unaware.succeed(delete("", 200));
        for (String id : List.of(FIRST, Long.toString(position))) {
            Command.Builder command = deleteVersion(id);
            given.succeed(command);
            command.getDeleteVersionBuilder().getVersionBuilder().clearId();
            unaware.succeed(command);
        }

        assertThat(given.store.position()).isEqualTo(unaware.store.position());
        assertThat(given.versions()).hasSize(1);
    }

    @Test
    void restoresAndClonesWriteVersionsWithTheirOwnIds() {
        long position = bucket.succeed(put(FIRST, 100)).getVersion();
        long pin = bucket.pin();
        long clone = bucket.succeed(Command.newBuilder()
                        .setStartClone(StartClone.newBuilder()
                                .setSpec(Bucket.SPEC.toBuilder().setName("clone"))))
                .getVolume()
                .getId();
        bucket.succeed(put(SECOND, 200));
        long restored = bucket.succeed(restore(pin)).getVersion();

        assertThat(bucket.ids()).containsExactly(Long.toString(restored), SECOND, FIRST);
        try (StoreView view = bucket.store.view()) {
            assertThat(view.stat(clone, "k", 0, false).map(VersionIds::of)).contains(Long.toString(position));
        }
    }

    @Test
    void aStandbyHasOneVersionThatArrivesAgain() {
        bucket.becomeStandby();
        bucket.succeed(put(FIRST, 100));
        bucket.succeed(put(SECOND, 200));
        Command.Builder again = withSameBytes(FIRST, 100, ObjectLock.getDefaultInstance());
        again.getCopyBuilder()
                .setSourceVersion(VersionIds.selector(FIRST))
                .setReplaceAttributes(true)
                .addAttributesBuilder()
                .setName("s3.tags");
        bucket.succeed(again);

        assertThat(bucket.ids()).containsExactly(FIRST, SECOND);
        assertThat(bucket.versions().get(1).getReplacedAtMs()).isEqualTo(NOW_MS);

        again.getCopyBuilder().getAttributesBuilder(0).setName("digest.s3");
        bucket.succeed(again);
        assertThat(bucket.ids()).hasSize(3).startsWith(FIRST);
    }

    @Test
    void aStandbyKeepsAnotherVersionThatHasHadTheId() {
        bucket.becomeStandby();
        long first = bucket.succeed(put("5", 100)).getVersion();
        bucket.succeed(put("5", 100));
        long firstNull = bucket.succeed(put("null", 300)).getVersion();
        bucket.succeed(put("null", 300));

        assertThat(bucket.ids()).containsExactly("null", firstNull + "-1", "5", first + "-1");
    }

    @Test
    void theOtherSiteCanExtendALockButNeitherWeakenItNorExchangeItsBytes() {
        bucket.becomeStandby();
        bucket.succeed(put(
                FIRST, 100, retention(2 * NOW_MS).toBuilder().setLegalHold(true).build()));
        ObjectLock longer = retention(3 * NOW_MS).toBuilder().setLegalHold(true).build();
        bucket.succeed(withSameBytes(FIRST, 100, longer));
        assertThat(bucket.versions()).extracting(Entry::getLock).containsExactly(longer);
        try (StoreView view = bucket.store.view()) {
            assertThat(view.volume(0).orElseThrow().getLegalHolds()).isEqualTo(1);
        }

        bucket.succeed(put(FIRST, 100, longer));
        bucket.succeed(withSameBytes(FIRST, 100, retention(3 * NOW_MS)));
        bucket.succeed(withSameBytes(FIRST, 100, retention(2 * NOW_MS)));
        assertThat(bucket.versions())
                .extracting(Entry::getLock)
                .containsExactly(retention(2 * NOW_MS), retention(3 * NOW_MS), longer, longer);
        assertThat(bucket.ids()).startsWith(FIRST).doesNotHaveDuplicates();
    }

    @Test
    void aStandbyWithoutVersioningStoresNullVersions() {
        bucket.configure(VolumeSpec.Builder::clearVersioning);
        bucket.becomeStandby();
        bucket.succeed(put(FIRST, 100));
        bucket.succeed(put(SECOND, 200));

        assertThat(bucket.ids()).containsExactly("null");
    }

    @Test
    void aRollbackBringsTheIdBack() {
        long agreed = bucket.succeed(put("", 100)).getVersion();
        long pin = bucket.pin();
        // Only its id tells this version from the first one.
        long diverged = bucket.succeed(withSameBytes("", 100, ObjectLock.getDefaultInstance()))
                .getVersion();
        bucket.becomeStandby();
        bucket.succeed(restore(pin));

        assertThat(bucket.ids()).containsExactly(Long.toString(agreed), Long.toString(diverged));
    }

    @Test
    void aListingContinuesBelowADeletedVersion() {
        for (String id : List.of("", "1", "null", FIRST, "99999999", "")) {
            bucket.succeed(put(id, 100));
        }
        for (Entry version : bucket.versions()) {
            String id = VersionIds.of(version);
            assertThat(bucket.marker(id)).isEqualTo(version.getVersion());
            bucket.succeed(deleteVersion(id));
            bucket.succeed(put("", 200));
            assertThat(bucket.marker(id)).as(id).isEqualTo(version.getVersion());
        }
    }

    @Test
    void withoutAFeedAListingRepeatsAKeyUnlessTheIdIsAPosition() {
        bucket.configure(spec -> spec.setChanges(ChangeRetention.newBuilder().setOff(true)));
        bucket.succeed(put("1", 100));
        long position = bucket.succeed(put("", 200)).getVersion();
        bucket.succeed(deleteVersion("1"));
        bucket.succeed(deleteVersion(Long.toString(position)));

        assertThat(bucket.marker("1")).isEqualTo(Long.MAX_VALUE);
        assertThat(bucket.marker(Long.toString(position))).isEqualTo(position);
    }

    @Test
    void aRepairMakesTheIndexAgreeWithTheVersions() {
        long lost = bucket.succeed(put(FIRST, 100)).getVersion();
        bucket.succeed(put(SECOND, 200));
        bucket.succeed(put("", 300));
        KeyValueStore records = bucket.records;
        records.delete(Family.VERSIONS, Keys.version(0, Keys.utf8("k"), lost));
        bucket.repairNotes();
        assertThat(bucket.notes()).hasSize(1);

        bucket.notes().forEach(note -> records.delete(Family.VERSIONS, note));
        try (StoreView view = bucket.store.view()) {
            assertThat(view.checkReferences(0).getFaultsList()).anyMatch(fault -> fault.contains(SECOND));
        }
        bucket.repairNotes();
        try (StoreView view = bucket.store.view()) {
            assertThat(view.version(0, "k", VersionIds.selector(SECOND), false)).isPresent();
        }
    }

    private static Precondition.Builder original(String id, long timeMs) {
        return Precondition.newBuilder()
                .setOriginal(Original.newBuilder().setVersionId(id).setModifiedAtMs(timeMs));
    }

    private static ObjectLock retention(long untilMs) {
        return ObjectLock.newBuilder()
                .setMode(RetentionMode.RETENTION_MODE_COMPLIANCE)
                .setRetainUntilMs(untilMs)
                .build();
    }

    private static Command.Builder put(String id, long timeMs) {
        return put(id, timeMs, ObjectLock.getDefaultInstance());
    }

    private static Command.Builder put(String id, long timeMs, ObjectLock lock) {
        return Command.newBuilder()
                .setPut(Put.newBuilder()
                        .setKey("k")
                        .setContent(Content.newBuilder().setInline(ByteString.copyFromUtf8("x")))
                        .setLock(lock)
                        .setPrecondition(original(id, timeMs)));
    }

    private static Command.Builder withSameBytes(String id, long timeMs, ObjectLock lock) {
        return Command.newBuilder()
                .setCopy(Copy.newBuilder().setFrom("k").setTo("k").setLock(lock).setTarget(original(id, timeMs)));
    }

    private static Command.Builder delete(String id, long timeMs) {
        return Command.newBuilder().setDelete(Delete.newBuilder().setKey("k").setPrecondition(original(id, timeMs)));
    }

    private static Command.Builder deleteVersion(String id) {
        return Command.newBuilder()
                .setDeleteVersion(DeleteVersion.newBuilder().setKey("k").setVersion(VersionIds.selector(id)));
    }

    private static Command.Builder restore(long version) {
        return Command.newBuilder().setRestoreState(RestoreState.newBuilder().setVersion(version));
    }

    /** A store with one versioned volume, whose id is 0. */
    private static final class Bucket {
        static final VolumeSpec SPEC = VolumeSpec.newBuilder()
                .setName("v")
                .setVersioning(VersioningState.VERSIONING_STATE_ENABLED)
                .build();

        final KeyValueStore records;
        final GroupStore store;
        private long fence;

        Bucket(int format) {
            records = StoreFormatTest.emptyStore(format);
            store = new GroupStore(records);
            store.apply(1, 0, VersionedCommands.createVolume());
            configure(spec -> spec);
        }

        Result apply(Command.Builder command) {
            CommandBatch batch = CommandBatch.newBuilder()
                    .setTimestampMs(NOW_MS)
                    .addCommands(command.setFence(fence))
                    .build();
            return store.apply(1, store.position().index() + 1, batch).results().getFirst();
        }

        Result succeed(Command.Builder command) {
            Result result = apply(command);
            assertThat(result.hasFailure()).as("%s", result).isFalse();
            return result;
        }

        void configure(UnaryOperator<VolumeSpec.Builder> change) {
            succeed(Command.newBuilder()
                    .setUpdateVolume(UpdateVolume.newBuilder().setSpec(change.apply(SPEC.toBuilder()))));
        }

        long pin() {
            return succeed(Command.newBuilder()
                            .setCreatePin(CreatePin.newBuilder().setName("p")))
                    .getVersion();
        }

        void becomeStandby() {
            succeed(Command.newBuilder()
                    .setSetReplication(SetReplication.newBuilder()
                            .setState(ReplicationState.newBuilder()
                                    .setRole(SiteRole.SITE_ROLE_STANDBY)
                                    .setFence(1))));
            fence = 1;
        }

        List<Entry> versions() {
            try (StoreView view = store.view()) {
                assertThat(view.checkReferences(0).getFaultsList()).isEmpty();
                return view.versions(0, "", "", "", 0, 100).getVersionsList().stream()
                        .map(EntryVersion::getEntry)
                        .toList();
            }
        }

        List<String> ids() {
            return versions().stream().map(VersionIds::of).toList();
        }

        long marker(String id) {
            try (StoreView view = store.view()) {
                return view.versionMarker(0, "k", id);
            }
        }

        List<byte[]> notes() {
            List<byte[]> notes = new ArrayList<>();
            records.forEach(Family.VERSIONS, Keys.from(0), Keys.to(0), (record, value) -> notes.add(record));
            notes.removeIf(VersionRecords::isVersion);
            return notes;
        }

        void repairNotes() {
            records.forEach(
                    Family.VERSIONS,
                    Keys.from(0),
                    Keys.to(0),
                    (record, value) -> VersionRecords.repairNote(
                            records, record, value, (key, note) -> records.put(Family.VERSIONS, key, note)));
        }
    }
}
