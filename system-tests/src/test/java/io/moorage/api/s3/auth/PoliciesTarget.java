package io.moorage.api.s3.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.api.s3.auth.BucketPolicy.Decision;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.S3Target;
import io.moorage.api.security.Principal;
import io.moorage.it.fuzz.FuzzTarget;
import io.moorage.it.fuzz.FuzzedRequest;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The policies of buckets, sessions and forms. The body is the policy, the method says of which kind, and the rest is the request that it
 * decides on. Only an S3Exception refuses a policy, and one that was accepted decides on every request. Removing public statements never
 * removes a denial, and a session policy decides the same after it was compacted.
 */
@NullMarked
public final class PoliciesTarget implements FuzzTarget {

    private static final String REQUEST = """
             /home/ann/a?prefix=home/&max-keys=5
            Referer:https://example.com/
            x-amz-tagging:team=a&team=b
            x-amz-object-lock-retain-until-date:2030-01-01T00:00:00Z

            """;

    private static final List<Principal> CALLERS =
            List.of(Principal.ANONYMOUS, Principal.ofKey(FuzzedRequest.USER, "AK"));

    @Override
    public List<byte[]> seeds() {
        return FuzzTarget.utf8(
                "BUCKET" + REQUEST + """
                {"Version":"2012-10-17","Id":"x","Statement":[{"Sid":"a","Effect":"Allow","Principal":"*","Action":["s3:Get*","s3:ListBucket"],
                "Resource":["arn:aws:s3:::bucket","arn:aws:s3:::bucket/home/${aws:username}/*"],
                "Condition":{"IpAddress":{"aws:SourceIp":["192.0.2.0/24","2001:db8::/32"]},"StringLikeIfExists":{"s3:prefix":"h?me/*"}}}]}""", "BUCKET" + REQUEST + """
                {"Statement":{"Effect":"Deny","NotPrincipal":{"AWS":["bob","arn:aws:iam::123456789012:user/eve"]},"NotAction":"s3:PutObject",
                "NotResource":"arn:aws:s3:::bucket/open/*","Condition":{"NumericLessThan":{"s3:max-keys":10},"Bool":{"aws:SecureTransport":true},
                "DateGreaterThan":{"aws:CurrentTime":"2010-01-01T00:00:00Z"},"Null":{"s3:x-amz-acl":"true"},
                "ForAnyValue:StringEquals":{"s3:RequestObjectTagKeys":["team"]},"ArnNotLike":{"aws:PrincipalArn":"arn:aws:iam::*:user/b*"}}}}""", "SESSION" + REQUEST + """
                {"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::*",
                "Condition":{"StringNotEqualsIgnoreCase":{"s3:ExistingObjectTag/team":"x"},"NumericGreaterThan":{"aws:EpochTime":1.5}}}]}""", "FORM" + REQUEST + """
                {"expiration":"2030-01-01T00:00:00.000Z","conditions":[{"bucket":"bucket"},["starts-with","$key","home/"],
                ["eq","$Content-Type","text/plain"],["content-length-range",1,"1000"]]}""");
    }

    @Override
    public boolean check(byte[] input) {
        FuzzedRequest request;
        BucketPolicy policy;
        String json;
        try {
            request = new FuzzedRequest(input);
            json = new String(request.body(), StandardCharsets.UTF_8);
            if (request.head().method().equals("FORM")) {
                return checkForm(request);
            }
            boolean isSession = request.head().method().equals("SESSION");
            policy = isSession
                    ? PolicyParser.withoutPrincipals(BucketPolicy.MAX_BYTES).parse(json)
                    : BucketPolicy.parse(json, "bucket");
            json = isSession ? SessionPolicy.compact(json) : "";
        } catch (S3Exception e) {
            return false;
        }
        checkDecisions(
                policy,
                json.isEmpty()
                        ? policy
                        : PolicyParser.withoutPrincipals(BucketPolicy.MAX_BYTES).parse(json),
                request.head());
        return true;
    }

    private static void checkDecisions(BucketPolicy policy, BucketPolicy compacted, RequestHead head) {
        BucketPolicy restricted = policy.withoutPublicStatements();
        assertThat(restricted.isPublic()).isFalse();
        for (Principal caller : CALLERS) {
            Map<String, String> context = PolicyRequest.conditions(head, FuzzedRequest.CLIENT, caller);
            for (String action : List.of("s3:GetObject", "s3:PutObject", "s3:ListBucket")) {
                String key = action.endsWith("Object") ? head.rawPath().substring(1) : "";
                PolicyRequest request = new PolicyRequest(caller, action, new S3Target("bucket", key), context);
                Decision decision = policy.decide(request);
                assertThat(compacted.decide(request)).as("compacted").isEqualTo(decision);
                assertThat(restricted.decide(request))
                        .as("restricted")
                        .isIn(decision, decision == Decision.ALLOW ? Decision.NONE : decision);
                assertThat(decision != Decision.DENY || policy.deniesSome(request, key.substring(0, key.length() / 2)))
                        .as("a denial is known for the bucket")
                        .isTrue();
            }
        }
    }

    private static boolean checkForm(FuzzedRequest request) {
        PostPolicy policy = PostPolicy.parse(Base64.getEncoder().encodeToString(request.body()))
                .withFileName("a");
        policy.check(
                Map.of("bucket", "bucket", "key", request.head().rawPath().substring(1), "content-type", "text/plain"),
                FuzzedRequest.RECEIVED);
        policy.checkLength(5);
        assertThat(policy.expiration()).isAfter(FuzzedRequest.RECEIVED);
        assertThat(5L).isBetween(policy.minLength(), policy.maxLength());
        return true;
    }
}
