package io.moorage.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import org.jspecify.annotations.NullMarked;

/** Something of a source that an import cannot carry over. The import waits until the user skips or renames it. */
@NullMarked
public record ImportObstacle(
        @JsonPropertyDescription("Name for spec.skip, such as bucket:system or object:share/.snapshot/a.")
        String id,

        @JsonPropertyDescription("Why it cannot be carried over, and what skipping it means.")
        String reason) {}
