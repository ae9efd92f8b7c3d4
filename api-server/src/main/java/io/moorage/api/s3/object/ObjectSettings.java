package io.moorage.api.s3.object;

import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.bucket.AccessControlLists;
import io.moorage.api.s3.bucket.Acl;
import io.moorage.api.s3.bucket.Authorization;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.ObjectLockConfiguration;
import io.moorage.api.s3.bucket.ObjectRetention;
import io.moorage.api.s3.bucket.Tags;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.s3.http.XmlReader;
import io.moorage.client.VersionedStore;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.Retention;
import io.moorage.protocol.v1.VersionSelector;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Sub-resources of objects: tags, retention, legal hold, ACL and restore. Thread-safe. */
public final class ObjectSettings {
    private static final int MAX_DOCUMENT_BYTES = 64 * 1024;
    private static final int MAX_RESTORE_DAYS = 36_500;

    private final AccessControlLists acls;

    public ObjectSettings(AccessControlLists acls) {
        this.acls = acls;
    }

    /** Returns the options in the body of a request as the headers that mean the same for an upload; none for other operations. */
    public static Optional<Map<String, String>> optionsInBody(String operation, S3Exchange exchange)
            throws IOException {
        try {
            return Optional.ofNullable(
                    switch (operation) {
                        case "PutObjectTagging" ->
                            Map.of(
                                    "x-amz-tagging",
                                    Tags.read(body(exchange), Tags.MAX_OF_OBJECT)
                                            .toHeader());
                        case "PutObjectLegalHold" ->
                            Map.of("x-amz-object-lock-legal-hold", legalHold(body(exchange)) ? "ON" : "OFF");
                        case "PutObjectRetention" ->
                            ObjectRetention.read(body(exchange))
                                    .map(lock -> Map.of(
                                            "x-amz-object-lock-mode",
                                            lock.mode().name(),
                                            "x-amz-object-lock-retain-until-date",
                                            lock.until().toString()))
                                    .orElse(Map.of());
                        default -> null;
                    });
        } catch (S3Exception e) {
            // The handler reports it, if the caller has the right.
            return Optional.of(Map.of());
        }
    }

    public void getTagging(S3Exchange exchange, Bucket bucket) {
        StoredObject object = ObjectLookup.find(exchange, bucket);
        object.setVersionHeader(exchange, bucket);
        exchange.respond(200, object.tags().document());
    }

    public void putTagging(S3Exchange exchange, Bucket bucket) throws IOException {
        setTags(exchange, bucket, Tags.read(body(exchange), Tags.MAX_OF_OBJECT));
        exchange.respond(200);
    }

    public void deleteTagging(S3Exchange exchange, Bucket bucket) {
        setTags(exchange, bucket, Tags.NONE);
        exchange.respond(204);
    }

    private static void setTags(S3Exchange exchange, Bucket bucket, Tags tags) {
        StoredObject object = ObjectLookup.find(exchange, bucket);
        Entry changed = bucket.store()
                .versions()
                .setAttributes(
                        object.entry().getKey(),
                        version(object),
                        tags.size() == 0 ? List.of() : List.of(StoredObject.item(StoredObject.TAGS, tags.toHeader())),
                        List.of(StoredObject.TAGS),
                        Precondition.getDefaultInstance(),
                        bucket.options())
                .getEntry();
        new StoredObject(changed).setVersionHeader(exchange, bucket);
    }

    public void getRetention(S3Exchange exchange, Bucket bucket) {
        ObjectLockConfiguration.checkEnabled(bucket);
        ObjectRetention retention = ObjectRetention.of(
                        ObjectLookup.find(exchange, bucket).entry().getLock())
                .orElseThrow(() -> new S3Exception(S3ErrorCode.NO_SUCH_OBJECT_LOCK_CONFIGURATION));
        exchange.respond(200, retention.document());
    }

    public void putRetention(S3Exchange exchange, Bucket bucket) throws IOException {
        ObjectLockConfiguration.checkEnabled(bucket);
        Optional<ObjectRetention> retention = ObjectRetention.read(body(exchange));
        boolean bypassGovernance = Authorization.bypassesGovernance(exchange);
        StoredObject object = ObjectLookup.find(exchange, bucket);
        exchange.http()
                .audit()
                .setChanges(audited(ObjectRetention.of(object.entry().getLock())), audited(retention));
        ObjectRetention.checkChange(
                ObjectRetention.of(object.entry().getLock()), retention, Instant.now(), bypassGovernance);
        bucket.store()
                .versions()
                .setRetention(
                        object.entry().getKey(),
                        version(object),
                        retention
                                .map(next -> next.toProto(object.entry().getLock()))
                                .orElse(Retention.getDefaultInstance()),
                        bypassGovernance,
                        bucket.options());
        exchange.respond(200);
    }

