package io.moorage.sdk.model;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Completes an upload in parts.
 *
 * @param versions of the parts 1, 2 and so on, as their answers have named them
 */
@NullMarked
public record FileParts(List<String> versions) {
    /**
     * The answer to the beginning of an upload, or to a part.
     *
     * @param upload the id of the upload
     * @param version that this request has written
     */
    public record Step(String upload, @AsText long version) {}
}
