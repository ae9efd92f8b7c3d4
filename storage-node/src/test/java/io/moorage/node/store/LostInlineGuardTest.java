package io.moorage.node.store;

import static io.moorage.node.store.SingleVolume.ID;
import static io.moorage.node.store.SingleVolume.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueStore.Mutation;
import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.extents.LostContent;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.BuildTree;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Compose;
import io.moorage.protocol.v1.Copy;
import io.moorage.protocol.v1.CopyAsOf;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.Part;
import io.moorage.protocol.v1.Rename;
import io.moorage.protocol.v1.RestoreState;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LostInlineGuardTest {
    private final MemoryKeyValueStore records = new MemoryKeyValueStore();
    private final SingleVolume volume = new SingleVolume(records, 8);
    private long snapshot;

    @BeforeEach
    void loseOneFile() {
        for (String key : List.of("lost", "whole", "target")) {
            volume.apply(put(key, "content of " + key));
        }
        snapshot = volume.snapshot("s");
        try (StoreView view = volume.store.view()) {
            Extent extent = view.stat(ID, "lost", 0, false).orElseThrow().getExtents(0);
            byte[] key = Keys.extent(ID, extent.getIdHigh(), extent.getIdLow());
            records.write(List.of(), List.of(new Mutation(Family.DATA, key, LostContent.MARKER)));
        }
    }

    @Test
    void lostFileReplacesNothing() {
        assertThat(commands("lost", "target")).allMatch(this::isRefused);
    }

    @Test
    void wholeAndMissingFilesPass() {
        assertThat(Stream.concat(commands("whole", "lost"), commands("missing", "target")))
                .noneMatch(this::isRefused);
    }

    @Test
    void lostFileMayMoveToAFreeNameButHasNoCopy() {
        assertThat(commands("lost", "free").filter(command -> !isRefused(command)))
                .map(command -> command.getOperationCase().name())
                .containsExactly("RENAME", "COMPOSE");
    }

    @Test
    void mountReplacesNothingByALostFile() {
        volume.raise(StoreFormat.NEWEST);
        volume.configure(VolumeSpec.newBuilder().setMountable(true));
        volume.apply(Command.newBuilder().setBuildTree(BuildTree.newBuilder().setLimit(100)));

        assertThat(move("lost", "target")).matches(this::isRefused);
        assertThat(List.of(move("lost", "free"), move("lost", "lost"), move("whole", "lost"), move("none", "target")))
                .noneMatch(this::isRefused);
    }

    private static Command move(String from, String to) {
        Command.Builder command = Command.newBuilder();
        command.getMountBuilder()
                .getCallBuilder()
                .getMoveBuilder()
                .setFromDirectoryId(TreePaths.ROOT_ID)
                .setFromName(from)
                .setToDirectoryId(TreePaths.ROOT_ID)
                .setToName(to);
        return command.build();
    }

    private Stream<Command> commands(String from, String to) {
        Copy.Builder copy = Copy.newBuilder().setFrom(from).setTo(to);
        return Stream.of(
                        Command.newBuilder().setCopy(copy),
                        Command.newBuilder()
                                .setCopyAsOf(CopyAsOf.newBuilder().setCopy(copy).setVersion(snapshot)),
                        Command.newBuilder()
                                .setRename(Rename.newBuilder().setFrom(from).setTo(to)),
                        Command.newBuilder()
                                .setCompose(Compose.newBuilder()
                                        .setKey(to)
                                        .addParts(Part.newBuilder().setName(from))),
                        Command.newBuilder()
                                .setRestoreState(
                                        RestoreState.newBuilder().setPath(from).setVersion(snapshot)))
                .map(Command.Builder::build);
    }

    private boolean isRefused(Command command) {
        try (StoreView view = volume.store.view()) {
            LostInlineGuard.check(view, command, false);
            return false;
        } catch (Refusal e) {
            assertThat(e.failure().getCode()).isEqualTo(ErrorCode.ERROR_CODE_UNSAFE);
            return true;
        }
    }
}
