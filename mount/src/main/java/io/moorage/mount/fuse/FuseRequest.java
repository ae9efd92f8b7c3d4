package io.moorage.mount.fuse;

import com.google.protobuf.ByteString;
import io.moorage.mount.budget.WorkerShare;
import io.moorage.mount.files.Caller;
import io.moorage.mount.files.MountContext;
import io.moorage.mount.linux.Errno;
import io.moorage.mount.linux.FuseConnection;
import io.moorage.mount.linux.PendingSignals;
import io.moorage.mount.remote.ChangeIds.ChangeId;
import io.moorage.mount.remote.MountClient;
import io.moorage.mount.remote.MountClock;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A request of the kernel. One thread handles it; {@link #signal} and {@link #hasGivenUp} may come from others.
 *
 * <p>The kernel reports every signal, also those that programs handle all the time, such as SIGCHLD. Few programs expect EINTR from a
 * file. So a signal ends a request only when the cluster has been away for 10 s, longer than a failover takes.
 *
 * <p>An exclusive mount stands in for a local disk, and a database aborts if fsync gives EINTR. There, only a signal that kills the process
 * ends a write or an fsync; SIGINT and SIGTERM also end other calls. The CSI driver's daemon sees no other process, and its plugin releases
 * a mount whose users were killed.
 */
@NullMarked
final class FuseRequest implements Caller {
    static final int HEADER_BYTES = 40;

    /** Marks the id of a request that the kernel sends again. */
    private static final long RESENT = Long.MIN_VALUE;

    private static final Duration PATIENCE = Duration.ofSeconds(10);

    /** A signalled request ends after this time even if other calls are answered. */
    private static final Duration MAX_PATIENCE = Duration.ofSeconds(60);

    private static final int MAX_NAME_BYTES = 255;

    private final ByteBuffer bytes;
    private final RequestJournal.Entry entry;
    private final FuseConnection device;
    private final MountClient client;
    private final MountClock clock;
    private final boolean isExclusive;
    private final long receivedAt;
    private volatile String awaited = "a thread";
    private boolean reportedAsSlow;
    private volatile boolean signalled;
    private volatile boolean abandoned;
    private @Nullable Runnable beforeBlocking;
    private @Nullable WorkerShare workers;
    private boolean answered;
    private int errno;

    /** The bytes are the header and the arguments, in little-endian order. */
    FuseRequest(ByteBuffer bytes, RequestJournal.Entry entry, FuseConnection device, MountContext mount) {
        this.bytes = bytes;
        this.entry = entry;
        this.device = device;
        this.client = mount.client();
        this.clock = mount.clock();
        this.isExclusive = mount.settings().isExclusive();
        this.receivedAt = clock.nanos();
    }

    static long idOf(long unique) {
        return unique & ~RESENT;
    }

    @Override
    public long id() {
        return idOf(bytes.getLong(8));
    }

    int opcode() {
        return bytes.getInt(4);
    }

    long node() {
        return bytes.getLong(16);
    }

    @Override
    public int pid() {
        return bytes.getInt(32);
    }

    int uid() {
        return bytes.getInt(24);
    }

    int gid() {
        return bytes.getInt(28);
    }

    ByteBuffer bytes() {
        return bytes;
    }

    /** Whether all its bytes are here. The journal stores only the start of a long request. */
    boolean isWhole() {
        return bytes.getInt(0) == bytes.limit();
    }

    /** Returns an argument by its offset in the structure that follows the header. */
    int intAt(int offset) {
        return bytes.getInt(HEADER_BYTES + offset);
    }

    long longAt(int offset) {
        return bytes.getLong(HEADER_BYTES + offset);
    }

    ByteString bytesAt(int offset, int length) {
        return ByteString.copyFrom(bytes.slice(HEADER_BYTES + offset, length));
    }

    /** Returns a C string, without its terminator. */
    ByteString textAt(int offset) {
        int length = 0;
        while (bytes.get(HEADER_BYTES + offset + length) != 0) {
            length++;
        }
        return bytesAt(offset, length);
    }

    /** Returns the offset of what follows a C string. */
    int after(int textOffset) {
        return textOffset + textAt(textOffset).size() + 1;
    }

    /** Returns a name, or fails if no file can have it. */
    String nameAt(int offset) {
        ByteString name = textAt(offset);
        if (name.size() > MAX_NAME_BYTES) {
            throw new Errno(Errno.ENAMETOOLONG);
        }
        if (!name.isValidUtf8()) {
            // The kernel creates a file only after its lookup has failed with ENOENT.
            throw new Errno(opcode() == Opcode.LOOKUP ? Errno.ENOENT : Errno.EILSEQ);
        }
        return name.toStringUtf8();
    }

    void reply(int error, ByteBuffer body) {
        if (!answered) {
            answered = true;
            errno = error;
            device.reply(bytes.getLong(8), errno, body);
            entry.remove();
        }
    }

    void reply(List<ByteBuffer> directParts) {
        if (!answered) {
            answered = true;
            device.reply(bytes.getLong(8), directParts);
            entry.remove();
        }
    }

    boolean isAnswered() {
        return answered;
    }

    /** Of the reply; 0 for success. */
    int errno() {
        return errno;
    }

    long ageNanos() {
        return clock.nanos() - receivedAt;
    }

    @Override
    public MountClock clock() {
        return clock;
    }

    @Override
    public void waitsFor(String what) {
        awaited = what;
    }

    /** Returns what it waits for, or has waited for last. */
    String awaited() {
        return awaited;
    }

    /** Returns true once. */
    synchronized boolean reportAsSlow() {
        boolean isFirst = !reportedAsSlow;
        reportedAsSlow = true;
        return isFirst;
    }

    @Override
    public boolean isMarked() {
        return entry.isSpooled();
    }

    @Override
    public void mark() {
        entry.markSpooled();
    }

    @Override
    public boolean isResent() {
        return entry.isInherited();
    }

    @Override
    public ChangeId changeId(Supplier<ChangeId> newId) {
        return entry.changeId(newId);
    }

    void signal() {
        signalled = true;
    }

    @Override
    public boolean isSignalled() {
        return signalled;
    }

    /** The kernel no longer waits for the answer. */
    void abandon() {
        abandoned = true;
    }

    @Override
    public boolean hasGivenUp() {
        if (!signalled || abandoned) {
            return abandoned;
        }
        return hasWaitedInVain() && (!isExclusive || pid() == 0 || (PendingSignals.of(pid()) & endingSignals()) != 0);
    }

    /** Whether the cluster has been away for longer than a failover takes, or the request has waited for a minute. */
    boolean hasWaitedInVain() {
        long now = clock.nanos();
        return client.failingFor().compareTo(PATIENCE) > 0
                || now - Math.max(receivedAt, client.lastProgress()) > PATIENCE.toNanos()
                || now - receivedAt > MAX_PATIENCE.toNanos();
    }

    private long endingSignals() {
        boolean needsKill = opcode() == Opcode.WRITE || opcode() == Opcode.FSYNC || opcode() == Opcode.FSYNCDIR;
        return PendingSignals.KILL | (needsKill ? 0 : PendingSignals.STOP_REQUESTS);
    }

    /** Notes that the handling thread counts as a worker, and what it must do before it first blocks. */
    void runAs(WorkerShare share, @Nullable Runnable handOver) {
        workers = share;
        beforeBlocking = handOver;
    }

    @Override
    public void willBlock() {
        if (beforeBlocking != null) {
            // If the next reader cannot be started, this thread remains the reader.
            beforeBlocking.run();
            beforeBlocking = null;
        }
    }

    boolean hasHandedOver() {
        return beforeBlocking == null;
    }

    @Override
    public void leaveWorkers() {
        if (workers != null) {
            workers.leave();
            workers = null;
        }
    }
}
