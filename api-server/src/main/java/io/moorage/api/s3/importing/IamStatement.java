package io.moorage.api.s3.importing;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.api.s3.auth.PolicyPatterns;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * A statement of a MinIO policy, with the meaning that MinIO gives it (github.com/minio/pkg, policy/statement.go).
 *
 * @param exceptsResources whether the resources are those of NotResource
 * @param resources what follows "arn:aws:s3:::"
 */
@NullMarked
record IamStatement(
        boolean allows,
        List<String> actions,
        List<String> notActions,
        boolean exceptsResources,
        List<String> resources,
        JsonNode conditions) {
    static final String ARN = "arn:aws:s3:::";

    private static final Set<String> FIELDS =
            Set.of("Sid", "Effect", "Action", "NotAction", "Resource", "NotResource", "Condition");

    /** A key cannot be imported. The message says why, as a part of a sentence. */
    static final class UntranslatableException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        UntranslatableException(String message) {
            super(message);
        }
    }

    /** Returns the statements of a policy. */
    static List<IamStatement> allOf(JsonNode policy) {
        return items(policy.path("Statement")).stream().map(IamStatement::of).toList();
    }

    private static IamStatement of(JsonNode json) {
        String effect = json.path("Effect").asText();
        List<String> actions = texts(json.path("Action"));
        List<String> notActions = texts(json.path("NotAction"));
        List<String> resources = texts(json.path("Resource"));
        List<String> notResources = texts(json.path("NotResource"));
        if (!List.of("Allow", "Deny").contains(effect)
                || !json.propertyStream().allMatch(field -> FIELDS.contains(field.getKey()))
                || (actions.isEmpty() && notActions.isEmpty())
                || (!resources.isEmpty() && !notResources.isEmpty())) {
            throw new UntranslatableException("one of its policies has a statement of an unknown form");
        }
        boolean allows = effect.equals("Allow");
        boolean ignoresResources = (resources.isEmpty() && notResources.isEmpty())
                || actions.stream().anyMatch(action -> action.startsWith("admin:") || action.startsWith("sts:"));
        if (ignoresResources && !allows) {
            return new IamStatement(false, actions, notActions, false, List.of("*"), json.path("Condition"));
        }
        List<String> patterns = (notResources.isEmpty() ? resources : notResources)
                .stream()
                        .filter(resource -> resource.equals("*") || resource.startsWith(ARN))
                        .map(resource -> resource.equals("*") ? resource : resource.substring(ARN.length()))
                        .toList();
        return new IamStatement(allows, actions, notActions, !notResources.isEmpty(), patterns, json.path("Condition"));
    }

    /** Reads a scalar or a list of them. They are sorted, because MinIO writes its sets in a random order. */
    static List<String> texts(JsonNode value) {
        return items(value).stream().map(JsonNode::asText).sorted().toList();
    }

    private static List<JsonNode> items(JsonNode value) {
        return value.isArray() || value.isMissingNode() || value.isNull()
                ? value.valueStream().toList()
                : List.of(value);
    }

    /** Whether the statement is about one of MinIO's actions. */
    boolean covers(String action) {
        return (actions.isEmpty() || matches(actions, action)) && !matches(notActions, action);
    }

    /** MinIO compares with case, and lets s3:GetObjectVersion stand for s3:GetObject too. */
    private static boolean matches(List<String> patterns, String action) {
        return patterns.stream().anyMatch(pattern -> PolicyPatterns.matches(pattern, action))
                || (action.equals("s3:GetObject") && patterns.contains("s3:GetObjectVersion"));
    }

    /** Whether the statement gives a right that is not about S3, such as admin:CreateUser. */
    boolean allowsOtherServices() {
        return allows && (actions.isEmpty() || actions.stream().anyMatch(action -> !action.startsWith("s3:")));
    }
}
