package io.moorage.sdk.model;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A record with the value of a key, which JSON carries as text if it is UTF-8, and else in base64. */
@NullMarked
public interface WithValue {
    @Nullable
    String value();

    @Nullable
    String valueBase64();

    /** Whether the answer has included the value. */
    default boolean hasValue() {
        return value() != null || valueBase64() != null;
    }

    /**
     * Returns the value.
     *
     * @throws IllegalStateException unless {@link #hasValue}
     */
    default byte[] bytes() {
        String text = value();
        String encoded = valueBase64();
        if (text != null) {
            return utf8(text);
        }
        if (encoded == null) {
            throw new IllegalStateException("the answer has no value: " + this);
        }
        return Base64.getDecoder().decode(encoded);
    }

    /** Returns {@link #bytes} as UTF-8. */
    default String text() {
        String text = value();
        return text != null ? text : new String(bytes(), StandardCharsets.UTF_8);
    }

    static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }
}
