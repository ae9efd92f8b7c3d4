package io.moorage.node.store;

import static io.moorage.node.store.SingleVolume.continueClone;
import static io.moorage.node.store.SingleVolume.continueRestore;
import static io.moorage.node.store.SingleVolume.deleteVolume;
import static io.moorage.node.store.SingleVolume.put;
import static io.moorage.node.store.SingleVolume.startClone;
import static io.moorage.node.store.SingleVolume.startRestore;
import static io.moorage.node.store.SingleVolume.sweep;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.ClaimChunks;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.ConfirmReleases;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.Copy;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.CreateVolume;
import io.moorage.protocol.v1.Delete;
import io.moorage.protocol.v1.Emigrate;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentForm;
import io.moorage.protocol.v1.ExtentList;
import io.moorage.protocol.v1.ExtentPlacement;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.GrantLease;
import io.moorage.protocol.v1.KvOperation;
import io.moorage.protocol.v1.KvPut;
import io.moorage.protocol.v1.MoveExtents;
import io.moorage.protocol.v1.MovedExtent;
import io.moorage.protocol.v1.NoteReads;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.RaiseFormat;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.RestoreProgress;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.SetReplication;
import io.moorage.protocol.v1.SetVersioning;
import io.moorage.protocol.v1.SiteCheckpoint;
import io.moorage.protocol.v1.SiteRole;
import io.moorage.protocol.v1.Transact;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A volume keeps its records in {@link Keys#rangesOf}, which a migration copies, and its deletion leaves none of them. A feature that
 * adds a range or a kind of key fails here until {@link #useEveryFeature} uses it.
 *
 * <p>The commands have no request ids, because {@code Sessions} belong to clients and outlive volumes.
 */
class DeletedVolumeRecordsTest {
    private static final ByteString DATA_GROUP = GroupId.bytes(new UUID(0x4000, 1));
    private static final ByteString COLD_STORE = ColdPlaces.id("archive", "s3://archive");

    /** Constants of {@link Keys} for records that belong to the group. */
    private static final Set<String> OF_THE_GROUP = Set.of(
            "APPLIED",
            "FORMAT",
            "CLOSED",
            "REDUNDANCY",
            "PEAK_TIME",
            "SWEEP",
            "END",
            "IMPORT",
            "IMPORTED",
            "PREDECESSOR_FROM",
            "PREDECESSOR_TO",
            "OWNER_FROM",
            "OWNER_TO",
            "RELEASE_FROM",
            "RELEASE_TO",
            "EMIGRANT_FROM",
            "EMIGRANT_TO");

    /** Constants for the records of a volume that a migration does not copy; see {@link #besideTheRanges}. */
    private static final Set<String> NOT_COPIED =
            Set.of("VOLUME_FROM", "VOLUME_TO", "JOURNAL", "LOANS_FROM", "LOANS_TO");

    private record Key(Family family, ByteString bytes) {
        boolean isIn(List<Keys.Range> ranges) {
            return ranges.stream().anyMatch(range -> range.contains(family, bytes.toByteArray()));
        }

        @Override
        public String toString() {
            return family + " " + TextFormat.escapeBytes(bytes);
        }
    }

    private final MemoryKeyValueStore records = new MemoryKeyValueStore();
    private final GroupStore store = new GroupStore(records);

    /** Every key that the store has had. */
    private final Set<Key> seen = new HashSet<>();

    private long timeMs = 1_000_000;
    private long extents;
    private long volume;

    /** The keys of the volumes with the ids before and after {@link #volume}. */
    private Set<Key> ofNeighbours;

    @BeforeEach
    void createVolumeBetweenTwoOthers() {
        List<Result> created = applyAll(create("before"), create("volume"), create("after"));
        volume = created.get(1).getVolume().getId();
        // Only the first format writes the versioning of a directory.
        apply(
                volume,
                Command.newBuilder()
                        .setSetVersioning(SetVersioning.newBuilder()
                                .setDirectory("old/")
                                .setState(VersioningState.VERSIONING_STATE_ENABLED)));
        apply(0, Command.newBuilder().setRaiseFormat(RaiseFormat.newBuilder().setFormat(StoreFormat.NEWEST)));
        useEveryFeature(volume - 1, "before");
        useEveryFeature(volume + 1, "after");
        settle();
        ofNeighbours = keys().stream()
                .filter(key -> !belongsTo(key, volume) && !key.isIn(ofTheGroup()))
                .collect(Collectors.toSet());
        seen.clear();
    }

    private static Command.Builder create(String name) {
        return Command.newBuilder()
                .setCreateVolume(CreateVolume.newBuilder()
                        .setSpec(VolumeSpec.newBuilder().setName(name)));
    }

    private static VolumeSpec.Builder spec(String name) {
        return VolumeSpec.newBuilder()
                .setName(name)
                .setVersioning(VersioningState.VERSIONING_STATE_ENABLED)
                .setHistoryWindowMs(Duration.ofDays(1).toMillis())
                .setForm(FormPolicy.newBuilder().setDeduplicate(true).setChunkKey(ByteString.copyFrom(new byte[32])));
    }

    /** Applies one log entry, in which every command must succeed. */
    private List<Result> applyAll(Command.Builder... commands) {
        timeMs += 10;
        CommandBatch.Builder batch =
                CommandBatch.newBuilder().setTimestampMs(timeMs).setElapsedMs(10);
        Stream.of(commands).forEach(batch::addCommands);
        List<Result> results =
                store.apply(1, store.position().index() + 1, batch.build()).results();
        assertThat(results).as("results of %s", batch).noneMatch(Result::hasFailure);
        seen.addAll(keys());
        return results;
    }

    private Result apply(long id, Command.Builder command) {
        return applyAll(command.setVolumeId(id)).get(0);
    }

    private Extent.Builder extent(ByteString group) {
        return Extent.newBuilder()
                .setGroupId(group)
                .setIdHigh(++extents)
                .setIdLow(1 << 20)
                .setLength(100)
                .setStoredLength(100);
    }

    private Command.Builder putStored(String key, Extent.Builder extent) {
        return Command.newBuilder()
                .setPut(Put.newBuilder()
                        .setKey(key)
                        .setContent(Content.newBuilder()
                                .setStored(ExtentList.newBuilder()
                                        .addExtents(extent)
                                        .setOpenedAtMs(timeMs))));
    }

    private static Command.Builder pin(String name, PinKind kind) {
        return Command.newBuilder()
                .setCreatePin(CreatePin.newBuilder()
                        .setName(name)
                        .setKind(kind)
                        .setTtlMs(Duration.ofHours(1).toMillis()));
    }

    /** Returns the version of a snapshot, after which entries have changed. */
    private long useEveryFeature(long id, String name) {
        // Without versioning: the null version, and a value that only the change feed keeps.
        apply(
                id,
                Command.newBuilder()
                        .setUpdateVolume(UpdateVolume.newBuilder()
                                .setSpec(spec(name)
                                        .setVersioning(VersioningState.VERSIONING_STATE_SUSPENDED)
                                        .clearHistoryWindowMs())));
        apply(id, put("versioned", "only in the feed"));
        apply(id, put("versioned", "null version"));
        long owner = apply(
                        id,
                        Command.newBuilder()
                                .setUpdateVolume(UpdateVolume.newBuilder().setSpec(spec(name))))
                .getVolume()
                .getOwnerId();
        apply(id, put("versioned", "second"));
        apply(id, put("deleted", "value"));
        apply(
                id,
                Command.newBuilder()
                        .setCopy(Copy.newBuilder().setFrom("versioned").setTo("copy")));
        useExtents(id, owner);
        useDeduplication(id);
        useLease(id);
        apply(id, put("\u0001s3/uploads/key\u0001id/upload", "").setHidden(true));
        apply(
                id,
                putStored("\u0001s3/uploads/key\u0001id/00001", extent(DATA_GROUP))
                        .setHidden(true));
        long snapshot = apply(id, pin("snapshot", PinKind.PIN_KIND_SNAPSHOT)).getVersion();
        apply(id, put("versioned", "third"));
        apply(id, put("added", "value"));
        apply(id, Command.newBuilder().setDelete(Delete.newBuilder().setKey("deleted")));
        apply(
                id,
                Command.newBuilder()
                        .setSetReplication(SetReplication.newBuilder()
                                .setState(ReplicationState.newBuilder()
                                        .setRole(SiteRole.SITE_ROLE_PRIMARY)
                                        .setBase(SiteCheckpoint.newBuilder().setId(1)))));
        return snapshot;
    }

    /** In the home group, in a data group, and in a cold store. */
    private void useExtents(long id, long owner) {
        apply(id, putStored("in-home-group", extent(ByteString.EMPTY)));
        apply(id, putStored("in-data-group", extent(DATA_GROUP)));
        apply(id, Command.newBuilder().setNoteReads(NoteReads.newBuilder().addIdHigh(extents)));
        Extent.Builder cold = extent(ByteString.EMPTY);
        apply(id, putStored("cold", cold));
        apply(
                id,
                Command.newBuilder()
                        .setMoveExtents(MoveExtents.newBuilder()
                                .setListedAtMs(timeMs)
                                .addExtents(MovedExtent.newBuilder()
                                        .setExtent(cold)
                                        .setTo(extent(COLD_STORE).setOwnerId(owner)))));
    }

    /** Of inline values and of extents, with the claim of a running upload. */
    private void useDeduplication(long id) {
        String value = "x".repeat(StoreLimits.MIN_CHUNK_BYTES);
        apply(id, put("twin-1", value));
        apply(id, put("twin-2", value));
        ByteString hash = ByteString.copyFrom(new byte[StoreLimits.CHUNK_HASH_BYTES]);
        apply(
                id,
                putStored(
                        "chunk",
                        extent(DATA_GROUP).setForm(ExtentForm.newBuilder().setChunkHash(hash))));
        apply(id, pin("upload", PinKind.PIN_KIND_READER));
        assertThat(apply(
                                id,
                                Command.newBuilder()
                                        .setClaimChunks(ClaimChunks.newBuilder()
                                                .setPin("upload")
                                                .addHashes(hash)))
                        .getChunks()
                        .getExtentsList())
                .hasSize(1);
    }

    private void useLease(long id) {
        long lease = apply(id, grantLease()).getLease().getLease().getId();
        apply(
                id,
                Command.newBuilder()
                        .setTransact(Transact.newBuilder()
                                .addSuccess(KvOperation.newBuilder()
                                        .setPut(KvPut.newBuilder()
                                                .setKey("leased")
                                                .setValue(ByteString.copyFromUtf8("value"))
                                                .setLeaseId(lease)))));
    }

    private static Command.Builder grantLease() {
        return Command.newBuilder()
                .setGrantLease(
                        GrantLease.newBuilder().setTtlMs(Duration.ofHours(1).toMillis()));
    }

    private void startMigration(long id) {
        apply(id, Command.newBuilder().setEmigrate(Emigrate.newBuilder().setStart(DATA_GROUP)));
        apply(id, put("journalled", "value"));
    }

    private long cloneOf(long source, long snapshot) {
        return applyAll(startClone(source, snapshot, spec("clone")))
                .get(0)
                .getVolume()
                .getId();
    }

    private void finish(long clone) {
        while (applyAll(continueClone(clone, 3)).get(0).getVolume().hasCopying()) {
            // Next portion.
        }
    }

    /** Does the background work of the leader and the mover: sweeps, and deliveries of the outbox. */
    private void settle() {
        for (int i = 0; i < 5; i++) {
            applyAll(sweep(10_000));
        }
        for (ByteString place : List.of(DATA_GROUP, COLD_STORE)) {
            applyAll(Command.newBuilder()
                    .setConfirmReleases(ConfirmReleases.newBuilder()
                            .setGroupId(place)
                            .setThrough(store.position().version())));
        }
    }

    private Set<Key> keys() {
        Set<Key> keys = new HashSet<>();
        for (Family family : Family.values()) {
            try (Cursor cursor = records.range(family, new byte[0], Keys.END)) {
                for (; cursor.valid(); cursor.next()) {
                    keys.add(new Key(family, ByteString.copyFrom(cursor.key())));
                }
            }
        }
        return keys;
    }

    private static Keys.Range withPrefix(byte[] prefix) {
        return new Keys.Range(Family.META, prefix, Keys.after(prefix));
    }

    private static List<Keys.Range> ofTheGroup() {
        return List.of(
                withPrefix(Keys.APPLIED),
                withPrefix(Keys.FORMAT),
                withPrefix(Keys.SWEEP),
                withPrefix(Keys.RELEASE_FROM));
    }

    /** The exceptions that {@link Keys#rangesOf} names: the volume's own record, its journal and its loans. */
    private static List<Keys.Range> besideTheRanges(long id) {
        return List.of(
                withPrefix(Keys.volume(id)),
                new Keys.Range(Family.META, Keys.journal(id, 0), Keys.journal(id + 1, 0)),
                withPrefix(Keys.loans(id)),
                new Keys.Range(Family.REFS, Keys.from(Keys.borrower(id)), Keys.to(Keys.borrower(id))));
    }

    private static boolean belongsTo(Key key, long id) {
        return key.isIn(Keys.rangesOf(id)) || key.isIn(besideTheRanges(id));
    }

    private void assertRangesAreEmpty(long id) {
        assertThat(keys())
                .filteredOn(key -> key.isIn(Keys.rangesOf(id)))
                .as("records of the deleted volume")
                .isEmpty();
    }

    /** Checks that the deleted volumes never wrote elsewhere, that nothing is left of them, and that the neighbours have lost nothing. */
    private void assertOnlyNeighboursRemain(long... deleted) {
        settle();
        assertThat(seen)
                .filteredOn(key -> !ofNeighbours.contains(key) && !key.isIn(ofTheGroup()))
                .as("records that were written")
                .allMatch(
                        key -> LongStream.of(deleted).anyMatch(id -> belongsTo(key, id)),
                        "in the ranges of their volume");
        assertThat(keys())
                .noneMatch(key -> key.isIn(List.of(withPrefix(Keys.RELEASE_FROM))))
                .filteredOn(key -> !key.isIn(ofTheGroup()))
                .containsExactlyInAnyOrderElementsOf(ofNeighbours);
    }

    @Test
    void everyRangeIsUsedAndEmptiedAtOnce() {
        useEveryFeature(volume, "volume");
        Set<Key> used = keys();
        for (Keys.Range range : Keys.rangesOf(volume)) {
            assertThat(used)
                    .as("a record from %s on", new Key(range.family(), ByteString.copyFrom(range.from())))
                    .anyMatch(key -> key.isIn(List.of(range)));
        }

        Volume deleted = applyAll(deleteVolume(volume)).get(0).getVolume();

        assertThat(deleted.getPlacementsList())
                .extracting(ExtentPlacement::getGroupId)
                .containsExactlyInAnyOrder(DATA_GROUP, COLD_STORE);
        assertRangesAreEmpty(volume);
        assertOnlyNeighboursRemain(volume);
    }

    @Test
    void writesInTheLogEntryOfTheDeletionLeaveNothing() {
        useEveryFeature(volume, "volume");

        applyAll(
                put("versioned", "last").setVolumeId(volume),
                putStored("last", extent(DATA_GROUP)).setVolumeId(volume),
                grantLease().setVolumeId(volume),
                pin("last", PinKind.PIN_KIND_SNAPSHOT).setVolumeId(volume),
                deleteVolume(volume));

        assertRangesAreEmpty(volume);
        assertOnlyNeighboursRemain(volume);
    }

    @Test
    void aHalfRestoredVolumeThatIsMigratingLeavesNothing() {
        long snapshot = useEveryFeature(volume, "volume");
        startMigration(volume);
        applyAll(startRestore(volume, snapshot, "", "undo"));
        while (applyAll(continueRestore(volume, 1))
                        .get(0)
                        .getVolume()
                        .getRestore()
                        .getPhase()
                == RestoreProgress.Phase.PHASE_CHECKING) {
            // Next key.
        }
        assertThat(applyAll(continueRestore(volume, 1))
                        .get(0)
                        .getVolume()
                        .getRestore()
                        .getPhase())
                .isEqualTo(RestoreProgress.Phase.PHASE_WRITING);

        applyAll(deleteVolume(volume));

        assertRangesAreEmpty(volume);
        assertOnlyNeighboursRemain(volume);
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void aSourceAndItsCloneLeaveNothing(boolean isFinished, boolean sourceFirst) {
        long clone = cloneOf(volume, useEveryFeature(volume, "volume"));
        if (isFinished) {
            finish(clone);
            useEveryFeature(clone, "clone");
        } else {
            applyAll(continueClone(clone, 3));
            apply(clone, put("versioned", "taken over"));
        }
        assertThat(keys()).as("loans").anyMatch(key -> key.family() == Family.REFS && key.isIn(besideTheRanges(clone)));

        applyAll(deleteVolume(sourceFirst ? volume : clone));
        settle();
        applyAll(deleteVolume(sourceFirst ? clone : volume));

        assertRangesAreEmpty(clone);
        assertOnlyNeighboursRemain(volume, clone);
    }

    @Test
    void everyKindOfKeyIsInTheRangesOrIsKnownNotToBe() throws IllegalAccessException {
        Set<String> outside = new HashSet<>();
        for (Field field : Keys.class.getDeclaredFields()) {
            if (Modifier.isStatic(field.getModifiers()) && field.getType() == byte[].class) {
                field.setAccessible(true);
                Key first = new Key(
                        Family.META,
                        ByteString.copyFrom((byte[]) field.get(null)).concat(ByteString.copyFrom(Keys.from(volume))));
                if (!first.isIn(Keys.rangesOf(volume))) {
                    outside.add(field.getName());
                }
            }
        }

        assertThat(outside)
                .as("kinds of keys that Keys.rangesOf does not cover")
                .containsExactlyInAnyOrderElementsOf(Sets.union(OF_THE_GROUP, NOT_COPIED));
    }
}
