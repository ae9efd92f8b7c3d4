package io.moorage.api.s3.object;

import io.moorage.api.http.HttpDates;
import io.moorage.api.s3.body.ChecksumAlgorithm;
import io.moorage.api.s3.body.ObjectChecksum;
import io.moorage.api.s3.body.RunningChecksum;
import io.moorage.api.s3.bucket.Authorization;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.ObjectLockConfiguration;
import io.moorage.api.s3.encryption.CustomerKey;
import io.moorage.api.s3.encryption.EncryptionInfo;
import io.moorage.api.s3.encryption.ObjectEncryption;
import io.moorage.api.s3.encryption.ObjectEncryption.Encryptor;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.S3Exchange;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.RangeInputStream;
import io.moorage.client.VersionedStore;
import io.moorage.client.VersionedStore.CopyOptions;
import io.moorage.client.VersionedStore.DirectoryOptions;
import io.moorage.protocol.v1.Digest;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.Precondition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/**
 * CopyObject. Within a volume the copy shares the extents of its source, so that no bytes move; between volumes, and if
 * the encryption changes, the bytes are streamed through this server. The copy keeps the ETag of its source, even that
 * of a multipart upload. Thread-safe.
 */
public final class ObjectCopies {
    private final Authorization authorization;
    private final ObjectEncryption encryption;

    public ObjectCopies(Authorization authorization, ObjectEncryption encryption) {
        this.authorization = authorization;
        this.encryption = encryption;
    }

    public void copy(S3Exchange exchange, Bucket bucket) throws IOException {
        CopySource source = CopySource.of(exchange, authorization);
        CopySource.repeat(() -> copy(exchange, bucket, source));
    }

