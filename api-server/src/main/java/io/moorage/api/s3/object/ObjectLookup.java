package io.moorage.api.s3.object;

import io.moorage.api.http.HttpDates;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.bucket.Authorization;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.ObjectKeys;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.client.EntryReader;
import io.moorage.client.VersionedStore;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.VersionSelector;
import java.util.Optional;

/** Finds objects and their versions. Thread-safe. */
public final class ObjectLookup {
    private ObjectLookup() {}

    /** Finds the object that a request addresses. @throws S3Exception as {@link #find(Bucket, String, Optional)} */
    public static StoredObject find(S3Exchange exchange, Bucket bucket) {
        StoredObject object = find(bucket, exchange.key(), exchange.versionId());
        Authorization.confirm(exchange, bucket, exchange.key(), object.entry());
        return object;
    }

    /**
     * Finds an object, without its extents.
     *
     * @param versionId empty: the current version
     * @throws S3Exception NoSuchKey, NoSuchVersion; MethodNotAllowed if the version is a delete marker; InvalidArgument
     */
    public static StoredObject find(Bucket bucket, String key, Optional<String> versionId) {
        VersionedStore.Found found = ObjectKeys.find(bucket, key, ObjectKeys.selector(versionId));
        Entry entry = found.entry().orElseThrow(() -> missing(bucket, key, versionId, found.deleteMarker()));
        return refuseDeleteMarker(new StoredObject(entry));
    }

    /** Opens the object that a request addresses. @throws S3Exception as {@link #find(Bucket, String, Optional)} */
    static EntryReader open(S3Exchange exchange, Bucket bucket) {
        String key = exchange.key();
        VersionSelector selector = ObjectKeys.selector(exchange.versionId());
        Optional<EntryReader> reader =
                bucket.store().versions().open(ObjectKeys.entryKey(bucket, key, selector), selector, bucket.options());
        try {
            Entry entry = reader.map(EntryReader::entry)
                    .filter(ObjectKeys::isObject)
                    .orElseThrow(() -> missing(
                            bucket,
                            key,
                            exchange.versionId(),
                            ObjectKeys.find(bucket, key, selector).deleteMarker()));
            refuseDeleteMarker(new StoredObject(entry));
            Authorization.confirm(exchange, bucket, key, entry);
            return reader.get();
        } catch (RuntimeException e) {
            reader.ifPresent(EntryReader::close);
            throw e;
        }
    }

    private static StoredObject refuseDeleteMarker(StoredObject object) {
        if (object.isDeleteMarker()) {
            throw new S3Exception(S3ErrorCode.METHOD_NOT_ALLOWED)
                    .with("Method", "GET")
                    .with("ResourceType", "DeleteMarker")
                    .header("x-amz-delete-marker", "true")
                    .header("x-amz-version-id", object.versionId())
                    .header("Last-Modified", HttpDates.toHeader(object.lastModified()))
                    .header("Allow", "DELETE");
        }
        return object;
    }

    private static S3Exception missing(
            Bucket bucket, String key, Optional<String> versionId, Optional<Entry> deleteMarker) {
        if (versionId.isPresent()) {
            return new S3Exception(S3ErrorCode.NO_SUCH_VERSION).with("Key", key).with("VersionId", versionId.get());
        }
        S3Exception missing = new S3Exception(S3ErrorCode.NO_SUCH_KEY).with("Key", key);
        deleteMarker.map(StoredObject::new).ifPresent(marker -> {
            missing.header("x-amz-delete-marker", "true");
            marker.versionId(bucket).ifPresent(id -> missing.header("x-amz-version-id", id));
        });
        return missing;
    }
}
