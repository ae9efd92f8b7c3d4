package io.moorage.mount.linux;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Reads which signals wait for a thread that is blocked in a call. See proc_pid_status(5). */
@NullMarked
public final class PendingSignals {
    /** Also stands for every other signal that will end the process. */
    public static final long KILL = 1L << 8;

    /** SIGINT and SIGTERM, by which people ask a program to end. */
    public static final long STOP_REQUESTS = 1L << 1 | 1L << 14;

    /** SIGCHLD to SIGURG, and SIGWINCH: by default they do nothing, or stop the process. See signal(7). */
    private static final long HARMLESS = 0x7fL << 16 | 1L << 27;

    private static final Pattern PENDING = masks("SigPnd|ShdPnd");
    private static final Pattern NOT_DEFAULT = masks("SigBlk|SigIgn|SigCgt");

    private PendingSignals() {}

    /** Returns a bit for each signal of the thread and of its process; none if this process cannot see the thread. */
    public static long of(int thread) {
        try {
            return in(Files.readString(
                    Path.of("/proc", Integer.toString(thread), "status"), StandardCharsets.ISO_8859_1));
        } catch (IOException e) {
            return 0;
        }
    }

    static long in(String status) {
        long pending = union(PENDING, status);
        return (pending & ~(HARMLESS | union(NOT_DEFAULT, status))) == 0 ? pending : pending | KILL;
    }

    private static Pattern masks(String names) {
        return Pattern.compile("^(?:" + names + "):\\s*([0-9a-f]{1,16})$", Pattern.MULTILINE);
    }

    private static long union(Pattern masks, String status) {
        return masks.matcher(status)
                .results()
                .mapToLong(mask -> Long.parseUnsignedLong(mask.group(1), 16))
                .reduce(0, (one, other) -> one | other);
    }
}
