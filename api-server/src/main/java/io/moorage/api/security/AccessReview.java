package io.moorage.api.security;

import io.moorage.api.errors.Problem;
import io.moorage.api.security.Authorizer.Decision;
import io.moorage.api.security.Authorizer.ObjectAcls;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessGrant.Access;
import io.moorage.sdk.model.UserInfo.Verdict;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Answers one question of {@code moorage can}. It has no rules of its own, but asks the {@link Authorizer} about the requests that the
 * question stands for.
 *
 * <p>A directory is judged by {@link SampleKeys}. Each request is judged twice, because its address and headers are unknown: as the least and
 * as the most favourable request. The answer is "partly" if the decisions differ. Not thread-safe.
 */
@NullMarked
public final class AccessReview {
    /** The IAM actions that change the settings of a bucket. */
    private static final List<String> SETTINGS =
            Stream.of("""
            PutBucketPolicy DeleteBucketPolicy PutBucketAcl PutBucketVersioning PutLifecycleConfiguration PutBucketObjectLockConfiguration
            PutEncryptionConfiguration PutReplicationConfiguration PutBucketNotification PutBucketPublicAccessBlock PutBucketCORS
            PutBucketOwnershipControls PutBucketTagging PutBucketWebsite DeleteBucketWebsite DeleteBucket""".split("\\s+")).map(name -> "s3:" + name).toList();

    private static final int MAX_NAMED = 3;

    /** A decision, which is by default if no rule has applied. */
    private record Ruling(Decision decision, boolean isByDefault) {}

    private final Principal principal;
    private final Policies policies;
    private final String volume;
    private final Function<Permission, Map<String, String>> conditions;
    private final boolean isEarlierState;

    /** What each ruling is about, such as "reading photos:2026/*". */
    private final Map<Ruling, Set<String>> subjects = new LinkedHashMap<>();

    /** The conditions are those of any request that needs a permission. */
    public AccessReview(
            Principal principal,
            Policies policies,
            String volume,
            Function<Permission, Map<String, String>> conditions,
            boolean isEarlierState) {
        this.principal = principal;
        this.policies = policies;
        this.volume = volume;
        this.conditions = conditions;
        this.isEarlierState = isEarlierState;
    }

    /** Judges reading the content of a file, or of the files in a directory. A remark says if listing them has the opposite answer. */
    public Verdict read(String path) {
        ask("reading", Permission.READ, path);
        if (!isDirectory(path)) {
            return verdict("");
        }
        String remarks = "";
        ObjectAcls acls = isEarlierState ? ObjectAcls.NOBODY : policies.objectAcls(volume);
        if (subjects.keySet().stream().anyMatch(Ruling::isByDefault)) {
            if (acls == ObjectAcls.EVERYBODY) {
                note(new Decision(true, "ACL of each"), "reading the public files");
            } else if (acls == ObjectAcls.NAMED_USERS && !principal.isAnonymous()) {
                remarks = "; the ACLs of single files were not examined";
            }
        }
        for (Ruling listing : judge(Permission.LIST, ListingRights.ofDirectoryInS3(volume, path), scopeOf(path))) {
            if (!has(listing.decision.allowed())) {
                remarks += "; but "
                        + (listing.isByDefault
                                ? "no rule allows listing the names"
                                : describe(listing, Set.of("listing the names by S3")));
            }
        }
        return verdict(remarks);
    }

    /** Judges writing and deleting a file, or the files in a directory. */
    public Verdict write(String path) {
        ask("writing", Permission.WRITE, path);
        ask("deleting", Permission.DELETE, path);
        return verdict("");
    }

    /** Judges creating the volume, or else changing and deleting it. A grant for only the path makes the answer "partly". */
    public Verdict administer(String path) {
        Scope all = scopeOf("");
        Authorizer authorizer = authorizer(Permission.MANAGE, false);
        if (wouldOwn(authorizer)) {
            note(authorizer.lastDecision(), "creating the volume");
            return verdict("");
        }
        Decision managing = authorizer.evaluate(Permission.MANAGE, all);
        judge(Permission.MANAGE, all, all).forEach(ruling -> note(ruling, "managing the volume"));
        if (managing.allowed()) {
            Authorizer deleting = authorizer.withoutDecisions();
            try {
                deleting.checkDeletes(volume, true);
            } catch (Problem e) {
                note(deleting.lastDecision(), "deleting the volume with its files");
            }
        } else if (authorizer.manages(volume)) {
            note(new Decision(true, "cluster role " + principal.clusterRole().title()), "changing its settings");
        } else if (authorizer.allows(Permission.MANAGE, scopeOf(path))) {
            note(authorizer.evaluate(Permission.MANAGE, scopeOf(path)), "managing the files " + scopeOf(path));
        }
        for (String action : SETTINGS) {
            judge(new Permission(action, Access.ADMIN), Scope.bucket(volume, ""), all).stream()
                    .filter(ruling -> ruling.decision.allowed() != managing.allowed())
                    .forEach(ruling -> note(ruling, action));
        }
        return verdict("");
    }

