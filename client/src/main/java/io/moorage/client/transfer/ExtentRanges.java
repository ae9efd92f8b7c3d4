package io.moorage.client.transfer;

import com.google.protobuf.ByteString;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.Extent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Ranges of extents that are read in order. An {@link Extent} stands for the part of it given by its offset and length.
 * Not thread-safe.
 */
public final class ExtentRanges {
    private final List<Extent> ranges;
    private long remaining;
    private int range;
    private int offsetInRange;

    ExtentRanges(List<Extent> ranges) {
        this.ranges = ranges;
        this.remaining = ranges.stream().mapToLong(Extent::getLength).sum();
    }

    /** Bytes that {@link #next} has not returned yet. */
    long remaining() {
        return remaining;
    }

    /** Whether bytes remain, and the next ones are in a cold store. */
    boolean isNextCold() {
        return range < ranges.size() && ColdPlaces.isCold(ranges.get(range));
    }

    /** Returns the erasure code of the next bytes; empty unless they are in a striped group. */
    Optional<ErasureCode> nextCode() {
        ByteString group = ranges.get(range).getGroupId();
        return group.isEmpty() ? Optional.empty() : ErasureCode.of(GroupId.of(group));
    }

    /** Like {@link #remaining}, but a read from a striped group ends with its extent. */
    long remainingForOneRead() {
        return nextCode().isPresent() ? ranges.get(range).getLength() - offsetInRange : remaining;
    }

    /** Returns up to so many bytes of the present range. */
    List<Extent> nextOfOneExtent(int maxBytes) {
        return next(Math.min(ranges.get(range).getLength() - offsetInRange, maxBytes));
    }

    /** Returns the rest of the present range, up to the next multiple of so many bytes in its extent. */
    Extent nextAligned(int bytes) {
        Extent whole = ranges.get(range);
        return next(Math.min(whole.getLength() - offsetInRange, bytes - (whole.getOffset() + offsetInRange) % bytes))
                .get(0);
    }

    /** Returns the ranges of the next bytes that are in one place: this many, or fewer if the next ones are elsewhere. */
    List<Extent> next(int maxBytes) {
        List<Extent> piece = new ArrayList<>();
        int bytes = 0;
        while (bytes < maxBytes && range < ranges.size()) {
            Extent whole = ranges.get(range);
            if (!piece.isEmpty() && !isSamePlace(piece.get(0), whole)) {
                break;
            }
            int part = Math.min(whole.getLength() - offsetInRange, maxBytes - bytes);
            piece.add(part(whole, offsetInRange, part));
            bytes += part;
            offsetInRange += part;
            if (offsetInRange == whole.getLength()) {
                range++;
                offsetInRange = 0;
            }
        }
        remaining -= bytes;
        return piece;
    }

    private static boolean isSamePlace(Extent one, Extent other) {
        return one.getGroupId().equals(other.getGroupId()) && one.getOwnerId() == other.getOwnerId();
    }

    /** Returns the ranges without their first bytes. */
    static List<Extent> skip(List<Extent> ranges, long bytes) {
        List<Extent> rest = new ArrayList<>();
        long toSkip = bytes;
        for (Extent range : ranges) {
            if (toSkip >= range.getLength()) {
                toSkip -= range.getLength();
            } else {
                rest.add(part(range, (int) toSkip, range.getLength() - (int) toSkip));
                toSkip = 0;
            }
        }
        return rest;
    }

    /** Returns a part of a range. */
    public static Extent part(Extent range, int from, int length) {
        return from == 0 && length == range.getLength()
                ? range
                : range.toBuilder()
                        .setOffset(range.getOffset() + from)
                        .setLength(length)
                        .build();
    }
}
