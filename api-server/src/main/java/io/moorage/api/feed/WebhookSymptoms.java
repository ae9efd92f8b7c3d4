package io.moorage.api.feed;

import io.moorage.admin.findings.FindingKind;
import io.moorage.admin.findings.Symptom;
import io.moorage.api.errors.Problem;
import io.moorage.api.feed.Webhook.Progress;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Principal;
import io.moorage.api.volumes.AuthorizedFeed;
import io.moorage.api.volumes.SystemRecords;
import io.moorage.api.volumes.VolumeAccess;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.kv.Kv.ChangeQuery;
import io.moorage.client.kv.Kv.ChangeSet;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tasks.StopRule;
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
    private static final Duration MAX_LAG = Duration.ofMinutes(15);
    private static final Duration GAP_SHOWN_FOR = Duration.ofDays(1);
    private static final Duration RECORDS_DEADLINE = Duration.ofSeconds(2);

    /** One survey reads feeds for so long. The other webhooks keep their verdicts, and come first in the next survey. */
    private static final Duration READING_TIME = Duration.ofSeconds(1);

    /** Longer than the usual intervals between scrapes. An older verdict says nothing about the present. */
    private static final Duration VERDICT_MAX_AGE = Duration.ofMinutes(5);

    /** A volume that answers so has a finding of its own, or will answer soon. */
    private static final Set<ErrorCode> OF_THE_VOLUME = Set.of(
            ErrorCode.ERROR_CODE_UNAVAILABLE,
            ErrorCode.ERROR_CODE_NOT_LEADER,
            ErrorCode.ERROR_CODE_SLOW_DOWN,
            ErrorCode.ERROR_CODE_KEY_UNAVAILABLE,
            ErrorCode.ERROR_CODE_VOLUME_NOT_FOUND);

    private record Subject(String name, VolumeRef volume, Webhook webhook, Progress progress, Authorizer owners) {}

    private record Verdict(Instant time, Optional<Symptom> symptom) {}

    private final VolumeAccess volumes;
    private final WebhookRights rights;
    private final InstantSource clock;
    private final Instant started;
    private final SystemRecords<Webhook> webhooks;
    private final SystemRecords<Progress> progresses;
    private final SystemRecords<NotificationTarget> targets;

    /** By the name of the webhook's record. Guarded by this object. */
    private final Map<String, Verdict> backlogs = new HashMap<>();

    /** The webhooks of the last survey, by the resource of their symptoms. */
    private volatile Map<String, Webhook> surveyed = Map.of();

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

    /** Whether the resource of a symptom is a webhook that a principal owns. Does not block. */
    public boolean isOwn(String resource, Principal reader) {
        Webhook webhook = surveyed.get(resource);
        return webhook != null && reader.sessionPolicy().isEmpty() && webhook.belongsTo(reader);
    }

    private List<Symptom> judge(Map<String, Webhook> all) {
        Map<String, NotificationTarget> receivers = targets.all("");
        Map<String, Progress> stored = progresses.all("");
        List<Symptom> found = new ArrayList<>();
        List<Subject> permitted = new ArrayList<>();
        Map<String, Webhook> byResource = new HashMap<>();
        all.forEach((name, webhook) -> Webhook.volumeOf(name, volumes).ifPresent(volume -> {
            byResource.put(resourceOf(name), webhook);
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
        surveyed = byResource;
        found.addAll(findBacklogs(permitted));
        return found;
    }

    private Optional<Symptom> findGap(String name, Progress progress) {
        return Optional.ofNullable(progress.missedUpTo())
                .map(upTo -> OldWebhooks.lacksGapTime(progress) ? clock.instant() : Instant.parse(progress.missedAt()))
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
        backlogs.values().removeIf(verdict -> isOlder(verdict.time(), VERDICT_MAX_AGE));
        Instant start = clock.instant();
        subjects.sort(Comparator.comparing(each -> Optional.ofNullable(backlogs.get(each.name()))
                .map(Verdict::time)
                .orElse(Instant.MIN)));
        List<Symptom> found = new ArrayList<>();
        for (Subject each : subjects) {
            if (!isOlder(start, READING_TIME)) {
                backlogs.put(each.name(), new Verdict(clock.instant(), findBacklog(each)));
            }
            Optional.ofNullable(backlogs.get(each.name()))
                    .map(Verdict::symptom)
                    .orElseGet(() -> Optional.of(
                            symptom(FindingKind.STATE_UNKNOWN, each.name(), "has not been checked in time; ask again")))
                    .ifPresent(found::add);
        }
        return found;
    }

    private Optional<Symptom> findBacklog(Subject subject) {
        Webhook webhook = subject.webhook();
        try {
            ChangeSet batch = AuthorizedFeed.ofWebhook(
                            subject.owners(), volumes, subject.volume(), webhook.countsFromFirstRead())
                    .read(webhook.nextBatch(subject.progress()), webhook.prefixes(), Duration.ZERO)
                    .shown();
            if (batch.changes().isEmpty() && batch.more()) {
                // A running delivery moves past a full page of other prefixes as soon as a change follows it.
                ChangeQuery following = new ChangeQuery(Optional.of(batch.next()), "", 1, true, true);
                batch = volumes.keyspaces().apply(subject.volume()).changes(following, Duration.ZERO);
            }
            Duration ahead = batch.clockAhead();
            return batch.changes().stream()
                    .findFirst()
                    .flatMap(oldest -> judgeBacklog(subject, Instant.ofEpochMilli(oldest.getTimeMs()), ahead));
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

    /** @param ahead how far the storage node's clock is ahead of this server's. The nodes have stamped the changes and the records */
    private Optional<Symptom> judgeBacklog(Subject subject, Instant oldest, Duration ahead) {
        Instant nodeTime = clock.instant().plus(ahead);
        Duration age = Duration.between(oldest, nodeTime);
        String name = subject.name();
        Progress progress = subject.progress();
        String backlog = "has not delivered the changes since " + oldest.truncatedTo(ChronoUnit.SECONDS);
        if (StopRule.isRefused(age, progress.failures())) {
            return Optional.of(stopped(name, Reason.WEBHOOK_FAILING, backlog + ": " + progress.lastError()));
        }
        // A new server has not tried to deliver the changes yet.
        if (!StopRule.isOverdue(age) || !StopRule.isOverdue(Duration.between(started, clock.instant()))) {
            return Optional.empty();
        }
        // A new webhook may begin with old changes.
        Optional<Instant> created = webhooks.writtenAt(name);
        if (created.isEmpty()) {
            return Optional.empty();
        }
        if (StopRule.isOverdue(Duration.between(progresses.writtenAt(name).orElse(created.get()), nodeTime))) {
            return Optional.of(stopped(
                    name,
                    Reason.WEBHOOK_FAILING,
                    backlog + ", and no recent attempt is recorded; read the API servers' logs"));
        }
        return age.compareTo(MAX_LAG) > 0 && created.get().plus(MAX_LAG).isBefore(nodeTime)
                ? Optional.of(stopped(name, Reason.WEBHOOK_BEHIND, backlog + ", because it cannot keep up with them"))
                : Optional.empty();
    }

    private boolean isOlder(Instant time, Duration age) {
        return time.plus(age).isBefore(clock.instant());
    }

    private static Symptom stopped(String name, Reason reason, String predicate) {
        return symptom(FindingKind.WEBHOOK_STOPPED, name, predicate).because(reason);
    }

    private static String resourceOf(String name) {
        String[] path = name.split("/", 3);
        return "Webhook/" + path[0] + "/" + path[2];
    }

    private static Symptom symptom(FindingKind kind, String name, String predicate) {
        String[] path = name.split("/", 3);
        return kind.of(resourceOf(name), "volume " + path[0] + ": webhook " + path[2] + " " + predicate)
                .affecting(List.of(path[0]));
    }
}
