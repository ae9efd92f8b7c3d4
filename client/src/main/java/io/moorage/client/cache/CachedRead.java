package io.moorage.client.cache;

import io.moorage.client.form.ExtentDecoder;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.bulk.BufferOutputStream;
import io.moorage.protocol.v1.Extent;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One read through an {@link ExtentCache}. It cuts its ranges into pieces, and takes them a batch at a time: it fills those that the cache
 * admits with one request, and then writes the batch. Pieces that are still missing are gathered and streamed from the origin. It never
 * requests a byte that the caller has not asked for. Not thread-safe.
 */
@NullMarked
final class CachedRead {
    private static final int WINDOW_PIECES = 16;
    /** Batches end at multiples of this in their extent, as do the requests to cold stores. */
    private static final int WINDOW_BYTES = WINDOW_PIECES * PieceKey.BLOCK_BYTES;

    /** Longer streams make better use of read-ahead; after shorter ones, a read notices sooner that others have filled its pieces. */
    private static final long MAX_STREAM_BYTES = 32 << 20;

    private static final int MAX_SCATTERED_BYTES = 16 << 10;

    private record Piece(Extent range, PieceKey key) {
        /** Inline extents have no random ids, and those of an encrypted volume arrive as plain text. */
        boolean isCacheable() {
            return !range.getInline();
        }
    }

    private final ExtentCache cache;
    private final PieceKey.Partition partition;
    private final ExtentDecoder.Source origin;
    private final Consumer<List<Extent>> onHits;
    private final OutputStream out;

    /** The next pieces of the output, which come from the origin. */
    private final List<Piece> toStream = new ArrayList<>();

    private long bytesToStream;

    CachedRead(
            ExtentCache cache,
            PieceKey.Partition partition,
            ExtentDecoder.Source origin,
            Consumer<List<Extent>> onHits,
            OutputStream out) {
        this.cache = cache;
        this.partition = partition;
        this.origin = origin;
        this.onHits = onHits;
        this.out = out;
    }

    /** Returns the piece of a range that begins at an offset in its extent. */
    static PieceKey pieceAt(PieceKey.Partition partition, Extent range, int offset) {
        int rest = range.getOffset() + range.getLength() - offset;
        return PieceKey.of(
                partition, range, offset, Math.min(rest, PieceKey.BLOCK_BYTES - offset % PieceKey.BLOCK_BYTES));
    }

    void transfer(List<Extent> ranges) throws IOException {
        long bytes = ranges.stream().mapToLong(Extent::getLength).sum();
        // Few small reads in the middle of an extent are repeated. They are stored at their second miss.
        boolean isScattered = bytes <= MAX_SCATTERED_BYTES
                && !ranges.isEmpty()
                && ranges.get(0).getOffset() > 0;
        boolean hasRoom = !isScattered && cache.hasRoomFor(bytes);
        List<Piece> window = new ArrayList<>();
        for (Extent range : ranges) {
            int offset = range.getOffset();
            while (offset < range.getOffset() + range.getLength()) {
                PieceKey key = pieceAt(partition, range, offset);
                window.add(new Piece(range, key));
                offset += key.length();
                if (window.size() == WINDOW_PIECES || offset % WINDOW_BYTES == 0) {
                    write(window, fill(window, hasRoom));
                    window.clear();
                }
            }
        }
        write(window, fill(window, hasRoom));
        stream();
    }

    /** Fills the missing pieces that the cache admits, and returns those that this read has claimed. */
    private List<Piece> fill(List<Piece> window, boolean hasRoom) throws IOException {
        List<Piece> pieces = new ArrayList<>();
        FillPolicy policy = cache.fillPolicy();
        boolean hasCredit = policy.hasCredit();
        for (Piece piece : window) {
            boolean isMissing = piece.isCacheable() && !piece.key().isPurged() && !cache.contains(piece.key());
            // A request to a cold store costs far more than a fill that is never hit.
            if (isMissing && policy.admits(piece.key(), hasRoom, hasCredit || ColdPlaces.isCold(piece.range()))) {
                pieces.add(piece);
            }
        }
        if (pieces.isEmpty()) {
            return pieces;
        }
        // Before the claims, because this waits for the client.
        stream();
        try (Fill fill = new Fill()) {
            pieces.forEach(fill::claim);
            if (!fill.claimed.isEmpty()) {
                request(fill.claimed, fill);
            }
            return fill.claimed;
        }
    }

