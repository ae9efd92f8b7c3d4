package io.moorage.api.s3.object;

import io.moorage.api.s3.body.UploadBody;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.ObjectLockConfiguration;
import io.moorage.api.s3.encryption.EncryptionInfo;
import io.moorage.api.s3.encryption.ObjectEncryption;
import io.moorage.api.s3.encryption.ObjectEncryption.Encryptor;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.S3Exchange;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.VersionedStore.DirectoryOptions;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.Precondition;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** PutObject, including appends with x-amz-write-offset-bytes. Bodies are streamed with bounded memory. Thread-safe. */
public final class ObjectWrites {
    /** Largest PutObject, part and copy: 5 GiB (Amazon S3 user guide, "Multipart upload limits"). */
    public static final long MAX_BYTES = 5L << 30;

    private static final String OFFSET = "x-amz-write-offset-bytes";

    private final ObjectEncryption encryption;

    public ObjectWrites(ObjectEncryption encryption) {
        this.encryption = encryption;
    }

    public void put(S3Exchange exchange, Bucket bucket) throws IOException {
        NewObject object = NewObject.of(exchange.headers());
        Optional<Encryptor> encryptor =
                encryption.forObject(exchange.headers(), bucket.defaultEncryption(), bucket::storeFormat);
        UploadBody body = exchange.body(Optional.empty());
        checkLength(body);
        WriteConditions conditions = WriteConditions.of(exchange.headers());
        Optional<String> offset = exchange.header(OFFSET);
        if (offset.isPresent()) {
            append(
                    exchange,
                    bucket,
                    object,
                    body,
                    withEncryption(exchange, bucket, conditions, encryptor),
                    offset.get());
            return;
        }
        boolean directory = exchange.key().endsWith("/");
        Precondition precondition = conditions.precondition(bucket, exchange.key());
        Entry entry;
        try {
            entry = directory
                    ? putDirectory(exchange, bucket, object, body, precondition)
                    : putFile(exchange, bucket, object, new UploadedContent(body, encryptor), precondition);
        } catch (MoorageException e) {
            throw conditions.translate(e, bucket, exchange.key());
        }
        if (!directory) {
            encryptor.ifPresent(used -> used.responseHeaders().forEach(exchange::setHeader));
        }
        StoredObject stored = new StoredObject(entry);
        exchange.setHeader("ETag", stored.quotedEtag());
        body.digests().checksum().ifPresent(checksum -> checksum.setHeaders(exchange));
        stored.setVersionHeader(exchange, bucket);
        exchange.respond(200);
    }

    private static Entry putFile(
            S3Exchange exchange, Bucket bucket, NewObject object, UploadedContent content, Precondition precondition)
            throws IOException {
        PutOptions options = new PutOptions(
                        exchange.key(),
                        object.contentType(),
                        object.metadata(),
                        precondition,
                        content::digests,
                        () -> content.attributes(object.attributes(content.facts())),
                        ObjectLockConfiguration.lockOfNewVersion(exchange.headers(), bucket))
                .withKeyName(UploadedContent.keyName(content.encryptor()));
        return bucket.store()
                .put(options, content.stored(), content.storedLength(), bucket.options())
                .getEntry();
    }

    /** Clients create a "directory" by uploading an empty object whose key ends with a slash. */
    private static Entry putDirectory(
            S3Exchange exchange, Bucket bucket, NewObject object, UploadBody body, Precondition precondition)
            throws IOException {
        if (body.length() != 0) {
            throw S3Exception.notImplemented(
                    "A key that ends with '/' is a directory, which has no content: send an empty"
                            + " body, or remove the last '/'.");
        }
        body.read();
        return bucket.store()
                .versions()
                .putDirectory(
                        new DirectoryOptions(
                                exchange.key(),
                                object.contentType(),
                                object.metadata(),
                                object.attributes(ContentFacts.of(body.digests())),
                                precondition),
                        bucket.options())
                .getEntry();
    }

    /**
     * Returns the precondition of an append. Appended bytes get the encryption of the object; so if the request or the bucket asks for
     * encryption, the object must have it already.
     */
    private static Precondition withEncryption(
            S3Exchange exchange, Bucket bucket, WriteConditions conditions, Optional<Encryptor> encryptor) {
        Precondition precondition = conditions.precondition(bucket, exchange.key());
        if (encryptor.isEmpty()) {
            return precondition;
        }
        EncryptionInfo wanted = encryptor.get().info();
        List<MetadataItem> attributes = bucket.store()
                .stat(exchange.key(), bucket.options())
                .map(Entry::getAttributesList)
                .orElse(List.of());
        String keyName = EntryEncryption.keyName(attributes);
        // SSE-S3 asks for no particular key.
        if (keyName.isEmpty() || wanted.kind() != EncryptionInfo.Kind.CLUSTER && !keyName.equals(wanted.keyId())) {
            throw cannotAppend();
        }
        MetadataItem attribute = EntryEncryption.find(attributes).orElseThrow();
        return precondition.toBuilder().setHasAttribute(attribute).build();
    }

    /** Appends like a directory bucket of AWS: the offset must be the current size. The object loses its MD5. */
    private static void append(
            S3Exchange exchange,
            Bucket bucket,
            NewObject object,
            UploadBody body,
            Precondition condition,
            String offset)
            throws IOException {
        if (!offset.matches("\\d{1,18}")) {
            throw S3Exception.invalidArgument(OFFSET + " must be a number of bytes", OFFSET, offset);
        }
        Precondition precondition =
                condition.toBuilder().setSize(Long.parseLong(offset)).build();
        Entry entry;
        try {
            entry = bucket.store()
                    .append(exchange.key(), object.contentType(), precondition, body, body.length(), bucket.options())
                    .getEntry();
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_PRECONDITION_FAILED) {
                throw e;
            }
            boolean encrypted = bucket.store()
                    .stat(exchange.key(), bucket.options())
                    .flatMap(EncryptionInfo::of)
                    .filter(EncryptionInfo::isSealed)
                    .isPresent();
            throw encrypted
                    ? cannotAppend()
                    : new S3Exception(S3ErrorCode.INVALID_WRITE_OFFSET).with("WriteOffset", offset);
        }
        StoredObject stored = new StoredObject(entry);
        exchange.setHeader("ETag", stored.quotedEtag());
        exchange.setHeader("x-amz-object-size", Long.toString(entry.getSize()));
        stored.setVersionHeader(exchange, bucket);
        exchange.respond(200);
    }

    private static S3Exception cannotAppend() {
        return S3Exception.notImplemented(
                "Appending with SSE-C, to an object that an earlier release encrypted, or with another"
                        + " encryption than the object has, is not implemented; upload the object anew.");
    }

    /** @throws S3Exception MissingContentLength, EntityTooLarge */
    public static void checkLength(UploadBody body) {
        if (body.length() < 0) {
            throw new S3Exception(S3ErrorCode.MISSING_CONTENT_LENGTH);
        }
        if (body.length() > MAX_BYTES) {
            throw new S3Exception(S3ErrorCode.ENTITY_TOO_LARGE)
                    .with("ProposedSize", Long.toString(body.length()))
                    .with("MaxSizeAllowed", Long.toString(MAX_BYTES));
        }
    }
}
