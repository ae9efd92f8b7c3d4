package io.moorage.api.s3.multipart;

import io.moorage.admin.checksum.ChecksumAlgorithm;
import io.moorage.admin.checksum.ContentFacts;
import io.moorage.admin.checksum.MultipartDigests;
import io.moorage.admin.checksum.ObjectChecksum;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.body.ChecksumFields;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.encryption.CustomerKey;
import io.moorage.api.s3.encryption.EncryptionInfo;
import io.moorage.api.s3.encryption.ObjectEncryption;
import io.moorage.api.s3.http.ReadConditions.EntityTags;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.s3.http.XmlReader;
import io.moorage.api.s3.http.XmlReader.Fields;
import io.moorage.api.s3.multipart.Upload.ChecksumChoice;
import io.moorage.api.s3.object.ObjectLookup;
import io.moorage.api.s3.object.StoredObject;
import io.moorage.api.s3.object.WriteTarget;
import io.moorage.client.MoorageException;
import io.moorage.client.VersionedStore.ComposeOptions;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.Part;
import io.moorage.protocol.v1.RefusalReason;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * CompleteMultipartUpload.
 *
 * <ol>
 *   <li>Reads the list of parts from the request and the stored parts from the upload's directory, and checks that they
 *       match: ETag, checksum, ascending numbers, at least 5 MiB except for the last.
 *   <li>Computes ETag and checksum of the object from those of the parts, without reading any bytes.
 *   <li>Encrypts the other parts if some have inherited an encryption, see {@link PartEncryption}.
 *   <li>Sends one compose command with the expected version of each part. The store refuses it if a part was replaced
 *       in the meantime; otherwise it makes the parts' extents the object's and deletes the upload's directory
 *       atomically.
 * </ol>
 *
 * <p>A client that missed the response sends the request again, perhaps while the first one is still being served. It
 * then finds no upload, or fails at any of these steps. The object therefore remembers the upload that created it, and
 * the request succeeds again. Thread-safe.
 */
public final class UploadCompletion {
    private static final long MIN_PART_BYTES = 5L << 20;
    private static final int MAX_DOCUMENT_BYTES = 4 << 20;
    private static final int PAGE = 1000;

    /** Children of a Part element. */
    private static final String[] PART_ELEMENTS = Stream.concat(
                    Stream.of("PartNumber", "ETag"),
                    Arrays.stream(ChecksumAlgorithm.values()).map(ChecksumAlgorithm::element))
            .toArray(String[]::new);

    /**
     * A Part element of the request.
     *
     * @param etag without quotes
     * @param checksums in base64
     */
    record RequestedPart(int number, String etag, Map<ChecksumAlgorithm, String> checksums) {}

    /** A part of the request and the stored part that it names. */
    private record ChosenPart(int number, StoredObject stored) {
        /** Every part of an upload with a checksum is stored with one. */
        ObjectChecksum checksum() {
            return stored.facts().flatMap(ContentFacts::checksum).orElseThrow();
        }
    }

    private final ObjectEncryption encryption;

    public UploadCompletion(ObjectEncryption encryption) {
        this.encryption = encryption;
    }

    public void complete(S3Exchange exchange, Bucket bucket) throws IOException {
        byte[] body = exchange.documentWithObjectChecksum(MAX_DOCUMENT_BYTES);
        if (body.length == 0) {
            throw XmlReader.malformed("a CompleteMultipartUpload must have at least one Part");
        }
        List<RequestedPart> requested = read(new ByteArrayInputStream(body));
        StoredObject object;
        try {
            object = complete(exchange, bucket, Upload.require(exchange, bucket), requested);
        } catch (S3Exception e) {
            object = alreadyCompleted(exchange, bucket).orElseThrow(() -> e);
        }
        respond(exchange, bucket, object);
    }

