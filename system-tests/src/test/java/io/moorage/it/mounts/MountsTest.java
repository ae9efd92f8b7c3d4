package io.moorage.it.mounts;

import static io.moorage.it.RestClient.assertProblem;
import static io.moorage.it.RestClient.assertStatus;
import static io.moorage.it.mounts.MountCalls.creating;
import static io.moorage.it.mounts.MountCalls.describing;
import static io.moorage.it.mounts.MountCalls.statting;
import static io.moorage.it.mounts.MountCalls.writing;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import io.moorage.admin.control.ManagedVolume;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.PutOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.transfer.FragmentPlan;
import io.moorage.client.volume.FileCompaction;
import io.moorage.client.volume.VolumeStore;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.it.RestClient;
import io.moorage.it.S3Fixture;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.ExtentForms;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.CloseSessionCall;
import io.moorage.protocol.v1.Codec;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.FileRef;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.Invalidation;
import io.moorage.protocol.v1.Invalidations;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountInfo;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.PollCall;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.RangeLock;
import io.moorage.protocol.v1.RemoveCall;
import io.moorage.protocol.v1.RenewSessionCall;
import io.moorage.protocol.v1.RequestId;
import io.moorage.protocol.v1.WriteCall;
import io.moorage.testkit.TestControlPlane;
import java.io.ByteArrayInputStream;
import java.net.http.HttpResponse;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The route of mounts, on real groups. {@code FileTreeProperties} checks the rules of the file system. */
@ExtendWith(S3Fixture.class)
class MountsTest {

    private static final int FILE = FileModes.REGULAR | 0640;
    private static final int DIRECTORY = FileModes.DIRECTORY | 0750;
    private static final int MIB = 1 << 20;

    private final RestClient rest = new RestClient(S3Fixture.api().toString());
    private final Random random = new Random(1);
    private String volume;

    private MountCalls mountable(String name) throws Exception {
        volume = name;
        assertStatus(json("POST", "/storage/volumes", "{'name':'" + name + "','mountable':true}"), 201);
        return mount(S3Fixture.alice(), "");
    }

    private MountCalls mount(AccessKey user, String root) {
        return new MountCalls(S3Fixture.api(), user, volume, root);
    }

    private HttpResponse<byte[]> json(String method, String path, String body) throws Exception {
        return rest.send(method, path, body.replace('\'', '"'), "Content-Type", "application/json");
    }

    private String path(String key) {
        return "/storage/volumes/" + volume + "/files/" + key;
    }

    private ManagedVolume stored() {
        return TestControlPlane.findVolume(S3Fixture.client(), volume).orElseThrow();
    }

    private VolumeStore store() {
        return S3Fixture.client().store(VolumeRef.of(stored().group(), stored().volume()));
    }

