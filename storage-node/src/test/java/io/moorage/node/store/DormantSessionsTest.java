package io.moorage.node.store;

import static io.moorage.node.store.ExclusiveSession.appending;
import static io.moorage.node.store.ExclusiveSession.applied;
import static io.moorage.node.store.ExclusiveSession.parse;
import static io.moorage.node.store.ExclusiveSession.step;
import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.ReadTreeRequest;
import io.moorage.protocol.v1.ReadTreeResponse;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.VolumeSpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When a session that has run out continues, and when it does not. */
class DormantSessionsTest {
    private static final String LOCK = "set_lock { file_id: %d lock { owner: 1 mode: %s first: %d last: %<d } }";

    private final TreeStore group = new TreeStore();
    private final long volume =
            group.create(VolumeSpec.newBuilder().setName("v").setMountable(true));
    private final long directory;
    private final long file;

    DormantSessionsTest() {
        group.apply(volume, SingleVolume.put("source", "s"));
        group.apply(volume, SingleVolume.put("a/b/f", "old"));
        directory = idOf("a/b/");
        file = idOf("a/b/f");
    }

    private long idOf(String key) {
        try (StoreView view = group.store.view()) {
            return view.stat(volume, key, 0, false).orElseThrow().getPosix().getFileId();
        }
    }

    private ExclusiveSession shared(String root) {
        return new ExclusiveSession(
                root,
                apply(new ExclusiveSession(root, MountResponse.getDefaultInstance())
                                .command("open_session { ttl_ms: %d }", ExclusiveSession.TTL_MS))
                        .getMount());
    }

    private Result apply(Command.Builder command) {
        return group.apply(volume, command);
    }

    private void pass(int ms) {
        group.apply(CommandBatch.newBuilder().setElapsedMs(ms).addCommands(parse("expire_leases { limit: 10 }")));
    }

    private boolean continues(ExclusiveSession session) {
        MountResponse described = read(session.command("describe {}")).getResponse();
        boolean isLost =
                described.getInfo().getHasLostSession() || described.getError() == MountError.MOUNT_ERROR_NOT_FOUND;
        MountError error = apply(session.command("renew_session {}")).getMount().getError();
        assertThat(error).isEqualTo(isLost ? MountError.MOUNT_ERROR_SESSION_LOST : MountError.MOUNT_ERROR_UNSPECIFIED);
        return !isLost;
    }

    private ReadTreeResponse read(Command.Builder command) {
        try (StoreView view = group.store.view()) {
            return view.readTree(ReadTreeRequest.newBuilder()
                    .setVolumeId(volume)
                    .setHolder(TreeStore.HOLDER)
                    .setCall(command.getMount().getCall())
                    .build());
        }
    }

