package io.moorage.node.raft.log;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.moorage.node.raft.ratis.RatisSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads the valid entries of a {@link LogSegment}, also those after damaged ones. */
@NullMarked
final class SegmentScan {
    /** An entry begins with the tag of its term. */
    private static final byte TERM_TAG = 8;

    private static final int MIN_ENTRY_BYTES = 7;

    interface Visitor {
        void visit(LogEntryProto entry) throws IOException;
    }

    private SegmentScan() {}

    /** Visits the entries of a segment that begins at an index. Returns whether only zeros follow the last one. */
    static boolean read(Path segment, long firstIndex, Visitor visitor) throws IOException {
        byte[] bytes = Files.readAllBytes(segment);
        long next = firstIndex;
        int end = LogSegment.HEADER.length;
        boolean isClean = true;
        int at = end;
        while (at < bytes.length) {
            LogEntryProto entry = entryAt(bytes, at);
            // A damaged entry may contain a file that is itself a log, so the index has to fit the skipped bytes.
            if (entry != null
                    && entry.getIndex() >= next + (at > end ? 1 : 0)
                    && entry.getIndex() <= next + (at - end) / MIN_ENTRY_BYTES) {
                visitor.visit(entry);
                next = entry.getIndex() + 1;
                at += CodedOutputStream.computeUInt32SizeNoTag(entry.getSerializedSize())
                        + entry.getSerializedSize()
                        + Integer.BYTES;
                end = at;
                isClean = true;
            } else {
                isClean &= bytes[at++] == 0;
            }
        }
        return isClean;
    }

    private static @Nullable LogEntryProto entryAt(byte[] bytes, int at) {
        if (bytes[at] == 0) {
            return null;
        }
        try {
            CodedInputStream prefix = CodedInputStream.newInstance(bytes, at, bytes.length - at);
            int length = prefix.readRawVarint32();
            int start = at + prefix.getTotalBytesRead();
            if (length <= 0
                    || length > Math.min(RatisSettings.MAX_ENTRY_BYTES, bytes.length - start - Integer.BYTES)
                    || bytes[start] != TERM_TAG) {
                return null;
            }
            CRC32C crc = new CRC32C();
            crc.update(bytes, at, start - at + length);
            return (int) crc.getValue() == ByteBuffer.wrap(bytes).getInt(start + length)
                    ? LogEntryProto.parser().parseFrom(bytes, start, length)
                    : null;
        } catch (IOException e) {
            return null;
        }
    }
}
