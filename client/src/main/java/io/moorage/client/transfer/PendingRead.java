package io.moorage.client.transfer;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/** Stored bytes that a {@link StoredReader} has reserved memory for. For one thread. */
@NullMarked
interface PendingRead {
    /** Returns how many pieces of the read budget are reserved. */
    int pieces();

    /** Requests the bytes. */
    void start();

    /** Writes all the bytes through a buffer, and blocks until they have arrived. */
    void transferTo(OutputStream out, byte[] buffer) throws IOException;

    /** Stops the calls, and drops what has arrived. */
    void cancel();

    /** Writes the remaining bytes, through a buffer. */
    static void write(ByteBuffer bytes, OutputStream out, byte[] buffer) throws IOException {
        while (bytes.hasRemaining()) {
            int length = Math.min(buffer.length, bytes.remaining());
            bytes.get(buffer, 0, length);
            out.write(buffer, 0, length);
        }
    }
}
