package io.moorage.client.transfer;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.NamedLimit;
import io.moorage.client.NamedLimit.Held;
import io.moorage.client.form.BodyBuffer;
import io.moorage.client.form.ExtentEncoder;
import io.moorage.client.form.FrameCipher;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.memory.MemoryLimit;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The memory of one upload. Not thread-safe.
 *
 * <p>An upload is admitted when it has memory for one <i>block</i> of 64 KiB, and keeps that memory to its end. One block is enough to
 * finish: the upload gathers it, waits for a permit to send it ({@link #awaitTurn}), and sends it to the replicas. The holder of such a
 * permit never waits for a client, so an admitted upload is never refused for load.
 *
 * <p>Sending 512 KiB at a time costs the nodes fewer writes. An upload gets the large buffers for that ({@link #hasPiece}) only while its
 * body arrives quickly, and does without them if none are free. Finding holes and chunks needs such buffers, so a slow body may have them
 * for that purpose while they are plentiful.
 *
 * <p>Nodes take only whole blocks, so the upload of a compressed extent must buffer the partial block at the end of its last frame
 * ({@link #takeRest}). Without memory for that, the extent is stored uncompressed, and the mover compresses it later.
 */
@NullMarked
final class UploadMemory implements AutoCloseable {
    /** The limit of requests covers a body of up to this length. */
    private static final int FREE_BYTES = 8 << 10;

    /** A block, its compressed form, and the encoder's buffer with the unsent bytes of the previous block. */
    private static final int TURN_BYTES = 3 * StoreLimits.BLOCK_BYTES;

    /** How long a quick body waits for the buffer of chunks. */
    private static final Duration CHUNKS_WAIT = Duration.ofSeconds(1);

    /** The limits that the uploads of one client share. Thread-safe. */
    record Limits(NamedLimit count, NamedLimit blocks, NamedLimit pieces, NamedLimit turns) {
        /** Returns limits of this process' size, for so many long bodies at once. */
        static Limits of(int maxUploads) {
            return new Limits(
                    new NamedLimit(maxUploads, "as many uploads are running as limits.concurrent-uploads allows"),
                    NamedLimit.of(MemoryLimit.UPLOADS, "uploads"),
                    NamedLimit.of(MemoryLimit.UPLOAD_PIECES, "uploads"),
                    NamedLimit.of(MemoryLimit.SENT_BLOCKS, "uploads"));
        }

        int waiting() {
            return count.waiting() + blocks.waiting() + pieces.waiting() + turns.waiting();
        }
    }

    private final Limits limits;
    private final BodyBuffer body;
    private final CallOptions options;
    private final boolean isEncoded;
    private final Held block;
    private @Nullable Held place;
    private @Nullable Held piece;
    private @Nullable Held rest;

    /** The length of the body's buffer while the upload has the large buffers. */
    private int bufferBytes = ExtentEncoder.PIECE_BYTES;

    private boolean searches;

    /**
     * Admits an upload, before the first byte of its body is read.
     *
     * @throws MoorageException SLOW_DOWN if there is no memory until the deadline
     */
    UploadMemory(Limits limits, BodyBuffer body, boolean isCompressed, boolean isEncrypted, CallOptions options) {
        this.limits = limits;
        this.body = body;
        this.options = options;
        this.isEncoded = isCompressed || isEncrypted;
        long blockBytes = Math.min(body.remaining(), StoreLimits.BLOCK_BYTES);
        // A short body is copied into its command.
        boolean isCopied = body.remaining() <= StoreLimits.MAX_INLINE_BYTES;
        long bytes = blockBytes * (1 + (isCopied ? 1 : 0) + (body.hasBufferedSource() ? 1 : 0));
        if (isEncrypted) {
            // The tags of an extent's frames add up to a partial block as well.
            long frames = Math.min(body.remaining(), StoreLimits.MAX_EXTENT_BYTES) / FrameCipher.FRAME_BYTES;
            bytes += frames * FrameCipher.TAG_BYTES;
        }
        if (!isCopied) {
            countAsLong();
        }
        try {
            this.block = limits.blocks.take(options.user(), blockBytes <= FREE_BYTES ? 0 : bytes, options.deadline());
        } catch (MoorageException e) {
            releasePlace();
            throw e;
        }
    }

    /** Counts the upload as one that stores extents, unless it counts already. Throws SLOW_DOWN if too many of those run until the deadline. */
    void countAsLong() {
        place = place != null ? place : limits.count.take(options.user(), 1, options.deadline());
    }

    private void releasePlace() {
        if (place != null) {
            place.close();
        }
    }

    /** Declares that the upload searches its body for holes, which takes a buffer of twice {@link ExtentEncoder#PIECE_BYTES}. */
    void beginHoles() {
        searches = true;
        bufferBytes = (int) Math.min(body.remaining(), 2 * ExtentEncoder.PIECE_BYTES);
    }

    /**
     * Declares that the upload cuts its body into chunks.
     *
     * @return the length of the buffer that the upload may fill while {@link #hasPiece} is true
     */
    int beginChunks(int minBytes, int preferredBytes) {
        searches = true;
        bufferBytes = (int) Math.min(body.remaining(), preferredBytes);
        piece = body.isQuick() ? limits.pieces.takeSpare(options.user(), pieceBytes()) : null;
        if (piece == null) {
            bufferBytes = Math.min(bufferBytes, minBytes);
            piece = body.isQuick() ? awaitPiece() : null;
        }
        return bufferBytes;
    }

    private @Nullable Held awaitPiece() {
        try {
            return limits.pieces.take(options.user(), pieceBytes(), CHUNKS_WAIT);
        } catch (MoorageException e) {
            // The body is stored all the same, and the mover cuts it later.
            return null;
        }
    }

    /** Takes or returns the large buffers, by the present pace of the body. Returns whether the next step may be longer than a block. */
    boolean hasPiece() {
        boolean deserves = body.isQuick() || (searches && limits.pieces.isPlentiful(piece));
        if (deserves && piece == null) {
            piece = limits.pieces.tryTake(options.user(), pieceBytes());
        } else if (!deserves && piece != null && body.shrinkToBlock()) {
            piece.close();
            piece = null;
        }
        return deserves && piece != null;
    }

    /** Counts the body's buffer and those of the encoder. It is at least as much as the upload has under way in direct buffers. */
    private long pieceBytes() {
        return Math.min(body.remaining(), bufferBytes)
                + (isEncoded ? 2 : 1) * Math.min(body.remaining(), ExtentEncoder.PIECE_BYTES);
    }

    /** Takes memory for the partial block of a compressed extent, unless the upload has it. Returns whether it has it now. */
    boolean takeRest() {
        rest = rest != null ? rest : limits.pieces.takeSpare(options.user(), StoreLimits.BLOCK_BYTES);
        rest = rest != null ? rest : limits.blocks.takeSpare(options.user(), StoreLimits.BLOCK_BYTES);
        return rest != null;
    }

    void returnRest() {
        if (rest != null) {
            rest.close();
            rest = null;
        }
    }

    /** Waits for the memory in which one block is encoded and sent. */
    Held awaitTurn() {
        return limits.turns.take(options.user(), TURN_BYTES, NamedLimit.IN_LINE);
    }

    @Override
    public void close() {
        body.release();
        returnRest();
        if (piece != null) {
            piece.close();
        }
        releasePlace();
        block.close();
    }
}
