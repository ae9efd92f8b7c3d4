package io.moorage.api.s3.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.admin.control.RateLimits;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.s3.auth.PolicyRequest;
import io.moorage.api.security.AccessReview;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.security.Principal;
import io.moorage.api.users.Team;
import io.moorage.api.users.UserRestrictions;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessGrant.Access;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.User;
import io.moorage.api.volumes.VolumeSettings;
import io.moorage.api.volumes.VolumeSettings.DescribedVolume;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.sdk.model.UserInfo.Verdict;
import java.lang.reflect.Proxy;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.jspecify.annotations.NullMarked;

/** The answers of {@code moorage can} for the user bob and the volume v. */
@NullMarked
class AccessReviewTest {
    private static final AccessGrant WRITER = new AccessGrant("v", "", Access.READ_WRITE);

    private static BucketPolicies policies(String... statements) {
        String policy = ("{'Statement': [" + String.join(", ", statements) + "]}").replace('\'', '"');
        DescribedVolume volume = new DescribedVolume(
                "v",
                Instant.EPOCH,
                "1",
                VolumeSpecBuilder.builder()
                        .policy(statements.length == 0 ? null : policy)
                        .build(),
                false,
                "uid");
        VolumeSettings settings = (VolumeSettings) Proxy.newProxyInstance(
                VolumeSettings.class.getClassLoader(),
                new Class<?>[] {VolumeSettings.class},
                (self, method, args) -> method.getName().equals("find")
                        ? Optional.of(volume).filter(found -> args[0].equals("v"))
                        : false);
        ApiConfig.S3 config = new ApiConfig.S3(null, -1, null, null, 0, null, true, false, false);
        return new BucketPolicies(new BucketRegistry(settings, null, user -> Instant.EPOCH, config), Optional::empty);
    }

    /** The resource follows the name of the volume. */
    private static String statement(String effect, String action, String resource, String condition) {
        return "{'Effect': '%s', 'Principal': {'AWS': 'bob'}, 'Action': 's3:%s', 'Resource': 'arn:aws:s3:::v%s', 'Condition': {%s}}"
                .formatted(effect, action, resource, condition);
    }

    private static Principal bob(ClusterRole role, AccessGrant... grants) {
        return Principal.ofKey(new User("bob", "id", false, role, List.of(grants), List.of(), Instant.EPOCH), "id");
    }

    private static AccessReview review(String volume, Principal user, BucketPolicies policies) {
        return new AccessReview(
                user,
                policies,
                volume,
                permission -> PolicyRequest.conditionsOfAnyRequest(user, permission.equals(Permission.WRITE)),
                false);
    }

    private static AccessReview review(Principal user, String... statements) {
        return review("v", user, policies(statements));
    }

    private static String word(Verdict verdict) {
        return verdict.allowed() ? "yes" : verdict.partly() ? "partly" : "no";
    }

    private static String text(Verdict verdict) {
        return word(verdict) + ": " + verdict.rule();
    }

    /** The model asks about every short key. No pattern names the letter z. */
    @Property(tries = 150, seed = "4")
    void samplesSayTheSameAsAllKeys(@ForAll long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        String[] statements = new String[1 + random.nextInt(3)];
        boolean hasExceptions = random.nextBoolean();
        for (int i = 0; i < statements.length; i++) {
            String pattern = pick(random, "", "a", "a/", "*/")
                    + (hasExceptions ? pick(random, "*", "*b", "b*") : pick(random, "*", "*", "*b", "b*", "b", "?"));
            boolean allows = random.nextBoolean();
            statements[i] = statement(allows ? "Allow" : "Deny", "GetObject", "/" + pattern, "")
                    .replace("'Resource'", !allows && hasExceptions && i < 2 ? "'NotResource'" : "'Resource'");
        }
        Principal user = random.nextBoolean()
                ? bob(ClusterRole.NONE)
                : bob(ClusterRole.NONE, new AccessGrant("v", pick(random, "", "a", "a/", "b*"), Access.READ_ONLY));
        String directory = pick(random, "", "a/");
        BucketPolicies policies = policies(statements);
        Authorizer authorizer = new Authorizer(user, Map::of, policies);
        List<String> keys = new ArrayList<>(List.of(directory));
        for (int i = 0; keys.get(i).length() < directory.length() + 5; i++) {
            for (String letter : List.of("a", "b", "/", "z")) {
                keys.add(keys.get(i) + letter);
            }
        }
        Set<Boolean> outcomes = keys.stream()
                .skip(1)
                .map(key -> authorizer.allows(Permission.READ, Scope.key("v", key)))
                .collect(Collectors.toSet());
        assertThat(word(review("v", user, policies).read(directory)))
                .as("'%s' for %s under %s", directory, user.grants().toList(), List.of(statements))
                .isEqualTo(outcomes.size() == 2 ? "partly" : outcomes.contains(true) ? "yes" : "no");
    }

    private static Principal withOwnPolicies(String policy, String boundary) {
        UnaryOperator<String> json = statement ->
                ("{'Statement': " + statement.replace("'Principal': {'AWS': 'bob'},", "") + "}").replace('\'', '"');
        return Principal.ofKey(
                new User(
                        "bob",
                        "id",
                        false,
                        ClusterRole.NONE,
                        List.of(),
                        List.of(),
                        Instant.EPOCH,
                        RateLimits.NONE,
                        "bob",
                        Instant.EPOCH,
                        Map.of(),
                        Team.NONE,
                        new UserRestrictions(json.apply(policy), json.apply(boundary), Optional.empty())),
                "id");
    }

