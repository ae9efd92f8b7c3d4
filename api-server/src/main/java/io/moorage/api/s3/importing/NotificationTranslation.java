package io.moorage.api.s3.importing;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.moorage.admin.control.NotificationHandover;
import io.moorage.api.feed.NotificationRule;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlTree;
import io.moorage.api.s3.notification.BucketNotifications;
import io.moorage.crds.VolumeSpec.ChangeFeed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Translates the notification configuration into the annotation from which API servers adopt it. */
@NullMarked
final class NotificationTranslation {
    private static final String ROOT = "NotificationConfiguration";
    private static final String EVENT = "Event";

    private NotificationTranslation() {}

    static Map<String, String> annotations(SourceSettings source) {
        return source.read(
                        "notification", ROOT, "the bucket sends no events", document -> keptDocument(source, document))
                .map(document -> Map.of(NotificationHandover.RULES, document))
                .orElse(Map.of());
    }

    private static Optional<String> keptDocument(SourceSettings source, XmlTree document) {
        if (document.children().size() > BucketNotifications.MAX_RULES) {
            throw S3Exception.notImplemented(
                    "A bucket has at most " + BucketNotifications.MAX_RULES + " notifications");
        }
        List<NotificationRule> kept = new ArrayList<>();
        Set<String> ids = new HashSet<>();
        for (XmlTree rule : document.children()) {
            String id = SourceSettings.uniqueId(rule.textOf("Id"), "rule", ids.size() + 1, ids);
            String path = "notification/" + id;
            source.attempt(
                            path,
                            "this notification is left out",
                            rule.without("Id").with(XmlTree.of("Id", id)),
                            named -> read(source, path, named))
                    .ifPresent(kept::add);
        }
        if (kept.isEmpty()) {
            return Optional.empty();
        }
        byte[] bytes = BucketNotifications.document(kept).bytes();
        if (bytes.length > BucketNotifications.MAX_DOCUMENT_BYTES) {
            throw S3Exception.notImplemented(
                    "The notifications have more than " + BucketNotifications.MAX_DOCUMENT_BYTES + " bytes");
        }
        if (source.bucket().isMinio()) {
            source.note("changes of tags, retention and legal holds cause no events any more");
        }
        return Optional.of(new String(bytes, UTF_8));
    }

    private static Optional<NotificationRule> read(SourceSettings source, String path, XmlTree written)
            throws IOException {
        List<XmlTree> unknown = written.all(EVENT).stream()
                .filter(event -> !NotificationRule.EVENTS.contains(event.text().trim()))
                .toList();
        // Without any other event, the parser refuses the rule and names these.
        XmlTree plain = unknown.size() == written.all(EVENT).size()
                ? written
                : written.withChildren(written.children().stream()
                        .filter(child -> !unknown.contains(child))
                        .toList());
        if (source.bucket().isMinio()) {
            plain = plain.changing(
                    "Filter",
                    filter -> filter.changing(
                            "S3Key", key -> key.changing("FilterRule", NotificationTranslation::withoutStar)));
        }
        NotificationRule rule =
                BucketNotifications.read(XmlTree.of(ROOT, plain).open()).getFirst();
        if (!source.destination().notificationTargets().contains(rule.target())) {
            throw S3Exception.notImplemented(
                    "The cluster has no notification target '" + rule.target() + "'; "
                            + (rule.target().matches(NotificationHandover.TARGET_NAME)
                                    ? "register it with PUT /storage/notification-targets/" + rule.target()
                                    : "it cannot have that name, so register another one and put the notification after the import"));
        }
        ChangeFeed feed = source.destination().defaults().changes();
        if (feed != null && Objects.equals(feed.maxCount(), 0L)) {
            throw S3Exception.notImplemented(
                    "Notifications need the change feed, which spec.changes.maxCount turns off");
        }
        if (!unknown.isEmpty()) {
            source.obstruct(
                    path,
                    "Moorage cannot send the events "
                            + String.join(
                                    ", ", unknown.stream().map(XmlTree::text).toList()),
                    "the target gets only " + String.join(", ", rule.events()));
        }
        return Optional.of(rule);
    }

    /** MinIO reads a star as a wildcard, which changes nothing at the end of a prefix or at the beginning of a suffix. */
    private static XmlTree withoutStar(XmlTree filterRule) {
        String needless = filterRule.textOf("Name").toLowerCase(Locale.ROOT).equals("prefix") ? "\\*\\z" : "^\\*";
        return filterRule.changing(
                "Value", value -> XmlTree.of("Value", value.text().replaceFirst(needless, "")));
    }
}
