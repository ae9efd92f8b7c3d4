package io.moorage.api.feed;

import io.moorage.admin.findings.FindingKind;
import io.moorage.admin.findings.Symptom;
import io.moorage.api.errors.Problem;
import io.moorage.api.feed.Webhook.Progress;
import io.moorage.api.security.Authorizer;
import io.moorage.api.volumes.AuthorizedFeed;
import io.moorage.api.volumes.SystemRecords;
import io.moorage.api.volumes.VolumeAccess;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.protocol.Reason;
import io.moorage.protocol.Reasons;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Finds webhooks and notifications that have stopped, lag, or have missed changes. Thread-safe.
 *
 * <p>It does not rely on the server that delivers, which may be the cause. It reads the next batch of each webhook from the change feed,
 * and judges by the age of the oldest change. So every API server finds the same, and a webhook without changes is healthy.
 */
@NullMarked
public final class WebhookSymptoms {
    /** Shorter failures are usual while a receiver restarts. */
    private static final Duration RECEIVER_PATIENCE = Duration.ofSeconds(20);

    /** Covers the election of another server, and a request that runs into its timeout. */
    private static final Duration DELIVERY_PATIENCE = Duration.ofMinutes(1);

    private static final Duration MAX_LAG = Duration.ofMinutes(15);
    private static final Duration GAP_SHOWN_FOR = Duration.ofDays(1);
    private static final Duration RECORDS_DEADLINE = Duration.ofSeconds(2);

    /** One survey reads feeds for so long. The other webhooks keep their verdicts, and come first in the next survey. */
    private static final Duration READING_TIME = Duration.ofSeconds(1);

    /** A volume that answers so has a finding of its own, or will answer soon. */
    private static final Set<ErrorCode> OF_THE_VOLUME = Set.of(
            ErrorCode.ERROR_CODE_UNAVAILABLE,
            ErrorCode.ERROR_CODE_NOT_LEADER,
            ErrorCode.ERROR_CODE_SLOW_DOWN,
            ErrorCode.ERROR_CODE_KEY_UNAVAILABLE,
            ErrorCode.ERROR_CODE_VOLUME_NOT_FOUND);

    private record Subject(String name, VolumeRef volume, Webhook webhook, Progress progress, Authorizer owners) {}

    private record Verdict(long nanos, Optional<Symptom> symptom) {}

    private final VolumeAccess volumes;
    private final WebhookRights rights;
    private final InstantSource clock;
    private final Instant started;
    private final SystemRecords<Webhook> webhooks;
    private final SystemRecords<Progress> progresses;
    private final SystemRecords<NotificationTarget> targets;

    /** By the name of the webhook's record. Guarded by this object. */
    private final Map<String, Verdict> backlogs = new HashMap<>();

    public WebhookSymptoms(VolumeAccess volumes, WebhookRights rights, InstantSource clock) {
        this.volumes = volumes;
        this.rights = rights;
        this.clock = clock;
        started = clock.instant();
        webhooks = records(volumes, Webhook.RECORDS, Webhook.class);
        progresses = records(volumes, Progress.RECORDS, Progress.class);
        targets = records(volumes, NotificationTarget.RECORDS, NotificationTarget.class);
    }

    /** The status of the cluster must not wait for a leader. */
    private static <T> SystemRecords<T> records(VolumeAccess volumes, String prefix, Class<T> type) {
        return new SystemRecords<>(volumes, prefix, type)
                .readingWith(Consistency.CONSISTENCY_EVENTUAL, RECORDS_DEADLINE);
    }

    /** Blocks while a volume does not answer. */
    public synchronized List<Symptom> find() {
        try {
            Map<String, Webhook> all = webhooks.all("");
            return all.isEmpty() ? List.of() : judge(all);
        } catch (MoorageException e) {
            return List.of(FindingKind.STATE_UNKNOWN.of("the state of the webhooks is not known: " + Reasons.of(e)));
        }
    }

    private List<Symptom> judge(Map<String, Webhook> all) {
        Map<String, NotificationTarget> receivers = targets.all("");
        Map<String, Progress> stored = progresses.all("");
        List<Symptom> found = new ArrayList<>();
        List<Subject> permitted = new ArrayList<>();
        all.forEach((name, webhook) -> Webhook.volumeOf(name, volumes).ifPresent(volume -> {
            Progress progress = stored.getOrDefault(name, Progress.NONE);
            Optional<Authorizer> owners = webhook.receiver(target -> Optional.ofNullable(receivers.get(target)))
                    .map(target -> rights.ofOwners(webhook, target.url()));
            Optional<String> refusal = owners.map(present -> rights.refusal(present, webhook, volume.name()))
                    .orElse(Optional.of("its notification target does not exist"));
            if (refusal.isPresent()) {
                found.add(stopped(name, Reason.WEBHOOK_PAUSED, "delivers nothing, because " + refusal.get()));
            } else {
                permitted.add(new Subject(name, volume, webhook, progress, owners.orElseThrow()));
                rights.findMissingPerson(webhook)
                        .ifPresent(doubt -> found.add(symptom(FindingKind.RULE_DOUBTFUL, name, doubt)));
            }
            findGap(name, progress).ifPresent(found::add);
        }));
        found.addAll(findBacklogs(permitted));
        return found;
    }

