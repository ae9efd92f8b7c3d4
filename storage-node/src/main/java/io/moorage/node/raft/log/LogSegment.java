package io.moorage.node.raft.log;

import io.moorage.node.raft.ratis.RatisSettings;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * Checks a segment file of Ratis' log. It has an 8-byte header, then entries, then zeros up to its end. An entry is its length as a
 * varint, that many bytes, and the CRC32C of both.
 *
 * <p>A crash can leave the last write torn: of a write that was not synced, any subset of its sectors may have reached the disk. So an
 * entry without a valid checksum is torn if one of its sectors is all zeros; it was never acknowledged. Otherwise it was complete
 * once, and is damaged. This is the rule of etcd's {@code wal/decoder.go} (isTornEntry).
 */
final class LogSegment {
    private static final int SECTOR_BYTES = 512;
    static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);

    enum State {
        /** All entries are valid. */
        WHOLE,
        /** A crash cut off the last write. */
        TORN,
        /** An entry that was complete is not valid any more. */
        DAMAGED
    }

    /**
     * @param goodBytes size of the header and of the entries before the first invalid one
     * @param goodEntries number of these entries
     */
    record Finding(State state, long goodBytes, long goodEntries) {}

    private LogSegment() {}

    static Finding check(Path file) throws IOException {
        long size = Files.size(file);
        try (DataInputStream in = new DataInputStream(new BufferedInputStream(Files.newInputStream(file), 1 << 18))) {
            byte[] header = in.readNBytes(HEADER.length);
            if (!Arrays.equals(header, HEADER)) {
                // Ratis accepts a partly written header as an empty segment.
                int written = Arrays.mismatch(header, HEADER);
                boolean isEmpty = (written < 0 || isZero(header, written, header.length)) && restIsZero(in);
                return new Finding(isEmpty ? State.WHOLE : State.DAMAGED, 0, 0);
            }
            long good = HEADER.length;
            for (long entries = 0; ; entries++) {
                long next = readEntry(in, good, size);
                if (next <= 0) {
                    State state = next == END
                            ? State.WHOLE
                            : next == CUT || isTorn(file, good, size) ? State.TORN : State.DAMAGED;
                    return new Finding(state, good, entries);
                }
                good = next;
            }
        }
    }

    /** Removes everything after the valid entries, and syncs the file. */
    static void truncate(Path file, Finding finding) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.truncate(finding.goodBytes());
            channel.force(true);
        }
    }

    /** Results of {@link #readEntry} other than an offset. */
    private static final long END = 0;

    private static final long CUT = -1;
    private static final long BAD = -2;

    /** Returns the offset of the next entry; END after the last one, CUT if the file ends within this one, BAD if it is invalid. */
    private static long readEntry(DataInputStream in, long at, long size) throws IOException {
        int first = in.read();
        if (first < 0) {
            return END;
        }
        if (first == 0) {
            return restIsZero(in) ? END : BAD;
        }
        CRC32C crc = new CRC32C();
        int length = 0;
        int lengthBytes = 0;
        for (int b = first; ; b = in.read()) {
            if (b < 0) {
                return CUT;
            }
            crc.update(b);
            length |= (b & 0x7f) << 7 * lengthBytes++;
            if (b < 0x80) {
                break;
            }
            if (lengthBytes == 5) {
                return BAD;
            }
        }
        if (length <= 0 || length > RatisSettings.MAX_ENTRY_BYTES) {
            return BAD;
        }
        if (at + lengthBytes + length + Integer.BYTES > size) {
            return CUT;
        }
        try {
            byte[] part = new byte[Math.min(length, 1 << 16)];
            for (int left = length; left > 0; ) {
                int n = Math.min(left, part.length);
                in.readFully(part, 0, n);
                crc.update(part, 0, n);
                left -= n;
            }
            return in.readInt() == (int) crc.getValue() ? at + lengthBytes + length + Integer.BYTES : BAD;
        } catch (EOFException e) {
            return CUT;
        }
    }

    /** Whether a sector of the entry at this offset, or its part of a sector, is all zeros. */
    private static boolean isTorn(Path file, long offset, long size) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            int bytes = (int) Math.min(size - offset, RatisSettings.MAX_ENTRY_BYTES + 16L);
            ByteBuffer tail = ByteBuffer.allocate(bytes);
            while (tail.hasRemaining() && channel.read(tail, offset + tail.position()) >= 0) {
                // Reads until the buffer is full or the file ends.
            }
            byte[] data = tail.array();
            int to = (int) Math.min(SECTOR_BYTES - offset % SECTOR_BYTES, bytes);
            int length = Math.min(entryBytes(data), bytes);
            if (length == 0) {
                // There is no valid length: torn if its sector was not written.
                return isZero(data, 0, to);
            }
            for (int from = 0; from < length; from = to, to += SECTOR_BYTES) {
                if (isZero(data, from, Math.min(to, length))) {
                    return true;
                }
            }
            return false;
        }
    }

    /** Size of an entry with its length and checksum; 0 if the length is invalid. */
    private static int entryBytes(byte[] data) {
        int length = 0;
        for (int i = 0; i < Math.min(5, data.length); i++) {
            length |= (data[i] & 0x7f) << 7 * i;
            if (data[i] >= 0) {
                return length <= 0 || length > RatisSettings.MAX_ENTRY_BYTES ? 0 : i + 1 + length + Integer.BYTES;
            }
        }
        return 0;
    }

    private static boolean isZero(byte[] data, int from, int to) {
        for (int i = from; i < to; i++) {
            if (data[i] != 0) {
                return false;
            }
        }
        return true;
    }

    private static boolean restIsZero(InputStream in) throws IOException {
        byte[] part = new byte[1 << 16];
        for (int n = in.read(part); n > 0; n = in.read(part)) {
            if (!isZero(part, 0, n)) {
                return false;
            }
        }
        return true;
    }
}
