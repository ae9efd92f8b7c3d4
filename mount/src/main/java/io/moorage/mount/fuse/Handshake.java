package io.moorage.mount.fuse;

import io.moorage.mount.files.MountContext;
import io.moorage.mount.files.MountedTree;
import io.moorage.mount.linux.Errno;
import io.moorage.mount.linux.KernelMounts;
import io.moorage.mount.state.MountCounters.Value;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/** Answers the kernel's first request, which settles the version and the features of the protocol. */
@NullMarked
final class Handshake {
    private static final int MAJOR = 7;
    private static final int MINOR = 38;
    /** Linux 4.9. */
    private static final int MIN_MINOR = 26;

    /** Flags of INIT. There is no WRITEBACK_CACHE: with it, the kernel ignores the sizes and times that other mounts cause. */
    private static final int ASYNC_READ = 1;

    private static final int POSIX_LOCKS = 1 << 1;
    private static final int BIG_WRITES = 1 << 5;
    private static final int FLOCK_LOCKS = 1 << 10;
    private static final int AUTO_INVAL_DATA = 1 << 12;
    private static final int DO_READDIRPLUS = 1 << 13;
    private static final int ASYNC_DIO = 1 << 15;
    private static final int PARALLEL_DIROPS = 1 << 18;
    private static final int MAX_PAGES = 1 << 22;
    private static final int CACHE_SYMLINKS = 1 << 23;
    private static final int HANDLE_KILLPRIV_V2 = 1 << 28;
    /** The flags have a second word. */
    private static final int INIT_EXT = 1 << 30;
    /** In that word: the mount may be bound into a user namespace, from Linux 6.12 on. Only creations have a user and a group then. */
    private static final int ALLOW_IDMAP = 1 << 8;

    /** In that word: files that bypass the page cache can have shared mappings, from Linux 6.6 on. */
    private static final int DIRECT_IO_ALLOW_MMAP = 1 << 4;

    /** In that word: the kernel passes sync(2) and syncfs(2) on. It offers that from protocol 7.47 on, and only if root has mounted. */
    private static final int HAS_SYNCFS = 1 << 12;

    private static final int SYNCFS_MINOR = 47;

    /** Requests that no program waits for directly. They cannot be interrupted, so they must not take all workers. */
    private static final short MAX_BACKGROUND = 32;

    private Handshake() {}

    /** fuse_init_in */
    static ByteBuffer answer(FuseRequest request, MountContext mount, MountedTree files) {
        if (request.intAt(0) != MAJOR || request.intAt(4) < MIN_MINOR) {
            mount.warnings().accept("this kernel's FUSE is too old; mounts need Linux 4.9 or newer");
            throw new Errno(Errno.EPROTO);
        }
        files.connect(request);
        // Only other writers can outdate the kernel's pages.
        int wanted = ASYNC_READ
                | BIG_WRITES
                | (mount.settings().isExclusive() ? 0 : AUTO_INVAL_DATA)
                | DO_READDIRPLUS
                | ASYNC_DIO
                | PARALLEL_DIROPS
                | MAX_PAGES
                | CACHE_SYMLINKS
                | HANDLE_KILLPRIV_V2
                | INIT_EXT
                | (mount.hasClusterLocks() ? POSIX_LOCKS | FLOCK_LOCKS : 0);
        mount.counters().set(Value.KERNEL_MINOR, request.intAt(4));
        ByteBuffer out = FuseReplies.allocate(64);
        out.putInt(MAJOR).putInt(MINOR).putInt(request.intAt(8)).putInt(wanted & request.intAt(12));
        out.putShort(MAX_BACKGROUND).putShort(MAX_BACKGROUND);
        out.putInt(KernelMounts.MAX_TRANSFER_BYTES).putInt(1);
        out.putShort((short) (KernelMounts.MAX_TRANSFER_BYTES / 4096)).putShort((short) 0);
        int more = ALLOW_IDMAP
                | (request.intAt(4) >= SYNCFS_MINOR ? HAS_SYNCFS : 0)
                | (mount.isShared() ? DIRECT_IO_ALLOW_MMAP : 0);
        int agreed = (request.intAt(12) & INIT_EXT) == 0 ? 0 : more & request.intAt(16);
        mount.counters().set(Value.MAPS_DIRECT_FILES, agreed & DIRECT_IO_ALLOW_MMAP);
        return out.putInt(agreed).clear();
    }
}
