package io.moorage.api.s3.lifecycle;

import io.moorage.admin.lifecycle.ExpiryRuleMapper;
import io.moorage.admin.lifecycle.LifecycleEvaluation;
import io.moorage.admin.lifecycle.LifecycleEvaluation.Expiry;
import io.moorage.api.http.HttpDates;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlReader;
import io.moorage.crds.BucketTypes.LifecycleRule;
import io.moorage.crds.LifecycleRuleBuilder;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.v1.ExpiryRule;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * The lifecycle rules of a bucket (Amazon S3 user guide, "Lifecycle configuration elements"). Kubernetes
 * checks the rules that administrators write; {@link #check} checks those of S3 clients, with the errors that they expect.
 */
public record LifecycleConfiguration(List<LifecycleRule> rules) {
    public static final String MINIMUM_SIZE = "x-amz-transition-default-minimum-object-size";

    public static final int MAX_RULES = 1000;
    private static final int MAX_ID_LENGTH = 255;
    private static final int MAX_NEWER_VERSIONS = 100;

    public LifecycleConfiguration {
        rules = List.copyOf(rules);
    }

    /** Returns the value of x-amz-expiration. */
    public static String header(Expiry expiry) {
        return "expiry-date=\"" + HttpDates.toHeader(expiry.at()) + "\", rule-id=\"" + ruleIdInHeader(expiry) + "\"";
    }

    /** Returns the id of a rule with quotes, control characters and all beyond ASCII percent-encoded. */
    public static String ruleIdInHeader(Expiry expiry) {
        return PercentCoding.encode(expiry.ruleId(), " !#$&'()*+,/:;<=>?@[]");
    }

    /** Returns the value of {@link #MINIMUM_SIZE}; empty for rules that were not put over S3. */
    public Optional<String> minimumSize() {
        return rules.stream()
                .map(LifecycleRule::transitionMinimumSize)
                .filter(Objects::nonNull)
                .findFirst();
    }

    /** Returns these rules with a value of {@link #MINIMUM_SIZE}. @throws S3Exception InvalidArgument */
    public LifecycleConfiguration withMinimumSize(String value) {
        if (!value.equals(LifecycleEvaluation.MINIMUM_FOR_ALL) && !value.equals(LifecycleEvaluation.MINIMUM_VARIES)) {
            throw S3Exception.invalidArgument(
                    MINIMUM_SIZE + " must be " + LifecycleEvaluation.MINIMUM_FOR_ALL + " or "
                            + LifecycleEvaluation.MINIMUM_VARIES,
                    MINIMUM_SIZE,
                    value);
        }
        return new LifecycleConfiguration(rules.stream()
                .map(rule -> LifecycleRuleBuilder.builder(rule)
                        .transitionMinimumSize(value)
                        .build())
                .toList());
    }

    /** Returns the rules in the form that {@link LifecycleEvaluation} takes. */
    public List<ExpiryRule> expiryRules() {
        return rules.stream().map(ExpiryRuleMapper::of).toList();
    }

    /** @throws S3Exception MalformedXML, InvalidArgument, InvalidRequest */
    LifecycleConfiguration check() {
        if (rules.isEmpty() || rules.size() > MAX_RULES) {
            throw XmlReader.malformed(
                    "a lifecycle configuration has 1 to " + MAX_RULES + " rules; this one has " + rules.size());
        }
        Set<String> ids = new HashSet<>();
        for (LifecycleRule rule : rules) {
            if (!ids.add(rule.id())) {
                throw S3Exception.invalidArgument(
                        "Rule ID must be unique. Found same ID for more than one rule", "ID", rule.id());
            }
            check(rule);
        }
        return this;
    }

    private static boolean hasAction(LifecycleRule rule) {
        return rule.expirationDays() != null
                || rule.expirationDate() != null
                || rule.expiredObjectDeleteMarker()
                || rule.noncurrentDays() != null
                || rule.newerNoncurrentVersions() != null
                || !rule.transitions().isEmpty()
                || rule.abortUploadDays() != null;
    }

    private static void check(LifecycleRule rule) {
        if (rule.id().length() > MAX_ID_LENGTH) {
            throw S3Exception.invalidArgument(
                    "ID length should not exceed allowed limit of " + MAX_ID_LENGTH, "ID", rule.id());
        }
        if (!hasAction(rule)) {
            throw invalidRequest(
                    "At least one action needs to be specified in a rule; rule '" + rule.id() + "' has none.");
        }
        int expirations = (rule.expirationDays() != null ? 1 : 0)
                + (rule.expirationDate() != null ? 1 : 0)
                + (rule.expiredObjectDeleteMarker() ? 1 : 0);
        if (expirations > 1) {
            throw XmlReader.malformed("Expiration must have exactly one of Days, Date and ExpiredObjectDeleteMarker");
        }
        checkDays("Days", "Expiration", rule.expirationDays());
        checkDays("NoncurrentDays", "NoncurrentVersionExpiration", rule.noncurrentDays());
        checkDays("DaysAfterInitiation", "AbortIncompleteMultipartUpload", rule.abortUploadDays());
        checkSpared(rule.newerNoncurrentVersions());
        rule.transitions().forEach(transition -> checkSpared(transition.newerNoncurrentVersions()));
        long above = rule.sizeGreaterThan() == null ? 0 : rule.sizeGreaterThan();
        if (rule.sizeLessThan() != null && rule.sizeLessThan() <= above) {
            throw S3Exception.invalidArgument(
                    "'ObjectSizeLessThan' must be greater than " + above,
                    "ObjectSizeLessThan",
                    rule.sizeLessThan().toString());
        }
        boolean hasTagsOrSizes =
                !rule.tags().isEmpty() || rule.sizeGreaterThan() != null || rule.sizeLessThan() != null;
        if (rule.abortUploadDays() != null && hasTagsOrSizes) {
            throw invalidRequest("AbortIncompleteMultipartUpload cannot be specified with Tags or object sizes.");
        }
        if (rule.expiredObjectDeleteMarker() && !rule.tags().isEmpty()) {
            throw invalidRequest("ExpiredObjectDeleteMarker cannot be specified with Tags.");
        }
    }

    private static void checkSpared(Integer versions) {
        if (versions != null && (versions < 1 || versions > MAX_NEWER_VERSIONS)) {
            throw S3Exception.invalidArgument(
                    "'NewerNoncurrentVersions' must be between 1 and " + MAX_NEWER_VERSIONS,
                    "NewerNoncurrentVersions",
                    versions.toString());
        }
    }

    private static void checkDays(String element, String action, Integer days) {
        if (days != null && days < 1) {
            throw S3Exception.invalidArgument(
                    "'" + element + "' for " + action + " action must be a positive integer", element, days.toString());
        }
    }

    private static S3Exception invalidRequest(String message) {
        return new S3Exception(S3ErrorCode.INVALID_REQUEST, message);
    }
}
