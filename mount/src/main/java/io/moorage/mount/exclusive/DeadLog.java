package io.moorage.mount.exclusive;

import io.moorage.mount.state.MountCounters;
import io.moorage.mount.state.MountCounters.Value;
import io.moorage.protocol.v1.LogProgress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/** The log of an exclusive mount that has died with both its holder and its daemon. The next mount adopts it, or sets it aside. */
@NullMarked
public final class DeadLog {
    private final Path directory;
    private final MountCounters counters;

    /** The directory is that of the dead mount. */
    public DeadLog(Path directory) throws IOException {
        this.directory = directory;
        this.counters = new MountCounters(directory);
    }

    public static boolean isIn(Path directory) {
        return Files.isDirectory(directory.resolve(ChangeLog.DIRECTORY));
    }

    /** Returns 0 if the mount had none. */
    public long session() {
        return counters.get(Value.SESSION);
    }

    /**
     * Prepares the directory for a new mount with the same session, which then commits the records as after a crash of its daemon. Empty if
     * the log is damaged, or does not belong to this progress; else how many records the cluster lacks.
     */
    public OptionalLong prepareAdoption(LogProgress progress) throws IOException {
        if (counters.get(Value.COMMITTED_RECORD) > progress.getApplied()) {
            return OptionalLong.empty();
        }
        // After a loss of power, the cluster knows better.
        counters.set(Value.COMMITTED_RECORD, progress.getApplied());
        try (ChangeLog log = new ChangeLog(directory, counters, 0)) {
            if (log.isDamaged()) {
                return OptionalLong.empty();
            }
            counters.set(Value.LAST_RECORD, log.last());
            counters.set(Value.ADOPTED_RECORD, log.last());
            counters.set(Value.KERNEL_MINOR, 0);
            counters.set(Value.LAST_REQUEST, 0);
            return OptionalLong.of(log.records().size());
        }
    }

    /** Returns how many changes the cluster may lack. */
    public long unconfirmed() throws IOException {
        try (ChangeLog log = new ChangeLog(directory, counters, 0)) {
            return log.unconfirmed();
        }
    }

    /** Moves the log to the {@link RefusedLogs}. Returns what has become of its changes; empty if the cluster has all. */
    public Optional<String> setAside(String reason) throws IOException {
        try (ChangeLog log = new ChangeLog(directory, counters, 0)) {
            long count = log.unconfirmed();
            return count == 0
                    ? Optional.empty()
                    : Optional.of(reason + "; " + count + " changes may not have reached the cluster, and "
                            + RefusedLogs.keep(directory, log, reason));
        }
    }
}
