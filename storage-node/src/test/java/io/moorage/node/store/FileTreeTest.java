package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.store.extents.ExtentPages;
import io.moorage.node.store.trees.FileIndex;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.BuildTree;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.CreateCall;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ExtendedAttribute;
import io.moorage.protocol.v1.JoinExtents;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.MoveCall;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.PosixChange;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.ReleasePin;
import io.moorage.protocol.v1.RestoreProgress;
import io.moorage.protocol.v1.RestoreState;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.protocol.v1.VolumeSpec;
import io.moorage.protocol.v1.WriteCall;
import io.moorage.protocol.v1.WriteRange;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What {@link FileTreeProperties} does not reach: limits, costs, damage, and groups of an earlier format. */
class FileTreeTest {

    private final TreeStore group = new TreeStore();
    private final long volume =
            group.create(VolumeSpec.newBuilder().setName("v").setMountable(true));
    private final long session = group.openSession(volume, 1_000_000);

    private MountResponse call(MountRequest.Builder call) {
        return group.call(volume, call.setSession(session));
    }

    private MountResponse create(long directory, String name, int mode) {
        return call(MountRequest.newBuilder()
                .setCreate(CreateCall.newBuilder()
                        .setDirectoryId(directory)
                        .setName(name)
                        .setMode(mode)));
    }

    private static long id(MountResponse response) {
        return response.getFile().getPosix().getFileId();
    }

    private MountError change(long file, PosixChange.Builder fields) {
        return call(MountRequest.newBuilder()
                        .setWrite(WriteCall.newBuilder().setFileId(file).setFields(fields)))
                .getError();
    }

    private static PosixChange.Builder attribute(String name, int bytes) {
        return PosixChange.newBuilder()
                .setSetAttribute(
                        ExtendedAttribute.newBuilder().setName(name).setValue(ByteString.copyFrom(new byte[bytes])));
    }

    private static MountRequest.Builder moving(String from, long directory, String to) {
        return MountRequest.newBuilder()
                .setMove(MoveCall.newBuilder()
                        .setFromDirectoryId(TreePaths.ROOT_ID)
                        .setFromName(from)
                        .setToDirectoryId(directory)
                        .setToName(to));
    }

    @Test
    void theSettingWaitsForFormat11() {
        SingleVolume old = new SingleVolume(new MemoryKeyValueStore(), 10);
        old.configure(VolumeSpec.newBuilder().setMountable(true));
        old.apply(SingleVolume.put("a/b", "x"));
        old.apply(SingleVolume.put("a", "x"));
        assertThat(TreeStore.entries(old.store.view(), SingleVolume.ID, 0).values())
                .hasSize(2)
                .noneMatch(Entry::hasPosix);

        old.raise(StoreFormat.TREES);
        old.apply(Command.newBuilder().setBuildTree(BuildTree.newBuilder().setLimit(100)));
        assertThat(TreeStore.entries(old.store.view(), SingleVolume.ID, 0).values())
                .hasSize(3)
                .allMatch(Entry::hasPosix);
        assertThat(old.store.view().checkReferences(SingleVolume.ID).getFaultsList())
                .isEmpty();
    }

    @Test
    void limitsGiveTheErrorsOfAFileSystem() {
        long file = id(create(TreePaths.ROOT_ID, "f", FileModes.REGULAR));
        assertThat(create(file, "x", FileModes.REGULAR).getError()).isEqualTo(MountError.MOUNT_ERROR_NOT_DIRECTORY);
        assertThat(create(TreePaths.ROOT_ID, "n".repeat(256), FileModes.REGULAR).getError())
                .isEqualTo(MountError.MOUNT_ERROR_NAME_TOO_LONG);
        assertThat(List.of("", ".", "..", "a/b", "a\0"))
                .allMatch(name ->
                        create(TreePaths.ROOT_ID, name, FileModes.REGULAR).getError()
                                == MountError.MOUNT_ERROR_INVALID);
        assertThat(create(TreePaths.ROOT_ID, "device", 0020600).getError()).isEqualTo(MountError.MOUNT_ERROR_INVALID);
        assertThat(change(file, attribute("user.a", 10_000))).isEqualTo(MountError.MOUNT_ERROR_UNSPECIFIED);
        assertThat(change(file, attribute("user.a", 1).setAttributeMustBeNew(true)))
                .isEqualTo(MountError.MOUNT_ERROR_EXISTS);
        assertThat(change(file, attribute("user.b", 10_000))).isEqualTo(MountError.MOUNT_ERROR_NO_SPACE);
        assertThat(change(file, attribute("trusted.b", 1))).isEqualTo(MountError.MOUNT_ERROR_INVALID);
        assertThat(call(MountRequest.newBuilder()
                                .setWrite(WriteCall.newBuilder().setFileId(file).setTruncateTo(6L << 40)))
                        .getError())
                .isEqualTo(MountError.MOUNT_ERROR_TOO_LARGE);

        long deepest = TreePaths.ROOT_ID;
        for (int i = 0; i < 4; i++) {
            deepest = id(create(deepest, "n".repeat(255), FileModes.DIRECTORY));
        }
        create(id(create(TreePaths.ROOT_ID, "d", FileModes.DIRECTORY)), "n".repeat(255), FileModes.REGULAR);
        assertThat(call(moving("d", deepest, "longer")).getError()).isEqualTo(MountError.MOUNT_ERROR_NAME_TOO_LONG);
        assertThat(TreeStore.entries(group.store.view(), volume, 0)).containsKey("d/");
        assertThat(group.store.view().checkReferences(volume).getFaultsList()).isEmpty();
    }

