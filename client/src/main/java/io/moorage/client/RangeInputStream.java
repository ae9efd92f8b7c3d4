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
    private long next;
    private byte[] window = new byte[0];
    private int position;

    public RangeInputStream(EntryReader reader, long offset, long length) {
        this.reader = reader;
        this.next = offset;
        this.end = offset + length;
    }

    @Override
    public int read() throws IOException {
        return position < window.length || fill() ? window[position++] & 0xff : -1;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (position == window.length && !fill()) {
            return -1;
        }
        int n = Math.min(length, window.length - position);
        System.arraycopy(window, position, bytes, offset, n);
        position += n;
        return n;
    }

    private boolean fill() throws IOException {
        if (next == end) {
            return false;
        }
        int size = (int) Math.min(WINDOW_BYTES, end - next);
        ByteArrayOutputStream out = new ByteArrayOutputStream(size);
        reader.transferTo(next, size, out);
        window = out.toByteArray();
        position = 0;
        next += size;
        return true;
    }
}
