package io.moorage.client.cold;

import com.google.common.io.ByteSource;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.moorage.protocol.ObjectStore;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Extent;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * The objects that hold extents in one cold store. Thread-safe.
 *
 * <pre>
 *   name:     STORE/OWNER/a/b/c/ID/PART     hexadecimal; a, b, c are the first digits of ID, so that a listing can be split
 *   content:  block, CRC32C, block, CRC32C...
 * </pre>
 *
 * <p>A part has 8 MiB of the extent's stored bytes, a block 64 KiB; the last ones may be shorter. A checksum also covers the extent's id and
 * the block's offset, so that a good block in a wrong place is detected. OWNER is {@code Volume.owner_id}, which differs between volumes and
 * between clusters. An id is never used twice.
 *
 * <p>Methods take an extent with its place: group_id, owner_id and id in the cold store, and stored_length.
 */
public final class ColdObjects {
    public static final int PART_BYTES = 8 << 20;

    /** Number of digits of an id that are directories. */
    public static final int MAX_DEPTH = 3;

    /** A deleted volume's objects are listed in 16 to the power of this many shards. */
    public static final int DELETION_DEPTH = 2;

    /** Most bytes of one request; divides {@link #PART_BYTES}. */
    private static final int READ_BYTES = 2 << 20;

    private static final int BLOCK = StoreLimits.BLOCK_BYTES;
    private static final HexFormat HEX = HexFormat.of();
    private static final Pattern NAME = Pattern.compile("/([0-9a-f]{16})([0-9a-f]{16})/[0-9a-f]+$");

    /** The store has answered, but not with the bytes that were written. */
    private static final class DamagedException extends IOException {
        private static final long serialVersionUID = 1;

        DamagedException(String message) {
            super(message);
        }
    }

    private final ObjectStore store;

    public ColdObjects(ObjectStore store) {
        this.store = store;
    }

    /** Returns the low half of a new id. It has the time in seconds, so that a listing tells the age of an object. */
    public static long newIdLow(long nowMs) {
        return (nowMs / 1000 << 32) | ThreadLocalRandom.current().nextLong(1L << 32);
    }

    public static long createdAtMs(Extent place) {
        return (place.getIdLow() >>> 32) * 1000;
    }

    public static int parts(Extent extent) {
        return (extent.getStoredLength() + PART_BYTES - 1) / PART_BYTES;
    }

    /** Writes one part. @param offset of the bytes in the extent, a multiple of {@link #PART_BYTES} */
    public void write(Extent extent, int offset, ByteString bytes) throws IOException {
        ByteBuffer object = ByteBuffer.allocate(withChecksums(bytes.size()));
        for (int at = 0; at < bytes.size(); at += BLOCK) {
            int length = Math.min(BLOCK, bytes.size() - at);
            bytes.substring(at, at + length).copyTo(object);
            object.putInt(checksum(extent, offset + at, object.array(), object.position() - length, length));
        }
        store.write(name(extent, offset / PART_BYTES), object.array(), object.capacity());
    }

    /**
     * Returns the first bytes of a range, with one request: up to the next multiple of 2 MiB.
     *
     * @throws IOException also if a block is damaged
     */
    public ByteString read(Extent extent, int from, int to) throws IOException {
        int first = from / BLOCK * BLOCK;
        int end = Math.min(to, (from / READ_BYTES + 1) * READ_BYTES);
        int blocksEnd = Math.min(extent.getStoredLength(), (end + BLOCK - 1) / BLOCK * BLOCK);
        String name = name(extent, first / PART_BYTES);
        byte[] bytes = store.read(name, withChecksums(first % PART_BYTES), withChecksums(blocksEnd - first));
        for (int at = first; at < blocksEnd; at += BLOCK) {
            int length = Math.min(BLOCK, blocksEnd - at);
            int position = withChecksums(at - first);
            if (position + length + Integer.BYTES > bytes.length
                    || ByteBuffer.wrap(bytes).getInt(position + length)
                            != checksum(extent, at, bytes, position, length)) {
                throw new DamagedException(
                        name + " in " + store + " is damaged; restore the object there, or the file from a backup");
            }
            System.arraycopy(bytes, position, bytes, at - first, length);
        }
        return UnsafeByteOperations.unsafeWrap(bytes, from - first, end - from);
    }

    /** Returns the bytes of a whole extent. They are requested as they are read. */
    public InputStream open(Extent extent) throws IOException {
        List<ByteSource> requests = new ArrayList<>();
        for (int at = 0; at < extent.getStoredLength(); at += READ_BYTES) {
            int from = at;
            requests.add(new ByteSource() {
                @Override
                public InputStream openStream() throws IOException {
                    return ColdObjects.this
                            .read(extent, from, extent.getStoredLength())
                            .newInput();
                }
            });
        }
        return ByteSource.concat(requests).openStream();
    }

