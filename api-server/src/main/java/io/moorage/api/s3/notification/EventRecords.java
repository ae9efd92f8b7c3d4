package io.moorage.api.s3.notification;

import io.moorage.api.feed.NotificationEvents;
import io.moorage.api.feed.NotificationRule;
import io.moorage.api.feed.S3EventJson;
import io.moorage.api.http.HttpDates;
import io.moorage.api.s3.bucket.ObjectKeys;
import io.moorage.api.s3.object.StoredObject;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.v1.Change;
import io.moorage.protocol.v1.ChangeKind;
import io.moorage.protocol.v1.Entry;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** Writes event records exactly as AWS spells them. If a version is gone, its event is ObjectCreated:Put unless the change tells more. */
@NullMarked
public record EventRecords(String region) implements NotificationEvents {
    @Override
    public Map<String, Object> of(
            String volume,
            List<NotificationRule> rules,
            List<Change> changes,
            Function<Change, Optional<Entry>> written) {
        List<Map<String, Object>> records = new ArrayList<>();
        for (Change change : changes) {
            String key = ObjectKeys.shown(change.getKey());
            List<NotificationRule> selecting =
                    rules.stream().filter(rule -> rule.selects(key)).toList();
            if (selecting.isEmpty() || change.getKind() == ChangeKind.CHANGE_KIND_AMENDED) {
                continue;
            }
            boolean removed = S3EventJson.isRemoval(change)
                    || change.getKind() == ChangeKind.CHANGE_KIND_RESTORED
                    || change.hasRemovedVersion();
            Optional<StoredObject> stored =
                    removed ? Optional.empty() : written.apply(change).map(StoredObject::new);
            String event = removed
                    ? change.getDeleteMarker() ? "ObjectRemoved:DeleteMarkerCreated" : "ObjectRemoved:Delete"
                    : creation(change, stored);
            Map<String, Object> object = S3EventJson.object(change);
            object.put("key", URLEncoder.encode(key, StandardCharsets.UTF_8).replace("%2F", "/"));
            object.keySet().removeAll(removed ? List.of("size", "eTag", "versionId") : List.of("versionId"));
            if (!removed) {
                StoredObject created = stored.orElseGet(() -> describedBy(change));
                object.put("size", created.size());
                object.put("eTag", created.etag());
            }
            if (change.hasRemovedVersion()) {
                object.put("versionId", VersionIds.removedBy(change));
            } else if (change.getDeleteMarker()
                    || !change.getVersionId().isEmpty()
                    || stored.filter(present -> present.entry().getVersioned()).isPresent()) {
                object.put("versionId", VersionIds.writtenBy(change));
            }
            for (NotificationRule rule : selecting) {
                if (rule.wants(event)) {
                    Map<String, Object> json = S3EventJson.record(rule.id(), volume, change, event, object);
                    json.putAll(Map.of(
                            "eventSource",
                            "aws:s3",
                            "awsRegion",
                            region,
                            "eventTime",
                            HttpDates.toXml(Instant.ofEpochMilli(change.getTimeMs()))));
                    records.add(json);
                }
            }
        }
        return Map.of("Records", records);
    }

    /** Stands in for a version that is gone, because parsers demand an ETag of every creation. */
    private static StoredObject describedBy(Change change) {
        return new StoredObject(Entry.newBuilder()
                .setVersion(change.getVersion())
                .setSize(change.getSize())
                .addAllDigests(change.getDigestsList())
                .build());
    }

    private static String creation(Change change, Optional<StoredObject> stored) {
        return stored.filter(object -> change.getKind() == ChangeKind.CHANGE_KIND_PUT)
                .flatMap(object -> object.attribute(StoredObject.UPLOAD_ID)
                        .map(id -> "CompleteMultipartUpload")
                        .or(() -> object.attribute(StoredObject.ORIGIN)))
                .map(operation -> "ObjectCreated:" + operation)
                .orElse(S3EventJson.name(change));
    }
}
