package io.moorage.api.s3.multipart;

import io.moorage.admin.checksum.ChecksumAlgorithm;
import io.moorage.admin.checksum.ObjectChecksum;
import io.moorage.admin.lifecycle.UploadDirectory;
import io.moorage.api.http.HttpDates;
import io.moorage.api.s3.auth.PolicyRequest;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.Tags;
import io.moorage.api.s3.encryption.EncryptionInfo;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.Query;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.lifecycle.LifecycleConfiguration;
import io.moorage.api.s3.object.StoredObject;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.RetentionMode;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * An incomplete multipart upload.
 *
 * @param id see {@link UploadDirectory}
 * @param record describes the object to be created, in the attributes of an object and in those named "s3.upload.*"
 */
record Upload(Bucket bucket, String key, String id, StoredObject record) {
    /** Name of the record in the upload's directory. Sorts after all parts. */
    static final String RECORD = StoreLimits.UPLOAD_RECORD;

    static final int MAX_PARTS = 10_000;

    private static final String OWNER = "s3.upload.owner";
    private static final String CHECKSUM = "s3.upload.checksum";
    private static final String LOCK = "s3.upload.lock";
    private static final String OPTIONS = "s3.upload.options";
    private static final Set<String> NOT_OF_OBJECT = Set.of(OPTIONS, OWNER, CHECKSUM, LOCK, EncryptionInfo.ATTRIBUTE);

    /** The checksum that the object will have. */
    record ChecksumChoice(ChecksumAlgorithm algorithm, ObjectChecksum.Type type) {}

    /** Finds the upload that a request names. @throws S3Exception NoSuchUpload, InvalidArgument */
    static Upload require(S3Exchange exchange, Bucket bucket) {
        return find(exchange, bucket).orElseThrow(() -> missing(exchange));
    }

    /** @throws S3Exception InvalidArgument if the request has no uploadId */
    static Optional<Upload> find(S3Exchange exchange, Bucket bucket) {
        String id = exchange.query("uploadId")
                .orElseThrow(() -> S3Exception.invalidArgument(
                        "This operation does not accept a query-string without the upload's id.", "uploadId", ""));
        return UploadDirectory.ID.matcher(id).matches() ? find(bucket, exchange.key(), id) : Optional.empty();
    }

    static Optional<Upload> find(Bucket bucket, String key, String id) {
        return bucket.store()
                .hidden()
                .stat(directory(key, id) + RECORD, bucket.options())
                .map(entry -> new Upload(bucket, key, id, new StoredObject(entry)));
    }

    static S3Exception missing(S3Exchange exchange) {
        return new S3Exception(S3ErrorCode.NO_SUCH_UPLOAD)
                .with("UploadId", exchange.query("uploadId").orElse(""));
    }

    /** The directory of an upload in its volume. */
    static String directory(String key, String id) {
        return new UploadDirectory(key, id).path();
    }

    String directory() {
        return directory(key, id);
    }

    /** Name of a part in the upload's directory. @param number 1 to 10,000 */
    static String partName(int number) {
        return String.format(Locale.ROOT, "%05d", number);
    }

    /** The attributes of the record that describe the upload and not the object. */
    static List<MetadataItem> attributes(String owner, Optional<ChecksumChoice> checksum, ObjectLock lock) {
        List<MetadataItem> attributes = new ArrayList<>();
        attributes.add(StoredObject.item(OWNER, owner));
        checksum.ifPresent(
                choice -> attributes.add(StoredObject.item(CHECKSUM, choice.algorithm() + ":" + choice.type())));
        if (!lock.equals(ObjectLock.getDefaultInstance())) {
            attributes.add(StoredObject.item(
                    LOCK, lock.getMode().getNumber() + ":" + lock.getRetainUntilMs() + ":" + lock.getLegalHold()));
        }
        return attributes;
    }

    /** The attribute that keeps the options of CreateMultipartUpload for policies, except the tags, which the record has anyway. */
    static MetadataItem optionsAttribute(Headers headers) {
        Map<String, String> options = PolicyRequest.optionsWithKeys(headers);
        options.keySet().removeAll(List.of("x-amz-content-sha256", "x-amz-copy-source", "x-amz-tagging"));
        return StoredObject.item(OPTIONS, new Tags(options).toHeader());
    }

    /** Empty for an upload that an earlier release has begun. */
    Optional<Map<String, String>> options() {
        return record.attribute(OPTIONS).map(text -> {
            Map<String, String> options =
                    new TreeMap<>(Map.of("x-amz-tagging", record.tags().toHeader()));
            Query.parse(text).parameters().forEach(option -> options.put(option.name(), option.value()));
            return options;
        });
    }

    Instant initiated() {
        return new UploadDirectory(key, id).initiated();
    }

    /** Says when a lifecycle rule will abort the upload, if one does. */
    void setAbortHeaders(S3Exchange exchange) {
        bucket.lifecycleEvaluation()
                .flatMap(rules -> rules.abortion(key, initiated()))
                .ifPresent(end -> exchange.setHeader("x-amz-abort-date", HttpDates.toHeader(end.at()))
                        .setHeader("x-amz-abort-rule-id", LifecycleConfiguration.ruleIdInHeader(end)));
    }

    String owner() {
        return record.attribute(OWNER).orElse("");
    }

    /** Empty: the object will have no checksum. */
    Optional<ChecksumChoice> checksum() {
        return record.attribute(CHECKSUM).map(text -> {
            int colon = text.indexOf(':');
            return new ChecksumChoice(
                    ChecksumAlgorithm.valueOf(text.substring(0, colon)),
                    ObjectChecksum.Type.valueOf(text.substring(colon + 1)));
        });
    }

    ObjectLock lock() {
        return record.attribute(LOCK)
                .map(text -> text.split(":"))
                .map(fields -> ObjectLock.newBuilder()
                        .setMode(RetentionMode.forNumber(Integer.parseInt(fields[0])))
                        .setRetainUntilMs(Long.parseLong(fields[1]))
                        .setLegalHold(Boolean.parseBoolean(fields[2]))
                        .build())
                .orElse(ObjectLock.getDefaultInstance());
    }

    /** Empty: parts are not encrypted. */
    Optional<EncryptionInfo> encryption() {
        return EncryptionInfo.of(record.entry());
    }

    /** Attributes for the object, without those of its content and encryption. */
    List<MetadataItem> objectAttributes() {
        Entry entry = record.entry();
        return entry.getAttributesList().stream()
                .filter(item -> !NOT_OF_OBJECT.contains(item.getName()))
                .toList();
    }
}
