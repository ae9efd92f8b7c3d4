package io.moorage.api.security;

import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Made-up keys that stand for all keys of a pattern. Each wildcard is filled with a character of Unicode's private use area, which no rule
 * names. So a rule matches the sample only if it matches the whole pattern, and the {@link Authorizer} can judge a directory of any size
 * by a few keys.
 */
@NullMarked
public final class SampleKeys {
    /** Fills a '*'. */
    public static final String ANY = "\uE000";

    /** Fills a '?'. */
    public static final String ONE = "\uE001";

    /** More than the question marks that a rule plausibly has in a row. */
    private static final int LONG_FILLING = 40;

    private SampleKeys() {}

    /** Returns the sample for the keys in a directory that no rule singles out. */
    public static String typicalIn(String directory) {
        return directory + ANY;
    }

    /** Returns the keys to ask about for a sample. A rule with '?' can tell a short filling from a long one. */
    static Stream<String> fillings(String sample) {
        return Stream.of(sample, sample.replace(ANY, ANY.repeat(LONG_FILLING))).distinct();
    }

    /** Returns the pattern that a sample stands for. */
    static String patternOf(String sample) {
        return sample.replace(ANY, "*").replace(ONE, "?");
    }
}
