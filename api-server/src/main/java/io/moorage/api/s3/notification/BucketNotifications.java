package io.moorage.api.s3.notification;

import io.moorage.api.errors.Problem;
import io.moorage.api.feed.NotificationRule;
import io.moorage.api.feed.Notifications;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.s3.http.XmlReader;
import io.moorage.api.s3.http.XmlWriter;
import io.moorage.protocol.KeyPrefixes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** GetBucketNotificationConfiguration and PutBucketNotificationConfiguration. Thread-safe. */
@NullMarked
public final class BucketNotifications {
    public static final int MAX_DOCUMENT_BYTES = 64 * 1024;
    public static final int MAX_RULES = 100;
    private static final String ROOT = "NotificationConfiguration";
    private static final String CONFIGURATION = "Configuration";
    private static final List<String> DESTINATIONS = List.of("Topic", "Queue", "CloudFunction");

    private final Notifications notifications;
    private final ImportedNotifications imported;

    public BucketNotifications(Notifications notifications, ImportedNotifications imported) {
        this.notifications = notifications;
        this.imported = imported;
    }

    public void get(S3Exchange exchange, Bucket bucket) throws IOException {
        imported.adopt(bucket.name());
        exchange.respond(200, document(notifications.rules(bucket.name())));
    }

    public void put(S3Exchange exchange, Bucket bucket) throws IOException {
        List<NotificationRule> rules = read(new ByteArrayInputStream(exchange.document(MAX_DOCUMENT_BYTES)));
        if (!rules.isEmpty()) {
            try {
                exchange.http().authorizer().checkHasNoSessionPolicy();
                rules.stream()
                        .flatMap(NotificationRule::prefixes)
                        .forEach(prefix -> exchange.http().authorizer().checkReadsAll(bucket.name(), prefix));
            } catch (Problem e) {
                throw new S3Exception(
                        S3ErrorCode.ACCESS_DENIED,
                        "Notifications need a grant to read and list all keys that they select: " + e.getMessage());
            }
            if (!bucket.hasChangeFeed()) {
                throw new S3Exception(
                        S3ErrorCode.INVALID_BUCKET_STATE,
                        "Notifications need the change feed, which spec.changes.maxCount of the volume turns off; raise it.");
            }
        }
        for (NotificationRule rule : rules) {
            if (!notifications.hasTarget(rule.target())) {
                throw S3Exception.invalidArgument(
                        "Unable to validate the following destination configurations: there is no notification target '"
                                + rule.target()
                                + "'; an administrator creates it with PUT /storage/notification-targets/NAME",
                        rule.element(),
                        rule.arn());
            }
        }
        // A target that stays must not lose the events since the import.
        imported.adopt(bucket.name());
        exchange.http()
                .audit()
                .setChanges(
                        Map.of("notifications", notifications.rules(bucket.name())), Map.of("notifications", rules));
        notifications.replace(bucket.name(), rules, exchange.principal());
        exchange.respond(200);
    }

    /** Rules without an Id are named rule-1, rule-2 and so on by their position. */
    public static List<NotificationRule> read(InputStream body) throws IOException {
        return XmlReader.read(body, ROOT, xml -> {
            List<NotificationRule> rules = new ArrayList<>();
            xml.children(name -> {
                if (name.equals("EventBridgeConfiguration")) {
                    throw S3Exception.notImplemented(
                            "EventBridgeConfiguration is not implemented; use a QueueConfiguration.");
                }
                String element = DESTINATIONS.stream()
                        .filter(each -> name.equals(each + CONFIGURATION))
                        .findFirst()
                        .orElseThrow(() -> XmlReader.unexpected(name));
                NotificationRule rule = readRule(xml, element, "rule-" + (rules.size() + 1));
                if (rules.size() == MAX_RULES
                        || rules.stream().anyMatch(other -> other.id().equals(rule.id()))) {
                    throw S3Exception.invalidArgument(
                            "A bucket has at most " + MAX_RULES + " configurations, each with another Id",
                            "Id",
                            rule.id());
                }
                rules.add(rule);
            });
            return rules;
        });
    }

