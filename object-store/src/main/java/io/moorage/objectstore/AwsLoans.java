package io.moorage.objectstore;

import static io.moorage.protocol.text.Mappers.JSON;

import com.google.common.base.Ascii;
import com.google.common.collect.ImmutableMap;
import io.moorage.objectstore.TargetLocation.Credential;
import io.moorage.objectstore.WorkloadIdentity.WebIdentity;
import io.moorage.protocol.errors.Reasons;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.model.Credentials;
import software.amazon.awssdk.services.sts.model.PackedPolicyTooLargeException;

/**
 * Lends an IAM role as a session with a session policy, which has only the permissions that both the role and that policy allow
 * (docs.aws.amazon.com/IAM/latest/UserGuide/access_policies.html#policies_session).
 */
@NullMarked
final class AwsLoans {
    private static final int SECONDS = (int) Loan.LIFETIME.toSeconds();
    private static final int MAX_SESSION_NAME_LENGTH = 64;
    private static final Pattern SESSION_ARN = Pattern.compile("arn:([^:]+):sts::(\\d+):assumed-role/([^/]+)/.+");
    private static final Pattern PARTITION = Pattern.compile("arn:(aws[^:]*):.*");
    /** What backups, cold stores and replication do with objects. */
    private static final List<String> OBJECT_ACTIONS = List.of(
            "s3:GetObject",
            "s3:PutObject",
            "s3:DeleteObject",
            "s3:PutObjectTagging",
            "s3:GetObjectRetention",
            "s3:PutObjectRetention",
            "s3:ListMultipartUploadParts",
            "s3:AbortMultipartUpload");

    private AwsLoans() {}

    /** The location is one that a grant covers, so its URL has no wildcard or policy variable. */
    static Optional<Loan> request(String namespace, TargetLocation location) throws IOException {
        // CloudTrail shows this name with each request of the mover.
        String session = Ascii.truncate("moorage-" + namespace, MAX_SESSION_NAME_LENGTH, "");
        Optional<WebIdentity> webIdentity = WorkloadIdentity.webIdentity();
        if (webIdentity.isPresent()) {
            return Optional.of(loan(assumeWithToken(webIdentity.get(), session, location)));
        }
        Optional<AwsCredentialsProvider> podIdentity = WorkloadIdentity.aws();
        return podIdentity.isEmpty()
                ? Optional.empty()
                : Optional.of(loan(assumeOwnRole(podIdentity.get(), session, location)));
    }

    private static Credentials assumeWithToken(WebIdentity identity, String session, TargetLocation location)
            throws IOException {
        try (StsClient sts = WorkloadIdentity.sts(AnonymousCredentialsProvider.create())) {
            String token = Files.readString(identity.tokenFile()).strip();
            String policy = policy(identity.roleArn(), location);
            return sts.assumeRoleWithWebIdentity(request -> request.roleArn(identity.roleArn())
                            .webIdentityToken(token)
                            .roleSessionName(session)
                            .durationSeconds(SECONDS)
                            .policy(policy))
                    .credentials();
        } catch (IOException | SdkException e) {
            throw new IOException(
                    "AWS issues no session: " + StoreFailures.describe(e) + "; check the operator's role, or "
                            + Loan.REMEDY,
                    e);
        }
    }

    /**
     * The agent of EKS Pod Identity takes no policy with a request, so the role has to assume itself. Its trust policy must allow that,
     * and sts:TagSession too, because the tags of Pod Identity are transitive. The ARN of a session omits the path of its role.
     */
    private static Credentials assumeOwnRole(AwsCredentialsProvider identity, String session, TargetLocation location)
            throws IOException {
        try (StsClient sts = WorkloadIdentity.sts(identity)) {
            String caller = sts.getCallerIdentity().arn();
            Matcher parts = SESSION_ARN.matcher(caller);
            if (!parts.matches()) {
                throw new IOException(Reasons.foreign(caller) + " is not the session of an IAM role; " + Loan.REMEDY);
            }
            String role = "arn:" + parts.group(1) + ":iam::" + parts.group(2) + ":role/" + parts.group(3);
            String policy = policy(role, location);
            return sts.assumeRole(request -> request.roleArn(role)
                            .roleSessionName(session)
                            .durationSeconds(SECONDS)
                            .policy(policy))
                    .credentials();
        } catch (PackedPolicyTooLargeException e) {
            // Session tags and the policy share one limit, of which the tags of Pod Identity take about three quarters
            // (aws/containers-roadmap#2413).
            throw new IOException(
                    "AWS issues no session: " + StoreFailures.describe(e)
                            + "; the session tags of EKS Pod Identity leave too little room for the policy:"
                            + " set disableSessionTags on the operator's association and restart the operator, or "
                            + Loan.REMEDY,
                    e);
        } catch (SdkException e) {
            throw new IOException(
                    "AWS issues no session: " + StoreFailures.describe(e)
                            + "; with EKS Pod Identity, let the operator's role trust itself"
                            + " for sts:AssumeRole and sts:TagSession, or " + Loan.REMEDY,
                    e);
        }
    }

    private static Loan loan(Credentials session) {
        return new Loan(
                Map.of(
                        Credential.ACCESS_KEY_ID, session.accessKeyId(),
                        Credential.SECRET_ACCESS_KEY, session.secretAccessKey(),
                        Credential.SESSION_TOKEN, session.sessionToken()),
                session.expiration());
    }

    private static String policy(String roleArn, TargetLocation location) throws IOException {
        // Other stores with a token service, such as MinIO, name their buckets as in the partition "aws".
        Matcher partition = PARTITION.matcher(roleArn);
        String bucket = "arn:" + (partition.matches() ? partition.group(1) : "aws") + ":s3:::" + location.bucket();
        String prefix = location.prefix();
        List<Map<String, Object>> statements = new ArrayList<>();
        statements.add(allow(OBJECT_ACTIONS, bucket + "/" + prefix + "*"));
        statements.add(allow(List.of("s3:GetBucketObjectLockConfiguration"), bucket));
        // Only replication lists uploads, and it has a whole bucket.
        statements.add(
                prefix.isEmpty()
                        ? allow(List.of("s3:ListBucket", "s3:ListBucketMultipartUploads"), bucket)
                        : allowIf(List.of("s3:ListBucket"), bucket, "s3:prefix", prefix + "*"));
        if (partition.matches()) {
            // S3 uses the caller's permissions for a bucket that is encrypted with a KMS key.
            statements.add(allowIf(List.of("kms:Decrypt", "kms:GenerateDataKey"), "*", "kms:ViaService", "s3.*"));
        }
        return JSON.writeValueAsString(ImmutableMap.of("Version", "2012-10-17", "Statement", statements));
    }

    private static Map<String, Object> allow(List<String> actions, String resource) {
        return ImmutableMap.of("Effect", "Allow", "Action", actions, "Resource", resource);
    }

    private static Map<String, Object> allowIf(List<String> actions, String resource, String key, String pattern) {
        return ImmutableMap.<String, Object>builder()
                .putAll(allow(actions, resource))
                .put("Condition", Map.of("StringLike", Map.of(key, pattern)))
                .buildOrThrow();
    }
}
