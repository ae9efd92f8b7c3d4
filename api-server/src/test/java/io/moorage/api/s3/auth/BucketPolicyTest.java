package io.moorage.api.s3.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.moorage.api.http.ClientConnection;
import io.moorage.api.s3.auth.BucketPolicy.Decision;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.S3Target;
import io.moorage.api.security.Principal;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.User;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.CharRange;
import net.jqwik.api.constraints.StringLength;

class BucketPolicyTest {
    private static final Principal ANN = user("ann");

    private static Principal user(String name) {
        return Principal.ofKey(
                new User(name, "AK", false, ClusterRole.NONE, List.of(), List.of(), Instant.EPOCH), "AK");
    }

    private static BucketPolicy policy(String... statements) {
        return BucketPolicy.parse(
                ("{'Version':'2012-10-17','Statement':[" + String.join(",", statements) + "]}").replace('\'', '"'),
                "bucket");
    }

    private static String statement(String effect, String principal, String action, String resource, String condition) {
        return "{'Effect':'" + effect + "','Principal':" + principal + ",'Action':" + action + ",'Resource':" + resource
                + (condition.isEmpty() ? "" : ",'Condition':" + condition) + "}";
    }

    private static String allowAll(String condition) {
        return statement("Allow", "'*'", "'s3:*'", "['arn:aws:s3:::bucket','arn:aws:s3:::bucket/*']", condition);
    }

    private static Decision decide(
            BucketPolicy policy, Principal caller, String action, String key, String... context) {
        Map<String, String> keys = new HashMap<>();
        for (int i = 0; i < context.length; i += 2) {
            keys.put(context[i], context[i + 1]);
        }
        return policy.decide(new PolicyRequest(caller, action, new S3Target("bucket", key), keys));
    }

    @Example
    void anonymousReads() {
        BucketPolicy policy = policy(statement("Allow", "'*'", "'s3:GetObject'", "'arn:aws:s3:::bucket/public/*'", ""));

        assertThat(decide(policy, Principal.ANONYMOUS, "s3:GetObject", "public/a"))
                .isEqualTo(Decision.ALLOW);
        assertThat(decide(policy, Principal.ANONYMOUS, "s3:GetObject", "private/a"))
                .isEqualTo(Decision.NONE);
        assertThat(decide(policy, Principal.ANONYMOUS, "s3:PutObject", "public/a"))
                .isEqualTo(Decision.NONE);
        assertThat(decide(policy, Principal.ANONYMOUS, "s3:ListBucket", "")).isEqualTo(Decision.NONE);
        assertThat(policy.isPublic()).isTrue();
    }

    @Example
    void denyOverrulesAllow() {
        BucketPolicy policy = policy(
                statement("Deny", "{'AWS':['*']}", "['s3:Delete*']", "'arn:aws:s3:::bucket/keep?/*'", ""),
                allowAll(""));

        assertThat(decide(policy, ANN, "s3:DeleteObject", "keep1/a")).isEqualTo(Decision.DENY);
        assertThat(decide(policy, ANN, "s3:DeleteObjectVersion", "keep2/a")).isEqualTo(Decision.DENY);
        assertThat(decide(policy, ANN, "s3:DeleteObject", "keep/a")).isEqualTo(Decision.ALLOW);
        assertThat(decide(policy, ANN, "s3:GetObject", "keep1/a")).isEqualTo(Decision.ALLOW);
    }

    @Example
    void aDenyConcernsOnlyThePrefixesThatItsResourcesOverlap() {
        assertThat(deniedPrefixes("s3:GetObject", "'Resource':'arn:aws:s3:::bucket/hr/*'"))
                .containsExactly("", "h", "hr/", "hr/x/");
        assertThat(deniedPrefixes("s3:GetObject", "'Resource':'arn:aws:s3:::bucket/?/secret'"))
                .containsExactly("", "a/", "h");
        assertThat(deniedPrefixes("s3:GetObject", "'Resource':'arn:aws:s3:::bucket/*.key'"))
                .containsExactly("", "a/", "ann/", "h", "hr/", "hr/x/");
        assertThat(deniedPrefixes("s3:GetObject", "'Resource':'arn:aws:s3:::bucket/${aws:username}/*'"))
                .containsExactly("", "ann/");
        assertThat(deniedPrefixes("s3:GetObject", "'NotResource':'arn:aws:s3:::bucket/hr/*'"))
                .containsExactly("", "a/", "ann/", "h");
        assertThat(deniedPrefixes("s3:GetObject", "'Resource':'arn:aws:s3:::bucket'"))
                .isEmpty();
        assertThat(deniedPrefixes("s3:ListBucket", "'Resource':'arn:aws:s3:::bucket'"))
                .hasSize(6);
    }

