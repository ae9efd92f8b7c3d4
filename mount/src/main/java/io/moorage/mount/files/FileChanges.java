package io.moorage.mount.files;

import io.moorage.mount.linux.Errno;
import io.moorage.mount.remote.MountClient;
import io.moorage.mount.remote.MountClock;
import io.moorage.mount.remote.MountLease;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.CopyCall;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.MountedFile;
import io.moorage.protocol.v1.WriteCall;
import io.moorage.protocol.v1.WriteRange;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Changes the size, mode, owner, time and extended attributes of a file, after its unsent writes. Each change is one call. Thread-safe. */
@NullMarked
final class FileChanges {
    private static final Logger LOG = LoggerFactory.getLogger(FileChanges.class);

    private final MountLease lease;
    private final MountClock clock;
    private final Inodes inodes;
    private final HandleTable openFiles;
    private final WriteBack writeBack;

    FileChanges(MountContext mount, Inodes inodes, HandleTable openFiles, WriteBack writeBack) {
        this.lease = mount.lease();
        this.clock = mount.clock();
        this.inodes = inodes;
        this.openFiles = openFiles;
        this.writeBack = writeBack;
    }

    /**
     * Applies a call that sets the size through an open file.
     *
     * <p>When a direct write beyond its cached size fails, the kernel truncates the file to that size ({@code fuse_direct_IO}), by a request
     * that looks like ftruncate(2). That would cut off what other mounts have written, or fill the place of dropped writes with zeros. So
     * a truncation that may be the kernel's fails with ESTALE if it could do either. The kernel ignores that error.
     */
    Inode truncate(Caller caller, long number, WriteCall.Builder call, boolean dropsPrivileges) {
        HandleTable.Handle handle = openFiles.get(number);
        openFiles.checkNotFenced(handle);
        Inode inode = handle.inode;
        long size = call.getTruncateTo();
        if (openFiles.hasWriteFailed(handle)) {
            caller.mark();
            openFiles.setWriteFailed(handle, false);
        }
        if (mayBeRollback(handle, size, caller.isMarked())) {
            writeBack.drain(caller, inode.id());
            MountedFile file = inodes.ask(caller, inode);
            if (size == file.getSize()) {
                return inode;
            }
            if (size > file.getSize() || !inode.isOwnVersion(file.getVersion())) {
                LOG.info("Inode {} keeps its {} bytes: the size {} is outdated", inode.id(), file.getSize(), size);
                inodes.expire(inode.id());
                throw new Errno(Errno.ESTALE);
            }
            call.setRequiredVersion(file.getVersion());
        }
        return apply(caller, handle, call, dropsPrivileges, null);
    }

    /**
     * Returns the session for a change. A lost session fences handles before it is replaced, so a change through a handle fails either here
     * or in the cluster, also if the loss is noticed while the change waits.
     */
    private long sessionFor(Caller caller, HandleTable.@Nullable Handle handle) {
        long session = lease.open(caller);
        if (handle != null) {
            openFiles.checkNotFenced(handle);
        }
        return session;
    }

    /** A direct write also fails without a request, for a bad address or a fatal signal. */
    private boolean mayBeRollback(HandleTable.Handle handle, long size, boolean followsFailedWrite) {
        KernelInode inKernel = handle.inode.inKernel;
        return followsFailedWrite
                ? inKernel.mayHaveHadSize(size)
                : openFiles.isDirect(handle) && inKernel.isLastSize(size);
    }

    /** Applies a call that has no bytes. With {@code dropsPrivileges}, it also clears setuid and setgid, unless it sets the mode. */
    Inode apply(Caller caller, WriteCall.Builder call, boolean dropsPrivileges) {
        return apply(caller, null, call, dropsPrivileges, null);
    }

    private Inode apply(
            Caller caller,
            HandleTable.@Nullable Handle handle,
            WriteCall.Builder call,
            boolean dropsPrivileges,
            MountClient.@Nullable Payload payload) {
        writeBack.drain(caller, call.getFileId());
        if (dropsPrivileges && !call.getFields().hasPermissions()) {
            Stat stat = inodes.current(caller, call.getFileId()).stat();
            if (stat.isPrivileged()) {
                call.getFieldsBuilder().setPermissions(stat.unprivilegedPermissions());
            }
        }
        if ((call.hasTruncateTo() || call.getRangesCount() > 0)
                && !call.getFields().hasModified()) {
            // The time of this machine, as for writes.
            call.getFieldsBuilder().setModified(FileModes.timestamp(clock.now()));
        }
        MountResponse response = inodes.change(
                caller, sessionFor(caller, handle), MountRequest.newBuilder().setWrite(call), payload);
        if (call.hasTruncateTo() && call.getTruncateTo() == 0) {
            openFiles.untold.allowPublishing(call.getFileId());
        }
        return inodes.changed(response.getFile());
    }

    /** Clears setuid and setgid after a write. It trusts the cached mode, because most writes come here. */
    void dropPrivileges(Caller caller, Inode inode) {
        Stat known = inode.statIfKnown();
        if ((known == null ? inodes.current(caller, inode.id()).stat() : known).isPrivileged()) {
            apply(caller, WriteCall.newBuilder().setFileId(inode.id()), true);
        }
    }

    void punchHole(Caller caller, HandleTable.Handle handle, long offset, long length) {
        WriteRange.Builder hole =
                WriteRange.newBuilder().setOffset(offset).setLength(length).setHole(true);
        apply(
                caller,
                handle,
                WriteCall.newBuilder().setFileId(handle.inode.id()).addRanges(hole),
                false,
                null);
    }

    /** Returns how many bytes the target now shares with the source. */
    long copy(Caller caller, HandleTable.Handle target, CopyCall.Builder call) {
        if (call.getLength() <= StoreLimits.MAX_INLINE_BYTES) {
            // A program that copies in small pieces would wait for a commit of each.
            throw new Errno(Errno.EOPNOTSUPP);
        }
        writeBack.drain(caller, call.getFromFileId());
        writeBack.drain(caller, call.getToFileId());
        call.setModified(FileModes.timestamp(clock.now()));
        long session = sessionFor(caller, target);
        return inodes.change(caller, session, MountRequest.newBuilder().setCopy(call), null)
                .getLength();
    }

    /** Grows a file to at least a size. A truncation would cut off what another mount has just added. */
    void grow(Caller caller, HandleTable.Handle handle, long size) {
        Inode inode = handle.inode;
        writeBack.drain(caller, inode.id());
        if (inodes.ask(caller, inode).getSize() < size) {
            WriteCall.Builder call =
                    WriteCall.newBuilder().setFileId(inode.id()).setGrowTo(size);
            call.getFieldsBuilder().setModified(FileModes.timestamp(clock.now()));
            inodes.changeRepeatably(
                    caller,
                    sessionFor(caller, handle),
                    MountRequest.newBuilder().setWrite(call));
        }
    }
}
