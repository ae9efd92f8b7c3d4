package io.moorage.protocol.bulk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.moorage.protocol.v1.WriteExtentRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BulkFrameTest {

    @Property(tries = 100, seed = "1")
    void framesInPiecesOfAnySizeAreDecoded(@ForAll @IntRange(min = 1, max = 40_000) int piece, @ForAll long seed)
            throws IOException {
        Random random = new Random(seed);
        List<WriteExtentRequest> sent = new ArrayList<>();
        ByteBuf stream = Unpooled.buffer();
        for (int call = 0; call < 5; call++) {
            byte[] data = new byte[random.nextBoolean() ? 0 : random.nextInt(50_000)];
            random.nextBytes(data);
            WriteExtentRequest.Builder fields = WriteExtentRequest.newBuilder();
            if (random.nextBoolean()) {
                fields.addBlockCrc32C(random.nextInt());
            }
            BulkFrame.ofMessage(call, new BulkMessage<>(fields.build(), Unpooled.wrappedBuffer(data)))
                    .writeHead(stream);
            stream.writeBytes(data);
            sent.add(fields.setData(ByteString.copyFrom(data)).build());
        }

        List<WriteExtentRequest> received = new ArrayList<>();
        List<ByteBuf> buffers = new ArrayList<>();
        BulkFrame.Decoder decoder = new BulkFrame.Decoder();
        while (stream.isReadable()) {
            decoder.decode(stream.readSlice(Math.min(piece, stream.readableBytes())), frame -> {
                assertThat(frame.call()).isEqualTo(received.size());
                BulkMessage<WriteExtentRequest> message = frame.toMessage(BulkMethods.WRITE.getRequestMarshaller());
                received.add(message.fields().toBuilder()
                        .setData(ByteString.copyFrom(message.data().nioBuffer()))
                        .build());
                if (message.data().isReadable()) {
                    buffers.add(message.data().retain());
                }
            });
        }

        assertThat(received).isEqualTo(sent);
        assertThat(buffers).as("the decoder keeps no reference").allMatch(ByteBuf::release);
    }

    @ParameterizedTest
    @CsvSource({
        "99, 0, 0, unknown type 99",
        "3, 16777217, 0, 16777217 bytes",
        "3, 0, 2097153, 2097153 bytes",
        "3, 0, -1, 4294967295 bytes"
    })
    void malformedHeadIsRefused(int type, int fields, int data, String message) {
        ByteBuf head =
                Unpooled.buffer().writeByte(type).writeInt(1).writeInt(fields).writeInt(data);

        assertThatThrownBy(() -> new BulkFrame.Decoder().decode(head, frame -> {}))
                .isInstanceOf(ProtocolException.class)
                .hasMessageContaining(message);
    }
}
