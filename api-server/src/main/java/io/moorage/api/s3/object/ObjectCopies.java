package io.moorage.api.s3.object;

import io.moorage.admin.checksum.ChecksumAlgorithm;
import io.moorage.admin.checksum.ContentFacts;
import io.moorage.admin.checksum.ObjectChecksum;
import io.moorage.admin.checksum.RunningChecksum;
import io.moorage.api.http.HttpDates;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.body.ChecksumFields;
import io.moorage.api.s3.bucket.AccessControlLists;
import io.moorage.api.s3.bucket.Authorization;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.ObjectLockConfiguration;
import io.moorage.api.s3.encryption.CustomerKey;
import io.moorage.api.s3.encryption.EncryptionInfo;
import io.moorage.api.s3.encryption.ObjectEncryption;
import io.moorage.api.s3.encryption.ObjectEncryption.Encryptor;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.client.CopiedRange;
import io.moorage.client.EntryReader;
import io.moorage.client.PutOptions;
import io.moorage.client.VersionedStore;
import io.moorage.client.VersionedStore.CopyOptions;
import io.moorage.protocol.v1.Digest;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Precondition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.eclipse.jetty.io.Content;

/**
 * CopyObject. Within a volume the copy shares the extents of its source, so that no bytes move; between volumes, and if
 * the encryption changes, the bytes are streamed through this server. A copy has no parts, and its ETag is the MD5 of
 * its bytes. They are read for that if the source has no such ETag, as after a multipart upload. Thread-safe.
 */
public final class ObjectCopies {
    /** Options that give a copy onto its source a purpose. */
    private static final List<String> CHANGES_OF_ITSELF = List.of(
            "x-amz-storage-class",
            "x-amz-website-redirect-location",
            "x-amz-checksum-algorithm",
            "x-amz-server-side-encryption");

    private final Authorization authorization;
    private final ObjectEncryption encryption;

    private final AccessControlLists acls;

