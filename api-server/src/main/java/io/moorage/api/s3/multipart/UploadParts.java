package io.moorage.api.s3.multipart;

import io.moorage.admin.checksum.ChecksumAlgorithm;
import io.moorage.admin.checksum.ContentFacts;
import io.moorage.admin.checksum.ObjectChecksum;
import io.moorage.admin.checksum.RunningChecksum;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.body.UploadBody;
import io.moorage.api.s3.bucket.Authorization;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.encryption.CustomerKey;
import io.moorage.api.s3.encryption.EncryptionInfo;
import io.moorage.api.s3.encryption.ObjectEncryption;
import io.moorage.api.s3.encryption.ObjectEncryption.Encryptor;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.multipart.Upload.ChecksumChoice;
import io.moorage.api.s3.object.CopySource;
import io.moorage.api.s3.object.ObjectCopies;
import io.moorage.api.s3.object.ObjectWrites;
import io.moorage.api.s3.object.StoredObject;
import io.moorage.api.s3.object.UploadedContent;
import io.moorage.client.CopiedRange;
import io.moorage.client.EntryReader;
import io.moorage.client.PutOptions;
import io.moorage.client.VersionedStore;
import io.moorage.client.VersionedStore.CopyOptions;
import io.moorage.protocol.v1.ByteRange;
import io.moorage.protocol.v1.Digest;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Precondition;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** UploadPart and UploadPartCopy. Thread-safe. */
public final class UploadParts {
    private static final Pattern COPY_RANGE = Pattern.compile("bytes=(\\d{1,18})-(\\d{1,18})");

    private final Authorization authorization;
    private final ObjectEncryption encryption;

    public UploadParts(Authorization authorization, ObjectEncryption encryption) {
        this.authorization = authorization;
        this.encryption = encryption;
    }

    /** Serves UploadPart. */
    public void put(S3Exchange exchange, Bucket bucket) throws IOException {
        int number = partNumber(exchange);
        Upload upload = Upload.require(exchange, bucket);
        Optional<ChecksumAlgorithm> algorithm = upload.checksum().map(ChecksumChoice::algorithm);
        UploadedContent content = new UploadedContent(
                exchange.body(algorithm), encryption.forPart(upload.encryption(), exchange.headers()));
        ObjectWrites.checkLength(exchange, content.body());
        PutOptions options = new PutOptions(
                upload.directory() + Upload.partName(number),
                upload.record().entry().getContentType(),
                List.of(),
                Precondition.getDefaultInstance(),
                () -> {
                    checkAlgorithm(content.bodyDigests(), algorithm);
                    return content.digests();
                },
                () -> content.attributes(attributes(content.facts())),
                ObjectLock.getDefaultInstance(),
                (number - 1) * Math.max(0, content.storedLength()),
                UploadedContent.keyName(content.encryptor()));
        bucket.store().hidden().put(options, content.stored(), content.storedLength(), bucket.options());
        content.encryptor().ifPresent(used -> used.responseHeaders().forEach(exchange::setHeader));
        exchange.setHeader("ETag", '"' + content.etag() + '"');
        content.bodyDigests()
                .checksum()
                .ifPresent(checksum -> exchange.setHeader(checksum.algorithm().header(), checksum.value()));
        exchange.respond(200);
    }