    /** Reads a whole extent, and compares it with its crc32c. */
    public void verify(Extent extent) throws IOException {
        CRC32C crc = new CRC32C();
        for (int at = 0; at < extent.getStoredLength(); at += READ_BYTES) {
            crc.update(read(extent, at, extent.getStoredLength()).asReadOnlyByteBuffer());
        }
        if ((int) crc.getValue() != extent.getCrc32C()) {
            throw new DamagedException(
                    directory(extent) + " in " + store + " does not have the checksum of its extent");
        }
    }

    /** Reads a whole extent. Returns false if an object is missing or damaged, and throws if the store fails. */
    public boolean isIntact(Extent extent) throws IOException {
        try {
            verify(extent);
            return true;
        } catch (IOException e) {
            if (isLoss(extent, e)) {
                return false;
            }
            throw e;
        }
    }

    /** Whether a read has failed because an object is missing or damaged, rather than because the store fails. */
    boolean isLoss(Extent extent, IOException failure) {
        try {
            return failure instanceof DamagedException || !exists(extent);
        } catch (IOException e) {
            return false;
        }
    }

    /** Fails unless the store answers and has the first part of an extent. Transfers one byte. */
    public void probe(Extent place) throws IOException {
        store.read(name(place, 0), 0, 1);
    }

    /** Whether this location has the object that identifies a store. Only its name counts, so damage to its content does no harm. */
    public boolean hasIdentity(ByteString id) throws IOException {
        return !store.listPaths(identityDirectory(id)).isEmpty();
    }

    public void writeIdentity(ByteString id) throws IOException {
        byte[] content = "This object identifies a cold store of Moorage. Copy it with the others.\n"
                .getBytes(StandardCharsets.UTF_8);
        store.write(identityDirectory(id) + "/identity", content, content.length);
    }

    /** Whether deleted objects are known to stay as versions. The store must have its identity. */
    public boolean keepsVersions(ByteString id) {
        try {
            return store.keepsVersions(identityDirectory(id) + "/identity");
        } catch (IOException e) {
            return false;
        }
    }

    private static String identityDirectory(ByteString id) {
        return "stores/" + HEX.formatHex(id.substring(Long.BYTES).toByteArray());
    }

    /** Whether the store lists all parts of an extent. */
    public boolean exists(Extent extent) throws IOException {
        return store.listPaths(directory(extent)).size() >= parts(extent);
    }

    /** Deletes all parts of an extent. */
    public void delete(Extent place) throws IOException {
        for (String path : store.listPaths(directory(place))) {
            store.delete(directory(place) + path.substring(path.lastIndexOf('/')));
        }
    }

    /**
     * Returns the places of a volume's extents whose ids begin with the same digits, each with its number of parts.
     *
     * @param owner group_id and owner_id
     * @param depth number of digits, 0 to {@link #MAX_DEPTH}
     * @param shard value of these digits
     */
    public Map<Extent, Integer> list(Extent owner, int depth, int shard) throws IOException {
        Map<Extent, Integer> parts = new HashMap<>();
        for (String path : store.listPaths(directory(owner, depth, shard))) {
            Matcher name = NAME.matcher(path);
            if (name.find()) {
                parts.merge(
                        owner.toBuilder()
                                .setIdHigh(HexFormat.fromHexDigitsToLong(name.group(1)))
                                .setIdLow(HexFormat.fromHexDigitsToLong(name.group(2)))
                                .build(),
                        1,
                        Integer::sum);
            }
        }
        return parts;
    }

    /** Returns the value of the first digits of an extent's id. */
    public static int shard(Extent extent, int depth) {
        return depth == 0 ? 0 : (int) (extent.getIdHigh() >>> (Long.SIZE - 4 * depth));
    }

    /** Returns the directory with the parts of an extent. */
    public static String directory(Extent place) {
        return directory(place, MAX_DEPTH, shard(place, MAX_DEPTH)) + "/" + HEX.toHexDigits(place.getIdHigh())
                + HEX.toHexDigits(place.getIdLow());
    }

    private static String directory(Extent owner, int depth, int shard) {
        return HEX.formatHex(owner.getGroupId().substring(Long.BYTES).toByteArray()) + "/"
                + HEX.toHexDigits(owner.getOwnerId())
                + HEX.toHexDigits(shard, depth).replaceAll(".", "/$0");
    }

    private static String name(Extent place, int part) {
        return directory(place) + "/" + Integer.toHexString(part);
    }

    private static int withChecksums(int bytes) {
        return bytes + (bytes + BLOCK - 1) / BLOCK * Integer.BYTES;
    }

    private static int checksum(Extent extent, int offset, byte[] bytes, int from, int length) {
        CRC32C crc = new CRC32C();
        crc.update(ByteBuffer.allocate(20)
                .putLong(extent.getIdHigh())
                .putLong(extent.getIdLow())
                .putInt(offset)
                .flip());
        crc.update(bytes, from, length);
        return (int) crc.getValue();
    }
}
