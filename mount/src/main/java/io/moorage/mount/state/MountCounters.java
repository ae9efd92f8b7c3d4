package io.moorage.mount.state;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/** The single values of a mount that its next daemon needs. Thread-safe. */
@NullMarked
public final class MountCounters {
    /** Of all files in the directory of a mount. */
    private static final long FORMAT = 1;

    /** New values go at the end: the order is stored. */
    public enum Value {
        FORMAT,
        /** The last number that was given to a change or a batch. */
        SEQUENCE,
        /** The lease at the cluster; 0 if there is none. */
        SESSION,
        /** The kernel's minor version of the FUSE protocol; 0 until it has sent INIT. */
        KERNEL_MINOR,
        /** The kernel's id of the request that was read last. */
        LAST_REQUEST,
        /** Not 0 while the kernel may be repeating a call after ESTALE. It has a bit for each file that was looked up since, and not yet opened. */
        RETRIED_FILES,
        /** The number of the last record in the log of an exclusive mount. */
        LAST_RECORD,
        /** The last of those that the cluster is known to have. */
        COMMITTED_RECORD,
        /** When the kernel was last told a name of a shared mount, by the clock of the machine; 0 if never. */
        NAMED_AT,
        /** The last record that an exclusive mount has taken over from a dead one, whose calls had ids of another connection. */
        ADOPTED_RECORD
    }

    /** A long for each bit of {@link Value#RETRIED_FILES} begins here. The values have 256 bytes, and a former release has used the next 256. */
    private static final int RETRIED_KEYS_OFFSET = 512;

    private final ByteBuffer bytes;

    public MountCounters(Path directory) throws IOException {
        bytes = SlotFile.map(directory.resolve("counters"), RETRIED_KEYS_OFFSET + Long.SIZE * Long.BYTES);
        if (get(Value.FORMAT) > FORMAT) {
            throw new IOException("a newer release has written " + directory + "; run that release, or mount again");
        }
        set(Value.FORMAT, FORMAT);
    }

    @SuppressWarnings("EnumOrdinal")
    public synchronized long get(Value value) {
        return bytes.getLong(value.ordinal() * Long.BYTES);
    }

    @SuppressWarnings("EnumOrdinal")
    public synchronized void set(Value value, long number) {
        bytes.putLong(value.ordinal() * Long.BYTES, number);
    }

    /** Returns the digest of the key by which the file of a bit of {@link Value#RETRIED_FILES} was looked up; 0 if it is not known. */
    public synchronized long retriedKey(int bit) {
        return bytes.getLong(RETRIED_KEYS_OFFSET + bit * Long.BYTES);
    }

    public synchronized void setRetriedKey(int bit, long digest) {
        bytes.putLong(RETRIED_KEYS_OFFSET + bit * Long.BYTES, digest);
    }

    /** Returns 1, 2, 3 and so on, across all daemons of the mount. */
    public synchronized long nextSequence() {
        long next = get(Value.SEQUENCE) + 1;
        set(Value.SEQUENCE, next);
        return next;
    }
}