    private void copy(S3Exchange exchange, Bucket bucket, CopySource source) throws IOException {
        StoredObject original = source.find(exchange);
        Optional<EncryptionInfo> encrypted =
                encryption.check(original.entry(), CustomerKey.ofCopySource(exchange.headers()));
        Optional<Encryptor> encryptor =
                encryption.forObject(exchange.headers(), bucket.defaultEncryption(), bucket::storeFormat);
        boolean replaceMetadata = isReplace(exchange, "x-amz-metadata-directive");
        boolean replaceTags = isReplace(exchange, "x-amz-tagging-directive");
        NewObject requested = NewObject.of(exchange.headers());
        boolean sameEncryption = encryption.canShareBytes(encrypted, exchange.headers(), encryptor);
        boolean ontoItself = bucket.name().equals(source.bucket().name())
                && exchange.key().equals(source.key())
                && source.version().isEmpty()
                && source.asOfVersion() == 0;
        if (ontoItself
                && !replaceMetadata
                && sameEncryption
                && exchange.header("x-amz-storage-class").isEmpty()) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_REQUEST,
                    "This copy request is illegal because it is trying to copy an object to itself without changing the"
                            + " object's metadata, storage class, website redirect location or encryption attributes.");
        }
        checkSize(original.size());
        ContentFacts facts = facts(exchange, source, original);
        NewObject object = merge(original, requested, replaceMetadata, replaceTags);
        WriteConditions conditions = WriteConditions.of(exchange.headers());
        Precondition target = conditions.precondition(bucket, exchange.key());
        Copy copy = new Copy(exchange, bucket, source, original, object, facts, target);
        boolean directory = exchange.key().endsWith("/");
        boolean sameVolume = bucket.name().equals(source.bucket().name());
        Entry entry;
        try {
            if (directory) {
                entry = copy.directory();
            } else if (sameVolume && sameEncryption && !source.key().endsWith("/")) {
                entry = copy.shareExtents(encrypted);
            } else {
                entry = copy.streamBytes(encryption, encryptor);
            }
        } catch (MoorageException e) {
            throw conditions.translate(e, bucket, exchange.key());
        }
        if (!directory) {
            encryptor.ifPresent(used -> used.responseHeaders().forEach(exchange::setHeader));
        }
        StoredObject stored = new StoredObject(entry);
        stored.setVersionHeader(exchange, bucket);
        setSourceVersion(exchange, source, original);
        exchange.respond(200, document("CopyObjectResult", stored, facts.checksum(), true));
    }

    /** @throws S3Exception InvalidRequest if AWS would not copy that much in one request */
    public static void checkSize(long bytes) {
        if (bytes > ObjectWrites.MAX_BYTES) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_REQUEST,
                    "The specified copy source is larger than the maximum allowable size for a copy source: "
                            + ObjectWrites.MAX_BYTES);
        }
    }

    public static void setSourceVersion(S3Exchange exchange, CopySource source, StoredObject original) {
        original.versionId(source.bucket()).ifPresent(id -> exchange.setHeader("x-amz-copy-source-version-id", id));
    }

    /** CopyObjectResult or CopyPartResult. @param withType whether to name the type of the checksum */
    public static XmlDocument document(
            String root, StoredObject stored, Optional<ObjectChecksum> checksum, boolean withType) {
        return xml -> xml.root(root, () -> {
            xml.text("LastModified", HttpDates.toXml(stored.lastModified()));
            xml.text("ETag", stored.quotedEtag());
            checksum.ifPresent(present -> {
                if (withType) {
                    present.write(xml);
                } else {
                    present.writeValue(xml);
                }
            });
        });
    }

    private static boolean isReplace(S3Exchange exchange, String header) {
        String directive = exchange.header(header).orElse("COPY");
        return switch (directive) {
            case "COPY" -> false;
            case "REPLACE" -> true;
            default ->
                throw S3Exception.invalidArgument(
                        "Unknown " + header.substring("x-amz-".length()) + ".", header, directive);
        };
    }

    private static NewObject merge(
            StoredObject original, NewObject requested, boolean replaceMetadata, boolean replaceTags) {
        List<MetadataItem> attributes = new ArrayList<>();
        if (replaceMetadata) {
            attributes.addAll(requested.attributes());
        } else {
            StoredObject.STORED_HEADERS
                    .values()
                    .forEach(name -> original.attribute(name)
                            .ifPresent(value -> attributes.add(StoredObject.item(name, value))));
            // Storage class and redirect are never copied.
            requested.attributes().stream()
                    .filter(item -> item.getName().equals(StoredObject.STORAGE_CLASS)
                            || item.getName().equals(StoredObject.REDIRECT))
                    .forEach(attributes::add);
        }
        return new NewObject(
                replaceMetadata ? requested.contentType() : original.entry().getContentType(),
                replaceMetadata ? requested.metadata() : original.entry().getMetadataList(),
                attributes,
                replaceTags ? requested.tags() : original.tags());
    }

    /**
     * The facts of the source. If the request wants a checksum that the source lacks, reads the source to compute it.
     */
    private ContentFacts facts(S3Exchange exchange, CopySource source, StoredObject original) throws IOException {
        ContentFacts facts = original.facts().orElseGet(() -> new ContentFacts(original.size(), Optional.empty()));
        Optional<ChecksumAlgorithm> wanted =
                exchange.header("x-amz-checksum-algorithm").map(ChecksumAlgorithm::parse);
        boolean known = wanted.isEmpty()
                || facts.checksum()
                        .filter(sum -> sum.algorithm() == wanted.get() && sum.type() == ObjectChecksum.Type.FULL_OBJECT)
                        .isPresent();
        if (known) {
            return facts;
        }
        RunningChecksum running = wanted.get().start();
        try (EntryReader reader = source.open(original)) {
            encryption
                    .decrypt(reader, CustomerKey.ofCopySource(exchange.headers()))
                    .transferTo(0, original.size(), RunningChecksum.output(List.of(running)));
        }
        boolean sameAlgorithm = facts.checksum().map(ObjectChecksum::algorithm).equals(wanted);
        return new ContentFacts(
                facts.size(),
                facts.etag(),
                Optional.of(new ObjectChecksum(
                        wanted.get(),
                        ObjectChecksum.Type.FULL_OBJECT,
                        Base64.getEncoder().encodeToString(running.value()))),
                facts.partSizes(),
                sameAlgorithm ? facts.partChecksums() : List.of());
    }

    /** The three ways to make the copy. @param target condition on what the target key holds */
    private record Copy(
            S3Exchange exchange,
            Bucket bucket,
            CopySource source,
            StoredObject original,
            NewObject object,
            ContentFacts facts,
            Precondition target) {

        /** @param encrypted encryption of the source, which the copy shares with the bytes */
        Entry shareExtents(Optional<EncryptionInfo> encrypted) {
            List<MetadataItem> attributes = new ArrayList<>(object.attributes(facts));
            encrypted.ifPresent(info -> attributes.add(info.attribute()));
            CopyOptions options = new CopyOptions(
                    source.key(),
                    VersionedStore.version(original.entry().getVersion()),
                    Optional.empty(),
                    exchange.key(),
                    Optional.of(new CopyOptions.UserMetadata(object.contentType(), object.metadata())),
                    Optional.of(attributes),
                    original.entry().getDigestsList(),
                    ObjectLockConfiguration.lockOfNewVersion(exchange.headers(), bucket),
                    Precondition.getDefaultInstance(),
                    target);
            return CopySource.copyVersion(() ->
                    bucket.store().versions().copy(options, bucket.options().withAsOfVersion(source.asOfVersion())));
        }

        Entry streamBytes(ObjectEncryption encryption, Optional<Encryptor> encryptor) throws IOException {
            try (EntryReader reader = source.open(original);
                    RangeInputStream plain = new RangeInputStream(
                            encryption.decrypt(reader, CustomerKey.ofCopySource(exchange.headers())),
                            0,
                            original.size())) {
                List<Digest> digests =
                        UploadedContent.digests(encryptor, original.entry().getDigestsList());
                ContentFacts storedFacts = UploadedContent.facts(encryptor, facts, original.etag());
                PutOptions options = new PutOptions(
                                exchange.key(),
                                object.contentType(),
                                object.metadata(),
                                target,
                                () -> digests,
                                () -> UploadedContent.attributes(
                                        encryptor, List.of(original.size()), object.attributes(storedFacts)),
                                ObjectLockConfiguration.lockOfNewVersion(exchange.headers(), bucket))
                        .withKeyName(UploadedContent.keyName(encryptor));
                return bucket.store()
                        .put(
                                options,
                                UploadedContent.stored(encryptor, plain),
                                UploadedContent.storedLength(encryptor, original.size()),
                                bucket.options())
                        .getEntry();
            }
        }

        Entry directory() {
            if (original.size() > 0) {
                throw S3Exception.notImplemented(
                        "A key that ends with '/' is a directory, which has no content: copy to a"
                                + " key without the last '/'.");
            }
            return bucket.store()
                    .versions()
                    .putDirectory(
                            new DirectoryOptions(
                                    exchange.key(),
                                    object.contentType(),
                                    object.metadata(),
                                    object.attributes(facts),
                                    target),
                            bucket.options())
                    .getEntry();
        }
    }
}
