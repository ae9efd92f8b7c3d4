package io.moorage.client.transfer;

import io.moorage.protocol.bulk.ByteSink;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/** Stored bytes that a {@link StoredReader} has reserved memory for. For one thread. */
@NullMarked
interface PendingRead {
    /** Returns how many units of the read budget are reserved. */
    int pieces();

    /** Requests the bytes. */
    void start();

    /** Lends all the bytes to a sink, and blocks until they have arrived. */
    void transferTo(ByteSink out) throws IOException;

    /** Stops the calls, and drops what has arrived. */
    void cancel();
}
