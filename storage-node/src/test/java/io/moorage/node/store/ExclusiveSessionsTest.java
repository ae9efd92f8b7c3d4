package io.moorage.node.store;

import static io.moorage.node.store.ExclusiveSession.appending;
import static io.moorage.node.store.ExclusiveSession.applied;
import static io.moorage.node.store.ExclusiveSession.creating;
import static io.moorage.node.store.ExclusiveSession.parse;
import static io.moorage.node.store.ExclusiveSession.step;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.moorage.node.store.leases.DormantSessions;
import io.moorage.node.store.trees.FileFields;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ExportRequest;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.LogProgress;
import io.moorage.protocol.v1.MountCommand;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.ReadTreeRequest;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What {@link ExclusiveSessionsProperties} does not reach: refusals, bounds, and changes of the volume under a mount. */
@NullMarked
class ExclusiveSessionsTest {

    private static final String EXPIRY = "expire_leases { limit: 10 }";

    private TreeStore group = new TreeStore();
    private final long volume =
            group.create(VolumeSpec.newBuilder().setName("v").setMountable(true));
    private final long keyLease;
    private final long snapshot;
    private final long directory;
    private final long file;
    private final ExclusiveSession mount;

    ExclusiveSessionsTest() {
        group.apply(volume, SingleVolume.put("source", "s"));
        group.apply(volume, SingleVolume.put("a/b/f", "old"));
        keyLease = group.apply(volume, parse("grant_lease { ttl_ms: 1000 }"))
                .getLease()
                .getLease()
                .getId();
        succeed(parse("transact { success { put { key: 'a/b/leased' lease_id: %d } } }", keyLease));
        snapshot = group.apply(volume, parse("create_pin { name: 's' kind: PIN_KIND_SNAPSHOT }"))
                .getPin()
                .getPin()
                .getVersion();
        directory = idOf(group, volume, "a/b/");
        file = idOf(group, volume, "a/b/f");
        mount = ExclusiveSession.open(group, volume, "a/b/");
    }

    private static long idOf(TreeStore group, long volume, String key) {
        return group.store
                .view()
                .stat(volume, key, 0, false)
                .orElseThrow()
                .getPosix()
                .getFileId();
    }

    private Result succeed(Command.Builder command) {
        Result result = group.apply(volume, command);
        assertThat(result.getFailure().getMessage() + result.getMount().getMessage())
                .isEmpty();
        return result;
    }

    private ErrorCode failure(Command.Builder command) {
        return group.apply(volume, command).getFailure().getCode();
    }

    private MountError error(Command.Builder command) {
        return group.apply(volume, command).getMount().getError();
    }

    private void assertHeld(Command.Builder command) {
        Result result = group.apply(volume, command);
        assertThat(result.getFailure().getCode())
                .as("%s gave %s", command, result)
                .isEqualTo(ErrorCode.ERROR_CODE_MOUNTED_EXCLUSIVELY);
        assertThat(result.getFailure().getMessage()).contains("'a/b/'", "by pod a/b/", "lease " + mount.id());
    }

    private NavigableMap<String, Entry> entries() {
        return TreeStore.entries(group.store.view(), volume, 0);
    }

    private String text(String key) {
        StoreView view = group.store.view();
        return group.content(view, volume, view.stat(volume, key, 0, false).orElseThrow())
                .toStringUtf8();
    }

    private List<Lease> sessions() {
        return group.store
                .view()
                .readTree(ReadTreeRequest.newBuilder()
                        .setVolumeId(volume)
                        .setExclusions(true)
                        .build())
                .getSessionsList();
    }

    private static Command.Builder setting(String settings) {
        return parse("update_volume { spec { name: 'v' mountable: true %s } }", settings);
    }

