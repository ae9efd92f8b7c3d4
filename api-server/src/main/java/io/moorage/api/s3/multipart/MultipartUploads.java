package io.moorage.api.s3.multipart;

import io.moorage.admin.checksum.ChecksumAlgorithm;
import io.moorage.admin.checksum.ContentFacts;
import io.moorage.admin.checksum.ObjectChecksum;
import io.moorage.admin.lifecycle.UploadDirectory;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.body.ChecksumFields;
import io.moorage.api.s3.bucket.AccessControlLists;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.ObjectLockConfiguration;
import io.moorage.api.s3.encryption.ObjectEncryption;
import io.moorage.api.s3.encryption.ObjectEncryption.Encryptor;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.s3.multipart.Upload.ChecksumChoice;
import io.moorage.api.s3.object.NewObject;
import io.moorage.api.s3.object.StoredObject;
import io.moorage.client.PutOptions;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Precondition;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** CreateMultipartUpload and AbortMultipartUpload. Thread-safe. */
public final class MultipartUploads {
    private static final String IF_INITIATED = "x-amz-if-match-initiated-time";

    private final ObjectEncryption encryption;

    private final AccessControlLists acls;

    public MultipartUploads(ObjectEncryption encryption, AccessControlLists acls) {
        this.acls = acls;
        this.encryption = encryption;
    }

    public void create(S3Exchange exchange, Bucket bucket) throws IOException {
        if (exchange.key().contains(UploadDirectory.SEPARATOR)) {
            throw S3Exception.notImplemented(
                    "A key that contains U+0001 cannot be uploaded in parts; use" + " PutObject or another key.");
        }
        NewObject object = NewObject.of(exchange.headers())
                .with(acls.ofNewObject(exchange, bucket).attributes(bucket));
        Optional<Encryptor> encryptor = encryption.forObject(exchange.headers(), bucket.defaultEncryption());
        Optional<ChecksumChoice> checksum = checksum(exchange);
        ObjectLock lock = ObjectLockConfiguration.lockOfNewVersion(exchange.headers(), bucket);
        List<MetadataItem> attributes = new ArrayList<>(object.attributes(new ContentFacts(0, Optional.empty())));
        attributes.addAll(Upload.attributes(exchange.principal().name(), checksum, lock));
        attributes.add(Upload.optionsAttribute(exchange.headers()));
        encryptor.ifPresent(used -> attributes.add(used.attribute(List.of())));
        String id = UploadDirectory.newId(Instant.now());
        PutOptions record = new PutOptions(
                Upload.directory(exchange.key(), id) + Upload.RECORD,
                object.contentType(),
                object.metadata(),
                Precondition.getDefaultInstance(),
                List::of,
                () -> attributes,
                ObjectLock.getDefaultInstance());
        Entry stored = bucket.store()
                .hidden()
                .put(record, InputStream.nullInputStream(), 0, bucket.options())
                .getEntry();
        new Upload(bucket, exchange.key(), id, new StoredObject(stored)).setAbortHeaders(exchange);
        encryptor.ifPresent(used -> used.responseHeaders().forEach(exchange::setHeader));
        checksum.ifPresent(choice -> exchange.setHeader(
                        "x-amz-checksum-algorithm", choice.algorithm().name())
                .setHeader("x-amz-checksum-type", choice.type().name()));
        exchange.respond(200, document(bucket.name(), exchange.key(), id));
    }

    /** Returns the options with which the upload of a request was created; empty if there is no such upload. */
    public static Optional<Map<String, String>> optionsOfUpload(S3Exchange exchange, Bucket bucket) {
        return exchange.query("uploadId")
                .flatMap(id -> Upload.find(exchange, bucket))
                .flatMap(Upload::options);
    }

    static XmlDocument document(String bucket, String key, String uploadId) {
        return xml -> xml.root("InitiateMultipartUploadResult", () -> {
            xml.text("Bucket", bucket);
            xml.echo("Key", key);
            xml.text("UploadId", uploadId);
        });
    }

    private static Optional<ChecksumChoice> checksum(S3Exchange exchange) {
        Optional<ChecksumAlgorithm> algorithm =
                exchange.header("x-amz-checksum-algorithm").map(ChecksumFields::algorithm);
        Optional<ObjectChecksum.Type> type =
                exchange.header("x-amz-checksum-type").map(ChecksumFields::type);
        if (algorithm.isEmpty()) {
            if (type.isPresent()) {
                throw new S3Exception(
                        S3ErrorCode.INVALID_REQUEST,
                        "The x-amz-checksum-type header can only be used with the x-amz-checksum-algorithm header.");
            }
            return Optional.empty();
        }
        ChecksumChoice choice =
                new ChecksumChoice(algorithm.get(), type.orElse(algorithm.get().defaultType()));
        if (!choice.algorithm().supports(choice.type())) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_REQUEST,
                    "The " + choice.type() + " checksum type cannot be used with the " + choice.algorithm()
                            + " checksum algorithm.");
        }
        return Optional.of(choice);
    }

    public void abort(S3Exchange exchange, Bucket bucket) {
        Upload upload = Upload.require(exchange, bucket);
        if (exchange.dateHeader(IF_INITIATED)
                .filter(time -> time.getEpochSecond() != upload.initiated().getEpochSecond())
                .isPresent()) {
            throw new S3Exception(S3ErrorCode.PRECONDITION_FAILED).with("Condition", IF_INITIATED);
        }
        new UploadDirectory(upload.key(), upload.id()).delete(bucket.store(), bucket.options());
        exchange.respond(204);
    }
}
