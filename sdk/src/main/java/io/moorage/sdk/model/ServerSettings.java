package io.moorage.sdk.model;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The effective configuration of an API server.
 *
 * @param changeable the keys that can change while the server runs
 */
@NullMarked
public record ServerSettings(Map<String, @Nullable Object> values, List<String> changeable) {
    /** The release of the server. */
    public record Version(String version) {}

    /** A path that signs a browser in to the console, once. */
    public record ConsoleLink(String path, String user, long validSeconds) {}
}
