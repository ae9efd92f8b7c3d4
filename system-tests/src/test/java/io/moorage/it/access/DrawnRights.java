package io.moorage.it.access;

import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessGrant.Access;
import io.moorage.api.users.Users.ClusterRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A user's grant and a volume's policy, drawn from a seed. */
record DrawnRights(Optional<AccessGrant> grant, ClusterRole role, List<Statement> statements) {
    /** Says who can decide a condition. */
    enum Needs {
        NOTHING,
        REQUEST,
        OBJECT
    }

    record Condition(String json, Needs needs) {}

    /** The resource follows the volume's name, so "" is the bucket. */
    record Statement(
            boolean allows, String principal, List<String> actions, List<String> resources, Condition condition) {}

    private static final String NAMED = "'Principal': {'AWS': 'USER'}";
    private static final Condition ALWAYS = new Condition("", Needs.NOTHING);

    /** Each key has a condition that the scene's requests meet, and most have one that they do not meet. */
    private static final List<Condition> CONDITIONS = List.of(
            condition("DateGreaterThan", "aws:CurrentTime", "2020-01-01T00:00:00Z", Needs.NOTHING),
            condition("DateLessThan", "aws:CurrentTime", "2020-01-01T00:00:00Z", Needs.NOTHING),
            condition("NumericGreaterThan", "aws:EpochTime", "1", Needs.NOTHING),
            condition("ArnEquals", "aws:PrincipalArn", "arn:aws:iam::000000000000:user/USER", Needs.NOTHING),
            condition("ArnNotEquals", "aws:PrincipalArn", "arn:aws:iam::000000000000:user/USER", Needs.NOTHING),
            condition("StringEquals", "aws:username", "USER", Needs.NOTHING),
            condition("StringNotEquals", "aws:userid", "USER", Needs.NOTHING),
            condition("StringEquals", "aws:PrincipalType", "User", Needs.NOTHING),
            condition("StringNotEquals", "aws:PrincipalAccount", "000000000000", Needs.NOTHING),
            condition("StringEquals", "s3:ResourceAccount", "000000000000", Needs.NOTHING),
            condition("Bool", "aws:SecureTransport", "false", Needs.NOTHING),
            condition("Bool", "aws:SecureTransport", "true", Needs.NOTHING),
            condition("StringEquals", "s3:signatureversion", "AWS", Needs.NOTHING),
            condition("IpAddress", "aws:SourceIp", "127.0.0.0/8", Needs.REQUEST),
            condition("NotIpAddress", "aws:SourceIp", "127.0.0.0/8", Needs.REQUEST),
            condition("StringLike", "aws:UserAgent", "Java*", Needs.REQUEST),
            condition("Null", "aws:Referer", "false", Needs.REQUEST));

    private static final Condition TAGGED = condition("StringEquals", "s3:ExistingObjectTag/in", "a", Needs.OBJECT);
    private static final Condition ONE_VERSION = condition("StringEquals", "s3:VersionId", "VERSION", Needs.OBJECT);

    private static Condition condition(String operator, String key, String value, Needs needs) {
        return new Condition(", 'Condition': {'%s': {'%s': '%s'}}".formatted(operator, key, value), needs);
    }

    static DrawnRights draw(SplittableRandom random, String volume) {
        AccessGrant grant = new AccessGrant(
                volume,
                pick(random, List.of("", "", "", "a", "b/")),
                pick(random, List.of(Access.READ_ONLY, Access.READ_WRITE, Access.ADMIN, Access.ADMIN)));
        return new DrawnRights(
                random.nextInt(8) == 0 ? Optional.empty() : Optional.of(grant),
                pick(random, List.of(ClusterRole.NONE, ClusterRole.NONE, ClusterRole.OPERATOR, ClusterRole.ADMIN)),
                Stream.generate(() -> statement(random))
                        .limit(pick(random, List.of(0, 1, 1, 1, 2, 2, 3)))
                        .toList());
    }

    /** Draws statements that hide a folder or admit the user to one. Half of these users have no grant. */
    static DrawnRights drawForFolders(SplittableRandom random, String volume) {
        DrawnRights general = draw(random, volume);
        List<Statement> statements = new ArrayList<>(
                general.statements.stream().limit(random.nextInt(3) / 2).toList());
        boolean hasGrant = random.nextBoolean();
        statements.addAll(hasGrant ? List.of(folderDenial(random)) : admission(random));
        if (random.nextInt(3) == 0) {
            statements.addAll(hasGrant ? admission(random) : List.of(folderDenial(random)));
        }
        return new DrawnRights(
                general.grant.filter(grant -> hasGrant), hasGrant ? general.role : ClusterRole.NONE, statements);
    }

    private static Statement folderDenial(SplittableRandom random) {
        String objects = pick(random, List.of("/a/*", "/a/*", "/b/*", "/a/sub/*", "/a/kept*", "/*.txt"));
        return switch (random.nextInt(6)) {
            case 0 -> new Statement(false, NAMED, List.of("PutObject"), List.of(objects), sometimes(random));
            case 1 -> new Statement(false, NAMED, List.of("DeleteObject"), List.of(objects), ALWAYS);
            case 2 ->
                new Statement(
                        false,
                        NAMED,
                        List.of("ListBucket*"),
                        List.of(""),
                        condition("StringLike", "s3:prefix", "a/*", Needs.NOTHING));
            default -> new Statement(false, NAMED, List.of("*"), List.of(objects), sometimes(random));
        };
    }

