package io.moorage.operator.common;

import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/** Fits names and label values that contain a user's names into the limits of Kubernetes. What fits is never changed. */
@NullMarked
public final class DerivedNames {
    private static final int MAX_NAME = 253;
    private static final int MAX_LABEL_VALUE = 63;
    private static final int HASH_LENGTH = 12;

    private DerivedNames() {}

    /** Returns the name of an object: a resource's name, shortened if needed, and the whole suffix. */
    public static String name(String name, String suffix) {
        return fit(name, MAX_NAME - suffix.length()) + suffix;
    }

    /** Returns a resource's name as the value of a label. */
    public static String labelValue(String name) {
        return fit(name, MAX_LABEL_VALUE);
    }

    /** Returns 12 hexadecimal digits that tell texts apart. */
    public static String hash(String text) {
        String uuid =
                UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)).toString();
        return uuid.substring(uuid.length() - HASH_LENGTH);
    }

    private static String fit(String name, int maxLength) {
        if (name.length() <= maxLength) {
            return name;
        }
        // No hyphen may follow a dot.
        return name.substring(0, maxLength - HASH_LENGTH - 1).replaceFirst("[.]$", "") + "-" + hash(name);
    }
}
