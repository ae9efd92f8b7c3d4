package io.moorage.mount.control;

import org.jspecify.annotations.NullMarked;

/** A mount cannot be made, examined or removed. The message names the cause and the remedy. */
@NullMarked
public final class MountException extends Exception {
    private static final long serialVersionUID = 1L;

    /** What the caller can do about it. */
    public enum Kind {
        /** The volume, its state or directory, or the mount does not exist. */
        NOT_FOUND,
        /** The credentials are wrong, or lack a right. */
        DENIED,
        /** The settings cannot work, as for a volume that is not mountable. */
        INVALID,
        /** The path or the id belongs to another mount, or files are open. */
        BUSY,
        /** The daemon or the cluster does not answer. A later attempt may succeed. */
        UNAVAILABLE,
        FAILED
    }

    private final Kind kind;

    public MountException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    public MountException(Kind kind, String message, Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}
