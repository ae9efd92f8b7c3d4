package io.moorage.mount.exclusive;

import com.google.common.collect.Maps;
import io.moorage.mount.files.Caller;
import io.moorage.mount.files.MountContext;
import io.moorage.mount.linux.Errno;
import io.moorage.mount.remote.RemoteErrors;
import io.moorage.mount.remote.Waiter;
import io.moorage.protocol.v1.LogProgress;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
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
    /** The quota or the state directory may have room again once the log is committed. */
    private static final class NoRoom extends RuntimeException {
        private static final long serialVersionUID = 1L;

        final Errno error;

        NoRoom(Errno error) {
            super(null, null, false, false);
            this.error = error;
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

    /** Set within {@link #tryChange}. */
    private boolean mustNotWait;

    /** Set within {@link #replay}. */
    private @Nullable LogRecord replayed;

    CallRunner(MountContext mount, LogSender sender, TreeCache cache) {
        this.mount = mount;
        this.sender = sender;
        this.cache = cache;
    }

    /** Returns the time for a change. The cluster stores the times that it derives in milliseconds. */
    Instant now() {
        synchronized (sender) {
            return replayed == null
                    ? mount.clock().now().truncatedTo(ChronoUnit.MILLIS)
                    : Instant.ofEpochMilli(replayed.step().getTimeMs());
        }
    }

    /** Returns the step that a call repeats; null for a new call. It has the choices that the former daemon has made. */
    @Nullable
    MountRequest replayedStep() {
        return replayed == null ? null : replayed.step();
    }

    /** Runs the call of an inherited record again, for its effect on the cache. */
    void replay(LogRecord record, Runnable call) {
        repeat(mount.background(), waiter -> {}, () -> {
            replayed = record;
            try {
                call.run();
                return true;
            } finally {
                replayed = null;
            }
        });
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
                    if (awaitOutcome(caller, sequence, () -> {}).getError() == MountError.MOUNT_ERROR_UNSPECIFIED) {
                        caller.mark();
                    }
                }
            }
        }
        return caller.isMarked();
    }

    <T> T read(Waiter waiter, Supplier<T> call) {
        return repeat(waiter, sender::awaitReadable, call);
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
                    mount.warnings().accept(full.error.reason());
                    throw full.error;
                }
                sender.refresh(waiter);
                hasAskedForRoom = true;
            }
        }
    }

    /** Runs a call, unless it would have to wait. The log may exceed its limits for it. */
    boolean tryChange(Runnable call) {
        synchronized (sender) {
            sender.checkNotRefused();
            if (!sender.isCurrent() || hasTrial() || !sender.hasRoom(2)) {
                return false;
            }
            mustNotWait = true;
            try {
                call.run();
                return true;
            } catch (TreeCache.Missing | NoRoom needsWait) {
                return false;
            } finally {
                mustNotWait = false;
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
            sender.awaitReadable(waiter);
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
        if (replayed != null) {
            change.isTentative = replayed.header.isTentative();
            apply(replayed, change, effect);
            return MountResponse.getDefaultInstance();
        }
        if (change.isTentative && mustNotWait) {
            throw new TreeCache.Missing(waiter -> {});
        }
        checkQuota(change);
        LogRecord record = append(caller == null || change.isRepeatable ? 0 : caller.id(), change);
        Map<Node, Long> changedBefore =
                change.isTentative ? Maps.toMap(change.touched, node -> node.changedBy) : Map.of();
        reserve(record, change.entries, change.bytes);
        apply(record, change, effect);
        MountResponse outcome = MountResponse.getDefaultInstance();
        if (change.isTentative) {
            outcome = awaitOutcome(Objects.requireNonNull(caller), record.sequence(), () -> {
                changedBefore.forEach((node, sequence) -> node.changedBy = sequence);
                reservedEntries -= change.entries;
                reservedBytes -= change.bytes;
            });
            RemoteErrors.check(outcome, mount.warnings());
        }
        if (caller != null && !change.isRepeatable) {
            caller.mark();
        }
        return outcome;
    }

    private LogRecord append(long requestId, Change change) {
        try {
            return sender.append(
                    new LogRecord.Header(
                            sender.log().last() + 1, requestId, change.step.build(), change.isTentative, change.hasKey),
                    change.data);
        } catch (IOException e) {
            throw new NoRoom(ParkedWrites.diskFull(mount.directory(), e));
        }
    }

    private static void apply(LogRecord record, Change change, BiConsumer<LogRecord, MountResponse> effect) {
        change.touched.forEach(node -> node.changedBy = record.sequence());
        if (change.isTentative) {
            record.whenCommitted(outcome -> {
                if (outcome.getError() == MountError.MOUNT_ERROR_UNSPECIFIED) {
                    effect.accept(record, outcome);
                }
            });
        } else {
            effect.accept(record, MountResponse.getDefaultInstance());
        }
    }

    private MountResponse awaitOutcome(Waiter waiter, long sequence, Runnable onRetraction) {
        isTrying = true;
        try {
            sender.awaitTrial(waiter, sequence, onRetraction);
            return sender.progress().getOutcome();
        } finally {
            isTrying = false;
            sender.notifyAll();
        }
    }

    private NoRoom quotaFull(String field) {
        return new NoRoom(new Errno(
                Errno.EDQUOT,
                "volume '" + mount.settings().volume() + "' is full: delete something or raise " + field));
    }

    /** Whether the quota is known to have room for more entries. */
    boolean hasRoomFor(long entries) {
        LogProgress room = sender.progress();
        return !room.hasFreeEntries() || reservedEntries + entries <= room.getFreeEntries();
    }

    private void checkQuota(Change change) {
        LogProgress room = sender.progress();
        if (change.bytes > 0 && room.hasFreeBytes() && reservedBytes + change.bytes > room.getFreeBytes()) {
            throw quotaFull("quota.bytes");
        }
        if (change.entries > 0 && !hasRoomFor(change.entries)) {
            throw quotaFull("quota.entries");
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
