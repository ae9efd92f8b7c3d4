package io.moorage.api.s3.importing;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.api.s3.auth.BucketPolicy;
import io.moorage.api.s3.auth.PolicyReview;
import io.moorage.api.s3.http.Owner;
import io.moorage.api.s3.http.S3Exception;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Translates a bucket policy, one statement at a time. The text stays as it is unless a statement changes.
 *
 * <p>Leaving out an Allow opens nothing. Leaving out a Deny could open what an Allow covers, so then no Allow is kept. A name in the source's
 * policy means a user of the source, so it must give nothing to a StorageUser of that name: neither an Allow nor an exemption from a Deny.
 */
@NullMarked
final class BucketPolicyTranslation {
    private static final String POLICY = "policy";
    private static final String ARN = "arn:aws:s3:::";
    private static final Set<String> IDENTITY_KEYS =
            Set.of("aws:username", "aws:userid", "aws:principalarn", "aws:principalaccount");

    /** Null stands for no policy. */
    record Texts(@Nullable String denials, @Nullable String whole, boolean isPublic) {
        static final Texts NONE = new Texts(null, null, false);
    }

    private final SourceSettings source;
    private final String volume;
    private final boolean hasVersions;

    /** The policy's fields besides Statement. */
    private final ObjectNode header;

    private BucketPolicyTranslation(SourceSettings source, boolean hasVersions, ObjectNode document) {
        this.source = source;
        this.volume = source.destination().volume();
        this.hasVersions = hasVersions;
        this.header = document.deepCopy();
        header.remove("Statement");
        if (source.bucket().isMinio()) {
            // MinIO spells Id in capitals, and returns an empty Version if the policy had none.
            Optional.ofNullable(header.remove("ID")).ifPresent(id -> header.set("Id", id));
            if (header.path("Version").asText().isEmpty()) {
                header.remove("Version");
            }
        }
    }

    static Texts of(SourceSettings source, boolean hasVersions) {
        return source.text(POLICY)
                .flatMap(written -> source.attempt(
                        POLICY,
                        "the bucket has no policy: it is not public, and no Deny binds StorageUsers",
                        written,
                        text -> {
                            if (!text.startsWith("{")
                                    || !(BucketPolicy.readJson(text) instanceof ObjectNode document)) {
                                throw S3Exception.notImplemented("The policy is no JSON object");
                            }
                            return Optional.of(new BucketPolicyTranslation(source, hasVersions, document)
                                    .translate(text, document));
                        }))
                .orElse(Texts.NONE);
    }

    private Texts translate(String text, ObjectNode document) {
        List<JsonNode> written = SourceStatement.items(document.path("Statement"));
        boolean hasDeny = written.stream().anyMatch(statement -> !SourceStatement.allows(statement));
        boolean lacksDeny = false;
        List<JsonNode> kept = new ArrayList<>();
        Set<String> ids = new HashSet<>();
        for (JsonNode statement : written) {
            String path = POLICY + "/"
                    + SourceSettings.uniqueId(statement.path("Sid").asText(), "statement", ids.size() + 1, ids);
            boolean allows = SourceStatement.allows(statement);
            String skipping = allows
                    ? "this Allow is left out, and gives no access"
                    : "this Deny is left out, and binds no StorageUser; each Allow of the policy is left out too";
            Optional<JsonNode> translated =
                    source.attempt(path, skipping, statement, each -> translate(each, path, hasDeny));
            translated.ifPresent(kept::add);
            lacksDeny |= !allows && translated.isEmpty() && source.isObstacle(path);
        }

        List<JsonNode> denials = kept.stream()
                .filter(statement -> !SourceStatement.allows(statement))
                .toList();
        String denying = denials.isEmpty() ? null : textOf(denials);
        if (denying != null && !fits(denying)) {
            throw S3Exception.notImplemented(
                    "The translated Deny statements have more than " + BucketPolicy.MAX_BYTES + " bytes");
        }
        if (kept.isEmpty()) {
            return Texts.NONE;
        }
        boolean isUnchanged =
                kept.equals(written) && header.equals(document.deepCopy().without("Statement"));
        String whole = lacksDeny ? denying : isUnchanged ? text : textOf(kept);
        if (whole != null && !fits(whole)) {
            source.obstruct(
                    POLICY,
                    "The translated policy has more than " + BucketPolicy.MAX_BYTES + " bytes",
                    "only its Deny statements are kept");
            whole = denying;
        }
        return new Texts(denying, whole, whole != null && review(BucketPolicy.parse(whole, volume)));
    }

    /** Notes what may surprise, and returns whether the policy is public. */
    private boolean review(BucketPolicy policy) {
        PolicyReview.warnings(policy, _ -> true)
                .forEach(warning -> source.note("the policy has a doubtful " + warning));
        if (PolicyReview.dependsOnAddress(policy)) {
            source.note(
                    "the policy depends on the client's address, which is known only behind the proxies in spec.api.trustedProxies");
        }
        return policy.isPublic();
    }

