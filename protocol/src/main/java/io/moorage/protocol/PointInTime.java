package io.moorage.protocol;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the times by which users select an earlier state of a volume: {@code 2026-12-17T10:00Z}, or {@code -15m} for 15 minutes ago. */
public final class PointInTime {
    private static final Pattern RELATIVE = Pattern.compile("-(\\d{1,8})([smhd])");
    private static final Pattern ABSOLUTE = Pattern.compile("\\d{4}-\\d\\d-\\d\\dT.*");

    private PointInTime() {}

    /** Whether a text is meant as a time rather than as the name of a snapshot. It may still be malformed. */
    public static boolean isTime(String text) {
        return text.startsWith("-") || ABSOLUTE.matcher(text).matches();
    }

    /** @throws IllegalArgumentException with a message for the user, if the text is not a time */
    public static Instant parse(String text, Instant now) {
        Matcher relative = RELATIVE.matcher(text);
        if (relative.matches()) {
            ChronoUnit unit = switch (relative.group(2)) {
                case "s" -> ChronoUnit.SECONDS;
                case "m" -> ChronoUnit.MINUTES;
                case "h" -> ChronoUnit.HOURS;
                default -> ChronoUnit.DAYS;
            };
            return now.minus(Long.parseLong(relative.group(1)), unit);
        }
        try {
            if (ABSOLUTE.matcher(text).matches()) {
                return OffsetDateTime.parse(text).toInstant();
            }
        } catch (DateTimeParseException e) {
            // Reported below.
        }
        throw new IllegalArgumentException(
                "'" + text + "' is not a time; write it with its zone, as in 2026-12-17T10:00Z,"
                        + " or relative to now, as in -90s, -15m, -2h or -7d");
    }
}
