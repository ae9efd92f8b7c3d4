package io.moorage.backup;

import com.google.common.base.Strings;
import io.moorage.protocol.KeyPrefixes;
import io.moorage.protocol.v1.Entry;
import org.jspecify.annotations.NullMarked;

/**
 * Names one version of a key.
 *
 * <p>The <i>position</i> of a version is its key, U+0000 and its version number with 19 digits. No key has that character, so positions
 * sort by key, and the versions of a key oldest first. The tree of a backup's noncurrent versions has positions in place of keys.
 */
@NullMarked
final class VersionNames {
    private static final char SEPARATOR = 0;
    private static final int DIGITS = 19;
    private static final String QUERY = "?versionId=";

    private VersionNames() {}

    static String position(Entry entry) {
        return entry.getKey() + SEPARATOR + Strings.padStart(Long.toString(entry.getVersion()), DIGITS, '0');
    }

    /** Returns the key of a position. A key is returned as it is. */
    static String keyOf(String position) {
        int end = position.indexOf(SEPARATOR);
        return end < 0 ? position : position.substring(0, end);
    }

    /** Names a noncurrent version for people, as the URL of an S3 request does. */
    static String describe(String key, String id) {
        return key + QUERY + id;
    }

    /** Whether a prefix covers a key, or the key in a result of {@link #describe}. */
    static boolean isCovered(String prefix, String name) {
        int query = name.lastIndexOf(QUERY);
        return KeyPrefixes.covers(prefix, name) || (query >= 0 && prefix.equals(name.substring(0, query)));
    }
}
