package io.moorage.mount.files;

import com.google.protobuf.ByteString;
import io.moorage.mount.files.MountedTree.Shown;
import io.moorage.mount.remote.MountClock;
import io.moorage.mount.remote.Waiter;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.MountedFile;
import java.io.IOException;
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

    public static final int PAGE_ENTRIES = 500;

    private static final int READ_BYTES = 32 * 1024;

    /** Of a record before its name: the time of the call, the hash of the key, the attributes, the length of the name. */
    private static final int RECORD_BYTES = Long.BYTES + Integer.BYTES + Stat.ENCODED_BYTES + Short.BYTES;

    /** Takes names until it is full. */
    public interface Sink {
        boolean hasRoomFor(byte[] name);

        /** There are no present attributes if the name may have changed since it was listed. */
        void add(byte[] name, Stat listed, @Nullable Shown present, long nextOffset);
    }

    /** Where names come from. */
    public interface Source {
        /** Returns the answer to a ListCall. */
        MountResponse page(Waiter waiter, long directory, String after);

        /** Returns the attributes with which the kernel may cache a name that was listed at a time; null if it has to look it up. */
        @Nullable
        Shown confirm(long directory, String name, Stat listed, int keyHash, long askedAt);
    }

    private final MountClock clock;
    private final Source source;
    private final Path directory;

    public Listings(MountContext mount, Source source) throws IOException {
        this.clock = mount.clock();
        this.source = source;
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

    private void fetchPage(Waiter waiter, long directoryId, FileChannel file, ByteBuffer header) throws IOException {
        String after = ByteString.copyFrom(header.slice(12, header.getInt(8))).toStringUtf8();
        long position = Math.max(header.getLong(0), FIRST_OFFSET);
        long askedAt = clock.nanos();
        MountResponse response = source.page(waiter, directoryId, after);
        ByteBuffer page = encode(response.getFilesList(), askedAt);
        header.clear().putLong(position + page.remaining());
        header.putInt(response.getNextBytes().size())
                .put(response.getNextBytes().toByteArray());
        write(file, page, position);
        write(file, header.slice(0, header.position()), 0);
    }

    private static ByteBuffer encode(List<MountedFile> files, long askedAt) {
        ByteBuffer page = ByteBuffer.allocate(files.stream()
                .mapToInt(file -> RECORD_BYTES + file.getNameBytes().size())
                .sum());
        for (MountedFile file : files) {
            Stat.of(file).encode(page.putLong(askedAt).putInt(file.getKey().hashCode()));
            file.getNameBytes().copyTo(page.putShort((short) file.getNameBytes().size()));
        }
        return page.flip();
    }

    private static void write(FileChannel file, ByteBuffer bytes, long position) throws IOException {
        while (bytes.hasRemaining()) {
            file.write(bytes, position + bytes.position());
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
            sink.add(
                    name, stat, source.confirm(directoryId, text, stat, keyHash, askedAt), offset + records.position());
        }
    }
}