    private static Map<String, String> audited(Optional<ObjectRetention> retention) {
        return retention
                .map(set -> Map.of("retention", set.mode() + " until " + set.until()))
                .orElse(Map.of());
    }

    public void getLegalHold(S3Exchange exchange, Bucket bucket) {
        ObjectLockConfiguration.checkEnabled(bucket);
        Entry entry = ObjectLookup.find(exchange, bucket).entry();
        // A hold that was lifted leaves no record, so it cannot be told from one that never was.
        exchange.respond(200, legalHold(entry.getLock().getLegalHold()));
    }

    public void putLegalHold(S3Exchange exchange, Bucket bucket) throws IOException {
        ObjectLockConfiguration.checkEnabled(bucket);
        boolean hold = legalHold(body(exchange));
        exchange.http().audit().setOperation(hold ? "hold" : "release");
        StoredObject object = ObjectLookup.find(exchange, bucket);
        bucket.store().versions().setLegalHold(object.entry().getKey(), version(object), hold, bucket.options());
        exchange.respond(200);
    }

    /** Reads a LegalHold document: whether it is on. @throws S3Exception MalformedXML */
    static boolean legalHold(InputStream body) throws IOException {
        String status =
                XmlReader.read(body, "LegalHold", xml -> xml.fields("Status").trimmed("Status"));
        if (!status.equals("ON") && !status.equals("OFF")) {
            throw XmlReader.malformed("Status '" + status + "' must be ON or OFF");
        }
        return status.equals("ON");
    }

    static XmlDocument legalHold(boolean on) {
        return xml -> xml.root("LegalHold", () -> xml.text("Status", on ? "ON" : "OFF"));
    }

    public void getAcl(S3Exchange exchange, Bucket bucket) {
        StoredObject object = ObjectLookup.find(exchange, bucket);
        object.setVersionHeader(exchange, bucket);
        exchange.respond(200, Acl.of(bucket, object.entry()).document(bucket));
    }

    public void putAcl(S3Exchange exchange, Bucket bucket) throws IOException {
        StoredObject object = ObjectLookup.find(exchange, bucket);
        Acl acl = acls.ofRequest(exchange, bucket, object.entry());
        if (!acl.equals(Acl.of(bucket, object.entry()))) {
            bucket.store()
                    .versions()
                    .setAttributes(
                            object.entry().getKey(),
                            version(object),
                            acl.attributes(bucket),
                            List.of(Acl.ATTRIBUTE),
                            Precondition.getDefaultInstance(),
                            bucket.options());
        }
        object.setVersionHeader(exchange, bucket);
        exchange.respond(200);
    }

    /** RestoreObject: asks the operator to recall an object, and to keep it on the storage nodes for some days of 24 hours. */
    public void restore(S3Exchange exchange, Bucket bucket) throws IOException {
        StoredObject object = ObjectLookup.find(exchange, bucket);
        boolean isCold = object.entry().getColdBytes() > 0;
        if (!isCold && !object.isRestored() && !ColdPlaces.hasColdClass(object.entry())) {
            throw new S3Exception(
                            S3ErrorCode.INVALID_OBJECT_STATE,
                            "Restore is not allowed for the object's current storage class")
                    .with("StorageClass", object.storageClass())
                    .refusedBy("the storage class of the object");
        }
        long untilMs =
                Instant.now().plus(Duration.ofDays(restoreDays(body(exchange)))).toEpochMilli();
        bucket.store()
                .versions()
                .setAttributes(
                        object.entry().getKey(),
                        version(object),
                        List.of(StoredObject.item(ColdPlaces.RESTORED_UNTIL, Long.toString(untilMs))),
                        List.of(),
                        Precondition.getDefaultInstance(),
                        bucket.options());
        exchange.respond(object.isRestored() && !isCold ? 200 : 202);
    }

    /** Reads a RestoreRequest. Its tier is ignored: there is one speed. */
    private static int restoreDays(InputStream body) throws IOException {
        return XmlReader.read(body, "RestoreRequest", xml -> {
            Map<String, String> values = new HashMap<>();
            xml.children(name -> {
                switch (name) {
                    case "Days", "Tier", "Description" -> values.put(name, xml.text());
                    case "GlacierJobParameters" -> xml.fields("Tier");
                    default -> throw XmlReader.unexpected(name);
                }
            });
            return new XmlReader.Fields(values)
                    .integer("Days")
                    .filter(days -> days >= 1 && days <= MAX_RESTORE_DAYS)
                    .orElseThrow(() -> XmlReader.malformed("Days must be 1 to " + MAX_RESTORE_DAYS));
        });
    }

    private static InputStream body(S3Exchange exchange) throws IOException {
        return new ByteArrayInputStream(exchange.document(MAX_DOCUMENT_BYTES));
    }

    /** The version that was found, so that a concurrent upload is not changed instead. */
    private static VersionSelector version(StoredObject object) {
        return VersionedStore.version(object.entry().getVersion());
    }
}