    private Entry entry(String key) {
        return group.store.view().stat(volume, key, 0, false).orElseThrow();
    }

    private MountResponse write(WriteCall.Builder write) {
        return call(MountRequest.newBuilder().setWrite(write));
    }

    @ParameterizedTest
    @CsvSource({
        "truncate, colour",
        "append,   colour",
        "utimens,  colour md5chksum",
        "chmod,    Mtime colour md5chksum s3cmd-attrs"
    })
    void storedTimesAndDigestsGoWithWhatTheyDescribe(String change, String kept) {
        Command.Builder put = SingleVolume.put("f", "bytes");
        Stream.of("Mtime", "colour", "md5chksum", "s3cmd-attrs")
                .forEach(name ->
                        put.getPutBuilder().addMetadataBuilder().setName(name).setValue("1"));
        group.apply(volume, put);
        long file = FileIndex.idOf(entry("f"));
        Command.Builder append = Command.newBuilder();
        append.getAppendBuilder().setKey("f").setContent(put.getPut().getContent());
        switch (change) {
            case "truncate" -> write(WriteCall.newBuilder().setFileId(file).setTruncateTo(1));
            case "append" -> group.apply(volume, append);
            case "utimens" -> change(file, PosixChange.newBuilder().setModifiedNow(true));
            default -> change(file, PosixChange.newBuilder().setPermissions(0600));
        }
        assertThat(entry("f").getMetadataList())
                .extracting(MetadataItem::getName)
                .containsExactly(kept.split(" "));
        assertThat(FileIndex.idOf(entry("f"))).isEqualTo(file);
    }

