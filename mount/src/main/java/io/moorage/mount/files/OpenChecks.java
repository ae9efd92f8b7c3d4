package io.moorage.mount.files;

import io.moorage.mount.files.ReplacedFiles.Reference;
import io.moorage.mount.linux.Errno;
import io.moorage.protocol.v1.MountedFile;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Asks the cluster at each open, which makes a mount consistent from close to open. Thread-safe.
 *
 * <p>An open fails with ESTALE for three reasons. The kernel then looks the path up and opens it once more, and that attempt passes:
 *
 * <ol>
 *   <li>The file is gone. The second attempt finds its successor, and {@link ReplacedFiles} lets it pass if that is replaced too.
 *   <li>The file was renamed, so the kernel's cached name may belong to another one. The second attempt uses no cached name.
 *   <li>The kernel has an outdated size. {@link SizeProbes} gives the second attempt the present one.
 * </ol>
 */
@NullMarked
final class OpenChecks {
    private final Namespace namespace;
    private final HandleReads reads;
    private final SizeProbes probes;
    private final ReplacedFiles replaced;
    private final ContendedNames contended;

    OpenChecks(
            Namespace namespace,
            HandleReads reads,
            SizeProbes probes,
            ReplacedFiles replaced,
            ContendedNames contended) {
        this.namespace = namespace;
        this.reads = reads;
        this.probes = probes;
        this.replaced = replaced;
        this.contended = contended;
    }

    /** Whether an open that arrives now may be a second attempt whose lookup the former daemon has answered. */
    boolean mayBeInherited(Inode inode) {
        return probes.isInherited(inode) && !inode.names.isKnown();
    }

    /** Checks the file of a new handle. */
    void check(Caller caller, HandleTable.Handle handle, boolean mayBeInherited) {
        Inode inode = handle.inode;
        Predicate<String> isExpected = namespace.expectedKey(inode);
        inode.usage.awaitRemovals(caller);
        Optional<MountedFile> present = replaced.call(
                caller, inode, Reference.PATH, () -> Optional.of(reads.askAtOpen(caller, handle)), Optional::empty);
        if (present.isPresent()) {
            MountedFile file = present.get();
            if (mayBeInherited && probes.wasLookedUpAs(inode, file.getKey())) {
                inode.names.inheritKey(file.getKey());
                return;
            }
            if (isRenamed(caller, inode, file, isExpected)) {
                throw askToRepeat(inode);
            }
        }
        if (!probes.kernelHasSize(inode)) {
            throw askToRepeat(inode);
        }
    }

    /** Whether the name by which the kernel has found a file may no longer lead to it. */
    private boolean isRenamed(Caller caller, Inode inode, MountedFile file, Predicate<String> isExpected) {
        if (file.getUnlinked()) {
            // This mount has removed the name, after the kernel had found the file by it.
            return false;
        }
        if (isExpected.test(file.getKey()) || inode.names.hasKey(file.getKey())) {
            return false;
        }
        // The key of a file with several names is that of any of them.
        return file.getOtherNames() == 0 || !namespace.keepsCachedName(caller, inode);
    }

    private Errno askToRepeat(Inode inode) {
        probes.probe(inode);
        contended.add(inode);
        return new Errno(Errno.ESTALE);
    }
}
