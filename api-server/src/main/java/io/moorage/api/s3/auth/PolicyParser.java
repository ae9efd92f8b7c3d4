package io.moorage.api.s3.auth;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.moorage.api.s3.auth.BucketPolicy.Principals;
import io.moorage.api.s3.auth.BucketPolicy.Selection;
import io.moorage.api.s3.auth.PolicyCondition.Quantifier;
import io.moorage.api.s3.http.Owner;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.protocol.config.Documents;
import io.moorage.protocol.config.UserText;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Parses the policies of buckets, users and sessions (IAM user guide, "Policy grammar") and refuses, by name, whatever would not be enforced. */
final class PolicyParser {
    static final ObjectMapper JSON = new ObjectMapper(JsonFactory.builder()
                    .streamReadConstraints(
                            StreamReadConstraints.builder().maxNestingDepth(16).build())
                    .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                    .build())
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

    private static final String ARN = "arn:aws:s3:::";
    /**
     * All actions that a policy may name, implemented or not (Service authorization reference, "Actions defined by
     * Amazon S3").
     */
    static final Set<String> ACTIONS =
            Set.of("""
            AbortMultipartUpload BypassGovernanceRetention CreateBucket CreateBucketMetadataTableConfiguration
            DeleteBucket DeleteBucketMetadataTableConfiguration DeleteBucketPolicy DeleteBucketWebsite
            DeleteObject DeleteObjectTagging DeleteObjectVersion DeleteObjectVersionTagging
            GetAccelerateConfiguration GetAnalyticsConfiguration GetBucketAbac GetBucketAcl GetBucketCORS
            GetBucketLocation GetBucketLogging GetBucketMetadataTableConfiguration GetBucketNotification
            GetBucketObjectLockConfiguration GetBucketOwnershipControls GetBucketPolicy GetBucketPolicyStatus
            GetBucketPublicAccessBlock GetBucketRequestPayment GetBucketTagging GetBucketVersioning
            GetBucketWebsite GetEncryptionConfiguration GetIntelligentTieringConfiguration
            GetInventoryConfiguration GetLifecycleConfiguration GetMetricsConfiguration GetObject GetObjectAcl
            GetObjectAttributes GetObjectLegalHold GetObjectRetention GetObjectTagging GetObjectTorrent
            GetObjectVersion GetObjectVersionAcl GetObjectVersionAttributes GetObjectVersionForReplication
            GetObjectVersionTagging GetObjectVersionTorrent GetReplicationConfiguration InitiateReplication
            ListAllMyBuckets ListBucket ListBucketMultipartUploads ListBucketVersions ListMultipartUploadParts
            ObjectOwnerOverrideToBucketOwner PauseReplication PutAccelerateConfiguration
            PutAnalyticsConfiguration PutBucketAbac PutBucketAcl PutBucketCORS PutBucketLogging
            PutBucketNotification PutBucketObjectLockConfiguration PutBucketOwnershipControls PutBucketPolicy
            PutBucketPublicAccessBlock PutBucketRequestPayment PutBucketTagging PutBucketVersioning
            PutBucketWebsite PutEncryptionConfiguration PutIntelligentTieringConfiguration
            PutInventoryConfiguration PutLifecycleConfiguration PutMetricsConfiguration PutObject PutObjectAcl
            PutObjectLegalHold PutObjectRetention PutObjectTagging PutObjectVersionAcl PutObjectVersionTagging
            PutReplicationConfiguration ReplicateDelete ReplicateObject ReplicateTags RestoreObject
            UpdateBucketMetadataInventoryTableConfiguration UpdateBucketMetadataJournalTableConfiguration
            UpdateObjectEncryption
            """.strip().toLowerCase(Locale.ROOT).split("\\s+"));

    private static final Pattern USER =
            Pattern.compile("(?:arn:aws:iam::\\w*:(?:user|role)/(?:.*/)?)?([A-Za-z0-9+=,.@_-]{1,253})");
    private static final Pattern ACCOUNT = Pattern.compile("arn:aws:iam::\\w*:root|" + Owner.ACCOUNT);
    private static final Map<String, PolicyCondition.Operator> OPERATORS = Arrays.stream(
                    PolicyCondition.Operator.values())
            .collect(Collectors.toMap(PolicyCondition.Operator::title, Function.identity()));

    /** Null for the policy of a user or a session, which has no principals and may name any resource. */
    private final String bucket;

    private final int maxBytes;

    PolicyParser(String bucket) {
        this(bucket, BucketPolicy.MAX_BYTES);
    }

    private PolicyParser(String bucket, int maxBytes) {
        this.bucket = bucket;
        this.maxBytes = maxBytes;
    }

    static PolicyParser withoutPrincipals(int maxBytes) {
        return new PolicyParser(null, maxBytes);
    }

    static JsonNode read(String json) {
        return read(json, BucketPolicy.MAX_BYTES);
    }

