package io.moorage.backup;

import java.util.Locale;

/**
 * File names for the parts of keys. Most keys are paths already. The others get a {@code %}: names that file systems do not have, such as
 * {@code ..} or none at all, characters that they forbid, and directories for which a name is taken or which are too long.
 */
final class KeyNames {
    /** Names of directories that are no part of a key, but hold a portion of a long directory, begin with this. */
    static final String PORTION = "%part-";

    /** Ends the name of a directory if a file of that name is next to it. */
    static final String BESIDE_FILE = "%dir";

    private static final String EMPTY = "%empty";

    private KeyNames() {}

    /** @param part of a key, between two "/" */
    static String encode(String part) {
        if (part.isEmpty()) {
            return EMPTY;
        }
        boolean isDots = part.equals(".") || part.equals("..");
        StringBuilder name = new StringBuilder(part.length());
        for (int i = 0; i < part.length(); i++) {
            char c = part.charAt(i);
            if (isDots || c < ' ' || c == 0x7f || c == '%' || c == '\\' || c == '"') {
                name.append(String.format(Locale.ROOT, "%%%02X", (int) c));
            } else {
                name.append(c);
            }
        }
        return name.toString();
    }

    static String decode(String name) {
        if (name.equals(EMPTY)) {
            return "";
        }
        String rest = name.endsWith(BESIDE_FILE) ? name.substring(0, name.length() - BESIDE_FILE.length()) : name;
        StringBuilder part = new StringBuilder(rest.length());
        for (int i = 0; i < rest.length(); i++) {
            char c = rest.charAt(i);
            if (c == '%') {
                part.append((char) Integer.parseInt(rest.substring(i + 1, i + 3), 16));
                i += 2;
            } else {
                part.append(c);
            }
        }
        return part.toString();
    }
}
