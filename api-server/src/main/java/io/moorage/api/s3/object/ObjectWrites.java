package io.moorage.api.s3.object;

import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.body.UploadBody;
import io.moorage.api.s3.bucket.AccessControlLists;
import io.moorage.api.s3.bucket.Acl;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.ObjectLockConfiguration;
import io.moorage.api.s3.encryption.CustomerKey;
import io.moorage.api.s3.encryption.EncryptionInfo;
import io.moorage.api.s3.encryption.ObjectEncryption;
import io.moorage.api.s3.encryption.ObjectEncryption.Encryptor;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Digest;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.Precondition;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** PutObject, including appends with x-amz-write-offset-bytes. Bodies are streamed with bounded memory. Thread-safe. */
public final class ObjectWrites {
    /** Largest PutObject, part and copy: 5 GiB (Amazon S3 user guide, "Multipart upload limits"). */
    public static final long MAX_BYTES = 5L << 30;

    private static final String OFFSET = "x-amz-write-offset-bytes";

    private final ObjectEncryption encryption;

    private final AccessControlLists acls;

    public ObjectWrites(ObjectEncryption encryption, AccessControlLists acls) {
        this.acls = acls;
        this.encryption = encryption;
    }

    public void put(S3Exchange exchange, Bucket bucket) throws IOException {
        NewObject asked = NewObject.of(exchange.headers());
        Acl acl = acls.ofNewObject(exchange, bucket);
        Optional<EditedObject> edited = EditedObject.of(exchange, bucket, Optional.empty());
        NewObject object = edited.map(EditedObject::withNewContent).orElseGet(() -> asked.with(acl.attributes(bucket)));
        Optional<Encryptor> encryptor = encryption.forObject(exchange.headers(), bucket.defaultEncryption());
        ObjectLock usualLock = ObjectLockConfiguration.lockOfNewVersion(exchange.headers(), bucket);
        ObjectLock lock = edited.map(present -> present.lock(usualLock, bucket)).orElse(usualLock);
        UploadBody body = exchange.body(edited.flatMap(EditedObject::checksumAlgorithm));
        checkLength(exchange, body);
        Optional<String> offset = exchange.header(OFFSET);
        if (offset.isPresent()) {
            exchange.http().audit().setOperation("append");
            boolean hasOptions = !asked.metadata().isEmpty()
                    || !asked.attributes().isEmpty()
                    || asked.tags().size() > 0
                    || !acl.others().isEmpty()
                    || exchange.headers().has("x-amz-object-lock-mode")
                    || exchange.headers().has("x-amz-object-lock-legal-hold");
            if (hasOptions) {
                throw new S3Exception(
                        S3ErrorCode.INVALID_REQUEST,
                        "An append cannot set metadata, tags, an ACL, a lock or other headers of the object; create the object with them first.");
            }
            append(
                    exchange,
                    bucket,
                    object,
                    body,
                    withEncryption(exchange, bucket, WriteConditions.of(exchange.headers()), encryptor),
                    offset.get());
            return;
        }
        // Clients create a "directory" by uploading an empty object whose key ends with a slash.
        WriteTarget target = WriteTarget.of(exchange, bucket, body.length() != 0 || needsFile(exchange, bucket, lock));
        UploadedContent content = new UploadedContent(body, encryptor);
        PosixFields posix = edited.map(EditedObject::posix).orElse(PosixFields.getDefaultInstance());
        Supplier<List<Digest>> digests = () -> {
            checkEmptyBody(target, content);
            return content.digests();
        };
        StoredObject stored = target.write(() -> target.isDirectory()
                ? target.putDirectory(object, body.digests().facts())
                : putFile(target, object, content, lock, digests, posix));
        if (!target.isDirectory()) {
            encryptor.ifPresent(used -> used.responseHeaders().forEach(exchange::setHeader));
        }
        exchange.setHeader("ETag", stored.quotedEtag());
        body.digests().checksum().ifPresent(exchange::setChecksum);
        stored.setHeadersOfWrite(exchange, bucket);
        exchange.respond(200);
    }

    /** A pipe is empty if its writer has failed at once. As over REST, that must not cost the last good content. */
    private static void checkEmptyBody(WriteTarget target, UploadedContent content) {
        Bucket bucket = target.bucket();
        if (content.body().isUndeclared()
                && content.bodyDigests().size() == 0
                && target.conditions().isEmpty()
                && bucket.store()
                        .stat(target.entryKey(), bucket.options().withConsistency(Consistency.CONSISTENCY_STRONG))
                        .filter(present -> new StoredObject(present).size() > 0)
                        .isPresent()) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_REQUEST,
                    "The chunked body is empty, so the object stays as it is; to empty it, send Content-Length: 0.");
        }
    }

    /** Whether an object without content has something that a directory cannot have. */
    static boolean needsFile(S3Exchange exchange, Bucket bucket, ObjectLock lock) {
        return !lock.equals(ObjectLock.getDefaultInstance())
                || ObjectLockConfiguration.defaultRetention(bucket, Instant.now())
                        .isPresent()
                || CustomerKey.ofObject(exchange.headers()).isPresent();
    }

    /** @param digests called after the last byte; an exception discards the upload */
    static Entry putFile(
            WriteTarget target,
            NewObject object,
            UploadedContent content,
            ObjectLock lock,
            Supplier<List<Digest>> digests)
            throws IOException {
        return putFile(target, object, content, lock, digests, PosixFields.getDefaultInstance());
    }

    private static Entry putFile(
            WriteTarget target,
            NewObject object,
            UploadedContent content,
            ObjectLock lock,
            Supplier<List<Digest>> digests,
            PosixFields posix)
            throws IOException {
        PutOptions options = new PutOptions(
                        target.entryKey(),
                        object.contentType(),
                        object.metadata(),
                        target.precondition(),
                        digests,
                        () -> content.attributes(object.attributes(content.facts())),
                        lock)
                .withKeyName(UploadedContent.keyName(content.encryptor()))
                .withPosix(posix);
        return target.bucket()
                .store()
                .put(
                        options,
                        content.stored(),
                        content.storedLength(),
                        target.bucket().options())
                .getEntry();
    }

    /**
     * Returns the precondition of an append. Appended bytes get the encryption of the object; so if the request asks for encryption, the
     * object must have it already. The group itself checks a default.
     */
    private static Precondition withEncryption(
            S3Exchange exchange, Bucket bucket, WriteConditions conditions, Optional<Encryptor> encryptor) {
        Precondition precondition = conditions.precondition(bucket, exchange.key());
        boolean isAskedFor = exchange.headers().has("x-amz-server-side-encryption")
                || CustomerKey.ofObject(exchange.headers()).isPresent();
        if (encryptor.isEmpty() || !isAskedFor) {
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
        stored.setHeadersOfWrite(exchange, bucket);
        exchange.respond(200);
    }

    private static S3Exception cannotAppend() {
        return S3Exception.notImplemented(
                "Appending with SSE-C, to an object that an earlier release encrypted, or with another"
                        + " encryption than the object has, is not implemented; upload the object anew.");
    }

    /** @throws S3Exception MissingContentLength, EntityTooLarge */
    public static void checkLength(S3Exchange exchange, UploadBody body) {
        if (body.length() < 0
                && !exchange.headers().has("Transfer-Encoding")
                && !exchange.headers().has("Content-Length")) {
            throw new S3Exception(S3ErrorCode.MISSING_CONTENT_LENGTH);
        }
        body.limitTo(MAX_BYTES);
    }
}
