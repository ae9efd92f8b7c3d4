package io.moorage.api.s3.notification;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.moorage.api.feed.Notifications;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.volumes.VolumeSettings;
import io.moorage.api.volumes.VolumeSettings.ImportedRules;
import io.moorage.client.MoorageException;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tasks.TaskRunner;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * Adopts the notification rules that an import has left on a Volume; see {@link io.moorage.admin.control.NotificationHandover}. Every API
 * server does so without coordination, which {@link Notifications#adopt} makes safe. A delay loses no event, because the operator has
 * recorded where they begin. Thread-safe.
 */
@NullMarked
public final class ImportedNotifications {
    private static final Duration ACTIVE_PAUSE = Duration.ofSeconds(2);
    private static final Duration IDLE_PAUSE = Duration.ofSeconds(30);

    private final VolumeSettings volumes;
    private final Notifications notifications;
    private final AtomicLong adoptions = new AtomicLong();

    public ImportedNotifications(VolumeSettings volumes, Notifications notifications) {
        this.volumes = volumes;
        this.notifications = notifications;
    }

    public void start(TaskRunner tasks) {
        tasks.add("adopting the notifications of imported buckets", ACTIVE_PAUSE, IDLE_PAUSE, this::adoptAll);
    }

    /** Grows whenever this server may have created webhooks. */
    public long adoptions() {
        return adoptions.get();
    }

    /** Adopts the rules of one bucket at once, for a request that reads or replaces them. */
    void adopt(String bucket) throws IOException {
        for (ImportedRules rules : volumes.importedRules()) {
            try {
                if (rules.volume().name().equals(bucket)) {
                    adopt(rules);
                }
            } catch (S3Exception _) {
                // The task reports a malformed annotation, and a request that replaces the rules ends that.
            }
        }
    }

    private void adoptAll() throws IOException {
        List<String> failures = new ArrayList<>();
        for (ImportedRules rules : volumes.importedRules()) {
            try {
                adopt(rules);
                volumes.removeImportedRules(rules);
            } catch (S3Exception | MoorageException e) {
                failures.add("bucket " + rules.volume().name() + ": " + Reasons.of(e));
            }
        }
        if (!failures.isEmpty()) {
            throw new IOException(String.join("; ", failures));
        }
    }

    private void adopt(ImportedRules rules) throws IOException {
        if (!notifications.isConfigured(rules.volume())) {
            notifications.adopt(
                    rules.volume(),
                    BucketNotifications.read(
                            new ByteArrayInputStream(rules.document().getBytes(UTF_8))),
                    rules.afterVersion());
            adoptions.incrementAndGet();
        }
    }
}
