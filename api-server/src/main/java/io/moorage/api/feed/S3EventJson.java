package io.moorage.api.feed;

import io.moorage.protocol.VersionIds;
import io.moorage.protocol.v1.Change;
import io.moorage.protocol.v1.ChangeKind;
import io.moorage.protocol.v1.Digest;
import io.moorage.protocol.v1.EntryKind;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Changes as S3 event records (Amazon S3 User Guide, "Event message structure", version 2.1). The bucket is the volume.
 * Changes of directories have no S3 event.
 */
public final class S3EventJson {
    private S3EventJson() {}

    static Map<String, Object> of(String volume, String webhook, List<Change> changes) {
        List<Map<String, Object>> records = new ArrayList<>();
        for (Change change : changes) {
            // AMENDED changes metadata but not the version, for which S3 has no event.
            if (change.getKind() != ChangeKind.CHANGE_KIND_AMENDED
                    && change.getEntryKind() != EntryKind.ENTRY_KIND_DIRECTORY) {
                records.add(record(webhook, volume, change, name(change), object(change)));
            }
        }
        return Map.of("Records", records);
    }

    /** Returns the element "object" of a record. The map is modifiable. */
    public static Map<String, Object> object(Change change) {
        boolean removed = isRemoval(change);
        Map<String, Object> object = new LinkedHashMap<>();
        object.put("key", URLEncoder.encode(change.getKey(), StandardCharsets.UTF_8));
        if (!removed) {
            object.put("size", change.getSize());
            change.getDigestsList().stream()
                    .filter(digest -> digest.getAlgorithm().equals("md5"))
                    .map(Digest::getValue)
                    .findFirst()
                    .ifPresent(md5 -> object.put("eTag", HexFormat.of().formatHex(md5.toByteArray())));
            object.put("versionId", VersionIds.writtenBy(change));
        }
        object.put("sequencer", sequencer(change));
        return object;
    }

    private static String sequencer(Change change) {
        return String.format(Locale.ROOT, "%016X%08X", change.getVersion(), change.getOrdinal());
    }

    /** Returns a modifiable record. */
    public static Map<String, Object> record(
            String webhook, String bucket, Change change, String event, Map<String, Object> object) {
        Map<String, Object> s3 = new LinkedHashMap<>();
        s3.put("s3SchemaVersion", "1.0");
        s3.put("configurationId", webhook);
        s3.put(
                "bucket",
                Map.of(
                        "name",
                        bucket,
                        "ownerIdentity",
                        Map.of("principalId", "moorage"),
                        "arn",
                        "arn:aws:s3:::" + bucket));
        s3.put("object", object);
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("eventVersion", "2.1");
        json.put("eventSource", "moorage:s3");
        json.put("awsRegion", "");
        json.put("eventTime", Instant.ofEpochMilli(change.getTimeMs()).toString());
        json.put("eventName", event);
        json.put("userIdentity", Map.of("principalId", ""));
        // The feed knows neither the client nor its request, but AWS's parsers demand an address and both ids.
        json.put("requestParameters", Map.of("sourceIPAddress", "0.0.0.0"));
        json.put("responseElements", Map.of("x-amz-request-id", sequencer(change), "x-amz-id-2", sequencer(change)));
        json.put("s3", s3);
        return json;
    }

    public static boolean isRemoval(Change change) {
        return switch (change.getKind()) {
            case CHANGE_KIND_DELETED, CHANGE_KIND_EXPIRED, CHANGE_KIND_RENAMED_FROM -> true;
            default -> false;
        };
    }

    /** Returns the name of the event, as far as the change tells it. */
    public static String name(Change change) {
        return switch (change.getKind()) {
            case CHANGE_KIND_DELETED, CHANGE_KIND_RENAMED_FROM ->
                change.getDeleteMarker() ? "ObjectRemoved:DeleteMarkerCreated" : "ObjectRemoved:Delete";
            case CHANGE_KIND_EXPIRED ->
                change.getDeleteMarker() ? "LifecycleExpiration:DeleteMarkerCreated" : "LifecycleExpiration:Delete";
            case CHANGE_KIND_COPIED, CHANGE_KIND_RENAMED_TO -> "ObjectCreated:Copy";
            default -> "ObjectCreated:Put";
        };
    }
}
