package io.moorage.mount.files;

import io.moorage.mount.files.MetadataCache.Copy;
import io.moorage.mount.linux.Errno;
import io.moorage.mount.remote.Waiter;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Answers the calls that a replacement of their file has overtaken, so that a rename or a PUT does not make them fail. Thread-safe.
 *
 * <p>The cluster frees a replaced file at once, and answers ESTALE for it. Linux then walks the path again, but only once
 * ({@code retry_estale}, and {@code do_filp_open} in fs/namei.c), and the file may be replaced again. So the name becomes <i>contended</i>:
 * its lookups keep a {@link Copy} of what they find. Each call by a path follows its own lookup. It gets its answer from that copy, and
 * counts as made just before the replacement. Without a copy, and for a file that was only deleted, the call fails with ESTALE.
 */
@NullMarked
final class ReplacedFiles {
    private final Inodes inodes;
    private final Namespace namespace;

    ReplacedFiles(Inodes inodes, Namespace namespace) {
        this.inodes = inodes;
        this.namespace = namespace;
    }

    /** Makes a call, or else answers it from the copy. If it fails with ESTALE, it prepares the kernel's second attempt. */
    <T> T call(Waiter waiter, Inode inode, Supplier<T> call, Function<Copy, T> fromCopy) {
        try {
            return call.get();
        } catch (Errno e) {
            MetadataCache.NameKey name = inode.lastName;
            if (e.number() != Errno.ESTALE || name == null) {
                throw e;
            }
            inodes.names.contend(name);
            Copy copy = inodes.copyOf(inode.id());
            if (copy == null
                    || copy.file().getVersion() != inode.stat().version()
                    || !isReplaced(waiter, inode, name)) {
                throw e;
            }
            return fromCopy.apply(copy);
        }
    }

    private boolean isReplaced(Waiter waiter, Inode inode, MetadataCache.NameKey name) {
        long successor = namespace.presentFileId(waiter, name.directory(), name.name());
        return successor != 0 && successor != inode.id();
    }
}
