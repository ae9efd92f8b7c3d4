package io.moorage.client.pins;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.moorage.client.MoorageException;
import io.moorage.client.VersionedStore;
import io.moorage.client.VolumeRef;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.VersionSelector;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Protects the entry of one reader, by how long the read lasts. Thread-safe.
 *
 * <ol>
 *   <li>In its first second a read relies on {@code extents.reader-grace}, and costs nothing.
 *   <li>Then it takes a pin, and checks that the pinned state has the entry. From there on it can follow extents that move.
 *   <li>The entry may have been replaced before the pin, or the group may have no leader. So while no pin is known to cover the entry, the
 *       read asks the replicas of its extents for {@link GraceRenewals}.
 * </ol>
 */
@NullMarked
public final class OpenRead {
    private static final Logger LOG = LoggerFactory.getLogger(OpenRead.class);
    private static final long PIN_AFTER_NANOS = Duration.ofSeconds(1).toNanos();

    /** A healthy group has made the pin by then, so most long reads renew no grace. */
    private static final long RENEW_AFTER_NANOS = Duration.ofMillis(1500).toNanos();

    private static final long RETRY_NANOS = Duration.ofSeconds(5).toNanos();

    /** Reads the key again. */
    public interface Lookup {
        /**
         * Returns the default instance if there is no such entry.
         *
         * @param asOfVersion 0: the present state
         */
        Entry find(VersionSelector version, long asOfVersion, boolean metadataOnly);
    }

    private enum Phase {
        /** The read needs a pin, or has not checked its pin yet. */
        WAITING,
        /** A thread takes and checks the pin. Any other phase may follow. */
        PINNING,
        /** The entry is current in the pinned state. The read waits again if the pin ends. */
        COVERED,
        /** No pinned state shows the entry. The read keeps its pin only if the entry is a noncurrent version, whose bytes a pin retains. */
        UNCOVERED
    }

    private final VolumeRef volume;
    private final long asOfVersion;
    private final Lookup lookup;
    private final ReaderPins pins;
    private final Consumer<OpenRead> onClose;
    private final long openedNanos;

    /** The entry with the latest known places of its extents. */
    private volatile Entry entry;

    @GuardedBy("this")
    private ReaderPins.@Nullable Held pin;

    @GuardedBy("this")
    private Phase phase = Phase.WAITING;

    @GuardedBy("this")
    private boolean isClosed;

    @GuardedBy("this")
    private long pinAtNanos;

    @GuardedBy("this")
    private long graceRenewedNanos;

    /**
     * @param asOfVersion the earlier state in which the entry was found; 0: the present one
     * @param pin passes to this read
     */
    OpenRead(
            VolumeRef volume,
            Entry entry,
            long asOfVersion,
            ReaderPins.@Nullable Held pin,
            Lookup lookup,
            ReaderPins pins,
            Consumer<OpenRead> onClose) {
        this.volume = volume;
        this.entry = entry;
        this.asOfVersion = asOfVersion;
        this.pin = pin;
        this.lookup = lookup;
        this.pins = pins;
        this.onClose = onClose;
        this.openedNanos = pins.nowNanos();
        this.pinAtNanos = openedNanos + PIN_AFTER_NANOS;
        this.graceRenewedNanos = openedNanos - GraceRenewals.MAX_INTERVAL_NANOS;
    }

    /** Starts to take the pin, and asks for a renewal of the grace, if these are due. Does not block. */
    synchronized void step(Executor threads, long graceIntervalNanos, Consumer<GraceRenewals.Content> renewGrace) {
        if (isClosed) {
            return;
        }
        long nowNanos = pins.nowNanos();
        if (phase != Phase.PINNING && pin != null && pin.hasEnded()) {
            dropPin();
            phase = Phase.WAITING;
        }
        if (phase == Phase.WAITING && nowNanos - pinAtNanos >= 0) {
            phase = Phase.PINNING;
            pinAtNanos = nowNanos + RETRY_NANOS;
            threads.execute(this::takePin);
        }
        boolean isSafe = phase == Phase.COVERED && pin != null && pin.isTrusted();
        if (!isSafe
                && nowNanos - openedNanos >= RENEW_AFTER_NANOS
                && nowNanos - graceRenewedNanos >= graceIntervalNanos) {
            graceRenewedNanos = nowNanos;
            renewGrace.accept(new GraceRenewals.Content(volume, entry));
        }
    }

    private void takePin() {
        Phase next = Phase.WAITING;
        try {
            ReaderPins.Held taken = pin();
            if (taken == null) {
                taken = pins.share(volume, entry, asOfVersion);
                adopt(taken);
            }
            boolean isCovered = findAsOf(taken.version(), true).isPresent();
            if (!isCovered && findNow(true).isEmpty()) {
                dropPin();
            }
            next = isCovered ? Phase.COVERED : Phase.UNCOVERED;
        } catch (MoorageException e) {
            LOG.debug("cannot pin a long read in volume {}: {}", volume.name(), e.getMessage());
            next = e.code() == ErrorCode.ERROR_CODE_COMPACTED ? Phase.UNCOVERED : Phase.WAITING;
        } finally {
            synchronized (this) {
                phase = next;
            }
        }
    }

    private synchronized ReaderPins.@Nullable Held pin() {
        return pin;
    }

    private synchronized void adopt(ReaderPins.Held taken) {
        pin = taken;
        if (isClosed) {
            dropPin();
        }
    }

    private synchronized void dropPin() {
        if (pin != null) {
            pin.release();
            pin = null;
        }
    }

    /** Reads the same version of the entry again, to learn where its extents are now. */
    public Optional<Entry> locate() {
        ReaderPins.Held held = pin();
        long state = held == null ? asOfVersion : held.version();
        Optional<Entry> found =
                (state == 0 ? Optional.<Entry>empty() : findAsOf(state, false)).or(() -> findNow(false));
        found.ifPresent(located -> entry = located);
        return found;
    }

    private Optional<Entry> findAsOf(long state, boolean metadataOnly) {
        try {
            return ifSame(lookup.find(VersionedStore.newest(), state, metadataOnly));
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_COMPACTED) {
                throw e;
            }
            return Optional.empty();
        }
    }

    private Optional<Entry> findNow(boolean metadataOnly) {
        return ifSame(lookup.find(VersionedStore.version(entry.getVersion()), 0, metadataOnly));
    }

    private Optional<Entry> ifSame(Entry found) {
        return found.getVersion() == entry.getVersion() ? Optional.of(found) : Optional.empty();
    }

    /** Ends the protection, without waiting for the group. Idempotent. */
    public synchronized void close() {
        isClosed = true;
        dropPin();
        onClose.accept(this);
    }
}
