package io.moorage.api.s3.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class PolicyReviewTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            Ann             | 's3:*'                           | b/*       | | true  | write 'ann'
            a@example.org   | 's3:*'                           | b/*       | | true  | cannot be a user
            anne            | 's3:*'                           | b/*       | | false | is no user
            ann             | 's3:GetObject'                   | b         | | true  | add the objects
            ann             | 's3:ListBucket'                  | b/*       | | true  | add the bucket
            ann             | ['s3:ListBucket', 's3:GetObject'] | b/*      | | false | s3:listbucket applies to none
            ann             | 's3:*'                           | b/        | | true  | neither the bucket nor
            ann             | 's3:*'                           | b//2026/* | | false | needless '/'
            * | 's3:*'         | b/* | 'StringEquals': {'aws:username': 'Ann'}               | true  | in lower case
            * | 's3:*'         | b/* | 'StringEquals': {'aws:username': 'anne'}              | false | does not bind
            * | 's3:*'         | b/* | 'StringEquals': {'aws:username': 'ann'}               | false |
            * | 's3:*'         | b/* | 'StringNotEquals': {'aws:username': ['ann', 'Bob']}   | false | 'Bob'
            * | 's3:*'         | b/* | 'ArnLike': {'aws:PrincipalArn': 'arn:*:user/Ann'}     | true  | in lower case
            * | 's3:*'         | b/* | 'StringEquals': {'aws:SourceIp': '192.0.2.0/24'}      | true  | IpAddress
            * | 's3:*'         | b/* | 'IpAddress': {'aws:Referer': '192.0.2.0/24'}          | true  | cannot compare
            * | 's3:*'         | b/* | 'StringEquals': {'s3:x-amz-acl': 'public_read'}       | true  | public-read
            * | 's3:*'         | b   | 'StringEquals': {'s3:prefix': 'home/*'}               | true  | StringLike
            * | 's3:GetObject' | b/* | 'StringLike': {'s3:prefix': 'home/*'}                 | true  | only listings
            ann | 's3:Get*'    | b*  | 'Bool': {'aws:SecureTransport': false}                | false |
            * | 's3:*'         | b/${aws:username}/* | 'StringLike': {'aws:username': 'a*'}  | false |
            """)
    void storedPoliciesLoadWithAWarningAndNewOnesMayBeRefused(
            String user, String actions, String resource, String condition, boolean isRefused, String warning) {
        String json =
                "{'Statement': {'Effect': 'Deny', 'Principal': {'AWS': '%s'}, 'Action': %s, 'Resource': 'arn:aws:s3:::%s', 'Condition': {%s}}}"
                        .formatted(user, actions, resource, condition == null ? "" : condition);
        BucketPolicy policy = BucketPolicy.parse(json.replace('\'', '"'), "b");
        assertThat(catchThrowable(() -> PolicyReview.checkCanMatch(policy)) != null)
                .isEqualTo(isRefused);
        if (warning == null) {
            assertThat(PolicyReview.warnings(policy, "ann"::equals)).isEmpty();
        } else {
            assertThat(PolicyReview.warnings(policy, "ann"::equals))
                    .singleElement()
                    .asString()
                    .contains("statement 1", warning);
        }
    }

    @Test
    void sessionPoliciesAreRefusedOnlyForAnIdleDeny() {
        String policy =
                "{\"Statement\":{\"Effect\":\"Allow\",\"Action\":\"s3:*\",\"Resource\":\"arn:aws:s3:::Photos/*\"}}";
        assertThat(SessionPolicy.compact(policy)).isEqualTo(policy);
        assertThatThrownBy(() -> SessionPolicy.compact(policy.replace("Allow", "Deny")))
                .hasMessageContaining("lower case");
    }
}
