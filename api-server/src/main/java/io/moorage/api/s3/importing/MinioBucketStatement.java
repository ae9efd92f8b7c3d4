package io.moorage.api.s3.importing;

import io.moorage.api.s3.auth.BucketPolicy;
import io.moorage.api.s3.auth.ImpliedVersionActions;
import io.moorage.api.s3.http.S3Exception;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Rewrites one statement of a MinIO bucket policy, so that anonymous requests get no more than MinIO gave them.
 *
 * <p>MinIO asks a bucket policy only about anonymous requests (authorizeRequest in cmd/auth-handler.go). For a request that names a
 * version, it asks for the action of the plain request. So its actions for versions decide nothing, with two exceptions: s3:GetObjectVersion
 * implies s3:GetObject, and s3:ListBucketVersions works beside s3:ListBucket.
 */
@NullMarked
final class MinioBucketStatement {
    /** The actions on a bucket that MinIO allows to anonymous requests, under Moorage's names. */
    private static final List<String> ON_BUCKET = actions("""
            GetBucketLocation ListBucket ListBucketVersions ListBucketMultipartUploads DeleteBucket GetBucketVersioning PutBucketVersioning
            GetBucketTagging PutBucketTagging GetBucketPolicy PutBucketPolicy DeleteBucketPolicy GetBucketPolicyStatus
            GetLifecycleConfiguration PutLifecycleConfiguration GetEncryptionConfiguration PutEncryptionConfiguration
            GetBucketObjectLockConfiguration PutBucketObjectLockConfiguration GetBucketNotification PutBucketNotification
            GetReplicationConfiguration PutReplicationConfiguration""");

    /** The same for objects. PutObjectRetention is missing, because MinIO refuses that request if it is anonymous. */
    private static final List<String> ON_OBJECTS = actions("""
            GetObject GetObjectVersion PutObject DeleteObject DeleteObjectVersion AbortMultipartUpload ListMultipartUploadParts
            GetObjectTagging GetObjectVersionTagging PutObjectTagging PutObjectVersionTagging DeleteObjectTagging DeleteObjectVersionTagging
            GetObjectAttributes GetObjectVersionAttributes GetObjectRetention GetObjectLegalHold PutObjectLegalHold
            BypassGovernanceRetention RestoreObject""");

    /** Condition keys that MinIO sets to the empty text if a request lacks them. In Moorage they are missing then. */
    private static final Set<String> EMPTY_IF_MISSING = Set.of(
            "aws:referer",
            "aws:useragent",
            "aws:username",
            "aws:userid",
            "s3:versionid",
            "s3:authtype",
            "s3:signatureversion");

    private final SourceSettings source;
    private final SourceStatement statement;
    private final String path;
    private final boolean isNegated;

    /** The items of Action, or of NotAction. */
    private final List<String> written;

    MinioBucketStatement(SourceSettings source, SourceStatement statement, String path) {
        this.source = source;
        this.statement = statement;
        this.path = path;
        this.isNegated = statement.json().has("NotAction");
        this.written = statement.texts(isNegated ? "NotAction" : "Action");
    }

    private static List<String> actions(String names) {
        return Stream.of(names.split("\\s+", -1)).map("s3:"::concat).toList();
    }

    /**
     * Changes the statement, and returns false if it decides nothing.
     *
     * @param hasDeny whether the policy has one
     * @throws S3Exception if Moorage would decide otherwise
     */
    boolean translate(boolean hasVersions, boolean hasDeny) {
        if (written.isEmpty()
                || (isNegated && !statement.texts("Action").isEmpty())
                || !statement.json().has("Principal")) {
            throw S3Exception.notImplemented("A statement needs a Principal, and either Action or NotAction");
        }
        // MinIO matches the principals with the empty name, for which some releases also take a question mark.
        if (statement.principals().stream()
                .noneMatch(each -> each.matches(statement.allows() ? "\\*+" : "\\*+|\\**\\?.*"))) {
            source.note(path + " is left out, because MinIO ignores a statement that is not for anonymous requests");
            return false;
        }
        statement.applyToEverybody();
        statement.conditions().forEach(MinioBucketStatement::checkCondition);
        List<String> actions = statement.allows() ? allowedActions(hasVersions) : deniedActions();
        List<String> dropped = written.stream()
                .filter(each -> !actions.contains(each) && !each.contains("*"))
                .toList();
        if (!isNegated && !dropped.isEmpty()) {
            source.note(path + " lacks " + String.join(", ", dropped)
                    + ", which Moorage does not have or would apply to more requests");
        }
        if (actions.isEmpty()) {
            return false;
        }
        if (isNegated || !actions.equals(written)) {
            statement.json().remove("NotAction");
            statement.setTexts("Action", actions);
        }
        // An Allow can stay open to signed requests only if their senders could do the same anonymously.
        if (hasDeny
                || statement.hasVariable()
                || statement.conditions().stream().anyMatch(SourceStatement.Condition::isAboutSender)) {
            statement.require("aws:PrincipalType", "Anonymous");
        } else {
            source.note("signed requests may now also do what the policy allows to anonymous ones");
        }
        return true;
    }

