package io.moorage.mount.files;

import io.moorage.mount.files.MountedTree.Shown;
import io.moorage.mount.remote.MountClock;
import io.moorage.mount.remote.Waiter;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a daemon knows about a file, and what it has told the kernel. All of it can be asked for again, so none of it is stored. Times are
 * of {@link MountClock#nanos}. Thread-safe; under its lock it calls only the kernel, which does not wait.
 *
 * <p><b>The page cache.</b> The daemon cannot drop the kernel's pages (see {@code FuseDevice.expireAttributes}). The kernel drops them
 * itself when a file is opened, unless the daemon objects, and when the modification time changes, which it checks before each read. For
 * bytes that change under the same time, readers are shown a time that is shifted by some nanoseconds, differently for each version.
 *
 * <p>The kernel ignores a reply that an expiry has overtaken, and then reads its old pages. So attributes are expired only if the kernel
 * may have cached them, and readers are shown the shifted time until a second after that.
 *
 * <p><b>Names.</b> The kernel keeps a name for a second, and does not tell by which name it opens a file. So the daemon lets it have only
 * one name for a file at a time, and an open compares that with the file's present key. The names of a file that has several are not
 * cached at all, but the kernel may still have the one from before the file got more.
 */
@NullMarked
final class Inode {
    /** A directory entry. */
    record Name(long directory, String name) {}

    /** How long the kernel may use a name: its timeout, and some time for the reply to arrive. */
    static final long NAME_LIFETIME_NANOS = TimeUnit.MILLISECONDS.toNanos(1100);

    /** How long a request and its reply may be under way, so that the kernel ignores the reply. */
    static final long OVERTAKING_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Shifts change only the lowest nine bits, which keeps the nanoseconds below a second. */
    private static final int SHIFTS = 511;

    final KernelSize kernelSize;

    private final long id;
    private final MountClock clock;
    private @Nullable Stat stat;
    /** The stat was true at some moment after this time. */
    private long askedAt;

    private long answeredAt;
    private @Nullable Stat lastShown;
    /** The kernel has no pages from before this version. */
    private long pagesVersion = -1;

    private long shiftedVersion = -1;
    private int shift;
    private boolean shiftMayBeUnderWay;
    /** Then all callers get the shifted time, because their replies may overtake that to a reader. */
    private boolean hasRefusedPages;

    private boolean kernelMayCache = true;
    private long expiredAt;

    /** A stat that was asked for until this time may be wrong. */
    private long outdatedAt = Long.MIN_VALUE;

    /** Changes with the bytes, also with those that are not committed yet. */
    private long generation;
    /** Of the key under which the kernel last found the file. */
    private int keyHash;

    /** The last name that the kernel was allowed to cache. */
    private @Nullable Name name;

    /** Whether it was also the last one that the kernel has got. */
    private boolean isNameCached;

    private boolean wasNamed;
    /** 0 if this daemon has not told the kernel any name. */
    private long namedAt;

    /** The {@link #namedAt} of an expired name for which an open has failed. */
    private long refusedNameAt;

    /** The version that the file has if only this mount has changed it since it was opened; 0 if that is not known. */
    private long ownVersion;

    private int opens;
    private int removalsInFlight;
    private boolean removedHere;
    /** The cluster may keep the file for this mount, although it has no name. */
    private boolean kept;

    Inode(long id, MountClock clock) {
        this.id = id;
        this.clock = clock;
        this.kernelSize = new KernelSize(clock);
        // The kernel may still have a shifted time of the former daemon.
        this.shift = Math.floorMod(clock.nanos(), SHIFTS);
        this.expiredAt = clock.nanos() - OVERTAKING_NANOS;
    }

    long id() {
        return id;
    }

    /** Takes in an answer, unless it overlapped with one that showed a later state. */
    synchronized void observe(Stat seen, long asked, long answered) {
        if (stat != null && asked < answeredAt && seen.isOlderThan(stat)) {
            return;
        }
        if (stat == null || stat.version() != seen.version()) {
            generation++;
        }
        stat = seen;
        askedAt = Math.max(askedAt, asked);
        answeredAt = Math.max(answeredAt, answered);
    }

    synchronized @Nullable Stat statIfKnown() {
        return stat;
    }

    synchronized Stat stat() {
        return Objects.requireNonNull(stat);
    }

    synchronized long askedAt() {
        return askedAt;
    }

    synchronized long generation() {
        return generation;
    }

    synchronized void written(long end) {
        generation++;
        kernelSize.written(end);
    }

    /** Notes that the kernel's pages may have bytes that the cluster has refused. */
    synchronized void writesDropped() {
        pagesVersion = -1;
        shiftedVersion = -1;
        hasRefusedPages = true;
    }

    /** Notes a commit of this mount. */
    synchronized void committed(long previousVersion, long version) {
        ownVersion = ownVersion == previousVersion ? version : ownVersion;
    }

    synchronized boolean isOwnVersion(long version) {
        return version == ownVersion;
    }

    /** Returns the committed attributes for a reply. A reader is a call on an open file, before which the kernel checks its pages. */
    synchronized Shown show(UnaryOperator<Stat> withUnsentWrites, boolean toReader) {
        lastShown = stat();
        Stat shown = withUnsentWrites.apply(lastShown);
        boolean pagesMayBeOld = opens > 0 && pagesVersion != shown.version();
        hasRefusedPages &= pagesMayBeOld;
        if (pagesMayBeOld && (toReader || hasRefusedPages)) {
            if (shiftedVersion != shown.version()) {
                shiftedVersion = shown.version();
                shift = shift % SHIFTS + 1;
            }
            if (clock.nanos() - expiredAt >= OVERTAKING_NANOS) {
                pagesVersion = shown.version();
            }
            shown = shown.with(shown.modifiedNanos() ^ shift, shown.unlinked());
        }
        boolean cacheable = kernelSize.shown(shown.size()) && !pagesMayBeOld && askedAt > outdatedAt;
        kernelMayCache |= cacheable;
        shiftMayBeUnderWay = (toReader || hasRefusedPages) ? pagesMayBeOld : shiftMayBeUnderWay;
        return new Shown(shown, cacheable, isNameCached);
    }

    /** Notes that the file may have changed until a time. */
    synchronized void outdate(long time) {
        outdatedAt = Math.max(outdatedAt, time);
    }

    /** Returns when the kernel has no cached attributes of the file. */
    synchronized void expireInKernel(LongConsumer expireAttributes) {
        if (kernelMayCache) {
            kernelMayCache = false;
            expiredAt = clock.nanos();
            kernelSize.overtaken();
            if (shiftMayBeUnderWay) {
                pagesVersion = -1;
            }
            expireAttributes.accept(id);
        }
    }

    /** For a file whose attributes the former daemon has not let the kernel cache. */
    synchronized void notCachedByKernel() {
        kernelMayCache = false;
    }

    synchronized boolean differsFromShown() {
        return !stat().equals(lastShown);
    }

    synchronized boolean hasPages() {
        return pagesVersion == stat().version();
    }

    /** For an open: returns whether the kernel may keep its pages. If not, it drops them. */
    synchronized boolean keepPages() {
        boolean current = hasPages();
        pagesVersion = stat().version();
        if (opens == 1) {
            ownVersion = kernelSize.covers(stat().size()) ? pagesVersion : 0;
        }
        shiftMayBeUnderWay &= current;
        return current;
    }

    synchronized void named(int hashOfKey, Name entry) {
        wasNamed = true;
        isNameCached = stat().otherNames() == 0;
        if (isNameCached) {
            keyHash = hashOfKey;
            name = entry;
            namedAt = clock.nanos();
        } else if (namedAt == 0) {
            namedAt = clock.nanos() - NAME_LIFETIME_NANOS;
        }
    }

    /** Renews the time of the kernel's cached directory entry. Returns false if the last entry had another name. */
    synchronized boolean namedAgain(Name entry) {
        boolean same = isNameCached && entry.equals(name);
        namedAt = same ? clock.nanos() : namedAt;
        return same;
    }

    /** Notes that this mount has renamed one of several names. */
    synchronized void renamed(Name from, Name to, int hashOfKey) {
        if (from.equals(name)) {
            name = to;
            keyHash = hashOfKey;
        }
    }

    /** Notes that this mount has removed one of several names. */
    synchronized void unnamed(Name entry) {
        if (entry.equals(name)) {
            namedAt = clock.nanos() - NAME_LIFETIME_NANOS;
        }
    }

    synchronized @Nullable Name cachedName() {
        return name;
    }

    /** Returns how long the kernel may still know the file by another name, in milliseconds. */
    synchronized long otherNameLastsMs(Name entry) {
        long left = namedAt + NAME_LIFETIME_NANOS - clock.nanos();
        return namedAt == 0 || entry.equals(name) || left <= 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(left) + 1;
    }

    /**
     * For an open that starts now: returns the test that the file's key must pass. Names from before a time are not checked. If the
     * name is unknown, as after a restart, the first open fails, so that the kernel looks it up.
     */
    synchronized Predicate<String> expectedKey(long since) {
        if (namedAt == 0) {
            namedAt = clock.nanos() - NAME_LIFETIME_NANOS;
            return key -> false;
        }
        int expected = keyHash;
        if (namedAt <= since) {
            return key -> true;
        }
        if (clock.nanos() - namedAt < NAME_LIFETIME_NANOS) {
            return key -> key.hashCode() == expected;
        }
        boolean isChecked = (wasNamed ? isNameCached : keyHash != 0) && namedAt != refusedNameAt;
        long checkedNameAt = namedAt;
        return key -> !isChecked || key.hashCode() == expected || refuseOnce(checkedNameAt);
    }

    /** The kernel may have used the name just before it expired. But an open through /proc has no name, so its retry must pass. */
    private synchronized boolean refuseOnce(long checkedNameAt) {
        refusedNameAt = checkedNameAt;
        return false;
    }

    /** Notes the key by which the former daemon has told the kernel of the file. */
    synchronized void inheritKey(String key) {
        if (!wasNamed) {
            keyHash = key.hashCode();
        }
    }

    /** Whether this daemon has told the kernel a name of the file. */
    synchronized boolean hasName() {
        return wasNamed;
    }

    /** Whether the kernel has been told this key, as by a rename of this mount that overtook an open. */
    synchronized boolean isNamed(String key) {
        return keyHash == key.hashCode();
    }

    /** The hash of the key that the kernel was told last; 0 if it may not cache the name. */
    synchronized int keyHash() {
        return isNameCached ? keyHash : 0;
    }

    synchronized void countOpens(int change) {
        opens += change;
    }

    synchronized boolean isOpen() {
        return opens > 0;
    }

    /** Begins an unlink. Returns whether the file is open, so that the cluster must keep it. Later opens wait for the outcome. */
    synchronized boolean beginRemoval() {
        removalsInFlight++;
        removedHere = true;
        kept |= opens > 0;
        return opens > 0;
    }

    synchronized void endRemoval() {
        removalsInFlight--;
        notifyAll();
    }

    synchronized void awaitRemovals(Waiter waiter) {
        waiter.waitsFor("the removal of the file");
        waiter.await(this, () -> removalsInFlight == 0);
    }

    synchronized boolean wasRemovedHere() {
        return removedHere;
    }

    /** Notes that the file has a name after a change by this mount, so that nothing is to be released. */
    synchronized void keepsAName() {
        if (removalsInFlight <= 1) {
            removedHere = false;
            kept = false;
        }
    }

    /** For a file that was created without a name, or that an earlier daemon has opened and perhaps unlinked. */
    synchronized void mayBeKept() {
        kept = true;
    }

    /** Returns true, once, when the cluster need not keep the unlinked file any longer. */
    synchronized boolean takeRelease() {
        boolean due = kept && opens == 0 && removalsInFlight == 0;
        kept &= !due;
        return due;
    }
}
