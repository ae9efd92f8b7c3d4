package io.moorage.backup;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Reads the encodings that only earlier releases wrote into backups and replica buckets, with one function for each. */
@NullMarked
public final class OldBackups {
    private static final Pattern ESCAPE = Pattern.compile("%([0-9A-F]{2})");

    private OldBackups() {}

    /** Returns the part of a key for a node that has no exact name. The first backups had none, and escaped every {@code %} instead. */
    static String partOfKey(String name) {
        if (name.equals("%empty")) {
            return "";
        }
        String rest = name.endsWith("%dir") ? name.substring(0, name.length() - "%dir".length()) : name;
        return ESCAPE.matcher(rest)
                .replaceAll(
                        escape -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(escape.group(1), 16))));
    }

    /** Returns the reasons by key from the field "keys" of a replica bucket's marker, which had them before the lists of unsent keys. */
    public static Map<String, String> refusedKeys(JsonNode marker) {
        Map<String, String> reasons = new LinkedHashMap<>();
        marker.path("keys").forEachEntry((key, reason) -> reasons.put(key, reason.asText()));
        reasons.remove("");
        return reasons;
    }
}
