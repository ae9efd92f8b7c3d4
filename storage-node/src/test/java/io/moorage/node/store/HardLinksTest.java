package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.trees.FileIndex;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.Change;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Copy;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.DeleteTree;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.JoinExtents;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.MountedFile;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.Rename;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What {@link LinkSimulation} does not reach: limits, costs, several mounts, the change feed, and damage. */
@NullMarked
class HardLinksTest {

    private static final MountError OK = MountError.MOUNT_ERROR_UNSPECIFIED;
    private static final int SESSION_MS = 1_000_000;

    private final TreeStore group = new TreeStore();
    private final VolumeSpec.Builder spec = VolumeSpec.newBuilder().setName("v").setMountable(true);
    private long volume = group.create(spec);
    private final Mount whole = mount("");
    private final long file = put("in/a", "bytes");

    private final class Mount {
        private final MountRequest session;
        private long logged;

        Mount(String root, long session) {
            this.session =
                    MountRequest.newBuilder().setRoot(root).setSession(session).build();
        }

        Result send(MountRequest.Builder call) {
            return group.apply(volume, TreeStore.command(call.mergeFrom(session)));
        }

        MountResponse call(MountRequest.Builder call) {
            return group.call(volume, call.mergeFrom(session));
        }

        /** Returns the outcome of a tentative change. */
        MountError defer(MountRequest.Builder step) {
            logged++;
            MountRequest.Builder batch = session.toBuilder();
            batch.getBatchBuilder()
                    .addChangesBuilder()
                    .setFirst(logged)
                    .setLast(logged)
                    .setTentative(true);
            Command.Builder command = TreeStore.command(batch);
            command.getMountBuilder().addStepsBuilder().setCall(step.setTimeMs(logged * 1000));
            MountResponse response = group.apply(volume, command).getMount();
            assertThat(response.getProgress().getApplied()).isEqualTo(logged);
            return response.getProgress().getOutcome().getError();
        }

        MountResponse stat(long id) {
            MountRequest.Builder call = session.toBuilder();
            call.getStatBuilder().getFileBuilder().setId(id);
            return TreeStore.read(group.store.view(), volume, call).getResponse();
        }
    }

    private Mount mount(String root) {
        return new Mount(root, group.openSession(volume, SESSION_MS));
    }

    private Mount exclusive(String root) {
        MountRequest.Builder open = MountRequest.newBuilder().setRoot(root);
        open.getOpenExclusiveBuilder().setTtlMs(SESSION_MS).setHolderName("ada");
        return new Mount(root, group.call(volume, open).getInfo().getSession());
    }

    private long put(String key, String content) {
        group.apply(volume, SingleVolume.put(key, content));
        return idOf(key);
    }

    private Entry entry(String key) {
        return group.store.view().stat(volume, key, 0, false).orElseThrow();
    }

    private long idOf(String key) {
        return key.isEmpty() ? TreePaths.ROOT_ID : FileIndex.idOf(entry(key));
    }

    private MountRequest.Builder link(long id, String key) {
        MountRequest.Builder call = MountRequest.newBuilder();
        call.getLinkBuilder()
                .setFileId(id)
                .setDirectoryId(idOf(TreePaths.parent(key)))
                .setName(TreePaths.name(key));
        return call;
    }

    private MountRequest.Builder remove(String key, long kept) {
        MountRequest.Builder call = MountRequest.newBuilder();
        call.getRemoveBuilder()
                .setDirectoryId(idOf(TreePaths.parent(key)))
                .setName(TreePaths.name(key))
                .setKeepFileId(kept);
        return call;
    }

    private MountRequest.Builder move(String from, String to) {
        MountRequest.Builder call = MountRequest.newBuilder();
        call.getMoveBuilder()
                .setFromDirectoryId(idOf(TreePaths.parent(from)))
                .setFromName(TreePaths.name(from))
                .setToDirectoryId(idOf(TreePaths.parent(to)))
                .setToName(TreePaths.name(to));
        return call;
    }