    private StoredObject complete(S3Exchange exchange, Bucket bucket, Upload upload, List<RequestedPart> requested)
            throws IOException {
        List<ChosenPart> parts = choose(upload, requested);
        ContentFacts facts = facts(upload.checksum().or(() -> checksumOfRequest(exchange, parts)), parts);
        checkHeaders(exchange, facts);
        if (CustomerKey.ofObject(exchange.headers()).isPresent()) {
            // Completing needs no key, and many clients send none. One that they send must be right.
            encryption.forPart(upload.encryption(), exchange.headers());
        }
        WriteTarget target = WriteTarget.of(exchange, bucket, true);
        List<MetadataItem> attributes = new ArrayList<>(upload.objectAttributes());
        attributes.add(StoredObject.item(StoredObject.CONTENT_FACTS, facts.encode()));
        attributes.add(StoredObject.item(StoredObject.UPLOAD_ID, upload.id()));
        Optional<EncryptionInfo> inherited = upload.encryption().isPresent()
                ? Optional.empty()
                : PartEncryption.inherited(
                        parts.stream().map(ChosenPart::stored).toList());
        upload.encryption()
                .or(() -> inherited)
                .ifPresent(
                        info -> attributes.add(info.withSizes(facts.partSizes()).attribute()));
        List<Part> composed = new ArrayList<>();
        for (ChosenPart part : parts) {
            StoredObject stored = inherited.isEmpty()
                    ? part.stored()
                    : PartEncryption.apply(upload, part.number(), part.stored(), inherited.get());
            composed.add(toProto(new ChosenPart(part.number(), stored)));
        }
        ComposeOptions options = new ComposeOptions(
                target.entryKey(),
                upload.directory(),
                composed,
                upload.record().entry().getContentType(),
                upload.record().entry().getMetadataList(),
                attributes,
                List.of(),
                upload.lock(),
                target.precondition());
        try {
            return target.write(() -> bucket.store()
                    .hidden()
                    .versions()
                    .compose(options, upload.bucket().options())
                    .getEntry());
        } catch (MoorageException e) {
            if (e.refusal().getReason() == RefusalReason.REFUSAL_REASON_PAST_RETENTION) {
                throw S3Exception.invalidArgument(
                        "The retention of this upload has ended, because the storage nodes' time is "
                                + Instant.ofEpochMilli(
                                        Long.parseLong(e.refusal().getArguments(1)))
                                + "; abort the upload, and begin one with a later date",
                        "RetainUntilDate",
                        Instant.ofEpochMilli(upload.lock().getRetainUntilMs()).toString());
            }
            throw switch (e.code()) {
                case ERROR_CODE_NOT_FOUND -> Upload.missing(exchange);
                case ERROR_CODE_CONFLICT -> new S3Exception(S3ErrorCode.INVALID_PART);
                default -> e;
            };
        }
    }

    /** The object that the upload has created already; empty if there is none. */
    private static Optional<StoredObject> alreadyCompleted(S3Exchange exchange, Bucket bucket) {
        String id = exchange.query("uploadId").orElse("");
        try {
            return Optional.of(ObjectLookup.find(bucket, exchange.key(), Optional.empty()))
                    .filter(object -> object.attribute(StoredObject.UPLOAD_ID)
                            .filter(id::equals)
                            .isPresent());
        } catch (S3Exception e) {
            // There is no object.
            return Optional.empty();
        }
    }

    private static void respond(S3Exchange exchange, Bucket bucket, StoredObject object) {
        object.setHeadersOfWrite(exchange, bucket);
        EncryptionInfo.of(object.entry())
                .ifPresent(info ->
                        ObjectEncryption.responseHeaders(info, Optional.empty()).forEach(exchange::setHeader));
        exchange.respond(200, document(exchange.objectUrl(), bucket.name(), exchange.key(), object));
    }

    static XmlDocument document(String location, String bucket, String key, StoredObject object) {
        return xml -> xml.root("CompleteMultipartUploadResult", () -> {
            xml.text("Location", location);
            xml.text("Bucket", bucket);
            xml.echo("Key", key);
            xml.text("ETag", object.quotedEtag());
            object.facts().flatMap(ContentFacts::checksum).ifPresent(checksum -> ChecksumFields.write(xml, checksum));
        });
    }

