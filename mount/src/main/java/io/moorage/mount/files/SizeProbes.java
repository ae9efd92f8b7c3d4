package io.moorage.mount.files;

import io.moorage.mount.remote.Waiter;
import io.moorage.mount.state.MountCounters.Value;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Sees to it that the kernel has the present size of a file after an open. Thread-safe.
 *
 * <p>The kernel asks for the attributes before {@code read} and {@code lseek}, but uses its cached size as it is for {@code sendfile},
 * {@code splice}, {@code mmap} and {@code RWF_APPEND}. No notification sets that size without waiting for page locks, and the reply to an
 * open has no attributes. So an open that finds another size fails with ESTALE, and the kernel looks the file up and opens it again.
 *
 * <p>The kernel does that only once, the file may have grown again, and a second attempt looks like any other open. Hence each file that
 * the kernel looks up after any ESTALE is <i>probed</i> for a while: the kernel may not cache its attributes, and gets them from the
 * cluster. Each open then refreshes the size by its own check of the permissions, and needs no ESTALE.
 */
@NullMarked
final class SizeProbes {
    /** How long the kernel may take to repeat a call after ESTALE, unless the cluster is slow. */
    static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The bit of {@link Value#RETRIED_FILES} that no file has. */
    private static final long NO_FILE = Long.MIN_VALUE;

    private static final long ALL_FILES = -1;

    private final MountContext mount;
    private final Inodes inodes;
    private final WriteBack writeBack;
    /** A copy of {@link Value#RETRIED_FILES}, which can be read without the lock. */
    private volatile long retriedFiles;

    private volatile long inheritedFiles;
    private final long inheritedUntil;
    private volatile long retryUntil;

    SizeProbes(MountContext mount, Inodes inodes, WriteBack writeBack) {
        this.mount = mount;
        this.inodes = inodes;
        this.writeBack = writeBack;
        retriedFiles = mount.counters().get(Value.RETRIED_FILES);
        inheritedFiles = retriedFiles;
        retryUntil = mount.clock().nanos() + (inheritedFiles == 0 ? 0 : RETRY_NANOS);
        inheritedUntil = retryUntil;
    }

    /** Notes that the kernel is about to repeat a call, and will not do so again. */
    synchronized void expectRetry() {
        retryUntil = mount.clock().nanos() + RETRY_NANOS;
        updateRetried(NO_FILE, 0);
    }

    private synchronized void updateRetried(long setBits, long clearedBits) {
        retriedFiles = (retriedFiles | setBits) & ~clearedBits;
        mount.counters().set(Value.RETRIED_FILES, retriedFiles);
    }

    private static long bitOf(Inode inode) {
        return 1L << bitNumberOf(inode);
    }

    private static int bitNumberOf(Inode inode) {
        return (int) Long.remainderUnsigned(inode.id(), Long.SIZE - 1);
    }

    /** Must come before each reply with attributes, which the kernel may cache once the probes have ended. */
    void willShow(Inode inode) {
        continueInherited(inode);
        if (retriedFiles == 0) {
            return;
        }
        long ended = inode.stat().type() == Stat.REGULAR && !inode.kernelSize.isProbed() ? bitOf(inode) : 0;
        synchronized (this) {
            updateRetried(0, mount.clock().nanos() < retryUntil ? ended : ALL_FILES);
        }
    }

    /** Notes that an open has succeeded, which ends its retry. */
    synchronized void opened(Inode inode) {
        inheritedFiles &= ~bitOf(inode);
        updateRetried(0, bitOf(inode));
    }

    private void continueInherited(Inode inode) {
        if (isInherited(inode)) {
            inode.kernelSize.probeUntil(inheritedUntil);
            inode.notCachedByKernel();
        }
    }

    /** Whether the former daemon may have answered the lookup of a retry, so that the open of this file must not fail. */
    boolean isInherited(Inode inode) {
        return (inheritedFiles & bitOf(inode)) != 0 && mount.clock().nanos() < inheritedUntil;
    }

    /** Whether that lookup found the file where it is now. If not, it has been renamed since, and the kernel has its former name. */
    boolean wasLookedUpAs(Inode inode, String key) {
        long digest = mount.counters().retriedKey(bitNumberOf(inode));
        return digest == KernelNames.NO_KEY || digest == KernelNames.digest(key);
    }

    /** Must come before the reply to a lookup. */
    void lookedUp(Waiter waiter, Inode inode, long arrivedAt) {
        if (arrivedAt < retryUntil) {
            if (isSlow(arrivedAt)) {
                expectRetry();
            }
            if (inode.stat().type() == Stat.REGULAR && !mount.isImmutable()) {
                probe(inode, retryUntil);
                mount.counters().setRetriedKey(bitNumberOf(inode), inode.names.cachedKeyDigest());
                updateRetried(bitOf(inode), 0);
            }
        }
        refresh(waiter, inode, arrivedAt);
    }

    /** For an open that fails with ESTALE. Its retry has no lookup if the file was named by a bind mount or by /proc. */
    void probe(Inode inode) {
        probe(inode, mount.clock().nanos() + RETRY_NANOS);
    }

    private void probe(Inode inode, long until) {
        inode.kernelSize.probeUntil(until);
        inode.expireInKernel(mount.expireAttributes());
    }

    /** If a file is probed, makes sure that its attributes are from after the arrival of a request. Returns whether it is. */
    boolean refresh(Waiter waiter, Inode inode, long arrivedAt) {
        continueInherited(inode);
        if (!inode.kernelSize.isProbed()) {
            return false;
        }
        if (inode.askedAt() < arrivedAt) {
            inodes.ask(waiter, inode);
        }
        if (isSlow(arrivedAt)) {
            inode.kernelSize.probeUntil(mount.clock().nanos() + RETRY_NANOS);
        }
        inode.kernelSize.probed();
        return true;
    }

    /** Whether a call has used up so much of the time for a retry that this time must begin anew. */
    private boolean isSlow(long arrivedAt) {
        return mount.clock().nanos() - arrivedAt > RETRY_NANOS / 8;
    }

    /** For an open that has just asked the cluster. */
    boolean kernelHasSize(Inode inode) {
        long before = inode.kernelSize.current();
        return inode.kernelSize.suffices(
                before, writeBack.effectOn(inode.id()).apply(inode.stat()).size());
    }
}
