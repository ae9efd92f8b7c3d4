package io.moorage.protocol.bulk;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.Status;
import io.moorage.it.fuzz.FuzzTarget;
import io.moorage.protocol.v1.BulkFrameType;
import io.moorage.protocol.v1.WriteExtentRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The frames of a bulk connection, and the messages and statuses in them. Only an IOException refuses them. The frames, written again, are
 * the bytes that were read, in whatever pieces those arrive. The decoder keeps no buffer.
 */
@NullMarked
public final class BulkFramesTarget implements FuzzTarget {

    @Override
    public List<byte[]> seeds() {
        Metadata trailers = new Metadata();
        trailers.put(Metadata.Key.of("error-bin", Metadata.BINARY_BYTE_MARSHALLER), new byte[] {8, 1});
        WriteExtentRequest write =
                WriteExtentRequest.newBuilder().addBlockCrc32C(7).build();
        return List.of(
                stream(
                        BulkFrame.of(
                                BulkFrameType.BULK_FRAME_TYPE_OPEN,
                                1,
                                ByteString.copyFromUtf8(BulkMethods.WRITE.getFullMethodName())),
                        BulkFrame.ofMessage(1, new BulkMessage<>(write, Unpooled.wrappedBuffer(new byte[20]))),
                        BulkFrame.of(BulkFrameType.BULK_FRAME_TYPE_HALF_CLOSE, 1)),
                stream(
                        BulkFrame.of(BulkFrameType.BULK_FRAME_TYPE_HEARTBEAT, 0),
                        BulkFrame.ofStatus(1, Status.NOT_FOUND.withDescription("no extent"), trailers)));
    }

    private static byte[] stream(BulkFrame... frames) {
        ByteBuf out = Unpooled.buffer();
        Arrays.stream(frames).forEach(frame -> write(frame, out));
        return ByteBufUtil.getBytes(out);
    }

    private static void write(BulkFrame frame, ByteBuf out) {
        frame.writeHead(out);
        out.writeBytes(ByteBufUtil.getBytes(frame.data()));
    }

    @Override
    public boolean check(byte[] input) {
        byte[] written = decodeAndWrite(input, input.length);
        assertThat(written).isEqualTo(Arrays.copyOf(input, written.length));
        assertThat(decodeAndWrite(input, 1 + input.length % 17)).as("in pieces").isEqualTo(written);
        return written.length == input.length;
    }

    /** Returns the frames up to the first that is incomplete or refused. */
    private static byte[] decodeAndWrite(byte[] input, int pieceBytes) {
        ByteBuf in = Unpooled.wrappedBuffer(input);
        ByteBuf out = Unpooled.buffer();
        List<ByteBuf> buffers = new ArrayList<>();
        BulkFrame.Decoder decoder = new BulkFrame.Decoder();
        try {
            while (in.isReadable()) {
                decoder.decode(in.readSlice(Math.min(pieceBytes, in.readableBytes())), frame -> {
                    if (frame.data().isReadable()) {
                        buffers.add(frame.data().retain());
                    }
                    parseFields(frame);
                    write(frame, out);
                });
            }
        } catch (IOException e) {
            assertThat(e).as("ends the connection, and says why").message().isNotBlank();
        } finally {
            decoder.close();
        }
        assertThat(buffers).as("the decoder keeps no reference").allMatch(ByteBuf::release);
        return ByteBufUtil.getBytes(out);
    }

    /** The number of the call chooses the type of its messages. */
    private static void parseFields(BulkFrame frame) throws IOException {
        if (frame.type() == BulkFrameType.BULK_FRAME_TYPE_CLOSE) {
            Metadata trailers = new Metadata();
            Status status = frame.toStatus(trailers);
            assertThat(BulkFrame.ofStatus(1, status, trailers).toStatus(new Metadata()))
                    .hasToString(status.toString());
        } else if (frame.type() == BulkFrameType.BULK_FRAME_TYPE_MESSAGE) {
            Object message = switch (frame.call() & 3) {
                case 0 -> frame.toMessage(BulkMethods.WRITE.getResponseMarshaller());
                case 1 -> frame.toMessage(BulkMethods.WRITE.getRequestMarshaller());
                case 2 -> frame.toMessage(BulkMethods.READ.getResponseMarshaller());
                default -> frame.toMessage(BulkMethods.READ.getRequestMarshaller());
            };
            assertThat(message).isNotNull();
        }
    }
}