    private byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        // Half of it shrinks.
        for (int i = 0; i < length; i += 2) {
            bytes[i] = (byte) random.nextInt();
        }
        return bytes;
    }

    private JsonNode check() throws Exception {
        JsonNode result = RestClient.json(json("POST", "/storage/volumes/" + volume + "/check", ""));
        assertThat(result.get("faults")).isEmpty();
        assertThat(result.get("lostExtents").asLong()).isZero();
        return result;
    }

    @Test
    void mountsAndRestSeeTheSameFiles() throws Exception {
        MountCalls mount = mountable("mount-files");
        MountInfo info = mount.ok(describing("")).getInfo();
        assertThat(info.getRoot().getPosix().getMode()).isEqualTo(FileModes.DIRECTORY | 0777);
        assertThat(info.getCapacityBytes()).isPositive();
        long directory = mount.create(mount.open(), "d", DIRECTORY);
        long file = mount.create(directory, "f", FILE);
        byte[] expected = new byte[3 * MIB + 5];
        for (int[] range : new int[][] {{3 * MIB, 5}, {100, MIB}, {200, 10}}) {
            byte[] written = bytes(range[1]);
            System.arraycopy(written, 0, expected, range[0], range[1]);
            mount.write(file, range[0], written);
        }
        assertThat(mount.read(file, 0, 4 * MIB)).isEqualTo(expected);
        assertThat(mount.read(file, 4 * MIB, 1)).isEmpty();
        assertThat(mount.lookup(directory, "f").getAllocatedBytes()).isEqualTo(MIB + 5);
        assertThat(rest.files(volume).get("d/f")).isEqualTo(expected);
        assertThat(store().unreadable("").entries()).isEmpty();

        assertStatus(rest.put(path("d/f"), bytes(3)), 200);
        assertStatus(rest.put(path("d/new/g"), bytes(3)), 201);
        assertThat(mount.lookup(directory, "f").getPosix())
                .doesNotReturn(file, PosixFields::getFileId)
                .returns(FILE, PosixFields::getMode)
                .returns(7, PosixFields::getUid);
        assertThat(mount.lookup(directory, "new").getPosix())
                .returns(DIRECTORY, PosixFields::getMode)
                .returns(8, PosixFields::getGid);
        assertThat(RestClient.text(rest.put(path("d"), bytes(1)))).contains("400", "that is the name of a directory");
        assertThat(RestClient.text(rest.put(path("d/f/x"), bytes(1)))).contains("400", "'d/f' is a file");

        Invalidations polled = mount.ok(
                        MountRequest.newBuilder().setPoll(PollCall.newBuilder().setPosition(info.getPosition())))
                .getInvalidations();
        assertThat(polled.getChangesList())
                .filteredOn(change -> change.getParentId() == directory)
                .extracting(Invalidation::getName)
                .containsExactly("f", "f", "new");
        assertThat(polled.getChangesList())
                .filteredOn(change -> change.getFileId() == file)
                .last()
                .returns(0L, Invalidation::getVersion);
        assertThat(polled.getChangesList())
                .filteredOn(change -> change.getName().equals("f"))
                .last()
                .returns(mount.lookup(directory, "f").getVersion(), Invalidation::getVersion);

        assertStatus(json("POST", "/storage/volumes/" + volume + "/snapshots", "{'name':'s'}"), 201);
        long replacement = mount.lookup(directory, "f").getPosix().getFileId();
        mount.write(replacement, 0, bytes(9));
        MountCalls earlier = mount(S3Fixture.reader(), "d/");
        MountInfo state = earlier.ok(describing("s")).getInfo();
        earlier.stateVersion = state.getStateVersion();
        assertThat(state.getReadOnlyReason()).contains("earlier state");
        assertThat(earlier.read(FileRef.newBuilder().setKey("d/f"), 0, 100)).hasSize(3);

        assertStatus(json("PATCH", "/storage/volumes/" + volume, "{'quota':{'bytes':1048576}}"), 200);
        assertThat(mount.call(writing(replacement, 0, 2 * MIB), bytes(2 * MIB))
                        .response()
                        .getError())
                .isEqualTo(MountError.MOUNT_ERROR_QUOTA);
        assertProblem(mount.send(writing(replacement, 0, 10), bytes(9)), 400, "length-mismatch");
        assertProblem(mount.send(MountRequest.newBuilder(), new byte[0]), 400, "invalid-argument");
        check();
    }

    @Test
    void aLookupBringsAllBytesOfASmallFileOrNone() throws Exception {
        MountCalls mount = mountable("mount-lookup");
        long root = mount.open();
        byte[] stored = bytes(100_000);
        assertStatus(rest.put(path("f"), stored), 201);
        mount.create(root, "d", DIRECTORY);
        MountRequest.Builder lookup = MountRequest.newBuilder();
        lookup.getLookupBuilder()
                .setName("f")
                .setMaxBytes(stored.length)
                .getDirectoryBuilder()
                .setId(root);
        assertThat(mount.ok(lookup, new byte[0]).bytes()).isEqualTo(stored);
        lookup.getLookupBuilder().setMaxBytes(stored.length - 1);
        assertThat(mount.ok(lookup, new byte[0]).bytes()).isEmpty();
        lookup.getLookupBuilder().setName("d");
        assertThat(mount.ok(lookup, new byte[0]).bytes()).isEmpty();
        lookup.getLookupBuilder().setName("missing");
        assertThat(mount.error(lookup)).isEqualTo(MountError.MOUNT_ERROR_NOT_FOUND);
    }

    @Test
    void aUserReachesOnlyItsDirectoryAndItsSessions() throws Exception {
        MountCalls alice = mountable("mount-rights");
        long secret = alice.create(alice.open(), "secret", FILE);
        long shared = alice.create(1, "shared", DIRECTORY);
        long file = alice.create(shared, "f", FILE);
        AccessKey key = S3Fixture.users()
                .add(
                        "mount-guest",
                        ClusterRole.NONE,
                        List.of(new AccessGrant(volume, "shared/", AccessGrant.Access.READ_WRITE)),
                        List.of());
        assertProblem(mount(key, "").send(describing(""), new byte[0]), 403, "forbidden");
        MountCalls guest = mount(key, "shared/");
        assertThat(guest.open()).isEqualTo(shared);
        assertThat(guest.error(statting(secret))).isEqualTo(MountError.MOUNT_ERROR_STALE);
        assertThat(guest.error(creating(1, "x", FILE))).isEqualTo(MountError.MOUNT_ERROR_STALE);

        RequestId id = RequestId.newBuilder()
                .setClientLow(1)
                .setSequence(5)
                .setAcknowledgedBelow(5)
                .build();
        MountRequest.Builder append = writing(file, 0, MIB).setRequest(id);
        append.getWriteBuilder().setAppend(true);
        assertThat(alice.ok(append, bytes(MIB)).response().getFile().getSize()).isEqualTo(MIB);
        assertThat(guest.ok(append, bytes(MIB)).response().getFile().getSize()).isEqualTo(2 * MIB);
        assertThat(alice.ok(append.setRequest(id.toBuilder().setAttempt(1)), bytes(MIB))
                        .response()
                        .getFile()
                        .getSize())
                .isEqualTo(MIB);
        assertThat(alice.lookup(shared, "f").getSize()).isEqualTo(2 * MIB);

        alice.ok(MountRequest.newBuilder()
                .setRemove(RemoveCall.newBuilder()
                        .setDirectoryId(shared)
                        .setName("f")
                        .setKeepFileId(file)));
        guest.session = alice.session;
        assertThat(guest.error(statting(file))).isEqualTo(MountError.MOUNT_ERROR_STALE);
        assertThat(guest.error(creating(shared, "x", FILE))).isEqualTo(MountError.MOUNT_ERROR_SESSION_LOST);
        guest.ok(MountRequest.newBuilder().setCloseSession(CloseSessionCall.getDefaultInstance()));
        rest.send("DELETE", "/leases/" + volume + "/" + alice.session, (String) null);
        assertThat(alice.read(file, 0, 3 * MIB)).hasSize(2 * MIB);

        MountCalls reader = mount(S3Fixture.reader(), "");
        assertThat(reader.ok(describing("")).getInfo().getReadOnlyReason()).contains("may only read");
        assertProblem(reader.send(creating(1, "x", FILE), new byte[0]), 403, "forbidden");
        String policy =
                "{'Statement':[{'Effect':'Deny','Principal':'*','Action':'s3:DeleteObject','Resource':'arn:aws:s3:::"
                        + volume + "/*'}]}";
        S3Fixture.resource(volume).edit(resource -> {
            resource.setSpec(VolumeSpecBuilder.builder(resource.getSpec())
                    .policy(policy.replace('\'', '"'))
                    .build());
            return resource;
        });
        MountRequest.Builder remove = MountRequest.newBuilder()
                .setRemove(RemoveCall.newBuilder().setDirectoryId(1).setName("none"));
        await().until(() -> alice.send(remove, new byte[0]).statusCode() == 403);
        check();
    }

    private static MountRequest.Builder locking(long file, RangeLock.Mode mode) {
        MountRequest.Builder call = MountRequest.newBuilder();
        call.getSetLockBuilder().setFileId(file).getLockBuilder().setMode(mode).setLast(Long.MAX_VALUE);
        return call;
    }

    @Test
    void aReaderGetsASharedLockThatKeepsWritersOutOrAnError() throws Exception {
        MountCalls writer = mountable("mount-reader-locks");
        long root = writer.open();
        long file = writer.create(root, "accounts", FILE);
        long alone = writer.create(writer.create(root, "alone", DIRECTORY), "f", FILE);
        MountCalls reader = mount(S3Fixture.reader(), "");
        assertThat(reader.ok(describing("")).getInfo().getLocksAsReader()).isTrue();
        assertThat(writer.ok(describing("")).getInfo().getLocksAsReader()).isFalse();
        reader.isReader = true;
        reader.open();

        writer.ok(locking(file, RangeLock.Mode.MODE_EXCLUSIVE));
        assertThat(reader.error(locking(file, RangeLock.Mode.MODE_SHARED)))
                .isEqualTo(MountError.MOUNT_ERROR_WOULD_BLOCK);
        writer.ok(locking(file, RangeLock.Mode.MODE_UNSPECIFIED));
        reader.ok(locking(file, RangeLock.Mode.MODE_SHARED));
        assertThat(writer.error(locking(file, RangeLock.Mode.MODE_EXCLUSIVE)))
                .isEqualTo(MountError.MOUNT_ERROR_WOULD_BLOCK);
        reader.ok(locking(file, RangeLock.Mode.MODE_UNSPECIFIED));

        assertThat(reader.error(locking(file, RangeLock.Mode.MODE_EXCLUSIVE))).isEqualTo(MountError.MOUNT_ERROR_DENIED);
        assertThat(reader.error(locking(root, RangeLock.Mode.MODE_SHARED))).isEqualTo(MountError.MOUNT_ERROR_DENIED);
        assertThat(reader.send(creating(root, "x", FILE), new byte[0]).statusCode())
                .isEqualTo(400);

        MountCalls exclusive = mount(S3Fixture.alice(), "alone/");
        exclusive.openExclusive("test");
        assertThat(reader.error(locking(alone, RangeLock.Mode.MODE_SHARED))).isEqualTo(MountError.MOUNT_ERROR_DENIED);
        assertThat(writer.error(locking(alone, RangeLock.Mode.MODE_SHARED))).isEqualTo(MountError.MOUNT_ERROR_DENIED);
        reader.ok(locking(file, RangeLock.Mode.MODE_SHARED));

        // Otherwise a writer that has lost its grant could keep its locks and its directory.
        MountRequest.Builder renewal = MountRequest.newBuilder().setRenewSession(RenewSessionCall.getDefaultInstance());
        reader.ok(renewal);

        long later = writer.create(writer.create(root, "later", DIRECTORY), "f", FILE);
        reader.ok(locking(later, RangeLock.Mode.MODE_SHARED));
        assertThat(reader.ok(MountCalls.statting(later)).getInfo().getHasLostSession())
                .isFalse();
        mount(S3Fixture.alice(), "later/").openExclusive("test");
        assertThat(reader.ok(MountCalls.statting(later)).getInfo().getHasLostSession())
                .isTrue();
        assertThat(reader.error(renewal)).isEqualTo(MountError.MOUNT_ERROR_SESSION_LOST);
        writer.ok(renewal);

        writer.isReader = true;
        assertThat(writer.error(renewal)).isEqualTo(MountError.MOUNT_ERROR_SESSION_LOST);
    }

    @Test
    void aVolumeInUseBecomesMountableAndKeepsKeysThatDoNotFit() throws Exception {
        volume = "mount-later";
        VolumeStore store = S3Fixture.volume(volume);
        List<String> keys = List.of("a", "a/b/c", "a//d", "e");
        for (String key : keys) {
            store.put(PutOptions.of(key), new ByteArrayInputStream(new byte[1]), 1, CallOptions.DEFAULT);
        }
        MountCalls mount = mount(S3Fixture.alice(), "");
        assertThat(mount.call(describing(""), new byte[0]).response().getMessage())
                .contains("is not mountable; run `moorage volume set " + volume + " --mountable`");
        assertStatus(json("PATCH", "/storage/volumes/" + volume, "{'mountable':true}"), 200);
        assertThat(mount.names(FileRef.newBuilder().setId(mount.open()))).containsExactly("a", "e");
        assertThat(mount.names(FileRef.newBuilder()
                        .setId(mount.lookup(1, "a").getPosix().getFileId())))
                .containsExactly("b");
        assertThat(check().get("misfitKeys").toString()).isEqualTo("[\"a\",\"a//d\"]");
        assertThat(keys).allMatch(key -> store.stat(key, CallOptions.DEFAULT).isPresent());
    }

    @Test
    void writesToAFileWithAKeyOfTheClusterAreEncryptedWithIt() throws Exception {
        MountCalls mount = mountable("mount-sse");
        MetadataItem attribute = MetadataItem.newBuilder()
                .setName(EntryEncryption.ATTRIBUTE)
                .setValue("AES256;first;;")
                .build();
        PutOptions options = new PutOptions(
                "f",
                "",
                List.of(),
                Precondition.getDefaultInstance(),
                List::of,
                () -> List.of(attribute),
                ObjectLock.getDefaultInstance());
        store().put(
                        options.withKeyName("first"),
                        new ByteArrayInputStream(new byte[] {1, 2, 3}),
                        3,
                        CallOptions.DEFAULT);
        long file = mount.lookup(mount.open(), "f").getPosix().getFileId();
        mount.write(file, 1, new byte[] {9});
        mount.write(file, 3, new byte[] {8});
        assertThat(mount.read(file, 0, 9)).containsExactly(1, 9, 3, 8);
        assertThat(extents("f")).hasSize(4).allMatch(ExtentForms::hasWrappedKey);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readsOfAKnownVersionSpareTheHomeGroup(boolean hasForms) throws Exception {
        MountCalls mount = mountable("mount-known-" + hasForms);
        if (hasForms) {
            FormPolicy.Builder form =
                    FormPolicy.newBuilder().setCodec(Codec.CODEC_LZ4).setKeyGeneration(1);
            TestControlPlane.changeSettings(S3Fixture.client(), volume, spec -> spec.setForm(form));
        }
        long root = mount.open();
        long file = mount.create(root, "f", FILE);
        byte[] expected = new byte[MIB];
        long version = 0;
        // Leaves whole and cut extents, inline bytes and a hole.
        for (int[] range : new int[][] {{0, 600_000}, {100_000, 200_000}, {400_000, 10}, {MIB - 300_000, 300_000}}) {
            byte[] written = bytes(range[1]);
            System.arraycopy(written, 0, expected, range[0], range[1]);
            version = mount.write(file, range[0], written).getVersion();
        }
        int spared = 0;
        for (int i = 0; i < 60; i++) {
            int offset = random.nextInt(MIB);
            int length = 1 + random.nextInt(i % 4 == 0 ? 300_000 : 4096);
            MountCalls.Answer answer = mount.ok(reading(file, offset, length, version), new byte[0]);
            assertThat(answer.bytes()).isEqualTo(Arrays.copyOfRange(expected, offset, Math.min(MIB, offset + length)));
            spared += answer.response().hasFile() ? 0 : 1;
        }
        assertThat(spared).isGreaterThan(25);

        mount.ok(reading(file, 0, 2, version));
        long later = mount.write(file, 0, new byte[] {7, 7}).getVersion();
        assertThat(mount.ok(reading(file, 0, 2, version), new byte[0]).bytes())
                .containsExactly(expected[0], expected[1]);
        assertThat(mount.ok(reading(file, 0, 2, later), new byte[0]).bytes()).containsExactly(7, 7);
        assertThat(mount.read(file, 0, 2)).containsExactly(7, 7);
        mount.create(root, "d", DIRECTORY);
        assertThat(mount(S3Fixture.alice(), "d/").error(reading(file, 0, 2, version)))
                .isEqualTo(MountError.MOUNT_ERROR_STALE);
    }

    private static MountRequest.Builder reading(long file, long offset, int length, long knownVersion) {
        MountRequest.Builder request = MountRequest.newBuilder();
        request.getReadBuilder()
                .setOffset(offset)
                .setLength(length)
                .setKnownVersion(knownVersion)
                .getFileBuilder()
                .setId(file);
        return request;
    }

    private List<Extent> extents(String key) {
        try (EntryReader reader = store().open(key, CallOptions.DEFAULT).orElseThrow()) {
            return reader.entry().getExtentsList();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void compactionKeepsWhatIsWrittenMeanwhile(boolean hasForms) throws Exception {
        MountCalls mount = mountable("mount-compact-" + hasForms);
        if (hasForms) {
            FormPolicy.Builder form = FormPolicy.newBuilder()
                    .setCodec(Codec.CODEC_LZ4)
                    .setKeyGeneration(1)
                    .setDeduplicate(true)
                    .setChunkKey(ByteString.copyFrom(bytes(32)));
            TestControlPlane.changeSettings(S3Fixture.client(), volume, spec -> spec.setForm(form));
        }
        long file = mount.create(mount.open(), "f", FILE);
        byte[] expected = bytes(3 * MIB);
        mount.write(file, 0, expected);
        FileCompaction compaction = store().mounts().compaction();
        long owner = stored().volume().getOwnerId();
        CompletableFuture<Void> writing = CompletableFuture.runAsync(
                () -> assertThatNoException().isThrownBy(() -> {
                    for (int i = 0; i < 120; i++) {
                        byte[] written = bytes(i % 10 == 0 ? 70_000 : 1 + random.nextInt(3000));
                        int offset = random.nextInt(expected.length - written.length);
                        System.arraycopy(written, 0, expected, offset, written.length);
                        mount.write(file, offset, written);
                    }
                }),
                Thread::startVirtualThread);
        FileCompaction.Plan plan;
        boolean wasDone;
        do {
            wasDone = writing.isDone();
            plan = compaction.plan(file, owner);
            for (FragmentPlan.Run run : plan.runs()) {
                compaction.compact(file, run);
            }
        } while (!wasDone || !plan.runs().isEmpty());
        writing.get();
        assertThat(compaction.listedFiles(0)).containsExactly(file);
        compaction.unlist(plan);
        assertThat(compaction.listedFiles(0)).isEmpty();
        assertThat(plan.extents()).isLessThan(64);
        assertThat(mount.read(file, 0, 4 * MIB)).isEqualTo(expected);
        check();
    }

    @Test
    void aFileThatRunsOutOfExtentsGetsRoomWithoutAMover() throws Exception {
        MountCalls mount = mountable("mount-crowded");
        long file = mount.create(mount.open(), "f", FILE);
        int ranges = StoreLimits.MAX_WRITE_RANGES;
        int writes = StoreLimits.MAX_EXTENTS / 2 / ranges + 1;
        byte[] ones = new byte[ranges];
        Arrays.fill(ones, (byte) 1);
        for (int i = 0; i < writes; i++) {
            WriteCall.Builder write = WriteCall.newBuilder().setFileId(file);
            for (int range = 0; range < ranges; range++) {
                write.addRangesBuilder().setOffset(2L * (i * ranges + range)).setLength(1);
            }
            MountRequest.Builder request = MountRequest.newBuilder()
                    .setWrite(write)
                    .setRequest(RequestId.newBuilder().setSequence(i + 1));
            assertThat(mount.send(request, ones).statusCode()).isEqualTo(i < writes - 1 ? 200 : 503);
            if (i == writes - 1) {
                await().until(() -> mount.send(request, ones).statusCode() == 200);
            }
        }
        byte[] read = mount.read(file, 0, MIB);
        assertThat(read).hasSize(2 * writes * ranges - 1);
        assertThat(IntStream.range(0, read.length)).allMatch(i -> read[i] == 1 - i % 2);
    }
}