    @Test
    void anExclusiveMountContinuesWithItsLogAndItsUnlinkedFiles() {
        ExclusiveSession mount = ExclusiveSession.open(group, volume, "a/b/");
        apply(mount.change(1, step("remove { directory_id: %d name: 'f' keep_file_id: %d }", directory, file)));
        pass(ExclusiveSession.TTL_MS);

        apply(SingleVolume.put("a/bb", "beside"));
        apply(parse("delete { key: 'a/b/missing' }"));
        apply(parse("rename { from: 'missing' to: 'a/b/g' }"));
        assertThat(apply(mount.change(2, appending(file, "!"))).getFailure().getCode())
                .isEqualTo(ErrorCode.ERROR_CODE_SLOW_DOWN);

        assertThat(continues(mount)).isTrue();
        assertThat(applied(apply(mount.change(2, appending(file, "!"))))).isEqualTo(2);
        assertThat(apply(SingleVolume.put("a/b/g", "x")).getFailure().getCode())
                .isEqualTo(ErrorCode.ERROR_CODE_MOUNTED_EXCLUSIVELY);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "put { key: 'a/b/c/d' content { inline: 'x' } }",
                "delete { key: 'a/b/f' }",
                "rename { from: 'a/' to: 'z/' }",
                "delete_tree { prefix: '' limit: 10 }",
                "transact { success { put { key: 'a/b/f' value: 'x' } } }",
                "update_volume { spec { name: 'v' mountable: true versioning: VERSIONING_STATE_ENABLED } }",
                "mount { holder: 'other' call { root: 'a/' open_exclusive { ttl_ms: 9000 holder_name: 'other' } } }",
                "set_replication { state { role: SITE_ROLE_STANDBY fence: 1 } }"
            })
    void anotherWriterOfTheDirectoryEndsBothKindsOfSession(String write) {
        ExclusiveSession shared = shared("a/b/");
        ExclusiveSession exclusive = ExclusiveSession.open(group, volume, "a/b/");
        pass(ExclusiveSession.TTL_MS);

        Result result = apply(parse(write));

        assertThat(result.getFailure().getMessage() + result.getMount().getMessage())
                .isEmpty();
        assertThat(continues(shared)).isFalse();
        assertThat(continues(exclusive)).isFalse();
    }

    @Test
    void aWriteByAHardLinkOutsideEndsIt() {
        ExclusiveSession outside = shared("");
        apply(outside.command("link { file_id: %d directory_id: 1 name: 'link' }", file));
        ExclusiveSession mount = ExclusiveSession.open(group, volume, "a/b/");
        pass(ExclusiveSession.TTL_MS);

        apply(shared("").command("write { file_id: %d truncate_to: 0 }", file));

        assertThat(continues(mount)).isFalse();
    }

    @Test
    void locksStayUntilAnotherMountTakesOne() {
        ExclusiveSession first = shared("");
        apply(first.command(LOCK, file, "MODE_EXCLUSIVE", 1));
        pass(ExclusiveSession.TTL_MS);
        ExclusiveSession second = shared("");
        apply(second.command(LOCK, file, "MODE_EXCLUSIVE", 2));
        assertThat(continues(first)).isTrue();
        assertThat(apply(second.command(LOCK, file, "MODE_SHARED", 1))
                        .getMount()
                        .getError())
                .isEqualTo(MountError.MOUNT_ERROR_WOULD_BLOCK);

        pass(ExclusiveSession.TTL_MS);
        ExclusiveSession third = shared("");
        assertThat(read(third.command(LOCK.replace("set_", "test_"), file, "MODE_SHARED", 1))
                        .getResponse()
                        .hasConflict())
                .isFalse();
        assertThat(apply(third.command(LOCK, file, "MODE_SHARED", 1)).getMount().getError())
                .isEqualTo(MountError.MOUNT_ERROR_UNSPECIFIED);

        assertThat(continues(first)).isFalse();
        assertThat(continues(second)).isTrue();
    }

    @Test
    void theFirstMountThatComesBackWaitsForTheOthers() {
        ExclusiveSession first = shared("");
        ExclusiveSession second = shared("");
        ExclusiveSession dead = shared("");
        pass(ExclusiveSession.TTL_MS);
        Command.Builder write = first.command("write { file_id: %d truncate_to: 0 }", file);

        assertThat(continues(first)).isTrue();
        assertThat(apply(write).getFailure().getCode()).isEqualTo(ErrorCode.ERROR_CODE_SLOW_DOWN);
        assertThat(continues(second)).isTrue();
        pass(5000);

        assertThat(apply(write).getMount().hasFile()).isTrue();
        assertThat(continues(second)).isTrue();
        assertThat(continues(dead)).isFalse();
    }

    @Test
    void anAdministratorOrAWeekEndsIt() {
        ExclusiveSession evicted = ExclusiveSession.open(group, volume, "a/b/");
        ExclusiveSession forgotten = shared("");
        pass(ExclusiveSession.TTL_MS);

        apply(evicted.eviction());
        assertThat(continues(evicted)).isFalse();
        pass(7 * 24 * 3600 * 1000);

        assertThat(continues(forgotten)).isFalse();
        assertThat(group.store.nextLeaseEndMs()).isEqualTo(GroupStore.NO_LEASES);
    }

    @Test
    void aMountOfAFormerVolumeOfTheSameNameGetsNoSession() {
        Command.Builder open =
                new ExclusiveSession("", MountResponse.getDefaultInstance()).command("open_session { ttl_ms: 5000 }");
        open.getMountBuilder().getCallBuilder().setVolumeEpoch(-1);
        assertThat(apply(open).getMount().getError()).isEqualTo(MountError.MOUNT_ERROR_STALE);
    }
}
