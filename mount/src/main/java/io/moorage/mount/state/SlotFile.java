package io.moorage.mount.state;

import java.io.IOException;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.BitSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * A table of fixed-size records in a mapped file, so that a change costs no system call and survives the process. A record exists once
 * its key, its first 8 bytes, is not 0. Thread-safe as long as each record has one writer at a time.
 */
@NullMarked
public final class SlotFile {
    /** Holds the number of slots that were ever used, so that a restart touches no others. */
    private static final int HEADER_BYTES = 8;

    private final ByteBuffer bytes;
    private final int slotBytes;
    private final int capacity;
    private final BitSet used = new BitSet();

    /** Opens the table, or creates it. A slot has a multiple of 8 bytes. */
    public SlotFile(Path file, int slotBytes, int capacity) throws IOException {
        this.bytes = map(file, HEADER_BYTES + slotBytes * capacity);
        this.slotBytes = slotBytes;
        this.capacity = capacity;
        IntStream.range(0, bytes.getInt(0)).filter(slot -> key(slot) != 0).forEach(used::set);
    }

    /** Fills a new file with zeros first: on a full disk, a store to a hole would crash the process. */
    static ByteBuffer map(Path file, int size) throws IOException {
        try (FileChannel channel =
                FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            for (long length = channel.size(); length < size; ) {
                length += channel.write(ByteBuffer.allocate((int) Math.min(size - length, 16 * 1024)), length);
            }
            return channel.map(FileChannel.MapMode.READ_WRITE, 0, size).order(ByteOrder.LITTLE_ENDIAN);
        }
    }

    public synchronized int[] usedSlots() {
        return used.stream().toArray();
    }

    public synchronized boolean isFull() {
        return used.nextClearBit(0) >= capacity;
    }

    /** Reserves a slot, whose fields the caller sets before it calls {@link #publish}. Returns -1 if the table is full. */
    public synchronized int allocate() {
        int slot = used.nextClearBit(0);
        if (slot >= capacity) {
            return -1;
        }
        used.set(slot);
        bytes.putInt(0, Math.max(bytes.getInt(0), slot + 1));
        return slot;
    }

    public void publish(int slot, long key) {
        put(slot, 0, key);
    }

    public synchronized void free(int slot) {
        put(slot, 0, 0);
        used.clear(slot);
    }

    public long key(int slot) {
        return get(slot, 0);
    }

    /** Returns the field with an index, counted in longs. The key has the index 0. */
    public long get(int slot, int field) {
        return bytes.getLong(position(slot, field));
    }

    /** Sets a field. A successor sees the changes of a thread in their order. */
    public void put(int slot, int field, long value) {
        VarHandle.storeStoreFence();
        bytes.putLong(position(slot, field), value);
    }

    /** Returns the rest of a record from a field on. */
    public ByteBuffer rest(int slot, int field) {
        return bytes.slice(position(slot, field), slotBytes - field * Long.BYTES);
    }

    private int position(int slot, int field) {
        return HEADER_BYTES + slot * slotBytes + field * Long.BYTES;
    }
}
