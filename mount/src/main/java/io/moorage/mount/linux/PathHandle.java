package io.moorage.mount.linux;

import com.sun.jna.Platform;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/**
 * Refers to one inode, whatever happens to its name. With it, root can work in a tree that others write to: a name that becomes a symbolic
 * link cannot lead it elsewhere. The descriptor is of the kind O_PATH, so closing it sends no request to a FUSE daemon.
 */
@NullMarked
public final class PathHandle implements AutoCloseable {
    private static final int O_NOFOLLOW = Platform.isARM() ? 0x8000 : 0x20000;

    private final Descriptor descriptor;

    private PathHandle(Descriptor descriptor) {
        this.descriptor = descriptor;
    }

    /** If the last name of the path is a symbolic link, the handle refers to the link. */
    public static PathHandle open(Path path) throws IOException {
        int number = Libc.open(bytesOf(path), Libc.O_PATH | O_NOFOLLOW | Libc.O_CLOEXEC);
        if (number < 0) {
            int errno = Libc.errno();
            throw errno == Errno.ENOENT
                    ? new NoSuchFileException(path.toString())
                    : Libc.failure("open " + path, errno);
        }
        return new PathHandle(new Descriptor(number));
    }

    /** Returns a C string. Unlike its text, the URI of a path has its bytes in every locale. */
    private static byte[] bytesOf(Path path) {
        // The URI of a directory ends with a slash, which would make open(2) follow a link.
        String encoded = path.toUri().getRawPath().replaceFirst("(?<=.)/$", "");
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (int at = 0; at < encoded.length(); ) {
            boolean isEscape = encoded.charAt(at) == '%';
            bytes.write(isEscape ? Integer.parseInt(encoded, at + 1, at + 3, 16) : encoded.charAt(at));
            at += isEscape ? 3 : 1;
        }
        bytes.write(0);
        return bytes.toByteArray();
    }

    /** Returns a path that leads to this inode until the handle is closed. */
    public Path path() {
        return Path.of("/proc/self/fd/" + descriptor.number());
    }

    @Override
    public void close() {
        descriptor.close();
    }
}