    private static List<Statement> admission(SplittableRandom random) {
        String folder = pick(random, List.of("", "a/", "a/sub/", "${aws:username}/"));
        Condition listed = pick(
                random,
                List.of(
                        sometimes(random),
                        condition("StringLike", "s3:prefix", folder + "*", Needs.NOTHING),
                        condition("StringEquals", "s3:prefix", folder, Needs.NOTHING),
                        condition("StringEquals", "s3:delimiter", "/", Needs.NOTHING)));
        return List.of(
                new Statement(true, NAMED, List.of("ListBucket"), List.of(""), listed),
                new Statement(
                        true,
                        NAMED,
                        List.of(pick(random, List.of("GetObject", "*Object", "*"))),
                        List.of("/" + folder + pick(random, List.of("*", "*", "*.txt"))),
                        sometimes(random)));
    }

    private static Condition sometimes(SplittableRandom random) {
        return random.nextInt(4) == 0 ? pick(random, CONDITIONS) : ALWAYS;
    }

    private static Statement statement(SplittableRandom random) {
        boolean allows = random.nextInt(5) == 0;
        String principal = pick(
                random,
                List.of(
                        "'Principal': '*'",
                        "'Principal': {'AWS': 'USER'}",
                        allows ? "'Principal': {'AWS': 'bob'}" : "'NotPrincipal': {'AWS': 'admin'}"));
        String objects = pick(random, List.of("/*", "/a/*", "/b/*", "/a/kept*"));
        Condition condition = random.nextBoolean() ? ALWAYS : pick(random, CONDITIONS);
        return switch (random.nextInt(9)) {
            case 0 -> new Statement(allows, principal, List.of("GetObject"), List.of(objects), condition);
            case 1 -> new Statement(allows, principal, List.of("GetObjectVersion"), List.of(objects), condition);
            case 2 ->
                new Statement(
                        allows,
                        principal,
                        List.of("GetObject*"),
                        List.of(objects),
                        random.nextBoolean() ? TAGGED : condition);
            case 3 -> new Statement(allows, principal, List.of("GetObjectVersion"), List.of(objects), ONE_VERSION);
            case 4 -> new Statement(allows, principal, List.of("ListBucket*"), List.of(""), condition);
            case 5 -> new Statement(allows, principal, List.of("ListBucketVersions"), List.of(""), condition);
            case 6 ->
                new Statement(
                        allows,
                        principal,
                        List.of("GetObjectVersion", "ListBucketVersions"),
                        List.of("", "/*"),
                        condition);
            case 7 ->
                new Statement(
                        allows,
                        principal,
                        List.of("ListBucket*"),
                        List.of(""),
                        condition("StringNotLike", "s3:prefix", "b/*", Needs.NOTHING));
            default -> new Statement(allows, principal, List.of("Get*", "List*"), List.of("", "/*"), condition);
        };
    }

    private static <T> T pick(SplittableRandom random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    boolean grants(Access access, String prefix) {
        return role == ClusterRole.ADMIN
                || grant.filter(given -> given.access().compareTo(access) >= 0 && prefix.startsWith(given.prefix()))
                        .isPresent();
    }

    boolean hasDenyThat(Needs needs) {
        return statements.stream()
                .anyMatch(each -> !each.allows() && each.condition().needs() == needs);
    }

    /** Whether a statement depends on something that only a request, or a single object, can tell. */
    boolean dependsOnRequest() {
        return statements.stream()
                .map(Statement::condition)
                .anyMatch(each -> each.needs() != Needs.NOTHING
                        || each.json().contains("SecureTransport")
                        || each.json().contains("signatureversion"));
    }

    /** Whether a Deny of all actions covers a name. S3 still lists that name, and the other APIs do not. */
    boolean hides(String name) {
        return statements.stream()
                .anyMatch(each -> !each.allows()
                        && each.actions().contains("*")
                        && each.condition().equals(ALWAYS)
                        && ("/" + name).matches(each.resources().get(0).replace("*", ".*")));
    }

    /** Whether a Deny of all actions could cover a key with a prefix, so that operations on all these keys may be refused. */
    boolean mayHideSome(String prefix) {
        return statements.stream()
                .filter(each -> !each.allows() && each.actions().contains("*"))
                .map(each -> each.resources().get(0).replaceAll("^/|\\*.*", ""))
                .anyMatch(start -> start.startsWith(prefix) || prefix.startsWith(start));
    }

    /** Returns null if there is no statement. */
    String policy(String volume, String user, String version) {
        String all = statements.stream()
                .map(each -> "{'Effect': '%s', %s, 'Action': %s, 'Resource': %s%s}"
                        .formatted(
                                each.allows() ? "Allow" : "Deny",
                                each.principal(),
                                quoted("s3:", each.actions()),
                                quoted("arn:aws:s3:::" + volume, each.resources()),
                                each.condition().json()))
                .collect(Collectors.joining(", "));
        return all.isEmpty()
                ? null
                : ("{'Version': '2012-10-17', 'Statement': [" + all + "]}")
                        .replace('\'', '"')
                        .replace("USER", user)
                        .replace("VERSION", version);
    }

    private static List<String> quoted(String prefix, List<String> values) {
        return values.stream().map(value -> "'" + prefix + value + "'").toList();
    }
}
