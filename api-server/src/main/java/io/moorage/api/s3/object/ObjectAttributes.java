package io.moorage.api.s3.object;

import io.moorage.admin.checksum.ContentFacts;
import io.moorage.api.http.HttpDates;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.body.ChecksumFields;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.encryption.CustomerKey;
import io.moorage.api.s3.encryption.ObjectEncryption;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.s3.http.XmlWriter;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** GetObjectAttributes. Thread-safe. */
public final class ObjectAttributes {
    private static final String HEADER = "x-amz-object-attributes";
    private static final Set<String> KNOWN = Set.of("ETag", "Checksum", "ObjectParts", "StorageClass", "ObjectSize");
    private static final int MAX_PARTS = 1000;

    private final ObjectEncryption encryption;

    public ObjectAttributes(ObjectEncryption encryption) {
        this.encryption = encryption;
    }

    public void get(S3Exchange exchange, Bucket bucket) {
        Set<String> wanted = exchange.headers().all(HEADER).stream()
                .flatMap(line -> Arrays.stream(line.split(",")))
                .map(String::trim)
                .collect(Collectors.toSet());
        if (wanted.isEmpty() || !KNOWN.containsAll(wanted)) {
            throw S3Exception.invalidArgument(
                    "Invalid attribute name specified: use some of "
                            + KNOWN.stream().sorted().toList(),
                    HEADER,
                    String.join(",", wanted));
        }
        StoredObject object = ObjectLookup.find(exchange, bucket);
        encryption.check(object.entry(), CustomerKey.ofObject(exchange.headers()));
        exchange.setHeader("Last-Modified", HttpDates.toHeader(object.lastModified()));
        object.setVersionHeader(exchange, bucket);
        boolean parts = wanted.contains("ObjectParts");
        int marker = parts ? number(exchange, "x-amz-part-number-marker", 0) : 0;
        int maxParts = parts ? Math.min(MAX_PARTS, number(exchange, "x-amz-max-parts", MAX_PARTS)) : 0;
        exchange.respond(200, document(object, wanted, marker, maxParts));
    }

    /** @param marker lists parts after this number */
    static XmlDocument document(StoredObject object, Set<String> wanted, int marker, int maxParts) {
        Optional<ContentFacts> facts = object.facts();
        return xml -> xml.root("GetObjectAttributesResponse", () -> {
            if (wanted.contains("ETag")) {
                xml.text("ETag", object.etag());
            }
            if (wanted.contains("Checksum")) {
                facts.flatMap(ContentFacts::checksum)
                        .ifPresent(checksum -> xml.element("Checksum", () -> ChecksumFields.write(xml, checksum)));
            }
            if (wanted.contains("ObjectParts")) {
                facts.filter(known -> !known.partSizes().isEmpty())
                        .ifPresent(known -> xml.element("ObjectParts", () -> writeParts(xml, known, marker, maxParts)));
            }
            if (wanted.contains("StorageClass")) {
                xml.text("StorageClass", object.storageClass());
            }
            if (wanted.contains("ObjectSize")) {
                xml.text("ObjectSize", object.size());
            }
        });
    }

    private static void writeParts(XmlWriter xml, ContentFacts facts, int marker, int maxParts) {
        List<Long> sizes = facts.partSizes();
        int last = (int) Math.min(sizes.size(), (long) marker + maxParts);
        boolean truncated = last < sizes.size() && maxParts > 0;
        xml.text("PartsCount", sizes.size());
        xml.text("PartNumberMarker", marker);
        if (truncated) {
            xml.text("NextPartNumberMarker", last);
        }
        xml.text("MaxParts", maxParts);
        xml.text("IsTruncated", truncated);
        for (int index = marker; index < last; index++) {
            int part = index + 1;
            xml.element("Part", () -> {
                xml.text("PartNumber", part);
                xml.text("Size", sizes.get(part - 1));
                facts.partChecksum(part).ifPresent(checksum -> ChecksumFields.writeValue(xml, checksum));
            });
        }
    }

    private static int number(S3Exchange exchange, String header, int defaultValue) {
        return exchange.header(header)
                .map(value -> {
                    try {
                        int number = Integer.parseInt(value);
                        if (number >= 0) {
                            return number;
                        }
                    } catch (NumberFormatException e) {
                        // Reported below.
                    }
                    throw S3Exception.invalidArgument(
                            "Argument " + header + " must be a whole number from 0", header, value);
                })
                .orElse(defaultValue);
    }
}
