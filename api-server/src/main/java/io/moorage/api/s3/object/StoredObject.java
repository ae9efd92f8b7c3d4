package io.moorage.api.s3.object;

import io.javalin.http.Context;
import io.moorage.admin.checksum.ContentFacts;
import io.moorage.admin.lifecycle.LifecycleEvaluation;
import io.moorage.admin.lifecycle.ObjectRecords;
import io.moorage.api.http.HttpDates;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.ObjectRetention;
import io.moorage.api.s3.bucket.Tags;
import io.moorage.api.s3.encryption.EncryptionInfo;
import io.moorage.api.s3.lifecycle.LifecycleConfiguration;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.FirstVersions;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.MetadataItem;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * An entry of a volume, seen as an object.
 *
 * <p>What S3 knows beyond a file is in the entry's attributes: "digest.s3" ({@link ContentFacts}), "s3.tags",
 * "s3.storage-class", "s3.redirect", "s3.encryption" ({@link EncryptionInfo}), and "s3.cache-control" and its like for
 * headers that are returned as sent.
 */
public record StoredObject(Entry entry) {
    public static final String CONTENT_FACTS = ContentFacts.ATTRIBUTE;

    static final String TAGS = ObjectRecords.TAGS;

    static final String STORAGE_CLASS = ColdPlaces.STORAGE_CLASS;
    public static final String REDIRECT = ObjectRecords.REDIRECT;
    static final String LATIN1 = ObjectRecords.LATIN1;

    /** Post or Copy, for an object that neither PutObject nor a multipart upload has written. Notifications name the operation. */
    public static final String ORIGIN = "s3.origin";

    /** Id of the multipart upload that created an object. */
    public static final String UPLOAD_ID = "s3.upload";

    static final Map<String, String> STORED_HEADERS = ObjectRecords.STORED_HEADERS;

    static final String STANDARD = ObjectRecords.STANDARD;

    static final String MD5 = ObjectRecords.MD5;

    public static MetadataItem item(String name, String value) {
        return MetadataItem.newBuilder().setName(name).setValue(value).build();
    }

    public Optional<String> attribute(String name) {
        return ObjectRecords.attribute(entry, name);
    }

    /**
     * The ETag without quotes. Entries that another API wrote may have no MD5; their ETag is made of the time of the write and the
     * version, which alone can recur after a restore. It ends with a dash and a number, from which clients conclude that it is no MD5.
     */
    public String etag() {
        Optional<String> stored = ContentFacts.storedEtag(entry);
        if (stored.isPresent()) {
            return stored.get();
        }
        return String.format(Locale.ROOT, "%016x%016x-1", entry.getModifiedAtMs(), FirstVersions.of(entry));
    }

    public String quotedEtag() {
        return '"' + etag() + '"';
    }

    /** Plain size in bytes; sealed objects take more room. */
    public long size() {
        return EntryEncryption.plainSize(entry);
    }

    public Instant lastModified() {
        return Instant.ofEpochMilli(entry.getModifiedAtMs());
    }

    public boolean isDeleteMarker() {
        return ObjectRecords.isDeleteMarker(entry);
    }

    /** Empty if there are none, or if another API has changed the content since. */
    public Optional<ContentFacts> facts() {
        return ContentFacts.of(entry);
    }

    public Tags tags() {
        return new Tags(ObjectRecords.tags(entry));
    }

    public String storageClass() {
        return ObjectRecords.storageClass(entry);
    }

    /** Whether a RestoreObject is running, or has not expired. */
    boolean isRestored() {
        return ColdPlaces.restoredUntilMs(entry) > System.currentTimeMillis();
    }

    public String versionId() {
        return VersionIds.of(entry);
    }

    /** The version id for responses; empty if versioning was never enabled for the bucket. */
    public Optional<String> versionId(Bucket bucket) {
        return bucket.isVersioned() ? Optional.of(versionId()) : Optional.empty();
    }

