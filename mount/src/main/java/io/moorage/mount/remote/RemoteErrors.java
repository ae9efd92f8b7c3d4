package io.moorage.mount.remote;

import io.moorage.mount.linux.Errno;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountResponse;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Turns the refusals of an API server into errno values. */
@NullMarked
public final class RemoteErrors {

    /** An errno does not tell a user enough about these. */
    private static final Set<MountError> WORTH_A_WARNING = EnumSet.of(
            MountError.MOUNT_ERROR_QUOTA,
            MountError.MOUNT_ERROR_NO_SPACE,
            MountError.MOUNT_ERROR_READ_ONLY,
            MountError.MOUNT_ERROR_DENIED,
            MountError.MOUNT_ERROR_UNREADABLE,
            MountError.UNRECOGNIZED);

    private RemoteErrors() {}

    /** Returns a response, or throws its error. */
    public static MountResponse check(MountResponse response, Consumer<String> warnings) {
        int errno = errnoOf(response.getError());
        if (errno == 0) {
            return response;
        }
        if (WORTH_A_WARNING.contains(response.getError())) {
            warnings.accept(response.getMessage());
        }
        throw new Errno(errno, response.getMessage());
    }

    private static int errnoOf(MountError error) {
        return switch (error) {
            case MOUNT_ERROR_UNSPECIFIED -> 0;
            case MOUNT_ERROR_NOT_FOUND -> Errno.ENOENT;
            case MOUNT_ERROR_STALE -> Errno.ESTALE;
            case MOUNT_ERROR_EXISTS -> Errno.EEXIST;
            case MOUNT_ERROR_NOT_EMPTY -> Errno.ENOTEMPTY;
            case MOUNT_ERROR_NOT_DIRECTORY -> Errno.ENOTDIR;
            case MOUNT_ERROR_IS_DIRECTORY -> Errno.EISDIR;
            case MOUNT_ERROR_INVALID -> Errno.EINVAL;
            case MOUNT_ERROR_NAME_TOO_LONG -> Errno.ENAMETOOLONG;
            case MOUNT_ERROR_QUOTA -> Errno.EDQUOT;
            case MOUNT_ERROR_NO_SPACE -> Errno.ENOSPC;
            case MOUNT_ERROR_TOO_LARGE -> Errno.EFBIG;
            case MOUNT_ERROR_READ_ONLY -> Errno.EROFS;
            case MOUNT_ERROR_DENIED -> Errno.EACCES;
            case MOUNT_ERROR_TREE_TOO_LARGE -> Errno.EXDEV;
            case MOUNT_ERROR_WOULD_BLOCK -> Errno.EAGAIN;
            case MOUNT_ERROR_NO_ATTRIBUTE -> Errno.ENODATA;
            case MOUNT_ERROR_TOO_MANY_LOCKS -> Errno.ENOLCK;
            case MOUNT_ERROR_BUSY -> Errno.EBUSY;
            case MOUNT_ERROR_TOO_MANY_LINKS -> Errno.EMLINK;
            case MOUNT_ERROR_NOT_SHAREABLE -> Errno.EOPNOTSUPP;
            case MOUNT_ERROR_PAST_END -> Errno.ENXIO;
            default -> Errno.EIO;
        };
    }

    static boolean isTemporary(int status) {
        return status == 408 || status == 429 || (status >= 500 && status != 501 && status != 507);
    }

    /** A volume that is gone gives ESTALE: with ENOENT, programs would conclude that their file does not exist. */
    static int errnoOfStatus(int status) {
        return switch (status) {
            case 400, 422 -> Errno.EINVAL;
            case 401, 403 -> Errno.EACCES;
            case 404, 410 -> Errno.ESTALE;
            case 413 -> Errno.EFBIG;
            case 507 -> Errno.ENOSPC;
            default -> Errno.EIO;
        };
    }
}