    private static void checkCondition(SourceStatement.Condition condition) {
        String operator = condition.operator();
        boolean tellsMissingFromEmpty = operator.equals("Null")
                || operator.endsWith("IfExists")
                || operator.startsWith("For")
                || condition.values().stream().anyMatch(value -> value.matches("\\**"));
        // MinIO negates the result for all values, and Moorage the comparison of each one.
        if ((operator.startsWith("For") && condition.isNegated())
                || (tellsMissingFromEmpty && EMPTY_IF_MISSING.contains(condition.key()))) {
            throw S3Exception.notImplemented(
                    "MinIO and Moorage evaluate this " + operator + " on " + condition.spelling() + " differently");
        }
    }

    /** Lists the actions without wildcards, which would also cover requests that MinIO refuses. */
    private List<String> allowedActions(boolean hasVersions) {
        List<String> allowed = fitting()
                .filter(this::isDecided)
                .filter(action -> hasVersions || !ImpliedVersionActions.BASES.containsKey(action) || isCovered(action))
                .toList();
        boolean hasImplied = allowed.stream()
                .anyMatch(action -> ImpliedVersionActions.BASES.containsKey(action) && !isCovered(action));
        if (hasImplied && ImpliedVersionActions.haveBases(allowed)) {
            statement
                    .json()
                    .put(
                            "Sid",
                            ImpliedVersionActions.SID
                                    + statement.json().path("Sid").asText());
        }
        return inWrittenOrder(allowed::contains, allowed.stream());
    }

    /** Keeps what is written, because a Deny that covers more opens nothing. */
    private List<String> deniedActions() {
        return inWrittenOrder(
                pattern -> Stream.concat(ON_BUCKET.stream(), ON_OBJECTS.stream())
                        .anyMatch(action -> BucketPolicy.coversAction(pattern, action)),
                fitting().filter(action -> isDecided(action) && (isNegated || !isCovered(action))));
    }

    private List<String> inWrittenOrder(Predicate<String> isKept, Stream<String> added) {
        List<String> actions = new ArrayList<>(
                isNegated ? List.of() : written.stream().filter(isKept).toList());
        added.filter(action -> !actions.contains(action)).forEachOrdered(actions::add);
        return actions;
    }

    /** Returns the actions for the kinds of resources that the statement has. */
    private Stream<String> fitting() {
        List<String> resources = statement.texts("Resource");
        boolean hasBucket = resources.isEmpty() || resources.stream().anyMatch(each -> !each.contains("/"));
        boolean hasObjects =
                resources.isEmpty() || resources.stream().anyMatch(each -> each.contains("/") || each.contains("*"));
        return Stream.concat(
                hasBucket ? ON_BUCKET.stream() : Stream.empty(), hasObjects ? ON_OBJECTS.stream() : Stream.empty());
    }

    /** Whether MinIO applies the statement to the requests that need an action in Moorage. */
    private boolean isDecided(String action) {
        return matchesInMinio(ImpliedVersionActions.BASES.getOrDefault(action, action))
                || (action.equals(IamAction.LIST_VERSIONS) && matchesInMinio(action));
    }

    private boolean matchesInMinio(String action) {
        boolean isImplied = action.equals("s3:GetObject") && written.contains("s3:GetObjectVersion");
        return (isImplied || isListed(action)) != isNegated;
    }

    /** Whether Moorage would apply the written statement to an action. */
    private boolean isCovered(String action) {
        return isListed(action) != isNegated;
    }

    private boolean isListed(String action) {
        return written.stream().anyMatch(pattern -> BucketPolicy.coversAction(pattern, action));
    }
}
