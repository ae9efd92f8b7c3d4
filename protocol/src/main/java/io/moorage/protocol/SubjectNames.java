package io.moorage.protocol;

import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Reviews the names in {@code spec.subjects} of a StorageUser, for the operator and for the API server. */
@NullMarked
public final class SubjectNames {
    private SubjectNames() {}

    /** Describes the mistake if a name is meant as a pattern. */
    public static Optional<String> findWildcard(String name) {
        return name.contains("*")
                ? Optional.of(
                        "the subject '" + name
                                + "' matches only that very name, because spec.subjects has no wildcards; list each name, or a group")
                : Optional.empty();
    }
}