    @Test
    void growingAndConditionalWritesCutNothingOff() {
        group.apply(volume, SingleVolume.put("f", "bytes"));
        Entry before = entry("f");
        WriteCall call =
                WriteCall.newBuilder().setFileId(FileIndex.idOf(before)).build();
        assertThat(write(call.toBuilder().setGrowTo(2)).getFile().getSize()).isEqualTo(5);
        assertThat(write(call.toBuilder().setGrowTo(9)).getFile().getSize()).isEqualTo(9);
        assertThat(write(call.toBuilder().setGrowTo(-1)).getError()).isEqualTo(MountError.MOUNT_ERROR_TOO_LARGE);
        assertThat(write(call.toBuilder().setTruncateTo(0).setRequiredVersion(before.getVersion()))
                        .getError())
                .isEqualTo(MountError.MOUNT_ERROR_STALE);
        assertThat(group.content(group.store.view(), volume, entry("f")).toStringUtf8())
                .isEqualTo("bytes\0\0\0\0");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestoreRenamesDirectoriesAndSwappedFilesBackWithTheirIds(boolean inSteps) {
        List<String> keys = List.of("m/", "m/f", "x", "y");
        Stream.of("m/f", "x", "y", "z").forEach(key -> group.apply(volume, SingleVolume.put(key, key)));
        List<Long> ids = keys.stream().map(key -> FileIndex.idOf(entry(key))).toList();
        long state = snapshot(volume, "s");
        Stream.of("m a", "x t", "y x", "t y")
                .forEach(names -> call(moving(names.substring(0, 1), TreePaths.ROOT_ID, names.substring(2))));
        long changed = FileIndex.idOf(entry("z"));
        write(WriteCall.newBuilder().setFileId(changed).setTruncateTo(0));

        if (inSteps) {
            Result step = group.apply(volume, SingleVolume.startRestore(volume, state, "", "undo"));
            while (step.getVolume().getRestore().getPhase() != RestoreProgress.Phase.PHASE_DONE) {
                step = group.apply(volume, SingleVolume.continueRestore(volume, 1));
                assertThat(group.store.view().checkReferences(volume).getFaultsList())
                        .isEmpty();
            }
        } else {
            group.apply(
                    volume,
                    Command.newBuilder()
                            .setRestoreState(RestoreState.newBuilder().setVersion(state)));
        }
        assertThat(keys).map(key -> FileIndex.idOf(entry(key))).isEqualTo(ids);
        assertThat(FileIndex.idOf(entry("z"))).isGreaterThan(changed);
        assertThat(group.store.view().checkReferences(volume).getFaultsList()).isEmpty();
    }

    /** The list of these extents has 1.4 MB. */
    @ParameterizedTest
    @CsvSource({"0, 20", "100000, 200"})
    void aWriteAndARenameCostWhatTheyChange(long historyWindowMs, int maxRecords) {
        VolumeSpec.Builder spec =
                VolumeSpec.newBuilder().setName("v").setMountable(true).setHistoryWindowMs(historyWindowMs);
        group.apply(
                volume,
                Command.newBuilder().setUpdateVolume(UpdateVolume.newBuilder().setSpec(spec)));
        Content content = group.upload(ByteString.copyFrom(new byte[400_000]), 10);
        long file = group.apply(
                        volume,
                        Command.newBuilder().setPut(Put.newBuilder().setKey("f").setContent(content)))
                .getChange()
                .getEntry()
                .getPosix()
                .getFileId();
        Command.Builder write = TreeStore.command(MountRequest.newBuilder()
                .setSession(session)
                .setWrite(WriteCall.newBuilder()
                        .setFileId(file)
                        .addRanges(WriteRange.newBuilder().setOffset(1005).setLength(20))));
        write.getMountBuilder().setContent(group.upload(ByteString.copyFrom(new byte[20]), 20));
        for (Command.Builder command : List.of(
                write, TreeStore.command(moving("f", TreePaths.ROOT_ID, "g").setSession(session)))) {
            int records = group.mutations;
            long bytes = group.writtenBytes;
            assertThat(group.apply(volume, command).getMount().getFile().getAllocatedBytes())
                    .isEqualTo(400_000);
            assertThat(group.mutations - records).isLessThan(maxRecords);
            assertThat(group.writtenBytes - bytes).isLessThan(12_000);
        }
        assertThat(group.store.view().checkReferences(volume).getFaultsList()).isEmpty();
    }

    @Test
    void pagesAreInvisibleToJoinsAndToTheSpaceOfSnapshots() {
        long plain = group.create(VolumeSpec.newBuilder().setName("plain"));
        byte[] bytes = new byte[5000];
        new Random(1).nextBytes(bytes);
        ByteString content = ByteString.copyFrom(bytes);
        group.apply(
                plain, Command.newBuilder().setPut(Put.newBuilder().setKey("f").setContent(group.upload(content, 10))));
        long flat = snapshot(plain, "flat");
        VolumeSpec.Builder mountable = VolumeSpec.newBuilder().setName("plain").setMountable(true);
        group.apply(
                plain,
                Command.newBuilder().setUpdateVolume(UpdateVolume.newBuilder().setSpec(mountable)));
        group.apply(
                plain, Command.newBuilder().setBuildTree(BuildTree.newBuilder().setLimit(1000)));
        Entry paged = group.store.view().stat(plain, "f", 0, false).orElseThrow();
        assertThat(ExtentPages.isPaged(paged)).isTrue();
        assertThat(group.content(group.store.view(), plain, paged)).isEqualTo(content);

        snapshot(plain, "paged");
        JoinExtents.Builder join = JoinExtents.newBuilder()
                .setKey("f")
                .addAllExtents(
                        group.store.view().locate(plain, paged).getExtentsList().subList(50, 150))
                .setJoined(group.upload(content.substring(500, 1500), 1000).getStored());
        assertThat(group.apply(plain, Command.newBuilder().setJoinExtents(join)).hasDone())
                .isTrue();
        StoreView view = group.store.view();
        assertThat(group.content(view, plain, view.stat(plain, "f", 0, false).orElseThrow()))
                .isEqualTo(content);
        assertThat(group.content(view, plain, view.stat(plain, "f", flat, false).orElseThrow()))
                .isEqualTo(content);
        assertThat(view.checkReferences(plain).getFaultsList()).isEmpty();

        group.apply(
                plain,
                Command.newBuilder().setReleasePin(ReleasePin.newBuilder().setName("flat")));
        group.apply(0, SingleVolume.sweep(1000));
        long exclusive =
                group.store.view().history(plain).exclusiveSpace("paged").getBytes();
        long before = storedBytes(plain);
        group.apply(
                plain,
                Command.newBuilder().setReleasePin(ReleasePin.newBuilder().setName("paged")));
        group.apply(0, SingleVolume.sweep(1000));
        assertThat(before - storedBytes(plain)).isEqualTo(exclusive).isGreaterThan(1000);
    }

    private long snapshot(long id, String name) {
        CreatePin.Builder pin = CreatePin.newBuilder().setName(name).setKind(PinKind.PIN_KIND_SNAPSHOT);
        return group.apply(id, Command.newBuilder().setCreatePin(pin)).getVersion();
    }

    private long storedBytes(long id) {
        return group.store.view().volume(id).orElseThrow().getUsage().getStoredBytes();
    }
}
