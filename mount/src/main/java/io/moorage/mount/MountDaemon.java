package io.moorage.mount;

import org.jspecify.annotations.NullMarked;

/** Serves the mounts of the holders that connect to its state directory. */
@NullMarked
public final class MountDaemon {
    static final String CHILD = "--child";

    private MountDaemon() {}
}
