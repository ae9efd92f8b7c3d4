package io.moorage.mount.exclusive;

import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** One change in the {@link ChangeLog}. Its bytes stay in the log's file. Only {@link #read} may be called without the mount's lock. */
@NullMarked
final class LogRecord {
    /** Of a record with its step and its place among the {@link UnsentRanges}. */
    private static final int HEAP_BYTES = 600;

    /**
     * What the log stores of a change, besides its bytes.
     *
     * @param requestId of the kernel's call; 0 if the change may be repeated
     * @param isTentative only the cluster can tell whether the change is possible
     * @param hasKey it writes to a file with SSE-S3
     */
    record Header(long sequence, long requestId, MountRequest step, boolean isTentative, boolean hasKey) {}

    final Header header;
    final ChangeLog.SegmentFile file;
    final long dataPosition;
    final int dataBytes;
    final long loggedAt;
    private Consumer<MountResponse> onCommit = outcome -> {};

    LogRecord(Header header, ChangeLog.SegmentFile file, long dataPosition, int dataBytes, long loggedAt) {
        this.header = header;
        this.file = file;
        this.dataPosition = dataPosition;
        this.dataBytes = dataBytes;
        this.loggedAt = loggedAt;
    }

    long sequence() {
        return header.sequence;
    }

    MountRequest step() {
        return header.step;
    }

    long heapBytes() {
        return (long) HEAP_BYTES + header.step.getSerializedSize();
    }

    long storedBytes() {
        return (long) header.step.getSerializedSize() + dataBytes;
    }

    /** Adds an action that gets the outcome, which matters only for a tentative change. */
    void whenCommitted(Consumer<MountResponse> action) {
        onCommit = onCommit.andThen(action);
    }

    void forgetActions() {
        onCommit = outcome -> {};
    }

    void committed(MountResponse outcome) {
        onCommit.accept(outcome);
    }

    /** Adds bytes of a write to a buffer, from an offset in the written file on. */
    void read(long fileOffset, int length, ByteBuffer target) {
        long skipped = fileOffset - header.step.getWrite().getRanges(0).getOffset();
        try {
            ChangeLog.readFully(file.channel(), dataPosition + skipped, target.slice(target.position(), length));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        target.position(target.position() + length);
    }
}
