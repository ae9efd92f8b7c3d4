package io.moorage.api.feed;

import io.moorage.protocol.PercentCoding;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * One element of a bucket's notification configuration (Amazon S3 user guide, "Event notification types and destinations").
 *
 * @param element name of the XML element with the destination: Queue, Topic or CloudFunction
 * @param arn names a {@link NotificationTarget}
 * @param events such as s3:ObjectCreated:*
 * @param prefix of the keys; may be empty, as may {@code suffix}
 */
@NullMarked
public record NotificationRule(
        String id, String element, String arn, List<String> events, String prefix, String suffix) {
    /** Followed by the name of a target, this is an ARN for it. */
    public static final String ARN_PREFIX = "arn:aws:sqs:us-east-1:000000000000:";

    /** The events that the change feed can tell. */
    public static final List<String> EVENTS = List.of(
            "s3:ObjectCreated:*",
            "s3:ObjectCreated:Put",
            "s3:ObjectCreated:Post",
            "s3:ObjectCreated:Copy",
            "s3:ObjectCreated:CompleteMultipartUpload",
            "s3:ObjectRemoved:*",
            "s3:ObjectRemoved:Delete",
            "s3:ObjectRemoved:DeleteMarkerCreated");

    public NotificationRule {
        events = List.copyOf(events);
    }

    /** Returns the name of the target: the last field of the ARN, or in MinIO's arn:minio:sqs::NAME:webhook the one before it. */
    public String target() {
        String name = arn.startsWith("arn:minio:") ? arn.substring(0, arn.lastIndexOf(':')) : arn;
        return name.substring(name.lastIndexOf(':') + 1).toLowerCase(Locale.ROOT);
    }

    /** AWS takes the values of a filter URL-encoded (user guide, "Object key name filtering"), MinIO as they are. Both match. */
    public boolean selects(String key) {
        return (key.startsWith(prefix) || key.startsWith(decoded(prefix)))
                && (key.endsWith(suffix) || key.endsWith(decoded(suffix)));
    }

    /** Returns both readings of the prefix. */
    public Stream<String> prefixes() {
        return Stream.of(prefix, decoded(prefix));
    }

    private static String decoded(String value) {
        try {
            return PercentCoding.decodeQuery(value);
        } catch (IllegalArgumentException e) {
            return value;
        }
    }

    /** Whether the rule asks for an event such as ObjectCreated:Put. */
    public boolean wants(String event) {
        return events.contains("s3:" + event) || events.contains("s3:" + event.substring(0, event.indexOf(':')) + ":*");
    }
}
