package io.moorage.sdk.model;

import com.fasterxml.jackson.databind.JsonNode;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The spec of a Volume resource. Its generation changes with it. */
@NullMarked
public record VolumeResource(String namespace, long generation, JsonNode spec) {
    /** Replaces the spec, unless it has changed since this generation. */
    public record Replacement(
            @Omitted @Nullable Long generation,
            @Omitted @Nullable JsonNode spec) {}
}
