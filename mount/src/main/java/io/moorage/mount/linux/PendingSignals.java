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
    /** The kernel adds it for every signal that will end the process. */
    public static final long KILL = 1L << 8;

    /** SIGINT and SIGTERM, by which people ask a program to end. */
    public static final long STOP_REQUESTS = 1L << 1 | 1L << 14;

    private static final Pattern MASK = Pattern.compile("^(?:SigPnd|ShdPnd):\\s*([0-9a-f]{1,16})$", Pattern.MULTILINE);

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
        return MASK.matcher(status)
                .results()
                .mapToLong(mask -> Long.parseUnsignedLong(mask.group(1), 16))
                .reduce(0, (one, other) -> one | other);
    }
}
