package io.moorage.it.copies;

import io.moorage.protocol.v1.Entry;
import java.io.IOException;
import java.util.Map;

/** One kind of copy of the volume of a {@link CopyScene}. */
interface CopyKind extends AutoCloseable {
    /** Draws a fault or an event at either side. It may last until {@link #heal}. */
    void disturb() throws Exception;

    /** Ends the faults, as an administrator would. */
    default void heal() throws Exception {}

    /** Runs the work that maintains the copy, and returns whether its status then calls the copy complete. */
    boolean update() throws Exception;

    /** Returns the entries that a user gets from the copy, as {@link CopyScene#read} describes them. */
    Map<String, Entry> read() throws Exception;

    /** Clears the fields that the manual exempts for this kind. */
    default Entry.Builder withoutExceptions(Entry.Builder entry) {
        return entry;
    }

    @Override
    default void close() throws IOException {}
}