    private static List<String> deniedPrefixes(String action, String resources) {
        BucketPolicy policy = policy("{'Effect':'Deny','Principal':'*','Action':'s3:*'," + resources + "}");
        PolicyRequest request =
                new PolicyRequest(ANN, action, new S3Target("bucket", ""), Map.of("aws:username", "ann"));
        return Stream.of("", "a/", "ann/", "h", "hr/", "hr/x/")
                .filter(prefix -> policy.deniesSome(request, prefix))
                .toList();
    }

    @Example
    void usersByNameAndArn() {
        for (String principal :
                new String[] {"{'AWS':'ann'}", "{'AWS':['bob','arn:aws:iam::123456789012:user/team/ann']}"}) {
            BucketPolicy policy = policy(statement("Allow", principal, "'S3:getobject'", "'arn:aws:s3:::buck*/*'", ""));
            assertThat(decide(policy, ANN, "s3:GetObject", "a")).isEqualTo(Decision.ALLOW);
            assertThat(decide(policy, user("eve"), "s3:GetObject", "a")).isEqualTo(Decision.NONE);
            assertThat(decide(policy, Principal.ANONYMOUS, "s3:GetObject", "a")).isEqualTo(Decision.NONE);
            assertThat(policy.isPublic()).isFalse();
        }
    }

    @Example
    void conditions() {
        for (Object[] c : new Object[][] {
            {"{'StringEquals':{'s3:prefix':['a','b']}}", "s3:prefix", "b", true},
            {"{'StringEquals':{'s3:prefix':['a','b']}}", "s3:prefix", "c", false},
            {"{'StringEquals':{'s3:prefix':''}}", "x", "", false},
            {"{'StringEqualsIfExists':{'s3:prefix':'a'}}", "x", "", true},
            {"{'StringNotEquals':{'s3:prefix':['a','b']}}", "s3:prefix", "b", false},
            {"{'StringNotEquals':{'s3:prefix':'a'}}", "x", "", true},
            {"{'StringLike':{'S3:Prefix':'home/*'}}", "s3:prefix", "home/ann", true},
            {"{'StringNotLike':{'aws:Referer':'http://good/*'}}", "aws:referer", "http://evil/", true},
            {"{'StringEqualsIgnoreCase':{'aws:username':'ANN'}}", "aws:username", "ann", true},
            {"{'IpAddress':{'aws:SourceIp':['10.0.0.0/8','2001:db8::/32']}}", "aws:SourceIp", "10.1.2.3", true},
            {"{'IpAddress':{'aws:SourceIp':['10.0.0.0/8','2001:db8::/32']}}", "aws:SourceIp", "2001:db8::1", true},
            {"{'IpAddress':{'aws:SourceIp':['10.0.0.0/8','2001:db8::/32']}}", "aws:SourceIp", "11.1.2.3", false},
            {"{'NotIpAddress':{'aws:SourceIp':'10.1.2.3'}}", "aws:SourceIp", "10.1.2.3", false},
            {"{'NotIpAddress':{'aws:SourceIp':'10.1.2.3'}}", "aws:SourceIp", "10.1.2.4", true},
            {"{'Bool':{'aws:SecureTransport':false}}", "aws:SecureTransport", "false", true},
            {"{'Bool':{'aws:SecureTransport':'true'}}", "aws:SecureTransport", "false", false},
            {"{'NumericLessThanEquals':{'s3:max-keys':10}}", "s3:max-keys", "10", true},
            {"{'NumericLessThanEquals':{'s3:max-keys':10}}", "s3:max-keys", "11", false},
            {"{'NumericGreaterThan':{'s3:max-keys':'10'}}", "s3:max-keys", "ten", false},
            {"{'NumericNotEquals':{'s3:max-keys':'10'}}", "s3:max-keys", "10.0", false},
            {"{'Null':{'s3:x-amz-server-side-encryption':'true'}}", "x", "", true},
            {"{'Null':{'s3:x-amz-server-side-encryption':'false'}}", "x", "", false},
            {"{'StringEquals':{'s3:prefix':'a'},'Bool':{'aws:SecureTransport':'true'}}", "s3:prefix", "a", false},
        }) {
            Decision expected = (boolean) c[3] ? Decision.ALLOW : Decision.NONE;
            assertThat(decide(policy(allowAll((String) c[0])), ANN, "s3:ListBucket", "", (String) c[1], (String) c[2]))
                    .as("%s with %s=%s", c[0], c[1], c[2])
                    .isEqualTo(expected);
        }
        assertThat(policy(allowAll("{'IpAddress':{'aws:SourceIp':'10.0.0.0/8'}}"))
                        .isPublic())
                .isFalse();
        assertThat(policy(allowAll("{'IpAddress':{'aws:SourceIp':'0.0.0.0/0'}}"))
                        .isPublic())
                .isTrue();
        assertThat(policy(allowAll("{'StringLike':{'aws:Referer':'http://a/*'}}"))
                        .isPublic())
                .isTrue();
    }

