package io.moorage.mount.files;

import com.google.protobuf.ByteString;
import io.moorage.mount.linux.Errno;
import io.moorage.mount.remote.Waiter;
import io.moorage.protocol.v1.CreateCall;
import io.moorage.protocol.v1.ExtendedAttribute;
import io.moorage.protocol.v1.MountedFile;
import io.moorage.protocol.v1.RangeLock;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * The file system of one mount. Its calls block, and fail with {@link Errno}. Thread-safe.
 *
 * <p>It is consistent from close to open, as NFS is: {@link #flush} returns when the bytes are committed, and {@link #open} asks the
 * cluster. Between the two, {@link Freshness} decides what may come from a cache.
 */
@NullMarked
public final class VolumeFiles implements Closeable {
    private static final int MAX_BACKGROUND_CALLS = 4;

    /** How a file is opened. Direct stands for O_DIRECT. */
    public record Access(boolean writable, boolean direct) {}

    /** A new handle, and whether the pages that the kernel has of its file are current. */
    public record Opened(Inode inode, long handle, boolean keepsPages) {}

    private final MountContext mount;
    private final Freshness freshness;
    private final Inodes inodes;
    private final HandleTable openFiles;
    private final WriteBack writeBack;
    private final SizeProbes probes;
    private final HandleReads reads;
    private final FileLocks locks;
    private final FileChanges changes;
    private final Namespace namespace;
    private final Listings listings;
    private final FeedFollower feed;

    /** Reads what an earlier daemon has left in the mount's directory. Calls nothing before the first {@link #tick}. */
    public VolumeFiles(MountContext mount, MetadataCache cache) throws IOException {
        this.mount = mount;
        Executor background = mount.budget().newShare(MAX_BACKGROUND_CALLS);
        freshness = new Freshness(mount.clock(), mount.isImmutable());
        inodes = new Inodes(mount, cache, freshness);
        openFiles = new HandleTable(mount, inodes);
        writeBack = new WriteBack(mount, inodes, openFiles);
        probes = new SizeProbes(mount, inodes, writeBack);
        reads = new HandleReads(mount, inodes, writeBack);
        locks = new FileLocks(mount, inodes, openFiles, writeBack, background);
        changes = new FileChanges(mount.clock(), inodes, openFiles, writeBack);
        namespace = new Namespace(mount, inodes, freshness, openFiles, background);
        listings = new Listings(mount, inodes, freshness);
        feed = new FeedFollower(mount, freshness, inodes);
        mount.lease().onLoss(() -> {
            locks.loseAll();
            // The daemon does not know which files have locks that stay in the kernel.
            openFiles.fence(handle -> handle.writable && !mount.hasClusterLocks());
        });
    }

    /** Must be called a few times a second. */
    public void tick() {
        if (!mount.isImmutable()) {
            feed.tick();
        }
        writeBack.tick();
        locks.tick();
        openFiles.all().forEach(handle -> handle.readAhead.clearIfIdle());
    }

    public Namespace namespace() {
        return namespace;
    }

    public FileChanges changes() {
        return changes;
    }

    public Listings listings() {
        return listings;
    }

    /** After ESTALE the kernel looks its path up again, once. These lookups must reach the cluster. */
    public void distrustCaches() {
        freshness.allChanged();
        probes.expectRetry();
    }

    /** Returns the attributes of the file that has a name. */
    public Inode.Shown lookup(Waiter waiter, long directory, String name) {
        long arrivedAt = mount.clock().nanos();
        Inode inode = namespace.lookup(waiter, directory, name);
        probes.lookedUp(waiter, inode, arrivedAt);
        return show(inode, false);
    }

    /** Returns the attributes of a file for the kernel, with its unsent writes. */
    public Inode.Shown show(Inode inode, boolean toReader) {
        probes.willShow(inode);
        return inode.show(writeBack.effectOn(inode.id()), toReader);
    }

    /** As {@link #show}, for the reply to a change of the attributes. */
    public Inode.Shown showChanged(Inode inode) {
        Inode.Shown shown = show(inode, false);
        inode.kernelSize.set(shown.stat().size());
        return shown;
    }

    /** As {@link #show}, but fresh. A FIFO or a working directory that this mount has removed keeps its last attributes. */
    public Inode.Shown stat(Waiter waiter, long fileId, boolean toReader) {
        Inode inode = inodes.get(fileId);
        try {
            boolean isRefreshed =
                    !toReader && probes.refresh(waiter, inode, mount.clock().nanos());
            if (!isRefreshed && !inodes.isFresh(inode)) {
                inodes.ask(waiter, inode);
            }
            return show(inode, toReader);
        } catch (Errno e) {
            Stat last = inode.statIfKnown();
            if (e.number() == Errno.ESTALE && last != null && inode.wasRemovedHere() && !inode.isOpen()) {
                return new Inode.Shown(last.with(last.modifiedNanos(), true), false);
            }
            throw e;
        }
    }

    public ByteString readLink(Waiter waiter, long fileId) {
        return inodes.ask(waiter, inodes.get(fileId)).getLinkTarget();
    }

    public List<ExtendedAttribute> extendedAttributes(Waiter waiter, long fileId) {
        Inode inode = inodes.get(fileId);
        return inodes.isFresh(inode) && !inode.stat().hasExtendedAttributes()
                ? List.of()
                : inodes.ask(waiter, inode).getPosix().getAttributesList();
    }

    public Opened create(Caller caller, CreateCall.Builder call, Access access) {
        openFiles.requireRoom();
        Inode inode = namespace.create(caller, call);
        return new Opened(inode, openFiles.open(caller, inode.id(), access).number, inode.keepPages());
    }

    /** Fails with ESTALE if the name by which the kernel found the file may belong to another one by now, or if the kernel has an outdated size. */
    public Opened open(Caller caller, long fileId, Access access) {
        boolean isRetry =
                probes.isInherited(inodes.get(fileId)) && !inodes.get(fileId).hasName();
        if (access.writable()) {
            mount.lease().open(caller);
        }
        HandleTable.Handle handle = openFiles.open(caller, fileId, access);
        Inode inode = handle.inode;
        try {
            Predicate<String> isExpected = namespace.expectedKey(inode);
            inode.awaitRemovals(caller);
            MountedFile file = reads.askAtOpen(caller, handle);
            boolean isRenamed = !file.getUnlinked() && !isExpected.test(file.getKey()) && !inode.isNamed(file.getKey());
            if (!isRetry && (isRenamed || !probes.kernelHasSize(inode))) {
                probes.probe(inode);
                throw new Errno(Errno.ESTALE);
            }
        } catch (RuntimeException e) {
            release(handle.number);
            throw e;
        }
        probes.opened(inode);
        if (inode.differsFromShown()) {
            inode.expireInKernel(mount.expireAttributes());
        }
        return new Opened(inode, handle.number, inode.keepPages());
    }

    /** Passes the bytes of a range to {@code reply}, in direct buffers; fewer at the end of the file. */
    public void read(
            Caller caller, long handle, long offset, int length, boolean direct, Consumer<List<ByteBuffer>> reply) {
        HandleTable.Handle open = usable(handle);
        reads.read(caller, open, offset, length, direct, parts -> {
            long count = parts.stream().mapToLong(ByteBuffer::remaining).sum();
            if (count < length) {
                open.inode.kernelSize.readEnded(offset + count);
            }
            reply.accept(parts);
        });
    }

    /** Whether an earlier daemon has spooled a write without noting that. */
    public boolean wasSpooled(long requestId) {
        return writeBack.wasSpooled(requestId);
    }

    /** The first half of a write, which never waits. Pages of a mapping have no caller who could take an earlier error. */
    public void spool(Caller caller, long handle, long offset, ByteBuffer data, boolean append, boolean ofMapping) {
        writeBack.accept(caller, openFiles.get(handle), offset, data, append, !ofMapping);
    }

    /** The second half of a write. It succeeds also if it is interrupted, because its bytes are accepted. */
    public void completeWrite(Caller caller, long number, boolean dropsPrivileges) {
        HandleTable.Handle handle = openFiles.get(number);
        try {
            if (dropsPrivileges) {
                changes.dropPrivileges(caller, handle.inode);
            }
            writeBack.awaitRoom(caller, handle.inode.id());
        } catch (Errno e) {
            if (e.number() != Errno.EINTR) {
                throw e;
            }
            handle.impatient = true;
        }
    }

    /** Must come before the error of a write that may have bypassed the page cache. */
    public void directWriteFailed(long number) {
        HandleTable.Handle handle = openFiles.find(number);
        if (handle != null) {
            openFiles.setWriteFailed(handle, true);
            handle.inode.kernelSize.writeFailed();
        }
    }

    /** For fsync(2), before which the kernel has finished its writes and what it does after a failed one. */
    public void syncAll(Caller caller, long number) {
        HandleTable.Handle handle = openFiles.get(number);
        openFiles.setWriteFailed(handle, false);
        handle.inode.kernelSize.synced();
        sync(caller, number);
    }

    public void sync(Caller caller, long number) {
        HandleTable.Handle handle = openFiles.get(number);
        try {
            writeBack.drain(caller, handle.inode.id());
        } catch (Errno e) {
            handle.impatient = true;
            throw e;
        }
        handle.impatient = false;
        openFiles.reportToSync(handle);
    }

    /** Whether the last wait for the writes of a handle was interrupted. */
    public boolean isImpatient(long handle) {
        return openFiles.get(handle).impatient;
    }

    /** For each close(2). If it is interrupted, bytes are still committed and locks freed, in the background. */
    public void flush(Caller caller, long number, long lockOwner) {
        HandleTable.Handle handle = openFiles.get(number);
        locks.abandonProcess(handle.inode.id(), lockOwner);
        if (handle.writable) {
            writeBack.drain(caller, handle.inode.id());
        }
        locks.freeAbandoned(caller, handle.inode.id());
        if (handle.writable) {
            openFiles.reportToClose(handle);
        }
    }

    /** For the end of a handle, which no program waits for. Never waits. */
    public void release(long number) {
        HandleTable.Handle handle = openFiles.find(number);
        if (handle != null) {
            locks.abandonHandle(handle);
            openFiles.close(handle);
            namespace.releaseIfUnused(handle.inode);
        }
    }

    public RangeLock testLock(Caller caller, long handle, RangeLock lock) {
        return locks.test(caller, usable(handle), lock);
    }

    public void setLock(Caller caller, long handle, RangeLock lock, boolean waits) {
        locks.set(caller, openFiles.get(handle), lock, waits);
    }

    /** Fails with EIO if the handle has lost its lease. */
    public void checkUsable(long handle) {
        openFiles.checkNotFenced(openFiles.get(handle));
    }

    private HandleTable.Handle usable(long handle) {
        checkUsable(handle);
        return openFiles.get(handle);
    }

    public long unsentBytes() {
        return writeBack.unsentBytes();
    }

    public Duration unsentAge() {
        return writeBack.unsentAge();
    }

    /** Returns how many accepted bytes this daemon has dropped. */
    public long lostBytes() {
        return writeBack.lostBytes();
    }

    /** Waits until all accepted writes are committed or refused. */
    public void drain(Waiter waiter) {
        writeBack.drainAll(waiter);
    }

    /** For a mount that has ended: returns its share of the budget. */
    @Override
    public void close() throws IOException {
        locks.loseAll();
        openFiles.all().forEach(openFiles::close);
        inodes.close();
    }
}
