package io.moorage.api.s3.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.api.errors.Problem;
import io.moorage.api.http.ClientConnection;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.security.Principal;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.User;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PolicyLanguageTest {
    private static final Principal ANN =
            Principal.ofKey(new User("ann", "id", false, ClusterRole.ADMIN, List.of(), List.of(), Instant.EPOCH), "id");
    private static final Map<String, String> CONDITIONS = PolicyRequest.conditions(
            RequestHead.of(
                    "PUT",
                    "/b/ann/k",
                    null,
                    Headers.of("x-amz-tagging", "a=1&b=2", "If-None-Match", "*"),
                    Instant.parse("2030-01-02T00:00:00Z")),
            new ClientConnection("192.0.2.1", true, "1.3"),
            ANN);

    private static boolean denies(String statement) {
        return BucketPolicy.parse(("{'Statement': {'Effect': 'Deny', " + statement + "}}").replace('\'', '"'), "b")
                        .decide(PolicyRequest.of(ANN, CONDITIONS, "s3:PutObject", Scope.key("b", "ann/k")))
                == BucketPolicy.Decision.DENY;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            DateGreaterThan | aws:CurrentTime | '2030-01-01' | true
            DateLessThanEquals | aws:EpochTime | '2030-01-01T00:00:00Z' | false
            ArnLike | aws:PrincipalArn | 'arn:aws:iam::*:user/a*' | true
            NumericLessThan | s3:TlsVersion | 1.2 | false
            ForAllValues:StringEquals | s3:RequestObjectTagKeys | ['a', 'b', 'c'] | true
            ForAllValues:StringEquals | s3:RequestObjectTagKeys | 'a' | false
            ForAnyValue:StringNotEquals | s3:RequestObjectTagKeys | 'a' | true
            ForAllValues:StringEquals | s3:prefix | 'a' | true
            ForAnyValue:StringNotEquals | s3:prefix | 'a' | false
            StringEquals | s3:RequestObjectTag/b | '2' | true
            StringEqualsIfExists | s3:RequestObjectTag/c | '2' | true
            StringEquals | s3:ExistingObjectTag/b | '2' | false
            StringEquals | aws:userid | '${aws:username}' | true
            Null | s3:if-none-match | true | false
            """)
    void conditions(String operator, String key, String values, boolean holds) {
        assertThat(denies("'Principal': '*', 'Action': '*', 'Resource': 'arn:aws:s3:::b/*', 'Condition': {'" + operator
                        + "': {'" + key + "': " + values + "}}"))
                .isEqualTo(holds);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            'NotPrincipal': {'AWS': 'arn:aws:iam::1:role/ann'} | 'Action': '*' | 'Resource': 'arn:aws:s3:::b/*' | false
            'NotPrincipal': {'AWS': 'bob'} | 'NotAction': 's3:Get*' | 'Resource': 'arn:aws:s3:::b/*' | true
            'Principal': {'AWS': 'arn:aws:iam::000000000000:root'} | 'Action': '*' | 'Resource': 'arn:aws:s3:::b/*' | true
            'Principal': '*' | 'Action': '*' | 'NotResource': 'arn:aws:s3:::b/${aws:username}/*' | false
            """)
    void principalsActionsAndResources(String principal, String action, String resource, boolean applies) {
        assertThat(denies(String.join(", ", principal, action, resource))).isEqualTo(applies);
    }

    @Test
    void sessionPolicyOnlyTakesRightsAway() {
        SessionPolicy policy = SessionPolicy.of(SessionPolicy.compact("""
                {"Statement": [
                  {"Effect": "Allow", "Action": ["s3:GetObject", "kms:Decrypt"], "Resource": ["arn:aws:s3:::b/table/*", "arn:aws:kms:r:1:key/*"]},
                  {"Effect": "Allow", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::b", "Condition": {"StringLike": {"s3:prefix": "table/*"}}}]}"""));
        Authorizer admin = new Authorizer(ANN.restrictedBy(policy), Map::of, Authorizer.Policies.NONE);
        assertThat(admin.allows(Permission.READ, Scope.key("b", "table/a"))).isTrue();
        assertThat(admin.allows(Permission.LIST, Scope.below("b", "table/"))).isTrue();
        assertThat(admin.allows(Permission.READ, Scope.below("b", "table/"))).isTrue();
        assertThatThrownBy(admin::checkHasNoSessionPolicy).isInstanceOf(Problem.class);
        assertThat(List.of(
                        admin.allows(Permission.READ, Scope.key("b", "other")),
                        admin.allows(Permission.WRITE, Scope.key("b", "table/a")),
                        admin.allows(Permission.LIST, Scope.bucket("b", "")),
                        admin.allows(Permission.READ, Scope.below("b", "table")),
                        admin.allows(Permission.MANAGE, Scope.below("b", "")),
                        admin.sees("b")))
                .containsOnly(false);
        assertThatThrownBy(() -> admin.check(ClusterRole.METRICS)).isInstanceOf(Problem.class);
        assertThatThrownBy(() -> admin.checkCreates("new")).isInstanceOf(Problem.class);
        assertThatThrownBy(() -> admin.checkWritesAnywhere("b")).isInstanceOf(Problem.class);
        admin.requireGrants();
        assertThat(admin.allows(Permission.READ, Scope.key("b", "table/a"))).isFalse();

        Principal withoutGrants = Principal.ofKey(
                new User("bob", "id", false, ClusterRole.NONE, List.of(), List.of(), Instant.EPOCH), "id");
        assertThat(new Authorizer(withoutGrants.restrictedBy(policy), Map::of, Authorizer.Policies.NONE)
                        .allows(Permission.READ, Scope.key("b", "table/a")))
                .isFalse();
    }

    @Test
    void aStoredNameWithCapitalsDeniesAndDoesNotAllow() {
        String statement = "'Principal': {'AWS': 'Ann'}, 'Action': '*', 'Resource': 'arn:aws:s3:::b/*'";
        assertThat(denies(statement)).isTrue();
        assertThat(BucketPolicy.parse(("{'Statement': {'Effect': 'Allow', " + statement + "}}").replace('\'', '"'), "b")
                        .decide(PolicyRequest.of(ANN, CONDITIONS, "s3:PutObject", Scope.key("b", "ann/k"))))
                .isEqualTo(BucketPolicy.Decision.NONE);
    }
}
