package io.moorage.api.http;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A record as JSON. A long text is not kept, because escapes can make it six times as long as the record's strings. It is written once to
 * learn its length, and again to send it.
 */
@NullMarked
final class JsonAnswer {
    static final int MAX_KEPT_BYTES = 512 << 10;

    private final ObjectMapper json;
    private final Record value;
    private final Beginning text = new Beginning();

    private static final class Beginning extends ByteArrayOutputStream {
        long length;

        Beginning() {
            super(0);
        }

        @Override
        public synchronized void write(int oneByte) {
            write(new byte[] {(byte) oneByte}, 0, 1);
        }

        @Override
        public synchronized void write(byte[] bytes, int offset, int added) {
            length += added;
            if (length <= MAX_KEPT_BYTES) {
                super.write(bytes, offset, added);
            } else if (count > 0) {
                buf = new byte[0];
                count = 0;
            }
        }
    }

    JsonAnswer(ObjectMapper json, Record value) throws IOException {
        this.json = json;
        this.value = value;
        json.writeValue(text, value);
    }

    long length() {
        return text.length;
    }

    /** Returns the text, unless it is long. */
    Optional<byte[]> kept() {
        return text.length <= MAX_KEPT_BYTES ? Optional.of(text.toByteArray()) : Optional.empty();
    }

    /** Leaves the stream open, and passes its exceptions on as they are. */
    void writeTo(OutputStream out) throws IOException {
        try {
            json.writer().without(JsonGenerator.Feature.AUTO_CLOSE_TARGET).writeValue(out, value);
        } catch (JsonMappingException e) {
            if (e.getCause() instanceof RuntimeException cause) {
                throw cause;
            }
            throw e;
        }
    }
}
