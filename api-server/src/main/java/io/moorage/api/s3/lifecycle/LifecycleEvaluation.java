package io.moorage.api.s3.lifecycle;

import io.moorage.api.http.HttpDates;
import io.moorage.crds.BucketTypes.ClassTransition;
import io.moorage.crds.BucketTypes.LifecycleRule;
import io.moorage.protocol.ColdPlaces;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.ResolverStyle;
import java.util.Comparator;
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

    private final LifecycleConfiguration configuration;
    private final Duration day;

    /**
     * A version of an object, as rules see it.
     *
     * @param size in bytes
     * @param since when it was written; for a noncurrent version, when it was replaced
     */
    public record Version(String key, long size, Map<String, String> tags, Instant since) {}

    /** When something expires, and by which rule. */
    public record Expiry(Instant at, String ruleId) {
        /** Value of x-amz-expiration. */
        public String toHeader() {
            return "expiry-date=\"" + HttpDates.toHeader(at) + "\", rule-id=\"" + ruleId + "\"";
        }
    }

    /** @param day length of a day; positive */
    public LifecycleEvaluation(LifecycleConfiguration configuration, Duration day) {
        if (day.isZero() || day.isNegative()) {
            throw new IllegalArgumentException("the length of a day must be positive: " + day);
        }
        this.configuration = configuration;
        this.day = day;
    }

    /** The earliest expiry of a current version; empty: it never expires. */
    public Optional<Expiry> expiry(Version current) {
        return configuration.rules().stream()
                .filter(rule -> rule.enabled() && matches(rule, current))
                .filter(rule -> rule.expirationDays() != null || rule.expirationDate() != null)
                .map(rule -> new Expiry(
                        rule.expirationDays() != null
                                ? after(current.since(), rule.expirationDays())
                                : date(rule.expirationDate()),
                        rule.id()))
                .min(Comparator.comparing(Expiry::at));
    }

    /** Whether a current version that is no delete marker has expired. */
    public boolean isExpired(Version current, Instant now) {
        return expiry(current).map(expiry -> !now.isBefore(expiry.at())).orElse(false);
    }

    /**
     * Whether a delete marker that is the only version of its key has expired. Rules with an expiration in days apply
     * to such markers too.
     */
    public boolean isMarkerExpired(Version marker, Instant now) {
        return configuration.rules().stream()
                .filter(rule -> rule.enabled() && matches(rule, marker.key()))
                .filter(rule -> rule.tags().isEmpty())
                .anyMatch(rule -> rule.expiredObjectDeleteMarker()
                        || rule.expirationDays() != null
                                && !now.isBefore(after(marker.since(), rule.expirationDays())));
    }

    /**
     * Whether a noncurrent version has expired.
     *
     * @param newerNoncurrent number of noncurrent versions of the key that are newer
     */
    public boolean isNoncurrentExpired(Version version, int newerNoncurrent, Instant now) {
        return configuration.rules().stream()
                .filter(rule -> rule.enabled() && matches(rule, version))
                .anyMatch(rule -> rule.noncurrentDays() != null
                        && !now.isBefore(after(version.since(), rule.noncurrentDays()))
                        && (rule.newerNoncurrentVersions() == null
                                || newerNoncurrent >= rule.newerNoncurrentVersions()));
    }

    /** Returns the coldest storage class that is due for a version; empty unless it is colder than the present one. */
    public Optional<String> transition(Version version, boolean isCurrent, String presentClass, Instant now) {
        Comparator<String> byColdness = Comparator.comparingInt(ColdPlaces.COLD_CLASSES::indexOf);
        return configuration.rules().stream()
                .filter(rule -> rule.enabled() && matches(rule, version))
                .flatMap(rule -> rule.transitions().stream())
                .filter(transition -> isCurrent == (transition.noncurrentDays() == null))
                .filter(transition -> !now.isBefore(
                        transition.date() != null
                                ? date(transition.date())
                                : after(version.since(), isCurrent ? transition.days() : transition.noncurrentDays())))
                .map(ClassTransition::storageClass)
                .max(byColdness)
                .filter(due -> byColdness.compare(due, presentClass) > 0);
    }

    /** When an incomplete upload is to be aborted; empty: no rule applies. */
    public Optional<Expiry> abortion(String key, Instant initiated) {
        return configuration.rules().stream()
                .filter(rule -> rule.enabled() && matches(rule, key))
                .filter(rule -> rule.abortUploadDays() != null)
                .map(rule -> new Expiry(after(initiated, rule.abortUploadDays()), rule.id()))
                .min(Comparator.comparing(Expiry::at));
    }

    private static boolean matches(LifecycleRule rule, String key) {
        return key.startsWith(LifecycleDocument.prefix(rule));
    }

    private static boolean matches(LifecycleRule rule, Version version) {
        return matches(rule, version.key())
                && version.tags().entrySet().containsAll(rule.tags().entrySet())
                && (rule.sizeGreaterThan() == null || version.size() > rule.sizeGreaterThan())
                && (rule.sizeLessThan() == null || version.size() < rule.sizeLessThan());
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