    private static JsonNode read(String json, int maxBytes) {
        if (json.getBytes(StandardCharsets.UTF_8).length > maxBytes) {
            throw malformed("A policy has at most " + maxBytes + " bytes");
        }
        try {
            return JSON.readTree(UserText.value(json));
        } catch (JsonProcessingException e) {
            throw malformed(S3ErrorCode.MALFORMED_POLICY.message() + ": " + Documents.syntax(e, "the policy", "JSON"));
        }
    }

    BucketPolicy parse(String json) {
        JsonNode document = read(json, maxBytes);
        if (!document.isObject()) {
            throw malformed(S3ErrorCode.MALFORMED_POLICY.message());
        }
        checkFields(document, "the policy", Set.of("Version", "Id", "Statement"));
        String version = document.path("Version").asText("2008-10-17");
        if (!version.equals("2012-10-17") && !version.equals("2008-10-17")) {
            throw malformed("Version '" + version + "' must be 2012-10-17 or 2008-10-17");
        }
        List<BucketPolicy.Statement> statements = new ArrayList<>();
        JsonNode nodes = document.path("Statement");
        (nodes.isArray() ? nodes : List.of(nodes)).forEach(node -> statements.add(statement(node)));
        if (statements.isEmpty()) {
            throw malformed("Could not parse the policy: Statement is empty!");
        }
        return new BucketPolicy(statements);
    }

    private BucketPolicy.Statement statement(JsonNode node) {
        if (!node.isObject()) {
            throw malformed("Missing required field Statement, an object or a list of them");
        }
        checkFields(
                node,
                "a statement",
                Set.of(
                        "Sid",
                        "Effect",
                        "Principal",
                        "NotPrincipal",
                        "Action",
                        "NotAction",
                        "Resource",
                        "NotResource",
                        "Condition"));
        String effect = node.path("Effect").asText();
        if (!effect.equals("Allow") && !effect.equals("Deny")) {
            throw malformed("Invalid effect: '" + effect + "' must be Allow or Deny");
        }
        boolean allows = effect.equals("Allow");
        return new BucketPolicy.Statement(
                allows,
                principals(node, allows),
                selection(node, "Action", this::action),
                selection(node, "Resource", this::resource),
                conditions(node.path("Condition")));
    }

    /** Returns which of an element and its negation a statement has. */
    private static String either(JsonNode statement, String element) {
        if (statement.has(element) && statement.has("Not" + element)) {
            throw malformed("A statement has both " + element + " and Not" + element + ": remove one");
        }
        return statement.has("Not" + element) ? "Not" + element : element;
    }

    private static Selection selection(JsonNode statement, String element, Function<String, Optional<String>> pattern) {
        String field = either(statement, element);
        return new Selection(
                !field.equals(element),
                strings(statement, field).stream()
                        .flatMap(text -> pattern.apply(text).stream())
                        .toList());
    }

    private Principals principals(JsonNode statement, boolean allows) {
        String field = either(statement, "Principal");
        JsonNode node = statement.path(field);
        if (bucket == null) {
            if (!node.isMissingNode()) {
                throw malformed("A session policy or a user's policy has no " + field + ": remove it");
            }
            return Principals.ALL;
        }
        boolean isNegated = !field.equals("Principal");
        if (isNegated && allows) {
            throw malformed("NotPrincipal needs the Effect Deny; use Principal instead");
        }
        if (node.isTextual() && node.asText().equals("*")) {
            return new Principals(isNegated, true, false, List.of());
        }
        if (!node.isObject() || node.isEmpty()) {
            throw malformed("Missing or invalid Principal: it must be \"*\" or {\"AWS\": ...}");
        }
        checkFields(node, field, Set.of("AWS", "CanonicalUser"));
        List<String> named = new ArrayList<>();
        node.fieldNames().forEachRemaining(kind -> named.addAll(strings(node, kind)));
        boolean everyone = named.removeIf("*"::equals);
        boolean account = named.removeIf(ACCOUNT.asMatchPredicate());
        return new Principals(
                isNegated,
                everyone,
                account,
                named.stream().map(PolicyParser::user).toList());
    }

    private static String user(String principal) {
        Matcher matcher = USER.matcher(principal);
        if (!matcher.matches()) {
            throw malformed("Invalid principal in policy: '" + principal
                    + "' is not supported; use \"*\", a user's name or arn:aws:iam::ACCOUNT:user/NAME");
        }
        return matcher.group(1);
    }

    /** A policy without principals may also name the actions and resources of other services, which match no request. */
    private Optional<String> action(String action) {
        String lower = action.toLowerCase(Locale.ROOT);
        boolean known = lower.startsWith("s3:")
                && ACTIONS.stream()
                        .anyMatch(name -> PolicyCondition.matchesWildcards(lower.substring("s3:".length()), name));
        if (!known && !lower.equals("*") && (bucket != null || !lower.matches("(?!s3:)[a-z0-9-]+:.+"))) {
            throw malformed("Policy has invalid action: '" + action + "' matches no action of S3");
        }
        return Optional.of(lower);
    }

