package io.moorage.mount.files;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.moorage.mount.remote.MountClock;
import io.moorage.protocol.Hashes;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Follows the names by which the kernel knows one file. Times are of {@link MountClock#nanos}. Thread-safe.
 *
 * <p>The kernel keeps a name for a second, and does not tell by which name it opens a file. So the daemon lets it cache only one name of a
 * file at a time, and an open compares that with the file's present key. The names of a file that has several are not cached at all, but
 * the kernel may still have the one from before the file got more.
 */
@NullMarked
final class KernelNames {
    /** A directory entry. */
    record Name(long directory, String name) {}

    /** How long the kernel may use a name: its timeout, and some time for the reply to arrive. */
    static final long LIFETIME_NANOS = TimeUnit.MILLISECONDS.toNanos(1100);

    /** Stands for a key that is not known. */
    static final long NO_KEY = 0;

    /** Each reply with a name leads to one of the last three states. The first three follow each other. */
    private enum State {
        /** This daemon has told the kernel no name, but a former one may have. An open fails, and leads to {@link #DISTRUSTED}. */
        UNKNOWN,
        /** The kernel repeats the open. It has no lookup for a bind mount or for /proc, so the open passes. */
        DISTRUSTED,
        /** The former daemon has answered the lookup of a repeated open, and the key of that lookup is known. */
        INHERITED,
        /** The kernel may cache the last name that it has got. */
        CACHED,
        /** The file has several names. The kernel may not cache the last one, but may still have an earlier one. */
        LINKED,
        /** The name is {@linkplain ContendedNames contended}, and the kernel has cached none. Each call by a path follows its own lookup. */
        LOOKED_UP
    }

    private final MountClock clock;

    @GuardedBy("this")
    private State state = State.UNKNOWN;

    /** The last name that the kernel was allowed to cache, or the contended one. */
    @GuardedBy("this")
    private @Nullable Name name;

    /** The {@link #digest} of the key that the file had under the cached name. */
    @GuardedBy("this")
    private long keyDigest = NO_KEY;

    /** The kernel has no cached name after this time and {@link #LIFETIME_NANOS}. */
    @GuardedBy("this")
    private long namedAt;

    /** The {@link #namedAt} of an expired name for which an open has failed. */
    @GuardedBy("this")
    private long refusedNameAt;

    @GuardedBy("this")
    private long lookedUpAt;

    KernelNames(MountClock clock) {
        this.clock = clock;
    }

    /** Returns 64 bits of the SHA-256 of a key. The keys themselves would take up to 64 MB in the cache. */
    static long digest(String key) {
        return ByteBuffer.wrap(Hashes.sha256(key)).getLong();
    }

    /** Notes a directory entry that the daemon sends to the kernel. */
    synchronized void named(Name entry, String key, boolean hasOtherNames) {
        if (hasOtherNames) {
            if (state == State.UNKNOWN) {
                expire();
            }
            state = State.LINKED;
        } else {
            state = State.CACHED;
            name = entry;
            keyDigest = digest(key);
            namedAt = clock.nanos();
        }
    }

    /**
     * Notes the reply to the lookup of a contended name, which ends the kernel's cached entry of that name. The kernel could apply an
     * earlier reply after this one. An open may then get the replaced file for up to a second, as a stat does.
     */
    synchronized void lookedUp(Name entry) {
        if (otherNameLastsMs(entry) > 0) {
            state = State.LINKED;
            return;
        }
        state = State.LOOKED_UP;
        name = entry;
        keyDigest = NO_KEY;
        lookedUpAt = clock.nanos();
        expire();
    }

    @GuardedBy("this")
    private void expire() {
        namedAt = clock.nanos() - LIFETIME_NANOS;
    }

    /** Renews the time of the kernel's cached directory entry. Returns false if the last entry had another name. */
    synchronized boolean namedAgain(Name entry) {
        boolean isSame = state == State.CACHED && entry.equals(name);
        if (isSame) {
            namedAt = clock.nanos();
        }
        return isSame;
    }

    /** Notes that this mount has renamed one of several names. */
    synchronized void renamed(Name from, Name to, String key) {
        if (from.equals(name)) {
            name = to;
            keyDigest = digest(key);
        }
    }

    /** Notes that this mount has removed one of several names. */
    synchronized void unnamed(Name entry) {
        if (entry.equals(name)) {
            expire();
        }
    }

    /** Notes the key by which the former daemon has told the kernel of the file. */
    synchronized void inheritKey(String key) {
        if (!isKnown()) {
            state = State.INHERITED;
            keyDigest = digest(key);
        }
    }

    /** Whether this daemon has told the kernel a name of the file. */
    synchronized boolean isKnown() {
        return state == State.CACHED || state == State.LINKED || state == State.LOOKED_UP;
    }

    /** Whether the kernel may cache the last name. */
    synchronized boolean isCached() {
        return state == State.CACHED;
    }

    /** Whether the kernel has no cached name, and has looked the file up after a time. */
    synchronized boolean isLookedUpSince(long time) {
        return state == State.LOOKED_UP && lookedUpAt > time;
    }

    /** Returns the last name that the kernel may have cached, whatever other names the file has got since. */
    synchronized @Nullable Name cachedName() {
        return name;
    }

    /** Returns the name by which the kernel finds the file; null if it is not known, or if there may be several. */
    synchronized @Nullable Name soleName() {
        return state == State.CACHED || state == State.LOOKED_UP ? name : null;
    }

    /** Returns the digest of the key that the kernel was told last; {@link #NO_KEY} if it may not cache the name. */
    synchronized long cachedKeyDigest() {
        return state == State.CACHED ? keyDigest : NO_KEY;
    }

    /** Whether the kernel has been told this key, as by a rename of this mount that overtook an open. */
    synchronized boolean hasKey(String key) {
        return keyDigest == digest(key);
    }

    /** Returns how long the kernel may still know the file by another name, in milliseconds. */
    synchronized long otherNameLastsMs(Name entry) {
        long left = namedAt + LIFETIME_NANOS - clock.nanos();
        return state == State.UNKNOWN || entry.equals(name) || left <= 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(left) + 1;
    }

    /** For an open that starts now: returns the test that the file's key must pass. Names from before a time are not checked. */
    synchronized Predicate<String> expectedKey(long since) {
        if (state == State.UNKNOWN) {
            state = State.DISTRUSTED;
            expire();
            return key -> false;
        }
        long expected = keyDigest;
        long checkedNameAt = namedAt;
        if (namedAt <= since) {
            return key -> true;
        }
        if (clock.nanos() - namedAt < LIFETIME_NANOS) {
            return key -> digest(key) == expected;
        }
        if ((state == State.CACHED || state == State.INHERITED) && namedAt != refusedNameAt) {
            return key -> digest(key) == expected || refuseOnce(checkedNameAt);
        }
        return key -> true;
    }

    /** The kernel may have used the name just before it expired. But an open through /proc has no name, so its retry must pass. */
    private synchronized boolean refuseOnce(long checkedNameAt) {
        refusedNameAt = checkedNameAt;
        return false;
    }
}
