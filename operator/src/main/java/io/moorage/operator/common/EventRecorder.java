package io.moorage.operator.common;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.base.Strings;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.EventBuilder;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus.FurtherProblem;
import io.moorage.crds.Volume;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.text.UrlSecrets;
import java.net.HttpURLConnection;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes Kubernetes events about what the operator decided, and why. Repetitions of an event about a resource increase
 * the count of one Event, at most once a minute. If an event cannot be written, it is only logged. Thread-safe.
 */
public final class EventRecorder {
    private static final Logger LOG = LoggerFactory.getLogger(EventRecorder.class);
    private static final Duration MIN_INTERVAL = Duration.ofMinutes(1);
    private static final int MAX_REMEMBERED = 10_000;
    /** Limit of the Kubernetes API. */
    private static final int MAX_MESSAGE = 1024;

    private final KubernetesClient client;
    private final InstantSource clock;
    private final StoppedWork stopped = new StoppedWork();
    /** The events that were written within {@link #MIN_INTERVAL}. */
    private final Cache<String, Boolean> recent;

    public EventRecorder(KubernetesClient client, InstantSource clock) {
        this.client = client;
        this.clock = clock;
        this.recent = Caffeine.newBuilder()
                .executor(Runnable::run)
                .maximumSize(MAX_REMEMBERED)
                .expireAfterWrite(MIN_INTERVAL)
                .ticker(() -> TimeUnit.MILLISECONDS.toNanos(clock.millis()))
                .build();
    }

    /** Records normal progress. */
    public void normal(HasMetadata about, Reason reason, String message) {
        record(about, "Normal", reason, message);
    }

    /** Records a problem that a user should look at. */
    public void warning(HasMetadata about, Reason reason, String message) {
        record(about, "Warning", reason, message);
    }

    /** Records a warning about a step that each round tries again, and that no condition shows. See {@link StoppedWork}. */
    public void stopped(StorageCluster cluster, Reason reason, String message) {
        stopped(cluster, reason, "", message);
    }

    /** Like {@link #stopped(StorageCluster, Reason, String)}, for one of several subjects, such as a storage node. */
    public void stopped(StorageCluster cluster, Reason reason, String subject, String message) {
        warning(cluster, reason, message);
        stopped.fail(
                cluster.getMetadata().getNamespace() + "/"
                        + cluster.getMetadata().getName(),
                Strings.nullToEmpty(cluster.getMetadata().getUid()),
                reason,
                subject,
                publicText(message),
                clock.instant());
    }

    /** Like {@link #stopped(StorageCluster, Reason, String)}, for a step of a volume. */
    public void stopped(Volume volume, Reason reason, String message) {
        warning(volume, reason, message);
        String name = volume.getMetadata().getName();
        stopped.fail(
                volume.getMetadata().getNamespace() + "/"
                        + volume.getSpec().clusterRef().name(),
                "",
                reason,
                name,
                publicText("Volume " + name + ": " + message),
                clock.instant());
    }

    /** Returns the steps for a cluster and its volumes that keep failing. */
    public List<FurtherProblem> stoppedWork(StorageCluster cluster) {
        return stopped.problems(
                cluster.getMetadata().getNamespace() + "/"
                        + cluster.getMetadata().getName(),
                Strings.nullToEmpty(cluster.getMetadata().getUid()),
                cluster.getStatus() == null ? List.of() : cluster.getStatus().furtherProblems(),
                clock.instant());
    }

    /** Makes a message fit for an event or a status, whose readers may have no right to the secrets in URLs. */
    private static String publicText(String message) {
        return truncate(UrlSecrets.hide(Reasons.withoutClasses(message)), MAX_MESSAGE);
    }

    /** Cuts a text off, but not within a character. */
    static String truncate(String text, int maxLength) {
        return text.length() <= maxLength
                ? text
                : text.substring(0, Character.isLowSurrogate(text.charAt(maxLength)) ? maxLength - 1 : maxLength);
    }

    private void record(HasMetadata about, String type, Reason reason, String message) {
        String text = publicText(message);
        String key = about.getMetadata().getUid() + "/" + reason + "/" + text;
        Instant now = clock.instant();
        if (recent.asMap().putIfAbsent(key, true) != null) {
            return;
        }
        String name = DerivedNames.name(
                about.getMetadata().getName(),
                "."
                        + UUID.nameUUIDFromBytes(key.getBytes(StandardCharsets.UTF_8))
                                .toString()
                                .substring(0, 18));
        try {
            write(
                    about,
                    type,
                    reason,
                    text,
                    name,
                    now.truncatedTo(ChronoUnit.SECONDS).toString());
        } catch (KubernetesClientException e) {
            LOG.warn("Cannot write event {} about {}: {}", reason, name, e.getMessage());
        }
    }

    private void write(HasMetadata about, String type, Reason reason, String message, String name, String now) {
        var events = client.v1().events().inNamespace(about.getMetadata().getNamespace());
        Event existing = events.withName(name).get();
        if (existing != null) {
            int count = existing.getCount() == null ? 1 : existing.getCount();
            events.withName(name)
                    .patch(new EventBuilder(existing)
                            .withCount(count + 1)
                            .withLastTimestamp(now)
                            .build());
            return;
        }
        Event event = new EventBuilder()
                .withNewMetadata()
                .withName(name)
                .withNamespace(about.getMetadata().getNamespace())
                .endMetadata()
                .withType(type)
                .withReason(reason.toString())
                .withMessage(message)
                .withCount(1)
                .withFirstTimestamp(now)
                .withLastTimestamp(now)
                .withReportingComponent(Names.OPERATOR)
                .withReportingInstance(Names.OPERATOR)
                .withNewSource()
                .withComponent(Names.OPERATOR)
                .endSource()
                .withNewInvolvedObject()
                .withApiVersion(about.getApiVersion())
                .withKind(about.getKind())
                .withName(about.getMetadata().getName())
                .withNamespace(about.getMetadata().getNamespace())
                .withUid(about.getMetadata().getUid())
                .endInvolvedObject()
                .build();
        try {
            events.resource(event).create();
        } catch (KubernetesClientException e) {
            if (e.getCode() != HttpURLConnection.HTTP_CONFLICT) {
                throw e;
            }
        }
    }
}