    private static MountRequest.Builder truncate(long id, long size) {
        MountRequest.Builder call = MountRequest.newBuilder();
        call.getWriteBuilder().setFileId(id).setTruncateTo(size);
        return call;
    }

    private void setQuota(long bytes, long entries) {
        spec.setQuotaBytes(bytes).setQuotaEntries(entries);
        group.apply(
                volume,
                Command.newBuilder().setUpdateVolume(UpdateVolume.newBuilder().setSpec(spec)));
    }

    private List<String> faults() {
        return group.store.view().checkReferences(volume).getFaultsList();
    }

    @AfterEach
    void checkVolume() {
        assertThat(faults()).isEmpty();
    }

    /** Gives {@code in/a} many names at once, as the tree of a clone gets them. Links would take quadratic time. */
    private void buildWithNames(int count, int extents) {
        volume = group.create(spec.setName("many").setMountable(false));
        Put.Builder put = Put.newBuilder().setContent(group.upload(ByteString.copyFrom(new byte[extents]), 1));
        put.getPosixBuilder().setMode(FileModes.REGULAR);
        put.getPreconditionBuilder().setLinkTag(7);
        CommandBatch.Builder puts = CommandBatch.newBuilder();
        for (int i = 0; i < count; i++) {
            puts.addCommandsBuilder().setVolumeId(volume).setPut(put.setKey(i == 0 ? "in/a" : "in/" + i));
        }
        group.apply(puts);
        spec.setMountable(true);
        setQuota(0, 0);
        Command.Builder build = Command.newBuilder();
        build.getBuildTreeBuilder().setLimit(StoreLimits.MAX_CLONE_STEP);
        boolean isBuilding = true;
        while (isBuilding) {
            isBuilding = group.apply(volume, build).getVolume().getTree().getBuilding();
        }
    }

    @Test
    void aFileHasAThousandNamesAndCommandsOnThemAreBounded() {
        buildWithNames(StoreLimits.MAX_LINKS - 1, 1);
        Mount mount = mount("");
        long id = idOf("in/a");
        assertThat(mount.call(link(id, "in/last")).getFile().getOtherNames()).isEqualTo(999);
        assertThat(mount.call(link(id, "more")).getError()).isEqualTo(MountError.MOUNT_ERROR_TOO_MANY_LINKS);

        String name = "n".repeat(40);
        assertThat(mount.call(move("in", name)).getError()).isEqualTo(MountError.MOUNT_ERROR_TREE_TOO_LARGE);
        for (Command.Builder command : List.of(
                Command.newBuilder()
                        .setRename(Rename.newBuilder().setFrom("in/").setTo(name + "/")),
                Command.newBuilder().setCopy(Copy.newBuilder().setFrom("in/").setTo(name + "/")))) {
            assertThat(group.apply(volume, command).getFailure().getMessage()).contains("too many hard links");
        }
        DeleteTree.Builder delete = DeleteTree.newBuilder().setPrefix("in/").setLimit(1000);
        assertThat(group.apply(volume, Command.newBuilder().setDeleteTree(delete))
                        .getTree()
                        .getEntries())
                .isBetween(1L, 20L);
    }

    @Test
    void aWriteCostsEachNameAnEntryAndNoList() {
        buildWithNames(20, 2000);
        Mount mount = mount("");
        long before = group.writtenBytes;
        assertThat(mount.call(truncate(idOf("in/a"), 1999)).getFile().getOtherNames())
                .isEqualTo(19);
        assertThat(group.writtenBytes - before).isLessThan(20 * 3000);
        assertThat(entry("in/19").getSize()).isEqualTo(1999);
    }