    /** Reads a CompleteMultipartUpload document. @throws S3Exception MalformedXML, InvalidPartOrder, InvalidArgument */
    static List<RequestedPart> read(InputStream body) throws IOException {
        return XmlReader.read(body, "CompleteMultipartUpload", xml -> {
            List<RequestedPart> parts = new ArrayList<>();
            xml.children(name -> {
                if (!name.equals("Part")) {
                    throw XmlReader.unexpected(name);
                }
                if (parts.size() == Upload.MAX_PARTS) {
                    throw XmlReader.malformed("an upload has at most " + Upload.MAX_PARTS + " parts");
                }
                RequestedPart part = readPart(xml);
                int previous = parts.isEmpty() ? 0 : parts.get(parts.size() - 1).number();
                if (previous > part.number()) {
                    throw new S3Exception(S3ErrorCode.INVALID_PART_ORDER);
                }
                // A client that has sent a part twice may list it twice. The later upload has replaced the earlier one.
                if (previous == part.number()) {
                    parts.remove(parts.size() - 1);
                }
                parts.add(part);
            });
            if (parts.isEmpty()) {
                throw XmlReader.malformed("a CompleteMultipartUpload must have at least one Part");
            }
            return List.copyOf(parts);
        });
    }

    private static RequestedPart readPart(XmlReader xml) {
        Fields fields = xml.fields(PART_ELEMENTS);
        int number = fields.integer("PartNumber").orElse(0);
        String etag = fields.text("ETag").orElseThrow(() -> XmlReader.malformed("a Part must have an ETag"));
        if (number < 1 || number > Upload.MAX_PARTS) {
            throw S3Exception.invalidArgument(
                    "PartNumber must be between 1 and " + Upload.MAX_PARTS, "PartNumber", Integer.toString(number));
        }
        Map<ChecksumAlgorithm, String> checksums = new EnumMap<>(ChecksumAlgorithm.class);
        for (ChecksumAlgorithm algorithm : ChecksumAlgorithm.values()) {
            fields.text(algorithm.element()).ifPresent(value -> checksums.put(algorithm, value.trim()));
        }
        return new RequestedPart(number, EntityTags.unquote(etag), checksums);
    }

    /** Finds the stored parts of a request. @throws S3Exception InvalidPart, EntityTooSmall */
    private static List<ChosenPart> choose(Upload upload, List<RequestedPart> requested) {
        Map<String, Entry> stored = storedParts(upload);
        List<ChosenPart> chosen = new ArrayList<>();
        for (RequestedPart request : requested) {
            Entry entry = stored.get(Upload.partName(request.number()));
            // A part that came by REST has no MD5.
            if (entry == null
                    || request.etag().contains("-")
                    || !new StoredObject(entry).etag().equals(request.etag())) {
                throw invalidPart(upload, request, S3ErrorCode.INVALID_PART.message());
            }
            StoredObject part = new StoredObject(entry);
            checkChecksums(upload, request, part);
            boolean last = chosen.size() == requested.size() - 1;
            if (!last && part.size() < MIN_PART_BYTES) {
                throw new S3Exception(S3ErrorCode.ENTITY_TOO_SMALL)
                        .with("ProposedSize", Long.toString(part.size()))
                        .with("MinSizeAllowed", Long.toString(MIN_PART_BYTES))
                        .with("PartNumber", Integer.toString(request.number()))
                        .with("ETag", part.etag());
            }
            chosen.add(new ChosenPart(request.number(), part));
        }
        return chosen;
    }

    private static Map<String, Entry> storedParts(Upload upload) {
        Map<String, Entry> parts = new HashMap<>();
        String directory = upload.directory();
        String after = directory;
        ListResponse page;
        do {
            page = upload.bucket()
                    .store()
                    .hidden()
                    .list(directory, "", after, PAGE, upload.bucket().options());
            page.getEntriesList().forEach(entry -> parts.put(entry.getKey().substring(directory.length()), entry));
            after = page.getNextStartAfter();
        } while (page.getTruncated());
        return parts;
    }

    private static void checkChecksums(Upload upload, RequestedPart request, StoredObject part) {
        Optional<ObjectChecksum> stored = part.facts().flatMap(ContentFacts::checksum);
        request.checksums().forEach((algorithm, value) -> {
            boolean matches = stored.filter(
                            sum -> sum.algorithm() == algorithm && sum.value().equals(value))
                    .isPresent();
            if (!matches) {
                throw invalidPart(
                        upload,
                        request,
                        "One or more of the specified parts could not be found: the " + algorithm + " of part "
                                + request.number() + " is not '" + value + "'.");
            }
        });
    }

