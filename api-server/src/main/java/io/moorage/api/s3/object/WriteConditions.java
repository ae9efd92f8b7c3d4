package io.moorage.api.s3.object;

import io.moorage.api.http.InternalRequest;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.ObjectKeys;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.ReadConditions.EntityTags;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.client.MoorageException;
import io.moorage.client.VersionedStore;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Precondition;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * If-Match and If-None-Match of a write (Amazon S3 user guide, "Conditional writes"). The store decides conditions when
 * it applies a write, but does not know ETags. An ETag is therefore compared here, and the command makes the store write only
 * if the version that had the ETag is still current.
 *
 * @param check a further condition of the console, which is tested together with the ETag
 */
public record WriteConditions(
        Optional<EntityTags> ifMatch, Optional<EntityTags> ifNoneMatch, Optional<Consumer<Entry>> check) {
    public static WriteConditions of(Headers headers) {
        return new WriteConditions(
                headers.first("If-Match").map(EntityTags::parse),
                headers.first("If-None-Match").map(EntityTags::parse),
                Optional.empty());
    }

    static WriteConditions of(S3Exchange exchange) {
        WriteConditions sent = of(exchange.headers());
        return new WriteConditions(
                sent.ifMatch, sent.ifNoneMatch, InternalRequest.conditionOf(exchange.http(), Entry.class));
    }

    boolean isEmpty() {
        return ifMatch.isEmpty() && ifNoneMatch.isEmpty();
    }

    /** Whether the store can decide the conditions without an ETag. */
    private boolean onlyForbidsExistence() {
        return ifMatch.isEmpty() && ifNoneMatch.filter(EntityTags::any).isPresent();
    }

    /**
     * Compares the ETag and returns the precondition for the store.
     *
     * @throws S3Exception PreconditionFailed; NoSuchKey if If-Match is sent and there is no object
     */
    public Precondition precondition(Bucket bucket, String key) {
        Precondition.Builder precondition = Precondition.newBuilder();
        if (isEmpty()) {
            return precondition.build();
        }
        if (onlyForbidsExistence() && !key.endsWith("/")) {
            return precondition.setMustNotExist(true).build();
        }
        Optional<StoredObject> current = ifMatch.isPresent()
                ? Optional.of(ObjectLookup.find(bucket, key, Optional.empty()))
                : ObjectKeys.find(bucket, key, VersionedStore.newest()).entry().map(StoredObject::new);
        if (current.isEmpty()) {
            return precondition.setMustNotExist(true).build();
        }
        check.ifPresent(condition -> condition.accept(current.get().entry()));
        String etag = current.get().etag();
        if (ifMatch.filter(tags -> !tags.contains(etag)).isPresent()) {
            throw new S3Exception(S3ErrorCode.PRECONDITION_FAILED).with("Condition", "If-Match");
        }
        if (ifNoneMatch.filter(tags -> tags.contains(etag)).isPresent()) {
            throw new S3Exception(S3ErrorCode.PRECONDITION_FAILED).with("Condition", "If-None-Match");
        }
        return ifNoneMatch.isEmpty() && ifMatch.get().any()
                ? precondition.setMustExist(true).build()
                : precondition
                        .addVersionAnyOf(current.get().entry().getVersion())
                        .build();
    }

    /**
     * Translates the failure of a write. If the store refuses the version that had the ETag, another write came between,
     * and the condition is evaluated again: PreconditionFailed if the object now has another ETag, NoSuchKey if it was
     * deleted, and ConditionalRequestConflict only if the condition holds and the client can simply retry.
     */
    public RuntimeException translate(MoorageException e, Bucket bucket, String key) {
        if (e.code() != ErrorCode.ERROR_CODE_PRECONDITION_FAILED || isEmpty() || onlyForbidsExistence()) {
            return e;
        }
        try {
            precondition(bucket, key);
            return new S3Exception(S3ErrorCode.CONDITIONAL_REQUEST_CONFLICT);
        } catch (S3Exception failed) {
            return failed;
        }
    }
}