    private Optional<String> resource(String resource) {
        checkVariables("Resource", resource);
        if (bucket == null && !resource.startsWith(ARN)) {
            if (!resource.matches("\\*|arn:[^:]*:(?!s3:)[a-z0-9-]+:.*")) {
                throw malformed("Policy has invalid resource: '" + resource + "' must be * or begin with " + ARN);
            }
            return Optional.of(resource).filter("*"::equals);
        }
        String rest = resource.startsWith(ARN) ? resource.substring(ARN.length()) : "";
        int slash = rest.indexOf('/');
        if (bucket != null && !PolicyCondition.matchesWildcards(slash < 0 ? rest : rest.substring(0, slash), bucket)) {
            throw malformed("Policy has invalid resource: '" + resource
                    + "' does not belong to this bucket; it must begin with " + ARN + bucket);
        }
        return Optional.of(rest);
    }

    private static List<PolicyCondition> conditions(JsonNode node) {
        List<PolicyCondition> conditions = new ArrayList<>();
        if (node.isMissingNode()) {
            return conditions;
        }
        if (!node.isObject()) {
            throw malformed("Condition must be an object");
        }
        node.properties().forEach(block -> {
            boolean ifExists = block.getKey().endsWith("IfExists");
            Quantifier quantifier = block.getKey().startsWith("ForAnyValue:")
                    ? Quantifier.ANY
                    : block.getKey().startsWith("ForAllValues:") ? Quantifier.ALL : Quantifier.NONE;
            String title = block.getKey().replaceAll("^For(AnyValue|AllValues):|IfExists$", "");
            PolicyCondition.Operator operator = OPERATORS.get(title);
            if (operator == null
                    || operator == PolicyCondition.Operator.NULL && ifExists
                    || !block.getValue().isObject()) {
                throw malformed("Condition operator '" + block.getKey() + "' is not supported; use one of "
                        + OPERATORS.keySet().stream().sorted().toList() + ", with or without IfExists");
            }
            block.getValue()
                    .fieldNames()
                    .forEachRemaining(
                            key -> conditions.add(condition(block.getValue(), operator, quantifier, ifExists, key)));
        });
        return List.copyOf(conditions);
    }

    private static PolicyCondition condition(
            JsonNode block, PolicyCondition.Operator operator, Quantifier quantifier, boolean ifExists, String key) {
        String lower = key.toLowerCase(Locale.ROOT);
        if (!PolicyRequest.KEYS.contains(lower)
                && !lower.startsWith(PolicyRequest.EXISTING_TAG)
                && !lower.startsWith(PolicyRequest.REQUEST_TAG)) {
            throw malformed("Policy has an invalid condition key: '" + key
                    + "' is not supported; use s3:ExistingObjectTag/KEY, s3:RequestObjectTag/KEY or one of "
                    + PolicyRequest.KEYS.stream().sorted().toList());
        }
        List<String> values = strings(block, key);
        for (String value : values) {
            checkVariables(key, value);
            if (!operator.accepts(value)) {
                throw malformed("Condition value '" + value + "' of " + key + " is invalid for " + operator.title()
                        + "; write " + operator.example());
            }
        }
        return new PolicyCondition(operator, quantifier, ifExists, lower, values);
    }

    private static void checkVariables(String where, String text) {
        String rest = text;
        for (String variable : PolicyCondition.VARIABLES) {
            rest = rest.replace(variable, "-");
        }
        if (rest.contains("${")) {
            throw malformed(where + " '" + text + "' has a policy variable that is not supported; use one of "
                    + PolicyCondition.VARIABLES);
        }
    }

    /** Reads a scalar or a list of scalars that is not empty. */
    private static List<String> strings(JsonNode node, String field) {
        JsonNode value = node.path(field);
        List<String> strings = new ArrayList<>();
        (value.isArray() ? value : List.of(value)).forEach(item -> {
            if (!item.isTextual() && !item.isNumber() && !item.isBoolean()) {
                throw malformed("Missing or invalid " + field + ": it must be a string or a list of strings");
            }
            strings.add(item.asText());
        });
        if (strings.isEmpty()) {
            throw malformed("Missing required field " + field);
        }
        return List.copyOf(strings);
    }

    private static void checkFields(JsonNode node, String where, Set<String> fields) {
        node.fieldNames().forEachRemaining(field -> {
            if (!fields.contains(field)) {
                throw malformed("Unknown field " + field + " in " + where + ": remove it");
            }
        });
    }

    private static S3Exception malformed(String why) {
        return new S3Exception(S3ErrorCode.MALFORMED_POLICY, why);
    }
}
