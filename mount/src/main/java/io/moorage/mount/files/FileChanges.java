package io.moorage.mount.files;

import io.moorage.mount.remote.MountClient;
import io.moorage.protocol.FileModes;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.WriteCall;
import io.moorage.protocol.v1.WriteRange;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.time.Instant;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Changes the size, mode, owner, time and extended attributes of a file, after its unsent writes. Each change is one call. Thread-safe. */
@NullMarked
public final class FileChanges {
    private final Inodes inodes;
    private final WriteBack writeBack;

    FileChanges(Inodes inodes, WriteBack writeBack) {
        this.inodes = inodes;
        this.writeBack = writeBack;
    }

    /** Applies a call that has no bytes. With {@code dropsPrivileges}, it also clears setuid and setgid, unless it sets the mode. */
    public Inode apply(Caller caller, WriteCall.Builder call, boolean dropsPrivileges) {
        return apply(caller, call, dropsPrivileges, null);
    }

    private Inode apply(
            Caller caller, WriteCall.Builder call, boolean dropsPrivileges, MountClient.@Nullable Payload payload) {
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
            call.getFieldsBuilder().setModified(FileModes.timestamp(Instant.now()));
        }
        long askedAt = System.nanoTime();
        MountResponse response = inodes.change(caller, MountRequest.newBuilder().setWrite(call), payload);
        return inodes.observe(Stat.of(response.getFile()), askedAt);
    }

    /** Clears setuid and setgid after a write. It trusts the cached mode, because most writes come here. */
    void dropPrivileges(Caller caller, Inode inode) {
        Stat known = inode.statIfKnown();
        if ((known == null ? inodes.current(caller, inode.id()).stat() : known).isPrivileged()) {
            apply(caller, WriteCall.newBuilder().setFileId(inode.id()), true);
        }
    }

    public void punchHole(Caller caller, long fileId, long offset, long length) {
        WriteRange.Builder hole =
                WriteRange.newBuilder().setOffset(offset).setLength(length).setHole(true);
        apply(caller, WriteCall.newBuilder().setFileId(fileId).addRanges(hole), false);
    }

    /** Grows a file to at least a size. It writes the last byte, because a truncation would cut off what another mount has just added. */
    public void grow(Caller caller, long fileId, long size) {
        writeBack.drain(caller, fileId);
        if (inodes.ask(caller, inodes.get(fileId)).getSize() >= size) {
            return;
        }
        WriteRange.Builder last = WriteRange.newBuilder().setOffset(size - 1).setLength(1);
        apply(caller, WriteCall.newBuilder().setFileId(fileId).addRanges(last), false, new MountClient.Payload() {
            @Override
            public long length() {
                return 1;
            }

            @Override
            public Reader open() {
                ByteBuffer zero = ByteBuffer.allocate(1);
                return buffer -> buffer.put(zero);
            }
        });
    }
}
