package io.moorage.mount.csi;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Orders the starts and exits of the node plugin and the mount daemon of one machine. A mount ends when no process has its FUSE descriptor.
 * Both have them, but Kubernetes updates their DaemonSets at the same time.
 *
 * <p>The processes lock single bytes of one file, which the kernel unlocks when a process dies:
 *
 * <ul>
 *   <li><b>active</b>, one for each role: the process that does the work. The new pod of an update waits for it as a standby.
 *   <li><b>staying</b>, one for each role: this process has all descriptors, and has not decided to exit.
 *   <li><b>deciding</b>: guards all uses of staying.
 * </ul>
 *
 * <p>A process that has descriptors gives up staying only while the other role has it. So of two that are asked to exit at once, one waits
 * for the successor of the other. Thread-safe.
 */
@NullMarked
final class Succession implements AutoCloseable {
    private static final long DECIDING = 0;
    private static final long POLL_MS = 25;

    /** The positions of the locks must stay, because an update runs two releases side by side. */
    enum Role {
        PLUGIN(1, 3),
        DAEMON(2, 4);

        private final long active;
        private final long staying;

        Role(long active, long staying) {
            this.active = active;
            this.staying = staying;
        }
    }

    private final FileChannel file;
    private final Role role;

    /** The JVM may forget a lock that is not referenced. */
    private final List<FileLock> held = new CopyOnWriteArrayList<>();

    private @Nullable FileLock staying;
    private boolean isLeaving;

    Succession(Path directory, Role role) throws IOException {
        this.file = FileChannel.open(
                directory.resolve("succession.lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        this.role = role;
    }

    /** Blocks until no other process has this role. */
    void awaitTurn() throws IOException, InterruptedException {
        held.add(lock(role.active));
    }

    /** Announces that this process has all descriptors, so that the other role may exit. */
    synchronized void stay() throws IOException, InterruptedException {
        FileLock deciding = lock(DECIDING);
        try {
            if (!isLeaving && staying == null) {
                staying = lock(role.staying);
            }
        } finally {
            deciding.release();
        }
    }

    /**
     * Blocks until this process can exit without ending a mount.
     *
     * @param isIdle whether it has no descriptors
     */
    void awaitRelief(BooleanSupplier isIdle) throws IOException, InterruptedException {
        while (!tryLeave(isIdle.getAsBoolean())) {
            Thread.sleep(POLL_MS);
        }
    }

    /** Returns whether this process may exit now. If so, the other role no longer relies on it. */
    synchronized boolean tryLeave(boolean isIdle) throws IOException, InterruptedException {
        FileLock deciding = lock(DECIDING);
        try (FileLock unclaimed = tryLock((role == Role.PLUGIN ? Role.DAEMON : Role.PLUGIN).staying)) {
            if (unclaimed != null && !isIdle) {
                return false;
            }
            isLeaving = true;
            if (staying != null) {
                staying.release();
            }
            return true;
        } finally {
            deciding.release();
        }
    }

    private FileLock lock(long position) throws IOException, InterruptedException {
        FileLock lock;
        while ((lock = tryLock(position)) == null) {
            Thread.sleep(POLL_MS);
        }
        return lock;
    }

    private @Nullable FileLock tryLock(long position) throws IOException {
        try {
            return file.tryLock(position, 1, /* shared= */ false);
        } catch (OverlappingFileLockException e) {
            // The other role runs in this JVM.
            return null;
        }
    }

    /** Frees all locks, as the end of the process does. */
    @Override
    public void close() throws IOException {
        file.close();
    }
}
