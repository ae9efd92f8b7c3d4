package io.moorage.api.s3.lifecycle;

import io.moorage.admin.lifecycle.LifecycleDay;
import io.moorage.api.volumes.VolumeAccess;
import io.moorage.protocol.Reasons;
import io.moorage.protocol.TaskHealth;
import io.moorage.protocol.Timers;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Renews the {@link LifecycleDay} for the mover while this server runs with a shortened day. Does nothing with the default. */
@NullMarked
public final class DayPublisher implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DayPublisher.class);

    private final VolumeAccess volumes;
    private final Duration day;
    private final TaskHealth health = new TaskHealth("recording s3.day-seconds for the mover", System::nanoTime);
    private final ScheduledExecutorService timer = Timers.named("lifecycle-day");

    public DayPublisher(VolumeAccess volumes, Duration day) {
        this.volumes = volumes;
        this.day = day;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The task handles its failures.
    public void start() {
        if (!day.equals(LifecycleDay.DEFAULT)) {
            timer.scheduleWithFixedDelay(this::publish, 0, LifecycleDay.RENEW_EVERY.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    public TaskHealth health() {
        return health;
    }

    private void publish() {
        health.begin();
        try {
            LifecycleDay.write(volumes.system(), day);
            health.succeed();
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            health.fail(Reasons.of(e));
            LOG.debug("cannot record s3.day-seconds for the mover; retrying: {}", Reasons.of(e));
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
