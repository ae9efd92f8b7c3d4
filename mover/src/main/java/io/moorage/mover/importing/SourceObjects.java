package io.moorage.mover.importing;

import com.google.common.io.ByteStreams;
import com.google.common.primitives.Longs;
import io.moorage.admin.checksum.ChecksumAlgorithm;
import io.moorage.admin.checksum.ObjectChecksum;
import io.moorage.objectstore.S3Source;
import io.moorage.objectstore.S3Source.SourceReply;
import io.moorage.objectstore.S3Source.SourceRequest;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.v1.ImportBucket;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Reads single versions of a bucket. Thread-safe. */
@NullMarked
final class SourceObjects {
    private static final Map<String, String> WITH_CHECKSUM = Map.of("x-amz-checksum-mode", "ENABLED");

    /** MinIO encrypts in packages of 64 KiB, each of which grows by 32 bytes (github.com/minio/sio, DARE 2.0). */
    private static final int PACKAGE_OVERHEAD = 32;

    private static final int PACKAGE_BYTES = (64 << 10) + PACKAGE_OVERHEAD;

    /** The version is no longer what the listing has shown. The next pass sees its new state. */
    static final class ChangedMeanwhile extends IOException {
        private static final long serialVersionUID = 1L;

        ChangedMeanwhile() {
            super("the source does not serve the version that it lists; stop all applications that write to it");
        }
    }

    /** What GetObject or HeadObject says of a version. */
    record SourceHead(String etag, Optional<ObjectChecksum> checksum, ObjectTraits traits) {}

    private final S3Source source;
    private final ImportBucket bucket;
    private volatile boolean knowsTags = true;

    SourceObjects(S3Source source, ImportBucket bucket) {
        this.source = source;
        this.bucket = bucket;
    }

    private SourceRequest request(String key, String id, Map<String, String> query, Map<String, String> headers) {
        Map<String, String> parameters = new HashMap<>(query);
        if (bucket.getVersioned()) {
            parameters.put("versionId", id);
        }
        return new SourceRequest(bucket.getName(), key, parameters, headers);
    }

    /** Stores leave tags and locks out of their answers if the credentials may not read them. This asks for them by name. */
    void checkRights(SourceVersion sample) throws IOException {
        for (String part : bucket.getLocking() ? List.of("tagging", "retention", "legal-hold") : List.of("tagging")) {
            SourceReply reply = source.read(request(sample.key(), sample.id(), Map.of(part, ""), Map.of()));
            if (reply.status() == 403) {
                throw new IOException("the credentials may not read the " + part + " of objects in bucket "
                        + bucket.getName() + ", so the import would lose it; use a key that may");
            }
        }
    }

    /** Whether the source has a version, whatever its listing says. */
    boolean exists(String key, String id) throws IOException {
        SourceRequest request = request(key, id, Map.of(), Map.of());
        SourceReply reply = source.head(request);
        // A delete marker gets 405. An object with SSE-C gets 400, but an import has never copied one.
        return switch (reply.status()) {
            case 200, 405 -> true;
            case 404, 400 -> false;
            default -> throw source.refusal(request, reply);
        };
    }

    /** Returns the id of the version that GetObject serves; empty if it serves none. */
    Optional<String> currentId(String key) throws IOException {
        SourceRequest request = new SourceRequest(bucket.getName(), key, Map.of());
        SourceReply reply = source.head(request);
        if (reply.status() == 404 || reply.status() == 405) {
            return Optional.empty();
        }
        // An object with SSE-C gets 400.
        if (!reply.isSuccess() && reply.status() != 400) {
            throw source.refusal(request, reply);
        }
        return Optional.of(reply.header("x-amz-version-id").orElse(VersionIds.NULL));
    }

    /** Fails unless the bucket exists. Otherwise each of its versions would seem to be deleted. */
    void checkBucketExists() throws IOException {
        SourceRequest request = new SourceRequest(bucket.getName(), "", Map.of());
        SourceReply reply = source.head(request);
        if (!reply.isSuccess()) {
            throw source.refusal(request, reply);
        }
    }

