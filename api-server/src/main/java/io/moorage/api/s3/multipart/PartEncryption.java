package io.moorage.api.s3.multipart;

import io.moorage.api.s3.encryption.EncryptionInfo;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.object.StoredObject;
import io.moorage.client.CallOptions;
import io.moorage.client.CopiedRange;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.RefusalReason;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Gives all parts of an upload the encryption that some of them have inherited from their sources.
 *
 * <p>An object counts as encrypted only if one key protects all its bytes. Without that mark, its copies would be plain text. Parts arrive in any
 * order, so only the completion knows which of them must be written again. A repeated completion continues that work.
 */
@NullMarked
final class PartEncryption {
    private PartEncryption() {}

    /** Returns the encryption of the first part with SSE-KMS, or else of the first with SSE-S3; empty if all parts are plain. */
    static Optional<EncryptionInfo> inherited(List<StoredObject> parts) {
        return parts.stream()
                .flatMap(part -> EncryptionInfo.of(part.entry()).stream())
                .filter(info -> !info.isSealed())
                .min(Comparator.comparing(info -> info.kmsKeyId().isEmpty()));
    }

    /**
     * Writes a part again, unless it has the key of this encryption. Its ETag and checksum stay.
     *
     * @throws S3Exception InvalidPart if the part was replaced or deleted meanwhile
     */
    static StoredObject apply(Upload upload, int number, StoredObject part, EncryptionInfo info) throws IOException {
        if (hasKey(part.entry(), info)) {
            return part;
        }
        VolumeStore store = upload.bucket().store().hidden();
        CallOptions call = upload.bucket().options();
        String key = upload.directory() + Upload.partName(number);
        while (true) {
            try (EntryReader reader = store.open(key, call.withConsistency(Consistency.CONSISTENCY_STRONG))
                    .orElseThrow(() -> new S3Exception(S3ErrorCode.INVALID_PART))) {
                Entry found = reader.entry();
                if (!new StoredObject(found).etag().equals(part.etag())) {
                    throw new S3Exception(S3ErrorCode.INVALID_PART);
                }
                if (hasKey(found, info)) {
                    return new StoredObject(found);
                }
                try (CopiedRange body = new CopiedRange(reader, 0, found.getSize(), call)) {
                    return new StoredObject(store.put(options(key, number, found, info), body, found.getSize(), call)
                            .getEntry());
                }
            } catch (MoorageException e) {
                // A client that has timed out repeats its completion, and the other request may have been faster.
                if (e.refusal().getReason() == RefusalReason.REFUSAL_REASON_UPLOAD_ENDED) {
                    throw S3Exception.of(e);
                }
                if (e.code() != ErrorCode.ERROR_CODE_PRECONDITION_FAILED) {
                    throw e;
                }
            }
        }
    }

    private static boolean hasKey(Entry part, EncryptionInfo info) {
        return EntryEncryption.keyName(part.getAttributesList()).equals(info.keyId());
    }

    private static PutOptions options(String key, int number, Entry part, EncryptionInfo info) {
        List<MetadataItem> attributes = new ArrayList<>(part.getAttributesList());
        EntryEncryption.find(attributes).ifPresent(attributes::remove);
        attributes.add(info.withSizes(List.of(part.getSize())).attribute());
        return new PutOptions(
                key,
                part.getContentType(),
                List.of(),
                Precondition.newBuilder().addVersionAnyOf(part.getVersion()).build(),
                part::getDigestsList,
                () -> attributes,
                ObjectLock.getDefaultInstance(),
                (number - 1) * part.getSize(),
                info.keyId());
    }
}