    @Test
    void otherWritersAreRefusedBelowTheDirectoryAndForTreesAboveIt() {
        NavigableMap<String, Entry> before = entries();
        ExclusiveSession.WRITES_IN_DIRECTORY.forEach(write -> assertHeld(parse(write, "a/b/")));
        for (String tree : List.of("a/", "a/b/", "a/b/c/")) {
            assertHeld(parse("rename { from: '%s' to: 'x/' }", tree));
            assertHeld(parse("rename { from: 'x/' to: '%s' }", tree));
            assertHeld(parse("copy { from: 'x/' to: '%s' }", tree));
        }
        for (String tree : List.of("", "a/", "a/b/", "a/b/c/")) {
            assertHeld(parse("delete_tree { prefix: '%s' limit: 10 }", tree));
            assertHeld(parse("restore_state { version: %d path: '%s' }", snapshot, tree));
            assertHeld(SingleVolume.startRestore(volume, snapshot, tree, "undo"));
        }
        assertHeld(parse("rename { from: 'source' to: 'a/b/g' }"));
        assertHeld(parse("rename { from: 'a/b/f' to: 'g' }"));
        assertHeld(parse("revoke_lease { lease_id: %d }", keyLease));
        assertHeld(setting("versioning: VERSIONING_STATE_ENABLED"));
        assertHeld(parse("delete_volume {}"));

        ExclusiveSession shared = new ExclusiveSession(
                "",
                succeed(parse("mount { holder: 'holder' call { open_session { ttl_ms: 9000 } } }"))
                        .getMount());
        long parent = idOf(group, volume, "a/");
        for (String call : List.of(
                "create { directory_id: %1$d name: 'n' mode: 32768 }",
                "write { file_id: %2$d truncate_to: 0 }",
                "write { file_id: %1$d fields { uid: 5 } }",
                "remove { directory_id: %1$d name: 'f' }",
                "link { file_id: %4$d directory_id: %1$d name: 'n' }",
                "link { file_id: %2$d directory_id: 1 name: 'n' }",
                "copy { from_file_id: %4$d to_file_id: %2$d length: 1 }",
                "move { from_directory_id: 1 from_name: 'a' to_directory_id: 1 to_name: 'x' }",
                "move { from_directory_id: 1 from_name: 'source' to_directory_id: %1$d to_name: 'x' }",
                "exchange { first_directory_id: 1 first_name: 'source' second_directory_id: %3$d second_name: 'b' }")) {
            assertHeld(shared.command(call, directory, file, parent, idOf(group, volume, "source")));
        }
        assertThat(entries()).isEqualTo(before);

        succeed(SingleVolume.put("a/bb", "beside"));
        succeed(parse("copy { from: 'a/b/' to: 'copy/' }"));
        succeed(parse("restore_state { version: %d path: 'copy/' }", snapshot));
        succeed(parse("set_attributes { key: 'a/b/f' set { name: 'tag' value: 'x' } }"));
        succeed(setting("quota_entries: 100"));
        assertThat(error(shared.change(1, appending(file, "x")))).isEqualTo(MountError.MOUNT_ERROR_INVALID);
        succeed(parse("delete_volume { force: true }"));
        assertThat(group.store.nextLeaseEndMs()).isEqualTo(GroupStore.NO_LEASES);
    }

    @Test
    void aVolumeWithALegalHoldGetsNoExclusiveMount() {
        succeed(mount.eviction());
        succeed(parse("set_lock { key: 'a/b/f' legal_hold: true }"));
        assertThat(ExclusiveSession.open(group, volume, "a/b/").opened().getError())
                .isEqualTo(MountError.MOUNT_ERROR_DENIED);
        succeed(parse("set_lock { key: 'a/b/f' legal_hold: false }"));
        assertThat(ExclusiveSession.open(group, volume, "a/b/").id()).isPositive();
    }

    private ExclusiveSession openShared() {
        MountRequest.Builder call = MountRequest.newBuilder();
        call.getOpenSessionBuilder().setTtlMs(3 * ExclusiveSession.TTL_MS);
        return new ExclusiveSession("", group.call(volume, call));
    }

