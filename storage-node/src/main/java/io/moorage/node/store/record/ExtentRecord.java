package io.moorage.node.store.record;

import com.google.protobuf.ByteString;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentForm;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The record of an extent in extent files (family REFS): how often the volume's entries refer to it, where its bytes are, and in which
 * form. It is the only record that says so. Moving or rewriting an extent therefore changes one record, however many entries, versions
 * and snapshots share it.
 *
 * <p>Its length tells which fields a record has, so that records of former store formats stay as they are. A record with a form always
 * has room for a place, which is zero if there is none.
 *
 * @param references entries, versions and history records that refer to the extent; 1 in a data group
 * @param plainLength bytes of the whole extent, as entries know it
 * @param plainCrc32c of these bytes
 * @param place group_id, owner_id and id of the extent in the data group that stores it; null: this group stores it, under the
 *     volume's id
 * @param heldAtMs in a data group: group time at which the extent was held in advance; 0 if an entry referred to it already, or in
 *     the home group
 * @param form the default instance if the extent has none
 */
public record ExtentRecord(
        int references, int plainLength, int plainCrc32c, Extent place, long heldAtMs, ExtentForm form) {
    private static final int LOCAL_BYTES = 12;
    private static final int HELD_BYTES = 20;
    private static final int PLACED_BYTES = 52;
    private static final int GROUP_ID_BYTES = 16;

    /** An extent that this group stores for one of its volumes. */
    public static ExtentRecord local(int references, int length, int crc32c) {
        return new ExtentRecord(references, length, crc32c, null, 0, ExtentForm.getDefaultInstance());
    }

    /** An inline extent that is shared. Its record has no checksum; that field tells whether it is a page of extents. */
    public static ExtentRecord inline(int references, Extent extent) {
        return local(references, extent.getStoredLength(), extent.hasPage() ? 1 : 0);
    }

    /** For the record of an inline extent. */
    public boolean isPage() {
        return plainCrc32c == 1;
    }

    /** An extent that this group stores as a data group. */
    public static ExtentRecord held(int length, int crc32c, long heldAtMs) {
        return new ExtentRecord(1, length, crc32c, null, heldAtMs, ExtentForm.getDefaultInstance());
    }

    public static ExtentRecord parse(byte[] value) {
        ByteBuffer buffer = ByteBuffer.wrap(value);
        int references = buffer.getInt();
        int length = buffer.getInt();
        int crc32c = buffer.getInt();
        if (value.length == LOCAL_BYTES) {
            return local(references, length, crc32c);
        }
        if (value.length == HELD_BYTES) {
            return held(length, crc32c, buffer.getLong());
        }
        Invariant.check(value.length >= PLACED_BYTES, "the record of an extent has %d bytes", value.length);
        Extent place = Extent.newBuilder()
                .setGroupId(ByteString.copyFrom(buffer, GROUP_ID_BYTES))
                .setOwnerId(buffer.getLong())
                .setIdHigh(buffer.getLong())
                .setIdLow(buffer.getLong())
                .build();
        ExtentForm form = Invariant.parse(
                "the form of an extent", ExtentForm.parser(), Arrays.copyOfRange(value, PLACED_BYTES, value.length));
        boolean isLocal = value.length > PLACED_BYTES && place.getIdLow() == 0;
        return new ExtentRecord(references, length, crc32c, isLocal ? null : place, 0, form);
    }

    public byte[] toBytes() {
        int bytes = place != null || hasForm() ? PLACED_BYTES : heldAtMs != 0 ? HELD_BYTES : LOCAL_BYTES;
        ByteBuffer buffer = ByteBuffer.allocate(bytes + form.getSerializedSize())
                .putInt(references)
                .putInt(plainLength)
                .putInt(plainCrc32c);
        if (place != null) {
            buffer.put(place.getGroupId().asReadOnlyByteBuffer())
                    .putLong(place.getOwnerId())
                    .putLong(place.getIdHigh())
                    .putLong(place.getIdLow());
        } else if (heldAtMs != 0) {
            buffer.putLong(heldAtMs);
        }
        return buffer.put(bytes, form.toByteArray()).array();
    }

    public boolean hasForm() {
        return form.getSerializedSize() > 0;
    }

    /** Returns the number of bytes in extent files. */
    public int length() {
        return form.getEncodedLength() == 0 ? plainLength : form.getEncodedLength();
    }

    /** Returns the CRC32C of the bytes in extent files. */
    public int crc32c() {
        return form.getEncodedLength() == 0 ? plainCrc32c : form.getEncodedCrc32C();
    }

    public ExtentRecord withReferences(int count) {
        return new ExtentRecord(count, plainLength, plainCrc32c, place, heldAtMs, form);
    }

    /** @param elsewhere null: in this group, under the volume's id */
    public ExtentRecord withPlace(Extent elsewhere) {
        return new ExtentRecord(references, plainLength, plainCrc32c, elsewhere, 0, form);
    }

    public ExtentRecord withForm(ExtentForm next) {
        return new ExtentRecord(references, plainLength, plainCrc32c, place, heldAtMs, next);
    }

    /** @param expected a place; without a group id: this group, under the volume's id */
    public boolean isAt(Extent expected) {
        return place == null ? expected.getGroupId().isEmpty() : place.equals(expected);
    }

    public boolean describes(Extent extent) {
        return plainLength == extent.getStoredLength() && plainCrc32c == extent.getCrc32C();
    }
}