    private static NotificationRule readRule(XmlReader xml, String element, String defaultId) {
        Map<String, String> values = new HashMap<>();
        List<String> events = new ArrayList<>();
        xml.children(name -> {
            if (name.equals("Event")) {
                events.add(xml.text().trim());
            } else if (name.equals("Filter")) {
                readFilter(xml, values);
            } else if (name.equals("Id") || name.equals(element)) {
                values.put(name, xml.text().trim());
            } else {
                throw XmlReader.unexpected(name);
            }
        });
        String arn = values.getOrDefault(element, "");
        if (!arn.matches("arn(:[^:]*){5,}")) {
            throw S3Exception.invalidArgument(
                    "The ARN could not be parsed; it must be like " + NotificationRule.ARN_PREFIX + "TARGET",
                    element,
                    arn);
        }
        if (events.isEmpty() || !NotificationRule.EVENTS.containsAll(events)) {
            throw S3Exception.invalidArgument(
                    "The event is not supported for notifications; use some of " + NotificationRule.EVENTS,
                    "Event",
                    String.join(",", events));
        }
        checkFilter(values.getOrDefault("prefix", ""), values.getOrDefault("suffix", ""));
        String id = values.getOrDefault("Id", "");
        return new NotificationRule(
                id.isEmpty() ? defaultId : id,
                element,
                arn,
                events,
                values.getOrDefault("prefix", ""),
                values.getOrDefault("suffix", ""));
    }

    /** Keys that really have the refused characters can be selected with percent-encoded values. */
    private static void checkFilter(String prefix, String suffix) {
        KeyPrefixes.findMistake(prefix).ifPresent(mistake -> {
            throw S3Exception.invalidArgument("The prefix '" + prefix + "' " + mistake, "Value", prefix);
        });
        if (suffix.contains("*")) {
            throw S3Exception.invalidArgument(
                    "The suffix '" + suffix + "' has a '*' that is no wildcard there; write only the end of the keys",
                    "Value",
                    suffix);
        }
    }

    private static void readFilter(XmlReader xml, Map<String, String> values) {
        xml.children(key -> {
            if (!key.equals("S3Key")) {
                throw XmlReader.unexpected(key);
            }
            xml.children(rule -> {
                if (!rule.equals("FilterRule")) {
                    throw XmlReader.unexpected(rule);
                }
                XmlReader.Fields fields = xml.fields("Name", "Value");
                String name = fields.trimmed("Name").toLowerCase(Locale.ROOT);
                if (!List.of("prefix", "suffix").contains(name)
                        || values.put(name, fields.text("Value").orElse("")) != null) {
                    throw S3Exception.invalidArgument(
                            "A filter has at most one rule named prefix, and one named suffix",
                            "Name",
                            fields.trimmed("Name"));
                }
            });
        });
    }

    public static XmlDocument document(List<NotificationRule> rules) {
        return xml -> xml.root(
                ROOT,
                () -> rules.forEach(rule -> xml.element(rule.element() + CONFIGURATION, () -> {
                    xml.text("Id", rule.id());
                    xml.text(rule.element(), rule.arn());
                    rule.events().forEach(event -> xml.text("Event", event));
                    if (!rule.prefix().isEmpty() || !rule.suffix().isEmpty()) {
                        xml.element(
                                "Filter",
                                () -> xml.element("S3Key", () -> {
                                    writeFilterRule(xml, "prefix", rule.prefix());
                                    writeFilterRule(xml, "suffix", rule.suffix());
                                }));
                    }
                })));
    }

    private static void writeFilterRule(XmlWriter xml, String name, String value) {
        if (!value.isEmpty()) {
            xml.element("FilterRule", () -> {
                xml.text("Name", name);
                xml.text("Value", value);
            });
        }
    }
}
