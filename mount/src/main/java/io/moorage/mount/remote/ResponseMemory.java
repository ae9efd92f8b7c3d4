package io.moorage.mount.remote;

import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/** Bounds the large responses that a daemon parses at a time. A page of a listing can have megabytes of attributes. Thread-safe. */
@NullMarked
public final class ResponseMemory {
    private static final int SMALL_BYTES = 32 * 1024;
    private static final int SHARED_BYTES = 2 << 20;
    private static final int MAX_BYTES = 16 << 20;

    /** Frees the memory when it is closed. */
    interface Reservation extends AutoCloseable {
        @Override
        void close();
    }

    private long reservedBytes;

    Reservation reserve(Waiter waiter, int bytes) throws IOException {
        if (bytes < 0 || bytes > MAX_BYTES) {
            throw new IOException("the response is not that of a Moorage API server");
        }
        if (bytes <= SMALL_BYTES) {
            return () -> {};
        }
        synchronized (this) {
            waiter.waitsFor("memory for a response");
            waiter.await(this, () -> reservedBytes == 0 || reservedBytes + bytes <= SHARED_BYTES);
            reservedBytes += bytes;
        }
        return () -> free(bytes);
    }

    private synchronized void free(int bytes) {
        reservedBytes -= bytes;
        notifyAll();
    }
}
