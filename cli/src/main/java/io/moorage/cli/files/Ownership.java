package io.moorage.cli.files;

import io.moorage.sdk.model.FileInfo;
import io.moorage.sdk.model.PosixOwner;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The owner and the extended attributes of a file, named as the REST API names them.
 *
 * @param attributes values in base64, by names that begin with "user."
 */
@NullMarked
public record Ownership(long uid, long gid, Map<String, String> attributes) {

    /** Reads the member {@code posix} of an entry; empty if the volume is not mountable. */
    static Optional<Ownership> of(FileInfo entry) {
        return Optional.ofNullable(entry.posix())
                .map(posix -> new Ownership(
                        posix.uid(), posix.gid(), Objects.requireNonNullElse(posix.attributes(), Map.of())));
    }

    PosixOwner toOwner() {
        return new PosixOwner(uid, gid, attributes);
    }

    Ownership withoutAttributes() {
        return new Ownership(uid, gid, Map.of());
    }
}
