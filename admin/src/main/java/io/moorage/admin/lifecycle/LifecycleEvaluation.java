package io.moorage.admin.lifecycle;

import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ExpiryRule;
import io.moorage.protocol.v1.ExpiryTransition;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.ResolverStyle;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides which versions and uploads have expired. Like AWS, adds the days of a rule to the age and rounds up to the
 * next midnight UTC. A day can be configured to be shorter, to watch rules at work. Pure and thread-safe.
 */
public final class LifecycleEvaluation {
    /** Reads a date such as 31 February as the last day of its month, because Kubernetes may accept such dates. */
    private static final DateTimeFormatter DATE =
            DateTimeFormatter.ISO_LOCAL_DATE.withResolverStyle(ResolverStyle.SMART);

    /** Values of x-amz-transition-default-minimum-object-size. */
    public static final String MINIMUM_FOR_ALL = "all_storage_classes_128K";

    public static final String MINIMUM_VARIES = "varies_by_storage_class";

    private static final long MIN_TRANSITION_BYTES = 128 * 1024;
    public static final int DAYS_OF_UPLOADS_WITHOUT_RULE = 30;

    /** A restored file keeps its expiry only if that is at least so many days away. */
    private static final int DAYS_AFTER_RESTORE = 30;

    /** Only those that are enabled. */
    private final List<ExpiryRule> rules;

    private final Duration day;

    /**
     * A version of an object, as rules see it.
     *
     * @param size in bytes
     * @param since when it was written; for a noncurrent version, when it was replaced
     * @param restored when a restore brought it back; empty if none did
     */
    public record Version(String key, long size, Map<String, String> tags, Instant since, Optional<Instant> restored) {
        /** For a version that was never restored. */
        public Version(String key, long size, Map<String, String> tags, Instant since) {
            this(key, size, tags, since, Optional.empty());
        }

        /** @param key in the bucket; in a snapshot it differs from that of the entry */
        public static Version of(String key, Entry entry) {
            long since = entry.getReplacedAtMs() == 0 ? entry.getModifiedAtMs() : entry.getReplacedAtMs();
            if (since < entry.getModifiedAtMs()) {
                // A restore dates the replacement by the next version, which an earlier restore may have written with
                // an old time.
                since = Math.max(entry.getModifiedAtMs(), entry.getRestoredAtMs());
            }
            return new Version(
                    key,
                    EntryEncryption.plainSize(entry),
                    ObjectRecords.tags(entry),
                    Instant.ofEpochMilli(since),
                    Optional.of(entry.getRestoredAtMs()).filter(ms -> ms != 0).map(Instant::ofEpochMilli));
        }
    }

    /** When something expires, and by which rule. */
    public record Expiry(Instant at, String ruleId) {}

    /** @param day length of a day; positive */
    public LifecycleEvaluation(List<ExpiryRule> rules, Duration day) {
        if (day.isZero() || day.isNegative()) {
            throw new IllegalArgumentException("the length of a day must be positive: " + day);
        }
        this.rules = rules.stream().filter(ExpiryRule::getEnabled).toList();
        this.day = day;
    }

    /** The earliest expiry of a current version; empty: it never expires. */
    public Optional<Expiry> expiry(Version current) {
        return rules.stream()
                .filter(rule -> matches(rule, current))
                .filter(rule -> rule.hasExpirationDays() || rule.hasExpirationDate())
                .map(rule -> new Expiry(expiry(rule, current), rule.getId()))
                .min(Comparator.comparing(Expiry::at));
    }

    /**
     * A file that is restored after its expiry, or shortly before, begins its lifetime anew. Other restored files keep their expiry, so that
     * the restore of a whole volume does not prolong the life of all its files.
     */
    private Instant expiry(ExpiryRule rule, Version current) {
        Instant due = rule.hasExpirationDays()
                ? after(current.since(), rule.getExpirationDays())
                : date(rule.getExpirationDate());
        return current.restored()
                .filter(restored -> due.isBefore(after(restored, DAYS_AFTER_RESTORE)))
                .map(restored ->
                        after(restored, rule.hasExpirationDays() ? rule.getExpirationDays() : DAYS_AFTER_RESTORE))
                .filter(due::isBefore)
                .orElse(due);
    }

    /** Returns the id of the rule by which a current version that is no delete marker has expired; empty if it stays. */
    public Optional<String> expiredBy(Version current, Instant now) {
        return expiry(current).filter(expiry -> !now.isBefore(expiry.at())).map(Expiry::ruleId);
    }

    /**
     * Like {@link #expiredBy}, for a delete marker that is the only version of its key. Rules with an expiration in days apply
     * to such markers too.
     */
    public Optional<String> markerExpiredBy(Version marker, Instant now) {
        return rules.stream()
                .filter(rule -> matches(rule, marker.key()))
                .filter(rule -> rule.getTagsMap().isEmpty())
                .filter(rule -> rule.getExpiredObjectDeleteMarker()
                        || rule.hasExpirationDays() && !now.isBefore(after(marker.since(), rule.getExpirationDays())))
                .findFirst()
                .map(ExpiryRule::getId);
    }

