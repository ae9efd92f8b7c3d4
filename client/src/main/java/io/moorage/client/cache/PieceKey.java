package io.moorage.client.cache;

import io.moorage.protocol.v1.Extent;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a piece: a run of an extent's stored bytes that crosses no multiple of {@link #BLOCK_BYTES}.
 *
 * <p>The id of an extent is random, and names the same stored bytes for ever: a move or a rewrite draws another one. Length and checksum
 * are compared all the same. Volumes share no pieces, not even a clone and its source.
 *
 * @param offset in the stored extent
 */
@NullMarked
record PieceKey(
        Partition partition, long idHigh, long idLow, int extentCrc32c, int extentLength, int offset, int length) {
    /** A download holds one piece while its client is slow, which is as much as its buffer without a cache. */
    static final int BLOCK_BYTES = 128 << 10;

    /** The pieces of one volume between two purges. Compared by identity. */
    static final class Partition {
        volatile boolean isPurged;
    }

    static PieceKey of(Partition partition, Extent extent, int offset, int length) {
        return new PieceKey(
                partition,
                extent.getIdHigh(),
                extent.getIdLow(),
                extent.getCrc32C(),
                extent.getStoredLength(),
                offset,
                length);
    }

    /** Returns the longest piece that contains this one; this instance if there is no longer one. */
    PieceKey block() {
        int start = offset - offset % BLOCK_BYTES;
        int blockLength = Math.min(BLOCK_BYTES, extentLength - start);
        return blockLength <= length
                ? this
                : new PieceKey(partition, idHigh, idLow, extentCrc32c, extentLength, start, blockLength);
    }

    /** A read looks up each piece several times, and without the optimizing compiler a record's generated methods are slow. */
    @Override
    public int hashCode() {
        return 31 * (31 * Long.hashCode(idHigh ^ idLow) + offset) + length;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof PieceKey key
                && partition == key.partition
                && idHigh == key.idHigh
                && idLow == key.idLow
                && extentCrc32c == key.extentCrc32c
                && extentLength == key.extentLength
                && offset == key.offset
                && length == key.length;
    }

    boolean isPurged() {
        return partition.isPurged;
    }
}
