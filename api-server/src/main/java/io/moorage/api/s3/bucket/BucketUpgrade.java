package io.moorage.api.s3.bucket;

import io.moorage.api.s3.bucket.FormerBuckets.FormerBucket;
import io.moorage.api.volumes.VolumeSettings;
import io.moorage.client.MoorageException;
import io.moorage.protocol.Reasons;
import io.moorage.protocol.TaskHealth;
import io.moorage.protocol.Timers;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the {@link FormerBuckets} into volumes after an upgrade. It creates a Volume for each; the operator moves the objects there; then
 * the former record is deleted.
 *
 * <p>Every API server runs this without coordination. That is safe, because all choose the same names, and Kubernetes creates a
 * resource only once.
 */
public final class BucketUpgrade implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BucketUpgrade.class);
    /** Pause while there are former buckets, or while that is unknown. */
    private static final long BUSY_SECONDS = 2;
    /** Pause if there are none. API servers of the earlier release may still create some during a rolling update. */
    private static final long IDLE_SECONDS = 600;

    private final FormerBuckets former;
    private final VolumeSettings volumes;
    private final ScheduledExecutorService timer = Timers.named("bucket-upgrade");
    /** Problems that are in the log already. Used by the timer's thread. */
    private final Set<String> logged = new HashSet<>();

    private final TaskHealth health =
            new TaskHealth("making volumes of the buckets of an earlier release", System::nanoTime);
    /** The last failure of the present run, or "". Used by the timer's thread. */
    private String failure = "";

    public BucketUpgrade(FormerBuckets former, VolumeSettings volumes) {
        this.former = former;
        this.volumes = volumes;
    }

    public void start() {
        timer.execute(this::run);
    }

    public TaskHealth health() {
        return health;
    }

    private void run() {
        health.begin();
        failure = "";
        boolean isDone = false;
        try {
            List<FormerBucket> buckets = former.all();
            buckets.forEach(this::carryOver);
            isDone = buckets.isEmpty();
        } catch (MoorageException e) {
            LOG.debug("cannot list the buckets of an earlier release yet: {}", e.getMessage());
            failure = Reasons.of(e);
        } catch (RuntimeException | OutOfMemoryError e) {
            logOnce("cannot read the buckets of an earlier release; retrying", e);
        }
        if (failure.isEmpty()) {
            health.succeed();
        } else {
            health.fail(failure);
        }
        try {
            timer.schedule(this::run, isDone ? IDLE_SECONDS : BUSY_SECONDS, TimeUnit.SECONDS);
        } catch (RejectedExecutionException e) {
            // The server is stopping.
        }
    }

    private void carryOver(FormerBucket bucket) {
        try {
            if (volumes.carryOver(bucket.name(), bucket.spec(), bucket.volume() + "/" + bucket.name())) {
                former.forget(bucket.name());
                LOG.info("bucket {} of an earlier release is a volume now", bucket.name());
            }
        } catch (MoorageException e) {
            logOnce("cannot make a volume of bucket " + bucket.name() + " yet; retrying", e);
        }
    }

    private void logOnce(String message, Throwable e) {
        failure = message + ": " + Reasons.of(e);
        if (logged.add(message)) {
            LOG.warn("{}: {}", message, e.toString());
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
