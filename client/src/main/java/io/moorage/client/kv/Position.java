package io.moorage.client.kv;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A position in a volume's change feed: after one change. The same on all replicas, forever. Written as "version"
 * (after all changes of that version) or "version-ordinal".
 *
 * @param ordinal of the change within its version; -1 = after all of them
 */
public record Position(long version, int ordinal) {
    private static final int WHOLE = -1;
    private static final Pattern TEXT = Pattern.compile("(\\d{1,18})(?:-(\\d{1,9}))?");

    /** Before the first change. */
    public static final Position START = after(0);

    /** Returns the position after all changes of a version. */
    public static Position after(long version) {
        return new Position(version, WHOLE);
    }

    /** @throws IllegalArgumentException if it is not the text of a position */
    public static Position parse(String text) {
        Matcher matcher = TEXT.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException(
                    "position '" + text + "' must be a version, or a version and an ordinal such as 8192-3");
        }
        return new Position(
                Long.parseLong(matcher.group(1)),
                matcher.group(2) == null ? WHOLE : Integer.parseInt(matcher.group(2)));
    }

    /** Whether a volume can have this position: it has reached the version, and no change of it is older than itself. */
    public boolean canBeOf(Kv.Origin origin) {
        return version <= origin.appliedVersion() && (ordinal == WHOLE || version >= origin.firstVersion());
    }

    @Override
    public String toString() {
        return ordinal == WHOLE ? Long.toString(version) : version + "-" + ordinal;
    }
}
