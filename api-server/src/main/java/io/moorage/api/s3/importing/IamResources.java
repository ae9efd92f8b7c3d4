package io.moorage.api.s3.importing;

import io.moorage.api.s3.auth.PolicyPatterns;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Rewrites the resources of a MinIO policy, without their "arn:aws:s3:::" (github.com/minio/pkg, policy/resource.go).
 *
 * <p>MinIO asks about a bucket as "BUCKET/", so that {@code photos/*} covers the bucket, and {@code *-logs} covers none. A pattern also
 * matches a resource that equals it but for a final slash. Our patterns do neither, so each level of actions gets patterns of its own.
 */
@NullMarked
final class IamResources {
    /** What an action is about. */
    enum Level {
        SERVICE,
        BUCKET,
        OBJECT,
        /** An object, although MinIO asks about its bucket. */
        OBJECT_BY_BUCKET
    }

    /**
     * What a wildcard matches in a renamed bucket only because of its new name.
     *
     * @param bucket the name in MinIO
     */
    record Surplus(String bucket, String pattern) {}

    record Renamed(Set<String> patterns, List<Surplus> surplus) {}

    private IamResources() {}

    /**
     * Returns our patterns for the requests of a level that one of MinIO's matches.
     *
     * @param mayWiden whether matching more is the safe side
     */
    static Stream<String> translate(String pattern, Level level, boolean mayWiden) {
        return switch (level) {
            case SERVICE -> Stream.of("*").filter(all -> PolicyPatterns.matches(pattern, "/"));
            case BUCKET -> buckets(pattern);
            case OBJECT -> objects(pattern);
            // A wildcard within the bucket's name could also match a part of the key.
            case OBJECT_BY_BUCKET ->
                buckets(pattern)
                        .filter(bucket -> mayWiden || !hasWildcard(withoutFinalStars(bucket)))
                        .map(bucket -> bucket + "/*");
        };
    }

    private static Stream<String> buckets(String pattern) {
        String start = withoutFinalStars(pattern);
        boolean endsWithStar = !start.equals(pattern);
        // The slash after the name is matched by a final star, or else by the last character before it.
        return Stream.of(
                        endsWithStar || !hasWildcard(pattern) ? pattern : "",
                        start.endsWith("/") || start.endsWith("?") ? start.substring(0, start.length() - 1) : "")
                .filter(bucket -> !bucket.isEmpty() && !bucket.contains("/"));
    }

    private static Stream<String> objects(String pattern) {
        if (hasWildcard(pattern)) {
            return Stream.of(pattern);
        }
        int slash = pattern.indexOf('/');
        if (slash < 0 || slash == pattern.length() - 1) {
            return Stream.empty();
        }
        return pattern.endsWith("/") ? Stream.of(pattern) : Stream.of(pattern, pattern + "/");
    }

    /**
     * Returns patterns that match in each renamed bucket what the given ones matched under its former name.
     *
     * @param renamed new names by former ones
     */
    static Renamed rename(List<String> patterns, Level level, Map<String, String> renamed) {
        Set<String> result = new TreeSet<>();
        List<Surplus> surplus = new ArrayList<>();
        for (String pattern : patterns) {
            String bucket = pattern.contains("/") ? pattern.substring(0, pattern.indexOf('/')) : pattern;
            if (hasWildcard(bucket)) {
                result.add(pattern);
            } else if (renamed.containsKey(bucket) || !renamed.containsValue(bucket)) {
                result.add(renamed.getOrDefault(bucket, bucket) + pattern.substring(bucket.length()));
            }
        }
        Set<String> added = new TreeSet<>();
        renamed.forEach((former, next) -> {
            List<String> wanted = ends(patterns.stream(), level, former);
            List<String> present = ends(result.stream(), level, next);
            lacking(wanted, present).forEach(end -> added.add(next + end));
            lacking(present, wanted).forEach(end -> surplus.add(new Surplus(former, next + end)));
        });
        result.addAll(added);
        return new Renamed(result, surplus);
    }

    /** Whether one of our patterns matches a bucket, or something in it. */
    static boolean touches(String pattern, String bucket) {
        return PolicyPatterns.matches(pattern, bucket)
                || PolicyPatterns.remainders(pattern, bucket + "/").findAny().isPresent();
    }

    /** Returns what the patterns match after the name of a bucket: "" for the bucket itself, or a slash and a pattern of keys. */
    private static List<String> ends(Stream<String> patterns, Level level, String bucket) {
        Stream<String> ends = level == Level.OBJECT || level == Level.OBJECT_BY_BUCKET
                ? patterns.flatMap(pattern -> PolicyPatterns.remainders(pattern, bucket + "/"))
                        .filter(keys -> !keys.isEmpty())
                        .map(keys -> "/" + keys)
                : patterns.filter(pattern -> PolicyPatterns.matches(pattern, bucket))
                        .map(pattern -> "");
        return ends.distinct().toList();
    }

    private static Stream<String> lacking(List<String> ends, List<String> others) {
        return ends.stream().filter(end -> !others.contains(end) && !others.contains("/*"));
    }

    private static boolean hasWildcard(String pattern) {
        return pattern.contains("*") || pattern.contains("?");
    }

    private static String withoutFinalStars(String pattern) {
        int end = pattern.length();
        while (end > 0 && pattern.charAt(end - 1) == '*') {
            end--;
        }
        return pattern.substring(0, end);
    }
}