    private static void checkAlgorithm(UploadBody.Digests digests, Optional<ChecksumAlgorithm> wanted) {
        Optional<ChecksumAlgorithm> actual = digests.checksum().map(ObjectChecksum::algorithm);
        if (wanted.isPresent() && !actual.equals(wanted)) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_REQUEST,
                    "Checksum Type mismatch occurred, expected checksum Type: " + wanted.get()
                            + ", actual checksum Type: "
                            + actual.map(Enum::name).orElse("null"));
        }
    }

    private static List<MetadataItem> attributes(ContentFacts facts) {
        return facts.isWorthStoring()
                ? List.of(StoredObject.item(StoredObject.CONTENT_FACTS, facts.encode()))
                : List.of();
    }

    /** @throws S3Exception InvalidArgument */
    private static int partNumber(S3Exchange exchange) {
        return exchange.head()
                .query()
                .integer("partNumber", 1, Upload.MAX_PARTS)
                .orElseThrow(() -> S3Exception.invalidArgument(
                        "Part number must be an integer between 1 and " + Upload.MAX_PARTS + ", inclusive",
                        "partNumber",
                        ""));
    }

    /**
     * Serves UploadPartCopy. Within a volume the part shares the extents of its source. The bytes are read all the
     * same, because the ETag of a part is its MD5.
     */
    public void copy(S3Exchange exchange, Bucket bucket) throws IOException {
        CopySource source = CopySource.of(exchange, authorization);
        int number = partNumber(exchange);
        Upload upload = Upload.require(exchange, bucket);
        CopySource.repeat(() -> copy(exchange, bucket, source, upload, number));
    }

    private void copy(S3Exchange exchange, Bucket bucket, CopySource source, Upload upload, int number)
            throws IOException {
        Optional<Encryptor> ofUpload = encryption.forPart(upload.encryption(), exchange.headers());
        StoredObject original = source.find(exchange);
        Optional<CustomerKey> sourceKey = CustomerKey.ofCopySource(exchange.headers());
        Optional<EncryptionInfo> encrypted = encryption.check(original.entry(), sourceKey);
        // If the upload has no encryption, the part takes that of its source, and UploadCompletion passes it on.
        Optional<Encryptor> encryptor = ofUpload.or(() -> source.inheritedEncryption(encryption, encrypted, bucket));
        boolean plain = encrypted.isEmpty() && encryptor.isEmpty();
        ByteRange range = exchange.header("x-amz-copy-source-range")
                .map(header -> copyRange(header, original.size()))
                .orElse(range(0, original.size()));
        ObjectCopies.checkSize(range.getLength());
        boolean sameVolume = bucket.name().equals(source.bucket().name());
        PartCopy copy = new PartCopy(upload, number, range);
        Entry part;
        try (EntryReader reader = source.open(original)) {
            part = sameVolume && plain && range.getLength() > 0
                    ? copy.shareExtents(reader, source.asOfVersion())
                    : copy.streamBytes(encryption.decrypt(reader, sourceKey), encryptor);
        }
        encryptor.ifPresent(used -> used.responseHeaders().forEach(exchange::setHeader));
        ObjectCopies.setSourceVersion(exchange, source, original);
        StoredObject stored = new StoredObject(part);
        exchange.respond(
                200,
                ObjectCopies.document("CopyPartResult", stored, stored.facts().flatMap(ContentFacts::checksum), false));
    }

    /** Parses x-amz-copy-source-range, which must lie within the source object. @throws S3Exception InvalidArgument, InvalidRange */
    static ByteRange copyRange(String header, long size) {
        Matcher matcher = COPY_RANGE.matcher(header.trim());
        if (!matcher.matches() || Long.parseLong(matcher.group(1)) > Long.parseLong(matcher.group(2))) {
            throw S3Exception.invalidArgument(
                    "The x-amz-copy-source-range value must be of the form bytes=first-last where first and last are"
                            + " the zero-based offsets of the first and last bytes to copy",
                    "x-amz-copy-source-range",
                    header);
        }
        long first = Long.parseLong(matcher.group(1));
        long last = Long.parseLong(matcher.group(2));
        if (last >= size) {
            throw new S3Exception(
                            S3ErrorCode.INVALID_RANGE,
                            "Range specified is not valid for source object of size: " + size)
                    .with("RangeRequested", header);
        }
        return range(first, last - first + 1);
    }

    private static ByteRange range(long offset, long length) {
        return ByteRange.newBuilder().setOffset(offset).setLength(length).build();
    }

    /** Copies a range into a part and computes its digests on the way. Used once. */
    private static final class PartCopy {
        private final Upload upload;
        private final String key;
        private final ByteRange range;
        private final long position;
        private final RunningChecksum md5 = RunningChecksum.of("MD5");
        private final Optional<RunningChecksum> checksum;
        private final List<RunningChecksum> checksums = new ArrayList<>(List.of(md5));

        PartCopy(Upload upload, int number, ByteRange range) {
            this.upload = upload;
            this.key = upload.directory() + Upload.partName(number);
            this.range = range;
            this.position = (number - 1) * range.getLength();
            this.checksum = upload.checksum().map(choice -> choice.algorithm().start());
            checksum.ifPresent(checksums::add);
        }

        Entry shareExtents(EntryReader reader, long asOfVersion) throws IOException {
            reader.transferTo(range.getOffset(), range.getLength(), RunningChecksum.output(checksums));
            CopyOptions options = new CopyOptions(
                    reader.entry().getKey(),
                    VersionedStore.version(reader.entry().getVersion()),
                    Optional.of(range),
                    key,
                    Optional.of(new CopyOptions.UserMetadata("", List.of())),
                    Optional.of(attributes(facts())),
                    UploadedContent.md5(md5.value()),
                    ObjectLock.getDefaultInstance(),
                    Precondition.getDefaultInstance(),
                    Precondition.getDefaultInstance());
            return CopySource.copyVersion(() -> upload.bucket()
                    .store()
                    .hidden()
                    .versions()
                    .copy(options, upload.bucket().options().withAsOfVersion(asOfVersion)));
        }

        /** @param reader of the plain bytes */
        Entry streamBytes(EntryReader reader, Optional<Encryptor> encryptor) throws IOException {
            try (CopiedRange body = new CopiedRange(
                    reader,
                    range.getOffset(),
                    range.getLength(),
                    upload.bucket().options())) {
                InputStream plain = RunningChecksum.input(body, checksums);
                // The store asks for digests and then for attributes, once each, after the last byte.
                byte[][] plainMd5 = {null};
                PutOptions options = new PutOptions(
                        key,
                        upload.record().entry().getContentType(),
                        List.of(),
                        Precondition.getDefaultInstance(),
                        () -> {
                            plainMd5[0] = md5.value();
                            List<Digest> digests = UploadedContent.md5(plainMd5[0]);
                            return UploadedContent.digests(encryptor, digests);
                        },
                        () -> {
                            String etag = HexFormat.of().formatHex(plainMd5[0]);
                            ContentFacts facts = UploadedContent.facts(encryptor, facts(), etag);
                            return UploadedContent.attributes(encryptor, List.of(range.getLength()), attributes(facts));
                        },
                        ObjectLock.getDefaultInstance(),
                        position,
                        UploadedContent.keyName(encryptor));
                return upload.bucket()
                        .store()
                        .hidden()
                        .put(
                                options,
                                UploadedContent.stored(encryptor, plain),
                                UploadedContent.storedLength(encryptor, range.getLength()),
                                upload.bucket().options())
                        .getEntry();
            }
        }

        private ContentFacts facts() {
            return new ContentFacts(
                    range.getLength(),
                    checksum.map(running -> new ObjectChecksum(
                            upload.checksum().orElseThrow().algorithm(),
                            ObjectChecksum.Type.FULL_OBJECT,
                            Base64.getEncoder().encodeToString(running.value()))));
        }
    }
}
