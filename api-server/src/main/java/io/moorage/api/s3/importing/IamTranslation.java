package io.moorage.api.s3.importing;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.api.s3.auth.IdentityPolicy;
import io.moorage.api.s3.importing.IamResources.Level;
import io.moorage.api.s3.importing.IamStatement.UntranslatableException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Translates the policies that must all allow a request of one MinIO key: those of its user, and the inline policy of a service account.
 * Each statement becomes up to one for each {@link Level}, with all actions spelled out. Where that cannot be exact, the key gets less, and
 * {@link #losses} says why. Not thread-safe.
 */
@NullMarked
final class IamTranslation {
    private static final JsonMapper JSON = new JsonMapper();
    private static final Pattern VARIABLE = Pattern.compile("\\$\\{[^}]*}?");

    /** One of our statements. Those that differ only in Resource are written as one. */
    private record Rule(
            boolean allows,
            List<String> actions,
            Optional<Set<String>> notResources,
            Map<String, Map<String, List<String>>> conditions) {}

    /** The actions of a statement that share their resources and conditions. */
    private record Kind(Level level, boolean seesTagsOfObject) {}

    private final IamIdentity identity;
    private final Map<String, String> renamed;
    private final Set<String> losses = new TreeSet<>();
    private final List<IamAction> versionListings;

    /** @param renamed new names of buckets by former ones */
    IamTranslation(List<List<IamStatement>> policies, IamIdentity identity, Map<String, String> renamed) {
        this.identity = identity;
        this.renamed = renamed;
        List<String> deciding = actionsForVersions(policies);
        if (deciding.isEmpty()) {
            losses.add("it may list versions only where it has " + IamAction.LIST);
        }
        List<String> used = deciding.isEmpty() ? List.of(IamAction.LIST) : deciding;
        this.versionListings = used.stream()
                .map(action -> new IamAction(IamAction.LIST_VERSIONS, Level.BUCKET, List.of(action), List.of(action)))
                .toList();
    }

    /** Says where the translations so far allow less than MinIO, each as a part of a sentence. */
    Set<String> losses() {
        return losses;
    }

    /**
     * MinIO lists versions if all policies allow s3:ListBucketVersions, or if all allow s3:ListBucket. Returns the actions whose statements
     * together say the same; none if there are no such actions.
     */
    private static List<String> actionsForVersions(List<List<IamStatement>> policies) {
        String list = IamAction.LIST;
        String versions = IamAction.LIST_VERSIONS;
        for (String action : List.of(list, versions)) {
            String other = action.equals(list) ? versions : list;
            if (policies.stream().allMatch(policy -> includes(policy, action, other))
                    || policies.stream().anyMatch(policy -> !has(policy, true, each -> each.covers(other)))) {
                return List.of(action);
            }
        }
        boolean denialsDiffer = policies.stream()
                .anyMatch(policy -> has(policy, false, each -> each.covers(list) != each.covers(versions)));
        long differing = policies.stream()
                .filter(policy -> has(policy, true, each -> each.covers(list) != each.covers(versions)))
                .count();
        return denialsDiffer || differing > 1 ? List.of() : List.of(list, versions);
    }

    /** Whether a policy allows an action wherever it allows another one. */
    private static boolean includes(List<IamStatement> policy, String action, String other) {
        return !has(policy, true, each -> each.covers(other) && !each.covers(action))
                && !has(policy, false, each -> each.covers(action) && !each.covers(other));
    }

    private static boolean has(List<IamStatement> policy, boolean allows, Predicate<IamStatement> test) {
        return policy.stream().anyMatch(statement -> statement.allows() == allows && test.test(statement));
    }

    /**
     * Returns one of the policies as JSON in our language.
     *
     * @param foreignVolumes to which it must give no right
     * @throws UntranslatableException if no policy here can say all that it denies
     */
    String translate(List<IamStatement> policy, Collection<String> foreignVolumes) {
        IamAction.ALL.stream()
                .filter(action -> action.isSpreadOver(policy))
                .forEach(action -> losses.add("it has " + action.name() + " only where one statement allows "
                        + String.join(" and ", action.allowedBy())));
        Map<Rule, Set<String>> rules = new LinkedHashMap<>();
        for (IamStatement statement : policy) {
            Stream.concat(IamAction.ALL.stream(), versionListings.stream())
                    .filter(action -> action.isIn(statement))
                    .collect(Collectors.groupingBy(
                            action -> new Kind(action.level(), action.seesTagsOfObject() && hasTags(statement)),
                            LinkedHashMap::new,
                            Collectors.mapping(IamAction::name, Collectors.toCollection(TreeSet::new))))
                    .forEach((kind, actions) -> add(rules, policy, statement, kind, List.copyOf(actions)));
        }
        if (rules.keySet().stream().noneMatch(Rule::allows)) {
            // Without a policy, the user would have the rights that bucket policies give to everybody.
            return json(Map.of(denialOfAll(), Set.of("*")));
        }
        List<String> reached = foreignVolumes.stream()
                .filter(volume -> mayAllowIn(rules, volume))
                .flatMap(volume -> Stream.of(volume, volume + "/*"))
                .toList();
        addResources(rules, denialOfAll(), reached);
        String json = json(rules);
        IdentityPolicy.parse(json).findSyntaxError().ifPresent(error -> {
            throw new UntranslatableException("its policies cannot be expressed here (" + error + ")");
        });
        return json;
    }

    private static boolean hasTags(IamStatement statement) {
        return statement.conditions().toString().contains("ObjectTag");
    }

    private static Rule denialOfAll() {
        return new Rule(false, List.of("s3:*"), Optional.empty(), Map.of());
    }

    private static boolean mayAllowIn(Map<Rule, Set<String>> rules, String volume) {
        return rules.entrySet().stream()
                .filter(rule -> rule.getKey().allows())
                .anyMatch(rule -> rule.getKey().notResources().isPresent()
                        || rule.getValue().stream().anyMatch(pattern -> IamResources.touches(pattern, volume)));
    }

    private void add(
            Map<Rule, Set<String>> rules,
            List<IamStatement> policy,
            IamStatement statement,
            Kind kind,
            List<String> actions) {
        boolean mayWiden = statement.allows() == statement.exceptsResources();
        List<String> patterns = statement.resources().stream()
                .flatMap(resource -> withoutVariables(resource, mayWiden))
                .flatMap(resource -> IamResources.translate(resource, kind.level(), mayWiden))
                .toList();
        if (kind.level() == Level.SERVICE
                ? patterns.isEmpty() != statement.exceptsResources()
                : patterns.isEmpty() && !statement.exceptsResources()) {
            return;
        }
        Optional<Map<String, Map<String, List<String>>>> conditions = new IamConditions(
                        identity, kind.seesTagsOfObject(), !renamed.isEmpty())
                .translate(statement, losses::add);
        if (conditions.isEmpty()) {
            return;
        }
        IamResources.Renamed resources = IamResources.rename(patterns, kind.level(), renamed);
        Rule plain = new Rule(statement.allows(), actions, Optional.empty(), conditions.get());
        if (!statement.exceptsResources()) {
            addResources(rules, plain, resources.patterns());
        } else if (resources.patterns().isEmpty()) {
            addResources(rules, plain, List.of("*"));
        } else {
            rules.put(
                    new Rule(plain.allows(), actions, Optional.of(resources.patterns()), plain.conditions()), Set.of());
        }
        // No pattern can leave out one name. A Deny can, but it also takes what other statements allow there.
        for (IamResources.Surplus surplus : resources.surplus()) {
            if (!mayWiden) {
                addResources(
                        rules,
                        new Rule(false, actions, Optional.empty(), plain.conditions()),
                        List.of(surplus.pattern()));
            }
            if (has(policy, true, each -> mayName(each, surplus.bucket()))) {
                losses.add("a wildcard matches the new name of bucket " + surplus.bucket()
                        + " in another way than the former one");
            }
        }
    }

    private boolean mayName(IamStatement statement, String bucket) {
        return statement.exceptsResources()
                || statement.resources().stream()
                        .map(resource ->
                                VARIABLE.matcher(identity.substitute(resource)).replaceAll("*"))
                        .anyMatch(pattern -> IamResources.touches(pattern, bucket));
    }

    private Stream<String> withoutVariables(String resource, boolean mayWiden) {
        String pattern = identity.substitute(resource);
        if (!pattern.contains("${")) {
            return Stream.of(pattern);
        }
        losses.add("the variable in the resource " + resource + " has no counterpart");
        return mayWiden ? Stream.of(VARIABLE.matcher(pattern).replaceAll("*")) : Stream.empty();
    }

    private static void addResources(Map<Rule, Set<String>> rules, Rule rule, Collection<String> patterns) {
        if (!patterns.isEmpty()) {
            rules.computeIfAbsent(rule, absent -> new TreeSet<>()).addAll(patterns);
        }
    }

    private static String json(Map<Rule, Set<String>> rules) {
        ObjectNode policy = JSON.createObjectNode().put("Version", "2012-10-17");
        ArrayNode statements = policy.putArray("Statement");
        rules.forEach((rule, resources) -> {
            ObjectNode statement = statements.addObject().put("Effect", rule.allows() ? "Allow" : "Deny");
            rule.actions().forEach(statement.putArray("Action")::add);
            ArrayNode arns = statement.putArray(rule.notResources().isPresent() ? "NotResource" : "Resource");
            rule.notResources().orElse(resources).forEach(pattern -> arns.add(IamStatement.ARN + pattern));
            if (!rule.conditions().isEmpty()) {
                statement.set("Condition", JSON.valueToTree(rule.conditions()));
            }
        });
        return policy.toString();
    }
}
