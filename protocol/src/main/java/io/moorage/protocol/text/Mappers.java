package io.moorage.protocol.text;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import org.jspecify.annotations.NullMarked;

/** Mappers for the JSON that programs write. All modules share them, so they must not be configured. */
@NullMarked
public final class Mappers {
    public static final ObjectMapper JSON = new ObjectMapper();

    /** Ignores unknown fields, such as those that a later release has stored. */
    public static final ObjectMapper LENIENT_JSON =
            new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

    private Mappers() {}
}