    private static S3Exception invalidPart(Upload upload, RequestedPart part, String message) {
        return new S3Exception(S3ErrorCode.INVALID_PART, message)
                .with("UploadId", upload.id())
                .with("PartNumber", Integer.toString(part.number()))
                .with("ETag", part.etag());
    }

    private static Part toProto(ChosenPart part) {
        return Part.newBuilder()
                .setName(Upload.partName(part.number()))
                .setVersion(part.stored().entry().getVersion())
                .build();
    }

    /** Chooses the checksum for an upload that was created without one: that of the request, if every part has one of that algorithm. */
    private static Optional<ChecksumChoice> checksumOfRequest(S3Exchange exchange, List<ChosenPart> parts) {
        return Arrays.stream(ChecksumAlgorithm.values())
                .filter(algorithm -> exchange.headers().has(algorithm.header()))
                .filter(algorithm -> parts.stream()
                        .allMatch(part -> part.stored()
                                .facts()
                                .flatMap(ContentFacts::checksum)
                                .filter(sum -> sum.algorithm() == algorithm)
                                .isPresent()))
                .findFirst()
                .map(algorithm -> new ChecksumChoice(
                        algorithm,
                        exchange.header("x-amz-checksum-type")
                                .map(ChecksumFields::type)
                                .filter(algorithm::supports)
                                .orElse(algorithm.defaultType())));
    }

    private static ContentFacts facts(Optional<ChecksumChoice> checksum, List<ChosenPart> parts) {
        List<Long> sizes = parts.stream().map(part -> part.stored().size()).toList();
        // The ETag of a part is its MD5, or the equally long substitute of an encryption that hides the MD5.
        List<byte[]> md5s = parts.stream()
                .map(part -> HexFormat.of().parseHex(part.stored().etag()))
                .toList();
        return new ContentFacts(
                sizes.stream().mapToLong(Long::longValue).sum(),
                Optional.of(MultipartDigests.etag(md5s)),
                checksum.map(choice -> MultipartDigests.checksum(
                        choice.algorithm(),
                        choice.type(),
                        parts.stream().map(UploadCompletion::digestPart).toList())),
                sizes,
                checksum.isEmpty()
                        ? List.of()
                        : parts.stream().map(part -> part.checksum().value()).toList());
    }

    private static MultipartDigests.Part digestPart(ChosenPart part) {
        return new MultipartDigests.Part(
                Base64.getDecoder().decode(part.checksum().value()),
                part.stored().size());
    }

    /** Checks what the request says about the whole object. @throws S3Exception BadDigest, InvalidRequest */
    private static void checkHeaders(S3Exchange exchange, ContentFacts facts) {
        for (ChecksumAlgorithm algorithm : ChecksumAlgorithm.values()) {
            exchange.header(algorithm.header()).ifPresent(sent -> {
                // A composite checksum may be sent with or without the number of parts.
                ObjectChecksum actual = facts.checksum()
                        .filter(sum -> sum.algorithm() == algorithm)
                        .orElseThrow(() -> new S3Exception(
                                S3ErrorCode.BAD_DIGEST,
                                algorithm.header() + " was sent, but the upload was created "
                                        + facts.checksum()
                                                .map(sum -> "with the checksum algorithm " + sum.algorithm())
                                                .orElse("without x-amz-checksum-algorithm")
                                        + "."));
                if (!actual.value().equals(sent) && !actual.value().startsWith(sent + "-")) {
                    throw new S3Exception(
                            S3ErrorCode.BAD_DIGEST,
                            "The " + algorithm + " you specified did not match the calculated checksum.");
                }
            });
        }
        exchange.header("x-amz-checksum-type").map(ChecksumFields::type).ifPresent(type -> {
            if (facts.checksum().filter(sum -> sum.type() == type).isEmpty()) {
                throw new S3Exception(
                        S3ErrorCode.BAD_DIGEST, "The upload was not created with the checksum type " + type + ".");
            }
        });
        exchange.header("x-amz-mp-object-size").ifPresent(size -> {
            if (!size.equals(Long.toString(facts.size()))) {
                throw new S3Exception(
                        S3ErrorCode.INVALID_REQUEST,
                        "The provided 'x-amz-mp-object-size' header does not match what was computed: " + facts.size());
            }
        });
    }
}