    @Example
    void findsTheKeysThatBothOwnPoliciesAllow() {
        Principal user =
                withOwnPolicies(statement("Allow", "*Object", "/docs/*", ""), statement("Allow", "*", "/*.txt", ""));
        assertThat(word(review(user).write(""))).isEqualTo("partly");
        assertThat(text(review(user).write("docs/a.txt"))).isEqualTo("yes: policy of user bob");
        assertThat(text(review(user).write("docs/a"))).isEqualTo("no: permissions boundary of user bob");
    }

    @Example
    void anotherUserOfAPersonLiftsAPolicyOnlyWithAGrantOfItsOwn() {
        String list = statement("Allow", "ListBucket", "*", "");
        Principal bob = withOwnPolicies(list, list);
        for (String granted : List.of("v", "v2")) {
            User other = new User(
                    "other",
                    "other",
                    false,
                    ClusterRole.NONE,
                    List.of(new AccessGrant(granted, "", Access.READ_ONLY)),
                    List.of(),
                    Instant.EPOCH,
                    RateLimits.NONE,
                    "other",
                    Instant.EPOCH,
                    Map.of(),
                    Team.NONE,
                    UserRestrictions.NONE);
            Authorizer both = new Authorizer(bob.actingAs(List.of(bob.users().getFirst(), other)), Map::of, policies());
            assertThat(both.isDenied("s3:ListBucketVersions", Scope.below("v", "")))
                    .isEqualTo(granted.equals("v2"));
        }
    }

    @Example
    void aWriteCreatesItsVolumeOnlyWithTheActionForThat() {
        String all = statement("Allow", "*", "*", "");
        Authorizer writer =
                new Authorizer(withOwnPolicies(all, statement("Allow", "PutObject", "*", "")), Map::of, policies());
        writer.checkWritesAnywhere("v2");
        assertThatThrownBy(() -> writer.checkCreatesByWriting("v2")).hasMessageContaining("s3:CreateBucket");
        new Authorizer(withOwnPolicies(all, all), Map::of, policies()).checkCreatesByWriting("v2");
    }

    private static String pick(SplittableRandom random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    @Example
    void namesThePartAndItsRule() {
        String deny = statement("Deny", "*", "/hr/*", "");
        assertThat(text(review(bob(ClusterRole.NONE, WRITER), deny).read("")))
                .isEqualTo("partly: reading v:hr/* is denied by the policy of volume v;"
                        + " reading the other files is allowed by the grant v:ReadWrite of bob");
        assertThat(text(review(bob(ClusterRole.NONE, WRITER), deny).read("hr/")))
                .isEqualTo(
                        "no: policy of volume v; but listing the names by S3 is allowed by the grant v:ReadWrite of bob");
        assertThat(text(review(bob(ClusterRole.NONE), statement("Allow", "GetObject", "/${aws:username}/*", ""))
                        .read("")))
                .isEqualTo(
                        "partly: reading v:bob/* is allowed by the policy of volume v; no grant gives ReadOnly for v:*");
        assertThat(text(review(bob(ClusterRole.NONE), statement("Allow", "GetObject", "/*", ""))
                        .read("")))
                .isEqualTo("yes: policy of volume v; but no rule allows listing the names");
    }

    @Example
    void namesTheConditionThatARequestDecides() {
        String office = statement("Allow", "GetObject", "/*", "'IpAddress': {'aws:SourceIp': '192.0.2.0/24'}");
        assertThat(text(review(bob(ClusterRole.NONE), office).read("")))
                .startsWith("partly: ")
                .contains("whose Allow depends on aws:SourceIp");
        String unencrypted = statement("Deny", "*", "/*", "'Null': {'s3:x-amz-server-side-encryption': 'true'}");
        assertThat(text(review(bob(ClusterRole.NONE, WRITER), unencrypted).write("")))
                .startsWith("partly: ")
                .contains("whose Deny depends on s3:x-amz-server-side-encryption");
        assertThat(word(review(bob(ClusterRole.NONE, WRITER), unencrypted).read("")))
                .isEqualTo("no");
    }

    @Example
    void administeringIsSeveralRights() {
        Principal admin = bob(ClusterRole.NONE, new AccessGrant("v", "", Access.ADMIN));
        assertThat(text(review(admin).administer(""))).isEqualTo("yes: grant v:Admin of bob");
        assertThat(text(review(admin, statement("Deny", "DeleteObject", "/hr/*", ""))
                        .administer("")))
                .startsWith("partly: ")
                .contains("deleting the volume with its files is denied");
        assertThat(text(review(bob(ClusterRole.OPERATOR)).administer("")))
                .startsWith("partly: ")
                .contains("cluster role Operator");
        assertThat(text(review(bob(ClusterRole.NONE), statement("Allow", "PutBucketPolicy", "", ""))
                        .administer("")))
                .startsWith("partly: ")
                .contains("s3:PutBucketPolicy is allowed");
        Principal tenant = bob(ClusterRole.NONE, new AccessGrant("*", "", Access.OWNER));
        assertThat(word(review(tenant).administer(""))).isEqualTo("no");
        assertThat(word(review("free", tenant, policies()).administer(""))).isEqualTo("yes");
    }

    @Example
    void parametersOfListingsOpenNothingElse() {
        BucketPolicies policies = policies(statement("Allow", "*", "*", "'StringLike': {'s3:prefix': 'bob/*'}"));
        Authorizer authorizer = new Authorizer(bob(ClusterRole.NONE), () -> Map.of("s3:prefix", "bob/"), policies);
        assertThat(authorizer.allows(Permission.LIST, Scope.bucket("v", "bob/")))
                .isTrue();
        assertThat(authorizer.allows(Permission.READ, Scope.key("v", "ann/pay")))
                .isFalse();
        assertThat(authorizer.allows(new Permission("s3:PutBucketPolicy", Access.ADMIN), Scope.bucket("v", "")))
                .isFalse();
    }
}
