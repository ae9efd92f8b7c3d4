package io.moorage.mount.exclusive;

import io.moorage.mount.budget.DaemonBudget;
import io.moorage.mount.files.MountContext;
import io.moorage.mount.linux.Errno;
import io.moorage.mount.remote.MountClient;
import io.moorage.mount.remote.Waiter;
import io.moorage.mount.state.MountCounters.Value;
import io.moorage.protocol.Reasons;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.LogProgress;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits the {@link ChangeLog} of a mount, one {@link Batch} at a time. Thread-safe; its monitor is the lock of the whole package.
 *
 * <p>The log is in one of four states:
 *
 * <ul>
 *   <li><em>Recovering</em>, in a new daemon: calls wait until the cluster has the inherited records, because the cache knows none.
 *   <li><em>Flowing</em>: a batch leaves when a call waits for it, when it is large, or when its first record is 300 ms old.
 *   <li><em>Refused</em>: the cluster does not take the first record, so it cannot take any. It is tried again every 2 s.
 *   <li><em>Lost</em>, a terminal state: the session has ended. The records go to the {@link RefusedLogs}, and all calls fail.
 * </ul>
 */
@NullMarked
final class LogSender implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(LogSender.class);

    private static final long MAX_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(300);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final int DUE_RECORDS = 256;
    private static final int DUE_BYTES = 4 << 20;

    /** For the records of all mounts. It allows fewer creations than a session has unused ids. */
    private static final int HEAP_BYTES = 3 << 20;

    private static final int MAX_STORED_BYTES = 2 * StoreLimits.MAX_MOUNT_WRITE_BYTES;

    /** Answers stop this long before the lease can end, so that the kernel's caches have expired by then. */
    private static final int LEASE_MARGIN_SECONDS = 30;

    private final MountContext mount;
    private final ChangeLog log;
    private final long inheritedEnd;
    private LogProgress progress = LogProgress.getDefaultInstance();

    /** The last record that a call waits for. */
    private long wanted;

    private boolean isAttemptWanted;
    private boolean isSending;
    private long startedAttempts;

    /** The number of the last attempt that succeeded; 0 while recovering. */
    private long answeredAttempt;

    /** After a refusal only one change is sent, because the bytes of a later one may have caused it. */
    private boolean isCautious;

    /** Follows what the cluster takes of a batch. Under a rate limit, the bytes of the other changes would be sent again and again. */
    private int maxChanges = StoreLimits.MAX_BATCH_CHANGES;

    private @Nullable Errno refusal;
    private long refusedAt;
    private long countedBytes;
    private long lostBytes;
    private boolean mayHaveLostChanges;

    /** A call has come without a session. Only that tells a daemon whose state directory was wiped that the mount is not new. */
    private boolean hasFailedACall;

    /** What has become of the records that were given up; empty if there are none. */
    private String loss = "";

    LogSender(MountContext mount) throws IOException {
        this.mount = mount;
        this.log =
                new ChangeLog(mount.directory(), mount.counters(), mount.clock().nanos());
        this.inheritedEnd = log.last();
        countBytes();
        mount.lease().onProgress(this::renewed);
    }

    /** Must be used under this monitor. */
    ChangeLog log() {
        return log;
    }

    /** Returns the cluster's report as of {@link ChangeLog#committed}. */
    synchronized LogProgress progress() {
        return progress;
    }

    /** Learns of a changed quota. */
    private synchronized void renewed(LogProgress report) {
        if (report.getApplied() == log.committed()) {
            progress = report;
        }
    }

    private boolean hasSession() {
        return mount.lease().current() != 0;
    }

    private boolean isRecovered() {
        return answeredAttempt > 0 && log.committed() >= inheritedEnd;
    }

    /** Whether the cache may answer: it has all records, and no other writer can have taken the directory. */
    synchronized boolean isCurrent() {
        return isRecovered() && mount.lease().remainingSeconds() > LEASE_MARGIN_SECONDS;
    }

    synchronized void awaitCurrent(Waiter waiter) {
        if (!isRecovered()) {
            await(waiter, inheritedEnd, 0);
        }
        if (!isCurrent()) {
            waiter.waitsFor("the renewal of the mount's lease");
            waiter.await(this, () -> isCurrent() || !hasSession());
        }
        checkSession();
    }

    private void checkSession() {
        if (!hasSession()) {
            hasFailedACall = true;
            throw new Errno(Errno.EIO, lostLease());
        }
    }

    private boolean isLost() {
        return !hasSession() && (hasFailedACall || knowsKernel());
    }

    private boolean knowsKernel() {
        return mount.counters().get(Value.KERNEL_MINOR) != 0;
    }

    private static String lostLease() {
        return "the exclusive mount has lost its lease or its state directory, and all calls fail; mount it again";
    }

    /** Fails with the errno of the refusal that has stopped the log. */
    synchronized void checkNotRefused() {
        if (refusal != null) {
            throw refusal;
        }
    }

    /** Whether the log is below a multiple of its limits. */
    synchronized boolean hasRoom(int factor) {
        long othersBytes = mount.budget().spooledBytes().get() - countedBytes;
        long maxBytes = Math.min(MAX_STORED_BYTES, Math.max(DUE_BYTES, DaemonBudget.SPOOL_BYTES - othersBytes));
        return log.heapBytes() < factor * mount.budget().exclusiveShareOf(HEAP_BYTES)
                && log.storedBytes() < factor * maxBytes;
    }

    synchronized void awaitRoom(Waiter waiter) {
        while (!hasRoom(1)) {
            drain(waiter, log.committed() + 1);
        }
    }

    synchronized LogRecord append(LogRecord.Header header, ByteBuffer data) {
        try {
            LogRecord record = log.append(header, data, mount.clock().nanos());
            countBytes();
            startIfDue();
            return record;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot append to the log in " + mount.directory(), e);
        }
    }

    private void countBytes() {
        mount.budget().spooledBytes().addAndGet(log.storedBytes() - countedBytes);
        countedBytes = log.storedBytes();
    }

    /** Waits until the records up to a number are committed. Fails if the cluster refuses one. */
    synchronized void drain(Waiter waiter, long sequence) {
        await(waiter, sequence, 0);
    }

    /** As {@link #drain}, but outlasts a refusal: a call must not fail while its own record may still be applied. */
    synchronized void awaitCommit(Waiter waiter, long sequence) {
        wanted = Math.max(wanted, sequence);
        startIfDue();
        waiter.waitsFor("the commit of its change");
        waiter.await(this, () -> (log.committed() >= sequence && answeredAttempt > 0) || !hasSession());
        checkSession();
    }

    synchronized void drainAll(Waiter waiter) {
        await(waiter, log.last(), 0);
    }

    /** As {@link #drainAll}, and also waits for a new {@link #progress}. */
    synchronized void refresh(Waiter waiter) {
        await(waiter, log.last(), startedAttempts);
    }

    private void await(Waiter waiter, long sequence, long afterAttempt) {
        BooleanSupplier isDone = () -> log.committed() >= sequence && answeredAttempt > afterAttempt;
        if (!isDone.getAsBoolean()) {
            Errno known = refusal;
            wanted = Math.max(wanted, sequence);
            isAttemptWanted |= known != null || (afterAttempt > 0 && answeredAttempt <= afterAttempt);
            startIfDue();
            waiter.waitsFor("the commit of earlier changes");
            waiter.await(
                    this, () -> isDone.getAsBoolean() || !hasSession() || (refusal != null && !refusal.equals(known)));
        }
        checkSession();
        if (!isDone.getAsBoolean()) {
            checkNotRefused();
        }
    }

    synchronized void tick() {
        startIfDue();
        if (isLost() && !isSending && loss.isEmpty()) {
            setAside(lostLease());
        }
    }

    private boolean isDue() {
        long now = mount.clock().nanos();
        if (!hasSession() || mount.background().hasGivenUp()) {
            return false;
        }
        if (refusal != null) {
            return isAttemptWanted || now - refusedAt >= RETRY_NANOS;
        }
        return isAttemptWanted
                || !isRecovered()
                || wanted > log.committed()
                || log.records().size() >= DUE_RECORDS
                || log.storedBytes() >= DUE_BYTES
                || log.ageNanos(now) >= MAX_AGE_NANOS;
    }

    private void startIfDue() {
        if (!isSending && isDue()) {
            isSending = true;
            mount.budget().threads().execute(this::sendWhileDue);
        }
    }

    private void sendWhileDue() {
        for (Batch batch = nextBatch(); batch != null; batch = nextBatch()) {
            try {
                long session = mount.lease().current();
                MountClient.Payload bytes = batch.length() == 0 ? null : batch;
                accept(
                        batch,
                        mount.lease()
                                .send(mount.background(), session, batch.request(), bytes)
                                .getProgress());
            } catch (Errno e) {
                refuse(batch, e);
            } catch (IOException | RuntimeException e) {
                LOG.error("Cannot send the log in {}", mount.directory(), e);
                refuse(batch, new Errno(Errno.EIO, Reasons.of(e)));
            }
        }
    }

    private synchronized @Nullable Batch nextBatch() {
        isSending = isDue();
        notifyAll();
        if (!isSending) {
            return null;
        }
        isAttemptWanted = false;
        startedAttempts++;
        return new Batch(log.records(), isCautious ? 1 : maxChanges);
    }

    private synchronized void accept(Batch batch, LogProgress report) throws IOException {
        if (report.getApplied() < log.committed() || report.getApplied() > log.last()) {
            giveUp("the cluster is at change " + report.getApplied() + ", but the mount's log at " + log.committed());
            return;
        }
        if (batch.changes() > 0 && report.getApplied() == log.committed()) {
            throw new Errno(Errno.EIO, "the cluster has ignored it");
        }
        progress = report;
        int taken = batch.changesUpTo(report.getApplied());
        maxChanges = Math.min(
                StoreLimits.MAX_BATCH_CHANGES, 2 * (taken < batch.changes() ? Math.max(1, taken) : maxChanges));
        log.commit(report.getApplied(), report.getOutcome());
        countBytes();
        if (log.isDamaged() && log.records().isEmpty()) {
            giveUp("the mount's log is damaged after change " + log.committed());
            return;
        }
        answeredAttempt = startedAttempts;
        if (refusal != null) {
            mount.warnings().accept("the cluster takes the mount's changes again; none was lost");
        }
        refusal = null;
        isCautious = false;
    }

    /** Programs have seen changes that the cluster will never have. */
    private void giveUp(String reason) {
        mount.warnings().accept(reason);
        mount.lease().abandon();
    }

    private synchronized void refuse(Batch batch, Errno cause) {
        isCautious = true;
        if (batch.changes() > 1 || !hasSession() || mount.background().hasGivenUp()) {
            return;
        }
        // Other numbers, such as ENOENT, would tell a program something untrue about the file of its own call.
        int errno = cause.number() == Errno.EDQUOT || cause.number() == Errno.ENOSPC ? cause.number() : Errno.EIO;
        refusal = new Errno(
                errno,
                "the cluster refuses a change that a program has made earlier (" + cause.reason()
                        + "); the mount keeps it and tries again, and until then new changes and fsync fail");
        refusedAt = mount.clock().nanos();
        mount.warnings().accept(refusal.reason());
    }

    private void setAside(String reason) {
        long count = log.unconfirmed();
        mayHaveLostChanges = count > 0 || !knowsKernel();
        lostBytes += log.storedBytes();
        loss = reason;
        if (count > 0) {
            loss += "; " + count + " changes may not have reached the cluster, and "
                    + RefusedLogs.keep(mount.directory(), log, mount.settings().source() + ": " + reason);
            countBytes();
        }
        mount.warnings().accept(loss);
    }

    /** Returns why changes fail, or have been lost; empty if they flow. */
    synchronized String problem() {
        return loss.isEmpty() && refusal != null ? refusal.reason() : loss;
    }

    /** Returns what has become of the changes that were given up; empty if the cluster has all. */
    synchronized String loss() {
        return mayHaveLostChanges ? loss : "";
    }

    synchronized long unsentBytes() {
        return log.storedBytes();
    }

    synchronized Duration unsentAge() {
        return Duration.ofNanos(log.ageNanos(mount.clock().nanos()));
    }

    synchronized long lostBytes() {
        return lostBytes;
    }

    /** For a mount that has ended. */
    @Override
    public synchronized void close() throws IOException {
        if (loss.isEmpty() && (isLost() || log.unconfirmed() > 0)) {
            setAside(isLost() ? lostLease() : "the mount has ended before the cluster took all its changes");
        }
        log.close();
    }
}
