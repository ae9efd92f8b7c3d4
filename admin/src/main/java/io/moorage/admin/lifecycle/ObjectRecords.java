package io.moorage.admin.lifecycle;

import com.google.common.collect.ImmutableMap;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.http.QueryParameter;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.MetadataItem;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Reads the tags, the storage class and the kind of an S3 object from its entry. */
@NullMarked
public final class ObjectRecords {
    /** Attribute with the tags, in the form of x-amz-tagging. */
    public static final String TAGS = "s3.tags";

    /** Storage class of an entry that names none. */
    public static final String STANDARD = "STANDARD";

    /** Follows a key that ends with "/" in the key of the file that holds its content. */
    public static final String CONTENT_OF_DIRECTORY = "\u0001";

    /** Algorithm of the digest that is the ETag of an object that was written in one piece. */
    public static final String MD5 = "md5";

    /** Attribute with x-amz-website-redirect-location. */
    public static final String REDIRECT = "s3.redirect";

    /** Names the stored headers that were sent in Latin-1, in lower case and separated by commas. The others were sent in UTF-8. */
    public static final String LATIN1 = "s3.latin-1";

    /** The headers that are stored with an object and returned as they were sent, with the attributes that hold them. */
    public static final ImmutableMap<String, String> STORED_HEADERS = ImmutableMap.of(
            "Cache-Control", "s3.cache-control",
            "Content-Disposition", "s3.content-disposition",
            "Content-Encoding", "s3.content-encoding",
            "Content-Language", "s3.content-language",
            "Expires", "s3.expires");

    private ObjectRecords() {}

    /** Returns the key of the object that an entry stands for. */
    public static String objectKey(String entryKey) {
        return entryKey.endsWith("/" + CONTENT_OF_DIRECTORY) ? entryKey.substring(0, entryKey.length() - 1) : entryKey;
    }

    /** Returns tags in the form of x-amz-tagging, in the order of the map. */
    public static String encodeTags(Map<String, String> tags) {
        return tags.entrySet().stream()
                .map(tag -> PercentCoding.encode(tag.getKey()) + "=" + PercentCoding.encode(tag.getValue()))
                .collect(Collectors.joining("&"));
    }

    /** The inverse of {@link #encodeTags}. Sorts the tags. */
    public static Map<String, String> decodeTags(String text) {
        Map<String, String> tags = new TreeMap<>();
        QueryParameter.split(text).forEach(tag -> tags.put(tag.name(), tag.value()));
        return tags;
    }

    public static Optional<String> attribute(Entry entry, String name) {
        for (MetadataItem item : entry.getAttributesList()) {
            if (item.getName().equals(name)) {
                return Optional.of(item.getValue());
            }
        }
        return Optional.empty();
    }

    public static Map<String, String> tags(Entry entry) {
        return decodeTags(attribute(entry, TAGS).orElse(""));
    }

    public static String storageClass(Entry entry) {
        return attribute(entry, ColdPlaces.STORAGE_CLASS).orElse(STANDARD);
    }

    public static boolean isDeleteMarker(Entry entry) {
        return entry.getKind() == EntryKind.ENTRY_KIND_DELETE_MARKER;
    }
}
