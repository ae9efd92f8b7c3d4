package io.moorage.mount.linux;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.OptionalInt;
import org.jspecify.annotations.NullMarked;

/** The POSIX access ACLs of local files, which Java cannot read. See acl(5). */
@NullMarked
public final class PosixAcls {
    private static final String ATTRIBUTE = "system.posix_acl_access";

    /** The kernel's limit for the value of an extended attribute. */
    private static final int MAX_BYTES = 65_536;

    /** An ACL is a version of 4 bytes, and entries: a tag and the rights of 2 bytes each, and an id of 4. See linux/posix_acl_xattr.h. */
    private static final int HEADER_BYTES = 4;

    private static final int ENTRY_BYTES = 8;
    private static final int NAMED_USER = 0x02;
    private static final int OWNING_GROUP = 0x04;
    private static final int NAMED_GROUP = 0x08;
    private static final int MASK = 0x10;

    private PosixAcls() {}

    /**
     * Returns the permission bits that a copy without the ACL may have, so that no user gains a right. Returns empty if the file has no
     * ACL, and on other systems than Linux.
     */
    public static OptionalInt safeBits(Path file) throws IOException {
        if (!System.getProperty("os.name").equals("Linux")) {
            return OptionalInt.empty();
        }
        try {
            byte[] name = Libc.text(ATTRIBUTE);
            long length = Libc.getxattr(Libc.text(file), name, new byte[1], 0);
            if (length > 0) {
                byte[] acl = new byte[MAX_BYTES];
                length = Libc.getxattr(Libc.text(file), name, acl, acl.length);
                if (length > 0) {
                    return OptionalInt.of(
                            safeBits(ByteBuffer.wrap(acl, 0, (int) length).order(ByteOrder.LITTLE_ENDIAN)));
                }
            }
            if (length == 0 || isAbsent() || Libc.errno() == Errno.ENOENT) {
                return OptionalInt.empty();
            }
            throw Libc.failure("read the ACL of " + file, Libc.errno());
        } catch (LinkageError e) {
            throw new IOException("cannot read the ACL of " + file + ": " + e.getMessage(), e);
        }
    }

    /** Without the ACL, a named user counts as a member of the group or as another user, and a named group's members as other users. */
    private static int safeBits(ByteBuffer acl) {
        int group = 07;
        int named = 07;
        int mask = 07;
        boolean hasNamed = false;
        for (int at = HEADER_BYTES; at + ENTRY_BYTES <= acl.limit(); at += ENTRY_BYTES) {
            int tag = acl.getShort(at);
            int rights = acl.getShort(at + 2);
            group &= tag == OWNING_GROUP || tag == NAMED_USER ? rights : 07;
            mask &= tag == MASK ? rights : 07;
            if (tag == NAMED_USER || tag == NAMED_GROUP) {
                named &= rights;
                hasNamed = true;
            }
        }
        return 07700 | ((group & mask) << 3) | (hasNamed ? named & mask : 07);
    }

    /** Gives a file the ACL of another one, or removes its ACL if the other has none. Does nothing on other systems than Linux. */
    public static void copy(Path from, Path to) throws IOException {
        if (!System.getProperty("os.name").equals("Linux")) {
            return;
        }
        try {
            byte[] name = Libc.text(ATTRIBUTE);
            byte[] acl = new byte[MAX_BYTES];
            long length = Libc.getxattr(Libc.text(from), name, acl, acl.length);
            if (length >= 0) {
                Libc.check(Libc.setxattr(Libc.text(to), name, acl, length, 0), "set the ACL of " + to);
            } else if (!isAbsent() || (Libc.removexattr(Libc.text(to), name) < 0 && !isAbsent())) {
                throw Libc.failure("copy the ACL of " + from, Libc.errno());
            }
        } catch (LinkageError e) {
            throw new IOException("cannot read the ACL of " + from + ": " + e.getMessage(), e);
        }
    }

    private static boolean isAbsent() {
        return Libc.errno() == Errno.ENODATA || Libc.errno() == Errno.EOPNOTSUPP;
    }
}
