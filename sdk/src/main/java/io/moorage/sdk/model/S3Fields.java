package io.moorage.sdk.model;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The headers and tags that S3 stores with an object, besides its content type and its metadata.
 *
 * @param headers by names in lower case, such as cache-control
 * @param latin1 names of the headers that S3 returns in Latin-1 instead of UTF-8
 * @param incomplete whether the object has headers or tags that the caller may not read
 * @param encrypted whether the object has SSE-S3 or SSE-KMS. Like {@code incomplete}, this is only part of answers
 */
@NullMarked
public record S3Fields(
        Map<String, String> headers,
        List<String> latin1,
        Map<String, String> tags,
        boolean incomplete,
        boolean encrypted) {
    public static final S3Fields NONE = new S3Fields(Map.of(), List.of(), Map.of());

    /** Describes the fields that a write stores. Its headers may include a content-type that is not ASCII. */
    public S3Fields(Map<String, String> headers, List<String> latin1, Map<String, String> tags) {
        this(headers, latin1, tags, false, false);
    }
}
