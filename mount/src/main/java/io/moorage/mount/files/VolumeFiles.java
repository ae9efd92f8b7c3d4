package io.moorage.mount.files;

import com.google.protobuf.ByteString;
import io.moorage.mount.budget.WorkerShare;
import io.moorage.mount.files.MountedTree.Shown;
import io.moorage.mount.linux.Errno;
import io.moorage.mount.remote.Waiter;
import io.moorage.protocol.errors.Overload;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.CopyCall;
import io.moorage.protocol.v1.CreateCall;
import io.moorage.protocol.v1.ExchangeCall;
import io.moorage.protocol.v1.ExtendedAttribute;
import io.moorage.protocol.v1.FileTimestamp;
import io.moorage.protocol.v1.LinkCall;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountedFile;
import io.moorage.protocol.v1.MoveCall;
import io.moorage.protocol.v1.RangeLock;
import io.moorage.protocol.v1.SeekCall;
import io.moorage.protocol.v1.WriteCall;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * The file system of a mount that shares its directory with other writers. Thread-safe.
 *
 * <p>It is consistent from close to open, as NFS is: {@link #flush} returns when the bytes are committed, and {@link #open} asks the
 * cluster. Between the two, {@link Freshness} decides what may come from the daemon's cache, and {@link KernelCache} keeps that of the kernel
 * in step.
 */
@NullMarked
public final class VolumeFiles implements MountedTree {
    private static final int MAX_BACKGROUND_CALLS = 4;

    private final MountContext mount;
    private final Inodes inodes;
    private final HandleTable openFiles;
    private final WorkerShare background;
    private final WriteBack writeBack;
    private final OpenCopies copies;
    private final HandleReads reads;
    private final KernelCache kernel;
    private final DirectWrites directWrites = new DirectWrites();
    private final FileLocks locks;
    private final MachineLock machineLock;
    private final FileChanges changes;

    private final Namespace namespace;
    private final Publishing publishing;
    private final ReplacedFiles replaced;
    private final Listings listings;
    private final FeedFollower feed;

    /** Reads what an earlier daemon has left in the mount's directory. Calls nothing before the first {@link #tick}. */
    public VolumeFiles(MountContext mount, MetadataCache cache) throws IOException {
        this.mount = mount;
        background = mount.budget().newShare(MAX_BACKGROUND_CALLS);
        Freshness freshness = new Freshness(mount.clock(), mount.isImmutable());
        inodes = new Inodes(mount, cache, freshness);
        openFiles = new HandleTable(mount, inodes);
        writeBack = new WriteBack(mount, inodes, openFiles);
        copies = new OpenCopies(mount, inodes);
        reads = new HandleReads(mount, inodes, writeBack, copies);
        kernel = new KernelCache(mount, writeBack, reads);
        locks = new FileLocks(mount, inodes, openFiles, writeBack, background);
        machineLock = new MachineLock(mount);
        changes = new FileChanges(mount, inodes, openFiles, writeBack);
        namespace = new Namespace(mount, inodes, openFiles, background);
        publishing = new Publishing(inodes, namespace, openFiles, writeBack, kernel);
        replaced = new ReplacedFiles(inodes, namespace);
        listings = new Listings(mount, new SharedListings(mount, inodes));
        feed = new FeedFollower(mount, freshness, inodes);
        if (!mount.settings().isExclusive()) {
            mount.lease().watchReads();
        }
        mount.lease().onLoss(() -> {
            locks.loseAll();
            mount.warnings()
                    .accept("the mount has lost its lease, and with it its locks and unsent writes; "
                            + "programs that had any get I/O errors, and must open their files again");
        });
    }

    @Override
    public void tick() {
        if (!mount.isImmutable()) {
            feed.tick();
        }
        background.tick();
        writeBack.tick();
        locks.tick();
        openFiles.all().forEach(handle -> handle.readAhead.clearIfIdle());
    }

    @Override
    public void connect(Caller caller) {
        // Without this lock, the first change opens a session.
        machineLock.take(caller);
    }

    @Override
    public void checkNotRefused() {
        machineLock.checkNotRefused();
    }

    @Override
    public FileTimestamp now() {
        return FileModes.timestamp(mount.clock().now());
    }

    @Override
    public Listings listings() {
        return listings;
    }

    @Override
    public void distrustNames() {
        inodes.names.distrust();
    }

    @Override
    public Shown lookup(Waiter waiter, long directory, String name) {
        return kernel.show(waiter, namespace.lookup(waiter, directory, name));
    }

    @Override
    public Shown change(Caller caller, long handle, WriteCall.Builder call, boolean dropsPrivileges) {
        if (!call.hasTruncateTo()) {
            return kernel.showAsSet(caller, apply(caller, call, dropsPrivileges));
        }
        copies.drop(call.getFileId());
        return kernel.truncate(
                inodes.get(call.getFileId()),
                () -> handle == NO_HANDLE
                        ? apply(caller, call, dropsPrivileges)
                        : changes.truncate(caller, handle, call, dropsPrivileges));
    }

    private Inode apply(Caller caller, WriteCall.Builder call, boolean dropsPrivileges) {
        Inode named = inodes.get(call.getFileId());
        return replaced.call(caller, named, () -> changes.apply(caller, call, dropsPrivileges), copy -> {
            // The cluster would have dropped the effect with the file.
            named.amend(stat -> stat.changedBy(call));
            return named;
        });
    }

    @Override
    public void grow(Caller caller, long handle, long size) {
        HandleTable.Handle open = changing(handle);
        changes.grow(caller, open, size);
        kernel.willGrow(caller, open.inode, size);
    }

    @Override
    public void punchHole(Caller caller, long handle, long offset, long length) {
        changes.punchHole(caller, changing(handle), offset, length);
    }

    @Override
    public long copy(Caller caller, long fromHandle, long toHandle, CopyCall.Builder call) {
        HandleTable.Handle target = changing(toHandle);
        openFiles.reportToWrite(target);
        long length = changes.copy(
                caller,
                target,
                call.setFromFileId(usable(fromHandle).inode.id()).setToFileId(target.inode.id()));
        if (length > 0) {
            kernel.willGrow(caller, target.inode, call.getToOffset() + length);
        }
        return length;
    }

    @Override
    public long seek(Caller caller, long handle, long offset, boolean toHole) {
        long fileId = usable(handle).inode.id();
        writeBack.drain(caller, fileId);
        SeekCall.Builder call = SeekCall.newBuilder()
                .setFile(inodes.ref(fileId))
                .setOffset(offset)
                .setToHole(toHole);
        return mount.client()
                .call(caller, MountRequest.newBuilder().setSeek(call))
                .getLength();
    }

    /**
     * A file that is gone keeps its last attributes: the call has a descriptor, or follows its own lookup. A directory keeps them only if this
     * mount has removed it, because otherwise the kernel must walk the path again.
     */
    @Override
    public Shown stat(Waiter waiter, long fileId) {
        Inode inode = inodes.get(fileId);
        try {
            if (!inodes.isFresh(inode)) {
                inodes.ask(waiter, inode);
            }
            return kernel.show(waiter, inode);
        } catch (Errno e) {
            Stat copied = copies.statOf(fileId);
            Stat last = copied != null ? copied : inode.statIfKnown();
            if (e.number() != Errno.ESTALE
                    || last == null
                    || (last.type() == Stat.DIRECTORY && !inode.usage.isAbandoned())) {
                throw e;
            }
            Inode.State gone = new Inode.State(last.with(last.modifiedNanos(), true), last.size(), inode.generation());
            return new Shown(kernel.show(waiter, inode, gone).stat(), false);
        }
    }

    @Override
    public ByteString readLink(Waiter waiter, long fileId) {
        return describe(waiter, inodes.get(fileId)).getLinkTarget();
    }

    @Override
    public List<ExtendedAttribute> extendedAttributes(Waiter waiter, long fileId) {
        Inode inode = inodes.get(fileId);
        if (inodes.isFresh(inode) && !inode.stat().hasExtendedAttributes()) {
            return List.of();
        }
        return describe(waiter, inode).getPosix().getAttributesList();
    }

    private MountedFile describe(Waiter waiter, Inode inode) {
        return replaced.call(waiter, inode, () -> inodes.ask(waiter, inode), MetadataCache.Copy::file);
    }

    @Override
    public Shown make(Caller caller, CreateCall.Builder call) {
        return kernel.show(caller, namespace.create(caller, call));
    }

    @Override
    public Created create(Caller caller, CreateCall.Builder call, Access access) {
        openFiles.requireRoom();
        Inode inode = call.getName().isEmpty() ? namespace.createUnnamed(caller, call) : namespace.create(caller, call);
        HandleTable.Handle handle = openFiles.open(caller, inode.id(), access);
        if (call.getName().isEmpty()) {
            handle.inode.usage.mayBeKept();
        }
        // The cache may have evicted the inode before the handle pinned it.
        inodes.observe(inode.stat(), inode.askedAt());
        if (handle.inode.usage.isOpenOnce() && !caller.isResent()) {
            handle.inode.inKernel.created();
        }
        return new Created(kernel.showAsSet(caller, handle.inode), handle.number);
    }

    @Override
    public Shown link(Caller caller, LinkCall.Builder call) {
        publishing.requireWhole(caller, call.getFileId(), /* replaces= */ false);
        return kernel.show(caller, namespace.link(caller, call));
    }

    @Override
    public void remove(Caller caller, long directory, String name, boolean isDirectory) {
        namespace.remove(caller, directory, name, isDirectory);
    }

    @Override
    public void move(Caller caller, MoveCall.Builder call) {
        MetadataCache.Named target = inodes.names.last(inodes.names.key(call.getToDirectoryId(), call.getToName()));
        boolean replaces = target == null || target.id() != 0;
        publishing.requireWhole(caller, call.getFromDirectoryId(), call.getFromName(), replaces);
        namespace.move(caller, call);
    }

    @Override
    public void exchange(Caller caller, ExchangeCall.Builder call) {
        publishing.requireWhole(caller, call.getFirstDirectoryId(), call.getFirstName(), /* replaces= */ true);
        publishing.requireWhole(caller, call.getSecondDirectoryId(), call.getSecondName(), /* replaces= */ true);
        namespace.exchange(caller, call);
    }

    /** Fails with ESTALE if the file has gone since its lookup. The kernel then looks the path up again. */
    @Override
    public long open(Caller caller, long fileId, Access access) {
        if (access.writable()) {
            mount.lease().open(caller);
        }
        HandleTable.Handle handle = openFiles.open(caller, fileId, access);
        Inode inode = handle.inode;
        try {
            inode.usage.awaitRemovals(caller);
            replaced.call(caller, inode, () -> reads.askAtOpen(caller, inode, access.readable()), copy -> {
                copies.keep(inode, Stat.of(copy.file()), copy.bytes());
                return copy.file();
            });
            kernel.catchUp(caller, inode, /* isOpening= */ true);
        } catch (RuntimeException e) {
            release(handle.number);
            throw e;
        }
        return handle.number;
    }

    @Override
    public void read(
            Caller caller, long handle, long offset, int length, boolean direct, Consumer<List<ByteBuffer>> reply) {
        HandleTable.Handle open = usable(handle);
        reads.read(caller, open, offset, length, direct, bytes -> {
            // The read itself may have shown that the lease is lost.
            openFiles.checkNotFenced(open);
            reply.accept(bytes);
        });
    }

    @Override
    public boolean isChanging(long handle) {
        return kernel.isChanging(openFiles.get(handle).inode);
    }

    @Override
    public void readPages(Caller caller, long handle, long offset, int length, Consumer<List<ByteBuffer>> reply) {
        HandleTable.Handle open = usable(handle);
        directWrites.fetches(open.inode.id(), offset, length);
        kernel.readPages(caller, open, offset, length, reply);
    }

    @Override
    public boolean wasSpooled(long requestId) {
        return writeBack.wasSpooled(requestId);
    }

    @Override
    public void spool(Caller caller, long handle, long offset, ByteBuffer data, boolean append, boolean ofMapping) {
        HandleTable.Handle open = openFiles.get(handle);
        if (ofMapping) {
            writeBack.acceptPages(
                    caller, open, offset, data, directWrites.partsOutside(open.inode.id(), offset, data.remaining()));
        } else {
            writeBack.accept(caller, open, offset, data, append);
        }
        inodes.dropCopy(open.inode.id());
        copies.drop(open.inode.id());
    }

    @Override
    public void directWriteBegins(Caller caller, long handle, long offset, int length) {
        directWrites.begin(caller, openFiles.get(handle).inode.id(), offset, length);
    }

    @Override
    public void completeWrite(Caller caller, long number, boolean dropsPrivileges) {
        HandleTable.Handle handle = openFiles.get(number);
        try {
            if (dropsPrivileges) {
                changes.dropPrivileges(caller, handle.inode);
            }
            awaitRoomAfterWrite(caller, handle);
        } catch (Errno e) {
            if (e.number() != Errno.EINTR) {
                throw e;
            }
            handle.impatient = true;
        }
    }

    /** The bytes are spooled, so the write must not fail for lack of a thread. */
    private void awaitRoomAfterWrite(Caller caller, HandleTable.Handle handle) {
        try {
            writeBack.awaitRoom(caller, handle.inode.id());
        } catch (OutOfMemoryError e) {
            Overload.warn("a write did not wait for room in the spool", e);
        }
    }

    @Override
    public void willAcknowledge(Caller caller, long handle, long offset, long end, boolean bypassesPages) {
        HandleTable.Handle open = openFiles.get(handle);
        Inode inode = open.inode;
        if (bypassesPages) {
            if (directWrites.contains(caller)) {
                kernel.dropMapped(caller, inode, offset, end);
                directWrites.end(caller);
            }
            kernel.willGrow(caller, inode, end);
            if (openFiles.hasWriteFailed(open)) {
                // This may be another part of that write.
                inode.inKernel.writeFailed();
            }
        } else {
            // The write may hold a page's lock. Its pages may be wrong, if it was an append or is refused later.
            inode.inKernel.fillsPages(Long.MAX_VALUE, inode.generation() - 1);
            inode.inKernel.written(end);
        }
    }

    @Override
    public void directWriteFailed(Caller caller, long number) {
        directWrites.end(caller);
        HandleTable.Handle handle = openFiles.find(number);
        if (handle != null) {
            openFiles.setWriteFailed(handle, true);
            handle.inode.inKernel.writeFailed();
        }
    }

    @Override
    public void syncAll(Caller caller, long number) {
        HandleTable.Handle handle = openFiles.get(number);
        openFiles.setWriteFailed(handle, false);
        handle.inode.inKernel.synced();
        sync(caller, number);
    }

    @Override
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

    @Override
    public boolean isImpatient(long handle) {
        return openFiles.get(handle).impatient;
    }

    /** If it is interrupted, bytes are still committed and locks freed, in the background. */
    @Override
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

    @Override
    public void release(long number) {
        HandleTable.Handle handle = openFiles.find(number);
        if (handle != null) {
            locks.abandonHandle(handle);
            openFiles.close(handle);
            copies.closed(handle.inode);
            namespace.releaseIfUnused(handle.inode);
        }
    }

    @Override
    public RangeLock testLock(Caller caller, long handle, RangeLock lock) {
        return locks.test(caller, usable(handle), lock);
    }

    @Override
    public void setLock(Caller caller, long handle, RangeLock lock, boolean waits) {
        HandleTable.Handle open = openFiles.get(handle);
        locks.set(caller, open, lock, waits);
        if (lock.getMode() == RangeLock.Mode.MODE_UNSPECIFIED) {
            return;
        }
        Inode inode = open.inode;
        try {
            reads.ask(caller, inode);
            kernel.catchUp(caller, inode, /* isOpening= */ false);
        } catch (Errno e) {
            // The lock is taken, and its holder must not see an earlier state.
            copies.drop(inode.id());
            kernel.dropAll(caller, inode);
        }
    }

    /** Returns a handle through which bytes are about to change. */
    private HandleTable.Handle changing(long number) {
        HandleTable.Handle handle = usable(number);
        copies.drop(handle.inode.id());
        return handle;
    }

    /** Fails with EIO if the handle has lost its lease. */
    private HandleTable.Handle usable(long number) {
        HandleTable.Handle handle = openFiles.get(number);
        openFiles.checkNotFenced(handle);
        return handle;
    }

    @Override
    public void syncDirectory(Caller caller) {
        // Changes of a directory are durable when they return.
    }

    @Override
    public String problem() {
        return machineLock.isLost()
                ? "the mount has lost its lease, so another machine may have written since, and all its changes fail"
                : "";
    }

    @Override
    public long unsentBytes() {
        return writeBack.unsentBytes();
    }

    @Override
    public Duration unsentAge() {
        return writeBack.unsentAge();
    }

    @Override
    public long lostBytes() {
        return writeBack.lostBytes();
    }

    @Override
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
