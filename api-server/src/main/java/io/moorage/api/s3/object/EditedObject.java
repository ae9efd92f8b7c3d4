package io.moorage.api.s3.object;

import io.moorage.admin.checksum.ChecksumAlgorithm;
import io.moorage.admin.checksum.ContentFacts;
import io.moorage.admin.checksum.ObjectChecksum;
import io.moorage.api.http.InternalRequest;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.bucket.Acl;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.ObjectKeys;
import io.moorage.api.s3.bucket.ObjectLockConfiguration;
import io.moorage.api.s3.bucket.ObjectRetention;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.client.VersionedStore;
import io.moorage.protocol.tree.ContentMetadata;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.PosixFields;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * An object that the console changes. PutObject and CopyObject make a new object, with the defaults of the bucket. An edit keeps the owner,
 * the ACL, the lock and the stored headers instead, as a write through a mount does. It needs only write permission, because it grants
 * no new permissions.
 */
@NullMarked
record EditedObject(StoredObject present) {
    /** Attributes that do not depend on the bytes, besides the stored headers, the tags and the ACL. */
    private static final Set<String> SETTINGS =
            Set.of(StoredObject.LATIN1, StoredObject.STORAGE_CLASS, StoredObject.REDIRECT);

    /**
     * Returns the object that a request edits; empty if the request is no edit.
     *
     * @param ifDeleted takes the place of the present object if there is none
     * @throws S3Exception InvalidRequest if the key has a lease
     */
    static Optional<EditedObject> of(S3Exchange exchange, Bucket bucket, Optional<StoredObject> ifDeleted) {
        if (!InternalRequest.isEdit(exchange.http())) {
            return Optional.empty();
        }
        Optional<Entry> present =
                ObjectKeys.find(bucket, exchange.key(), VersionedStore.newest()).entry();
        if (present.filter(entry -> entry.getLeaseId() != 0).isPresent()) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_REQUEST,
                    "This key has a lease, and would outlive it after an edit; change it in the program that holds the lease.");
        }
        return present.map(StoredObject::new).or(() -> ifDeleted).map(EditedObject::new);
    }

    /** Describes the object with other bytes. */
    NewObject withNewContent() {
        List<MetadataItem> metadata = present.entry().getMetadataList().stream()
                .filter(item -> !ContentMetadata.describesContent(item.getName()))
                .toList();
        return new NewObject(present.entry().getContentType(), metadata, attributes(present), present.tags());
    }

    /** Describes a copy of one of the object's versions. The ACL is the present one, so that an old version opens nothing again. */
    NewObject asCopyOf(StoredObject version, NewObject copy) {
        return new NewObject(copy.contentType(), copy.metadata(), attributes(version), copy.tags());
    }

    private List<MetadataItem> attributes(StoredObject version) {
        return Stream.concat(
                        version.entry().getAttributesList().stream()
                                .filter(item -> SETTINGS.contains(item.getName())
                                        || StoredObject.STORED_HEADERS.containsValue(item.getName())),
                        present.entry().getAttributesList().stream()
                                .filter(item -> item.getName().equals(Acl.ATTRIBUTE)))
                .toList();
    }

    /** Returns the kind of checksum that the object has. */
    Optional<ChecksumAlgorithm> checksumAlgorithm() {
        return present.facts().flatMap(ContentFacts::checksum).map(ObjectChecksum::algorithm);
    }

    /** Returns the lock of the new version: the present legal hold, and the longer of the present and the usual retention. */
    ObjectLock lock(ObjectLock usual, Bucket bucket) {
        Instant now = Instant.now();
        Instant usualEnd = ObjectLockConfiguration.defaultRetention(bucket, now)
                .map(ObjectRetention::until)
                .orElse(now);
        ObjectLock held = present.entry().getLock();
        boolean isLonger = held.getRetainUntilMs() > Math.max(usual.getRetainUntilMs(), usualEnd.toEpochMilli());
        return (isLonger ? held : usual)
                .toBuilder().setLegalHold(held.getLegalHold()).build();
    }

    /** Returns the POSIX fields that a put must name. The group keeps those of a regular file in a mountable volume by itself. */
    PosixFields posix() {
        PosixFields fields = present.entry().getPosix();
        if (!present.entry().hasPosix() || (fields.getFileId() != 0 && FileModes.type(fields) == FileModes.REGULAR)) {
            return PosixFields.getDefaultInstance();
        }
        return FileModes.portable(fields).toBuilder()
                .setMode(fields.getMode() & ~(FileModes.SETUID | FileModes.SETGID))
                .setModified(FileModes.timestamp(Instant.now()))
                .build();
    }
}
