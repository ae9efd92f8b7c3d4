package io.moorage.api.s3.object;

import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.bucket.Authorization;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.http.Query;
import io.moorage.api.s3.http.ReadConditions;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Precondition;
import java.util.Optional;

/**
 * RenameObject: an atomic rename within a bucket. AWS offers it for unversioned buckets only. In a versioned bucket the
 * new key gets a new version and the old key a delete marker. Thread-safe.
 */
public final class ObjectRenames {
    private static final String HEADER = "x-amz-rename-source";

    private final Authorization authorization;

    public ObjectRenames(Authorization authorization) {
        this.authorization = authorization;
    }

    public void rename(S3Exchange exchange, Bucket bucket) {
        String source = source(exchange, bucket);
        exchange.http().audit().setTransfer(bucket.name(), source, bucket.name(), exchange.key());
        authorization.checkGet(exchange, bucket, source, Optional.empty());
        authorization.checkDelete(exchange, bucket, source, Optional.empty());
        if (source.endsWith("/") || exchange.key().endsWith("/")) {
            throw S3Exception.invalidArgument("Keys that end with '/' cannot be renamed", HEADER, source);
        }
        StoredObject original = ObjectLookup.find(bucket, source, Optional.empty());
        Authorization.confirm(exchange, bucket, source, original.entry());
        ReadConditions.of(exchange.headers(), "x-amz-rename-source-")
                .checkSource(original.quotedEtag(), original.lastModified());
        Precondition target = WriteConditions.of(exchange.headers()).precondition(bucket, exchange.key());
        if (source.equals(exchange.key())) {
            throw new S3Exception(S3ErrorCode.INVALID_REQUEST, "An object cannot be renamed to its own key.");
        }
        Entry renamed = bucket.store()
                .rename(
                        source,
                        exchange.key(),
                        Precondition.newBuilder()
                                .addVersionAnyOf(original.entry().getVersion())
                                .build(),
                        target,
                        bucket.options())
                .getEntry();
        new StoredObject(renamed).setHeadersOfWrite(exchange, bucket);
        exchange.respond(200);
    }

    /**
     * Parses x-amz-rename-source: a key, or bucket/key with the bucket of the request.
     *
     * @throws S3Exception InvalidArgument
     */
    private static String source(S3Exchange exchange, Bucket bucket) {
        String header = exchange.header(HEADER)
                .orElseThrow(() -> S3Exception.invalidArgument(HEADER + " is missing", HEADER, ""));
        String decoded = Query.decode(header, true);
        String path = decoded.startsWith("/") ? decoded.substring(1) : decoded;
        return path.startsWith(bucket.name() + "/")
                ? CopySource.Address.parse(header).key()
                : path;
    }
}
