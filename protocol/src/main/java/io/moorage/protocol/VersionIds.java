package io.moorage.protocol;

import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.VersionSelector;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The ids by which S3 names the versions of a key. A version keeps its id when it is imported, restored or replicated. */
@NullMarked
public final class VersionIds {
    /** The id of the version that was written while versioning was not enabled. */
    public static final String NULL = "null";

    /** Amazon allows 1024 bytes that are safe in a URL. Its older ids also have + and /. */
    private static final Pattern VALID = Pattern.compile("[A-Za-z0-9._~+/=:-]{1,1024}");

    private VersionIds() {}

    public static String of(Entry entry) {
        if (!entry.getVersioned()) {
            return NULL;
        }
        return entry.getVersionId().isEmpty() ? Long.toUnsignedString(entry.getVersion()) : entry.getVersionId();
    }

    /** Whether a version can have this id. */
    public static boolean isValid(String id) {
        return VALID.matcher(id).matches();
    }

    /** Selects the version with an id. */
    public static VersionSelector selector(String id) {
        return id.equals(NULL)
                ? VersionSelector.newBuilder().setNullVersion(true).build()
                : VersionSelector.newBuilder().setId(id).build();
    }
}
