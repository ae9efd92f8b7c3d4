package io.moorage.mount.files;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.moorage.mount.files.MountedTree.Shown;
import io.moorage.mount.remote.MountClock;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A file's attributes as the daemon has cached them, and the parts that follow the kernel's caches of that file. The daemon can ask for
 * all of it again, so none of it is stored. Times are of {@link MountClock#nanos}.
 *
 * <p>Thread-safe. Its lock also guards its {@link KernelPages}, and is taken before those of {@link KernelNames}, {@link KernelSize} and
 * {@link FileUsage}. Under it the daemon calls only the kernel, which does not wait.
 */
@NullMarked
final class Inode {
    /** How long a request and its reply may be under way, so that the kernel ignores the reply. */
    static final long OVERTAKING_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The kernel ignores a reply that an expiry has overtaken. So the daemon expires only attributes that the kernel may have. */
    private enum KernelAttributes {
        /** The first state, and the one after each cacheable reply. An expiry leads to {@link #EXPIRED}. */
        MAY_BE_CACHED,
        /** The kernel asks before it uses them. */
        EXPIRED
    }

    final KernelNames names;
    final KernelSize kernelSize;
    final FileUsage usage;

    private final long id;

    @GuardedBy("this")
    private final KernelPages pages;

    @GuardedBy("this")
    private KernelAttributes inKernel = KernelAttributes.MAY_BE_CACHED;

    @GuardedBy("this")
    private @Nullable Stat stat;

    /** The stat was true at some moment after this time. */
    @GuardedBy("this")
    private long askedAt;

    @GuardedBy("this")
    private long answeredAt;

    /** A stat that was asked for until this time may be wrong. */
    @GuardedBy("this")
    private long outdatedAt = Long.MIN_VALUE;

    /** The stat of the last reply to the kernel. */
    @GuardedBy("this")
    private @Nullable Stat lastShown;

    /** Changes with the bytes, also with those that are not committed yet. */
    @GuardedBy("this")
    private long generation;

    /** The version that the file has if only this mount has changed it since it was opened; 0 if that is not known. */
    @GuardedBy("this")
    private long ownVersion;

    Inode(long id, MountClock clock) {
        this.id = id;

        this.names = new KernelNames(clock);
        this.kernelSize = new KernelSize(clock);
        this.usage = new FileUsage();
        this.pages = new KernelPages(clock);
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

    /** Changes the last attributes of a file that the cluster no longer has. */
    synchronized void amend(UnaryOperator<Stat> change) {
        stat = change.apply(stat());
        generation++;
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
        pages.writesDropped();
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
        boolean pagesMayBeOld = usage.isOpen() && !pages.areOf(shown.version());
        shown = pages.show(shown, pagesMayBeOld, toReader);
        boolean cacheable = kernelSize.shown(shown.size()) && !pagesMayBeOld && askedAt > outdatedAt;
        if (cacheable) {
            inKernel = KernelAttributes.MAY_BE_CACHED;
        }
        return new Shown(shown, cacheable, names.isCached());
    }

    /** Notes that the file may have changed until a time. */
    synchronized void outdate(long time) {
        outdatedAt = Math.max(outdatedAt, time);
    }

    /** Returns when the kernel has no cached attributes of the file. */
    synchronized void expireInKernel(LongConsumer expireAttributes) {
        if (inKernel == KernelAttributes.MAY_BE_CACHED) {
            inKernel = KernelAttributes.EXPIRED;
            pages.overtaken();
            kernelSize.overtaken();
            expireAttributes.accept(id);
        }
    }

    /** For a file whose attributes the former daemon has not let the kernel cache. */
    synchronized void notCachedByKernel() {
        inKernel = KernelAttributes.EXPIRED;
    }

    synchronized boolean differsFromShown() {
        return !stat().equals(lastShown);
    }

    synchronized boolean hasPages() {
        return pages.areOf(stat().version());
    }

    /** For an open: returns whether the kernel may keep its pages. If not, it drops them. */
    synchronized boolean keepPages() {
        if (usage.isOpenOnce()) {
            ownVersion = kernelSize.covers(stat().size()) ? stat().version() : 0;
        }
        return pages.opened(stat().version());
    }
}