    /** Whether the volume does not exist, and the principal may create it and become its owner. */
    private boolean wouldOwn(Authorizer authorizer) {
        try {
            return policies.owner(volume).isEmpty()
                    && !authorizer.checkCreates(volume).isEmpty();
        } catch (Problem e) {
            return false;
        }
    }

    private static boolean isDirectory(String path) {
        return path.isEmpty() || path.endsWith("/");
    }

    private Scope scopeOf(String path) {
        return isDirectory(path) ? Scope.below(volume, path) : Scope.key(volume, path);
    }

    private void ask(String verb, Permission permission, String path) {
        Scope asked = scopeOf(path);
        if (!isDirectory(path)) {
            // The tags and the ACL of an earlier state are not those of the present file.
            Scope file = isEarlierState ? asked : Scope.object(volume, path, () -> policies.entry(volume, path));
            judge(permission, file, asked).forEach(ruling -> note(ruling, verb + " " + asked));
            return;
        }
        List<Ruling> typical = judgeSample(permission, SampleKeys.typicalIn(path), asked);
        boolean hasExceptions = false;
        for (String sample : samples(path)) {
            for (Ruling ruling : judgeSample(permission, sample, asked)) {
                if (!typical.contains(ruling)) {
                    note(ruling, verb + " " + volume + ":" + SampleKeys.patternOf(sample));
                    hasExceptions = true;
                }
            }
        }
        for (Ruling ruling : typical) {
            note(ruling, verb + " " + (hasExceptions ? "the other files" : asked));
        }
    }

    private List<String> samples(String directory) {
        List<String> prefixes = new ArrayList<>(List.of(directory));
        List<String> samples = new ArrayList<>();
        for (AccessGrant grant : principal.grants().toList()) {
            if (grant.covers(volume) && grant.keyPrefix().startsWith(directory)) {
                prefixes.add(grant.keyPrefix());
                samples.add(SampleKeys.typicalIn(grant.keyPrefix()));
                // The prefix docs covers the file docs as well as the directory docs/.
                if (grant.keyPrefix().equals(grant.prefix() + "/")
                        && grant.prefix().startsWith(directory)) {
                    samples.add(grant.prefix());
                }
            }
        }
        samples.addAll(policies.sampleKeys(principal, volume, prefixes));
        return samples;
    }

    private List<Ruling> judgeSample(Permission permission, String sample, Scope asked) {
        return SampleKeys.fillings(sample)
                .flatMap(key -> judge(permission, Scope.key(volume, key), asked).stream())
                .distinct()
                .toList();
    }

    /** Returns one ruling, or both an allowing and a denying one if the decision depends on the request. */
    private List<Ruling> judge(Permission permission, Scope scope, Scope asked) {
        Ruling atWorst = rule(authorizer(permission, false), permission, scope, asked);
        if (atWorst.decision.allowed()) {
            return List.of(atWorst);
        }
        Ruling atBest = rule(authorizer(permission, true), permission, scope, asked);
        return atBest.decision.allowed() ? List.of(atBest, atWorst) : List.of(atBest);
    }

    private static Ruling rule(Authorizer authorizer, Permission permission, Scope scope, Scope asked) {
        Decision decision = authorizer.evaluate(permission, scope);
        return decision.allowed() || authorizer.isForbidden(permission, scope)
                ? new Ruling(decision, false)
                : new Ruling(Authorizer.withoutGrant(permission, asked), true);
    }

    private Authorizer authorizer(Permission permission, boolean isAtBest) {
        Map<String, String> context = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        context.putAll(conditions.apply(permission));
        if (isAtBest) {
            context.put(ConditionKeys.AT_BEST, "");
        }
        Authorizer authorizer = new Authorizer(principal, () -> context, policies);
        return isEarlierState ? authorizer.forEarlierStates() : authorizer;
    }

    private void note(Decision decision, String subject) {
        note(new Ruling(decision, false), subject);
    }

    private void note(Ruling ruling, String subject) {
        subjects.computeIfAbsent(ruling, absent -> new LinkedHashSet<>()).add(subject);
    }

    private boolean has(boolean allowed) {
        return subjects.keySet().stream().anyMatch(ruling -> ruling.decision.allowed() == allowed);
    }

    private Verdict verdict(String remarks) {
        boolean isPartly = has(true) && has(false);
        String rules = subjects.entrySet().stream()
                .map(each -> isPartly
                        ? describe(each.getKey(), each.getValue())
                        : each.getKey().decision.rule())
                .collect(Collectors.joining("; "));
        return new Verdict(!has(false), rules + remarks, policies.publicAccess(volume), isPartly);
    }

    private static String describe(Ruling ruling, Set<String> subjects) {
        if (ruling.isByDefault) {
            return ruling.decision.rule();
        }
        return subjects.stream().limit(MAX_NAMED).collect(Collectors.joining(" and "))
                + (subjects.size() > MAX_NAMED ? " and " + (subjects.size() - MAX_NAMED) + " more" : "")
                + (subjects.size() == 1 ? " is " : " are ")
                + (ruling.decision.allowed() ? "allowed" : "denied") + " by the " + ruling.decision.rule();
    }
}
