package io.moorage.mount.exclusive;

import io.moorage.mount.files.Caller;
import io.moorage.mount.files.MountContext;
import io.moorage.mount.linux.Errno;
import io.moorage.mount.remote.RemoteErrors;
import io.moorage.mount.remote.Waiter;
import io.moorage.protocol.v1.LogProgress;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountResponse;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs the calls of an exclusive mount under its lock, and logs their changes. Thread-safe.
 *
 * <p>A call first checks everything, which may throw {@link TreeCache.Missing} and begin again, and then calls {@link #log} once. The
 * daemon acknowledges a change before its commit, so the checks must refuse all that the cluster would. Where they cannot, the change is
 * <em>tentative</em>: it is the last record until the cluster has answered, and only then has its effect on the cache.
 *
 * <p>The quota is checked by arithmetic: what the cluster has reported, less the growth of all uncommitted records.
 */
@NullMarked
final class CallRunner {
    /** The quota may have room again once deletions are committed, or because it was raised. */
    private static final class NoRoom extends RuntimeException {
        private static final long serialVersionUID = 1L;

        final String field;

        NoRoom(String field) {
            super(null, null, false, false);
            this.field = field;
        }
    }

    /** The kernel sends the calls of a former daemon again at once. One that does not come in this time was answered. */
    private static final long INHERITANCE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private record Trial(long call, long sequence, long inheritedAt) {}

    private final MountContext mount;
    private final LogSender sender;
    private final TreeCache cache;
    private long reservedEntries;
    private long reservedBytes;

    /** The call of the last tentative change has not marked its outcome yet. */
    private boolean isTrying;

    /** The same for a call that a former daemon has left. */
    private @Nullable Trial inheritedTrial;

    CallRunner(MountContext mount, LogSender sender, TreeCache cache) {
        this.mount = mount;
        this.sender = sender;
        this.cache = cache;
    }

    /** Returns the time for a change. The cluster stores the times that it derives in milliseconds. */
    Instant now() {
        return mount.clock().now().truncatedTo(ChronoUnit.MILLIS);
    }

    /** For each call that a former daemon has left: whether that has logged its change, perhaps without marking the call. */
    boolean inherit(long requestId) {
        synchronized (sender) {
            LogRecord.Header last = sender.log().newest();
            if (last == null || last.requestId() != requestId) {
                return false;
            }
            inheritedTrial = last.isTentative()
                    ? new Trial(requestId, last.sequence(), mount.clock().nanos())
                    : null;
            return !last.isTentative();
        }
    }

    /** Whether the change of a call has taken effect under a former daemon. */
    boolean wasDone(Caller caller) {
        if (caller.isResent()) {
            synchronized (sender) {
                if (inheritedTrial != null && caller.id() == inheritedTrial.call) {
                    long sequence = inheritedTrial.sequence;
                    // The call has come, so later changes wait for it however long the cluster takes.
                    inheritedTrial = null;
                    if (awaitOutcome(caller, sequence).getError() == MountError.MOUNT_ERROR_UNSPECIFIED) {
                        caller.mark();
                    }
                }
            }
        }
        return caller.isMarked();
    }

    <T> T read(Waiter waiter, Supplier<T> call) {
        return repeat(waiter, sender::awaitCurrent, call);
    }

    <T> T change(Waiter waiter, Supplier<T> call) {
        return repeat(waiter, this::awaitTurn, call);
    }

    /** As {@link #change}, without a result. */
    void run(Waiter waiter, Runnable call) {
        change(waiter, () -> {
            call.run();
            return true;
        });
    }

    private <T> T repeat(Waiter waiter, Consumer<Waiter> admission, Supplier<T> call) {
        boolean hasAskedForRoom = false;
        while (true) {
            try {
                synchronized (sender) {
                    admission.accept(waiter);
                    T result = call.get();
                    cache.makeRoom();
                    return result;
                }
            } catch (TreeCache.Missing missing) {
                missing.load.accept(waiter);
            } catch (NoRoom full) {
                if (hasAskedForRoom) {
                    String reason = "volume '" + mount.settings().volume() + "' is full: delete something or raise "
                            + full.field;
                    mount.warnings().accept(reason);
                    throw new Errno(Errno.EDQUOT, reason);
                }
                sender.refresh(waiter);
                hasAskedForRoom = true;
            }
        }
    }

    /** Runs a call that has no tentative change, unless it would have to wait. The log may exceed its limits for it. */
    boolean tryChange(Runnable call) {
        synchronized (sender) {
            if (!sender.isCurrent() || hasTrial() || !sender.hasRoom(2)) {
                return false;
            }
            sender.checkNotRefused();
            try {
                call.run();
                return true;
            } catch (TreeCache.Missing | NoRoom needsWait) {
                return false;
            }
        }
    }

    private boolean hasTrial() {
        LogRecord.Header last = sender.log().newest();
        return isTrying
                || (last != null
                        && last.isTentative()
                        && last.sequence() > sender.log().committed())
                || (inheritedTrial != null && mount.clock().nanos() - inheritedTrial.inheritedAt < INHERITANCE_NANOS);
    }

    private void awaitTurn(Waiter waiter) {
        if (!cache.makeRoom()) {
            sender.drainAll(waiter);
        }
        do {
            sender.awaitCurrent(waiter);
            sender.checkNotRefused();
            sender.awaitRoom(waiter);
            if (hasTrial()) {
                waiter.waitsFor("a change that the cluster has to check");
                waiter.await(sender, () -> !hasTrial(), Waiter.SLICE_MS);
            }
        } while (hasTrial() || !sender.isCurrent() || !sender.hasRoom(1));
    }

    /**
     * Logs a change, and applies its effect to the cache. Returns its outcome.
     *
     * @param caller null for a change that no call waits for
     */
    MountResponse log(@Nullable Caller caller, Change change, BiConsumer<LogRecord, MountResponse> effect) {
        checkQuota(change);
        long requestId = caller == null || change.isRepeatable ? 0 : caller.id();
        LogRecord record = sender.append(
                new LogRecord.Header(
                        sender.log().last() + 1, requestId, change.step.build(), change.isTentative, change.hasKey),
                change.data);
        change.touched.forEach(node -> node.changedBy = record.sequence());
        reserve(record, change.entries, change.bytes);
        if (change.isTentative) {
            record.whenCommitted(outcome -> {
                if (outcome.getError() == MountError.MOUNT_ERROR_UNSPECIFIED) {
                    effect.accept(record, outcome);
                }
            });
        } else {
            effect.accept(record, MountResponse.getDefaultInstance());
        }
        MountResponse outcome = change.isTentative
                ? RemoteErrors.check(awaitOutcome(Objects.requireNonNull(caller), record.sequence()), mount.warnings())
                : MountResponse.getDefaultInstance();
        if (caller != null && !change.isRepeatable) {
            caller.mark();
        }
        return outcome;
    }

    private MountResponse awaitOutcome(Waiter waiter, long sequence) {
        isTrying = true;
        try {
            sender.awaitCommit(waiter, sequence);
            return sender.progress().getOutcome();
        } finally {
            isTrying = false;
            sender.notifyAll();
        }
    }

    private void checkQuota(Change change) {
        LogProgress room = sender.progress();
        if (change.bytes > 0 && room.hasFreeBytes() && reservedBytes + change.bytes > room.getFreeBytes()) {
            throw new NoRoom("quota.bytes");
        }
        if (change.entries > 0 && room.hasFreeEntries() && reservedEntries + change.entries > room.getFreeEntries()) {
            throw new NoRoom("quota.entries");
        }
    }

    private void reserve(LogRecord record, long entries, long bytes) {
        if (entries > 0 || bytes > 0) {
            reservedEntries += entries;
            reservedBytes += bytes;
            record.whenCommitted(outcome -> {
                reservedEntries -= entries;
                reservedBytes -= bytes;
            });
        }
    }
}
