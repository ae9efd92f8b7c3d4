package io.moorage.node.extent;

import io.moorage.protocol.Crc32c;
import io.moorage.protocol.bulk.BulkMessage;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/** Reads a range of one extent. Verifies the checksum of each block before it passes on any byte of it. */
public final class ExtentReader {
    /** Receives verified bytes in order. */
    public interface Sink {
        /**
         * @param bytes valid until this returns, unless the sink retains them
         * @param crc32c of these bytes
         */
        void accept(ByteBuf bytes, int crc32c) throws IOException;
    }

    /** Each chunk costs some system calls and wakes a thread in both processes. The kernel does not read ahead for direct I/O. */
    private static final int CHUNK_BYTES = 16 * ExtentFormat.BLOCK_BYTES;

    private final FileChannel channel;
    private final ExtentKey key;
    private final ExtentLocation location;

    ExtentReader(FileChannel channel, ExtentKey key, ExtentLocation location) {
        this.channel = channel;
        this.key = key;
        this.location = location;
    }

    /** @param direct the same file, opened for direct I/O; null to read through the page cache */
    void read(int offset, int length, FileChannel direct, Sink sink) throws IOException {
        if (offset < 0 || length < 1 || (long) offset + length > location.length()) {
            throw new ExtentException(
                    ExtentException.Reason.INVALID,
                    "extent " + key + " has " + location.length() + " bytes; " + length + " at " + offset
                            + " are not within it",
                    null);
        }
        ByteBuffer trailer = fill(
                location.offset() + ExtentFormat.trailerOffset(location.capacity()),
                ByteBuffer.allocate(ExtentFormat.trailerBytes(location.capacity())));
        ExtentFormat.Footer footer = ExtentFormat.parseTrailer(trailer, location.capacity());
        if (footer == null || footer.length() != location.length()) {
            throw corrupt("its trailer is damaged");
        }
        int end = offset + length;
        int from = offset - offset % ExtentFormat.BLOCK_BYTES;
        // Reads the last block to its end, for the checksum.
        int last = (int) Math.min(location.length(), (long) ExtentFormat.blocks(end) * ExtentFormat.BLOCK_BYTES);
        while (from < end) {
            int size = Math.min(CHUNK_BYTES, last - from);
            int room = direct == null ? size : (int) DirectIo.roundUp(size) + DirectIo.PAGE_BYTES;
            ByteBuf memory = BulkMessage.BUFFERS.directBuffer(room, room);
            try {
                long position = location.offset() + ExtentFormat.DATA_OFFSET + from;
                int start = 0;
                if (direct == null) {
                    fill(position, memory.nioBuffer(0, size));
                } else {
                    start = fillDirectly(direct, position, memory.nioBuffer(0, room), size);
                }
                ByteBuf chunk = size == room ? memory : memory.slice(start, size);
                int crc = verify(chunk.nioBuffer(0, size), from, trailer);
                chunk.setIndex(Math.max(0, offset - from), Math.min(from + size, end) - from);
                lend(chunk, size, chunk.readableBytes() == size ? crc : Crc32c.of(chunk.nioBuffer()), sink);
                from += size;
            } finally {
                memory.release();
            }
        }
    }

    /** A sink that retains a few bytes must not pin their whole blocks, which no budget counts. */
    private static void lend(ByteBuf bytes, int blocksBytes, int crc32c, Sink sink) throws IOException {
        int length = bytes.readableBytes();
        ByteBuf lent = length < blocksBytes - blocksBytes / 4
                ? BulkMessage.BUFFERS.directBuffer(length, length).writeBytes(bytes)
                : bytes.retain();
        try {
            sink.accept(lent, crc32c);
        } finally {
            lent.release();
        }
    }

    /** Reads whole pages to the first aligned address in the memory, and returns its index. */
    private int fillDirectly(FileChannel direct, long position, ByteBuffer memory, int size) throws IOException {
        int start = (DirectIo.PAGE_BYTES - memory.alignmentOffset(0, DirectIo.PAGE_BYTES)) % DirectIo.PAGE_BYTES;
        ByteBuffer pages = memory.slice(start, (int) DirectIo.roundUp(size));
        while (pages.position() < size) {
            if (pages.position() % DirectIo.PAGE_BYTES != 0 || direct.read(pages, position + pages.position()) < 0) {
                throw corrupt("the file ends within it");
            }
        }
        return start;
    }

    /** Returns the CRC32C of the chunk, which it derives from those of the blocks. */
    private int verify(ByteBuffer chunk, int from, ByteBuffer table) throws ExtentException {
        Crc32c whole = new Crc32c();
        for (int position = 0; position < chunk.limit(); position += ExtentFormat.BLOCK_BYTES) {
            int block = (from + position) / ExtentFormat.BLOCK_BYTES;
            int size = Math.min(ExtentFormat.BLOCK_BYTES, chunk.limit() - position);
            int crc = Crc32c.of(chunk.slice(position, size));
            if (crc != table.getInt(4 * block)) {
                throw corrupt("block " + block + " does not have its checksum");
            }
            whole.append(crc, size);
        }
        return whole.value();
    }

    /** @param buffer at position 0 */
    private ByteBuffer fill(long position, ByteBuffer buffer) throws IOException {
        while (buffer.hasRemaining()) {
            if (channel.read(buffer, position + buffer.position()) < 0) {
                throw corrupt("the file ends within it");
            }
        }
        return buffer.flip();
    }

    private ExtentException corrupt(String why) {
        return new ExtentException(
                ExtentException.Reason.CORRUPT,
                "extent " + key + " in file " + location.file() + " at offset " + location.offset() + " is corrupt: "
                        + why,
                null);
    }
}
