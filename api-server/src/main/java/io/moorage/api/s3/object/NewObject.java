package io.moorage.api.s3.object;

import io.moorage.admin.checksum.ContentFacts;
import io.moorage.api.s3.body.UploadBody;
import io.moorage.api.s3.bucket.Tags;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.v1.MetadataItem;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the headers of an upload say about the new object. {@link io.moorage.api.s3.encryption.ObjectEncryption} reads
 * those for encryption.
 *
 * @param contentType may be empty
 * @param metadata the x-amz-meta-* headers
 * @param attributes stored headers, storage class and redirect; without tags
 */
public record NewObject(String contentType, List<MetadataItem> metadata, List<MetadataItem> attributes, Tags tags) {
    private static final String METADATA_PREFIX = "x-amz-meta-";
    private static final int MAX_METADATA_BYTES = 2048;
    /** The classes besides {@link ColdPlaces#COLD_CLASSES}. They are stored and returned, and have no effect. */
    private static final Set<String> STORAGE_CLASSES =
            Set.of("STANDARD", "REDUCED_REDUNDANCY", "INTELLIGENT_TIERING", "EXPRESS_ONEZONE");

    /** @throws S3Exception if a header is malformed or asks for something that is not implemented */
    public static NewObject of(Headers headers) {

        List<MetadataItem> attributes = new ArrayList<>();
        StoredObject.STORED_HEADERS.forEach((header, attribute) -> {
            Optional<String> value =
                    header.equals("Content-Encoding") ? UploadBody.contentEncoding(headers) : headers.first(header);
            value.filter(text -> !text.isEmpty()).ifPresent(text -> attributes.add(StoredObject.item(attribute, text)));
        });
        headers.first("x-amz-storage-class").ifPresent(storageClass -> {
            if (!STORAGE_CLASSES.contains(storageClass) && !ColdPlaces.COLD_CLASSES.contains(storageClass)) {
                throw new S3Exception(S3ErrorCode.INVALID_STORAGE_CLASS).with("StorageClassRequested", storageClass);
            }
            if (!storageClass.equals(StoredObject.STANDARD)) {
                attributes.add(StoredObject.item(StoredObject.STORAGE_CLASS, storageClass));
            }
        });
        headers.first("x-amz-website-redirect-location")
                .ifPresent(location -> attributes.add(StoredObject.item(StoredObject.REDIRECT, location)));
        String latin1 = Stream.concat(
                        StoredObject.STORED_HEADERS.keySet().stream(),
                        Stream.of("Content-Type", "x-amz-website-redirect-location"))
                .filter(headers::isLatin1)
                .map(header -> header.toLowerCase(Locale.ROOT))
                .collect(Collectors.joining(","));
        if (!latin1.isEmpty()) {
            attributes.add(StoredObject.item(StoredObject.LATIN1, latin1));
        }
        return new NewObject(
                headers.first("Content-Type").orElse(""),
                metadata(headers),
                List.copyOf(attributes),
                headers.first("x-amz-tagging").map(Tags::parseHeader).orElse(Tags.NONE));
    }

    /** Returns this object with more attributes. */
    public NewObject with(List<MetadataItem> more) {
        return new NewObject(
                contentType,
                metadata,
                Stream.concat(attributes.stream(), more.stream()).toList(),
                tags);
    }

    private static List<MetadataItem> metadata(Headers headers) {
        List<MetadataItem> items = new ArrayList<>();
        int bytes = 0;
        for (String header : headers.names()) {
            String lower = header.toLowerCase(Locale.ROOT);
            if (lower.startsWith(METADATA_PREFIX) && lower.length() > METADATA_PREFIX.length()) {
                String name = lower.substring(METADATA_PREFIX.length());
                String value = headers.all(header).stream().map(String::trim).collect(Collectors.joining(","));
                bytes += name.length() + value.getBytes(StandardCharsets.UTF_8).length;
                items.add(StoredObject.item(name, value));
            }
        }
        if (bytes > MAX_METADATA_BYTES) {
            throw new S3Exception(S3ErrorCode.METADATA_TOO_LARGE)
                    .with("Size", Integer.toString(bytes))
                    .with("MaxSizeAllowed", Integer.toString(MAX_METADATA_BYTES));
        }
        return items;
    }

    /** All attributes to store with the object, except for its encryption. */
    public List<MetadataItem> attributes(ContentFacts facts) {
        List<MetadataItem> all = attributesWithTags();
        if (facts.isWorthStoring()) {
            all.add(StoredObject.item(StoredObject.CONTENT_FACTS, facts.encode()));
        }
        return all;
    }

    List<MetadataItem> attributesWithTags() {
        List<MetadataItem> all = new ArrayList<>(attributes);
        if (tags.size() > 0) {
            all.add(StoredObject.item(StoredObject.TAGS, tags.toHeader()));
        }
        return all;
    }
}