    /** @param asksForTags whether to read the tags even if no header counts any */
    SourceHead head(SourceVersion version, boolean asksForTags) throws IOException {
        SourceRequest request = request(version.key(), version.id(), Map.of(), WITH_CHECKSUM);
        SourceReply reply = source.head(request);
        if (reply.status() == 400 || reply.status() == 403) {
            // Only the answer to GET says why. Amazon also needs a right to the KMS key for the checksum.
            try (SourceReply explained = source.open(request)) {
                return describe(version, check(request, explained), asksForTags);
            }
        }
        return describe(version, check(request, reply), asksForTags);
    }

    /** Requests the whole content. The caller closes the response. */
    SourceReply open(SourceVersion version) throws IOException {
        SourceRequest request = request(version.key(), version.id(), Map.of(), WITH_CHECKSUM);
        return check(request, source.open(request));
    }

    /** Requests the content from an offset on, if it still has an ETag. The caller closes the response. */
    SourceReply open(SourceVersion version, String etag, long offset) throws IOException {
        SourceRequest request = request(
                version.key(),
                version.id(),
                Map.of(),
                offset == 0 ? Map.of() : Map.of("Range", "bytes=" + offset + "-"));
        SourceReply reply = check(request, source.open(request));
        if (!SourceVersion.unquoted(reply.header("ETag").orElse("")).equals(etag)) {
            reply.close();
            throw new ChangedMeanwhile();
        }
        if (offset > 0 && !reply.header("Content-Range").orElse("").startsWith("bytes " + offset + "-")) {
            reply.close();
            throw new IOException("the source has ignored the request for a range");
        }
        return reply;
    }

    private SourceReply check(SourceRequest request, SourceReply reply) throws IOException {
        if (reply.isSuccess()) {
            return reply;
        }
        if (reply.status() == 404 || reply.status() == 405 || reply.status() == 416) {
            throw new ChangedMeanwhile();
        }
        if (reply.errorCode().equals("InvalidObjectState")) {
            throw new Unportable("is archived; restore it at the source first");
        }
        if (reply.status() == 400 && reply.errorMessage().matches("(?is).*(encrypt|SSE-C).*")) {
            throw new Unportable(ObjectTraits.CUSTOMER_KEY);
        }
        throw source.refusal(request, reply);
    }

    /** Reads the headers of a response about the whole version. */
    SourceHead describe(SourceVersion version, SourceReply reply, boolean asksForTags) throws IOException {
        boolean hasOtherSize = reply.header("Content-Length")
                .map(Longs::tryParse)
                .filter(size -> size != version.size())
                .isPresent();
        if (hasOtherSize || hasOtherTime(version, reply)) {
            throw new ChangedMeanwhile();
        }
        String etag = SourceVersion.unquoted(reply.header("ETag").orElse(""));
        if (!etag.matches("[\\w.+/=-]{1,128}")) {
            throw new Unportable("has an ETag that cannot be kept: '" + etag + "'");
        }
        int count = reply.header("x-amz-tagging-count")
                .map(Longs::tryParse)
                .orElse(0L)
                .intValue();
        Map<String, String> tags =
                version.details().map(SourceVersion.ListedDetails::tags).orElse(Map.of());
        if (asksForTags || tags.size() != count) {
            tags = tags(version);
        }
        return new SourceHead(etag, checksum(reply), ObjectTraits.ofResponse(reply.headers(), tags));
    }

    /** A version with an id never changes. Stores round the time in the header in different ways. */
    private static boolean hasOtherTime(SourceVersion version, SourceReply reply) {
        try {
            return version.isNull()
                    && reply.header("Last-Modified")
                            .map(time -> ZonedDateTime.parse(time, DateTimeFormatter.RFC_1123_DATE_TIME)
                                    .toInstant())
                            .filter(time -> Math.abs(time.toEpochMilli() - version.modifiedMs()) >= 1000)
                            .isPresent();
        } catch (DateTimeException e) {
            return false;
        }
    }

    private static Optional<ObjectChecksum> checksum(SourceReply reply) {
        for (ChecksumAlgorithm algorithm : ChecksumAlgorithm.values()) {
            String value = reply.header(algorithm.header()).orElse("");
            if (value.matches("[A-Za-z0-9+/=]+(-\\d+)?")) {
                boolean isComposite = value.contains("-")
                        || reply.header("x-amz-checksum-type").equals(Optional.of("COMPOSITE"));
                return Optional.of(new ObjectChecksum(
                        algorithm,
                        isComposite ? ObjectChecksum.Type.COMPOSITE : ObjectChecksum.Type.FULL_OBJECT,
                        value));
            }
        }
        return Optional.empty();
    }

