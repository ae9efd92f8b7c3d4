package io.moorage.client.pins;

import com.google.common.base.Throwables;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.PinResult;
import io.moorage.protocol.v1.ReleasePin;
import io.moorage.protocol.v1.RenewPin;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, shares, renews and releases this process's pins of the kind READER. A pin is renewed every 25 s, and expires after 90 s if the
 * process dies. It keeps a whole state of a volume, so a crowd of readers needs only a few. Thread-safe.
 */
@NullMarked
public final class ReaderPins {
    private static final Logger LOG = LoggerFactory.getLogger(ReaderPins.class);
    private static final long TTL_MS = Duration.ofSeconds(90).toMillis();
    private static final long RENEWAL_NANOS = Duration.ofSeconds(25).toNanos();
    private static final long RETRY_NANOS = Duration.ofSeconds(1).toNanos();

    /** A pin that was not renewed for so long may soon expire. */
    private static final long TRUST_NANOS = Duration.ofSeconds(60).toNanos();

    /** An older pin takes no more readers. Otherwise overlapping reads would keep its state for ever. */
    private static final long SHARING_NANOS = Duration.ofSeconds(30).toNanos();

    /** How long a shared pin without readers waits for the next one. */
    private static final long LINGER_NANOS = Duration.ofSeconds(2).toNanos();

