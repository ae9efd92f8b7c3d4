package io.moorage.mount.files;

import com.google.protobuf.ByteString;
import io.moorage.mount.remote.Waiter;
import io.moorage.protocol.v1.ListCall;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountedFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads directories. The pages of each open directory are appended to a local file, and the offsets that the kernel gets are positions
 * in it. So a listing needs no memory, skips and repeats no name while others are deleted, and continues under the next daemon.
 * Thread-safe; the kernel sends the calls for one open directory one at a time.
 *
 * <p>The header has the end of the last whole page, and the cursor of the next. It is written after the page.
 */
@NullMarked
public final class Listings {
    /** The offset of the first name. Lower ones are free for "." and "..". */
    public static final long FIRST_OFFSET = 2048;

    private static final int PAGE_ENTRIES = 500;
    private static final int READ_BYTES = 32 * 1024;

    /** Of a record before its name: the time of the call, the hash of the key, the attributes, the length of the name. */
    private static final int RECORD_BYTES = Long.BYTES + Integer.BYTES + Stat.ENCODED_BYTES + Short.BYTES;

    /** Takes names until it is full. */
    public interface Sink {
        boolean hasRoomFor(byte[] name);

        /** The inode is null if the name may have changed since it was listed. */
        void add(byte[] name, Stat listed, @Nullable Inode inode, long nextOffset);
    }

    private final MountContext mount;
    private final Inodes inodes;
    private final Freshness freshness;
    private final Path directory;

    Listings(MountContext mount, Inodes inodes, Freshness freshness) throws IOException {
        this.mount = mount;
        this.inodes = inodes;
        this.freshness = freshness;
        this.directory = Files.createDirectories(mount.directory().resolve("listings"));
    }

    /** Forgets a listing, when its directory is closed or rewound. */
    public void forget(long handle) throws IOException {
        Files.deleteIfExists(directory.resolve(Long.toString(handle)));
    }

    /** Passes on names from an offset. It passes none only at the end. */
    public void read(Waiter waiter, long directoryId, long handle, long offset, Sink sink) throws IOException {
        try (FileChannel file = FileChannel.open(
                directory.resolve(Long.toString(handle)),
                StandardOpenOption.CREATE,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE)) {
            ByteBuffer header = ByteBuffer.allocate((int) FIRST_OFFSET);
            file.read(header, 0);
            while (header.getLong(0) == 0 || (offset >= header.getLong(0) && header.getInt(8) > 0)) {
                fetchPage(waiter, directoryId, file, header);
            }
            ByteBuffer records =
                    ByteBuffer.allocate((int) Math.max(0, Math.min(READ_BYTES, header.getLong(0) - offset)));
            file.read(records, offset);
            pass(directoryId, records.flip(), offset, sink);
        }
    }

    private void fetchPage(Waiter waiter, long directoryId, FileChannel file, ByteBuffer header) {
        ListCall.Builder call = ListCall.newBuilder()
                .setDirectory(inodes.ref(directoryId))
                .setAfterBytes(ByteString.copyFrom(header.slice(12, header.getInt(8))))
                .setLimit(PAGE_ENTRIES);
        long position = Math.max(header.getLong(0), FIRST_OFFSET);
        long askedAt = mount.clock().nanos();
        mount.client().call(waiter, MountRequest.newBuilder().setList(call), null, (response, body) -> {
            ByteBuffer page = encode(response.getFilesList(), askedAt);
            header.clear().putLong(position + page.remaining());
            header.putInt(response.getNextBytes().size())
                    .put(response.getNextBytes().toByteArray());
            write(file, page, position);
            write(file, header.slice(0, header.position()), 0);
        });
    }

    private ByteBuffer encode(List<MountedFile> files, long askedAt) {
        ByteBuffer page = ByteBuffer.allocate(files.stream()
                .mapToInt(file -> RECORD_BYTES + file.getNameBytes().size())
                .sum());
        for (MountedFile file : files) {
            inodes.rememberKey(file);
            Stat.of(file).encode(page.putLong(askedAt).putInt(file.getKey().hashCode()));
            file.getNameBytes().copyTo(page.putShort((short) file.getNameBytes().size()));
        }
        return page.flip();
    }

    /** Fails unchecked, because the client would take an IOException for a broken connection. */
    private static void write(FileChannel file, ByteBuffer bytes, long position) {
        try {
            while (bytes.hasRemaining()) {
                file.write(bytes, position + bytes.position());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void pass(long directoryId, ByteBuffer records, long offset, Sink sink) {
        while (records.remaining() >= RECORD_BYTES) {
            long askedAt = records.getLong();
            int keyHash = records.getInt();
            Stat stat = Stat.decode(records);
            byte[] name = new byte[Short.toUnsignedInt(records.getShort())];
            if (records.remaining() < name.length || !sink.hasRoomFor(name)) {
                return;
            }
            records.get(name);
            String text = new String(name, StandardCharsets.UTF_8);
            Inode inode = null;
            if (freshness.isFresh(Freshness.ofFile(stat.id()), askedAt)
                    && freshness.isFresh(Freshness.ofName(directoryId, text), askedAt)
                    && inodes.get(stat.id()).otherNameLastsMs(Inode.linkHash(directoryId, text)) == 0) {
                inode = inodes.observe(stat, askedAt);
                inodes.name(directoryId, text, inode, keyHash, askedAt);
            }
            sink.add(name, stat, inode, offset + records.position());
        }
    }
}