    @Test
    void theQuotaCountsEachName() {
        setQuota(14, 0);
        assertThat(whole.call(link(file, "b")).getError()).isEqualTo(OK);
        for (MountRequest.Builder call : List.of(link(file, "c"), truncate(file, 8))) {
            assertThat(whole.send(call).getFailure().getCode()).isEqualTo(ErrorCode.ERROR_CODE_QUOTA_EXCEEDED);
        }
        assertThat(whole.call(truncate(file, 7)).getError()).isEqualTo(OK);
        setQuota(0, 3);
        assertThat(whole.send(link(file, "c")).getFailure().getCode()).isEqualTo(ErrorCode.ERROR_CODE_QUOTA_EXCEEDED);
    }

    @Test
    void aMountCannotChangeANameOutsideItsDirectory() {
        whole.call(link(file, "b"));
        Mount inner = mount("in/");
        assertThat(inner.stat(file).getFile().getHasNameOutside()).isTrue();
        assertThat(whole.stat(file).getFile().getHasNameOutside()).isFalse();
        assertThat(inner.call(truncate(file, 0)).getError()).isEqualTo(MountError.MOUNT_ERROR_DENIED);
        assertThat(inner.call(link(file, "in/c")).getError()).isEqualTo(MountError.MOUNT_ERROR_DENIED);

        assertThat(inner.call(remove("in/a", file)).getFile().getUnlinked()).isTrue();
        assertThat(mount("in/").stat(file).getError()).isEqualTo(MountError.MOUNT_ERROR_STALE);
        assertThat(inner.call(truncate(file, 0)).getError()).isEqualTo(MountError.MOUNT_ERROR_DENIED);
        assertThat(whole.call(truncate(file, 2)).getFile().getOtherNames()).isZero();
        assertThat(inner.stat(file).getFile().getSize()).isEqualTo(2);
        assertThat(faults()).isEmpty();

        whole.call(remove("b", 0));
        assertThat(inner.call(link(file, "in/c")).getFile().getSize()).isEqualTo(2);
        assertThat(idOf("in/c")).isEqualTo(file);
    }

    @Test
    void anExclusiveMountDefersLinksAndHoldsEachName() {
        long shared = put("outside", "x");
        whole.call(link(shared, "in/shared"));
        Mount holder = exclusive("in/");
        assertThat(holder.defer(link(file, "in/b"))).isEqualTo(OK);
        assertThat(entry("in/a").getPosix().getChanged().getSeconds()).isEqualTo(1);
        assertThat(holder.defer(truncate(file, 1))).isEqualTo(OK);
        assertThat(entry("in/b").getSize()).isEqualTo(1);
        assertThat(holder.defer(link(file, "in/b"))).isEqualTo(MountError.MOUNT_ERROR_EXISTS);
        assertThat(holder.defer(truncate(shared, 0))).isEqualTo(MountError.MOUNT_ERROR_DENIED);
        setQuota(1, 0);
        assertThat(holder.defer(link(file, "in/c"))).isEqualTo(MountError.MOUNT_ERROR_QUOTA);
        setQuota(0, 0);

        for (MountRequest.Builder call :
                List.of(truncate(shared, 0), link(shared, "c"), link(file, "c"), link(put("own", "x"), "in/c"))) {
            assertThat(whole.send(call).getFailure().getMessage()).contains("mounted exclusively by ada");
        }
        assertThat(holder.defer(remove("in/shared", shared))).isEqualTo(OK);
        assertThat(whole.call(truncate(shared, 0)).getError()).isEqualTo(MountError.MOUNT_ERROR_DENIED);
        MountRequest.Builder release = MountRequest.newBuilder();
        release.getReleaseBuilder().setFileId(shared);
        assertThat(holder.defer(release)).isEqualTo(OK);
        assertThat(whole.call(truncate(shared, 0)).getError()).isEqualTo(OK);
    }

    @Test
    void responsesDescribeTheNamesThatStay() {
        MountedFile before = whole.stat(file).getFile();
        assertThat(whole.call(link(file, "b")).getFile().getVersion()).isEqualTo(before.getVersion());
        whole.call(link(file, "c"));
        MountedFile rest = whole.call(remove("in/a", file)).getFile();
        assertThat(List.of(rest.getKey(), rest.getOtherNames(), rest.getUnlinked()))
                .isEqualTo(List.of("b", 1, false));
        put("other", "x");
        rest = whole.call(move("other", "b")).getFiles(0);
        assertThat(List.of(rest.getKey(), rest.getOtherNames())).isEqualTo(List.of("c", 0));
    }

