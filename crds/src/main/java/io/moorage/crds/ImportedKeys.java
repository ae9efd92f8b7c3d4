package io.moorage.crds;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The rules for an access key that a user brings from another store. They admit every key that MinIO and Ceph generate. */
@NullMarked
public final class ImportedKeys {
    /** Entry of the Secret with the id of the key. */
    public static final String ID = "accessKeyId";

    /** Entry of the Secret with the secret of the key. */
    public static final String SECRET = "secretAccessKey";

    private ImportedKeys() {}

    /** Returns why a key cannot be used, without showing its secret. */
    public static Optional<String> findProblem(String id, String secret) {
        return findProblem(ID, id, SECRET, secret);
    }

    /** Like {@link #findProblem(String, String)}, for a key whose parts the user has given under other names. */
    public static Optional<String> findProblem(String idName, String id, String secretName, String secret) {
        if (!id.matches("[A-Za-z0-9._@+-]{3,128}")) {
            return Optional.of(idName + " '" + id + "' must have 3 to 128 letters, digits and characters of ._@+-");
        }
        // U+FFFD stands for bytes that were not UTF-8, with which no client could sign.
        if (!secret.matches("[^\\p{Cc}\\p{Zl}\\p{Zp}\\uFEFF\\uFFFD]{1,128}")
                || secret.getBytes(StandardCharsets.UTF_8).length < 8) {
            return Optional.of(secretName + " must have 8 to 128 printable characters, in one line of UTF-8");
        }
        return Optional.empty();
    }
}
