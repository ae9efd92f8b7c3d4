package io.moorage.mount.files;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.moorage.mount.remote.MountClock;
import io.moorage.mount.state.MountCounters.Value;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * The names for which the kernel has got ESTALE lately. Thread-safe.
 *
 * <p>Linux repeats a path walk only once after ESTALE ({@code retry_estale}, and {@code do_filp_open} in fs/namei.c). A second attempt
 * looks like any other, and the file may be replaced again between its lookup and its call. So the kernel may not cache a contended name.
 * Each call by that name then follows a lookup of its own system call, and {@link ReplacedFiles} can answer it as of that lookup.
 *
 * <p>A name is contended in all directories, because the second walk may pass through other ones.
 */
@NullMarked
final class ContendedNames {
    /** How long a name stays contended, and how long a lookup or an open vouches for its file. It outlasts a change of leader. */
    static final long LIFETIME_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final int MAX_NAMES = 1024;

    private final MountClock clock;

    /** The end of each name's contention. */
    @GuardedBy("this")
    private final Map<String, Long> until = new HashMap<>();

    /** Until then all names are contended, because the one that the kernel repeats is not known. */
    private volatile long allUntil;

    ContendedNames(MountContext mount) {
        this.clock = mount.clock();
        this.allUntil = clock.nanos();
        if (mount.counters().get(Value.RETRIED_FILES) != 0) {
            addAll();
        }
    }

    /** Must come before a reply with ESTALE for a file. */
    void add(Inode inode) {
        KernelNames.Name name = inode.names.soleName();
        Stat stat = inode.statIfKnown();
        if (name == null || stat == null || stat.type() == Stat.DIRECTORY) {
            addAll();
        } else {
            add(name.name());
        }
    }

    synchronized void add(String name) {
        long now = clock.nanos();
        until.values().removeIf(end -> end <= now);
        if (until.size() < MAX_NAMES) {
            until.put(name, now + LIFETIME_NANOS);
        } else {
            addAll();
        }
    }

    private void addAll() {
        allUntil = clock.nanos() + SizeProbes.RETRY_NANOS;
    }

    synchronized boolean contains(String name) {
        return clock.nanos() < Math.max(allUntil, until.getOrDefault(name, allUntil));
    }
}