    private Optional<Symptom> findGap(String name, Progress progress) {
        return Optional.ofNullable(progress.missedAt())
                .map(Instant::parse)
                .filter(time -> !isOlder(time, GAP_SHOWN_FOR))
                .map(time -> stopped(
                        name,
                        Reason.CHANGES_MISSED,
                        "has skipped changes that the feed no longer had at " + time.truncatedTo(ChronoUnit.SECONDS)
                                + "; let the receiver list the volume. This finding ends after a day"));
    }

    private List<Symptom> findBacklogs(List<Subject> subjects) {
        backlogs.keySet()
                .retainAll(Set.copyOf(subjects.stream().map(Subject::name).toList()));
        long start = System.nanoTime();
        subjects.sort(Comparator.comparingLong(each -> Optional.ofNullable(backlogs.get(each.name()))
                .map(verdict -> verdict.nanos() - start)
                .orElse(Long.MIN_VALUE)));
        for (Subject each : subjects) {
            if (System.nanoTime() - start < READING_TIME.toNanos()) {
                backlogs.put(each.name(), new Verdict(System.nanoTime(), findBacklog(each)));
            }
        }
        return backlogs.values().stream()
                .flatMap(verdict -> verdict.symptom().stream())
                .toList();
    }

    private Optional<Symptom> findBacklog(Subject subject) {
        Webhook webhook = subject.webhook();
        try {
            return AuthorizedFeed.ofWebhook(subject.owners(), volumes, subject.volume())
                    .changes(webhook.nextBatch(subject.progress()), webhook.prefixes(), Duration.ZERO)
                    .changes()
                    .stream()
                    .findFirst()
                    .flatMap(oldest -> judgeBacklog(subject, Instant.ofEpochMilli(oldest.getTimeMs())));
        } catch (Problem e) {
            // The rights have just changed, which the next survey shows.
            return Optional.empty();
        } catch (MoorageException e) {
            return OF_THE_VOLUME.contains(e.code())
                    ? Optional.empty()
                    : Optional.of(stopped(
                            subject.name(),
                            e.code() == ErrorCode.ERROR_CODE_COMPACTED ? Reason.CHANGES_MISSED : Reason.WEBHOOK_FAILING,
                            "cannot read its changes: " + Reasons.of(e)));
        }
    }

    private Optional<Symptom> judgeBacklog(Subject subject, Instant oldest) {
        if (!isOlder(oldest, RECEIVER_PATIENCE)) {
            return Optional.empty();
        }
        String name = subject.name();
        Progress progress = subject.progress();
        String backlog = "has not delivered the changes since " + oldest.truncatedTo(ChronoUnit.SECONDS);
        // A new webhook may begin with old changes.
        Instant created = webhooks.writtenAt(name).orElse(clock.instant());
        if (progress.failures() > 0) {
            Instant lastSuccess = Optional.ofNullable(progress.lastDeliveredAt())
                    .map(Instant::parse)
                    .orElse(created);
            if (isOlder(lastSuccess, RECEIVER_PATIENCE)) {
                return Optional.of(stopped(name, Reason.WEBHOOK_FAILING, backlog + ": " + progress.lastError()));
            }
        } else if (isOlder(oldest, DELIVERY_PATIENCE)
                && isOlder(started, DELIVERY_PATIENCE)
                && isOlder(progresses.writtenAt(name).orElse(created), DELIVERY_PATIENCE)) {
            return Optional.of(stopped(
                    name,
                    Reason.WEBHOOK_FAILING,
                    backlog + ", and no attempt is recorded; read the API servers' logs"));
        }
        return isOlder(oldest, MAX_LAG) && isOlder(created, MAX_LAG) && isOlder(started, DELIVERY_PATIENCE)
                ? Optional.of(stopped(name, Reason.WEBHOOK_BEHIND, backlog + ", because it cannot keep up with them"))
                : Optional.empty();
    }

    private boolean isOlder(Instant time, Duration age) {
        return time.plus(age).isBefore(clock.instant());
    }

    private static Symptom stopped(String name, Reason reason, String predicate) {
        return symptom(FindingKind.WEBHOOK_STOPPED, name, predicate).because(reason);
    }

    private static Symptom symptom(FindingKind kind, String name, String predicate) {
        String[] path = name.split("/", 3);
        return kind.of(
                        "Webhook/" + path[0] + "/" + path[2],
                        "volume " + path[0] + ": webhook " + path[2] + " " + predicate)
                .affecting(List.of(path[0]));
    }
}