    /** Sets all headers of GetObject and HeadObject that do not depend on the requested range. */
    void setHeaders(S3Exchange exchange, Bucket bucket) {
        Context context = exchange.context();
        context.header("ETag", quotedEtag());
        context.header("Last-Modified", HttpDates.toHeader(lastModified()));
        context.header("Accept-Ranges", "bytes");
        setAsSent(
                exchange,
                "Content-Type",
                entry.getContentType().isEmpty() ? "binary/octet-stream" : entry.getContentType());
        STORED_HEADERS.forEach(
                (header, attribute) -> attribute(attribute).ifPresent(value -> setAsSent(exchange, header, value)));
        for (MetadataItem item : entry.getMetadataList()) {
            context.header("x-amz-meta-" + item.getName(), encodeHeader(item.getValue()));
        }
        attribute(REDIRECT).ifPresent(location -> setAsSent(exchange, "x-amz-website-redirect-location", location));
        if (!storageClass().equals(STANDARD)) {
            context.header("x-amz-storage-class", storageClass());
        }
        if (isRestored()) {
            context.header(
                    "x-amz-restore",
                    entry.getColdBytes() > 0
                            ? "ongoing-request=\"true\""
                            : "ongoing-request=\"false\", expiry-date=\""
                                    + HttpDates.toHeader(Instant.ofEpochMilli(ColdPlaces.restoredUntilMs(entry)))
                                    + "\"");
        }
        int tags = tags().size();
        if (tags > 0) {
            context.header("x-amz-tagging-count", Integer.toString(tags));
        }
        setVersionHeader(exchange, bucket);
        if (entry.hasLock()) {
            ObjectRetention.of(entry.getLock()).ifPresent(retention -> {
                context.header("x-amz-object-lock-mode", retention.mode().name());
                context.header("x-amz-object-lock-retain-until-date", HttpDates.toXml(retention.until()));
            });
            context.header("x-amz-object-lock-legal-hold", entry.getLock().getLegalHold() ? "ON" : "OFF");
        }
    }

    private void setAsSent(S3Exchange exchange, String header, String value) {
        boolean isLatin1 = attribute(LATIN1)
                .filter(names -> List.of(names.split(",")).contains(header.toLowerCase(Locale.ROOT)))
                .isPresent();
        exchange.setHeaderVerbatim(header, value, isLatin1 ? StandardCharsets.ISO_8859_1 : StandardCharsets.UTF_8);
    }

    /** Sets the headers of the response to the request that has written this object. A null version has no id there. */
    public void setHeadersOfWrite(S3Exchange exchange, Bucket bucket) {
        if (entry.getVersioned()) {
            setVersionHeader(exchange, bucket);
        }
        setExpiration(exchange, bucket);
    }

    /** Sets x-amz-expiration if this is the current version, and a lifecycle rule will delete it. */
    void setExpiration(S3Exchange exchange, Bucket bucket) {
        bucket.lifecycleEvaluation()
                .filter(rules -> entry.getReplacedAtMs() == 0)
                .flatMap(rules -> rules.expiry(LifecycleEvaluation.Version.of(exchange.key(), entry)))
                .ifPresent(expiry -> exchange.setHeader("x-amz-expiration", LifecycleConfiguration.header(expiry)));
    }

    /** Sets x-amz-version-id, unless versioning was never enabled. */
    public void setVersionHeader(S3Exchange exchange, Bucket bucket) {
        versionId(bucket).ifPresent(id -> exchange.setHeader("x-amz-version-id", id));
    }

    /** Encodes text that a header cannot hold as RFC 2047 specifies, like AWS. */
    static String encodeHeader(String text) {
        boolean plain = text.chars().allMatch(c -> c >= 0x20 && c < 0x7f);
        return plain
                ? text
                : "=?UTF-8?B?" + Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8)) + "?=";
    }
}
