package io.moorage.cli.terminal;

import io.moorage.protocol.ByteSize;
import io.moorage.protocol.config.WholeNumbers;
import io.moorage.protocol.text.DurationText;
import io.moorage.protocol.text.NumberText;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses and formats sizes, durations and counts as people write them; see also {@link ByteSize#format}. */
public final class Units {
    private Units() {}

    /**
     * Returns the bytes of 10GiB or 10G (powers of 1024), 10GB (powers of 1000), or 1024.
     *
     * @param option name of the option, for the message
     * @throws Failure if the text is not a size
     */
    public static long parseSize(String option, String text) {
        try {
            return ByteSize.parse(text);
        } catch (NumberFormatException | ArithmeticException e) {
            throw Failure.usage(option + " " + e.getMessage());
        }
    }

    /** Parses what {@link DurationText} does; a number alone is seconds. */
    public static Duration parseDuration(String text) {
        try {
            return DurationText.parse(text, ChronoUnit.SECONDS);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }

    /** Parses a whole number from {@code -max - 1} to {@code max}. */
    public static long parseWhole(String text, long max) {
        try {
            return NumberText.parseWhole(text, -max - 1, max);
        } catch (NumberFormatException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }

    /** Parses a size into MiB; a number alone is MiB. */
    public static final class Mebibytes implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            try {
                return (int) WholeNumbers.parse("MiB", text, 0, Integer.MAX_VALUE);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(e.getMessage());
            }
        }
    }

    /** Formats a duration, as in "0.4 s", "2 min 5 s" or "1 h 10 min". */
    public static String duration(Duration time) {
        long seconds = time.toSeconds();
        if (seconds < 60) {
            return String.format(Locale.ROOT, "%.1f s", time.toMillis() / 1000.0);
        }
        return seconds < 3600
                ? seconds / 60 + " min " + seconds % 60 + " s"
                : seconds / 3600 + " h " + seconds / 60 % 60 + " min";
    }

    /** Formats a count, as in "1 file" or "2 files". */
    public static String count(long number, String singular, String plural) {
        return number + " " + (number == 1 ? singular : plural);
    }
}
