package io.moorage.mount.budget;

import io.moorage.mount.linux.KernelMounts;
import io.moorage.mount.remote.MountClock;
import io.moorage.mount.remote.ResponseMemory;
import io.moorage.protocol.DaemonThreads;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * The limits that keep a daemon within 400 MiB. Beside what is listed here, it has a heap of 128 MiB, about 200 KiB for each blocked
 * thread, and the JVM's own 70 MiB. Thread-safe.
 */
@NullMarked
public final class DaemonBudget {
    /** Writers wait while the spools of all mounts have more than this. The spool is in files, not in memory. */
    public static final long SPOOL_BYTES = 256L << 20;

    /** How far one call of a read-ahead gets ahead of its reader. */
    public static final int READ_AHEAD_BYTES = 4 << 20;

    private static final int MAX_OPEN_FILES = 65_536;
    private static final int MAX_SHARED_WORKERS = 128;
    private static final int MAX_LOCK_WAITERS = 128;

    private final Executor threads;
    private final MountClock clock;
    private final BufferPool requests = new BufferPool(4, KernelMounts.MAX_TRANSFER_BYTES + 4096);
    private final BufferPool replies = new BufferPool(16, KernelMounts.MAX_TRANSFER_BYTES);
    private final BufferPool segments = new BufferPool(16, READ_AHEAD_BYTES);
    private final ResponseMemory responses = new ResponseMemory();
    private final Semaphore workers = new Semaphore(MAX_SHARED_WORKERS);
    private final Semaphore lockWaiters = new Semaphore(MAX_LOCK_WAITERS);
    private final AtomicInteger openFiles = new AtomicInteger();
    private final AtomicInteger exclusiveMounts = new AtomicInteger();
    private final AtomicLong spooledBytes = new AtomicLong();

    public DaemonBudget() {
        this(
                new ThreadPoolExecutor(
                        0,
                        Integer.MAX_VALUE,
                        20,
                        TimeUnit.SECONDS,
                        new SynchronousQueue<>(),
                        DaemonThreads.named("mount")),
                MountClock.SYSTEM);
    }

    /** The executor must not run a task within {@code execute}. */
    public DaemonBudget(Executor threads, MountClock clock) {
        this.threads = threads;
        this.clock = clock;
    }

    public MountClock clock() {
        return clock;
    }

    /** Has no limit of its own: each user bounds its tasks, most by a {@link WorkerShare}. */
    public Executor threads() {
        return threads;
    }

    public WorkerShare newShare(int maxThreads) {
        return new WorkerShare(threads, workers, maxThreads);
    }

    /** For requests of the kernel. A thread must not wait for the cluster while it has one. */
    public BufferPool requests() {
        return requests;
    }

    /** For reads that were not foreseen. A thread takes one when the response has begun. */
    public BufferPool replies() {
        return replies;
    }

    public BufferPool segments() {
        return segments;
    }

    public ResponseMemory responses() {
        return responses;
    }

    public Semaphore lockWaiters() {
        return lockWaiters;
    }

    public AtomicLong spooledBytes() {
        return spooledBytes;
    }

    /** Counts the exclusive mounts, which share their part of the heap equally. */
    public AtomicInteger exclusiveMounts() {
        return exclusiveMounts;
    }

    /** Returns what one exclusive mount gets of an amount for all. */
    public long exclusiveShareOf(long bytes) {
        return bytes / Math.max(1, exclusiveMounts.get());
    }

    /** Counts open files and owners of locks. */
    public AtomicInteger openFiles() {
        return openFiles;
    }

    public boolean hasRoomForOpenFile() {
        return openFiles.get() < MAX_OPEN_FILES;
    }
}
