package io.moorage.crds;

import io.fabric8.kubernetes.client.http.AsyncBody;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.Interceptor;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Rewrites the events of HTTP watches to ASCII, which is all that Fabric8 decodes correctly
 * (docs/development/upstream/fabric8.md). JSON has other characters only within strings, where an escape means the same.
 */
@NullMarked
final class AsciiWatches implements Interceptor {
    @Override
    public AsyncBody.Consumer<List<ByteBuffer>> consumer(
            AsyncBody.Consumer<List<ByteBuffer>> consumer, HttpRequest request) {
        String query = request.uri().getRawQuery();
        if (query == null || !("&" + query + "&").contains("&watch=true&")) {
            return consumer;
        }
        Escaper escaper = new Escaper();
        return (buffers, body) ->
                consumer.consume(buffers.stream().map(escaper::escape).toList(), body);
    }

    /** Escapes one response, whose buffers may end within a character. Not thread-safe. */
    static final class Escaper {
        private final CharsetDecoder decoder =
                StandardCharsets.UTF_8.newDecoder().onMalformedInput(CodingErrorAction.REPLACE);
        /** The first bytes of a character whose others have not arrived. */
        private ByteBuffer pending = ByteBuffer.allocate(0);

        ByteBuffer escape(ByteBuffer next) {
            ByteBuffer bytes = ByteBuffer.allocate(pending.remaining() + next.remaining());
            bytes.put(pending).put(next).flip();
            CharBuffer characters = CharBuffer.allocate(bytes.remaining());
            decoder.decode(bytes, characters, false);
            pending = bytes;
            StringBuilder ascii = new StringBuilder(characters.position());
            for (characters.flip(); characters.hasRemaining(); ) {
                char c = characters.get();
                if (c < 0x80) {
                    ascii.append(c);
                } else {
                    ascii.append("\\u").append(HexFormat.of().toHexDigits(c));
                }
            }
            return ByteBuffer.wrap(ascii.toString().getBytes(StandardCharsets.US_ASCII));
        }
    }
}
