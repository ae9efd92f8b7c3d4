package io.moorage.mount.fuse;

import com.google.protobuf.ByteString;
import io.moorage.mount.files.MountedTree;
import io.moorage.mount.files.Stat;
import io.moorage.mount.linux.Errno;
import io.moorage.protocol.v1.PosixChange;
import io.moorage.protocol.v1.WriteCall;
import java.nio.ByteBuffer;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Decodes the requests that change attributes, and those for extended attributes. Thread-safe. */
@NullMarked
final class AttributeCalls {
    /** The bits of fuse_setattr_in.valid. */
    private static final int MODE = 1;

    private static final int UID = 1 << 1;
    private static final int GID = 1 << 2;
    private static final int SIZE = 1 << 3;
    private static final int ATIME = 1 << 4;
    private static final int MTIME = 1 << 5;
    private static final int HANDLE = 1 << 6;
    private static final int MTIME_NOW = 1 << 8;
    private static final int KILL_SUIDGID = 1 << 11;

    private static final int XATTR_CREATE = 1;
    private static final int XATTR_REPLACE = 2;
    private static final ByteString USER_NAMESPACE = ByteString.copyFromUtf8("user.");

    private final MountedTree files;

    AttributeCalls(MountedTree files) {
        this.files = files;
    }

    /** fuse_setattr_in */
    static boolean truncates(FuseRequest request) {
        return request.bytes().limit() >= FuseRequest.HEADER_BYTES + Integer.BYTES && (request.intAt(0) & SIZE) != 0;
    }

    /** fuse_setattr_in. An access time is not stored. */
    MountedTree.Shown set(FuseRequest request, long file) {
        int valid = request.intAt(0);
        if ((valid & (MODE | UID | GID | SIZE | ATIME | MTIME)) == 0) {
            return files.stat(request, file);
        }
        WriteCall.Builder call = WriteCall.newBuilder().setFileId(file);
        PosixChange.Builder fields = call.getFieldsBuilder();
        if ((valid & SIZE) != 0) {
            call.setTruncateTo(request.longAt(16));
        }
        if ((valid & MODE) != 0) {
            fields.setPermissions(request.intAt(68) & ~Stat.TYPE_MASK);
        }
        if ((valid & UID) != 0) {
            fields.setUid(request.intAt(76));
        }
        if ((valid & GID) != 0) {
            fields.setGid(request.intAt(80));
        }
        if ((valid & MTIME_NOW) != 0) {
            fields.setModified(files.now());
        } else if ((valid & MTIME) != 0) {
            fields.getModifiedBuilder().setSeconds(request.longAt(40)).setNanos(request.intAt(60));
        }
        long handle = (valid & HANDLE) != 0 ? request.longAt(8) : MountedTree.NO_HANDLE;
        return files.change(request, handle, call, (valid & KILL_SUIDGID) != 0);
    }

    /** fuse_getxattr_in. Tools ask each file for ACLs and labels; that costs no call to the cluster. */
    ByteBuffer getExtended(FuseRequest request, long file) {
        String name = userName(request, 8);
        return sized(
                request,
                files.extendedAttributes(request, file).stream()
                        .filter(attribute -> attribute.getName().equals(name))
                        .findAny()
                        .orElseThrow(() -> new Errno(Errno.ENODATA))
                        .getValue());
    }

    /** fuse_getxattr_in */
    ByteBuffer listExtended(FuseRequest request, long file) {
        return sized(
                request,
                ByteString.copyFromUtf8(files.extendedAttributes(request, file).stream()
                        .map(attribute -> attribute.getName() + "\0")
                        .collect(Collectors.joining())));
    }

    /** A caller without a buffer asks for the size. */
    private static ByteBuffer sized(FuseRequest request, ByteString value) {
        if (request.intAt(0) == 0) {
            return FuseReplies.allocate(8).putInt(0, value.size());
        }
        if (value.size() > request.intAt(0)) {
            throw new Errno(Errno.ERANGE);
        }
        return value.asReadOnlyByteBuffer();
    }

    /** The first 8 bytes of fuse_setxattr_in. */
    void setExtended(FuseRequest request, long file) {
        WriteCall.Builder call = WriteCall.newBuilder().setFileId(file);
        call.getFieldsBuilder()
                .setAttributeMustBeNew((request.intAt(4) & XATTR_CREATE) != 0)
                .setAttributeMustExist((request.intAt(4) & XATTR_REPLACE) != 0)
                .getSetAttributeBuilder()
                .setName(userName(request, 8))
                .setValue(request.bytesAt(request.after(8), request.intAt(0)));
        files.change(request, MountedTree.NO_HANDLE, call, false);
    }

    void removeExtended(FuseRequest request, long file) {
        WriteCall.Builder call = WriteCall.newBuilder().setFileId(file);
        call.getFieldsBuilder().setRemoveAttribute(userName(request, 0));
        files.change(request, MountedTree.NO_HANDLE, call, false);
    }

    private static String userName(FuseRequest request, int offset) {
        if (!request.textAt(offset).startsWith(USER_NAMESPACE)) {
            throw new Errno(Errno.EOPNOTSUPP);
        }
        return request.nameAt(offset);
    }
}