    /** Returns empty for a statement that had no effect at the source. */
    private Optional<JsonNode> translate(JsonNode written, String path, boolean hasDeny) {
        if (!(written instanceof ObjectNode object)) {
            throw S3Exception.notImplemented("The statement is no JSON object");
        }
        SourceStatement statement = new SourceStatement(object.deepCopy());
        moveResources(statement);
        boolean hadExemption = false;
        if (source.bucket().isMinio()) {
            if (!new MinioBucketStatement(source, statement, path).translate(hasVersions, hasDeny)) {
                return Optional.empty();
            }
        } else if (statement.allows()) {
            requireEverybody(statement);
        } else {
            requireNoForeignAccount(statement);
            hadExemption = removeExemptions(statement);
        }
        PolicyReview.checkCanMatch(BucketPolicy.parse(textOf(List.of(statement.json())), volume));
        if (hadExemption) {
            source.obstruct(
                    path,
                    "The Deny exempts users or accounts of the source, and a StorageUser must not get that by its name",
                    "the Deny binds everybody, until an administrator puts another policy");
        }
        return Optional.of(statement.json());
    }

    private void moveResources(SourceStatement statement) {
        for (String field : List.of("Resource", "NotResource")) {
            List<String> resources = statement.texts(field);
            List<String> moved = resources.stream().map(this::moved).toList();
            if (!moved.equals(resources)) {
                statement.setTexts(field, moved);
            }
        }
        if (isRenamed()
                && statement.conditions().stream().anyMatch(each -> each.key().equals("s3:x-amz-copy-source"))) {
            throw S3Exception.notImplemented(
                    "The condition s3:x-amz-copy-source names buckets, and this bucket gets another name");
        }
    }

    private boolean isRenamed() {
        return !volume.equals(source.bucket().name());
    }

    /** A star at the end of the bucket's name also matches the beginning of keys, so it stays. */
    private String moved(String resource) {
        if (resource.equals("*")) {
            return ARN + volume + "*";
        }
        if (!isRenamed() || !resource.startsWith(ARN)) {
            return resource;
        }
        int end = resource.contains("/") ? resource.indexOf('/') : resource.length();
        String bucket = resource.substring(ARN.length(), end);
        String name = source.bucket().name();
        boolean hasStar = bucket.endsWith("*") && name.startsWith(bucket.substring(0, bucket.length() - 1));
        if (!hasStar && !bucket.equals(name)) {
            throw S3Exception.notImplemented(
                    "The resource '" + resource + "' cannot be rewritten for the name " + volume);
        }
        return ARN + volume + (hasStar ? "*" : "") + resource.substring(end);
    }

    private static void requireEverybody(SourceStatement statement) {
        if (!statement.principals().contains("*")
                || statement.hasVariable()
                || statement.conditions().stream().anyMatch(BucketPolicyTranslation::selectsUsers)) {
            throw S3Exception.notImplemented(
                    "The Allow is for certain users, accounts or services of the source; give their rights to StorageUsers");
        }
        statement.applyToEverybody();
    }

    /** An Allow for all signed requests of the source would be one for all users of this cluster. */
    private static boolean selectsUsers(SourceStatement.Condition condition) {
        boolean isForAnonymous = condition.key().equals("aws:principaltype")
                && !condition.isNegated()
                && condition.values().equals(List.of("Anonymous"));
        return IDENTITY_KEYS.contains(condition.key()) || (condition.isAboutSender() && !isForAnonymous);
    }

    /** In Moorage, a Deny for any account binds all users. */
    private static void requireNoForeignAccount(SourceStatement statement) {
        for (String principal : statement.principals()) {
            if (principal.matches("\\d{12}|arn:.*:root") && !principal.contains(Owner.ACCOUNT)) {
                throw S3Exception.notImplemented(
                        "The Deny names the account " + principal + ", and Moorage has no accounts");
            }
        }
    }

    /** Returns whether the Deny had an exemption. */
    private static boolean removeExemptions(SourceStatement statement) {
        boolean hadNotPrincipal = statement.json().remove("NotPrincipal") != null;
        if (hadNotPrincipal) {
            statement.applyToEverybody();
        }
        List<SourceStatement.Condition> exemptions = statement.conditions().stream()
                .filter(each -> each.isNegated() && IDENTITY_KEYS.contains(each.key()))
                .toList();
        exemptions.forEach(statement::remove);
        return hadNotPrincipal || !exemptions.isEmpty();
    }

    private String textOf(List<JsonNode> statements) {
        ObjectNode document = header.deepCopy();
        document.putArray("Statement").addAll(statements);
        return document.toString();
    }

    private static boolean fits(String text) {
        return text.getBytes(UTF_8).length <= BucketPolicy.MAX_BYTES;
    }
}
