package io.moorage.backup.repository;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/** Collects encrypted blobs for one file. The file ends with a list of them, so that indexes can be rebuilt. Not thread-safe. */
final class Pack {
    /** A pack is written when it has so many bytes. */
    static final int FULL_BYTES = 4 << 20;

    private static final int COMPRESSED = 2;

    /** Left free behind a long blob, so that the list of blobs does not double the buffer. */
    private static final int HEADER_ROOM = 256 << 10;

    private final BlobType type;
    private final List<PackedBlob> blobs = new ArrayList<>();
    private byte[] content = new byte[1 << 20];
    private int length;

    Pack(BlobType type) {
        this.type = type;
    }

    /** Returns the path of a pack in the repository. */
    static String path(String name) {
        return "data/" + name.substring(0, 2) + "/" + name;
    }

    /** @param rawLength before compression; 0 if the blob is not compressed */
    void add(String id, byte[] encrypted, int rawLength) {
        blobs.add(new PackedBlob(id, type, length, encrypted.length, rawLength));
        append(encrypted);
    }

    private void append(byte[] bytes) {
        if (length + bytes.length > content.length) {
            content = Arrays.copyOf(content, Math.max(2 * content.length, length + bytes.length + HEADER_ROOM));
        }
        System.arraycopy(bytes, 0, content, length, bytes.length);
        length += bytes.length;
    }

    /** Adds the list of blobs; the pack is complete then. */
    void finish(RepositoryKey key) {
        ByteBuffer header = ByteBuffer.allocate(41 * blobs.size()).order(ByteOrder.LITTLE_ENDIAN);
        for (PackedBlob blob : blobs) {
            boolean isCompressed = blob.rawLength() > 0;
            header.put((byte) (type.ordinal() + (isCompressed ? COMPRESSED : 0)));
            header.putInt(blob.length());
            if (isCompressed) {
                header.putInt(blob.rawLength());
            }
            header.put(HexFormat.of().parseHex(blob.id()));
        }
        byte[] encrypted = key.encrypt(header.array(), 0, header.position());
        append(encrypted);
        append(ByteBuffer.allocate(4)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(encrypted.length)
                .array());
    }

    boolean isFull() {
        return length >= FULL_BYTES;
    }

    List<PackedBlob> blobs() {
        return blobs;
    }

    byte[] content() {
        return content;
    }

    int length() {
        return length;
    }
}