    /**
     * Like {@link #expiredBy}, for a noncurrent version.
     *
     * @param newerNoncurrent number of noncurrent versions of the key that are newer
     */
    public Optional<String> noncurrentExpiredBy(Version version, int newerNoncurrent, Instant now) {
        return rules.stream()
                .filter(rule -> matches(rule, version))
                .filter(rule -> (rule.hasNoncurrentDays()
                                ? !now.isBefore(noncurrentExpiry(version, rule.getNoncurrentDays()))
                                : rule.getNewerNoncurrentVersions() > 0)
                        && newerNoncurrent >= rule.getNewerNoncurrentVersions())
                .findFirst()
                .map(ExpiryRule::getId);
    }

    /** As for a current file, the days begin anew if a restore has brought the version back after its expiry, or shortly before. */
    private Instant noncurrentExpiry(Version version, int days) {
        Instant due = after(version.since(), days);
        return version.restored()
                .filter(restored ->
                        restored.isAfter(version.since()) && due.isBefore(after(restored, DAYS_AFTER_RESTORE)))
                .map(restored -> after(restored, days))
                .orElse(due);
    }

    /**
     * Returns the coldest storage class that is due for a version; empty unless it is colder than the present one.
     *
     * @param newerNoncurrent number of noncurrent versions of the key that are newer
     */
    public Optional<String> transition(
            Version version, boolean isCurrent, int newerNoncurrent, String presentClass, Instant now) {
        Comparator<String> byColdness = Comparator.comparingInt(ColdPlaces.COLD_CLASSES::indexOf);
        return rules.stream()
                .filter(rule -> matches(rule, version))
                .flatMap(rule -> rule.getTransitionsList().stream()
                        .filter(transition -> isLargeEnough(version, rule, transition)))
                .filter(transition -> newerNoncurrent >= transition.getNewerNoncurrentVersions())
                .filter(transition -> isCurrent != transition.hasNoncurrentDays())
                .filter(transition -> !now.isBefore(
                        transition.hasDate()
                                ? date(transition.getDate())
                                : after(
                                        version.since(),
                                        isCurrent ? transition.getDays() : transition.getNoncurrentDays())))
                .map(ExpiryTransition::getStorageClass)
                .max(byColdness)
                .filter(due -> byColdness.compare(due, presentClass) > 0);
    }

    private static boolean isLargeEnough(Version version, ExpiryRule rule, ExpiryTransition transition) {
        boolean isArchive = transition.getStorageClass().equals("GLACIER")
                || transition.getStorageClass().equals("DEEP_ARCHIVE");
        return version.size() >= MIN_TRANSITION_BYTES
                || rule.hasSizeGreaterThan()
                || rule.hasSizeLessThan()
                || rule.getTransitionMinimumSize().isEmpty()
                || (isArchive && rule.getTransitionMinimumSize().equals(MINIMUM_VARIES));
    }

    /** Whether an incomplete upload is to be aborted. One that no rule covers expires after 30 days. */
    public boolean isUploadExpired(String key, Instant initiated, Instant now) {
        return !now.isBefore(abortion(key, initiated)
                .map(Expiry::at)
                .orElse(initiated.plus(day.multipliedBy(DAYS_OF_UPLOADS_WITHOUT_RULE))));
    }

    /** When an incomplete upload is to be aborted; empty: no rule applies. */
    public Optional<Expiry> abortion(String key, Instant initiated) {
        return rules.stream()
                .filter(rule -> matches(rule, key))
                .filter(rule -> rule.hasAbortUploadDays())
                .map(rule -> new Expiry(after(initiated, rule.getAbortUploadDays()), rule.getId()))
                .min(Comparator.comparing(Expiry::at));
    }

    private static boolean matches(ExpiryRule rule, String key) {
        return key.startsWith(rule.getPrefix());
    }

    private static boolean matches(ExpiryRule rule, Version version) {
        return matches(rule, version.key())
                && version.tags().entrySet().containsAll(rule.getTagsMap().entrySet())
                && (!rule.hasSizeGreaterThan() || version.size() > rule.getSizeGreaterThan())
                && (!rule.hasSizeLessThan() || version.size() < rule.getSizeLessThan());
    }

    private static Instant date(String date) {
        return LocalDate.parse(date, DATE).atStartOfDay(ZoneOffset.UTC).toInstant();
    }

    private Instant after(Instant since, int days) {
        long length = day.toMillis();
        long at = since.toEpochMilli() + Math.multiplyExact(length, (long) days);
        return Instant.ofEpochMilli(Math.multiplyExact(Math.floorDiv(at + length - 1, length), length));
    }
}
