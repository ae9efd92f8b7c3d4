package io.moorage.admin.jobs;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The obstacles that the user of an import accepts: their ids, in which a final * stands for any text. */
@NullMarked
public record Skips(List<String> patterns) {
    /** The id of the obstacle that the users cannot be read. Skipping it leaves out all users. */
    public static final String ALL_USERS = "user:*";

    public boolean covers(String id) {
        for (String pattern : patterns) {
            if (pattern.endsWith("*") ? id.regionMatches(0, pattern, 0, pattern.length() - 1) : id.equals(pattern)) {
                return true;
            }
        }
        return false;
    }
}
