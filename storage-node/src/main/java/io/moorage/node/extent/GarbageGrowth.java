package io.moorage.node.extent;

import io.moorage.node.extent.SpaceUsage.FileId;
import io.moorage.node.extent.SpaceUsage.FileUsage;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Follows the garbage of each file from one run of {@link ExtentCompaction} to the next. Not thread-safe. */
@NullMarked
final class GarbageGrowth {
    /** A file that loses its extents too slowly to be empty after this time does not count as emptying. */
    static final Duration MAX_EMPTYING = Duration.ofMinutes(5);

    /** The garbage of a file, with the time at which a run first saw it. */
    private record Seen(Instant since, long bytes, boolean hasGrown) {}

    private final InstantSource clock;
    private Map<FileId, Seen> seen = new HashMap<>();

    GarbageGrowth(InstantSource clock) {
        this.clock = clock;
    }

    /** Takes note of all files at the beginning of a run. */
    void observe(List<FileUsage> files) {
        Seen none = new Seen(clock.instant(), 0, false);
        Map<FileId, Seen> next = new HashMap<>();
        for (FileUsage file : files) {
            if (file.garbage() > 0) {
                Seen former = seen.getOrDefault(file.id(), none);
                next.put(file.id(), new Seen(former.since(), file.garbage(), file.garbage() > former.bytes()));
            }
        }
        seen = next;
    }

    /** Returns for how long each run has found garbage in the file. */
    Duration age(FileUsage file) {
        Seen garbage = seen.get(file.id());
        return garbage == null ? Duration.ZERO : Duration.between(garbage.since(), clock.instant());
    }

    /** Whether the file has lost extents since the run before, at a pace that empties it within {@link #MAX_EMPTYING}. */
    boolean isEmptying(FileUsage file) {
        Seen garbage = seen.get(file.id());
        // A clock that was set back must not prolong the wait.
        double elapsedPart = (double) age(file).abs().toMillis() / MAX_EMPTYING.toMillis();
        return garbage != null && garbage.hasGrown() && file.garbage() >= elapsedPart * file.total();
    }
}
