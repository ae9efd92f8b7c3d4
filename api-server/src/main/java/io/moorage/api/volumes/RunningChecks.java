package io.moorage.api.volumes;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.moorage.admin.jobs.TimeLeft;
import io.moorage.client.MoorageException;
import io.moorage.protocol.v1.Consistency;
import io.moorage.sdk.model.CheckReport.Progress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shows all API servers how far each {@code fsck} is, by one record for each volume in the volume {@code system}. Neither a check nor
 * the status depends on these records, so their calls are short and never fail. Thread-safe.
 */
@NullMarked
public final class RunningChecks {
    private static final Logger LOG = LoggerFactory.getLogger(RunningChecks.class);
    private static final Duration DEADLINE = Duration.ofMillis(500);
    private static final Duration WRITE_INTERVAL = Duration.ofSeconds(5);

    /** An older record is that of a check whose client has stopped. */
    private static final Duration MAX_AGE = Duration.ofSeconds(30);

    record Noted(String progress, long atMs) {}

    private final SystemRecords<Noted> records;
    private final InstantSource clock;
    private final Cache<String, Boolean> written = Caffeine.newBuilder()
            .expireAfterWrite(WRITE_INTERVAL)
            .maximumSize(1000)
            .build();

    public RunningChecks(VolumeAccess volumes, InstantSource clock) {
        this.records = new SystemRecords<>(volumes, "checks/", Noted.class)
                .readingWith(Consistency.CONSISTENCY_EVENTUAL, DEADLINE);
        this.clock = clock;
    }

    public void note(String volume, Progress progress) {
        if (written.asMap().putIfAbsent(volume, true) == null) {
            String text = TimeLeft.describe(progress.stage(), progress.percent(), progress.secondsLeft());
            try {
                records.overwrite(volume, new Noted(text, clock.millis()), DEADLINE);
            } catch (MoorageException e) {
                LOG.debug("the progress of the check of {} is not shown: {}", volume, e.getMessage());
            }
        }
    }

    /** Removes the record of a check that has ended, and those of abandoned checks. */
    public void end(String volume) {
        written.invalidate(volume);
        try {
            for (Map.Entry<String, Noted> each : records.all("").entrySet()) {
                if (each.getKey().equals(volume) || !isRecent(each.getValue())) {
                    records.delete(each.getKey(), DEADLINE);
                }
            }
        } catch (MoorageException e) {
            LOG.debug("the check of {} is shown a little longer: {}", volume, e.getMessage());
        }
    }

    /** Returns a line such as "fsck of photos is reading the contents: 34%, 2 min left" for each running check. */
    public List<String> describe() {
        try {
            return records.all("").entrySet().stream()
                    .filter(each -> isRecent(each.getValue()))
                    .map(each -> "fsck of " + each.getKey() + " is "
                            + each.getValue().progress())
                    .toList();
        } catch (MoorageException e) {
            return List.of();
        }
    }

    private boolean isRecent(Noted noted) {
        return Math.abs(clock.millis() - noted.atMs()) < MAX_AGE.toMillis();
    }
}
