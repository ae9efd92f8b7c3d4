package io.moorage.backup;

import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.tasks.TimeScale;
import java.io.IOException;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads the files of a backup, and tells a file that cannot be read from a volume that does not answer. Thread-safe.
 *
 * <p>Pauses between attempts bridge the restart of a node. With thousands of lost files they would take days, while the disk may be dying.
 * So reads pause only in the 30 s after a failure, and then not for five minutes.
 */
@NullMarked
public final class FileAttempts {
    private static final int ATTEMPTS = 4;
    private static final Duration BACK_OFF = TimeScale.pause(Duration.ofSeconds(1));
    private static final long PATIENT_NANOS = BACK_OFF.multipliedBy(30).toNanos();
    private static final long CYCLE_NANOS = BACK_OFF.multipliedBy(330).toNanos();

    interface Reading<T> {
        T from(EntryReader reader) throws IOException, InterruptedException;
    }

    private final VolumeStore store;
    private final CallOptions state;
    private final LongSupplier nanoTime;
    private long cycleStartNanos;

    FileAttempts(VolumeStore store, CallOptions state, LongSupplier nanoTime) {
        this.store = store;
        this.state = state;
        this.nanoTime = nanoTime;
        this.cycleStartNanos = nanoTime.getAsLong() - CYCLE_NANOS;
    }

    /**
     * Returns what is read from a listed version; null if it cannot be read or was deleted.
     *
     * @throws MoorageException if the whole volume or its old state cannot be read
     */
    <T> @Nullable T read(ListedVersion listed, Reading<T> reading) throws IOException, InterruptedException {
        for (int attempt = 1; ; attempt++) {
            try (EntryReader reader = listed.open(store, state).orElse(null)) {
                return reader == null ? null : reading.from(reader);
            } catch (MoorageException e) {
                if (attempt == ATTEMPTS || (isAboutData(e) && attempt > 1 && !isPatient())) {
                    checkIsAboutFile(e, store, listed.entry().getKey(), state);
                    return null;
                }
                if (!isAboutData(e) || isPatient()) {
                    Thread.sleep(BACK_OFF.toMillis() * attempt);
                }
            }
        }
    }

    private synchronized boolean isPatient() {
        long now = nanoTime.getAsLong();
        if (now - cycleStartNanos >= CYCLE_NANOS) {
            cycleStartNanos = now;
        }
        return now - cycleStartNanos < PATIENT_NANOS;
    }

    /** Throws unless a read may have failed for the data or the key of this one file, and the volume still lists the file. */
    public static void checkIsAboutFile(MoorageException failure, VolumeStore store, String key, CallOptions state) {
        if (!isAboutData(failure) || Thread.currentThread().isInterrupted()) {
            throw failure;
        }
        store.list(key, "", "", 1, state);
    }

    private static boolean isAboutData(MoorageException failure) {
        return switch (failure.code()) {
            // Nodes of earlier releases report a damaged small file as an internal error.
            case ERROR_CODE_UNAVAILABLE,
                    ERROR_CODE_EXTENT_MISSING,
                    ERROR_CODE_CORRUPT,
                    ERROR_CODE_KEY_UNAVAILABLE,
                    ERROR_CODE_INTERNAL -> true;
            default -> false;
        };
    }
}
