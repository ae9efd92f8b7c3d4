package io.moorage.mount.files;

import com.google.protobuf.ByteString;
import io.moorage.mount.files.MountedTree.Shown;
import io.moorage.mount.files.ReplacedFiles.Reference;
import io.moorage.mount.linux.Errno;
import io.moorage.mount.remote.RemoteErrors;
import io.moorage.mount.remote.Waiter;
import io.moorage.protocol.FileModes;
import io.moorage.protocol.v1.CopyCall;
import io.moorage.protocol.v1.CreateCall;
import io.moorage.protocol.v1.ExchangeCall;
import io.moorage.protocol.v1.ExtendedAttribute;
import io.moorage.protocol.v1.FileTimestamp;
import io.moorage.protocol.v1.LinkCall;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MoveCall;
import io.moorage.protocol.v1.RangeLock;
import io.moorage.protocol.v1.SeekCall;
import io.moorage.protocol.v1.WriteCall;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * The file system of a mount that shares its directory with other writers. Thread-safe.
 *
 * <p>It is consistent from close to open, as NFS is: {@link #flush} returns when the bytes are committed, and {@link #open} asks the
 * cluster. Between the two, {@link Freshness} decides what may come from a cache.
 */
@NullMarked
public final class VolumeFiles implements MountedTree {
    private static final int MAX_BACKGROUND_CALLS = 4;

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
    private final Publishing publishing;
    private final ReplacedFiles replaced;
    private final OpenChecks openChecks;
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
        changes = new FileChanges(mount, inodes, openFiles, writeBack);
        ContendedNames contended = new ContendedNames(mount);
        namespace = new Namespace(mount, inodes, freshness, openFiles, contended, background);
        publishing = new Publishing(inodes, namespace, openFiles, writeBack);
        replaced = new ReplacedFiles(mount.clock(), inodes, namespace, contended);
        openChecks = new OpenChecks(namespace, reads, probes, replaced, contended);
        listings = new Listings(
                mount, new SharedListings(mount, inodes, freshness, contended, inode -> show(inode, false)));
        feed = new FeedFollower(mount, freshness, inodes);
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
        writeBack.tick();
        namespace.tick();
        locks.tick();
        openFiles.all().forEach(handle -> handle.readAhead.clearIfIdle());
    }

    @Override
    public void connect(Caller caller) {
        // The first change opens a session.
    }

    @Override
    public FileTimestamp now() {
        return FileModes.timestamp(mount.clock().now());
    }

    @Override
    public Listings listings() {
        return listings;
    }

    /** After ESTALE the kernel looks its path up again, once. These lookups must reach the cluster. */
    @Override
    public void distrustCaches() {
        freshness.allChanged();
        probes.expectRetry();
    }

    @Override
    public Shown lookup(Waiter waiter, long directory, String name) {
        long arrivedAt = mount.clock().nanos();
        Inode inode = namespace.lookup(waiter, directory, name);
        probes.lookedUp(waiter, inode, arrivedAt);
        return show(inode, false);
    }

    /** Returns the attributes of a file for the kernel, with its unsent writes. */
    private Shown show(Inode inode, boolean toReader) {
        probes.willShow(inode);
        return inode.show(writeBack.effectOn(inode.id()), toReader);
    }

    @Override
    public Shown change(Caller caller, long handle, WriteCall.Builder call, boolean dropsPrivileges) {
        Inode named = inodes.get(call.getFileId());
        Inode inode = replaced.call(
                caller,
                named,
                Reference.PATH,
                () -> call.hasTruncateTo() && handle != NO_HANDLE
                        ? changes.truncate(caller, handle, call, dropsPrivileges)
                        : changes.apply(caller, call, dropsPrivileges),
                () -> replaced.change(named, call));
        Shown shown = show(inode, false);
        inode.kernelSize.set(shown.stat().size());
        return shown;
    }

    @Override
    public void grow(Caller caller, long handle, long size) {
        changes.grow(caller, usable(handle), size);
    }

    @Override
    public void punchHole(Caller caller, long handle, long offset, long length) {
        changes.punchHole(caller, usable(handle), offset, length);
    }

    @Override
    public long copy(Caller caller, long fromHandle, long toHandle, CopyCall.Builder call) {
        HandleTable.Handle target = openFiles.get(toHandle);
        openFiles.reportToWrite(target);
        return changes.copy(
                caller,
                target,
                call.setFromFileId(usable(fromHandle).inode.id()).setToFileId(target.inode.id()));
    }

    @Override
    public long seek(Caller caller, long handle, long offset, boolean toHole) {
        long fileId = usable(handle).inode.id();
        writeBack.drain(caller, fileId);
        SeekCall.Builder call = SeekCall.newBuilder()
                .setFile(inodes.ref(fileId))
                .setOffset(offset)
                .setToHole(toHole);
        return RemoteErrors.unlessUnknown(
                        Errno.ENOSYS,
                        () -> mount.client()
                                .call(caller, MountRequest.newBuilder().setSeek(call)))
                .getLength();
    }

    @Override
    public Shown stat(Waiter waiter, long fileId, boolean toReader) {
        Inode inode = inodes.get(fileId);
        return replaced.call(
                waiter,
                inode,
                toReader ? Reference.DESCRIPTOR : Reference.EITHER,
                () -> presentStat(waiter, inode, toReader),
                () -> show(inode, toReader));
    }

    /** A FIFO or a working directory that this mount has removed keeps its last attributes. */
    private Shown presentStat(Waiter waiter, Inode inode, boolean toReader) {
        try {
            boolean isRefreshed =
                    !toReader && probes.refresh(waiter, inode, mount.clock().nanos());
            if (!isRefreshed && !inodes.isFresh(inode)) {
                inodes.ask(waiter, inode);
            }
            return show(inode, toReader);
        } catch (Errno e) {
            Stat last = inode.statIfKnown();
            if (e.number() == Errno.ESTALE && last != null && inode.usage.isAbandoned()) {
                return new Shown(last.with(last.modifiedNanos(), true), false, false);
            }
            throw e;
        }
    }

    @Override
    public ByteString readLink(Waiter waiter, long fileId) {
        Inode inode = inodes.get(fileId);
        return replaced.call(
                waiter,
                inode,
                Reference.PATH,
                () -> inodes.ask(waiter, inode).getLinkTarget(),
                () -> replaced.linkTarget(inode));
    }

    @Override
    public List<ExtendedAttribute> extendedAttributes(Waiter waiter, long fileId) {
        Inode inode = inodes.get(fileId);
        if (inodes.isFresh(inode) && !inode.stat().hasExtendedAttributes()) {
            return List.of();
        }
        return replaced.call(
                waiter,
                inode,
                Reference.EITHER,
                () -> inodes.ask(waiter, inode).getPosix().getAttributesList(),
                () -> replaced.extendedAttributes(inode));
    }

    @Override
    public Shown make(Caller caller, CreateCall.Builder call) {
        return show(namespace.create(caller, call), false);
    }

    @Override
    public Created create(Caller caller, CreateCall.Builder call, Access access) {
        openFiles.requireRoom();
        Inode inode = call.getName().isEmpty() ? namespace.createUnnamed(caller, call) : namespace.create(caller, call);
        HandleTable.Handle handle = openFiles.open(caller, inode.id(), access);
        if (call.getName().isEmpty()) {
            handle.inode.usage.mayBeKept();
        }
        Opened opened = new Opened(handle.number, inode.keepPages());
        return new Created(show(inode, false), opened);
    }

    @Override
    public Shown link(Caller caller, LinkCall.Builder call) {
        publishing.requireWhole(caller, call.getFileId(), /* replaces= */ false);
        return show(namespace.link(caller, call), false);
    }

    @Override
    public void remove(Caller caller, long directory, String name, boolean isDirectory) {
        namespace.remove(caller, directory, name, isDirectory);
    }

    @Override
    public void move(Caller caller, MoveCall.Builder call) {
        MetadataCache.Named target = inodes.named(call.getToDirectoryId(), call.getToName());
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

    /** {@link OpenChecks} says when it fails with ESTALE. */
    @Override
    public Opened open(Caller caller, long fileId, Access access) {
        boolean mayBeInherited = openChecks.mayBeInherited(inodes.get(fileId));
        if (access.writable()) {
            mount.lease().open(caller);
        }
        HandleTable.Handle handle = openFiles.open(caller, fileId, access);
        Inode inode = handle.inode;
        try {
            openChecks.check(caller, handle, mayBeInherited);
        } catch (RuntimeException e) {
            release(handle.number);
            throw e;
        }
        probes.opened(inode);
        inode.usage.opened(mount.clock().nanos());
        if (inode.differsFromShown()) {
            inode.expireInKernel(mount.expireAttributes());
        }
        return new Opened(handle.number, inode.keepPages());
    }

    @Override
    public void read(
            Caller caller, long handle, long offset, int length, boolean direct, Consumer<List<ByteBuffer>> reply) {
        HandleTable.Handle open = usable(handle);
        Consumer<List<ByteBuffer>> noting = parts -> {
            long count = parts.stream().mapToLong(ByteBuffer::remaining).sum();
            if (count < length) {
                open.inode.kernelSize.readEnded(offset + count);
            }
            reply.accept(parts);
        };
        replaced.run(
                caller,
                open.inode,
                Reference.DESCRIPTOR,
                () -> reads.read(caller, open, offset, length, direct, noting),
                () -> reads.readCopy(caller, replaced.bytes(open.inode), offset, length, noting));
    }

    @Override
    public boolean wasSpooled(long requestId) {
        return writeBack.wasSpooled(requestId);
    }

    @Override
    public void spool(Caller caller, long handle, long offset, ByteBuffer data, boolean append, boolean ofMapping) {
        HandleTable.Handle open = openFiles.get(handle);
        writeBack.accept(caller, open, offset, data, append, !ofMapping);
        inodes.dropCopy(open.inode.id());
    }

    @Override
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

    @Override
    public void directWriteFailed(long number) {
        HandleTable.Handle handle = openFiles.find(number);
        if (handle != null) {
            openFiles.setWriteFailed(handle, true);
            handle.inode.kernelSize.writeFailed();
        }
    }

    @Override
    public void syncAll(Caller caller, long number) {
        HandleTable.Handle handle = openFiles.get(number);
        openFiles.setWriteFailed(handle, false);
        handle.inode.kernelSize.synced();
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
        open.inode.usage.locked();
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
        return "";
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
