package io.moorage.protocol.stripe;

import static io.moorage.protocol.stripe.ErasureCode.CELL_BYTES;

import com.google.common.base.Preconditions;
import io.moorage.protocol.bulk.ByteSink;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Makes one shard from all bytes of an extent, which it gets in order and in pieces of any length. Not thread-safe. */
@NullMarked
public final class ShardEncoder implements ByteSink {
    private static final ByteBuffer NO_CELL = ByteBuffer.allocate(0);

    private final ErasureCode code;
    private final int shard;
    private final int extentBytes;
    private final ByteSink out;

    /** Null for a data shard. */
    private final @Nullable Parity parity;

    /** Collects a cell that arrives in pieces, and holds a parity cell on its way out. */
    private final ByteBuffer scratch = ByteBuffer.allocate(CELL_BYTES);

    /** Bytes of the extent in complete cells so far. */
    private int position;

    /** Passes the cells of the shard to {@code out}. */
    public ShardEncoder(ErasureCode code, int shard, int extentBytes, ByteSink out) {
        this.code = code;
        this.shard = shard;
        this.extentBytes = extentBytes;
        this.out = out;
        this.parity = shard < code.data() ? null : new Parity(code.data());
    }

    @Override
    public void accept(ByteBuffer bytes) throws IOException {
        Preconditions.checkArgument(
                bytes.remaining() <= extentBytes - position - scratch.position(),
                "the extent has only %s bytes",
                extentBytes);
        while (bytes.hasRemaining()) {
            int cellBytes = Math.min(CELL_BYTES, extentBytes - position);
            int length = Math.min(bytes.remaining(), cellBytes - scratch.position());
            ByteBuffer piece = bytes.slice(bytes.position(), length);
            bytes.position(bytes.position() + length);
            if (length == cellBytes) {
                add(piece);
            } else if (scratch.put(piece).position() == cellBytes) {
                add(scratch.flip());
                scratch.clear();
            }
        }
    }

    private void add(ByteBuffer cell) throws IOException {
        int index = position / CELL_BYTES % code.data();
        int stripeStart = position - index * CELL_BYTES;
        position += cell.remaining();
        if (parity == null) {
            if (index == shard) {
                out.accept(cell);
            }
            return;
        }
        if (index == 0) {
            parity.begin(shard > code.data());
        }
        parity.add(cell);
        if (index == code.data() - 1 || position == extentBytes) {
            for (int absent = index + 1; absent < code.data(); absent++) {
                parity.add(NO_CELL);
            }
            parity.write(shard - code.data(), Math.min(CELL_BYTES, extentBytes - stripeStart), scratch.clear());
            out.accept(scratch.flip());
            scratch.clear();
        }
    }
}