    private static Command.Builder locking(ExclusiveSession session, long fileId, String mode) {
        return session.command("set_lock { file_id: %d lock { mode: MODE_%s last: 9 } }", fileId, mode);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMountThatOpensOrRevivesEndsOnlyTheSessionsWithLocksOnItsFiles(boolean revives) {
        if (revives) {
            group.apply(CommandBatch.newBuilder()
                    .setElapsedMs(ExclusiveSession.TTL_MS + 1)
                    .addCommands(parse(EXPIRY)));
            assertThat(sessions()).noneMatch(DormantSessions::isActive);
        } else {
            succeed(mount.eviction());
        }
        ExclusiveSession reader = openShared();
        ExclusiveSession bystander = openShared();
        succeed(locking(reader, file, "SHARED"));
        succeed(locking(bystander, idOf(group, volume, "source"), "SHARED"));
        succeed(locking(bystander, directory, "SHARED"));

        if (revives) {
            succeed(mount.command("renew_session {}"));
        } else {
            assertThat(ExclusiveSession.open(group, volume, "a/b/").id()).isPositive();
        }
        assertThat(error(reader.command("renew_session {}"))).isEqualTo(MountError.MOUNT_ERROR_SESSION_LOST);
        succeed(bystander.command("renew_session {}"));
        for (String mode : List.of("SHARED", "EXCLUSIVE")) {
            assertThat(error(locking(bystander, file, mode))).isEqualTo(MountError.MOUNT_ERROR_DENIED);
        }
    }

    @Test
    void aLeasedKeyExpiresAfterTheMount() {
        CommandBatch.Builder later =
                CommandBatch.newBuilder().setElapsedMs(2000).addCommands(parse(EXPIRY));
        assertThat(group.apply(later).get(0).getSweep().getMore()).isFalse();
        assertThat(entries()).containsKey("a/b/leased");
        succeed(mount.eviction());
        group.apply(later);
        assertThat(entries()).doesNotContainKey("a/b/leased");
        assertThat(failure(mount.eviction())).isEqualTo(ErrorCode.ERROR_CODE_NOT_FOUND);
    }

    @Test
    void aRefusalStopsTheLogUntilItsCauseIsGone() {
        long id = mount.firstFileId();
        succeed(setting("quota_bytes: 10"));
        assertThat(succeed(mount.change(1, creating(directory, "g", id)))
                        .getMount()
                        .getProgress()
                        .getFreeBytes())
                .isEqualTo(6);
        Command.Builder tooMuch = mount.change(2, appending(file, "1234"), appending(id, "5678"));
        Command.Builder next = mount.change(3, creating(directory, "h", id + 1));
        assertThat(failure(tooMuch)).isEqualTo(ErrorCode.ERROR_CODE_QUOTA_EXCEEDED);
        assertThat(applied(succeed(next))).isEqualTo(1);
        assertThat(text("a/b/f")).isEqualTo("old");

        succeed(setting("quota_bytes: 20"));
        succeed(tooMuch);
        assertThat(applied(succeed(next))).isEqualTo(3);
        assertThat(text("a/b/f") + text("a/b/g")).isEqualTo("old12345678");
        assertThat(entries().get("a/b/g").getPosix().getModified())
                .isEqualTo(FileFields.time(ExclusiveSession.TIME_MS));
    }

    @Test
    void aTentativeChangeThatIsRefusedCountsAndKeepsItsOutcome() {
        succeed(setting("quota_bytes: 10"));
        Command.Builder exists = mount.change(1, 1, true, List.of(creating(directory, "f", mount.firstFileId())));
        for (int attempt = 0; attempt < 2; attempt++) {
            LogProgress progress = succeed(exists).getMount().getProgress();
            assertThat(progress.getApplied()).isEqualTo(1);
            assertThat(progress.getOutcome().getError()).isEqualTo(MountError.MOUNT_ERROR_EXISTS);
        }
        succeed(mount.change(2, 2, true, List.of(appending(file, "far too much"))));
        succeed(mount.change(3, appending(file, "!")));
        MountResponse outcome =
                succeed(mount.command("batch {}")).getMount().getProgress().getOutcome();
        assertThat(outcome.getError()).isEqualTo(MountError.MOUNT_ERROR_QUOTA);
        assertThat(text("a/b/f")).isEqualTo("old!");
    }

    @Test
    void aMountUsesOnlyItsOwnIdsAndDirectory() {
        long id = mount.firstFileId();
        succeed(mount.change(1, creating(directory, "g", id + 5)));
        succeed(mount.change(2, step("remove { directory_id: %d name: 'g' }", directory)));
        long end = mount.opened().getProgress().getFileIds(1).getEnd();
        for (long taken : new long[] {0, Long.MAX_VALUE, file, id, id + 5, end}) {
            assertThat(error(mount.change(3, creating(directory, "h", taken))))
                    .isEqualTo(MountError.MOUNT_ERROR_INVALID);
        }
        assertThat(error(mount.change(3, creating(1, "h", id + 6)))).isEqualTo(MountError.MOUNT_ERROR_STALE);
        assertThat(applied(succeed(mount.change(3, creating(directory, "h", id + 6)))))
                .isEqualTo(3);
    }

    @Test
    void oneChangeWritesManyRangesOfManyFiles() {
        List<MountCommand> writes = new ArrayList<>();
        for (int i = 0; i < StoreLimits.MAX_DEFERRED_WRITES; i++) {
            succeed(mount.change(i + 1, creating(directory, "n" + i, mount.firstFileId() + i)));
            MountCommand.Builder write = step("write { file_id: %d }", mount.firstFileId() + i).toBuilder();
            for (int range = 0; range < StoreLimits.MAX_WRITE_RANGES; range++) {
                write.getCallBuilder()
                        .getWriteBuilder()
                        .addRangesBuilder()
                        .setOffset(2L * range)
                        .setLength(1);
            }
            String bytes = Character.toString('a' + i).repeat(StoreLimits.MAX_WRITE_RANGES);
            write.getContentBuilder().setInline(ByteString.copyFromUtf8(bytes));
            writes.add(write.build());
        }
        succeed(mount.change(writes.size() + 1, writes.toArray(MountCommand[]::new)));
        for (int i = 0; i < writes.size(); i++) {
            assertThat(text("a/b/n" + i) + "\0").isEqualTo((Character.toString('a' + i) + "\0").repeat(1024));
        }
        assertThat(group.store.view().checkReferences(volume).getFaultsList()).isEmpty();
    }

    private void setRole(String role, long fence) {
        long revision =
                group.store.view().volume(volume).orElseThrow().getReplication().getRevision();
        succeed(parse(
                "set_replication { state { role: SITE_ROLE_%s fence: %d revision: %d } }", role, fence, revision));
    }

    @Test
    void aSessionOutlastsADemotionAndEndsOnAStandby() {
        setRole("DEMOTING", 7);
        assertThat(failure(mount.change(1, appending(file, "1")))).isEqualTo(ErrorCode.ERROR_CODE_READ_ONLY);
        succeed(mount.command("renew_session {}"));
        setRole("PRIMARY", 0);
        succeed(mount.change(1, appending(file, "1")));

        setRole("STANDBY", 9);
        assertThat(error(mount.command("renew_session {}"))).isEqualTo(MountError.MOUNT_ERROR_SESSION_LOST);
        assertThat(group.store.nextLeaseEndMs())
                .isLessThan(group.store.position().leaseMs());
        group.apply(0, parse(EXPIRY));
        succeed(SingleVolume.put("a/b/f", "theirs").setFence(9));
        setRole("PRIMARY", 0);
        assertThat(error(mount.change(2, appending(file, "2")))).isEqualTo(MountError.MOUNT_ERROR_SESSION_LOST);
    }

    @Test
    void aSessionFollowsItsVolumeToAnotherGroupAndSurvivesARestart() {
        succeed(mount.change(1, appending(file, "1")));
        succeed(parse("emigrate { start: '0123456789abcdef' }"));
        succeed(mount.change(2, appending(file, "2")));
        succeed(parse("emigrate { seal: true }"));
        assertThat(failure(mount.change(3, appending(file, "3")))).isEqualTo(ErrorCode.ERROR_CODE_UNAVAILABLE);
        TreeStore source = group;
        group = new TreeStore();
        while (!group.store.view().hasImported()) {
            ExportRequest.Builder request = ExportRequest.newBuilder()
                    .setGroupId(ByteString.copyFromUtf8("0123456789abcdef"))
                    .setVolumeId(volume);
            group.store.view().importing().ifPresent(request::setProgress);
            Command.Builder next = Command.newBuilder()
                    .setImportRecords(
                            source.store.view().export(request.build()).getCommand());
            assertThat(group.apply(0, next).hasFailure()).isFalse();
        }
        // The second replica of the group restarts at every seventh log entry.
        for (int i = 0; i < 8; i++) {
            assertHeld(SingleVolume.put("a/b/f", "x"));
            assertThat(applied(succeed(mount.change(3, appending(file, "3"))))).isEqualTo(3);
        }
        assertThat(text("a/b/f")).isEqualTo("old123");
        assertThat(sessions()).extracting(Lease::getId).containsExactly(mount.id());
    }
}
