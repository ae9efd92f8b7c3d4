package io.moorage.mover.importing;

import com.google.common.base.Utf8;
import com.google.common.collect.Maps;
import io.moorage.admin.lifecycle.ObjectRecords;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.RetentionMode;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * What a version has besides its content, in the form in which an entry stores it.
 *
 * @param headers the attributes that hold headers, by name
 * @param encryption the value of x-amz-server-side-encryption; "" if the version is not encrypted
 * @param keyName of the key that a KMS has used; "" if there is none
 */
@NullMarked
record ObjectTraits(
        String contentType,
        SortedMap<String, String> metadata,
        SortedMap<String, String> headers,
        Map<String, String> tags,
        ObjectLock lock,
        String encryption,
        String keyName) {
    private static final String METADATA = "x-amz-meta-";
    private static final String EXPIRES = "s3.expires";
    private static final String SSE = "x-amz-server-side-encryption";
    static final String CUSTOMER_KEY = "is encrypted with a key of its client (SSE-C), which the import does not have";

    /** The attributes that hold headers, by the names of the headers. */
    private static final Map<String, String> ATTRIBUTES = new HashMap<>(ObjectRecords.STORED_HEADERS);

    static {
        ATTRIBUTES.put("x-amz-website-redirect-location", ObjectRecords.REDIRECT);
        ATTRIBUTES.put("x-amz-storage-class", ColdPlaces.STORAGE_CLASS);
    }

    /** @param bytes the headers of a response, in which each character stands for one byte */
    static ObjectTraits ofResponse(Map<String, String> bytes, Map<String, String> tags) throws Unportable {
        if (bytes.containsKey("x-amz-missing-meta")) {
            throw new Unportable("has metadata that its store does not show");
        }
        Map<String, String> text = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        List<String> latin1 = new ArrayList<>();
        bytes.forEach((name, value) -> {
            byte[] raw = value.getBytes(StandardCharsets.ISO_8859_1);
            boolean isUtf8 = Utf8.isWellFormed(raw);
            text.put(name, isUtf8 ? new String(raw, StandardCharsets.UTF_8) : value);
            if (!isUtf8) {
                latin1.add(name.toLowerCase(Locale.ROOT));
            }
        });
        ObjectTraits traits = of(text, tags);
        if (!latin1.isEmpty()) {
            traits.headers.put(ObjectRecords.LATIN1, String.join(",", latin1));
        }
        return traits;
    }

    /** @param fields the values of headers, by their names in any case */
    static ObjectTraits of(Map<String, String> fields, Map<String, String> tags) throws Unportable {
        if (fields.containsKey(SSE + "-customer-algorithm")) {
            throw new Unportable(CUSTOMER_KEY);
        }
        SortedMap<String, String> metadata = new TreeMap<>();
        fields.forEach((name, value) -> {
            if (name.length() > METADATA.length() && name.regionMatches(true, 0, METADATA, 0, METADATA.length())) {
                metadata.put(name.substring(METADATA.length()).toLowerCase(Locale.ROOT), value);
            }
        });
        SortedMap<String, String> headers = new TreeMap<>();
        ATTRIBUTES.forEach((header, attribute) -> headers.put(attribute, fields.getOrDefault(header, "")));
        headers.values().removeIf(String::isEmpty);
        headers.remove(ColdPlaces.STORAGE_CLASS, ObjectRecords.STANDARD);
        String keyId = fields.getOrDefault(SSE + "-aws-kms-key-id", "");
        return new ObjectTraits(
                fields.getOrDefault("Content-Type", ""),
                metadata,
                headers,
                tags,
                lock(fields),
                fields.getOrDefault(SSE, ""),
                keyId.substring(Math.max(keyId.lastIndexOf('/'), keyId.lastIndexOf(':')) + 1));
    }

    private static ObjectLock lock(Map<String, String> fields) throws Unportable {
        ObjectLock.Builder lock = ObjectLock.newBuilder()
                .setLegalHold(
                        fields.getOrDefault("x-amz-object-lock-legal-hold", "").equalsIgnoreCase("ON"));
        String mode = fields.getOrDefault("x-amz-object-lock-mode", "");
        String until = fields.getOrDefault("x-amz-object-lock-retain-until-date", "");
        try {
            return mode.isEmpty()
                    ? lock.build()
                    : lock.setMode(RetentionMode.valueOf("RETENTION_MODE_" + mode.toUpperCase(Locale.ROOT)))
                            .setRetainUntilMs(
                                    OffsetDateTime.parse(until).toInstant().toEpochMilli())
                            .build();
        } catch (IllegalArgumentException | DateTimeException | ArithmeticException e) {
            throw new Unportable("has a retention that cannot be read: '" + mode + "' until '" + until + "'");
        }
    }

    List<MetadataItem> metadataItems() {
        return items(metadata);
    }

    /** Returns the attributes for the headers and the tags. */
    List<MetadataItem> attributes() {
        List<MetadataItem> attributes = items(headers);
        attributes.addAll(
                items(tags.isEmpty() ? Map.of() : Map.of(ObjectRecords.TAGS, ObjectRecords.encodeTags(tags))));
        return attributes;
    }

    private static List<MetadataItem> items(Map<String, String> values) {
        return values.entrySet().stream()
                .map(item -> MetadataItem.newBuilder()
                        .setName(item.getKey())
                        .setValue(item.getValue())
                        .build())
                .collect(Collectors.toCollection(ArrayList::new));
    }

    /**
     * Whether an entry has those of these traits that only a new write can change.
     *
     * @param isFromListing whether these traits come from MinIO's listing, which lacks Expires
     */
    boolean hasSameFixedParts(Entry entry, boolean isFromListing) {
        Map<String, String> stored = asMap(entry.getAttributesList());
        stored.keySet().removeIf(name -> !isFixed(name) || (isFromListing && name.equals(EXPIRES)));
        boolean lacksEncryption = !encryption.isEmpty()
                && entry.getSize() > 0
                && EntryEncryption.find(entry.getAttributesList()).isEmpty();
        return contentType.equals(entry.getContentType())
                && !lacksEncryption
                && metadata.equals(asMap(entry.getMetadataList()))
                && stored.equals(Maps.filterKeys(headers, ObjectTraits::isFixed));
    }

    /** A lifecycle rule of the source changes the storage class in place. */
    private static boolean isFixed(String attribute) {
        return ATTRIBUTES.containsValue(attribute) && !attribute.equals(ColdPlaces.STORAGE_CLASS);
    }

    private static Map<String, String> asMap(List<MetadataItem> items) {
        Map<String, String> values = new HashMap<>();
        items.forEach(item -> values.put(item.getName(), item.getValue()));
        return values;
    }

    boolean hasSameTagsAndClass(Entry entry) {
        return tags.equals(ObjectRecords.tags(entry))
                && headers.getOrDefault(ColdPlaces.STORAGE_CLASS, ObjectRecords.STANDARD)
                        .equals(ObjectRecords.storageClass(entry));
    }

    /** A retention that has ended counts as none, because no command can set it afterwards. */
    boolean hasSameRetention(Entry entry, long nowMs) {
        ObjectLock other = entry.getLock();
        return Math.max(lock.getRetainUntilMs(), other.getRetainUntilMs()) <= nowMs
                || (lock.getMode() == other.getMode() && lock.getRetainUntilMs() == other.getRetainUntilMs());
    }

    boolean hasSameHold(Entry entry) {
        return lock.getLegalHold() == entry.getLock().getLegalHold();
    }

    /** Whether an entry has the traits that can change in place. */
    boolean hasSameChangingParts(Entry entry, long nowMs) {
        return hasSameTagsAndClass(entry) && hasSameHold(entry) && hasSameRetention(entry, nowMs);
    }
}
