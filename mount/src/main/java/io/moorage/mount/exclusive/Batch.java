package io.moorage.mount.exclusive;

import com.google.common.collect.Range;
import com.google.common.collect.RangeMap;
import com.google.common.collect.TreeRangeMap;
import io.moorage.mount.remote.MountClient;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.BatchCall;
import io.moorage.protocol.v1.DeferredChange;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.PosixChange;
import io.moorage.protocol.v1.WriteCall;
import io.moorage.protocol.v1.WriteRange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The first records of a log, as one call. Immutable once it is built.
 *
 * <p>Consecutive writes and changes of attributes become one change with a step for each file. So a file that tar writes in pieces and
 * then gives its owner, mode and time costs the cluster one command after its creation, and a page that is written twice is sent once.
 *
 * <p>A tentative record is sent only when all before it are committed. So its call can take it back if one of those is refused.
 */
@NullMarked
final class Batch implements MountClient.Payload {
    /** Keeps a request well within what an API server reads before its bytes. */
    private static final int MAX_STEP_BYTES = 96 * 1024;

    /** What a step and its change need in a request besides the step itself. */
    private static final int FRAME_BYTES = 32;

    private record Piece(LogRecord record, long offset, int length) {}

    /** The records of one file in one change. */
    private static final class MergedWrite {
        final MountRequest.Builder step;
        final RangeMap<Long, LogRecord> ranges = TreeRangeMap.create();
        int records;

        MergedWrite(MountRequest first) {
            step = first.toBuilder();
            step.getWriteBuilder().clearRanges();
        }

        /** The cluster truncates before it writes, counts no hole for the size, and changes one extended attribute in a step. */
        boolean canTake(WriteCall write) {
            return !write.hasTruncateTo()
                    && write.getRangesList().stream().noneMatch(WriteRange::getHole)
                    && !write.getFields().hasSetAttribute()
                    && write.getFields().getRemoveAttribute().isEmpty()
                    && 2 * records < StoreLimits.MAX_WRITE_RANGES;
        }

        void take(LogRecord record) {
            WriteCall write = record.step().getWrite();
            PosixChange.Builder fields =
                    step.setTimeMs(record.step().getTimeMs()).getWriteBuilder().getFieldsBuilder();
            if (write.getFields().hasModified()) {
                fields.clearModified();
            }
            fields.mergeFrom(write.getFields());
            for (WriteRange range : write.getRangesList()) {
                ranges.put(Range.closedOpen(range.getOffset(), range.getOffset() + range.getLength()), record);
            }
            records++;
        }

        MountRequest finish(List<Piece> pieces) {
            WriteCall.Builder write = step.getWriteBuilder();
            WriteRange.Builder last = null;
            for (Map.Entry<Range<Long>, LogRecord> part : ranges.asMapOfRanges().entrySet()) {
                long offset = part.getKey().lowerEndpoint();
                long length = part.getKey().upperEndpoint() - offset;
                boolean isHole = part.getValue().dataBytes == 0;
                if (last == null || last.getHole() != isHole || last.getOffset() + last.getLength() != offset) {
                    last = write.addRangesBuilder().setOffset(offset).setHole(isHole);
                }
                last.setLength(last.getLength() + length);
                if (!isHole) {
                    pieces.add(new Piece(part.getValue(), offset, (int) length));
                }
            }
            return step.build();
        }
    }

    private final BatchCall.Builder call = BatchCall.newBuilder();
    private final List<Piece> pieces = new ArrayList<>();
    /** Of the last change, by file id. */
    private final Map<Long, MergedWrite> writes = new LinkedHashMap<>();

    Batch(Collection<LogRecord> records, int maxChanges) {
        long stepBytes = 0;
        long dataBytes = 0;
        for (LogRecord record : records) {
            stepBytes += FRAME_BYTES + record.step().getSerializedSize();
            dataBytes += record.dataBytes;
            boolean joins = joinsLastChange(record.step());
            if (stepBytes > MAX_STEP_BYTES
                    || dataBytes > StoreLimits.MAX_MOUNT_WRITE_BYTES
                    || (!joins && call.getChangesCount() == maxChanges)
                    || (record.header.isTentative() && call.getChangesCount() > 0)) {
                break;
            }
            if (!joins) {
                finishWrites();
                call.addChangesBuilder().setFirst(record.sequence()).setTentative(record.header.isTentative());
            }
            add(record);
        }
        finishWrites();
    }

    /**
     * Returns a batch that uses up the number of a tentative write, with the outcome TOO_LARGE and no effect. If a late copy of the write comes
     * first, the outcome is that of the write.
     */
    static Batch insteadOf(LogRecord write) {
        MountRequest.Builder step = write.step().toBuilder();
        step.getWriteBuilder().clearRanges().setTruncateTo(StoreLimits.MAX_COMPOSED_BYTES + 1);
        Batch batch = new Batch(List.of(), 0);
        batch.call
                .addChangesBuilder()
                .setFirst(write.sequence())
                .setLast(write.sequence())
                .setTentative(true)
                .addSteps(step);
        return batch;
    }

    private boolean joinsLastChange(MountRequest step) {
        if (!step.hasWrite() || writes.isEmpty()) {
            return false;
        }
        MergedWrite earlier = writes.get(step.getWrite().getFileId());
        return earlier == null ? writes.size() < StoreLimits.MAX_DEFERRED_WRITES : earlier.canTake(step.getWrite());
    }

    private void add(LogRecord record) {
        MountRequest step = record.step();
        lastChange().setLast(record.sequence());
        call.setHasKeys(call.getHasKeys() || record.header.hasKey());
        if (step.hasWrite()) {
            writes.computeIfAbsent(step.getWrite().getFileId(), id -> new MergedWrite(step))
                    .take(record);
        } else {
            lastChange().addSteps(step);
        }
    }

    private DeferredChange.Builder lastChange() {
        return call.getChangesBuilder(call.getChangesCount() - 1);
    }

    private void finishWrites() {
        writes.values().forEach(write -> lastChange().addSteps(write.finish(pieces)));
        writes.clear();
    }

    MountRequest.Builder request() {
        return MountRequest.newBuilder().setBatch(call);
    }

    int changes() {
        return call.getChangesCount();
    }

    /** Returns how many changes end with a record up to this one. */
    int changesUpTo(long sequence) {
        return (int) call.getChangesList().stream()
                .filter(change -> change.getLast() <= sequence)
                .count();
    }

    @Override
    public long length() {
        return pieces.stream().mapToLong(Piece::length).sum();
    }

    @Override
    public Reader open() {
        return new Reader() {
            private int index;
            private int done;

            @Override
            public void fill(ByteBuffer buffer) {
                while (buffer.hasRemaining() && index < pieces.size()) {
                    Piece piece = pieces.get(index);
                    int length = Math.min(buffer.remaining(), piece.length - done);
                    piece.record.read(piece.offset + done, length, buffer);
                    done += length;
                    if (done == piece.length) {
                        index++;
                        done = 0;
                    }
                }
            }
        };
    }
}