    @Test
    void theFeedNamesEachKeyWithTheVersionThatMountsSee() throws Exception {
        for (MountRequest.Builder call : List.of(link(file, "b"), truncate(file, 1), remove("b", 0))) {
            long version = whole.send(call).getVersion();
            List<Change> changes = new ArrayList<>();
            try (KeyValueStore.View records = group.records.view();
                    Cursor cursor = records.range(Family.CHANGES, Keys.change(volume, version, 0), Keys.to(volume))) {
                for (; cursor.valid(); cursor.next()) {
                    changes.add(Change.parseFrom(cursor.value()));
                }
            }
            changes.removeIf(change -> change.getFileId() != file);
            assertThat(changes).extracting(Change::getKey).containsExactlyInAnyOrder("in/a", "b");
            assertThat(changes)
                    .extracting(change ->
                            change.getFileVersion() == 0 ? change.getPreviousVersion() : change.getFileVersion())
                    .containsOnly(whole.stat(file).getFile().getVersion());
        }
    }

    @Test
    void aMountedSnapshotShowsTheLinksOfItsTime() {
        whole.call(link(file, "b"));
        CreatePin.Builder pin = CreatePin.newBuilder().setName("s").setKind(PinKind.PIN_KIND_SNAPSHOT);
        long state = group.apply(volume, Command.newBuilder().setCreatePin(pin)).getVersion();
        whole.call(link(file, "c"));
        put("in/a", "replaced");
        for (String key : List.of("in/a", "b")) {
            MountRequest.Builder call = MountRequest.newBuilder().setStateVersion(state);
            call.getStatBuilder().getFileBuilder().setKey(key);
            MountedFile found = TreeStore.read(group.store.view(), volume, call)
                    .getResponse()
                    .getFile();
            assertThat(found.getPosix().getFileId()).isEqualTo(file);
            assertThat(found.getOtherNames()).isEqualTo(1);
        }
    }

    @Test
    void copiesOfADirectoryAreLinkedWithEachOtherOnly() {
        whole.call(link(file, "in/b"));
        group.apply(
                volume,
                Command.newBuilder().setCopy(Copy.newBuilder().setFrom("in/").setTo("copy/")));
        assertThat(TreeModel.links(TreeStore.entries(group.store.view(), volume, 0), FileIndex::idOf))
                .containsExactlyInAnyOrder(Set.of("in/a", "in/b"), Set.of("copy/a", "copy/b"));
    }

    @Test
    void joinedExtentsReachAllNames() {
        buildWithNames(3, 200);
        JoinExtents.Builder join = JoinExtents.newBuilder()
                .setKey("in/1")
                .addAllExtents(group.store.view().locate(volume, entry("in/1")).getExtentsList())
                .setJoined(group.upload(ByteString.copyFrom(new byte[200]), 200).getStored());
        group.apply(volume, Command.newBuilder().setJoinExtents(join));
        assertThat(entry("in/a").getExtentsCount()).isEqualTo(1);
        assertThat(group.ownersOfExtents).hasSize(1);
    }

    @Test
    void theCheckFindsNamesThatDiffer() {
        whole.call(link(file, "b"));
        Entry intact = entry("b").toBuilder().clearKey().build();
        Entry.Builder damaged = intact.toBuilder();
        damaged.getPosixBuilder().setUid(5);
        overwrite("b", damaged.build());
        assertThat(faults()).singleElement().asString().contains("'b' differs from 'in/a'");
        overwrite("b", intact);
    }

    private void overwrite(String key, Entry entry) {
        byte[] record = Keys.entry(volume, Keys.utf8(key));
        group.records.write(List.of(), List.of(new KeyValueStore.Mutation(Family.HEAD, record, entry.toByteArray())));
    }
}
