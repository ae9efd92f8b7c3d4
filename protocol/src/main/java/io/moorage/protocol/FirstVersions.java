package io.moorage.protocol;

import com.google.common.base.Utf8;
import com.google.common.primitives.Longs;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.MetadataItem;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The log position at which a restored version was first written. S3 derives the ETag of an entry without an MD5 from that position, so
 * a restore notes it in an attribute. The store drops the attribute when the bytes change, because its name begins with {@code digest.}.
 */
@NullMarked
public final class FirstVersions {
    private static final String ATTRIBUTE = "digest.version";

    private FirstVersions() {}

    /** Returns the noted position, or else the entry's own version. */
    public static long of(Entry entry) {
        for (MetadataItem item : entry.getAttributesList()) {
            if (item.getName().equals(ATTRIBUTE)) {
                return Objects.requireNonNullElse(Longs.tryParse(item.getValue()), entry.getVersion());
            }
        }
        return entry.getVersion();
    }

    /** Returns the attributes for a copy of an entry. They lack the note if the entry has an MD5, or if they have no room for it. */
    public static List<MetadataItem> addTo(Entry entry) {
        if (entry.getDigestsList().stream()
                .anyMatch(digest -> digest.getAlgorithm().equals("md5"))) {
            return entry.getAttributesList();
        }
        MetadataItem note = MetadataItem.newBuilder()
                .setName(ATTRIBUTE)
                .setValue(Long.toString(of(entry)))
                .build();
        List<MetadataItem> noted = Stream.concat(removeFrom(entry.getAttributesList()).stream(), Stream.of(note))
                .toList();
        int bytes = noted.stream()
                .mapToInt(item -> Utf8.encodedLength(item.getName()) + Utf8.encodedLength(item.getValue()))
                .sum();
        return bytes <= StoreLimits.MAX_ATTRIBUTE_BYTES ? noted : entry.getAttributesList();
    }

    public static List<MetadataItem> removeFrom(List<MetadataItem> attributes) {
        return attributes.stream()
                .filter(item -> !item.getName().equals(ATTRIBUTE))
                .toList();
    }
}