    private void write(List<Piece> window, List<Piece> filled) throws IOException {
        List<Extent> hits = new ArrayList<>();
        for (Piece piece : window) {
            // A piece may be in a batch twice, and is then filled once.
            boolean isHit = !filled.remove(piece);
            if (!piece.isCacheable() || !writeFromCache(piece.key(), isHit)) {
                toStream.add(piece);
                bytesToStream += piece.key().length();
            } else if (isHit && !hits.contains(piece.range())) {
                hits.add(piece.range());
            }
        }
        if (!hits.isEmpty()) {
            onHits.accept(hits);
        }
        if (bytesToStream >= Math.min(MAX_STREAM_BYTES, cache.capacityBytes() / 2)) {
            stream();
        }
    }

    /** Returns false if the cache has neither the piece nor its block. */
    private boolean writeFromCache(PieceKey key, boolean isHit) throws IOException {
        int hitBytes = isHit ? key.length() : 0;
        PieceKey found = key;
        byte[] bytes = cache.get(key, hitBytes);
        if (bytes == null && !key.block().equals(key)) {
            found = key.block();
            bytes = cache.get(found, hitBytes);
        }
        if (bytes == null) {
            return false;
        }
        stream();
        out.write(bytes, key.offset() - found.offset(), key.length());
        return true;
    }

    private void stream() throws IOException {
        if (!toStream.isEmpty()) {
            request(toStream, out);
            toStream.clear();
            bytesToStream = 0;
        }
    }

    /** Reads pieces from the origin, neighbours as one range. */
    private void request(List<Piece> pieces, OutputStream sink) throws IOException {
        List<Extent> ranges = new ArrayList<>();
        int length = 0;
        for (int i = 0; i < pieces.size(); i++) {
            Piece piece = pieces.get(i);
            if (piece.isCacheable()) {
                cache.countMiss(piece.key());
            }
            length += piece.key().length();
            int end = piece.key().offset() + piece.key().length();
            Piece next = i + 1 < pieces.size() ? pieces.get(i + 1) : null;
            if (next == null || next.key().offset() != end || !next.range().equals(piece.range())) {
                ranges.add(piece.range().toBuilder()
                        .setOffset(end - length)
                        .setLength(length)
                        .build());
                length = 0;
            }
        }
        origin.read(ranges, sink);
    }

    /** Takes the bytes of the claimed pieces, and hands each piece to the cache when it is complete. Closing ends the other claims. */
    private final class Fill extends BufferOutputStream {
        private final List<Piece> claimed = new ArrayList<>();
        private int completed;
        private byte @Nullable [] present;
        private int position;

        void claim(Piece piece) {
            if (cache.claim(piece.key())) {
                claimed.add(piece);
            }
        }

        @Override
        public void accept(ByteBuffer bytes) {
            while (bytes.hasRemaining()) {
                PieceKey key = claimed.get(completed).key();
                byte[] target = present == null ? new byte[key.length()] : present;
                int taken = Math.min(bytes.remaining(), target.length - position);
                bytes.get(target, position, taken);
                position += taken;
                present = target;
                if (position == target.length) {
                    present = null;
                    position = 0;
                    completed++;
                    cache.endClaim(key, target);
                }
            }
        }

        @Override
        public void close() {
            while (completed < claimed.size()) {
                cache.endClaim(claimed.get(completed++).key(), null);
            }
        }
    }
}
