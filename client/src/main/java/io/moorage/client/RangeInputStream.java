package io.moorage.client;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;

/**
 * Turns an {@link EntryReader}, which pushes bytes, into a stream. Buffers 4 MiB. Not thread-safe. Does not close the
 * reader.
 */
public final class RangeInputStream extends InputStream {
    private static final int WINDOW_BYTES = 4 << 20;

    private final EntryReader reader;
    private final long end;
    private final int windowBytes;
    private long next;
    private Window window = new Window(0);
    private int position;
    /** Changes only after a whole window has arrived, so that no read returns the bytes of a failed transfer. */
    private int limit;

    /** Lends its array, which {@link #toByteArray} would copy. */
    private static final class Window extends ByteArrayOutputStream {
        Window(int capacity) {
            super(capacity);
        }

        byte[] bytes() {
            return buf;
        }
    }

    public RangeInputStream(EntryReader reader, long offset, long length) {
        this(reader, offset, length, WINDOW_BYTES);
    }

    RangeInputStream(EntryReader reader, long offset, long length, int windowBytes) {
        this.reader = reader;
        this.windowBytes = windowBytes;
        this.next = offset;
        this.end = offset + length;
    }

    @Override
    public int read() throws IOException {
        return position < limit || fill() ? window.bytes()[position++] & 0xff : -1;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (position == limit && !fill()) {
            return -1;
        }
        int n = Math.min(length, limit - position);
        System.arraycopy(window.bytes(), position, bytes, offset, n);
        position += n;
        return n;
    }

    private boolean fill() throws IOException {
        if (next == end) {
            return false;
        }
        int size = (int) Math.min(windowBytes, end - next);
        if (window.bytes().length < size) {
            window = new Window(size);
        }
        window.reset();
        reader.transferTo(next, size, window);
        limit = window.size();
        position = 0;
        next += size;
        return true;
    }
}
