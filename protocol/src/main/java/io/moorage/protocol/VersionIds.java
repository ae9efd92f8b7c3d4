package io.moorage.protocol;

import com.google.common.primitives.Longs;
import io.moorage.protocol.v1.Change;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.VersionSelector;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The ids by which S3 names the versions of a key. A version keeps its id when it is imported, restored or replicated. */
@NullMarked
public final class VersionIds {
    /** The id of the version that was written while versioning was not enabled. */
    public static final String NULL = "null";

    /**
     * Our own ids are numbers, rarely with a suffix. Those of other stores are long: MinIO's have 36 characters, and Amazon allows 1024
     * that are safe in a URL. Its older ids also have + and /.
     */
    private static final Pattern VALID = Pattern.compile("null|[0-9]{1,19}(-[0-9]{1,9})?|[A-Za-z0-9._~+/=:-]{16,1024}");

    private VersionIds() {}

    public static String of(Entry entry) {
        if (!entry.getVersioned()) {
            return NULL;
        }
        return entry.getVersionId().isEmpty() ? Long.toUnsignedString(entry.getVersion()) : entry.getVersionId();
    }

    /** Returns the id of the version that a change with {@code removed_version} has removed. */
    public static String removedBy(Change change) {
        if (!change.getRemovedVersionId().isEmpty()) {
            return change.getRemovedVersionId();
        }
        return change.getRemovedVersion() == 0 ? NULL : Long.toUnsignedString(change.getRemovedVersion());
    }

    /** Returns the id of the version or delete marker that a change has written, unless that is the null version of a file. */
    public static String writtenBy(Change change) {
        return change.getVersionId().isEmpty() ? Long.toUnsignedString(change.getVersion()) : change.getVersionId();
    }

    /** Whether a version can have this id. */
    public static boolean isValid(String id) {
        return VALID.matcher(id).matches();
    }

    /** Returns the log position whose version gets this id by default; 0 if there is none. */
    public static long position(String id) {
        Long number = Longs.tryParse(id);
        return number == null || number < 0 || id.charAt(0) == '0' ? 0 : number;
    }

    /** Selects the version with an id, in every store format. */
    public static VersionSelector selector(String id) {
        return id.equals(NULL)
                ? VersionSelector.newBuilder().setNullVersion(true).build()
                : VersionSelector.newBuilder()
                        .setId(id)
                        .setVersion(position(id))
                        .build();
    }

    /** Whether a selector that is not empty names a version. */
    public static boolean selects(VersionSelector selector, Entry entry) {
        if (selector.hasId()) {
            return of(entry).equals(selector.getId());
        }
        return selector.hasNullVersion() ? !entry.getVersioned() : entry.getVersion() == selector.getVersion();
    }
}
