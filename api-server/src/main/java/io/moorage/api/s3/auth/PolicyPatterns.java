package io.moorage.api.s3.auth;

import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The patterns of policies, in which '*' stands for any characters, also slashes, and '?' for one. */
@NullMarked
public final class PolicyPatterns {
    private PolicyPatterns() {}

    public static boolean matches(String pattern, String text) {
        return PolicyCondition.matchesWildcards(pattern, text);
    }

    /** Returns the ends of a pattern that can remain after it has matched a text. A '*' that has matched can match more. */
    public static Stream<String> remainders(String pattern, String text) {
        return PolicyCondition.matchesSomeWith(pattern, text)
                ? IntStream.rangeClosed(1, pattern.length())
                        .filter(end -> matches(pattern.substring(0, end), text))
                        .mapToObj(end -> pattern.substring(pattern.charAt(end - 1) == '*' ? end - 1 : end))
                : Stream.empty();
    }
}
