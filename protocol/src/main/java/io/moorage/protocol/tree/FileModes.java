package io.moorage.protocol.tree;

import io.moorage.protocol.v1.CreateCall;
import io.moorage.protocol.v1.ExtendedAttribute;
import io.moorage.protocol.v1.FileTimestamp;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.PosixFieldsOrBuilder;
import java.time.Instant;
import java.util.Collection;
import org.jspecify.annotations.NullMarked;

/** The bits of {@code st_mode}, as inode(7) has them, and the conversion of file times. */
@NullMarked
public final class FileModes {

    public static final int TYPE_BITS = 0170000;
    public static final int SOCKET = 0140000;
    public static final int LINK = 0120000;
    public static final int REGULAR = 0100000;
    public static final int DIRECTORY = 0040000;
    public static final int FIFO = 0010000;

    /** With setuid, setgid and the sticky bit. */
    public static final int PERMISSION_BITS = 07777;

    public static final int SETUID = 04000;
    public static final int SETGID = 02000;

    /** PATH_MAX of Linux, without the zero at the end. */
    public static final int MAX_LINK_BYTES = 4095;

    private FileModes() {}

    /** Whether the content of an entry is the target of a symbolic link. Like a name, it is stored inline and plain. */
    public static boolean isLinkTarget(PosixFields fields, long length) {
        return type(fields) == LINK && length >= 0 && length <= MAX_LINK_BYTES;
    }

    /** Returns the mode and owner of a new file. A directory with the bit setgid passes on its group, and to directories also the bit. */
    public static PosixFields.Builder created(CreateCall create, PosixFields directory) {
        boolean inheritsGroup = (directory.getMode() & SETGID) != 0;
        boolean isDirectory = (create.getMode() & TYPE_BITS) == DIRECTORY;
        return PosixFields.newBuilder()
                .setMode((create.getMode() & (TYPE_BITS | PERMISSION_BITS))
                        | (inheritsGroup && isDirectory ? SETGID : 0))
                .setUid(create.getUid())
                .setGid(inheritsGroup ? directory.getGid() : create.getGid());
    }

    public static int type(PosixFieldsOrBuilder fields) {
        return fields.getMode() & TYPE_BITS;
    }

    public static FileTimestamp timestamp(Instant time) {
        return FileTimestamp.newBuilder()
                .setSeconds(time.getEpochSecond())
                .setNanos(time.getNano())
                .build();
    }

    /** Returns the nearest time that Java knows; programs can set any of 64 bits. */
    public static Instant instant(FileTimestamp time) {
        return Instant.ofEpochSecond(
                Math.max(Instant.MIN.getEpochSecond(), Math.min(Instant.MAX.getEpochSecond(), time.getSeconds())),
                time.getNanos());
    }

    /** Returns the size that {@code StoreLimits.MAX_ATTRIBUTE_BYTES} limits. */
    public static int attributeBytes(Collection<ExtendedAttribute> attributes) {
        return attributes.stream()
                .mapToInt(ExtendedAttribute::getSerializedSize)
                .sum();
    }

    /** Returns the tag that the hard links of a file share; 0 = none. */
    public static long linkTag(PosixFields fields) {
        return fields.getLinks().getTag();
    }

    /** Returns the fields that a copy of a file gets too: all but the id, the change time and the links. */
    public static PosixFields portable(PosixFields fields) {
        return fields.toBuilder().clearFileId().clearChanged().clearLinks().build();
    }
}
