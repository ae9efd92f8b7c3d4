package io.moorage.mount.files;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.moorage.mount.remote.MountClock;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A file's attributes as the daemon has cached them. The daemon can ask for all of it again, so none of it is stored. Times are of
 * {@link MountClock#nanos}.
 *
 * <p>Thread-safe.
 */
@NullMarked
final class Inode {
    /** Attributes with the unsent writes, and the {@link #generation} of the bytes that they describe. */
    record State(Stat stat, long committedSize, long generation) {}

    final FileUsage usage = new FileUsage();
    final KernelInode inKernel = new KernelInode();

    /** The name by which the kernel has last found the file. */
    volatile MetadataCache.@Nullable NameKey lastName;

    private final long id;

    @GuardedBy("this")
    private @Nullable Stat stat;

    /** The stat was true at some moment after this time. */
    @GuardedBy("this")
    private long askedAt;

    @GuardedBy("this")
    private long answeredAt;

    /** Changes with the bytes, also with those that are not committed yet. */
    @GuardedBy("this")
    private long generation;

    /** The version that the file has if only this mount has changed it since the kernel had its size; 0 if that is not known. */
    @GuardedBy("this")
    private long ownVersion;

    Inode(long id) {
        this.id = id;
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

    /** Notes that this mount has accepted a write, or has dropped some. */
    synchronized void bytesChanged() {
        generation++;
    }

    /** Notes a commit of this mount. */
    synchronized void committed(long previousVersion, long version) {
        ownVersion = ownVersion == previousVersion ? version : ownVersion;
    }

    synchronized boolean isOwnVersion(long version) {
        return version == ownVersion;
    }

    /** Notes that the kernel's size covers a version. */
    synchronized void kernelKnows(long version) {
        ownVersion = version;
    }

    synchronized State state(UnaryOperator<Stat> withUnsentWrites) {
        return new State(withUnsentWrites.apply(stat()), stat().size(), generation);
    }

    /** Returns when the kernel has no cached attributes of the file. */
    void expireInKernel(MountContext mount) {
        synchronized (inKernel) {
            if (inKernel.mayHaveOtherThan(null)) {
                inKernel.willNotify();
                mount.kernel().expireAttributes(mount.nodeOf(id));
            }
        }
    }
}