    private static final CallOptions CALL = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(5));

    /** Applies a command on pins, and blocks until then. */
    interface Commands {
        PinResult submit(VolumeRef volume, Command.Builder command, CallOptions options);
    }

    /** @param asOfVersion 0: the present state */
    private record State(VolumeRef volume, long asOfVersion) {}

    private final Commands commands;
    private final Executor threads;
    private final LongSupplier nanoTime;
    private final Set<Held> held = ConcurrentHashMap.newKeySet();

    /** The pin that readers of a state join, or its creation while that is under way. */
    private final Map<State, CompletableFuture<Held>> newest = new ConcurrentHashMap<>();

    /** @param threads must start each task at once */
    ReaderPins(Commands commands, Executor threads, LongSupplier nanoTime) {
        this.commands = commands;
        this.threads = threads;
        this.nanoTime = nanoTime;
    }

    long nowNanos() {
        return nanoTime.getAsLong();
    }

    /**
     * Creates a pin that only the caller uses.
     *
     * @param asOfVersion 0: the present state
     */
    Held create(VolumeRef volume, long asOfVersion, CallOptions options) {
        return create(new State(volume, asOfVersion), 0, options);
    }

    private Held create(State state, long lingerNanos, CallOptions options) {
        long sentNanos = nowNanos();
        CreatePin.Builder create = CreatePin.newBuilder()
                .setName("reader-" + UUID.randomUUID())
                .setKind(PinKind.PIN_KIND_READER)
                .setAsOfVersion(state.asOfVersion())
                .setTtlMs(TTL_MS);
        PinResult result = commands.submit(state.volume(), Command.newBuilder().setCreatePin(create), options);
        Held pin = new Held(state.volume(), result, sentNanos, lingerNanos);
        held.add(pin);
        return pin;
    }

    /**
     * Joins or creates a pin that is not older than an entry. The entry may have been replaced before that pin.
     *
     * @param asOfVersion the earlier state in which the entry was found; 0: the present one
     * @throws MoorageException COMPACTED if that state is not retained; UNAVAILABLE if the group has not answered within 5 s
     */
    Held share(VolumeRef volume, Entry entry, long asOfVersion) {
        State state = new State(volume, asOfVersion);
        while (true) {
            CompletableFuture<Held> own = new CompletableFuture<>();
            CompletableFuture<Held> other = newest.putIfAbsent(state, own);
            if (other == null) {
                try {
                    own.complete(create(state, LINGER_NANOS, CALL));
                } catch (RuntimeException | Error e) {
                    newest.remove(state, own);
                    own.completeExceptionally(e);
                }
                return await(own);
            }
            Held pin = await(other);
            if (pin.version() >= Math.max(entry.getVersion(), entry.getCurrentSince()) && pin.tryJoin()) {
                return pin;
            }
            newest.remove(state, other);
        }
    }

    private static Held await(CompletableFuture<Held> creation) {
        try {
            return creation.join();
        } catch (CompletionException e) {
            Throwables.throwIfUnchecked(creation.exceptionNow());
            throw e;
        }
    }

    /** Starts the renewals and releases that are due. Does not block. */
    void step() {
        held.forEach(Held::step);
        newest.values()
                .removeIf(creation -> creation.state() == CompletableFuture.State.SUCCESS
                        && creation.resultNow().hasEnded());
    }

    /** A pin. Each of its users releases it once. */
    public final class Held {
        private final VolumeRef volume;
        private final PinResult result;
        private final long createdNanos;
        private final long lingerNanos;

        @GuardedBy("this")
        private int users = 1;

        @GuardedBy("this")
        private long releasedNanos;

        /** When the last command was sent that has set the expiry. */
        @GuardedBy("this")
        private long renewedNanos;

        @GuardedBy("this")
        private long attemptNanos;

        @GuardedBy("this")
        private boolean isRenewing;

        private volatile boolean hasEnded;

        private Held(VolumeRef volume, PinResult result, long createdNanos, long lingerNanos) {
            this.volume = volume;
            this.result = result;
            this.createdNanos = createdNanos;
            this.lingerNanos = lingerNanos;
            this.renewedNanos = createdNanos;
            this.attemptNanos = createdNanos;
        }

        PinResult result() {
            return result;
        }

        public long version() {
            return result.getPin().getVersion();
        }

        /** Whether the pin was released, or the group has lost it. */
        boolean hasEnded() {
            return hasEnded;
        }

        /** Whether the pin is known to last for another 30 s. */
        synchronized boolean isTrusted() {
            return !hasEnded && nowNanos() - renewedNanos < TRUST_NANOS;
        }

        private synchronized boolean tryJoin() {
            if (hasEnded || nowNanos() - createdNanos >= SHARING_NANOS) {
                return false;
            }
            users++;
            return true;
        }

        /** Does not wait for the group. */
        public synchronized void release() {
            users--;
            releasedNanos = nowNanos();
        }

        private synchronized void step() {
            long nowNanos = nowNanos();
            if (users == 0 && nowNanos - releasedNanos >= lingerNanos) {
                end();
                ReleasePin.Builder release =
                        ReleasePin.newBuilder().setName(result.getPin().getName());
                threads.execute(() -> send(Command.newBuilder().setReleasePin(release)));
            } else if (!isRenewing
                    && nowNanos - renewedNanos >= RENEWAL_NANOS
                    && nowNanos - attemptNanos >= RETRY_NANOS) {
                isRenewing = true;
                attemptNanos = nowNanos;
                threads.execute(this::renew);
            }
        }

        private void end() {
            hasEnded = true;
            held.remove(this);
        }

        private void renew() {
            boolean isRenewed = false;
            try {
                RenewPin.Builder renew =
                        RenewPin.newBuilder().setName(result.getPin().getName()).setTtlMs(TTL_MS);
                isRenewed = send(Command.newBuilder().setRenewPin(renew));
            } finally {
                synchronized (this) {
                    renewedNanos = isRenewed ? attemptNanos : renewedNanos;
                    isRenewing = false;
                }
            }
        }

        /** Returns whether the group has applied the command. */
        private boolean send(Command.Builder command) {
            try {
                commands.submit(volume, command, CALL);
                return true;
            } catch (MoorageException e) {
                LOG.debug("cannot renew or release a reader's pin in volume {}: {}", volume.name(), e.getMessage());
                if (e.code() == ErrorCode.ERROR_CODE_NOT_FOUND) {
                    end();
                }
                return false;
            }
        }
    }
}
