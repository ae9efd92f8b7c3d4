package io.moorage.mount.linux;

import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/** The POSIX access ACLs of local files, which Java cannot read. See acl(5). */
@NullMarked
public final class PosixAcls {
    private static final String ATTRIBUTE = "system.posix_acl_access";

    /** The kernel's limit for the value of an extended attribute. */
    private static final int MAX_BYTES = 65_536;

    private PosixAcls() {}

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
