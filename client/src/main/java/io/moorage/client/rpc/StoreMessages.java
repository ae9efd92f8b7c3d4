package io.moorage.client.rpc;

import io.moorage.protocol.ByteSize;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Rewords refusals of a group's state machine for users: times as dates, sizes with units, advice that names the setting.
 *
 * <p>The storage nodes cannot word them differently. They keep each refusal for retries, so its text is part of the replicated state and
 * its hash, and replicas of different builds must write the same bytes. For the same reason the patterns here stay valid.
 */
@NullMarked
public final class StoreMessages {
    /** @param end matches the end of a message, because keys that users choose come before it */
    private record Rule(Pattern end, Function<MatchResult, String> replacement) {
        Rule(String end, Function<MatchResult, String> replacement) {
            this(Pattern.compile(end.replace("#", "(-?\\d{1,19})") + "\\z"), replacement);
        }
    }

    /** In the patterns, # stands for a number. */
    private static final List<Rule> RULES = List.of(
            new Rule(
                    "retained until # ms since the epoch: wait, or bypass governance",
                    found -> "retained until " + date(found, 1)
                            + ": wait, or bypass governance with the S3 header x-amz-bypass-governance-retention"),
            new Rule(
                    "retained until # ms since the epoch(, [a-z ,]+)",
                    found -> "retained until " + date(found, 1) + found.group(2)),
            new Rule(
                    "^retain_until_ms is #, which is not after the group's time #; give a time in the future",
                    found -> "the retention would end at " + date(found, 1) + ", and it is " + date(found, 2)
                            + " already; give a time in the future"),
            new Rule(
                    "^volume '([^']+)' holds # of at most # bytes; # more do not fit: delete something or raise quota.bytes",
                    found -> "volume '" + found.group(1) + "' holds " + size(found, 2) + " of at most " + size(found, 3)
                            + "; " + size(found, 4) + " more do not fit: " + quotaAdvice(found.group(1))),
            new Rule(
                    "^volume '([^']+)' holds (\\d+ of at most \\d+ entries[^:]*: delete something or raise quota.entries)",
                    found -> found.group() + " (`moorage volume set " + found.group(1)
                            + " --quota-entries N`; on Kubernetes, the `maxEntries` of the Volume)"),
            new Rule(
                    "would have # bytes in # extents; at most # bytes and # extents are allowed",
                    found -> "would have " + size(found, 1) + " in " + found.group(2) + " extents; at most "
                            + size(found, 3) + " and " + found.group(4)
                            + " extents are allowed: use fewer or smaller parts"),
            new Rule(
                    "has # bytes in small pieces, as many appends leave them; at most # can be moved(: [a-z ]+)",
                    found -> "has " + size(found, 1) + " in small pieces, as many appends leave them; at most "
                            + size(found, 2) + " can be moved" + found.group(3)),
            new Rule(
                    "must be completed within #(: send it again, in smaller parts)",
                    found -> "must be completed within " + found.group(1) + " minutes" + found.group(2)),
            new Rule(
                    "set spec.mountable of its Volume, or (run `moorage volume set \\S+ --mountable`)",
                    found -> found.group(1) + "; on Kubernetes, set `mountable` in the Volume"),
            new Rule("^the time to live of a lease is # ms; it must be # to #", found -> found.group() + " ms"));

    private StoreMessages() {}

    /** Returns a message of a storage node as users should read it; most stay as they are. */
    static String reword(String message) {
        for (Rule rule : RULES) {
            Matcher found = rule.end().matcher(message);
            if (found.find()) {
                return message.substring(0, found.start()) + rule.replacement().apply(found);
            }
        }
        return message;
    }

    /** Returns the remedy for a volume whose quota of bytes is used up. */
    public static String quotaAdvice(String volume) {
        return "delete files or their noncurrent versions, or raise quota.bytes (`moorage volume set " + volume
                + " --quota SIZE`; on Kubernetes, the `size` of the Volume)";
    }

    private static String date(MatchResult found, int group) {
        return Instant.ofEpochMilli(Long.parseLong(found.group(group))).toString();
    }

    private static String size(MatchResult found, int group) {
        return ByteSize.format(Long.parseLong(found.group(group)));
    }
}
