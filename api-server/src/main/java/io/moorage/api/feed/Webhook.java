package io.moorage.api.feed;

import io.moorage.api.security.Principal;
import io.moorage.api.security.SignIn;
import io.moorage.api.users.Users.User;
import io.moorage.api.volumes.SystemRecords;
import io.moorage.api.volumes.VolumeAccess;
import io.moorage.client.VolumeRef;
import io.moorage.client.kv.Kv.ChangeQuery;
import io.moorage.client.kv.Position;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The record of a webhook: a URL that a volume's changes are sent to.
 *
 * @param secret key of the signatures; never shown
 * @param prefix of the keys whose changes are sent
 * @param format {@link #CHANGES} or {@link #S3}
 * @param start position of the first delivery; null = the oldest change
 * @param owners users for whom the changes are read: they must still have the right at each delivery. Null in records of versions
 *     before 0.2, which had no users
 * @param rules of S3's notifications, whose target has the URL and the secret; none for other webhooks
 * @param author null in a record of an earlier release, until {@link WebhookDelivery} has seen it
 * @param countsFromFirstRead whether changes from before the creator's first request for the feed count as older than its access. False for
 *     notifications, which begin at their creation, and in a record of an earlier release, which recorded no first requests
 */
record Webhook(
        String url,
        String secret,
        String prefix,
        String format,
        String start,
        List<String> owners,
        List<NotificationRule> rules,
        Author author,
        boolean countsFromFirstRead) {
    /** Who has created a webhook, and the time from which a revocation of the user's keys ends it, in seconds since 1970. */
    record Author(SignIn signIn, long epochSeconds) {
        /** Uses no clock: a revoked key works until this server learns of the revocation, and may create a webhook meanwhile. */
        static Author of(Principal creator) {
            long lastRevocation = creator.users().stream()
                    .mapToLong(user -> user.keysRevoked().getEpochSecond())
                    .max()
                    .orElse(0);
            return new Author(creator.signIn(), lastRevocation + 1);
        }

        static Author now(SignIn signIn) {
            return new Author(signIn, Instant.now().getEpochSecond());
        }
    }

    /** Prefix of these records; see {@link io.moorage.api.volumes.SystemRecords}. */
    static final String RECORDS = "feeds/webhooks/";

    static final String CHANGES = "changes";
    static final String S3 = "s3";
    /** The owner of the notifications that an import has brought. No StorageUser can have this name. */
    static final String IMPORT = "@import";

    private static final int BATCH = 100;

    Webhook {
        owners = owners == null ? List.of() : List.copyOf(owners);
        rules = rules == null ? List.of() : List.copyOf(rules);
    }

    Webhook(
            String url,
            String secret,
            String prefix,
            String format,
            String start,
            Principal creator,
            List<NotificationRule> rules) {
        this(
                url,
                secret,
                prefix,
                format,
                start,
                creator.users().stream().map(User::name).toList(),
                rules,
                Author.of(creator),
                rules.isEmpty());
    }

    /** Returns the record for imported rules that name one target. */
    static Webhook ofImport(Position start, List<NotificationRule> rules) {
        return new Webhook(
                rules.getFirst().arn(),
                "",
                "",
                S3,
                start.toString(),
                List.of(IMPORT),
                rules,
                new Author(SignIn.NONE, 0),
                false);
    }

    boolean isOfImport() {
        return owners.equals(List.of(IMPORT));
    }

    Webhook withAuthor(Author known) {
        return new Webhook(url, secret, prefix, format, start, owners, rules, known, countsFromFirstRead);
    }

    boolean belongsTo(Principal principal) {
        return principal.users().stream()
                .anyMatch(user -> owners.contains(user.name())
                        && (author == null || author.signIn().includes(user)));
    }

    /** Whether another person has created it. The two may share the user of a group, and so both count as owners. */
    boolean isOfOtherPersonThan(Principal principal) {
        return author != null
                && author.signIn().usedToken()
                && !(author.signIn().name().equals(principal.signIn().name())
                        && author.signIn().issuer().equals(principal.signIn().issuer()));
    }

    /** Returns the volume that the name of a record belongs to; empty if that volume is gone. */
    static Optional<VolumeRef> volumeOf(String name, VolumeAccess volumes) {
        return volumes.plane()
                .resolve(name.substring(0, name.indexOf('/')))
                .filter(ref -> name.startsWith(SystemRecords.prefixOf(ref)));
    }

    /** Returns the prefixes of the keys whose changes are sent. */
    List<String> prefixes() {
        return rules.isEmpty()
                ? List.of(prefix)
                : rules.stream().flatMap(NotificationRule::prefixes).distinct().toList();
    }

    /** Returns the position before the next delivery; empty for the oldest change. */
    Optional<Position> position(Progress progress) {
        return Optional.ofNullable(progress.position() == null ? start : progress.position())
                .map(Position::parse);
    }

    /** Returns the query for the next delivery. */
    ChangeQuery nextBatch(Progress progress) {
        return new ChangeQuery(position(progress), prefix, BATCH, false, !rules.isEmpty());
    }

    /** Returns the receiver; empty if the rules name a target that does not exist. */
    Optional<NotificationTarget> receiver(Function<String, Optional<NotificationTarget>> targets) {
        return rules.isEmpty()
                ? Optional.of(new NotificationTarget(url, secret))
                : targets.apply(rules.get(0).target());
    }

    /**
     * The record of a webhook's progress, which has the webhook's name.
     *
     * @param position the receiver has every change before it; null = none yet
     * @param delivered number of changes since the webhook was created
     * @param failures failed attempts since the last successful one
     * @param lastError of the last failed attempt, or ""
     * @param lastDeliveredAt ISO 8601, or null
     * @param missedUpTo changes up to this version were compacted or hidden before they could be delivered; null = none
     * @param missedAt when the last such gap was found, in ISO 8601; null if there was none, and in a record of an earlier release
     */
    record Progress(
            String position,
            long delivered,
            long failures,
            String lastError,
            String lastDeliveredAt,
            Long missedUpTo,
            String missedAt) {
        static final String RECORDS = "feeds/progress/";
        static final Progress NONE = new Progress(null, 0, 0, "", null, null, null);

        Progress afterFailure(String error) {
            return new Progress(position, delivered, failures + 1, error, lastDeliveredAt, missedUpTo, missedAt);
        }

        Progress afterDelivery(String next, int changes, String at) {
            return new Progress(next, delivered + changes, 0, "", at, missedUpTo, missedAt);
        }

        Progress afterGap(String next, long upTo) {
            return new Progress(
                    next,
                    delivered,
                    failures,
                    lastError,
                    lastDeliveredAt,
                    upTo,
                    Instant.now().toString());
        }
    }
}
