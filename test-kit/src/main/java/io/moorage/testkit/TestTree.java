package io.moorage.testkit;

import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.CreateCall;
import io.moorage.protocol.v1.DescribeCall;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ExtendedAttribute;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.LinkCall;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.OpenSessionCall;
import io.moorage.protocol.v1.PosixChange;
import io.moorage.protocol.v1.WriteCall;
import io.moorage.protocol.v1.WriteRange;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Changes a mountable volume as a mount of its root does. Not thread-safe. */
@NullMarked
public final class TestTree {

    public static final Instant TIME = Instant.parse("2001-02-03T04:05:06.123456789Z");
    public static final int SPARSE_BYTES = 20 << 20;

    private static final ByteString HOLDER = ByteString.copyFromUtf8("test");

    private final VolumeStore store;
    private long session;

    /** Makes the volume mountable, and waits for its tree. */
    public TestTree(MoorageClient client, VolumeStore store) throws IOException {
        this.store = store;
        TestControlPlane.changeSettings(client, store.volume().name(), spec -> spec.setMountable(true));
        store.mounts()
                .query(
                        MountRequest.newBuilder()
                                .setDescribe(DescribeCall.getDefaultInstance())
                                .build(),
                        HOLDER);
        session = call(
                        MountRequest.newBuilder()
                                .setOpenSession(OpenSessionCall.newBuilder().setTtlMs(600_000)),
                        new byte[0])
                .getInfo()
                .getSession();
    }

    /** Returns the id of the new file, which belongs to user 7 and group 8. */
    public long create(long directory, String name, int mode, String linkTarget) throws IOException {
        CreateCall.Builder create = CreateCall.newBuilder()
                .setDirectoryId(directory)
                .setName(name)
                .setMode(mode)
                .setUid(7)
                .setGid(8)
                .setLinkTarget(ByteString.copyFromUtf8(linkTarget));
        return call(MountRequest.newBuilder().setCreate(create), new byte[0])
                .getFile()
                .getPosix()
                .getFileId();
    }

    public void write(long file, long offset, byte[] bytes) throws IOException {
        WriteRange.Builder range = WriteRange.newBuilder().setOffset(offset).setLength(bytes.length);
        call(
                MountRequest.newBuilder()
                        .setWrite(WriteCall.newBuilder().setFileId(file).addRanges(range)),
                bytes);
    }

    public void change(long file, PosixChange.Builder fields) throws IOException {
        call(
                MountRequest.newBuilder()
                        .setWrite(WriteCall.newBuilder().setFileId(file).setFields(fields)),
                new byte[0]);
    }

    /** Gives a file another key, in a directory that exists. */
    public void link(String file, String key) throws IOException {
        String directory = TreePaths.parent(key);
        LinkCall.Builder link = LinkCall.newBuilder()
                .setFileId(idOf(file))
                .setDirectoryId(directory.isEmpty() ? TreePaths.ROOT_ID : idOf(directory))
                .setName(TreePaths.name(key));
        call(MountRequest.newBuilder().setLink(link), new byte[0]);
    }

    public long idOf(String key) {
        return store.stat(key, CallOptions.DEFAULT).orElseThrow().getPosix().getFileId();
    }

    /**
     * Gives the root the mode 0751, and creates {@code d/} with {@code empty/}, {@code fifo}, {@code link}, {@code run}, which has the attribute
     * {@code user.by}, and {@code sparse}, which is a hole between two bytes. All have the time {@link #TIME}.
     */
    public TestTree withSamples() throws IOException {
        long directory = create(TreePaths.ROOT_ID, "d", FileModes.DIRECTORY | 02750, "");
        long run = create(directory, "run", FileModes.REGULAR | 04711, "");
        write(run, 0, TestFiles.content("run", 100_000));
        write(run, 10, new byte[10]);
        change(
                run,
                PosixChange.newBuilder()
                        .setSetAttribute(ExtendedAttribute.newBuilder()
                                .setName("user.by")
                                .setValue(ByteString.copyFromUtf8("ada"))));
        long sparse = create(directory, "sparse", FileModes.REGULAR | 0600, "");
        write(sparse, 0, new byte[] {1});
        write(sparse, SPARSE_BYTES - 1, new byte[] {2});
        long link = create(directory, "link", FileModes.LINK | 0777, "../elsewhere");
        long fifo = create(directory, "fifo", FileModes.FIFO | 0620, "");
        long empty = create(directory, "empty", FileModes.DIRECTORY | 0700, "");
        change(TreePaths.ROOT_ID, PosixChange.newBuilder().setPermissions(0751));
        for (long file : List.of(run, sparse, link, fifo, empty, directory, TreePaths.ROOT_ID)) {
            change(file, PosixChange.newBuilder().setModified(FileModes.timestamp(TIME)));
        }
        return this;
    }

    /** Returns what a copy of a volume must keep: the fields, a hash of the bytes and the hard links, by key. */
    public static Map<String, String> describe(VolumeStore volume) throws IOException {
        Map<String, String> found = new TreeMap<>();
        volume.mounts()
                .root(CallOptions.DEFAULT)
                .ifPresent(root -> found.put("", FileModes.portable(root).toString()));
        Map<Long, String> firstNames = new HashMap<>();
        for (Entry entry : volume.list("", "", "", 1000, CallOptions.DEFAULT).getEntriesList()) {
            int others = entry.getPosix().getLinks().getOtherNames();
            String links = others == 0
                    ? ""
                    : " " + others + " more names, the first "
                            + firstNames.computeIfAbsent(entry.getPosix().getFileId(), id -> entry.getKey());
            int bytes = Arrays.hashCode(TestFiles.get(volume, entry.getKey(), CallOptions.DEFAULT));
            found.put(entry.getKey(), FileModes.portable(entry.getPosix()).toString() + bytes + links);
        }
        return found;
    }

    /** Returns the bytes of a file that are not in holes. */
    public static long allocatedBytes(VolumeStore volume, String key) {
        try (EntryReader reader = volume.open(key, CallOptions.DEFAULT).orElseThrow()) {
            return reader.entry().getExtentsList().stream()
                    .filter(extent -> !extent.getHole())
                    .mapToLong(Extent::getLength)
                    .sum();
        }
    }

    private MountResponse call(MountRequest.Builder request, byte[] bytes) throws IOException {
        MountResponse response =
                store.mounts().change(request.setSession(session).build(), HOLDER, new ByteArrayInputStream(bytes));
        if (response.getError() != MountError.MOUNT_ERROR_UNSPECIFIED) {
            throw new IOException(response.getError() + ": " + response.getMessage());
        }
        return response;
    }
}
