package io.moorage.node.replica;

import com.google.protobuf.ByteString;
import io.moorage.node.extent.ExtentException;
import io.moorage.node.extent.ExtentKey;
import io.moorage.node.extent.ExtentStore;
import io.moorage.node.extent.ExtentWriter;
import io.moorage.node.rpc.PeerClient;
import io.moorage.node.store.extents.HeldExtents.ExtentCopy;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.bulk.BulkMessage;
import io.moorage.protocol.bulk.BulkRead;
import io.moorage.protocol.bulk.ByteSink;
import io.moorage.protocol.errors.Overload;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.stripe.MemberShards;
import io.moorage.protocol.stripe.ShardEncoder;
import io.moorage.protocol.stripe.Shards;
import io.moorage.protocol.stripe.StripeRead;
import io.moorage.protocol.stripe.StripeRead.Patience;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ReadExtentsRequest;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Downloads a replica's {@link Share} of one extent, and replaces a corrupt one. At most two windows of the extent are under way, which
 * bounds the memory.
 *
 * <p>A shard that has to be computed is made from all bytes of the extent, and is stored only if these have the extent's checksum. Others
 * are copied as they are, verified block by block: a successor's from the owner of its slot, and a new data shard from the cells of a copy.
 * A {@link #patch} of a shard also relies on the checksums of blocks.
 *
 * <p>A method returns false only if no source was overloaded. Otherwise it throws an {@link OverloadException}, after it has tried all.
 */
@NullMarked
final class ExtentDownload {
    private static final Logger LOG = LoggerFactory.getLogger(ExtentDownload.class);

    private static final int COPY_WINDOW_BYTES = 2 << 20;
    private static final int SHARD_WINDOW_BYTES = 1 << 20;

    /** Writes are direct, so each one waits for the disk. */
    private static final int WRITE_BYTES = 1 << 20;

    /** A part of the source that has been requested. */
    private interface Window extends AutoCloseable {
        void transferTo(ByteSink out) throws IOException;

        @Override
        void close();
    }

    /** A download has failed, and this node or a source was overloaded. The source may have a good copy. */
    static final class OverloadException extends IOException {
        private static final long serialVersionUID = 1;

        OverloadException(String source, Throwable cause) {
            super(
                    Overload.failedAllocation(cause)
                            .map(error -> "this node lacks memory (" + Reasons.of(error) + ")")
                            .orElseGet(() -> source + " is overloaded (" + Reasons.of(cause) + ")"),
                    cause);
        }
    }

    private final ExtentStore extents;
    private final PeerClient peers;
    private final Share share;
    private final ExtentRef extent;
    private @Nullable OverloadException overload;

    ExtentDownload(ExtentStore extents, PeerClient peers, Share share, ExtentRef extent) {
        this.extents = extents;
        this.peers = peers;
        this.share = share;
        this.extent = extent;
    }

    /** Reads the whole extent from a group of copies or of shards: another group, or the other members of this one. Returns whether that has worked. */
    boolean from(ExtentCopy source, boolean isHealing) throws IOException {
        // All members of a group read an extent that moves to it, and they share the source's page cache.
        ReadExtentsRequest request = request(source.group(), source.source().getOwnerId(), isHealing);
        Extent whole = Extent.newBuilder()
                .setIdHigh(source.source().getIdHigh())
                .setIdLow(source.source().getIdLow())
                .setLength(extent.storedLength())
                .setStoredLength(extent.storedLength())
                .build();
        Optional<ErasureCode> code = ErasureCode.of(GroupId.of(source.group()));
        return code.isPresent()
                ? fromShards(
                        code.get(), new MemberShards(request, source.addresses(), peers::bulk, slot -> false), whole)
                : fromCopies(request, source.addresses(), whole);
    }

    private boolean fromCopies(ReadExtentsRequest request, List<String> addresses, Extent whole) throws IOException {
        // By the id, so that all members share the load, and those that copy the same extent share a page cache.
        List<String> order = new ArrayList<>(addresses);
        Collections.sort(order);
        Collections.rotate(order, (int) extent.idHigh());
        order.sort(Comparator.comparing(address -> peers.bulk(address).wasSlowLately()));
        ErasureCode code = share.code();
        for (String address : order) {
            try {
                if (code != null && code.shardIn(share.slot(), extent.idHigh()) < code.data()) {
                    Extent shard =
                            whole.toBuilder().setLength(share.bytesOf(extent)).build();
                    store(shard, false, COPY_WINDOW_BYTES, range -> copyWindow(address, request, cells(code, range)));
                } else {
                    store(whole, true, COPY_WINDOW_BYTES, range -> copyWindow(address, request, List.of(range)));
                }
                return true;
            } catch (IOException e) {
                noteFailure(address, e);
            }
        }
        return giveUp();
    }

    /** Returns where the extent has a range of this replica's data shard, which begins with a cell. */
    private List<Extent> cells(ErasureCode code, Extent range) {
        int first = code.shardIn(share.slot(), extent.idHigh()) * ErasureCode.CELL_BYTES;
        int end = range.getOffset() + range.getLength();
        List<Extent> cells = new ArrayList<>();
        for (int at = range.getOffset(); at < end; at += ErasureCode.CELL_BYTES) {
            cells.add(range.toBuilder()
                    .setOffset(at * code.data() + first)
                    .setLength(Math.min(ErasureCode.CELL_BYTES, end - at))
                    .build());
        }
        return cells;
    }

    private boolean fromShards(ErasureCode code, Shards shards, Extent whole) throws IOException {
        try {
            store(whole, true, code.data() * SHARD_WINDOW_BYTES, range -> stripeWindow(code, shards, range));
            return true;
        } catch (IOException e) {
            noteFailure("the member with a needed shard", e);
            return giveUp();
        }
    }

    /** Copies the shard from the owner of this replica's slot. Returns whether that has worked. */
    boolean fromOwner(ByteString group, String address) throws IOException {
        ExtentKey key = share.keyOf(MissingExtents.key(extent));
        Extent shard = Extent.newBuilder()
                .setIdHigh(key.high())
                .setIdLow(key.low())
                .setLength(share.bytesOf(extent))
                .build();
        try {
            store(
                    shard,
                    false,
                    COPY_WINDOW_BYTES,
                    range -> copyWindow(address, request(group, extent.volumeId(), true), List.of(range)));
            return true;
        } catch (IOException e) {
            noteFailure(address, e);
            return giveUp();
        }
    }

    /**
     * Puts the share together block by block, from this replica's good blocks and those of the other members. That is slow, but works if
     * all of them are damaged in different places. Returns whether it has worked.
     */
    boolean patch(ByteString group, List<String> addresses) throws IOException {
        ReadExtentsRequest request = request(group, extent.volumeId(), false);
        List<String> order = new ArrayList<>(addresses);
        Extent whole = Extent.newBuilder()
                .setIdHigh(extent.idHigh())
                .setIdLow(extent.idLow())
                .setLength(extent.storedLength())
                .setStoredLength(extent.storedLength())
                .build();
        ErasureCode code = share.code();
        int length = share.bytesOf(extent);
        try (Output output = new Output()) {
            // The extent's checksum cannot confirm single cells, so a whole shard is never made in this way.
            if (code != null && !extents.contains(share.keyOf(MissingExtents.key(extent)))) {
                return false;
            }
            for (int at = 0; at < length; at += ErasureCode.CELL_BYTES) {
                int bytes = Math.min(ErasureCode.CELL_BYTES, length - at);
                if (copyOwnBlock(at, bytes, output)) {
                    continue;
                }
                if (code == null) {
                    copyBlock(
                            order,
                            request,
                            whole.toBuilder().setOffset(at).setLength(bytes).build(),
                            output);
                } else {
                    decodeCell(
                            code, new MemberShards(request, addresses, peers::bulk, slot -> false), whole, at, output);
                }
            }
            if (code == null && (int) output.crc.getValue() != extent.crc32c()) {
                throw new IOException("the extent does not have its checksum");
            }
            output.finish();
            return true;
        } catch (IOException e) {
            noteFailure("the member with a needed block", e);
            return giveUp();
        }
    }

    private boolean copyOwnBlock(int offset, int length, Output output) throws IOException {
        ByteBuffer block = ByteBuffer.allocate(length);
        try {
            extents.read(
                    share.keyOf(MissingExtents.key(extent)),
                    offset,
                    length,
                    (bytes, crc) -> block.put(bytes.nioBuffer()));
        } catch (IOException e) {
            noteFailure("its own disk", e);
            return false;
        }
        output.accept(block.flip());
        return true;
    }

    /** Leaves the member that has delivered first in the order, so that a silent one delays only one block. */
    private void copyBlock(List<String> order, ReadExtentsRequest request, Extent range, Output output)
            throws IOException {
        for (int tried = 0; tried < order.size(); tried++) {
            ByteBuffer block = ByteBuffer.allocate(range.getLength());
            try (Window window = copyWindow(order.get(0), request, List.of(range))) {
                window.transferTo(block::put);
            } catch (IOException e) {
                noteFailure(order.get(0), e);
                Collections.rotate(order, -1);
                continue;
            }
            output.accept(block.flip());
            return;
        }
        throw new IOException("no member has the block at " + range.getOffset());
    }

    /** Computes the cell at an offset of this replica's shard from its stripe. */
    private void decodeCell(ErasureCode code, Shards shards, Extent whole, int offset, Output output)
            throws IOException {
        int start = offset * code.data();
        int length = Math.min(code.data() * ErasureCode.CELL_BYTES, whole.getLength() - start);
        try (Window stripe = stripeWindow(
                code,
                shards,
                whole.toBuilder().setOffset(start).setLength(length).build())) {
            stripe.transferTo(new ShardEncoder(code, code.shardIn(share.slot(), extent.idHigh()), length, output));
        }
    }

    private static ReadExtentsRequest request(ByteString group, long owner, boolean isUncached) {
        return ReadExtentsRequest.newBuilder()
                .setGroupId(group)
                .setVolumeId(owner)
                .setBackground(true)
                .setUncached(isUncached)
                .build();
    }

    private void noteFailure(String source, IOException failure) throws InterruptedIOException {
        if (failure instanceof InterruptedIOException interrupted) {
            throw interrupted;
        }
        LOG.debug("cannot download extent {} from {}: {}", extent, source, failure.toString());
        if (Overload.isCauseOf(failure)) {
            overload = new OverloadException(source, failure);
        }
    }

    private boolean giveUp() throws OverloadException {
        if (overload != null) {
            throw overload;
        }
        return false;
    }

    private Window copyWindow(String address, ReadExtentsRequest request, List<Extent> ranges) {
        BulkRead call = new BulkRead(
                peers.bulk(address), request.toBuilder().addAllRanges(ranges).build());
        return new Window() {
            @Override
            public void transferTo(ByteSink out) throws IOException {
                for (int left = ranges.stream().mapToInt(Extent::getLength).sum(); left > 0; ) {
                    if (!call.await(Patience.BACKGROUND.silence().toNanos())) {
                        peers.bulk(address).noteSlow();
                        throw new BulkRead.Failure("is too slow", null);
                    }
                    ByteBuffer bytes = call.take(left);
                    left -= bytes.remaining();
                    out.accept(bytes);
                }
                call.finish();
            }

            @Override
            public void close() {
                call.close();
            }
        };
    }

    private static Window stripeWindow(ErasureCode code, Shards shards, Extent range) {
        StripeRead read = new StripeRead(code, range, shards, Patience.BACKGROUND);
        return new Window() {
            @Override
            public void transferTo(ByteSink out) throws IOException {
                read.transferTo(out);
            }

            @Override
            public void close() {
                read.close();
            }
        };
    }

    /** @param isExtent whether the source is the whole extent, rather than this replica's shard of it */
    private void store(Extent source, boolean isExtent, int windowBytes, Function<Extent, Window> request)
            throws IOException {
        ErasureCode code = share.code();
        CRC32C received = new CRC32C();
        Deque<Window> windows = new ArrayDeque<>();
        try (Output output = new Output()) {
            ByteSink encoder = code == null || !isExtent
                    ? output
                    : new ShardEncoder(code, code.shardIn(share.slot(), extent.idHigh()), source.getLength(), output);
            for (int at = 0; at < source.getLength() || !windows.isEmpty(); ) {
                for (; at < source.getLength() && windows.size() < 2; at += windowBytes) {
                    int length = Math.min(windowBytes, source.getLength() - at);
                    windows.add(request.apply(
                            source.toBuilder().setOffset(at).setLength(length).build()));
                }
                windows.element().transferTo(bytes -> {
                    if (encoder != output) {
                        received.update(bytes.duplicate());
                    }
                    encoder.accept(bytes);
                });
                windows.remove().close();
            }
            if (isExtent && (int) (encoder == output ? output.crc : received).getValue() != extent.crc32c()) {
                LOG.error("the bytes that other nodes have of extent {} do not have its checksum", extent);
                throw new IOException("the extent does not have its checksum");
            }
            output.finish();
        } finally {
            windows.forEach(Window::close);
        }
    }

    /** Writes the share. It reserves space on the disk with the first write, so that a source that fails at once costs none. */
    private final class Output implements ByteSink, AutoCloseable {
        private final int length = share.bytesOf(extent);
        private final ByteBuf memory = BulkMessage.BUFFERS.directBuffer(Math.min(length, WRITE_BYTES));
        private final ByteBuffer buffer = memory.nioBuffer(0, Math.min(length, WRITE_BYTES));
        private final CRC32C crc = new CRC32C();
        private @Nullable ExtentWriter writer;

        @Override
        public void accept(ByteBuffer bytes) throws ExtentException {
            crc.update(bytes.duplicate());
            while (bytes.hasRemaining()) {
                if (!buffer.hasRemaining()) {
                    flush();
                }
                int part = Math.min(bytes.remaining(), buffer.remaining());
                buffer.put(bytes.slice(bytes.position(), part));
                bytes.position(bytes.position() + part);
            }
        }

        private ExtentWriter flush() throws ExtentException {
            if (writer == null) {
                writer = extents.replace(share.keyOf(MissingExtents.key(extent)), length);
            }
            writer.write(buffer.flip());
            buffer.clear();
            return writer;
        }

        void finish() throws IOException {
            try {
                flush().finish(length, (int) crc.getValue()).get();
            } catch (ExecutionException e) {
                throw new IOException(e.getCause());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("the download was interrupted");
            }
        }

        @Override
        public void close() {
            memory.release();
            if (writer != null) {
                writer.abort();
            }
        }
    }
}
