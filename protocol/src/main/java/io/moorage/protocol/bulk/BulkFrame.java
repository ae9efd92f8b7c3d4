package io.moorage.protocol.bulk;

import static io.moorage.protocol.v1.BulkFrameType.BULK_FRAME_TYPE_CLOSE;
import static io.moorage.protocol.v1.BulkFrameType.BULK_FRAME_TYPE_MESSAGE;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.moorage.protocol.v1.BulkFrameType;
import io.moorage.protocol.v1.BulkStatus;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * The unit that a bulk connection transmits.
 *
 * @param call 0 for frames of the connection itself
 */
@NullMarked
record BulkFrame(BulkFrameType type, int call, ByteString fields, ByteBuf data) {

    private static final int HEAD_BYTES = 13;

    /** As large as the answers that a client accepts over HTTP/2. */
    private static final int MAX_FIELDS_BYTES = 16 << 20;

    private static final int MAX_DATA_BYTES = 2 << 20;

    static BulkFrame of(BulkFrameType type, int call) {
        return of(type, call, ByteString.EMPTY);
    }

    static BulkFrame of(BulkFrameType type, int call, ByteString fields) {
        return new BulkFrame(type, call, fields, Unpooled.EMPTY_BUFFER);
    }

    /** @param message a {@link BulkMessage} or a protobuf message */
    static BulkFrame ofMessage(int call, Object message) {
        return message instanceof BulkMessage<?> bulk
                ? new BulkFrame(BULK_FRAME_TYPE_MESSAGE, call, bulk.fields().toByteString(), bulk.data())
                : of(BULK_FRAME_TYPE_MESSAGE, call, ((MessageLite) message).toByteString());
    }

    static BulkFrame ofStatus(int call, Status status, Metadata trailers) {
        BulkStatus.Builder fields =
                BulkStatus.newBuilder().setCode(status.getCode().value());
        if (status.getDescription() != null) {
            fields.setDescription(status.getDescription());
        }
        for (String name : trailers.keys()) {
            byte[] value = name.endsWith(Metadata.BINARY_HEADER_SUFFIX) ? trailers.get(binaryKey(name)) : null;
            if (value != null) {
                fields.putBinaryTrailers(name, ByteString.copyFrom(value));
            }
        }
        return of(BULK_FRAME_TYPE_CLOSE, call, fields.build().toByteString());
    }

    @SuppressWarnings("unchecked")
    <T> T toMessage(MethodDescriptor.Marshaller<T> marshaller) throws IOException {
        if (marshaller instanceof BulkMessage.Marshaller<?> bulk) {
            return (T) bulk.parse(fields, data);
        }
        MessageLite prototype =
                (MessageLite) ((MethodDescriptor.PrototypeMarshaller<T>) marshaller).getMessagePrototype();
        return (T) Objects.requireNonNull(prototype).getParserForType().parseFrom(fields);
    }

    /** @param trailers receives those of the frame */
    Status toStatus(Metadata trailers) throws IOException {
        BulkStatus status = BulkStatus.parseFrom(fields);
        try {
            status.getBinaryTrailersMap().forEach((name, value) -> trailers.put(binaryKey(name), value.toByteArray()));
        } catch (IllegalArgumentException e) {
            throw new ProtocolException("a status has a trailer with an invalid name: " + e.getMessage());
        }
        return Status.fromCodeValue(status.getCode())
                .withDescription(status.hasDescription() ? status.getDescription() : null);
    }

    private static Metadata.Key<byte[]> binaryKey(String name) {
        return Metadata.Key.of(name, Metadata.BINARY_BYTE_MARSHALLER);
    }

    /** Returns how much the frame counts in flow control. */
    int messageBytes() {
        return type == BULK_FRAME_TYPE_MESSAGE ? fields.size() + data.readableBytes() : 0;
    }

    /** Returns the memory that the data takes in {@link BulkMessage#BUFFERS}, where even one byte takes a page. */
    int memoryBytes() {
        return data.isReadable() ? Math.max(data.readableBytes(), BulkMessage.PAGE_BYTES) : 0;
    }

    /** Returns a frame with a reference and indexes of its own to the same data. */
    BulkFrame retained() {
        return data.isReadable() ? new BulkFrame(type, call, fields, data.retainedSlice()) : of(type, call, fields);
    }

    void release() {
        data.release();
    }

    /** Returns the length of everything but the data. */
    int headBytes() {
        return HEAD_BYTES + fields.size();
    }

    /** Appends everything but the data to a buffer that has room for it. */
    void writeHead(ByteBuf out) {
        out.writeByte(type.getNumber()).writeInt(call).writeInt(fields.size()).writeInt(data.readableBytes());
        fields.copyTo(out.nioBuffer(out.writerIndex(), fields.size()));
        out.writerIndex(out.writerIndex() + fields.size());
    }

    /**
     * Cuts a stream of bytes into frames. It copies the data of each frame into a buffer of that size: a slice would keep the data of other
     * calls in memory while its own reader is slow. Not thread-safe.
     */
    static final class Decoder {

        interface Sink {
            void accept(BulkFrame frame) throws IOException;
        }

        private final ByteBuf head =
                Unpooled.wrappedBuffer(new byte[HEAD_BYTES]).clear();
        private ByteBuf fields = Unpooled.EMPTY_BUFFER;
        private ByteBuf data = Unpooled.EMPTY_BUFFER;

        /**
         * Consumes all bytes.
         *
         * @throws ProtocolException if they are no frames
         */
        void decode(ByteBuf in, Sink sink) throws IOException {
            while (in.isReadable()) {
                if (head.isWritable()) {
                    if (!fill(head, in)) {
                        return;
                    }
                    fields = Unpooled.wrappedBuffer(new byte[length(5, MAX_FIELDS_BYTES)])
                            .clear();
                    int length = length(9, MAX_DATA_BYTES);
                    data = length == 0 ? Unpooled.EMPTY_BUFFER : BulkMessage.BUFFERS.directBuffer(length, length);
                }
                if (fill(fields, in) && fill(data, in)) {
                    emit(sink);
                }
            }
        }

        /** Returns whether the target is full. */
        private static boolean fill(ByteBuf target, ByteBuf in) {
            if (target.isWritable()) {
                target.writeBytes(in, Math.min(target.writableBytes(), in.readableBytes()));
            }
            return !target.isWritable();
        }

        private int length(int offset, int max) throws ProtocolException {
            long length = head.getUnsignedInt(offset);
            if (length > max) {
                throw new ProtocolException(
                        "a part of a frame has " + length + " bytes; at most " + max + " are allowed");
            }
            return (int) length;
        }

        private void emit(Sink sink) throws IOException {
            BulkFrameType type = BulkFrameType.forNumber(head.getByte(0));
            if (type == null) {
                throw new ProtocolException("a frame has the unknown type " + head.getByte(0));
            }
            BulkFrame frame =
                    new BulkFrame(type, head.getInt(1), UnsafeByteOperations.unsafeWrap(fields.array()), data);
            head.clear();
            fields = Unpooled.EMPTY_BUFFER;
            data = Unpooled.EMPTY_BUFFER;
            try {
                sink.accept(frame);
            } finally {
                frame.release();
            }
        }

        /** Releases an incomplete frame. */
        void close() {
            data.release();
            data = Unpooled.EMPTY_BUFFER;
        }
    }
}
