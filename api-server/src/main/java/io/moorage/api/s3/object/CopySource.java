package io.moorage.api.s3.object;

import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.bucket.Authorization;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.encryption.EncryptionInfo;
import io.moorage.api.s3.encryption.ObjectEncryption;
import io.moorage.api.s3.encryption.ObjectEncryption.Encryptor;
import io.moorage.api.s3.http.Query;
import io.moorage.api.s3.http.ReadConditions;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.S3Target;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.VersionedStore;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.RefusalReason;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The object that CopyObject or UploadPartCopy reads. The caller may read it.
 *
 * <p>Another client may replace the object during a copy. In a bucket without versioning, the version that {@link #find} has found is then
 * gone. {@link #repeat} starts again, so that a copy is always one whole version, the old or the new one.
 *
 * @param version empty: the current one
 */
public record CopySource(Bucket bucket, String key, Optional<String> version) {
    private static final String HEADER = "x-amz-copy-source";
    private static final String VERSION = "?versionId=";
    private static final int MAX_ATTEMPTS = 10;

    /** The version that is being copied does not exist any more. */
    private static final class ReplacedException extends RuntimeException {
        private static final long serialVersionUID = 1;

        ReplacedException() {
            super("the source of the copy was replaced", null, false, false);
        }
    }

    /** All steps of a copy, from {@link #find} on. */
    public interface Attempt {
        void run() throws IOException;
    }

    /** The value of x-amz-copy-source. */
    record Address(String bucket, String key, Optional<String> version) {
        /**
         * Parses bucket/key or /bucket/key with an optional ?versionId=. A plus is a space in the key, unlike in a path, but not in the id.
         *
         * @throws S3Exception InvalidArgument
         */
        static Address parse(String header) {
            int versionAt = header.lastIndexOf(VERSION);
            String path = versionAt < 0 ? header : header.substring(0, versionAt);
            // Decoded before it is split, because some clients also encode the slash after the bucket.
            String decoded = Query.decode(path, true);
            String plain = decoded.startsWith("/") ? decoded.substring(1) : decoded;
            int slash = plain.indexOf('/');
            if (plain.startsWith("arn:") || slash <= 0 || slash == plain.length() - 1) {
                throw S3Exception.invalidArgument(
                        "Copy Source must mention the source bucket and key: sourcebucket/sourcekey", HEADER, header);
            }
            String key = plain.substring(slash + 1);
            S3Target.checkKeyLength(key);
            Optional<String> version = versionAt < 0
                    ? Optional.empty()
                    : Optional.of(Query.decode(header.substring(versionAt + VERSION.length()), false));
            if (version.isPresent() && version.get().isEmpty()) {
                throw S3Exception.invalidArgument("Version id cannot be the empty string", "versionId", "");
            }
            return new Address(plain.substring(0, slash), key, version);
        }
    }

    /** @throws S3Exception InvalidArgument, NoSuchBucket, AccessDenied */
    public static CopySource of(S3Exchange exchange, Authorization authorization) {
        Address address = Address.parse(exchange.header(HEADER).orElseThrow());
        exchange.http()
                .audit()
                .setTransfer(address.bucket(), address.key(), exchange.target().bucket(), exchange.key());
        Bucket bucket = authorization.require(exchange, address.bucket());
        CopySource source = bucket.snapshotPath(exchange, address.key())
                .filter(path -> !path.key().isEmpty())
                .map(path -> new CopySource(bucket.with(path.call()), path.key(), address.version()))
                .orElseGet(() -> new CopySource(bucket, address.key(), address.version()));
        authorization.checkGet(exchange, bucket, source.key, address.version());
        return source;
    }

    /** Returns the version of the snapshot that has the object; 0 for the present state. */
    public long asOfVersion() {
        return bucket.options().asOfVersion();
    }

    /**
     * Finds the object and checks the x-amz-copy-source-if-* headers.
     *
     * @throws S3Exception PreconditionFailed, NoSuchKey
     */
    public StoredObject find(S3Exchange exchange) {
        StoredObject object;
        try {
            object = ObjectLookup.find(bucket, key, version);
        } catch (S3Exception e) {
            // The method is allowed for the target of the copy; AWS blames the source instead.
            throw e.code() == S3ErrorCode.METHOD_NOT_ALLOWED
                    ? new S3Exception(
                            S3ErrorCode.INVALID_REQUEST,
                            "The source of a copy request may not specifically refer to a delete marker by version id.")
                    : e;
        }
        Authorization.confirm(exchange, bucket, key, object.entry());
        ReadConditions.of(exchange.headers(), "x-amz-copy-source-")
                .checkSource(object.quotedEtag(), object.lastModified());
        return object;
    }

    /** Opens the version that {@link #find} has found. To be called within {@link #repeat}. */
    public EntryReader open(StoredObject found) {
        return bucket.store()
                .versions()
                .open(
                        found.entry().getKey(),
                        VersionedStore.version(found.entry().getVersion()),
                        bucket.options())
                .orElseThrow(ReplacedException::new);
    }

    /**
     * Copies a version by a command to the store. To be called within {@link #repeat}.
     *
     * @param copy fails with NOT_FOUND if the version does not exist
     */
    public static Entry copyVersion(Supplier<Entry> copy) {
        try {
            return copy.get();
        } catch (MoorageException e) {
            boolean isOfTarget = e.refusal().getReason() == RefusalReason.REFUSAL_REASON_UPLOAD_ENDED;
            throw e.code() == ErrorCode.ERROR_CODE_NOT_FOUND && !isOfTarget ? new ReplacedException() : e;
        }
    }

    /**
     * Runs a copy, again if its source was replaced meanwhile.
     *
     * @throws S3Exception SlowDown if that happens ten times in a row
     */
    public static void repeat(Attempt copy) throws IOException {
        for (int i = 0; i < MAX_ATTEMPTS; i++) {
            try {
                copy.run();
                return;
            } catch (ReplacedException e) {
                // The next attempt finds what is there now.
            }
        }
        throw new S3Exception(S3ErrorCode.SLOW_DOWN);
    }

    /**
     * Chooses the encryption of a copy for which neither its request nor its bucket chooses one. The copy of an encrypted object keeps the
     * key for SSE-KMS, or gets SSE-S3. At AWS it would get SSE-S3 too, because every bucket has that default.
     *
     * @param encrypted how this source is encrypted, from {@link ObjectEncryption#check}
     * @throws S3Exception as {@link ObjectEncryption#atLeast} and {@link Bucket#checkMayInheritEncryption}
     */
    public Optional<Encryptor> inheritedEncryption(
            ObjectEncryption encryption, Optional<EncryptionInfo> encrypted, Bucket target) {
        if (encrypted.isEmpty() && !bucket.defaultEncryption().isVolumeEncrypted()) {
            return Optional.empty();
        }
        // Within a volume, replication skips the source too.
        if (!bucket.name().equals(target.name())) {
            target.checkMayInheritEncryption();
        }
        return encryption.atLeast(encrypted.flatMap(EncryptionInfo::kmsKeyId), target.defaultEncryption());
    }
}
