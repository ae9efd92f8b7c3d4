package io.moorage.sdk.model;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The volumes, users and keys with the most traffic on one API server in the last 30 to 60 s. */
@NullMarked
public record BusiestNames(List<Named> volumes, List<Named> users, List<Key> keys) {
    /** The traffic of a volume or a user. */
    public record Named(String name, double requestsPerSecond, long bytesPerSecond) {}

    /** The traffic of a key that the caller may list and read. */
    public record Key(String volume, String key, double requestsPerSecond, long bytesPerSecond) {}
}
