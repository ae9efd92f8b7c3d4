package io.moorage.protocol;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentPlacement;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.Volume;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Distinguishes the ids of cold stores from those of groups. The id of a cold store stands wherever that of a data group can: in the place
 * of an extent, in a volume's placements, in the outbox. It is a UUID of version 8 (RFC 9562 §5.8) with a fixed first half; groups have
 * versions 3 and 4.
 */
public final class ColdPlaces {
    /** Further reads of an extent within this time do not change its read time. */
    public static final Duration READ_TIME_PRECISION = Duration.ofMinutes(10);

    /** Attribute of an entry: its S3 storage class, unless that is STANDARD. */
    public static final String STORAGE_CLASS = "s3.storage-class";

    /** Attribute of an entry: until when RestoreObject keeps it on the storage nodes, in milliseconds since the epoch. */
    public static final String RESTORED_UNTIL = "s3.restored-until";

    /** Storage classes whose entries are offloaded at any age, in the order of lifecycle transitions. */
    public static final List<String> COLD_CLASSES =
            List.of("STANDARD_IA", "ONEZONE_IA", "GLACIER_IR", "GLACIER", "DEEP_ARCHIVE");

    private static final long MARK = 0xc01dc01dc01d8000L;

    private ColdPlaces() {}

    /** Returns the id of a cold store. Records of extents contain it, so this function must never change. */
    public static ByteString id(String name, String url) {
        UUID hash = UUID.nameUUIDFromBytes((name + " " + url).getBytes(StandardCharsets.UTF_8));
        return GroupId.bytes(new UUID(MARK, hash.getLeastSignificantBits()));
    }

    /** Returns the id that a moved store has kept, or else that of its name and URL. */
    public static ByteString id(String name, String url, Optional<String> kept) {
        return kept.map(id -> GroupId.parse(id).toBytes()).orElseGet(() -> id(name, url));
    }

    public static boolean isCold(ByteString id) {
        return id.size() == 16 && id.asReadOnlyByteBuffer().getLong() == MARK;
    }

    public static boolean isCold(Extent place) {
        return isCold(place.getGroupId());
    }

    /** Returns the placements of a volume that are data groups. */
    public static List<ExtentPlacement> inGroups(Volume volume) {
        return volume.getPlacementsList().stream()
                .filter(each -> !isCold(each.getGroupId()))
                .toList();
    }

    /** Returns the placements of a volume that are cold stores. */
    public static List<ExtentPlacement> inColdStores(Volume volume) {
        return volume.getPlacementsList().stream()
                .filter(each -> isCold(each.getGroupId()))
                .toList();
    }

    /** Returns the part of a volume's stored bytes that is in cold stores. */
    public static long coldBytes(Volume volume) {
        return inColdStores(volume).stream()
                .mapToLong(ExtentPlacement::getStoredBytes)
                .sum();
    }

    public static boolean hasColdClass(Entry entry) {
        return attribute(entry, STORAGE_CLASS).filter(COLD_CLASSES::contains).isPresent();
    }

    /** Returns the value of {@link #RESTORED_UNTIL}; 0 if the entry has none. */
    public static long restoredUntilMs(Entry entry) {
        return attribute(entry, RESTORED_UNTIL).map(Longs::tryParse).orElse(0L);
    }

    private static Optional<String> attribute(Entry entry, String name) {
        return entry.getAttributesList().stream()
                .filter(item -> item.getName().equals(name))
                .map(MetadataItem::getValue)
                .findFirst();
    }
}
