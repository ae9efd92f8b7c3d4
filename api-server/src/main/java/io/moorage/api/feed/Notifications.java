package io.moorage.api.feed;

import io.moorage.api.kv.ChangeJson;
import io.moorage.api.security.Principal;
import io.moorage.api.volumes.SystemRecords;
import io.moorage.api.volumes.SystemRecords.Versioned;
import io.moorage.api.volumes.VolumeAccess;
import io.moorage.client.MoorageException;
import io.moorage.protocol.v1.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * The notification configurations of buckets. The rules for one target are one {@link Webhook} of the volume, so that each target has its
 * own progress, and a receiver that is down delays no other. Thread-safe.
 */
@NullMarked
public final class Notifications {
    /** Begins the names of these webhooks. Users cannot choose a name with a colon. */
    private static final String PREFIX = "s3:";

    private final VolumeAccess volumes;
    private final SystemRecords<Webhook> webhooks;
    private final SystemRecords<Webhook.Progress> progress;
    private final SystemRecords<NotificationTarget> targets;

    public Notifications(VolumeAccess volumes) {
        this.volumes = volumes;
        this.webhooks = new SystemRecords<>(volumes, Webhook.RECORDS, Webhook.class);
        this.progress = new SystemRecords<>(volumes, Webhook.Progress.RECORDS, Webhook.Progress.class);
        this.targets = new SystemRecords<>(volumes, NotificationTarget.RECORDS, NotificationTarget.class);
    }

    public boolean hasTarget(String name) {
        return name.matches("[a-z0-9.-]{1,63}") && targets.get(name).isPresent();
    }

    /** Returns the rules of a volume, in the order of their targets. */
    public List<NotificationRule> rules(String volume) {
        return webhooks.all(prefix(volume)).values().stream()
                .flatMap(webhook -> webhook.rules().stream())
                .toList();
    }

    /**
     * Replaces the rules of a volume. A new target gets the changes from now on; one that stays loses none.
     *
     * @param creator for whom the changes are read
     */
    public void replace(String volume, List<NotificationRule> rules, Principal creator) {
        String prefix = prefix(volume);
        Map<String, List<NotificationRule>> byRecord =
                rules.stream().collect(Collectors.groupingBy(rule -> prefix + rule.target()));
        String now = ChangeJson.since("now", volumes.keys(volume)).orElseThrow().toString();
        byRecord.forEach((name, own) -> {
            Optional<Versioned<Webhook>> present = webhooks.get(name);
            if (present.isEmpty()) {
                // A delivery may have stored its progress after the former webhook of this name was deleted.
                progress.delete(name);
            }
            Webhook webhook = new Webhook(
                    own.get(0).arn(),
                    "",
                    "",
                    Webhook.S3,
                    present.map(found -> found.value().start()).orElse(now),
                    creator,
                    own);
            if (!webhooks.put(name, webhook, present.map(Versioned::version).orElse(0L))) {
                throw new MoorageException(
                        ErrorCode.ERROR_CODE_CONFLICT,
                        "another request has changed the notifications at the same time");
            }
        });
        for (String name : webhooks.names(prefix)) {
            if (!byRecord.containsKey(name)) {
                webhooks.delete(name);
                progress.delete(name);
            }
        }
    }

    /** Deletes the notifications and webhooks of deleted volumes with this name, which would resume when their data is adopted. */
    public void forgetDeleted(String volume) {
        for (String name : webhooks.names(volume + "/")) {
            if (Webhook.volumeOf(name, volumes).isEmpty()) {
                webhooks.delete(name);
                progress.delete(name);
            }
        }
    }

    private String prefix(String volume) {
        return SystemRecords.prefixOf(volumes.find(volume)) + PREFIX;
    }
}