    @Example
    void conditionKeysOfARequest() {
        RequestHead head = RequestHead.of(
                "GET",
                "/bucket",
                "list-type=2&prefix=a%2Fb&max-keys=5&X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Signature=0",
                Headers.of(
                        "X-Amz-Acl",
                        "private",
                        "x-amz-object-lock-mode",
                        "GOVERNANCE",
                        "User-Agent",
                        "x",
                        "x-amz-meta-a",
                        "1"),
                Instant.EPOCH);
        assertThat(PolicyRequest.conditions(head, new ClientConnection("2001:db8::1", true), ANN))
                .containsEntry("s3:prefix", "a/b")
                .containsEntry("s3:max-keys", "5")
                .containsEntry("s3:x-amz-acl", "private")
                .containsEntry("s3:object-lock-mode", "GOVERNANCE")
                .containsEntry("aws:securetransport", "true")
                .containsEntry("aws:SourceIp", "2001:db8::1")
                .containsEntry("aws:PrincipalType", "User")
                .containsEntry("s3:authtype", "REST-QUERY-STRING")
                .doesNotContainKey("s3:x-amz-meta-a");
    }

    @Example
    void unsupportedElementsAreRefusedByName() {
        String good = allowAll("");
        for (String[] bad : new String[][] {
            {good.replace("'Principal':'*',", ""), "Principal"},
            {good.replace("'*'", "{'Service':'logging.s3.amazonaws.com'}"), "Unknown field Service"},
            {good.replace("'*'", "{'AWS':'arn:aws:iam::1:group/x'}"), "arn:aws:iam::1:group/x"},
            {good.replace("s3:*", "s3:GetObjekt"), "invalid action: 's3:GetObjekt'"},
            {good.replace("s3:*", "ec2:*"), "invalid action"},
            {good.replace("s3:::bucket/", "s3:::other/"), "invalid resource: 'arn:aws:s3:::other/*'"},
            {good.replace("'arn:aws:s3:::bucket',", "'*',"), "invalid resource: '*'"},
            {good.replace("bucket/*", "bucket/${aws:PrincipalTag/team}/*"), "${aws:PrincipalTag/team}"},
            {good.replace("Allow", "Maybe"), "Invalid effect: 'Maybe'"},
            {allowAll("{'DateAround':{'aws:CurrentTime':'2030-01-01T00:00:00Z'}}"), "'DateAround' is not supported"},
            {allowAll("{'StringEquals':{'aws:PrincipalOrgID':'o-1'}}"), "'aws:PrincipalOrgID' is not supported"},
            {
                allowAll("{'IpAddress':{'aws:SourceIp':'10.0.0.0/33'}}"),
                "'10.0.0.0/33' of aws:SourceIp is invalid for IpAddress; write an address"
            },
            {allowAll("{'IpAddress':{'aws:SourceIp':'localhost'}}"), "'localhost'"},
            {allowAll("{'Bool':{'aws:SecureTransport':'maybe'}}"), "'maybe'"},
            {good.replace("'Effect'", "'Extra':1,'Effect'"), "Unknown field Extra"},
        }) {
            S3Exception refused = catchThrowableOfType(S3Exception.class, () -> policy(bad[0]));
            assertThat(refused).as(bad[0]).isNotNull();
            assertThat(refused.code()).isEqualTo(S3ErrorCode.MALFORMED_POLICY);
            assertThat(refused).hasMessageContaining(bad[1]);
        }
        for (String json : new String[] {
            "",
            "[]",
            "{",
            "{}",
            "{\"Statement\":[]}",
            "{\"Version\":\"2020-01-01\",\"Statement\":[]}",
            "null",
            "{} {}",
            "{\"a\":[1}",
            "{\"Statement\":{},\"Statement\":{}}",
            "[".repeat(100),
            " ".repeat(BucketPolicy.MAX_BYTES + 1)
        }) {
            S3Exception refused = catchThrowableOfType(S3Exception.class, () -> BucketPolicy.parse(json, "bucket"));
            assertThat(refused.getMessage()).doesNotContain("Source:", "`");
            assertThat(refused.code()).as(json.strip()).isEqualTo(S3ErrorCode.MALFORMED_POLICY);
        }
    }

    @Property(seed = "1")
    void wildcardsMatchLikeRegularExpressions(
            @ForAll @CharRange(from = 'a', to = 'b') @StringLength(max = 8) String text,
            @ForAll @StringLength(max = 6) @net.jqwik.api.constraints.Chars({'a', 'b', '*', '?'}) String pattern) {
        assertThat(PolicyCondition.matchesWildcards(pattern, text))
                .isEqualTo(text.matches(pattern.replace("*", ".*").replace("?", ".")));
    }

    @Property(seed = "1")
    void anyPolicyIsParsedOrRefused(@ForAll @StringLength(max = 100) String text) {
        for (String json : new String[] {text, "{" + text, "{\"Statement\":" + text + "}"}) {
            Throwable thrown = org.assertj.core.api.Assertions.catchThrowable(() -> BucketPolicy.parse(json, "bucket"));
            assertThat(thrown).isInstanceOf(S3Exception.class);
        }
    }
}
