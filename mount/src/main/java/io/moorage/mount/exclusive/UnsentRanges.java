package io.moorage.mount.exclusive;

import com.google.common.collect.Range;
import com.google.common.collect.RangeMap;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeMap;
import com.google.common.collect.TreeRangeSet;
import java.nio.ByteBuffer;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The parts of one file for which the log has newer bytes than the cluster. A record without bytes stands for zeros. Not thread-safe. */
@NullMarked
final class UnsentRanges {
    /** Null while it is empty, as it is for most cached files. */
    private @Nullable RangeMap<Long, LogRecord> ranges;

    /** Notes a record until it is committed. The end is exclusive. */
    void put(long from, long to, LogRecord record) {
        if (ranges == null) {
            ranges = TreeRangeMap.create();
        }
        ranges.put(Range.closedOpen(from, to), record);
        record.whenCommitted(outcome -> remove(from, to, record));
    }

    private void remove(long from, long to, LogRecord record) {
        RangeMap<Long, LogRecord> all = ranges;
        if (all != null) {
            within(from, to).entrySet().stream()
                    .filter(part -> part.getValue().equals(record))
                    .map(Map.Entry::getKey)
                    .toList()
                    .forEach(all::remove);
            ranges = all.asMapOfRanges().isEmpty() ? null : all;
        }
    }

    private Map<Range<Long>, LogRecord> within(long from, long to) {
        return ranges == null
                ? Map.of()
                : ranges.subRangeMap(Range.closedOpen(from, to)).asMapOfRanges();
    }

    boolean isEmpty() {
        return ranges == null;
    }

    /** Returns how many bytes of a range are unsent. */
    long count(long from, long to) {
        long count = 0;
        for (Range<Long> part : within(from, to).keySet()) {
            count += part.upperEndpoint() - part.lowerEndpoint();
        }
        return count;
    }

    /** Adds the bytes of a range, all of which are unsent, to a buffer. */
    void read(long from, long to, ByteBuffer target) {
        within(from, to).forEach((part, record) -> {
            int length = (int) (part.upperEndpoint() - part.lowerEndpoint());
            if (record.dataBytes > 0) {
                record.read(part.lowerEndpoint(), length, target);
            } else {
                putZeros(target, length);
            }
        });
    }

    /** Puts the unsent bytes of a range over those of the cluster, which a buffer has from its start on. */
    void overlay(long from, long to, ByteBuffer bytes) {
        for (Range<Long> part : within(from, to).keySet()) {
            read(part.lowerEndpoint(), part.upperEndpoint(), bytes.duplicate().position((int)
                    (part.lowerEndpoint() - from)));
        }
    }

    /** Returns the ranges that unsent writes have filled with bytes. */
    RangeSet<Long> written() {
        RangeSet<Long> written = TreeRangeSet.create();
        within(0, Long.MAX_VALUE).forEach((part, record) -> {
            if (record.dataBytes > 0) {
                written.add(part);
            }
        });
        return written;
    }

    static void putZeros(ByteBuffer target, int count) {
        byte[] zeros = new byte[Math.min(count, 4096)];
        for (int left = count; left > 0; left -= zeros.length) {
            target.put(zeros, 0, Math.min(left, zeros.length));
        }
    }
}
