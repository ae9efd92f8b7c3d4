package io.moorage.mount.files;

import com.google.protobuf.ByteString;
import io.moorage.mount.files.MetadataCache.Copy;
import io.moorage.mount.linux.Errno;
import io.moorage.mount.remote.MountClock;
import io.moorage.mount.remote.Waiter;
import io.moorage.protocol.v1.ExtendedAttribute;
import io.moorage.protocol.v1.WriteCall;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Answers the calls that a replacement of their file has overtaken, so that a rename or a PUT does not make them fail. Thread-safe.
 *
 * <p>The cluster frees a replaced file at once, and answers ESTALE for it. A call then gets the file's last known state if that state is
 * from within its own system call, or from the open of its descriptor. The call counts as made just before the replacement. A file that
 * was only deleted keeps giving ESTALE. The bytes of a file are known only if it is small; reading a larger one gives ESTALE.
 */
@NullMarked
final class ReplacedFiles {
    /** How a call names its file. */
    enum Reference {
        /** By a path. The kernel must have looked it up for this call: see {@link ContendedNames}. */
        PATH,
        /** By a descriptor, which must be recent. */
        DESCRIPTOR,
        /** The request does not tell. If it is by a cached name, the answer is as recent as that name: a second. */
        EITHER
    }

    private final MountClock clock;
    private final Inodes inodes;
    private final Namespace namespace;
    private final ContendedNames contended;

    ReplacedFiles(MountClock clock, Inodes inodes, Namespace namespace, ContendedNames contended) {
        this.clock = clock;
        this.inodes = inodes;
        this.namespace = namespace;
        this.contended = contended;
    }

    /** Makes a call, or else answers it from the last state. If it fails with ESTALE, it prepares the kernel's second attempt. */
    <T> T call(Waiter waiter, Inode inode, Reference reference, Supplier<T> call, Supplier<T> fromLastState) {
        long since = clock.nanos() - ContendedNames.LIFETIME_NANOS;
        try {
            try {
                return call.get();
            } catch (Errno e) {
                if (e.number() == Errno.ESTALE && isRecent(inode, reference, since) && isReplaced(waiter, inode)) {
                    return fromLastState.get();
                }
                throw e;
            }
        } catch (Errno e) {
            if (e.number() == Errno.ESTALE) {
                contended.add(inode);
            }
            throw e;
        }
    }

    /** As {@link #call}, without a result. */
    void run(Waiter waiter, Inode inode, Reference reference, Runnable call, Runnable fromLastState) {
        call(waiter, inode, reference, () -> done(call), () -> done(fromLastState));
    }

    private static boolean done(Runnable call) {
        call.run();
        return true;
    }

    private static boolean isRecent(Inode inode, Reference reference, long since) {
        return switch (reference) {
            case PATH -> inode.names.isLookedUpSince(since);
            case DESCRIPTOR -> inode.usage.isOpenedSince(since);
            case EITHER -> inode.names.isLookedUpSince(since) || inode.usage.isOpenedSince(since);
        };
    }

    private boolean isReplaced(Waiter waiter, Inode inode) {
        KernelNames.Name name = inode.names.soleName();
        Stat last = inode.statIfKnown();
        if (name == null || last == null || last.type() == Stat.DIRECTORY) {
            return false;
        }
        long successor = namespace.presentFileId(waiter, name);
        return successor != 0 && successor != inode.id();
    }

    /** Returns the bytes of a replaced file. Fails with ESTALE if they are not known. */
    ByteString bytes(Inode inode) {
        Copy copy = copyOf(inode);
        if (copy.file().getVersion() != inode.stat().version()
                || copy.bytes().size() != inode.stat().size()) {
            throw new Errno(Errno.ESTALE);
        }
        return copy.bytes();
    }

    ByteString linkTarget(Inode inode) {
        return copyOf(inode).file().getLinkTarget();
    }

    List<ExtendedAttribute> extendedAttributes(Inode inode) {
        return inode.stat().hasExtendedAttributes()
                ? copyOf(inode).file().getPosix().getAttributesList()
                : List.of();
    }

    /** Applies a change to the last attributes. The cluster would have dropped its effect with the file. */
    Inode change(Inode inode, WriteCall.Builder call) {
        inode.amend(stat -> stat.changedBy(call));
        return inode;
    }

    private Copy copyOf(Inode inode) {
        Copy copy = inodes.copyOf(inode.id());
        if (copy == null) {
            throw new Errno(Errno.ESTALE);
        }
        return copy;
    }
}
