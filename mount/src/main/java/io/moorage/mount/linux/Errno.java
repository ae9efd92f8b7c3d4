package io.moorage.mount.linux;

import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The failure of a file system call, with its number from errno.h. It has no stack trace, because most are ordinary answers. */
@NullMarked
public final class Errno extends RuntimeException {
    public static final int EPERM = 1;
    public static final int ENOENT = 2;
    public static final int EINTR = 4;
    public static final int EIO = 5;
    public static final int ENXIO = 6;
    public static final int EAGAIN = 11;
    public static final int EACCES = 13;
    public static final int EBUSY = 16;
    public static final int EEXIST = 17;
    public static final int EXDEV = 18;
    public static final int ENODEV = 19;
    public static final int ENOTDIR = 20;
    public static final int EISDIR = 21;
    public static final int EINVAL = 22;
    public static final int ENFILE = 23;
    public static final int ENOTTY = 25;
    public static final int EFBIG = 27;
    public static final int ENOSPC = 28;
    public static final int EROFS = 30;
    public static final int EMLINK = 31;
    public static final int ERANGE = 34;
    public static final int ENAMETOOLONG = 36;
    public static final int ENOLCK = 37;
    public static final int ENOSYS = 38;
    public static final int ENOTEMPTY = 39;
    public static final int ENODATA = 61;
    public static final int EPROTO = 71;
    public static final int EILSEQ = 84;
    public static final int EOPNOTSUPP = 95;
    public static final int ENOTCONN = 107;
    public static final int ESTALE = 116;
    public static final int EDQUOT = 122;

    private static final Map<Integer, String> NAMES = ConstantNames.of(Errno.class);

    private static final long serialVersionUID = 1L;

    private final int number;
    private final String reason;

    public Errno(int number) {
        this(number, "");
    }

    public Errno(int number, String reason) {
        super(reason, null, false, false);
        this.number = number;
        this.reason = reason;
    }

    /** Returns the name of a number, such as "EIO". */
    public static String nameOf(int number) {
        return NAMES.getOrDefault(number, Integer.toString(number));
    }

    public int number() {
        return number;
    }

    /** The cause and the remedy, for the log; empty if the number says it all. */
    public String reason() {
        return reason;
    }
}
