package io.moorage.mount.linux;

import org.jspecify.annotations.NullMarked;

/** An open file descriptor that child processes do not inherit. Thread-safe; closing it twice is harmless. */
@NullMarked
public final class Descriptor implements AutoCloseable {
    private volatile int number;

    Descriptor(int number) {
        this.number = number;
    }

    /** Returns -1 once it is closed, which makes system calls fail. */
    int number() {
        return number;
    }

    /** For /dev/fuse: whether the file system is gone from all mount namespaces, or was aborted. */
    public synchronized boolean isDisconnected() {
        return number < 0 || (Libc.await(0, number) & Libc.POLLERR) != 0;
    }

    @Override
    public synchronized void close() {
        if (number >= 0) {
            Libc.close(number);
            number = -1;
        }
    }
}
