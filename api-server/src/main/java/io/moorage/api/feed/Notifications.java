package io.moorage.api.feed;

import io.moorage.admin.control.NotificationHandover;
import io.moorage.api.kv.ChangeJson;
import io.moorage.api.security.Principal;
import io.moorage.api.volumes.SystemRecords;
import io.moorage.api.volumes.SystemRecords.Versioned;
import io.moorage.api.volumes.VolumeAccess;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.kv.Position;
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

    /** The record that a volume's rules were adopted from an import, or replaced by a request. No adoption follows it. */
    record Configured(boolean byImport) {}

    private final VolumeAccess volumes;
    private final SystemRecords<Configured> configured;
    private final SystemRecords<Webhook> webhooks;
    private final SystemRecords<Webhook.Progress> progress;
    private final SystemRecords<NotificationTarget> targets;

    public Notifications(VolumeAccess volumes) {
        this.volumes = volumes;
        this.configured = new SystemRecords<>(volumes, "feeds/configured/", Configured.class);
        this.webhooks = new SystemRecords<>(volumes, Webhook.RECORDS, Webhook.class);
        this.progress = new SystemRecords<>(volumes, Webhook.Progress.RECORDS, Webhook.Progress.class);
        this.targets = new SystemRecords<>(volumes, NotificationTarget.RECORDS, NotificationTarget.class);
    }

    public boolean hasTarget(String name) {
        return name.matches(NotificationHandover.TARGET_NAME)
                && targets.get(name).isPresent();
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
        // From here on an adoption writes nothing, so the following steps see all that it has written.
        configured.create(prefix, new Configured(false), CallOptions.DEFAULT.deadline());
        Map<String, List<NotificationRule>> byRecord = byRecord(prefix, rules);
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

    /** Whether the rules of a volume have ever been adopted or replaced. */
    public boolean isConfigured(VolumeRef volume) {
        return configured.get(prefix(volume)).isPresent();
    }

    /**
     * Stores the rules that an import has brought, unless the volume {@link #isConfigured}. Several servers may do that at the same time, and
     * one can complete what another has begun.
     *
     * @param afterVersion the targets get the changes after this version
     */
    public void adopt(VolumeRef volume, List<NotificationRule> rules, long afterVersion) {
        String prefix = prefix(volume);
        byRecord(prefix, rules)
                .forEach((name, own) -> webhooks.put(
                        name, Webhook.ofImport(Position.after(afterVersion), own), 0, configured.isAbsent(prefix)));
        configured.create(prefix, new Configured(true), CallOptions.DEFAULT.deadline());
    }

    private static Map<String, List<NotificationRule>> byRecord(String prefix, List<NotificationRule> rules) {
        return rules.stream().collect(Collectors.groupingBy(rule -> prefix + rule.target()));
    }

    /** Deletes the notifications and webhooks of deleted volumes with this name, which would resume when their data is adopted. */
    public void forgetDeleted(String volume) {
        for (String name : configured.names(volume + "/")) {
            if (Webhook.volumeOf(name, volumes).isEmpty()) {
                configured.delete(name);
            }
        }
        for (String name : webhooks.names(volume + "/")) {
            if (Webhook.volumeOf(name, volumes).isEmpty()) {
                webhooks.delete(name);
                progress.delete(name);
            }
        }
    }

    private String prefix(String volume) {
        return prefix(volumes.find(volume));
    }

    private static String prefix(VolumeRef volume) {
        return SystemRecords.prefixOf(volume) + PREFIX;
    }
}
