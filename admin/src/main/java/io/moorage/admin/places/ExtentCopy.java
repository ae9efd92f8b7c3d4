package io.moorage.admin.places;

import io.moorage.protocol.v1.MovedExtent;
import io.moorage.protocol.v1.StoredExtent;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/** Makes the copies of one batch of a relocation. For one thread and one use. */
@NullMarked
public interface ExtentCopy extends AutoCloseable {
    /** Returns what copying an extent takes from the budget. */
    default long bytesToCopy(StoredExtent extent) throws IOException {
        return extent.getExtent().getStoredLength();
    }

    /** Begins the copy of an extent, and returns its part of the swap. */
    MovedExtent add(StoredExtent extent, long listedAtMs) throws IOException;

    /** Blocks until all replicas of the target have good copies. A majority is not enough, because the swap frees the former ones. */
    void verify() throws IOException, InterruptedException;

    /** Notes that the home group refers to the copies, or may do so. */
    void keep();

    /** Frees the copies unless they are kept. An audit frees those that this leaves. */
    @Override
    void close() throws IOException;
}