    public ObjectCopies(Authorization authorization, ObjectEncryption encryption, AccessControlLists acls) {
        this.acls = acls;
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
        Optional<Encryptor> encryptor = encryption
                .forObject(exchange.headers(), bucket.defaultEncryption())
                .or(() -> source.inheritedEncryption(encryption, encrypted, bucket));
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
                && CHANGES_OF_ITSELF.stream().noneMatch(exchange.headers()::has)) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_REQUEST,
                    "This copy request is illegal because it is trying to copy an object to itself without changing the"
                            + " object's metadata, storage class, website redirect location or encryption attributes.");
        }
        checkSize(original.size());
        NewObject merged = merge(original, requested, replaceMetadata, replaceTags);
        Optional<EditedObject> edited = EditedObject.of(exchange, bucket, Optional.of(original));
        NewObject object = edited.map(present -> present.asCopyOf(original, merged))
                .orElseGet(() -> merged.with(acls.ofNewObject(exchange, bucket).attributes(bucket)))
                .with(List.of(StoredObject.item(StoredObject.ORIGIN, "Copy")));
        ObjectLock usualLock = ObjectLockConfiguration.lockOfNewVersion(exchange.headers(), bucket);
        ObjectLock lock = edited.map(present -> present.lock(usualLock, bucket)).orElse(usualLock);
        WriteTarget target =
                WriteTarget.of(exchange, bucket, original.size() > 0 || ObjectWrites.needsFile(exchange, bucket, lock));
        boolean sharesExtents = bucket.name().equals(source.bucket().name())
                && sameEncryption
                && !original.entry().getKey().endsWith("/");
        // The ETag of an object with a client's key hides its MD5, and is valid for a copy with the same key.
        boolean keepsEtag = sharesExtents
                && encrypted
                        .filter(info -> info.kind() == EncryptionInfo.Kind.CUSTOMER)
                        .isPresent();
        Content content = content(exchange, source, original, keepsEtag);
        Copy copy = new Copy(exchange, bucket, source, original, object, content, target, lock);
        StoredObject stored = target.write(() -> target.isDirectory()
                ? target.putDirectory(object, content.facts())
                : sharesExtents ? copy.shareExtents(encrypted) : copy.streamBytes(encryption, encryptor));
        if (!target.isDirectory()) {
            encryptor.ifPresent(used -> used.responseHeaders().forEach(exchange::setHeader));
        }
        stored.setHeadersOfWrite(exchange, bucket);
        setSourceVersion(exchange, source, original);
        exchange.respond(
                200, document("CopyObjectResult", stored, content.facts().checksum(), true));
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
                    ChecksumFields.write(xml, present);
                } else {
                    ChecksumFields.writeValue(xml, present);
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
            Stream.concat(StoredObject.STORED_HEADERS.values().stream(), Stream.of(StoredObject.LATIN1))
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

    /** @param digests of the plain bytes; none if the facts have the ETag */
    private record Content(ContentFacts facts, List<Digest> digests) {}

    /** Describes the bytes of the copy. Reads the source if it lacks the MD5, or the checksum of all bytes that the copy is to have. */
    private Content content(S3Exchange exchange, CopySource source, StoredObject original, boolean keepsEtag)
            throws IOException {
        Optional<ObjectChecksum> stored = original.facts().flatMap(ContentFacts::checksum);
        Optional<ChecksumAlgorithm> algorithm = exchange.header("x-amz-checksum-algorithm")
                .map(ChecksumFields::algorithm)
                .or(() -> stored.map(ObjectChecksum::algorithm));
        Optional<ObjectChecksum> known = stored.filter(
                sum -> sum.type() == ObjectChecksum.Type.FULL_OBJECT && algorithm.get() == sum.algorithm());
        List<Digest> digests = original.entry().getDigestsList();
        boolean hasEtag = keepsEtag
                || digests.stream().anyMatch(digest -> digest.getAlgorithm().equals(StoredObject.MD5));
        Optional<RunningChecksum> md5 = hasEtag ? Optional.empty() : Optional.of(RunningChecksum.of("MD5"));
        Optional<RunningChecksum> checksum =
                algorithm.filter(wanted -> known.isEmpty()).map(ChecksumAlgorithm::start);
        List<RunningChecksum> missing =
                Stream.concat(md5.stream(), checksum.stream()).toList();
        if (!missing.isEmpty() && original.size() > 0) {
            try (EntryReader reader = source.open(original)) {
                encryption
                        .decrypt(reader, CustomerKey.ofCopySource(exchange.headers()))
                        .transferTo(0, original.size(), RunningChecksum.output(missing));
            }
        }
        ContentFacts facts = new ContentFacts(
                original.size(),
                known.or(() -> checksum.map(running -> new ObjectChecksum(
                        algorithm.get(),
                        ObjectChecksum.Type.FULL_OBJECT,
                        Base64.getEncoder().encodeToString(running.value())))));
        return new Content(
                keepsEtag ? facts.withEtag(original.etag()) : facts,
                Stream.concat(
                                md5.stream().flatMap(running -> UploadedContent.md5(running.value()).stream()),
                                digests.stream())
                        .sorted(Comparator.comparing(Digest::getAlgorithm))
                        .toList());
    }

    /** The two ways to copy bytes. */
    private record Copy(
            S3Exchange exchange,
            Bucket bucket,
            CopySource source,
            StoredObject original,
            NewObject object,
            Content content,
            WriteTarget target,
            ObjectLock lock) {

        /** @param encrypted encryption of the source, which the copy shares with the bytes */
        Entry shareExtents(Optional<EncryptionInfo> encrypted) {
            List<MetadataItem> attributes = new ArrayList<>(object.attributes(content.facts()));
            encrypted.ifPresent(info -> attributes.add(info.attribute()));
            CopyOptions options = new CopyOptions(
                    original.entry().getKey(),
                    VersionedStore.version(original.entry().getVersion()),
                    Optional.empty(),
                    target.entryKey(),
                    Optional.of(new CopyOptions.UserMetadata(object.contentType(), object.metadata())),
                    Optional.of(attributes),
                    content.digests(),
                    lock,
                    Precondition.getDefaultInstance(),
                    target.precondition());
            return CopySource.copyVersion(() ->
                    bucket.store().versions().copy(options, bucket.options().withAsOfVersion(source.asOfVersion())));
        }

        Entry streamBytes(ObjectEncryption encryption, Optional<Encryptor> encryptor) throws IOException {
            try (EntryReader reader = source.open(original);
                    CopiedRange plain = new CopiedRange(
                            encryption.decrypt(reader, CustomerKey.ofCopySource(exchange.headers())),
                            0,
                            original.size(),
                            bucket.options())) {
                List<Digest> digests = UploadedContent.digests(encryptor, content.digests());
                String md5 = new StoredObject(Entry.newBuilder()
                                .addAllDigests(content.digests())
                                .build())
                        .etag();
                ContentFacts storedFacts = UploadedContent.facts(encryptor, content.facts(), md5);
                PutOptions options = new PutOptions(
                                target.entryKey(),
                                object.contentType(),
                                object.metadata(),
                                target.precondition(),
                                () -> digests,
                                () -> UploadedContent.attributes(
                                        encryptor, List.of(original.size()), object.attributes(storedFacts)),
                                lock)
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
    }
}