    private Map<String, String> tags(SourceVersion version) throws IOException {
        Map<String, String> tags = new TreeMap<>();
        if (knowsTags) {
            SourceRequest request = request(version.key(), version.id(), Map.of("tagging", ""), Map.of());
            SourceReply reply = source.read(request);
            if (reply.status() == 501) {
                knowsTags = false;
            } else if (!reply.errorCode().equals("NoSuchTagSet")) {
                SourceXml.parse(check(request, reply).body(), "Tagging")
                        .items("TagSet", "Tag")
                        .forEach(tag -> tags.put(tag.text("Key"), tag.text("Value")));
            }
        }
        return tags;
    }

    /** Returns the sizes of the parts from which an ETag was computed; none if there were no parts, or the source does not say. */
    List<Long> partSizes(SourceVersion version, String etag) throws IOException {
        Long count = etag.matches("\\p{XDigit}{32}-\\d{1,5}") ? Longs.tryParse(etag.substring(33)) : null;
        if (count == null || count < 1 || count > StoreLimits.MAX_PARTS) {
            return List.of();
        }
        List<Long> listed = listedParts(version);
        List<Long> decrypted = listed.stream()
                .map(size -> size - PACKAGE_OVERHEAD * Math.ceilDiv(size, PACKAGE_BYTES))
                .toList();
        for (List<Long> sizes : List.of(listed, decrypted)) {
            if (fit(sizes, count, version)) {
                return sizes;
            }
        }
        List<Long> measured = measuredParts(version, count);
        return fit(measured, count, version) ? measured : List.of();
    }

    private static boolean fit(List<Long> sizes, long count, SourceVersion version) {
        return sizes.size() == count
                && sizes.stream().allMatch(size -> size >= 0)
                && sizes.stream().mapToLong(Long::longValue).sum() == version.size();
    }

    /** Asks GetObjectAttributes. A store that does not know that call may send the content instead. */
    private List<Long> listedParts(SourceVersion version) throws IOException {
        List<Long> sizes = new ArrayList<>();
        String marker = "0";
        while (sizes.size() <= StoreLimits.MAX_PARTS) {
            Map<String, String> headers = Map.of(
                    "x-amz-object-attributes",
                    "ObjectParts",
                    "x-amz-max-parts",
                    "1000",
                    "x-amz-part-number-marker",
                    marker);
            SourceXml document;
            try (SourceReply reply =
                    source.open(request(version.key(), version.id(), Map.of("attributes", ""), headers))) {
                if (!reply.isSuccess() || reply.header("ETag").isPresent()) {
                    return List.of();
                }
                document = SourceXml.parse(ByteStreams.limit(reply.body(), 1 << 20), "GetObjectAttributes");
            }
            List<SourceXml> parts = document.items("ObjectParts", "Part");
            parts.forEach(part -> sizes.add(
                    Optional.ofNullable(Longs.tryParse(part.text("Size"))).orElse(-1L)));
            if (parts.isEmpty()
                    || !document.child("ObjectParts")
                            .orElseThrow()
                            .text("IsTruncated")
                            .equals("true")) {
                break;
            }
            marker = parts.getLast().text("PartNumber");
        }
        return List.copyOf(sizes);
    }

    /** Asks HeadObject for each part. Amazon lists only the parts of objects that have a checksum. */
    private List<Long> measuredParts(SourceVersion version, long count) throws IOException {
        List<Long> sizes = new ArrayList<>();
        for (int part = 1; part <= count; part++) {
            SourceReply reply = source.head(
                    request(version.key(), version.id(), Map.of("partNumber", Integer.toString(part)), Map.of()));
            Long size = reply.header("Content-Length").map(Longs::tryParse).orElse(null);
            if (!reply.isSuccess() || size == null || (count > 1 && size == version.size())) {
                return List.of();
            }
            sizes.add(size);
        }
        return List.copyOf(sizes);
    }
}
