package io.moorage.mount.linux;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Makes the kernel drop the pages of a file, and then raises the file's size in the kernel. The kernel has done both when {@link #sendTo}
 * returns. It also forgets the attributes, and ignores the replies with attributes that are under way.
 *
 * @param awaited a byte whose read must end first. Storing it waits for the lock of its page, and overtakes no reply
 * @param from an offset in the first page that is dropped
 * @param to the offset after the last byte whose page is dropped, or {@link #END}
 * @param last the last byte of the file, if its size must grow. The kernel raises a size only by storing bytes ({@code fuse_notify_store})
 */
@NullMarked
public record PageRefresh(
        long node,
        @Nullable StoredByte awaited,
        long from,
        long to,
        @Nullable StoredByte last) {
    public static final long END = Long.MAX_VALUE;

    private static final int BYTES = 5 * Long.BYTES + 2;
    private static final int NOTIFY_STORE = 4;

    /** A byte that a file has at an offset. */
    public record StoredByte(long offset, byte value) {}

    static PageRefresh parse(ByteBuffer bytes) {
        long node = bytes.getLong();
        StoredByte awaited = parseByte(bytes);
        long from = bytes.getLong();
        StoredByte last = parseByte(bytes);
        return new PageRefresh(node, awaited, from, bytes.getLong(), last);
    }

    private static @Nullable StoredByte parseByte(ByteBuffer bytes) {
        StoredByte stored = new StoredByte(bytes.getLong(), bytes.get());
        return stored.offset < 0 ? null : stored;
    }

    byte[] toBytes() {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES).putLong(node);
        put(bytes, awaited).putLong(from);
        return put(bytes, last).putLong(to).array();
    }

    private static ByteBuffer put(ByteBuffer to, @Nullable StoredByte stored) {
        return stored == null
                ? to.putLong(-1).put((byte) 0)
                : to.putLong(stored.offset).put(stored.value);
    }

    /** Waits for the reads of these pages, and no signal ends that wait. It fails only for a file of which the kernel has nothing. */
    void sendTo(Descriptor connection) {
        if (awaited != null) {
            store(connection, awaited);
        }
        FuseDevice.invalidate(
                connection, node, awaited == null ? from : Math.min(from, awaited.offset), awaited == null ? to : END);
        if (last != null) {
            store(connection, last);
            // The stored byte must not stay, because the file may have changed again.
            FuseDevice.invalidate(connection, node, last.offset, END);
        }
    }

    private void store(Descriptor connection, StoredByte stored) {
        ByteBuffer body = ByteBuffer.allocate(25).order(ByteOrder.LITTLE_ENDIAN);
        body.putLong(node).putLong(stored.offset).putInt(1).putInt(0).put(stored.value);
        FuseDevice.write(connection, 0, NOTIFY_STORE, body.flip());
    }
}
