package io.moorage.api.s3.object;

import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.ReadConditions.EntityTags;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.client.MoorageException;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Precondition;
import java.util.Optional;

/**
 * If-Match and If-None-Match of a write (Amazon S3 user guide, "Conditional writes"). The store decides conditions when
 * it applies a write, but does not know ETags. An ETag is therefore compared here, and the command makes the store write only
 * if the version that had the ETag is still current.
 *
 * @param mustNotExist If-None-Match: *
 * @param ifMatch ETag without quotes, or "*" for any existing object
 */
public record WriteConditions(boolean mustNotExist, Optional<String> ifMatch) {

    /**
     * @throws S3Exception NotImplemented for values that AWS refuses as well; InvalidArgument if both headers are sent
     */
    public static WriteConditions of(Headers headers) {
        Optional<EntityTags> noneMatch = headers.first("If-None-Match").map(EntityTags::parse);
        Optional<EntityTags> match = headers.first("If-Match").map(EntityTags::parse);
        if (noneMatch.isPresent() && !noneMatch.get().any()) {
            throw S3Exception.notImplemented("If-None-Match of a write must be '*', not '"
                    + headers.first("If-None-Match").orElse("") + "'.");
        }
        if (noneMatch.isPresent() && match.isPresent()) {
            throw S3Exception.invalidArgument(
                    "If-Match and If-None-Match exclude each other; send one of them", "If-None-Match", "*");
        }
        if (match.isPresent() && !match.get().any() && match.get().tags().size() != 1) {
            throw S3Exception.notImplemented("If-Match of a write must be one entity tag or '*'.");
        }
        return new WriteConditions(
                noneMatch.isPresent(),
                match.map(tags -> tags.any() ? "*" : tags.tags().get(0)));
    }

    /**
     * Compares the ETag and returns the precondition for the store.
     *
     * @throws S3Exception PreconditionFailed; NoSuchKey if If-Match is sent and there is no object
     */
    public Precondition precondition(Bucket bucket, String key) {
        Precondition.Builder precondition = Precondition.newBuilder();
        if (mustNotExist) {
            return precondition.setMustNotExist(true).build();
        }
        if (ifMatch.isEmpty()) {
            return precondition.build();
        }
        StoredObject current = ObjectLookup.find(bucket, key, Optional.empty());
        if (ifMatch.get().equals("*")) {
            return precondition.setMustExist(true).build();
        }
        if (!ifMatch.get().equals(current.etag())) {
            throw new S3Exception(S3ErrorCode.PRECONDITION_FAILED).with("Condition", "If-Match");
        }
        return precondition.addVersionAnyOf(current.entry().getVersion()).build();
    }

    /**
     * Translates the failure of a write. If the store refuses the version that had the ETag, another write came between,
     * and the condition is evaluated again: PreconditionFailed if the object now has another ETag, NoSuchKey if it was
     * deleted, and ConditionalRequestConflict only if the condition holds and the client can simply retry.
     */
    public RuntimeException translate(MoorageException e, Bucket bucket, String key) {
        if (e.code() != ErrorCode.ERROR_CODE_PRECONDITION_FAILED || ifMatch.isEmpty()) {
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
