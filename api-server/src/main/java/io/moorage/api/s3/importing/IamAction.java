package io.moorage.api.s3.importing;

import io.moorage.api.s3.importing.IamResources.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * One of our actions, with the actions that MinIO asks about for the same requests (github.com/minio/minio, cmd/auth-handler.go and the
 * handlers of buckets and objects). No imported user gets an action that MinIO lacks, such as s3:PutBucketWebsite.
 *
 * @param allowedBy an Allow must cover all of these
 * @param deniedBy a Deny must cover one of these
 */
@NullMarked
record IamAction(String name, Level level, List<String> allowedBy, List<String> deniedBy) {
    static final String LIST = "s3:ListBucket";

    /** It is not in {@link #ALL}, because MinIO also lists versions for {@link #LIST}. */
    static final String LIST_VERSIONS = "s3:ListBucketVersions";

    static final List<IamAction> ALL = table();

    private static List<IamAction> table() {
        List<IamAction> all = new ArrayList<>();
        all.add(of("ListAllMyBuckets", Level.SERVICE, "ListAllMyBuckets"));
        names("""
                CreateBucket DeleteBucket ListBucket ListBucketMultipartUploads GetBucketLocation GetBucketVersioning
                PutBucketVersioning GetBucketTagging PutBucketTagging GetBucketPolicy PutBucketPolicy DeleteBucketPolicy
                GetBucketPolicyStatus GetLifecycleConfiguration PutLifecycleConfiguration GetBucketObjectLockConfiguration
                PutBucketObjectLockConfiguration GetEncryptionConfiguration PutEncryptionConfiguration GetBucketNotification
                PutBucketNotification GetReplicationConfiguration PutReplicationConfiguration""").forEach(name -> all.add(of(name, Level.BUCKET, name)));
        names("GetBucketAcl GetBucketWebsite GetAccelerateConfiguration GetBucketRequestPayment GetBucketLogging")
                .forEach(name -> all.add(of(name, Level.BUCKET, "GetBucketPolicy")));
        all.add(of("PutBucketAcl", Level.BUCKET, "PutBucketPolicy"));
        all.add(of("GetBucketCORS", Level.BUCKET, "GetBucketCors"));
        all.add(of("PutBucketCORS", Level.BUCKET, "PutBucketCors", "DeleteBucketCors"));
        names("""
                GetObject PutObject DeleteObject GetObjectAttributes GetObjectTagging PutObjectTagging DeleteObjectTagging
                GetObjectRetention PutObjectRetention GetObjectLegalHold PutObjectLegalHold BypassGovernanceRetention
                RestoreObject AbortMultipartUpload ListMultipartUploadParts""").forEach(name -> all.add(of(name, Level.OBJECT, name)));
        names("GetObjectVersion GetObjectVersionTagging PutObjectVersionTagging DeleteObjectVersionTagging")
                .forEach(name -> all.add(of(name, Level.OBJECT, name.replace("Version", ""))));
        all.add(of("GetObjectVersionAttributes", Level.OBJECT, "GetObjectVersionAttributes", "GetObjectVersion"));
        all.add(new IamAction(
                "s3:DeleteObjectVersion",
                Level.OBJECT,
                List.of("s3:DeleteObject"),
                List.of("s3:DeleteObject", "s3:DeleteObjectVersion")));
        names("GetObjectAcl GetObjectVersionAcl")
                .forEach(name -> all.add(of(name, Level.OBJECT_BY_BUCKET, "GetBucketPolicy")));
        names("PutObjectAcl PutObjectVersionAcl")
                .forEach(name -> all.add(of(name, Level.OBJECT_BY_BUCKET, "PutBucketPolicy")));
        return List.copyOf(all);
    }

    private static Stream<String> names(String text) {
        return Stream.of(text.split("\\s+", -1));
    }

    private static IamAction of(String name, Level level, String... ofMinio) {
        List<String> needed = Stream.of(ofMinio).map(each -> "s3:" + each).toList();
        return new IamAction("s3:" + name, level, needed, needed);
    }

    boolean isIn(IamStatement statement) {
        return statement.allows()
                ? allowedBy.stream().allMatch(statement::covers)
                : deniedBy.stream().anyMatch(statement::covers);
    }

    /** Whether MinIO may allow the action only by several statements together, which no statement here can say. */
    boolean isSpreadOver(List<IamStatement> statements) {
        return allowedBy.size() > 1
                && allowedBy.stream()
                        .allMatch(needed -> statements.stream()
                                .anyMatch(each -> each.allows() && each.covers(needed) && !isIn(each)));
    }

    /** MinIO has one set of tags for all conditions: those of the object for these actions, and else those of the request. */
    boolean seesTagsOfObject() {
        return List.of("s3:GetObject", "s3:GetObjectTagging", "s3:DeleteObjectTagging")
                .contains(allowedBy.getFirst());
    }
}
